package engine

import (
	"context"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

func TestBulkLoadsWaitForCompactions(t *testing.T) {
	mayCompact := make(chan struct{})
	e := open(t, errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpCreate && strings.Contains(op.Path, stateDir) && strings.HasSuffix(op.Path, ".sst") {
			<-mayCompact
		}
		return nil
	})), "s")
	defer e.Close()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Error(err)
		}
	}
	impatient, cancel := context.WithCancel(t.Context())
	cancel()
	ingested := 0
	for ; ingested < stallingSublevels && e.AwaitCompactions(impatient) == nil; ingested++ {
		w, err := e.NewSSTable("s/load")
		check(err)
		check(w.Set(AppendKey(nil, []byte("k")), nil))
		check(w.Close())
		check(e.State.Ingest(t.Context(), []string{"s/load"}))
	}
	if ingested < crowdedSublevels || ingested == stallingSublevels {
		t.Errorf("the load was held up after %d overlapping SSTables", ingested)
	}
	close(mayCompact)
	for e.AwaitCompactions(impatient) != nil {
		check(e.AwaitCompactions(t.Context()))
	}
}
