package exec

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/cockroachdb/apd/v3"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/types/vector"
	"github.com/cairndb/cairn/test/harness/tier"
)

func memoryDisk(t testing.TB) *Disk {
	d, err := NewDisk(vfs.NewMem(), "temporary", 0)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// spillRows is the number of rows in the table wide, which is then about fifteen times guaranteedBytes.
const spillRows = 3000

// newSpilling returns a session with the tables wide(id, k, part, amount, text), which exceeds guaranteedBytes, and
// few(id, k). In wide, k is sometimes NULL, part has few distinct values, and text is long.
func newSpilling(t *testing.T) *session {
	s := newSession()
	s.catalog.rows = spillRows
	for _, table := range spillingTables {
		if err := s.createTable(table); err != nil {
			t.Fatal(err)
		}
	}
	for _, insert := range spillingRows {
		s.run(t, insert)
	}
	s.txn.Step()
	return s
}

// spillingTables describes the tables of spillingQueries, and spillingRows fills them.
var (
	spillingTables = []string{
		"wide\nid int4 not null\nk int4\npart int4\namount numeric\ntext text", "few\nid int4 not null\nk int4",
	}
	spillingRows = []string{
		fmt.Sprintf("insert into wide select i, case when i %% 50 <> 0 then i * 7919 %% 3001 end, i %% 7, i * 1.5, "+
			"repeat(chr(97 + i %% 26), 250) || i from generate_series(1, %d) i", spillRows),
		"insert into few select i, i * 3 from generate_series(1, 500) i",
	}
)

// spillingQueries are run with a small memory budget. A leading "-" means that the query need not spill, and a leading
// "*" that the order of its rows is compared too.
var spillingQueries = []string{
	"*select id, text from wide order by text, id",
	"*select k, amount, id, left(text, 200) from wide order by k desc nulls last, amount",
	"*select id, text from wide order by text desc, id limit 3000",
	"-*select id, text from wide order by text, id limit 10",
	"*select part, id, row(id, text)::text, row(k, amount) from wide order by part, row(k, amount), id",

	"select distinct text, k from wide",
	"select distinct on (text) text, id, amount from wide",
	"select text from wide union select text || id % 2 from wide",
	"select text, k from wide intersect select text, k from wide where id % 3 <> 0",
	"select text, k % 5 from wide except select text, k % 5 from wide where id % 3 <> 0",
	"-select left(text, 251) t, k % 5 from wide intersect all select left(text, 251), k % 5 from wide " +
		"where id % 3 <> 0",
	"select left(text, 252) t, k from wide except all select left(text, 252), k from wide where id % 3 <> 0",

	"select text, count(*), sum(amount), min(text), max(k), avg(id) from wide group by text",
	"select id % 1500, string_agg(text, ',' order by text desc), array_agg(id), count(distinct part), count(*) " +
		"filter (where k > 5) from wide group by 1",
	"select part, k % 9, length(string_agg(text, ',' order by id)), count(distinct text), percentile_disc(0.5) " +
		"within group (order by text) from wide group by 1, 2",
	"select count(distinct text), count(distinct left(text, 251)), max(text) from wide",
	"select part, k, text, count(*), sum(id) from wide group by grouping sets ((part), (k), (text, part), ())",
	"-select id, count(*), max(text) from wide group by id",
	"*select text, count(distinct part), array_agg(id order by k, id) from (select left(text, 253) text, part, id, k " +
		"from wide order by 1 offset 0) w group by text order by text",

	"select a.id, b.id, a.text from wide a join wide b on a.text = b.text",
	"select a.id, b.text from few a left join wide b on a.k = b.k and b.id % 2 = 0",
	"select a.id, b.text from wide a full join wide b on a.k = b.k and a.text < b.text",
	"select a.id, a.text from wide a where exists (select from wide b where b.text = a.text and b.k > a.part)",
	"select a.id, a.text from wide a where not exists (select from wide b where b.text = a.text and b.k > a.part)",
	"select a.id from few a where text(a.k) not in (select b.text from wide b)",
	"select a.id from wide a where a.text not in (select b.text from wide b where b.id % 2 = 0)",
	"-select a.id, b.id from (select * from wide where id < 40) a left join wide b on a.text < b.text and b.part > 5",
	"select a.id, count(*), max(b.text) from few a full join wide b on b.id < a.k and b.id % 50 = 0 group by a.id",
	"select count(*), max(a.text || b.text) from wide a join wide b on a.part = b.part and a.id = b.id + 7",

	"select id, text, row_number() over w, sum(id) over w, lag(text) over w, first_value(amount) over w from wide " +
		"window w as (partition by part order by text, id)",
	"select id, rank() over (order by left(text, 1)), count(*) over (order by amount range between 20 preceding and " +
		"10 following), max(text) over (rows 2 preceding) from wide",
	"select text, ntile(7) over (order by id), last_value(id) over (partition by k order by id rows between " +
		"unbounded preceding and unbounded following) from wide",

	"with c as materialized (select * from wide) select a.id, b.text from c a join c b on a.id = b.id + 1",
	"with recursive r as (select 1 as depth, id, text from wide union all select depth + 1, id, text from r where " +
		"depth < 3) select * from r",
	"with recursive r as (select text, id from wide where id % 2 = 0 union select text, id / 1000 from r where id > " +
		"3) select * from r",
	"-select id, text in (select text from wide where id % 2 = 0) or id < 0 from wide where id < 30",
}

// TestSpill checks, for several page sizes, that queries return the same rows with and without spilling, and release
// all memory and disk space.
func TestSpill(t *testing.T) {
	tier.Integration(t)
	s := newSpilling(t)
	enough := s.env.Memory
	for _, query := range spillingQueries {
		query, fits := strings.CutPrefix(query, "-")
		query, ordered := strings.CutPrefix(query, "*")
		s.env.Memory, s.env.Disk, s.txn.pageRows = enough, nil, 0
		want := s.run(t, query)
		if strings.HasPrefix(want, "ERROR") {
			t.Fatalf("%s: %s", query, want)
		}
		for _, with := range []struct {
			budget   int64
			pageRows int
		}{{384 << 10, 0}, {384 << 10, 3}, {1 << 20, 1}, {0, 0}} {
			disk := memoryDisk(t)
			s.env.Memory, s.env.Disk, s.txn.pageRows = limit.NewMemory(with.budget, nil), disk, with.pageRows
			if got := s.run(t, query); !sameRows(want, got, ordered) {
				t.Errorf("%+v: %s\ngot  %s\nwant %s", with, query, beginning(got), beginning(want))
			}
			unlimited, mustSpill := with.budget == 0, with.budget == 384<<10 && !fits
			if wrote := disk.serial.Load() > 0; (wrote && unlimited) || (!wrote && mustSpill) {
				t.Errorf("%+v: %s: written to disk: %v", with, query, wrote)
			}
			if used := disk.Used(); used != 0 {
				t.Errorf("%s: %d bytes on disk were not released", query, used)
			}
		}
	}
}

func sameRows(want, got string, ordered bool) bool {
	if ordered {
		return want == got
	}
	w, g := strings.Split(want, "\n"), strings.Split(got, "\n")
	slices.Sort(w)
	slices.Sort(g)
	return slices.Equal(w, g)
}

func beginning(s string) string { return s[:min(len(s), 600)] }

// TestManySpill runs as many concurrent large queries as a busy node may have. Each of them alone would fill a fifth of
// their shared budget.
func TestManySpill(t *testing.T) {
	tier.Integration(t)
	const sessions, total = 64, 16 << 20
	node := limit.NewMemory(total, nil)
	disk, err := NewDisk(vfs.Default, t.TempDir(), 0)
	if err != nil {
		t.Fatal(err)
	}
	rows := func(n int) string {
		return fmt.Sprintf("(select i, repeat('x', 300) || i as t from generate_series(1, %d) i)", n)
	}
	queries := []struct{ text, want string }{
		{
			"select i, length(t) from " + rows(10000) + " s order by t desc limit 3 offset 9990",
			"1005|304\n1004|304\n1003|304\n",
		},
		{"select count(*), sum(length(t)) from (select distinct t from " + rows(10000) + " s) d", "10000|3038894\n"},
		{
			"select count(*), sum(length(a.t)) from " + rows(10000) + " a join " + rows(10000) + " b on a.t = b.t",
			"10000|3038894\n",
		},
		{
			"select sum(n), max(length(t)) from (select t, row_number() over (order by t) n from " + rows(10000) +
				" s) w",
			"50005000|305\n",
		},
	}
	var running sync.WaitGroup
	for n := range sessions {
		running.Go(func() {
			s := newSession()
			s.env.Memory, s.env.Disk = limit.NewMemory(total/2, node), disk
			q := queries[n%len(queries)]
			if got := s.run(t, q.text); got != q.want {
				t.Errorf("%s\ngot  %s\nwant %s", q.text, got, q.want)
			}
		})
	}
	running.Wait()
	if peak := node.Peak(); peak > total || peak < total/4 {
		t.Errorf("%d of %d bytes were used at a time", peak, total)
	}
	if node.Used() != 0 || disk.Used() != 0 {
		t.Errorf("%d bytes of memory and %d on disk were not released", node.Used(), disk.Used())
	}
}

// TestDiskLimits checks that a query that exceeds a disk limit fails with a helpful error.
func TestDiskLimits(t *testing.T) {
	s := newSpilling(t)
	query := "select id, text from wide order by text"
	var err error
	if s.env.Disk, err = NewDisk(vfs.NewMem(), "temporary", 256<<10); err != nil {
		t.Fatal(err)
	}
	s.env.Memory = limit.NewMemory(1<<20, nil)
	if got := s.run(t, query); !strings.HasPrefix(
		got, "ERROR: 53400: temporary files of all queries exceed --max-sql-disk (256kB)",
	) {
		t.Error(got)
	}
	s.env.Disk, s.env.DiskLimit = memoryDisk(t), 128<<10
	if got := s.run(t, query); !strings.HasPrefix(
		got, "ERROR: 53400: temporary file size exceeds temp_file_limit (128kB)",
	) {
		t.Error(got)
	}
	s.env.DiskLimit = 0
	s.env.Disk.SetAvailable(100 << 10)
	if got := s.run(t, query); !strings.HasPrefix(got, "ERROR: 53100") {
		t.Error(got)
	}
	if used := s.env.Disk.Used(); used != 0 {
		t.Errorf("%d bytes on disk were not released", used)
	}
}

// TestPartitionsReleaseMemory checks that no memory leaks on either side if the final flush of the partitions fails.
func TestPartitionsReleaseMemory(t *testing.T) {
	memory := limit.NewMemory(1<<20, nil)
	rt := &runtime{env: &Env{Disk: memoryDisk(t), DiskLimit: 1, Memory: memory}}
	defer rt.closeTemporary()
	ts := []*types.T{types.Int8}
	p := newPartitions(rt, ts, ts)
	p.active = true
	for side := range p.sides {
		if err := p.put(side, vector.NewBatch(ts).Columns, rows{n: 2}, []uint64{1, 2}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := p.next(); err == nil {
		t.Fatal("spilling succeeded despite the disk limit")
	}
	if p.reset(); memory.Used() != 0 {
		t.Errorf("%d bytes were not released", memory.Used())
	}
}

// TestSpoolKeepsTwoRows checks that a row stays valid while another one is read, even if both were spilled.
func TestSpoolKeepsTwoRows(t *testing.T) {
	rt := &runtime{env: &Env{Disk: memoryDisk(t), Memory: limit.NewMemory(128<<10, nil)}}
	defer rt.closeTemporary()
	s := newSpool(rt, []*types.T{types.Int8, types.Text})
	defer s.reset()
	const n = 2000
	for row := range n {
		s.rows.appendDatums([]types.Datum{i(int64(row)), text(strings.Repeat("x", 1000))})
		if err := s.chargeOrSpill(); err != nil {
			t.Fatal(err)
		}
	}
	places := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		first, second := places.IntN(n), places.IntN(n)
		a, at, err := s.at(first)
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := s.at(second); err != nil {
			t.Fatal(err)
		}
		if got := a.columns[0].ints[at]; got != int64(first) {
			t.Fatalf("row %d became row %d when row %d was asked for", first, got, second)
		}
	}
}

// TestLargeGroupIsAccounted checks that the state of a single group, which cannot spill, is charged to the budget for
// both sorted and unsorted input.
func TestLargeGroupIsAccounted(t *testing.T) {
	for _, ordered := range []bool{false, true} {
		p := &planning{}
		in := &plan.Input{
			Columns: []plan.ColumnID{p.column("k", types.Int8), p.column("v", types.Int8)},
			Types:   []*types.T{types.Int8, types.Int8},
		}
		gather, err := types.ResolveFunction("array_agg", []*types.T{types.Int8}, nil, false)
		if err != nil {
			t.Fatal(err)
		}
		group := &plan.Aggregate{
			Input: in, GroupBy: in.Columns[:1], Ordered: ordered,
			Aggregates: []plan.AggregateItem{
				{ID: p.column("all", gather.Return), Function: gather, Arguments: in.Columns[1:]},
			},
		}
		env := testEnv(newFakeTxn(), &fakeCatalog{})
		env.Memory, env.Disk = limit.NewMemory(1<<20, nil), memoryDisk(t)
		batch := vector.NewBatch(in.Types)
		batch.Length = vector.Size
		batches := 0
		env.Input = func(context.Context) (*vector.Batch, error) {
			batches++
			if batches > 1000 {
				return nil, nil
			}
			return batch, nil
		}
		_, _, err = collect(t, env, p.plan(group))
		if e, ok := errors.AsType[*pgerror.Error](err); !ok || e.Code != pgerror.OutOfMemory {
			t.Errorf("ordered: %v: a million values in 1 MiB: %v", ordered, err)
		}
	}
}

// TestSpillIsExplained checks that EXPLAIN ANALYZE reports disk usage.
func TestSpillIsExplained(t *testing.T) {
	s := newSpilling(t)
	s.env.Statistics = true
	for _, test := range []struct {
		limit       int64
		query, want string
	}{
		{0, "select text from wide order by text", `Sort Method: quicksort  Memory: \d{3,}kB`},
		{384 << 10, "select text from wide order by text", `Sort Method: external merge  Disk: \d{3,}kB`},
		{0, "select text, count(*) from wide group by text", `Batches: 1  Memory Usage: \d{3,}kB`},
		{
			384 << 10, "select text, count(*) from wide group by text",
			`Batches: \d+  Memory Usage: \d+kB  Disk Usage: \d{3,}kB`,
		},
		{384 << 10, "select distinct text from wide", `Batches: \d+  Memory Usage: \d+kB  Disk Usage: \d{3,}kB`},
		{
			384 << 10, "select a.id, b.text from wide a join wide b on a.text = b.text",
			`Batches: \d+  Memory Usage: \d+kB  Disk Usage: \d{3,}kB`,
		},
	} {
		s.env.Memory, s.env.Disk = limit.NewMemory(test.limit, nil), memoryDisk(t)
		planned, err := s.plan(test.query)
		if err != nil {
			t.Fatal(err)
		}
		q, err := Build(context.Background(), s.env, planned)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := q.Run(context.Background()); err != nil {
			t.Fatal(err)
		}
		if err := q.Close(); err != nil {
			t.Fatal(err)
		}
		var lines []string
		var visit func(plan.Node)
		visit = func(n plan.Node) {
			if actual := q.Actual(n); actual != nil {
				lines = append(lines, actual.Extra...)
			}
			for _, in := range n.Inputs() {
				visit(in)
			}
		}
		visit(planned.Root)
		if got := strings.Join(lines, "\n"); !regexp.MustCompile("^" + test.want + "$").MatchString(got) {
			t.Errorf("%s: got %q, want %s", test.query, got, test.want)
		}
	}
}

// TestRuns writes values of all kinds and reads them again.
func TestRuns(t *testing.T) {
	rt := &runtime{env: &Env{Disk: memoryDisk(t)}}
	defer rt.closeTemporary()
	record := &types.Tuple{
		Types: []*types.T{types.Int4, types.Text, types.Int4}, Elems: []types.Datum{i(7), text("seven"), types.DNull},
	}
	number, err := types.Parse(&types.Context{}, types.Numeric, "-123456789012345678901234567890.125")
	if err != nil {
		t.Fatal(err)
	}
	array := types.ArrayOf(&types.Array{
		Elem: types.Int4, Dims: []int32{2}, Bounds: []int32{0}, Elems: []types.Datum{i(1), types.DNull},
	})
	ts := []*types.T{types.Int8, types.Float8, types.Text, types.Numeric, types.ArrayTypeOf(types.Int4), types.Record}
	s := newRowStore(rt, ts)
	for row := range 5000 {
		d := []types.Datum{
			i(int64(row) << (row % 50)), types.Float(float64(row) / 3), text(strings.Repeat("x", row%300)), number,
			array, {Ref: record},
		}
		if row < 2500 {
			d[3] = types.Decimal(apd.New(int64(row)-1000, -int32(row%3)))
		}
		d[row%7%6] = types.DNull
		s.appendDatums(d)
	}
	var order []int32
	for row := range s.length {
		order = append(order, int32(s.length-1-row))
	}
	written := rt.newRun()
	if err := written.write(s, order); err != nil {
		t.Fatal(err)
	}
	for _, once := range []bool{false, true} {
		r := newRunReader(rt, written, ts, once)
		for _, row := range order {
			more, err := r.more()
			if err != nil || !more {
				t.Fatal(more, err)
			}
			for c := range ts {
				want, got := s.columns[c].datum(int(row)), r.page.columns[c].datum(r.row)
				if want.Null != got.Null || (!want.Null && types.Compare(ts[c], want, got) != 0) {
					t.Fatalf("row %d, column %d: got %v, want %v", row, c, got, want)
				}
			}
			r.row++
		}
		if more, err := r.more(); more || err != nil {
			t.Fatal(more, err)
		}
	}
	if len(written.extents) != 0 {
		t.Error("a run that was read once did not free its disk space")
	}
}

// TestDamagedRun checks that a corrupted temporary file causes an error and not a wrong result.
func TestDamagedRun(t *testing.T) {
	rt := &runtime{env: &Env{Disk: memoryDisk(t)}}
	defer rt.closeTemporary()
	s := newRowStore(rt, []*types.T{types.Int8})
	s.appendDatums([]types.Datum{i(1)})
	r := rt.newRun()
	if err := r.write(s, []int32{0}); err != nil {
		t.Fatal(err)
	}
	if _, err := r.file.file.WriteAt([]byte{0xff}, r.extents[0]+chunkHeader); err != nil {
		t.Fatal(err)
	}
	_, err := r.read(s, 0)
	if e, ok := errors.AsType[*pgerror.Error](err); !ok || e.Code != pgerror.DataCorrupted {
		t.Errorf("got %v", err)
	}
}
