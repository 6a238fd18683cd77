//go:build integration

package transactions_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const readCommitted, serializable = "read committed", "serializable"

// interleaving is a script for several sessions.
type interleaving struct {
	level  string
	schema []string
	// steps are taken in order, except that those of a waiting session are postponed.
	steps []step
}

type step struct{ session, statement string }

// scriptsPerSchema is the number of consecutive seeds that share a schema, which is slower to create than to refill.
const scriptsPerSchema = 16

// initialRows restores the contents of the tables.
var initialRows = []string{
	"SET session_replication_role = replica", // A trigger may skip the deletions.
	"DELETE FROM child; DELETE FROM parent; DELETE FROM part; DELETE FROM ledger; DELETE FROM total",
	"INSERT INTO parent VALUES (1, 1, 10), (2, 2, 20), (3, 3, 30), (5, 5, 50)",
	"INSERT INTO child VALUES (1, 1, 10), (2, 2, 20), (4, 2, 40); INSERT INTO part VALUES (1, 10), (2, 20), (4, 40)",
	"INSERT INTO ledger VALUES (0, 0); INSERT INTO total VALUES (1, 0); DELETE FROM log",
	"RESET session_replication_role",
	"SELECT setval('ledger_id_seq', 1), setval('calls', 1)",
}

// finalRows returns the contents of the tables. A column named "drawn" has values of sequences, which a serial order
// does not reproduce. Their order is compared nevertheless, because each entry of the ledger has read the one before.
const finalRows = "SELECT * FROM parent ORDER BY id; SELECT * FROM child ORDER BY id; " +
	"SELECT tableoid::regclass, * FROM part ORDER BY id; SELECT id AS drawn, balance FROM ledger ORDER BY id; " +
	"TABLE total; SELECT * FROM log ORDER BY 1; SELECT nextval('calls') AS drawn"

// settings returns the first statement of a session. PostgreSQL must visit rows in the order of their keys, as Cairn
// does, for a statement to hold the same locks when it waits.
func (x *interleaving) settings() string {
	return "SET default_transaction_isolation = '" + x.level + "'; SET enable_seqscan = off; " +
		"SET enable_bitmapscan = off; SET deadlock_timeout = '10ms'"
}

// complete returns the steps together with those that begin and end each session.
func (x *interleaving) complete() []step {
	var first, last []step
	for _, s := range x.steps {
		if begin := (step{s.session, x.settings()}); !slices.Contains(first, begin) {
			first = append(first, begin)
			last = append(last, step{s.session, "COMMIT"}, step{s.session, "SELECT pg_advisory_unlock_all()"})
		}
	}
	return slices.Concat(first, x.steps, last)
}

// script formats the steps that a run has taken for test/sql/oracle/testdata/isolation.
func (x *interleaving) script(taken []step) string {
	var out strings.Builder
	fmt.Fprintf(&out, "setup\n%s\n\ntest generated\nlevels: %s\n",
		strings.Join(slices.Concat(x.schema, initialRows), "\n"), x.level)
	for _, s := range taken {
		fmt.Fprintf(&out, "%s: %s\n", s.session, s.statement)
	}
	return out.String() + "check: " + finalRows + "\n"
}

func randomSchema(g *generator) []string {
	action := func() string { return g.pick("NO ACTION", "RESTRICT", "CASCADE", "CASCADE", "SET NULL") }
	schema := []string{
		"DROP SCHEMA public CASCADE; CREATE SCHEMA public; CREATE SEQUENCE calls",
		"CREATE TABLE parent (id int PRIMARY KEY, code int UNIQUE, v int)",
		fmt.Sprintf("CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES parent "+
			"ON DELETE %s ON UPDATE %s%s, v int)",
			action(), action(), g.pick("", "", " DEFERRABLE INITIALLY DEFERRED")),
		"CREATE TABLE part (id int PRIMARY KEY, v int) PARTITION BY RANGE (id)",
		"CREATE TABLE low PARTITION OF part FOR VALUES FROM (MINVALUE) TO (4)",
		"CREATE TABLE high PARTITION OF part FOR VALUES FROM (4) TO (MAXVALUE)",
		"CREATE TABLE ledger (id serial PRIMARY KEY, balance int)",
		"CREATE TABLE total (id int PRIMARY KEY, v int); CREATE TABLE log (entry text)",
	}
	if g.IntN(2) == 0 {
		schema = append(schema, "CREATE INDEX ON child (parent, id)")
	}
	for i := range g.IntN(3) {
		body := g.pick(
			"INSERT INTO log VALUES (concat_ws(' ', TG_NAME, TG_OP, OLD, NEW)); PERFORM nextval('calls');",
			"IF TG_OP = 'UPDATE' THEN NEW.v := NEW.v + OLD.v % 7; END IF;",
			"IF OLD.v % 3 = 0 THEN RETURN NULL; END IF;",
			"UPDATE total SET v = v + coalesce(NEW.v, 0) - coalesce(OLD.v, 0);")
		schema = append(schema,
			fmt.Sprintf("CREATE FUNCTION f%d() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN %s "+
				"IF TG_OP = 'DELETE' THEN RETURN OLD; END IF; RETURN NEW; END $$", i, body),
			fmt.Sprintf("CREATE TRIGGER t%d %s %s ON %s FOR EACH ROW EXECUTE FUNCTION f%[1]d()", i,
				g.pick("BEFORE", "AFTER"), g.pick("UPDATE", "UPDATE OR DELETE", "INSERT OR UPDATE OR DELETE"),
				g.pick("parent", "child", "part")))
	}
	if g.IntN(2) == 0 {
		colocate := g.pick("", "ALTER TABLE parent SET (colocate_by = id); ALTER TABLE child SET (colocate_by = id); ")
		schema = append(schema, colocate+"ALTER TABLE parent SPLIT AT VALUES (2), (4)",
			"ALTER TABLE child SPLIT AT VALUES (3)")
	}
	return schema
}

// templates are the statements of a transaction, in groups of which each script uses a few. <t> is the same table
// throughout a statement, and <u> is another. Each join has at most one partner for a row. A new row can
// conflict in only one index, because Cairn checks all of them at once and PostgreSQL one after the other.
var templates = [][]string{
	{
		"SELECT * FROM <t> WHERE <rows> ORDER BY id", "SELECT count(*), sum(v) FROM <t>",
		"SELECT * FROM <t> t LEFT JOIN <u> u USING (id) ORDER BY id",
	},
	{"UPDATE <t> SET v = <value> WHERE <rows><returning>"},
	{"DELETE FROM <t> WHERE <rows><returning>", "INSERT INTO <t> <new><returning>"},
	{
		"UPDATE <t> SET id = <key> WHERE id = <key><returning>",
		"UPDATE <t> SET id = <key>, v = v + 1 WHERE id = <key>",
		"UPDATE parent SET code = <key> WHERE id = <key>", "UPDATE <t> SET id = id WHERE <rows>",
	},
	{
		"SELECT * FROM <t> WHERE <rows> ORDER BY id <lock><wait>",
		"SELECT * FROM <t> WHERE <rows> ORDER BY id LIMIT 1 <lock><wait>",
		"SELECT * FROM <t> ORDER BY v, id LIMIT 2 <lock><wait>",
	},
	{
		"SELECT * FROM <t> t JOIN <u> u USING (id) WHERE t.v <compare> u.v ORDER BY id <lock><of><wait>",
		"SELECT * FROM child t JOIN parent u ON u.id = t.parent WHERE t.id = <key> <lock><of><wait>",
		"SELECT * FROM <t> t LEFT JOIN <u> u ON u.id = t.v / 10 ORDER BY t.id <lock> OF t<wait>",
	},
	{
		"UPDATE <t> t SET v = t.v + u.v FROM <u> u WHERE t.id = <key> AND u.id = t.v / 10<returning>",
		"UPDATE <t> t SET v = t.v + u.v FROM <t> u WHERE t.id = <key> AND u.id = <key> AND t.v <compare> u.v",
		"DELETE FROM <t> t USING <u> u WHERE t.id = <key> AND u.id = t.id AND t.v <compare> u.v<returning>",
		"UPDATE <t> t SET v = v + (SELECT count(*) FROM <u> u WHERE u.v < t.v) WHERE id = <key><returning>",
		"DELETE FROM <t> WHERE id = <key> AND v IN (SELECT v FROM <u>)<returning>",
		"UPDATE <t> SET v = v + 1 WHERE id = (SELECT id FROM <t> WHERE <rows> ORDER BY id LIMIT 1 <lock><wait>)",
		"WITH gone AS (DELETE FROM <t> WHERE id = <key> RETURNING v) INSERT INTO log SELECT v FROM gone<returning>",
	},
	{
		"INSERT INTO <t> AS t <new> ON CONFLICT (id) DO UPDATE SET v = t.v + excluded.v<returning>",
		"INSERT INTO <t> AS t <new> ON CONFLICT (id) DO UPDATE SET v = t.v + 1 WHERE t.v <compare> <v><returning>",
		"INSERT INTO <t> <new> ON CONFLICT DO NOTHING<returning>",
	},
	{
		"MERGE INTO <t> t USING (VALUES (<key>)) s (k) ON id = k WHEN MATCHED AND v <compare> <v> THEN <merge> " +
			"WHEN MATCHED THEN <merge> WHEN NOT MATCHED THEN INSERT (id, v) VALUES (k, <v>)",
		"MERGE INTO <t> t USING (SELECT id k, v w FROM <u> WHERE id = <key>) s ON id = k AND v <compare> w " +
			"WHEN MATCHED THEN <merge>",
	},
	{
		"INSERT INTO child VALUES (<key>, <key>, <v>)", "UPDATE child SET parent = <key> WHERE id = <key>",
		"DELETE FROM parent WHERE id = <key>", "DELETE FROM child WHERE id = <key>",
		"UPDATE parent SET id = <key> WHERE id = <key>", "INSERT INTO parent VALUES (<key>, <fresh>, <v>)",
	},
	{
		"INSERT INTO ledger (balance) SELECT balance + <key> FROM ledger ORDER BY id DESC LIMIT 1",
		"INSERT INTO ledger (balance) SELECT balance + <key> FROM ledger ORDER BY id DESC LIMIT 1 " +
			"RETURNING id AS drawn",
		"SELECT balance FROM ledger ORDER BY id DESC LIMIT 1",
	},
	{
		"INSERT INTO parent VALUES (<fresh>, <key>, <v>)",
		"INSERT INTO parent VALUES (<fresh>, <key>, <v>) ON CONFLICT DO NOTHING",
		"INSERT INTO parent AS t VALUES (<fresh>, <key>, <v>) ON CONFLICT (code) DO UPDATE SET v = t.v + 1<returning>",
		"UPDATE parent SET code = <key> WHERE code = <key>", "DELETE FROM parent WHERE code = <key>",
	},
	{"SELECT <advisory>(<name>)"},
	{"LOCK TABLE <t> IN <mode> MODE<nowait>"},
	{
		"DECLARE <cursor> CURSOR FOR SELECT * FROM <t> WHERE id > 0 ORDER BY id",
		"DECLARE <cursor> CURSOR FOR SELECT * FROM <t> WHERE id > 0 AND v <compare> <v> ORDER BY id <lock>",
		"DECLARE <cursor> CURSOR FOR SELECT * FROM <t> t JOIN <u> u USING (id) ORDER BY id <lock><of>",
	},
}

// productions are the choices for the placeholders of templates.
var productions = map[string][]string{
	"key":     {"1", "1", "2", "2", "2", "3", "4", "4", "5", "6"},
	"v":       {"10", "11", "20", "21", "30", "40"},
	"compare": {"=", "<=", "<=", ">=", ">=", "<>"},
	"rows": {
		"id = <key>", "id = <key>", "id = <key> AND v <compare> <v>", "id IN (<key>, <key>)", "id <= <key>",
		"id > 0 AND v <compare> <v>",
	},
	"value":     {"v + 1", "v + 10", "v * 2", "<v>"},
	"new":       {"(id, v) VALUES (<key>, <v>)"},
	"returning": {"", " RETURNING *"},
	"lock":      {"FOR UPDATE", "FOR NO KEY UPDATE", "FOR SHARE", "FOR KEY SHARE"},
	"of":        {"", " OF t", " OF u"},
	"wait":      {"", "", "", "<nowait>", "<skip>"},
	"nowait":    {"", " NOWAIT"},
	"skip":      {" SKIP LOCKED"},
	"merge":     {"UPDATE SET v = <value>", "UPDATE SET v = <value>", "UPDATE SET id = <key>", "DELETE", "DO NOTHING"},
	"name":      {"1", "1", "2"},
	"advisory":  {"pg_advisory_xact_lock", "pg_advisory_xact_lock_shared", "<session>"},
	"session": {
		"pg_advisory_lock", "pg_advisory_lock_shared", "pg_advisory_unlock", "pg_advisory_unlock_shared",
		"pg_try_advisory_lock", "pg_try_advisory_xact_lock", "pg_try_advisory_xact_lock_shared",
	},
	"mode": {
		"ACCESS SHARE", "ROW SHARE", "ROW EXCLUSIVE", "SHARE UPDATE EXCLUSIVE", "SHARE", "SHARE ROW EXCLUSIVE",
		"EXCLUSIVE", "ACCESS EXCLUSIVE",
	},
}

// serialProductions replace the productions whose results show concurrency, which no serial order has.
var serialProductions = map[string][]string{"skip": {""}, "session": {"pg_advisory_xact_lock"}}

var interleavingPlaceholder = regexp.MustCompile(`<[a-z]+>`)

// interleaver writes one interleaving.
type interleaver struct {
	*generator
	level string
	// tables and groups are small selections, so that the sessions often meet.
	tables []string
	groups [][]string
}

func newInterleaving(seed uint64, level string) *interleaving {
	g := &interleaver{generator: &generator{Rand: rand.New(rand.NewPCG(seed, 1))}, level: level}
	for range 1 + g.IntN(2) {
		g.tables = append(g.tables, g.pick("parent", "child", "part"))
	}
	g.groups = [][]string{templates[1]}
	for range 1 + g.IntN(4) {
		g.groups = append(g.groups, templates[g.IntN(len(templates))])
	}
	x := &interleaving{
		level: level, schema: randomSchema(&generator{Rand: rand.New(rand.NewPCG(seed/scriptsPerSchema, 2))}),
	}
	programs := make([][]string, 2+g.IntN(3))
	var turns []int
	for i := range programs {
		for range 1 + g.IntN(3) {
			programs[i] = append(programs[i], g.transaction()...)
		}
		turns = append(turns, slices.Repeat([]int{i}, len(programs[i]))...)
	}
	g.Shuffle(len(turns), func(i, j int) { turns[i], turns[j] = turns[j], turns[i] })
	for _, i := range turns {
		x.steps = append(x.steps, step{string(rune('a' + i)), programs[i][0]})
		programs[i] = programs[i][1:]
	}
	return x
}

// transaction returns a block, or a statement outside one.
func (g *interleaver) transaction() []string {
	if s := g.statement(); g.IntN(4) == 0 && !strings.HasPrefix(s, "LOCK") && !strings.HasPrefix(s, "DECLARE") {
		return []string{s}
	}
	block := []string{g.pick("BEGIN", "BEGIN", "BEGIN ISOLATION LEVEL "+strings.ToUpper(g.level))}
	cursor, saved := "", false
	for range 1 + g.IntN(4) {
		if !saved && g.IntN(5) == 0 {
			block, saved = append(block, "SAVEPOINT s"), true
		}
		block = append(block, g.statement())
		if rest, ok := strings.CutPrefix(block[len(block)-1], "DECLARE "); ok {
			cursor, _, _ = strings.Cut(rest, " ")
		}
		for cursor != "" && g.IntN(3) > 0 {
			block = append(block, "FETCH "+g.pick("1", "1", "2", "ALL")+" FROM "+cursor)
		}
		if saved && g.IntN(2) == 0 {
			block, saved, cursor = append(block, g.pick("ROLLBACK TO s", "ROLLBACK TO s", "RELEASE s")), false, ""
		}
	}
	return append(block, g.pick("COMMIT", "COMMIT", "COMMIT", "COMMIT", "ROLLBACK"))
}

func (g *interleaver) statement() string {
	g.names++
	t := g.pick(g.tables...)
	u := g.pick(slices.DeleteFunc([]string{"parent", "child", "part"}, func(name string) bool { return name == t })...)
	fixed := strings.NewReplacer("<t>", t, "<u>", u, "<cursor>", "c"+strconv.Itoa(g.names),
		"<fresh>", strconv.Itoa(10+g.names))
	return g.fill(fixed.Replace(g.pick(g.groups[g.IntN(len(g.groups))]...)))
}

func (g *interleaver) fill(template string) string {
	return interleavingPlaceholder.ReplaceAllStringFunc(template, func(placeholder string) string {
		name := strings.Trim(placeholder, "<>")
		if choices := serialProductions[name]; choices != nil && g.level == serializable {
			return g.pick(choices...)
		}
		return g.fill(g.pick(productions[name]...))
	})
}
