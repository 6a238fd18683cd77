package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// virtualScan reads a virtual table. It generates all rows when it is opened, and reuses them within the execution as
// long as the constraints have the same values. If it keeps generating rows that do not satisfy them, or has made so
// many lookups that all rows would have cost as much, it generates all rows once instead, and finds the wanted ones in
// a hash table.
type virtualScan struct {
	rt          *runtime
	table       *catalog.Table
	columns     []catalog.ColumnID
	constraints []virtualConstraint
	filter      []scalar
	store       *rowStore
	execution   uint64
	image       []byte // encoded constraint values for which store was filled
	scratch     []byte
	next        int
	row         []types.Datum
	out         *vector.Batch
	filtered    vector.Batch
	selection   []int32
	// wasted counts the rows that the execution counted has generated in vain, and lookups its calls of generate.
	// complete is set if store has all rows, and candidates then lists those to return.
	wasted     int
	lookups    int
	counted    uint64
	complete   bool
	candidates []int32
}

const (
	// maxWastedRows is the value of virtualScan.wasted from which all rows are generated.
	maxWastedRows = 4 * vector.Size
	// The rows of the built-in objects cost about as much as builtInLookups lookups, and those of descriptorsPerLookup
	// descriptors as much as one.
	builtInLookups, descriptorsPerLookup = 64, 12
)

type virtualConstraint struct {
	column catalog.ColumnID
	values []scalar
	array  bool
	// position is that of the column in the scan's rows, or -1. wanted has the hashes of the current values, and rows
	// the rows of a complete store by their hashes.
	position int
	wanted   []uint64
	rows     map[uint64][]int32
}

func (b *builder) virtualScan(n *plan.VirtualScan) (Operator, schema, error) {
	s, ids := tableSchema(n.Table, n.Columns)
	for i := range s {
		s[i].t = s[i].t.OrCollation(n.Collation)
	}
	v := &virtualScan{rt: b.rt, table: n.Table, store: newRowStore(b.rt, s.types()), row: make([]types.Datum, len(s)),
		out: &vector.Batch{Columns: newVectors(s.types())}}
	v.columns = append([]catalog.ColumnID{}, ids...) // A nil list would stand for all columns.
	for _, c := range n.Constraints {
		values, err := b.scalars(c.Values, nil)
		if err != nil {
			return nil, nil, err
		}
		v.constraints = append(v.constraints,
			virtualConstraint{column: c.Column, values: values, array: c.Array, position: slices.Index(ids, c.Column)})
	}
	var err error
	v.filter, err = b.conditions(n.Filter, s)
	b.rt.atEnd = append(b.rt.atEnd, func() {
		v.store.reset()
		v.execution, v.complete = 0, false
		for i := range v.constraints {
			v.constraints[i].rows = nil
		}
	})
	return v, s, err
}

func (v *virtualScan) Open(ctx context.Context) error {
	v.next = 0
	v.scratch = v.scratch[:0]
	var constraints []catalog.VirtualConstraint
	for i := range v.constraints {
		c := &v.constraints[i]
		c.wanted = c.wanted[:0]
		t := v.table.Columns[c.column-1].Type
		out := catalog.VirtualConstraint{Column: c.column}
		for _, s := range c.values {
			d, err := evalOne(s)
			if err != nil {
				return err
			}
			values := []types.Datum{d}
			if c.array && !d.Null {
				values = d.Array().Elems
			}
			for _, d := range values {
				v.scratch = appendExactEncoding(v.scratch, t, d)
				if !d.Null { // NULL equals nothing
					out.Values, c.wanted = append(out.Values, d), append(c.wanted, types.HashTo(0, t, d))
				}
			}
		}
		slices.Sort(c.wanted)
		v.scratch, c.wanted = append(v.scratch, 0xff), slices.Compact(c.wanted)
		constraints = append(constraints, out)
	}
	if v.execution != v.rt.execution || (!v.complete && string(v.scratch) != string(v.image)) {
		if err := v.generate(ctx, constraints); err != nil {
			return err
		}
	}
	if v.complete {
		return v.findCandidates()
	}
	return nil
}

// generate fills the store.
func (v *virtualScan) generate(ctx context.Context, constraints []catalog.VirtualConstraint) error {
	if v.counted != v.rt.execution {
		v.counted, v.wasted, v.lookups = v.rt.execution, 0, 0
	}
	v.lookups++
	v.complete = v.prefersAllRows()
	if v.complete {
		constraints = nil
	}
	v.store.reset()
	v.execution = 0
	for i := range v.constraints {
		v.constraints[i].rows = nil
	}
	// A scan that is repeated for one schema after another may come back to the same ones.
	looksUp := slices.ContainsFunc(constraints, func(c catalog.VirtualConstraint) bool {
		return slices.Contains(v.table.Virtual.Lookups, c.Column)
	})
	env := &catalog.VirtualEnv{Resolver: v.rt.env.Resolver, Session: v.rt.env.Session, Columns: v.columns}
	err := v.table.Virtual.Rows(ctx, env, constraints, func(row []types.Datum) error {
		for i, id := range v.columns {
			v.row[i] = row[id-1]
		}
		if len(constraints) > 0 && (!looksUp || !v.satisfies(v.row)) {
			v.wasted++
		}
		v.store.appendDatums(v.row)
		return v.store.charge()
	})
	if err == nil {
		v.execution, v.image = v.rt.execution, append(v.image[:0], v.scratch...)
	}
	return err
}

func (v *virtualScan) prefersAllRows() bool {
	if !slices.ContainsFunc(v.constraints, func(c virtualConstraint) bool { return c.position >= 0 }) {
		return false
	}
	further := v.lookups - builtInLookups
	return v.wasted >= maxWastedRows ||
		(further > 0 && further*descriptorsPerLookup > v.rt.env.Resolver.DescriptorCount())
}

// satisfies reports whether a row may have one of the values of each constraint.
func (v *virtualScan) satisfies(row []types.Datum) bool {
	for i := range v.constraints {
		if c := &v.constraints[i]; c.position >= 0 {
			hash := types.HashTo(0, v.store.columns[c.position].t, row[c.position])
			if _, found := slices.BinarySearch(c.wanted, hash); !found {
				return false
			}
		}
	}
	return true
}

// findCandidates lists the rows of a complete store that satisfy the most selective constraint.
func (v *virtualScan) findCandidates() error {
	var best *virtualConstraint
	fewest := 0
	for i := range v.constraints {
		c := &v.constraints[i]
		if c.position < 0 {
			continue
		}
		if c.rows == nil {
			if err := v.store.account.grow(int64(v.store.length) * 64); err != nil {
				return err
			}
			column := &v.store.columns[c.position]
			c.rows = map[uint64][]int32{}
			for row := range v.store.length {
				hash := types.HashTo(0, column.t, column.datum(row))
				c.rows[hash] = append(c.rows[hash], int32(row))
			}
		}
		count := 0
		for _, hash := range c.wanted {
			count += len(c.rows[hash])
		}
		if best == nil || count < fewest {
			best, fewest = c, count
		}
	}
	v.candidates = v.candidates[:0]
	for _, hash := range best.wanted { // Only a constraint with a position makes a store complete.
		v.candidates = append(v.candidates, best.rows[hash]...)
	}
	slices.Sort(v.candidates)
	return nil
}

// emit fills v.out with the next rows, and reports whether there are any.
func (v *virtualScan) emit() bool {
	switch {
	case v.complete && v.next < len(v.candidates):
		v.next += v.store.emitOrdered(v.out, v.candidates, v.next)
	case !v.complete && v.next < v.store.length:
		v.next += v.store.emit(v.out, v.next)
	default:
		return false
	}
	return true
}

func (v *virtualScan) Next(ctx context.Context) (*vector.Batch, error) {
	for v.emit() {
		if err := budget.Check(ctx); err != nil {
			return nil, err
		}
		if len(v.filter) == 0 {
			return v.out, nil
		}
		r, selection, err := selectUntilError(v.filter, v.out, rowsOf(v.out), v.selection)
		v.selection = selection
		if r.n > 0 || err != nil {
			v.filtered = vector.Batch{Columns: v.out.Columns, Length: r.n, Selection: r.selection}
			return rowsThenError(&v.filtered, err)
		}
	}
	return nil, nil
}

// Close keeps the rows for the next Open in the same execution. Their memory is released when the query is closed.
func (v *virtualScan) Close() error { return nil }
