package sim

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/cmd/sim/network"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/txn"
)

// barrierRace is a cluster in which a reader on the first node races the news of a commit on the last, whose clock is
// ahead. The key near has its lease on the first node, and far on the last.
type barrierRace struct {
	t              *testing.T
	cluster        *cluster.Cluster
	reader, writer *txn.DB
	near, far      []byte
}

func startBarrierRace(t *testing.T) *barrierRace {
	c := cluster.Start(t, cluster.Options{Nodes: 3, Seed: 1})
	machines := c.Machines()
	r := &barrierRace{t, c, machines[0].Node().DB(), machines[2].Node().DB(), keys.Table(4e6), keys.Table(5e6)}
	r.must(c.Split(t.Context(), r.near))
	r.must(c.Split(t.Context(), r.far))
	time.Sleep(10 * time.Second) // Gossip reports that all ranges are replicated.
	r.moveLease(r.near, 0)
	r.moveLease(r.far, 2)
	return r
}

func (r *barrierRace) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *barrierRace) moveLease(key []byte, machine int) {
	m := r.cluster.Machines()[machine]
	r.cluster.Await("the lease moves", func(ctx context.Context) bool {
		err := r.cluster.TransferLease(ctx, key, kvpb.StoreID(m.ID()))
		holder, _ := r.cluster.Leaseholder(ctx, key)
		return err == nil && holder == m
	})
}

// commitAhead writes intents on some keys, and commits them at a time that the reader's node has not heard of yet.
// The transaction's record is on the range of the first key.
func (r *barrierRace) commitAhead(written ...[]byte) {
	ctx, x := r.t.Context(), r.writer.Begin(txn.Options{})
	for _, key := range written {
		_, err := x.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Put, Key: key, Value: []byte("new")}}})
		r.must(err)
		r.must(x.Flush(ctx))
	}
	machines := r.cluster.Machines()
	for _, m := range machines[1:] {
		r.cluster.Network.SetQuality(m.Name, machines[0].Name, network.Quality{Latency: cluster.MaxOffset / 3})
	}
	r.must(r.writer.Clock().Update(r.writer.Clock().Now().Add(cluster.MaxOffset * 9 / 10)))
	x.CommitAfterPresent()
	r.must(x.Commit(ctx))
}

// beginAt begins a statement that expects to read only one key, and reports whether it has skipped the barrier.
func (r *barrierRace) beginAt(key []byte) (x *txn.Txn, skipped bool) {
	x = r.reader.Begin(txn.Options{Isolation: kvpb.ReadCommitted})
	x.BeginStatement()
	skipped = x.RemoveUncertaintyIn(r.t.Context(), []kvpb.Span{{Key: key, EndKey: keys.PrefixEnd(key)}})
	if !skipped {
		r.must(x.RemoveUncertainty(r.t.Context()))
	}
	return x, skipped
}

func (r *barrierRace) sees(x *txn.Txn, key []byte) bool {
	responses, err := x.Send(r.t.Context(), &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key}}})
	r.must(err)
	return responses[0].Value != nil
}

func seesRemoteCommit(r *barrierRace) bool {
	r.commitAhead(r.far)
	x, _ := r.beginAt(r.far)
	return r.sees(x, r.far)
}

func seesPushedIntent(r *barrierRace) bool {
	r.commitAhead(r.far, r.near)
	x, _ := r.beginAt(r.near)
	return r.sees(x, r.near)
}

func seesCommitOutsideOfItsSpans(r *barrierRace) bool {
	r.commitAhead(r.far)
	x, skipped := r.beginAt(r.near)
	return skipped && r.sees(x, r.far)
}

// keepsSnapshotWhenLeaseMoves writes a key within the uncertainty interval of a statement that has read it. The next
// leaseholder would consider that version uncertain.
func keepsSnapshotWhenLeaseMoves(r *barrierRace) bool {
	x, skipped := r.beginAt(r.near)
	before := r.sees(x, r.near)
	_, err := r.reader.Begin(txn.Options{}).Send(r.t.Context(),
		&txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Put, Key: r.near, Value: []byte("new")}}, Commit: true})
	r.must(err)
	r.moveLease(r.near, 1)
	return skipped && !before && !r.sees(x, r.near)
}

func TestShortcutsOfTheClockBarrier(t *testing.T) {
	tier.Integration(t)
	for name, holds := range map[string]func(*barrierRace) bool{
		"a snapshot has a commit of another leaseholder":      seesRemoteCommit,
		"a snapshot has a commit that was pushed elsewhere":   seesPushedIntent,
		"a snapshot has a commit outside of its local spans":  seesCommitOutsideOfItsSpans,
		"a snapshot stays certain when its local lease moves": keepsSnapshotWhenLeaseMoves,
	} {
		synctest.Test(t, func(t *testing.T) {
			if !holds(startBarrierRace(t)) {
				t.Errorf("it is not true that %s", name)
			}
		})
	}
}
