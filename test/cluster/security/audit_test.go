//go:build integration

package security

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/wait"
)

// TestAudit lets the owner of audited tables try to use them without a record.
func TestAudit(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "audit.log")
	node := cluster.StartCluster(t, 3, "--audit-log="+path, "--log-level=error").Nodes[0]
	r := &rightsRun{node: node}
	root := node.Connect(t)
	r.run(t, root, "CREATE ROLE keeper LOGIN CREATEDB", "CREATE DATABASE shop OWNER keeper")
	root, c := r.connect(t, "postgres", "shop"), r.connect(t, keeper, "shop")
	r.run(t, c, `CREATE TABLE teams (id int PRIMARY KEY); INSERT INTO teams VALUES (1), (2);
		CREATE TABLE pay (id int PRIMARY KEY, team int REFERENCES teams ON DELETE CASCADE, tags text[]);
		CREATE INDEX ON pay USING gin (tags); INSERT INTO pay VALUES (1, 1, '{a}'), (2, 2, '{b}'); ANALYZE pay;
		CREATE TABLE claims (id int REFERENCES pay); CREATE VIEW shown AS TABLE pay;
		CREATE TABLE parts (id int) PARTITION BY LIST (id); CREATE TABLE one PARTITION OF parts FOR VALUES IN (1);
		CREATE TABLE parent (); CREATE TABLE child () INHERITS (parent); PREPARE early AS TABLE pay; EXECUTE early`)
	before := sqltest.Rows(t, c, "SELECT now()")
	r.run(t, root, "ALTER TABLE pay SET (audit = 'all'); ALTER TABLE parts SET (audit = 'writes')",
		"ALTER TABLE parent SET (audit = 'writes')")
	sqltest.Script(t, c, `ALTER TABLE pay RESET (audit) -> 42501
		ALTER TABLE one SET (audit = 'none') -> 42501`)
	sqltest.Script(t, root, `ALTER TABLE one RESET (audit) -> 42P16
		ALTER TABLE pay SET (audit = 'some') -> 22023`)

	for line := range strings.Lines(strings.ReplaceAll(auditProbes, "BEFORE", "'"+before+"'")) {
		statement, want, _ := strings.Cut(strings.TrimSpace(line), " -> ")
		start := len(read(t, path))
		r.try(t, c, statement)
		got := accessesIn(t, read(t, path)[start:])
		if got != want {
			t.Errorf("%s: recorded %s instead of %s", statement, got, want)
		}
	}
	estimated := sqltest.Rows(t, c, `SELECT plan ~ 'rows=' FROM cairn.plan_history
		WHERE query IN ('TABLE teams', 'SELECT count(*) FROM pay') ORDER BY query`)
	expect(t, "the estimates in the plan history", estimated, "f;t")
	r.run(t, c, "/*"+strings.Repeat("secret", 3000)+"*/ GRANT SELECT ON "+
		strings.Repeat("teams, ", 2000)+"one TO PUBLIC",
		"DO $$ BEGIN EXECUTE 'GRA' || 'NT DELETE ON teams TO PUBLIC'; END $$", "SET standard_conforming_strings = off",
		`COMMENT ON TABLE teams IS 'a\' secret'`, "SET dialect = mysql",
		`/* secret */ ALTER TABLE teams ADD a varchar(9) DEFAULT "secret", ADD last int`)
	log := read(t, path)
	for _, want := range []string{"one TO PUBLIC", "GRANT DELETE", "ADD last int", `"msg":"denial"`} {
		if !strings.Contains(log, want) {
			t.Errorf("the log lacks %s", want)
		}
	}
	if strings.Contains(log, "secret") || strings.Contains(log, "4111111111111111") {
		t.Error("the log has a secret")
	}

	r.run(t, c, "SET dialect = postgres")
	must(t, errors.Join(os.Remove(path), os.Symlink("/dev/full", path)))
	node.Signal(t, syscall.SIGHUP)
	wait.Until(t, "the log to fail", func() bool { return sqltest.Run(t, c, "INSERT INTO one VALUES (1)") == "58030" })
	sqltest.Script(t, c, `DROP TABLE claims -> 58030
		TABLE claims -> (1)`)
	_, err := pgx.Connect(t.Context(), r.url(keeper, "shop"))
	expect(t, "a login", fmt.Sprint(err), "58030")
	r.run(t, r.connect(t, "postgres", "shop"), "DROP TABLE claims")
}

// TestOwnerCannotEndAuditing combines each way to change or lose an audited table with each way to bring it back from
// before it was audited.
func TestOwnerCannotEndAuditing(t *testing.T) {
	t.Parallel()
	r := &rightsRun{node: cluster.StartCluster(t, 1).Nodes[0]}
	r.run(t, r.node.Connect(t), "CREATE ROLE keeper LOGIN CREATEDB")
	outside := r.connect(t, keeper, "postgres")
	for i, change := range []string{
		"ALTER TABLE pay RENAME TO wages; ALTER TABLE whole DETACH PARTITION part; ALTER TABLE child NO INHERIT wages",
		"TRUNCATE pay, whole; ALTER TABLE pay ALTER n TYPE text, ADD PRIMARY KEY (id); REFRESH MATERIALIZED VIEW kept",
		"ALTER TABLE pay SET UNLOGGED, SET (fillfactor = 50); ALTER TABLE pay RESET (fillfactor)",
		"DROP TABLE pay, whole CASCADE",
		"DROP SCHEMA public CASCADE",
	} {
		name := fmt.Sprint("shop", i)
		r.run(t, outside, "CREATE DATABASE "+name)
		r.visit(t, keeper, name, `CREATE TABLE pay (id int, n int); CREATE TABLE child () INHERITS (pay);
			CREATE TABLE whole (id int) PARTITION BY LIST (id); CREATE TABLE part PARTITION OF whole DEFAULT;
			CREATE TABLE gone PARTITION OF whole FOR VALUES IN (1);
			CREATE MATERIALIZED VIEW kept AS SELECT id FROM pay`)
		fill := strings.NewReplacer("$db", name, "$before", "'"+sqltest.Rows(t, outside, "SELECT now()")+"'").Replace
		r.visit(t, "postgres", name, `DROP TABLE gone; ALTER TABLE pay SET (audit = 'all');
			ALTER TABLE whole SET (audit = 'all'); ALTER MATERIALIZED VIEW kept SET (audit = 'all')`)
		for _, step := range []struct{ in, statement, result string }{
			{"$db", change, "$db"},
			{"postgres", "CREATE DATABASE copy_$db TEMPLATE $db", "copy_$db"},
			{"postgres", "SELECT cairn.create_branch('new_$db', '$db')", "new_$db"},
			{"postgres", "SELECT cairn.create_branch('old_$db', '$db', $before)", "old_$db"},
			{"$db", "SELECT * FROM cairn.flashback($before, database => '$db')", "$db"},
			{"$db", change, "$db"},
			{"postgres", "DROP DATABASE $db", "postgres"},
			{"postgres", "SELECT cairn.create_branch('late_$db', '$db', $before)", "late_$db"},
			{"postgres", "SELECT * FROM cairn.flashback($before, database => '$db')", "$db"},
		} {
			r.visit(t, keeper, fill(step.in), fill(step.statement))
			unaudited := r.visit(t, keeper, fill(step.result), `SELECT relname FROM pg_class
				WHERE relowner = 'keeper'::regrole AND relkind IN ('r', 'p', 'm')
				AND ('audit=all' = ANY (reloptions)) IS NOT TRUE`)
			if unaudited != "" {
				t.Errorf("%s; %s: not audited: %s", change, step.statement, unaudited)
			}
		}
	}
}

func TestDroppedOriginalIsAuditedLikeItsSuccessor(t *testing.T) {
	t.Parallel()
	r := &rightsRun{node: cluster.StartCluster(t, 1).Nodes[0]}
	r.run(t, r.node.Connect(t), "CREATE ROLE keeper LOGIN CREATEDB")
	outside := r.connect(t, keeper, "postgres")
	r.run(t, outside, "CREATE DATABASE shop")
	r.visit(t, keeper, "shop", "CREATE TABLE pay (id int)")
	var returns []string // These bring back the original and its first copy.
	for range 2 {
		now := sqltest.Rows(t, outside, "SELECT now()")
		returns = append(returns, "SELECT * FROM cairn.flashback('"+now+"', database => 'shop')")
		r.run(t, outside, "DROP DATABASE shop", returns[0])
	}
	r.run(t, outside, "CREATE DATABASE heir TEMPLATE shop")
	r.visit(t, "postgres", "heir", "ALTER TABLE pay SET (audit = 'all')")
	r.run(t, outside, "DROP DATABASE heir")
	for _, bringBack := range slices.Backward(returns) {
		r.run(t, outside, "DROP DATABASE shop", bringBack)
		options := r.visit(t, keeper, "shop", "SELECT reloptions FROM pg_class WHERE relname = 'pay'")
		expect(t, "the parameters", options, "audit=all")
	}
}

// TestAuditFollowsFormerRelatives reads rows that have left an audited table's hierarchy or database.
func TestAuditFollowsFormerRelatives(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "audit.log")
	r := &rightsRun{node: cluster.StartCluster(t, 1, "--audit-log="+path).Nodes[0]}
	outside := r.node.Connect(t)
	r.run(t, outside, "CREATE ROLE keeper LOGIN CREATEDB", "CREATE DATABASE shop OWNER keeper")
	r.visit(t, keeper, "shop", `CREATE TABLE pay (id int PRIMARY KEY); CREATE TABLE guesses AS SELECT 1 AS id;
		CREATE TABLE whole (id int) PARTITION BY LIST (id); CREATE TABLE part PARTITION OF whole DEFAULT;
		INSERT INTO whole VALUES (1); INSERT INTO pay VALUES (1)`)
	r.visit(t, keeper, "postgres", "SELECT cairn.create_branch('spare', 'shop')")
	before := "'" + sqltest.Rows(t, outside, "SELECT now()") + "'"
	r.run(t, outside, "DROP DATABASE spare")
	r.visit(t, "postgres", "shop", `ALTER TABLE whole DETACH PARTITION part; ALTER TABLE whole SET (audit = 'all');
		ALTER TABLE pay SET (audit = 'all')`)
	r.visit(t, keeper, "postgres", "SELECT cairn.create_branch('revived', 'spare', "+before+")")
	c := r.connect(t, keeper, "shop")
	r.run(t, c, `BEGIN; CREATE TABLE top (id int PRIMARY KEY) PARTITION BY LIST (id);
		CREATE TABLE middle PARTITION OF top DEFAULT PARTITION BY LIST (id);
		ALTER TABLE middle ATTACH PARTITION pay DEFAULT`)
	for _, probe := range []struct {
		conn            *pgx.Conn
		statement, want string
	}{
		{c, "ALTER TABLE guesses ADD FOREIGN KEY (id) REFERENCES top; ROLLBACK", "read pay"},
		{c, "TABLE whole FOR SYSTEM_TIME AS OF " + before, "read part"},
		{c, "SELECT * FROM whole AS OF SYSTEM TIME " + before, "read part"},
		{c, "SELECT * FROM cairn.row_changes('whole', " + before + ")", "read whole"},
		{c, "TABLE part", "nothing"},
		{r.connect(t, keeper, "revived"), "TABLE pay", "read pay"},
	} {
		start := len(read(t, path))
		r.run(t, probe.conn, probe.statement)
		expect(t, probe.statement, accessesIn(t, read(t, path)[start:]), probe.want)
	}
}

// visit returns the rows of some statements, and leaves no session behind in their database.
func (r *rightsRun) visit(t *testing.T, user, database, statements string) string {
	c := r.connect(t, user, database)
	defer c.Close(t.Context())
	return sqltest.Rows(t, c, statements)
}

func TestAuditOfPreparedTransactions(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "audit.log")
	r := &rightsRun{node: cluster.StartCluster(t, 1, "--audit-log="+path).Nodes[0]}
	first, second := r.node.Connect(t), r.node.Connect(t)
	r.run(t, first, "CREATE TABLE pay (id int) WITH (audit = 'writes')")
	for command, outcome := range map[string]string{"COMMIT": "committed", "ROLLBACK": "rolled back"} {
		r.run(t, first, "BEGIN", "INSERT INTO pay VALUES (1)", "PREPARE TRANSACTION 'secret'")
		xid := sqltest.Rows(t, second, "SELECT transaction FROM pg_prepared_xacts")
		r.run(t, second, command+" PREPARED 'secret'")
		for _, step := range []string{"prepared", "started", outcome} {
			expect(t, "the log", read(t, path), fmt.Sprintf(`"outcome":%q,"changes":1,"xid":%s`, step, xid))
		}
	}
	if strings.Contains(read(t, path), "secret") {
		t.Error("the log has a secret")
	}
}

const auditProbes = `TABLE teams -> nothing
	EXECUTE early -> read pay
	SELECT * FROM shown WHERE id <> 4111111111111111 AND tags @> '{secret}' -> read pay, statistics pay
	DECLARE unused CURSOR WITH HOLD FOR SELECT FROM pay WHERE id % 2 = 0; ROLLBACK -> statistics pay
	SELECT count(*) FROM pay -> read pay
	SET LOCAL enable_hashjoin = off; SELECT tags FROM (VALUES (1), (2)) v (id) JOIN pay USING (id) -> read pay
	SET LOCAL debug_parallel_query = on; SELECT count(tags) FROM teams t JOIN pay ON t.id = team + 0 -> read pay
	COPY pay TO STDOUT -> read pay
	DECLARE c CURSOR WITH HOLD FOR TABLE pay -> read pay
	DO $$ BEGIN PERFORM 1 / (id - id) FROM pay; EXCEPTION WHEN OTHERS THEN END $$ -> read pay
	SELECT table_to_xml('pay', true, true, '') -> read pay
	SELECT * FROM pg_stats -> statistics pay
	CREATE STATISTICS tuning ON id, (team + 1) FROM pay; ANALYZE pay -> read pay
	VACUUM ANALYZE -> read pay
	TABLE pg_stats_ext -> statistics pay
	TABLE pg_stats_ext_exprs -> statistics pay
	REINDEX TABLE pay -> read pay
	REINDEX TABLE CONCURRENTLY pay -> read pay
	CREATE UNIQUE INDEX CONCURRENTLY ON pay (id, team) -> read pay
	ALTER TABLE pay ADD CHECK (id > 0) -> read pay
	ALTER TABLE pay ALTER team SET NOT NULL; ROLLBACK -> read pay
	ALTER TABLE pay ADD EXCLUDE (team WITH =); ROLLBACK -> read pay
	ALTER TABLE teams ADD FOREIGN KEY (id) REFERENCES pay; ROLLBACK -> read pay
	CREATE MATERIALIZED VIEW m WITH (incremental) AS TABLE pay; ROLLBACK -> read pay
	SELECT * FROM pay TABLESAMPLE SYSTEM (100) -> read pay
	CREATE TABLE top (LIKE pay) PARTITION BY LIST (id); ALTER TABLE top ATTACH PARTITION pay DEFAULT -> read pay
	ANALYZE top -> read pay
	SELECT * FROM pg_stats WHERE tablename = 'top' -> statistics pay
	ALTER TABLE top DETACH PARTITION pay -> nothing
	SELECT * FROM pg_stats WHERE tablename = 'top'; DROP TABLE top -> statistics top
	SELECT * FROM cairn.check('pay') -> read pay
	CREATE INDEX ON pay ((id + 1)) -> read pay
	TABLE pay FOR SYSTEM_TIME AS OF BEFORE -> read pay
	SELECT * FROM pay AS OF SYSTEM TIME BEFORE -> read pay
	SELECT cairn.create_branch('copy', 'shop', BEFORE) -> read pay
	INSERT INTO claims VALUES (1) -> read pay
	INSERT INTO pay VALUES (1) ON CONFLICT (id) DO UPDATE SET team = 1 WHERE false -> read pay, write pay
	EXPLAIN TABLE pay FOR SYSTEM_TIME AS OF BEFORE -> statistics pay
	EXPLAIN TABLE shown -> statistics pay
	MERGE INTO pay USING claims c ON c.id = pay.id WHEN MATCHED THEN UPDATE SET tags = NULL -> read pay, write pay
	VACUUM pay -> read pay
	SELECT * FROM cairn.flashback(BEFORE, '{pay}') -> read pay, write pay
	DELETE FROM teams WHERE id = 2 -> read pay, write pay
	CREATE TABLE above (); ALTER TABLE pay INHERIT above -> nothing
	SELECT * FROM cairn.row_changes('above', BEFORE) -> read pay
	DROP TABLE pay CASCADE -> nothing
	TABLE pay FOR SYSTEM_TIME AS OF BEFORE -> read pay
	TABLE parts -> nothing
	INSERT INTO parts VALUES (1) -> write one
	CREATE TABLE two (id int); ALTER TABLE parts ATTACH PARTITION two DEFAULT; INSERT INTO two VALUES (2) -> write two
	ALTER TABLE parts DETACH PARTITION one; TRUNCATE one -> write one
	ALTER TABLE one ALTER id TYPE int8 USING 7 -> write one
	CREATE TABLE heir () INHERITS (one); INSERT INTO heir VALUES (1) -> write heir
	CREATE TABLE ward (LIKE one); ALTER TABLE ward INHERIT one; INSERT INTO ward VALUES (1) -> write ward
	INSERT INTO child DEFAULT VALUES -> write child`

// accessesIn lists the distinct accesses of the keeper in a part of an audit log.
func accessesIn(t *testing.T, log string) string {
	found := map[string]bool{}
	for line := range strings.Lines(log) {
		var r struct{ Msg, User, Access, Table string }
		must(t, json.Unmarshal([]byte(line), &r))
		if r.Msg == "access" && r.User == keeper {
			found[r.Access+" "+r.Table] = true
		}
	}
	return cmp.Or(strings.Join(slices.Sorted(maps.Keys(found)), ", "), "nothing")
}
