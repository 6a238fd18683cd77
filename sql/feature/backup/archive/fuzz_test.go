package archive

import (
	"encoding/json"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
)

// FuzzBackup reads a backup whose parts are arbitrary but have valid checksums, which anyone can compute.
func FuzzBackup(f *testing.F) {
	id := NewID(second(1), 1)
	f.Add([]byte(`{"id":"`+id+`"}`), []byte(`[{"offset":0,"length":9}]`), []byte("\x00\x01\x02\x01\x00kv"))
	f.Add([]byte(`{"id":"`+id+`","contents":{"name":"x"}}`), []byte(`{"files":[{"name":"x"}]}`), []byte{})
	f.Fuzz(func(t *testing.T, manifest, trailer, block []byte) {
		a, ctx := Archive{Store: newArchive(t).Store}, t.Context()
		r := &Reader{archive: a, rest: block}
		for r.Next(ctx) == nil && r.Version.Key != nil {
			if len(r.Version.Key)+len(r.Version.Value) > len(block) {
				t.Fatal("a version is larger than its block")
			}
		}
		w := blockWriter{archive: a, name: newFileName(id)}
		if written, err := w.finish(ctx, json.RawMessage(trailer)); err == nil {
			_ = a.Each(ctx, File{Trailer: written}, func(kvpb.KeyValue) error { return nil })
			_, _ = a.ReadContents(ctx, &Manifest{ID: id, Contents: written})
		}
		e := envelope{Format: format, Manifest: manifest}
		e.SHA256 = e.checksum()
		if sealed, err := json.Marshal(e); err == nil {
			manifest = sealed
		}
		check(t, a.Store.Put(ctx, manifestOf(id), manifest))
		if m, err := a.ReadManifest(ctx, id); err == nil {
			_, _ = a.ReadContents(ctx, m)
		}
	})
}
