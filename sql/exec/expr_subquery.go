package exec

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// maxCachedResults bounds the number of cached results of a correlated subquery.
const maxCachedResults = 10000

// minTentativeRows is the number of outer rows from which a plan.Subquery.Tentative reads its query.
const minTentativeRows = 4

// outerUse is a column of an outer query that an inner plan uses.
type outerUse struct {
	id       plan.ColumnID
	position int // in the batch, or -1 if the column comes from further out and is already set
	t        *types.T
}

// subquery evaluates a query within an expression. It runs the query for each row, unless the query is uncorrelated or
// the result for the same outer values is cached.
type subquery struct {
	rt      *runtime
	kind    plan.SubqueryKind
	t       *types.T
	query   Operator
	column  int  // position of the result column, for a scalar subquery or ARRAY(SELECT …)
	nested  bool // the result column is itself an array, so ARRAY(SELECT …) adds a dimension
	outer   []outerUse
	batched *batchedReads // may be nil
	// correlated is set if one of outer is a column of the query directly around the subquery.
	correlated bool
	// volatile is set if the query calls a volatile function.
	volatile bool
	// uses are the dependencies whose change discards all kept results. They include outer columns only for a volatile
	// query that is not correlated, because the cache is otherwise keyed by their values.
	uses dependencies
	// valid expires when a setting changes, if the query reads settings and PostgreSQL would run it for each row.
	valid validity

	left         []scalar // left operands, for Any and All
	placeholders []plan.ColumnID
	comparison   scalar

	// hashed is set for an uncorrelated "= ANY" on one column, whose values are collected into set.
	hashed     bool
	hashColumn int
	set        valueSet
	// rows takes the place of set for "= ANY" on several columns or other types. It is nil otherwise.
	rows    *rowSet
	inSet   bool // all values fitted in the set
	isEmpty bool // there were none
	// tentative is plan.Subquery.Tentative. asked counts the rows that have needed its value in the execution askedIn.
	tentative bool
	asked     int
	askedIn   uint64

	ready  bool // result or set has been computed, for an uncorrelated subquery
	result types.Datum
	cache  map[string]types.Datum
	key    []byte
	memory account // for cache, set and rows
	// failure is the error of the last run, and failedKey encodes the outer values of that run. The error is returned
	// again for the same values without running the query. Otherwise nested subqueries would take exponential time,
	// because each level retries a failed batch row by row.
	failure   error
	failedKey string
	out       vector.Vector
	leftRows  []*vector.Vector
}

func (b *builder) subquery(e *plan.Subquery, s schema) (scalar, error) {
	if first := b.subqueries[e]; first != nil && b.rechecking {
		left, err := b.scalars(e.Left, s)
		return &repeatedSubquery{first: first, left: left}, err
	}
	q := &subquery{rt: b.rt, kind: e.Kind, t: e.T, placeholders: e.Placeholders, memory: account{rt: b.rt}}
	q.tentative = e.Tentative
	var inner schema
	var err error
	outside, calls, stable := b.volatile, b.effects.calls, b.effects.stable
	b.volatile = false
	queryIsVolatile := false
	inlined := b.inlined
	b.inlined = inlined || e.Inlined
	defer func() { b.inlined = inlined }()
	uses, err := b.inner(func() error {
		var d demand
		var goal rowGoal
		stopsAtMatch := e.Kind == plan.Any && (len(e.Outer) > 0 || !isEquality(e.Comparison))
		if e.Kind == plan.Exists || e.Kind == plan.All || stopsAtMatch {
			d = nextRowOnly
		} else if e.Kind == plan.One {
			d = func() int { return 2 } // A second row is an error.
		}
		if e.Kind == plan.Exists {
			goal = goalOf(1, e.Query)
		}
		if q.query, inner, err = b.buildFor(d, goal, e.Query); err != nil {
			return err
		}
		queryIsVolatile = b.effects.calls > calls
		if e.Comparison != nil {
			bounded := b.canRetryRowByRow
			b.canRetryRowByRow = false
			if q.comparison, err = b.scalar(e.Comparison, inner); err == nil && e.Kind == plan.Any {
				if q.setUpHash(e, inner); !q.hashed && len(e.Outer) == 0 {
					q.rows, err = b.rowSet(e, inner)
				}
			}
			b.canRetryRowByRow = bounded
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	q.volatile = b.volatile
	b.volatile = b.volatile || outside
	uses.columns = slices.DeleteFunc(uses.columns, func(id plan.ColumnID) bool {
		return slices.Contains(e.Placeholders, id)
	})
	for _, id := range uses.columns {
		u := b.use(id, s)
		q.outer, q.correlated = append(q.outer, u), q.correlated || u.position >= 0
	}
	q.uses = uses
	if q.correlated || !q.volatile {
		q.uses.columns = nil
	}
	q.valid.fixed = b.effects.stable == stable || (len(q.outer) == 0 && !b.inlined)
	if e.Comparison != nil && queryIsVolatile && !q.correlated {
		q.query = b.materialized(q.query, inner, uses)
	}
	b.rt.atEnd = append(b.rt.atEnd, q.memory.release)
	if q.batched, err = b.batchReads(e.Query, q.outer); err != nil {
		return nil, err
	}
	if q.left, err = b.scalars(e.Left, s); err != nil {
		return nil, err
	}
	if e.Kind == plan.One || e.Kind == plan.Rows {
		if len(e.Columns) != 1 {
			return nil, internalf("a scalar subquery of %d columns", len(e.Columns))
		}
		q.column = inner.find(e.Columns[0])
		if q.column < 0 {
			return nil, internalf("subquery column %d is missing", e.Columns[0])
		}
		q.nested = inner[q.column].t.OID == e.T.OID
	}
	if len(q.outer) > 0 {
		q.hashed, q.rows = false, nil
		return q, nil
	}
	if b.subqueries == nil {
		b.subqueries = map[*plan.Subquery]*subquery{}
	}
	b.subqueries[e] = q
	return q, nil
}

// isEquality reports whether the comparison of ANY is "=", for which PostgreSQL reads all rows into a hash table.
func isEquality(comparison plan.Scalar) bool {
	call, ok := comparison.(*plan.Call)
	return ok && call.Function.IsEquality()
}

// setUpHash enables hashing if the comparison has the form placeholder = column.
func (q *subquery) setUpHash(e *plan.Subquery, inner schema) {
	call, ok := e.Comparison.(*plan.Call)
	if !ok || len(e.Left) != 1 || len(call.Arguments) != 2 || !hashable(call.Function, e.Left[0].Type()) {
		return
	}
	left, ok1 := call.Arguments[0].(*plan.Variable)
	right, ok2 := call.Arguments[1].(*plan.Variable)
	if !ok1 || !ok2 || left.ID != e.Placeholders[0] || inner.find(right.ID) < 0 || kindOf(right.T) != kindOf(left.T) {
		return
	}
	q.hashed, q.hashColumn = true, inner.find(right.ID)
	q.set.t = left.T
}

func (q *subquery) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	if q.uses.changed(q.rt) || !q.valid.holds(q.rt) {
		q.ready, q.failure = false, nil
		q.valid.renew(q.rt)
		clear(q.cache)
		q.memory.release()
	}
	q.out.Prepare(q.t, r.end())
	if r.n == 0 {
		return &q.out, nil
	}
	if (q.hashed || q.rows != nil) && !q.ready {
		if err := q.prepareSet(r.n); err != nil {
			return nil, err
		}
	}
	switch hasSet := q.ready && q.inSet; {
	case hasSet && q.isEmpty: // As in PostgreSQL, the left operands are not evaluated.
		return q.same(r, types.Bool(false)), nil
	case q.tentative && !hasSet:
		return q.same(r, types.DNull), nil
	}
	q.leftRows = q.leftRows[:0]
	for _, l := range q.left {
		v, err := l.eval(b, r)
		if q.tentative && isRowError(err) { // The original subquery may never evaluate the key.
			return q.same(r, types.DNull), nil
		}
		if err != nil {
			return nil, err
		}
		q.leftRows = append(q.leftRows, v)
	}
	if q.hashed && q.inSet {
		return &q.out, q.set.contains(q.rt, &q.out, q.leftRows[0], r, false)
	}
	for n := range r.n {
		i := r.at(n)
		q.batched.follow(b, r, n+1)
		d, err := q.forRow(b, i)
		if err != nil {
			return nil, err
		}
		q.out.Set(i, d)
	}
	return &q.out, nil
}

// same returns one value for all rows.
func (q *subquery) same(r rows, d types.Datum) *vector.Vector {
	for n := range r.n {
		q.out.Set(r.at(n), d)
	}
	return &q.out
}

// prepareSet fills the set for some more rows that need it, unless that has failed before.
func (q *subquery) prepareSet(rows int) error {
	if q.askedIn != q.rt.execution {
		q.asked, q.askedIn = 0, q.rt.execution
	}
	q.asked += rows
	if q.tentative && q.asked < minTentativeRows {
		return nil
	}
	if !isRowError(q.failure) {
		q.failure = q.fillSet()
	}
	if q.tentative && isRowError(q.failure) {
		return nil
	}
	return q.failure
}

// forRow returns the subquery's value for a row, from the cache if it is there.
func (q *subquery) forRow(b *vector.Batch, i int) (types.Datum, error) {
	runsOnce := len(q.outer) == 0 || (q.volatile && !q.correlated)
	plain := len(q.left) == 0 && runsOnce
	if plain && q.ready {
		return q.result, nil
	}
	q.key = q.key[:0]
	for _, u := range q.outer {
		d := q.rt.outerValue(u.id)
		if u.position >= 0 {
			d = b.Columns[u.position].Datum(i)
			q.rt.setOuter(u.id, d)
		}
		q.key = appendExactEncoding(q.key, u.t, d)
	}
	for k, v := range q.leftRows {
		d := v.Datum(i)
		q.rt.setOuter(q.placeholders[k], d)
		q.key = appendExactEncoding(q.key, v.Type, d)
	}
	if q.rows != nil && q.inSet {
		if err := q.rt.env.Types.Interrupted(); err != nil {
			return types.DNull, err
		}
		return q.rows.contains(q.tentative)
	}
	if d, ok := q.cache[string(q.key)]; ok && !q.volatile {
		return d, nil
	}
	key := string(q.key) // copied, because running the query may reenter this function
	if q.failure != nil && key == q.failedKey {
		return types.DNull, q.failure
	}
	d, err := q.run()
	if err != nil {
		if isRowError(err) && !q.volatile {
			q.failure, q.failedKey = err, key
		}
		return d, err
	}
	if plain {
		q.result, q.ready = d, true
		return d, nil
	}
	if q.cache == nil {
		q.cache = map[string]types.Datum{}
	}
	if len(q.cache) < maxCachedResults && q.memory.tryGrow(int64(len(key)+len(d.S)+128)+types.RefSize(d.Ref)) {
		q.cache[key] = d
	}
	return d, nil
}

// appendExactEncoding appends an encoding of a value that also distinguishes equal values with different
// representations, such as 1.0 and 1.00.
func appendExactEncoding(b []byte, t *types.T, d types.Datum) []byte {
	if d.Null {
		return append(b, 0)
	}
	switch {
	case t.Family == types.TupleFamily:
		row := d.Tuple()
		b = binary.AppendUvarint(append(b, 2), uint64(len(row.Elems)))
		for i, e := range row.Elems {
			if !t.IsNamedRow() { // Anonymous records in one column can differ in the types and names of their fields.
				b = binary.AppendUvarint(b, uint64(row.Types[i].DeclaredOID()))
				b = append(append(b, row.FieldName(i)...), 0)
			}
			b = appendExactEncoding(b, row.Types[i], e)
		}
		return b
	case t.Family == types.ArrayFamily && t.Elem != nil && t.Elem.OID == types.RecordOID:
		array := d.Array()
		b = fmt.Append(append(b, 3), array.Dims, array.Bounds)
		for _, e := range array.Elems {
			b = appendExactEncoding(b, t.Elem, e)
		}
		return b
	}
	b = append(b, 1, 0, 0, 0, 0)
	start := len(b)
	b = rowenc.AppendValue(b, t, d)
	binary.LittleEndian.PutUint32(b[start-4:], uint32(len(b)-start))
	return b
}

// run runs the query with the current outer values.
func (q *subquery) run() (types.Datum, error) {
	ctx := q.rt.ctx
	if err := q.query.Open(ctx); err != nil {
		return types.Datum{}, err
	}
	defer q.query.Close()
	result := types.DNull
	null := false
	count := 0
	var elems []types.Datum
	for {
		b, err := q.query.Next(ctx)
		if err != nil {
			return types.Datum{}, err
		}
		if b == nil {
			break
		}
		switch q.kind {
		case plan.Exists:
			return types.Bool(true), nil
		case plan.One:
			count += b.Length
			if count > 1 {
				return types.Datum{}, pgerror.New(pgerror.CardinalityViolation,
					"more than one row returned by a subquery used as an expression")
			}
			result = b.Columns[q.column].Datum(b.Row(0))
		case plan.Rows:
			for n := range b.Length {
				elems = append(elems, b.Columns[q.column].Datum(b.Row(n)))
			}
			if err := q.rt.memory.grow(int64(b.Length) * 48); err != nil {
				return types.Datum{}, err
			}
		default:
			v, err := q.comparison.eval(b, rowsOf(b))
			if err != nil {
				return types.Datum{}, err
			}
			for n := range b.Length {
				switch i := b.Row(n); {
				case v.Null(i):
					null = true
				case (v.Ints[i] != 0) == (q.kind == plan.Any):
					return types.Bool(q.kind == plan.Any), nil
				}
			}
		}
	}
	switch q.kind {
	case plan.Exists:
		return types.Bool(false), nil
	case plan.One:
		return result, nil
	case plan.Rows:
		return rowsArray(q.t, q.nested, elems)
	}
	if null {
		return types.DNull, nil
	}
	return types.Bool(q.kind == plan.All), nil
}

// rowsArray builds the result of ARRAY(SELECT …) from the subquery's values, elems. If nested is set, these values are
// arrays themselves, and the result has one more dimension than they have.
func rowsArray(t *types.T, nested bool, elems []types.Datum) (types.Datum, error) {
	array := &types.Array{Elem: t.Elem}
	if len(elems) == 0 {
		return types.ArrayOf(array), nil
	}
	if nested {
		if slices.ContainsFunc(elems, func(e types.Datum) bool { return e.Null }) {
			return types.DNull, pgerror.New(pgerror.NullValueNotAllowed, "cannot accumulate null arrays")
		}
		if len(elems[0].Array().Elems) == 0 {
			return types.DNull, pgerror.New(pgerror.ArraySubscriptError, "cannot accumulate empty arrays")
		}
		return arrayOf(&plan.ArrayOf{T: t, Nested: true})(nil, elems)
	}
	array.Dims, array.Bounds, array.Elems = []int32{int32(len(elems))}, []int32{1}, elems
	return types.ArrayOf(array), nil
}

// fillSet runs the query once and collects its values in the set, if they fit in memory.
func (q *subquery) fillSet() error {
	ctx := q.rt.ctx
	if err := q.query.Open(ctx); err != nil {
		return err
	}
	defer q.query.Close()
	if q.rows != nil {
		q.rows.reset()
	} else {
		q.set.reset(q.set.t)
	}
	for q.isEmpty = true; ; {
		b, err := q.query.Next(ctx)
		if err != nil {
			return err
		}
		if b == nil {
			q.ready, q.inSet = true, true
			return nil
		}
		q.isEmpty = q.isEmpty && b.Length == 0
		bytes, err := q.addToSet(b)
		if err != nil {
			return err
		}
		if !q.memory.tryGrow(bytes) {
			// Fall back to running the query for each value that is looked up.
			q.ready, q.inSet = true, false
			q.set = valueSet{t: q.set.t}
			if q.rows != nil {
				q.rows.reset()
			}
			q.memory.release()
			return nil
		}
	}
}

// addToSet adds a batch of the query's rows to the set, and returns the memory that they take in bytes.
func (q *subquery) addToSet(b *vector.Batch) (bytes int64, _ error) {
	if q.rows != nil {
		return q.rows.add(b)
	}
	for n := range b.Length {
		d := b.Columns[q.hashColumn].Datum(b.Row(n))
		bytes += int64(len(d.S)) + 32
		q.set.add(q.rt, d)
	}
	return bytes, nil
}
