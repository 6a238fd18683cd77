// Package sqltest runs the SQL layer of one node in memory, and has helpers that check what a client receives from it.
//
// It does not import pgwire, so that the internal tests of pgwire can use it. A test creates its own pgwire.Server for
// Node.SQL and passes it to Listen.
package sqltest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/exec/scancache"
	_ "github.com/cairndb/cairn/sql/feature/builtin"
	"github.com/cairndb/cairn/sql/gateway/admission"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/table/rowenc"
	_ "github.com/cairndb/cairn/test/harness/cleanenv"
	"github.com/cairndb/cairn/test/harness/onestore"
	"github.com/cairndb/cairn/txn"
)

// Node is a single node with an in-memory store and no connections to other nodes.
type Node struct {
	SQL     *sql.Server
	DB      *txn.DB
	Catalog *catalog.Manager
	Jobs    *jobs.Registry
	// ScanCache has 64 MiB.
	ScanCache *scancache.Cache
	// Address is the address of the SQL listener, once Listen has been called.
	Address string
	dial    pgconn.DialFunc // nil for TCP
}

// Logger returns a logger that writes to standard error if CAIRN_TEST_LOG is set, and discards its input otherwise.
func Logger() *slog.Logger {
	if os.Getenv("CAIRN_TEST_LOG") != "" {
		return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	return slog.New(slog.DiscardHandler)
}

// Start starts a node with an empty database. The node stops when the test ends.
func Start(t testing.TB) *Node {
	t.Helper()
	return StartThrough(t, func(router kv.Sender) kv.Sender { return router })
}

// StartThrough is like Start, but all requests of transactions pass through the result of wrap.
func StartThrough(t testing.TB, wrap func(kv.Sender) kv.Sender) *Node {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	logger := Logger()
	store := onestore.Open(t)
	noPeers := func() txn.ClockPeers { return txn.ClockPeers{Complete: true} }
	db := txn.NewDB(txn.Config{
		Sender: wrap(store.Router), Clock: store.Clock, Node: 1, Logger: logger, ClockPeers: noPeers,
	})
	t.Cleanup(db.Close)
	schema := catalog.NewManager(catalog.Config{DB: db, Node: 1, Logger: logger, DecodeValue: rowenc.DecodeValue})
	registry := jobs.NewRegistry(jobs.Config{DB: db, Node: 1, Logger: logger})
	schemachange.RegisterJobs(registry, db, schema)
	must(db.Run(t.Context(), txn.Options{Name: "bootstrap"}, catalog.Initial{}.Bootstrap))
	must(schema.Start(t.Context()))
	t.Cleanup(schema.Close)
	must(registry.Start(t.Context()))
	t.Cleanup(registry.Close)
	cache := scancache.New(64<<20, func(int) (release func()) { return func() {} })
	t.Cleanup(cache.Clear)
	disk, err := exec.NewDisk(vfs.NewMem(), "spill", 0)
	must(err)
	server, err := sql.NewServer(sql.Config{
		DB: db, Catalog: schema, Jobs: registry, Clock: store.Clock, Node: 1, ClusterID: "test",
		Version: "test", Logger: logger, MaxSQLMemory: 256 << 20, Admission: admission.NewController(),
		ScanCache: cache, Disk: disk,
		RangeSpans: func(ctx context.Context, span kvpb.Span) (parts []exec.RangeSpan) {
			places, err := store.Router.Places(ctx, span)
			if err != nil { // The query has been canceled.
				places = []kv.Place{{Span: span}}
			}
			for _, p := range places {
				parts = append(parts, exec.RangeSpan{Span: p.Span, Node: 1, Local: true})
			}
			return parts
		},
	})
	must(err)
	t.Cleanup(server.Close)
	return &Node{SQL: server, DB: db, Catalog: schema, Jobs: registry, ScanCache: cache}
}

// WireServer is the part of pgwire.Server that Listen needs.
type WireServer interface {
	Serve(context.Context, net.Listener) error
	Close()
}

// Listen serves clients on a free loopback port until the test ends.
func (n *Node) Listen(t testing.TB, server WireServer) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	n.serve(t, server, listener)
}

func (n *Node) serve(t testing.TB, server WireServer, listener net.Listener) {
	n.Address = listener.Addr().String()
	served := make(chan error, 1)
	go func() { served <- server.Serve(context.Background(), listener) }()
	t.Cleanup(func() {
		server.Close()
		if err := <-served; err != nil {
			t.Error(err)
		}
	})
}

// Connect opens a connection as the user postgres, which is closed when the test ends. options is appended to the
// URL, for example "&dbname=other".
func (n *Node) Connect(t testing.TB, options string) *pgx.Conn {
	t.Helper()
	config, err := pgx.ParseConfig("postgres://postgres@" + n.Address + "/postgres?sslmode=disable" + options)
	if err != nil {
		t.Fatal(err)
	}
	if n.dial != nil {
		config.DialFunc = n.dial
	}
	c, err := pgx.ConnectConfig(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close(context.Background()) })
	return c
}

// Run sends a query string with the simple protocol. It returns the last command tag, or the SQLSTATE of the error.
func Run(t testing.TB, c *pgx.Conn, text string) string {
	t.Helper()
	results, err := c.PgConn().Exec(t.Context(), text).ReadAll()
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	if err != nil {
		t.Fatal(err)
	}
	return results[len(results)-1].CommandTag.String()
}

// Rows returns the result of a query, with "," between the values and ";" between the rows.
func Rows(t testing.TB, c *pgx.Conn, text string) string {
	t.Helper()
	results, err := c.PgConn().Exec(t.Context(), text).ReadAll()
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	var rows []string
	for _, r := range results[len(results)-1].Rows {
		var values []string
		for _, v := range r {
			if v == nil {
				values = append(values, "NULL")
			} else {
				values = append(values, string(v))
			}
		}
		rows = append(rows, strings.Join(values, ","))
	}
	return strings.Join(rows, ";")
}

// Script runs each line of the form "statement -> expected", and compares the outcome. The expected outcome is a
// command tag or a SQLSTATE as Run returns it, or the result of Rows in parentheses. Other lines are ignored.
func Script(t *testing.T, c *pgx.Conn, lines string) {
	t.Helper()
	for line := range strings.Lines(lines) {
		statement, want, ok := strings.Cut(strings.TrimSpace(line), " -> ")
		if !ok {
			continue
		}
		got := ""
		if strings.HasPrefix(want, "(") {
			got = "(" + Rows(t, c, statement) + ")"
		} else {
			got = Run(t, c, statement)
		}
		if got != want {
			t.Errorf("%s: %s instead of %s", statement, got, want)
		}
	}
}

// TableOf returns the descriptor of a table.
func TableOf(t testing.TB, s *Node, c *pgx.Conn, name string) (table *catalog.Table) {
	var id catalog.ID
	if _, err := fmt.Sscan(Rows(t, c, "select '"+name+"'::regclass::oid"), &id); err != nil {
		t.Fatal(err)
	}
	names := catalog.ClusterWide()
	err := s.Catalog.Run(t.Context(), "test", names, func(ctx context.Context, x *catalog.Transaction) error {
		r, err := x.RelationByID(ctx, id)
		table, _ = r.(*catalog.Table)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return table
}

// Explain returns the EXPLAIN output of a statement, without costs.
func Explain(t *testing.T, c *pgx.Conn, text string) string {
	t.Helper()
	rows, err := c.Query(t.Context(), "EXPLAIN (COSTS OFF) "+text)
	if err != nil {
		t.Fatal(err)
	}
	lines, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return strings.Join(lines, "\n")
}
