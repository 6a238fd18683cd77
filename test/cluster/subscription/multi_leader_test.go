//go:build integration

package subscription

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/tier"
)

// link forwards connections to a node. While it is cut, it closes them.
type link struct {
	url string

	mu    sync.Mutex
	cut   bool
	conns []net.Conn
}

func startLink(t *testing.T, to *cluster.Node) *link {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := &link{url: strings.Replace(to.URL(), to.SQL, listener.Addr().String(), 1)}
	t.Cleanup(func() {
		listener.Close()
		l.setCut(true)
	})
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			l.forward(client, to.SQL)
		}
	}()
	return l
}

func (l *link) forward(client net.Conn, address string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.cut {
		client.Close()
		return
	}
	server, err := net.Dial("tcp", address)
	if err != nil {
		client.Close()
		return
	}
	l.conns = append(l.conns, client, server)
	for _, ends := range [][2]net.Conn{{client, server}, {server, client}} {
		go func() {
			_, _ = io.Copy(ends[0], ends[1])
			ends[0].Close()
		}()
	}
}

func (l *link) setCut(cut bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cut = cut
	if cut {
		for _, conn := range l.conns {
			conn.Close()
		}
		l.conns = nil
	}
}

func TestTwoLeadersConverge(t *testing.T) {
	t.Parallel()
	nodes := []*cluster.Node{cluster.StartSingle(t, t.TempDir()), cluster.StartSingle(t, t.TempDir())}
	links := []*link{startLink(t, nodes[0]), startLink(t, nodes[1])}
	a, b := connect(t, nodes[0].URL()), connect(t, nodes[1].URL())
	leaders := []*database{a, b}
	for _, d := range leaders {
		d.query(`CREATE TABLE t (k int PRIMARY KEY, v text) PARTITION BY RANGE (k);
			CREATE TABLE marks (k int PRIMARY KEY); CREATE TABLE ranks (k numeric PRIMARY KEY, rank int UNIQUE);
			CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (4); CREATE TABLE high PARTITION OF t DEFAULT;
			CREATE PUBLICATION p FOR TABLE t, marks, ranks WITH (publish_via_partition_root)`)
	}
	a.query("INSERT INTO t SELECT i, 'first' FROM generate_series(1, 5) i")
	b.query("CREATE SUBSCRIPTION s CONNECTION '" + links[0].url + "' PUBLICATION p WITH (origin = none)")
	a.query("CREATE SUBSCRIPTION s CONNECTION '" + links[1].url +
		"' PUBLICATION p WITH (origin = none, copy_data = false)")
	marks := 0
	// settle waits until each cluster has received everything that the other one has written so far.
	settle := func() {
		t.Helper()
		for i, d := range leaders {
			marks++
			d.query(fmt.Sprintf("INSERT INTO marks VALUES (%d)", marks))
			leaders[1-i].await("SELECT count(*) FROM marks", fmt.Sprint(marks))
		}
	}
	partition := func(cut bool) {
		links[0].setCut(cut)
		links[1].setCut(cut)
	}
	settle()

	partition(true)
	a.query(`UPDATE t SET v = 'a' WHERE k IN (1, 2); DELETE FROM t WHERE k = 3; INSERT INTO t VALUES (6, 'a');
		UPDATE t SET k = 7 WHERE k = 5`)
	b.query(`UPDATE t SET v = 'b' WHERE k IN (1, 3, 4); DELETE FROM t WHERE k = 2; INSERT INTO t VALUES (6, 'b')`)
	b.query("INSERT INTO t VALUES (8, 'b')")
	a.query("DELETE FROM t WHERE k = 4; INSERT INTO t VALUES (8, 'never visible'); DELETE FROM t WHERE k = 8")
	// Rows that exchange unique values are published as deletions and insertions of the same keys.
	a.query("INSERT INTO ranks VALUES (1, 1), (2, 2)")
	a.query("UPDATE ranks SET rank = -rank; UPDATE ranks SET rank = 3 + rank")
	a.query("INSERT INTO ranks VALUES (3.0, 3)")
	b.query("INSERT INTO ranks VALUES (3.00, 4)")
	partition(false)
	settle()
	const conflicts = `SELECT key, operation, found, resolution FROM cairn.subscription_conflicts ORDER BY key`
	for _, d := range leaders {
		d.expect("TABLE t ORDER BY k; TABLE ranks ORDER BY k", "1|b;3|b;6|b;7|first;8|b;1|2;2|1;3.00|4")
	}
	a.expect(conflicts, "(k)=(3)|update|deleted|applied;(k)=(3.00)|insert|exists|applied;"+
		"(k)=(4)|update|deleted|skipped;(k)=(6)|insert|exists|applied")
	b.expect(conflicts, "(k)=(1)|update|changed|skipped;(k)=(2)|update|deleted|skipped;"+
		"(k)=(3)|delete|changed|skipped;(k)=(3.0)|insert|changed|skipped;(k)=(6)|insert|changed|skipped")
	if !strings.Contains(nodes[1].Log(), "replication conflict") {
		t.Error("the conflicts were not logged")
	}

	seed := tier.Seed(t)
	random := rand.New(rand.NewPCG(seed, 0))
	statements := []string{
		"INSERT INTO t VALUES ($k, '$v') ON CONFLICT (k) DO UPDATE SET v = excluded.v", "DELETE FROM t WHERE k = $k",
		"UPDATE t SET v = '$v' WHERE k BETWEEN $k AND $k + 2",
		"INSERT INTO t VALUES ($k, '$v') ON CONFLICT DO NOTHING; DELETE FROM t WHERE k = $k",
	}
	for round := range 6 {
		partition(round%2 == 1)
		for i := range 60 {
			values := strings.NewReplacer("$k", fmt.Sprint(random.IntN(30)), "$v", fmt.Sprint(round, i))
			leaders[random.IntN(2)].query(values.Replace(statements[random.IntN(len(statements))]))
		}
		partition(false)
		settle()
		a.expect("TABLE t ORDER BY k", b.query("TABLE t ORDER BY k"))
	}

	// If changes came back to their origin, it would apply a transaction for a mark of its own.
	const position = "SELECT applied_lsn FROM cairn.subscriptions"
	before := a.query(position)
	a.query("INSERT INTO marks VALUES (0)")
	b.await("SELECT min(k) FROM marks", "0")
	applied := b.query("SELECT now()")
	a.await("SELECT last_msg_send_time > '"+applied+"'::timestamptz + '3 s' FROM pg_stat_subscription", "t")
	a.expect(position, before)
}
