package statistics

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/cairndb/cairn/sql/types"
)

// collect computes statistics over generated rows of integers and strings, sampling one block of rows out of every few.
func collect(t *testing.T, rows, every int, row func(i int) []types.Datum) *Table {
	t.Helper()
	const block = 100
	c := NewCollector(Options{Seed: 1, Groups: []GroupOptions{{Columns: []uint32{1, 2}}},
		Columns: []ColumnOptions{{1, types.Int8, 100}, {2, types.Int4, 100}, {3, types.Text, 100}}})
	parts, shown := 0, 0
	for i := 0; i < rows; i += block {
		parts++
		if parts%every != 0 {
			continue
		}
		shown++
		c.BeginPart(1)
		for n := i; n < i+block; n++ {
			c.Add(row(n), 50, nil)
		}
	}
	return c.Finish(float64(rows), float64(shown)/float64(parts))
}

func within(t *testing.T, what string, got, want, factor float64) {
	t.Helper()
	if got < want/factor || got > want*factor {
		t.Errorf("%s is %g, not about %g", what, got, want)
	}
}

func TestCollector(t *testing.T) {
	random := rand.New(rand.NewPCG(7, 7))
	zipf := rand.NewZipf(random, 1.3, 2, 100000)
	row := func(i int) []types.Datum {
		skewed := types.Int(int64(zipf.Uint64()))
		text := types.String(fmt.Sprintf("t%05d", i/4))
		if i%5 == 0 {
			text = types.DNull
		}
		return []types.Datum{types.Int(int64(i)), skewed, text}
	}
	for _, every := range []int{1, 10} {
		t.Run(fmt.Sprint("every ", every), func(t *testing.T) {
			const rows = 200_000
			s := collect(t, rows, every, row)
			id, skewed, text := s.Column(1), s.Column(2), s.Column(3)
			within(t, "distinct ids", id.Distinct, rows, 1.1)
			within(t, "distinct texts", text.Distinct, rows/4, 1.1)
			within(t, "the share of NULL", text.NullShare, 0.2, 1.05)
			within(t, "correlation", id.Correlation, 1, 1.01)
			within(t, "a quarter", id.Below(types.Int(rows/4), false), 0.25, 1.05)
			within(t, "a tenth of the texts", text.Below(types.String("t05000"), false), 0.08, 1.2)
			within(t, "one id", id.Equal(types.Int(77)), 1.0/rows, 1.1)
			within(t, "pairs", s.Group([]uint32{1, 2}).Distinct, rows, 1.1)
			if len(skewed.Common) < 20 || skewed.Common[0].I != 0 {
				t.Errorf("common values %v", skewed.Common)
			}
			if len(id.Common) != 0 || len(id.Bounds) != 101 {
				t.Errorf("%d common ids, %d bounds", len(id.Common), len(id.Bounds))
			}
		})
	}
}

func TestStored(t *testing.T) {
	numeric, err := types.Parse(&types.Context{}, types.Numeric, "1.50")
	if err != nil {
		t.Fatal(err)
	}
	before := &Table{Rows: 10, Width: 20, At: 5,
		Groups: []*Group{{Columns: []uint32{1, 2}, Types: []*types.T{types.Int4, types.Text}, Distinct: 7,
			Common: [][]types.Datum{{types.Int(1), types.DNull}, {types.Int(2), types.String("")}},
			Shares: []float64{0.5, 0.25}}}, Columns: []*Column{
			{
				ID: 1, Type: types.Numeric, Distinct: 2, Common: []types.Datum{numeric}, Shares: []float64{0.5},
				Bounds: []types.Datum{},
			},
			{
				ID: 2, Type: types.Float8, Distinct: 2, Common: []types.Datum{types.Float(math.Pi)},
				Shares: []float64{0.5},
				Bounds: []types.Datum{types.Float(1), types.Float(2)},
			},
			{
				ID: 4, Type: types.Bytea, Distinct: 2, Common: []types.Datum{types.String("\xff\x00")},
				Shares: []float64{0.5}, Bounds: []types.Datum{},
			},
		}}
	text, err := json.Marshal(before)
	if err != nil {
		t.Fatal(err)
	}
	after := new(Table)
	if err := json.Unmarshal(text, after); err != nil {
		t.Fatal(err)
	}
	if got := types.AppendText(nil, nil, types.Numeric, after.Columns[0].Common[0]); string(got) != "1.50" {
		t.Errorf("a numeric came back as %s", got)
	}
	after.Columns[0].Common = before.Columns[0].Common
	if !reflect.DeepEqual(before, after) {
		t.Errorf("stored %s", text)
	}
}

// TestUnreadableValues checks that the statistics that release 0.1.0 stored for regrole[] do not make a table unusable.
func TestUnreadableValues(t *testing.T) {
	stored, _ := json.Marshal(storedColumn{
		OID: types.ArrayTypeOf(types.Regrole).OID, Typmod: -1, Distinct: 2, Bounds: [][]byte{[]byte("{postgres}")},
	})
	var c Column
	if err := json.Unmarshal(stored, &c); err != nil || c.Distinct != 2 || c.Bounds != nil {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestEqualPairs(t *testing.T) {
	even := &Column{ID: 1, Type: types.Int4, Distinct: 1000}
	skewed := &Column{
		ID: 2, Type: types.Int4, Distinct: 10, Common: []types.Datum{types.Int(1), types.Int(2)},
		Shares: []float64{0.8, 0.1},
	}
	within(t, "even and skewed", EqualPairs(even, skewed), 0.001, 1.01)
	within(t, "skewed with itself", EqualPairs(skewed, skewed), 0.64+0.01+0.01/8, 1.01)
	within(t, "values among a tenth of the rows", DistinctAmong(1000, 100_000, 1000), 632, 1.01)
}
