//go:build integration

package faults

import (
	"context"
	cryptorand "crypto/rand"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// Each part of the table has a counter for each client, whose ID it shares, followed by accounts that all clients use.
// Every update increments the version of its row, so that a lost or repeated write shows.
const (
	firstAccount = 24
	rowsPerPart  = firstAccount + manyAccounts
	// With few accounts in use, clients meet the locks of a faulty node's clients.
	fewAccounts, manyAccounts = 2, 200

	ofTheTable = "'postgres.public.items' = ANY (tables)"
	update     = `UPDATE items SET version = version + 1, balance = balance + $3, padding = $4
		WHERE part = $1 AND id = $2 RETURNING version`

	// requestTimeout is the time after which a client gives up its connection.
	requestTimeout = 15 * time.Second
)

func (d *drill) createTable() {
	m := d.machines[0]
	must(d.T, m.query(`CREATE TABLE items (part int, id int, version bigint NOT NULL DEFAULT 0,
		balance bigint NOT NULL DEFAULT 0, padding bytea, PRIMARY KEY (part, id))`))
	must(d.T, m.query(fmt.Sprintf("INSERT INTO items SELECT * FROM generate_series(0, %d) p, generate_series(0, %d) i",
		parts-1, rowsPerPart-1)))
	for part := range parts {
		must(d.T, m.query(fmt.Sprintf("ALTER TABLE items SPLIT AT VALUES (%d)", part)))
	}
}

// versions returns the version of each row, in the order of the keys.
func (d *drill) versions() (all []int64) {
	d.await("the table", func() error {
		return d.machines[0].query("SELECT array_agg(version ORDER BY part, id) FROM items", &all)
	})
	if len(all) != parts*rowsPerPart {
		d.Fatalf("the table has %d rows, want %d", len(all), parts*rowsPerPart)
	}
	return all
}

// request is a client's operation, including its retries after serialization failures, or a readiness probe.
type request struct {
	Period
	through *machine
	kind    string
	err     error
}

// journal collects requests. It is safe for concurrent use.
type journal struct {
	mu       sync.Mutex
	requests []request // guarded by mu
}

// during returns the requests through the given machines that overlap a period.
func (j *journal) during(p Period, through ...*machine) (some []request) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, r := range j.requests {
		if r.To >= p.From && r.From < p.To && slices.Contains(through, r.through) {
			some = append(some, r)
		}
	}
	return some
}

var always = Period{To: math.Inf(1)}

// counter has the bounds of a row's version. They differ by the writes whose outcome is unknown.
type counter struct{ least, most atomic.Int64 }

// load runs clients and a load balancer's probes on every node.
type load struct {
	drill            *drill
	began            time.Time
	accounts         int
	counters         [parts][firstAccount]counter
	requests, probes journal
	retries          atomic.Int64
	stops            []func()
}

// client repeats one kind of operation through one node.
type client struct {
	*load
	id      int
	through *machine
	conn    *pgx.Conn
}

type operation func(*client, context.Context) error

const clientsPerNode = 8

// startLoad starts the clients, which use the given number of accounts in each part.
func (d *drill) startLoad(perSecond, accounts int) *load {
	l := &load{drill: d, began: time.Now(), accounts: accounts}
	kinds := []struct {
		name string
		operation
	}{
		{"write", (*client).write}, {"transfer", (*client).transfer},
		{"read", (*client).read}, {"connect", (*client).readAndClose},
	}
	for id := range clientsPerNode * len(d.machines) {
		c, kind := &client{load: l, id: id, through: d.machines[id/clientsPerNode]}, kinds[id%len(kinds)]
		l.stops = append(l.stops, every(clientsPerNode*time.Second/time.Duration(perSecond), func() {
			l.record(&l.requests, c.through, kind.name, func() error { return c.do(kind.operation) })
		}), c.close)
	}
	for _, m := range d.machines {
		l.stops = append(l.stops, every(250*time.Millisecond, func() { l.record(&l.probes, m, "probe", m.probe) }))
	}
	d.Cleanup(l.stop)
	return l
}

func (l *load) stop() {
	for _, stop := range l.stops {
		stop()
	}
}

func (l *load) now() float64 { return time.Since(l.began).Seconds() }

func (l *load) record(j *journal, through *machine, kind string, send func() error) {
	from := l.now()
	err := send()
	r := request{Period{from, l.now()}, through, kind, err}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.requests = append(j.requests, r)
}

// probe returns an error unless the node says in time that it is ready.
func (m *machine) probe() error {
	_, err := m.get("/health?ready=1", 2*time.Second)
	return err
}

func (m *machine) get(path string, timeout time.Duration) ([]byte, error) {
	response, err := (&http.Client{Timeout: timeout}).Get("http://" + m.HTTP + path)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", response.Status, strings.TrimSpace(string(body)))
	}
	return body, err
}

// sqlState returns the code of an error from the server, and "" for other errors.
func sqlState(err error) string {
	var e *pgconn.PgError
	if errors.As(err, &e) {
		return e.Code
	}
	return ""
}

func mayRetry(err error) bool { return sqlState(err) == "40001" || sqlState(err) == "40P01" }

func (c *client) do(op operation) (err error) {
	ctx, cancel := context.WithTimeout(interrupted, requestTimeout)
	defer cancel()
	for {
		if c.conn == nil || c.conn.IsClosed() {
			c.conn, err = pgx.Connect(ctx, c.through.URL())
			if err != nil {
				return err
			}
		}
		err = op(c, ctx)
		if !mayRetry(err) {
			return err
		}
		c.retries.Add(1)
	}
}

func (c *client) close() {
	if c.conn != nil {
		c.conn.Close(interrupted)
	}
}

func (c *client) update(ctx context.Context, part, id, amount int) (version int64, err error) {
	// The padding cannot be compressed, so versions that are never collected show in the use of the disk.
	padding := make([]byte, 256)
	cryptorand.Read(padding)
	err = c.conn.QueryRow(ctx, update, part, id, amount, padding).Scan(&version)
	return version, err
}

// count calls commit, which increments the client's counter in a part and returns its version.
func (c *client) count(commit func(part int) (int64, error)) error {
	part := rand.IntN(parts)
	bounds := &c.counters[part][c.id]
	bounds.most.Add(1)
	version, err := commit(part)
	if err == nil {
		c.checkVersion(part, c.id, version, bounds.least.Swap(version)+1)
	} else if mayRetry(err) {
		bounds.most.Add(-1)
	}
	return err
}

func (l *load) checkVersion(part, id int, version, least int64) {
	most := l.counters[part][id].most.Load()
	if version < least || version > most {
		l.drill.Errorf("at %.2f s, a write is lost or repeated: row (%d, %d) has version %d, want %d to %d",
			l.now(), part, id, version, least, most)
	}
}

func (c *client) write(ctx context.Context) error {
	return c.count(func(part int) (int64, error) { return c.update(ctx, part, c.id, 0) })
}

// transfer moves money between two ranges. It locks them in order, to avoid deadlocks.
func (c *client) transfer(ctx context.Context) error {
	return c.count(func(part int) (version int64, err error) {
		err = pgx.BeginFunc(ctx, c.conn, func(pgx.Tx) error {
			amount := 1 + rand.IntN(1000)
			for _, half := range []int{0, parts / 2} {
				_, err := c.update(ctx, half+rand.IntN(parts/2), firstAccount+rand.IntN(c.accounts), amount)
				if err != nil {
					return err
				}
				amount = -amount
			}
			version, err = c.update(ctx, part, c.id, 0)
			return err
		})
		return version, err
	})
}

// read checks that it sees the acknowledged writes of the first client of any node.
func (c *client) read(ctx context.Context) error {
	part, id := rand.IntN(parts), clientsPerNode*rand.IntN(len(c.drill.machines))
	least := c.counters[part][id].least.Load()
	var version int64
	err := c.conn.QueryRow(ctx, "SELECT version FROM items WHERE part = $1 AND id = $2", part, id).Scan(&version)
	if err == nil {
		c.checkVersion(part, id, version, least)
	}
	return err
}

func (c *client) readAndClose(ctx context.Context) error {
	defer c.close()
	return c.read(ctx)
}

// checkData checks that the table has every acknowledged write, and no part of a transfer. The load must have stopped.
func (l *load) checkData() {
	versions := l.drill.versions()
	for part := range parts {
		for id := range firstAccount {
			l.checkVersion(part, id, versions[part*rowsPerPart+id], l.counters[part][id].least.Load())
		}
	}
	l.drill.checkBalance()
}

func (d *drill) checkBalance() {
	var sum int64
	d.await("the balances", func() error { return d.machines[0].query("SELECT sum(balance) FROM items", &sum) })
	if sum != 0 {
		d.Errorf("the balances add up to %d, want 0", sum)
	}
}

// throughput charts the successful requests until now, in steps of the given seconds. victim may be nil.
func (l *load) throughput(step float64, victim *machine) Chart {
	chart := Chart{Title: "Successful requests per second"}
	for i := range int(l.now() / step) {
		chart.Times = append(chart.Times, (float64(i)+0.5)*step)
	}
	for _, m := range l.drill.machines {
		line := Line{Name: m.name, Values: make([]float64, len(chart.Times))}
		if m == victim {
			line.Name += " (faulty)"
		}
		for _, r := range l.requests.during(always, m) {
			at := int(r.To / step)
			if r.err == nil && at < len(line.Values) {
				line.Values[at]++
			}
		}
		for i, count := range line.Values {
			line.Values[i] = math.Round(count / step)
		}
		chart.Lines = append(chart.Lines, line)
	}
	return chart
}
