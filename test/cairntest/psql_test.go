//go:build integration

package cairntest_test

import (
	"os/exec"
	"testing"

	"github.com/cairndb/cairn/test/cairntest"
	"github.com/cairndb/cairn/test/harness/postgres"
)

// TestPsqlSkipsAKilledNode checks that libpq understands the URL with the addresses of all nodes.
func TestPsqlSkipsAKilledNode(t *testing.T) {
	t.Parallel()
	c := cairntest.Start(t, cairntest.Options{Nodes: 3})
	c.Node(0).Kill()
	runEventually(t, c.URL(), "CREATE TABLE IF NOT EXISTS t AS SELECT 7")
	psql := exec.CommandContext(t.Context(), postgres.Program("psql"), "-XAt", "--command=TABLE t", c.URL())
	if out, err := psql.CombinedOutput(); err != nil || string(out) != "7\n" {
		t.Errorf("psql: %v: %s", err, out)
	}
}
