package node

import (
	"log/slog"
	"os"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestBallastIsDeletedAndRecreated(t *testing.T) {
	dir := t.TempDir()
	b := newBallast(vfs.Default, dir, Bytes(3<<20), slog.New(slog.DiscardHandler))
	now := time.Now()
	const capacity = 100 << 30
	present := func() bool {
		_, err := os.Stat(b.path)
		return err == nil
	}
	step := func(what string, after time.Duration, available int64, want bool) {
		t.Helper()
		now = now.Add(after)
		b.keep(now, available, capacity)
		if present() != want {
			t.Errorf("%s: present %t", what, present())
		}
	}
	step("little room at the start", 0, 1<<30, false)
	step("room", time.Second, 50<<30, true)
	step("less room", time.Second, 1<<30, true)
	step("next to none", time.Second, 1<<20, false)
	step("room again, at once", time.Second, 50<<30, false)
	step("room again, later", 2*ballastPause, 50<<30, true)
	b.size = Bytes(0)
	step("none wanted", time.Second, 50<<30, false)
	b.size = Size{percent: 1}
	step("a share that is larger than the room", 2*ballastPause, 2<<30, false)
}
