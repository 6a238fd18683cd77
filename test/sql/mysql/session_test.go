//go:build integration

package mysql_test

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"
)

// stateOf returns the SQLSTATE of err, or "" if err is nil. An error that did not come from the server is reported as
// XX000.
func stateOf(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	} else if err != nil {
		return "XX000: " + err.Error()
	}
	return ""
}

// answer runs a query string and returns the rows of its last statement, the command tag if there are no rows, or the
// SQLSTATE if it fails.
func answer(t *testing.T, conn *pgconn.PgConn, text string) string {
	results, err := conn.Exec(t.Context(), text).ReadAll()
	if err != nil {
		return stateOf(err)
	}
	last := results[len(results)-1]
	if len(last.Rows) == 0 {
		return last.CommandTag.String()
	}
	o := outcome{columns: []string{}}
	for _, row := range last.Rows {
		o.rows = append(o.rows, normalizeRow(row, nil, true))
	}
	return o.String()
}

// expect runs a script that alternates query strings and their expected answers.
func expect(t *testing.T, conn *pgconn.PgConn, script ...string) {
	t.Helper()
	for step := range slices.Chunk(script, 2) {
		if got := answer(t, conn, step[0]); got != step[1] {
			t.Errorf("%s\n got %s\nwant %s", step[0], got, step[1])
		}
	}
}

func TestChoosingTheDialect(t *testing.T) {
	url := startCairn(t)
	const postgres, mysql = "3", "3.5000"
	if told := connect(
		t, url, "standard_conforming_strings=off", "dialect=mysql",
	).ParameterStatus("standard_conforming_strings"); told != "off" {
		t.Errorf("standard_conforming_strings is %s", told)
	}
	admin := connect(t, url)
	expect(t, admin, "SELECT 7 / 2", postgres, "SET dialect = 'oracle'", "22023",
		"SET dialect = 'mysql'; SELECT 7 / 2 AS `a;b`", mysql, "SHOW dialect", "mysql", "/*postgres*/ SELECT 7 / 2",
		postgres, "SELECT 7 / 2 FROM pg_catalog.pg_class WHERE relname = 'pg_class'::name", postgres,
		"SELECT 1; RESET dialect; SELECT 7 / 2", postgres, "SELECT 1; SET dialect TO mysql; SELECT 7 / 2", mysql,
		"DISCARD ALL", "DISCARD ALL", "BEGIN; SET LOCAL dialect = mysql; SELECT 7 / 2", mysql, "COMMIT; SELECT 7 / 2",
		postgres, "CREATE DATABASE chosen", "CREATE DATABASE",
		"CREATE ROLE old LOGIN; ALTER ROLE old SET dialect = postgres; ALTER DATABASE chosen SET dialect = 'mysql'",
		"ALTER DATABASE", "ALTER ROLE old SET dialect = oracle", "22023",
		"ALTER ROLE old IN DATABASE postgres SET dialect = mysql", "ALTER ROLE")
	chosen := url + "&dbname=chosen"
	if !strings.Contains(url, "?") {
		chosen = url + "?dbname=chosen"
	}
	expect(t, connect(t, chosen), "SELECT 7 / 2", mysql, "RESET ALL; SELECT 7 / 2", mysql)
	expect(t, connect(t, chosen+"&user=old"), "SELECT 7 / 2", postgres)
	expect(t, connect(t, chosen+"&user=old", "dialect=mysql"), "SELECT 7 / 2", mysql)
	expect(t, admin, "ALTER ROLE old RESET dialect", "ALTER ROLE")
	expect(t, connect(t, chosen+"&user=old"), "SELECT 7 / 2", mysql)
}

func TestObjectsRememberTheirDialect(t *testing.T) {
	conn := connect(t, startCairn(t))
	for _, dialect := range []string{"postgres", "mysql"} {
		function := "CREATE FUNCTION f_%[1]s(a int) RETURNS text AS 'SELECT a / 2' LANGUAGE sql"
		if dialect == "mysql" {
			function = "CREATE FUNCTION f_%[1]s(a INT) RETURNS TEXT RETURN a / 2"
		}
		mustRun(t, conn,
			fmt.Sprintf("SET dialect = %[1]s; CREATE VIEW v_%[1]s AS SELECT 7 / 2 AS half, 'a' = 'A' AS same;"+function,
				dialect))
		if _, err := conn.Prepare(t.Context(), dialect, "SELECT 7 / 2", nil); err != nil {
			t.Fatal(err)
		}
	}
	for _, session := range []string{"postgres", "mysql"} {
		mustRun(t, conn, "SET dialect = "+session+"; CREATE TABLE new_plans_"+session+" (a int)")
		for made, want := range map[string]string{"postgres": "3", "mysql": "3.5000"} {
			expect(t, conn, "SELECT half FROM v_"+made, want, "SELECT f_"+made+"(7)", want)
			if r := conn.ExecPrepared(t.Context(), made, nil, nil, nil).Read(); r.Err != nil ||
				string(r.Rows[0][0]) != want {
				t.Errorf("a statement of %s in %s: %s, %v", made, session, r.Rows, r.Err)
			}
		}
		expect(t, conn, "SELECT count(*) FROM v_mysql WHERE same", "1",
			"SELECT count(*) FROM v_postgres WHERE same", "0")
	}
}

func TestParameters(t *testing.T) {
	url := startCairn(t)
	for _, mode := range []pgx.QueryExecMode{
		pgx.QueryExecModeCacheStatement, pgx.QueryExecModeExec, pgx.QueryExecModeSimpleProtocol,
	} {
		t.Run(mode.String(), func(t *testing.T) {
			config, err := pgx.ParseConfig(url)
			if err != nil {
				t.Fatal(err)
			}
			config.RuntimeParams["dialect"], config.DefaultQueryExecMode = "mysql", mode
			conn, err := pgx.ConnectConfig(t.Context(), config)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close(t.Context())
			mustRun(t, conn.PgConn(),
				"DROP TABLE IF EXISTS t; CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, s VARCHAR(20) UNIQUE, "+
					"price DECIMAL(6,2), at DATETIME, n INT UNSIGNED)")
			check := func(want, query string, arguments ...any) {
				t.Helper()
				rows, _ := conn.Query(t.Context(), query, arguments...)
				values, err := pgx.CollectRows(rows, func(r pgx.CollectableRow) ([]any, error) { return r.Values() })
				if got := cmp.Or(stateOf(err), fmt.Sprint(values)); got != want {
					t.Errorf("%s\n got %s (%v)\nwant %s", query, got, err, want)
				}
			}
			at := time.Date(2024, 2, 29, 1, 2, 3, 0, time.UTC)
			for _, s := range []string{"it's $2 ?", "b", "B"} {
				check("[]",
					"INSERT INTO t (s, price, at, n) VALUES ($1, $2, $3, $4) ON DUPLICATE KEY UPDATE n = n + $4", s,
					1.5, at, 2)
			}
			check("[[2 4]]", "SELECT LAST_INSERT_ID(), n FROM t WHERE s = $2 AND at = $1 AND '$1 ?' <> ''", at, "b")
			check("[[it's $2 ?!]]",
				"SELECT CONCAT(s, $1) FROM t WHERE price > $2 AND s LIKE $3 ORDER BY id LIMIT $4, $5", "!", 1.25, "IT%",
				0, 1)
			check("[[2024-03-02 01:02:03]]", "SELECT DATE_FORMAT(at + INTERVAL $1 DAY, $2) FROM t WHERE id IN ($3, $4)",
				2, "%Y-%m-%d %T", 1, 99)
			check("22003", "UPDATE t SET n = $1", -1)
			if mode != pgx.QueryExecModeSimpleProtocol {
				check("[[b]]", "SELECT s FROM t WHERE id > ? AND n = ?", 1, 4)
				check("42601", "SELECT ?, $1", 1)
			}
			// An error rolls back only the failed statement, even if the error occurs during parsing or binding.
			check("[]", "BEGIN")
			check("[]", "DELETE FROM t WHERE id = $1", 1)
			check("23505", "INSERT INTO t (s) VALUES ($1), ($2)", "c", "B")
			check("42703", "SELECT nope FROM t")
			check("[]", "COMMIT")
			check("[[b]]", "SELECT s FROM t")
		})
	}
}

func TestWhatMariaDBLacks(t *testing.T) {
	expect(t, connect(t, startCairn(t), "dialect=mysql"),
		"CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, s VARCHAR(9), KEY by_s (s), KEY by_a (a)); INSERT INTO t "+
			"VALUES (1, 1, 1, 'Abc'), (2, 2, 2, 'äbd'), (3, 3, 3, 'ac')",
		"INSERT 0 3",
		"INSERT INTO t (id, a, b) VALUES (1, 5, 6) AS new ON DUPLICATE KEY UPDATE a = new.a + t.a, b = new.b",
		"INSERT 0 2", "INSERT INTO t (id, a, b) VALUES (2, 7, 8) AS new (i, m, n) ON DUPLICATE KEY UPDATE a = m + n",
		"INSERT 0 2", "SELECT a, b FROM t WHERE s LIKE 'aB%' ORDER BY id", "6|6; 15|2",
		"SELECT id FROM t WHERE id = 1 FOR SHARE", "1",
		"SELECT id, x FROM t, LATERAL (SELECT a + 1 AS x) l WHERE id = 3", "3|4", "TABLE t ORDER BY id DESC LIMIT 1",
		"3|3|3|ac", "SELECT 1; SELECT nope; SELECT 2", "42703", "SHOW ERRORS",
		`Error|1054|column \"nope\" does not exist`, "INSERT INTO t (id) VALUES (4); INSERT INTO t (id) VALUES (4)",
		"23505", "SELECT COUNT(*) FROM t", "4",
		"SET TRANSACTION ISOLATION LEVEL READ COMMITTED; BEGIN; SHOW transaction_isolation", "read committed",
		"COMMIT; BEGIN; SHOW transaction_isolation", "serializable",
		"DECLARE c CURSOR FOR SELECT `id` / 2 FROM t ORDER BY id LIMIT 0, 1; FETCH c", "0.5000",
		"PREPARE p (int) AS SELECT $1 / 2; EXECUTE p (7)", "3.5000", `SELECT 'a\', 1 -- '`, "22P06")
}

func TestPlans(t *testing.T) {
	conn := connect(t, startCairn(t), "dialect=mysql")
	mustRun(t, conn,
		"CREATE TABLE t (id BIGINT UNSIGNED PRIMARY KEY, a INT, s VARCHAR(9), d DATETIME, KEY by_a (a), KEY by_s "+
			"(s), KEY by_d (d));"+"INSERT INTO t WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "+
			"WHERE i < 2000) SELECT i, i, MID(MD5(i), 1, 9), FROM_UNIXTIME(i * 9999) FROM n; ANALYZE TABLE t")
	for query, index := range map[string]string{
		"WHERE id = '5'": "t_pkey", "WHERE a IN ('5', 6)": "by_a", "WHERE s = 'ABC'": "by_s",
		"WHERE s LIKE 'AB1%'": "by_s", "WHERE d < '1970-01-02'": "by_d", "IGNORE INDEX (by_a) WHERE a = 5": "Seq Scan",
		"USE INDEX (by_s) WHERE a = 5 AND s > 'f'": "by_s", "FORCE INDEX (by_a) WHERE a > 0": "by_a",
	} {
		if plan := answer(t, conn, "EXPLAIN SELECT * FROM t "+query); !strings.Contains(plan, index) {
			t.Errorf("%s: no %s in %s", query, index, plan)
		}
	}
}

// TestStatementsSharingAPlan checks that statements that differ only in their literals can share a cached plan without
// reusing each other's literals.
func TestStatementsSharingAPlan(t *testing.T) {
	both := newPair(t, startCairn(t), startMariaDB(t), "shapes")
	both.compare(t, statementsOf(t, "testdata/shapes.sql"), nil)
}

func TestShowCreateTableRoundTrips(t *testing.T) {
	url := startCairn(t)
	conn := connect(t, url, "dialect=mysql")
	for _, statement := range statementsOf(t, "testdata/shop/schema.sql") {
		name, isTable := strings.CutPrefix(statement, "CREATE TABLE ")
		if !isTable {
			continue
		}
		name, _, _ = strings.Cut(name, " ")
		var shown [2]string
		for i := range shown {
			results, err := conn.Exec(t.Context(),
				"DROP TABLE IF EXISTS "+name+";"+statement+"; SHOW CREATE TABLE "+name).ReadAll()
			if err != nil {
				t.Fatalf("%s: %v", statement, err)
			}
			shown[i] = string(results[2].Rows[0][1])
			statement = shown[i]
		}
		if shown[0] != shown[1] {
			t.Errorf("%s\nis then\n%s", shown[0], shown[1])
		}
	}
}

// TestTypedParameters sends parameters with explicit types, as pgjdbc and psycopg do.
func TestTypedParameters(t *testing.T) {
	conn := connect(t, startCairn(t), "dialect=mysql")
	mustRun(t, conn,
		"CREATE TABLE t (id BIGINT UNSIGNED PRIMARY KEY, s VARCHAR(9), ok BOOLEAN, e ENUM('a', 'b'), at DATETIME, j "+
			"JSON, KEY (s))")
	for _, c := range []struct {
		text, values string
		types        []uint32
		want         string
	}{
		{
			"INSERT INTO t VALUES ($1, $2, $3, $4, $5, $6)", `1|Ab|t|B|2024-01-02 03:04:05+01|{"a":1}`,
			[]uint32{
				pgtype.Int2OID, pgtype.VarcharOID, pgtype.BoolOID, pgtype.VarcharOID, pgtype.TimestamptzOID,
				pgtype.VarcharOID,
			},
			"[]",
		},
		{
			"SELECT s, e FROM t WHERE s = $1 AND ok = $2 AND id = $3", "aB|t|1",
			[]uint32{pgtype.VarcharOID, pgtype.BoolOID, pgtype.VarcharOID}, "[[Ab b]]",
		},
		{
			"SELECT at FROM t WHERE s IN ($1, $1) AND s LIKE $2 AND at > $3 LIMIT $4", "AB|a%|2024-1-2|1",
			[]uint32{pgtype.TextOID, pgtype.VarcharOID, pgtype.VarcharOID, pgtype.Int8OID}, "[[2024-01-02 02:04:05]]",
		},
		{
			"SELECT $1 = $2, $1 + $3, IFNULL($1, 'x') LIKE '1A'", "1a|1A|0.5",
			[]uint32{pgtype.VarcharOID, pgtype.VarcharOID, pgtype.Float8OID}, "[[1 1.5 1]]",
		},
		{
			"SELECT $1, $2 IS NULL, ROUND($3, 1), COALESCE($4, id), $5 = 'A' FROM t WHERE $2", "x|1|1.25|7|a", nil,
			"[[x 0 1.3 7 1]]",
		},
		{"SET @a = $1", "1", []uint32{pgtype.Int4OID}, "[]"},
	} {
		r := conn.ExecParams(t.Context(), c.text, bytes.Split([]byte(c.values), []byte("|")), c.types, nil, nil).Read()
		if got := cmp.Or(stateOf(r.Err), fmt.Sprintf("%s", r.Rows)); got != c.want {
			t.Errorf("%s\n got %s (%v)\nwant %s", c.text, got, r.Err, c.want)
		}
	}
}

// TestConcurrentCounters checks at each isolation level that concurrent clients lose no increment and never receive the
// same AUTO_INCREMENT value.
func TestConcurrentCounters(t *testing.T) {
	const clients, rounds = 6, 60
	url := startCairn(t)
	admin := connect(t, url, "dialect=mysql")
	for _, level := range []string{"SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"} {
		mustRun(t, admin,
			"DROP TABLE IF EXISTS hits, last, log; CREATE TABLE hits (id INT AUTO_INCREMENT PRIMARY KEY, page "+
				"VARCHAR(9) UNIQUE, n INT);"+"CREATE TABLE last (k INT PRIMARY KEY, who INT UNIQUE); CREATE TABLE "+
				"log (id INT AUTO_INCREMENT PRIMARY KEY, who INT)")
		var all sync.WaitGroup
		for who := range clients {
			conn := connect(t, url, "dialect=mysql")
			mustRun(t, conn, "SET SESSION TRANSACTION ISOLATION LEVEL "+level)
			all.Go(func() {
				for i := range rounds {
					expect(t, conn,
						fmt.Sprintf(
							"INSERT INTO hits (page, n) VALUES ('%c%d', 1) ON DUPLICATE KEY UPDATE n = n + 1; "+
								"REPLACE INTO last VALUES (%d, %d);"+"INSERT INTO log (who) VALUES (%[4]d); SELECT "+
								"who FROM log WHERE id = LAST_INSERT_ID()",
							"pP"[who%2], i/3, i%2, who,
						),
						fmt.Sprint(who))
				}
			})
		}
		all.Wait()
		expect(t, admin,
			"SELECT COUNT(*), SUM(n), (SELECT COUNT(*) FROM log), (SELECT COUNT(*) = COUNT(DISTINCT who) FROM "+
				"last) FROM hits",
			fmt.Sprintf("%d|%d|%[2]d|1", rounds/3, clients*rounds))
	}
}

func TestPrivileges(t *testing.T) {
	url := startCairn(t)
	mustRun(t, connect(t, url, "dialect=mysql"),
		"CREATE TABLE own (id INT AUTO_INCREMENT PRIMARY KEY, a INT); CREATE TABLE seen LIKE own; CREATE TABLE "+
			"hidden LIKE own;"+
			"CREATE ROLE clerk LOGIN; GRANT SELECT, INSERT, UPDATE ON own TO clerk; GRANT SELECT ON seen TO clerk")
	expect(t, connect(t, url, "dialect=mysql"), "SET ROLE clerk; INSERT INTO own (a) VALUES (1)", "INSERT 0 1",
		"UPDATE own JOIN seen USING (id) SET own.a = seen.a", "UPDATE 0",
		"UPDATE own JOIN seen USING (id) SET seen.a = own.a", "42501",
		"UPDATE own JOIN hidden USING (id) SET own.a = hidden.a", "42501",
		"DELETE own FROM own JOIN seen USING (id)", "42501",
		"REPLACE INTO own VALUES (1, 2)", "42501",
		"SET @a = (SELECT a FROM hidden)", "42501",
		"ALTER TABLE own MODIFY a BIGINT", "42501",
		"DROP INDEX `PRIMARY` ON own", "42501",
		"LOCK TABLES hidden WRITE", "42501",
		"ALTER DATABASE postgres SET dialect = mysql", "42501")
}
