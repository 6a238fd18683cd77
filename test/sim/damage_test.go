package sim

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/cmd/sim/crashfs"
	"github.com/cairndb/cairn/cmd/sim/damage"
	"github.com/cairndb/cairn/cmd/sim/nemesis"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/txn"
)

// damageRun is a cluster whose stores get damaged, and the rows that it has acknowledged.
type damageRun struct {
	*cluster.Cluster
	t      *testing.T
	random *rand.Rand
	rows   int
}

// The rows alternate between two tables without descriptors, each in its own range.
const firstDamageTable = 90_000

func damageRowKey(row int) []byte {
	return fmt.Appendf(keys.Table(uint32(firstDamageTable+row%2)), "%06d", row)
}

func simulateDamage(t *testing.T, nodes int, test func(*testing.T, *damageRun)) {
	Seeds(t, 1, func(t *testing.T, seed uint64) {
		synctest.Test(t, func(t *testing.T) {
			c := cluster.Start(t, cluster.Options{Nodes: nodes, Seed: seed, MayStop: true})
			for table := range uint32(2) {
				c.Await("the range is split", func(ctx context.Context) bool {
					return c.Split(ctx, keys.Table(firstDamageTable+table)) == nil
				})
			}
			test(t, &damageRun{Cluster: c, t: t, random: rand.New(rand.NewPCG(seed, 5))})
		})
	})
}

func (r *damageRun) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// transact retries a transaction until it commits.
func (r *damageRun) transact(body func(context.Context, *txn.Txn) error) {
	r.t.Helper()
	r.Await("a transaction commits", func(ctx context.Context) bool {
		m, ok := r.Serving()
		return ok && m.Do(false, func(db *txn.DB) error { return db.Run(ctx, txn.Options{}, body) }) == nil
	})
}

// write commits rows with incompressible values, one at a time.
func (r *damageRun) write(rows, valueBytes int) {
	r.t.Helper()
	for range rows {
		value := make([]byte, valueBytes)
		for i := range value {
			value[i] = byte(r.random.Uint32())
		}
		key := string(damageRowKey(r.rows))
		r.transact(func(ctx context.Context, x *txn.Txn) error { return put(ctx, x, key, value) })
		r.rows++
	}
}

func (r *damageRun) count() (rows int) {
	r.t.Helper()
	all := kvpb.Request{Kind: kvpb.Scan, Key: keys.Table(firstDamageTable), EndKey: keys.Table(firstDamageTable + 2)}
	r.transact(func(ctx context.Context, x *txn.Txn) error {
		responses, err := x.Send(ctx, &txn.Batch{Requests: []kvpb.Request{all}})
		if err == nil {
			rows = len(responses[0].Rows)
		}
		return err
	})
	return rows
}

func (r *damageRun) checkComplete() {
	r.t.Helper()
	if rows := r.count(); rows != r.rows {
		r.t.Fatalf("%d of %d acknowledged rows are left", rows, r.rows)
	}
}

// start starts a node and restarts it whenever it requests that. It returns nil once the node serves, or the error with
// which it refuses to start.
func (r *damageRun) start(m *cluster.Machine) (refusal error) {
	r.t.Helper()
	m.Start()
	r.Await(m.Name+" serves or refuses to", func(context.Context) bool {
		refusal = m.Failure()
		if _, restart := errors.AsType[*node.RestartError](refusal); restart {
			m.Start()
			return false
		}
		return refusal != nil || m.Node() != nil
	})
	return refusal
}

// fillAndKill leaves acknowledged rows in the SSTables of both databases and in the WAL, and then cuts the power.
func (r *damageRun) fillAndKill(m *cluster.Machine) {
	r.write(6, 100)
	m.Stop()
	r.must(r.start(m))
	r.write(6, 100)
	time.Sleep(2 * time.Second) // watermarks survive a power failure after one second
	m.Kill()
}

func (r *damageRun) awaitReplicated(machines ...*cluster.Machine) {
	r.t.Helper()
	r.Await("all ranges are replicated", func(ctx context.Context) bool { return r.IsReplicatedOn(ctx, machines) })
}

// checkRebuilt checks that a machine's node has a new ID and all the data, and has kept the damaged files.
func (r *damageRun) checkRebuilt(m *cluster.Machine, oldID kvpb.NodeID) {
	r.t.Helper()
	r.must(r.start(m))
	r.awaitReplicated(r.Machines()...)
	r.checkComplete()
	if m.ID() == oldID {
		r.t.Errorf("%s still has the ID %d", m.Name, oldID)
	}
	names, err := m.Disk().Files().List(cluster.StoreDir)
	r.must(err)
	if !slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, "damaged-") }) {
		r.t.Errorf("the damaged files are not among %v", names)
	}
}

func (r *damageRun) checkRefusal(err error) {
	r.t.Helper()
	_, damaged := errors.AsType[*engine.DamageError](err)
	if hinted, ok := errors.AsType[*node.HintError](err); !damaged || !ok || !strings.Contains(hinted.Hint, "options") {
		r.t.Fatalf("the refusal does not explain the damage and the options: %v", err)
	}
}

// operatorClient returns an HTTP client on the simulated network.
func operatorClient(c *cluster.Cluster) *http.Client {
	dial := c.Network.Host("operator").Dial
	return &http.Client{Transport: &http.Transport{DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) { return dial(ctx, address) }}}
}

// page returns the status and the body of one of a node's HTTP pages, or 0 if the node does not answer.
func (r *damageRun) page(m *cluster.Machine, path string) (status int, body string) {
	response, err := operatorClient(r.Cluster).Get("http://" + m.Name + ":8080" + path)
	if err != nil {
		return 0, ""
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	r.must(err)
	return response.StatusCode, string(content)
}

func (r *damageRun) awaitHealth(m *cluster.Machine, wantStatus int, wantText string) {
	r.t.Helper()
	r.Await(fmt.Sprintf("the health of %s is %d with %q", m.Name, wantStatus, wantText), func(context.Context) bool {
		status, body := r.page(m, "/health?ready=1")
		return status == wantStatus && strings.Contains(body, wantText)
	})
}

func copyOf(fs *crashfs.FS) *crashfs.FS { return fs.CrashClone(vfs.CrashCloneCfg{}) }

func TestDamagedSingleNode(t *testing.T) {
	tier.Integration(t)
	simulateDamage(t, 1, func(t *testing.T, r *damageRun) {
		m := r.Machines()[0]
		r.fillAndKill(m)
		intact := m.Disk().Files()
		for _, c := range damage.All() {
			m.Disk().Replace(copyOf(intact))
			r.must(c.Apply(m.Disk().Files(), cluster.StoreDir, r.random))
			err := r.start(m)
			t.Logf("%s: %v", c, err)
			if err == nil {
				r.checkComplete()
				m.Kill()
				continue
			}
			r.checkRefusal(err)
			r.checkRefusal(r.start(m))
		}
	})
}

func TestDamagedNodeOfThree(t *testing.T) {
	tier.Integration(t)
	cases := damage.All()
	if !tier.IsLong() {
		cases = []damage.Case{{Action: damage.Delete, Pattern: "log"}, {Action: damage.Flip, Pattern: "state/*.sst"},
			{Action: damage.Truncate, Pattern: "state/MANIFEST-*"}, {Action: damage.Flip, Pattern: "identity.json"}}
	}
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		// The machines take turns, so that soon all data has passed through rebuilt stores.
		for i, c := range cases {
			m := r.Machines()[i%3]
			r.fillAndKill(m)
			r.must(c.Apply(m.Disk().Files(), cluster.StoreDir, r.random))
			r.must(r.start(m))
			t.Logf("%s: %s is node %d", c, m.Name, m.ID())
			r.awaitReplicated(r.Machines()...)
			r.checkComplete()
		}
	})
}

// TestDamagedStoresUnderLoad checks the clients' histories while one store after another is damaged and rebuilt.
func TestDamagedStoresUnderLoad(t *testing.T) {
	tier.Integration(t)
	s := Scenario{Name: "damaged stores", Nodes: 3, Workloads: keyValue, Clients: 6, For: 90 * time.Second,
		Think: 100 * time.Millisecond,
		Plan: nemesis.Plan{Pause: 2 * time.Second, Last: 4 * time.Second, Operate: 2 * time.Second,
			Faults: []nemesis.Fault{nemesis.DamagedStore, nemesis.DamagedStore, nemesis.Kill, nemesis.Partition,
				nemesis.Split, nemesis.Transfer, nemesis.Merge}}}
	if !tier.IsLong() {
		s.For = 20 * time.Second
	}
	Seeds(t, 1, func(t *testing.T, seed uint64) { Run(t, s, seed) })
}

// TestLaggingAndDamagedNodesDoNotOutvoteTheIntactOne also checks that the replicas of a node are replaced although no
// running node has ever heard from it.
func TestLaggingAndDamagedNodesDoNotOutvoteTheIntactOne(t *testing.T) {
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		intact, lagging, damaged := r.Machines()[0], r.Machines()[1], r.Machines()[2]
		r.write(5, 100)
		lagging.Kill()
		r.write(50, 100)
		time.Sleep(2 * time.Second)
		intact.Kill()
		damaged.Kill()
		oldID := damaged.ID()
		r.must(damage.Case{Action: damage.Truncate, Pattern: "log/*.log"}.Apply(
			damaged.Disk().Files(), cluster.StoreDir, r.random))
		lagging.Start()
		damaged.Start()
		time.Sleep(30 * time.Second) // enough for many elections
		r.awaitHealth(damaged, http.StatusServiceUnavailable, "damaged")
		r.awaitHealth(lagging, http.StatusServiceUnavailable, "waiting")
		r.must(r.start(intact))
		r.checkRebuilt(damaged, oldID)
	})
}

// readCorruptBlock corrupts an SSTable of a running node and has the node read it.
func (r *damageRun) readCorruptBlock(m *cluster.Machine) {
	r.write(40, 20<<10)
	time.Sleep(time.Second)
	m.Stop()
	r.must(r.start(m))
	r.must(damage.FlipInLargestTable(m.Disk().Files(), cluster.StoreDir))
	r.Await("the node reads the corrupt block", func(ctx context.Context) bool {
		if n := m.Node(); n != nil {
			for row := range 2 {
				_ = r.TransferLease(ctx, damageRowKey(row), n.Server().Store) // The loop retries it.
			}
			_, _ = n.Router().Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{
				{Kind: kvpb.Scan, Key: keys.Table(firstDamageTable), EndKey: keys.Table(firstDamageTable + 2)}}})
		}
		return m.Failure() != nil
	})
	if _, restart := errors.AsType[*node.RestartError](m.Failure()); !restart {
		r.t.Fatalf("the node does not restart after: %v", m.Failure())
	}
}

func TestCorruptBlockAtRunTime(t *testing.T) {
	tier.Integration(t)
	t.Run("single node", func(t *testing.T) {
		simulateDamage(t, 1, func(t *testing.T, r *damageRun) {
			r.readCorruptBlock(r.Machines()[0])
			r.checkRefusal(r.start(r.Machines()[0]))
		})
	})
	t.Run("three nodes", func(t *testing.T) {
		simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
			m := r.Machines()[1]
			r.readCorruptBlock(m)
			r.checkRepaired(m)
		})
	})
}

// TestOutdatedCopyOfAStoreIsRebuilt replaces a follower's store with an older copy, whose files are all consistent.
func TestOutdatedCopyOfAStoreIsRebuilt(t *testing.T) {
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		m := r.Machines()[2]
		oldID, outdated := m.ID(), copyOf(m.Disk().Files())
		r.Await("another node leads", func(ctx context.Context) bool {
			return r.TransferLease(ctx, damageRowKey(0), r.Machines()[0].Node().Server().Store) == nil
		})
		r.write(20, 100)
		time.Sleep(time.Second)
		m.Kill()
		m.Disk().Replace(outdated)
		m.Start()
		r.write(2, 100)
		r.Await("the node notices", func(context.Context) bool { return m.Failure() != nil })
		r.checkRebuilt(m, oldID)
	})
}

// TestFilesOfAnotherNodeAreRefused starts a node with a running node's identity, and then with a copy of its store.
func TestFilesOfAnotherNodeAreRefused(t *testing.T) {
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		original, m := r.Machines()[1], r.Machines()[2]
		r.write(4, 100)
		m.Kill()
		identity := cluster.StoreDir + "/identity.json"
		content, err := engine.ReadFile(original.Disk().Files(), identity)
		r.must(err)
		r.must(engine.WriteFile(m.Disk().Files(), identity, content))
		if err := r.start(m); !errors.Is(err, engine.ErrOtherOwner) {
			t.Errorf("starting with another node's identity returned %v", err)
		}
		m.Disk().Replace(copyOf(original.Disk().Files()))
		if err := r.start(m); err == nil || !strings.Contains(err.Error(), "is a copy") {
			t.Errorf("starting with a copy of another node's store returned %v", err)
		}
		r.checkComplete()
	})
}

func TestHealthReflectsLostNodes(t *testing.T) {
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		machines := r.Machines()
		r.awaitReplicated(machines...)
		ranges := machines[0].Node().Server().Statistics().Ranges
		awaitCounts := func(underreplicated, unavailable int) {
			t.Helper()
			r.Await(fmt.Sprintf("%d ranges are underreplicated and %d unavailable", underreplicated, unavailable),
				func(context.Context) bool {
					var got [2]int
					for _, m := range machines {
						if n := m.Node(); n != nil {
							s := n.Server().Statistics()
							got[0], got[1] = got[0]+s.Underreplicated, got[1]+s.Unavailable
						}
					}
					return got == [2]int{underreplicated, unavailable}
				})
		}
		awaitCounts(0, 0)
		machines[2].Kill()
		awaitCounts(ranges, 0)
		r.awaitHealth(machines[0], http.StatusOK, `"unreachableNodes":[3]`)
		machines[1].Kill()
		awaitCounts(ranges, ranges)
		r.awaitHealth(machines[0], http.StatusServiceUnavailable, "quorum")
		r.Heal()
		r.awaitHealth(machines[0], http.StatusOK, `{"ready":true}`)
		awaitCounts(0, 0)
	})
}
