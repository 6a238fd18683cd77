package rowenc

import (
	"strings"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// FuzzValue checks that a stored value or key column is either refused, or can be printed and encoded again.
func FuzzValue(f *testing.F) {
	ts := []*types.T{types.ArrayTypeOf(types.Text)}
	const names = "int8 float8 numeric interval bytea tid int4range nummultirange int8[] float8[]"
	for name := range strings.FieldsSeq(names) {
		typ, _ := types.ParseTypeName(name)
		ts = append(ts, typ)
	}
	for i, typ := range ts {
		for _, text := range []string{"15", "{{1},{NULL}}", "(1,3)", "{[1,3)}"} {
			if d, err := types.Parse(nil, typ, text); err == nil {
				key, _ := AppendKey(nil, typ, d, false)
				f.Add(uint8(i), key)
				f.Add(uint8(i), AppendValue(nil, typ, d))
			}
		}
	}
	f.Add(uint8(0), []byte{1, 4, 2, 1, 0}) // an array that has fewer elements than its dimension
	f.Fuzz(func(t *testing.T, which uint8, b []byte) {
		typ := ts[int(which)%len(ts)]
		for _, descending := range []bool{false, true} {
			_, _, _ = DecodeKey(b, typ, descending)
			_, _ = SkipKey(b, typ, descending)
		}
		d, err := DecodeValue(b, typ)
		if err != nil {
			return
		}
		if typ.Family == types.ArrayFamily && len(d.Array().Elems) > 0 {
			d.ArrayElement(len(d.Array().Elems) - 1)
		}
		again, err := DecodeValue(AppendValue(nil, typ, d), typ)
		if err != nil || typ.Text(nil, again) != typ.Text(nil, d) {
			t.Errorf("the %s changes when it is encoded again: %v", typ, err)
		}
	})
}

// FuzzEntry checks that none of the three decoders of index entries panics.
func FuzzEntry(f *testing.F) {
	table, rows := everyType()
	layouts := []*Layout{NewLayout(table, &table.Primary)}
	for i := range table.Indexes {
		layouts = append(layouts, NewLayout(table, &table.Indexes[i]))
	}
	for i, l := range layouts {
		key, value, _ := l.Entry(rows[i%len(rows)])
		f.Add(uint8(i), key, value)
	}
	f.Fuzz(func(t *testing.T, which uint8, key, value []byte) {
		l := layouts[int(which)%len(layouts)]
		var wanted []catalog.ColumnID
		var ts []*types.T
		for _, c := range table.Columns {
			if l.Contains(c.ID) {
				wanted, ts = append(wanted, c.ID), append(ts, c.Type)
			}
		}
		d, err := NewDecoder(l, wanted)
		if err != nil {
			t.Fatal(err)
		}
		columns, page := vector.NewBatch(ts).Columns, d.NewPage()
		_ = d.Decode(key, value, make([]types.Datum, len(wanted)))
		_ = d.DecodeTo(key, value, columns, 0)
		err = page.Locate([]kvpb.KeyValue{{Key: key, Value: value}}, nil)
		for i := 0; err == nil && i < len(columns); i++ {
			err = page.Column(i, columns[i], nil, 1)
		}
	})
}
