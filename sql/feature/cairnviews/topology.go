package cairnviews

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

func init() {
	feature.View{Name: "nodes", Rows: nodeRows, Columns: `id int4, status text, membership text,
		sql_address text, rpc_address text, http_address text, locality text, version text, started timestamptz,
		last_heartbeat timestamptz, replicas int8, leases int8, used_bytes int8, available_bytes int8,
		capacity_bytes int8, reads_per_second float8, writes_per_second float8, is_gateway bool,
		problem text`}.Register()
	feature.View{Name: "ranges", Rows: rangeRows, Columns: `id int8, start_key text, end_key text,
		tables text[], indexes text[], table_oids oid[], status text, replicas int4[], learners int4[],
		leaseholder int4, live_bytes int8, total_bytes int8, reads_per_second float8,
		writes_per_second float8, placement_violation text`}.Register()
}

func nodeRows(_ context.Context, s feature.Session, emit feature.Emit) error {
	if s.Node().Topology == nil {
		return nil
	}
	text := systemtable.TextOrNull
	for _, n := range s.Node().Topology.Nodes() {
		if err := emit(systemtable.IDOrNull(n.ID), text(n.Status), text(n.Membership), text(n.SQLAddress),
			text(n.RPCAddress), text(n.HTTPAddress), text(n.Locality), text(n.Version),
			s.Node().ShowTime(n.Started), systemtable.TimeOrNull(n.LastHeartbeat), types.Int(n.Replicas),
			types.Int(n.Leases), types.Int(n.UsedBytes), types.Int(n.AvailableBytes), types.Int(n.CapacityBytes),
			types.Float(n.Reads), types.Float(n.Writes), types.Bool(n.ID == s.Node().ID),
			text(n.Problem)); err != nil {
			return err
		}
	}
	return nil
}

func rangeRows(ctx context.Context, s feature.Session, emit feature.Emit) error {
	if s.Node().Topology == nil {
		return nil
	}
	rights, err := s.Rights(ctx)
	if err != nil {
		return err
	}
	descriptors, err := s.Transaction().EveryDescriptor(ctx)
	if err != nil {
		return err
	}
	ranges, err := s.Node().Topology.Ranges(ctx)
	if err != nil {
		return err
	}
	spans := indexSpansOf(descriptors)
	for _, r := range ranges {
		tables, indexes, oids := spans.overlapping(r.Start, r.End).arrays()
		if err := emit(systemtable.IDOrNull(r.ID), types.String(rangeBoundary(s, rights, spans, r.Start)),
			types.String(rangeBoundary(s, rights, spans, r.End)), tables, indexes, oids, types.String(r.Status),
			nodeArray(r.Replicas), nodeArray(r.Learners), systemtable.IDOrNull(r.Leaseholder), types.Int(r.LiveBytes),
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
func rangeBoundary(s feature.Session, rights *catalog.Rights, spans indexSpans, key []byte) string {
	if found := spans.overlapping(key, keys.Next(key)); len(found) > 0 {
		span := found[0]
		if keys.GroupOf(key) != nil {
			return "/" + span.databaseName + "/colocated" + describeTenant(rights, key)
		}
		text := "/" + span.tableName + "/" + span.index.Name
		if len(key) == len(span.start) {
			return text
		}
		if values := rowenc.DescribeVisible(s.Evaluation(), rights, span.table, span.index, key); values != "" {
			return text + "/" + values
		}
		return text + "/…"
	}
	switch table, inTable := keys.TableOf(key); {
	case keys.GroupOf(key) != nil:
		return "/colocated"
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

// describeTenant formats the columns of an address in a group of colocated indexes, for example /(5). They may stem
// from any table, even a dropped one. Their type is therefore judged by their encoding, and only a superuser sees them.
func describeTenant(rights *catalog.Rights, address []byte) (text string) {
	columns := keys.ColocatedColumns(address)
	if columns == nil {
		return ""
	}
	rest, number, err := keys.DecodeVarintAscending(columns)
	text = strconv.FormatInt(number, 10)
	if err != nil {
		var value []byte
		rest, value, err = keys.DecodeBytesAscending(columns)
		text = string(value)
		if !utf8.Valid(value) || strings.ContainsFunc(text, unicode.IsControl) {
			text = hex.EncodeToString(value)
		}
	}
	switch {
	case err != nil || rights == nil || !rights.Superuser():
		return "/…"
	case len(rest) > 0:
		return "/(" + text + ")/…"
	}
	return "/(" + text + ")"
}

// indexSpan has the addresses of an index. They are the same for all colocated indexes of a database.
type indexSpan struct {
	start, end   []byte
	databaseName string
	tableName    string // qualified with the database and the schema
	table        *catalog.Table
	index        *catalog.Index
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
			start := keys.Address(t.IndexPrefix(index))
			spans = append(spans, indexSpan{start, keys.PrefixEnd(start), names[t.Database], name, t, index})
		}
	}
	slices.SortStableFunc(spans, func(a, b indexSpan) int { return bytes.Compare(a.start, b.start) })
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
	listed := map[catalog.ID]bool{}
	for _, span := range spans {
		if !listed[span.table.ID] {
			listed[span.table.ID] = true
			tableNames, ids = append(tableNames, types.String(span.tableName)), append(ids, span.table.ID)
		}
		indexNames = append(indexNames, types.String(span.index.Name))
	}
	oidArray, _ := types.ByName("_oid")
	return types.ArrayOf(types.NewArray(types.Text, tableNames)), types.ArrayOf(types.NewArray(types.Text, indexNames)),
		systemtable.Integers(oidArray, ids)
}
