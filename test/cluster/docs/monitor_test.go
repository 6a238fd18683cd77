//go:build integration

package docs

import (
	"testing"

	"github.com/cairndb/cairn/test/cluster"
)

func TestMonitoringGuide(t *testing.T) {
	t.Parallel()
	n := cluster.StartSingle(t, t.TempDir())
	runGuide(t, "monitor.md", "CAIRN_URL="+n.URL(), "RPC="+n.RPC, "HTTP=http://"+n.HTTP, "no_proxy=*")
}
