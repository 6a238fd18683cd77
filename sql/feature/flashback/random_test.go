//go:build integration

package flashback_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/sql/parser/asof"
	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
)

var rounds = flag.Uint64("rounds", 2, "the number of databases that TestRandom changes")

const schema = `
	CREATE TYPE mood AS ENUM ('m0');
	CREATE DOMAIN small AS int;
	CREATE TYPE pair AS (x int);
	CREATE FUNCTION twice(int) RETURNS int IMMUTABLE RETURN 2 * $1;
	CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
	CREATE TABLE a (id int PRIMARY KEY, v int, w small, body text, m mood, tags int[], n serial UNIQUE, two pair);
	CREATE TABLE b (id int, v int REFERENCES a, w int, body text, n int GENERATED ALWAYS AS IDENTITY);
	CREATE TABLE p (id int PRIMARY KEY, v int REFERENCES a ON DELETE SET NULL, w int,
 body text) PARTITION BY RANGE (id);
	CREATE TABLE p0 PARTITION OF p FOR VALUES FROM (0) TO (10);
	CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (10) TO (20);
	CREATE TABLE pd PARTITION OF p DEFAULT;
	CREATE TABLE c (id int PRIMARY KEY, v int REFERENCES p ON DELETE CASCADE, w int, body text);
	CREATE INDEX ON a USING gin (tags);
	CREATE VIEW seen AS SELECT id, w FROM a;
	CREATE MATERIALIZED VIEW sums WITH (incremental) AS SELECT v, count(*) FROM c GROUP BY v;
	INSERT INTO a SELECT g, g, g, 'x', 'm0', ARRAY[g % 3] FROM generate_series(0, 19) g;
	INSERT INTO b SELECT g, g FROM generate_series(0, 5) g;
	INSERT INTO p SELECT g, g FROM generate_series(0, 14) g;
	INSERT INTO c SELECT g, 3 * g FROM generate_series(0, 4) g`

var tables = []string{"a", "b", "c", "p", "p0", "p1", "p2", "pd", "d"}

// In a statement, $T stands for a table, $C for a column, $N for a number and $K for a small one. Many fail.
var writes = strings.Split(`INSERT INTO $T (id, v) VALUES ($N, $N)
	INSERT INTO $T (id) SELECT generate_series($N, $N) ON CONFLICT DO NOTHING
	UPDATE $T SET $C = $N WHERE id = $N
	UPDATE $T SET id = $N WHERE id = $N
	UPDATE $T SET body = repeat('$N', 4000) WHERE id % 7 = $K
	UPDATE a SET tags = ARRAY[$K, $N], m = enum_last(m) WHERE id % 5 = $K
	UPDATE a SET two.x = $N WHERE id = $N
	DELETE FROM $T WHERE id BETWEEN $N AND $N
	DELETE FROM $T WHERE id = $N`, "\n\t")

var alterations = strings.Split(`TRUNCATE $T RESTART IDENTITY CASCADE
	DROP TABLE $T CASCADE
	DROP TABLE $T
	CREATE TABLE d (id int PRIMARY KEY, v int REFERENCES $T, w int, n serial)
	CREATE TABLE d () INHERITS (b)
	CREATE TABLE p2 PARTITION OF p FOR VALUES FROM (20) TO (25)
	ALTER TABLE p DETACH PARTITION p$K
	ALTER TABLE p ATTACH PARTITION p1 FOR VALUES FROM (10) TO (2$K)
	ALTER TABLE $T ADD $C int DEFAULT $N
	ALTER TABLE $T DROP $C CASCADE
	ALTER TABLE $T RENAME $C TO $C
	ALTER TABLE $T ALTER $C TYPE int8
	ALTER TABLE $T ALTER id TYPE numeric
	ALTER TABLE $T ALTER $C SET NOT NULL
	ALTER TABLE $T ADD CHECK ($C <> $N)
	ALTER TABLE $T ADD UNIQUE (id, $C)
	ALTER TABLE $T ADD FOREIGN KEY ($C) REFERENCES $T
	ALTER TABLE b ADD PRIMARY KEY (n)
	ALTER TABLE c DROP CONSTRAINT c_v_fkey
	ALTER TABLE a DROP CONSTRAINT a_pkey CASCADE
	ALTER TABLE $T SET (colocate_by = id)
	ALTER TABLE b RENAME TO other; ALTER TABLE c RENAME TO b; ALTER TABLE other RENAME TO c
	CREATE INDEX i$K ON $T ($C)
	CREATE INDEX i$K ON $T (twice($C)) WHERE id > $N
	DROP INDEX i$K
	REINDEX TABLE $T
	VACUUM ANALYZE
	CREATE TRIGGER g$K BEFORE UPDATE ON $T FOR EACH ROW EXECUTE FUNCTION pass()
	CREATE VIEW v$K AS SELECT * FROM $T
	CREATE MATERIALIZED VIEW v$K AS SELECT * FROM $T
	DROP MATERIALIZED VIEW sums
	DROP FUNCTION twice, pass CASCADE
	ALTER TYPE mood ADD VALUE 'm$N'
	ALTER TYPE pair ADD ATTRIBUTE y$K int
	DROP TYPE mood CASCADE
	ALTER DOMAIN small ADD CHECK (VALUE <> $N)
	SELECT lo_from_bytea(100 + $K, '$N')
	SELECT lo_unlink(100 + $K)`, "\n\t")

var placeholder = regexp.MustCompile(`\$[TCNK]`)

func expand(random *rand.Rand, statements ...string) string {
	return placeholder.ReplaceAllStringFunc(statements[random.IntN(len(statements))], func(p string) string {
		return map[string]string{
			"$T": tables[random.IntN(len(tables))], "$C": []string{"v", "w", "x"}[random.IntN(3)],
			"$N": fmt.Sprint(random.IntN(30)), "$K": fmt.Sprint(random.IntN(3)),
		}[p]
	})
}

// state maps the name of each relation to its OID, columns and rows, and "" to everything else.
type state map[string]string

func stateOf(t *testing.T, c *pgx.Conn) state {
	s := state{"": sqltest.Rows(t, c, `
		SELECT indexdef FROM pg_indexes WHERE schemaname = 'public'
		UNION ALL SELECT conrelid::regclass || pg_get_constraintdef(oid) FROM pg_constraint WHERE connamespace = 2200
		UNION ALL SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE NOT tgisinternal
		UNION ALL SELECT inhrelid::regclass || ' of ' || inhparent::regclass FROM pg_inherits
		UNION ALL SELECT enumlabel FROM pg_enum
		UNION ALL SELECT oid || lo_get(oid)::text FROM pg_largeobject_metadata ORDER BY 1`)}
	for _, name := range list(t, c,
		`SELECT relname FROM pg_class WHERE relnamespace = 2200 AND relkind IN ('r','p','v','m')`) {
		s[name] = sqltest.Rows(t, c, strings.ReplaceAll(`
			SELECT attrelid || ' ' || attname || ' ' || atttypid || attnotnull FROM pg_attribute
			WHERE attrelid = '$T'::regclass AND attnum > 0 AND NOT attisdropped
			UNION ALL SELECT left(r::text, 12) || left(md5(r::text), 6) FROM $T r ORDER BY 1`, "$T", name))
	}
	return s
}

func list(t *testing.T, c *pgx.Conn, query string) []string {
	return strings.FieldsFunc(sqltest.Rows(t, c, query), func(r rune) bool { return r == ';' })
}

// requireConsistent checks what must hold after any flashback.
func requireConsistent(t *testing.T, c *pgx.Conn) {
	for _, query := range append(list(t, c, `
		SELECT format('SELECT %I FROM %s %s c WHERE %1$I NOT IN (SELECT %4$I FROM %5$s) AND %1$I IS NOT NULL',
 f.attname,
			CASE relkind WHEN 'r' THEN 'ONLY' END, conrelid::regclass, r.attname, confrelid::regclass)
		FROM pg_constraint, pg_class, pg_attribute f, pg_attribute r
		WHERE contype = 'f' AND conparentid = 0 AND pg_class.oid = conrelid AND (f.attrelid, f.attnum) = (conrelid,
 conkey[1])
			AND (r.attrelid, r.attnum) = (confrelid, confkey[1])
		UNION ALL SELECT format('SELECT id FROM %s WHERE NOT (%s)', oid::regclass, pg_get_partition_constraintdef(oid))
		FROM pg_class WHERE relkind = 'r' AND pg_get_partition_constraintdef(oid) IS NOT NULL
		UNION ALL SELECT format('(TABLE sums EXCEPT %s) UNION (%1$s EXCEPT TABLE sums)', rtrim(definition, chr(59)))
		FROM pg_matviews WHERE matviewname = 'sums'
		UNION ALL SELECT format('SELECT n FROM %s WHERE n >= (SELECT nextval(%L))', refobjid::regclass, objid::regclass)
		FROM pg_depend JOIN pg_sequence ON seqrelid = objid WHERE refobjsubid > 0`),
		`SELECT conname FROM pg_constraint k WHERE contype = 'f' AND conparentid = 0
			AND (SELECT count(*) FROM pg_constraint WHERE conparentid = k.oid) <>
				(SELECT count(*) FROM pg_inherits, pg_partitioned_table, unnest(ARRAY[k.conrelid, k.confrelid]) side
				WHERE inhparent = side AND partrelid = side)`,
		"SELECT * FROM cairn.check()") {
		found := sqltest.Rows(t, c, query)
		if found != "" {
			t.Fatalf("%s\nreturns %s", query, found)
		}
	}
}

// TestRandom changes a database at random, and compares flashbacks with the states that it has recorded.
func TestRandom(t *testing.T) {
	seed := tier.Seed(t)
	outcomes := map[string]int{}
	for round := range *rounds {
		t.Run(fmt.Sprint(seed+round), func(t *testing.T) { runRandom(t, seed+round, outcomes) })
	}
	t.Log(outcomes)
	if outcomes["SELECT"] < int(*rounds)*5 {
		t.Error("too few flashbacks have succeeded")
	}
}

func runRandom(t *testing.T, seed uint64, outcomes map[string]int) {
	n, random := sqlscript.StartNode(t), rand.New(rand.NewPCG(seed, 0))
	c := n.Connect(t, "")
	sqltest.Rows(t, c, schema)
	var times []string
	var states []state
	record := func() {
		states, times = append(states, stateOf(t, c)), append(times, asof.Decimal(n.DB.Clock().Now()))
	}
	record()
	for range 25 {
		for range random.IntN(8) {
			statement := expand(random, [][]string{writes, alterations}[random.IntN(2)]...)
			outcome := sqltest.Run(t, c, statement)
			t.Log(statement, "→", outcome)
			if strings.HasPrefix(outcome, "XX") {
				sqltest.Rows(t, c, statement)
				t.FailNow()
			}
		}
		record()
		to, whole := max(random.IntN(len(times)), len(times)-2-random.IntN(8)), random.IntN(3) == 0
		named := strings.Fields(expand(random, "$T", "$T $T"))
		scope := fmt.Sprintf("'{%s}', cascade => %t", strings.Join(named, ","), random.IntN(2) == 0)
		if whole {
			to, scope = random.IntN(1+random.IntN(len(times))), "database => 'postgres'"
		}
		t.Logf("state %d; flashback to %d of %s", len(times)-1, to, scope)
		outcome := flashBack(t, c, fmt.Sprintf("flashback('%s', %s)", times[to], scope), whole)
		outcomes[outcome]++
		if outcome != "SELECT" {
			to, whole = len(states)-1, true
		}
		got := stateOf(t, c)
		for name, want := range states[to] {
			restored := whole || slices.Contains(named, name)
			if (restored && got[name] != want) || (whole && len(got) != len(states[to])) {
				t.Fatalf("%q is\n%s\ninstead of\n%s", name, got[name], want)
			}
		}
		requireConsistent(t, c)
	}
}

// flashBack requires that a flashback has the result of its preview, and returns SELECT or its SQLSTATE.
func flashBack(t *testing.T, c *pgx.Conn, call string, mustSucceed bool) string {
	preview, apply := "SELECT * FROM cairn.preview_"+call, "SELECT * FROM cairn."+call
	outcome := sqltest.Run(t, c, preview)
	if !mustSucceed && slices.Contains([]string{"23503", "23514", "2BP01", "42P01", "42P07", "42P17", "42804", "0A000"},
		outcome) {
		sqltest.Script(t, c, apply+" -> "+outcome)
		return outcome
	}
	shown, done := sqltest.Rows(t, c, preview), sqltest.Rows(t, c, apply)
	t.Log(done)
	if shown != done {
		t.Fatalf("the preview was %s", shown)
	}
	return "SELECT"
}
