//go:build integration

package docs

import (
	"testing"

	"github.com/cairndb/cairn/test/cluster"
)

func TestExpiryGuide(t *testing.T) {
	t.Parallel()
	runGuide(t, "expire-rows.md", "CAIRN_URL="+cluster.StartSingle(t, t.TempDir()).URL())
}
