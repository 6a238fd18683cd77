package engine

import (
	"crypto/rand"
	"errors"
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/kv/hlc"
)

func TestSplitKeysLieWithinTheSpan(t *testing.T) {
	e := open(t, vfs.NewMem(), "s")
	defer e.Close()
	value := make([]byte, splitKeyBytes*2/3)
	rand.Read(value)
	for _, key := range []byte("abcdefg") {
		w, err := e.NewSSTable("new.sst")
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(
			w.Set(AppendVersion(nil, []byte{key}, hlc.Timestamp{WallTime: 1}), value), w.Close(),
			e.State.Ingest(t.Context(), []string{"new.sst"}),
		); err != nil {
			t.Fatal(err)
		}
	}
	for span, want := range map[string]string{"az": "[c e g]", "bf": "[d]", "bc": "[]", "xz": "[]"} {
		if got := fmt.Sprintf("%s", e.State.SplitKeys([]byte(span[:1]), []byte(span[1:]))); got != want {
			t.Errorf("%s is cut at %s", span, got)
		}
	}
}
