//go:build integration

package docs

import (
	"testing"

	"github.com/cairndb/cairn/test/cluster"
)

func TestExtensionGuides(t *testing.T) {
	t.Parallel()
	url := "CAIRN_URL=" + cluster.StartSingle(t, t.TempDir()).URL()
	runGuide(t, "install-an-extension.md", url)
	runGuide(t, "schedule-jobs.md", url)
}
