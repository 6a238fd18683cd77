package sql

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// Topology describes the cluster for cairn.nodes and cairn.ranges. It is safe for concurrent use.
type Topology interface {
	// Nodes returns all nodes, ordered by ID.
	Nodes() []NodeStatus
	// Ranges returns ranges that cover the key space, in key order. It fails only if the context ends.
	Ranges(context.Context) ([]RangeStatus, error)
}

// NodeStatus is a row of cairn.nodes. See docs/reference/system-views.md for the fields.
type NodeStatus struct {
	ID                                       kvpb.NodeID
	Status, Membership                       string
	SQLAddress, RPCAddress, HTTPAddress      string
	Locality, Version                        string
	Started, LastHeartbeat                   time.Time
	Replicas, Leases                         int64
	UsedBytes, AvailableBytes, CapacityBytes int64
	Reads, Writes                            float64 // requests per second
}

// RangeStatus is a row of cairn.ranges without the names of its tables.
type RangeStatus struct {
	ID                    kvpb.RangeID // 0 for keys of which no reachable node has a replica
	Start, End            []byte
	Status                string
	Violation             string // of the placement policy; empty if there is none
	Replicas, Learners    []kvpb.NodeID
	Leaseholder           kvpb.NodeID // 0 if unknown
	LiveBytes, TotalBytes int64
	Reads, Writes         float64 // requests per second
}

func init() {
	cairnView{name: "nodes", rows: (*Session).nodeRows, columns: `id int4, status text, membership text,
		sql_address text, rpc_address text, http_address text, locality text, version text, started timestamptz,
		last_heartbeat timestamptz, replicas int8, leases int8, used_bytes int8, available_bytes int8,
		capacity_bytes int8, reads_per_second float8, writes_per_second float8, is_gateway bool`}.register()
	cairnView{name: "ranges", rows: (*Session).rangeRows, columns: `id int8, start_key text, end_key text,
		tables text[], indexes text[], table_oids oid[], status text, replicas int4[], learners int4[],
		leaseholder int4, live_bytes int8, total_bytes int8, reads_per_second float8,
		writes_per_second float8, placement_violation text`}.register()
}

func (s *Session) nodeRows(_ context.Context, emit emitRow) error {
	if s.server.config.Topology == nil {
		return nil
	}
	text := systemtable.TextOrNull
	for _, n := range s.server.config.Topology.Nodes() {
		if err := emit(idOrNull(n.ID), text(n.Status), text(n.Membership), text(n.SQLAddress), text(n.RPCAddress),
			text(n.HTTPAddress), text(n.Locality), text(n.Version), timeOrNull(n.Started), timeOrNull(n.LastHeartbeat),
			types.Int(n.Replicas), types.Int(n.Leases), types.Int(n.UsedBytes), types.Int(n.AvailableBytes),
			types.Int(n.CapacityBytes), types.Float(n.Reads), types.Float(n.Writes),
			types.Bool(n.ID == s.server.config.Node)); err != nil {
			return err
		}
	}
	return nil
}

func (s *Session) rangeRows(ctx context.Context, emit emitRow) error {
	if s.server.config.Topology == nil {
		return nil
	}
	rights, err := s.functions.Rights(ctx)
	if err != nil {
		return err
	}
	descriptors, err := s.tx.catalog.EveryDescriptor(ctx)
	if err != nil {
		return err
	}
	ranges, err := s.server.config.Topology.Ranges(ctx)
	if err != nil {
		return err
	}
	spans := indexSpansOf(descriptors)
	for _, r := range ranges {
		tables, indexes, oids := spans.overlapping(r.Start, r.End).arrays()
		if err := emit(idOrNull(r.ID), types.String(s.rangeBoundary(rights, spans, r.Start)),
			types.String(s.rangeBoundary(rights, spans, r.End)), tables, indexes, oids, types.String(r.Status),
			nodeArray(r.Replicas), nodeArray(r.Learners), idOrNull(r.Leaseholder), types.Int(r.LiveBytes),
			types.Int(r.TotalBytes), types.Float(r.Reads), types.Float(r.Writes),
			systemtable.TextOrNull(r.Violation)); err != nil {
			return err
		}
	}
	return nil
}

func nodeArray(nodes []kvpb.NodeID) types.Datum {
	array, _ := types.ByName("_int4")
	return systemtable.Integers(array, nodes)
}

// rangeBoundary formats a key at which a range starts or ends, for example /shop.public.t/t_pkey/(id)=(5). Column
// values appear only if rights allow reading them.
func (s *Session) rangeBoundary(rights *catalog.Rights, spans indexSpans, key []byte) string {
	if found := spans.overlapping(key, keys.Next(key)); len(found) > 0 {
		span := found[0]
		text := "/" + span.tableName + "/" + span.index.Name
		if len(key) == len(span.start) {
			return text
		}
		if values := s.keyValues(rights, span.table, span.index, key); values != "" {
			return text + "/" + values
		}
		return text + "/…"
	}
	switch table, inTable := keys.TableOf(key); {
	case inTable:
		return fmt.Sprintf("/table/%d", table)
	case bytes.Compare(key, keys.SystemMin) < 0:
		return "/min"
	case bytes.Compare(key, keys.TableMin) < 0:
		return "/system"
	case bytes.Compare(key, keys.TableMax) < 0:
		return "/table"
	}
	return "/max"
}

// indexSpan is the part of the key space that holds an index.
type indexSpan struct {
	start, end []byte
	tableName  string // qualified with the database and the schema
	table      *catalog.Table
	index      *catalog.Index
}

// indexSpans is sorted by key.
type indexSpans []indexSpan

func indexSpansOf(descriptors []catalog.Descriptor) (spans indexSpans) {
	names := map[catalog.ID]string{}
	for _, d := range descriptors {
		names[d.Head().ID] = d.Head().Name
	}
	for _, t := range catalog.Only[*catalog.Table](descriptors) {
		if t.IsPartitioned() {
			continue
		}
		name := names[t.Database] + "." + names[t.Schema] + "." + t.Name
		for _, index := range append(t.PublicIndexes(), &t.Primary) {
			start := keys.Index(uint32(t.ID), uint32(index.ID))
			spans = append(spans, indexSpan{start, keys.PrefixEnd(start), name, t, index})
		}
	}
	slices.SortFunc(spans, func(a, b indexSpan) int { return bytes.Compare(a.start, b.start) })
	return spans
}

func (spans indexSpans) overlapping(start, end []byte) indexSpans {
	spans = spans[sort.Search(len(spans), func(i int) bool { return bytes.Compare(spans[i].end, start) > 0 }):]
	return spans[:sort.Search(len(spans), func(i int) bool { return bytes.Compare(spans[i].start, end) >= 0 })]
}

// arrays returns the names of the tables and of the indexes, and the OIDs of the tables.
func (spans indexSpans) arrays() (tables, indexes, oids types.Datum) {
	var tableNames, indexNames []types.Datum
	var ids []catalog.ID
	for i, span := range spans {
		if i == 0 || spans[i-1].table != span.table {
			tableNames, ids = append(tableNames, types.String(span.tableName)), append(ids, span.table.ID)
		}
		indexNames = append(indexNames, types.String(span.index.Name))
	}
	oidArray, _ := types.ByName("_oid")
	return types.ArrayOf(types.NewArray(types.Text, tableNames)), types.ArrayOf(types.NewArray(types.Text, indexNames)),
		systemtable.Integers(oidArray, ids)
}
