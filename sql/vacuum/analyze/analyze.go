// Package analyze scans or samples tables to collect statistics for the planner.
//
//	rows from a Reader → statistics.Collector → catalog.Analysis → StoreStatistics
//
// The ANALYZE statement calls Run. Job does so automatically in the background after a table has changed enough.
package analyze

import (
	"context"
	"math"
	"slices"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/statistics"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/txn"
)

// A page ends at pageRows rows or pageBytes bytes, whichever comes first.
const (
	pageRows  = 256
	pageBytes = 1 << 20
	// A table of up to smallTable rows and smallTableBytes bytes is read completely.
	smallTable      = 100_000
	smallTableBytes = 32 << 20
	// sampledParts is the approximate number of spans that are sampled from a larger table.
	sampledParts = 300
	// maxGroups bounds the number of column sets that get multi-column statistics.
	maxGroups = 32
)

// Reader sends a batch of reads. It is usually the Send method of a *txn.Txn.
type Reader func(context.Context, *txn.Batch) ([]kvpb.Response, error)

// Request describes the analysis of one table.
type Request struct {
	Table *catalog.Table
	// Partitions are the tables that store the rows of Table, if that is partitioned.
	Partitions []*catalog.Table
	// Named is set if the statement names the table, so that skipping it deserves a warning.
	Named bool
	// Columns are the columns that ANALYZE names. If it is empty, all are analyzed.
	Columns []catalog.ColumnID
	// Expressions, unless it is nil, has expressions that are analyzed too.
	Expressions *Expressions
	// Target is default_statistics_target.
	Target int
	Read   Reader
	// DB chooses the spans to sample from a large table.
	DB *txn.DB
	// Memory, if set, is charged for the sample, which shrinks if it does not fit.
	Memory budget.Pool
	// Live is the estimated number of rows.
	Live int64
	// Yield, if set, is called after every few microseconds of work, and may sleep to throttle the analysis.
	Yield func()
	// Pace, if set, is called before each read, and may pause in favor of other work.
	Pace func(context.Context) error
}

// Run reads a table and returns its statistics. A large table is sampled, so the time does not grow with its size.
// The error is 53200 if not even the smallest sample fits in r.Memory.
func Run(ctx context.Context, r *Request) (*statistics.Table, error) {
	a := &analysis{request: r, account: limit.Account{Budget: r.Memory, Allowance: pageBytes}}
	defer a.account.Clear()
	s, err := a.run(ctx)
	if err != nil {
		return nil, err
	}
	s.Pack(rowenc.AppendValue)
	return s, nil
}

func (a *analysis) run(ctx context.Context) (*statistics.Table, error) {
	r, options := a.request, a.options()
	if r.Table.IsPartitioned() {
		return a.readPartitions(ctx, options)
	}
	if err := a.decodeRowsOf(ctx, r.Table, options); err != nil {
		return nil, err
	}
	span := rowSpan(r.Table)
	if r.Live <= 2*smallTable {
		a.collector = statistics.NewCollector(options)
		if end, err := a.read(ctx, span, true); err != nil || end {
			return a.collector.Finish(float64(a.collector.Rows()), 1), err
		}
	}
	_, size, err := r.DB.Sample(ctx, span, 0)
	if err != nil {
		return nil, err
	}
	space := max(1, size/sampledParts)
	parts, size, err := r.DB.Sample(ctx, span, space)
	if err != nil {
		return nil, err
	}
	a.collector = statistics.NewCollector(options)
	rows, read, err := a.readParts(ctx, parts)
	if err != nil {
		return nil, err
	}
	if err := a.readEdges(ctx, span); err != nil {
		return nil, err
	}
	return a.collector.Finish(math.Round(rows), min(1, read/float64(max(size, 1)))), nil
}

func rowSpan(t *catalog.Table) kvpb.Span {
	prefix := rowenc.NewLayout(t, &t.Primary).Prefix()
	return kvpb.Span{Key: prefix, EndKey: keys.PrefixEnd(prefix)}
}

// decodeRowsOf prepares for reading the rows of t, which is the analyzed table or one of its partitions.
func (a *analysis) decodeRowsOf(ctx context.Context, t *catalog.Table, options statistics.Options) (err error) {
	columns := options.Columns
	if e := a.request.Expressions; e != nil {
		columns = columns[:len(columns)-len(e.IDs)]
		if a.expressions, err = a.newExpressionReader(ctx, t); err != nil {
			return err
		}
	}
	wanted := make([]catalog.ColumnID, len(columns))
	for i, c := range columns {
		wanted[i] = catalog.ColumnID(c.ID)
		if t.ID != a.request.Table.ID {
			wanted[i] = t.ColumnLike(a.request.Table, wanted[i])
		}
	}
	a.row, a.largeBytes = make([]types.Datum, len(options.Columns)), make([]int, len(options.Columns))
	a.decoder, err = rowenc.NewDecoder(rowenc.NewLayout(t, &t.Primary), wanted)
	return err
}

// readParts reads sampled spans. It returns the number of rows for which they stand, and their size in bytes.
func (a *analysis) readParts(ctx context.Context, parts []txn.Part) (rows, read float64, _ error) {
	for _, p := range parts {
		a.collector.BeginPart(p.Weight)
		before := a.collector.Rows()
		if _, err := a.read(ctx, p.Span, false); err != nil {
			return 0, 0, err
		}
		rows += p.Weight * float64(a.collector.Rows()-before)
		read += float64(p.Bytes)
	}
	return rows, read, nil
}

// readEdges passes the first and the last row of a span to the collector.
func (a *analysis) readEdges(ctx context.Context, span kvpb.Span) error {
	for _, request := range []kvpb.Request{{Kind: kvpb.Scan}, {Kind: kvpb.ReverseScan}} {
		request.Key, request.EndKey = span.Key, span.EndKey
		responses, err := a.request.Read(ctx, &txn.Batch{Requests: []kvpb.Request{request}, MaxKeys: 1})
		if err != nil || len(responses[0].Rows) == 0 {
			return err
		}
		if err := a.decodeFirst(responses[0].Rows); err != nil {
			return err
		}
		a.collector.AddEdge(a.row, a.largeBytes)
	}
	return nil
}

// decodeFirst sets a.row and a.largeBytes from the first of some rows.
func (a *analysis) decodeFirst(rows []kvpb.KeyValue) error {
	for n := range a.row {
		a.row[n] = types.DNull
	}
	err := a.decoder.DecodeInline(rows[0].Key, rows[0].Value, a.row, a.largeBytes)
	if err != nil || a.expressions == nil {
		return err
	}
	return a.expressions.readFirst(rows, a.row[len(a.row)-len(a.expressions.IDs):])
}

// analysis is the state of one call of Run.
type analysis struct {
	request     *Request
	collector   *statistics.Collector
	decoder     *rowenc.Decoder
	expressions *expressionReader // may be nil
	row         []types.Datum     // the columns, and then the expressions
	largeBytes  []int
	buffer      kvpb.Buffer
	account     limit.Account
	charged     int64
}

// charge brings the account up to date with the collector, whose sample it shrinks as far as necessary.
func (a *analysis) charge() error {
	for {
		if err := a.account.Resize(&a.charged, a.collector.Memory()); err == nil || !a.collector.Shrink() {
			return err
		}
	}
}

// read passes the rows of a span to the collector, and reports whether it reached the end of the span. If onlySmall is
// set, it stops at the limits of a small table.
func (a *analysis) read(ctx context.Context, span kvpb.Span, onlySmall bool) (end bool, err error) {
	for readBytes := 0; ; {
		if pace := a.request.Pace; pace != nil {
			if err := pace(ctx); err != nil {
				return false, err
			}
		}
		responses, err := a.request.Read(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: span.Key, EndKey: span.EndKey, Buffer: &a.buffer}},
			MaxKeys:  pageRows, TargetBytes: pageBytes,
		})
		if err != nil {
			return false, err
		}
		for i := range responses[0].Rows {
			kv := &responses[0].Rows[i]
			if err := a.decodeFirst(responses[0].Rows[i:]); err != nil {
				return false, err
			}
			a.collector.Add(a.row, len(kv.Key)+len(kv.Value), a.largeBytes)
			readBytes += len(kv.Key) + len(kv.Value)
		}
		if err := a.charge(); err != nil {
			return false, err
		}
		if responses[0].Resume == nil {
			return true, nil
		}
		if onlySmall && (a.collector.Rows() >= smallTable || readBytes >= smallTableBytes) {
			return false, nil
		}
		span.Key = responses[0].Resume.Key
	}
}

// columnOptions returns the options for a column or an expression. The values of a type without an equality are sampled
// too, because the planner evaluates conditions on them, except for the texts of documents.
func columnOptions(id catalog.ColumnID, t *types.T, target int) statistics.ColumnOptions {
	if t.OID == types.JSONOID || t.OID == types.XMLOID {
		target = 0
	}
	return statistics.ColumnOptions{ID: uint32(id), Type: t, Target: target}
}

// options selects the columns and the column sets to analyze.
func (a *analysis) options() statistics.Options {
	t := a.request.Table
	o := statistics.Options{Seed: uint64(t.ID), Yield: a.request.Yield}
	columns := t.VisibleColumns()
	if t.StoresAggregateStates() { // Every query of such a view selects its rows by the first column of their key.
		columns = append(columns, t.Column(t.Primary.Columns[0].Column))
	}
	for _, c := range columns {
		if len(a.request.Columns) > 0 && !slices.Contains(a.request.Columns, c.ID) {
			continue
		}
		target := a.request.Target
		if c.StatisticsTarget != nil {
			target = int(*c.StatisticsTarget)
			if target == 0 {
				continue
			}
		}
		o.Columns = append(o.Columns, columnOptions(c.ID, c.Type, target))
	}
	for i := 0; a.request.Expressions != nil && i < len(a.request.Expressions.IDs); i++ {
		e := a.request.Expressions
		o.Columns = append(o.Columns, columnOptions(e.IDs[i], e.Types[i], a.request.Target))
	}
	for i := range t.Statistics {
		a.addStatisticsObject(&o, &t.Statistics[i])
	}
	for _, ix := range append([]*catalog.Index{&t.Primary}, t.PublicIndexes()...) {
		var prefix []uint32
		for i, k := range ix.Columns {
			// A complete unique key needs no statistics, because it has as many distinct values as there are rows.
			if !isAnalyzed(&o, uint32(k.Column)) || (ix.Unique && i == len(ix.Columns)-1) {
				break
			}
			prefix = append(prefix, uint32(k.Column))
			addGroup(&o, statistics.GroupOptions{Columns: prefix})
		}
	}
	return o
}

func isAnalyzed(o *statistics.Options, id uint32) bool {
	return slices.ContainsFunc(o.Columns, func(c statistics.ColumnOptions) bool { return c.ID == id })
}

// addStatisticsObject adds the column sets of a statistics object: its columns, with and without its expressions, and
// every pair.
func (a *analysis) addStatisticsObject(o *statistics.Options, object *catalog.StatisticsObject) {
	target := a.request.Target
	if object.Target != nil && *object.Target >= 0 {
		target = int(*object.Target)
	}
	if target == 0 {
		return
	}
	if !slices.Contains(object.Kinds, catalog.CommonStatistics) {
		target = 0
	}
	all := a.request.Table.DimensionsOf(object)
	dependencies := slices.Contains(object.Kinds, catalog.DependencyStatistics)
	for _, columns := range [][]uint32{all[:len(object.Columns)], all} {
		addGroup(o, statistics.GroupOptions{Columns: columns, Target: target, Dependencies: dependencies})
	}
	for i := range all {
		for _, other := range all[i+1:] {
			addGroup(o, statistics.GroupOptions{Columns: []uint32{all[i], other}, Dependencies: dependencies})
		}
	}
}

// addGroup adds a set of columns, in any order, if all of them are analyzed.
func addGroup(o *statistics.Options, g statistics.GroupOptions) {
	g.Columns = slices.Sorted(slices.Values(g.Columns))
	for i := range o.Groups {
		known := &o.Groups[i]
		if slices.Equal(known.Columns, g.Columns) {
			known.Target, known.Dependencies = max(known.Target, g.Target), known.Dependencies || g.Dependencies
			return
		}
	}
	missing := slices.ContainsFunc(g.Columns, func(id uint32) bool { return !isAnalyzed(o, id) })
	if !missing && len(g.Columns) > 1 && len(o.Groups) < maxGroups {
		o.Groups = append(o.Groups, g)
	}
}
