package exec

import (
	"context"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/txn"
)

// instantTxn answers every Get with the same row, and ignores writes.
type instantTxn struct {
	Transaction
	value     []byte
	responses []kvpb.Response
	rows      []kvpb.KeyValue // returned by every Scan
}

func (f *instantTxn) Step() {}

func (*instantTxn) View() txn.View { return txn.View{} }

func (*instantTxn) Modified(context.Context, txn.View, [][]byte) ([]bool, error) { return nil, nil }

func (f *instantTxn) Send(_ context.Context, b *txn.Batch) ([]kvpb.Response, error) {
	f.responses = f.responses[:0]
	for i := range b.Requests {
		r := kvpb.Response{}
		switch b.Requests[i].Kind {
		case kvpb.Get:
			r.Value = f.value
		case kvpb.Scan:
			r.Rows = f.rows
		}
		f.responses = append(f.responses, r)
	}
	return f.responses, nil
}

func accounts() (*catalog.Table, *instantTxn) {
	c := &fakeCatalog{}
	t := c.add(100, "pgbench_accounts", catalog.Column{Name: "aid", Type: types.Int4},
		catalog.Column{Name: "bid", Type: types.Int4}, catalog.Column{Name: "abalance", Type: types.Int4},
		catalog.Column{Name: "filler", Type: types.Text})
	l := rowenc.NewLayout(t, &t.Primary)
	f := &instantTxn{}
	_, f.value, _ = l.Entry([]types.Datum{
		i(1), i(1), i(100),
		text("                                                                                    "),
	})
	for k := range 10000 {
		key, value, _ := l.Entry([]types.Datum{i(int64(k)), i(int64(k % 10)), i(100), text("filler")})
		f.rows = append(f.rows, kvpb.KeyValue{Key: key, Value: value})
	}
	return t, f
}

func runPrepared(b *testing.B, f *instantTxn, plan *plan.Plan, parameters ...types.Datum) {
	b.Helper()
	prepared, err := Prepare(context.Background(), nil, plan)
	if err != nil {
		b.Fatal(err)
	}
	env := &Env{
		Txn: f, Types: &types.Context{Ctx: context.Background()},
		Memory:     limit.NewMemory(64<<20, limit.NewMemory(1<<30, nil)),
		Parameters: parameters,
	}
	ctx := context.Background()
	b.ReportAllocs()
	for b.Loop() {
		q, err := prepared.Start(ctx, env)
		if err != nil {
			b.Fatal(err)
		}
		if err := q.Open(ctx); err != nil {
			b.Fatal(err)
		}
		for {
			batch, err := q.Next(ctx)
			if err != nil {
				b.Fatal(err)
			}
			if batch == nil {
				break
			}
		}
		if err := q.Close(); err != nil {
			b.Fatal(err)
		}
	}
}

func byKey(p *planning, t *catalog.Table) *plan.Scan {
	s := p.scan(t, &t.Primary)
	s.Spans = []plan.Span{{Equal: []plan.Scalar{&plan.Parameter{Index: 1, T: types.Int4}}}}
	return s
}

// BenchmarkPointSelect is SELECT abalance FROM pgbench_accounts WHERE aid = $1.
func BenchmarkPointSelect(b *testing.B) {
	t, f := accounts()
	p := &planning{}
	s := byKey(p, t)
	s.Columns = s.Columns[2:3]
	runPrepared(b, f, p.plan(s), i(1))
}

// BenchmarkPointUpdate is UPDATE … SET abalance = abalance + $2 WHERE aid = $1.
func BenchmarkPointUpdate(b *testing.B) {
	t, f := accounts()
	p := &planning{}
	s := byKey(p, t)
	balance := p.column("abalance", types.Int4)
	u := &plan.Update{
		Table: t, Old: s.Columns, New: append([]plan.TableColumn(nil), s.Columns...),
		Input: &plan.Project{
			Input: s, Keep: s.Output(),
			Items: []plan.Item{{
				ID: balance,
				Value: callOf(operator("int4pl", types.Int4, types.Int4, types.Int4), p.variable(s.Columns[2].ID),
					&plan.Parameter{Index: 2, T: types.Int4}),
			}},
		},
	}
	u.New[2].ID = balance
	plan := p.plan(u)
	plan.Columns = nil
	runPrepared(b, f, plan, i(1), i(5))
}

// BenchmarkInsert is INSERT INTO pgbench_accounts VALUES ($1, $2, $3, $4).
func BenchmarkInsert(b *testing.B) {
	t, f := accounts()
	p := &planning{}
	ins := insertPlan(p, t, []types.Datum{i(1), i(1), i(1), text("")})
	for k := range ins.Input.(*plan.Values).Rows[0] {
		ins.Input.(*plan.Values).Rows[0][k] = &plan.Parameter{Index: k + 1, T: t.Columns[k].Type}
	}
	plan := p.plan(ins)
	plan.Columns = nil
	runPrepared(b, f, plan, i(1), i(1), i(0), text("filler"))
}

// BenchmarkScanAggregate is SELECT bid, sum(abalance) … WHERE aid >= 0 GROUP
// BY bid over 10,000 rows.
func BenchmarkScanAggregate(b *testing.B) {
	t, f := accounts()
	p := &planning{}
	s := p.scan(t, &t.Primary)
	s.Columns = s.Columns[:3]
	s.Filter = []plan.Scalar{
		callOf(operator("int4ge", types.Boolean, types.Int4, types.Int4), p.variable(s.Columns[0].ID),
			&plan.Constant{Value: i(0), T: types.Int4}),
	}
	sum := p.column("sum", types.Int8)
	runPrepared(b, f, p.plan(&plan.Aggregate{
		Input: s, GroupBy: []plan.ColumnID{s.Columns[1].ID},
		Aggregates: []plan.AggregateItem{{
			ID: sum,
			Function: &types.Bound{
				Overload: &types.Overload{Name: "sum", Kind: types.AggregateFunction}, Args: []*types.T{types.Int4},
				Return: types.Int8,
			},
			Arguments: []plan.ColumnID{s.Columns[2].ID},
		}},
	}))
}

// BenchmarkOperators runs the operators that buffer rows, over 100,000 rows that fit in memory.
func BenchmarkOperators(b *testing.B) {
	const series = "(select i, i * 7919 % 100003 k, i % 1000 g, 'text ' || i * 31 % 5000 t from " +
		"generate_series(1, 100000) i)"
	for _, query := range []struct{ name, text string }{
		{"sort", "select k, t from " + series + " s order by t, k"},
		{"top", "select k, t from " + series + " s order by k desc limit 100"},
		{"group", "select t, count(*), max(k) from " + series + " s group by t"},
		{"arrays", "select g, array_agg(k) from " + series + " s group by g"},
		{"distinct", "select distinct k from " + series + " s"},
		{"join", "select a.k, b.t from " + series + " a join " + series + " b on a.k = b.i"},
		{
			"window",
			"select k, rank() over (partition by g order by k), sum(k) over (partition by g) from " + series + " s",
		},
		{
			"common",
			"with c as materialized (select * from " + series +
				" s) select count(*) from c union all select sum(k) from c",
		},
	} {
		b.Run(query.name, func(b *testing.B) {
			plan, err := newSession().plan(query.text)
			if err != nil {
				b.Fatal(err)
			}
			runPrepared(b, &instantTxn{}, plan)
		})
	}
}
