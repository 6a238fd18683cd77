package plan

import "github.com/cairndb/cairn/sql/catalog"

// IndexCondition is "column Operator Value", where the column is a key column of an inverted index.
type IndexCondition struct {
	Index *catalog.Index
	// Position is the position of the column in Index.Columns.
	Position int
	// Operator is the name of a built-in operator that the column's operator class supports.
	Operator string
	// Value may contain parameters and outer columns.
	Value Scalar
}

// Search is a condition that inverted indexes can evaluate approximately. The Filter of its Scan implies it, so the
// scan need not read the rows that it rules out.
type Search struct {
	// IndexCondition applies if there are no Parts. If Any is set, its Value is an array, and the condition must hold
	// for one of the elements.
	IndexCondition
	// All of the Parts must hold, or one of them if Any is set.
	Parts []*Search
	Any   bool
	// Radius is nil, or says that the column need only come within this distance of Value.
	Radius Scalar
}

func (m *mapper) search(s *Search) *Search {
	return mapPointer(m, s, func(s Search) Search {
		if s.Parts == nil {
			s.Value, s.Radius = m.scalar(s.Value), m.scalar(s.Radius)
		}
		s.Parts = mapEach(m, s.Parts, m.search)
		return s
	})
}

// Nearest tells a Scan that its consumer needs only the rows with the smallest Distance, and sorts them itself. The
// scan then reads rows in order of increasing distance, roughly, and stops when enough have passed its Filter.
type Nearest struct {
	// IndexCondition is Distance in the terms of the index.
	IndexCondition
	Distance Scalar
	// The number of rows that are needed is the sum of Count and Offset, which are those of a Limit.
	Count, Offset Scalar
	// Radius is nil, or that of a Search around the same Value that the Filter implies.
	Radius Scalar
}

func (m *mapper) nearest(n Nearest) Nearest {
	n.Value = m.scalar(n.Value)
	n.Distance = m.scalar(n.Distance)
	n.Count = m.scalar(n.Count)
	n.Offset = m.scalar(n.Offset)
	n.Radius = m.scalar(n.Radius)
	return n
}
