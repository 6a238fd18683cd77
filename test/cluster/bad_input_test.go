//go:build integration

package cluster

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/wait"
)

// TestBadStatements checks that each invalid statement returns its error and leaves the session usable.
func TestBadStatements(t *testing.T) {
	t.Parallel()
	n := StartSingle(t, filepath.Join(t.TempDir(), "store"))
	ctx := context.Background()
	conn := n.Connect(t)
	for name, c := range map[string]struct{ sql, code, message string }{
		"syntax error":     {"SELEC 1", "42601", `syntax error at or near "SELEC"`},
		"unknown table":    {"SELECT * FROM nowhere", "42P01", `relation "nowhere" does not exist`},
		"unknown column":   {"SELECT nothing", "42703", `column "nothing" does not exist`},
		"wrong type":       {"SELECT 1 + true", "42883", "operator does not exist: integer + boolean"},
		"bad literal":      {"SELECT 'x'::int", "22P02", `invalid input syntax for type integer: "x"`},
		"division by zero": {"SELECT 1/0", "22012", "division by zero"},
		"overflow":         {"SELECT 2147483647 + 1", "22003", "integer out of range"},
		"unsupported feature": {
			"CREATE USER MAPPING FOR PUBLIC SERVER s", "0A000", "CREATE USER MAPPING is not supported",
		},
		"operator chain": {"SELECT 1" + strings.Repeat("+1", 200_000), "54001", "statement is too complex"},
		"nested parentheses": {
			"SELECT " + strings.Repeat("(", 100_000) + "1" + strings.Repeat(")", 100_000), "54001",
			"statement is too complex",
		},
		"100 MB":    {"SELECT '" + strings.Repeat("x", 100_000_000) + "'", "54000", ""},
		"zero byte": {"SELECT '\x00'", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := conn.PgConn().Exec(ctx, c.sql).ReadAll()
			var got *pgconn.PgError
			if !errors.As(err, &got) {
				if conn.IsClosed() {
					// An invalid protocol message ends the connection but not the server.
					conn = n.Connect(t)
				}
				if c.code != "" {
					t.Fatalf("%v", err)
				}
				return
			}
			if (c.code != "" && got.Code != c.code) || !strings.HasPrefix(got.Message, c.message) {
				t.Errorf("%s: %s", got.Code, got.Message)
			}
			var one int
			if err := conn.QueryRow(ctx, "SELECT 1").Scan(&one); err != nil || one != 1 {
				t.Fatalf("afterwards SELECT 1 gives %d, %v", one, err)
			}
		})
	}
}

// TestBrokenPackets checks that malformed input on one connection does not affect others.
func TestBrokenPackets(t *testing.T) {
	t.Parallel()
	n := StartSingle(t, filepath.Join(t.TempDir(), "store"))
	startup := startupMessage("user", "postgres", "database", "postgres")
	for name, packet := range map[string][]byte{
		"nothing":                   {},
		"half a length":             {0, 0},
		"length of zero":            {0, 0, 0, 0},
		"negative length":           {0xff, 0xff, 0xff, 0xff},
		"huge startup":              {0x7f, 0xff, 0xff, 0xff, 0, 3, 0, 0},
		"unknown protocol":          {0, 0, 0, 8, 0, 9, 0, 0},
		"startup without end":       append(binary.BigEndian.AppendUint32(nil, 12), 0, 3, 0, 0, 'u', 's', 'e', 'r'),
		"HTTP":                      []byte("GET / HTTP/1.1\r\nHost: x\r\n\r\n"),
		"unknown message":           append(bytes.Clone(startup), 0xee, 0, 0, 0, 4),
		"message shorter than head": append(bytes.Clone(startup), 'Q', 0, 0, 0, 1),
		"message of 2 GiB":          append(bytes.Clone(startup), 'Q', 0x7f, 0xff, 0xff, 0xff, 'S'),
		"query without end":         append(bytes.Clone(startup), 'Q', 0, 0, 0, 8, 'S', 'E', 'L', 'E'),
		"bind cut short":            append(bytes.Clone(startup), 'B', 0, 0, 0, 6, 0, 0),
		"bind with wild counts":     append(bytes.Clone(startup), 'B', 0, 0, 0, 10, 0, 0, 0x7f, 0xff, 0x7f, 0xff),
	} {
		t.Run(name, func(t *testing.T) {
			conn, err := net.Dial("tcp", n.SQL)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if _, err := conn.Write(packet); err != nil {
				t.Fatal(err)
			}
			// The client disconnects, possibly in the middle of a message.
			if err := conn.(*net.TCPConn).CloseWrite(); err != nil {
				t.Fatal(err)
			}
			conn.SetReadDeadline(time.Now().Add(wait.Limit))
			if _, err := new(bytes.Buffer).ReadFrom(conn); err != nil && !errors.Is(err, syscall.ECONNRESET) {
				t.Errorf("the server does not end the connection: %v", err)
			}
			if _, err := n.Connect(t).Exec(context.Background(), "SELECT 1"); err != nil {
				t.Errorf("another connection: %v", err)
			}
		})
	}
}

func startupMessage(parameters ...string) []byte {
	body := []byte{0, 3, 0, 0}
	for _, p := range parameters {
		body = append(append(body, p...), 0)
	}
	body = append(body, 0)
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(body)+4)), body...)
}

// TestHalfOpenConnections checks that connections that never send anything do not affect other clients or the shutdown.
func TestHalfOpenConnections(t *testing.T) {
	t.Parallel()
	n := StartSingle(t, filepath.Join(t.TempDir(), "store"), "--drain-timeout=1h")
	for range 50 {
		conn, err := net.Dial("tcp", n.SQL)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
	}
	if _, err := n.Connect(t).Exec(context.Background(), "SELECT 1"); err != nil {
		t.Error(err)
	}
	n.stop(t)
}

func TestClusterRefusesASecondInitAndForeignStores(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	if said := refused(t, "init", "--host="+c.Nodes[1].RPC); !strings.Contains(said, "initialized already") {
		t.Errorf("a second init: %s", said)
	}
	// A store of another cluster, started with this cluster's addresses.
	single := StartSingle(t, filepath.Join(t.TempDir(), "store"))
	single.Signal(t, syscall.SIGTERM)
	<-single.Exited()
	single.arguments = append(single.arguments, "--join="+c.Nodes[0].RPC)
	single.arguments[0] = "start"
	single.Start(t)
	for _, n := range []*Node{single, c.Nodes[0]} {
		n.waitFor(t, "a report of the stranger", func() bool { return strings.Contains(n.Log(), "another cluster") })
		n.WaitReady(t)
	}
}

// TestFullDisk fills a small file system. Writes must fail with 53100, deletions must still work, and no acknowledged
// write may be lost.
func TestFullDisk(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("mounting a small file system needs root")
	}
	dir := t.TempDir()
	if out, err := exec.Command("mount", "-t", "tmpfs", "-o", "size=320m", "tmpfs", dir).CombinedOutput(); err != nil {
		t.Skipf("mounting a small file system is not allowed here: %v %s", err, out)
	}
	t.Cleanup(func() { exec.Command("umount", "-l", dir).Run() })
	n := StartSingle(t, filepath.Join(dir, "store"))
	ctx := context.Background()
	conn := n.Connect(t)
	if _, err := conn.Exec(ctx, "CREATE TABLE filler (id INT PRIMARY KEY, data TEXT)"); err != nil {
		t.Fatal(err)
	}
	// Use random text, so that compression does not shrink it.
	insert := "INSERT INTO filler SELECT $1, string_agg(md5(random()::text), '') FROM generate_series(1, 8192)"
	acknowledged, full := 0, false
	for i := range 4000 {
		_, err := conn.Exec(ctx, insert, i)
		if err == nil {
			acknowledged++
			continue
		}
		if pgErr, ok := errors.AsType[*pgconn.PgError](err); !ok || pgErr.Code != "53100" {
			t.Fatalf("row %d: %v", i, err)
		}
		full = true
		break
	}
	if !full {
		t.Fatal("the disk never got full")
	}
	var count int
	if err := conn.QueryRow(ctx, "SELECT count(*) FROM filler").Scan(&count); err != nil || count != acknowledged {
		t.Errorf("with a full disk %d rows are there, %d were acknowledged: %v", count, acknowledged, err)
	}
	t.Logf("refused after %d rows", acknowledged)
	n.Kill(t)
	n.Start(t)
	n.WaitReady(t)
	conn = n.Connect(t)
	if err := conn.QueryRow(ctx, "SELECT count(*) FROM filler").Scan(&count); err != nil || count != acknowledged {
		t.Errorf("after a restart %d rows are there, %d were acknowledged: %v", count, acknowledged, err)
	}
	if _, err := conn.Exec(ctx, "DELETE FROM filler WHERE id = 0"); err != nil {
		t.Errorf("a deletion with a full disk: %v", err)
	}
}
