//go:build integration

package streams

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/wait"
	"github.com/cairndb/cairn/test/sim/check"
)

// database is a connection to either system. Its methods end the test if they fail.
type database struct {
	t testing.TB
	*pgconn.PgConn
}

func connect(t testing.TB, url string) database {
	t.Helper()
	conn, err := pgconn.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Conn().Close() })
	return database{t, conn}
}

// try returns the rows of a query string, each with | between its values.
func (d database) try(format string, arguments ...any) (rows []string, _ error) {
	if len(arguments) > 0 {
		format = fmt.Sprintf(format, arguments...)
	}
	results, err := d.Exec(d.t.Context(), format).ReadAll()
	for _, result := range results {
		for _, row := range result.Rows {
			rows = append(rows, string(bytes.Join(row, []byte("|"))))
		}
	}
	return rows, err
}

// run returns the rows of a query string, with ; between them.
func (d database) run(format string, arguments ...any) string {
	d.t.Helper()
	rows, err := d.try(format, arguments...)
	if err != nil {
		d.t.Fatalf("%s: %v", format, err)
	}
	return strings.Join(rows, ";")
}

func (d database) expect(query, want string) {
	d.t.Helper()
	if got := d.run(query); got != want {
		d.t.Fatalf("%s:\n got %s\nwant %s", query, got, want)
	}
}

func (d database) refuses(query, code string) {
	d.t.Helper()
	_, err := d.try(query)
	if e, ok := errors.AsType[*pgconn.PgError](err); !ok || e.Code != code {
		d.t.Fatalf("%s: got %v, want SQLSTATE %s", query, err, code)
	}
}

// await waits until a query returns the wanted rows.
func (d database) await(query, want string) {
	d.t.Helper()
	wait.For(d.t, func() error {
		rows, err := d.try(query)
		if got := strings.Join(rows, ";"); err == nil && got != want {
			return fmt.Errorf("%s:\n got %.500s\nwant %.500s", query, got, want)
		}
		return err
	})
}

// awaitEqual waits until some tables have the rows that they have in another database.
func (d database) awaitEqual(other database, tables ...string) {
	d.t.Helper()
	for _, table := range tables {
		query := "SELECT count(*), sum(('x' || left(md5(r::text), 15))::bit(60)::int8) FROM " + table + " r"
		d.await(query, other.run(query))
	}
}

// now returns a timestamp of a changefeed that follows all earlier commits.
func (d database) now() string {
	return d.run("SELECT (extract(epoch FROM clock_timestamp()) * 1e9)::int8 + 1000") + ".0000000000"
}

func startPostgres(t *testing.T) database {
	t.Helper()
	server, err := postgres.Start("fsync=off", "wal_retrieve_retry_interval=200", "max_logical_replication_workers=8",
		"max_worker_processes=12")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Stop)
	return connect(t, server.URL)
}

// connectionString returns one with which libpq tries each of some nodes.
func connectionString(nodes ...*cluster.Node) string {
	var addresses []string
	for _, n := range nodes {
		addresses = append(addresses, n.SQL)
	}
	return "postgresql://postgres@" + strings.Join(addresses, ",") + "/postgres?sslmode=disable"
}

func command(t testing.TB, program string, arguments ...string) (string, error) {
	ctx := wait.Context(t)
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, program, arguments...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w: %s", program, err, &stderr)
	}
	return string(out), err
}

func mustRun(t testing.TB, program string, arguments ...string) string {
	t.Helper()
	out, err := command(t, program, arguments...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func parseMessages(t testing.TB, lines string) (messages []check.FeedMessage) {
	t.Helper()
	for line := range strings.Lines(lines) {
		messages = append(messages, check.FeedMessage{})
		if err := json.Unmarshal([]byte(line), &messages[len(messages)-1]); err != nil {
			t.Fatalf("%s: %v", line, err)
		}
	}
	return messages
}

// awaitReplay waits until the messages that read returns have passed the present. It then checks them, and compares
// their replay with a table at the first, the last and some other resolved timestamps.
func (d database) awaitReplay(table string, read func() []check.FeedMessage) {
	d.t.Helper()
	var messages []check.FeedMessage
	end, n := d.now(), 0
	wait.For(d.t, func() error {
		messages = read()
		if slices.ContainsFunc(messages,
			func(m check.FeedMessage) bool { return m.Op == "resolved" && m.Timestamp > end }) {
			return nil
		}
		return fmt.Errorf("the feed has not reached %s: %s", end, d.run("TABLE cairn.changefeeds"))
	})
	states, anomaly := check.ReplayFeed(messages, func(at string) bool {
		n++
		return n%4 == 1 || at > end
	})
	for at, state := range states {
		lines, err := d.try("SELECT to_json(t) FROM %s t AS OF SYSTEM TIME '%s'", table, at)
		rows := make([]check.FeedRow, len(lines))
		for i, line := range lines {
			err = errors.Join(err, json.Unmarshal([]byte(line), &rows[i]))
		}
		if err != nil {
			d.t.Fatal(err)
		}
		anomaly = cmp.Or(anomaly, check.CompareFeed(table, at, state["public."+table], rows))
	}
	if anomaly != nil {
		d.t.Fatal(anomaly)
	}
}

// startKafka starts a broker that creates topics with some partitions, and returns its address.
func startKafka(t testing.TB, partitions int, options ...kfake.Opt) string {
	broker, err := kfake.NewCluster(append(options, kfake.NumBrokers(1), kfake.AllowAutoTopicCreation(),
		kfake.DefaultNumPartitions(partitions))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(broker.Close)
	return broker.ListenAddrs()[0]
}

// readTopic returns the records of a topic so far, in a format of kcat. It is empty if the topic does not exist yet.
func readTopic(t testing.TB, broker, topic, format string) string {
	out, err := command(t, "kcat", "-C", "-b", broker, "-t", topic, "-e", "-q", "-Z", "-f", format+`\n`,
		"-X", "fetch.wait.max.ms=10")
	if err != nil && !strings.Contains(err.Error(), "Unknown topic") {
		t.Fatal(err)
	}
	return out
}
