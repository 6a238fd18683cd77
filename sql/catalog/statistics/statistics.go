// Package statistics describes the contents of tables for the planner: row counts, distinct counts, most common values,
// histograms and multi-column statistics. It computes them from rows and estimates selectivities from them.
//
//	rows of a table, all or a sample → Collector → Table → sql/catalog stores it
//	                                                     → sql/planner/opt estimates with it
//
// The package performs no I/O: sql/vacuum/analyze reads the rows, and sql/catalog stores the result. A Table is
// immutable, so plans and sessions can share it. A "share" is a fraction of rows, from 0 to 1.
package statistics

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/cairndb/cairn/sql/types"
)

// Table holds the statistics of a table.
type Table struct {
	// Rows is the number of rows, and Width their average stored size in bytes.
	Rows  float64 `json:"rows"`
	Width float64 `json:"width"`
	// At is the time at which the rows were read, in nanoseconds since 1970. It is 0 if no columns have been analyzed.
	At int64 `json:"at"`
	// Columns has the analyzed columns, in ascending order of ID.
	Columns []*Column `json:"columns,omitempty"`
	Groups  []*Group  `json:"groups,omitempty"`
	// Bytes is the estimated memory of Columns and Groups. Bounded sets it.
	Bytes int64 `json:"bytes,omitempty"`
	// Added is the number of rows inserted since the analysis, for which Grown has allowed.
	Added int64 `json:"-"`

	// unpacked, unless it is nil, remembers the last result of Unpacked.
	unpacked *atomic.Pointer[unpackedTable]
}

// Column holds the statistics of a column. Its shares are fractions of all rows, including those with NULL.
type Column struct {
	ID        uint32
	Type      *types.T
	NullShare float64
	Width     float64 // average size of a non-NULL value, in bytes
	// LargeShare is the share of the values that are stored out of line. They are not sampled.
	LargeShare float64
	// Distinct is the number of distinct non-NULL values.
	Distinct float64
	// Common lists the most common values (MCVs), most frequent first. Shares has their frequencies.
	Common []types.Datum
	Shares []float64
	// Bounds are the bucket boundaries of an equi-depth histogram of the other values.
	Bounds []types.Datum
	// Correlation is the correlation between the order of the values and that of the rows, from -1 to 1.
	Correlation float64

	packing *Packing // nil unless the values are packed
	growth  growth
}

// Group holds the multi-column statistics of a set of columns.
type Group struct {
	// Columns are the column IDs in ascending order, and Types their types.
	Columns []uint32
	Types   []*types.T
	// Distinct is the number of distinct combinations, including those with NULLs.
	Distinct float64
	// Common lists the most common combinations, with values in the order of Columns, and Shares has their frequencies.
	// They are collected only if a statistics object (CREATE STATISTICS) requests them.
	Common [][]types.Datum
	Shares []float64
	// Dependencies has, for each column, the share of the rows in which the other columns determine its value. It is
	// collected only on request.
	Dependencies []float64

	packings []*Packing // nil, or has an entry for each column, which is nil unless its values are packed
}

// HasLargeValues reports whether any analyzed value is stored out of line. t may be nil.
func (t *Table) HasLargeValues() bool {
	return t != nil && slices.ContainsFunc(t.Columns, func(c *Column) bool { return c.LargeShare > 0 })
}

// Column returns the statistics of a column, or nil if there are none. t may be nil.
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

// Group returns the statistics of a set of columns, given in ascending order, or nil if there are none. t may be nil.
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

// MergeWithEarlier merges the result of an analysis, t, with the table's earlier statistics, which may be nil. The
// result has all of t, plus the earlier statistics of the columns and column groups that t does not cover, scaled to
// t's row count. For example, ANALYZE t (a) replaces the statistics of column a and keeps those of the other columns.
// Neither argument is modified.
func (t *Table) MergeWithEarlier(earlier *Table) *Table {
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

// WithRows returns a copy of t for a table that now has the given number of rows. Distinct counts that were a large
// fraction of the rows are scaled proportionally.
func (t *Table) WithRows(rows float64) *Table {
	n := *t
	n.Rows, n.unpacked = rows, nil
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

// growingShare is a threshold on the ratio of a column's distinct values to the table's rows. At or above it, the
// number of distinct values is assumed to grow in proportion to the table, as in PostgreSQL. Below it, the number is
// assumed to be fixed.
const growingShare = 0.1

// storedColumn is a Column as it is persisted.
type storedColumn struct {
	ID          uint32    `json:"id"`
	OID         types.OID `json:"oid"`
	Typmod      int32     `json:"typmod"`
	NullShare   float64   `json:"null,omitempty"`
	Width       float64   `json:"width,omitempty"`
	LargeShare  float64   `json:"large,omitempty"`
	Distinct    float64   `json:"distinct"`
	Common      [][]byte  `json:"common,omitempty"`
	Shares      []float64 `json:"shares,omitempty"`
	Bounds      [][]byte  `json:"bounds,omitempty"`
	Correlation float64   `json:"correlation,omitempty"`
	Packing     *Packing  `json:"packing,omitempty"`
}

// MarshalJSON implements json.Marshaler.
func (c *Column) MarshalJSON() ([]byte, error) {
	return json.Marshal(storedColumn{
		ID: c.ID, OID: c.Type.OID, Typmod: c.Type.Typmod, NullShare: c.NullShare, Width: c.Width, Distinct: c.Distinct,
		LargeShare: c.LargeShare,
		Common:     storeValues(c.Type, c.Common), Shares: c.Shares, Bounds: storeValues(c.Type, c.Bounds),
		Correlation: c.Correlation, Packing: c.packing,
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
		LargeShare:  s.LargeShare,
		Correlation: s.Correlation, packing: s.Packing,
	}
	if len(s.Common) != len(s.Shares) {
		return fmt.Errorf("%d common values with %d shares", len(s.Common), len(s.Shares))
	}
	var err error
	c.Common, err = loadValues(t, s.Common)
	if err == nil {
		c.Bounds, err = loadValues(t, s.Bounds)
	}
	if errors.Is(err, errUnreadable) {
		c.Common, c.Shares, c.Bounds, err = nil, nil, nil, nil
	}
	return err
}

// storedGroup is a Group as it is persisted.
type storedGroup struct {
	Columns  []uint32    `json:"columns"`
	Types    []types.OID `json:"types"`
	Distinct float64     `json:"distinct"`
	// Common has one list of values for each column.
	Common       [][][]byte `json:"common,omitempty"`
	Shares       []float64  `json:"shares,omitempty"`
	Dependencies []float64  `json:"dependencies,omitempty"`
	Packings     []*Packing `json:"packings,omitempty"`
}

// MarshalJSON implements json.Marshaler.
func (g *Group) MarshalJSON() ([]byte, error) {
	s := storedGroup{
		Columns: g.Columns, Distinct: g.Distinct, Shares: g.Shares, Dependencies: g.Dependencies, Packings: g.packings,
	}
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
	*g = Group{
		Columns: s.Columns, Distinct: s.Distinct, Shares: s.Shares, Dependencies: s.Dependencies, packings: s.Packings,
	}
	if s.Packings != nil && len(s.Packings) != len(s.Columns) {
		return fmt.Errorf("%d columns with %d packings", len(s.Columns), len(s.Packings))
	}
	if len(s.Types) != len(s.Columns) || (len(s.Common) > 0 && len(s.Common) != len(s.Columns)) {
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
		if errors.Is(err, errUnreadable) {
			g.Common, g.Shares = nil, nil
			return nil
		}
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

// storeValues encodes values for storage, with nil for NULL.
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
			// Start from a non-nil slice, because nil means NULL and some values, such as an empty oidvector, have an
			// empty text.
			stored[i] = types.AppendText([]byte{}, nil, t, v)
		}
	}
	return stored
}

// errUnreadable is the error for a stored text that is not a value of its type outside a session. Release 0.1.0 stored
// such texts for arrays of object identifiers.
var errUnreadable = errors.New("unreadable value")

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
				return nil, fmt.Errorf("%w: %w", errUnreadable, err)
			}
			values[i] = d
		}
	}
	return values, nil
}
