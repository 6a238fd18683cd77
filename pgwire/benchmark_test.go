package pgwire

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"testing"

	"github.com/cairndb/cairn/sql"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// BenchmarkPreparedPointSelect measures a round trip over the loopback interface, including the client's work.
func BenchmarkPreparedPointSelect(b *testing.B) {
	s := startNode(b, nil)
	c := s.Connect(b, "")
	sqltest.Rows(b, c, "create table t(k int primary key, v int)")
	sqltest.Rows(b, c, "insert into t select g, g from generate_series(1, 1000) g")
	if _, err := c.Prepare(b.Context(), "s", "select v from t where k = $1"); err != nil {
		b.Fatal(err)
	}
	pg := c.PgConn()
	b.ReportAllocs()
	for i := range b.N {
		r := pg.ExecPrepared(b.Context(), "s", [][]byte{fmt.Append(nil, i%1000+1)}, nil, nil).Read()
		if r.Err != nil || len(r.Rows) != 1 {
			b.Fatal(r.Err, len(r.Rows))
		}
	}
}

// discardingClient is a connection without a client. Its output is discarded.
type discardingClient struct{ *connection }

func (n discardingClient) SyncFollows() bool { return true }

// newSession returns a session whose output is discarded.
func newSession(b *testing.B, s *sqltest.Node) (*sql.Session, discardingClient) {
	output := discardingClient{&connection{}}
	output.writer.sink = io.Discard
	session, err := s.SQL.Connect(client.Request{User: "postgres", Database: "postgres"}, output)
	if err != nil {
		b.Fatal(err)
	}
	output.session = session
	b.Cleanup(session.Close)
	return session, output
}

// BenchmarkSession measures a statement from Bind to Sync without the network. It covers the session, the plan cache,
// the executor, the transaction and storage.
func BenchmarkSession(b *testing.B) {
	s := startNode(b, nil)
	c := s.Connect(b, "")
	sqltest.Rows(b, c, "create table t(k int primary key, v int)")
	sqltest.Rows(b, c, "insert into t select g, g from generate_series(1, 1000) g")
	b.Run("simple", func(b *testing.B) {
		session, output := newSession(b, s)
		b.ReportAllocs()
		for i := range b.N {
			if err := session.Query("select v from t where k = " + strconv.Itoa(i%1000+1)); err != nil {
				b.Fatal(err)
			}
			_ = output.writer.flush()
		}
	})
	for name, text := range map[string]string{
		"select": "select v from t where k = $1", "update": "update t set v = v + 1 where k = $1",
		"constant": "select $1::int",
	} {
		b.Run(name, func(b *testing.B) {
			session, output := newSession(b, s)
			statement, portal := []byte("s"), []byte("")
			if err := errors.Join(session.Parse("s", text, nil), session.Sync()); err != nil {
				b.Fatal(err)
			}
			a := &client.BindArguments{Parameters: make([][]byte, 1)}
			value := make([]byte, 0, 8)
			b.ReportAllocs()
			for i := range b.N {
				value = strconv.AppendInt(value[:0], int64(i%1000+1), 10)
				a.Parameters[0] = value
				if err := session.Bind(portal, statement, a); err != nil {
					b.Fatal(err)
				}
				if err := session.Execute(portal, 0); err != nil {
					b.Fatal(err)
				}
				if err := session.Sync(); err != nil {
					b.Fatal(err)
				}
				_ = output.writer.flush()
			}
		})
	}
}
