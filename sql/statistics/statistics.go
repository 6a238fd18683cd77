// Package statistics is what the planner knows of tables' content: how many rows
// there are, which values their columns have and how often, and how columns depend on
// each other.
//
//	rows of a table, all or a sample → Collector → Table → sql/catalog stores it and
//	                                                     → sql/opt estimates by it
//
// It works on values only: who reads the rows, and where statistics are stored, is
// others' business. A Table never changes once it is made, so that plans and sessions
// share it.
package statistics

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/cairndb/cairn/sql/types"
)

// Table is what is known of a table's rows.
type Table struct {
	// Rows is how many there are, Width how many bytes one takes on average, as it is
	// stored.
	Rows  float64 `json:"rows"`
	Width float64 `json:"width"`
	// At is when the rows were read, in nanoseconds since 1970; 0: nobody looked at
	// columns yet.
	At int64 `json:"at"`
	// Columns are in rising order of their ids; those that nobody looked at are missing.
	Columns []*Column `json:"columns,omitempty"`
	Groups  []*Group  `json:"groups,omitempty"`
}

// Column is what is known of the values of a column. Shares are of all rows, NULLs
// included.
type Column struct {
	ID        uint32
	Type      *types.T
	NullShare float64
	Width     float64 // bytes of a value that isn't NULL
	// Distinct is how many values there are, NULL not counted.
	Distinct float64
	// Common are the values that are more frequent than others, the most frequent
	// first, with their shares.
	Common []types.Datum
	Shares []float64
	// Bounds cut the other values, in their order, into parts with as many rows each.
	Bounds []types.Datum
	// Correlation is how much the order of the values is that of the rows: from -1 to 1.
	Correlation float64
}

// Group is what is known of several columns together.
type Group struct {
	// Columns are in rising order; Types are theirs.
	Columns []uint32
	Types   []*types.T
	// Distinct is how many combinations there are, those with NULLs included.
	Distinct float64
	// Common are the most frequent combinations, values in the order of the columns, with
	// their shares of all rows: only where a statistics object asks for them.
	Common [][]types.Datum
	Shares []float64
}

// Column returns what is known of a column, nil for nothing.
func (t *Table) Column(id uint32) *Column {
	if t == nil {
		return nil
	}
	i, ok := slices.BinarySearchFunc(t.Columns, id, func(c *Column, id uint32) int {
		return int(int64(c.ID) - int64(id))
	})
	if !ok {
		return nil
	}
	return t.Columns[i]
}

// Group returns what is known of a set of columns, in rising order; nil for nothing.
func (t *Table) Group(columns []uint32) *Group {
	if t == nil {
		return nil
	}
	for _, g := range t.Groups {
		if slices.Equal(g.Columns, columns) {
			return g
		}
	}
	return nil
}

// Over returns t with what an earlier analysis knows of columns and groups that t lacks.
func (t *Table) Over(earlier *Table) *Table {
	if earlier == nil {
		return t
	}
	earlier = earlier.WithRows(t.Rows)
	n := *t
	n.Columns, n.Groups = slices.Clone(t.Columns), slices.Clone(t.Groups)
	for _, c := range earlier.Columns {
		if t.Column(c.ID) == nil {
			n.Columns = append(n.Columns, c)
		}
	}
	slices.SortFunc(n.Columns, func(a, b *Column) int { return int(int64(a.ID) - int64(b.ID)) })
	for _, g := range earlier.Groups {
		if t.Group(g.Columns) == nil {
			n.Groups = append(n.Groups, g)
		}
	}
	return &n
}

// WithRows returns t for a table that has grown or shrunk since: numbers of distinct
// values that rose with the rows are taken to go on doing so.
func (t *Table) WithRows(rows float64) *Table {
	n := *t
	n.Rows = rows
	if t.Rows < 1 || rows == t.Rows {
		return &n
	}
	grown := func(distinct float64) float64 {
		if distinct < growingShare*t.Rows {
			return distinct
		}
		return max(1, distinct*rows/t.Rows)
	}
	n.Columns, n.Groups = make([]*Column, len(t.Columns)), make([]*Group, len(t.Groups))
	for i, c := range t.Columns {
		changed := *c
		changed.Distinct = grown(c.Distinct)
		n.Columns[i] = &changed
	}
	for i, g := range t.Groups {
		changed := *g
		changed.Distinct = grown(g.Distinct)
		n.Groups[i] = &changed
	}
	return &n
}

// growingShare is from which share of the rows on a number of distinct values is taken
// to depend on the number of rows, as in PostgreSQL.
const growingShare = 0.1

// storedColumn is a Column as it is persisted.
type storedColumn struct {
	ID          uint32    `json:"id"`
	OID         types.OID `json:"oid"`
	Typmod      int32     `json:"typmod"`
	NullShare   float64   `json:"null,omitempty"`
	Width       float64   `json:"width,omitempty"`
	Distinct    float64   `json:"distinct"`
	Common      [][]byte  `json:"common,omitempty"`
	Shares      []float64 `json:"shares,omitempty"`
	Bounds      [][]byte  `json:"bounds,omitempty"`
	Correlation float64   `json:"correlation,omitempty"`
}

// MarshalJSON implements json.Marshaler.
func (c *Column) MarshalJSON() ([]byte, error) {
	return json.Marshal(storedColumn{
		ID: c.ID, OID: c.Type.OID, Typmod: c.Type.Typmod, NullShare: c.NullShare, Width: c.Width, Distinct: c.Distinct,
		Common: storeValues(c.Type, c.Common), Shares: c.Shares, Bounds: storeValues(c.Type, c.Bounds),
		Correlation: c.Correlation,
	})
}

// UnmarshalJSON implements json.Unmarshaler.
func (c *Column) UnmarshalJSON(b []byte) error {
	var s storedColumn
	if err := json.Unmarshal(b, &s); err != nil {
		return err
	}
	t, ok := types.ByOID(s.OID)
	if !ok {
		return fmt.Errorf("unknown type %d", s.OID)
	}
	if s.Typmod != t.Typmod {
		t = t.WithTypmod(s.Typmod)
	}
	*c = Column{
		ID: s.ID, Type: t, NullShare: s.NullShare, Width: s.Width, Distinct: s.Distinct, Shares: s.Shares,
		Correlation: s.Correlation,
	}
	var err error
	if c.Common, err = loadValues(t, s.Common); err != nil {
		return err
	}
	if len(c.Common) != len(c.Shares) {
		return fmt.Errorf("%d common values with %d shares", len(c.Common), len(c.Shares))
	}
	c.Bounds, err = loadValues(t, s.Bounds)
	return err
}

// storedGroup is a Group as it is persisted.
type storedGroup struct {
	Columns  []uint32    `json:"columns"`
	Types    []types.OID `json:"types"`
	Distinct float64     `json:"distinct"`
	// Common has the values of one column after the other's.
	Common [][][]byte `json:"common,omitempty"`
	Shares []float64  `json:"shares,omitempty"`
}

// MarshalJSON implements json.Marshaler.
func (g *Group) MarshalJSON() ([]byte, error) {
	s := storedGroup{Columns: g.Columns, Distinct: g.Distinct, Shares: g.Shares}
	for i, t := range g.Types {
		s.Types = append(s.Types, t.OID)
		if len(g.Common) > 0 {
			values := make([]types.Datum, len(g.Common))
			for n, combination := range g.Common {
				values[n] = combination[i]
			}
			s.Common = append(s.Common, storeValues(t, values))
		}
	}
	return json.Marshal(s)
}

// UnmarshalJSON implements json.Unmarshaler.
func (g *Group) UnmarshalJSON(b []byte) error {
	var s storedGroup
	if err := json.Unmarshal(b, &s); err != nil {
		return err
	}
	*g = Group{Columns: s.Columns, Distinct: s.Distinct, Shares: s.Shares}
	if len(s.Types) != len(s.Columns) || len(s.Common) > 0 && len(s.Common) != len(s.Columns) {
		return fmt.Errorf("%d columns of %d types with values of %d", len(s.Columns), len(s.Types), len(s.Common))
	}
	for _, oid := range s.Types {
		t, ok := types.ByOID(oid)
		if !ok {
			return fmt.Errorf("unknown type %d", oid)
		}
		g.Types = append(g.Types, t)
	}
	if len(s.Common) == 0 {
		return nil
	}
	g.Common = make([][]types.Datum, len(s.Shares))
	for i := range s.Common {
		values, err := loadValues(g.Types[i], s.Common[i])
		if err != nil {
			return err
		}
		if len(values) != len(s.Shares) {
			return fmt.Errorf("%d values with %d shares", len(values), len(s.Shares))
		}
		for n, v := range values {
			g.Common[n] = append(g.Common[n], v)
		}
	}
	return nil
}

// storeValues returns values as they are persisted, nil for NULL.
func storeValues(t *types.T, values []types.Datum) [][]byte {
	stored := make([][]byte, len(values))
	for i, v := range values {
		if v.Null {
			continue
		}
		switch t.Family {
		case types.BoolFamily, types.IntFamily, types.FloatFamily:
			stored[i] = strconv.AppendInt(nil, v.I, 10)
		case types.BytesFamily:
			stored[i] = []byte(v.S)
		default:
			stored[i] = types.AppendText([]byte{}, nil, t, v) // An empty text, as of an oidvector, is not NULL.
		}
	}
	return stored
}

func loadValues(t *types.T, stored [][]byte) ([]types.Datum, error) {
	values := make([]types.Datum, len(stored))
	for i, b := range stored {
		if b == nil {
			values[i] = types.DNull
			continue
		}
		switch t.Family {
		case types.BoolFamily, types.IntFamily, types.FloatFamily:
			n, err := strconv.ParseInt(string(b), 10, 64)
			if err != nil {
				return nil, err
			}
			values[i] = types.Int(n)
		case types.BytesFamily:
			values[i] = types.String(string(b))
		default:
			d, err := types.Parse(&types.Context{}, t.WithTypmod(-1), string(b))
			if err != nil {
				return nil, err
			}
			values[i] = d
		}
	}
	return values, nil
}
