package node

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/cairndb/cairn/cmd/node/roster"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// A recovery from the permanent loss of quorum has four steps:
//
//  1. The command collects a report from every surviving node and computes the plan (Connection.PlanRecovery).
//  2. After the operator's confirmation, each survivor stores the plan in recoveryFile and restarts (handleRecover).
//  3. It rewrites its replicas before it loads them, so that no running Raft group changes (applyRecovery).
//  4. Once the system ranges are available, it decommissions all other nodes and deletes the file (finishRecovery).

const recoveryFile = "recovery.json"

// Recovery is a plan to bring the survivors of a cluster back into service.
type Recovery struct {
	raftstore.RecoveryPlan
	ID        string `json:"id"`
	ClusterID string `json:"clusterId"`
	// Survivors are the nodes that have reported, in order. All other nodes are decommissioned.
	Survivors []Survivor `json:"survivors"`
	// Applied is set in a node's recoveryFile once it has rewritten its replicas.
	Applied bool `json:"applied,omitempty"`
}

// Survivor is a node that takes part in a recovery.
type Survivor struct {
	Node       kvpb.NodeID  `json:"node"`
	Store      kvpb.StoreID `json:"store"`
	RPCAddress string       `json:"rpcAddress"`
}

func (r *Recovery) survives(id kvpb.NodeID) bool {
	return slices.ContainsFunc(r.Survivors, func(s Survivor) bool { return s.Node == id })
}

// loses reports whether the recovery, which may be nil, gives up a node that has replicas.
func (r *Recovery) loses(id kvpb.NodeID) bool {
	return r != nil && slices.ContainsFunc(r.Lost, func(t kvpb.ReplicaTarget) bool { return t.Node == id })
}

func (r *Recovery) sides() (sides roster.Recovery) {
	for _, s := range r.Survivors {
		sides.Survivors = append(sides.Survivors, s.Node)
	}
	for _, t := range r.Lost {
		sides.Lost = append(sides.Lost, t.Node)
	}
	return sides
}

// lastRange returns the highest range ID that the survivors know, or 0 if the recovery is nil.
func (r *Recovery) lastRange() kvpb.RangeID {
	if r == nil {
		return 0
	}
	return r.LastRange
}

type reportRequest struct{}

type reportResponse struct {
	raftstore.StoreReport
	ClusterID string `json:"clusterId"`
	// Nodes are the nodes that this one has heard of.
	Nodes []cluster.Status `json:"nodes"`
}

type recoverResponse struct{}

// planTimeout is how long PlanRecovery waits for the cluster to settle. A node that has just failed counts as live for
// cluster.DeadAfter.
const planTimeout = 2 * cluster.DeadAfter

// PlanRecovery plans a recovery from the node at c.Host and all nodes that are live in its view. It changes nothing.
// The plan has no ranges if the cluster needs no recovery.
func (c Connection) PlanRecovery(ctx context.Context) (*Recovery, error) {
	for deadline := time.Now().Add(planTimeout); ; {
		first, err := call[reportRequest, reportResponse](ctx, c, callReport, &reportRequest{})
		if err != nil {
			return nil, err
		}
		r, err := c.planRecovery(ctx, first)
		if err == nil || time.Now().After(deadline) || hlc.Sleep(ctx, retryInterval) != nil {
			return r, err
		}
	}
}

func (c Connection) planRecovery(ctx context.Context, first *reportResponse) (_ *Recovery, err error) {
	r := &Recovery{ClusterID: first.ClusterID}
	var reports []raftstore.StoreReport
	var silent []kvpb.ReplicaTarget
	for _, n := range first.Nodes {
		if n.Membership == cluster.Decommissioned {
			continue
		}
		if !n.Live {
			for _, s := range n.Stores {
				silent = append(silent, kvpb.ReplicaTarget{Node: n.ID, Store: s.ID})
			}
			continue
		}
		report, peer := first, c
		if n.ID != first.Node {
			peer.Host = n.RPCAddress
			report, err = call[reportRequest, reportResponse](ctx, peer, callReport, &reportRequest{})
			if err == nil && (report.ClusterID != r.ClusterID || report.Node != n.ID) {
				err = fmt.Errorf("another node answers at %s", peer.Host)
			}
			if err != nil {
				return nil, hint(fmt.Errorf("node %d is live, but it does not report: %w", n.ID, err),
					"this command must be able to reach every surviving node")
			}
		}
		reports = append(reports, report.StoreReport)
		r.Survivors = append(r.Survivors, Survivor{Node: n.ID, Store: report.Store, RPCAddress: peer.Host})
	}
	if len(reports) == 0 {
		return nil, fmt.Errorf("node %d was decommissioned", first.Node)
	}
	plan, err := raftstore.PlanRecovery(reports)
	if err != nil {
		return nil, err
	}
	r.RecoveryPlan = *plan
	r.Lost = append(r.Lost, silent...)
	slices.SortFunc(r.Lost, func(a, b kvpb.ReplicaTarget) int { return cmp.Compare(a.Node, b.Node) })
	r.Lost = slices.Compact(r.Lost)
	r.ID = r.digest()
	return r, nil
}

// digest is the same for plans that make the same changes, so that commands which run at once carry out one recovery.
func (r *Recovery) digest() string {
	effect := fmt.Append(nil, r.ClusterID, r.sides(), r.Discards)
	for _, x := range r.Ranges {
		effect = x.Descriptor.Append(effect)
	}
	return uuid.NewHash(sha256.New(), uuid.Nil, effect, 8).String()
}

// Recover carries out a plan and waits until the survivors serve again, or until ctx ends. It changes nothing if the
// cluster has changed since the plan was made, for example because a lost node has come back.
func (c Connection) Recover(ctx context.Context, r *Recovery) error {
	current, err := c.PlanRecovery(ctx)
	if err != nil {
		return fmt.Errorf("the plan was not applied: %w", err)
	}
	if r.ID != current.ID {
		return hint(errors.New("the plan was not applied, because the cluster has changed since it was made"),
			"run the command again")
	}
	for _, s := range r.Survivors {
		c.Host = s.RPCAddress
		if _, err := call[Recovery, recoverResponse](ctx, c, callRecover, r); err != nil {
			return hint(fmt.Errorf("node %d did not accept the plan: %w", s.Node, err),
				"run the command again; it plans the part that remains")
		}
	}
	for _, s := range r.Survivors {
		for c.Host = s.RPCAddress; ; {
			status, err := call[recoveredRequest, recoveredResponse](ctx, c, callRecovered, &recoveredRequest{})
			if err == nil && status.ID == r.ID {
				break
			}
			if err := hlc.Sleep(ctx, retryInterval); err != nil {
				return hint(fmt.Errorf("node %d has accepted the plan, but it does not serve yet: %w", s.Node, err),
					"look at its log; if ranges still lack a quorum, run the command again")
			}
		}
	}
	return nil
}

type recoveredRequest struct{}

type recoveredResponse struct {
	// ID identifies the recovery that the node has completed since it started, if any.
	ID string `json:"id,omitempty"`
}

func (n *Node) handleRecovered(context.Context, *recoveredRequest) (*recoveredResponse, error) {
	if !n.ready.Load() || n.recovery == nil {
		return &recoveredResponse{}, nil
	}
	return &recoveredResponse{ID: n.recovery.ID}, nil
}

// reportAfterRounds is the number of rounds of gossip after which a node without a quorum reports.
const reportAfterRounds = 2

var errNoReplicas = errors.New("this node has not loaded its replicas; it is starting, new or damaged")

func (n *Node) handleReport(ctx context.Context, _ *reportRequest) (*reportResponse, error) {
	// A survivor that has just been started waits for the lost nodes first, and must then hear of the other survivors.
	for isClosed(n.hasIdentity) && !n.ready.Load() && n.directory.Self().Heartbeat <= reportAfterRounds {
		if standing := n.greeter.standingObjections(); len(standing) > 0 {
			return nil, fmt.Errorf("%s; run the command on that node", standing[0])
		}
		if err := hlc.Sleep(ctx, witnessPause); err != nil {
			return nil, err
		}
	}
	if !isClosed(n.hasRanges) {
		return nil, errNoReplicas
	}
	return &reportResponse{StoreReport: n.kv.Report(), ClusterID: n.clusterID(), Nodes: n.directory.Nodes()}, nil
}

// restartDelay gives the response to a request time to leave before the node restarts.
const restartDelay = time.Second

func (n *Node) handleRecover(ctx context.Context, r *Recovery) (*recoverResponse, error) {
	if !isClosed(n.hasRanges) {
		return nil, errNoReplicas
	}
	if r.ClusterID != n.clusterID() || !r.survives(n.identity.Node) || r.Applied ||
		slices.ContainsFunc(r.Ranges, func(x raftstore.RangeRecovery) bool { return len(x.Descriptor.Replicas) != 1 }) {
		return nil, errors.New("the plan is not valid for this node")
	}
	n.accepting.Lock()
	defer n.accepting.Unlock()
	if (n.recovery != nil && n.recovery.ID == r.ID) || n.acceptedPlan == r.ID {
		return &recoverResponse{}, nil
	}
	if n.acceptedPlan != "" {
		return nil, errors.New("the node is about to apply another plan")
	}
	// The restart must find the descriptors that the node has reported.
	if err := n.engines.Flush(ctx); err != nil {
		return nil, err
	}
	if err := n.sideFile(recoveryFile).write(r); err != nil {
		return nil, err
	}
	n.acceptedPlan = r.ID
	n.run(func() {
		if hlc.Sleep(n.running, restartDelay) == nil {
			n.fail(recoveryConfirmed, &RestartError{Cause: fmt.Errorf("applying recovery plan %s", r.ID)})
		}
	})
	return &recoverResponse{}, nil
}

// applyRecovery applies the stored plan, if there is one, and sets n.recovery.
func (n *Node) applyRecovery() error {
	var r *Recovery
	if err := n.sideFile(recoveryFile).read(&r); err != nil {
		return hint(err, "delete the file and run cairn recover again")
	}
	if r == nil {
		return nil
	}
	if !r.Applied {
		err := raftstore.ApplyRecovery(n.engines, n.identity.Store, &r.RecoveryPlan)
		if errors.Is(err, raftstore.ErrPlanOutdated) {
			n.config.Logger.Error("the recovery plan was not applied", "error", err, "hint", "run cairn recover again")
			return n.sideFile(recoveryFile).remove()
		}
		if err != nil {
			return fmt.Errorf("applying the recovery plan: %w", err)
		}
		r.Applied = true
		if err := n.sideFile(recoveryFile).write(r); err != nil {
			return err
		}
		n.config.Logger.Warn("applied a recovery plan; acknowledged writes may have been lost", "plan", r.ID)
	}
	n.recovery = r
	return nil
}

// descriptorIDMargin is the number of descriptor IDs that a recovery skips.
const descriptorIDMargin = 100_000

// finishRecovery makes the system ranges agree with an applied recovery. It can be repeated.
func (n *Node) finishRecovery(ctx context.Context) error {
	r := n.recovery
	if r == nil {
		return nil
	}
	_, err := n.changeState(ctx, func(s *cluster.State) (*cluster.State, error) {
		if s.Recovery == r.ID {
			return s, nil // Another survivor has done this already, and new nodes may have joined since.
		}
		lost := slices.Clone(r.Lost)
		for _, id := range slices.Sorted(maps.Keys(s.Members)) {
			if !r.survives(id) && !r.loses(id) {
				lost = append(lost, kvpb.ReplicaTarget{Node: id, Store: s.Members[id].Store})
			}
		}
		if err := n.skipUsedIDs(ctx, r); err != nil {
			return nil, err
		}
		next := s.PlanLost(lost).Next()
		// The stored state may be older than one that a survivor has heard of.
		next.Generation, next.Recovery = max(next.Generation, n.directory.State().Generation+1), r.ID
		return next, nil
	})
	if err != nil {
		return err
	}
	return n.sideFile(recoveryFile).remove()
}

// skipUsedIDs advances the ID counters, whose last increments may have been lost while the IDs are in use. For example,
// a new table must not get the ID of a forgotten table whose rows survive in another range.
func (n *Node) skipUsedIDs(ctx context.Context, r *Recovery) error {
	var lastNode, lastStore int64
	for _, s := range r.Survivors {
		lastNode, lastStore = max(lastNode, int64(s.Node)), max(lastStore, int64(s.Store))
	}
	for _, t := range r.Lost {
		lastNode, lastStore = max(lastNode, int64(t.Node)), max(lastStore, int64(t.Store))
	}
	for _, counter := range []struct {
		key           []byte
		skip, atLeast int64
	}{
		{keys.RangeIDAllocator, 0, int64(r.LastRange)},
		{keys.NodeIDAllocator, 0, lastNode},
		{keys.StoreIDAllocator, 0, lastStore},
		{keys.DescriptorIDAllocator, descriptorIDMargin, 0},
	} {
		value, err := n.increment(ctx, counter.key, counter.skip)
		if err == nil && value < counter.atLeast {
			_, err = n.increment(ctx, counter.key, counter.atLeast-value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
