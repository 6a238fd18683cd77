package main

import (
	"context"
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"math"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
)

var (
	//go:embed introductions/round-trips.md
	roundTripsIntroduction string
	//go:embed round_trips.sql
	roundTripsSchema string
)

// roundTripTransactions have one line for each message. # stands for a number that is new in each execution.
var roundTripTransactions = [][2]string{
	{"read through an index", "SELECT * FROM members WHERE login = 'member #'"},
	{"page as nested JSON", `SELECT title, (SELECT json_agg(json_build_array(body, (SELECT login FROM members m` +
		` WHERE m.id = author))) FROM posts WHERE topic = t.id) FROM topics t WHERE forum = # ORDER BY id`},
	{"three reads in a block", "BEGIN\nSELECT * FROM topics WHERE forum = #\nSELECT * FROM posts WHERE topic = #\n" +
		"SELECT * FROM members WHERE login = 'member #'\nCOMMIT"},
	{"insert with two foreign keys", "INSERT INTO posts (topic, author) VALUES (#, #) RETURNING id"},
	{"five inserts in one message", strings.Repeat("INSERT INTO posts (topic, author) VALUES (#, 1);", 5)},
	{"upsert", "INSERT INTO members (login) VALUES ('member #') ON CONFLICT (login) DO UPDATE SET points = 0"},
	{"reply through an ORM", "BEGIN\nSELECT * FROM members WHERE login = 'member #'\n" +
		"INSERT INTO posts (topic, author) VALUES (#, #) RETURNING id\nUPDATE members SET points = 1 WHERE id = #\n" +
		"UPDATE forums SET posts = posts + 1 WHERE id = #\nCOMMIT"},
	{"reply in PL/pgSQL", "SELECT reply(#, #)"},
	{"delete with a cascade", "DELETE FROM topics WHERE id = 1000 + #"},
	{"job from a queue", "UPDATE mails SET is_sent = true WHERE id =" +
		" (SELECT id FROM mails WHERE NOT is_sent ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING member"},
}

const (
	roundTripDelay = 30 * time.Millisecond
	// roundTripRuns is the number of executions of which the best counts.
	roundTripRuns = 4
)

// roundTrips counts the round trips of some transactions, and writes the page and its chart.
func (m *measurement) roundTrips() error {
	if m.out == flag.Lookup("out").DefValue {
		m.out = "docs/benchmarks/round-trips.md"
	}
	page := roundTripsIntroduction + measuredOn() + "\n![The round trips of a far client](round-trips.svg)\n\n" +
		"| | PostgreSQL, near | Cairn, near | PostgreSQL, far | Cairn, far |\n|---|--:|--:|--:|--:|\n"
	var bars []bar
	o := &owner{log: m.log}
	err := o.attempt(func() {
		network := &slowNetwork{owner: o}
		clients := network.startServers()
		sums := make([]int, len(clients))
		row := func(name string, n []int) {
			text := fmt.Sprintf("| %s | %d | %d / %d | %d | %d / %d |\n", name, n[0], n[1], n[2], n[3], n[4], n[5])
			page += text
			o.Logf("%s", strings.TrimSpace(text))
		}
		for _, transaction := range roundTripTransactions {
			counts := network.count(clients, transaction[1])
			row(transaction[0], counts)
			for i, n := range counts {
				sums[i] += n
			}
			bars = append(bars, bar{transaction[0] + ", PostgreSQL", float64(counts[3]), strconv.Itoa(counts[3])},
				bar{"Cairn", float64(counts[4]), strconv.Itoa(counts[4])})
		}
		row("**all**", sums)
		page += network.tenantTable(clients[3])
	})
	if o.end(); err != nil {
		return err
	}
	longest := 1.0
	for _, b := range bars {
		longest = max(longest, b.share)
	}
	for i := range bars {
		bars[i].share /= longest
	}
	return errors.Join(os.WriteFile(m.out, []byte(page), 0o644),
		os.WriteFile(strings.TrimSuffix(m.out, ".md")+".svg", []byte(barChart(bars)), 0o644))
}

// slowNetwork delays the connections that pass through its proxies, by oneWay in each direction.
type slowNetwork struct {
	*owner
	oneWay atomic.Int64
}

// proxy returns an address that leads to another one.
func (n *slowNetwork) proxy(to string) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	n.check(err)
	n.Cleanup(func() { listener.Close() })
	go func() {
		for from, err := listener.Accept(); err == nil; from, err = listener.Accept() {
			onward, err := net.Dial("tcp", to)
			if err != nil {
				from.Close()
				continue
			}
			go n.carry(onward, from)
			go n.carry(from, onward)
		}
	}()
	return listener.Addr().String()
}

// carry copies one direction of a connection, and closes both sides when that ends.
func (n *slowNetwork) carry(to, from net.Conn) {
	type packet struct {
		due  time.Time
		data []byte
	}
	packets := make(chan packet, 1024)
	go func() {
		defer close(packets)
		for buffer := make([]byte, 64<<10); ; {
			size, err := from.Read(buffer)
			if err != nil {
				return
			}
			packets <- packet{time.Now().Add(time.Duration(n.oneWay.Load())), slices.Clone(buffer[:size])}
		}
	}()
	for p := range packets {
		time.Sleep(time.Until(p.due))
		if _, err := to.Write(p.data); err != nil {
			from.Close()
		}
	}
	to.Close()
	from.Close()
}

// startServers returns a client for each column of the table.
func (n *slowNetwork) startServers() []*pgconn.PgConn {
	primary, err := postgres.Start("synchronous_standby_names=*")
	n.check(err)
	n.Cleanup(primary.Stop)
	direct := fmt.Sprint("127.0.0.1:", primary.Port())
	delayed := n.proxy(direct)
	standby, err := primary.StandbyThrough(portOf(delayed), "standby")
	n.check(err)
	n.Cleanup(standby.Stop)

	c := n.startCluster(3)
	first := n.connect(c.Nodes[0].SQL, "serializable")
	n.ask(first, roundTripsSchema)
	n.ask(n.connect(direct, "read committed"), roundTripsSchema)
	near := n.ask(first, `SELECT sql_address FROM cairn.nodes n, cairn.ranges
		WHERE n.id = leaseholder AND 'posts'::regclass = ANY (table_oids)`)
	far := c.Nodes[slices.IndexFunc(c.Nodes, func(node *cluster.Node) bool { return node.SQL != near })].SQL
	n.keepLease(n.connect(near, "serializable"))
	return []*pgconn.PgConn{
		n.connect(direct, "read committed"), n.connect(near, "serializable"), n.connect(near, "read committed"),
		n.connect(delayed, "read committed"), n.connect(far, "serializable"), n.connect(far, "read committed"),
	}
}

// keepLease reads through the leaseholder, so that the lease does not move to the far clients.
func (n *slowNetwork) keepLease(c *pgconn.PgConn) {
	ctx, cancel := context.WithCancel(context.Background())
	var reading sync.WaitGroup
	reading.Go(func() {
		for c.Exec(ctx, "SELECT FROM members WHERE id = 1000").Close() == nil {
			time.Sleep(5 * time.Millisecond)
		}
	})
	n.Cleanup(func() { cancel(); reading.Wait() })
}

func (n *slowNetwork) connect(address, isolation string) *pgconn.PgConn {
	c, err := pgconn.Connect(context.Background(), "postgresql://postgres@"+address+"/postgres?sslmode=disable")
	n.check(err)
	n.Cleanup(func() { c.Close(context.Background()) })
	n.ask(c, "SET default_transaction_isolation = '"+isolation+"'")
	return c
}

// ask returns the first value of the last result of a query string, or "".
func (n *slowNetwork) ask(c *pgconn.PgConn, text string) string {
	results, err := c.Exec(context.Background(), text).ReadAll()
	n.check(err)
	if rows := results[len(results)-1].Rows; len(rows) > 0 && len(rows[0]) > 0 {
		return string(rows[0][0])
	}
	return ""
}

// count returns the round trips of a transaction for each client.
func (n *slowNetwork) count(clients []*pgconn.PgConn, transaction string) (counts []int) {
	number := 0
	best := func(c *pgconn.PgConn, delay time.Duration) time.Duration {
		n.oneWay.Store(int64(delay / 2))
		shortest := time.Duration(math.MaxInt64)
		for range roundTripRuns {
			time.Sleep(2 * delay) // The cleanup of the previous commit ends meanwhile.
			number++
			began := time.Now()
			for message := range strings.Lines(strings.ReplaceAll(transaction, "#", strconv.Itoa(number))) {
				n.ask(c, message)
			}
			shortest = min(shortest, time.Since(began))
		}
		return shortest
	}
	for _, c := range clients {
		without := best(c, 0)
		counts = append(counts, int((best(c, roundTripDelay)-without+roundTripDelay/3)/roundTripDelay))
	}
	return counts
}
