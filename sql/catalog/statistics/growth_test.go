package statistics

import (
	"math"
	"testing"
	"time"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// analyzeOne returns the statistics of a table with one column.
func analyzeOne(t *types.T, rows int, value func(i int) types.Datum) *Table {
	c := NewCollector(Options{Columns: []ColumnOptions{{1, t, DefaultTarget}}})
	for i := range rows {
		c.Add([]types.Datum{value(i)}, 8, nil)
	}
	return c.Finish(float64(rows), 1)
}

// TestColumnFollowsTheClock checks the estimates for times of creation that do not follow the order of the rows.
func TestColumnFollowsTheClock(t *testing.T) {
	then := time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)
	at := func(d time.Duration) types.Datum { return types.Int(datetime.TimestampOf(then.Add(d))) }
	s := analyzeOne(types.TimestampTZ, 10_000, func(i int) types.Datum {
		return at(-time.Duration(i*7919%10_000) * time.Minute)
	})
	s.At = then.UnixNano()
	for _, elapsed := range []time.Duration{time.Minute, 1000 * time.Minute, 1000 * time.Hour} {
		c := s.Grown(11_000, 1000, then.Add(elapsed).UnixNano()).Column(1)
		within(t, "the newer half of the new rows", 11_000*(1-c.Below(at(elapsed/2), true)), 500, 1.1)
	}
}

// TestGrowthKeepsADistribution checks that Below is a fraction that never decreases, whatever the values are.
func TestGrowthKeepsADistribution(t *testing.T) {
	probes := []float64{math.Inf(-1), -1e300, -2000, -1, 0, 1, 999, 1000, 1050, 2000, 1e300, math.Inf(1), math.NaN()}
	for name, value := range map[string]func(i float64) float64{
		"increasing": func(i float64) float64 { return i },
		"decreasing": func(i float64) float64 { return -i },
		"constant":   func(float64) float64 { return 1 },
		"two values": func(i float64) float64 { return math.Floor(i / 500) },
		"infinite":   func(i float64) float64 { return i / math.Floor((999-i)/100) },
		"huge":       func(i float64) float64 { return (i - 500) / 500 * math.MaxFloat64 },
		"NaN":        func(i float64) float64 { return -math.Sqrt(800 - i) },
	} {
		s := analyzeOne(types.Float8, 1000, func(i int) types.Datum { return types.Float(value(float64(i))) })
		c, last := s.Grown(1500, 500, 0).Column(1), 0.0
		for _, x := range probes {
			share := c.Below(types.Float(x), true)
			if isOrdered := share >= last-1e-9 && share <= 1+1e-9; !isOrdered {
				t.Errorf("%s: %g of the rows are up to %g, after %g", name, share, x, last)
			}
			last = share
		}
	}
}

// TestEdgesWidenTheHistogram checks that a sample of parts knows the values in the last row of its table.
func TestEdgesWidenTheHistogram(t *testing.T) {
	c := NewCollector(Options{Columns: []ColumnOptions{{1, types.Int8, DefaultTarget}}})
	for i := range int64(1000) {
		c.Add([]types.Datum{types.Int(i * 1000)}, 8, nil)
	}
	c.AddEdge([]types.Datum{types.Int(1_002_000)}, []int{0})
	within(t, "the last rows", 1-c.Finish(1e6, 0.001).Column(1).Below(types.Int(1_000_000), true), 0.002, 1.5)
}
