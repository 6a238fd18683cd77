package sql_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestRefusedInsteadOfWrong checks that statements fail with 0A000 where Cairn cannot give PostgreSQL's result.
func TestRefusedInsteadOfWrong(t *testing.T) {
	sqltest.Script(t, sqlscript.StartNode(t).Connect(t, ""), `
		CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t VALUES (1), (2) -> INSERT 0 2
		BEGIN; DECLARE c CURSOR FOR TABLE t; MOVE c; UPDATE t SET k = 10 WHERE CURRENT OF c -> UPDATE 1
		DELETE FROM t WHERE CURRENT OF c -> 0A000
		ROLLBACK; BEGIN; DECLARE c CURSOR FOR TABLE t; MOVE c; DELETE FROM t WHERE k = 1 -> DELETE 1
		DELETE FROM t WHERE CURRENT OF c -> DELETE 0
		INSERT INTO t VALUES (1); DELETE FROM t WHERE CURRENT OF c -> 0A000
		ROLLBACK -> ROLLBACK
		CREATE EXTENSION hstore; CREATE TABLE h (k hstore[]) PARTITION BY HASH (k) -> 0A000
		CREATE DOMAIN numbers AS int[]; SELECT ARRAY['{1}'::numbers] -> 0A000
		CREATE DOMAIN more AS int[]; SELECT ARRAY(SELECT '{1}'::more) -> 0A000
		CREATE TYPE mood AS ENUM ('1'); CREATE CAST (mood AS json) WITH INOUT -> CREATE CAST
		SELECT to_json(ROW(ARRAY['1'::mood])) -> 0A000
		CREATE TYPE holder AS (j json); SELECT r::holder FROM (SELECT ROW('1'::mood) r) s -> 0A000
		SELECT xml_is_well_formed('<!DOCTYPE a SYSTEM "a.dtd"><a>&nbsp;</a>') -> 0A000
		SELECT xpath('//namespace::*', '<a/>') -> 0A000
		CREATE VIEW v AS SELECT k::information_schema.cardinal_number FROM t -> 0A000
		SELECT JSON_VALUE('1', '$' RETURNING float8 DEFAULT random() ON EMPTY) -> 0A000
		SELECT count(*) FROM JSON_TABLE('[{}]', '$[*]' COLUMNS (a int ERROR ON EMPTY)) -> 22035
		SELECT * FROM GRAPH_TABLE (U&"\0067" MATCH (a) COLUMNS (1 AS n)) -> 0A000
		CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END' -> CREATE FUNCTION
		CREATE TYPE pair AS (a int, b int) -> CREATE TYPE
		CREATE TABLE d (x pair) -> CREATE TABLE
		CREATE CONSTRAINT TRIGGER g AFTER INSERT ON d DEFERRABLE FOR EACH ROW EXECUTE FUNCTION skip() -> CREATE TRIGGER
		SET CONSTRAINTS ALL DEFERRED; INSERT INTO d VALUES ('(1,2)'); ALTER TYPE pair DROP ATTRIBUTE a -> 0A000`)
}

// TestOnlineBuildWithMislabeledFunction builds an index online whose function gives each session another result. No
// entry may be left behind for the rows that the sessions change meanwhile.
func TestOnlineBuildWithMislabeledFunction(t *testing.T) {
	n := sqlscript.StartNode(t)
	c := n.Connect(t, "")
	sqltest.Script(t, c, `
		CREATE TABLE t (k int PRIMARY KEY, v int) -> CREATE TABLE
		INSERT INTO t SELECT i, i FROM generate_series(0, 1499) i -> INSERT 0 1500
		CREATE FUNCTION f(v int) RETURNS int IMMUTABLE RETURN v + pg_backend_pid() % 1000 -> CREATE FUNCTION`)
	var writers sync.WaitGroup
	var built atomic.Bool
	for w, level := range []string{"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"} {
		writer := n.Connect(t, "")
		writers.Go(func() {
			for i := 0; !built.Load(); i++ {
				k := i*7%500*3 + w
				change := []string{"UPDATE t SET v = v + 1", "DELETE FROM t", "UPDATE t SET k = k + 1500"}[i%3]
				_, err := writer.Exec(t.Context(),
					fmt.Sprintf("SET TRANSACTION ISOLATION LEVEL %s; %s WHERE k = %d", level, change, k))
				if e, ok := err.(*pgconn.PgError); err != nil &&
					(!ok || (e.Code != pgerror.SerializationFailure && e.Code != pgerror.DeadlockDetected)) {
					t.Error(err)
					return
				}
			}
		})
	}
	stop := func() {
		built.Store(true)
		writers.Wait()
	}
	defer stop()
	sqltest.Script(t, c, `
		CREATE INDEX CONCURRENTLY ON t (f(v)) -> CREATE INDEX
		CREATE INDEX CONCURRENTLY ON t (v) WHERE f(v) % 2 = 0 -> CREATE INDEX`)
	stop()
	sqltest.Script(t, c, `
		SELECT count(*) FROM cairn.check() -> (0)
		DELETE FROM t; SELECT count(*) FROM cairn.check() -> (0)`)
}
