//go:build integration

package retry_test

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	_ "github.com/jackc/pgx/v5/stdlib"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/pgwire/retry"
	"github.com/cairndb/cairn/test/harness/wait"
)

// TestAgainstCairn lets many clients read and increment one counter, so that most of their transactions conflict.
func TestAgainstCairn(t *testing.T) {
	d, err := node.StartDemo(t.Context(), 1, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer d.Stop(context.Background())
	url := d.Nodes[0].URL() + "?sslmode=disable"
	ctx := wait.Context(t)
	pool, err := pgxpool.New(ctx, url)
	if err != nil {
		t.Fatal(err)
	}
	defer pool.Close()
	if _, err := pool.Exec(ctx, "CREATE TABLE counters (id INT PRIMARY KEY, n INT)"); err != nil {
		t.Fatal(err)
	}
	if _, err := pool.Exec(ctx, "INSERT INTO counters VALUES (1, 0), (2, 0)"); err != nil {
		t.Fatal(err)
	}
	db, err := sql.Open("pgx", url)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	const clients, each = 4, 5
	var work sync.WaitGroup
	for i := range clients {
		work.Go(func() {
			for range each {
				var err error
				if i%2 == 0 {
					err = retry.Pgx(ctx, pool, retry.Options{}, func(tx pgx.Tx) error {
						var n int
						if err := tx.QueryRow(ctx, "SELECT n FROM counters WHERE id = 1").Scan(&n); err != nil {
							return err
						}
						_, err := tx.Exec(ctx, "UPDATE counters SET n = $1 WHERE id = 1", n+1)
						return err
					})
				} else {
					err = retry.SQL(ctx, db, retry.Options{Isolation: retry.Serializable}, func(tx *sql.Tx) error {
						var n int
						if err := tx.QueryRowContext(ctx, "SELECT n FROM counters WHERE id = 1").Scan(&n); err != nil {
							return err
						}
						_, err := tx.ExecContext(ctx, "UPDATE counters SET n = $1 WHERE id = 1", n+1)
						return err
					})
				}
				if err != nil {
					t.Error(err)
				}
			}
		})
	}
	work.Wait()
	count := func(id int) (n int) {
		t.Helper()
		if err := pool.QueryRow(ctx, "SELECT n FROM counters WHERE id = $1", id).Scan(&n); err != nil {
			t.Fatal(err)
		}
		return n
	}
	if n := count(1); n != clients*each {
		t.Errorf("the counter is %d, not %d", n, clients*each)
	}

	err = retry.Pgx(ctx, pool, retry.Options{ReadOnly: true}, func(tx pgx.Tx) error {
		_, err := tx.Exec(ctx, "UPDATE counters SET n = 0")
		return err
	})
	if err == nil || !strings.Contains(err.Error(), "25006") {
		t.Errorf("a write in a read-only transaction: %v", err)
	}

	// The connection is lost after COMMIT was sent.
	lost, err := pgx.Connect(ctx, strings.Replace(url, address(url), cutAtCommit(t, address(url)), 1))
	if err != nil {
		t.Fatal(err)
	}
	defer lost.Close(ctx)
	calls := 0
	err = retry.Pgx(ctx, lost, retry.Options{}, func(tx pgx.Tx) error {
		calls++
		_, err := tx.Exec(ctx, "UPDATE counters SET n = n + 1 WHERE id = 2")
		return err
	})
	if !errors.Is(err, retry.ErrUnknownOutcome) || calls != 1 {
		t.Errorf("%d calls: %v", calls, err)
	}
	for count(2) != 1 { // The transaction has committed nevertheless.
		if ctx.Err() != nil {
			t.Fatal("the commit did not come through")
		}
	}
}

func address(url string) string {
	host := url[strings.Index(url, "@")+1:]
	return host[:strings.Index(host, "/")]
}

// cutAtCommit proxies one connection up to and including a COMMIT, and drops the response.
func cutAtCommit(t *testing.T, to string) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var work sync.WaitGroup
	t.Cleanup(func() { listener.Close(); work.Wait() })
	work.Go(func() {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		defer client.Close()
		server, err := net.Dial("tcp", to)
		if err != nil {
			return
		}
		defer server.Close()
		var cut sync.Once
		work.Go(func() { _, _ = io.Copy(client, server); cut.Do(func() { client.Close() }) })
		buffer := make([]byte, 64<<10)
		for {
			n, err := client.Read(buffer)
			if err != nil {
				return
			}
			commits := bytes.Contains(buffer[:n], []byte("commit"))
			if commits {
				client.Close() // Close before the response can arrive.
			}
			if _, err := server.Write(buffer[:n]); err != nil {
				return
			}
			if commits {
				return
			}
		}
	})
	return listener.Addr().String()
}
