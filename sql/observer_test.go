package sql_test

import (
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

func TestStatementStatistics(t *testing.T) {
	sqltest.Script(t, sqlscript.StartNode(t).Connect(t, ""), `
		table pg_stat_statements -> 42P01
		create extension pg_stat_statements schema pg_catalog -> 0A000
		create extension pg_stat_statements -> CREATE EXTENSION
		create view s as select * from pg_stat_statements -> CREATE VIEW
		create table t (k int primary key, v text) -> CREATE TABLE
		insert into t values (1, 'a') -> INSERT 0 1
		INSERT INTO t VALUES (-2, NULL); insert into t values (3, 'c') -> INSERT 0 1
		insert into t values (1, 'a') -> 23505
		select query, calls, rows from s where query ~* '^insert' -> (insert into t values ($1, $2),3,3)
		select errors, database, username from cairn.statements where query ~ '^insert' -> (1,postgres,postgres)
		prepare p as select k from t where k > $1 and v <> 'hidden' -> PREPARE
		execute p(0); execute p(2) -> (3)
		select calls, rows, right(query, 7) from s where query ~ '^(prepare|execute)' -> (2,3,v <> $2)
		select plan ~ 't_pkey', plan ~ 'hidden' from cairn.statements where query ~ '^prepare' -> (t,f)
		select k + 4711 from t t2 where k > (select 3.25::float8) limit 7 -> SELECT 0
		select plan ~ '4711|3\.25::|: 7', plan ~ ' t2 ', plan ~ 'cost=\d' from cairn.statements `+
		`where query ~ 't2 ' -> (f,t,t)
		create table copied as table t -> SELECT 3
		select rows from s where query ~ '^create table copied' -> (3)
		create table parts (k int) partition by list (k); table parts -> SELECT 0
		select plan ~ '^Append on parts' from cairn.statements where query = 'table parts' -> (t)

		create role u password 'hunter2' -> CREATE ROLE
		select query from s where query ~ '^create role' -> (create role u password '?')
		set role u; select 1 -> (1)
		select distinct query, queryid is null from pg_stat_statements order by 2 -> `+
		`(select $1,f;<insufficient privilege>,t)
		select count(plan) from cairn.statements where username <> 'u' -> (0)
		table cairn.contention -> 42501
		select pg_stat_statements_reset() -> 42501
		select cairn.reset_statements() -> 42501
		set pg_stat_statements.track = none -> 42501
		set log_statement = none -> 42501
		reset role; grant execute on function pg_stat_statements_reset to u; set role u -> SET
		select pg_stat_statements_reset('postgres'::regrole); reset role -> RESET
		select distinct userid::regrole from s -> (u)

		set pg_stat_statements.track = none; select pg_stat_statements_reset() -> SELECT 1
		select count(*) from s -> (0)
		select dealloc, stats_reset <= now() from pg_stat_statements_info -> (0,t)
		set pg_stat_statements.track = 'all' -> 0A000
		create schema other; alter extension pg_stat_statements set schema other -> ALTER EXTENSION
		table other.pg_stat_statements -> SELECT 0
		drop view other.pg_stat_statements cascade -> 2BP01
		drop extension pg_stat_statements cascade -> DROP EXTENSION

		reset all; set dialect = mysql -> SET
		select "x", 5 from t limit 1 -> (x,5)
		set dialect = default -> SET
		select calls from cairn.statements where query = 'select $1, $2 from t limit $3' -> (1)`)
}

func TestPortalCountsAsOneCall(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	f := c.PgConn().Frontend()
	f.Send(&pgproto3.Parse{Query: "select generate_series(1, 5)"})
	for _, fetches := range []int{4, 2} { // The first portal is read beyond its end, and the second is abandoned.
		f.Send(&pgproto3.Bind{})
		for range fetches {
			f.Send(&pgproto3.Execute{MaxRows: 2})
		}
	}
	f.Send(&pgproto3.Sync{})
	if err := f.Flush(); err != nil {
		t.Fatal(err)
	}
	for ready := false; !ready; {
		m, err := f.Receive()
		if err != nil {
			t.Fatal(err)
		}
		_, ready = m.(*pgproto3.ReadyForQuery)
	}
	sqltest.Script(t, c, "select calls, rows from cairn.statements where query ~ 'series' -> (2,9)")
}

func TestRetriedStatementsCountOnce(t *testing.T) {
	n := sqlscript.StartNode(t)
	c, other := n.Connect(t, ""), n.Connect(t, "")
	sqltest.Rows(t, other, "create table t (k int primary key, v int); insert into t values (1, 0); create sequence s")
	sqltest.Rows(t, other, "select pg_advisory_lock(1)")
	running := c.PgConn().Exec(t.Context(),
		"table t; select nextval('s'); select pg_advisory_xact_lock(1); update t set v = v + 1")
	for sqltest.Rows(t, other, "select is_called from s") != "t" {
	}
	sqltest.Rows(t, other, "update t set v = 5")
	sqltest.Rows(t, other, "select pg_advisory_unlock(1)")
	if _, err := running.ReadAll(); err != nil {
		t.Fatal(err)
	}
	sqltest.Script(t, c,
		"select calls, retries > 0 from cairn.statements where query ~ '^table|v = v' order by query -> (1,f;1,t)")
}
