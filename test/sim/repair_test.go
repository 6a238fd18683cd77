package sim

import (
	"context"
	"crypto/sha512"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/cmd/sim/crashfs"
	"github.com/cairndb/cairn/cmd/sim/damage"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/sim/workload"
	"github.com/cairndb/cairn/txn"
)

// fillSSTables leaves many blocks of rows in an SSTable of each machine.
func (r *damageRun) fillSSTables(machines ...*cluster.Machine) {
	r.awaitReplicated(r.Machines()...)
	r.write(40, 20<<10)
	r.Await("the replicas have caught up", r.IsCaughtUp)
	for _, m := range machines {
		m.Stop()
		r.must(r.start(m))
	}
}

func (r *damageRun) flip(m *cluster.Machine) {
	r.must(damage.FlipInLargestTable(m.Disk().Files(), cluster.StoreDir))
}

// supervise restarts a node whenever it asks for that, as the cairn command does, until stop is called.
func supervise(m *cluster.Machine) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
			_, asked := errors.AsType[*node.RestartError](m.Failure())
			if asked {
				m.Start()
			}
		}
	})
	return func() { cancel(); running.Wait() }
}

func (r *damageRun) awaitScrub(m *cluster.Machine, what string, holds func(raftstore.ScrubStatus) bool) {
	r.t.Helper()
	r.Await(m.Name+" "+what, func(ctx context.Context) bool {
		status, err := m.Connection().ScrubStatus(ctx, m.ID())
		return err == nil && holds(status)
	})
}

// checkRepaired checks that a machine has patched its store rather than rebuilt it, and has all rows itself.
func (r *damageRun) checkRepaired(m *cluster.Machine) {
	r.t.Helper()
	r.must(r.start(m))
	r.awaitScrub(m, "has repaired its store", func(s raftstore.ScrubStatus) bool {
		return s.PatchedFiles == 1 && s.DamagedReplicas == 0
	})
	m.Kill() // The repair must be durable.
	r.must(r.start(m))
	for row := range 2 {
		r.Await(m.Name+" has the lease", func(ctx context.Context) bool {
			return r.TransferLease(ctx, damageRowKey(row), m.Node().Server().Store) == nil
		})
	}
	r.checkComplete()
}

// TestDamagedMajorityIsRepaired damages the same rows on two nodes. While the third is down, they must not serve them.
func TestDamagedMajorityIsRepaired(t *testing.T) {
	tier.Integration(t)
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		intact, damaged := r.Machines()[0], r.Machines()[1:]
		r.fillSSTables(damaged...)
		past := intact.Node().DB().Clock().Now()
		time.Sleep(5 * time.Second) // Followers may serve that timestamp from now on.
		intact.Kill()
		r.write(2, 100) // The intact replicas cannot win an election without these.
		for _, m := range damaged {
			m.Kill()
			r.flip(m)
		}
		for _, m := range damaged {
			m.Start()
		}
		readPast := func(m *cluster.Machine) error {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			all := kvpb.Request{Kind: kvpb.Scan, Key: keys.Table(firstDamageTable), EndKey: keys.TableMax}
			_, err := m.Node().Router().Send(ctx,
				&kvpb.BatchRequest{Header: kvpb.Header{Timestamp: past}, Requests: []kvpb.Request{all}})
			return err
		}
		for _, m := range damaged {
			r.must(r.start(m))
			if readPast(m) == nil {
				t.Errorf("%s has read from a damaged replica", m.Name)
			}
		}
		r.must(r.start(intact))
		r.write(10, 100)
		for _, m := range damaged {
			r.checkRepaired(m)
			r.must(readPast(m))
		}
	})
}

// TestDamagedReplicasRepairEachOther damages all replicas of a range, two of them in the same rows.
func TestDamagedReplicasRepairEachOther(t *testing.T) {
	tier.Integration(t)
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		r.fillSSTables(r.Machines()...)
		for i, m := range r.Machines() {
			m.Kill()
			r.must(damage.FlipInLargestTableAt(m.Disk().Files(), cluster.StoreDir, []int{68, 68, 90}[i]))
		}
		for _, m := range r.Machines() {
			m.Start()
		}
		for _, m := range r.Machines() {
			r.must(r.start(m))
		}
		r.write(2, 100)
		for _, m := range r.Machines() {
			r.checkRepaired(m)
		}
	})
}

// TestDamagedReplicaKeepsTheQuorum repairs a node while another one is down.
func TestDamagedReplicaKeepsTheQuorum(t *testing.T) {
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		m := r.Machines()[1]
		r.fillSSTables(m)
		_, err := m.Connection().Settings(t.Context(), "scrub_interval", "10s")
		r.must(err)
		r.Machines()[2].Kill()
		r.flip(m)
		r.Await("the background scrub finds the damage", func(context.Context) bool { return m.Failure() != nil })
		r.checkRepaired(m)
	})
}

// TestRepairOfColocatedRanges damages a group of colocated indexes, whose ranges share the gaps. Each damaged block
// is intact on only one node.
func TestRepairOfColocatedRanges(t *testing.T) {
	tier.Integration(t)
	const indexes, tenants = 150, 3
	keyOf := func(n int) []byte {
		return keys.EncodeVarintAscending(keys.ColocatedIndex(5, firstDamageTable, uint32(n/tenants)), int64(n%tenants))
	}
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		m, values := r.Machines()[1], make([][3000]byte, indexes*tenants)
		for tenant := range tenants {
			r.must(r.Split(t.Context(), keyOf(tenant)))
		}
		r.awaitReplicated(r.Machines()...)
		for n := range values {
			for i := range values[n] {
				values[n][i] = byte(r.random.Uint32())
			}
			r.transact(func(ctx context.Context, x *txn.Txn) error {
				return put(ctx, x, string(keyOf(n)), values[n][:])
			})
		}
		r.Await("the replicas have caught up", r.IsCaughtUp)
		for _, each := range r.Machines() {
			each.Stop()
		}
		for i, each := range r.Machines() {
			for block := range 6 {
				if block%3 != i {
					r.must(damage.FlipInLargestTableAt(each.Disk().Files(), cluster.StoreDir, 15+15*block))
				}
			}
			each.Start()
		}
		r.checkRepaired(m)
		engines := m.Node().Server().Engines
		stats, err := mvcc.Statistics(engines.State, kvpb.Bounds{Start: keys.ColocatedMin, End: keys.Max})
		if err != nil || stats.LiveCount != indexes*tenants {
			t.Errorf("the repaired store has %d of %d rows: %v", stats.LiveCount, indexes*tenants, err)
		}
		r.Await("the gap is closed", func(context.Context) bool { return len(engines.Gaps()) == 0 })
	})
}

// TestRepairOfManyVersions damages a row whose versions do not fit into one rewrite.
func TestRepairOfManyVersions(t *testing.T) {
	tier.Integration(t)
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		m := r.Machines()[1]
		r.awaitReplicated(r.Machines()...)
		for range 12 {
			r.rows = 0
			r.write(1, 256<<10)
		}
		r.Await("the replicas have caught up", r.IsCaughtUp)
		m.Stop()
		r.flip(m)
		r.checkRepaired(m)
		start, versions := damageRowKey(0), 0
		iter, err := m.Node().Server().Engines.State.NewIter(&pebble.IterOptions{
			LowerBound: engine.AppendKey(nil, start), UpperBound: engine.AppendKey(nil, keys.Next(start)),
		})
		r.must(err)
		for iter.First(); iter.Valid(); iter.Next() {
			versions++
		}
		r.must(iter.Close())
		if versions != 12 {
			t.Errorf("the repaired replica has %d of 12 versions", versions)
		}
	})
}

func TestDecommissioningRepairsTheRemainingReplicasFirst(t *testing.T) {
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		m, leaving := r.Machines()[1], r.Machines()[2]
		r.fillSSTables(m)
		r.must(r.start(r.Join()))
		r.flip(m)
		stop := supervise(m)
		defer stop()
		r.Await("the new node is known", func(ctx context.Context) bool {
			nodes, _ := m.Connection().Nodes(ctx)
			return len(nodes) == 4
		})
		_, err := m.Connection().Decommission(t.Context(), []kvpb.NodeID{leaving.ID()}, func(kvpb.NodeID, string) {})
		r.must(err)
		status, err := m.Connection().ScrubStatus(t.Context(), m.ID())
		if err != nil || status.PatchedFiles != 1 || status.DamagedReplicas != 0 {
			t.Fatalf("the decommissioning began with %+v, %v", status, err)
		}
		leaving.Kill()
		r.checkComplete()
	})
}

func TestScrubIsPacedAndResumes(t *testing.T) {
	simulateEncrypted(t, 1, func(r *damageRun, _ *node.StoreKeys) {
		m := r.Machines()[0]
		r.write(12, 256<<10)
		m.Stop()
		r.must(r.start(m))
		for name, value := range map[string]string{"scrub_rate": "1MiB/s", "scrub_interval": "10s"} {
			_, err := m.Connection().Settings(r.t.Context(), name, value)
			r.must(err)
		}
		var before, after raftstore.ScrubStatus
		r.awaitScrub(m, "is in the middle of a pass", func(s raftstore.ScrubStatus) bool {
			before = s
			// The log comes first. A restart may compact its SSTables into new ones, which would be read again.
			return s.Begun > s.Finished && s.Verified.Database == "state"
		})
		m.Kill()
		r.must(r.start(m))
		r.awaitScrub(m, "has finished the pass", func(s raftstore.ScrubStatus) bool {
			after = s
			return s.Finished == before.Begun
		})
		if after.ReadBytes == 0 || after.ReadBytes > before.TotalBytes-before.DoneBytes+512<<10 {
			r.t.Errorf("the scrub went from %+v to %+v", before, after)
		}
	})
}

func (r *damageRun) connect(m *cluster.Machine) *pgx.Conn {
	conn, err := workload.Connect(r.t.Context(), m)
	r.must(err)
	return conn
}

func TestSalvageNamesTheLostRows(t *testing.T) {
	simulateDamage(t, 1, func(t *testing.T, r *damageRun) {
		m := r.Machines()[0]
		conn := r.connect(m)
		for _, statement := range []string{
			"CREATE TABLE orders (id int PRIMARY KEY, note text)",
			"INSERT INTO orders SELECT i, repeat(md5(i::text), 20) FROM generate_series(1, 600) i",
		} {
			_, err := conn.Exec(t.Context(), statement)
			r.must(err)
		}
		r.must(conn.Close(t.Context()))
		m.Stop()
		r.flip(m)
		r.checkRefusal(r.start(m))

		salvage, err := node.PrepareSalvage(m.Disk().Files(), cluster.StoreDir, node.StoreKeys{})
		r.must(err)
		var from, to, outside int
		_, bounds, _ := strings.Cut(strings.Join(salvage.Losses, "\n"), "public.orders: ")
		_, err = fmt.Sscanf(bounds, "rows from (id)=(%d) to (id)=(%d)", &from, &to)
		if err != nil || len(salvage.Losses) != 1 || to-from > 100 || !salvage.LogIntact {
			t.Fatalf("the salvage is %+v", salvage)
		}
		_, err = salvage.Commit()
		r.must(err)
		r.must(r.start(m))
		conn = r.connect(m)
		defer conn.Close(t.Context())
		const count = "SELECT count(note) FILTER (WHERE id NOT BETWEEN $1 AND $2) FROM orders"
		r.must(conn.QueryRow(t.Context(), count, from, to).Scan(&outside))
		if outside != 600-(to-from+1) {
			t.Errorf("%d rows are left besides %q", outside, salvage.Losses)
		}
	})
}

// TestSalvageAfterABulkLoad damages an SSTable that the Raft log shares with the state engine.
func TestSalvageAfterABulkLoad(t *testing.T) {
	tier.Integration(t)
	simulateDamage(t, 1, func(t *testing.T, r *damageRun) {
		m := r.Machines()[0]
		conn := r.connect(m)
		sqltest.Rows(t, conn, "CREATE TABLE loaded (id int PRIMARY KEY, note text); CREATE TABLE later ()")
		const rows = 20000
		var data strings.Builder
		for i := range rows {
			fmt.Fprintf(&data, "%d\t%x\n", i, sha512.Sum512(fmt.Append(nil, i)))
		}
		r.must(workload.CopyFrom(t.Context(), conn.PgConn(), "COPY loaded FROM STDIN", data.String()))
		sqltest.Rows(t, conn, "INSERT INTO later SELECT FROM generate_series(1, 20)")
		m.Kill()
		_ = conn.Close(t.Context()) // Its node is dead.
		files := m.Disk().Files()
		names, err := files.List(cluster.StoreDir + "/log")
		r.must(err)
		names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, "range-") })
		if len(names) == 0 {
			t.Fatal("the log refers to no SSTable")
		}
		for _, name := range names {
			path := cluster.StoreDir + "/log/" + name
			content, err := engine.ReadFile(files, path)
			r.must(err)
			content[0]++
			r.must(engine.WriteFile(files, path, content))
		}
		r.flip(m)

		salvage, err := node.PrepareSalvage(files, cluster.StoreDir, node.StoreKeys{})
		r.must(err)
		_, err = salvage.Commit()
		r.must(err)
		r.must(r.start(m))
		conn = r.connect(m)
		defer conn.Close(t.Context())
		var loaded, later int
		const counts = "SELECT (SELECT count(note) FROM loaded), (SELECT count(*) FROM later)"
		r.must(conn.QueryRow(t.Context(), counts).Scan(&loaded, &later))
		other := slices.ContainsFunc(salvage.Losses, func(s string) bool { return !strings.Contains(s, ".loaded:") })
		if loaded < rows*9/10 || later != 20 || len(salvage.Losses) == 0 || other {
			t.Errorf("%d and %d rows are left after %+v", loaded, later, salvage)
		}
	})
}

// TestSalvageOfLostDescriptors damages the block that has the metadata of all replicas.
func TestSalvageOfLostDescriptors(t *testing.T) {
	simulateDamage(t, 1, func(t *testing.T, r *damageRun) {
		m := r.Machines()[0]
		r.fillSSTables(m)
		// This ends the first block before the system's keys, as the transaction records of a busy store do.
		state, filler := m.Node().Server().Engines.State, []byte{keys.LocalPrefix, 0xff}
		r.must(state.Set(engine.AppendKey(nil, filler), make([]byte, 64<<10), pebble.NoSync))
		r.must(state.Compact(t.Context(), engine.AppendKey(nil, []byte{0}), engine.AppendKey(nil, keys.Max), false))
		levels, err := state.SSTables()
		r.must(err)
		m.Kill()
		first := fmt.Sprintf("%s/state/%s.sst", cluster.StoreDir, levels[len(levels)-1][0].BackingSSTNum)
		content, err := engine.ReadFile(m.Disk().Files(), first)
		r.must(err)
		content[10]++
		r.must(engine.WriteFile(m.Disk().Files(), first, content))

		salvage, err := node.PrepareSalvage(m.Disk().Files(), cluster.StoreDir, node.StoreKeys{})
		r.must(err)
		if salvage.LogIntact || time.Since(salvage.CompleteUntil) > time.Minute {
			t.Errorf("the salvage is %+v", salvage)
		}
		_, err = salvage.Commit()
		r.must(err)
		r.must(r.start(m))
		r.Await("the range is split", func(ctx context.Context) bool { return r.Split(ctx, damageRowKey(1)) == nil })
		r.write(2, 100)
		r.checkComplete()
	})
}

// TestSalvageOfALostFlush deletes the SSTables of the last flush, which also hold the metadata of replicas.
func TestSalvageOfALostFlush(t *testing.T) {
	simulateDamage(t, 1, func(t *testing.T, r *damageRun) {
		m := r.Machines()[0]
		r.fillSSTables(m)
		older, state := r.rows, m.Node().Server().Engines.State
		var files *crashfs.FS
		r.Await("the disk is copied between a flush and its compaction", func(context.Context) bool {
			r.write(2, 100)
			r.must(state.Flush())
			files = copyOf(m.Disk().Files())
			levels, err := state.SSTables()
			for i := 0; err == nil && i < len(levels[0]); i++ {
				err = files.Remove(fmt.Sprintf("%s/state/%s.sst", cluster.StoreDir, levels[0][i].BackingSSTNum))
			}
			// The metadata can have an SSTable of its own, which may be compacted first. The salvage would take a loss
			// of rows alone for that of a dropped table, because these tables have no descriptors.
			hasMetadata := func(s pebble.SSTableInfo) bool { return s.Smallest.UserKey[0] == keys.LocalPrefix }
			return err == nil && slices.ContainsFunc(levels[0], hasMetadata)
		})
		m.Kill()
		m.Disk().Replace(files)
		salvage, err := node.PrepareSalvage(files, cluster.StoreDir, node.StoreKeys{})
		r.must(err)
		_, err = salvage.Commit()
		r.must(err)
		r.must(r.start(m))
		// The SSTable with the rows may have left the first level already, and then nothing is lost.
		if left := r.count(); left < older || (left < r.rows && len(salvage.Losses) == 0) {
			t.Errorf("%d rows are left after %+v", left, salvage)
		}
	})
}
