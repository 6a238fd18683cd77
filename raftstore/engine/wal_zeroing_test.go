package engine

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/cmd/sim/crashfs"
	"github.com/cairndb/cairn/test/harness/tier"
)

func TestSmallWritesRarelyMakeALogGrow(t *testing.T) {
	file, err := (&zeroingFS{vfs.NewMem()}).Create("1.log", vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	sizes := map[int64]bool{}
	for range 1000 {
		if _, err := file.Write(make([]byte, 500)); err != nil {
			t.Fatal(err)
		}
		info, _ := file.Stat()
		sizes[info.Size()] = true
	}
	if len(sizes) > 5 {
		t.Errorf("it grew %d times", len(sizes))
	}
}

// TestZeroesHideNothingOfALog reopens the engine after many crashes, with WALs that end in zeroes or torn writes or
// contain only zeroes.
func TestZeroesHideNothingOfALog(t *testing.T) {
	random := rand.New(rand.NewPCG(tier.Seed(t), 1))
	fs := crashfs.New()
	var synced [][]byte
	for range 40 {
		e := open(t, fs, "s")
		for i, want := range synced {
			got, closer, err := e.Log.Get([]byte{byte(i)})
			if err != nil || !bytes.Equal(got, want) {
				t.Fatalf("value %d: %d of %d bytes, %v", i, len(got), len(want), err)
			}
			closer.Close()
		}
		for range random.IntN(5) {
			value := bytes.Repeat([]byte{1}, random.IntN(1<<random.IntN(20)))
			if err := e.Log.Set([]byte{byte(len(synced))}, value, pebble.Sync); err != nil {
				t.Fatal(err)
			}
			synced = append(synced, value)
		}
		if err := e.Log.Set([]byte("not synced"), make([]byte, 100_000), pebble.NoSync); err != nil {
			t.Fatal(err)
		}
		fs = fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50 * random.IntN(3), RNG: random})
		if err := e.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
