package origin

import (
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"

	"github.com/cairndb/cairn/sql/bulkio/objectstore"
	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

func TestContradictorySources(t *testing.T) {
	for want, s := range map[string]Source{
		"either a backup":  {AsOf: "yesterday"},
		"only to a backup": {URL: "postgresql://localhost", AsOf: "yesterday"},
		"only to the URL":  {Backup: "/backups", Staging: "/shared"},
		"another machine":  {URL: "postgresql://production.invalid"},
	} {
		if _, err := Open(t.Context(), s); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v gives %v", s, err)
		}
	}
}

func TestStagingInBucket(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	backend := s3mem.New()
	must(backend.CreateBucket("bucket"))
	server := httptest.NewServer(gofakes3.New(backend).Server())
	defer server.Close()
	staging := "s3://bucket/shared?region=r&access_key_id=a&secret_access_key=b&endpoint=" + server.URL
	d := &Data{}
	d.source.Backup = d.temporaryBelow(staging)
	for _, location := range []string{staging, d.source.Backup} {
		store, err := objectstore.Open(location)
		must(err)
		defer store.Close()
		must(store.Put(t.Context(), "chain/file", []byte("content")))
	}
	must(d.Download(t.Context()))
	if content, err := os.ReadFile(filepath.Join(d.source.Backup, "chain/file")); string(content) != "content" {
		t.Errorf("the download has %q: %v", content, err)
	}
	must(d.Close())
	if _, err := os.Stat(d.source.Backup); err == nil {
		t.Error("the download remains")
	}
	left, err := backend.ListBucket("bucket", nil, gofakes3.ListBucketPage{})
	must(err)
	if len(left.Contents) != 1 || left.Contents[0].Key != "shared/chain/file" {
		t.Errorf("the bucket has %v instead of the unrelated file", left.Contents)
	}
}
