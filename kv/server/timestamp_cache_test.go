package server

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

func at(wall int64) hlc.Timestamp { return hlc.Timestamp{WallTime: wall} }

// TestTimestampCacheNeverForgetsDownwards compares the cache with a list of all reads. Its answer may be later but
// never earlier, and must be exact until it evicts an entry.
func TestTimestampCacheNeverForgetsDownwards(t *testing.T) {
	random := rand.New(rand.NewPCG(tier.Seed(t), 2))
	key := func() []byte { return fmt.Appendf(nil, "k%03d", random.IntN(60)) }
	for range 50 {
		cache := timestampCache{points: new(pointReads)}
		type entry struct {
			span kvpb.Span
			read read
		}
		var all []entry
		forgets := random.IntN(2) == 0
		for i := range 300 {
			span := kvpb.Span{Key: key()}
			if random.IntN(2) == 0 {
				span.EndKey = key()
				if string(span.EndKey) <= string(span.Key) {
					continue
				}
			}
			by := kvpb.TxnID{byte(random.IntN(3))}
			r := read{at(int64(random.IntN(100) + 1)), reader(shortID(by))}
			cache.add(span, r.at, by)
			all = append(all, entry{span, r})
			if forgets && i%70 == 0 {
				cache.mu.Lock()
				cache.rotateLocked()
				cache.mu.Unlock()
			}
			k, id := key(), kvpb.TxnID{byte(random.IntN(3))}
			var latest read
			for _, e := range all {
				if touch(e.span, kvpb.Span{Key: k}) {
					latest = latest.later(e.read)
				}
			}
			got, want := cache.floor(k, id), latest.floor(id)
			if got.Less(want) || (got != want && cache.lowWater.at.IsEmpty()) {
				t.Fatalf("%s: floor %s, not %s", k, got, want)
			}
			if floor := cache.spanFloor(kvpb.Span{Key: k, EndKey: append(k, 0)}); floor.Less(latest.at) {
				t.Fatalf("%s: span floor %s, not %s", k, floor, latest.at)
			}
		}
	}
}

// tooManyPoints is enough reads to cause an eviction in every set of the table.
const tooManyPoints = 10 * pointWays * pointSets

func TestEvictedPointReadsAreRoundedUp(t *testing.T) {
	tier.Integration(t)
	points := new(pointReads)
	busy, quiet := timestampCache{points: points}, timestampCache{points: points}
	quiet.add(kvpb.Span{Key: []byte("quiet")}, at(1), kvpb.TxnID{})
	key := func(i int64) []byte { return fmt.Appendf(nil, "%d", i) }
	for i := int64(1); i <= tooManyPoints; i++ {
		busy.add(kvpb.Span{Key: key(i)}, at(i), kvpb.TxnID{})
	}
	exact := 0
	for i := int64(1); i <= tooManyPoints; i++ {
		if floor := busy.floor(key(i), kvpb.TxnID{}); floor.LessEq(at(i)) {
			t.Fatalf("the read at %d counts as %s", i, floor)
		} else if floor == at(i).Next() {
			exact++
		}
	}
	if room := pointWays * pointSets; exact < room*99/100 {
		t.Errorf("%d reads are known exactly, with room for %d", exact, room)
	}
	if floor := quiet.floor([]byte("quiet"), kvpb.TxnID{}); floor != at(1).Next() {
		t.Errorf("another range's reads move writes to %s", floor)
	}
}

func TestReadsOfSpansAreBounded(t *testing.T) {
	cache := timestampCache{points: new(pointReads)}
	const reads = 3 * maxSpanBounds
	for i := range int64(reads) {
		cache.add(kvpb.Span{Key: fmt.Appendf(nil, "%06d", i), EndKey: fmt.Appendf(nil, "%06dz", i)},
			at(i+1), kvpb.TxnID{})
	}
	if n := cache.spans[0].bounds.Len() + cache.spans[1].bounds.Len(); n > 2*maxSpanBounds {
		t.Errorf("%d bounds", n)
	}
	if floor := cache.floor([]byte("000000"), kvpb.TxnID{}); floor.LessEq(at(1)) {
		t.Errorf("a forgotten read counts as %s", floor)
	}
	cache.trim(at(1 << 40))
	if cache.spans != [2]*readGeneration{} || cache.floor([]byte("x"), kvpb.TxnID{}) != at(reads).Next() {
		t.Error("trimming loses reads")
	}
}

// TestALargeTransactionDoesNotPushItself checks that a transaction's evicted reads still count as its own, until
// another transaction's read at the same timestamp is evicted too.
func TestALargeTransactionDoesNotPushItself(t *testing.T) {
	cache := timestampCache{points: new(pointReads)}
	mine, other := kvpb.TxnID{1}, kvpb.TxnID{2}
	for i := range tooManyPoints {
		cache.add(kvpb.Span{Key: fmt.Appendf(nil, "%d", i)}, at(5), mine)
	}
	if set, _ := cache.points.place([]byte("0")); set.forgotten.read().at != at(5) {
		t.Fatal("nothing was forgotten")
	}
	if got := cache.floor([]byte("0"), mine); got != at(5) {
		t.Errorf("it must write at %s", got)
	}
	if got := cache.floor([]byte("0"), other); got != at(5).Next() {
		t.Errorf("another may write at %s", got)
	}
	// Add another transaction's read at the same timestamp.
	cache.add(kvpb.Span{Key: []byte("x")}, at(5), other)
	if got := cache.floor([]byte("x"), mine); got != at(5).Next() {
		t.Errorf("it may write at %s over another's read", got)
	}
	cache.raise(at(5))
	if got := cache.floor([]byte("0"), mine); got != at(5).Next() {
		t.Errorf("it may write at %s after all were rounded up", got)
	}
}

func TestEndedTransactionsStayEnded(t *testing.T) {
	var e endedTransactions
	meta := func(i int) *kvpb.TxnMeta {
		m := &kvpb.TxnMeta{MinTimestamp: at(int64(i + 100))}
		m.ID = kvpb.TxnID{byte(i), byte(i >> 8), byte(i >> 16), 1}
		return m
	}
	if may, _ := e.mayRecord(meta(1), at(50)); !may {
		t.Error("a new transaction is refused")
	}
	if may, _ := e.mayRecord(meta(1), at(101)); may {
		t.Error("a transaction older than the lease gets a record")
	}
	e.push(meta(2), at(500))
	if may, least := e.mayRecord(meta(2), at(50)); !may || least != at(500) {
		t.Errorf("a pushed transaction: %t, %s", may, least)
	}
	total := 2*maxEnded + 10
	for i := range total {
		e.end(meta(i), []endKind{endedCommitted, endedAborted}[i%2])
	}
	for _, i := range []int{0, 1, maxEnded, total - 1} {
		if may, _ := e.mayRecord(meta(i), at(50)); may {
			t.Errorf("transaction %d comes back", i)
		}
	}
	how := func(t *kvpb.TxnMeta) endKind {
		how, _ := e.outcome(t.ID)
		return how
	}
	if how(meta(total-1)) != endedAborted || how(meta(total-2)) != endedCommitted {
		t.Error("how they ended is lost")
	}
	if may, least := e.mayRecord(meta(total), at(50)); !may || !least.IsEmpty() {
		t.Errorf("a later transaction is refused (%t) or pushed (%s)", may, least)
	}
	unknown := meta(total + 1)
	e.end(unknown, endedAmbiguous)
	if may, _ := e.mayRecord(unknown, at(50)); may || how(unknown) != endedAmbiguous {
		t.Error("a transaction of unknown end counts as one that has not ended, or whose end is known")
	}
}
