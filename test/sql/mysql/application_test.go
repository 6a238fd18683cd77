//go:build integration

package mysql_test

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

// TestApplication migrates a shop from MariaDB to Cairn by following docs/how-to/migrate-from-mysql.md, runs the shop's
// statements on both servers, and then uses the same rows from a session in the PostgreSQL dialect.
func TestApplication(t *testing.T) {
	url, oracle := startCairn(t), startMariaDB(t)
	both := newPair(t, url, oracle, "shop")
	for _, statement := range statementsOf(t, "testdata/shop/schema.sql") {
		if _, err := both.maria.ExecContext(t.Context(), statement); err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
	}
	dump, err := oracle.Dump(t.Context(), "shop", "--hex-blob", "--databases")
	if err != nil {
		t.Fatal(err)
	}
	// Load the dump twice: first as a single query string, then with psql over the existing tables.
	mustRun(t, both.cairn, dump)
	load := exec.Command("psql", "-X", "-q", "-v", "ON_ERROR_STOP=1", url)
	load.Stdin = strings.NewReader("SET dialect = mysql;\n" + dump)
	if out, err := load.CombinedOutput(); err != nil {
		t.Fatalf("psql: %v\n%s", err, out[max(len(out)-2000, 0):])
	}
	sameRows := func() {
		t.Helper()
		tables, _ := both.run(t, "SHOW TABLES")
		if len(tables.rows) < 25 {
			t.Fatalf("only these tables: %v", tables)
		}
		for _, name := range tables.rows {
			if d := difference(both.run(t, fmt.Sprintf("SELECT * FROM `%s`", name[0]))); d != "" {
				t.Errorf("the rows of %s:%.1500s", name[0], d)
			}
		}
	}
	sameRows()
	both.compare(t, statementsOf(t, "testdata/shop/queries.sql"), readLedger(t)["shop"])
	sameRows()

	postgres := connect(t, url, "search_path=shop")
	expect(t, postgres,
		`SELECT displayname, status, born, created_at, encode(password_hash, 'hex') = md5('7') FROM users
			WHERE email = 'USER7@example.com'`,
		`李 🙂|active|1967|2024-01-03 01:00:00+00|t`)
	expect(t, postgres,
		`SELECT count(*) FILTER (WHERE attributes::jsonb @> '{"color": "red"}'), 7 / 2 FROM products`, "60|3")
	expect(t, postgres, `SELECT stars FROM product_ratings WHERE id = 2`, "2.4000")
	expect(t, postgres,
		`INSERT INTO products (sku, name, price) VALUES ('PG-1', 'Elephant', 10) RETURNING id > 120, gross, active`,
		"t|11.90|1")
	expect(t, postgres, `UPDATE users SET status = 'banned' WHERE id = 7 RETURNING updated_at IS NOT NULL`, "t")
	expect(t, postgres, `INSERT INTO tags (name) VALUES ('diy') ON CONFLICT (name) DO NOTHING`, "INSERT 0 0")
	expect(t, postgres, `UPDATE users SET status = 'asleep' WHERE id = 7`, "22P02")
	expect(t, postgres, `UPDATE stock SET quantity = -1`, "22003")
	expect(t, postgres, `INSERT INTO post_tag VALUES (999, 1)`, "23503")
	expect(t, both.cairn,
		"SELECT name, gross, (SELECT status + 0 FROM users WHERE id = 7) FROM products WHERE sku = 'pg-1'",
		"Elephant|11.90|3")
}
