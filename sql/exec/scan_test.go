package exec

import (
	"testing"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

// TestScansReadAhead checks that scans return the same results with many short pages, which trigger read-ahead, as with
// a single page.
func TestScansReadAhead(t *testing.T) {
	s := newSpilling(t)
	for _, query := range []string{
		"select part, count(*), sum(amount), min(text) from wide where id > 10 group by part order by part",
		"select count(*), sum(a.amount * b.amount) from wide a join wide b on a.id = b.id + 1 where a.text like 'b%' " +
			"and b.part in (1, 2, 3, 5)",
		"select id from wide where id % 7 = 3 and k > 100 limit 900",
		"select id, k from wide where not (k is null or part = 3)",
		"select count(*) from wide where 100 / (id - 5500) < 3",
		"select sum(100 / (id - 5500)) from wide",
		"select max(upper(text) || id::text), count(*) from wide where text ~ '^[a-m]' and length(text) > part",
		"select count(*) from wide where id > 0 or id = 1 / 0",
		"select f.id, (select count(*) from wide w where w.k > f.k and w.id > 4000) from few f where f.id < 6",
	} {
		s.txn.pageRows, s.env.RangeSpans = 0, nil
		want := s.run(t, query)
		s.txn.pageRows = 100
		if got := s.run(t, query); got != want {
			t.Errorf("%s\ngot  %s\nwant %s", query, beginning(got), beginning(want))
		}
		s.env.RangeSpans = inRanges(1)
		if got := s.run(t, query); got != want {
			t.Errorf("%s\nin several ranges %s\nwant %s", query, beginning(got), beginning(want))
		}
	}
}

// TestPageWithoutMemory checks that a page that did not fit in memory is fetched again, because a read-ahead scan may
// be interrupted at that point and then resume.
func TestPageWithoutMemory(t *testing.T) {
	s := newSpilling(t)
	wide := s.catalog.named["wide"]
	prefix := rowenc.NewLayout(wide, &wide.Primary).Prefix()
	rt := &runtime{env: s.env, view: s.txn.View()}
	f := fetcher{rt: rt, table: wide, account: account{rt: rt}}
	f.start([]keySpan{{prefix, keys.PrefixEnd(prefix)}}, nil, 1000)
	s.env.Memory = limit.NewMemory(1<<20, nil)
	if err := s.env.Memory.Grow(900 << 10); err != nil {
		t.Fatal(err)
	}
	s.txn.ignoreBytes = true
	if _, err := f.next(t.Context()); err == nil {
		t.Fatal("the page unexpectedly fitted in memory")
	}
	s.env.Memory.Shrink(900 << 10)
	rows := 0
	for {
		page, err := f.next(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if len(page) == 0 {
			break
		}
		rows += len(page)
	}
	if f.close(); rows != spillRows {
		t.Errorf("got %d of %d rows", rows, spillRows)
	}
}

// BenchmarkScanNumerics is a small version of TPC-H query 1, over 10,000 rows of which the filter drops one in ten.
func BenchmarkScanNumerics(b *testing.B) {
	s, f := newSession(), &instantTxn{}
	t := s.catalog.add(101, "lines", catalog.Column{Name: "id", Type: types.Int8},
		catalog.Column{Name: "quantity", Type: types.Numeric}, catalog.Column{Name: "price", Type: types.Numeric},
		catalog.Column{Name: "discount", Type: types.Numeric}, catalog.Column{Name: "flag", Type: types.BPChar},
		catalog.Column{Name: "shipped", Type: types.Date}, catalog.Column{Name: "comment", Type: types.Text})
	l := rowenc.NewLayout(t, &t.Primary)
	cents := func(v int64) types.Datum { return types.Decimal(apd.New(v, -2)) }
	for k := range int64(10000) {
		key, value, err := l.Entry([]types.Datum{
			i(k), cents(100 * (k%50 + 1)), cents(90000 + 7*k), cents(k % 11), text("ANR"[k%3 : k%3+1]), i(k % 10),
			text("a comment that nobody asks for"),
		})
		if err != nil {
			b.Fatal(err)
		}
		f.rows = append(f.rows, kvpb.KeyValue{Key: key, Value: value})
	}
	plan, err := s.plan(
		"select flag, sum(quantity), sum(price * (1 - discount)), avg(discount), count(*) from lines where shipped < " +
			"date '2000-01-10' group by flag",
	)
	if err != nil {
		b.Fatal(err)
	}
	runPrepared(b, f, plan)
}
