package cluster

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
)

// TestSchemaIsReadAgain creates interdependent objects of all kinds, drops some of them, and restarts the node. The
// node must be able to load every remaining descriptor with an empty cache.
func TestSchemaIsReadAgain(t *testing.T) {
	t.Parallel()
	n := StartSingle(t, filepath.Join(t.TempDir(), "store"))
	conn := n.Connect(t)
	for _, statement := range []string{
		"CREATE TYPE mood AS ENUM ('sad', 'ok', 'happy')",
		"CREATE TYPE gone AS ENUM ('a', 'b')",
		"CREATE TYPE pair AS (x INT, y TEXT)",
		"CREATE DOMAIN positive AS INT CHECK (VALUE > 0)",
		"CREATE DOMAIN lost AS TEXT DEFAULT 'l' CHECK (VALUE <> '')",
		`CREATE TABLE people (id INT PRIMARY KEY, feels mood DEFAULT 'ok', was gone DEFAULT 'a', had gone[],
			age positive, home pair, word lost,
			stay int4range, address inet, CHECK (feels <> 'sad'), twice INT GENERATED ALWAYS AS (age * 2) STORED)`,
		"CREATE INDEX by_word ON people (lower(word)) WHERE was = 'a'",
		"CREATE UNIQUE INDEX happy ON people (age) WHERE feels = 'happy'",
		"CREATE TABLE visits (person INT REFERENCES people DEFERRABLE INITIALLY DEFERRED, n INT, UNIQUE " +
			"(n) DEFERRABLE)",
		"CREATE VIEW happy_people AS SELECT id, home, feels::text FROM people WHERE feels = 'happy'",
		"CREATE MATERIALIZED VIEW feelings AS SELECT feels, count(*) FROM people GROUP BY feels",
		"CREATE STATISTICS together ON feels, age FROM people",
		"CREATE ROLE reader",
		"GRANT SELECT ON people, happy_people TO reader",
		"INSERT INTO people VALUES (1, 'happy', 'b', '{a,b}', 7, (1, 'x'), 'Word', '[1,5)', '10.0.0.1'), (2, 'ok', " +
			"'a', NULL, 8, NULL, 'w', NULL, NULL)",
		"INSERT INTO visits VALUES (1, 1), (2, 2)",
		"REFRESH MATERIALIZED VIEW feelings",
		"ALTER TYPE mood ADD VALUE 'mixed' BEFORE 'ok'",
		"ALTER TABLE people DROP COLUMN was, DROP COLUMN had, DROP COLUMN word",
		"DROP TYPE gone",
		"DROP DOMAIN lost",
		"ANALYZE people",
	} {
		if _, err := conn.Exec(context.Background(), statement); err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
	}
	queries := []string{
		"SELECT * FROM people ORDER BY id",
		"SELECT * FROM happy_people",
		"SELECT feels::text, count FROM feelings ORDER BY 1",
		"SELECT enumlabel FROM pg_enum ORDER BY enumsortorder",
		"SELECT indexdef FROM pg_indexes WHERE schemaname = 'public' ORDER BY 1",
		"SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid <> 0 ORDER BY 1",
		"SELECT has_table_privilege('reader', 'people', 'SELECT'), has_table_privilege('reader', 'visits', 'SELECT')",
	}
	before := answers(t, conn, queries)
	n.Kill(t)
	n.Start(t)
	n.WaitReady(t)
	conn = n.Connect(t)
	if after := answers(t, conn, queries); after != before {
		t.Errorf("before the start:\n%s\nafter it:\n%s", before, after)
	}
	if _, err := conn.Exec(
		context.Background(), "INSERT INTO people (id, feels, age) VALUES (3, 'mixed', 9)",
	); err != nil {
		t.Error(err)
	}
	if _, err := conn.Exec(context.Background(), "INSERT INTO people (id, age) VALUES (4, -1)"); err == nil {
		t.Error("the domain's check is not made any more")
	}
}

// answers returns the rows of some queries as text.
func answers(t *testing.T, conn *pgx.Conn, queries []string) string {
	t.Helper()
	var b strings.Builder
	for _, query := range queries {
		rows, err := conn.Query(context.Background(), query, pgx.QueryExecModeSimpleProtocol)
		if err != nil {
			t.Fatalf("%s: %v", query, err)
		}
		fmt.Fprintln(&b, query)
		for rows.Next() {
			fmt.Fprintf(&b, "\t%q\n", rows.RawValues())
		}
		if err := rows.Err(); err != nil {
			t.Fatalf("%s: %v", query, err)
		}
	}
	return b.String()
}
