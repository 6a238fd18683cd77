package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rpc"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
)

// peers lets this node's SQL layer query the sessions of other nodes, and run tasks on them.
type peers struct{ node *Node }

var _ peer.Transport = peers{}

// silentPeer is the time without a heartbeat after which a node is no longer asked for its sessions. Asking a dead node
// would only delay the result.
const silentPeer = 5 * time.Second

// Nodes implements peer.Transport.
func (p peers) Nodes() []kvpb.NodeID {
	var ids []kvpb.NodeID
	for _, s := range p.node.directory.Nodes() {
		if s.ID != p.node.identity.Node && s.Silent < silentPeer {
			ids = append(ids, s.ID)
		}
	}
	return ids
}

// HealthyNodes implements jobs.Peers.
func (p peers) HealthyNodes() []kvpb.NodeID {
	return slices.DeleteFunc(p.Nodes(), func(id kvpb.NodeID) bool {
		s, _ := p.node.directory.Status(id)
		return s.Condition != kvpb.Healthy || p.node.dialer.IsUnresponsive(s.RPCAddress)
	})
}

// Ask implements peer.Transport.
func (p peers) Ask(ctx context.Context, node kvpb.NodeID, r *peer.Request) (*peer.Answer, error) {
	return callPeer[peer.Answer](ctx, p, node, callSessions, r)
}

// Exchange implements peer.Transport.
func (p peers) Exchange(ctx context.Context, node kvpb.NodeID, request []byte) ([]byte, error) {
	address, ok := p.node.directory.Address(node)
	if !ok {
		return nil, fmt.Errorf("node %d is not known", node)
	}
	return p.node.dialer.CallBinary(ctx, address, callStage, request)
}

// RunTask implements jobs.Peers.
func (p peers) RunTask(ctx context.Context, node kvpb.NodeID, t *jobs.Task) (*jobs.TaskResult, error) {
	return callPeer[jobs.TaskResult](ctx, p, node, callTask, t)
}

func callPeer[Result, Request any](
	ctx context.Context, p peers, node kvpb.NodeID, call string, r *Request,
) (*Result, error) {
	address, ok := p.node.directory.Address(node)
	if !ok {
		return nil, fmt.Errorf("node %d is not known", node)
	}
	return rpc.Call[Request, Result](ctx, p.node.dialer, address, call, r)
}

var errNoSQL = errors.New("this node does not serve clients yet")

// handleSessions serves a request from another node's SQL layer.
func (n *Node) handleSessions(ctx context.Context, r *peer.Request) (*peer.Answer, error) {
	if !n.ready.Load() {
		return nil, errNoSQL
	}
	var answer *peer.Answer
	err := pgerror.Guard(func() error {
		answer = n.sql.Answer(ctx, r)
		return nil
	})
	return answer, err
}

// handleStage takes part in a distributed query.
func (n *Node) handleStage(ctx context.Context, request []byte) ([]byte, error) {
	if !n.ready.Load() {
		return nil, errNoSQL
	}
	return n.sql.Exchange().Answer(ctx, request)
}

// handleTask runs a part of another node's job.
func (n *Node) handleTask(ctx context.Context, t *jobs.Task) (*jobs.TaskResult, error) {
	if n.life.current() != servingClients {
		return nil, errNoSQL
	}
	return n.jobs.RunTask(ctx, t), nil
}

// lockedKeys returns up to limit entries of this node's lock tables, for pg_locks.
func (n *Node) lockedKeys(limit int) []peer.LockedKey {
	locks := n.kv.Locks(limit)
	all := make([]peer.LockedKey, len(locks))
	for i := range locks {
		all[i].Key = locks[i].Key
		for _, h := range locks[i].Holders {
			all[i].Holders = append(all[i].Holders, peer.LockHolder{
				Transaction: h.Txn.ID.String(), Strength: h.Strength,
			})
		}
		for _, w := range locks[i].Waiters {
			waiting := peer.WaitingLock{Transaction: w.Txn.ID.String(), Strength: w.Strength}
			if !w.Since.IsZero() {
				waiting.Since = w.Since.UnixNano()
			}
			for _, b := range w.BlockedBy {
				waiting.BlockedBy = append(waiting.BlockedBy, b.ID.String())
			}
			all[i].Waiters = append(all[i].Waiters, waiting)
		}
	}
	return all
}

// grantedLocks returns the first locks that this node knows in a span, for pgrowlocks.
func (n *Node) grantedLocks(span kvpb.Span) *peer.GrantedLocks {
	locks, end, err := n.kv.GrantedLocks(span, peer.MaxLocks)
	if err != nil {
		return &peer.GrantedLocks{Error: err.Error()}
	}
	page := &peer.GrantedLocks{End: end}
	for _, l := range locks {
		page.Locks = append(page.Locks, peer.GrantedLock{
			Key: l.Key, Transaction: l.Txn.String(), Strength: l.Strength, Changes: l.Changes,
		})
	}
	return page
}
