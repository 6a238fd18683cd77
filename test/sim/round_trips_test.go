package sim

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/cmd/sim/network"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

// roundTripCases are kinds of statements with the most round trips between nodes that each may take: with the leases on
// the gateway, and with the leases elsewhere but without forwarding. Forwarding adds one to the former. A %d stands for
// a key that no statement has used yet. The tables a and b are in different ranges, and c has a range for its secondary
// index.
var roundTripCases = []struct {
	name, sql     string
	local, remote int
}{
	{"`SELECT` by key", "SELECT v FROM a WHERE k = %d", 0, 1},
	{"`SELECT` of a small key range", "SELECT v FROM a WHERE k BETWEEN %d AND 60", 0, 1},
	{"`SELECT` through a secondary index", "SELECT v FROM c WHERE u = %d", 0, 2},
	{"join by key", "SELECT b.v FROM a JOIN b ON b.k = a.v WHERE a.k = %d", 0, 2},
	{"aggregate over a table", "SELECT count(*) + %d FROM a", 0, 1},
	{
		"correlated subquery for 200 rows",
		"SELECT (SELECT v FROM b WHERE k > a.k ORDER BY k LIMIT 1) FROM a WHERE k BETWEEN %d AND %[1]d + 199", 0, 8,
	},
	{
		"500 calls of `nextval` in a loop",
		"DO 'BEGIN FOR i IN 0..499 LOOP PERFORM nextval(''s''), %d; END LOOP; END'", 30, 30,
	},
	{"`INSERT`", "INSERT INTO a VALUES (10000 + %d, 0)", 1, 2},
	{"`INSERT` with an index in another range", "INSERT INTO c VALUES (10000 + %[1]d, 10000 + %[1]d, 0)", 1, 2},
	{"`INSERT` with a foreign key", "INSERT INTO d VALUES (%[1]d, %[1]d)", 1, 3},
	{"`INSERT … ON CONFLICT DO UPDATE`", "INSERT INTO a VALUES (%d, 0) ON CONFLICT (k) DO UPDATE SET v = a.v", 1, 3},
	{"`UPDATE` by key", "UPDATE a SET v = v + 0 WHERE k = %d", 1, 3},
	{"`DELETE` by key", "DELETE FROM b WHERE k = 1000 + %d", 1, 3},
	{
		"transaction that updates two ranges",
		"BEGIN; UPDATE a SET v = v + 0 WHERE k = %[1]d; UPDATE b SET v = v + 0 WHERE k = %[1]d; COMMIT", 1, 4,
	},
	{
		"read-only transaction on two ranges",
		"BEGIN; SELECT v FROM a WHERE k = %[1]d; SELECT v FROM b WHERE k = %[1]d; COMMIT", 1, 3,
	},
	{
		"`UPDATE` through a secondary index at `READ COMMITTED`",
		"BEGIN ISOLATION LEVEL READ COMMITTED; UPDATE c SET v = v + 0 WHERE u = %d; COMMIT", 1, 5,
	},
}

// TestRoundTrips measures statements in virtual time, in which only the network takes any.
func TestRoundTrips(t *testing.T) {
	tier.Integration(t)
	synctest.Test(t, func(t *testing.T) {
		const delay = 10 * time.Millisecond
		c, sessions := startForRoundTrips(t)
		staying := connectTo(t, c, 1)
		staying.rows("SET forward_transactions = off")
		setRoundTrip(c, delay)
		for i, s := range append(sessions, staying) {
			for _, one := range roundTripCases {
				most := []int{one.local, one.local + 1, one.remote}[i]
				if trips := int((medianLatency(s, one.sql, 10*i) + delay/4) / delay); trips > most {
					t.Errorf("%s takes %d round trips in session %d, but should take %d", one.name, trips, i, most)
				}
			}
		}
	})
}

// startForRoundTrips returns sessions on the first machine, which holds all leases, and on the second.
func startForRoundTrips(t *testing.T) (*cluster.Cluster, []placementSession) {
	c := cluster.Start(t, cluster.Options{Nodes: 3, Seed: 1, Configure: func(machine int, c *node.Config) {
		c.Locality = "region=" + []string{"ap", "eu", "us"}[machine]
	}})
	s := connectTo(t, c, 0)
	s.rows("ALTER DATABASE postgres SET lease_preferences = 'region=ap'")
	s.rows(`CREATE TABLE a (k int PRIMARY KEY, v int); CREATE TABLE b (k int PRIMARY KEY, v int);
		CREATE TABLE c (k int PRIMARY KEY, u int, v int); CREATE INDEX c_u ON c (u);
		CREATE TABLE d (k int PRIMARY KEY, a int REFERENCES a); CREATE SEQUENCE s;
		INSERT INTO a SELECT g, g FROM generate_series(0, 1999) g; INSERT INTO b SELECT * FROM a;
		INSERT INTO c SELECT k, k, k FROM a`)
	for _, object := range []string{"TABLE a", "TABLE b", "TABLE c", "INDEX c_u", "TABLE d"} {
		s.rows("ALTER " + object + " SPLIT AT VALUES (-1)")
	}
	s.rows("ANALYZE")
	for _, table := range []string{"a", "b", "c", "d"} {
		s.await("postgres.public."+table, "lease = 'ap'")
	}
	return c, []placementSession{s, connectTo(t, c, 1)}
}

// setRoundTrip sets the round-trip time between all nodes, and removes the delay of the clients.
func setRoundTrip(c *cluster.Cluster, delay time.Duration) {
	for _, from := range c.Machines() {
		for _, to := range c.Machines() {
			c.Network.SetQuality(from.Name, to.Name, network.Quality{Latency: delay / 2})
		}
		c.Network.SetQuality("client", from.Name, network.Quality{})
		c.Network.SetQuality(from.Name, "client", network.Quality{})
	}
}

// medianLatency runs a statement with a few keys from first on. The median ignores the runs that fill caches.
func medianLatency(s placementSession, format string, first int) time.Duration {
	var all []time.Duration
	for key := first; key < first+7; key++ {
		time.Sleep(200 * time.Millisecond) // The cleanup of the previous commit ends meanwhile.
		began := time.Now()
		if _, err := s.conn.Exec(context.Background(), fmt.Sprintf(format, key)); err != nil {
			s.t.Fatal(err)
		}
		all = append(all, time.Since(began))
	}
	slices.Sort(all)
	return all[len(all)/2]
}

// defaultRangeCases are the most round trips of transactions in a cluster whose data is in one range.
var defaultRangeCases = []struct {
	name, sql     string
	local, remote int
}{
	{"a block that reads", "BEGIN; SELECT v FROM a WHERE k = %d; SELECT count(*) FROM b; COMMIT", 0, 1},
	{
		"a migration",
		`BEGIN; CREATE TABLE t%d (k bigserial PRIMARY KEY, a int REFERENCES a); ALTER TABLE b ADD c%[1]d int;
		CREATE INDEX ON b (c%[1]d); COMMIT`, 8, 9, // It takes 6 and 7 unless it meets the renewals of catalog leases.
	},
	{
		"an update through an index at READ COMMITTED",
		"BEGIN ISOLATION LEVEL READ COMMITTED; UPDATE a SET v = v + 0 WHERE v = %d; COMMIT", 1, 2,
	},
}

func TestRoundTripsWithDefaultRanges(t *testing.T) {
	tier.Integration(t)
	synctest.Test(t, func(t *testing.T) {
		c := cluster.Start(t, cluster.Options{Nodes: 3, Seed: 1, Configure: func(machine int, c *node.Config) {
			c.Locality = "region=" + []string{"ap", "eu", "us"}[machine]
		}})
		sessions := []placementSession{connectTo(t, c, 0), connectTo(t, c, 1), connectTo(t, c, 2)}
		sessions[0].rows(`CREATE TABLE a (k int PRIMARY KEY, v int); CREATE TABLE b (k int PRIMARY KEY, v int);
			INSERT INTO a SELECT g, g FROM generate_series(0, 99) g; INSERT INTO b SELECT * FROM a;
			CREATE INDEX ON a (v)`)
		time.Sleep(10 * time.Second)
		const delay = 10 * time.Millisecond
		setRoundTrip(c, delay)
		for gateway := range 2 { // The lease tends to follow the second gateway, so that comes last.
			for i, one := range defaultRangeCases {
				most := []int{one.local, one.remote}[gateway]
				c.Await("the lease moves", func(ctx context.Context) bool {
					return c.TransferLease(ctx, keys.TableMin, kvpb.StoreID(c.Machines()[0].ID())) == nil
				})
				for _, s := range sessions { // A schema change must wait for all nodes.
					s.rows("SELECT v FROM a WHERE k = 0")
				}
				latency := medianLatency(sessions[gateway], one.sql, 20*i+10*gateway)
				if trips := int((latency + delay/4) / delay); trips > most {
					t.Errorf("%s takes %d round trips through node %d, but should take %d",
						one.name, trips, gateway+1, most)
				}
			}
		}
	})
}
