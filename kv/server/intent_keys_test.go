package server

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

// TestIntentKeysNeverForgetOne compares the set with a model. Whenever the set claims to know a batch's intents, it
// must list all of them.
func TestIntentKeysNeverForgetOne(t *testing.T) {
	random := rand.New(rand.NewPCG(tier.Seed(t), 2))
	var k intentKeys
	k.lease, k.complete, k.keys = 1, true, newKeySet()
	present := map[string]bool{}
	key := func() []byte { return fmt.Appendf(nil, "k%03d", random.IntN(200)) }
	count := func() int64 { return int64(len(present)) }
	known := 0
	for range 10_000 {
		switch random.IntN(600) {
		case 0: // Exceed the limit.
			if random.IntN(6) > 0 {
				break
			}
			var written [][]byte
			for i := range maxIntentKeys + 1 {
				written = append(written, fmt.Appendf(nil, "k%03d/%d", random.IntN(200), i))
				present[string(written[i])] = true
			}
			k.applied(1, kvpb.TxnID{byte(random.IntN(3))}, written, nil)
		case 1, 4, 5: // Resolve all intents.
			var gone [][]byte
			for p := range present {
				gone = append(gone, []byte(p))
			}
			clear(present)
			k.applied(1, kvpb.TxnID{}, nil, gone)
		case 2: // Commands of another lease are ignored.
			k.applied(2, kvpb.TxnID{}, [][]byte{key()}, [][]byte{key()})
		case 3:
			start := key()
			for p := range present {
				if p >= string(start) {
					delete(present, p)
				}
			}
			k.split(start)
		}
		written, gone := key(), key()
		delete(present, string(gone))
		present[string(written)] = true
		k.applied(1, kvpb.TxnID{}, [][]byte{written}, [][]byte{gone})

		x := &execution{batch: &kvpb.BatchRequest{}}
		x.lease.Sequence = 1
		a, b := key(), key()
		x.batch.Requests = []kvpb.Request{{Kind: kvpb.Get, Key: a}, {Kind: kvpb.Get, Key: b}}
		want := map[string]bool{}
		if present[string(a)] {
			want[string(a)] = true
		}
		if present[string(b)] {
			want[string(b)] = true
		}
		if string(a) < string(b) && random.IntN(2) == 0 {
			x.batch.Requests = []kvpb.Request{{Kind: kvpb.Scan, Key: a, EndKey: b}}
			clear(want)
			for p := range present {
				if string(a) <= p && p < string(b) {
					want[p] = true
				}
			}
		}
		got, all := k.narrow(nil, x, count, x.ignoresIntentsOf)
		if !all {
			continue
		}
		known++
		if len(got) != len(want) {
			t.Fatalf("%q are known, %v are there", got, want)
		}
		for i := range got {
			if !want[string(got[i])] || (i > 0 && string(got[i-1]) >= string(got[i])) {
				t.Fatalf("%q are known, %v are there", got, want)
			}
		}
	}
	if known < 1000 {
		t.Errorf("the set was complete %d times only", known)
	}
	k.forget()
	clear(present)
	x := &execution{batch: &kvpb.BatchRequest{}}
	x.lease.Sequence = 1
	if _, all := k.narrow(nil, x, count, x.ignoresIntentsOf); all {
		t.Error("it knows something after it was told to forget")
	}
}

// TestIntentsOfAnIgnoredOwner checks that a large transaction hides neither its intents from others, nor theirs from a
// scan that ignores it.
func TestIntentsOfAnIgnoredOwner(t *testing.T) {
	k := intentKeys{lease: 1, complete: true, keys: newKeySet()}
	large, small := kvpb.TxnID{1}, kvpb.TxnID{2}
	key := func(i int) []byte { return fmt.Appendf(nil, "k%06d", i) }
	for batch := range 10 {
		var written [][]byte
		for i := range 10_000 {
			written = append(written, key(batch*10_000+i))
		}
		k.applied(1, large, written, nil)
	}
	k.applied(1, small, [][]byte{key(5), key(50_000), key(200_000)}, nil)
	for _, c := range []struct {
		from, to int
		ignored  kvpb.TxnID
		want     string
	}{
		{0, 300_000, large, "[k000005 k050000 k200000]"},
		{0, 300_000, small, "unknown"},
		{99_999, 100_000, small, "unknown"},
		{4, 7, small, "[k000004 k000006]"},
		{100_000, 300_000, kvpb.TxnID{3}, "[k200000]"},
	} {
		x := &execution{batch: &kvpb.BatchRequest{
			Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: key(c.from), EndKey: key(c.to)}},
		}}
		x.lease.Sequence = 1
		got := "unknown"
		if locked, known := k.narrow(nil, x, func() int64 { return 1 },
			func(owner kvpb.TxnID) bool { return owner == c.ignored }); known {
			got = fmt.Sprintf("%s", locked)
		}
		if got != c.want {
			t.Errorf("%v: %s", c, got)
		}
	}
}
