//go:build integration

package docs

import (
	"testing"

	"github.com/cairndb/cairn/test/cluster"
)

func TestPlacementGuide(t *testing.T) {
	t.Parallel()
	runGuide(t, "place-data.md", "CAIRN_URL="+cluster.StartSingle(t, t.TempDir()).URL())
}

func TestColocationGuide(t *testing.T) {
	t.Parallel()
	runGuide(t, "colocate-tenants.md", "CAIRN_URL="+cluster.StartSingle(t, t.TempDir()).URL())
}
