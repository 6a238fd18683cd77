package oracle

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/wait"
)

// Sessions runs the statements of several named sessions on one database, one step at a time. A step that waits for a
// lock is left waiting while other sessions take their steps. It is not safe for concurrent use.
type Sessions struct {
	// Control is a further connection. The caller may use it between steps.
	Control *pgconn.PgConn
	// Patience is how long Step waits for an unexpected wait to end. It delays only the report of a failure.
	Patience time.Duration

	nodes        []string
	observations int
	sessions     []*session
	// finished has a value if a statement may have ended since the last receive.
	finished chan struct{}
}

type session struct {
	name      string
	conn      *pgconn.PgConn
	statement string
	reply     chan Reply // nil while the session is idle
	blockers  []string
}

// Reply is the server's answer to a query string.
type Reply struct {
	Results []*pgconn.Result
	Err     error
}

// Event is the state of a statement after a step.
type Event struct {
	Session, Statement string
	// Resumed is set if an earlier step began the statement.
	Resumed bool
	// Blockers are the sessions for which the statement waits. If there are none, it has ended with Reply.
	Blockers []string
	Reply
}

// Waits reports whether the statement has not ended.
func (e Event) Waits() bool { return len(e.Blockers) > 0 }

// OpenSessions connects to a database. nodes are the URLs of its nodes, which the sessions use in turn. A statement
// counts as waiting once pg_blocking_pids has given the same answer for the given number of observations in a row. More
// than one is needed, because the function does not look at all sessions atomically.
func OpenSessions(ctx context.Context, nodes []string, observations int) (*Sessions, error) {
	control, err := pgconn.Connect(ctx, nodes[0])
	if err != nil {
		return nil, err
	}
	return &Sessions{
		Control: control, Patience: wait.Limit / 2, nodes: nodes, observations: observations,
		finished: make(chan struct{}, 1),
	}, nil
}

// Waits reports whether a session's last statement has not ended yet.
func (x *Sessions) Waits(name string) bool {
	return slices.ContainsFunc(x.sessions, func(s *session) bool { return s.name == name && s.reply != nil })
}

// Step begins a statement in a session, which it connects if necessary. It returns when every statement has either
// ended or waits, directly or not, for an idle session, so a deadlock is resolved within the step that causes it. The
// first event is that of the new statement. The others are those of the statements that were waiting before.
//
// Cairn also shows waits that end by themselves, such as that of a read which pushes a writer, and a slow machine
// prolongs them. Step therefore goes on observing for as long as expected, unless it is nil, rejects the events.
// It uses real time to poll, and to give up on a hang.
func (x *Sessions) Step(ctx context.Context, name, statement string, expected func([]Event) bool) ([]Event, error) {
	if x.Waits(name) {
		return nil, fmt.Errorf("session %s is to run %q while it waits", name, statement)
	}
	i := slices.IndexFunc(x.sessions, func(s *session) bool { return s.name == name })
	if i < 0 {
		i = len(x.sessions)
		conn, err := pgconn.Connect(ctx, x.nodes[i%len(x.nodes)])
		if err != nil {
			return nil, err
		}
		x.sessions = append(x.sessions, &session{name: name, conn: conn})
	}
	running := []*session{x.sessions[i]}
	for _, s := range x.sessions {
		if s.reply != nil {
			running = append(running, s)
		}
	}
	first, reply := running[0], make(chan Reply, 1)
	first.statement, first.reply = statement, reply
	go func() {
		reply <- Ask(ctx, first.conn, statement)
		select {
		case x.finished <- struct{}{}:
		default:
		}
	}()
	for deadline := time.Now().Add(x.Patience); ; {
		if err := x.settle(ctx, running); err != nil {
			return nil, fmt.Errorf("after %s: %s, a statement neither ends nor waits for an idle session: %w",
				name, statement, err)
		}
		events := eventsOf(running)
		if expected != nil && slices.ContainsFunc(events, Event.Waits) && !expected(events) &&
			time.Now().Before(deadline) {
			continue
		}
		for _, s := range running {
			if len(s.blockers) == 0 {
				s.reply = nil
			}
		}
		return events, nil
	}
}

// eventsOf returns the state of sessions that have settled. It leaves their replies in their channels.
func eventsOf(running []*session) []Event {
	events := make([]Event, len(running))
	for i, s := range running {
		events[i] = Event{Session: s.name, Statement: s.statement, Resumed: i > 0, Blockers: s.blockers}
		if len(s.blockers) == 0 {
			events[i].Reply = <-s.reply
			s.reply <- events[i].Reply
		}
	}
	return events
}

// settle waits until each of the sessions has either a reply or blockers that will stay.
// It uses real time to poll, and to give up on a hang.
func (x *Sessions) settle(ctx context.Context, running []*session) error {
	pause, last := time.Millisecond, ""
	for seen := 0; seen < x.observations; pause = min(2*pause, 20*time.Millisecond) {
		select {
		case <-x.finished:
		case <-time.After(pause):
		case <-ctx.Done():
			return ctx.Err()
		}
		waits := map[string][]string{}
		for _, s := range running {
			s.blockers = nil
			if len(s.reply) > 0 {
				continue
			}
			if err := x.findBlockers(ctx, s); err != nil {
				return err
			}
			waits[s.name] = s.blockers
		}
		if len(waits) == 0 {
			return nil
		}
		now := fmt.Sprint(waits)
		if now != last {
			seen, last = 0, now
		}
		if allWaitForIdle(waits) {
			seen++
		}
	}
	return nil
}

func (x *Sessions) findBlockers(ctx context.Context, s *session) error {
	r := Ask(ctx, x.Control,
		fmt.Sprintf("SELECT unnest(pg_blocking_pids(%d) || pg_safe_snapshot_blocking_pids(%[1]d))", s.conn.PID()))
	if r.Err != nil {
		return r.Err
	}
	for _, other := range x.sessions {
		pid := strconv.Itoa(int(other.conn.PID()))
		if slices.ContainsFunc(r.Results[0].Rows, func(row [][]byte) bool { return string(row[0]) == pid }) {
			s.blockers = append(s.blockers, other.name)
		}
	}
	return nil
}

// allWaitForIdle reports whether every session in waits has blockers, and no cycle exists. It consumes waits.
func allWaitForIdle(waits map[string][]string) bool {
	busy := func(name string) bool {
		_, found := waits[name]
		return found
	}
	for range len(waits) {
		for name, blockers := range waits {
			if len(blockers) > 0 && !slices.ContainsFunc(blockers, busy) {
				delete(waits, name)
			}
		}
	}
	return len(waits) == 0
}

// Disconnect cancels the waiting statements and ends all sessions. Control stays open.
func (x *Sessions) Disconnect(ctx context.Context) {
	for _, s := range x.sessions {
		if s.reply != nil {
			_ = s.conn.CancelRequest(ctx)
			<-s.reply
		}
		_ = s.conn.Close(ctx)
	}
	x.sessions = nil
}

// Close ends all sessions and closes Control.
func (x *Sessions) Close(ctx context.Context) {
	x.Disconnect(ctx)
	_ = x.Control.Close(ctx)
}

// Ask runs a query string with the simple protocol.
func Ask(ctx context.Context, conn *pgconn.PgConn, sql string) Reply {
	results, err := conn.Exec(ctx, sql).ReadAll()
	return Reply{results, err}
}

// SQLState returns the code of the reply's error, or "" if the server has reported none.
func (r Reply) SQLState() string {
	if e, ok := errors.AsType[*pgconn.PgError](r.Err); ok {
		return e.Code
	}
	return ""
}

// String returns the rows, command tags and error as indented lines.
func (r Reply) String() string {
	var out strings.Builder
	for _, result := range r.Results {
		for _, row := range result.Rows {
			fields := make([]string, len(row))
			for i, f := range row {
				fields[i] = string(f)
				if f == nil {
					fields[i] = "NULL"
				}
			}
			fmt.Fprintf(&out, "   %s\n", strings.Join(fields, " | "))
		}
		if result.Err == nil {
			fmt.Fprintf(&out, "   %s\n", result.CommandTag)
		}
	}
	if e, ok := errors.AsType[*pgconn.PgError](r.Err); ok {
		fmt.Fprintf(&out, "   ERROR %s: %s\n", e.Code, e.Message)
	} else if r.Err != nil {
		fmt.Fprintf(&out, "   %v\n", r.Err)
	}
	return out.String()
}

// String returns the event as lines of a transcript. It is empty for a statement that goes on waiting.
func (e Event) String() string {
	switch waits := e.Waits(); {
	case waits && e.Resumed:
		return ""
	case waits:
		return fmt.Sprintf("%s: %s\n   waits\n", e.Session, e.Statement)
	case e.Resumed:
		return fmt.Sprintf("%s: (goes on)\n%s", e.Session, e.Reply)
	default:
		return fmt.Sprintf("%s: %s\n%s", e.Session, e.Statement, e.Reply)
	}
}

// SetUp runs statements on Control. PostgreSQL has no ranges, so it may reject one with SPLIT AT.
func (s *Sessions) SetUp(ctx context.Context, statements []string) error {
	for _, statement := range statements {
		_, err := s.Control.Exec(ctx, statement).ReadAll()
		if e, ok := errors.AsType[*pgconn.PgError](err); ok && e.Message == `syntax error at or near "SPLIT"` {
			continue
		}
		if err != nil {
			return fmt.Errorf("%s: %w", statement, err)
		}
	}
	return nil
}
