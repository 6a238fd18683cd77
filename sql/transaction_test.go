package sql_test

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

func TestTransactions(t *testing.T) {
	s := sqlscript.StartNode(t)
	c := s.Connect(t, "")
	sqltest.Rows(t, c, "create table t(k int primary key, v int)")
	t.Run("several statements are one implicit transaction", func(t *testing.T) {
		sqltest.Script(t, c, `
			insert into t values (1, 1); select 1/0 -> 22012
			select count(*) from t -> (0)
			insert into t values (1, 1); insert into t values (2, 2) -> INSERT 0 1
			select count(*) from t -> (2)
			insert into t values (3, 3); begin; insert into t values (4, 4) -> INSERT 0 1
			rollback -> ROLLBACK
			select count(*) from t -> (2)
			insert into t values (3, 3); commit; select 1/0 -> 22012
			select count(*) from t -> (3)`)
	})
	t.Run("a failed block accepts only COMMIT and ROLLBACK", func(t *testing.T) {
		sqltest.Script(t, c, `
			begin -> BEGIN
			insert into t values (10, 1) -> INSERT 0 1
			insert into t values (10, 1) -> 23505
			select 1 -> 25P02
			set timezone = 'UTC' -> 25P02
			commit -> ROLLBACK
			select count(*) from t where k = 10 -> (0)
			commit -> COMMIT`)
	})
	t.Run("savepoints nest, and names shadow", func(t *testing.T) {
		sqltest.Script(t, c, `
			savepoint a -> 25P01
			begin -> BEGIN
			insert into t values (20, 1) -> INSERT 0 1
			savepoint a -> SAVEPOINT
			insert into t values (21, 1) -> INSERT 0 1
			savepoint a -> SAVEPOINT
			insert into t values (22, 1) -> INSERT 0 1
			select 1/0 -> 22012
			rollback to a -> ROLLBACK
			select string_agg(k::text, ' ' order by k) from t where k >= 20 -> (20 21)
			release a -> RELEASE
			rollback to a -> ROLLBACK
			select string_agg(k::text, ' ' order by k) from t where k >= 20 -> (20)
			release b -> 3B001
			rollback to a -> ROLLBACK
			commit -> COMMIT
			select string_agg(k::text, ' ' order by k) from t where k >= 20 -> (20)`)
	})
	t.Run("READ ONLY is kept", func(t *testing.T) {
		sqltest.Script(t, c, `
			begin read only -> BEGIN
			select count(*) > 0 from t -> (t)
			savepoint a -> SAVEPOINT
			insert into t values (30, 1) -> 25006
			rollback to a -> ROLLBACK
			create table other(k int) -> 25006
			rollback -> ROLLBACK
			set default_transaction_read_only = on -> SET
			delete from t -> 25006
			begin read write -> BEGIN
			delete from t where k = 20 -> DELETE 1
			commit -> COMMIT
			reset default_transaction_read_only -> RESET`)
	})
	t.Run("levels are shown as they were asked for", func(t *testing.T) {
		sqltest.Script(t, c, `
			show transaction_isolation -> (serializable)
			begin isolation level read committed -> BEGIN
			show transaction_isolation -> (read committed)
			select 1 -> (1)
			set transaction isolation level serializable -> 25001
			rollback -> ROLLBACK
			set session characteristics as transaction isolation level repeatable read -> SET
			show default_transaction_isolation -> (repeatable read)
			reset default_transaction_isolation -> RESET
			begin -> BEGIN
			commit and chain -> COMMIT
			rollback and chain -> ROLLBACK
			rollback -> ROLLBACK
			commit and chain -> 25P01`)
	})
	t.Run("settings follow the transaction", func(t *testing.T) {
		sqltest.Script(t, c, `
			set application_name = 'one' -> SET
			begin -> BEGIN
			set application_name = 'two' -> SET
			set local application_name = 'three' -> SET
			show application_name -> (three)
			savepoint a -> SAVEPOINT
			set application_name = 'four' -> SET
			rollback to a -> ROLLBACK
			show application_name -> (three)
			commit -> COMMIT
			show application_name -> (two)
			begin -> BEGIN
			set application_name = 'five' -> SET
			rollback -> ROLLBACK
			show application_name -> (two)`)
	})
}

func TestConflicts(t *testing.T) {
	s := sqlscript.StartNode(t)
	a, b := s.Connect(t, ""), s.Connect(t, "")
	sqltest.Rows(t, a, "create table t(k int primary key, v int)")
	sqltest.Rows(t, a, "insert into t values (1, 0), (2, 0)")
	t.Run("autocommit statements are retried", func(t *testing.T) {
		const clients, each = 6, 25
		var wait sync.WaitGroup
		for range clients {
			c := s.Connect(t, "")
			wait.Go(func() {
				for range each {
					if _, err := c.Exec(
						context.Background(), "update t set v = v + (select 1 from t where k = $1) where k = 1", 2,
					); err != nil {
						t.Error(err)
					}
				}
			})
		}
		wait.Wait()
		if got := sqltest.Rows(t, a, "select v from t where k = 1"); got != fmt.Sprint(clients*each) {
			t.Error(got)
		}
	})
	t.Run("write skew is a serialization failure", func(t *testing.T) {
		sqltest.Script(t, a, "begin -> BEGIN\nselect count(*) from t where v in (7, 8) -> (0)")
		sqltest.Script(t, b, `
			begin isolation level serializable -> BEGIN
			select count(*) from t where v in (7, 8) -> (0)
			update t set v = 7 where k = 2 -> UPDATE 1
			commit -> COMMIT`)
		sqltest.Script(t, a,
			"update t set v = 8 where k = 1 -> UPDATE 1\ncommit -> 40001\nselect v from t where k = 2 -> (7)")
	})
	t.Run("lock waits obey timeouts and NOWAIT", func(t *testing.T) {
		sqltest.Script(t, a, "begin -> BEGIN\nselect v from t where k = 1 for update -> SELECT 1")
		sqltest.Script(t, b, `
			select v from t where k = 1 for update nowait -> 55P03
			set local lock_timeout = 50; update t set v = 1 where k = 1 -> 55P03
			set local statement_timeout = 50; update t set v = 1 where k = 1 -> 57014`)
		sqltest.Script(t, a, "rollback -> ROLLBACK")
	})
}
