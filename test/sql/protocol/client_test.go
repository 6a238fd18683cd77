//go:build integration

package protocol

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/cairndb/cairn/test/harness/wait"
)

var answerTimeout = flag.Duration("answer-timeout", wait.Limit, "how long to wait for a message before giving up")

// pollInterval is how often a client that waits asks the observer whether its session is blocked.
const pollInterval = 3 * time.Millisecond

// Lines of a transcript that are not messages.
const (
	noAnswer = "no answer"
	closed   = "connection closed"
)

// refusedCheck stands for PostgreSQL's error when a deferred foreign key is checked after the transaction has become
// read-only. Cairn performs the check.
const refusedCheck = "of a deferred check in a read-only transaction"

// server is PostgreSQL, or a cluster of Cairn.
type server struct {
	*testing.T
	urls []string // of each node
	// observer holds the lock that blocks sessions, sends them signals and reads what they have committed.
	observer *pgconn.PgConn
	// mayCrash is set for PostgreSQL, whose backends rarely crash in a random session. That ends all its connections.
	mayCrash bool
}

func newServer(t *testing.T, urls ...string) *server {
	s := &server{T: t, urls: urls}
	s.connectObserver()
	return s
}

// connectObserver waits until the server accepts connections, and recreates the tables.
func (s *server) connectObserver() {
	var observer *pgconn.PgConn
	wait.For(s, func() (err error) {
		observer, err = pgconn.Connect(s.Context(), s.urls[0])
		return err
	})
	s.Cleanup(func() { _ = observer.Conn().Close() })
	s.observer = observer
	s.observe("SET default_transaction_isolation = 'read committed'; SELECT pg_advisory_lock(1)")
	s.observe("DROP TABLE IF EXISTS other; " + schema)
}

// crashed reports whether a server that may crash has done so since the observer connected.
func (s *server) crashed() bool { return s.mayCrash && s.observer.IsClosed() }

// lost handles a connection that has failed. That ends the test unless the server may crash.
func (s *server) lost(err error) {
	if !s.mayCrash {
		s.Fatal(err)
	}
	_ = s.observer.Close(s.Context())
}

// observe runs a query string as the observer and returns the rows of its last statement.
func (s *server) observe(query string) string {
	results, err := s.observer.Exec(s.Context(), query).ReadAll()
	if s.crashed() {
		return ""
	} else if err != nil {
		s.Fatalf("%s: %v", query, err)
	}
	return fmt.Sprintf("%s", results[len(results)-1].Rows)
}

// run sends a session through one of the nodes. It returns a transcript of the answers, which ends with the committed
// contents of the tables.
func (s *server) run(script session, node int) []string {
	s.observe(resetRows)
	config, err := pgconn.ParseConfig(s.urls[node%len(s.urls)])
	if err != nil {
		s.Fatal(err)
	}
	config.RuntimeParams["default_transaction_isolation"] = script.isolation
	conn, err := pgconn.ConnectConfig(s.Context(), config)
	if err != nil {
		s.lost(err)
		return nil
	}
	c := &client{server: s, conn: conn, mayBlock: strings.Contains(script.String(), blocked)}
	for i := 0; i < len(script.steps) && !c.ended; i++ {
		c.note("step %d", i+1)
		c.perform(script.steps[i])
		// On a cluster an interrupted wait may be shown a moment longer, which must not interrupt the next step.
		if !wait.Poll(func() bool { return !c.mayBlock || c.ended || !c.isBlocked() }) {
			s.Fatalf("a session still waits after step %d: %s", i+1, script)
		}
	}
	c.send(&pgproto3.Terminate{})
	_ = conn.Conn().Close()
	c.note("committed %s", s.observe(contents))
	if strings.Contains(script.String(), "ALTER TABLE") {
		s.observe("DROP TABLE IF EXISTS other; " + schema)
	}
	return c.transcript
}

// client is one session with a server.
type client struct {
	*server
	conn       *pgconn.PgConn
	mayBlock   bool
	transcript []string
	skipping   bool // the server discards messages until the next Sync
	ended      bool
	// remains are the portals that a failed Bind or Query may have left half made.
	remains []string
}

func (c *client) note(format string, args ...any) {
	c.transcript = append(c.transcript, fmt.Sprintf(format, args...))
}

// send ignores errors, because the server may have closed the connection, which the next read notes.
func (c *client) send(messages ...pgproto3.FrontendMessage) {
	for _, m := range messages {
		c.conn.Frontend().Send(m)
	}
	_ = c.conn.Frontend().Flush()
}

func (c *client) interrupt(how signal) {
	c.note("(%s)", how)
	if how != cancelRequest {
		c.observe(fmt.Sprintf("SELECT %s(%d)", how, c.conn.PID()))
	} else if err := c.conn.CancelRequest(c.Context()); err != nil {
		c.lost(err)
	}
}

// perform sends a step and reads its answer.
func (c *client) perform(s step) {
	if s.before != noSignal {
		if c.interrupt(s.before); s.before == terminate {
			c.readToEnd()
			return
		}
	}
	c.closeRemains()
	messages := slices.Clip(s.messages)
	_, flushes := s.end.(*pgproto3.Flush)
	_, syncs := s.end.(*pgproto3.Sync)
	if flushes {
		// Flush has no answer, so the end is marked by that of a Close which has no effect.
		messages = append(messages, &pgproto3.Close{ObjectType: 'S', Name: "end of step"})
	}
	c.send(append(messages, s.end)...)
	if c.skipping && !syncs {
		return
	}
	closes := count[*pgproto3.Close](messages)
	var unbound []string // the portals whose Bind has not been answered
	for _, m := range messages {
		if bind, ok := m.(*pgproto3.Bind); ok {
			unbound = append(unbound, bind.DestinationPortal)
		}
	}
	for interrupt := s.whenBlocked; !c.ended; {
		switch m := c.receive(&interrupt, isTimedOut(s)).(type) {
		case *pgproto3.ReadyForQuery:
			c.skipping = false
			return
		case *pgproto3.CloseComplete:
			closes--
			if flushes && closes == 0 {
				return
			}
		case *pgproto3.BindComplete:
			unbound = unbound[1:]
		case *pgproto3.ErrorResponse:
			if len(unbound) > 0 {
				c.remains = append(c.remains, unbound[0])
			} else if !flushes && !syncs {
				c.remains = append(c.remains, "")
			}
			// A protocol violation during COPY is followed by a FATAL error.
			if m.Severity == "FATAL" || strings.Contains(m.Message, "during COPY") {
				c.readToEnd()
			} else if flushes {
				c.skipping = true
				return
			}
		case *pgproto3.CopyInResponse:
			c.copyIn(s, syncs)
		}
	}
}

// closeRemains closes the portals of failed messages. PostgreSQL keeps them until a failed block ends, and its answers
// about them depend on how far the message had come.
func (c *client) closeRemains() {
	for none := noSignal; len(c.remains) > 0 && !c.skipping; c.remains = c.remains[1:] {
		c.send(&pgproto3.Close{ObjectType: 'P', Name: c.remains[0]}, &pgproto3.Flush{})
		c.receive(&none, false)
	}
}

func isTimedOut(s step) bool {
	q, ok := s.end.(*pgproto3.Query)
	return ok && q.String == timedOut
}

func count[T pgproto3.FrontendMessage](messages []pgproto3.FrontendMessage) (n int) {
	for _, m := range messages {
		if _, ok := m.(T); ok {
			n++
		}
	}
	return n
}

// awaitCopyData waits until PostgreSQL has consumed the Sync behind a COPY. A signal that came earlier would end the
// COPY first, and that Sync would then be answered. Cairn discards it before CopyInResponse.
func (c *client) awaitCopyData() {
	query := fmt.Sprintf("SELECT wait_event FROM pg_stat_activity WHERE pid = %d", c.conn.PID())
	for c.mayCrash && !c.crashed() && !strings.Contains(c.observe(query), "ClientRead") {
	}
}

// copyIn answers a CopyInResponse. The server has discarded the step's Sync, if it has one, so that is sent again.
func (c *client) copyIn(s step, syncs bool) {
	_, simple := s.end.(*pgproto3.Query)
	// If other messages follow the COPY, the server is about to end the session, and a signal would race with that.
	alone := simple || (syncs && count[*pgproto3.Execute](s.messages) == 1 &&
		count[*pgproto3.Execute](s.messages[len(s.messages)-1:]) == 1)
	if alone && s.duringCopy != noSignal {
		c.awaitCopyData()
		if c.interrupt(s.duringCopy); s.duringCopy == terminate {
			return
		}
	}
	data := slices.Clip(s.copyData)
	if syncs {
		data = append(data, &pgproto3.Sync{})
	}
	c.send(data...)
}

func (c *client) readToEnd() {
	for none := noSignal; !c.ended; {
		c.receive(&none, false)
	}
}

// receive reads and notes a message, or ends the session and returns nil. If the session is blocked meanwhile and has
// no timeout to end that, receive sends the given signal and clears it.
// It uses real time to poll, and to give up on a hang.
func (c *client) receive(whenBlocked *signal, timesOut bool) pgproto3.BackendMessage {
	for deadline := time.Now().Add(*answerTimeout); ; {
		polls, wake := c.mayBlock && !timesOut && *whenBlocked != noSignal, deadline
		if polls {
			wake = time.Now().Add(pollInterval)
		}
		_ = c.conn.Conn().SetReadDeadline(wake)
		m, err := c.conn.Frontend().Receive()
		switch {
		case err == nil:
			c.noteMessage(m)
			return m
		case !errors.Is(err, os.ErrDeadlineExceeded):
			// A crashed backend ends without a FATAL error, and before the other connections do.
			if c.mayCrash && !strings.Contains(c.transcript[len(c.transcript)-1], "FATAL") {
				c.lost(err)
			}
			c.note(closed)
		case time.Now().After(deadline):
			c.note(noAnswer)
			c.observe(fmt.Sprintf("SELECT %s(%d)", terminate, c.conn.PID()))
		default:
			if polls && c.isBlocked() {
				// The signal is not noted, because the servers may have sent different parts of their buffers by now.
				noted := len(c.transcript)
				c.interrupt(*whenBlocked)
				c.transcript, *whenBlocked = c.transcript[:noted], noSignal
			}
			continue
		}
		c.ended = true
		return nil
	}
}

// isBlocked reports whether the session waits for the observer's advisory lock.
func (c *client) isBlocked() bool {
	const waits = "SELECT true FROM pg_locks WHERE pid = %d AND locktype = 'advisory' AND NOT granted"
	return c.observe(fmt.Sprintf(waits, c.conn.PID())) == "[[t]]"
}

// driverRoutines are the values of an error's routine field that drivers act on.
var driverRoutines = []string{"RevalidateCachedQuery", "FetchPreparedStatement", "transformAssignedExpr"}

// noteMessage adds a message to the transcript, without the parts that differ between any two servers.
func (c *client) noteMessage(m pgproto3.BackendMessage) {
	var body any
	switch m := m.(type) {
	case *pgproto3.ErrorResponse:
		body = m.Severity + " " + m.Code
		if slices.Contains(driverRoutines, m.Routine) {
			body = fmt.Sprint(body, " ", m.Routine)
		} else if strings.Contains(m.Message, "SELECT FOR KEY SHARE in a read-only transaction") {
			body = refusedCheck
		}
	case *pgproto3.NoticeResponse:
		body = m.Severity + " " + m.Code
	case *pgproto3.RowDescription:
		var columns []string
		for _, f := range m.Fields {
			columns = append(columns, fmt.Sprintf("%s:%d:%d:%d", f.Name, f.DataTypeOID, f.TypeModifier, f.Format))
		}
		body = columns
	case *pgproto3.DataRow:
		var values []string
		for _, v := range m.Values {
			values = append(values, fmt.Sprintf("%q", v))
			if v == nil {
				values[len(values)-1] = "NULL"
			}
		}
		body = values
	case *pgproto3.CopyData:
		body = fmt.Sprintf("%q", m.Data)
	case *pgproto3.CommandComplete:
		body = string(m.CommandTag)
	case *pgproto3.ReadyForQuery:
		body = string(m.TxStatus)
	default:
		body = m
	}
	c.note("%s %v", messageType(m), body)
}
