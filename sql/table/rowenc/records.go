package rowenc

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// The key span of an index with catalog.Index.Recorded has two parts, which are therefore dropped, backed up and copied
// together:
//
//	record   /table/<id>/<index>/0/<primary key columns> → the values of the index's expressions
//	entry    /table/<id>/<index>/1/<key columns>…        → as in any other index
const (
	recordsPart = 0
	entriesPart = 1
)

// Records encodes the records of an index. A row has a record if and only if the index has entries for it, so a row
// that fails the predicate of a partial index has none. Records is not safe for concurrent use.
type Records struct {
	layout    *Layout
	predicate catalog.ColumnID
	columns   []catalog.ColumnID // the computed key columns
	decoder   *Decoder           // created on first use
	values    []types.Datum
}

// NewRecords returns the Records of ix, which must be an index of t, or nil unless catalog.Index.Recorded is set.
func NewRecords(t *catalog.Table, ix *catalog.Index) *Records {
	if !ix.Recorded {
		return nil
	}
	l := &Layout{
		Table: t, prefix: append(t.IndexPrefix(ix), recordsPart),
		Index: &catalog.Index{ID: ix.ID, Name: ix.Name, Columns: t.Primary.Columns, Encoding: catalog.PrimaryEncoding},
	}
	for _, c := range t.Primary.Columns {
		l.key = append(l.key, newKeyColumn(t, c))
	}
	columns := slices.DeleteFunc(t.ComputedColumnsOf(ix), func(id catalog.ColumnID) bool { return id == ix.Predicate })
	for _, id := range columns {
		l.value = append(l.value, valueColumn{ordinal: int(id) - 1, column: id, typ: t.Columns[id-1].Type})
	}
	return &Records{layout: l, predicate: ix.Predicate, columns: columns, values: make([]types.Datum, len(columns))}
}

// Key returns the key of a row's record in newly allocated memory.
func (r *Records) Key(row []types.Datum) ([]byte, error) { return r.layout.AppendKey(nil, row) }

// Record returns the key and value of a row's record in newly allocated memory. The row must have its computed columns.
func (r *Records) Record(row []types.Datum) (key, value []byte, err error) {
	return r.layout.Entry(row)
}

// Decode sets the computed columns of the index in a row from the row's record. If value is nil, the row has no record,
// and Decode only sets the predicate of a partial index to false.
func (r *Records) Decode(key, value []byte, row []types.Datum) (err error) {
	if r.predicate != 0 {
		row[r.predicate-1] = types.Bool(value != nil)
	}
	if value == nil {
		return nil
	}
	if r.decoder == nil {
		if r.decoder, err = NewDecoder(r.layout, r.columns); err != nil {
			return err
		}
	}
	if err := r.decoder.Decode(key, value, r.values); err != nil {
		return err
	}
	for i, id := range r.columns {
		row[id-1] = r.values[i]
	}
	return nil
}
