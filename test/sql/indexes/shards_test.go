//go:build integration

package indexes

import (
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestShardedKeys uses hash-sharded keys for everything that reads an index.
func TestShardedKeys(t *testing.T) {
	c := connect(t, start(t))
	run(t, c, `CREATE TABLE events (id int PRIMARY KEY WITH (shards = 8), code text UNIQUE WITH (shards = 4), n int);
		CREATE TABLE notes (event int REFERENCES events ON DELETE CASCADE, code text REFERENCES events (code))`)
	sqltest.Script(t, c, `
		CREATE INDEX ON notes (event DESC) WITH (shards = 2) -> CREATE INDEX
		INSERT INTO events SELECT i, 'c' || i, i % 3 FROM generate_series(1, 3000) i -> INSERT 0 3000
		INSERT INTO notes VALUES (5, 'c6'), (6, 'c7') -> INSERT 0 2
		INSERT INTO notes VALUES (0, NULL) -> 23503
		INSERT INTO notes VALUES (NULL, 'c0') -> 23503
		INSERT INTO events VALUES (7, 'x') -> 23505
		INSERT INTO events VALUES (0, 'c7') ON CONFLICT (code) DO UPDATE SET n = 9 RETURNING id -> (7)
		SELECT id FROM events ORDER BY id DESC LIMIT 3 OFFSET 1 -> (2999;2998;2997)
		SELECT id FROM events WHERE id IN (9, 2, 2000, 31) ORDER BY id -> (2;9;31;2000)
		SELECT bool_and(id = position) FROM (SELECT id, row_number() OVER (ORDER BY id) position FROM events) s -> (t)
		SELECT code FROM events WHERE code > 'c997' ORDER BY code -> (c998;c999)
		SELECT sum(id) FROM events -> (4501500)
		SELECT e.code FROM notes JOIN events e ON e.id = event ORDER BY 1 -> (c5;c6)
		SELECT id FROM events WHERE id > 10 ORDER BY id LIMIT 2 FOR UPDATE SKIP LOCKED -> (11;12)
		DELETE FROM events WHERE id < 6 -> DELETE 5
		SELECT event FROM notes -> (6)
		SELECT pg_get_indexdef('events_pkey'::regclass) LIKE '%WITH (shards=''8'')' -> (t)
		ALTER INDEX events_pkey SET (shards = 2) -> 0A000
		ALTER INDEX events_pkey RESET (shards) -> 0A000
		CREATE INDEX ON events (n) WITH (shards = 1) -> 22023
		SELECT count(*) FROM cairn.check() -> (0)`)
	if plan := sqltest.Rows(t, c, "EXPLAIN SELECT * FROM events ORDER BY id LIMIT 5"); strings.Contains(plan, "Sort") {
		t.Errorf("an ordered scan is sorted: %s", plan)
	}
}
