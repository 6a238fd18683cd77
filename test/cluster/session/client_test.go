//go:build integration

package session

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/cmd/node"
	_ "github.com/cairndb/cairn/test/harness/cleanenv"
	"github.com/cairndb/cairn/test/harness/wait"
)

// client is one of the sessions of a test.
type client struct {
	t    *testing.T
	conn *pgx.Conn
	pid  uint32
}

func connect(t *testing.T, n *node.Node, name string) *client {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), wait.Limit)
	defer cancel()
	conn, err := pgx.Connect(ctx, n.URL()+"?sslmode=disable&application_name="+name)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close(context.Background()) })
	return &client{t, conn, conn.PgConn().PID()}
}

// try runs statements and returns their error.
func (c *client) try(sql string) error {
	ctx, cancel := context.WithTimeout(context.Background(), wait.Limit)
	defer cancel()
	_, err := c.conn.PgConn().Exec(ctx, sql).ReadAll()
	return err
}

func (c *client) run(sql string) {
	c.t.Helper()
	if err := c.try(sql); err != nil {
		c.t.Fatalf("%s: %v", sql, err)
	}
}

// begin runs statements in the background, and returns a channel that receives their error.
func (c *client) begin(sql string) <-chan error {
	done := make(chan error, 1)
	go func() { done <- c.try(sql) }()
	return done
}

// text returns the rows of a query, one per line, with "|" between the columns.
func (c *client) text(sql string) string {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), wait.Limit)
	defer cancel()
	results, err := c.conn.PgConn().Exec(ctx, sql).ReadAll()
	if err != nil {
		c.t.Fatalf("%s: %v", sql, err)
	}
	var lines []string
	for _, row := range results[len(results)-1].Rows {
		var cells []string
		for _, cell := range row {
			cells = append(cells, string(cell))
		}
		lines = append(lines, strings.Join(cells, "|"))
	}
	return strings.Join(lines, "\n")
}

// awaitBlocked returns when the observer sees that the blocked session is waiting for a lock.
func awaitBlocked(t *testing.T, observer *client, blocked *client) {
	t.Helper()
	wait.Until(t, fmt.Sprintf("process %d is blocked", blocked.pid), func() bool {
		return observer.text(fmt.Sprintf("SELECT cardinality(pg_blocking_pids(%d))", blocked.pid)) != "0"
	})
}

func code(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	return fmt.Sprint(err)
}

func detail(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Detail
	}
	return ""
}

// execute runs statements in a new session.
func execute(t *testing.T, n *node.Node, sql string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), wait.Limit)
	defer cancel()
	conn, err := pgx.Connect(ctx, n.URL()+"?sslmode=disable")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(ctx)
	if _, err := conn.PgConn().Exec(ctx, sql).ReadAll(); err != nil {
		t.Fatal(err)
	}
}

// query returns the single integer that a query yields in a new session.
func query(t *testing.T, n *node.Node, sql string) (value int64) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), wait.Limit)
	defer cancel()
	conn, err := pgx.Connect(ctx, n.URL()+"?sslmode=disable")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(ctx)
	if err := conn.QueryRow(ctx, sql).Scan(&value); err != nil {
		t.Fatal(err)
	}
	return value
}
