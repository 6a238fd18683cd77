//go:build integration

package security

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/test/harness/wait"
)

func codeOf(t *testing.T, err error) string {
	t.Helper()
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	if err != nil {
		t.Fatal(err)
	}
	return ""
}

// TestStatementLimits runs some shapes to their end, so its results do not depend on timing. A session has 8 MiB.
func TestStatementLimits(t *testing.T) {
	n := startTarget(t, "--cache=64MiB", "--max-sql-memory=16MiB")
	for _, c := range []struct {
		shape string
		size  int
		want  string
	}{
		{"IN list", 5000, ""},
		{"IN list", 100_000, pgerror.OutOfMemory},
		{"MySQL IN list", 100_000, pgerror.OutOfMemory},
		{"function body", 100_000, pgerror.OutOfMemory},
		{"chains in parentheses", 7, pgerror.StatementTooComplex},
		{"deep functions", 9, ""}, // Inlining has a budget, beyond which functions are called.
		{"doubling views", 40, pgerror.OutOfMemory},
		{"doubling functions", 9, ""},
		{"joined CTEs", 40, pgerror.OutOfMemory},
		{"doubling stars", 40, pgerror.TooManyColumns},
		{"grouping sets", 16, pgerror.OutOfMemory},
		{"folded values", 100, pgerror.OutOfMemory},
		{"EXPLAIN of expressions", 40, pgerror.OutOfMemory},
		{"CASE", 700, pgerror.OutOfMemory},
		{"constants", 2000, pgerror.OutOfMemory},
		{"stored column", 100, pgerror.OutOfMemory},
		{"repeated column", 10, pgerror.OutOfMemory},
		{"copied column", 10, pgerror.OutOfMemory},
		{"prepared statements", 50, pgerror.OutOfMemory},
		{"cursors", 300, pgerror.OutOfMemory},
		{"savepoints", 100, pgerror.OutOfMemory},
		{"savepoints of definitions", 2, ""},
		{"savepoints of definitions", 40, pgerror.OutOfMemory},
		{"savepoints of large objects", 10, ""},
		{"savepoints of large objects", 200, pgerror.OutOfMemory},
		{"replaced rows", 4, ""},
		{"replaced rows", 200, pgerror.ProgramLimitExceeded},
		{"forgotten rows", 200, ""},
		{"settings", 200, pgerror.OutOfMemory},
		{"recursive arguments", 90, pgerror.OutOfMemory},
		{"recursive settings", 90, pgerror.OutOfMemory},
		{"recursive operands", 10, ""},
		{"recursive operands", 90, pgerror.OutOfMemory},
		{"recursive columns", 90, pgerror.OutOfMemory},
		{"recursive handlers", 90, pgerror.OutOfMemory},
		{"recursive variables", 90, pgerror.OutOfMemory},
		{"doubling columns", 30, pgerror.OutOfMemory},
		{"doubling rules", 30, pgerror.OutOfMemory},
		{"copied NULL", 100, pgerror.OutOfMemory},
		{"comments", 100_000, pgerror.StatementTooComplex},
		{"run of comments", 300_000, ""},
		{"comments in a string", 300_000, ""},
		{"commas", 100_000, pgerror.OutOfMemory},
		{"windows", 10, ""},
		{"windows", 300, pgerror.OutOfMemory},
		{"scans of an added column", 3, ""},
		{"scans of an added column", 100, pgerror.OutOfMemory},
		{"new domains", 300, ""},
		{"owned domains", 200, ""},
		{"changed domains", 300, pgerror.OutOfMemory},
		{"MySQL GREATEST", 40, pgerror.OutOfMemory},
		{"MySQL variables", 20, pgerror.OutOfMemory},
	} {
		t.Run(fmt.Sprint(c.shape, " ", c.size), func(t *testing.T) {
			s := shapes[slices.IndexFunc(shapes, func(s shape) bool { return s.name == c.shape })]
			n.prepare(t, s, c.size)
			conn := n.attacker(t)
			if got, err := run(t.Context(), conn, s.text(c.size)); got != c.want || err != nil {
				t.Errorf("got SQLSTATE %q and error %v, want %q", got, err, c.want)
			}
			_ = conn.Close(t.Context())
			n.awaitRelease(t)
		})
	}
	t.Run("large messages", n.largeMessagesAreRefused)
	t.Run("named statements", n.closedStatementsAreReleased)
	t.Run("large rows", n.largeRowsAreReadInPages)
}

func (n target) largeMessagesAreRefused(t *testing.T) {
	conn := n.attacker(t)
	for _, c := range []struct {
		bytes int
		want  string
	}{{3 << 20, ""}, {20 << 20, pgerror.OutOfMemory}, {3 << 20, ""}} {
		value := [][]byte{bytes.Repeat([]byte("x"), c.bytes)}
		err := conn.ExecParams(t.Context(), "SELECT octet_length($1::text)", value, nil, nil, nil).Read().Err
		if got := codeOf(t, err); got != c.want {
			t.Errorf("a parameter of %d bytes: got SQLSTATE %q, want %q", c.bytes, got, c.want)
		}
	}
	_, err := conn.CopyFrom(t.Context(), strings.NewReader(strings.Repeat("1", 20<<20)), "COPY sink FROM STDIN")
	if got := codeOf(t, err); got != pgerror.OutOfMemory {
		t.Errorf("an endless line of COPY data: got SQLSTATE %q", got)
	}
}

func (n target) closedStatementsAreReleased(t *testing.T) {
	conn := n.attacker(t)
	fill := func() (count int) {
		for ; count < 100; count++ {
			if _, err := conn.Prepare(t.Context(), fmt.Sprint("p", count), "SELECT * FROM wide", nil); err != nil {
				break
			}
		}
		return count
	}
	first := fill()
	if got, err := run(t.Context(), conn, "DEALLOCATE ALL"); got != "" || err != nil {
		t.Fatal(got, err)
	}
	if second := fill(); first == 0 || first == 100 || second < first-1 {
		t.Errorf("the session could prepare %d statements, and %d after DEALLOCATE ALL", first, second)
	}
}

// largeRowsAreReadInPages reads more bytes by key than a session may keep. The rows lie in several ranges, and
// some are the transaction's own.
func (n target) largeRowsAreReadInPages(t *testing.T) {
	conn := n.attacker(t)
	if got := sqlState(t, n.Connect(t), "ALTER TABLE attacker.big SPLIT AT VALUES (400), (950)"); got != "" {
		t.Fatalf("splitting the table: got SQLSTATE %s", got)
	}
	const insert = "INSERT INTO big SELECT g, 1, repeat('x', 10000) FROM generate_series(%d, %d) g"
	for first := 1; first < 1000; first += 100 {
		if got, err := run(t.Context(), conn, fmt.Sprintf(insert, first, first+99)); got != "" || err != nil {
			t.Fatal(got, err)
		}
	}
	const change = "BEGIN; UPDATE big SET v = 'y' WHERE k IN (500, 900); SET LOCAL enable_seqscan = off; "
	for _, lock := range []string{"", " FOR UPDATE"} {
		query := "SELECT k, length(v) FROM big WHERE k IN (" + list(1000, "#", ",") + ") ORDER BY k" + lock
		results, err := conn.Exec(t.Context(), change+query+"; ROLLBACK").ReadAll()
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, row := range results[3].Rows {
			got = append(got, fmt.Sprintf("%s:%s", row[0], row[1]))
		}
		want := strings.Split(list(1000, "#:10000", ","), ",")
		want[499], want[899] = "500:1", "900:1"
		if !slices.Equal(got, want) {
			t.Errorf("%q: got the rows %v", lock, got)
		}
	}
	// The ranges answer in the order of the keys, and these statements ask in the opposite order.
	const descending = "generate_series(499, 1, -1) g"
	for _, text := range []string{
		"SELECT 1 / (sum(length(v)) = 4990000)::int FROM " + descending + ", LATERAL (SELECT v FROM big WHERE k = g) x",
		"INSERT INTO big SELECT g FROM " + descending + " ON CONFLICT DO NOTHING",
	} {
		ctx := wait.Context(t)
		if got, err := run(ctx, conn, "SET enable_seqscan = off; "+text); got != "" || err != nil {
			t.Fatalf("%s: %s %v", text, got, err)
		}
	}
}

// TestLargeStatements checks that the limits leave room for what applications and dumps send.
func TestLargeStatements(t *testing.T) {
	if !*allShapes {
		t.Skip("needs -all-shapes")
	}
	conn := startTarget(t).attacker(t)
	for _, text := range []string{
		"INSERT INTO sink VALUES " + list(330_000, "(#, 'a value of row #')", ","),
		"SELECT count(*) FROM t WHERE a IN (" + list(100_000, "#", ",") + ")",
	} {
		if got, err := run(t.Context(), conn, text); got != "" || err != nil {
			t.Errorf("%.50s: got SQLSTATE %q and error %v", text, got, err)
		}
	}
	many := slices.Repeat([][]byte{[]byte("1")}, 65535)
	for text, parameters := range map[string][][]byte{
		"SELECT count(*) FROM t WHERE a IN (" + list(len(many), "$#", ",") + ")": many,
		"INSERT INTO sink (a) VALUES " + list(len(many), "($#)", ","):            many,
		"SELECT md5($1::text)": {bytes.Repeat([]byte("x"), 50<<20)},
	} {
		if err := conn.ExecParams(t.Context(), text, parameters, nil, nil, nil).Read().Err; err != nil {
			t.Errorf("%.50s: %v", text, err)
		}
	}
}
