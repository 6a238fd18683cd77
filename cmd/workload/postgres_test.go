//go:build integration

package workload

import (
	"testing"

	"github.com/cairndb/cairn/test/harness/postgres"
)

func init() {
	controls["PostgreSQL"] = func(t *testing.T) string {
		server, err := postgres.Start("fsync=off")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(server.Stop)
		return server.URL
	}
}
