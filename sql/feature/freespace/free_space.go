// Package freespace implements cairn.free_space, which trades the history of all tables for disk space:
//
//	purge dropped data ─→ each leaseholder deletes old versions ─→ each node truncates its Raft logs and compacts
//
// Every step is idempotent and works on a full disk, so an interrupted call can simply be repeated.
package freespace

import (
	"cmp"
	"context"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

func init() {
	feature.Function{
		OID: 9160, Name: "free_space", Parameters: "keep_history interval", Writes: true, Rows: freeSpace,
		Columns: "node int4, freed_bytes int8, used_bytes int8, available_bytes int8, held_back text",
	}.Register()
}

// gracePeriod lets short transactions end before the versions that they read are deleted.
const gracePeriod = 2 * time.Second

// nodeState is the progress of one node.
type nodeState struct {
	id          kvpb.NodeID
	first, last *feature.SpaceReport
	failed      bool
	heldBack    []string
}

func freeSpace(ctx context.Context, s feature.Session, a *feature.Arguments) (rows feature.RowList, _ error) {
	n, keep := s.Node(), a.Duration("keep_history")
	switch {
	case a.Err != nil:
		return nil, a.Err
	case n.Topology == nil:
		return nil, pgerror.Unsupported("cairn.free_space() outside a node")
	case s.Transaction().Txn().HasWrites():
		return nil, pgerror.New(pgerror.ActiveSQLTransaction, "cairn.free_space() cannot follow uncommitted changes").
			WithHint("Commit first, and send the call as a separate statement.")
	}
	var nodes []*nodeState
	for _, status := range n.Topology.Nodes() {
		if status.Membership != "decommissioned" {
			nodes = append(nodes, &nodeState{id: status.ID})
		}
	}
	if err := takeStep(ctx, s, nodes, "purging dropped tables and indexes", &feature.SpaceRequest{}); err != nil {
		return nil, err
	}
	dropped, err := schemachange.FindDroppedData(ctx, n.Jobs, n.DB)
	if err != nil {
		return nil, err
	}
	cutoff := n.DB.Clock().Now()
	cutoff.WallTime -= int64(keep)
	if err := hlc.Sleep(ctx, gracePeriod-keep); err != nil {
		return nil, err
	}
	if err := dropped.Purge(ctx, n.DB, cutoff); err != nil {
		for _, node := range nodes {
			node.heldBack = append(node.heldBack, "purging dropped data failed: "+err.Error())
		}
	}
	if err := takeStep(ctx, s, nodes, "deleting old row versions", &feature.SpaceRequest{Cutoff: cutoff}); err != nil {
		return nil, err
	}
	compact := &feature.SpaceRequest{Compact: true, Applied: map[kvpb.RangeID]uint64{}}
	for _, node := range nodes {
		if !node.failed {
			maps.Copy(compact.Applied, node.last.Applied)
		}
	}
	if err := takeStep(ctx, s, nodes, "truncating Raft logs and compacting", compact); err != nil {
		return nil, err
	}
	for _, node := range nodes {
		rows = append(rows, node.row())
	}
	return rows, nil
}

// takeStep reports progress, and then sends a request to all nodes that have not failed.
func takeStep(ctx context.Context, s feature.Session, nodes []*nodeState, name string, r *feature.SpaceRequest) error {
	if err := s.ReportProgress(name); err != nil {
		return err
	}
	topology := s.Node().Topology
	var calls sync.WaitGroup
	for _, node := range nodes {
		if node.failed {
			continue
		}
		calls.Go(func() {
			report, err := topology.FreeSpace(ctx, node.id, r)
			if err != nil {
				node.failed, node.heldBack = true, append(node.heldBack, err.Error())
				return
			}
			node.first, node.last = cmp.Or(node.first, report), report
			node.heldBack = append(node.heldBack, report.HeldBack...)
		})
	}
	calls.Wait()
	return ctx.Err()
}

func (n *nodeState) row() []types.Datum {
	id, heldBack := types.Int(int64(n.id)), systemtable.TextOrNull(strings.Join(n.heldBack, "; "))
	if n.failed {
		return []types.Datum{id, types.DNull, types.DNull, types.DNull, heldBack}
	}
	freed := max(n.first.UsedBytes-n.last.UsedBytes, 0)
	return []types.Datum{id, types.Int(freed), types.Int(n.last.UsedBytes), types.Int(n.last.AvailableBytes), heldBack}
}
