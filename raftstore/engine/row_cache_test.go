package engine

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/test/harness/tier"
)

const rowWriters, rowsPerWriter = 2, 40

func rowKey(writer, n int) []byte { return []byte{keys.TablePrefix, byte(writer), byte(n)} }

// writeRandomRows changes the keys of one writer in any of the ways that the state engine offers.
func writeRandomRows(t *testing.T, e *Engines, writer int, random *rand.Rand) error {
	key := func() []byte { return rowKey(writer, random.IntN(rowsPerWriter)) }
	version := func(key []byte) []byte {
		return AppendVersion(nil, key, hlc.Timestamp{WallTime: 1 + random.Int64N(3), Logical: random.Int32N(2)})
	}
	value := func() []byte { return bytes.Repeat([]byte{byte(random.Int())}, random.IntN(300)) }
	span := pebble.KeyRange{Start: AppendKey(nil, key()), End: AppendKey(nil, rowKey(writer, rowsPerWriter))}
	b := e.State.NewBatch()
	defer b.Close()
	switch choice := random.IntN(200); choice {
	case 0, 1:
		path := fmt.Sprint("store/ingested-", writer)
		w, err := e.NewSSTable(path)
		if err != nil {
			return err
		}
		if err := errors.Join(w.Set(version(rowKey(writer, rowsPerWriter-1)), value()), w.Close()); err != nil {
			return err
		}
		if choice == 0 {
			return e.State.Ingest(t.Context(), []string{path})
		}
		_, err = e.State.IngestAndExcise(t.Context(), []string{path}, nil, nil, span)
		return err
	case 2:
		return e.State.Excise(t.Context(), span)
	case 3:
		return e.State.DeleteRange(span.Start, span.End, pebble.NoSync)
	case 4:
		return e.State.Set(version(key()), value(), pebble.NoSync)
	case 5:
		return e.State.Delete(version(key()), pebble.NoSync)
	}
	for range 1 + random.IntN(8) {
		switch k, choice := key(), random.IntN(300); {
		case choice == 0:
			_ = b.DeleteRange(span.Start, span.End, nil)
		case choice < 20:
			_ = b.DeleteRange(version(k), AppendKey(nil, keys.Next(k)), nil)
		case choice < 120:
			_ = b.Delete(version(k), nil)
		default:
			_ = b.Set(version(k), value(), nil)
		}
	}
	return e.State.Commit(b)
}

// compareRandomRows compares the cache with one view of the engine, and adds the rows that it lacks.
func compareRandomRows(e *Engines, random *rand.Rand) error {
	rows := RowsOf(e.State)
	iter, err := e.State.NewIter(nil)
	if err != nil {
		return err
	}
	defer iter.Close()
	for range 20 {
		key, stored := rowKey(random.IntN(rowWriters), random.IntN(rowsPerWriter)), Row{}
		if iter.SeekPrefixGE(AppendKey(nil, key)) {
			_, stored.Timestamp, _ = DecodeKey(iter.Key())
			stored.Value = iter.Value()
		}
		if random.IntN(8) == 0 {
			runtime.Gosched()
		}
		cached, found := rows.Get(key, nil)
		if !found {
			rows.Add(key, stored)
		} else if cached.Timestamp != stored.Timestamp || !bytes.Equal(cached.Value, stored.Value) {
			return fmt.Errorf("key %x: the cache has %v, and the engine %v", key, cached, stored)
		}
	}
	return iter.Error()
}

func TestCachedRowsAgreeWithEveryView(t *testing.T) {
	e := open(t, vfs.NewMem(), "store")
	defer e.Close()
	seed := tier.Seed(t)
	var writers, readers sync.WaitGroup
	var done atomic.Bool
	for i := range rowWriters {
		writers.Go(func() {
			random := rand.New(rand.NewPCG(seed, uint64(i)))
			for n := 0; n < 1000 && !t.Failed(); n++ {
				if err := errors.Join(writeRandomRows(t, e, i, random), compareRandomRows(e, random)); err != nil {
					t.Errorf("seed %d: %v", seed, err)
				}
			}
		})
	}
	readers.Go(func() {
		for random := rand.New(rand.NewPCG(seed, rowWriters)); !done.Load() && !t.Failed(); {
			if err := compareRandomRows(e, random); err != nil {
				t.Errorf("seed %d: %v", seed, err)
			}
		}
	})
	writers.Wait()
	done.Store(true)
	readers.Wait()
	if m := e.State.RowCacheMetrics(); m.Hits < 1000 {
		t.Errorf("the cache was hardly used: %+v", m)
	}
}

func TestRowIsNotServedWhileItIsWritten(t *testing.T) {
	s := &State{rows: newRowCache(1<<20, func(int) func() { return func() {} })}
	key, at, before := rowKey(0, 0), hlc.Timestamp{WallTime: 1}, RowsOf(s)
	before.Add(key, Row{})
	var b pebble.Batch
	_ = b.Set(AppendVersion(nil, key, at), []byte("new"), nil)
	during := func() error {
		if _, found := RowsOf(s).Get(key, nil); found {
			t.Error("a row was served during its write")
		}
		return nil
	}
	_ = s.rows.write(&b, during)
	if _, found := before.Get(key, nil); found {
		t.Error("an earlier view sees the write")
	}
	before.Add(key, Row{})
	if row, _ := RowsOf(s).Get(key, nil); string(row.Value) != "new" {
		t.Errorf("after the write, the cache has %v", row)
	}
	_ = s.rows.writeAny(during)
}

func TestRowTableEvictsWithinItsLimit(t *testing.T) {
	const limit = 16 << 10
	reserved := 0
	table := newRowTable(limit, func(bytes int) func() {
		reserved += bytes
		return func() { reserved -= bytes }
	})
	random, want, hits := rand.New(rand.NewPCG(tier.Seed(t), 1)), map[int][]byte{}, 0
	for i := range 50_000 {
		n := random.IntN(200)
		key, hash := fmt.Append(nil, n), uint32(n%150) // Some hashes collide.
		if row, found := table.get(hash, key); found {
			hits++
			if !bytes.Equal(row.Value, want[n]) {
				t.Fatalf("key %d has %x, want %x", n, row.Value, want[n])
			}
		}
		want[n] = bytes.Repeat([]byte{byte(i)}, random.IntN(1<<random.IntN(11)))
		table.put(hash, key, Row{Value: want[n]})
	}
	if reserved != limit || hits == 0 {
		t.Errorf("%d bytes are reserved, and there were %d hits", reserved, hits)
	}
	table.clear()
	if reserved != 0 {
		t.Errorf("an empty table has reserved %d bytes", reserved)
	}
}
