package exec

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// rowSet holds the rows of an uncorrelated subquery for (a, b) IN (SELECT …). A row without NULLs is found by hashing.
// Otherwise the result is NULL if some row differs only where either has a NULL, which takes a search.
type rowSet struct {
	rt *runtime
	// left are the operands over the subquery's placeholders, and right those over its columns.
	left, right []scalar
	types       []*types.T
	// A row is a list of key encodings, with "" for NULL. complete has those without NULLs by their concatenation.
	complete map[string][]string
	partial  [][]string
	probe    []string
	buffer   []byte
}

// rowSet returns the set for a subquery, or nil unless plan.RowEqualities accepts its comparison.
func (b *builder) rowSet(e *plan.Subquery, inner schema) (_ *rowSet, err error) {
	left, right := plan.RowEqualities(e)
	if left == nil {
		return nil, nil
	}
	s := &rowSet{rt: b.rt}
	for _, operand := range left {
		t := operand.Type()
		if plan.IsInteger(t) {
			t = types.Int8
		} else if rowenc.CanBeKey(t) != nil {
			return nil, nil
		}
		s.types = append(s.types, t)
	}
	if s.left, err = b.scalars(left, nil); err == nil {
		s.right, err = b.scalars(right, inner)
	}
	return s, err
}

func (s *rowSet) reset() { s.complete, s.partial = map[string][]string{}, nil }

// encode returns the encoding of the value of column i.
func (s *rowSet) encode(i int, d types.Datum) (_ string, err error) {
	if d.Null {
		return "", nil
	}
	if err := s.rt.statement().Interrupted(); err != nil {
		return "", err
	}
	s.buffer, err = rowenc.AppendKey(s.buffer[:0], s.types[i], d, false)
	return string(s.buffer), err
}

// add adds a batch of the subquery's rows, and returns the memory that they take in bytes.
func (s *rowSet) add(b *vector.Batch) (bytes int64, err error) {
	columns, err := appendValues(nil, s.right, b)
	for n := 0; n < b.Length && err == nil; n++ {
		row := make([]string, len(columns))
		for i := 0; i < len(row) && err == nil; i++ {
			row[i], err = s.encode(i, columns[i].Datum(b.Row(n)))
			bytes += int64(2*len(row[i]) + 64)
		}
		if err == nil {
			err = s.rt.statement().Reserve(bytes) // A key can be much longer than its value.
		}
		if slices.Contains(row, "") {
			s.partial = append(s.partial, row)
		} else {
			s.complete[strings.Join(row, "")] = row
		}
	}
	return bytes, err
}

// contains returns the result for the current values of the placeholders. It is false instead of NULL if twoValued is
// set, which needs no search.
func (s *rowSet) contains(twoValued bool) (types.Datum, error) {
	s.probe = s.probe[:0]
	for i, operand := range s.left {
		d, err := evalOne(operand)
		if err != nil {
			return d, err
		}
		encoded, err := s.encode(i, d)
		if err != nil {
			return d, err
		}
		s.probe = append(s.probe, encoded)
	}
	mayEqual := func(row []string) bool {
		return slices.EqualFunc(s.probe, row, func(a, b string) bool { return a == b || a == "" || b == "" })
	}
	hasNull := slices.Contains(s.probe, "")
	if found := !hasNull && s.complete[strings.Join(s.probe, "")] != nil; found || twoValued {
		return types.Bool(found), nil
	}
	if hasNull {
		for _, row := range s.complete {
			if mayEqual(row) {
				return types.DNull, nil
			}
		}
	}
	if slices.ContainsFunc(s.partial, mayEqual) {
		return types.DNull, nil
	}
	return types.Bool(false), nil
}
