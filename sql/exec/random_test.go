package exec

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/test/harness/tier"
)

var randomQueries = flag.Int("queries", 40, "number of queries that each TestRandom test generates")

// randomRows is the size of the large table. The planner assumes this size for all tables.
const randomRows = 2500

// queryGenerator generates random queries over the tables large, medium and small, which have the same columns.
type queryGenerator struct {
	*rand.Rand
	*session
	t *testing.T
}

func newQueryGenerator(t *testing.T) *queryGenerator {
	if !tier.IsLong() {
		*randomQueries = min(*randomQueries, 4)
	}
	d := &queryGenerator{rand.New(rand.NewPCG(tier.Seed(t), 0)), newSession(), t}
	d.catalog.rows = randomRows
	for i, name := range []string{"large", "medium", "small"} {
		if err := d.createTable(name + "\nid int4 not null\nk int4\npart int8\namount numeric\ntext text\nday date\n" +
			fmt.Sprintf("index %[1]s_k k\nindex %[1]s_part part,amount\nindex %[1]s_day day", name)); err != nil {
			t.Fatal(err)
		}
		d.rowsOf(fmt.Sprintf(`insert into %s select i, nullif(i * 7919 %% 601, i %% 9),
			nullif(i %% 8, 7), nullif(i %% 41, 3) * 0.5,
			repeat(chr(97 + nullif(i %% 27, 26)), 150) || i %% 100, date '2026-01-01' + nullif(i %% 60, 5)
			from generate_series(1, %d) i`, name, randomRows>>(3*i)))
	}
	return d
}

// rowsOf returns a query's rows, sorted.
func (d *queryGenerator) rowsOf(query string) []string {
	d.t.Helper()
	out := d.run(d.t, query)
	if strings.HasPrefix(out, "ERROR") {
		d.t.Fatalf("%s\n%s", query, out)
	}
	return slices.Sorted(strings.Lines(out))
}

func (d *queryGenerator) one(of ...string) string { return of[d.IntN(len(of))] }

// condition generates a condition on some of the tables.
func (d *queryGenerator) condition(depth int, tables ...string) string {
	x, compared := d.one(tables...), d.one("=", "<>", "<", "<=", ">", ">=")
	if depth > 0 {
		switch left := d.condition(depth-1, tables...); d.IntN(6) {
		case 0, 1, 2:
			return fmt.Sprintf("(%s %s %s)", left, d.one("and", "and", "or"), d.condition(depth-1, tables...))
		case 3:
			return fmt.Sprintf("((%s) is %s)", left, d.one("not true", "false", "null"))
		case 4:
			return fmt.Sprintf(
				d.one("%s exists (select from small s where s.id = %s.k and %s)",
					"%[2]s.k %[1]s in (select s.k from small s where %[3]s)"),
				d.one("", "not"), x, d.condition(0, "s"),
			)
		}
	}
	return d.one(
		fmt.Sprintf("%s.%s %s %d", x, d.one("id", "k"), compared, d.IntN(600)),
		fmt.Sprintf("%s.part %s %s", x, compared, d.one("1", "4", "2.5", d.one(tables...)+".part")),
		fmt.Sprintf("%s.part = %d", x, d.IntN(7)),
		fmt.Sprintf("%s.amount between %d and 12.5", x, d.IntN(14)),
		fmt.Sprintf("%s.k %s in (%d, 106, %s)", x, d.one("", "not"), d.IntN(600), d.one("null", "212", "318")),
		fmt.Sprintf("%s.text like '%s'", x, d.one("b%", "%7", "_c%1_")),
		fmt.Sprintf("%s.day %s date '2026-01-10' + interval '%d hours'", x, compared, 12*d.IntN(60)),
		fmt.Sprintf("%s.%s is %s null", x, d.one("k", "part", "text"), d.one("", "not")),
	)
}

// from generates a join, and returns it with the aliases of its tables.
func (d *queryGenerator) from() (text string, tables []string) {
	text, tables = "large a", []string{"a"}
	for _, name := range []string{"b", "c"}[:d.IntN(3)] {
		text += fmt.Sprintf(" %s join %s %s on %s.%s = %[3]s.%[6]s", d.one("", "", "", "left", "right", "full"),
			d.one("medium", "small"), name, d.one(tables...), d.one("id", "k", "part"), d.one("id", "k"))
		tables = append(tables, name)
		if d.IntN(3) > 0 {
			text += " and " + d.condition(0, name, name, "a")
		}
	}
	return text, tables
}

// TestRandomPartitions applies two oracles by Rigger and Su. The rows for which a condition is true, false and NULL
// must together be all rows (TLP, "Finding Bugs in Database Systems via Query Partitioning", 2020). The condition must
// also hold for the same number of rows when the planner cannot use it (NoREC, "Detecting Optimization Bugs", 2020).
func TestRandomPartitions(t *testing.T) {
	d := newQueryGenerator(t)
	for range *randomQueries {
		from, tables := d.from()
		all, condition := "select "+strings.Join(tables, ".id, ")+".id from "+from, d.condition(2, tables...)
		met := d.rowsOf(all + " where " + condition)
		parts := slices.Concat(met, d.rowsOf(all+" where not ("+condition+")"),
			d.rowsOf(all+" where ("+condition+") is null"))
		if slices.Sort(parts); !slices.Equal(parts, d.rowsOf(all)) {
			t.Errorf("%s\ndiffers from the union of its partitions by %s", all, condition)
		}
		truths := d.rowsOf("select " + condition + " from " + from)
		if counted := strings.Count(strings.Join(truths, ""), "t"); counted != len(met) {
			t.Errorf("%s where %s\nhas %d rows, but the condition holds for %d", all, condition,
				len(met), counted)
		}
	}
}

// TestRandomSubqueries checks that a decorrelated subquery returns the same rows as row-by-row evaluation, which a
// volatile call forces.
func TestRandomSubqueries(t *testing.T) {
	d := newQueryGenerator(t)
	for range 2 * *randomQueries {
		query := d.one(
			"select a.id, (select b.id %s order by b.amount desc, b.id limit 1) from small a",
			"select a.id, x.* from small a left join lateral (select b.id, b.k %s order by b.text nulls first, 1 "+
				"limit 1) x on x.k > 200",
			"select a.id from small a where a.part "+
				d.one("", "not")+" in (select b.part %s order by b.amount, b.id limit 1)",
			"select a.id, x.* from small a, lateral (select b.id, rank() over (order by b.day), sum(b.k) over "+
				"(partition by b.part) %s) x",
			"select a.id, coalesce((select max(b.k) %s), -1) from small a",
			"select a.id, case when exists (select %s) then 1 end from small a",
			"select a.id, case (select count(*) %s) when 0 then 'none' when 1 then 'one' end from small a",
			"select a.id, case (select b.part %s order by b.amount, b.id limit 1) when 2 then 'two' when 1 then "+
				"'one' end from small a",
			"select a.id, (select count(*) %s) from small a",
			"select a.id, array(select b.part + 1 %s order by b.amount desc, b.id "+
				d.one("", "limit 1", "limit 3 offset 1")+") from small a",
			"select a.id, x.* from small a, lateral (select b.id %s order by b.amount, b.id limit "+
				d.one("0 offset 1", "3", "2 offset 1")+") x",
			"select a.id, x.* from small a left join lateral (select b.part %s order by 1 offset "+
				d.one("0", "2")+" fetch first "+d.one("1", "2")+" rows with ties) x on true",
			"select a.id, (select b.id %s order by b.day, b.id limit 1 offset 1), (select 1 %[1]s limit 1) "+
				"from small a",
			"select a.id from small a where exists (select %s limit 5 offset 1)",
			"select a.id, x.* from small a, lateral (select b.part %s "+
				d.one("union", "intersect", "except")+d.one("", " all")+" select b.id %% 7 %[1]s) x",
			"select a.id from small a where a.part "+d.one("", "not")+" in (select b.part %s "+
				d.one("union", "except")+" select c.id %% 7 from medium c where a.k = c.k)",
			"select a.id, case when a.part > 2 then (select sum(b.k) %s) else coalesce(a.k, (select min(b.id) "+
				"%[1]s)) end from small a",
			"select a.id, case when (select count(*) %s) < 2 then (select b.id %[1]s) end from small a",
			"select a.id, a.part "+d.one("in", "not in", "< any", ">= all")+" (select b.part %s) from small a",
			"select a.id from small a where a.id < 9 or (a.part, a.k) "+
				d.one("in", "not in")+" (select b.part, b.k %s)",
		)
		rows := fmt.Sprintf("from medium b where %s and %s",
			d.one("b.k = a.k", "b.part = a.part", "b.text = a.text", "b.amount = a.amount", "b.day = a.day",
				"length(b.text) = a.part + 150", "b.k < a.k"),
			d.condition(0, "b", "b", "a"))
		if joined := fmt.Sprintf(query, rows); !slices.Equal(
			d.rowsOf(joined), d.rowsOf(fmt.Sprintf(query, rows+" and random() >= 0")),
		) {
			t.Errorf("%s\ndiffers from row-by-row evaluation", joined)
		}
	}
}

// inRanges splits each index by its first column, and makes every nth range local.
func inRanges(nth int) func(context.Context, kvpb.Span) []RangeSpan {
	return func(_ context.Context, span kvpb.Span) (parts []RangeSpan) {
		_, _, rest, _ := keys.DecodeIndex(span.Key)
		index := span.Key[:len(span.Key)-len(rest)]
		for _, bound := range []int64{3, 200, 500, 1500} {
			if at := keys.EncodeVarintAscending(slices.Clone(index), bound); string(span.Key) < string(at) &&
				string(at) < string(span.EndKey) {
				parts = append(parts, RangeSpan{Span: kvpb.Span{Key: span.Key, EndKey: at}, Local: len(parts)%nth == 0})
				span.Key = at
			}
		}
		return append(parts, RangeSpan{Span: span, Local: nth == 1})
	}
}

// TestRandomStrategies runs each query with different plans, batch sizes, memory limits and range layouts, and checks
// that the rows are the same.
func TestRandomStrategies(t *testing.T) {
	d := newQueryGenerator(t)
	const indexes, hashed = plan.IndexScans | plan.IndexOnlyScans | plan.CombinedScans, plan.NestedLoops |
		plan.MergeJoins
	ways := []struct {
		name      string
		disabled  plan.Methods
		batchRows int
		memory    int64 // 0 for the default
		nthIsHere int   // argument of inRanges; 0 for a single range
	}{
		{name: "as planned"},
		{name: "hash joins, no indexes", disabled: hashed | indexes},
		{name: "merge joins, sorted groups", disabled: plan.HashJoins | plan.NestedLoops | plan.HashAggregates},
		{name: "nested loops, indexes", disabled: plan.HashJoins | plan.MergeJoins | plan.SequentialScans},
		{name: "nested loops, little memory", memory: 384 << 10, disabled: plan.HashJoins | plan.MergeJoins},
		{name: "batches of 1", batchRows: 1},
		{name: "batches of 3", batchRows: 3, disabled: hashed},
		{name: "little memory", memory: 384 << 10, disabled: hashed},
		{name: "no memory but what is promised", memory: 1, batchRows: 100},
		{name: "several ranges", nthIsHere: 1, disabled: hashed | indexes},
		{name: "several nodes", nthIsHere: 2, disabled: hashed | indexes},
		{name: "several nodes, little memory", nthIsHere: 3, memory: 384 << 10, disabled: hashed},
	}
	d.env.Txn, d.env.Disk = remoteTxn{d.txn}, memoryDisk(t)
	for range *randomQueries {
		from, tables := d.from()
		query := fmt.Sprintf(d.one(
			"select a.id, %s.text from %s where %s",
			"select distinct a.text, %s.part from %s where %s",
			"select a.text, %s.k from %s where %s order by 1 desc, 2 limit 700",
			"select count(*), sum(a.amount * %s.part), min(a.text) from %s where %s",
			"select %s.part, count(a.k), avg(a.amount), max(a.day) from %s where %s group by 1",
			"select a.text, count(*), sum(%s.k) from %s where %s group by 1",
		), d.one(tables...), from, d.condition(1, tables...))
		var want []string
		for i, way := range ways {
			d.disabled, d.txn.pageRows, d.env.Memory, d.env.RangeSpans = way.disabled, way.batchRows, limit.NewMemory(
				way.memory, nil), nil
			if way.nthIsHere > 0 {
				d.env.RangeSpans = inRanges(way.nthIsHere)
			}
			if got := d.rowsOf(query + " -- " + way.name); i == 0 {
				want = got
			} else if !slices.Equal(got, want) {
				t.Errorf("%s: %s\ngot %d rows that differ from the expected %d", way.name, query,
					len(got), len(want))
			}
			if memory, disk := d.env.Memory.Used(), d.env.Disk.Used(); memory != 0 || disk != 0 {
				t.Errorf("%s: %s\nleaked %d bytes of memory and %d on disk", way.name, query, memory, disk)
			}
		}
	}
}
