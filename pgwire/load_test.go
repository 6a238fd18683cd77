package pgwire

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// lines is COPY data for (k int, v text), with so many rows that they are loaded past
// the transaction.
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

// rowsUnder counts the pairs of a table, whatever its descriptor says of them.
func (s *stack) rowsUnder(t *testing.T, table uint32) (n int) {
	t.Helper()
	span := kvpb.Span{Key: keys.Table(table), EndKey: keys.PrefixEnd(keys.Table(table))}
	err := s.db.Run(t.Context(), txn.Options{ReadOnly: true}, func(ctx context.Context, x *txn.Txn) error {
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

// TestLoads: a COPY into a table that the transaction made or emptied is seen by the
// transaction alone until it commits, and never if it doesn't.
func TestLoads(t *testing.T) {
	s := newStack(t, nil)
	c, other := s.connect(t, ""), s.connect(t, "")
	const rows = 5000
	sum := fmt.Sprintf("(%d,%d,%d)", rows, rows*(rows-1)/2, rows)
	script(t, c,
		`create table t(k int primary key, v text); create index on t(v); insert into t values (-1, 'old') -> INSERT 0 1`)
	id := uint32(tableOf(t, s, c, "t").ID)
	for _, level := range []string{"serializable", "read committed", "repeatable read"} {
		t.Run(level, func(t *testing.T) {
			code(t, c, "begin isolation level "+level+"; select count(*) from pg_class; truncate t")
			if got := copyIn(t, c, "t", lines(0, rows)); got != "COPY 5000" {
				t.Fatal(got)
			}
			script(t, c, `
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
			code(t, c, "rollback")
			script(t, c, "select * from t -> (-1,old)")
		})
	}
	// What was given up is cleared.
	deadline := time.Now().Add(30 * time.Second)
	for s.rowsUnder(t, id) != 2 {
		if time.Now().After(deadline) {
			t.Fatalf("%d pairs are left", s.rowsUnder(t, id))
		}
		time.Sleep(10 * time.Millisecond)
	}

	// Others see nothing until the commit, and then all.
	code(t, c, "begin; create table u(k int primary key, v text)")
	if got := copyIn(t, c, "u", lines(0, rows)); got != "COPY 5000" {
		t.Fatal(got)
	}
	if got := code(t, other, "select count(*) from u"); got != "42P01" {
		t.Error(got)
	}
	script(t, c, "commit -> COMMIT")
	script(t, other, `
		select count(*), sum(k), count(v) from u -> `+sum+`
		insert into u values (0, '') -> 23505
		insert into u values (-5, '') -> INSERT 0 1`)

	// A savepoint before the load takes it back, one after it does not.
	code(t, c, "begin; truncate u; savepoint a")
	if got := copyIn(t, c, "u", lines(0, rows)); got != "COPY 5000" {
		t.Fatal(got)
	}
	script(t, c, `
		rollback to a -> ROLLBACK
		select count(*) from u -> (0)`)
	if got := copyIn(t, c, "u", lines(10, 20+rows)); got != "COPY 5010" {
		t.Fatal(got)
	}
	if got := copyIn(t, c, "u", lines(0, 10)); got != "COPY 10" {
		t.Fatal(got)
	}
	script(t, c, `
		savepoint b -> SAVEPOINT
		delete from u where k >= 5000 -> DELETE 20
		commit -> COMMIT`)
	script(t, other, "select count(*), sum(k), count(v) from u -> "+sum)

	// Keys that come twice are found wherever they lie.
	for _, data := range []string{
		lines(0, rows) + lines(7, 8), lines(7, 8) + lines(0, rows), lines(0, 60_000) + lines(7, 8),
	} {
		code(t, c, "begin; truncate u")
		if got := copyIn(
			t, c, "u", data,
		); got != `23505 duplicate key value violates unique constraint "u_pkey" Key (k)=(7) already exists.` {
			t.Error(got)
		}
		script(t, c, "rollback -> ROLLBACK")
	}
	script(t, other, "select count(*), sum(k), count(v) from u -> "+sum)
}

// TestLoadsOfTablesInUse: a COPY by itself into a table that others use gives what one
// through the transaction would.
func TestLoadsOfTablesInUse(t *testing.T) {
	s := newStack(t, nil)
	c, other := s.connect(t, ""), s.connect(t, "")
	const rows = 5000
	code(t, c, "create table t(k int primary key, v text); create index on t(v); insert into t values (-1, 'old')")
	if got := copyIn(t, c, "t", lines(0, rows)); got != "COPY 5000" {
		t.Fatal(got)
	}
	sum := fmt.Sprintf("(%d,%d,%d)", rows+1, rows*(rows-1)/2-1, rows+1)
	script(t, other, `
		select count(*), sum(k), count(v) from t -> `+sum+`
		select k from t where v = 'old' -> (-1)
		select count(*) from t where v like '3 %' -> (714)`)
	code(t, c, "truncate t; insert into t values (17, 'old')")
	if got := copyIn(
		t, c, "t", lines(0, rows),
	); got != `23505 duplicate key value violates unique constraint "t_pkey" Key (k)=(17) already exists.` {
		t.Error(got)
	}
	script(t, other, "select * from t -> (17,old)")

	// Somebody who has read the table and does not go on is not waited for.
	code(t, c, "truncate t; insert into t values (-1, 'old')")
	code(t, other, "begin; select * from t")
	if got := copyIn(t, c, "t", lines(0, rows)); got != "COPY 5000" {
		t.Fatal(got)
	}
	script(t, other, `
		select count(*) from t -> (1)
		commit -> COMMIT
		select count(*), sum(k), count(v) from t -> `+sum)

	// Writers beside it lose nothing.
	code(t, c, "truncate t")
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
	script(t, c,
		fmt.Sprintf("select count(*), count(v), (select count(*) from t where v = 'beside') from t -> (%d,%[1]d,%d)",
			10*rows+written, written))
}

// endingWith is a COPY's data that ends only once wait returns.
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

// TestLoadsBesideEachOther: COPYs into one table do not run into a deadlock.
func TestLoadsBesideEachOther(t *testing.T) {
	s := newStack(t, nil)
	c := s.connect(t, "")
	const rows = 5000
	code(t, c, "create table t(k int primary key, v text)")
	var sent, done sync.WaitGroup
	results := make([]string, 3)
	sent.Add(len(results))
	for i := range results {
		other := s.connect(t, "")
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
	script(t, c, fmt.Sprintf("select count(*) from t -> (%d)", 3*rows))
}

// TestLoadsAtWeakLevels: neither a load's rows nor those of others are lost below
// SERIALIZABLE.
func TestLoadsAtWeakLevels(t *testing.T) {
	s := newStack(t, nil)
	c, other := s.connect(t, ""), s.connect(t, "")
	const rows = 5000
	code(t, c, "create table t(k int primary key, v text); create table u(k int)")
	for _, level := range []string{"read committed", "repeatable read"} {
		code(t, c, "truncate t; insert into t values (-1, ''); set default_transaction_isolation = '"+level+"'")
		code(t, other, "begin; select * from t")
		if got := copyIn(t, c, "t", lines(0, rows)); got != "COPY 5000" {
			t.Fatal(got)
		}
		script(t, c, "select count(*) from t -> (5001)")
		code(t, other, "commit")

		// Who has an older snapshot must not write to what the table was.
		code(t, c, "truncate t; set default_transaction_isolation = 'serializable'")
		code(t, other, "begin isolation level "+level+"; select * from u")
		if got := copyIn(t, c, "t", lines(0, rows)); got != "COPY 5000" {
			t.Fatal(got)
		}
		got, want := code(t, other, "insert into t values (-2, '')")+code(t, other, "commit"), "5001"
		if strings.Contains(got, "40001") {
			want = "5000"
		}
		if n := all(t, c, "select count(*) from t"); n != want {
			t.Errorf("%s: %s rows after %s", level, n, got)
		}
	}
}

// TestIndexBuiltBesideWriters: an index that is built while rows come, go and change has
// an entry for each row that is there in the end, and no other.
func TestIndexBuiltBesideWriters(t *testing.T) {
	s := newStack(t, nil)
	c := s.connect(t, "")
	const rows = 10_000
	code(t, c, "create table t(k int primary key, v int, w text)")
	script(t, c,
		fmt.Sprintf("insert into t select i, i * 7919 %% 10007, 'x' from generate_series(1, %d) i -> INSERT 0 %d",
			rows, rows))
	var id uint32
	if _, err := fmt.Sscan(all(t, c, "select 't'::regclass::oid"), &id); err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	var writers sync.WaitGroup
	for seed := range uint64(3) {
		w := s.connect(t, "")
		random := rand.New(rand.NewPCG(1, seed))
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
		if got := code(t, c, statement); got != "CREATE INDEX" {
			t.Errorf("%s: %s", statement, got)
		}
	}
	close(done)
	writers.Wait()
	var count int
	if _, err := fmt.Sscan(all(t, c, "select count(*) from t"), &count); err != nil {
		t.Fatal(err)
	}
	if got := s.rowsUnder(t, id); got != 4*count {
		t.Errorf("%d pairs for %d rows with three indexes", got, count)
	}
	// Through the index each row is found by what it has in the table.
	script(t, c, fmt.Sprintf("select count(*) from t x join t y on y.v = x.v and y.k = x.k -> (%d)", count))
}
