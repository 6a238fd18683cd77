package engine_test

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/cockroachkvs"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/sstable/block"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/cairndb/cairn/cmd/sim/crashfs"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

const versionedKeys = 300

// versionedStore returns a closed store with one SSTable that has every kind of block.
func versionedStore(t *testing.T) (fs *crashfs.FS, path string, pairs map[string]string) {
	fs = crashfs.New()
	e, err := openStore(fs, false)
	must(t, err)
	random, value := rand.NewChaCha8([32]byte{}), make([]byte, 600)
	for i := range 2 * versionedKeys {
		_, _ = random.Read(value)
		version := engine.AppendVersion(nil, key(i/2), hlc.Timestamp{WallTime: int64(1 + i%2)})
		must(t, e.State.Set(version, value, pebble.NoSync))
	}
	// The snapshot keeps compactions from dropping the tombstone.
	snapshot := e.State.NewSnapshot()
	must(t, e.State.DeleteRange(key(5), key(7), pebble.NoSync))
	must(t, e.State.Flush())
	levels, err := e.State.SSTables()
	must(t, err)
	pairs, fs = pairsOutside(t, e, nil), killed(fs)
	must(t, snapshot.Close())
	must(t, e.Close())
	return fs, "s/state/" + slices.Concat(levels...)[0].BackingSSTNum.String() + ".sst", pairs
}

func inGap(gaps engine.Gaps, engineKey string) bool {
	k, _, _ := engine.DecodeKey([]byte(engineKey))
	return len(gaps.Within(kvpb.Span{Key: k, EndKey: keys.Next(k)})) > 0
}

func pairsOutside(t *testing.T, e *engine.Engines, gaps engine.Gaps) map[string]string {
	pairs := map[string]string{}
	iter, err := e.State.NewIter(nil)
	must(t, err)
	for iter.First(); iter.Valid(); iter.Next() {
		if !inGap(gaps, string(iter.Key())) {
			pairs[string(iter.Key())] = string(iter.Value())
		}
	}
	must(t, iter.Close())
	return pairs
}

func openPatching(fs vfs.FS, refusal error) (*engine.Engines, error) {
	return engine.Open(engine.Options{FS: fs, Dir: "s", CacheBytes: 8 << 20, Logger: slog.New(slog.DiscardHandler),
		MustExist: true, MustHaveWatermarks: true,
		AllowGaps: func(engine.Reader, engine.Gaps) error { return refusal }})
}

// TestPatchLosesOnlyItsGaps damages each kind of block.
func TestPatchLosesOnlyItsGaps(t *testing.T) {
	intact, path, pairs := versionedStore(t)
	content, err := engine.ReadFile(intact, path)
	must(t, err)
	reader, err := sstable.NewMemReader(content, sstable.ReaderOptions{
		Comparer: &cockroachkvs.Comparer, KeySchemas: sstable.MakeKeySchemas(&cockroachkvs.KeySchema)})
	must(t, err)
	defer reader.Close()
	l, err := reader.Layout()
	must(t, err)
	flipped := func(blocks ...block.Handle) []byte {
		c := bytes.Clone(content)
		for _, b := range blocks {
			c[b.Offset] ^= 1
		}
		return c
	}
	const perBlock, all = 120, 2 * versionedKeys
	for name, c := range map[string]struct {
		content []byte
		maxLost int
	}{
		"first block":     {flipped(l.Data[0].Handle), perBlock},
		"last block":      {flipped(l.Data[len(l.Data)-1].Handle), perBlock},
		"adjacent blocks": {flipped(l.Data[1].Handle, l.Data[2].Handle), 2 * perBlock},
		"distant blocks":  {flipped(l.Data[1].Handle, l.Data[4].Handle), 2 * perBlock},
		"old values":      {flipped(l.ValueBlock[1]), perBlock},
		"filter":          {flipped(l.Filter[0].Handle), 0},
		"index":           {flipped(l.Index[0]), all},
		"tombstones":      {flipped(l.RangeDel), all},
		"truncated":       {bytes.Clone(content[:1000]), all},
		"missing":         {nil, all},
	} {
		t.Run(name, func(t *testing.T) {
			fs := killed(intact)
			must(t, fs.Remove(path))
			if c.content != nil {
				must(t, engine.WriteFile(fs, path, c.content))
			}
			e, err := openPatching(fs, errors.New("refused"))
			if err == nil { // A compaction, which reads no filters, has replaced the file.
				must(t, e.Close())
			}
			if !isDamage(err) && c.maxLost > 0 {
				t.Fatalf("opening without allowing gaps returned %v", err)
			}
			e, err = openPatching(fs, nil)
			must(t, err)
			fs = fs.CrashClone(vfs.CrashCloneCfg{})
			must(t, e.Close())

			e, err = openStore(fs, true)
			must(t, err)
			defer e.Close()
			want := maps.Clone(pairs)
			maps.DeleteFunc(want, func(k, _ string) bool { return inGap(e.Gaps(), k) })
			if len(pairs)-len(want) > c.maxLost {
				t.Errorf("the gaps %q hold %d pairs", e.Gaps(), len(pairs)-len(want))
			}
			for range 2 {
				if !maps.Equal(pairsOutside(t, e, e.Gaps()), want) {
					t.Fatalf("pairs outside of the gaps %q have changed", e.Gaps())
				}
				must(t, e.State.Delete(key(100), pebble.NoSync))
				must(t, e.State.Compact(t.Context(), key(0), key(versionedKeys), false))
			}
		})
	}
}

// TestLargeBlockIsNotSearchedForAFlippedBit checks by its error that Pebble never sees a large damaged block.
func TestLargeBlockIsNotSearchedForAFlippedBit(t *testing.T) {
	fs, value := crashfs.New(), make([]byte, 100<<10)
	_, _ = rand.NewChaCha8([32]byte{}).Read(value)
	e, err := openStore(fs, false)
	must(t, err)
	must(t, errors.Join(e.State.Set(key(1), value, pebble.NoSync), e.State.Flush()))
	levels, err := e.State.SSTables()
	must(t, errors.Join(err, e.Close()))
	e, err = openStore(fs, true)
	must(t, err)
	if !slices.Contains(slices.Collect(maps.Values(pairsOutside(t, e, nil))), string(value)) {
		t.Error("the intact block was not read")
	}
	must(t, e.Close())

	path := "s/state/" + slices.Concat(levels...)[0].BackingSSTNum.String() + ".sst"
	content, err := engine.ReadFile(fs, path)
	must(t, err)
	content[1000]++
	must(t, engine.WriteFile(fs, path, content))
	_, err = openStore(fs, true)
	if !isDamage(err) || !strings.Contains(err.Error(), "checksum mismatch in the block at offset 0") {
		t.Errorf("opening returned %v", err)
	}
}

// TestEveryReadErrorIsReported combines the ways in which a file fails with the ways in which it is read.
func TestEveryReadErrorIsReported(t *testing.T) {
	intact, _, _ := versionedStore(t)
	settled, err := openStore(intact, true) // No background compaction may read the file first.
	must(t, err)
	must(t, settled.State.Delete(key(100), pebble.NoSync))
	must(t, settled.State.Compact(t.Context(), key(0), key(versionedKeys), false))
	must(t, settled.Close())
	scan := func(from engine.Reader) error {
		iter, err := from.NewIter(nil)
		if err != nil {
			return err
		}
		for iter.First(); iter.Valid(); iter.Next() {
		}
		return iter.Close()
	}
	readers := map[string]func(*engine.Engines) error{
		"scan": func(e *engine.Engines) error { return scan(e.State) },
		"compaction": func(e *engine.Engines) error {
			must(t, e.State.Delete(key(100), pebble.NoSync))
			return e.State.Compact(t.Context(), key(0), key(versionedKeys), false)
		},
		"checkpoint": func(e *engine.Engines) error {
			c, err := e.Checkpoint("s/checkpoint", []pebble.KeyRange{{Start: key(0), End: key(versionedKeys)}})
			if err != nil {
				return err
			}
			return errors.Join(scan(c), c.Close())
		},
		"scrub": func(e *engine.Engines) error {
			files, err := e.SSTableFiles()
			must(t, err)
			return e.Scrub(&files[len(files)-1], func(int) error { return nil })
		},
	}
	for name, read := range readers {
		for cause, isLost := range map[error]bool{syscall.EIO: true, io.EOF: true, syscall.ENOMEM: false} {
			var failing atomic.Bool
			e, err := openStore(errorfs.Wrap(killed(intact), errorfs.InjectorFunc(func(op errorfs.Op) error {
				if failing.Load() && op.Kind == errorfs.OpFileReadAt && strings.HasSuffix(op.Path, ".sst") {
					return cause
				}
				return nil
			})), true)
			must(t, err)
			failing.Store(true)
			err = read(e)
			failing.Store(false)
			must(t, e.Close())
			if err == nil || isDamage(e.Damage()) != isLost {
				t.Errorf("a %s with %v returned %v and reported %v", name, cause, err, e.Damage())
			}
		}
	}
}
