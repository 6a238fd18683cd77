//go:build integration

// Package online pauses each kind of online schema change in each of its phases, and runs transactions there.
//
// Each separate transaction in which the change writes begins a phase, so a new step needs no entry here. The tests run
// in virtual time, in which a statement that has not ended after a while must be waiting for another.
package online

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/pgwire"
	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/sql/oracle"
)

// schema gives each transaction a parent and a child of its own.
const schema = `
CREATE TABLE other (id int PRIMARY KEY);
CREATE TABLE parent (id int PRIMARY KEY, code int UNIQUE, slot int, EXCLUDE (slot WITH =));
CREATE TABLE child (id int PRIMARY KEY, code int REFERENCES parent (code) ON UPDATE CASCADE DEFERRABLE, tag int,
  note int CHECK (note >= 0)) %s;
INSERT INTO parent SELECT i, i, i FROM generate_series(1, 800) i;
INSERT INTO child SELECT i, i, i, 0 FROM generate_series(1, 800) i;
CREATE PROCEDURE retag(n int) LANGUAGE plpgsql AS
  'BEGIN UPDATE child SET tag = -n WHERE code = n; ASSERT FOUND AND children(n) = 0; END';
CREATE FUNCTION children(n int) RETURNS bigint STABLE LANGUAGE plpgsql SET enable_seqscan = off AS
  'BEGIN RETURN (SELECT count(*) FROM child JOIN parent USING (code) WHERE code = n AND tag = n); END';`

// change is a statement that changes the schema.
type change struct {
	// partitions completes the definition of child, and setup follows the schema.
	statement, partitions, setup string
	// repair runs in the chosen phase. The statement may fail with 23505 if that is after lastRepair.
	repair     string
	lastRepair int
	// locksBoth is set if the statement locks both tables, so that it can deadlock with a user of both.
	locksBoth bool
}

// manyRows makes an index of child large enough to be ingested.
const manyRows = "INSERT INTO child SELECT i, NULL, i, 0 FROM generate_series(2001, 5400) i;"

// duplicates puts the second rows with three tags two chunks of the backfill after the first. One would not do, because
// the transaction of the next chunk has its snapshot when it is paused.
const duplicates = manyRows +
	"INSERT INTO child VALUES (8001, NULL, 2001, 0), (8002, NULL, 2002, 0), (8003, NULL, 2003, 0)"

const createUnique = "CREATE UNIQUE INDEX CONCURRENTLY ON child (tag) INCLUDE (note)"

var changes = map[schemachange.OnlineChange][]change{
	schemachange.CreatingIndex: {
		{statement: "CREATE INDEX CONCURRENTLY ON child (code)"},
		{statement: "CREATE INDEX ON child (code) WHERE tag > 0", setup: manyRows},
		{statement: createUnique, setup: "CREATE INDEX ON child (code);" + manyRows},
		{
			statement: createUnique,
			setup:     "CREATE INDEX ON child (code);" + duplicates,
			repair: `DELETE FROM child WHERE id = 8001; UPDATE child SET note = 1 WHERE id = 8002;
				INSERT INTO child VALUES (8002), (8003) ON CONFLICT (id) DO UPDATE SET tag = child.id`,
			lastRepair: 4, // The ingestion has failed, and the first chunk has been indexed.
		},
	},
	schemachange.RebuildingIndex: {
		{statement: "REINDEX INDEX CONCURRENTLY i", setup: "CREATE INDEX i ON child (code)"},
		{statement: "REINDEX INDEX CONCURRENTLY parent_code_key"},
	},
	schemachange.AwaitingUsers: {{statement: "REINDEX TABLE CONCURRENTLY child"}},
	schemachange.DroppingIndex: {{statement: "DROP INDEX CONCURRENTLY i", setup: "CREATE INDEX i ON child (code)"}},
	schemachange.DetachingPartition: {{
		statement: "ALTER TABLE child DETACH PARTITION spare CONCURRENTLY", locksBoth: true,
		partitions: `PARTITION BY RANGE (id); CREATE TABLE used PARTITION OF child FOR VALUES FROM (MINVALUE) TO (9000);
			CREATE TABLE spare PARTITION OF child FOR VALUES FROM (9000) TO (MAXVALUE)`,
	}},
}

// lockingChanges block the table's users, but not the transactions that have only taken a snapshot.
var lockingChanges = []change{
	{statement: "ALTER TABLE child ALTER note TYPE bigint, ADD extra float DEFAULT random()"},
	{statement: "REINDEX TABLE parent", locksBoth: true},
}

// operation is a transaction in two parts, in which # stands for the number of its rows.
type operation struct {
	first, second string
	// want is the last result of the second part, or the SQLSTATE of that or of the commit.
	want string
	// blocks is set if the change may have to wait for the first part.
	blocks bool
}

const deferring = "SET CONSTRAINTS ALL DEFERRED; "

var operations = []operation{
	{second: "INSERT INTO child VALUES (-#, #, -#, 0)", want: "INSERT 0 1"},
	{second: "INSERT INTO child VALUES (-#, -#, -#, 0)", want: "23503"},
	{second: "INSERT INTO parent VALUES (-#, #)", want: "23505"},
	{second: "INSERT INTO parent VALUES (-#, #) ON CONFLICT (code) DO NOTHING", want: "INSERT 0 0"},
	{second: "UPDATE child SET id = -id, note = 1 WHERE code = #", want: "UPDATE 1"},
	{second: "MERGE INTO child USING (SELECT) s ON code = # WHEN MATCHED THEN UPDATE SET tag = -#", want: "MERGE 1"},
	{second: "DELETE FROM child WHERE code = #; DELETE FROM parent WHERE code = #", want: "DELETE 1"},
	{second: "DELETE FROM parent WHERE id = #", want: "23503"},
	{second: "INSERT INTO parent VALUES (-#, -#, #)", want: "23P01"},
	{second: "INSERT INTO child VALUES (#) ON CONFLICT (id) DO UPDATE SET note = -1", want: "23514"},
	{second: "UPDATE parent SET code = -# WHERE id = #; SELECT count(*) FROM child WHERE code = -#", want: "1"},
	{second: "COPY child (id, code, tag, note) FROM STDIN (FORMAT csv)\n-#,#,-#,0", want: "COPY 1"},
	{second: "CALL retag(#)", want: "CALL"},
	{first: "DECLARE c CURSOR FOR SELECT children(#)", second: "FETCH c", want: "1"},
	{first: deferring + "DELETE FROM parent WHERE id = #", second: "SELECT", want: "23503", blocks: true},
	{first: deferring + "INSERT INTO child VALUES (-#, #, -#)", second: "SELECT children(#)", want: "1", blocks: true},
}

var levels = []string{"read committed", "repeatable read", "serializable"}

func TestPhases(t *testing.T) {
	inEachPhase := func(c change, transaction string) {
		t.Run(c.statement, func(t *testing.T) {
			for phase, ended := 0, false; !ended && !t.Failed(); phase++ {
				synctest.Test(t, func(t *testing.T) { ended = start(t, c).test(phase, transaction) })
			}
		})
	}
	for kind := range schemachange.OnlineChanges {
		if len(changes[kind]) == 0 {
			t.Errorf("there is no statement for %q", kind)
		}
		for _, c := range changes[kind] {
			inEachPhase(c, kind.String())
		}
	}
	for _, c := range lockingChanges {
		inEachPhase(c, "lock tables")
	}
}

// TestDuplicateDuringBuild writes a duplicate in each phase, and commits it once the build has ended or waits for it.
func TestDuplicateDuringBuild(t *testing.T) {
	for _, level := range levels {
		for _, write := range []string{
			"INSERT INTO child VALUES (9001, NULL, 2001, 0)", "UPDATE child SET tag = 2001 WHERE id = 5400",
		} {
			for phase, ended := 0, false; !ended && !t.Failed(); phase++ {
				synctest.Test(t, func(t *testing.T) {
					r := start(t, change{statement: createUnique, setup: manyRows})
					ended = r.testDuplicate(phase, "BEGIN ISOLATION LEVEL "+level+"; "+write)
				})
			}
		}
	}
}

func (r *run) testDuplicate(phase int, write string) (ended bool) {
	for r.phase < phase && len(r.outcome) == 0 {
		r.advance()
	}
	ended = len(r.outcome) > 0
	conn := r.node.Connect(r.t, "")
	written := r.await(send(conn, write))
	for range 20 {
		r.advance()
	}
	committed, built := r.await(send(conn, "COMMIT")), r.await(r.outcome)
	if isBuilt := built == "CREATE INDEX"; isBuilt == (committed == "COMMIT") || (!isBuilt && built != "23505") {
		r.t.Errorf("phase %d: %s: %s, then %s, and the build: %s", phase, write, written, committed, built)
	}
	if got := r.await(send(r.admin, "SELECT * FROM cairn.check()")); got != "SELECT 0" {
		r.t.Errorf("phase %d: %s: the check finds %s", phase, write, got)
	}
	return ended
}

// gate holds up the first request of each transaction that works on behalf of another, if an earlier one has
// written since the last pause.
type gate struct {
	kv.Sender
	resume chan struct{}

	mu    sync.Mutex
	seen  map[kvpb.TxnID]bool // nil while the gate is open
	names map[string]bool
	wrote bool
}

func (g *gate) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	g.mu.Lock()
	pauses := false
	if g.seen != nil && b.Txn != nil && len(b.Txn.Companions) > 0 {
		pauses = g.wrote && !g.seen[b.Txn.ID]
		g.wrote = (g.wrote && !pauses) || b.Requests[len(b.Requests)-1].Kind == kvpb.EndTxn
		g.seen[b.Txn.ID], g.names[b.Txn.Name] = true, true
	}
	g.mu.Unlock()
	if pauses {
		select {
		case <-g.resume:
		case <-ctx.Done():
		}
	}
	return g.Sender.Send(ctx, b)
}

// run is one execution of a change.
type run struct {
	change
	t       *testing.T
	node    *sqltest.Node
	admin   *pgx.Conn
	gate    *gate
	outcome chan string // of the change
	phase   int
	begun   int
	open    []*transaction
}

type transaction struct {
	operation
	conn          *pgx.Conn
	level, number string
	phase         int
	// started receives the outcome of the first part.
	started chan string
}

func start(t *testing.T, c change) *run {
	g := &gate{resume: make(chan struct{}), names: map[string]bool{}, wrote: true}
	n := sqltest.StartThrough(t, func(s kv.Sender) kv.Sender {
		g.Sender = s
		return g
	})
	rules := func() hba.Rules { return hba.Insecure }
	n.ListenInMemory(t, pgwire.NewServer(pgwire.Config{SQL: n.SQL, Rules: rules, Logger: sqltest.Logger()}))
	r := &run{change: c, t: t, node: n, admin: n.Connect(t, ""), gate: g}
	if got := <-send(r.admin, fmt.Sprintf(schema, c.partitions)+c.setup+"; SELECT 1"); got != "1" {
		t.Fatal(got)
	}
	g.mu.Lock()
	g.seen = map[kvpb.TxnID]bool{}
	g.mu.Unlock()
	r.outcome = send(n.Connect(t, ""), c.statement)
	return r
}

// send starts a query string. Its outcome is a SQLSTATE, or else the first value or the tag of its last statement.
func send(conn *pgx.Conn, sql string) chan string {
	outcome := make(chan string, 1)
	go func() {
		if strings.HasPrefix(sql, "COPY") {
			outcome <- copyFrom(conn, sql)
			return
		}
		switch o, err := oracle.Execute(context.Background(), conn.PgConn(), sql); {
		case err != nil:
			outcome <- err.Error()
		case o.SQLState != "":
			outcome <- o.SQLState
		case len(o.Rows) > 0:
			outcome <- strings.Join(o.Rows[0], " ")
		default:
			outcome <- o.Tag
		}
	}()
	synctest.Wait()
	return outcome
}

// copyFrom runs a COPY statement whose data follow its first line, and returns its outcome.
func copyFrom(conn *pgx.Conn, sql string) string {
	statement, data, _ := strings.Cut(sql, "\n")
	tag, err := conn.PgConn().CopyFrom(context.Background(), strings.NewReader(data), statement)
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	} else if err != nil {
		return err.Error()
	}
	return tag.String()
}

// test begins transactions in all phases up to the given one, and finishes them there. It reports whether the change
// had ended by then. The change must run a transaction with the given name.
func (r *run) test(phase int, name string) (ended bool) {
	r.begin()
	for r.phase < phase && len(r.outcome) == 0 {
		before := r.phase
		r.advance()
		if r.phase > before {
			r.begin()
		}
	}
	ended = len(r.outcome) > 0
	if r.repair != "" {
		r.await(send(r.admin, r.repair))
	}
	r.finish(func(*transaction) bool { return true })
	got := r.await(r.outcome)
	verb, _, _ := strings.Cut(r.statement, " ")
	if !strings.HasPrefix(got, verb) && (got != "23505" || r.repair == "" || phase <= r.lastRepair) {
		r.t.Errorf("phase %d: the change fails with %s", phase, got)
	}
	if !r.gate.names[name] {
		r.t.Errorf("the change has run no transaction %q", name)
	}
	for _, problems := range []string{
		"SELECT * FROM cairn.check()", "SELECT * FROM child WHERE code + 0 NOT IN (SELECT code FROM parent)",
	} {
		if got := r.await(send(r.admin, problems)); got != "SELECT 0" {
			r.t.Errorf("phase %d: %s: %s", phase, problems, got)
		}
	}
	return ended
}

// begin runs the first part of each operation at each level.
func (r *run) begin() {
	for _, level := range levels {
		for _, o := range operations {
			r.begun++
			x := &transaction{operation: o, conn: r.node.Connect(r.t, ""), level: level, phase: r.phase}
			x.number = strconv.Itoa(r.begun)
			x.started = x.send("BEGIN ISOLATION LEVEL " + level + "; TABLE other;" + o.first + "; SELECT 1")
			r.open = append(r.open, x)
		}
	}
}

func (x *transaction) send(sql string) chan string {
	return send(x.conn, strings.ReplaceAll(sql, "#", x.number))
}

// finish runs the second part of the chosen transactions, and commits them.
func (r *run) finish(chosen func(*transaction) bool) {
	for i := range r.open {
		x := r.open[i]
		if x == nil || !chosen(x) {
			continue
		}
		r.open[i] = nil
		got := r.await(x.started)
		if got == "1" {
			got = r.await(x.send(x.second))
		}
		if end := r.await(x.send("COMMIT")); end != "COMMIT" && end != "ROLLBACK" {
			got = end
		}
		mayFail := x.level != "read committed" && x.second != "FETCH c"
		isConflict := (got == "40001" && mayFail) || (got == "40P01" && r.locksBoth)
		if got != x.want && !isConflict {
			r.t.Errorf("phases %d to %d, %s: %s; %s: got %s, want %s",
				x.phase, r.phase, x.level, x.first, x.second, got, x.want)
		}
	}
}

// advance lets the change run until it pauses or waits. If it is waiting already, advance ends the transactions in its
// way.
func (r *run) advance() {
	select {
	case r.gate.resume <- struct{}{}:
		r.phase++
	default:
		r.finish(func(x *transaction) bool { return x.blocks && len(x.started) > 0 })
	}
	time.Sleep(50 * time.Millisecond)
}

// await returns an outcome. It advances the change only if the statement waits.
func (r *run) await(outcome chan string) string {
	for range 1000 {
		select {
		case got := <-outcome:
			return got
		case <-time.After(20 * time.Millisecond):
			r.advance()
		}
	}
	r.t.Fatalf("phase %d: a statement hangs", r.phase)
	return ""
}
