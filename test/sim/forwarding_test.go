package sim

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/cmd/sim/network"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// forwardingCluster has three nodes. The first has all leases, and the clients of the second are forwarded to it.
type forwardingCluster struct {
	*cluster.Cluster
	t               *testing.T
	holder, gateway *cluster.Machine
	// observer is a session on the third node.
	observer placementSession
}

func withForwarding(t *testing.T, fn func(*testing.T, forwardingCluster)) {
	withConfiguredForwarding(t, func(int, *node.Config) {}, fn)
}

func withConfiguredForwarding(t *testing.T, configure func(int, *node.Config), fn func(*testing.T, forwardingCluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster.Start(t, cluster.Options{Nodes: 3, Seed: 1, Configure: func(machine int, c *node.Config) {
			c.FixedLeases = true
			configure(machine, c)
		}})
		c.Await("all replicas have caught up", c.IsCaughtUp)
		setRoundTrip(c, 10*time.Millisecond)
		connectTo(t, c, 0).rows(`CREATE TABLE t (k int PRIMARY KEY, v int); CREATE SEQUENCE s; CREATE ROLE other;
			INSERT INTO t SELECT g, 0 FROM generate_series(1, 100) g; GRANT ALL ON t TO other;
			CREATE TYPE mood AS ENUM ('good')`)
		f := forwardingCluster{c, t, c.Machines()[0], c.Machines()[1], connectTo(t, c, 2)}
		f.observer.rows("SET forward_transactions = off")
		fn(t, f)
	})
}

// begin returns a new session whose block has been forwarded, and has locked the row with the given key.
func (c forwardingCluster) begin(key int) placementSession {
	c.t.Helper()
	s := connectTo(c.t, c.Cluster, 1)
	c.forward(s, fmt.Sprint("BEGIN; UPDATE t SET v = v + 1 WHERE k = ", key))
	return s
}

// forward runs a query string, which must be forwarded, and returns its rows.
func (c forwardingCluster) forward(s placementSession, text string) string {
	c.t.Helper()
	s.rows("SELECT v FROM t WHERE k = 1") // The gateway learns where the table is.
	before, _ := c.gateway.Node().Forwarded()
	rows := s.rows(text)
	if after, _ := c.gateway.Node().Forwarded(); after != before+1 {
		c.t.Fatalf("%s has not been forwarded", text)
	}
	return rows
}

// outcome returns the SQLSTATE or the last tag of a query string, and the status of the transaction.
func (s placementSession) outcome(text string) string {
	return sqltest.Run(s.t, s.conn, text) + " " + string(s.conn.PgConn().TxStatus())
}

// start sends a query string, and returns a function that waits for its SQLSTATE and the status of the transaction.
func (s placementSession) start(text string) (wait func() string) {
	done := make(chan error, 1)
	go func() { done <- s.conn.PgConn().Exec(context.Background(), text).Close() }()
	return func() string { return codeOf(<-done) + " " + string(s.conn.PgConn().TxStatus()) }
}

func codeOf(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	return fmt.Sprint(err)
}

// sessionStates has a row for each kind of state that a session keeps, with a query that shows it.
var sessionStates = []struct{ create, show, want string }{
	{"SET timezone = 'Asia/Tokyo'", "SHOW timezone", "Asia/Tokyo"},
	{"SET LOCAL app.tenant = 7", "SELECT current_setting('app.tenant') = ''", "t"},
	{"SET ROLE other", "SELECT current_user", "other"},
	{"PREPARE p (mood) AS SELECT $1, '2020-01-01'::date", "EXECUTE p ('good')", "good,2020-01-01"},
	{"SELECT nextval('s')", "SELECT currval('s'), lastval()", "1,1"},
	{"SELECT setseed(0.5), random()", "SELECT (random() * 1e6)::int", "137924"},
	{"SELECT pg_advisory_lock(1), pg_advisory_xact_lock(1), pg_advisory_xact_lock(2)",
		"SELECT objid FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()", "1"},
	{"LISTEN news", "SELECT pg_listening_channels()", "news"},
	{"CREATE TEMP TABLE own AS SELECT 5", "TABLE own", "5"},
}

func TestSessionSurvivesItsDelegate(t *testing.T) {
	for name, lose := range map[string]func(forwardingCluster){
		"kill":      func(c forwardingCluster) { c.holder.Kill() },
		"drain":     func(c forwardingCluster) { c.holder.Terminate() },
		"partition": func(c forwardingCluster) { c.separate(c.holder, c.Machines()[1:]...) },
	} {
		t.Run(name, func(t *testing.T) {
			withForwarding(t, func(t *testing.T, c forwardingCluster) {
				var sessions []placementSession
				for i, state := range sessionStates {
					s := c.begin(i + 1)
					// The delegate also runs the next transaction, which is lost.
					s.rows(state.create + "; COMMIT; BEGIN; SET work_mem = '7MB'; SAVEPOINT a")
					sessions = append(sessions, s)
				}
				lose(c)
				for i, s := range sessions {
					expect(t, "a statement", s.outcome("UPDATE t SET v = 9"), "40001 E")
					expect(t, "ROLLBACK TO", s.outcome("ROLLBACK TO a"), "40001 E")
					expect(t, "ROLLBACK", s.outcome("ROLLBACK"), "ROLLBACK I")
					expect(t, sessionStates[i].create, s.rows(sessionStates[i].show), sessionStates[i].want)
					expect(t, "work_mem", s.rows("SHOW work_mem"), "4MB")
				}
				time.Sleep(time.Minute) // The claims of the lost node expire.
				expect(t, "the temporary table", sessions[len(sessions)-1].rows("TABLE own"), "5")
				expect(t, "locks", c.observer.rows("SELECT pg_try_advisory_lock(1), pg_try_advisory_lock(2)"), "f,t")
				expect(t, "the commits", c.observer.rows("SELECT sum(v) FROM t"), fmt.Sprint(len(sessions)))
				c.observer.rows("NOTIFY news")
				_, err := sessions[len(sessions)-2].conn.WaitForNotification(t.Context())
				expect(t, "the notification", codeOf(err), "<nil>")
			})
		})
	}
}

// The client has seen that its state is committed, but the rest of its request is still running.
func TestStateSurvivesWithinARequest(t *testing.T) {
	for name, request := range map[string]func(create string) []pgproto3.FrontendMessage{
		"full buffer": func(create string) []pgproto3.FrontendMessage {
			const rest = "; COMMIT; SELECT repeat('x', 100) FROM generate_series(1, 2000); SELECT pg_sleep(9)"
			return []pgproto3.FrontendMessage{&pgproto3.Query{String: create + rest}}
		},
		"Flush": func(create string) (all []pgproto3.FrontendMessage) {
			for _, text := range []string{create, "COMMIT", "SELECT pg_sleep(9)"} {
				all = append(append(all, running("", text)[:3]...), &pgproto3.Flush{})
			}
			return append(all, &pgproto3.Sync{})
		},
	} {
		t.Run(name, func(t *testing.T) {
			withForwarding(t, func(t *testing.T, c forwardingCluster) {
				var sessions []placementSession
				var requests sync.WaitGroup
				for i := range sessionStates {
					sessions = append(sessions, c.begin(i+1))
				}
				for i, s := range sessions {
					requests.Go(func() {
						got := s.send(request(sessionStates[i].create)...)
						if !strings.Contains(got, "COMMIT ") || !strings.HasSuffix(got, "40003 I") {
							t.Errorf("%s: %s", sessionStates[i].create, got)
						}
					})
				}
				time.Sleep(3 * time.Second)
				c.holder.Kill()
				requests.Wait()
				for i, s := range sessions {
					expect(t, sessionStates[i].create, s.rows(sessionStates[i].show), sessionStates[i].want)
				}
			})
		})
	}
}

func TestDelegateHasTheStateOfItsSession(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		for _, state := range sessionStates {
			s := connectTo(t, c.Cluster, 1)
			s.rows("SET forward_transactions = off; BEGIN; " + state.create + "; COMMIT; RESET forward_transactions")
			expect(t, state.create, c.forward(s, "UPDATE t SET v = 1 WHERE k = 1; "+state.show), state.want)
		}
		s := connectTo(t, c.Cluster, 1)
		c.observer.rows("BEGIN; LOCK t; COMMIT") // For some time, its readers then lock it in the cluster.
		s.rows("BEGIN ISOLATION LEVEL READ COMMITTED READ ONLY")
		shown := `SELECT now(), pg_backend_pid(), inet_client_port(), current_setting('transaction_isolation'),
			current_setting('transaction_read_only'), current_setting('app.user')`
		s.rows("SELECT set_config('app.user', 'ann', true)")
		before, _ := c.gateway.Node().Forwarded()
		expect(t, "the transaction", s.rows(shown), s.rows(shown+" FROM t WHERE k = 1"))
		after, _ := c.gateway.Node().Forwarded()
		expect(t, "the forwarded transactions", fmt.Sprint(after-before), "1")
	})
}

// The link breaks after the delegate has run a request, but before its response has arrived.
func TestLostResponses(t *testing.T) {
	const update = "UPDATE t SET v = v + 1 WHERE k = #"
	cases := []struct {
		inBlock    bool
		text, want string
		// commits is the number of updates that have taken effect.
		commits int
	}{
		{false, update, "40003 I", 1},
		{false, "BEGIN; " + update, "40001 E", 0},
		{false, "BEGIN; " + update + "; COMMIT", "40003 I", 1},
		{false, "SELECT FROM t a JOIN t b ON b.k = a.v WHERE a.k = #", "<nil> I", 0},
		{false, "SELECT FROM t a JOIN t b ON b.k = a.v, pg_partition_tree('t') WHERE a.k = #", "40003 I", 0},
		{false, "SELECT FROM t WHERE k = #; " + update, "40003 I", 1},
		{true, update, "40001 E", 0},
		{true, "SELECT '; COMMIT'", "40001 E", 0},
		{true, "/* ; */ END", "40003 I", 1},
		{true, "COMMIT AND CHAIN", "40003 E", 1},
		{true, "COMMIT; BEGIN", "40003 E", 1},
		{true, "ROLLBACK", "<nil> I", 0},
		{true, "ROLLBACK; " + update, "40003 I", 1},
		{true, "SET dialect = mysql; CREATE TABLE own (k int)", "40001 E", 0}, // The announcement is not answered.
	}
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		var sessions []placementSession
		for i, one := range cases {
			sessions = append(sessions, c.begin(i+1))
			if !one.inBlock {
				sessions[i].rows("ROLLBACK")
			}
		}
		c.Network.SetQuality(c.holder.Name, c.gateway.Name, network.Quality{Latency: 300 * time.Millisecond})
		var waits []func() string
		for i, one := range cases {
			waits = append(waits, sessions[i].start(strings.ReplaceAll(one.text, "#", fmt.Sprint(i+1))))
		}
		time.Sleep(200 * time.Millisecond)
		c.Network.Cut(c.holder.Name, c.gateway.Name)
		c.holder.Kill()
		for i, one := range cases {
			expect(t, one.text, waits[i](), one.want)
			expect(t, one.text, c.observer.rows(fmt.Sprint("SELECT v FROM t WHERE k = ", i+1)), fmt.Sprint(one.commits))
		}
	})
}

// The delegate is lost in the middle of a request, whose earlier statements have taken effect.
func TestLostAfterUnexpectedWork(t *testing.T) {
	const update, value = "UPDATE t SET v = v + 1 WHERE k = #", "SELECT v FROM t WHERE k = #"
	const misread = value + "; " + update + ` /* \ */; COMMIT; SELECT pg_sleep(9)`
	cases := []struct{ before, lost, outcome, check, want string }{
		{"SET client_encoding = latin1", misread, "40003 E", value, "1"},
		{"SET standard_conforming_strings = off", misread, "40003 E", value, "1"},
		{"SET client_encoding = latin1", update + ` AND pg_sleep(9) IS NULL -- \`, "40003 I", value, "0"},
		{"BEGIN; " + update, "SET dialect = mysql; CREATE TABLE a (k int); SELECT sleep(9)", "40003 E", value, "1"},
		{
			"BEGIN; " + update + "; PREPARE TRANSACTION 'g'; BEGIN; SAVEPOINT a",
			"SET dialect = mysql; DROP TABLE IF EXISTS b; COMMIT PREPARED 'g'; SELECT sleep(9)", "40003 E", value, "1",
		},
		{
			"BEGIN; " + update, "CREATE TEMP TABLE own (k int) ON COMMIT DELETE ROWS; COMMIT; SELECT pg_sleep(9)",
			"40003 I", "INSERT INTO own VALUES (1); COMMIT; SELECT count(*) FROM own", "0",
		},
	}
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		var sessions []placementSession
		var waits []func() string
		forRow := func(i int, text string) string { return strings.ReplaceAll(text, "#", fmt.Sprint(i+1)) }
		for i, one := range cases {
			s := c.begin(i + 1)
			s.rows("ROLLBACK")
			s.rows(forRow(i, one.before))
			sessions, waits = append(sessions, s), append(waits, s.start(forRow(i, one.lost)))
		}
		time.Sleep(3 * time.Second)
		c.holder.Kill()
		for i, one := range cases {
			expect(t, one.lost, waits[i](), one.outcome)
			sessions[i].rows("ROLLBACK")
			expect(t, one.lost, sessions[i].rows(forRow(i, one.check)), one.want)
		}
	})
}

// Only a single read runs again, even if the delegate has not answered yet.
func TestLostStringRunsOnce(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		const rest = "SELECT v FROM t WHERE k = 1; SELECT nextval('s'); SELECT pg_sleep(9)"
		var waits []func() string
		for skipped := range 4 {
			s := c.begin(1)
			s.rows("ROLLBACK")
			s.rows("BEGIN")
			waits = append(waits, s.start(strings.Repeat("SET LOCAL work_mem = '9MB'; ", skipped)+rest))
		}
		time.Sleep(3 * time.Second)
		c.holder.Kill()
		for skipped, wait := range waits {
			expect(t, fmt.Sprint(skipped, " statements at the gateway"), wait(), "40001 E")
		}
	})
}

// A read cannot run again once the gateway has released the locks of Parse.
func TestLostReadAfterHandover(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		c.observer.rows("CREATE TABLE u (k int); CREATE TABLE far (k int PRIMARY KEY)")
		c.observer.rows("ALTER TABLE far SPLIT AT VALUES (0)")
		ranges, err := c.Ranges(t.Context())
		expect(t, "the ranges", codeOf(err), "<nil>")
		third := c.Machines()[2]
		c.Await("the lease moves", func(ctx context.Context) bool {
			return c.TransferLease(ctx, ranges[len(ranges)-1].Start, kvpb.StoreID(third.ID())) == nil
		})
		s := c.begin(1)
		s.rows("ROLLBACK")
		s.rows("BEGIN")
		s.send(&pgproto3.Parse{Query: "TABLE u"}, &pgproto3.Sync{})
		c.Network.SetQuality(c.holder.Name, third.Name, network.Quality{Latency: 300 * time.Millisecond})
		wait := s.start("SELECT (SELECT k FROM far WHERE k = v) FROM t WHERE k = 1")
		time.Sleep(200 * time.Millisecond)
		c.holder.Kill()
		expect(t, "the read", wait(), "40001 E")
	})
}

// Each recorded change gets an outcome in the gateway's log.
func TestLostDelegateIsAudited(t *testing.T) {
	path := filepath.Join(t.TempDir(), "audit.json")
	withConfiguredForwarding(t, func(machine int, c *node.Config) { c.AuditLog = fmt.Sprint(path, machine) },
		func(t *testing.T, c forwardingCluster) {
			c.observer.rows("ALTER TABLE t SET (audit = 'all')")
			committed, open, committing, leaving := c.begin(1), c.begin(2), c.begin(3), c.begin(4)
			committed.rows("COMMIT; BEGIN")
			open.rows("CREATE TABLE u (k int)")
			c.holder.Kill()
			expect(t, "without changes", committed.outcome("SELECT 1"), "40001 E")
			expect(t, "an open block", open.outcome("SELECT 1"), "40001 E")
			outcome := map[string]string{"40001 I": "rolled back", "40003 I": "unknown"}[committing.outcome("COMMIT")]
			expect(t, "closing", codeOf(leaving.conn.Close(t.Context())), "<nil>")
			time.Sleep(time.Minute)
			log, err := os.ReadFile(path + "1")
			expect(t, "reading the log", codeOf(err), "<nil>")
			got := regexp.MustCompile(`"[a-z ]+","changes":\d`).FindAllString(string(log), -1)
			expect(t, "the outcomes", strings.Join(got, " "),
				`"committed","changes":1 "rolled back","changes":2 "`+outcome+`","changes":1 "rolled back","changes":1`)
		})
}

// send sends messages, and returns a summary of the responses up to the next ReadyForQuery.
func (s placementSession) send(messages ...pgproto3.FrontendMessage) (summary string) {
	c := s.conn.PgConn()
	for _, m := range messages {
		c.Frontend().Send(m)
	}
	expect(s.t, "sending", codeOf(c.Frontend().Flush()), "<nil>")
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	for {
		switch m, err := c.ReceiveMessage(ctx); m := m.(type) {
		case nil:
			return summary + codeOf(err)
		case *pgproto3.ErrorResponse:
			summary += m.Code + " "
		case *pgproto3.CommandComplete:
			summary += string(m.CommandTag) + " "
		case *pgproto3.ReadyForQuery:
			return summary + string(m.TxStatus)
		}
	}
}

// running returns the messages that run a statement, and then Sync. It is prepared first unless text is empty.
func running(name, text string) (messages []pgproto3.FrontendMessage) {
	if text != "" {
		messages = append(messages, &pgproto3.Parse{Name: name, Query: text})
	}
	return append(messages, &pgproto3.Bind{PreparedStatement: name}, &pgproto3.Execute{}, &pgproto3.Sync{})
}

// The gateway must know which statement a name stands for when it judges whether a lost request could commit.
func TestLostResponsesOfPreparedStatements(t *testing.T) {
	type messages = []pgproto3.FrontendMessage
	prepare := func(name, text string) messages {
		return messages{&pgproto3.Parse{Name: name, Query: text}, &pgproto3.Sync{}}
	}
	cases := []struct {
		before []messages
		lost   messages
		want   string
	}{
		{nil, running("", "COMMIT"), "40003 I"},
		{nil, running("", "SELECT 1"), "40001 E"},
		{[]messages{prepare("", "COMMIT")}, running("", ""), "40003 I"},
		{[]messages{prepare("s", "COMMIT")}, running("s", ""), "40003 I"},
		{[]messages{prepare("s", "COMMIT"), prepare("s", "ROLLBACK")}, running("s", ""), "40003 I"},
		{[]messages{prepare("s", "ROLLBACK")}, running("s", ""), "ROLLBACK I"},
		{
			[]messages{prepare("s", "ROLLBACK")},
			append(messages{&pgproto3.Close{ObjectType: 'S', Name: "s"}}, running("s", "SELECT 1")...), "40001 E",
		},
		{
			[]messages{{&pgproto3.Parse{Query: "COMMIT"}, &pgproto3.Bind{DestinationPortal: "p"}, &pgproto3.Sync{}}},
			messages{&pgproto3.Execute{Portal: "p"}, &pgproto3.Sync{}}, "40003 E",
		},
	}
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		var sessions []placementSession
		for i, one := range cases {
			sessions = append(sessions, c.begin(i+1))
			for _, request := range one.before {
				sessions[i].send(request...)
			}
		}
		c.Network.SetQuality(c.holder.Name, c.gateway.Name, network.Quality{Latency: 300 * time.Millisecond})
		var clients sync.WaitGroup
		for i, one := range cases {
			clients.Go(func() { expect(t, fmt.Sprint("case ", i), sessions[i].send(one.lost...), one.want) })
		}
		time.Sleep(200 * time.Millisecond)
		c.Network.Cut(c.holder.Name, c.gateway.Name)
		c.holder.Kill()
		clients.Wait()
	})
}

// The delegate binds the portal again, which must give the same values.
func TestForwardedPortalKeepsItsValues(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		s := c.begin(1)
		s.rows("ROLLBACK; BEGIN; SET timezone = 'UTC'")
		s.send(&pgproto3.Parse{Name: "s", Query: "UPDATE t SET v = extract(epoch FROM $1::timestamptz) WHERE k = 1"},
			&pgproto3.Bind{DestinationPortal: "p", PreparedStatement: "s", Parameters: [][]byte{[]byte("1970-01-01")}},
			&pgproto3.Sync{})
		s.rows("SET timezone = 'Asia/Tokyo'")
		expect(t, "Execute", s.send(&pgproto3.Execute{Portal: "p"}, &pgproto3.Sync{}), "UPDATE 1 T")
		expect(t, "the value", s.rows("SELECT v FROM t WHERE k = 1"), "0")
	})
}

func TestForwardedTransactionTimeout(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		s := c.begin(1)
		s.rows("ROLLBACK; SET transaction_timeout = '5s'")
		c.forward(s, `BEGIN; UPDATE t SET v = 1 WHERE k = 1; SELECT pg_sleep(3); COMMIT;
			BEGIN; SELECT pg_sleep(3); END`)
		s.rows("BEGIN; SELECT pg_sleep(3)")
		s.rows("UPDATE t SET v = 1 WHERE k = 1")
		began := time.Now()
		expect(t, "the idle block", fmt.Sprint(s.send(), " ", time.Since(began).Round(time.Second)), "25P04 2s")
	})
}

// A pipeline that has lost its block must not run its later statements outside one.
func TestLostPipeline(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		s := c.begin(1)
		if _, err := s.conn.PgConn().Prepare(t.Context(), "later", "UPDATE t SET v = 5 WHERE k = 2", nil); err != nil {
			t.Fatal(err)
		}
		c.holder.Kill()
		p := s.conn.PgConn().StartPipeline(t.Context())
		for range 2 {
			p.SendQueryPrepared("later", nil, nil, nil)
			p.SendPipelineSync()
		}
		expect(t, "the flush", codeOf(p.Flush()), "<nil>")
		var codes []string
		for range 4 {
			if _, err := p.GetResults(); err != nil {
				codes = append(codes, codeOf(err))
			}
		}
		expect(t, "the errors", fmt.Sprint(codes, p.Close()), "[40001 25P02] <nil>")
		expect(t, "COMMIT", s.outcome("COMMIT"), "ROLLBACK I")
		result := s.conn.PgConn().ExecPrepared(t.Context(), "later", nil, nil, nil).Read()
		expect(t, "the statement", codeOf(result.Err), "<nil>")
		expect(t, "the rows", s.rows("SELECT sum(v) FROM t"), "5")
	})
}

func TestForwardedSessionsAreVisible(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		holding, waiting := c.begin(1), c.begin(2)
		holding.rows("SELECT pg_advisory_xact_lock(1)")
		pid := waiting.conn.PgConn().PID()
		activity := fmt.Sprintf("SELECT state, query, pg_blocking_pids(pid) FROM pg_stat_activity WHERE pid = %d", pid)
		for _, blocked := range []string{"DELETE FROM t WHERE k = 1", "SELECT pg_advisory_lock(1)"} {
			for interruption, interrupt := range map[string]func(){
				"cancel":  func() { _ = waiting.conn.PgConn().CancelRequest(t.Context()) },
				"signal":  func() { c.observer.rows(fmt.Sprintf("SELECT pg_cancel_backend(%d)", pid)) },
				"timeout": func() { time.Sleep(5 * time.Second) },
			} {
				waiting.rows("SAVEPOINT a; SET LOCAL statement_timeout = '5s'")
				wait, began := waiting.start(blocked), time.Now()
				time.Sleep(time.Second)
				want := fmt.Sprintf("active,%s,{%d}", blocked, holding.conn.PgConn().PID())
				expect(t, "the activity", c.observer.rows(activity), want)
				interrupt()
				expect(t, interruption, fmt.Sprint(wait(), time.Since(began) < 5*time.Second),
					fmt.Sprint("57014 E", interruption != "timeout"))
				waiting.rows("ROLLBACK TO a")
			}
		}
		expect(t, "the idle session", c.observer.rows(activity), "idle in transaction,ROLLBACK TO a,{}")
		waiting.rows("COMMIT")
		expect(t, "the returned session", c.observer.rows(activity), "idle,COMMIT,{}")

		c.observer.rows("SET lock_timeout = '5s'")
		c.forward(waiting, "BEGIN; UPDATE t SET v = 1 WHERE k = 2")
		client := waiting.conn.PgConn().Frontend()
		client.Send(&pgproto3.Query{String: "SELECT repeat('x', 1000) FROM generate_series(1, 100000)"})
		expect(t, "the large query", codeOf(client.Flush()), "<nil>")
		time.Sleep(time.Second)
		c.observer.rows(fmt.Sprintf("SELECT pg_cancel_backend(%d); SELECT FROM t WHERE k = 2 FOR UPDATE", pid))
		expect(t, "a client that has not been reading", waiting.send(), "57014 E")

		snapshot := holding.rows("SELECT pg_export_snapshot()")
		c.observer.rows("BEGIN; SET TRANSACTION SNAPSHOT '" + snapshot + "'; COMMIT")
		c.observer.rows(fmt.Sprintf("SELECT pg_terminate_backend(%d, 5000)", holding.conn.PgConn().PID()))
		const unlocked = "SELECT v, pg_try_advisory_xact_lock(1) FROM t WHERE k = 1 FOR UPDATE NOWAIT"
		expect(t, "the locks of a terminated session", c.observer.rows(unlocked), "0,t")
	})
}

func TestDeadlockThroughTheGateway(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		a, b := c.begin(1), c.begin(2)
		b.rows("SELECT pg_advisory_xact_lock(1)")
		waitA, waitB := a.start("SELECT pg_advisory_xact_lock(1)"), b.start("UPDATE t SET v = 1 WHERE k = 1")
		if got := waitA() + "," + waitB(); got != "40P01 E,<nil> T" && got != "<nil> T,40P01 E" {
			t.Errorf("the deadlock ends with %s", got)
		}
	})
}

func TestDelegateEndsWithItsGateway(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		c.begin(1).rows("SELECT pg_advisory_lock(1)")
		for _, m := range []*cluster.Machine{c.holder, c.Machines()[2]} {
			c.Network.Cut(c.gateway.Name, m.Name)
			c.Network.Cut(m.Name, c.gateway.Name)
		}
		c.observer.rows("SET lock_timeout = '10s'")
		expect(t, "the row", c.observer.rows("SELECT v, pg_advisory_lock(1) FROM t WHERE k = 1 FOR UPDATE"), "0,")
	})
}

func TestForwardedCopy(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		s, data := c.begin(1), &strings.Builder{}
		for k := range 5000 {
			fmt.Fprintf(data, "%d\t0\n", 1000+k)
		}
		// PgConn.CopyFrom waits for a mutex, which stops virtual time.
		const statement = "COPY t FROM STDIN"
		dataOf := func(text string) (messages []pgproto3.FrontendMessage) {
			for part := range slices.Chunk([]byte(text), 1000) {
				messages = append(messages, &pgproto3.CopyData{Data: part})
			}
			return append(messages, &pgproto3.CopyDone{})
		}
		s.rows(`CREATE FUNCTION slowly() RETURNS trigger LANGUAGE plpgsql
			AS 'BEGIN RAISE NOTICE ''x''; RETURN NULL; END';
			CREATE TRIGGER slowly BEFORE INSERT ON t EXECUTE FUNCTION slowly();
			SET LOCAL statement_timeout = '5s'; SAVEPOINT a`)
		for _, protocol := range [][2][]pgproto3.FrontendMessage{
			{running("", statement), {&pgproto3.Sync{}}}, {{&pgproto3.Query{String: statement}}, nil},
		} {
			copyFrom := func(pause time.Duration, text string) string {
				s.rows("ROLLBACK TO a")
				for _, m := range protocol[0] {
					s.conn.PgConn().Frontend().Send(m)
				}
				expect(t, "the statement", codeOf(s.conn.PgConn().Frontend().Flush()), "<nil>")
				time.Sleep(pause)
				return s.send(append(dataOf(text), protocol[1]...)...)
			}
			expect(t, "bad data", copyFrom(0, "x\t0\n"+data.String()), "22P02 E")
			expect(t, "a silent client", copyFrom(time.Minute, "999\t0\n"), "57014 E")
			expect(t, "data after a notice", copyFrom(2*time.Second, data.String()), "COPY 5000 T")
		}
		var out strings.Builder
		_, err := s.conn.PgConn().CopyTo(t.Context(), &out, "COPY (SELECT * FROM t WHERE k >= 1000) TO STDOUT")
		expect(t, "the output", fmt.Sprint(err, out.String() == data.String()), "<nil> true")
		expect(t, "COMMIT", s.outcome("COMMIT"), "COMMIT I")
	})
}

func TestLeaseFollowsForwardedTransactions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster.Start(t, cluster.Options{Nodes: 3, Seed: 1})
		c.Await("all replicas have caught up", c.IsCaughtUp)
		connectTo(t, c, 0).rows("CREATE TABLE t (k int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0)")
		for _, machine := range []int{1, 2} {
			s, gateway := connectTo(t, c, machine), c.Machines()[machine].Node()
			c.Await("the transactions run at their gateway", func(context.Context) bool {
				before, _ := gateway.Forwarded()
				for range 50 {
					s.rows("UPDATE t SET v = v + 1 WHERE k = 1")
					time.Sleep(10 * time.Millisecond)
				}
				after, _ := gateway.Forwarded()
				return after > 0 && after == before
			})
			s.await("postgres.public.t", fmt.Sprint("leaseholder = ", gateway.ID()))
		}
	})
}

// Each of five nodes has the lease for one tenant. The counts include the replication of a commit.
func TestForwardingFindsTheTenant(t *testing.T) {
	const nodes, delay = 5, 10 * time.Millisecond
	cases := []struct {
		sql  string
		most int
	}{
		{"SELECT * FROM orders o JOIN lines l USING (tenant) WHERE tenant = %d AND o.k = %d AND l.k = o.v", 1},
		{"INSERT INTO lines VALUES (%d, 100 + %d, 1)", 2},
		{"INSERT INTO lines (v, k, tenant) VALUES (1, 200 + %[2]d, %[1]d), (2, 300 + %[2]d, %[1]d)", 2},
		{"UPDATE orders SET v = v + 0 WHERE tenant = %d AND k = %d; SELECT FROM lines WHERE tenant = %[1]d", 2},
		{"SELECT touch(%d, %d)", 2},
	}
	synctest.Test(t, func(t *testing.T) {
		c := cluster.Start(t, cluster.Options{Nodes: nodes, Seed: 1, Configure: func(_ int, c *node.Config) {
			c.FixedLeases = true
		}})
		s := connectTo(t, c, 0)
		s.rows(`CREATE TABLE orders (tenant int8, k int, v int, PRIMARY KEY (tenant, k)) WITH (colocate_by = tenant);
			CREATE TABLE lines (LIKE orders INCLUDING ALL, FOREIGN KEY (tenant, v) REFERENCES orders)
				WITH (colocate_by = tenant);
			INSERT INTO orders SELECT t, k, k FROM generate_series(0, 4) t, generate_series(0, 99) k;
			INSERT INTO lines TABLE orders;
			CREATE FUNCTION touch(t int, n int) RETURNS void LANGUAGE plpgsql AS $$ BEGIN
				UPDATE orders SET v = v + 0 WHERE tenant = t AND k = n;
				UPDATE lines SET v = v + 0 WHERE tenant = t AND k = n;
			END $$`)
		s.rows("ALTER TABLE orders SPLIT AT VALUES (0), (1), (2), (3), (4)")
		s.rows("ANALYZE")
		ranges, err := c.Ranges(t.Context())
		expect(t, "the ranges", codeOf(err), "<nil>")
		for tenant, r := range ranges[len(ranges)-nodes:] {
			var targets []kvpb.ReplicaTarget
			for i := range 3 {
				id := c.Machines()[(tenant+i)%nodes].ID()
				targets = append(targets, kvpb.ReplicaTarget{Node: id, Store: kvpb.StoreID(id)})
			}
			c.Await("the tenant moves", func(ctx context.Context) bool {
				_ = c.ChangeReplicas(ctx, r.Start, targets) // The transfer shows whether it has worked.
				return c.TransferLease(ctx, r.Start, targets[0].Store) == nil
			})
		}
		setRoundTrip(c, delay)
		for _, one := range cases {
			for tenant := range nodes {
				format := strings.ReplaceAll(fmt.Sprintf(one.sql, tenant, -1), "-1", "%[1]d")
				if trips := int((medianLatency(s, format, 1) + delay/4) / delay); trips > one.most {
					t.Errorf("%s takes %d round trips, but should take %d", format, trips, one.most)
				}
			}
		}
	})
}

// Parse locks the tables of its statement until the end of the block.
func TestForwardingKeepsEarlierLocks(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		const update = "UPDATE t SET v = 1 WHERE k = 1"
		c.observer.rows(`CREATE TABLE u (k int PRIMARY KEY); CREATE VIEW w AS TABLE t; INSERT INTO u VALUES (1);
			CREATE TABLE child (k int REFERENCES u ON DELETE CASCADE, n serial);
			CREATE TABLE p (k int) PARTITION BY LIST (k); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1)`)
		s := c.begin(1)
		s.rows("ROLLBACK")
		for _, text := range []string{
			update, "TABLE w", "UPDATE w SET v = 1", "SELECT FROM t JOIN u USING (k) FOR SHARE OF u", "DELETE FROM u",
			"INSERT INTO child VALUES (1)", "INSERT INTO p VALUES (1)", "UPDATE p SET k = 1", "TABLE p",
		} {
			const locks = `SELECT relation, array_agg(mode ORDER BY mode) FILTER (WHERE mode <> 'AccessShareLock')
				FROM pg_locks WHERE relation >= 16384 GROUP BY 1 ORDER BY 1`
			var held [2]string
			for i, s := range []placementSession{connectTo(t, c.Cluster, 0), s} {
				s.rows("BEGIN")
				s.send(&pgproto3.Parse{Query: text}, &pgproto3.Sync{})
				before, _ := c.gateway.Node().Forwarded()
				s.rows("UPDATE t SET v = v + 1 WHERE k IN (SELECT k + 1 FROM t WHERE k < 20)")
				after, _ := c.gateway.Node().Forwarded()
				expect(t, text+": forwarded", fmt.Sprint(after-before), fmt.Sprint(i))
				held[i] = c.observer.rows(locks)
				s.rows("ROLLBACK")
			}
			expect(t, text, held[1], held[0])
		}
		s.rows("BEGIN")
		s.send(&pgproto3.Parse{Query: "TABLE u"}, &pgproto3.Sync{})
		s.rows(update)
		expect(t, "LOCK", c.observer.outcome("BEGIN; LOCK u NOWAIT"), "55P03 E")
	})
}

// A schema change begins at each moment from Parse until the delegate has the statement, and must not overtake it.
func TestSchemaChangeWaitsForParsedStatement(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		s, changer := c.begin(1), connectTo(t, c.Cluster, 0)
		s.rows("ROLLBACK")
		slow := network.Quality{Latency: 50 * time.Millisecond}
		for i := range 20 {
			s.rows("BEGIN")
			text := fmt.Sprintf("UPDATE t AS t%d SET v = 1 WHERE k = 1 RETURNING *", i)
			s.send(&pgproto3.Parse{Query: text}, &pgproto3.Sync{})
			c.Network.SetQuality(c.gateway.Name, c.holder.Name, slow)
			changed := changer.start(fmt.Sprintf("ALTER TABLE t ADD c%d int", i))
			time.Sleep(time.Duration(i) * 10 * time.Millisecond)
			if got := s.send(running("", text)[1:]...); strings.Contains(got, "0A000") || !strings.HasSuffix(got, "T") {
				t.Errorf("after %d0 ms: %s", i, got)
			}
			expect(t, "COMMIT", s.outcome("COMMIT"), "COMMIT I")
			expect(t, "ALTER", changed(), "<nil> I")
			setRoundTrip(c.Cluster, 10*time.Millisecond)
		}
		for _, text := range []string{"LOCK t NOWAIT", "SET LOCAL lock_timeout = 1; TRUNCATE t", "LOCK t NOWAIT"} {
			s := c.begin(1)
			s.rows("ROLLBACK")
			s.rows("BEGIN")
			s.send(&pgproto3.Parse{Query: "TABLE t"}, &pgproto3.Sync{}) // The delegate must not conflict with its lock.
			before, _ := c.gateway.Node().Forwarded()
			expect(t, text, s.outcome(text+"; ROLLBACK"), "ROLLBACK I")
			after, _ := c.gateway.Node().Forwarded()
			expect(t, "the forwarded transactions", fmt.Sprint(after-before), "1")
		}
	})
}

// A literal keeps the value that it had when its statement was prepared.
func TestLiteralsOfPreparedStatementsTravel(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		s := c.begin(1)
		s.rows("CREATE TYPE moment AS (at timestamptz); SET timezone = 'Asia/Tokyo'")
		s.rows("PREPARE p AS SELECT '(2020-01-02)'::moment")
		s.rows("SET timezone = 'UTC'; COMMIT")
		expect(t, "the literal", s.rows("EXECUTE p"), `("2020-01-01 15:00:00+00")`)

		s.rows("CREATE TABLE u (m moment); PREPARE q AS INSERT INTO u VALUES ('(2020-01-02)')")
		s.rows("PREPARE r (varchar(2)) AS UPDATE t SET v = 1 WHERE k = 1 RETURNING $1")
		expect(t, "a parameter with a modifier", c.forward(s, "BEGIN; EXECUTE r ('abc')"), "abc")
		s.rows("COMMIT")
		c.observer.rows("ALTER TABLE u ALTER m TYPE text; DROP TYPE moment")
		c.forward(s, "UPDATE t SET v = 1 WHERE k = 1; EXECUTE q")
		expect(t, "a literal of a dropped type", s.rows("TABLE u"), "(2020-01-02)")
	})
}

// A query string is read under the settings that the session had when it arrived.
func TestForwardedStringIsReadOnce(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		s := connectTo(t, c.Cluster, 1)
		for _, setting := range []string{"standard_conforming_strings = off", "client_encoding = latin1"} {
			text := "BEGIN; SET LOCAL " + setting + `; UPDATE t SET v = length('é\n') WHERE k = 1; COMMIT`
			c.forward(s, text)
			expect(t, setting, s.rows("SELECT v FROM t WHERE k = 1"), "3")
		}
	})
}

// Whatever a block has done before it uses a table, a routine takes no more round trips than its client.
func TestForwardingAfterOtherWork(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		s := c.begin(1)
		for _, first := range []string{
			"BEGIN", "BEGIN; SAVEPOINT a", "BEGIN; SET CONSTRAINTS ALL DEFERRED", "BEGIN; LOCK t IN ROW SHARE MODE",
			"BEGIN; SELECT nextval('s')", "BEGIN; SELECT txid_current()", "BEGIN; SELECT pg_advisory_xact_lock(1)",
			"BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1", "BEGIN; DECLARE c CURSOR FOR TABLE t",
			"BEGIN; DO 'BEGIN PERFORM pg_advisory_xact_lock(1); END'",
		} {
			s.rows("ROLLBACK")
			s.rows(first)
			began := time.Now()
			s.rows(dependentUpdates)
			if took := time.Since(began); took >= 20*time.Millisecond {
				t.Errorf("after %s, the routine takes %s", first, took)
			}
		}
	})
}

const dependentUpdates = "DO 'BEGIN FOR i IN 2..11 LOOP UPDATE t SET v = v + 1 WHERE k = i; END LOOP; END'"

// Other nodes do not wait for the changes of temporary tables.
func TestTemporaryTablesAreCurrentOnBothNodes(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		s := connectTo(t, c.Cluster, 1)
		s.rows("CREATE TEMP TABLE own (k int PRIMARY KEY)")
		for i := range 10 {
			s.rows(fmt.Sprintf("ALTER TABLE own ADD c%d int DEFAULT 7", i))
			text := fmt.Sprintf("INSERT INTO own VALUES (2); TRUNCATE own; INSERT INTO own VALUES (1) RETURNING c%d", i)
			expect(t, "at the delegate", c.forward(s, text), "7")
			expect(t, "at the gateway", s.rows("SELECT count(*) FROM own WHERE k = 2"), "0")
		}
	})
}

// The first statement at the delegate meets a conflict, and its retry must not undo what has run at the gateway.
func TestRetryKeepsTheGatewaysWork(t *testing.T) {
	const first = "SELECT set_config('app.now', now()::text, true), pg_advisory_xact_lock(1)"
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		c.observer.rows(`CREATE FUNCTION copy() RETURNS void LANGUAGE plpgsql AS $$ DECLARE n int; BEGIN
			SELECT v INTO n FROM t WHERE k = 2; PERFORM nextval('s'), pg_advisory_xact_lock(2), pg_sleep(1);
			UPDATE t SET v = n + 1 WHERE k = 2;
			ASSERT current_setting('app.now') = now()::text AND EXISTS (SELECT FROM pg_locks WHERE objid = 1); END $$`)
		s := c.begin(1)
		s.rows("ROLLBACK")
		inBlock := slices.Concat(running("", "BEGIN"), running("", first))
		for i, before := range [][]pgproto3.FrontendMessage{inBlock, running("", first)} {
			before = slices.DeleteFunc(before, func(m pgproto3.FrontendMessage) bool {
				_, isSync := m.(*pgproto3.Sync)
				return isSync
			})
			changed := c.observer.start("SELECT pg_sleep(0.5); UPDATE t SET v = v + 1 WHERE k = 2")
			got := s.send(append(before, running("", "SELECT copy()")...)...)
			if strings.Count(got, "SELECT 1") != 2 {
				t.Errorf("case %d: %s", i, got)
			}
			expect(t, "the other writer", changed(), "<nil> I")
			s.rows("COMMIT")
			expect(t, "the attempts", s.rows("SELECT lastval()"), fmt.Sprint(2*i+2))
		}
	})
}

// The clock of the committing gateway is ahead, and the next snapshot does not wait for it.
func TestSnapshotsIncludeAcknowledgedCommits(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		time.Sleep(10 * time.Second) // Gossip reports that all ranges are replicated.
		reader, third := connectTo(t, c.Cluster, 0), c.Machines()[2]
		c.observer.rows("BEGIN; UPDATE t SET v = v + 1 WHERE k = 1")
		id := c.observer.rows("SELECT pg_current_xact_id()")
		visible := "SELECT pg_visible_in_snapshot('" + id + "', pg_current_snapshot())"
		expect(t, "before the commit", reader.rows(visible), "f")
		committed := c.observer.start("COMMIT")
		time.Sleep(time.Millisecond) // The commit is on its way, and later messages hide the jump for a while.
		for _, m := range c.Machines()[:2] {
			c.Network.SetQuality(third.Name, m.Name, network.Quality{Latency: cluster.MaxOffset / 3})
		}
		clock := third.Node().DB().Clock()
		expect(t, "the jump", codeOf(clock.Update(clock.Now().Add(cluster.MaxOffset*9/10))), "<nil>")
		expect(t, "COMMIT", committed(), "<nil> I")
		expect(t, "after the commit", reader.rows(visible), "t")
	})
}

// Each node has its own block of transaction numbers.
func TestOwnRowsAreOlderThanTheSession(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		s := connectTo(t, c.Cluster, 1)
		for _, check := range []string{"age(xmin) > 0", "xmin::text::bigint < txid_current()"} {
			s.rows("SELECT txid_current()") // The other nodes get higher blocks.
			c.forward(s, "UPDATE t SET v = v + 1 WHERE k = 1")
			expect(t, check, s.rows("SET forward_transactions = off; SELECT "+check+" FROM t WHERE k = 1"), "t")
			s.rows("RESET forward_transactions")
		}
	})
}

// Other nodes learn of an analysis only later.
func TestPlansFollowTheSessionsAnalysis(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		s := connectTo(t, c.Cluster, 1)
		s.rows("CREATE TABLE u (n int); INSERT INTO u SELECT generate_series(1, 50); ANALYZE u")
		for _, n := range []int{20, 40} {
			s.rows("EXPLAIN SELECT FROM u WHERE n = 0")
			s.rows(fmt.Sprint("UPDATE u SET n = 0 WHERE n <= ", n))
			c.forward(s, "UPDATE t SET v = 1 WHERE k = 1; ANALYZE u")
			plan := s.rows("EXPLAIN SELECT FROM u WHERE n = 0")
			if !strings.Contains(plan, fmt.Sprintf("rows=%d ", n)) {
				t.Errorf("%d rows match, but the plan is %s", n, plan)
			}
		}
	})
}

// The link breaks while a slow commit runs. It may still succeed, but not after a rival has got its advisory lock.
func TestLocksOutlastLostCommit(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		c.observer.rows(`CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql
			AS 'BEGIN PERFORM pg_sleep(0.5); RETURN NULL; END';
			CREATE CONSTRAINT TRIGGER pause AFTER UPDATE ON t INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION pause()`)
		s := c.begin(1)
		s.rows("SELECT pg_advisory_xact_lock(1)")
		committed := s.start("COMMIT")
		time.Sleep(100 * time.Millisecond)
		c.Network.ResetAtOneEnd(c.gateway.Name, c.holder.Name)
		c.observer.rows("SELECT pg_advisory_lock(1)")
		seen := c.observer.rows("SELECT v FROM t WHERE k = 1")
		expect(t, "COMMIT", committed(), "40003 I")
		time.Sleep(time.Minute)
		expect(t, "the row under the rival's lock", seen+c.observer.rows("SELECT v FROM t WHERE k = 1"), "11")
	})
}

// The leaseholder counts a node with a stalled disk as unresponsive, and would break its link after the first request.
func TestUnresponsiveGatewayIsRefused(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		s := c.begin(1)
		s.rows("ROLLBACK")
		c.gateway.Disk().Stall()
		defer c.gateway.Disk().Heal()
		for range 10 {
			time.Sleep(time.Second)
			expect(t, "a write", s.outcome("UPDATE t SET v = v + 1 WHERE k = 1"), "UPDATE 1 I")
		}
	})
}

// The link bypasses a broken one through the third node, which falls silent. Gateway and delegate remain responsive.
func TestDelegateEndsWithItsRelay(t *testing.T) {
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		relay, s := c.Machines()[2], connectTo(t, c.Cluster, 1)
		c.separate(c.gateway, c.holder)
		c.Await("transactions are forwarded through the relay", func(context.Context) bool {
			before, _ := c.gateway.Node().Forwarded()
			s.outcome("UPDATE t SET v = 0 WHERE k = 1")
			after, _ := c.gateway.Node().Forwarded()
			return after > before
		})
		c.forward(s, "BEGIN; UPDATE t SET v = 1 WHERE k = 1")
		c.Network.HealAll()
		time.Sleep(20 * time.Second) // Only new connections return to the direct link.
		c.separate(relay, c.gateway, c.holder)
		rival := connectTo(t, c.Cluster, 0)
		expect(t, "the rival", rival.outcome("SET lock_timeout = '5s'; UPDATE t SET v = 2 WHERE k = 1"), "UPDATE 1 I")
		expect(t, "the next statement", s.outcome("SELECT 1"), "40001 E")
	})
}

// separate cuts the links between a machine and some others.
func (c forwardingCluster) separate(m *cluster.Machine, others ...*cluster.Machine) {
	for _, other := range others {
		c.Network.Cut(m.Name, other.Name)
		c.Network.Cut(other.Name, m.Name)
	}
}

// forwardedOf runs a transaction 100 times, and returns how often it has been forwarded.
func (c forwardingCluster) forwardedOf(s placementSession, requests ...string) int64 {
	before, _ := c.gateway.Node().Forwarded()
	for range 100 {
		for _, text := range requests {
			s.rows(text)
		}
	}
	after, _ := c.gateway.Node().Forwarded()
	return after - before
}

// All transactions begin with the same plan. The gateway buffers writes, and reads them without a round trip.
func TestForwardingStopsWhereItCostsRoundTrips(t *testing.T) {
	const update, read = "UPDATE t SET v = v + 1 WHERE k = 1", "SELECT v FROM t WHERE k = 1"
	buffered := []string{"BEGIN", update, read, read, "COMMIT"}
	dependent := []string{"BEGIN", update, dependentUpdates, "COMMIT"}
	withForwarding(t, func(t *testing.T, c forwardingCluster) {
		s := c.begin(1)
		s.rows("ROLLBACK")
		for _, step := range []struct {
			requests    []string
			least, most int64
		}{
			{buffered, 1, 10}, {dependent, 95, 100}, {slices.Concat(slices.Repeat(buffered, 9), dependent), 1000, 1000},
			{slices.Repeat(buffered, 6), 1, 550}, {buffered, 0, 0},
		} {
			if n := c.forwardedOf(s, step.requests...); n < step.least || n > step.most {
				t.Errorf("%q: %d transactions were forwarded, want %d to %d", step.requests, n, step.least, step.most)
			}
		}
	})
}

func TestSaturatedLeaseholderShedsWork(t *testing.T) {
	var isSaturated atomic.Bool
	saturable := func(machine int, c *node.Config) {
		var used atomic.Int64
		c.ProcessorTime = func() time.Duration {
			if machine == 0 && isSaturated.Load() {
				used.Add(int64(time.Hour))
			}
			return time.Duration(used.Load())
		}
	}
	withConfiguredForwarding(t, saturable, func(t *testing.T, c forwardingCluster) {
		s := c.begin(1)
		s.rows("ROLLBACK")
		setRoundTrip(c.Cluster, time.Millisecond)
		for _, step := range []struct {
			isSaturated bool
			least, most int64
		}{{false, 100, 100}, {true, 1, 50}, {false, 70, 100}} {
			isSaturated.Store(step.isSaturated)
			if n := c.forwardedOf(s, "UPDATE t SET v = v + 1 WHERE k = 1"); n < step.least || n > step.most {
				t.Errorf("%+v: %d transactions were forwarded", step, n)
			}
		}
	})
}
