package node

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
)

// The cluster's state (cluster.State) is one value in the key space, which nodes
// replace by comparing. Copies of it travel with the exchange; each node adopts
// what it hears:
//
//	changeState ─→ keys.ClusterState          exchange with peers
//	      └──────→ Directory.LearnState ←─────────────┘
//	                     └─→ adopt: identity on disk, version gate, own membership
//
// An upgrade becomes final in two steps, so that no older binary can be started
// on a store by the time when something is written that it can't read: first
// the state's Target rises and each node notes in its identity that older
// binaries are refused (Accepted in its record says so), then the Version does.

// changeState replaces the cluster's state by what change makes of it, which
// must be repeatable; the same state is no change. It returns the state
// afterwards.
func (n *Node) changeState(
	ctx context.Context, change func(*cluster.State) (*cluster.State, error),
) (*cluster.State, error) {
	for {
		s, encoded, err := cluster.ReadState(ctx, n.router)
		if err != nil {
			return nil, err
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
			if changed || unknown {
				if err := sleep(ctx, changePause); err != nil {
					return nil, err
				}
				continue
			}
			if err != nil {
				return nil, err
			}
		}
		n.directory.LearnState(next)
		return next, n.adopt()
	}
}

// changePause is between attempts to change the state beside others.
const changePause = 20 * time.Millisecond

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

// adopt makes the state that the directory knows this node's own. What can't be
// taken back is on the disk before it takes effect.
func (n *Node) adopt() error {
	n.adopting.Lock()
	defer n.adopting.Unlock()
	s := n.directory.State()
	refusesBelow := max(s.Version, s.Target)
	// The store may know better than a directory that has heard of nobody yet.
	if err := n.config.Binary.Check(max(s.Version, n.persisted.ClusterVersion)); err != nil {
		return n.refused(err)
	}
	if refusesBelow > n.config.Binary.Own {
		return n.refused(&version.RefusedError{Binary: n.config.Binary, Cluster: refusesBelow})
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
		n.leaveOnce.Do(func() { close(n.leave) })
	}
	return nil
}

// checkVersion finds out whether this binary may be started on the store, by
// what the store knows.
func (n *Node) checkVersion() error {
	n.persisted = *n.identity
	n.version = version.NewCluster(n.identity.ClusterVersion)
	n.accepted.Store(uint32(n.identity.RefusesBelow))
	err := n.config.Binary.Check(n.identity.ClusterVersion)
	if err == nil && n.config.Binary.Own < n.identity.RefusesBelow {
		err = &version.RefusedError{Binary: n.config.Binary, Cluster: n.identity.RefusesBelow}
	}
	return n.refused(err)
}

// refused adds to a version's refusal what to do.
func (n *Node) refused(err error) error {
	if r, ok := errors.AsType[*version.RefusedError](err); ok {
		return hint(err, "%s", r.Hint())
	}
	return err
}

// register notes in the cluster's state what this node runs, and finds out
// whether it may.
func (n *Node) register(ctx context.Context) error {
	_, err := n.changeState(ctx, func(s *cluster.State) (*cluster.State, error) {
		if err := n.config.Binary.Check(max(s.Version, s.Target)); err != nil {
			return nil, n.refused(err)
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

// decommissioned is what a node is told that was decommissioned.
func decommissioned(id kvpb.NodeID) *cluster.RefusedError {
	return &cluster.RefusedError{
		Message: fmt.Sprintf("this node (%d) was decommissioned: its cluster goes on without it", id),
		Hint:    "to bring the machine back start it with an empty --store: it joins as a new node", Gone: true,
	}
}

// Left is closed when the cluster has decommissioned this node: it has no data
// any more, and should stop.
func (n *Node) Left() <-chan struct{} { return n.leave }

// refuse says why a peer can't be a node of this cluster; nil if it can.
func (n *Node) refuse(from *cluster.Node) *cluster.RefusedError {
	s := n.directory.State()
	if s.Membership(from.ID) == cluster.Decommissioned || n.recovery.loses(from.ID) {
		return decommissioned(from.ID)
	}
	return mayJoin(s, from.Binary)
}

// refreshInterval is how often a node reads the cluster's state itself, in case
// that who changed it died before it told anyone.
const refreshInterval = time.Minute

// keepState adopts what the exchange brings, and moves an upgrade on, until ctx
// ends.
func (n *Node) keepState(ctx context.Context) {
	for refresh := time.Now(); ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(n.clock.InStep(exchangeInterval)):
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
			n.fail(err)
			return
		}
		n.finishUpgrade(ctx)
	}
}
