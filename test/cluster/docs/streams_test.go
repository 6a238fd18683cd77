//go:build integration

package docs

import (
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
)

func TestChangefeedGuide(t *testing.T) {
	t.Parallel()
	runGuide(t, "stream-changes.md", "CAIRN_URL="+cluster.StartSingle(t, t.TempDir()).URL())
}

func TestPublisherGuide(t *testing.T) {
	t.Parallel()
	subscriber, err := postgres.Start("fsync=off", "wal_retrieve_retry_interval=200")
	if err != nil {
		t.Fatal(err)
	}
	defer subscriber.Stop()
	runGuide(t, "replicate-to-postgresql.md", "CAIRN_URL="+cluster.StartSingle(t, t.TempDir()).URL(),
		"POSTGRES_URL="+subscriber.URL)
}
