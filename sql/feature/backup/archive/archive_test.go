package archive

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/sql/bulkio/objectstore"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/test/harness/tier"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newArchive(t *testing.T) Archive {
	store, err := objectstore.Open(t.TempDir())
	check(t, err)
	return Archive{Store: store, Key: Key("a key")}
}

func second(n int) hlc.Timestamp { return hlc.Timestamp{WallTime: int64(n) * 1e9} }

type counter int64

func (c *counter) Shrink(n int64) { *c -= counter(n) }

func (c *counter) Grow(n int64) error {
	*c += counter(n)
	return nil
}

// TestMerge compares merges of overlapping files, which have several blocks, with a model.
func TestMerge(t *testing.T) {
	a, random := newArchive(t), rand.New(rand.NewPCG(tier.Seed(t), 2))
	key := func(i int) []byte { return fmt.Appendf(nil, "key%03d", i) }
	var layers []Layer
	byTime := map[int][]kvpb.KeyValue{}
	for file := range 6 {
		w, position, first := a.NewWriter("id"), file/2, file%2*50
		for k := first; k < first+50; k++ {
			for at := 10*position + 10 - random.IntN(12); at > 10*position; at -= 1 + random.IntN(5) {
				values := [][]byte{nil, {}, bytes.Repeat([]byte{byte(at)}, 100_000)}
				v := kvpb.KeyValue{Key: key(k), Value: values[random.IntN(3)], Timestamp: second(at)}
				byTime[at] = append(byTime[at], v)
				check(t, w.Add(v))
			}
		}
		f, err := w.Finish(t.Context())
		check(t, err)
		layers = append(layers, Layer{f, position})
	}
	model := map[string][]byte{}
	for at := 1; at <= 30; at++ {
		for _, v := range byTime[at] {
			model[string(v.Key)] = v.Value
		}
		span := kvpb.Span{Key: key(random.IntN(60)), EndKey: key(60 + random.IntN(50))}
		want, got := maps.Clone(model), map[string][]byte{}
		maps.DeleteFunc(want, func(k string, v []byte) bool {
			return v == nil || k < string(span.Key) || k >= string(span.EndKey)
		})
		var memory counter
		check(t, a.Merge(t.Context(), layers, span, second(at), &memory, func(k, v []byte, _ int) error {
			got[string(k)] = bytes.Clone(v)
			return nil
		}))
		if !maps.EqualFunc(got, want, bytes.Equal) || memory != 0 {
			t.Fatalf("at %d: %d pairs differ from the %d expected, or %d bytes leaked", at, len(got), len(want), memory)
		}
	}
}

func TestBackupsOfDevelopmentBuildsAreRefused(t *testing.T) {
	a, ctx, parent := newArchive(t), t.Context(), ""
	for i := range int64(2) { // a full backup and an incremental one
		m := &Manifest{ID: NewID(second(1), i), Parent: parent, Salt: []byte("salt"), Version: version.First - 1}
		catalog, err := a.NewWriter(m.ID).Finish(ctx)
		check(t, err)
		check(t, a.WriteContents(ctx, m, &Contents{Catalog: catalog}))
		check(t, a.Commit(ctx, m))
		inventory, err := a.Survey(ctx, nil)
		check(t, err)
		listing := inventory.All()
		_, err = listing.Covering(hlc.Timestamp{})
		if pgerror.Code(err) != pgerror.FeatureNotSupported || listing[i].Status() != "incompatible" {
			t.Errorf("backup %d is %s: %v", i, listing[i].Status(), err)
		}
		parent = m.ID
	}
}

func TestForgedAndNewerManifestsAreRefused(t *testing.T) {
	a, ctx := newArchive(t), t.Context()
	m := &Manifest{ID: NewID(second(1), 1), Salt: []byte("salt"), Version: version.This.Own + 1}
	catalog, err := a.NewWriter(m.ID).Finish(ctx)
	check(t, err)
	check(t, a.WriteContents(ctx, m, &Contents{Catalog: catalog}))
	check(t, a.Commit(ctx, m))
	inventory, err := a.Survey(ctx, nil)
	check(t, err)
	listing := inventory.All()
	if _, err := listing.Covering(hlc.Timestamp{}); pgerror.Code(err) != pgerror.FeatureNotSupported {
		t.Errorf("a newer version: %v", err)
	}
	m = listing[0].Manifest
	_, err = a.ReadContents(ctx, m)
	check(t, err)
	if _, err := (Archive{Store: a.Store}).NewReader(ctx, catalog, nil); err == nil {
		t.Error("an encrypted file was read without the key")
	}
	m.stored.Manifest = append(m.stored.Manifest, ' ')
	if _, err := a.ReadContents(ctx, m); pgerror.Code(err) != pgerror.InvalidPassword {
		t.Errorf("a forged manifest: %v", err)
	}
}

func TestExpired(t *testing.T) {
	var l Listing
	for i, m := range []*Manifest{
		{ID: "a", Schedule: "s"}, {ID: "b", Parent: "a", Schedule: "s"},
		{ID: "c", Schedule: "s"}, {ID: "d", Parent: "c"},
		{ID: "e", Schedule: "s"}, {ID: "f", Schedule: "s"}, {ID: "g", Parent: "f", Schedule: "s"},
	} {
		m.Start, m.End = second(i), second(i+1)
		l = append(l, Entry{ID: m.ID, Manifest: m})
	}
	l = append(l, Entry{ID: "running"})
	for cutoff, want := range map[int]string{2: "", 3: "ba", 5: "ba", 100: "eba"} {
		if got := strings.Join(l.Expired("s", second(cutoff)), ""); got != want {
			t.Errorf("with the cutoff %d, %q expired instead of %q", cutoff, got, want)
		}
	}
}
