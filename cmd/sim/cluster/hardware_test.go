//go:build integration

package cluster

import (
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/raftstore/engine"
)

// TestSlowDiskLetsTimePass checks that virtual time advances while Pebble rotates its WAL on a disk with slow syncs.
func TestSlowDiskLetsTimePass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDisk()
		e, err := engine.Open(engine.Options{FS: d.fs(), Dir: "store", Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		(*Disk)(d).SetSyncTime(5 * time.Millisecond)
		var writing sync.WaitGroup
		for i := range 4 {
			writing.Go(func() {
				for n := range 300 {
					if err := e.Log.Set(fmt.Appendf(nil, "%d/%d", i, n), make([]byte, 4<<10), pebble.Sync); err != nil {
						t.Error(err)
					}
				}
			})
		}
		writing.Wait()
		if n := e.Log.Metrics().WAL.Files; n < 3 {
			t.Errorf("the log has had %d files: it was hardly exchanged", n)
		}
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	})
}
