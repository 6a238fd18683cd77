package exec

import (
	"context"
	"errors"
	"runtime/metrics"
	"testing"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// A countdown is a context that is canceled at one of its checks. It records the most bytes that were allocated between
// two checks, which measure the work of a numeric collation without a clock.
type countdown struct {
	context.Context
	checks, fatal   int
	allocated, most uint64
}

func (c *countdown) Err() error {
	total := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(total)
	if c.checks > 0 {
		c.most = max(c.most, total[0].Value.Uint64()-c.allocated)
	}
	c.checks, c.allocated = c.checks+1, total[0].Value.Uint64()
	if c.fatal > 0 && c.checks >= c.fatal {
		return context.Canceled
	}
	return nil
}

func TestCollatedComparisonsAreCanceled(t *testing.T) {
	const mostUnchecked = 800 << 10
	definition := types.CollationDefinition{
		OID: 20000, Provider: types.ICUProvider, Locale: "und-u-kn-ks-level1", Nondeterministic: true,
	}
	collation, err := definition.Collation()
	s := newSession()
	if err := errors.Join(err, s.createTable("t\nk int4 not null\nv text")); err != nil {
		t.Fatal(err)
	}
	s.catalog.named["t"].Columns[1].Type = types.Text.WithCollation(collation, false)
	s.run(t, "insert into t select g, overlay(repeat('1a', 300) placing 'A' from 2 * g) from generate_series(1, 300) g")
	s.run(t, "select min(v) from t") // The collation computes its tables.
	for _, query := range []string{
		"select count(*) from t group by v", "select count(*) from t group by array[v]",
		"select distinct v from t", "select count(distinct v) from t",
		"select count(*) from t a join t b using (v) where b.k = 1", "select v from t intersect select v from t",
		"select count(*) over (partition by v) from t", "select k from t order by v fetch first row with ties",
		"select v in (select v from t) from t", "select (k, v) in (select k, v from t) from t",
	} {
		for _, methods := range []plan.Methods{0, plan.HashJoins | plan.HashAggregates} {
			s.disabled = plan.NestedLoops | methods
			var whole *countdown
			// The runtime counts some allocations only at the next collection, which can inflate one interval. The work
			// is the same in each run, so the lowest measurement is the true one.
			for range 4 {
				whole = &countdown{Context: t.Context()}
				s.env.Types.Ctx = whole
				_, err := s.execute(t, query)
				if err := errors.Join(err, whole.Err()); err != nil {
					t.Fatalf("%s: %v", query, err)
				}
				if whole.most <= mostUnchecked {
					break
				}
			}
			if whole.most > mostUnchecked {
				t.Errorf("%s: %d KiB between two checks", query, whole.most>>10)
			}
			s.env.Types.Ctx = &countdown{Context: t.Context(), fatal: whole.checks - 100}
			if _, err := s.execute(t, query); !errors.Is(err, context.Canceled) {
				t.Errorf("%s: got %v after a cancellation", query, err)
			}
		}
	}
}
