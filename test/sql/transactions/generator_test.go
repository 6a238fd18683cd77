//go:build integration

package transactions_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
)

// generator writes one script. Its statements are templates whose placeholders are filled in by expand.
type generator struct {
	*rand.Rand
	// rows is the initial number of rows of each table, and padding the length of their pad column.
	rows, padding int
	// keyTypes are the types of parent.k and child.k.
	keyTypes   [2]string
	savepoints int      // in the current transaction
	cursors    []string // that the current transaction has tried to declare
	names      int      // counts the names of cursors, indexes and constraints
	// changedSchema is set if the current transaction may have run DDL, after which Cairn cannot prepare it.
	changedSchema bool
}

// keyTypePairs are types of a referenced and a referencing column.
var keyTypePairs = [][2]string{
	{"int", "int"}, {"int", "int"}, {"bigint", "smallint"}, {"smallint", "bigint"}, {"numeric", "int"},
	{"numeric(8,2)", "numeric(8,0)"}, {"float8", "int"}, {"float8", "real"}, {"real", "float8"}, {"float8", "numeric"},
	{"char(8)", "varchar(9)"}, {"text", "char(8)"}, {"varchar(9)", "text"}, {"date", "timestamp"},
	{"timestamp", "date"}, {"timestamptz", "timestamp"}, {"timestamp", "timestamptz"}, {"date", "timestamptz"},
}

func newGenerator(r *rand.Rand) *generator {
	g := &generator{Rand: r, rows: 12, keyTypes: keyTypePairs[r.IntN(len(keyTypePairs))]}
	switch n := r.IntN(40); {
	case n == 0:
		g.rows, g.padding = 1100, 4000 // A statement's writes overflow the transaction's write buffer.
	case n < 4:
		g.rows = 1100 // More than one batch.
	}
	return g
}

func (g *generator) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

// key returns an expression for the value number n of a key type. With odd, some values are close to that value but
// different, or equal to it only after a cast.
func (g *generator) key(keyType, n string, odd bool) string {
	odd = odd && g.IntN(5) == 0
	var value string
	switch {
	case strings.Contains(keyType, "char") || keyType == "text":
		value = "'k' || " + n
		if odd {
			value += " || ' '"
		}
	case strings.Contains(keyType, "time") || keyType == "date":
		value = "date '2000-01-01' + " + n
		if odd {
			value += " + interval '1 microsecond'"
		}
	default:
		value = n
		if odd {
			value += " + " + g.pick("0.4", "0.0", "0.6", "40000")
		}
	}
	return fmt.Sprintf("(%s)::%s", value, keyType)
}

// placeholder matches {name} and {first choice|second choice}, innermost first.
var placeholder = regexp.MustCompile(`\{([^{}]*)\}`)

// expand fills in a template. {t} and {name} have one value throughout it; the others are random at each use.
// {near} is one of two adjacent ids, so that the rows of one statement often collide, and {fresh} is probably unused.
func (g *generator) expand(template string) string {
	g.names++
	table, near := g.pick("parent", "child", "tree"), 1+g.IntN(15)
	for placeholder.MatchString(template) {
		template = placeholder.ReplaceAllStringFunc(template, func(match string) string {
			id := strconv.Itoa(1 + g.IntN(16))
			switch name := match[1 : len(match)-1]; name {
			case "t":
				return table
			case "name":
				return "n" + strconv.Itoa(g.names)
			case "id":
				return id
			case "near":
				return strconv.Itoa(near + g.IntN(2))
			case "fresh":
				return strconv.Itoa(5000 + g.IntN(5000))
			case "v":
				return strconv.Itoa(g.IntN(6))
			case "rows":
				return strconv.Itoa(g.rows)
			case "pad":
				return fmt.Sprintf("repeat('x', %d)", g.padding)
			case "parent key":
				return g.key(g.keyTypes[0], id, true)
			case "child key":
				return g.key(g.keyTypes[1], id, true)
			case "parent key of g":
				return g.key(g.keyTypes[0], "g", false)
			case "child key of g":
				return g.key(g.keyTypes[1], "(1 + g % 8)", false)
			case "parent type":
				return g.keyTypes[0]
			case "child type":
				return g.keyTypes[1]
			case "where":
				return "{id = {id}|id < {id}|id % 3 = {v}|v = {v}|v > {v}|id IN ({id}, {id}, {id})|code = {id}|true}"
			case "few":
				return "{id = {id}|id = {id}|id IN ({id}, {id})|id % 7 = {v}|v = {v} AND id > 8}"
			case "action":
				return "{NO ACTION|RESTRICT|CASCADE|CASCADE|SET NULL|SET DEFAULT}"
			case "deferrable":
				return "{||DEFERRABLE|DEFERRABLE INITIALLY DEFERRED|DEFERRABLE INITIALLY DEFERRED}"
			case "level":
				return "{READ COMMITTED|REPEATABLE READ|SERIALIZABLE}"
			default:
				return g.pick(strings.Split(name, "|")...)
			}
		})
	}
	return template
}

// statements expands a template of statements that end with semicolons. "¦" stands for a semicolon in a body.
func (g *generator) statements(template string) (list []string) {
	for sql := range strings.SplitSeq(g.expand(template), ";") {
		sql = strings.Join(strings.Fields(sql), " ")
		if sql != "" {
			list = append(list, strings.ReplaceAll(sql, "¦", ";"))
		}
	}
	return list
}

// setup returns the statements that create and fill the tables. All of them have id, code, v, mood and pad.
func (g *generator) setup() []string {
	const common = `id int PRIMARY KEY, code int UNIQUE, v amount DEFAULT 0, mood mood DEFAULT 'low', pad text`
	return g.statements(`
		SET client_min_messages = warning;
		DROP SCHEMA IF EXISTS script, renamed CASCADE;
		CREATE SCHEMA script;
		SET search_path = script, renamed;
		SET timezone = '{UTC|Asia/Tokyo}';
		SET default_transaction_isolation = '{level}';
		SET enable_seqscan = {on|off};
		CREATE TYPE mood AS ENUM ('low', 'high');
		CREATE DOMAIN amount AS int;
		CREATE TABLE parent (` + common + `, k {parent type} UNIQUE);
		CREATE TABLE child (` + common + `, place int UNIQUE DEFERRABLE {INITIALLY DEFERRED|},
			k {child type} REFERENCES parent (k) ON DELETE {action} ON UPDATE {action} {deferrable});
		CREATE TABLE tree (` + common + `,
			up int REFERENCES tree ON DELETE {CASCADE|NO ACTION|SET NULL} ON UPDATE {CASCADE|NO ACTION} {deferrable});
		CREATE INDEX ON parent (v);
		CREATE INDEX ON child ({k|k, v|v});
		CREATE INDEX ON child ((v + id)) WHERE mood = 'low';
		CREATE INDEX ON tree ({up|v}) INCLUDE (code);
		INSERT INTO parent SELECT g, g, g % 5, 'low', {pad}, {parent key of g} FROM generate_series(1, {rows}) g;
		INSERT INTO child SELECT g, g, g % 4, 'low', {pad}, g, {child key of g} FROM generate_series(1, {rows}) g;
		INSERT INTO tree SELECT g, g, g % 3, 'high', {pad}, nullif(g / 3, 0) FROM generate_series(1, {rows}) g;
		{ANALYZE parent, child, tree|};` + routines)
}

// finish returns the statements that end the script and show what it has left.
func (g *generator) finish() []string {
	return g.statements(`COMMIT; SET enable_seqscan = on;
		SELECT id, code, v, mood, length(pad), k FROM parent;
		SELECT id, code, v, mood, length(pad), k, place FROM child;
		SELECT id, code, v, mood, length(pad), up FROM tree;
		SELECT what, id, v, count(*) FROM history GROUP BY what, id, v`)
}

// next returns the next statements, of which those after a failure are skipped. status is that of ReadyForQuery.
func (g *generator) next(status byte) []string {
	switch n := g.IntN(100); {
	case status == 'I' && n < 50:
		g.savepoints, g.cursors, g.changedSchema = 1, nil, false
		return g.statements("BEGIN ISOLATION LEVEL {level}; SAVEPOINT s1")
	case status == 'E' && n < 90, status == 'T' && n < 6:
		// A failure usually loses only the last few statements.
		g.savepoints = max(1, g.savepoints-g.IntN(5)/3)
		return []string{fmt.Sprintf("ROLLBACK TO s%d", g.savepoints)}
	case status == 'E' || (status == 'T' && n < 12):
		end := g.pick("COMMIT", "COMMIT", "COMMIT", "ROLLBACK")
		if status == 'T' && !g.changedSchema {
			return []string{"PREPARE TRANSACTION 'script'", end + " PREPARED 'script'"}
		}
		return []string{end}
	case status == 'T' && n < 26:
		g.savepoints++
		return []string{fmt.Sprintf("SAVEPOINT s%d", g.savepoints)}
	case status == 'T' && n < 31:
		return g.statements("SET CONSTRAINTS {ALL|ALL|child_k_fkey|child_place_key} {IMMEDIATE|DEFERRED}")
	case status == 'T' && n < 36:
		// Writes that are checked and then undone.
		return g.statements(
			"SAVEPOINT attempt;" + g.pick(writes...) + "; SET CONSTRAINTS ALL IMMEDIATE; ROLLBACK TO attempt")
	case status == 'T' && n < 39:
		// A violation that is pending while a savepoint repairs it. It may return with ROLLBACK TO.
		return g.statements("SET CONSTRAINTS ALL DEFERRED;" + g.pick(deferrableViolations...) + "; SAVEPOINT attempt;" +
			g.pick(repairs...) + "; {SET CONSTRAINTS ALL IMMEDIATE|}; {ROLLBACK TO|ROLLBACK TO|RELEASE} attempt;" +
			"{SET CONSTRAINTS ALL IMMEDIATE|COMMIT|}")
	case status == 'T' && n < 52:
		return g.cursor()
	case n < 57:
		return g.schemaChange(status)
	case n < 65:
		return g.statements(g.pick(reads...))
	case n < 69:
		g.changedSchema = true
		// Triggers come and go. PostgreSQL refuses to disable one while any has pending events.
		return g.statements("SET CONSTRAINTS ALL IMMEDIATE; CLOSE ALL;" + g.pick(triggerChanges...))
	case n < 77:
		write := func() string { return "$q$" + g.pick(writes...) + "$q$" }
		return g.statements(strings.NewReplacer("<first>", write(), "<second>", write()).Replace(g.pick(calls...)))
	}
	return g.statements(g.pick(writes...))
}

func (g *generator) cursor() []string {
	if len(g.cursors) == 0 || g.IntN(4) == 0 {
		declare := g.statements(g.pick(cursors...))
		g.cursors = append(g.cursors, strings.Fields(declare[0])[1])
		return declare
	}
	name := g.cursors[len(g.cursors)-1-g.IntN(min(2, len(g.cursors)))]
	return g.statements("{FETCH 1|FETCH 1|FETCH 3|MOVE 2|FETCH 300|FETCH ALL} FROM " + name)
}

// schemaChange returns DDL. Inside a transaction it first runs the pending checks, because PostgreSQL also counts
// trigger events as pending that have nothing to check.
func (g *generator) schemaChange(status byte) []string {
	before := ""
	g.changedSchema = true
	if status == 'T' {
		before = "SET CONSTRAINTS ALL IMMEDIATE; {CLOSE ALL|CLOSE ALL|CLOSE ALL|};"
	}
	return g.statements(before + g.pick(schemaChanges...))
}

// routines creates the functions that triggerChanges and calls use. Their effects do not depend on the order of rows.
const routines = `
	CREATE TABLE history (what text, id int, v int) PARTITION BY RANGE (id);
	CREATE TABLE early_history PARTITION OF history FOR VALUES FROM (MINVALUE) TO ({3|10});
	CREATE TABLE late_history (v int, id int, what text);
	ALTER TABLE history ATTACH PARTITION late_history DEFAULT;
	CREATE FUNCTION record_row() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
		INSERT INTO history VALUES (TG_TABLE_NAME || TG_OP, coalesce(NEW.id, OLD.id), NEW.code)¦ RETURN NULL¦ END$$;
	CREATE FUNCTION record_rows() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
		INSERT INTO history SELECT TG_OP, id, code FROM changed¦ RETURN NULL¦ END$$;
	CREATE FUNCTION adjust_row() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
		IF NEW.code % 5 = TG_ARGV[0]::int THEN NEW.code := NEW.code + 10000¦ NEW.mood := enum_last(NEW.mood)¦ END IF¦
		PERFORM FROM history WHERE false¦
		RETURN NEW¦ END$$;
	CREATE FUNCTION attempt(q text, undo bool) RETURNS bigint LANGUAGE plpgsql AS $$DECLARE n bigint¦ BEGIN
		EXECUTE q¦ GET DIAGNOSTICS n = ROW_COUNT¦
		IF undo THEN RAISE 'undone'¦ END IF¦
		RETURN n¦
	EXCEPTION WHEN raise_exception THEN RETURN -n¦
		WHEN integrity_constraint_violation OR data_exception OR cardinality_violation THEN RETURN NULL¦ END$$;
	CREATE FUNCTION rows_of(t regclass) RETURNS bigint LANGUAGE plpgsql {STABLE|VOLATILE} AS $$DECLARE n bigint¦ BEGIN
		EXECUTE 'SELECT count(*) FROM ' || t INTO n¦ RETURN n¦ END$$`

var triggerChanges = []string{
	"CREATE OR REPLACE TRIGGER after_row AFTER {INSERT OR UPDATE OR DELETE|UPDATE OF code|DELETE} ON {t} " +
		"FOR EACH ROW EXECUTE FUNCTION record_row()",
	"CREATE OR REPLACE TRIGGER before_row BEFORE {INSERT|UPDATE|INSERT OR UPDATE} ON {t} " +
		"FOR EACH ROW {|WHEN (NEW.id % 2 = 0)} EXECUTE FUNCTION adjust_row({v})",
	"CREATE OR REPLACE TRIGGER after_all AFTER {INSERT ON {t} REFERENCING NEW|DELETE ON {t} REFERENCING OLD} " +
		"TABLE AS changed EXECUTE FUNCTION record_rows()",
	"CREATE CONSTRAINT TRIGGER later AFTER INSERT OR DELETE ON {t} INITIALLY DEFERRED " +
		"FOR EACH ROW EXECUTE FUNCTION record_row()",
	"DROP TRIGGER IF EXISTS {after_row|before_row|after_all|later} ON {t}",
	"ALTER TABLE {t} {DISABLE|ENABLE|ENABLE} TRIGGER USER",
}

// calls run two writes, <first> and <second>, inside routines.
var calls = []string{
	"SELECT attempt(<first>, {true|false}), attempt(<second>, false), rows_of('{t}')",
	"INSERT INTO history SELECT 'call', g, attempt(<first>, g = 2) FROM generate_series(1, 3) g RETURNING id, v",
	"DO $$BEGIN EXECUTE <first>¦ PERFORM attempt(<second>, {true|false})¦ END$$",
	`DO $$DECLARE r record¦ BEGIN FOR r IN SELECT id FROM {t} WHERE id < 5 ORDER BY id LOOP
		INSERT INTO history VALUES ('loop', r.id, attempt(<first>, r.id = 2))¦
		UPDATE {t} t SET code = NULL WHERE t.id = r.id + 1¦ END LOOP¦ END$$`,
}

var reads = []string{
	"SELECT id, code, v, mood FROM {t} WHERE {where}",
	"SELECT v, count(*), sum(id) FROM {t} WHERE v >= {v} GROUP BY v",
	"SELECT id FROM child WHERE v + id > {id} AND mood = enum_first(mood)",
	"SELECT p.id, c.id FROM parent p JOIN child c ON c.k = p.k WHERE c.id < 20",
}

var cursors = []string{
	"DECLARE {name} {|SCROLL|NO SCROLL} CURSOR FOR SELECT id, code, v FROM {t} WHERE {where} ORDER BY id {|DESC}",
	"DECLARE {name} CURSOR FOR SELECT id, v FROM {t} ORDER BY v, id",
	"DECLARE {name} CURSOR FOR SELECT id, (SELECT count(*) FROM child c WHERE c.v = p.v) FROM parent p ORDER BY id",
	"DECLARE {name} CURSOR FOR SELECT t.id, u.v FROM tree t LEFT JOIN tree u ON u.id = t.up ORDER BY t.id",
	"DECLARE {name} CURSOR WITH HOLD FOR SELECT id, v FROM {t} ORDER BY id",
}

// deferrableViolations are writes that often violate a deferrable constraint.
var deferrableViolations = []string{
	"UPDATE child SET place = {id} WHERE {few}",
	"UPDATE child SET k = {child key} WHERE {few}",
	"UPDATE tree SET up = {fresh} WHERE {few}",
	"DELETE FROM {parent|tree} WHERE id = {id}",
}

// repairs are writes that remove such violations.
var repairs = []string{
	"UPDATE child SET k = NULL, place = NULL; UPDATE tree SET up = NULL",
	"DELETE FROM child WHERE id <= 16; UPDATE tree SET up = NULL WHERE up NOT IN (SELECT id FROM tree)",
}

const (
	columns  = "(id, code, v)"
	proposed = "({id}, {id}, {v}), ({id}, {{id}|NULL}, {v}){|, ({id}, {id}, {v})}"
)

var writes = []string{
	"INSERT INTO parent (id, code, k) VALUES ({id}, {id} + 2000, {parent key})",
	"INSERT INTO child (id, place, k) VALUES ({id}, {id}, {child key})",
	"INSERT INTO tree (id, up) VALUES ({id}, {id})",
	"INSERT INTO parent (id, k) SELECT g, {parent key of g} FROM generate_series(1, 16) g ON CONFLICT DO NOTHING",
	"INSERT INTO {t} (id, pad) SELECT g, {pad} FROM generate_series(1, {rows}) g ON CONFLICT (id) DO NOTHING",
	"UPDATE {t} SET v = (v + 1) % 6 WHERE {where} RETURNING id, v",
	"UPDATE {t} SET mood = enum_{first|last}(mood) WHERE {where}",
	"UPDATE {t} SET {id|code} = {id} WHERE id = {id}",
	"UPDATE parent SET k = {parent key} WHERE id = {id}",
	"UPDATE child SET k = {child key} WHERE {few}",
	"UPDATE child SET place = {{id}|place + 1|17 - place} WHERE {where}",
	"UPDATE child SET k = NULL, place = NULL WHERE {{where}|true}",
	"UPDATE tree SET up = {{id}|NULL} WHERE {few}",
	"UPDATE {t} t SET v = {v} FROM child c WHERE c.v = t.v AND c.id < 20 RETURNING t.id",
	"DELETE FROM {t} WHERE {few} RETURNING id",
	"{UPDATE {t} SET v = {v}|DELETE FROM {t}} WHERE {(tableoid, ctid) IN (SELECT tableoid, ctid|id IN (SELECT id} " +
		"FROM {t} WHERE {few} {FOR UPDATE|}) RETURNING id",
	"UPDATE {t} t SET v = {v} FROM {t} o WHERE o.ctid = t.ctid AND o.tableoid = t.tableoid AND o.xmin = t.xmin " +
		"AND o.id = {id} RETURNING t.id",
	"DELETE FROM {t} t USING tree u WHERE u.up = t.id AND t.id % 5 = {v}",

	// Rows of one upsert meet each other's effects.
	"INSERT INTO {t} " + columns + " VALUES " + proposed + " ON CONFLICT ({id|code}) DO NOTHING RETURNING id",
	"INSERT INTO {parent|tree} " + columns + " VALUES " + proposed + " ON CONFLICT DO NOTHING RETURNING id",
	"INSERT INTO {t} " + columns +
		" VALUES ({id}, {id}, 7) ON CONFLICT (id) DO UPDATE SET code = NULL RETURNING v = 7, code IS NULL",
	"INSERT INTO {t} AS t " + columns + " VALUES " + proposed + ` ON CONFLICT ({id|code})
		DO UPDATE SET {v = excluded.v|code = excluded.code|v = t.v + 1, code = NULL|id = excluded.id}
		{|WHERE t.v < excluded.v|WHERE t.v > 3} RETURNING id, code, v`,
	`INSERT INTO {t} AS t (id, code) VALUES ({fresh}, {near}), ({fresh}, {near}){|, ({fresh}, {near})}
		ON CONFLICT (code) DO UPDATE SET code = {NULL|excluded.id|t.code + 1} RETURNING id, code`,
	`INSERT INTO {t} AS t (id, v) VALUES ({near}, {v}), ({near}, {v}){|, ({near}, {v})}
		ON CONFLICT (id) DO UPDATE SET id = {t.id + {fresh}|{near}} RETURNING id, v`,
	`INSERT INTO {t} AS t (id, code, v) SELECT g, g, g FROM generate_series(1, {rows}) g
		ON CONFLICT (id) DO UPDATE SET v = (t.v + excluded.v) % 6 RETURNING id, code, v`,

	// Several parts of one statement select the same rows.
	`WITH a AS ({UPDATE {t} SET v = {v}|DELETE FROM {t}} WHERE {few} RETURNING id)
		{UPDATE {t} SET v = {v}|DELETE FROM {t}} WHERE id IN (SELECT id FROM a) RETURNING id`,
	"WITH a AS (UPDATE {t} SET v = {v} WHERE {where}) {UPDATE {t} SET v = {v} WHERE {where}|DELETE FROM {t} " +
		"WHERE {few}}",
	`WITH a AS (UPDATE {t} SET v = {v} WHERE {where}), b AS (UPDATE {t} SET v = {v}, code = NULL WHERE {where})
		SELECT count(*), sum(v) FROM {t}`,
	`WITH a AS (DELETE FROM child WHERE {few} RETURNING id), b AS (DELETE FROM child WHERE {few} RETURNING id)
		SELECT * FROM a UNION ALL SELECT * FROM b`,
	`WITH a AS (DELETE FROM {t} WHERE {few} RETURNING id, code, v)
		INSERT INTO {t} ` + columns + ` SELECT id, code, (v + 1) % 6 FROM a`,
	`WITH a AS ({INSERT INTO {t} (id) VALUES ({id})|UPDATE {t} SET v = {v} WHERE {few}} RETURNING id)
		INSERT INTO {t} (id) SELECT id FROM a ON CONFLICT (id) DO {NOTHING|UPDATE SET v = 5}`,
	`WITH p AS (INSERT INTO parent (id, k) VALUES ({id} + 3000, {parent key}) RETURNING k)
		INSERT INTO child (id, k) SELECT {id} + 3000, k FROM p`,

	// If a MERGE updates a row of the tree and deletes its parent, PostgreSQL's outcome depends on the physical order
	// of the two rows, so this one deletes no rows of the tree.
	`MERGE INTO {t} t USING (SELECT g AS id, g % 6 AS v FROM generate_series({v} + 1, {{id}|{rows}}) g) s ON t.id = s.id
		WHEN MATCHED AND t.id % 7 = {v} AND '{t}' <> 'tree' THEN {DELETE|DO NOTHING}
		WHEN MATCHED THEN UPDATE SET v = s.v
		WHEN NOT MATCHED THEN INSERT (id, v) VALUES (s.id, s.v)`,
	`MERGE INTO {t} t USING (VALUES ({id}), ({id}), ({id}), ({id})) s (id) ON t.id = s.id
		WHEN MATCHED THEN {UPDATE SET v = {v}|DELETE}`,
}

var schemaChanges = []string{
	"CREATE {|UNIQUE} INDEX {name} ON {t} ({v, id|(v * id)|mood, code}) {|WHERE v > {v}}",
	"CLOSE ALL; REINDEX TABLE {t}",
	"ALTER TABLE {t} ADD CONSTRAINT {name} CHECK (v + id <> {id} * 2) {|NOT VALID}",
	"ALTER TABLE {t} ADD CONSTRAINT {name} CHECK (id <> {id}) NOT VALID; ALTER TABLE {t} VALIDATE CONSTRAINT {name};" +
		"ALTER TABLE {t} DROP CONSTRAINT {name}",
	"ALTER TABLE {t} ALTER code SET NOT NULL; ALTER TABLE {t} ALTER code DROP NOT NULL",
	"ALTER TABLE {t} ADD {name} int DEFAULT {v}; UPDATE {t} SET v = {name} WHERE {few}; ALTER TABLE {t} DROP {name}",
	"ALTER TABLE {t} ALTER code TYPE {int|bigint} USING code {|+ 1|/ 2}",
	"ALTER TABLE tree ALTER {id|up} TYPE int USING {id|id + 1|id * 1}",
	"ALTER TABLE parent ALTER k TYPE {parent type} USING {k|CASE WHEN id <> {id} THEN k END}",
	"ALTER TABLE child ALTER k TYPE {child type} USING {k|CASE WHEN id <> {id} THEN k ELSE {child key} END}",
	"CLOSE ALL; ALTER TABLE child ADD CONSTRAINT {name} FOREIGN KEY (code) REFERENCES tree;" +
		"ALTER TABLE child DROP CONSTRAINT {name}",
	"ALTER TABLE child ALTER k SET DEFAULT {child key}",
	"ALTER TABLE {t} ADD {name} int CHECK ({name} < {name}_2), ADD {name}_2 int DEFAULT {v};" +
		"ALTER TABLE {t} DROP {name}, DROP {name}_2, REPLICA IDENTITY {FULL|DEFAULT}, ALTER v SET (n_distinct = -1)",
	"CREATE STATISTICS {name} ON id, (v + 1) FROM {t}; ALTER TABLE {t} RENAME v TO w; ALTER TABLE {t} RENAME w TO v;" +
		"DROP STATISTICS {name}",
	"ALTER DOMAIN amount ADD CONSTRAINT {name} CHECK (VALUE <> {id} + 3) {|NOT VALID}",
	"ALTER TABLE {t} RENAME v TO w; UPDATE {t} SET w = {v} WHERE id = {id}; ALTER TABLE {t} RENAME w TO v",
	`CREATE VIEW {name} AS
			SELECT id, to_jsonb(w) - 'k' - 'pad' AS j, (s).v FROM {t} w, LATERAL (SELECT w AS s) z WHERE {few};
		ALTER TABLE {t} RENAME v TO w; SELECT id, j::text, v FROM {name}; ALTER TABLE {t} RENAME w TO v;
		DROP VIEW {name}`,
	`CREATE SEQUENCE {name}; ALTER DOMAIN amount SET DEFAULT nextval('{name}');
		ALTER SEQUENCE {name} RENAME TO {name}_renamed; CREATE TABLE {name} (v amount);
		INSERT INTO {name} DEFAULT VALUES RETURNING v; DROP TABLE {name}; ALTER DOMAIN amount DROP DEFAULT`,
	"ALTER TYPE mood RENAME VALUE '{low|high|deep}' TO '{low|high|deep}'",
	`ALTER TYPE mood RENAME VALUE '{low|high}' TO '{name}'; SELECT DISTINCT mood FROM {t};
		INSERT INTO {t} (id, mood) VALUES ({fresh}, {DEFAULT|'{name}'}) RETURNING mood`,
	"ALTER SCHEMA {script RENAME TO renamed|renamed RENAME TO script}",
	"TRUNCATE child",
}
