//go:build integration

package cluster

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/cairndb/cairn/test/harness/wait"
)

// The roles of the sessions in TestRandomConcurrency. Each method does one transaction or one round of schema changes.

const (
	concurrentWriters = 6
	accounts          = 1500
	accountTotal      = 100 * accounts
	// busyAccounts is how many accounts, evenly spread, take part in transfers.
	busyAccounts = 30
	parents      = 12
	children     = 40
)

var concurrencySchema = []string{
	"CREATE TABLE account (id int PRIMARY KEY, balance int NOT NULL, note text)",
	fmt.Sprintf("INSERT INTO account SELECT i, 100, repeat('x', 400) FROM generate_series(0, %d) i", accounts-1),
	"ALTER TABLE account SPLIT AT VALUES (300), (600), (900), (1200)",
	"CREATE TABLE counter (id int PRIMARY KEY, n bigint)",
	"INSERT INTO counter VALUES (1, 0)",
	"CREATE DOMAIN amount AS int",
	"CREATE TABLE parent (id int PRIMARY KEY, code int UNIQUE, n int)",
	"CREATE TABLE child (id int PRIMARY KEY, parent int, quantity int, price amount, tag int, label text)",
	"ALTER TABLE child SET (colocate_by = id)",
	"CREATE TABLE grandchild (id int PRIMARY KEY, child int REFERENCES child ON DELETE CASCADE)",
	"ALTER TABLE grandchild SET (colocate_by = id)",
	fmt.Sprintf("INSERT INTO parent SELECT i, i, 0 FROM generate_series(0, %d) i", parents-1),
	"ALTER TABLE parent SPLIT AT VALUES (0)",
	"ALTER TABLE child SPLIT AT VALUES (0), (20)",
	// Only probeLocks uses these.
	"CREATE TABLE quiet (id int PRIMARY KEY, code int UNIQUE, n int)",
	"INSERT INTO quiet VALUES (1, 1, 0), (2, 2, 0)",
	"ALTER TABLE quiet ADD CONSTRAINT positive CHECK (id > 0) NOT VALID",
	"CREATE TABLE quiet_child (quiet int REFERENCES quiet)",
	"CREATE MATERIALIZED VIEW quiet_view AS SELECT id FROM quiet",
	"CREATE UNIQUE INDEX ON quiet_view (id)",
	// Only probeOldSnapshots uses these.
	"CREATE DOMAIN late_amount AS int",
	"CREATE TABLE late_parent (id int PRIMARY KEY)",
	"CREATE TABLE late (id int PRIMARY KEY, parent int, price late_amount)",
	"INSERT INTO late_parent VALUES (1)",
	"INSERT INTO late VALUES (1, 1, 1)",
	// Only probeTimeouts uses this.
	"CREATE TABLE held (id int PRIMARY KEY, n int)",
	"INSERT INTO held VALUES (1, 0), (2, 0)",
	// Only probeStalledClients uses this.
	"CREATE TABLE stalled (id int PRIMARY KEY)",
	"INSERT INTO stalled VALUES (1)",
}

var (
	// conflicts are the errors that any writing transaction can meet: serialization failures, deadlocks and timeouts.
	conflicts = []string{"40001", "40P01", "55P03", "57014"}
	// violations adds those of constraints.
	violations = append([]string{"23502", "23503", "23505", "23514"}, conflicts...)
)

// setTimeouts gives the session a lock timeout, a statement timeout or, most often, neither. The returned function
// removes them.
func (s *randomSession) setTimeouts() (reset func()) {
	switch timeout := time.Duration(20+s.random.IntN(300)) * time.Millisecond; s.random.IntN(8) {
	case 0:
		s.must(fmt.Sprintf("SET lock_timeout = %d", timeout.Milliseconds()))
	case 1:
		s.must(fmt.Sprintf("SET statement_timeout = %d", timeout.Milliseconds()))
	default:
		return func() {}
	}
	return func() {
		// The timeout may hit RESET itself.
		for s.try(conflicts, "RESET ALL") == "57014" {
		}
	}
}

// abort is rollback for a session that may have a statement timeout.
func (s *randomSession) abort() {
	for s.conn != nil && s.conn.TxStatus() != 'I' && s.run.ctx.Err() == nil {
		s.try(conflicts, "ROLLBACK")
	}
}

// write runs a writing transaction.
func (s *randomSession) write() {
	defer s.linger(20 * time.Millisecond)
	defer s.beginWriting()()
	if s.random.IntN(6) == 0 {
		rows, err := s.exec("UPDATE counter SET n = n + 1 WHERE id = 1 RETURNING n")
		if n := int64(0); err == nil {
			fmt.Sscan(rows[0][0], &n)
			for known := s.run.acknowledged.Load(); known < n && !s.run.acknowledged.CompareAndSwap(known, n); {
				known = s.run.acknowledged.Load()
			}
		}
		return
	}
	defer s.setTimeouts()()
	defer s.abort()
	if s.random.IntN(5) == 0 {
		s.run.count("write " + s.try(violations, "SET default_transaction_isolation = '"+s.level()+"'", s.change()))
		return
	}
	outcome := s.try(conflicts, "BEGIN ISOLATION LEVEL "+s.level())
	if outcome == "" && s.random.IntN(3) == 0 {
		// The snapshot is taken now, and a schema change may commit before the transaction uses the table.
		outcome = s.try(conflicts, "SELECT count(*) FROM counter")
		s.linger(400 * time.Millisecond)
	}
	for steps := 1 + s.random.IntN(3); steps > 0 && outcome == ""; steps-- {
		if s.random.IntN(3) > 0 {
			outcome = s.try(violations, s.change())
		} else {
			outcome = s.try(violations, "SAVEPOINT s")
			if outcome == "" && (s.try(violations, s.change()) != "" || s.random.IntN(2) == 0) {
				outcome = s.try(conflicts, "ROLLBACK TO s")
			}
		}
		s.linger(10 * time.Millisecond)
	}
	if outcome == "" {
		outcome = s.try(violations, "COMMIT")
	}
	s.run.count("write " + outcome)
}

// change returns a statement that changes or locks rows. Some of them violate the constraints that come and go.
func (s *randomSession) change() string {
	r := s.random
	parent, child := r.IntN(parents), r.IntN(children)
	rarely := func(bad, good any) any {
		if r.IntN(8) == 0 {
			return bad
		}
		return good
	}
	row := fmt.Sprintf("(%d, %v, %v, %v, %v, %v)", child, rarely(parents, parent), rarely(-1, 1), rarely(-1, 1),
		rarely(r.IntN(children), child), rarely("NULL", "'a'"))
	insert := "INSERT INTO child (id, parent, quantity, price, tag, label) VALUES " + row
	from := r.IntN(busyAccounts)
	to := (from + 1 + r.IntN(busyAccounts-1)) % busyAccounts
	from, to = from*accounts/busyAccounts, to*accounts/busyAccounts
	transfer := fmt.Sprintf(
		"UPDATE account SET balance = balance + CASE id WHEN %d THEN -1 ELSE 1 END WHERE id IN (%d, %d)",
		from, from, to)
	return s.oneOf(
		transfer, transfer, transfer,
		insert,
		insert+" ON CONFLICT DO NOTHING",
		insert+" ON CONFLICT (id) DO UPDATE SET quantity = excluded.quantity, price = excluded.price, tag = "+
			"excluded.tag",
		fmt.Sprintf("UPDATE child SET quantity = %v, label = %v WHERE parent = %d",
			rarely(-1, 2), rarely("NULL", "'b'"), parent),
		fmt.Sprintf("UPDATE child SET parent = %v, price = %v WHERE id = %d",
			rarely(parents, parent), rarely(-1, 2), child),
		fmt.Sprintf("DELETE FROM child WHERE id = %d", child),
		fmt.Sprintf("INSERT INTO grandchild (id, child) VALUES (%d, %d) ON CONFLICT DO NOTHING",
			r.IntN(children), child),
		fmt.Sprintf("UPDATE parent SET n = n + 1, code = %d WHERE id = %d", parent, parent),
		fmt.Sprintf("UPDATE parent SET n = n + 1 WHERE n %% 5 = %d", r.IntN(5)),
		fmt.Sprintf("DELETE FROM parent WHERE id = %d", parent),
		fmt.Sprintf("INSERT INTO parent (id, code, n) VALUES (%d, %d, 0) ON CONFLICT DO NOTHING", parent, parent),
		fmt.Sprintf("SELECT id FROM parent WHERE id = %d FOR %s", parent, s.oneOf("UPDATE", "SHARE", "KEY SHARE")),
	)
}

// read runs a read-only transaction, which must neither fail nor see a state that never existed.
func (s *randomSession) read() {
	defer s.linger(100 * time.Millisecond)
	defer s.rollback()
	const torn = "a snapshot is inconsistent"
	acknowledged, level := s.run.acknowledged.Load(), s.level()
	fresh := func() {
		if n, ok := s.sum("SELECT n FROM counter"); ok && n < acknowledged {
			s.report("a snapshot misses an acknowledged commit", "the counter is %d, and was %d before",
				n, acknowledged)
		}
	}
	s.run.count("read")
	if s.random.IntN(4) == 0 {
		s.must("SET default_transaction_isolation = '" + level + "'")
		fresh()
		// The result of the second query is streamed. The third is too, although the planner expects few rows.
		s.expect(s.oneOf("SELECT sum(balance) FROM account", "SELECT balance, note FROM account",
			"SELECT balance, note FROM account WHERE id + 0 = id AND balance * 1 = balance"), accountTotal, torn)
		return
	}
	s.must("BEGIN ISOLATION LEVEL " + level + s.oneOf("", " READ ONLY"))
	first, second := "SELECT sum(balance) FROM account WHERE id < 700", "SELECT balance, note FROM account "+
		"WHERE id >= 700"
	if level == "READ COMMITTED" || s.random.IntN(3) == 0 {
		if _, ok := s.numbers("DECLARE c CURSOR FOR SELECT balance FROM account"); !ok {
			return
		}
		first, second = "FETCH 100 FROM c", "FETCH ALL FROM c"
	}
	before, ok := s.sum(first)
	if s.linger(150 * time.Millisecond); !ok {
		return
	}
	if s.expect(second, accountTotal-before, torn); s.conn == nil || s.conn.TxStatus() != 'T' {
		return
	}
	if fresh(); s.conn == nil || s.conn.TxStatus() != 'T' {
		return
	}
	// The two counts must agree whether or not an index answers one of them.
	s.expect(`SELECT (SELECT count(*) FROM child WHERE parent = 3) - (SELECT count(*) FROM child WHERE parent + 0 = 3)`,
		0, "an index disagrees with its table")
	s.numbers("COMMIT")
}

// changingConstraint is a constraint that changeConstraints adds and drops.
type changingConstraint struct {
	// add are the alternative ways to add it, each with its statements separated by semicolons.
	add []string
	// violated is true for the rows of child that violate it.
	violated string
	drop     string
}

var changingConstraints = []changingConstraint{
	{[]string{
		"ALTER TABLE child ADD CONSTRAINT k CHECK (quantity > 0)",
		"ALTER TABLE child ADD CONSTRAINT k CHECK (quantity > 0) NOT VALID;REPAIR;ALTER TABLE child VALIDATE " +
			"CONSTRAINT k",
	}, "quantity <= 0", "ALTER TABLE child DROP CONSTRAINT IF EXISTS k"},
	{[]string{"ALTER TABLE child ALTER label SET NOT NULL"}, "label IS NOT DISTINCT FROM NULL",
		"ALTER TABLE child ALTER label DROP NOT NULL"},
	{[]string{"ALTER TABLE child ADD CONSTRAINT k UNIQUE (tag)"},
		"tag + 0 IN (SELECT tag + 0 FROM child GROUP BY 1 HAVING count(*) > 1)",
		"ALTER TABLE child DROP CONSTRAINT IF EXISTS k"},
	{[]string{"CREATE UNIQUE INDEX k ON child (tag)", "CREATE UNIQUE INDEX CONCURRENTLY k ON child (tag)"},
		"tag + 0 IN (SELECT tag + 0 FROM child GROUP BY 1 HAVING count(*) > 1)", "DROP INDEX IF EXISTS k"},
	{[]string{
		"ALTER TABLE child ADD CONSTRAINT k FOREIGN KEY (parent) REFERENCES parent",
		"ALTER TABLE child ADD CONSTRAINT k FOREIGN KEY (parent) REFERENCES parent (code) ON DELETE CASCADE",
		"ALTER TABLE child ADD CONSTRAINT k FOREIGN KEY (parent) REFERENCES parent DEFERRABLE INITIALLY DEFERRED",
		"ALTER TABLE child ADD CONSTRAINT k FOREIGN KEY (parent) REFERENCES parent NOT VALID;REPAIR;" +
			"ALTER TABLE child VALIDATE CONSTRAINT k",
	}, "parent + 0 NOT IN (SELECT id + 0 FROM parent)", "ALTER TABLE child DROP CONSTRAINT IF EXISTS k"},
	{[]string{"ALTER DOMAIN amount ADD CONSTRAINT k CHECK (VALUE > 0)"}, "price <= 0",
		"ALTER DOMAIN amount DROP CONSTRAINT IF EXISTS k"},
}

// changeConstraints adds a constraint, lets the writers run, and checks that no row violates it.
func (s *randomSession) changeConstraints() {
	k := changingConstraints[s.random.IntN(len(changingConstraints))]
	repair := "DELETE FROM child WHERE " + k.violated
	steps := strings.Split(strings.ReplaceAll(s.oneOf(k.add...), "REPAIR", repair), ";")
	s.must("SET default_transaction_isolation = '" + s.level() + "'")
	s.try(violations, repair)
	outcome := s.try(violations, steps...)
	s.run.count("add constraint " + outcome)
	if outcome == "" {
		s.run.awaitWriters() // Their snapshots may be older than the constraint.
		s.expect("SELECT count(*) FROM child WHERE "+k.violated, 0, "a constraint is violated")
	}
	for s.try(conflicts, k.drop) != "" && s.run.ctx.Err() == nil {
	}
}

// changeStructure runs a schema change that does not invalidate the other sessions' statements.
func (s *randomSession) changeStructure() {
	defer s.linger(100 * time.Millisecond)
	defer s.setTimeouts()()
	defer s.abort()
	table := s.oneOf("child", "child", "parent", "grandchild", "account")
	column := map[string]string{"child": "parent", "parent": "n", "grandchild": "child", "account": "balance"}[table]
	inBlock := []string{
		"ALTER TABLE $t ADD COLUMN IF NOT EXISTS extra int DEFAULT 7",
		"ALTER TABLE $t DROP COLUMN IF EXISTS extra",
		"CREATE INDEX IF NOT EXISTS $t_index ON $t ($c)",
		"DROP INDEX IF EXISTS $t_index",
		"REINDEX TABLE $t",
		"ALTER TABLE $t ALTER $c TYPE int USING $c + 0",
		"COMMENT ON TABLE $t IS 'changed'",
		"GRANT SELECT ON $t TO PUBLIC",
		"ANALYZE $t",
		"LOCK TABLE $t IN " + s.oneOf("SHARE", "SHARE ROW EXCLUSIVE", "EXCLUSIVE", "ACCESS EXCLUSIVE") + " MODE",
	}
	names := strings.NewReplacer("$t", table, "$c", column)
	statements := []string{"BEGIN ISOLATION LEVEL " + s.level(), s.oneOf(inBlock...)}
	switch s.random.IntN(5) {
	case 0:
		statements = []string{s.oneOf("CREATE INDEX CONCURRENTLY IF NOT EXISTS $t_index ON $t ($c)",
			"DROP INDEX CONCURRENTLY IF EXISTS $t_index", "REINDEX TABLE CONCURRENTLY $t")}
	case 1:
		statements = []string{s.oneOf(inBlock[:len(inBlock)-1]...)}
	case 2:
		statements = append(statements, "SAVEPOINT s", s.oneOf(inBlock...), "ROLLBACK TO s", "COMMIT")
	default:
		statements = append(statements, s.oneOf(inBlock...), s.oneOf("COMMIT", "COMMIT", "ROLLBACK"))
	}
	for i := range statements {
		statements[i] = names.Replace(statements[i])
	}
	// REINDEX finds that changeConstraints has dropped an index, or is building one.
	s.run.count("schema change " + s.try(append([]string{"55000"}, conflicts...), statements...))
}

// compatibleStatements are pairs in which, in PostgreSQL, the first does not block the second at READ COMMITTED.
var compatibleStatements = [][2]string{
	{"ALTER TABLE quiet VALIDATE CONSTRAINT positive", "UPDATE quiet SET n = n + 1 WHERE id = 1"},
	{"CREATE TABLE quiet_other (id int REFERENCES quiet)", "SELECT count(*) FROM quiet"},
	{"ALTER TABLE quiet_child ADD FOREIGN KEY (quiet) REFERENCES quiet (code)", "SELECT * FROM quiet, quiet_child"},
	{"CREATE INDEX ON quiet (n)", "SELECT * FROM quiet FOR SHARE"},
	{"CREATE INDEX ON quiet_child (quiet)", "UPDATE quiet SET n = n + 1"},
	{"REFRESH MATERIALIZED VIEW CONCURRENTLY quiet_view", "SELECT count(*) FROM quiet_view"},
	{"COMMIT; BEGIN ISOLATION LEVEL SERIALIZABLE; INSERT INTO quiet_child SELECT NULL FROM generate_series(1, 30000)",
		"SELECT count(*) FROM quiet_child"},
	{"UPDATE quiet SET id = 1, code = 1, n = 5 WHERE id = 1", "INSERT INTO quiet_child VALUES (1)"},
	{"INSERT INTO quiet VALUES (1, 1, 0) ON CONFLICT (id) DO UPDATE SET n = 1", "INSERT INTO quiet_child VALUES (1)"},
	{"INSERT INTO quiet VALUES (1, 1, 0) ON CONFLICT DO NOTHING", "UPDATE quiet SET n = 1 WHERE id = 1"},
	{"DELETE FROM quiet WHERE id = 3", "INSERT INTO quiet VALUES (3, 3, 0)"},
	{"INSERT INTO quiet VALUES (3, 3, 0)", "UPDATE quiet SET n = 1 WHERE id > 1"},
	{"UPDATE quiet SET n = 1 WHERE id = 1 AND n < 0", "DELETE FROM quiet WHERE id = 1"},
	{"SAVEPOINT s; ALTER TABLE quiet ADD extra int; ROLLBACK TO s", "UPDATE quiet SET n = 1"},
}

// probeLocks checks that a statement does not wait for an open transaction that is compatible with it. The transaction
// stays open until the statement has ended, so a wait for it shows as a timeout.
func (s *randomSession) probeLocks() {
	defer s.linger(300 * time.Millisecond)
	pair, other := compatibleStatements[s.random.IntN(len(compatibleStatements))], s.other()
	defer s.rollback()
	defer other.rollback()
	const begin = "BEGIN ISOLATION LEVEL READ COMMITTED"
	timeout := fmt.Sprintf("SET LOCAL statement_timeout = %d", (wait.Limit / 2).Milliseconds())
	if !s.must(begin, pair[0]) || !other.must(begin, timeout) {
		return
	}
	if other.try([]string{"57014"}, pair[1]) != "" {
		other.report("a lock is too strong: "+pair[0], "it blocks %s", pair[1])
	}
	s.run.count("lock probe")
}

// probeOldSnapshots adds a constraint after a transaction has begun, and checks that the transaction cannot commit a
// violation of it.
func (s *randomSession) probeOldSnapshots() {
	defer s.linger(100 * time.Millisecond)
	const (
		add, drop  = "ALTER TABLE late ADD CONSTRAINT late_k ", "ALTER TABLE late DROP CONSTRAINT late_k"
		insert     = "INSERT INTO late VALUES "
		foreignKey = add + "FOREIGN KEY (parent) REFERENCES late_parent"
	)
	constraints := []struct{ add, violate, drop string }{
		{add + "CHECK (parent > 0)", insert + "(2, -1, 1)", drop},
		{add + "UNIQUE (parent)", insert + "(2, 1, 1)", drop},
		{foreignKey, insert + "(2, 2, 1)", drop},
		{foreignKey, "DELETE FROM late_parent", drop},
		{"ALTER TABLE late ALTER parent SET NOT NULL", insert + "(2, NULL, 1)",
			"ALTER TABLE late ALTER parent DROP NOT NULL"},
		{
			"ALTER DOMAIN late_amount ADD CONSTRAINT k CHECK (VALUE > 0)" + s.oneOf("", " NOT VALID"),
			insert + "(2, 1, -1)", "ALTER DOMAIN late_amount DROP CONSTRAINT k",
		},
		{"ALTER DOMAIN late_amount SET NOT NULL", insert + "(2, 1, NULL)", "ALTER DOMAIN late_amount DROP NOT NULL"},
	}
	k, other := constraints[s.random.IntN(len(constraints))], s.other()
	defer s.rollback()
	if !s.must("BEGIN ISOLATION LEVEL "+s.level(), "SELECT count(*) FROM counter") || !other.must(k.add) {
		return
	}
	if s.try(violations, k.violate, "COMMIT") == "" {
		s.report("a constraint is violated", "%s was committed after %s", k.violate, k.add)
	}
	s.rollback()
	other.must(k.drop, "DELETE FROM late WHERE id = 2", "INSERT INTO late_parent VALUES (1) ON CONFLICT DO NOTHING")
	s.run.count("snapshot probe")
}

// probeRenames builds an index while another session renames the labels or the type in its predicate. Whichever comes
// first, the table must remain writable and the index must agree with it.
func (s *randomSession) probeRenames() {
	defer s.linger(200 * time.Millisecond)
	const (
		index = "tagged_index ON tagged (v) WHERE "
		label = "ALTER TYPE tag RENAME VALUE "
	)
	// With the second predicate the table does not depend on the type until the index exists.
	column, predicate := "tag", "tag = 'a'"
	if s.random.IntN(2) == 0 {
		column, predicate = "text", "CASE WHEN id % 3 = 0 THEN 'a'::tag ELSE 'b'::tag END < 'b'::tag"
	}
	setup := "DROP TABLE IF EXISTS tagged; DROP TYPE IF EXISTS tag, badge; CREATE TYPE tag AS ENUM ('a', 'b');" +
		"CREATE TABLE tagged (id int PRIMARY KEY, v int, tag " + column + ");" +
		"INSERT INTO tagged VALUES (1, 1, 'a'), (2, 2, 'b'), (3, 3, 'b')"
	build := strings.Split(s.oneOf(
		"BEGIN ISOLATION LEVEL "+s.level()+";CREATE INDEX "+index+predicate+";SELECT pg_sleep(0.2);COMMIT",
		"CREATE INDEX CONCURRENTLY "+index+predicate,
		"CREATE INDEX "+index+predicate+";REINDEX INDEX "+s.oneOf("", "CONCURRENTLY ")+"tagged_index"), ";")
	rename := s.oneOf("ALTER TYPE tag RENAME TO badge", label+"'a' TO 'c';"+label+"'b' TO 'a';"+label+"'c' TO 'b'")
	other := s.other()
	// The rename begins after some of the statements, mostly after CREATE INDEX.
	early := min(s.random.IntN(6), len(build)/2)
	defer s.rollback()
	if s.try(conflicts, setup) != "" || s.try(conflicts, build[:early]...) != "" {
		return
	}
	renamed := make(chan string)
	go func() {
		other.linger(60 * time.Millisecond)
		outcome := other.try(conflicts, "BEGIN ISOLATION LEVEL "+other.level(), rename)
		if other.linger(30 * time.Millisecond); outcome == "" {
			outcome = other.try(conflicts, "COMMIT")
		}
		other.rollback()
		renamed <- outcome
	}()
	// The type does not exist if it was renamed first.
	outcome := s.try(append([]string{"42704"}, conflicts...), build[early:]...)
	s.rollback()
	s.run.count("rename probe " + outcome + "/" + <-renamed)
	s.try(conflicts, "INSERT INTO tagged VALUES (4, 4, 'a'), (6, 6, 'b')")
	s.expect("SELECT count(*) FROM cairn.check('tagged')", 0, "an index disagrees with its table after a rename")
}

// probeTimeouts checks that a statement which waits for an open transaction obeys lock_timeout, statement_timeout,
// cancellation and termination, and that it has no effect then.
func (s *randomSession) probeTimeouts() {
	defer s.linger(300 * time.Millisecond)
	waiter := s.other()
	pairs := [][2]string{
		{"SELECT FROM held FOR UPDATE",
			s.oneOf("UPDATE held SET n = n + 1", "UPDATE held SET n = 1 WHERE id = 1", "DELETE FROM held")},
		{"INSERT INTO held VALUES (3, 0)", "INSERT INTO held VALUES (3, 1)"},
		{"SELECT FROM held", s.oneOf("ALTER TABLE held ADD extra int", "TRUNCATE held", "DROP TABLE held")},
		{"UPDATE held SET n = 0", s.oneOf("CREATE INDEX ON held (n)", "CREATE INDEX CONCURRENTLY ON held (n)")},
		{
			s.oneOf("ALTER TABLE held ADD extra int", "LOCK TABLE held", "CREATE INDEX ON held (n)"),
			"UPDATE held SET n = 1",
		},
		{"ALTER TABLE held ADD extra int", s.oneOf("SELECT FROM held", "COMMENT ON TABLE held IS 'x'")},
		{"CREATE INDEX ON held (n)", "GRANT SELECT ON held TO PUBLIC"},
	}
	pair := pairs[s.random.IntN(len(pairs))]
	defer s.rollback()
	if !s.must("BEGIN", pair[0]) || !waiter.must("RESET ALL", "SET default_transaction_isolation = '"+s.level()+"'") {
		return
	}
	ways := [][2]string{{"SET lock_timeout = 50", "55P03"}, {"SET statement_timeout = 100", "57014"},
		{"pg_cancel_backend", "57014"}, {"pg_terminate_backend", "57P01"}}
	way, pid := ways[s.random.IntN(len(ways))], waiter.conn.PID()
	interrupts := !strings.HasPrefix(way[0], "SET")
	if !interrupts {
		waiter.must(way[0])
	}
	ended := make(chan string)
	go func() {
		ended <- waiter.try([]string{way[1]}, pair[1])
	}()
	var outcome string
	for waiting := true; waiting; {
		select {
		case outcome = <-ended:
			waiting = false
		default:
			s.linger(200 * time.Millisecond)
			if interrupts {
				rows, _ := s.exec(fmt.Sprintf(
					"SELECT %s(pid) FROM pg_stat_activity WHERE pid = %d AND state = 'active'", way[0], pid))
				interrupts = len(rows) == 0
			}
		}
	}
	if outcome == "" {
		waiter.report("a statement does not wait", "%s ran beside %s", pair[1], pair[0])
	}
	waiter.close()
	s.rollback()
	s.expect("SELECT 1 + 10 * n FROM held", 2, "an interrupted statement took effect")
	s.run.count("timeout probe")
}

// probeStalledClients checks that a statement whose client has stopped reading or sending obeys statement_timeout,
// cancellation and termination, and that it gives up its locks then.
func (s *randomSession) probeStalledClients() {
	defer s.linger(500 * time.Millisecond)
	const endless = "SELECT repeat('x', 10000) FROM stalled, generate_series(1, 1000000)"
	statement := s.oneOf(endless, "COPY ("+endless+") TO STDOUT", "COPY stalled FROM STDIN",
		"DECLARE c CURSOR FOR "+endless+"; FETCH ALL FROM c")
	way := s.oneOf("statement_timeout", "pg_cancel_backend", "pg_terminate_backend")
	client := s.other()
	defer client.close()
	if !client.must("SET default_transaction_isolation = '"+s.level()+"'", s.oneOf("BEGIN", "SELECT")) {
		return
	}
	if way == "statement_timeout" {
		statement = "SET statement_timeout = 300; " + statement
	}
	if err := client.stall(statement); err != nil {
		client.report("a statement does not start", "%s: %v", statement, err)
		return
	}
	s.linger(400 * time.Millisecond) // The socket's buffers fill up meanwhile.
	if way != "statement_timeout" {
		s.must(fmt.Sprintf("SELECT %s(%d)", way, client.conn.PID()))
	}
	defer s.rollback()
	timeout := fmt.Sprintf("SET LOCAL lock_timeout = %d", (wait.Limit / 2).Milliseconds())
	if s.try(
		[]string{"55P03"}, "BEGIN", timeout, s.oneOf("LOCK TABLE stalled", "ALTER TABLE stalled ADD n int"),
	) != "" {
		s.report("a stalled client keeps its locks", "%s did not end %s", way, statement)
	}
	s.run.count("stall probe")
}

// stall sends a statement and reads its answer only until data begins to flow or the statement fails. The session must
// be closed afterwards.
func (s *randomSession) stall(statement string) error {
	ctx, cancel := context.WithTimeout(s.run.ctx, wait.Limit)
	defer cancel()
	s.conn.Frontend().Send(&pgproto3.Query{String: statement})
	if err := s.conn.Frontend().Flush(); err != nil {
		return err
	}
	for {
		switch m, err := s.conn.ReceiveMessage(ctx); m.(type) {
		case nil, *pgproto3.DataRow, *pgproto3.CopyData, *pgproto3.CopyInResponse, *pgproto3.ErrorResponse:
			return err
		}
	}
}
