package raftstore

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/cairndb/cairn/cmd/sim/crashfs"
)

// TestPanicOfAClientStopsTheStore checks that a panic on a client's goroutine during Raft processing stops the store,
// even if the client recovers.
func TestPanicOfAClientStopsTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var failed atomic.Bool
		m := &machine{
			t: t, net: newNetwork(1), id: 1, fs: crashfs.New(), failed: func(error) { failed.Store(true) },
		}
		m.start()
		if err := m.store.Bootstrap(); err != nil {
			t.Fatal(err)
		}
		r := holder(t, []*machine{m}, 1)
		panicked := func() (panicked bool) {
			defer func() { panicked = recover() != nil }()
			_, _ = r.Propose(context.Background(), nil)
			return false
		}()
		if !panicked || !failed.Load() || !m.store.isStopped() {
			t.Errorf("it panicked: %t, the node knows: %t, the store is stopped: %t", panicked, failed.Load(),
				m.store.isStopped())
		}
		m.stop()
	})
}
