//go:build integration

package cluster

import (
	"errors"
	"slices"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/wait"
)

// A schema change does not wait for a suspended node. A statement that resumes there must not combine the versions of
// its tables from before and after the change.
func TestSuspendedStatementSeesOneSchema(t *testing.T) {
	c := StartCluster(t, 3, "--cache=64MiB")
	c.WaitReplicated(t)
	other, suspended := c.Nodes[0].Connect(t), c.Nodes[2].Connect(t)
	sqltest.Script(t, other, `CREATE TABLE authors (id int PRIMARY KEY, code int UNIQUE) -> CREATE TABLE
		CREATE TABLE books (id int PRIMARY KEY, editor int REFERENCES authors (code) ON UPDATE CASCADE) -> CREATE TABLE
		INSERT INTO authors SELECT g, g FROM generate_series(1, 3000) g -> INSERT 0 3000
		INSERT INTO books TABLE authors -> INSERT 0 3000`)
	ended := make(chan error, 1)
	go func() {
		_, err := suspended.PgConn().Exec(t.Context(), `BEGIN ISOLATION LEVEL READ COMMITTED;
			UPDATE authors SET code = -code WHERE id = 5 AND pg_sleep(3 + 0 * id) IS NOT NULL; COMMIT`).ReadAll()
		ended <- err
	}()
	wait.Until(t, "the update", func() bool {
		return len(ended) > 0 || sqltest.Run(t, other,
			"SELECT FROM pg_locks WHERE relation = 'authors'::regclass AND mode = 'RowExclusiveLock'") == "SELECT 1"
	})
	c.Nodes[2].Signal(t, syscall.SIGSTOP)
	wait.Until(t, "the new index", func() bool {
		return sqltest.Run(t, other, "REINDEX INDEX CONCURRENTLY authors_code_key") == "REINDEX"
	})
	c.Nodes[2].Signal(t, syscall.SIGCONT)
	err := wait.Receive(t, "the end of the update", ended)
	failed, isSQL := errors.AsType[*pgconn.PgError](err)
	if err != nil && !(isSQL && slices.Contains([]string{"40001", "40003", "57P03"}, failed.Code)) {
		t.Error(err)
	}
}

// A transaction that has only read loses its locks too, and must not go on with another schema.
func TestSuspendedReaderSeesOneSchema(t *testing.T) {
	c := StartCluster(t, 3, "--cache=64MiB")
	c.WaitReplicated(t)
	other, suspended := c.Nodes[0].Connect(t), c.Nodes[2].Connect(t)
	witness := c.Nodes[2].Connect(t)
	sqltest.Script(t, other, `CREATE TABLE pairs AS SELECT 1 AS a, 2 AS b -> SELECT 1`)
	sqltest.Script(t, suspended, `BEGIN -> BEGIN
		SELECT a FROM pairs -> SELECT 1`)
	c.Nodes[2].Signal(t, syscall.SIGSTOP)
	wait.Until(t, "the swap", func() bool {
		_, err := other.Exec(t.Context(), "ALTER TABLE pairs RENAME a TO x; ALTER TABLE pairs RENAME b TO a")
		return err == nil
	})
	c.Nodes[2].Signal(t, syscall.SIGCONT)
	wait.Until(t, "the new schema on the resumed node", func() bool {
		return sqltest.Run(t, witness, "SELECT x FROM pairs") == "SELECT 1"
	})
	var a int
	if err := suspended.QueryRow(t.Context(), "SELECT a FROM pairs").Scan(&a); err == nil && a != 1 {
		t.Errorf("the column has become %d", a)
	}
}
