package sim

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/cmd/sim/network"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/server"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/sim/workload"
)

// regionLatency is the one-way delay between regions.
const regionLatency = 30 * time.Millisecond

// startRegions starts two machines in each of the regions ap, eu and us, in that order.
func startRegions(t *testing.T, seed uint64) *cluster.Cluster {
	return cluster.Start(t, cluster.Options{Nodes: 6, Seed: seed, Configure: func(machine int, c *node.Config) {
		c.Locality = "region=" + []string{"ap", "eu", "us"}[machine/2]
	}})
}

// placementSession is a SQL session on one machine.
type placementSession struct {
	t       *testing.T
	cluster *cluster.Cluster
	conn    *pgx.Conn
}

func connectTo(t *testing.T, c *cluster.Cluster, machine int) placementSession {
	conn, err := workload.Connect(t.Context(), c.Machines()[machine])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close(context.Background()) })
	return placementSession{t, c, conn}
}

func (s placementSession) rows(text string) string {
	s.t.Helper()
	return sqltest.Rows(s.t, s.conn, text)
}

// await waits until a condition holds for all ranges of a table, or for all ranges if table is empty. The condition can
// use the columns of cairn.ranges, the sorted regions of the replicas, and the region of the lease.
func (s placementSession) await(table, condition string) {
	s.t.Helper()
	query := fmt.Sprintf(`WITH n AS MATERIALIZED (SELECT id, right(locality, 2) AS region FROM cairn.nodes)
		SELECT bool_and((%s) IS TRUE) FROM (
			SELECT *, (SELECT string_agg(region, ' ' ORDER BY region) FROM n WHERE n.id = ANY (replicas)) AS regions,
				(SELECT region FROM n WHERE n.id = leaseholder) AS lease
			FROM cairn.ranges WHERE '%s' = ANY (tables || ''::text)) r`, condition, table)
	s.cluster.Await(table+": "+condition, func(context.Context) bool {
		time.Sleep(time.Second)
		return s.rows(query) == "t"
	})
}

// readsLocally reports whether most reads of table t take less virtual time than a message to another region.
func (s placementSession) readsLocally() bool {
	local := 0
	for range 20 {
		began := time.Now()
		expect(s.t, "the row", s.rows("SELECT k FROM t WHERE k = 1"), "1")
		if time.Since(began) < regionLatency {
			local++
		}
	}
	return local > 15
}

func TestLossOfThePreferredRegion(t *testing.T) {
	tier.Integration(t)
	Seeds(t, 1, func(t *testing.T, seed uint64) {
		synctest.Test(t, func(t *testing.T) {
			c := startRegions(t, seed)
			for i, from := range c.Machines() {
				for j, to := range c.Machines() {
					if i/2 != j/2 {
						c.Network.SetQuality(from.Name, to.Name,
							network.Quality{Latency: regionLatency, Jitter: time.Millisecond})
					}
				}
			}
			eu, us := connectTo(t, c, 2), connectTo(t, c, 4)
			us.rows("ALTER DATABASE postgres SET lease_preferences = 'region=eu,region=us'")
			us.rows("CREATE TABLE t (k int PRIMARY KEY) WITH (replication_factor = 5); INSERT INTO t VALUES (1)")
			const table, settled = "postgres.public.t", "cardinality(replicas) = 5 AND placement_violation IS NULL"
			us.await(table, "lease = 'eu' AND "+settled)
			us.await("", "regions LIKE 'ap%eu%us' AND learners = '{}'")
			if !eu.readsLocally() || us.readsLocally() {
				t.Error("reads should be local in eu, and only there")
			}
			eu.rows("INSERT INTO t VALUES (2)")

			for _, m := range c.Machines()[2:4] {
				m.Kill()
			}
			us.rows("INSERT INTO t VALUES (3)")
			us.await(table, "lease = 'us' AND placement_violation LIKE 'the lease%'")
			expect(t, "the rows", us.rows("SELECT k FROM t ORDER BY k"), "1;2;3")
			if !us.readsLocally() {
				t.Error("reads are not local in the second preferred region")
			}

			c.Heal()
			us.await(table, "lease = 'eu' AND "+settled)
		})
	})
}

func TestPlacementOfPartitionsAndCopies(t *testing.T) {
	tier.Integration(t)
	location := "'" + t.TempDir() + "'"
	synctest.Test(t, func(t *testing.T) {
		c := startRegions(t, 1)
		s := connectTo(t, c, 0)
		s.rows(`CREATE TABLE p (k int PRIMARY KEY) PARTITION BY LIST (k) WITH (placement_constraints = 'region!=ap');
			CREATE TABLE a PARTITION OF p FOR VALUES IN (1) WITH (lease_preferences = 'region=us');
			CREATE TABLE b PARTITION OF p FOR VALUES IN (2) WITH (placement_constraints = '', replication_factor = 5);
			INSERT INTO p VALUES (1), (2); CREATE ROLE other`)
		for statement, code := range map[string]string{
			"ALTER TABLE a SET (replication_factor = 4)":                         "22023",
			"ALTER TABLE a SET (placement_constraints = 'eu')":                   "22023",
			"ALTER DATABASE postgres SET lease_preferences = 'a=b,a!=b'":         "22023",
			"SET ROLE other; ALTER TABLE a SET (replication_factor = 5)":         "42501",
			"SET ROLE other; ALTER DATABASE postgres SET replication_factor = 5": "42501",
		} {
			expect(t, statement, sqltest.Run(t, s.conn, statement), code)
		}
		s.rows("CREATE DATABASE copied TEMPLATE postgres")
		for _, call := range []string{"backup(%s, 'postgres')", "restore(%s, into_database => 'restored')"} {
			s.rows("SELECT cairn.await_job(" + s.rows("SELECT cairn."+fmt.Sprintf(call, location)) + ")")
		}
		for _, database := range []string{"postgres", "copied", "restored"} {
			s.await(database+".public.a", "regions LIKE 'eu __ us' AND lease = 'us'")
			s.await(database+".public.b", "cardinality(replicas) = 5")
		}
		s.rows("ALTER TABLE b RESET (placement_constraints)") // Four nodes cannot hold five replicas.
		s.await("postgres.public.b", "regions = 'ap eu eu us us' AND placement_violation LIKE '%constraints'")
		s.rows("ALTER TABLE b RESET (replication_factor)")
		s.await("postgres.public.b", "regions LIKE 'eu __ us' AND placement_violation IS NULL")
		if !tier.IsLong() {
			return
		}

		// Only the ranges whose policies have become equal are merged.
		s.rows("ALTER TABLE a RESET (lease_preferences)")
		const others = "SELECT id FROM cairn.ranges WHERE tables && '{copied.public.a,copied.public.b}'"
		before := s.rows(others)
		// The ranges are those of p, a and b and two for the OIDs in between, and each merge delays the next.
		time.Sleep(4 * server.DefaultMergeAfter)
		s.await("postgres.public.a", "'postgres.public.b' = ANY (tables)")
		expect(t, "the ranges with different policies", s.rows(others), before)
	})
}

// TestRebalancingSettles doubles a cluster whose leaseholders all decide at the same time, and checks that they do not
// keep reversing each other's moves.
func TestRebalancingSettles(t *testing.T) {
	tier.Integration(t)
	Seeds(t, 1, func(t *testing.T, seed uint64) {
		synctest.Test(t, func(t *testing.T) {
			c := cluster.Start(t, cluster.Options{Nodes: 3, Seed: seed})
			s := connectTo(t, c, 0)
			s.rows("CREATE TABLE t (k int PRIMARY KEY)")
			for k := range 30 {
				s.rows(fmt.Sprintf("ALTER TABLE t SPLIT AT VALUES (%d)", k))
			}
			// Each step of a replica change increases the generation of its range.
			generations := func() (sum int64) {
				ranges, err := c.Ranges(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				for _, d := range ranges {
					sum += d.Generation
				}
				return sum
			}
			for range 3 {
				c.Join()
			}
			const isEven = "SELECT count(*) = 6 AND max(replicas) - min(replicas) <= 3 FROM cairn.nodes"
			for began, last := time.Now(), int64(0); ; time.Sleep(10 * time.Second) {
				now := generations()
				if now == last && s.rows(isEven) == "t" {
					t.Logf("settled after %s, at a total generation of %d", time.Since(began), now)
					return
				}
				last = now
				if time.Since(began) > 2*time.Minute {
					t.Fatalf("the replicas have not settled: %s", s.rows("SELECT replicas FROM cairn.nodes"))
				}
			}
		})
	})
}

// The notification queue splits the only range of a small cluster. The leases must stay together, and then stay put.
func TestLeasesFollowTheRangeOfAllTables(t *testing.T) {
	tier.Integration(t)
	synctest.Test(t, func(t *testing.T) {
		c := cluster.Start(t, cluster.Options{Nodes: 3, Seed: 1})
		s := connectTo(t, c, 0)
		s.rows("NOTIFY n")
		s.await("", "(SELECT count(*) FROM cairn.ranges) = 3")
		for _, m := range c.Machines() {
			c.Await("the lease of the tables moves", func(ctx context.Context) bool {
				return c.TransferLease(ctx, keys.Table(4e6), kvpb.StoreID(m.ID())) == nil
			})
			s.await("", fmt.Sprint("leaseholder = ", m.ID()))
			for range 30 {
				time.Sleep(time.Second)
				holders := s.rows("SELECT DISTINCT leaseholder FROM cairn.ranges")
				expect(t, "the leaseholders", holders, fmt.Sprint(m.ID()))
			}
		}
	})
}
