package node

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
)

// The cluster state (cluster.State) is a single value in the key space, which nodes update with a conditional put.
// Gossip spreads copies of it, and each node adopts the newest copy that it receives:
//
//	changeState ─→ keys.ClusterState            gossip
//	      └──────→ Directory.LearnState ←─────────┘
//	                     └─→ adopt: identity file, active version, own membership
//
// An upgrade is finalized in two steps, so that every store rejects older binaries before any node writes data that
// they cannot read. First the state's Target is raised. Each node records in its identity file that older binaries are
// rejected, and reports that in the field Accepted of its gossip record. Then the state's Version is raised.

// changeState replaces the cluster state with the result of change, and returns the new state. change may be called
// several times. If it returns its argument, nothing is written.
func (n *Node) changeState(
	ctx context.Context, change func(*cluster.State) (*cluster.State, error),
) (*cluster.State, error) {
	var replaced *cluster.State // by the last write whose result is unknown
	var written []byte
	for {
		s, encoded, err := cluster.ReadState(ctx, n.router)
		if err != nil {
			return nil, err
		}
		if replaced != nil && bytes.Equal(encoded, written) {
			stateEvents(replaced, s, n.events.Record)
			replaced = nil
		}
		next, err := change(s)
		if err != nil {
			return nil, err
		}
		if next != s {
			value, err := next.Encode()
			if err != nil {
				return nil, err
			}
			_, err = n.router.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{
				{Kind: kvpb.ConditionalPut, Key: keys.ClusterState, Value: value, Expected: bytes.Clone(encoded)}}})
			_, changed := errors.AsType[*kvpb.ConditionFailedError](err)
			_, unknown := errors.AsType[*kvpb.AmbiguousResultError](err)
			if unknown {
				replaced, written = s, value
			}
			if changed || unknown {
				if err := hlc.Sleep(ctx, changePause); err != nil {
					return nil, err
				}
				continue
			}
			if err != nil {
				return nil, err
			}
			stateEvents(s, next, n.events.Record)
		}
		n.directory.LearnState(next)
		return next, n.adopt()
	}
}

// changePause is the pause before changeState retries after a conflict.
const changePause = 20 * time.Millisecond

// adopt applies the gossiped cluster state to this node. Irreversible changes are written to the identity file before
// they take effect.
func (n *Node) adopt() error {
	n.adopting.Lock()
	defer n.adopting.Unlock()
	s := n.directory.State()
	refusesBelow := max(s.Version, s.Target)
	// The identity file can be ahead of a directory that has not received any gossip yet.
	if err := n.config.Binary.Check(max(s.Version, n.persisted.ClusterVersion), s.Target); err != nil {
		return explainRefusal(err)
	}
	next := n.persisted
	next.ClusterVersion, next.RefusesBelow = max(next.ClusterVersion, s.Version), max(next.RefusesBelow, refusesBelow)
	if next != n.persisted {
		if err := writeIdentity(n.config.FS, n.config.StoreDir, next); err != nil {
			return err
		}
		n.persisted = next
	}
	n.accepted.Store(uint32(next.RefusesBelow))
	if n.version.Raise(next.ClusterVersion) {
		n.config.Logger.Info("the cluster is upgraded", "version", next.ClusterVersion)
	}
	n.followerReadLag.Store(int64(s.Settings.FollowerReadLag))
	if s.Membership(next.Node) == cluster.Decommissioned {
		n.noteDecommissioned()
	}
	return nil
}

// explainRefusal adds a hint to a *version.RefusedError. It returns other errors unchanged.
func explainRefusal(err error) error {
	if r, ok := errors.AsType[*version.RefusedError](err); ok {
		return hint(err, "%s", r.Hint())
	}
	return err
}

// register records this node's binary and address in the cluster state. It fails if the binary is not allowed or the
// node has been decommissioned.
func (n *Node) register(ctx context.Context) error {
	_, err := n.changeState(ctx, func(s *cluster.State) (*cluster.State, error) {
		if err := n.config.Binary.Check(s.Version, s.Target); err != nil {
			return nil, explainRefusal(err)
		}
		m := s.Members[n.identity.Node]
		if m.Membership == cluster.Decommissioned {
			return nil, n.decommissionedError()
		}
		if m.Binary == n.config.Binary && m.RPCAddress == n.rpcAddress && m.Store == n.identity.Store {
			return s, nil
		}
		next := s.Next()
		m.Binary, m.RPCAddress, m.Store = n.config.Binary, n.rpcAddress, n.identity.Store
		next.Members[n.identity.Node] = m
		return next, nil
	})
	return err
}

func (n *Node) decommissionedError() error {
	r := decommissioned(n.identity.Node)
	return hint(errors.New(r.Message), "%s", r.Hint)
}

// decommissioned returns the refusal that a decommissioned node receives.
func decommissioned(id kvpb.NodeID) *cluster.RefusedError {
	return &cluster.RefusedError{
		Message: fmt.Sprintf("this node (%d) was decommissioned and cannot rejoin the cluster", id),
		Hint:    "to let the machine join as a new node, " + useNewStore, Gone: true,
	}
}

// refuse returns the reason why a peer cannot be a member of this cluster, or nil if it can.
func (n *Node) refuse(from *cluster.Node) *cluster.RefusedError {
	s := n.directory.State()
	if s.Membership(from.ID) == cluster.Decommissioned || n.recovery.loses(from.ID) {
		return decommissioned(from.ID)
	}
	// The directory may not have received any gossip yet.
	return mayJoin(from.Binary, max(s.Version, n.version.Version()), s.Target)
}

// refreshInterval is how often a node reads the cluster state from the key space, in case the node that changed it died
// before gossiping the change.
const refreshInterval = time.Minute

// keepState adopts gossiped cluster states and finalizes upgrades until ctx ends.
func (n *Node) keepState(ctx context.Context) {
	for refresh := time.Now(); ; {
		if hlc.Sleep(ctx, n.clock.InStep(exchangeInterval)) != nil {
			return
		}
		if time.Since(refresh) >= refreshInterval {
			refresh = time.Now()
			attempt, cancel := context.WithTimeout(ctx, exchangeInterval)
			if s, _, err := cluster.ReadState(attempt, n.router); err == nil {
				n.directory.LearnState(s)
			}
			cancel()
		}
		if err := n.adopt(); err != nil {
			n.fail(stateNotAdopted, err)
			return
		}
		n.finishUpgrade(ctx)
	}
}
