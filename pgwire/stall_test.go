package pgwire

import (
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestStalledClient has a client stop reading or writing in the middle of a statement that holds a lock. A cancel
// request, a termination or a timeout must release the lock without the client's help.
func TestStalledClient(t *testing.T) {
	s := startNode(t, nil)
	other := s.Connect(t, "")
	sqltest.Rows(t, other, "create table t(k int primary key); insert into t values (1)")
	const endless = "select repeat('x', 1000) from generate_series(1, 1000000000)"
	endings := []struct{ name, setting, signal, code string }{
		{"cancel", "0", "pg_cancel_backend", "57014"},
		{"terminate", "0", "pg_terminate_backend", "57P01"},
		{"timeout", "300", "", "57014"},
	}
	for _, statement := range []string{endless, "copy (" + endless + ") to stdout", "copy t from stdin"} {
		for _, ending := range endings {
			t.Run(ending.name+"/"+statement[:8], func(t *testing.T) {
				c := s.Connect(t, "")
				sqltest.Rows(t, c, "begin; select from t for update; set statement_timeout = "+ending.setting)
				frontend := c.PgConn().Frontend()
				frontend.Send(&pgproto3.Query{String: statement})
				if err := frontend.Flush(); err != nil {
					t.Fatal(err)
				}
				first, err := frontend.Receive()
				if err != nil {
					t.Fatal(err)
				}
				if ending.signal != "" {
					// The pause lets the socket's buffers fill. The outcome must be the same if they have not.
					sqltest.Rows(t, other,
						fmt.Sprintf("select pg_sleep(0.1); select %s(%d)", ending.signal, c.PgConn().PID()))
				}
				sqltest.Script(t, other, "set lock_timeout = '1min'; select from t for update -> SELECT 1")
				for m := first; ; {
					switch m := m.(type) {
					case *pgproto3.CommandComplete, *pgproto3.ReadyForQuery:
						t.Fatalf("%T before the error", m)
					case *pgproto3.ErrorResponse:
						if m.Code != ending.code {
							t.Fatalf("error %s instead of %s", m.Code, ending.code)
						}
						return
					}
					// A terminated session does not wait long for its client to accept the error.
					if m, err = frontend.Receive(); err != nil && ending.name == "terminate" {
						return
					} else if err != nil {
						t.Fatal(err)
					}
				}
			})
		}
	}
}
