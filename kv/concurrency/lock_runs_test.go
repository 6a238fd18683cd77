package concurrency

import (
	"context"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

// packingTable is a Manager that packs all locks or none, with what it has reported.
type packingTable struct {
	*Manager
	bytes atomic.Int64
	reads map[string]bool
}

func newPackingTable(minRunKeys int) *packingTable {
	p := &packingTable{reads: map[string]bool{}}
	p.Manager = newManager(Config{Pusher: neverPushes{}, Bytes: &p.bytes,
		Committed: func(s kvpb.Span, l kvpb.LockStrength, by kvpb.TxnMeta) {
			for ; l > kvpb.LockNone; l-- { // A lock includes the weaker ones, which may have been packed separately.
				p.reads[fmt.Sprint(s.Key, l, by.ID)] = true
			}
		}})
	p.table.minRunKeys = minRunKeys
	return p
}

// admits reports whether a request would proceed at once.
func (p *packingTable) admits(txn *kvpb.Transaction, awaitsChanges bool, accesses ...LockAccess) bool {
	g := &Guard{manager: p.Manager, request: Request{Txn: txn, Locks: accesses, AwaitsChanges: awaitsChanges}}
	defer p.Finish(g)
	return p.latch(context.Background(), g) == nil && p.scan(g) == proceed
}

// TestPackedLocksBehaveLikeEntries applies the same random operations to a table with runs and to one without.
func TestPackedLocksBehaveLikeEntries(t *testing.T) {
	for _, seed := range tier.Seeds(t, 300) {
		random := rand.New(rand.NewPCG(seed, 0))
		packed, plain := newPackingTable(1), newPackingTable(allLocks)
		both := []*packingTable{packed, plain}
		var txns [3]kvpb.Transaction
		for i := range txns {
			txns[i].ID, txns[i].Isolation = kvpb.TxnID{byte(i + 1)}, kvpb.ReadCommitted
		}
		everything := kvpb.Span{Key: []byte{0}, EndKey: []byte{100}}
		for mark := int32(1); mark < 40; mark++ {
			txn, strength := &txns[random.IntN(len(txns))], kvpb.LockStrength(1+random.IntN(4))
			from := byte(random.IntN(60))
			span := kvpb.Span{Key: []byte{from}, EndKey: []byte{from + 1 + byte(random.IntN(30))}}
			resolve := &kvpb.ResolveArgs{Txn: txn.TxnMeta, Status: kvpb.Committed}
			switch changes := random.IntN(2) == 0; random.IntN(8) {
			case 0:
				resolve.Status, resolve.Released = kvpb.Pending, kvpb.SequenceRange{Start: 1 + mark/2, End: mark}
				fallthrough
			case 1:
				packed.LocksResolved(resolve, span)
				plain.LocksResolved(resolve, span)
			case 2:
				access := LockAccess{Span: span, Strength: strength}
				if packed.admits(txn, changes, access) != plain.admits(txn, changes, access) {
					t.Fatalf("seed %d: the tables disagree about %v", seed, access)
				}
			case 3:
				packed.LeftUnchanged(txn.ID, span.Key)
				plain.LeftUnchanged(txn.ID, span.Key)
			default:
				var keys [][]byte
				for key := from; key < span.EndKey[0]; key += byte(random.IntN(4)) {
					access := LockAccess{Span: kvpb.Span{Key: []byte{key}}, Strength: strength}
					if admitted := plain.admits(txn, false, access); admitted != packed.admits(txn, false, access) {
						t.Fatalf("seed %d: the tables disagree about %v", seed, access)
					} else if admitted {
						keys = append(keys, access.Span.Key)
					}
				}
				for _, p := range both {
					p.LocksAcquired(&txn.TxnMeta, len(keys), func(i int) []byte { return keys[i] }, strength, mark,
						changes && strength >= kvpb.LockNoKeyUpdate && mark%2 == 0 && len(p.reads) == 0)
				}
			}
		}
		for i := range txns {
			got, _ := packed.HeldBy(txns[i].ID, everything, 100)
			want, _ := plain.HeldBy(txns[i].ID, everything, 100)
			if !slices.EqualFunc(got, want, func(a, b kvpb.HeldLock) bool {
				b.Last = min(a.Last, b.Last) // An entry remembers its last acquisition even if that was undone.
				return reflect.DeepEqual(a, b)
			}) {
				t.Fatalf("seed %d: transaction %d holds\n%v, want\n%v", seed, i, got, want)
			}
			for _, p := range both {
				p.LocksResolved(&kvpb.ResolveArgs{Txn: txns[i].TxnMeta, Status: kvpb.Committed}, everything)
			}
		}
		if !packed.Empty() || packed.bytes.Load() != 0 || !reflect.DeepEqual(packed.reads, plain.reads) {
			t.Fatalf("seed %d: %d bytes are left, and %d of %d reads were noted", seed, packed.bytes.Load(),
				len(packed.reads), len(plain.reads))
		}
	}
}
