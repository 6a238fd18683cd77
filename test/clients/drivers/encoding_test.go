//go:build integration

package drivers

import (
	"bytes"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/pgwire"
	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

func startInProcess(t *testing.T) *sqltest.Node {
	n := sqltest.Start(t)
	rules := func() hba.Rules { return hba.Insecure }
	n.Listen(t, pgwire.NewServer(pgwire.Config{SQL: n.SQL, Rules: rules, Logger: sqltest.Logger()}))
	return n
}

// TestClientEncoding sends and receives text by every path in Shift JIS, in which the second byte of 表 is a backslash.
func TestClientEncoding(t *testing.T) {
	const table = "\x95\\"
	n, ctx := startInProcess(t), t.Context()
	utf8, sjis := n.Connect(t, ""), n.Connect(t, "")
	sqltest.Script(t, sjis, `
		SET client_encoding = 'SJIS' -> SET
		CREATE TABLE t (s text, a text[], j jsonb) -> CREATE TABLE
		LISTEN c -> LISTEN
		SELECT chr(233) -> 22P05
	`)
	if got := sjis.PgConn().ParameterStatus("client_encoding"); got != "SJIS" {
		t.Errorf("the reported encoding is %s", got)
	}
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(sjis.Exec(ctx, "INSERT INTO t (s) VALUES (E'"+table+"')"))
	must(sjis.Exec(ctx, "INSERT INTO t VALUES ($1, $2, $3)", table, []string{table, "a"}, []byte(`"`+table+`"`)))
	must(sjis.PgConn().CopyFrom(ctx, iotest.OneByteReader(strings.NewReader(table+"\n")), "COPY t (s) FROM STDIN"))
	must(sjis.CopyFrom(ctx, pgx.Identifier{"t"}, []string{"s"}, pgx.CopyFromRows([][]any{{table}})))
	sqltest.Script(t, utf8, `
		SELECT count(*) FROM t WHERE s = '表' -> (4)
		SELECT count(*) FROM t WHERE a = '{表,a}' AND j = '"表"' -> (1)
		NOTIFY c, '表' -> NOTIFY
	`)

	var s string
	var a []string
	must(nil, sjis.QueryRow(ctx, "SELECT s, a FROM t WHERE a IS NOT NULL").Scan(&s, &a))
	var copied bytes.Buffer
	must(sjis.PgConn().CopyTo(ctx, &copied, "COPY (SELECT s FROM t LIMIT 1) TO STDOUT"))
	notification, err := sjis.WaitForNotification(ctx)
	must(nil, err)
	if s != table || a[0] != table || copied.String() != table+"\n" || notification.Payload != table {
		t.Errorf("received %q, %q, %q and %q", s, a, &copied, notification.Payload)
	}
	if _, err := sjis.Exec(ctx, `SELECT "`+table+`"`); err == nil || !strings.Contains(err.Error(), table) {
		t.Errorf("the error for an unknown column is %q", err)
	}
}
