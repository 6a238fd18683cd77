package txn_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/onestore"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/txn"
)

// model is the data that a transaction should see. All values are counters.
type model map[string][]byte

const modelKeys = 24

func modelKey(i int) []byte { return []byte{4, byte('a' + i)} }

func counter(n int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(n)) }

func (m model) keysIn(q *kvpb.Request) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(m)), func(k string) bool {
		return k < string(q.Key) || k >= string(q.EndKey)
	})
}

// read returns the response to a read in the form of describe.
func (m model) read(q *kvpb.Request) string {
	if q.Kind == kvpb.Get {
		return describe(q, &kvpb.Response{Value: m[string(q.Key)]})
	}
	var a kvpb.Response
	for _, k := range m.keysIn(q) {
		a.Rows = append(a.Rows, kvpb.KeyValue{Key: []byte(k), Value: m[k]})
	}
	if q.Kind == kvpb.ReverseScan {
		slices.Reverse(a.Rows)
	}
	return describe(q, &a)
}

// write applies a write and returns the response in the form of describe. ok is false if its condition fails.
func (m model) write(q *kvpb.Request) (response string, ok bool) {
	key, a := string(q.Key), kvpb.Response{}
	switch q.Kind {
	case kvpb.ConditionalPut:
		if !bytes.Equal(m[key], q.Expected) {
			return "", false
		}
		m[key] = q.Value
	case kvpb.Put:
		m[key] = q.Value
	case kvpb.Delete:
		delete(m, key)
	case kvpb.Increment:
		a.Int = q.Delta()
		if m[key] != nil {
			a.Int += int64(binary.BigEndian.Uint64(m[key]))
		}
		m[key] = counter(a.Int)
	case kvpb.DeleteRange:
		for _, k := range m.keysIn(q) {
			delete(m, k)
			a.NumKeys++
		}
	}
	return describe(q, &a), true
}

// describe returns the part of a response that the request's kind defines.
func describe(q *kvpb.Request, a *kvpb.Response) (text string) {
	switch q.Kind {
	case kvpb.Get:
		return fmt.Sprintf("%x", a.Value)
	case kvpb.Increment:
		return fmt.Sprint(a.Int)
	case kvpb.DeleteRange:
		return fmt.Sprint(a.NumKeys)
	}
	for _, row := range a.Rows {
		text += fmt.Sprintf("%s=%x ", row.Key[1:], row.Value)
	}
	return text
}

// randomBatch returns a batch of either reads or writes, some of whose conditions fail.
func (m model) randomBatch(random *rand.Rand) (b *txn.Batch, reads bool) {
	b, reads = &txn.Batch{}, random.IntN(3) == 0
	kinds := []kvpb.Kind{kvpb.Put, kvpb.Put, kvpb.Delete, kvpb.ConditionalPut, kvpb.Increment, kvpb.DeleteRange}
	size := 1 + random.IntN(4)
	switch {
	case reads:
		kinds = []kvpb.Kind{kvpb.Get, kvpb.Scan, kvpb.ReverseScan}
	case random.IntN(8) == 0:
		kinds, size = kinds[:3], 20
	case random.IntN(3) > 0:
		kinds = kinds[:5]
	}
	for range size {
		at := random.IntN(modelKeys)
		q := kvpb.Request{Kind: kinds[random.IntN(len(kinds))], Key: modelKey(at)}
		switch q.Kind {
		case kvpb.Scan, kvpb.ReverseScan, kvpb.DeleteRange:
			q.EndKey = modelKey(at + 1 + random.IntN(10))
		case kvpb.Increment:
			q = kvpb.IncrementRequest(q.Key, random.Int64N(10))
		case kvpb.ConditionalPut:
			if random.IntN(3) > 0 {
				q.Expected = m[string(q.Key)]
			}
			q.Value = counter(random.Int64N(1000))
		case kvpb.Put:
			q.Value = counter(random.Int64N(1000))
		}
		if reads && random.IntN(4) == 0 {
			q.Lock = kvpb.LockUpdate
		}
		b.Requests = append(b.Requests, q)
	}
	return b, reads
}

// send sends a random batch and compares its responses with the model. It returns the next state of the model, and
// whether the batch succeeded.
func (m model) send(t *testing.T, x *txn.Txn, random *rand.Rand, commit bool) (_ model, ok bool) {
	b, reads := m.randomBatch(random)
	b.Commit = commit
	requests, next := slices.Clone(b.Requests), maps.Clone(m)
	x.Step()
	responses, err := x.Send(t.Context(), b)
	for i := range requests {
		q, want, holds := &requests[i], "", true
		if reads {
			want = m.read(q)
		} else {
			want, holds = next.write(q)
		}
		if !holds {
			if !errors.As(err, new(*kvpb.ConditionFailedError)) {
				t.Fatalf("the condition of request %d of %v does not hold, but the error is %v", i, requests, err)
			}
			return m, false
		}
		if err == nil && describe(q, &responses[i]) != want {
			t.Fatalf("request %d of %v: got %s, want %s", i, requests, describe(q, &responses[i]), want)
		}
	}
	if err != nil {
		t.Fatalf("%v: %v", requests, err)
	}
	return next, true
}

// TestRandomTransactionsMatchAModel runs one transaction at a time on three ranges, with savepoints, failed conditions
// and rollbacks. The smaller write buffers turn some or all writes into intents.
func TestRandomTransactionsMatchAModel(t *testing.T) {
	seed := tier.Seed(t)
	for _, bufferBytes := range []int{1, 600, 1 << 20} {
		t.Run(fmt.Sprint(bufferBytes), func(t *testing.T) {
			store := onestore.Open(t)
			db := txn.NewDB(txn.Config{Sender: store.Router, Clock: store.Clock, Node: 1, BufferBytes: bufferBytes})
			defer db.Close()
			split(t, db, modelKey(8))
			split(t, db, modelKey(16))
			random := rand.New(rand.NewPCG(seed, uint64(bufferBytes)))
			committed := model{}
			for range 200 {
				committed = randomTransaction(t, db, random, committed)
			}
			all := kvpb.Request{Kind: kvpb.Scan, Key: modelKey(0), EndKey: modelKey(modelKeys)}
			got := describe(&all, &mustSend(t, db.Begin(txn.Options{}), &txn.Batch{Requests: []kvpb.Request{all}})[0])
			if want := committed.read(&all); got != want {
				t.Errorf("the data is %s, want %s", got, want)
			}
		})
	}
}

// randomTransaction returns the data after the transaction.
func randomTransaction(t *testing.T, db *txn.DB, random *rand.Rand, committed model) model {
	levels := []kvpb.Isolation{kvpb.Serializable, kvpb.Snapshot, kvpb.ReadCommitted}
	x := db.Begin(txn.Options{Isolation: levels[random.IntN(len(levels))]})
	defer x.Rollback(t.Context())
	m := committed
	savepoint, saved := x.Savepoint(), m
	for range random.IntN(16) {
		switch random.IntN(9) {
		case 2:
			x.ReleaseViews()
			fallthrough
		case 0:
			savepoint, saved = x.Savepoint(), m
		case 1:
			must(t, x.RollbackTo(t.Context(), savepoint))
			m = saved
		default:
			m, _ = m.send(t, x, random, false)
		}
	}
	if random.IntN(6) == 0 {
		return committed
	}
	m, ended := m.send(t, x, random, true)
	if !ended { // The transaction can continue after a failed condition.
		must(t, x.Commit(t.Context()))
	}
	return m
}

func TestReleasedViewsAndSavepointsFail(t *testing.T) {
	store := onestore.Open(t)
	db := txn.NewDB(txn.Config{Sender: store.Router, Clock: store.Clock, Node: 1})
	defer db.Close()
	x := db.Begin(txn.Options{})
	defer x.Rollback(t.Context())
	view, savepoint := x.View(), x.Savepoint()
	mustSend(t, x, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Put, Key: modelKey(0), Value: []byte("a")}}})
	x.ReleaseViews()
	get := &txn.Batch{View: &view, Requests: []kvpb.Request{{Kind: kvpb.Get, Key: modelKey(0)}}}
	if _, err := x.Send(t.Context(), get); err == nil {
		t.Error("a released view was read")
	}
	if _, err := x.Share(t.Context(), view); err == nil {
		t.Error("a released view was shared")
	}
	if x.RollbackTo(t.Context(), savepoint) == nil {
		t.Error("the transaction returned to a released savepoint")
	}
}
