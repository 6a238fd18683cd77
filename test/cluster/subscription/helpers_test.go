//go:build integration

// Package subscription tests subscriptions and "cairn migrate" with real Cairn and PostgreSQL processes.
package subscription

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/wait"
)

func startPostgres(t *testing.T) *postgres.Server {
	t.Helper()
	server, err := postgres.Start("wal_level=logical", "fsync=off", "max_replication_slots=20", "max_wal_senders=20")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Stop)
	return server
}

// database is a connection to either system. Its methods end the test if they fail.
type database struct {
	t    *testing.T
	url  string
	conn *pgconn.PgConn
}

func connect(t *testing.T, url string) *database {
	t.Helper()
	conn, err := pgconn.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Conn().Close() })
	return &database{t, url, conn}
}

// create creates a database on the same server, and connects to it.
func (d *database) create(t *testing.T, name string) *database {
	t.Helper()
	connect(t, d.url).query("CREATE DATABASE " + name)
	return d.open(t, name)
}

// open connects to another database on the same server. d must be connected to the database postgres.
func (d *database) open(t *testing.T, name string) *database {
	t.Helper()
	return connect(t, strings.Replace(d.url, "/postgres?", "/"+name+"?", 1))
}

// try returns the rows of a query string, with | between values and ; between rows.
func (d *database) try(sql string) (string, error) {
	results, err := d.conn.Exec(d.t.Context(), sql).ReadAll()
	var rows []string
	for _, result := range results {
		for _, row := range result.Rows {
			values := make([]string, len(row))
			for i, value := range row {
				values[i] = string(value)
			}
			rows = append(rows, strings.Join(values, "|"))
		}
	}
	return strings.Join(rows, ";"), err
}

func (d *database) query(sql string) string {
	d.t.Helper()
	rows, err := d.try(sql)
	if err != nil {
		d.t.Fatalf("%s: %v", sql, err)
	}
	return rows
}

func (d *database) expect(sql, want string) {
	d.t.Helper()
	if got := d.query(sql); got != want {
		d.t.Fatalf("%s: got %q, want %q", sql, got, want)
	}
}

func (d *database) refuses(sql, code string) {
	d.t.Helper()
	_, err := d.try(sql)
	if e, ok := errors.AsType[*pgconn.PgError](err); !ok || e.Code != code {
		d.t.Fatalf("%s: got %v, want SQLSTATE %s", sql, err, code)
	}
}

// await waits until a query returns the wanted rows.
func (d *database) await(sql, want string) {
	d.t.Helper()
	wait.For(d.t, func() error {
		got, err := d.try(sql)
		if err != nil || got == want {
			return err
		}
		state, _ := d.try("SELECT name, status, error FROM cairn.subscriptions")
		return fmt.Errorf("%s: got %.500q, want %.500q; subscriptions: %s", sql, got, want, state)
	})
}

// awaitEqual waits until some tables have the rows that they have in another database.
func (d *database) awaitEqual(other *database, tables ...string) {
	d.t.Helper()
	for _, table := range tables {
		d.await(contents(table), other.query(contents(table)))
	}
}

func contents(table string) string {
	return `SELECT count(*), md5(string_agg(r::text, ';' ORDER BY r::text COLLATE "C")) FROM ` + table + " r"
}
