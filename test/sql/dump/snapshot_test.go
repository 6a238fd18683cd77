//go:build integration

package dump

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/wait"
)

func TestThreeNodes(t *testing.T) {
	t.Parallel()
	nodes := cluster.StartCluster(t, 3).Nodes
	t.Run("exported snapshot", func(t *testing.T) { testExportedSnapshot(t, nodes) })
	t.Run("dumps under load", func(t *testing.T) { testDumpsUnderLoad(t, nodes) })
}

func execute(t *testing.T, conn *pgx.Conn, sql string) {
	t.Helper()
	if _, err := conn.Exec(t.Context(), sql); err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
}

func selectText(t *testing.T, conn *pgx.Conn, sql string) (value string) {
	t.Helper()
	if err := conn.QueryRow(t.Context(), sql, pgx.QueryExecModeSimpleProtocol).Scan(&value); err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
	return value
}

func sqlState(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	return ""
}

// requireFailure runs statements that open a transaction and must fail, and rolls it back.
func requireFailure(t *testing.T, conn *pgx.Conn, code, sql string) {
	t.Helper()
	if _, err := conn.Exec(t.Context(), sql); sqlState(err) != code {
		t.Errorf("%s: got %v, want SQLSTATE %s", sql, err, code)
	}
	execute(t, conn, "ROLLBACK")
}

func testExportedSnapshot(t *testing.T, nodes []*cluster.Node) {
	exporter, writer := nodes[0].Connect(t), nodes[1].Connect(t)
	execute(t, writer, "CREATE TABLE notes (id int PRIMARY KEY, note text); INSERT INTO notes VALUES (1, 'old')")
	execute(t, writer, "CREATE TABLE emptied AS SELECT 'old' AS note")
	execute(t, exporter, "BEGIN ISOLATION LEVEL REPEATABLE READ")
	id := selectText(t, exporter, "SELECT pg_export_snapshot()")
	execute(t, writer, "UPDATE notes SET note = 'new'; TRUNCATE emptied; CREATE TABLE later ()")

	const state = `SELECT concat_ws(' ', (SELECT string_agg(note, ',' ORDER BY id) FROM notes), (TABLE emptied),
		(SELECT count(*) FROM pg_class WHERE relname = 'later'))`
	set := "SET TRANSACTION SNAPSHOT '" + id + "';"
	begin := "BEGIN ISOLATION LEVEL REPEATABLE READ;" + set
	if got := selectText(t, exporter, state); got != "old old 0" {
		t.Errorf("the exporter sees %q", got)
	}
	for i, node := range nodes {
		importer := node.Connect(t)
		execute(t, importer, begin)
		execute(t, importer, fmt.Sprintf("INSERT INTO notes VALUES (%d, 'own')", i+2))
		if got := selectText(t, importer, state); got != "old,own old 0" {
			t.Errorf("an importer on node %d sees %q", i+1, got)
		}
		execute(t, importer, "COMMIT")
	}

	execute(t, writer, begin)
	requireFailure(t, writer, "40001", "UPDATE notes SET note = 'lost update' WHERE id = 1")
	requireFailure(t, writer, "0A000", "BEGIN ISOLATION LEVEL READ COMMITTED;"+set)
	requireFailure(t, writer, "0A000", "BEGIN ISOLATION LEVEL SERIALIZABLE;"+set)
	requireFailure(t, writer, "25001", "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1;"+set)
	requireFailure(t, writer, "25001", "BEGIN; SAVEPOINT s; SELECT pg_export_snapshot()")
	requireFailure(t, writer, "22023", strings.Replace(begin, "-1'", "-2'", 1))
	requireFailure(t, writer, "22023", strings.Replace(begin, id, "7FF00001-00000000-1", 1))
	other, err := pgx.Connect(t.Context(), createDatabase(t, nodes[2].URL(), "other"))
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close(t.Context())
	requireFailure(t, other, "0A000", begin)
	execute(t, exporter, "COMMIT")
	requireFailure(t, writer, "22023", begin)
}

// In the bank, each transfer changes three tables. A dump that read them at different times would not add up.
const (
	accounts   = 100
	bankSchema = `
		CREATE TABLE payers (id int PRIMARY KEY, balance bigint NOT NULL);
		CREATE TABLE payees (LIKE payers INCLUDING ALL);
		CREATE TABLE transfers (serial bigserial UNIQUE, payer int REFERENCES payers, payee int, amount int);
		INSERT INTO payers SELECT g, 0 FROM generate_series(1, 100) g;
		INSERT INTO payees TABLE payers;
		ALTER TABLE payers SPLIT AT VALUES (30), (60);
		ALTER TABLE payees SPLIT AT VALUES (50);`
	transfer = `
		UPDATE payers SET balance = balance - %[3]d WHERE id = %[1]d;
		UPDATE payees SET balance = balance + %[3]d WHERE id = %[2]d;
		INSERT INTO transfers (payer, payee, amount) VALUES (%[1]d, %[2]d, %[3]d);`
	bankIsConsistent = `
		SELECT sum(amount) = -(SELECT sum(balance) FROM payers) AND sum(amount) = (SELECT sum(balance) FROM payees)
			AND max(serial) < nextval('transfers_serial_seq') AND count(*) >= %d
		FROM transfers`
)

// transferUntilDone runs transfers until ctx ends, and counts those that commit.
func transferUntilDone(ctx context.Context, t *testing.T, database string, committed *atomic.Int64) {
	conn, err := pgx.Connect(ctx, database)
	for err == nil || sqlState(err) == "40001" || sqlState(err) == "40P01" {
		sql := fmt.Sprintf(transfer, 1+rand.IntN(accounts), 1+rand.IntN(accounts), 1+rand.IntN(1000))
		if _, err = conn.Exec(ctx, sql); err == nil {
			committed.Add(1)
		}
	}
	if conn != nil {
		conn.Close(context.Background())
	}
	if ctx.Err() == nil {
		t.Errorf("a transfer failed: %v", err)
	}
}

func testDumpsUnderLoad(t *testing.T, nodes []*cluster.Node) {
	psql(t, createDatabase(t, nodes[0].URL(), "bank"), bankSchema)
	ctx, stop := context.WithCancel(t.Context())
	var writers sync.WaitGroup
	var committed atomic.Int64
	defer writers.Wait()
	defer stop()
	for _, node := range nodes {
		bank := inDatabase(t, node.URL(), "bank")
		writers.Go(func() { transferUntilDone(ctx, t, bank, &committed) })
	}
	options := [][]string{
		{"--format=plain"},
		{"--format=custom", "--serializable-deferrable"},
		{"--format=directory", "--jobs=3"},
	}
	dir := t.TempDir()
	acknowledged := make([]int64, len(options))
	for i, o := range options {
		before := committed.Load()
		wait.Until(t, "more transfers", func() bool { return committed.Load() >= before+5 || t.Failed() })
		acknowledged[i] = committed.Load()
		file := filepath.Join(dir, fmt.Sprint(i))
		run(t, "", "pg_dump", append(o, "--no-sync", "--file", file, inDatabase(t, nodes[i].URL(), "bank"))...)
	}
	stop()
	for i, o := range options {
		restored := createDatabase(t, nodes[(i+1)%len(nodes)].URL(), fmt.Sprint("restored_", i))
		if file := filepath.Join(dir, fmt.Sprint(i)); o[0] == "--format=plain" {
			psql(t, restored, `\i `+file)
		} else {
			run(t, "", "pg_restore", "--jobs=3", "--dbname", restored, file)
		}
		if got := psql(t, restored, fmt.Sprintf(bankIsConsistent, acknowledged[i])); got != "t" {
			t.Errorf("the dump with %v is inconsistent, or lacks some of %d acknowledged transfers", o, acknowledged[i])
		}
	}
}
