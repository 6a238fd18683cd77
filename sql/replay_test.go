package sql_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

const replaySchema = `DROP TABLE IF EXISTS customer, orders;
	CREATE TABLE customer (id int PRIMARY KEY, name text, balance int);
	INSERT INTO customer VALUES (1, 'Ada', 0), (2, 'Bo', 0);
	CREATE TABLE orders (id serial PRIMARY KEY, note text)`

// Each of these changes a row that the transaction has read, and reads where it writes, so that it can commit neither
// before nor after the other session. Only the second one changes the customer's name.
const (
	payment  = "other: UPDATE customer SET balance = balance + 5 + 0 * (SELECT count(*) FROM orders) WHERE id = 1"
	renaming = "other: UPDATE customer SET name = 'Eve' || (SELECT count(*) FROM orders) WHERE id = 1"
)

// replayScripts run after "BEGIN" and a query of the first customer's name. A line may end with its expected rows in
// parentheses, its command tag or its SQLSTATE.
var replayScripts = map[string]string{
	"an unchanged result commits": `
		INSERT INTO orders (note) SELECT balance FROM customer WHERE id = 1
		` + payment + `
		COMMIT -> COMMIT
		SELECT * FROM orders -> (2,5)`,
	"a changed result fails": `
		INSERT INTO orders DEFAULT VALUES
		` + renaming + `
		COMMIT -> 40001
		SELECT count(*) FROM orders -> (0)`,
	"a changed row count fails": `
		UPDATE customer SET balance = 1 WHERE id = 2 AND (SELECT balance FROM customer WHERE id = 1) = 0 -> UPDATE 1
		INSERT INTO orders DEFAULT VALUES
		` + payment + `
		COMMIT -> 40001`,
	"a changed notice fails": `
		DO $$ BEGIN RAISE NOTICE '%', (SELECT balance FROM customer WHERE id = 1); END $$
		INSERT INTO orders DEFAULT VALUES
		` + payment + `
		COMMIT -> 40001`,
	"a result that has grown is not sent": `
		SELECT repeat('x', balance * 100000) FROM customer -> (;)
		INSERT INTO orders DEFAULT VALUES
		` + payment + `
		COMMIT -> 40001
		SELECT 1 -> (1)`,
	"an error in the replay is reported as the conflict": `
		INSERT INTO orders (note) SELECT 1 / (5 - balance) FROM customer WHERE id = 1
		` + payment + `
		COMMIT -> 40001`,
	"a statement in the middle continues": `
		SELECT name FROM customer WHERE id = 2 -> (Bo)
		` + payment + `
		UPDATE customer SET balance = balance + 1 WHERE id = 1 RETURNING balance -> (6)
		SELECT name FROM customer WHERE id = 1 -> (Ada)
		COMMIT -> COMMIT`,
	"savepoints and settings are restored": `
		INSERT INTO orders (note) VALUES (current_setting('application_name'))
		SET LOCAL application_name = 'changed'
		SAVEPOINT a
		INSERT INTO orders (note) VALUES ('undone')
		ROLLBACK TO a
		INSERT INTO orders (note) VALUES (current_setting('application_name'))
		SAVEPOINT b
		INSERT INTO orders (note) VALUES ('undone later')
		` + payment + `
		UPDATE customer SET balance = 0 WHERE id = 1 -> UPDATE 1
		ROLLBACK TO b
		COMMIT -> COMMIT
		SELECT * FROM orders -> (5,;7,changed)`,
	"a failed replay cannot be rolled back to a savepoint": `
		SAVEPOINT a
		` + renaming + `
		UPDATE customer SET balance = 1 WHERE id = 1 -> 40001
		ROLLBACK TO a -> 40001
		COMMIT -> ROLLBACK`,
	"a custom setting is undefined again": `
		INSERT INTO orders (note) VALUES (coalesce(current_setting('app.author', true), 'system'))
		SET LOCAL app.author = 'Bo'
		` + payment + `
		COMMIT -> COMMIT
		SELECT note FROM orders -> (system)`,
	"currval is restored": `
		COMMIT
		SELECT nextval('orders_id_seq') -> (1)
		BEGIN
		INSERT INTO orders SELECT currval('orders_id_seq'), name FROM customer WHERE id = 1
		INSERT INTO orders (note) VALUES (lastval())
		` + payment + `
		COMMIT -> COMMIT
		SELECT * FROM orders -> (1,Ada;3,3)`,
}

// unreplayable lists statements after which a transaction must report a conflict.
var unreplayable = []string{
	"SELECT now()",
	"SELECT nextval('orders_id_seq')",
	"SELECT pg_advisory_lock(1)",
	"SELECT pg_advisory_xact_lock(2)",
	"SELECT pg_advisory_unlock_all()",
	"SELECT setval('orders_id_seq', 10)",
	"SELECT repeat('x', 100000)",
	"DECLARE c CURSOR FOR SELECT 1",
	"DO $$ DECLARE c refcursor = 'c'; BEGIN OPEN c FOR SELECT 1; END $$",
	"DO $$ BEGIN EXECUTE 'PREPARE q AS SELECT 1'; EXECUTE 'DEALLOCATE q'; END $$",
	"DECLARE c CURSOR WITH HOLD FOR SELECT 1\nCOMMIT\nBEGIN\nSELECT name FROM customer\n" +
		"DO $$ DECLARE c refcursor = 'c'; BEGIN CLOSE c; END $$",
	"SAVEPOINT a\nSELECT 1 / 0 -> 22012\nROLLBACK TO a",
	"COMMIT\nBEGIN ISOLATION LEVEL SERIALIZABLE\nSELECT name FROM customer",
}

// TestReplay checks that a transaction block survives a conflict if, and only if, a replay returns the same results.
func TestReplay(t *testing.T) {
	s := sqlscript.StartNode(t)
	run := func(name, script string) {
		for _, mode := range []pgx.QueryExecMode{
			pgx.QueryExecModeSimpleProtocol, pgx.QueryExecModeExec, pgx.QueryExecModeCacheStatement,
		} {
			t.Run(fmt.Sprint(name, "/", mode), func(t *testing.T) {
				conn, other := s.Connect(t, ""), s.Connect(t, "")
				sqltest.Rows(t, conn, replaySchema)
				for line := range strings.Lines("BEGIN\nSELECT name FROM customer WHERE id = 1 -> (Ada)\n" + script) {
					statement, want, _ := strings.Cut(strings.TrimSpace(line), " -> ")
					on := conn
					if rest, ok := strings.CutPrefix(statement, "other: "); ok {
						on, statement = other, rest
					}
					if statement != "" {
						checkOutcome(t, on, mode, statement, want)
					}
				}
			})
		}
	}
	for name, script := range replayScripts {
		run(name, script)
	}
	for _, statement := range unreplayable {
		run(statement, statement+"\nINSERT INTO orders DEFAULT VALUES\n"+payment+"\nCOMMIT -> 40001")
	}
}

// checkOutcome runs a statement and compares its outcome with want. If want is empty, the statement must succeed.
func checkOutcome(t *testing.T, conn *pgx.Conn, mode pgx.QueryExecMode, statement, want string) {
	t.Helper()
	// An error is also returned by rows.Err.
	rows, _ := conn.Query(t.Context(), statement, mode, pgx.QueryResultFormats{pgx.TextFormatCode})
	var all []string
	for rows.Next() {
		var values []string
		for _, v := range rows.RawValues() {
			values = append(values, string(v))
		}
		all = append(all, strings.Join(values, ","))
	}
	got := rows.CommandTag().String()
	if e, ok := errors.AsType[*pgconn.PgError](rows.Err()); ok {
		got = e.Code
	} else if strings.HasPrefix(want, "(") {
		got = "(" + strings.Join(all, ";") + ")"
	}
	if got != want && (want != "" || rows.Err() != nil) {
		t.Fatalf("%s: %.100s instead of %q (%v)", statement, got, want, rows.Err())
	}
}

// TestReplayOfBatchInBlock checks that the results of a batch may change as long as they have not been sent.
func TestReplayOfBatchInBlock(t *testing.T) {
	s := sqlscript.StartNode(t)
	conn, other := s.Connect(t, ""), s.Connect(t, "")
	sqltest.Rows(t, conn, replaySchema)
	sqltest.Script(t, conn, "BEGIN -> BEGIN\nSELECT name FROM customer WHERE id = 1 -> (Ada)")
	sqltest.Rows(t, other, strings.TrimPrefix(payment, "other: "))
	var batch pgx.Batch
	var before, after int
	batch.Queue("SELECT balance FROM customer WHERE id = $1", 1).
		QueryRow(func(row pgx.Row) error { return row.Scan(&before) })
	batch.Queue("UPDATE customer SET balance = balance + $1 WHERE id = 1 RETURNING balance", 1).
		QueryRow(func(row pgx.Row) error { return row.Scan(&after) })
	if err := conn.SendBatch(t.Context(), &batch).Close(); err != nil || before != 5 || after != 6 {
		t.Fatalf("the balance was %d and is %d: %v", before, after, err)
	}
	// A second replay must compare with the results that the client has received, and not with the first ones.
	sqltest.Script(t, conn, "SELECT name FROM customer WHERE id = 2 -> (Bo)")
	sqltest.Rows(t, other, "UPDATE customer SET balance = 1 WHERE id = 2")
	sqltest.Script(t, conn, `
		UPDATE customer SET balance = balance + 1 WHERE id = 2 -> UPDATE 1
		COMMIT -> COMMIT
		SELECT balance FROM customer -> (6;2)`)
}
