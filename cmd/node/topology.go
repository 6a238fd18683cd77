package node

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rpc"
	"github.com/cairndb/cairn/kv/server"
	"github.com/cairndb/cairn/sql/feature"
)

// topology implements feature.Topology. It uses gossip and asks the nodes directly, so it needs no range to be
// available.
type topology struct{ node *Node }

// Nodes implements feature.Topology.
func (t topology) Nodes() (all []feature.NodeStatus) {
	known := t.node.directory.Nodes()
	for _, s := range known {
		all = append(all, nodeStatusOf(t.node.clock.TimeOfDay(), s, known))
	}
	// Gossip does not know a member that has been down since the other nodes started.
	for id, m := range t.node.directory.State().Members {
		if !slices.ContainsFunc(all, func(n feature.NodeStatus) bool { return n.ID == id }) {
			all = append(all, nodeStatusOf(t.node.clock.TimeOfDay(), cluster.Status{
				Node: cluster.Node{ID: id, RPCAddress: m.RPCAddress}, Membership: m.Membership}, known))
		}
	}
	slices.SortFunc(all, func(a, b feature.NodeStatus) int { return cmp.Compare(a.ID, b.ID) })
	return all
}

func nodeStatusOf(now time.Time, s cluster.Status, all []cluster.Status) feature.NodeStatus {
	n := feature.NodeStatus{
		ID: s.ID, Status: "live", Membership: cmp.Or(string(s.Membership), "active"), SQLAddress: s.SQLAddress,
		RPCAddress: s.RPCAddress, HTTPAddress: s.HTTPAddress, Locality: s.Locality, Version: s.Version,
		Started: s.StartedAt,
	}
	if !s.StartedAt.IsZero() {
		n.LastHeartbeat = now.Add(-s.Silent)
	}
	for _, store := range s.Stores {
		n.Replicas += int64(store.Ranges)
		n.UsedBytes += store.UsedBytes
		n.AvailableBytes += store.AvailableBytes
		n.CapacityBytes += store.CapacityBytes
		if s.Live {
			n.Leases += int64(store.Leases)
			n.Reads += store.Reads
			n.Writes += store.Writes
		}
	}
	if s.Live {
		n.Problem = s.ProblemAmong(all)
	}
	if !s.Live {
		n.Status = "unreachable"
	} else if s.Draining {
		n.Status = "draining"
	}
	return n
}

// A node reports its replicas in pages, and is left out once it takes longer than statusTimeout for one.
const (
	replicasPerPage = 2000
	statusTimeout   = 2 * time.Second
)

type replicasRequest struct {
	From []byte `json:"from"`
}

type replicasResponse struct {
	Replicas []server.ReplicaStatus `json:"replicas"`
}

func (n *Node) handleReplicas(_ context.Context, r *replicasRequest) (*replicasResponse, error) {
	if !isClosed(n.hasRanges) {
		return nil, errNotInitialized
	}
	return &replicasResponse{Replicas: n.kv.ReplicaStatuses(r.From, replicasPerPage)}, nil
}

// askLiveNodes calls ask concurrently for this node and each one with a recent heartbeat, and waits for the calls.
func (n *Node) askLiveNodes(ask func(cluster.Status)) {
	var asked sync.WaitGroup
	for _, s := range n.directory.Nodes() {
		if s.Silent < silentPeer {
			asked.Go(func() { ask(s) })
		}
	}
	asked.Wait()
}

// askForStatus sends an RPC that is limited to statusTimeout. It calls local instead if the target is this node.
func askForStatus[Request, Result any](
	ctx context.Context, n *Node, target cluster.Status, name string,
	local func(context.Context, *Request) (*Result, error), request *Request,
) (*Result, error) {
	if target.ID == n.identity.Node {
		return local(ctx, request)
	}
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	return rpc.Call[Request, Result](ctx, n.dialer, target.RPCAddress, name, request)
}

// Ranges implements feature.Topology.
func (t topology) Ranges(ctx context.Context) ([]feature.RangeStatus, error) {
	return t.reports(ctx).ranges(), ctx.Err()
}

// reports asks all live nodes about their replicas.
func (t topology) reports(ctx context.Context) rangeReports {
	var mu sync.Mutex // guards reports
	reports := rangeReports{}
	t.node.askLiveNodes(func(s cluster.Status) {
		for request := new(replicasRequest); ctx.Err() == nil; {
			page, err := askForStatus(ctx, t.node, s, callReplicas, t.node.handleReplicas, request)
			if err != nil {
				return // Other replicas describe the node's ranges, or else their status is "unknown".
			}
			mu.Lock()
			reports.add(page.Replicas)
			mu.Unlock()
			if len(page.Replicas) < replicasPerPage {
				return
			}
			request.From = keys.Next(page.Replicas[len(page.Replicas)-1].Descriptor.Start)
		}
	})
	return reports
}

// rangeReports holds the best report of each range: the newest, and among those the leaseholder's.
type rangeReports map[kvpb.RangeID]rangeReport

type rangeReport struct {
	server.ReplicaStatus
	// reporters have the newest descriptor, and lagging combines their ReplicaStatus.Lagging.
	reporters, lagging []kvpb.NodeID
	// led is set if one of the reporters is the Raft leader, and degraded if that finds the range underreplicated.
	led, degraded bool
}

func (reports rangeReports) add(replicas []server.ReplicaStatus) {
	for _, r := range replicas {
		best, known := reports[r.Descriptor.Range]
		switch {
		case !known || r.Descriptor.Generation > best.Descriptor.Generation:
			best = rangeReport{ReplicaStatus: r}
		case r.Descriptor.Generation < best.Descriptor.Generation:
			continue
		case r.Serves:
			best.ReplicaStatus = r
		}
		best.reporters, best.lagging = append(best.reporters, r.Node), append(best.lagging, r.Lagging...)
		if !r.Follows {
			best.led, best.degraded = true, best.degraded || r.Underreplicated
		}
		reports[r.Descriptor.Range] = best
	}
}

// current returns the reports in key order, without those that a split or a merge has superseded.
func (reports rangeReports) current() []rangeReport {
	sorted := slices.SortedFunc(maps.Values(reports), func(a, b rangeReport) int {
		return bytes.Compare(a.Descriptor.Start, b.Descriptor.Start)
	})
	kept := sorted[:0]
	for _, r := range sorted {
		if last := len(kept) - 1; last < 0 || bytes.Compare(kept[last].Descriptor.End, r.Descriptor.Start) <= 0 {
			kept = append(kept, r)
		} else if r.Descriptor.Generation > kept[last].Descriptor.Generation {
			kept[last] = r
		}
	}
	return kept
}

// ranges returns the current ranges, and an entry for each gap between them.
func (reports rangeReports) ranges() (all []feature.RangeStatus) {
	covered := keys.Min
	fillGap := func(end []byte) {
		if bytes.Compare(covered, end) < 0 {
			all = append(all, feature.RangeStatus{Start: covered, End: end, Status: "unknown"})
		}
	}
	for _, r := range reports.current() {
		fillGap(r.Descriptor.Start)
		all, covered = append(all, rangeStatusOf(r)), r.Descriptor.End
	}
	fillGap(keys.Max)
	return all
}

func rangeStatusOf(r rangeReport) feature.RangeStatus {
	s := feature.RangeStatus{
		ID: r.Descriptor.Range, Start: r.Descriptor.Start, End: r.Descriptor.End, Status: "healthy",
		LiveBytes: r.LiveBytes, TotalBytes: r.TotalBytes, Reads: r.Reads, Writes: r.Writes, Violation: r.Violation,
	}
	for _, replica := range r.Descriptor.Replicas {
		if !replica.Type.VotesOld() { // The range cannot rely on an incoming voter yet.
			s.Learners = append(s.Learners, replica.Node)
		} else {
			s.Replicas = append(s.Replicas, replica.Node)
		}
	}
	slices.Sort(s.Replicas)
	if r.Serves && !r.Unavailable {
		s.Leaseholder = r.Node
	}
	if r.Unavailable {
		s.Status = "unavailable"
	} else if !r.led || r.degraded || len(r.lagging) > 0 {
		s.Status = "underreplicated"
	}
	return s
}
