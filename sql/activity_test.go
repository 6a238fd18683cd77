package sql_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/wait"
)

func TestCancel(t *testing.T) {
	s := sqlscript.StartNode(t)
	c := s.Connect(t, "")
	sqltest.Rows(t, c, "create table t(k int primary key)")
	sqltest.Rows(t, c, "insert into t values (1)")
	blocker := s.Connect(t, "")
	sqltest.Script(t, blocker, "begin -> BEGIN\nselect k from t for update -> SELECT 1")
	failed := make(chan error, 1)
	go func() {
		_, err := c.Exec(context.Background(), "select k from t where k = 1 for update")
		failed <- err
	}()
	// As in PostgreSQL, a cancel request that arrives before the statement is lost.
	watcher := s.Connect(t, "")
	wait.Until(t, "the statement runs", func() bool {
		return sqltest.Rows(t, watcher, "select count(*) from pg_stat_activity where state = 'active'") == "2"
	})
	if err := c.PgConn().CancelRequest(t.Context()); err != nil {
		t.Fatal(err)
	}
	err := wait.Receive(t, "the end of the statement", failed)
	if e, ok := errors.AsType[*pgconn.PgError](err); !ok || e.Code != "57014" {
		t.Fatal(err)
	}
	sqltest.Script(t, c, "select 1 -> (1)")
}

func TestTerminateBackend(t *testing.T) {
	s := sqlscript.StartNode(t)
	a, b := s.Connect(t, ""), s.Connect(t, "")
	sqltest.Script(t, a,
		fmt.Sprintf("select pg_terminate_backend(%d) -> (t)\nselect pg_terminate_backend(1) -> (f)", b.PgConn().PID()))
	_, err := b.Exec(t.Context(), "select 1")
	if e, ok := errors.AsType[*pgconn.PgError](err); (ok && e.Code != "57P01") || err == nil {
		t.Fatal(err)
	}
}

func TestDropDatabaseForce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startVirtualNode(t)
		c := s.Connect(t, "")
		sqltest.Rows(t, c, "create database used")
		user := s.Connect(t, "&dbname=used")
		sqltest.Script(t, c, `
		set statement_timeout = '100ms' -> SET
		drop database used -> 57014
		reset statement_timeout -> RESET
		drop database used with (force) -> DROP DATABASE`)
		if _, err := user.Exec(t.Context(), "select 1"); err == nil {
			t.Error("a session of the dropped database is still usable")
		}
		other := s.Connect(t, "").PgConn().PID()
		sqltest.Script(t, c, fmt.Sprintf(`
		select pg_terminate_backend(%d, 60000) -> (t)
		select count(*) from pg_stat_activity -> (1)`, other))
	})
}
