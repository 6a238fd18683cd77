package engine

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// TestCheckpointKeepsWhatWasThere reads back an SSTable of many windows after the state engine has deleted it. It also
// runs on a real disk, which enforces the alignment of direct reads.
func TestCheckpointKeepsWhatWasThere(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	key := func(i int) []byte { return AppendKey(nil, fmt.Appendf(nil, "k%03d", i)) }
	value := func(i int) []byte {
		b := make([]byte, i*7001) // up to more than a window
		rand.NewChaCha8([32]byte{byte(i)}).Read(b)
		return b
	}
	const pairs = 50
	all := pebble.KeyRange{Start: key(0), End: key(pairs)}
	for dir, fs := range map[string]vfs.FS{"s": vfs.NewMem(), t.TempDir(): vfs.Default} {
		e := open(t, fs, dir)
		table, kept := fs.PathJoin(dir, "new.sst"), fs.PathJoin(dir, "kept")
		w, err := e.NewSSTable(table)
		must(err)
		for i := range pairs {
			must(w.Set(key(i), value(i)))
		}
		must(w.Close())
		must(e.State.Ingest(context.Background(), []string{table}))
		c, err := e.Checkpoint(kept, []pebble.KeyRange{all})
		must(err)
		must(e.State.DeleteRange(all.Start, all.End, pebble.NoSync))
		must(e.State.Compact(context.Background(), all.Start, all.End, false))

		iter, err := c.NewIter(nil)
		must(err)
		read := 0
		for iter.First(); iter.Valid() && bytes.Equal(iter.Key(), key(read)) &&
			bytes.Equal(iter.Value(), value(read)); iter.Next() {
			read++
		}
		must(errors.Join(iter.Close(), c.Close()))
		if read != pairs {
			t.Errorf("%s: %d of %d pairs came back", dir, read, pairs)
		}
		if cached := e.cache.Size(); cached > 1<<20 {
			t.Errorf("%s: State's cache has %d bytes", dir, cached)
		}
		if _, err := fs.Stat(kept); err == nil {
			t.Errorf("%s stays behind", kept)
		}
		must(e.Close())
	}
}

func TestWholeTableThatIsCorruptIsNotCopied(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	e := open(t, vfs.NewMem(), "s")
	defer e.Close()
	key := func(i byte) []byte { return AppendKey(nil, []byte{'k', i}) }
	table, value := e.NewMemorySSTable(), make([]byte, 32<<10)
	for i := range byte(10) {
		rand.NewChaCha8([32]byte{i}).Read(value)
		must(table.Set(key(i), value))
	}
	content, err := table.Finish()
	must(err)
	content[len(content)/2] ^= 0xff
	must(e.CopySSTable("s/new.sst", bytes.NewReader(content)))
	must(e.State.Ingest(context.Background(), []string{"s/new.sst"}))
	c, err := e.Checkpoint("s/kept", []pebble.KeyRange{{Start: key(0), End: key(10)}})
	must(err)
	defer c.Close()
	var told error
	e.OnCorruption(func(err error) { told = err })
	err = c.EachWholeSSTable(key(0), key(10), func(t *WholeSSTable) error { return t.CopyTo(io.Discard) })
	if err == nil || told == nil {
		t.Errorf("the copy ends with %v, the store is told %v", err, told)
	}
}
