//go:build integration

package oracle_test

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/sql/oracle"
)

// TestLockingPortal checks that a suspended FOR UPDATE portal at READ COMMITTED returns the newest versions of rows
// that another session changes between two Execute messages. This is how asyncpg and JDBC implement cursors.
func TestLockingPortal(t *testing.T) {
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
	for name, url := range map[string]string{"PostgreSQL": oracle.StartPostgres(t), "Cairn": node.URL()} {
		t.Run(name, func(t *testing.T) {
			connect := func(setup string) *pgconn.PgConn {
				c, err := pgconn.Connect(t.Context(), url)
				if err == nil {
					t.Cleanup(func() { _ = c.Conn().Close() })
					err = c.Exec(t.Context(), setup).Close()
				}
				if err != nil {
					t.Fatal(err)
				}
				return c
			}
			connect(
				"CREATE TABLE job (id int PRIMARY KEY, priority int); INSERT INTO job VALUES (1, 1), (2, 2), " +
					"(3, 3), (4, 4)",
			)
			reader := connect("BEGIN ISOLATION LEVEL READ COMMITTED").Frontend()
			var rows []string
			exchange := func(messages ...pgproto3.FrontendMessage) {
				for _, m := range append(messages, &pgproto3.Sync{}) {
					reader.Send(m)
				}
				if err := reader.Flush(); err != nil {
					t.Fatal(err)
				}
				for {
					switch m, err := reader.Receive(); m := m.(type) {
					case nil:
						t.Fatal(err)
					case *pgproto3.ErrorResponse:
						t.Fatalf("%s: %s", m.Code, m.Message)
					case *pgproto3.DataRow:
						rows = append(rows, string(slices.Concat(m.Values...)))
					case *pgproto3.ReadyForQuery:
						return
					}
				}
			}
			const query = "SELECT id, priority FROM job WHERE priority < $1 ORDER BY priority FOR UPDATE"
			bind := &pgproto3.Bind{PreparedStatement: "s", DestinationPortal: "p", Parameters: [][]byte{[]byte("9")}}
			exchange(&pgproto3.Parse{Name: "s", Query: query}, bind, &pgproto3.Execute{Portal: "p", MaxRows: 1})
			connect("UPDATE job SET priority = 7 WHERE id = 2; UPDATE job SET priority = 9 WHERE id = 3")
			exchange(&pgproto3.Execute{Portal: "p"})
			// The statement's plan must not outlive a rewrite of the table.
			exchange(&pgproto3.Close{ObjectType: 'P', Name: "p"},
				&pgproto3.Parse{Query: "ALTER TABLE job ALTER priority TYPE int USING 9 - priority"},
				&pgproto3.Bind{}, &pgproto3.Execute{}, bind, &pgproto3.Execute{Portal: "p", MaxRows: 1})
			if want := []string{"11", "27", "44", "30"}; !slices.Equal(rows, want) {
				t.Errorf("got rows %q, want %q", rows, want)
			}
		})
	}
}
