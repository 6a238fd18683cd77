//go:build integration

package queries

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgtype"
)

// result is what a client sees of a statement.
type result struct {
	types []uint32
	rows  [][]string
	// tag is the command tag, or "" if the way of execution does not show it.
	tag string
	// tables has the rows of all tables after a modification.
	tables [][]string
	// code and message are set if the statement has failed.
	code, message string
}

const null = "␀"

// session is a connection to one server. After a statement has failed, it skips all others until begin is called, so
// that a way of execution need not check for errors.
type session struct {
	ctx  context.Context
	name string
	url  string
	// database replaces that of the URL unless it is empty.
	database string
	conn     *pgconn.PgConn
	// isCairn is false for PostgreSQL. onPlan receives the output of debug_print_plan.
	isCairn bool
	onPlan  func(string)
	// representatives maps each value of the round's type to one that is equal to it.
	representatives map[string]string
	// script has the statements since begin, and failure the first error among them.
	script  []string
	failure result
}

// begin forgets the script and the failure, and connects if the connection has been lost.
func (s *session) begin() {
	s.script, s.failure = nil, result{}
	if s.conn != nil && !s.conn.IsClosed() {
		return
	}
	config, err := pgconn.ParseConfig(s.url)
	if err == nil {
		config.Database = cmp.Or(s.database, config.Database)
		config.RuntimeParams = map[string]string{"search_path": "generated, public", "TimeZone": "UTC", "app.n": "2"}
		config.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) {
			if n.Message == "plan:" && s.onPlan != nil {
				s.onPlan(n.Detail)
			}
		}
		s.conn, err = pgconn.ConnectConfig(s.ctx, config)
	}
	s.fail(err)
}

func (s *session) close() {
	if s.conn != nil {
		s.conn.Close(context.Background())
	}
}

// fail records an error, which may be nil. A lost connection is an outcome like any other.
func (s *session) fail(err error) {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		s.failure = result{code: e.Code, message: e.Message}
	} else if err != nil {
		s.failure = result{code: "08006", message: err.Error()}
	}
}

// step records a step of the script, and reports whether it should run.
func (s *session) step(text string) bool {
	if s.failure.code == "" {
		s.script = append(s.script, text)
	}
	return s.failure.code == ""
}

// exec runs statements with the simple protocol, and returns the result of the last.
func (s *session) exec(sql string) (r result) {
	if s.step(sql + ";") {
		results := s.conn.Exec(s.ctx, sql)
		for results.NextResult() {
			r = s.read(results.ResultReader())
		}
		s.fail(results.Close())
	}
	return r
}

func (s *session) read(reader *pgconn.ResultReader) (r result) {
	for _, f := range reader.FieldDescriptions() {
		r.types = append(r.types, f.DataTypeOID)
	}
	for reader.NextRow() {
		r.rows = append(r.rows, s.row(r.types, reader.Values()))
	}
	tag, err := reader.Close()
	s.fail(err)
	r.tag = tag.String()
	return r
}

// row converts the values of a row to a form in which equal values are the same.
func (s *session) row(types []uint32, values [][]byte) []string {
	row := make([]string, len(values))
	for i, v := range values {
		row[i] = string(v)
		representative, ok := s.representatives[row[i]]
		switch t := types[i]; {
		case v == nil:
			row[i] = null
		case t == pgtype.NumericOID && strings.Contains(row[i], "."):
			row[i] = strings.TrimSuffix(strings.TrimRight(row[i], "0"), ".")
		case ok && !slices.Contains(exactTypes, t):
			row[i] = representative
		}
	}
	return row
}

// exactTypes are the result types of the classes other than sample.
var exactTypes = []uint32{
	pgtype.Int2OID, pgtype.Int4OID, pgtype.Int8OID, pgtype.NumericOID, pgtype.TextOID, pgtype.VarcharOID,
	pgtype.BoolOID,
	pgtype.Int4ArrayOID,
}

// prepare prepares the statement that executePrepared runs.
func (s *session) prepare(sql string) {
	if s.step("PREPARE p AS " + sql + "; -- with the extended protocol") {
		_, err := s.conn.Prepare(s.ctx, "p", sql, nil)
		s.fail(err)
	}
}

func (s *session) executePrepared(arguments []literal) result {
	var values [][]byte
	for _, a := range arguments {
		values = append(values, []byte(a.value()))
	}
	if !s.step("EXECUTE p" + strings.TrimSuffix("("+sqlOf(arguments)+")", "()") + ";") {
		return result{}
	}
	return s.read(s.conn.ExecPrepared(s.ctx, "p", values, nil, nil))
}

// executeInParts runs a statement in a portal of the extended protocol, from which it fetches limit rows at a time.
func (s *session) executeInParts(sql string, limit uint32) (r result) {
	if !s.step(fmt.Sprintf("%s; -- with the extended protocol, %d rows at a time", sql, limit)) {
		return r
	}
	out := s.conn.Frontend()
	out.Send(&pgproto3.Parse{Query: sql})
	out.Send(&pgproto3.Bind{})
	out.Send(&pgproto3.Describe{ObjectType: 'P'})
	for suspended := true; suspended && s.failure.code == ""; {
		out.Send(&pgproto3.Execute{MaxRows: limit})
		out.Send(&pgproto3.Sync{})
		s.fail(out.Flush())
		suspended = s.receive(&r)
	}
	return r
}

// receive adds the messages up to ReadyForQuery to a result, and reports whether the portal has more rows.
func (s *session) receive(r *result) (suspended bool) {
	for {
		message, err := s.conn.ReceiveMessage(s.ctx)
		switch m := message.(type) {
		case nil:
			s.fail(err)
			return false
		case *pgproto3.RowDescription:
			for _, f := range m.Fields {
				r.types = append(r.types, f.DataTypeOID)
			}
		case *pgproto3.DataRow:
			r.rows = append(r.rows, s.row(r.types, m.Values))
		case *pgproto3.PortalSuspended:
			suspended = true
		case *pgproto3.ErrorResponse:
			s.fail(pgconn.ErrorResponseToPgError(m))
		case *pgproto3.ReadyForQuery:
			return suspended
		}
	}
}
