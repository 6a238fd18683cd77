package sim

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/cmd/sim/script"
	"github.com/cairndb/cairn/sql/pgerror"
)

// session is a connection to a node. The zero value is not connected.
type session struct {
	conn *pgconn.PgConn
	node string
}

// connectTimeout limits a login, and reconnectPause is the pause after one has failed.
const (
	connectTimeout = 2 * time.Second
	reconnectPause = 100 * time.Millisecond
)

func (s *session) connect(m *cluster.Machine, settings map[string]string) error {
	config, err := m.ClientConfig()
	if err != nil {
		return err
	}
	config.RuntimeParams = settings
	ctx, cancel := context.WithTimeout(context.Background(), connectTimeout)
	defer cancel()
	s.node = m.Name
	s.conn, err = pgconn.ConnectConfig(ctx, &config.Config)
	return err
}

// ensureConnected connects to a random node if necessary, and reports whether the session is connected.
func (s *session) ensureConnected(c *cluster.Cluster, settings map[string]string) bool {
	if s.conn != nil {
		return true
	}
	m, ok := c.Serving()
	return ok && s.connect(m, settings) == nil
}

func (s *session) close() {
	if s.conn != nil {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = s.conn.Close(ctx) // The node may be down.
		s.conn = nil
	}
}

func (s *session) inTransaction() bool { return s.conn != nil && s.conn.TxStatus() != 'I' }

// result is the beginning and the end of a statement's result.
type result struct {
	tag     string
	columns []string
	first   [][]script.Value // up to keptRows
	last    []script.Value
	count   int
}

const keptRows = 10

var errNoAnswer = errors.New("no answer")

// execute runs a statement with the simple protocol. It closes the session after an error for which isFault holds.
func (s *session) execute(statement string, timeout time.Duration) (r result, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	results := s.conn.Exec(ctx, statement)
	for results.NextResult() {
		rows := results.ResultReader()
		r = result{}
		for _, field := range rows.FieldDescriptions() {
			r.columns = append(r.columns, field.Name)
		}
		for rows.NextRow() {
			r.last = make([]script.Value, len(r.columns))
			for i, v := range rows.Values() {
				if v != nil {
					r.last[i] = script.Text(string(v))
				}
			}
			r.count++
			if r.count <= keptRows {
				r.first = append(r.first, r.last)
			}
		}
		tag, _ := rows.Close() // results.Close returns the error too.
		r.tag = tag.String()
	}
	if err = results.Close(); pgconn.Timeout(err) {
		err = fmt.Errorf("%w within %v", errNoAnswer, timeout)
	}
	if isFault(err) {
		s.close()
	}
	return r, err
}

// String summarizes a result in one line.
func (r result) String() string {
	if r.columns == nil {
		return r.tag
	}
	if r.count != 1 {
		return fmt.Sprint(r.count, " rows")
	}
	return r.describeRow(r.last)
}

func (r result) describeRow(row []script.Value) string {
	var fields []string
	for i, v := range row {
		fields = append(fields, r.columns[i]+" = "+v.String())
	}
	return strings.Join(fields, ", ")
}

// sqlState returns the SQLSTATE of an error, or "" if it did not come from the server.
func sqlState(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	return ""
}

// isFault reports whether an injected fault can explain an error. The statement may have taken effect.
func isFault(err error) bool {
	state := sqlState(err)
	isUnknown := state == "" || state == pgerror.StatementCompletionUnknown
	return err != nil && (isUnknown || strings.HasPrefix(state, "57P"))
}

// isConflict reports whether a transaction has failed in a way that calls for a retry.
func isConflict(err error) bool {
	state := sqlState(err)
	return state == pgerror.SerializationFailure || state == pgerror.DeadlockDetected
}

// statementError describes the failure of a statement of a script.
func statementError(step *script.Step, err error) error {
	detail := ""
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && e.Detail != "" {
		detail = "\n  detail: " + e.Detail
	}
	return fmt.Errorf("%s: %w%s\n  statement: %s", step.Position(), err, detail, oneLine(step.SQL))
}

func errOpenTransaction(s *script.Script) error {
	return fmt.Errorf("%s ends within a transaction: add COMMIT or ROLLBACK", s.Name)
}
