package exec

import (
	"cmp"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// joinOutput is the output stage that all join algorithms share. It buffers candidate pairs of a left and a right row,
// tests the residual condition on them, and returns the rows that the join type requires. The caller adds the
// candidates of one left row consecutively and then ends that row, which preserves the left input's order.
//
//	add, add, end, add, end, … → flush → batch
//
// Each candidate takes one slot of the batch. In a left, full, semi or anti join, the end of a left row takes a slot as
// well. Except in a semi join, flush selects that slot, with NULLs on the right, if no candidate passed.
//
// A slot initially holds only row numbers. flush copies the columns that the condition needs for all candidates, and
// the other columns only for the slots that it selects.
type joinOutput struct {
	kind plan.JoinKind
	on   []scalar
	// unknownPasses is set if the only condition is the comparison of NOT IN, so that a NULL result counts as a match.
	unknownPasses bool
	left          []*vector.Vector
	right         []*vector.Vector
	compared      []bool       // which columns of candidate the condition uses
	candidate     vector.Batch // the left columns, then the right columns
	out           vector.Batch
	row           vector.Batch // one candidate, see testInTurn
	n, allocated  int
	// capacity is the number of slots that can be filled between flushes. It is vector.Size, or 1 if pace limits the
	// rows per step because the join has side effects.
	pace     pace
	capacity int
	// most also limits capacity. Under a goal it starts small, and doubles with each flush.
	goal rowGoal
	most int
	// hedged is the hedge whose budget the candidates count against, or nil.
	hedged *hedge
	// source holds the left rows of all slots, and store their right rows. If store is nil, the caller that adds a
	// candidate sets the right columns itself.
	source *vector.Batch
	store  *rowStore
	// These slices have one element per slot. leftRow is the position of the slot's left row in source. isEnd is set if
	// the slot is not a candidate but marks the end of that left row's candidates. For a candidate, rightRow is the
	// number of the right row. For an end slot, it holds the left row's number within its batch instead.
	leftRow  []int32
	isEnd    []bool
	rightRow []int32
	// matched is set if the current left row had a match in an earlier batch.
	matched bool
	// marks, if set, is a bitmap of the right rows that have matched.
	marks []uint64
	// leftMarks, if set, is a bitmap of the left rows that have matched in any block of a block nested loop. leftBase
	// is the number of the input batch's first row, and lastBlock says that no further block follows.
	leftMarks  []uint64
	leftBase   int
	lastBlock  bool
	candidates []int32
	passed     []int32
	selection  []int32
}

// joinOutput builds the output stage for a join of two schemas, and returns the schema of its batches.
func (b *builder) joinOutput(kind plan.JoinKind, left, right schema, on []plan.Scalar) (*joinOutput, schema, error) {
	both := left.plus(right)
	before := b.effects
	compiled, err := b.conditions(on, both)
	if err != nil {
		return nil, nil, err
	}
	p := &joinOutput{
		kind: kind, on: compiled, left: newVectors(left.types()), right: newVectors(right.types()),
		compared: make([]bool, len(both)), goal: b.goal, hedged: b.hedged,
	}
	p.pace = b.paceSince(before)
	for _, condition := range on {
		for _, id := range plan.ColumnIDsOf(condition) {
			if i := both.find(id); i >= 0 {
				p.compared[i] = true
			}
		}
	}
	p.candidate.Columns = append(append(p.candidate.Columns, p.left...), p.right...)
	p.out.Columns = p.candidate.Columns
	if !p.yieldsRight() {
		return p, left, nil
	}
	return p, both, nil
}

func (p *joinOutput) reset() {
	p.matched, p.most = false, vector.Size
	if needed := p.goal.neededAt(1); needed > 0 {
		p.most = int(min(max(needed, minGoalRows), vector.Size))
	}
	p.n = 0
	p.empty()
}

// empty discards all slots.
func (p *joinOutput) empty() {
	if p.n == p.most {
		p.most = min(2*p.most, vector.Size)
	}
	p.n, p.source, p.capacity = 0, nil, min(p.most, cmp.Or(p.pace.rt.env.BatchRows, vector.Size))
	if p.pace.rows() < vector.Size {
		p.capacity = 1
	}
	p.leftRow, p.isEnd, p.rightRow = p.leftRow[:0], p.isEnd[:0], p.rightRow[:0]
}

// full reports whether all slots are in use.
func (p *joinOutput) full() bool { return p.n == p.capacity }

// decided reports, after a flush, whether the current left row of a semi or anti join needs no more candidates.
func (p *joinOutput) decided() bool { return p.matched && !p.yieldsRight() }

// ensure grows columns to hold another slot.
func (p *joinOutput) ensure(columns []*vector.Vector) {
	if p.n == 0 {
		p.allocated = max(p.allocated, 4)
		prepareVectors(columns, p.allocated)
		return
	}
	if p.n < p.allocated {
		return
	}
	p.allocated = vector.Size
	if p.n < 64 {
		p.allocated = 64
	}
	for _, v := range columns {
		v.Grow(p.allocated)
	}
}

// add adds a candidate pair whose left row is at position i of b. It returns the position in the vectors p.right at
// which the caller must store the right row's values.
func (p *joinOutput) add(b *vector.Batch, i int) int {
	return p.addSlot(b, i, false, -1)
}

// addCopied adds a candidate pair of the left row at position i of b and the given row of the store s, whose values it
// copies at once. The number parameter is the right row's bit in p.marks, the bitmap of matched right rows.
func (p *joinOutput) addCopied(b *vector.Batch, i int, s *rowStore, row, number int) {
	at := p.addSlot(b, i, false, int32(number))
	for c := range p.right {
		s.columns[c].copyTo(p.right[c], at, row)
	}
}

func (p *joinOutput) addSlot(b *vector.Batch, i int, end bool, right int32) int {
	if p.store == nil {
		p.ensure(p.right)
	}
	at := p.n
	p.source = b
	p.leftRow, p.isEnd, p.rightRow = append(p.leftRow, int32(i)), append(p.isEnd, end), append(p.rightRow, right)
	p.n++
	return at
}

// end records that all candidates of a left row have been added. It is row n of b, at position i.
func (p *joinOutput) end(b *vector.Batch, i, n int) {
	// Inner and right joins ignore unmatched left rows. A semi join needs the slot to know where the next row begins.
	if p.kind != plan.Inner && p.kind != plan.Right {
		p.addSlot(b, i, true, int32(n))
	}
}

// fill copies column values from the left and right rows into the slots r. If the compared parameter is true, it copies
// only the columns that the join condition uses. Otherwise it copies only the remaining columns.
func (p *joinOutput) fill(r rows, compared bool) {
	for c, v := range p.left {
		if p.compared[c] == compared {
			v.Gather(p.source.Columns[c], p.leftRow, r.selection, r.n)
		}
	}
	if p.store == nil || (!compared && !p.yieldsRight()) {
		return
	}
	for c, v := range p.right {
		if p.compared[len(p.left)+c] == compared {
			p.store.columns[c].gather(v, p.rightRow, r)
		}
	}
}

func (p *joinOutput) yieldsRight() bool { return p.kind != plan.Semi && p.kind != plan.Anti }

// addUnmatchedRight adds a right row that had no match, with NULLs on the left.
func (p *joinOutput) addUnmatchedRight(s *rowStore, row int) {
	p.ensure(p.candidate.Columns)
	at := p.n
	for _, v := range p.left {
		v.SetNull(at)
	}
	for c := range p.right {
		s.columns[c].copyTo(p.right[c], at, row)
	}
	p.n++
}

// flushUnmatched returns the rows that addUnmatchedRight added, or nil if there are none.
func (p *joinOutput) flushUnmatched() *vector.Batch {
	if p.n == 0 {
		return nil
	}
	p.out.Length, p.out.Selection = p.n, nil
	p.empty()
	return &p.out
}

// endOfBlock records whether row n of the left batch matched in this block. It returns true if this is the last block
// and the row has never matched.
func (p *joinOutput) endOfBlock(n int) bool {
	if p.matched {
		row := p.leftBase + n
		p.leftMarks[row>>6] |= 1 << (row & 63)
	}
	return p.lastBlock && !p.hasMatched(n)
}

// hasMatched reports whether row n of the left batch matched a right row of this or an
// earlier block.
func (p *joinOutput) hasMatched(n int) bool {
	row := p.leftBase + n
	return p.leftMarks[row>>6]&(1<<(row&63)) != 0
}

// flushBefore flushes the candidates that were added before the caller met the error failure, which may be nil. It
// returns their rows together with the error, so that the consumer gets the rows first. An error that is not caused by
// a row, such as a cancellation, is returned without rows.
func (p *joinOutput) flushBefore(failure error) (*vector.Batch, error) {
	if failure != nil && !isRowError(failure) {
		return nil, failure
	}
	out, err := p.flush()
	return out, cmp.Or(err, failure)
}

// flush tests the join condition on the buffered candidates and returns the resulting rows, or nil if there are none.
// If the condition fails with an error for one candidate, flush returns the rows before that candidate together with
// the error.
func (p *joinOutput) flush() (*vector.Batch, error) {
	if p.n == 0 {
		return nil, nil
	}
	if p.hedged.isOverBudget() {
		return nil, errOverBudget
	}
	p.pace.rt.addWork(p.hedged, p.n/joinedPerPair)
	prepareVectors(p.left, p.n)
	if p.store != nil {
		prepareVectors(p.right, p.n)
	}
	if p.kind == plan.Inner && len(p.on) == 0 {
		p.fill(rows{n: p.n}, false)
		p.out.Length, p.out.Selection = p.n, nil
		p.empty()
		return &p.out, nil
	}
	passed, err := p.test()
	if err != nil && !isRowError(err) {
		return nil, err
	}
	p.choose(passed)
	if len(p.selection) == 0 {
		p.empty()
		return nil, err
	}
	p.complete()
	p.empty()
	p.out.Length, p.out.Selection = len(p.selection), p.selection
	return &p.out, err
}

// test returns the candidates that meet the condition.
func (p *joinOutput) test() (rows, error) {
	p.candidates = p.candidates[:0]
	for i, end := range p.isEnd {
		if !end {
			p.candidates = append(p.candidates, int32(i))
		}
	}
	p.candidate.Length = p.n
	passed := rows{p.candidates, len(p.candidates)}
	if len(p.on) == 0 || passed.n == 0 {
		return passed, nil
	}
	p.fill(passed, true)
	if p.capacity > 1 {
		if passed, err := p.testTogether(passed); err == nil || !isRowError(err) {
			return passed, err
		}
	}
	return p.testInTurn()
}

// testInTurn is like test, but evaluates one candidate at a time. It skips the candidates that cannot change the result
// of a semi or anti join, and drops the slots from the first failing candidate on.
func (p *joinOutput) testInTurn() (_ rows, err error) {
	p.passed = p.passed[:0]
	matched := p.matched
	for i, end := range p.isEnd {
		if end {
			matched = false
		}
		if end || (matched && !p.yieldsRight()) {
			continue
		}
		var passes bool
		if passes, err = p.passes(isolateRow(&p.row, &p.candidate, i)); err != nil {
			p.isEnd = p.isEnd[:i]
			break
		}
		if passes {
			p.passed, matched = append(p.passed, int32(i)), true
		}
	}
	return rows{p.passed, len(p.passed)}, err
}

func (p *joinOutput) passes(row *vector.Batch) (bool, error) {
	if !p.unknownPasses {
		return allTrue(p.on, row)
	}
	v, err := p.on[0].eval(row, rows{n: 1})
	return err == nil && (v.Null(0) || v.Ints[0] != 0), err
}

func (p *joinOutput) testTogether(passed rows) (rows, error) {
	if !p.unknownPasses {
		var err error
		passed, p.passed, err = selectTrue(p.on, &p.candidate, passed, p.passed)
		return passed, err
	}
	v, err := p.on[0].eval(&p.candidate, passed)
	if err != nil {
		return passed, err
	}
	p.passed = p.passed[:0]
	for _, i := range p.candidates {
		if v.Null(int(i)) || v.Ints[i] != 0 {
			p.passed = append(p.passed, i)
		}
	}
	return rows{p.passed, len(p.passed)}, nil
}

// choose selects the slots that the join type returns.
func (p *joinOutput) choose(passed rows) {
	p.selection = p.selection[:0]
	next := 0
	for i, end := range p.isEnd {
		pass := next < passed.n && int(passed.selection[next]) == i
		if pass {
			next++
		}
		switch {
		case end:
			unmatched := !p.matched
			if p.leftMarks != nil {
				unmatched = p.endOfBlock(int(p.rightRow[i]))
			}
			if unmatched && p.kind != plan.Semi {
				p.selection = append(p.selection, int32(i))
			}
			p.matched = false
		case pass:
			if p.marks != nil && p.rightRow[i] >= 0 {
				p.marks[p.rightRow[i]>>6] |= 1 << (p.rightRow[i] & 63)
			}
			if (p.kind == plan.Semi && !p.matched) || (p.kind != plan.Semi && p.kind != plan.Anti) {
				p.selection = append(p.selection, int32(i))
			}
			p.matched = true
		}
	}
}

// complete fills in the remaining columns of the selected slots.
func (p *joinOutput) complete() {
	if !p.yieldsRight() {
		// A semi or anti join returns each left row at most once and unchanged, so nothing is copied.
		p.out.Columns = p.source.Columns[:len(p.left)]
		for k, i := range p.selection {
			p.selection[k] = p.leftRow[i]
		}
		return
	}
	for _, i := range p.selection {
		if !p.isEnd[i] {
			continue
		}
		for c, v := range p.left {
			if p.compared[c] {
				v.Copy(int(i), p.source.Columns[c], int(p.leftRow[i]))
			}
		}
		for _, v := range p.right {
			v.SetNull(int(i))
		}
		p.rightRow[i] = -1
	}
	p.fill(rows{p.selection, len(p.selection)}, false)
}
