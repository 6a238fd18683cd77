package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rpc"
	"github.com/cairndb/cairn/raftstore"
)

func (n *Node) scrubSettings() raftstore.ScrubSettings {
	s := n.directory.State().Settings
	return raftstore.ScrubSettings{
		Interval:       cmp.Or(s.ScrubInterval, raftstore.DefaultScrubInterval),
		BytesPerSecond: cmp.Or(s.ScrubRate, raftstore.DefaultScrubBytesPerSecond),
	}
}

func (n *Node) registerScrubMetrics(gauge, counter func(name, help string, value func() float64)) {
	status := func() raftstore.ScrubStatus {
		if !isClosed(n.hasRanges) {
			return raftstore.ScrubStatus{}
		}
		return n.scrubber.Status()
	}
	gauge("cairn_replicas_damaged", "Replicas on this node that have lost data and wait for their repair.",
		func() float64 { return float64(status().DamagedReplicas) })
	gauge("cairn_scrub_finished_timestamp_seconds", "When the last scrub of the store ended, in Unix time, or 0.",
		func() float64 { return float64(max(status().FinishedAt.Unix(), 0)) })
	counter("cairn_scrub_read_bytes_total", "Bytes that the scrub has verified.",
		func() float64 { return float64(status().ReadBytes) })
	counter("cairn_store_damaged_sstables_total",
		"Damaged SSTables found since the store was created. Any increase suggests a faulty disk.",
		func() float64 { return float64(status().PatchedFiles) })
}

// scrubRequest asks for the status of a node's scrub, and for the pass with a number unless that is 0. It is
// idempotent, so a client can repeat it while the node restarts.
type scrubRequest struct {
	Node kvpb.NodeID `json:"node"`
	Pass int64       `json:"pass,omitempty"`
	// Forwarded prevents a loop if a new node has taken over the address of Node.
	Forwarded bool `json:"forwarded,omitempty"`
}

type scrubResponse struct {
	Status         raftstore.ScrubStatus `json:"status"`
	Serving        bool                  `json:"serving,omitempty"`
	Decommissioned bool                  `json:"decommissioned,omitempty"`
}

func (n *Node) handleScrub(ctx context.Context, r *scrubRequest) (*scrubResponse, error) {
	if !isClosed(n.hasRanges) {
		return nil, errNoReplicas
	}
	if r.Node == n.identity.Node {
		n.scrubber.Request(r.Pass)
		return &scrubResponse{Status: n.scrubber.Status(), Serving: n.ready.Load()}, nil
	}
	if n.directory.State().Membership(r.Node) == cluster.Decommissioned {
		return &scrubResponse{Decommissioned: true}, nil
	}
	peer, _ := n.directory.Status(r.Node)
	if !peer.Live || r.Forwarded {
		return nil, fmt.Errorf("node %d is not running; cairn node status shows the cluster's nodes", r.Node)
	}
	r.Forwarded = true
	return rpc.Call[scrubRequest, scrubResponse](ctx, n.dialer, peer.RPCAddress, callScrub, r)
}

// ScrubStatus returns the status of a node's scrub.
func (c Connection) ScrubStatus(ctx context.Context, id kvpb.NodeID) (raftstore.ScrubStatus, error) {
	r, err := call[scrubRequest, scrubResponse](ctx, c, callScrub, &scrubRequest{Node: id})
	if err != nil {
		return raftstore.ScrubStatus{}, err
	}
	if r.Decommissioned {
		return r.Status, fmt.Errorf("node %d was decommissioned", id)
	}
	return r.Status, nil
}

const (
	scrubPollInterval = 200 * time.Millisecond
	// scrubPatience is how long a client waits for a scrub that makes no progress.
	scrubPatience = 5 * time.Minute
)

// ScrubProgress receives a line of text whenever the state of a node's scrub has changed.
type ScrubProgress func(id kvpb.NodeID, state string)

// Scrub verifies a node's store now, and returns when any damage has been repaired. The scrub continues if ctx ends.
// Nodes should be scrubbed one at a time, because one that finds damage restarts.
func (c Connection) Scrub(ctx context.Context, id kvpb.NodeID, report ScrubProgress) error {
	before, err := c.ScrubStatus(ctx, id)
	if err != nil {
		return err
	}
	nodes, err := c.Nodes(ctx)
	if err != nil {
		return err
	}
	request := &scrubRequest{Node: id, Pass: before.Begun + 1}
	last, lastState, progressed := before, "", time.Now()
	for {
		r, err := call[scrubRequest, scrubResponse](ctx, c, callScrub, request)
		state := "no answer; a node that finds damage restarts"
		switch {
		case err != nil && len(nodes) == 1:
			return hint(fmt.Errorf("node %d has stopped answering during its scrub", id),
				"a single node stops if its store is damaged; its log says what to do")
		case err != nil:
		case r.Decommissioned:
			return hint(fmt.Errorf("node %d has left the cluster, as a node does to rebuild a damaged store", id),
				"wait until cairn_ranges_underreplicated is 0 on all nodes, and run the command again")
		case r.Status.Finished >= request.Pass && r.Status.DamagedReplicas == 0 && r.Serving:
			report(id, describeScrubResult(&before, &r.Status))
			return nil
		default:
			state = DescribeScrub(&r.Status)
			if r.Status.Verified != last.Verified || r.Status.DamagedReplicas != last.DamagedReplicas {
				last, progressed = r.Status, time.Now()
			}
		}
		if state != lastState && state != scrubIdle {
			report(id, state)
		}
		lastState = state
		if time.Since(progressed) > scrubPatience {
			stuck := fmt.Errorf("the scrub of node %d has made no progress for %s: %s", id, scrubPatience, state)
			return hint(errors.Join(stuck, err), "see the node's log, and run the command again")
		}
		if err := hlc.Sleep(ctx, scrubPollInterval); err != nil {
			return err
		}
	}
}

const scrubIdle = "idle"

// DescribeScrub says what a store's scrub is doing.
func DescribeScrub(s *raftstore.ScrubStatus) string {
	switch {
	case s.DamagedReplicas > 0:
		return fmt.Sprintf("repairing damaged replicas, %d left", s.DamagedReplicas)
	case s.Begun == s.Finished:
		return scrubIdle
	case s.Failure != "":
		return "failed: " + s.Failure
	}
	return fmt.Sprintf("verifying, %d%% of %s", 100*s.DoneBytes/max(s.TotalBytes, 1), FormatSize(s.TotalBytes))
}

func describeScrubResult(before, after *raftstore.ScrubStatus) string {
	verified, patched := FormatSize(after.TotalBytes), after.PatchedFiles-before.PatchedFiles
	if patched == 0 {
		return fmt.Sprintf("verified %s, no damage", verified)
	}
	return fmt.Sprintf("verified %s, damaged SSTables repaired: %d; check the disk", verified, patched)
}

// scrubRemaining scrubs the nodes that remain if some are decommissioned, while the replicas of those can still help
// with a repair. It does nothing if they are unreachable, because replacing their replicas is then more urgent.
func (c Connection) scrubRemaining(ctx context.Context, leaving []kvpb.NodeID, report ScrubProgress) error {
	members, err := c.membership(ctx, checkDecommission, leaving)
	if !slices.ContainsFunc(members, func(m MemberStatus) bool { return m.Live && m.Membership == cluster.Active }) {
		return err
	}
	nodes, err := c.Nodes(ctx)
	if err != nil {
		return err
	}
	for _, n := range nodes {
		if n.Membership != cluster.Active || slices.Contains(leaving, n.ID) {
			continue
		}
		if !n.Live {
			report(n.ID, "unreachable, so its replicas are not verified")
			continue
		}
		if err := c.Scrub(ctx, n.ID, report); err != nil {
			return fmt.Errorf("nothing was decommissioned, because node %d was not verified: %w", n.ID, err)
		}
	}
	return nil
}
