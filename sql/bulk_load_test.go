package sql_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
	"github.com/cairndb/cairn/txn"
)

// lines returns COPY data for a table (k int, v text), with keys in [from, to). The rows are wide enough for a few
// thousand of them to be bulk-loaded as SSTables.
func lines(from, to int) string {
	var b strings.Builder
	for i := from; i < to; i++ {
		fmt.Fprintf(&b, "%d\t%d %s\n", i, i%7, strings.Repeat("x", 100))
	}
	return b.String()
}

func copyIn(t testing.TB, c *pgx.Conn, table, data string) string {
	t.Helper()
	tag, err := c.PgConn().CopyFrom(t.Context(), strings.NewReader(data), "copy "+table+" from stdin")
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code + " " + e.Message + " " + e.Detail
	}
	if err != nil {
		t.Fatal(err)
	}
	return tag.String()
}

// rowsUnder counts all key-value pairs under a table's prefix, including those of indexes that its descriptor no longer
// lists.
func rowsUnder(t *testing.T, s *sqltest.Node, table uint32) (n int) {
	t.Helper()
	span := kvpb.Span{Key: keys.Table(table), EndKey: keys.PrefixEnd(keys.Table(table))}
	err := s.DB.Run(t.Context(), txn.Options{ReadOnly: true}, func(ctx context.Context, x *txn.Txn) error {
		found, err := x.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: span.Key, EndKey: span.EndKey}},
		})
		if err == nil {
			n = len(found[0].Rows)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

// TestLoads checks a bulk load into a table that the same transaction created or truncated. Other sessions see the rows
// only after the commit, and never after a rollback.
func TestLoads(t *testing.T) {
	s := sqlscript.StartNode(t)
	c, other := s.Connect(t, ""), s.Connect(t, "")
	const rows = 5000
	sum := fmt.Sprintf("(%d,%d,%d)", rows, rows*(rows-1)/2, rows)
	sqltest.Script(t, c,
		"create table t(k int primary key, v text); create index on t(v); "+
			"insert into t values (-1, 'old') -> INSERT 0 1")
	id := uint32(sqltest.TableOf(t, s, c, "t").ID)
	for _, level := range []string{"serializable", "read committed", "repeatable read"} {
		t.Run(level, func(t *testing.T) {
			sqltest.Rows(t, c, "begin isolation level "+level+"; select count(*) from pg_class; truncate t")
			if got := copyIn(t, c, "t", lines(0, rows)); got != "COPY 5000" {
				t.Fatal(got)
			}
			sqltest.Script(t, c, `
				select count(*), sum(k), count(v) from t -> `+sum+`
				savepoint a -> SAVEPOINT
				insert into t values (1, 'again') -> 23505
				rollback to a -> ROLLBACK
				update t set v = 'new' where k = 17 -> UPDATE 1
				delete from t where k = 18 -> DELETE 1
				select k from t where v = 'new' -> (17)
				select count(*) from t where v like '3 %' -> (713)
				rollback to a -> ROLLBACK
				select count(*), sum(k), count(v) from t -> `+sum)
			sqltest.Rows(t, c, "rollback")
			sqltest.Script(t, c, "select * from t -> (-1,old)")
		})
	}
	// The data of the loads that were rolled back is eventually deleted.
	wait.Until(t, "only the old row is stored", func() bool { return rowsUnder(t, s, id) == 2 })

	// Other sessions see no rows before the commit, and all rows after it.
	sqltest.Rows(t, c, "begin; create table u(k int primary key, v text)")
	if got := copyIn(t, c, "u", lines(0, rows)); got != "COPY 5000" {
		t.Fatal(got)
	}
	if got := sqltest.Run(t, other, "select count(*) from u"); got != "42P01" {
		t.Error(got)
	}
	sqltest.Script(t, c, "commit -> COMMIT")
	sqltest.Script(t, other, `
		select count(*), sum(k), count(v) from u -> `+sum+`
		insert into u values (0, '') -> 23505
		insert into u values (-5, '') -> INSERT 0 1`)

	// Rolling back to a savepoint before the load undoes it. Rolling back to a later one does not.
	sqltest.Rows(t, c, "begin; truncate u; savepoint a")
	if got := copyIn(t, c, "u", lines(0, rows)); got != "COPY 5000" {
		t.Fatal(got)
	}
	sqltest.Script(t, c, `
		rollback to a -> ROLLBACK
		select count(*) from u -> (0)`)
	if got := copyIn(t, c, "u", lines(10, 20+rows)); got != "COPY 5010" {
		t.Fatal(got)
	}
	if got := copyIn(t, c, "u", lines(0, 10)); got != "COPY 10" {
		t.Fatal(got)
	}
	sqltest.Script(t, c, `
		savepoint b -> SAVEPOINT
		delete from u where k >= 5000 -> DELETE 20
		commit -> COMMIT`)
	sqltest.Script(t, other, "select count(*), sum(k), count(v) from u -> "+sum)

	// Duplicate keys are detected wherever they occur in the input.
	for _, data := range []string{
		lines(0, rows) + lines(7, 8), lines(7, 8) + lines(0, rows), lines(0, 60_000) + lines(7, 8),
	} {
		sqltest.Rows(t, c, "begin; truncate u")
		if got := copyIn(
			t, c, "u", data,
		); got != `23505 duplicate key value violates unique constraint "u_pkey" Key (k)=(7) already exists.` {
			t.Error(got)
		}
		sqltest.Script(t, c, "rollback -> ROLLBACK")
	}
	sqltest.Script(t, other, "select count(*), sum(k), count(v) from u -> "+sum)
}

// TestLoadsOfTablesInUse checks that an autocommit bulk load into a table that other sessions use has the same result
// as transactional writes would.
func TestLoadsOfTablesInUse(t *testing.T) {
	s := sqlscript.StartNode(t)
	c, other := s.Connect(t, ""), s.Connect(t, "")
	const rows = 5000
	sqltest.Rows(t, c,
		"create table t(k int primary key, v text); create index on t(v); insert into t values (-1, 'old')")
	if got := copyIn(t, c, "t", lines(0, rows)); got != "COPY 5000" {
		t.Fatal(got)
	}
	sum := fmt.Sprintf("(%d,%d,%d)", rows+1, rows*(rows-1)/2-1, rows+1)
	sqltest.Script(t, other, `
		select count(*), sum(k), count(v) from t -> `+sum+`
		select k from t where v = 'old' -> (-1)
		select count(*) from t where v like '3 %' -> (714)`)
	sqltest.Rows(t, c, "truncate t; insert into t values (17, 'old')")
	if got := copyIn(
		t, c, "t", lines(0, rows),
	); got != `23505 duplicate key value violates unique constraint "t_pkey" Key (k)=(17) already exists.` {
		t.Error(got)
	}
	sqltest.Script(t, other, "select * from t -> (17,old)")

	// The load does not wait for an idle transaction that has read the table.
	sqltest.Rows(t, c, "truncate t; insert into t values (-1, 'old')")
	sqltest.Rows(t, other, "begin; select * from t")
	if got := copyIn(t, c, "t", lines(0, rows)); got != "COPY 5000" {
		t.Fatal(got)
	}
	sqltest.Script(t, other, `
		select count(*) from t -> (1)
		commit -> COMMIT
		select count(*), sum(k), count(v) from t -> `+sum)

	// No row of a concurrent writer is lost.
	sqltest.Rows(t, c, "truncate t")
	stop := make(chan struct{})
	written := 0
	var writer sync.WaitGroup
	writer.Go(func() {
		for written < 400 {
			select {
			case <-stop:
				return
			default:
			}
			if got, err := other.Exec(
				context.Background(), fmt.Sprintf("insert into t values (%d, 'beside')", -2-written),
			); err != nil {
				t.Error(got, err)
				return
			}
			written++
		}
	})
	got := copyIn(t, c, "t", lines(0, 10*rows))
	close(stop)
	writer.Wait()
	if got != "COPY 50000" {
		t.Fatal(got)
	}
	sqltest.Script(t, c,
		fmt.Sprintf("select count(*), count(v), (select count(*) from t where v = 'beside') from t -> (%d,%[1]d,%d)",
			10*rows+written, written))
}

// endingWith is a reader of COPY data that calls wait before it reports the end of the data.
type endingWith struct {
	io.Reader
	wait func()
}

func (r *endingWith) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	if n == 0 && err == io.EOF {
		r.wait()
	}
	return n, err
}

// TestConcurrentLoads checks that concurrent COPY statements into one table do not deadlock.
func TestConcurrentLoads(t *testing.T) {
	s := sqlscript.StartNode(t)
	c := s.Connect(t, "")
	const rows = 5000
	sqltest.Rows(t, c, "create table t(k int primary key, v text)")
	var sent, done sync.WaitGroup
	results := make([]string, 3)
	sent.Add(len(results))
	for i := range results {
		other := s.Connect(t, "")
		done.Go(func() {
			data := &endingWith{strings.NewReader(lines(i*rows, (i+1)*rows)), func() { sent.Done(); sent.Wait() }}
			tag, err := other.PgConn().CopyFrom(context.Background(), data, "copy t from stdin")
			results[i] = fmt.Sprint(tag, " ", err)
		})
	}
	done.Wait()
	for _, got := range results {
		if got != "COPY 5000 <nil>" {
			t.Error(got)
		}
	}
	sqltest.Script(t, c, fmt.Sprintf("select count(*) from t -> (%d)", 3*rows))
}

// TestLoadsAtWeakLevels checks that neither loaded rows nor concurrently written rows are lost at isolation levels
// below SERIALIZABLE.
func TestLoadsAtWeakLevels(t *testing.T) {
	s := sqlscript.StartNode(t)
	c, other := s.Connect(t, ""), s.Connect(t, "")
	const rows = 5000
	sqltest.Rows(t, c, "create table t(k int primary key, v text); create table u(k int)")
	for _, level := range []string{"read committed", "repeatable read"} {
		sqltest.Rows(t, c, "truncate t; insert into t values (-1, ''); set default_transaction_isolation = '"+level+"'")
		sqltest.Rows(t, other, "begin; select * from t")
		if got := copyIn(t, c, "t", lines(0, rows)); got != "COPY 5000" {
			t.Fatal(got)
		}
		sqltest.Script(t, c, "select count(*) from t -> (5001)")
		sqltest.Rows(t, other, "commit")

		// A transaction with a snapshot from before the load must not write to the table's old storage.
		sqltest.Rows(t, c, "truncate t; set default_transaction_isolation = 'serializable'")
		sqltest.Rows(t, other, "begin isolation level "+level+"; select * from u")
		if got := copyIn(t, c, "t", lines(0, rows)); got != "COPY 5000" {
			t.Fatal(got)
		}
		got, want := sqltest.Run(t, other, "insert into t values (-2, '')")+sqltest.Run(t, other, "commit"), "5001"
		if strings.Contains(got, "40001") {
			want = "5000"
		}
		if n := sqltest.Rows(t, c, "select count(*) from t"); n != want {
			t.Errorf("%s: %s rows after %s", level, n, got)
		}
	}
}

// TestIndexBuildWithConcurrentWriters checks that an index built during concurrent inserts, updates and deletes ends up
// with exactly one entry for each row.
func TestIndexBuildWithConcurrentWriters(t *testing.T) {
	s := sqlscript.StartNode(t)
	c := s.Connect(t, "")
	const rows = 10_000
	sqltest.Rows(t, c, "create table t(k int primary key, v int, w text)")
	sqltest.Script(t, c,
		fmt.Sprintf("insert into t select i, i * 7919 %% 10007, 'x' from generate_series(1, %d) i -> INSERT 0 %d",
			rows, rows))
	var id uint32
	if _, err := fmt.Sscan(sqltest.Rows(t, c, "select 't'::regclass::oid"), &id); err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	var writers sync.WaitGroup
	for seed := range uint64(3) {
		w := s.Connect(t, "")
		random := rand.New(rand.NewPCG(tier.Seed(t), seed))
		writers.Go(func() {
			for {
				select {
				case <-done:
					return
				default:
				}
				k, v := random.IntN(rows)+1, random.IntN(10007)
				statement := fmt.Sprintf("update t set v = %d where k = %d", v, k)
				switch random.IntN(4) {
				case 0:
					statement = fmt.Sprintf("delete from t where k = %d", k)
				case 1:
					statement = fmt.Sprintf(
						"insert into t values (%d, %d, 'y') on conflict (k) do update set v = excluded.v", k, v)
				case 2:
					statement = fmt.Sprintf("begin; update t set v = v + 1 where k = %d; rollback", k)
				}
				if _, err := w.PgConn().Exec(context.Background(), statement).ReadAll(); err != nil {
					if e, ok := errors.AsType[*pgconn.PgError](err); !ok || e.Code != "40001" {
						t.Errorf("%s: %v", statement, err)
						return
					}
				}
			}
		})
	}
	for _, statement := range []string{
		"create index a on t(v)", "create index b on t(w, v) include (k)", "create unique index c on t(v, k)",
	} {
		if got := sqltest.Run(t, c, statement); got != "CREATE INDEX" {
			t.Errorf("%s: %s", statement, got)
		}
	}
	close(done)
	writers.Wait()
	var count int
	if _, err := fmt.Sscan(sqltest.Rows(t, c, "select count(*) from t"), &count); err != nil {
		t.Fatal(err)
	}
	if got := rowsUnder(t, s, id); got != 4*count {
		t.Errorf("%d pairs for %d rows with three indexes", got, count)
	}
	// A lookup in the index finds every row by its current value.
	sqltest.Script(t, c, fmt.Sprintf("select count(*) from t x join t y on y.v = x.v and y.k = x.k -> (%d)", count))
}
