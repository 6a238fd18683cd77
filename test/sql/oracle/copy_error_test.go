//go:build integration

package oracle_test

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/wait"
)

// TestCopyErrorBeforeEnd checks that COPY FROM reports a malformed row without waiting for the end of the data, as
// PostgreSQL does.
func TestCopyErrorBeforeEnd(t *testing.T) {
	url := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store")).URL()
	ctx, cancel := context.WithTimeout(context.Background(), wait.Limit)
	defer cancel()
	conn, err := pgconn.Connect(ctx, url)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(ctx)
	conn.Frontend().Send(&pgproto3.Query{String: "CREATE TABLE t (n int); COPY t FROM STDIN"})
	conn.Frontend().Send(&pgproto3.CopyData{Data: []byte("1\ntwo\n")})
	if err := conn.Frontend().Flush(); err != nil {
		t.Fatal(err)
	}
	for {
		message, err := conn.ReceiveMessage(ctx)
		if err != nil {
			t.Fatal(err)
		}
		if e, ok := message.(*pgproto3.ErrorResponse); ok {
			if e.Code != "22P02" || e.Where != `COPY t, line 2, column n: "two"` {
				t.Errorf("got error %s %q at %q", e.Code, e.Message, e.Where)
			}
			return
		}
	}
}
