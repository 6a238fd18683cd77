package engine

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestTablesShrinkOnceTheirLastNameIsGone(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		first, second := filepath.Join(dir, "1.sst"), filepath.Join(dir, "2.sst")
		if err := errors.Join(
			os.WriteFile(first, make([]byte, 8*reclaimBytes), 0o644), os.Link(first, second),
		); err != nil {
			t.Fatal(err)
		}
		watched, err := os.Open(first)
		if err != nil {
			t.Fatal(err)
		}
		defer watched.Close()
		r := newReclaimer(vfs.Default, func() bool { return false })
		defer r.close()
		for _, c := range []struct {
			name  string
			steps int64 // remaining after three steps
		}{{first, 8}, {second, 5}} {
			if err := r.Remove(c.name); err != nil {
				t.Fatal(err)
			}
			if _, err := os.Stat(c.name); err == nil {
				t.Errorf("%s is still there", c.name)
			}
			time.Sleep(5 * reclaimPause / 2)
			if info, _ := watched.Stat(); info.Size() != c.steps*reclaimBytes {
				t.Errorf("%d bytes are left without %s", info.Size(), c.name)
			}
		}
	})
}

func TestTablesShrinkFasterTheMoreWaits(t *testing.T) {
	name := filepath.Join(t.TempDir(), "1.sst")
	synctest.Test(t, func(t *testing.T) {
		watched, err := os.Create(name)
		if err != nil {
			t.Fatal(err)
		}
		defer watched.Close()
		const size = 4 << 30 // a sparse file
		r := newReclaimer(vfs.Default, func() bool { return false })
		defer r.close()
		if err := errors.Join(watched.Truncate(size), r.Remove(name)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(reclaimTime / 4)
		if info, _ := watched.Stat(); info.Size() < size/10*7 || info.Size() > size/10*8 {
			t.Errorf("%d of %d bytes are left after a quarter of the time", info.Size(), size)
		}
	})
}
