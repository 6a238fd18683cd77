package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/cmd/sim/crashfs"
	"github.com/cairndb/cairn/cmd/sim/nemesis"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/sim/workload"
)

// mistaken returns a scenario with mistakes of an operator, during which the clients keep writing.
func mistaken(name string, faults ...nemesis.Fault) Scenario {
	s := light(name, 3, keyValue, slices.DeleteFunc(slices.Clone(faults), func(f nemesis.Fault) bool {
		return f == nemesis.Move
	}))
	s.Think = time.Second
	return s
}

func TestEachMistake(t *testing.T) {
	tier.Integration(t)
	for _, f := range nemesis.Mistakes {
		s := mistaken(string(f), f)
		s.For = 20 * time.Second
		t.Run(s.Name, func(t *testing.T) { Seeds(t, 1, func(t *testing.T, seed uint64) { Run(t, s, seed) }) })
	}
}

// TestUnnoticedOldCopyCostsNoFurtherNode puts back a store while its only witness is down. The old copy and the lagging
// node cannot know, and go on. The witness must then keep its data, and must not disturb them.
func TestUnnoticedOldCopyCostsNoFurtherNode(t *testing.T) {
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		witness, lagging, m := r.Machines()[0], r.Machines()[1], r.Machines()[2]
		r.Await("all replicas have caught up", r.IsCaughtUp)
		lagging.Kill()
		old := m.Disk().Copy()
		r.write(20, 100)
		time.Sleep(4 * time.Second)
		witness.Kill()
		m.Kill()
		// They run as outsiders, because the cluster's checks would rightly object to their votes.
		a, b := m.Squatter(), lagging.Squatter()
		a.Disk().Replace(old)
		b.Disk().Replace(lagging.Disk().Files())
		defer a.Kill()
		defer b.Kill()
		b.Start()
		r.must(r.start(a))
		witness.Start()
		r.awaitHealth(witness, http.StatusServiceUnavailable, "different copies of a store")
		a.Stop()
		r.must(r.start(a))
		r.must(errors.Join(witness.Failure(), b.Failure()))
	})
}

// TestObjectionOutlastsARestart restarts a noticed old copy beside a lagging node, while the witness is down.
func TestObjectionOutlastsARestart(t *testing.T) {
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		witness, lagging, m := r.Machines()[0], r.Machines()[1], r.Machines()[2]
		r.Await("all replicas have caught up", r.IsCaughtUp)
		lagging.Kill()
		old := m.Disk().Copy()
		r.write(20, 100)
		time.Sleep(4 * time.Second)
		m.Kill()
		m.Disk().Replace(old)
		m.Start()
		r.awaitHealth(m, http.StatusServiceUnavailable, "objects to this store")
		time.Sleep(5 * time.Second)
		witness.Kill()
		m.Kill()
		m.Start()
		lagging.Start()
		time.Sleep(30 * time.Second)
		if m.Node() != nil || lagging.Node() != nil {
			t.Fatal("two nodes serve without the acknowledged writes")
		}
		witness.Start()
		r.must(r.start(m))
	})
}

// TestCrashAndSmallSetBack checks that a single node resumes after its last commit if its clock is slightly behind.
func TestCrashAndSmallSetBack(t *testing.T) {
	simulateDamage(t, 1, func(t *testing.T, r *damageRun) {
		m := r.Machines()[0]
		time.Sleep(700 * time.Millisecond) // The store records its time once a second.
		last := m.Node().DB().Clock().Now()
		m.Kill()
		m.Clock().Jump(-500 * time.Millisecond)
		r.must(r.start(m))
		if now := m.Node().DB().Clock().Now(); now.Less(last) {
			t.Errorf("the clock has gone back from %s to %s", last, now)
		}
	})
}

// TestNewNodeJoinsTheMajority has a stranger at the first of the --join addresses.
func TestNewNodeJoinsTheMajority(t *testing.T) {
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		dead, member := r.Machines()[0], r.Machines()[1]
		r.Await("all replicas have caught up", r.IsCaughtUp)
		dead.Kill()
		stranger := dead.Squatter()
		defer stranger.Kill()
		r.must(r.start(stranger))
		if r.Join().Node().ClusterID() != member.Node().ClusterID() {
			t.Error("the new node has joined the stranger")
		}
		r.Await("the stranger is reported", func(context.Context) bool {
			_, metrics := r.page(member, "/metrics")
			return strings.Contains(metrics, "\ncairn_nodes_ignored 1\n")
		})
	})
}

// TestInitNeedsAMajority also checks that a vote outlasts a restart while its candidate may have a cluster.
func TestInitNeedsAMajority(t *testing.T) {
	simulateDamage(t, 1, func(t *testing.T, r *damageRun) {
		a, b, c := r.Outsider("a"), r.Outsider("b"), r.Outsider("c")
		for _, m := range []*cluster.Machine{a, b, c} {
			m.SetJoin(a.RPCAddress(), b.RPCAddress(), c.RPCAddress())
			defer m.Kill()
		}
		initialize := func(m *cluster.Machine, want string) {
			t.Helper()
			m.Start()
			r.awaitHealth(m, http.StatusServiceUnavailable, "")
			if _, err := m.Connection().Init(t.Context(), catalog.Initial{}); !strings.Contains(fmt.Sprint(err), want) {
				t.Fatalf("init on %s returned %v, want %s", m.Name, err, want)
			}
		}
		initialize(b, "2 of the 3 nodes")
		b.Kill()
		b.ChangeAddress() // Its failed campaign must not bind it.
		for _, m := range []*cluster.Machine{a, c} {
			m.SetJoin(a.RPCAddress(), b.RPCAddress(), c.RPCAddress())
		}
		b.SetJoin(b.RPCAddress()) // It votes, but does not join.
		b.Start()
		initialize(a, "<nil>")
		a.Kill()
		b.Kill()
		b.Start()
		initialize(c, "an earlier command may have created one")
	})
}

// TestFirstStartCanBeInterrupted starts a node with the files that a power failure or a kill would have left at each
// sync during the creation of a cluster.
func TestFirstStartCanBeInterrupted(t *testing.T) {
	tier.Integration(t)
	synctest.Test(t, func(t *testing.T) {
		files, crashed := crashfs.New(), make(chan *crashfs.FS, 1000)
		watched := errorfs.Wrap(files, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData {
				crashed <- copyOf(files)
				crashed <- files.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(new(rand.PCG))})
			}
			return nil
		}))
		c := cluster.Start(t, cluster.Options{Nodes: 1, Configure: func(_ int, c *node.Config) { c.FS = watched }})
		r := &damageRun{Cluster: c, t: t}
		for i := range len(crashed) {
			m := c.Outsider("again")
			m.Disk().Replace(<-crashed)
			if err := r.start(m); err != nil {
				t.Errorf("crash %d: %v", i, err)
			}
			m.Stop()
		}
		c.Machines()[0].Stop()
	})
}

func TestSecondOfTwoDrainedNodesIsVital(t *testing.T) {
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		r.awaitReplicated(r.Machines()...)
		for i, m := range r.Machines()[:2] {
			r.Await("the drain says whether the node can be stopped", func(ctx context.Context) bool {
				status, err := m.Connection().Drain(ctx, 0, time.Second)
				return err == nil && status.Done && (status.Vital > 0) == (i == 1)
			})
		}
	})
}

func TestLostMajorityWaitsBesideTheSurvivor(t *testing.T) {
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		lost, survivor := r.Machines()[:2], r.Machines()[2]
		r.Await("all replicas have caught up", r.IsCaughtUp)
		for _, m := range lost {
			m.Kill()
		}
		r.recover(r.planRecovery(survivor, 2), survivor)
		for _, m := range lost {
			m.Start()
			r.awaitHealth(m, http.StatusServiceUnavailable, "decommissioned")
		}
		survivor.Kill()
		time.Sleep(15 * time.Second)
		r.must(r.start(survivor))
		r.Join()
		for _, m := range lost {
			r.awaitHealth(m, http.StatusServiceUnavailable, "decommissioned")
		}
	})
}

// TestOldCopiesOfAMajority follows both ways forward while one node has a newer store than the others.
func TestOldCopiesOfAMajority(t *testing.T) {
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		all, newest := r.Machines(), r.Machines()[2]
		r.write(4, 100)
		r.Await("all replicas have caught up", r.IsCaughtUp)
		// The copies run as outsiders, because the cluster's checks would rightly object to their votes.
		var copies []*cluster.Machine
		for _, m := range all {
			m.Kill()
			copied := m.Squatter()
			defer copied.Kill()
			copied.Disk().Replace(m.Disk().Copy())
			copies = append(copies, copied)
		}
		for _, m := range copies {
			m.Start()
		}
		startOld := func(old, newer []*cluster.Machine) {
			time.Sleep(5 * time.Second)
			for _, m := range newer[:len(old)] {
				m.Kill()
			}
			for _, m := range old {
				m.Start()
				r.awaitHealth(m, http.StatusServiceUnavailable, "newer copy")
			}
		}
		startOld(all[:2], copies)
		copies[2].Kill()
		r.must(r.start(newest))
		r.checkComplete()

		for i, m := range copies[:2] {
			m.SetJoin(newest.RPCAddress())
			m.Disk().Replace(all[i].Disk().Copy())
			time.Sleep(4 * time.Second)
		}
		startOld(copies[:2], all)
		r.recover(r.planRecovery(newest, 2), newest)
		for _, m := range copies[:2] {
			r.must(r.start(m))
		}
		r.checkComplete()
	})
}

func TestOnlyTheMachineAtItsAddressRebuildsANode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var advertised string
		c := cluster.Start(t, cluster.Options{Nodes: 3, MayStop: true, Configure: func(_ int, c *node.Config) {
			c.AdvertiseRPC = advertised
		}})
		r, m := &damageRun{Cluster: c, t: t}, c.Machines()[2]
		time.Sleep(4 * time.Second)
		old, original := m.Disk().Copy(), m.Squatter()
		defer original.Kill()
		time.Sleep(4 * time.Second)
		m.Kill()
		advertised = m.RPCAddress()
		m.ChangeAddress()
		m.Disk().Replace(old)
		m.Start()
		time.Sleep(15 * time.Second)
		r.must(m.Failure())

		m.Kill()
		original.Disk().Replace(m.Disk().Copy())
		original.SetJoin(advertised) // It must remember its peers.
		r.must(r.start(original))
		if original.ID() == m.ID() {
			t.Error("the old copy has not been rebuilt")
		}
	})
}

func TestFlashbackUndoesExpiryByAWrongClock(t *testing.T) {
	simulateDamage(t, 1, func(t *testing.T, r *damageRun) {
		m := r.Machines()[0]
		conn := r.connect(m)
		defer conn.Close(t.Context())
		run := func(statement string) int64 {
			tag, err := conn.Exec(t.Context(), statement)
			r.must(err)
			time.Sleep(5 * time.Second)
			return tag.RowsAffected()
		}
		run("CREATE TABLE tokens (id int PRIMARY KEY, issued timestamptz) WITH (ttl = '1 hour', ttl_column = issued)")
		run("INSERT INTO tokens VALUES (1, now())")
		before := time.Now().Add(-time.Second).Format(time.RFC3339Nano)
		m.Clock().Jump(48 * time.Hour)
		run("ALTER TABLE tokens RESET (ttl)")
		m.Clock().Settle()
		lost := run("TABLE tokens") == 0
		run(fmt.Sprintf("SELECT * FROM cairn.flashback('%s', '{tokens}')", before))
		if rows := run("TABLE tokens"); !lost || rows != 1 {
			t.Errorf("the row was deleted: %t; the flashback has restored %d rows", lost, rows)
		}
	})
}

func TestBulkLoadKeepsRowsThatAWrongClockHides(t *testing.T) {
	simulateDamage(t, 1, func(t *testing.T, r *damageRun) {
		m := r.Machines()[0]
		conn := r.connect(m)
		defer conn.Close(t.Context())
		_, err := conn.Exec(t.Context(), `CREATE TABLE tokens (body text, issued timestamptz)
			WITH (ttl = '1 hour', ttl_column = issued); INSERT INTO tokens VALUES ('live', now())`)
		r.must(err)
		m.Clock().Jump(48 * time.Hour)
		input := strings.Repeat(strings.Repeat("x", 999)+"\n", 500)
		r.must(workload.CopyFrom(t.Context(), conn.PgConn(), "COPY tokens (body) FROM STDIN", input))
		m.Clock().Settle()
		r.must(r.Wait("the row is visible again", func(ctx context.Context) bool {
			tag, err := conn.Exec(ctx, "SELECT FROM tokens WHERE body = 'live'")
			return err == nil && tag.RowsAffected() == 1
		}))
	})
}

// TestStatementsKeepRowsThatAWrongClockHides runs each statement that discards expired rows while the clock is ahead.
func TestStatementsKeepRowsThatAWrongClockHides(t *testing.T) {
	simulateDamage(t, 1, func(t *testing.T, r *damageRun) {
		m := r.Machines()[0]
		conn := r.connect(m)
		defer conn.Close(t.Context())
		expect := func(want, statements string) {
			t.Helper()
			_, err := conn.Exec(t.Context(), statements)
			got := ""
			if e, ok := errors.AsType[*pgconn.PgError](err); ok {
				got, err = e.Code, nil
			}
			if got != want || err != nil {
				t.Fatalf("%s: got %q and %v, want %q", statements, got, err, want)
			}
		}
		expect("", `CREATE TABLE users (id int PRIMARY KEY); INSERT INTO users VALUES (1), (2);
			CREATE TABLE tokens (owner int REFERENCES users ON UPDATE CASCADE ON DELETE SET NULL, issued timestamptz)
				WITH (ttl = '1 hour', ttl_column = issued);
			INSERT INTO tokens VALUES (1, now()), (2, NULL)`)
		trueTime := time.Now().Format("'" + time.RFC3339Nano + "'")
		m.Clock().Jump(48 * time.Hour)
		expect("", "INSERT INTO tokens VALUES (2, "+trueTime+")")
		expect("", "UPDATE tokens SET issued = "+trueTime+" WHERE issued IS NULL")
		expect("55000", "UPDATE users SET id = 3 WHERE id = 1")
		expect("55000", "DELETE FROM users WHERE id = 1")
		expect("", "BEGIN; SELECT now()")
		m.Clock().Settle()
		other := r.connect(m)
		defer other.Close(t.Context())
		r.must(r.Wait("all rows are visible again", func(ctx context.Context) bool {
			tag, err := other.Exec(ctx, "SELECT FROM tokens WHERE owner IS NOT NULL")
			return err == nil && tag.RowsAffected() == 3
		}))
		expect("40001", "CREATE INDEX ON tokens (issued)")
	})
}
