package sql_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestParameterDescription checks the types that Describe reports for parameters.
func TestParameterDescription(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Script(t, c, "CREATE DOMAIN d AS int; CREATE TABLE t (a d, b d[]) -> CREATE TABLE")
	d, err := c.PgConn().Prepare(t.Context(), "", "UPDATE t SET a = $1, b = $2 WHERE a = $3", nil)
	if err != nil {
		t.Fatal(err)
	}
	got := sqltest.Rows(t, c, fmt.Sprintf("SELECT ARRAY[%d, %d, %d]::regtype[]::text",
		d.ParamOIDs[0], d.ParamOIDs[1], d.ParamOIDs[2]))
	if want := "{d,d[],integer}"; got != want {
		t.Errorf("the parameters have the types %s, want %s", got, want)
	}

	// A parameter that is declared as void can stand for an OUT parameter of a procedure.
	sqltest.Script(t, c, "CREATE PROCEDURE p(OUT n int) LANGUAGE sql AS 'SELECT 7' -> CREATE PROCEDURE")
	const voidOID = 2278
	result := c.PgConn().ExecParams(t.Context(), "CALL p($1)", [][]byte{nil}, []uint32{voidOID}, nil, nil).Read()
	if got := fmt.Sprintf("%s", result.Rows); got != "[[7]]" {
		t.Errorf("CALL returned %s, %v", got, result.Err)
	}
}

// TestTimeoutBetweenMessages checks that statement_timeout runs from Parse to Execute, even while the client is idle.
func TestTimeoutBetweenMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startVirtualNode(t).Connect(t, "")
		sqltest.Script(t, c, "SET statement_timeout = '20ms' -> SET")
		code := exchange(t, c, &pgproto3.Parse{Query: "SHOW TimeZone"}, &pgproto3.Flush{})
		if code != "" {
			t.Fatalf("Parse has failed with %s", code)
		}
		time.Sleep(21 * time.Millisecond)
		code = exchange(t, c, &pgproto3.Bind{}, &pgproto3.Flush{})
		if code != "57014" {
			t.Errorf("got SQLSTATE %q, want 57014", code)
		}
	})
}

// TestCopyReportsNullEarly checks that COPY fails on a NULL in a NOT NULL column while the client still has data.
func TestCopyReportsNullEarly(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Script(t, c, "CREATE TABLE t (n int NOT NULL) -> CREATE TABLE")
	exchange(t, c, &pgproto3.Query{String: "COPY t FROM STDIN"})
	if code := exchange(t, c, &pgproto3.CopyData{Data: []byte("1\n\\N\n")}); code != "23502" {
		t.Errorf("got SQLSTATE %q, want 23502", code)
	}
}

// exchange sends messages, and returns the SQLSTATE of the first response, or "" if it is not an error.
func exchange(t *testing.T, c *pgx.Conn, messages ...pgproto3.FrontendMessage) string {
	for _, m := range messages {
		c.PgConn().Frontend().Send(m)
	}
	if err := c.PgConn().Frontend().Flush(); err != nil {
		t.Fatal(err)
	}
	response, err := c.PgConn().ReceiveMessage(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if e, ok := response.(*pgproto3.ErrorResponse); ok {
		return e.Code
	}
	return ""
}
