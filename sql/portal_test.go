package sql_test

import (
	"errors"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

func TestPlansFollowTheSchema(t *testing.T) {
	s := sqlscript.StartNode(t)
	a, b := s.Connect(t, ""), s.Connect(t, "")
	sqltest.Script(t, a, `
		create table t(k int primary key, v text) -> CREATE TABLE
		insert into t values (1, 'one') -> INSERT 0 1
		prepare p as select * from t where k = 1 -> PREPARE
		prepare q(int) as select v from t where k = $1 -> PREPARE
		execute p -> (1,one)
		execute q(1) -> (one)`)
	sqltest.Script(t, b, "alter table t add column w int default 5 -> ALTER TABLE")
	sqltest.Script(t, a, `
		execute p -> 0A000
		execute q(1) -> (one)
		select * from t -> (1,one,5)
		create schema other -> CREATE SCHEMA
		create table other.t(k int primary key, v text) -> CREATE TABLE
		set search_path = other, public -> SET
		execute q(1) -> ()
		reset search_path -> RESET
		execute q(1) -> (one)
		begin -> BEGIN
		alter table t drop column v -> ALTER TABLE
		execute q(1) -> 42703
		rollback -> ROLLBACK
		execute q(1) -> (one)`)
	sqltest.Script(t, b, "drop table t -> DROP TABLE")
	sqltest.Script(t, a, "execute q(1) -> 42P01")
}

func TestCursors(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Script(t, c, `
		declare c cursor for select 1 -> 25P01
		begin -> BEGIN
		declare c scroll cursor for select g from generate_series(1, 10) g -> DECLARE CURSOR
		declare c cursor for select 1 -> 42P03
		rollback -> ROLLBACK
		begin -> BEGIN
		declare c scroll cursor for select g from generate_series(1, 10) g -> DECLARE CURSOR
		fetch 3 from c -> (1;2;3)
		fetch backward 2 from c -> (2;1)
		fetch prior from c -> ()
		fetch next from c -> (1)
		fetch absolute -2 from c -> (9)
		fetch relative -3 from c -> (6)
		fetch last from c -> (10)
		move backward all from c -> MOVE 9
		fetch 0 from c -> ()
		fetch all from c -> (1;2;3;4;5;6;7;8;9;10)
		fetch from c -> FETCH 0
		declare d no scroll cursor for select g from generate_series(1, 3) g -> DECLARE CURSOR
		fetch all from d -> (1;2;3)
		savepoint s -> SAVEPOINT
		fetch prior from d -> 55000
		rollback to s -> ROLLBACK
		declare h cursor with hold for select g from generate_series(1, 3000) g -> DECLARE CURSOR
		fetch 1 from h -> (1)
		commit -> COMMIT
		fetch 2 from h -> (2;3)
		fetch c -> 34000
		move 2990 from h -> MOVE 2990
		fetch all from h -> (2994;2995;2996;2997;2998;2999;3000)
		close all -> CLOSE CURSOR ALL`)
}

func TestBindChecksItsParameters(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	pg := c.PgConn()
	for _, q := range []struct {
		values [][]byte
		want   string
	}{
		{[][]byte{[]byte("1")}, ""},
		{[][]byte{[]byte("x")}, "22P02 unnamed portal parameter $1"},
		{[][]byte{nil}, ""},
		{nil, "08P01 "},
		{[][]byte{[]byte("1"), []byte("2")}, "08P01 "},
	} {
		r := pg.ExecParams(t.Context(), "select $1::int", q.values, nil, nil, nil).Read()
		got := ""
		if e, ok := errors.AsType[*pgconn.PgError](r.Err); ok {
			got = e.Code + " " + e.Where
		}
		if got != q.want {
			t.Errorf("%q: %s instead of %s", q.values, got, q.want)
		}
	}
	if _, err := pg.Prepare(t.Context(), "s", "select 1; select 2", nil); err == nil {
		t.Error("two statements were prepared as one")
	}
}
