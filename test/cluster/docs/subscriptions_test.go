//go:build integration

package docs

import (
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
)

func TestSubscriptionGuides(t *testing.T) {
	t.Parallel()
	server, err := postgres.Start("wal_level=logical", "fsync=off")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Stop()
	node := cluster.StartSingle(t, t.TempDir())
	runGuide(t, "subscribe.md", "PUBLISHER="+server.URL, "CAIRN_URL="+node.URL(), "EAST="+node.URL(),
		"WEST="+cluster.StartSingle(t, t.TempDir()).URL())

	shop := strings.Replace(node.URL(), "/postgres?", "/shop?", 1)
	runGuide(t, "migrate-without-downtime.md", "OLD="+server.URL, "NEW="+shop)
	conn, err := pgx.Connect(t.Context(), shop)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(t.Context())
	var cents int
	if err := conn.QueryRow(t.Context(), "SELECT cents FROM prices").Scan(&cents); err != nil || cents != 300 {
		t.Errorf("the migrated price is %d: %v", cents, err)
	}
}
