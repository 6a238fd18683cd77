package sql_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/wait"
)

// ways are the ways to send a query that has the parameter $1 and returns one number. Each prepares the query under a
// name, and returns the function that runs it for a value.
var ways = map[string]func(t *testing.T, c *pgx.Conn, name, query, kind string) func(value string) string{
	"literal": func(t *testing.T, c *pgx.Conn, _, query, _ string) func(string) string {
		return func(value string) string { return sqltest.Rows(t, c, withLiteral(query, value)) }
	},
	"execute": func(t *testing.T, c *pgx.Conn, name, query, kind string) func(string) string {
		sqltest.Script(t, c, fmt.Sprintf("PREPARE %s (%s) AS %s -> PREPARE", name, kind, query))
		return func(value string) string { return sqltest.Rows(t, c, withLiteral("EXECUTE "+name+" ($1)", value)) }
	},
	"unnamed": func(t *testing.T, c *pgx.Conn, _, query, kind string) func(string) string {
		return func(value string) string {
			parameters := [][]byte{[]byte(value)}
			if value == "NULL" {
				parameters[0] = nil
			}
			text := strings.ReplaceAll(query, "$1", "$1::"+kind)
			r := c.PgConn().ExecParams(t.Context(), text, parameters, nil, nil, nil).Read()
			if r.Err != nil {
				t.Fatal(r.Err)
			}
			return string(r.Rows[0][0])
		}
	},
	"routine": func(t *testing.T, c *pgx.Conn, name, query, kind string) func(string) string {
		sqltest.Script(t, c, fmt.Sprintf("CREATE FUNCTION %s(%s) RETURNS int LANGUAGE plpgsql AS "+
			"$$ BEGIN RETURN (%s); END $$ -> CREATE FUNCTION", name, kind, query))
		return func(value string) string { return sqltest.Rows(t, c, withLiteral("SELECT "+name+"($1)", value)) }
	},
}

func withLiteral(query, value string) string {
	if _, err := strconv.Atoi(value); err != nil && value != "NULL" {
		value = "'" + value + "'"
	}
	return strings.ReplaceAll(query, "$1", value)
}

// entriesRead returns the number of rows and index entries that the node reads during a call.
func entriesRead(t *testing.T, c *pgx.Conn, run func()) int {
	count := func() int {
		n, err := strconv.Atoi(sqltest.Rows(t, c, `SELECT (SELECT sum(seq_tup_read) FROM pg_stat_user_tables) +
			(SELECT sum(idx_tup_read) FROM pg_stat_user_indexes)`))
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	before := count()
	run()
	return count() - before
}

// The first execution for another value must already be good, so a correction cannot hide a bad choice.
func TestCachedPlansSuitTheirValues(t *testing.T) {
	n := sqlscript.StartNode(t)
	c, uncached := n.Connect(t, ""), n.Connect(t, "")
	sqltest.Rows(t, uncached, "SET debug_discard_caches = 1")
	sqltest.Rows(t, c, `
		CREATE TABLE ticket (id int PRIMARY KEY, tenant int, state text, opened int, mail text, note text)
			WITH (autovacuum_enabled = off);
		INSERT INTO ticket SELECT i, CASE WHEN i % 2 = 0 THEN 1 ELSE i END,
			CASE WHEN i % 300 = 0 THEN 'open' ELSE 'closed' END, i, 'm' || i FROM generate_series(1, 3000) i;
		CREATE INDEX ON ticket (tenant); CREATE INDEX ON ticket (opened); CREATE INDEX ON ticket (mail);
		CREATE INDEX ON ticket (id) WHERE state = 'open'; CREATE INDEX ON ticket ((opened % 500));
		ANALYZE ticket`)
	const firstTen = " ORDER BY opened LIMIT 10"
	cases := []struct{ clauses, kind, a, b string }{
		{"WHERE tenant = $1" + firstTen, "int", "1", "2999"},
		{"WHERE tenant = $1" + firstTen, "bigint", "1", "2999"},
		{"WHERE tenant IN (3, $1)" + firstTen, "int", "1", "2999"},
		{"WHERE tenant = ANY ($1)" + firstTen, "int[]", "{1,3}", "{2997,2999}"},
		{"WHERE tenant = ANY ($1) OR opened < 3", "int[]", "{1,3}", "{2997,2999}"},
		{"WHERE tenant = $1 OR tenant = 3" + firstTen, "int", "1", "2999"},
		{"WHERE tenant > $1" + firstTen, "int", "0", "2990"},
		{"WHERE tenant > $1 - 5" + firstTen, "int", "0", "2995"},
		{"WHERE id > 2500 ORDER BY opened DESC LIMIT $1", "int", "1", "2000"},
		{"WHERE state = $1", "text", "open", "closed"},
		{"WHERE opened % $1 = 7", "int", "500", "499"},
		{"WHERE mail LIKE $1", "text", "m299%", "%299"},
		{"WHERE mail LIKE $1 OR tenant = 3", "text", "m299%", "%299"},
		{"WHERE $1 IS NULL OR tenant = $1", "int", "NULL", "2999"},
		{"WHERE tenant = coalesce($1, tenant)" + firstTen, "int", "1", "2999"},
	}
	number := 0
	for way, prepare := range ways {
		for _, one := range cases {
			for _, values := range [][2]string{{one.a, one.b}, {one.b, one.a}} {
				number++
				name := fmt.Sprint("q", number)
				query := fmt.Sprintf("SELECT sum(id) + count(note) AS %s FROM (SELECT * FROM ticket %s) s", name,
					one.clauses)
				run := prepare(t, c, name, query, one.kind)
				for range 8 {
					run(values[0])
				}
				var got, want string
				read := entriesRead(t, c, func() { got = run(values[1]) })
				least := entriesRead(t, c, func() { want = sqltest.Rows(t, uncached, withLiteral(query, values[1])) })
				if got != want || read > 2*least+100 {
					t.Errorf("%s: %s for %s after %s returns %s after %d entries, want %s after %d", way, one.clauses,
						values[1], values[0], got, read, want, least)
				}
			}
		}
	}
}

func TestDayOfATimestampIsNotUnique(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE visit AS SELECT timestamp '2026-01-01' + i * interval '5 min' AS at
		FROM generate_series(1, 4000) i; ANALYZE visit; PREPARE p (date) AS SELECT FROM visit WHERE at::date = $1`)
	if shown := sqltest.Rows(t, c, "EXPLAIN EXECUTE p ('2026-01-02')"); !strings.Contains(shown, "rows=40 ") {
		t.Errorf("the estimate is not that for an unknown expression:\n%s", shown)
	}
}

func TestPlanCacheMode(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE job (id int PRIMARY KEY, queue int, note text); CREATE INDEX ON job (queue);
		INSERT INTO job SELECT i, CASE WHEN i > 200 THEN 0 ELSE i END FROM generate_series(1, 900) i; ANALYZE job;
		PREPARE p (int) AS SELECT count(note) FROM job WHERE queue = $1`)
	for _, one := range []struct{ mode, value, scan, counts string }{
		{"auto", "1", "Index Scan", "1,0"}, {"auto", "0", "Seq Scan", "1,1"},
		{"force_generic_plan", "0", "Index Scan", "2,1"}, {"force_custom_plan", "1", "Index Scan", "2,2"},
	} {
		sqltest.Rows(t, c, "SET plan_cache_mode = "+one.mode)
		shown := sqltest.Explain(t, c, "EXECUTE p ("+one.value+")")
		read := entriesRead(t, c, func() { sqltest.Rows(t, c, "EXECUTE p ("+one.value+")") })
		counts := sqltest.Rows(t, c, "SELECT generic_plans, custom_plans FROM pg_prepared_statements WHERE name = 'p'")
		if !strings.Contains(shown, one.scan) || (read == 900) != (one.scan == "Seq Scan") || counts != one.counts {
			t.Errorf("%+v: read %d entries, counts %s, plan:\n%s", one, read, counts, shown)
		}
	}
}

// Some neighbors among the literals are similar enough to share a plan, although each would get another by itself.
func TestExplainShowsThePlanThatWouldRun(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE job (id int PRIMARY KEY, at int, note text); CREATE INDEX ON job (at);
		INSERT INTO job SELECT i, i FROM generate_series(1, 900) i; ANALYZE job`)
	shared := 0
	for bound := 10; bound < 300; bound += 10 {
		query := fmt.Sprintf("SELECT count(note) FROM job WHERE at < %d;", bound)
		shown := sqltest.Rows(t, c, "EXPLAIN (ANALYZE, COSTS OFF) "+query)
		read := entriesRead(t, c, func() { sqltest.Rows(t, c, query) })
		hasItsValue := strings.Contains(shown, fmt.Sprint("rows=", bound-1))
		if (read == 900) != strings.Contains(shown, "Seq Scan") || !hasItsValue {
			t.Errorf("%s reads %d entries, but EXPLAIN shows\n%s", query, read, shown)
		}
		shared += strings.Count(shown, "$1")
	}
	if shared == 0 {
		t.Error("no query has used the plan for other literals")
	}
	for range 3 {
		sqltest.Rows(t, c, "DELETE FROM job WHERE at < 0")
	}
	sqltest.Rows(t, c, "EXPLAIN ANALYZE DELETE FROM job WHERE at < 9; -- DELETE FROM job WHERE at < 900")
	sqltest.Script(t, c, "SELECT count(*) FROM job -> (892)")
	hinted := sqltest.Rows(t, c, "/*+ SeqScan(job) */ EXPLAIN DELETE FROM job WHERE at < 0")
	if !strings.Contains(hinted, "Seq Scan") {
		t.Errorf("EXPLAIN shows the plan without the hint:\n%s", hinted)
	}
}

// A condition on the result of outer joins must wait for all of them, in whichever order they run.
func TestFilterFollowsItsOuterJoins(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE a AS SELECT i k FROM generate_series(1, 4) i; CREATE TABLE d AS TABLE a;
		CREATE TABLE b AS SELECT k FROM a WHERE k < 4;
		CREATE TABLE c (k, gone) AS VALUES (1, true), (2, NULL)`)
	for _, order := range []string{"((a b) c) d", "(a (b c)) d", "((a d) b) c", "(a d) (b c)", "((a b) d) c"} {
		hint := "/*+ Leading((" + order + ")) */ "
		query := "SELECT string_agg(a.k::text, '' ORDER BY a.k) FROM a LEFT JOIN b ON b.k = a.k " +
			"LEFT JOIN c ON c.k = b.k JOIN d ON d.k = a.k WHERE c.gone IS NULL"
		shown := sqltest.Rows(t, c, hint+"EXPLAIN "+query)
		if got := sqltest.Rows(t, c, hint+query); got != "234" || !strings.Contains(shown, "Hints Followed") {
			t.Errorf("the order %s yields %s:\n%s", order, got, shown)
		}
	}
}

// Parsing and planning take several times the allocations of a lookup whose plan is cached.
func TestCommentsAndIndexesDoNotDisableTheCaches(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE plain (id int PRIMARY KEY, mail text, state text);
		CREATE TABLE indexed (LIKE plain INCLUDING ALL);
		CREATE INDEX ON indexed (lower(mail)); CREATE INDEX ON indexed (mail) WHERE state = 'open'`)
	allocations := func(run func(i int)) float64 {
		i := 100
		return testing.AllocsPerRun(200, func() { i++; run(i) })
	}
	simple := func(format string) float64 {
		return allocations(func(i int) { sqltest.Rows(t, c, fmt.Sprintf(format, i)) })
	}
	limit := 1.5 * simple("SELECT mail FROM plain WHERE id = %d")
	for _, format := range []string{
		"SELECT mail FROM indexed WHERE id = %d",
		"SELECT mail FROM indexed WHERE mail = '%d' AND state = 'open'",
		"SELECT mail FROM plain WHERE id = %[1]d /* trace %[1]d */",
		"-- trace %[1]d\nSELECT mail FROM plain WHERE id = %[1]d",
	} {
		if got := simple(format); got > limit {
			t.Errorf("%q takes %.0f allocations, want at most %.0f", format, got, limit)
		}
	}
	unnamed := func(comment func(int) int) float64 {
		return allocations(func(i int) {
			text := fmt.Sprintf("/* trace %d */ SELECT mail FROM plain WHERE id = $1", comment(i))
			r := c.PgConn().ExecParams(t.Context(), text, [][]byte{[]byte("1")}, nil, nil, nil).Read()
			if r.Err != nil {
				t.Fatal(r.Err)
			}
		})
	}
	if same, got := unnamed(func(int) int { return 100 }), unnamed(func(i int) int { return i }); got > 1.5*same {
		t.Errorf("a Parse with a new comment takes %.0f allocations instead of %.0f", got, same)
	}
}

func TestStatementsKeepTheirOwnComments(t *testing.T) {
	n := sqlscript.StartNode(t)
	c, other := n.Connect(t, ""), n.Connect(t, "")
	sqltest.Rows(t, c, "CREATE TABLE t (k int); CREATE ROLE other; GRANT ALL ON t TO other")
	sqltest.Rows(t, other, "SET ROLE other")
	for range 3 {
		sqltest.Rows(t, c, "SELECT /* mine */ FROM t WHERE k = 1")
		sqltest.Rows(t, c, "SELECT 1 /* /* ab */ */")
		sqltest.Rows(t, c, "PREPARE p AS SELECT /* mine */ 1; DEALLOCATE p")
	}
	sqltest.Script(t, other, `
		SELECT /* ours */ FROM t WHERE k = 2 -> SELECT 0
		SELECT 1 /* /* ab /* */ -> 42601
		PREPARE p AS SELECT /* ours */ 1 -> PREPARE
		SELECT statement FROM pg_prepared_statements -> (PREPARE p AS SELECT /* ours */ 1)
		SELECT '/* a */', $$-- b$$ -> (/* a */,-- b)`)
	sqltest.Script(t, c, `SELECT query FROM cairn.statements WHERE username = 'other' AND query ~ 'FROM t' `+
		`-> (SELECT /* ours */ FROM t WHERE k = $1)`)
}

// outdated has statistics that take a common kind for a rare one.
const outdated = `
	CREATE TABLE item (id int PRIMARY KEY, kind int, owner int, note text) WITH (autovacuum_enabled = off);
	INSERT INTO item SELECT i, i % 1000, i % 400 FROM generate_series(1, 4000) i;
	CREATE INDEX ON item (kind); CREATE INDEX ON item (owner); ANALYZE item;
	INSERT INTO item SELECT i, 5, i % 400 FROM generate_series(4001, 7000) i`

const ofOwner = "SELECT count(note) + count(*) FROM item WHERE kind = 5 AND owner = $1"

func TestMisestimatedPlanIsReplaced(t *testing.T) {
	for way, prepare := range ways {
		for _, owners := range []string{"1 1 1 1 1 1 1 1", "1 2 3 4 5 6 7 8"} {
			t.Run(way, func(t *testing.T) {
				c := sqlscript.StartNode(t).Connect(t, "")
				sqltest.Rows(t, c, outdated)
				run := prepare(t, c, "q", ofOwner, "int")
				var reads []int
				for owner := range strings.FieldsSeq(owners) {
					reads = append(reads, entriesRead(t, c, func() { run(owner) }))
				}
				for i, n := range reads {
					if (i == 0 && n < 3000) || (i >= 3 && n > 100) {
						t.Fatalf("the executions for the owners %s read %v entries", owners, reads)
					}
				}
			})
		}
	}
}

// The newest orders have no items, and the other index of the items looks selective although it is not for most orders.
func TestAttemptsAreBounded(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE purchase (id int PRIMARY KEY, tenant int);
		CREATE TABLE item (purchase int, n int, tenant int, PRIMARY KEY (purchase, n)); CREATE INDEX ON item (tenant);
		INSERT INTO purchase SELECT i, i % 2 * (i % 199) FROM generate_series(1, 5000) i;
		INSERT INTO item SELECT id, n, tenant FROM purchase, generate_series(1, 2) n WHERE id <= 3000; ANALYZE`)
	const query = `SELECT id FROM purchase p
		WHERE EXISTS (SELECT FROM item WHERE purchase = p.id AND tenant = p.tenant)`
	for _, rest := range []string{
		"ORDER BY id DESC LIMIT 2", "ORDER BY id DESC LIMIT 1500", "AND id > 3000 LIMIT 1",
		"ORDER BY id DESC LIMIT 2 FOR UPDATE SKIP LOCKED",
		"AND random() < 2 ORDER BY id DESC LIMIT 2",
		"AND id + 0 = id AND EXISTS (SELECT FROM item WHERE n + 0 = p.id - 2998) ORDER BY id LIMIT 1 FOR UPDATE",
	} {
		query := query + " " + rest
		var reads []int
		for range 6 {
			reads = append(reads, entriesRead(t, c, func() { sqltest.Rows(t, c, query) }))
		}
		if slices.Max(reads) > 100_000 {
			t.Errorf("the executions of %s read %v entries", query, reads)
		}
	}
}

// The plan is bad for the large kind, and its correction would be bad for the large owner.
func TestCorrectionSparesOtherValues(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, outdated+`; INSERT INTO item SELECT i, 2000, 7 FROM generate_series(7001, 7500) i;
		PREPARE q (int, int) AS SELECT count(note) FROM item WHERE kind = $1 AND owner = $2`)
	read := func(kind, owner int) int {
		return entriesRead(t, c, func() { sqltest.Rows(t, c, fmt.Sprintf("EXECUTE q (%d, %d)", kind, owner)) })
	}
	for kind := range 5 {
		read(kind, 7)
	}
	before := read(6, 7)
	var reads []int
	for owner := range 5 {
		reads = append(reads, read(5, owner))
	}
	if after := read(6, 7); after != before || reads[4] >= reads[0]/2 {
		t.Errorf("the large kind has read %v entries, and a small one %d and then %d", reads, before, after)
	}
}

// The estimates of the chosen plans are right, and only those of the better ones are too high.
func TestRepeatedQueryTriesGuesses(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE shop (id int PRIMARY KEY, closed bool);
		CREATE TABLE sale (id int PRIMARY KEY, shop int, at int, amount int, note text);
		CREATE INDEX ON sale (at); CREATE INDEX ON sale (shop);
		INSERT INTO shop SELECT i, i >= 70 FROM generate_series(0, 99) i;
		INSERT INTO sale SELECT i, CASE WHEN i <= 30 THEN 69 + i ELSE i % 70 END, i, i - 1
			FROM generate_series(1, 20000) i;
		ANALYZE`)
	for query, gains := range map[string]bool{
		"SELECT id FROM sale WHERE amount < 50 ORDER BY at LIMIT 10":                                       true,
		"SELECT (SELECT closed FROM shop WHERE id = shop) FROM sale WHERE amount < 50 ORDER BY at LIMIT 9": true,
		"SELECT min(at) FROM sale WHERE amount < 3":                                                        true,
		"SELECT sum(amount) FROM sale JOIN shop ON shop.id = shop WHERE closed":                            true,
		"SELECT sum(amount) FROM sale JOIN shop ON shop.id = shop, unnest('{1}'::int[]) WHERE closed":      true,
		"SELECT at FROM sale WHERE amount < 50 ORDER BY at DESC LIMIT 10":                                  false,
		"SELECT id FROM sale WHERE amount < 50 AND random() < 2 ORDER BY at LIMIT 10":                      false,
	} {
		var reads []int
		results := map[string]bool{}
		for range 6 {
			reads = append(reads, entriesRead(t, c, func() { results[sqltest.Rows(t, c, query)] = true }))
		}
		isAsExpected := reads[5] == reads[0]
		if gains {
			isAsExpected = reads[5] < reads[0]/10
		}
		if !isAsExpected || reads[0] < 20000 || slices.Max(reads) > 2*reads[0] || len(results) != 1 {
			t.Errorf("the executions of %s read %v entries, and return %v", query, reads, results)
		}
	}
	sqltest.Script(t, c, "SELECT calls, corrects FROM cairn.plan_history WHERE query ~ '^SELECT at FROM' -> (6,NULL)")
}

// The statement has no parameters, so all tenants have the same values.
func TestCorrectionSparesOtherTenantsOfAPolicy(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, outdated+"; ANALYZE item")
	const query = "SELECT count(note) FROM item WHERE kind = (SELECT current_setting('app.kind')::int)"
	read := func(kind int) int {
		sqltest.Rows(t, c, fmt.Sprint("SET app.kind = ", kind))
		return entriesRead(t, c, func() { sqltest.Rows(t, c, query) })
	}
	before := read(6)
	for range 4 {
		read(5)
	}
	if shown := sqltest.Explain(t, c, query); !strings.Contains(shown, "Seq Scan") {
		t.Errorf("the plan was not corrected:\n%s", shown)
	}
	if after := read(6); after != before {
		t.Errorf("a small tenant has read %d entries, and then %d", before, after)
	}
}

// A statement with effects has no fallback, but a plan without loops is safe to try.
func TestMisestimatedWriteIsReplaced(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, outdated)
	var reads []int
	for range 3 {
		reads = append(reads, entriesRead(t, c, func() {
			sqltest.Rows(t, c, "UPDATE item SET note = 'x' WHERE kind = 5 AND owner = 1")
		}))
	}
	if reads[0] < 3000 || reads[2] > 100 {
		t.Errorf("the executions read %v entries", reads)
	}
}

func TestCorrectionIsShownAndYieldsToAPin(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, outdated)
	query := withLiteral(ofOwner, "1")
	for range 4 {
		sqltest.Rows(t, c, query)
	}
	if shown := sqltest.Explain(t, c, query); !strings.Contains(shown, "item_owner_idx") {
		t.Errorf("EXPLAIN does not show the corrected plan:\n%s", shown)
	}
	const history = "FROM cairn.plan_history WHERE query LIKE 'SELECT count(note)%'"
	sqltest.Script(t, c, `
		SELECT calls, misestimated, corrects = lag(planid) OVER (ORDER BY calls) `+history+` -> (1,1,NULL;3,0,t)
		SELECT count(cairn.pin_plan(queryid, planid)) `+history+` AND misestimated > 0 -> (1)`)
	for i := range 8 {
		text := query + []string{"", "; -- trace"}[i/4]
		if read := entriesRead(t, c, func() { sqltest.Rows(t, c, text) }); read < 3000 {
			t.Fatalf("the pinned plan was replaced by one that reads %d entries", read)
		}
	}
}

func TestMisestimatedPlanGetsIndexAdvice(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, outdated+"; DROP INDEX item_owner_idx")
	for range 2 {
		sqltest.Rows(t, c, withLiteral(ofOwner, "1"))
	}
	advice := sqltest.Rows(t, c, "SELECT max(index_advice) FROM cairn.plan_history")
	if !strings.HasPrefix(advice, "CREATE INDEX ON public.item (") || !strings.Contains(advice, "owner") {
		t.Errorf("the advice is %q", advice)
	}
}

// The table grows by less than would make it due for an analysis.
func TestMisestimatedPlanLeadsToAnAnalysis(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE item (id int PRIMARY KEY, kind int, note text); CREATE INDEX ON item (kind);
		INSERT INTO item SELECT i, i % 5000 FROM generate_series(1, 10000) i; ANALYZE item`)
	sqltest.Rows(t, c, "INSERT INTO item SELECT i, 5 FROM generate_series(10001, 10900) i")
	sqltest.Rows(t, c, "SELECT count(note) FROM item WHERE kind = 5")
	wait.Until(t, "the statistics have the new common value", func() bool {
		return sqltest.Rows(t, c, "SELECT (most_common_freqs[1] > 0.05)::text FROM pg_stats "+
			"WHERE tablename = 'item' AND attname = 'kind'") == "true"
	})
}

func TestNestedNotInReadsItsQueryOnce(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE t (id int PRIMARY KEY, a int);
		INSERT INTO t SELECT i, nullif(i % 50, 11) FROM generate_series(1, 200) i; ANALYZE t`)
	read := entriesRead(t, c, func() {
		sqltest.Script(t, c, "SELECT count(*) FROM t WHERE NOT EXISTS "+
			"(SELECT FROM t x WHERE x.id = t.id AND x.a NOT IN (SELECT a FROM t WHERE a < 10)) -> (44)")
	})
	if read > 1000 {
		t.Errorf("the query has read %d entries", read)
	}
}

func TestConstantConditionsEndQueriesEarly(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE tenant (id bigint PRIMARY KEY, name text);
		CREATE TABLE sale (id int PRIMARY KEY, tenant bigint, buyer int, note text); CREATE INDEX ON sale (buyer);
		INSERT INTO tenant SELECT i, 't' || i FROM generate_series(0, 99) i;
		INSERT INTO sale SELECT i, i % 2, i / 3, 'n' || i FROM generate_series(1, 9000) i; ANALYZE`)
	for query, want := range map[string]string{
		"SELECT count(*) FROM sale WHERE tenant = 1 AND tenant = 0":                               "0",
		"SELECT count(*) FROM sale WHERE note = 'n1' AND note = 'n2'":                             "0",
		"SELECT id FROM sale WHERE tenant = 1 AND tenant = 1 LIMIT 1":                             "1",
		"SELECT DISTINCT ON (buyer) id FROM sale WHERE note > '' ORDER BY buyer, id DESC LIMIT 2": "2;5",
		"SELECT DISTINCT ON (tenant) id FROM sale WHERE tenant = 1 ORDER BY tenant, id DESC":      "8999",
		`SELECT s.id, name FROM sale s JOIN tenant t ON t.id = s.tenant WHERE s.tenant = 1
			ORDER BY s.id DESC LIMIT 2`: "8999,t1;8997,t1",
	} {
		for range 3 { // The later executions have parameters in place of the literals.
			var got string
			if read := entriesRead(t, c, func() { got = sqltest.Rows(t, c, query) }); got != want || read > 1100 {
				t.Errorf("%s returns %s after %d entries, want %s", query, got, read, want)
			}
		}
	}
}

func TestRowsFromTheScanCacheAreCounted(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE t (id int PRIMARY KEY, k int) WITH (autovacuum_enabled = off);
		INSERT INTO t SELECT i, i FROM generate_series(1, 6000) i; ANALYZE t`)
	for _, clause := range []string{"WHERE k = 1", "WHERE k < 0", "WHERE k IS NULL", "OFFSET 6000"} {
		if n := entriesRead(t, c, func() { sqltest.Run(t, c, "SELECT * FROM t "+clause) }); n != 6000 {
			t.Errorf("%s: %d rows are counted", clause, n)
		}
	}
}

func TestValuesOutsideAPartialIndexShareAPlan(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE job (id int PRIMARY KEY, owner int, code varchar(9), note text)
			WITH (autovacuum_enabled = off);
		INSERT INTO job SELECT i, i, i FROM generate_series(1, 2000) i; ANALYZE job`)
	for _, one := range []struct{ predicate, condition string }{
		{"owner = 7", "owner = $1"}, {"owner = 7", "$1::bigint = owner"}, {"owner IN (7, 8)", "owner = $1"},
		{"owner < 9", "owner = $1"}, {"owner < 9", "owner BETWEEN $1 AND $1 + 1"},
		{"owner < 9", "owner IN ($1, $1 + 1)"}, {"owner IN (6, 7, 8)", "owner IN ($1, $1 + 1)"},
		{"code IN ('7', '8')", "code = $1::text"}, {"code IN ('7', '8')", "code IN ($1::text, '8')"},
		{"owner = 7 OR note = ''", "owner = $1"}, {"owner > 0 AND owner < 9", "owner = $1"},
	} {
		sqltest.Rows(t, c, "CREATE INDEX part ON job (id) WHERE "+one.predicate)
		sqltest.Rows(t, c, "PREPARE p (int) AS SELECT count(note) FROM job WHERE "+one.condition)
		for owner := 100; owner < 103; owner++ {
			sqltest.Rows(t, c, fmt.Sprintf("EXECUTE p (%d)", owner))
		}
		if shown := sqltest.Explain(t, c, "EXECUTE p (104)"); !strings.Contains(shown, "$1") {
			t.Errorf("%+v: another value has a plan of its own:\n%s", one, shown)
		}
		if read := entriesRead(t, c, func() { sqltest.Rows(t, c, "EXECUTE p (7)") }); read > 100 {
			t.Errorf("%+v: a value within the index reads %d entries", one, read)
		}
		sqltest.Rows(t, c, "DEALLOCATE p; DROP INDEX part")
	}
	sqltest.Rows(t, c, "CREATE INDEX ON job (id) WHERE owner IN (7, 8, NULL)")
	sqltest.Script(t, c, `
		SELECT count(*) FROM job WHERE owner IN (7, 9) -> (2)
		SELECT count(*) FROM job WHERE owner = ANY ('{8,9,NULL}') -> (2)
		SELECT count(*) FROM job WHERE owner NOT IN (7, 8) -> (1998)
		SELECT count(*) FROM job WHERE owner = ALL ('{}') -> (2000)`)
}
