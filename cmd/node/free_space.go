package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/feature"
)

// FreeSpace implements feature.Topology. A step can take any time, so it is given up only if the node falls silent.
func (t topology) FreeSpace(
	ctx context.Context, node kvpb.NodeID, r *feature.SpaceRequest,
) (*feature.SpaceReport, error) {
	if node == t.node.identity.Node {
		return t.node.handleFreeSpace(ctx, r)
	}
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watcher.Go(func() {
		for ctx.Err() == nil && slices.Contains(peers(t).Nodes(), node) {
			_ = hlc.Sleep(ctx, time.Second)
		}
		cancel(errors.New("the node is unreachable"))
	})
	report, err := callPeer[feature.SpaceReport](ctx, peers(t), node, callFreeSpace, r)
	if err != nil {
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	return report, nil
}

func (n *Node) handleFreeSpace(ctx context.Context, r *feature.SpaceRequest) (*feature.SpaceReport, error) {
	if !isClosed(n.hasRanges) {
		return nil, errors.New("the node is starting")
	}
	report := &feature.SpaceReport{}
	note := func(format string, args ...any) {
		report.HeldBack = append(report.HeldBack, fmt.Sprintf(format, args...))
	}
	if !r.Cutoff.IsEmpty() {
		c, err := n.kv.CollectBefore(ctx, r.Cutoff)
		if err != nil {
			note("garbage collection failed: %v", err)
		}
		for _, owner := range slices.Sorted(maps.Keys(c.Protected)) {
			note("%s protects the history since %s", owner, c.Protected[owner].Time().UTC().Format(time.RFC3339))
		}
		report.Applied = c.Applied
	}
	if r.Compact {
		missed, err := n.kv.Compact(ctx, r.Applied)
		if err != nil {
			note("compaction failed: %v", err)
		}
		if missed > 0 {
			note("%d replicas are behind or were not collected, so try again", missed)
		}
		if n.engines.Full() {
			// Let watchDisk notice the space, so that the client's next write succeeds.
			_ = hlc.Sleep(ctx, 3*diskInterval)
		}
		if n.engines.Full() {
			note("the disk is still full")
		}
	}
	used, err := n.engines.FileBytes()
	report.UsedBytes, report.AvailableBytes = used, n.kv.Statistics().AvailableBytes
	return report, err
}
