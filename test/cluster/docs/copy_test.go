//go:build integration

package docs

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

func TestCopyGuide(t *testing.T) {
	t.Parallel()
	if err := exec.Command("unshare", "--map-root-user", "--net", "--mount", "true").Run(); err != nil {
		t.Skip("the guide needs user namespaces: ", err)
	}
	socket := filepath.Join(t.TempDir(), "socket")
	listener, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	// The guide calls psql only in isolation, so this exported function can check what the copy sees.
	psql := fmt.Sprintf(`BASH_FUNC_psql%%%%=() { [ ! -S %q ] || exit 1; command psql "$@"; }`, socket)
	three := cluster.StartCluster(t, 3)
	three.WaitReplicated(t)
	for _, nodes := range [][]*cluster.Node{three.Nodes, {cluster.StartSingle(t, t.TempDir())}} {
		shared, conn := t.TempDir(), nodes[0].Connect(t)
		sqltest.Rows(t, conn, "CREATE SUBSCRIPTION s CONNECTION 'port=1' PUBLICATION p WITH (connect = false)")
		sqltest.Rows(t, conn, fmt.Sprintf(`SELECT cairn.create_changefeed('%s/feed'),
			cairn.create_backup_schedule('s', '@every 1s', '%[1]s/backups', continuous => true)`, shared))
		var stores []string
		for _, n := range nodes {
			n.Kill(t)
			link := filepath.Join(t.TempDir(), "link")
			if err := os.Symlink(n.Store, link); err != nil {
				t.Fatal(err)
			}
			stores = append(stores, link)
		}
		files := func() string {
			return fmt.Sprint(filepath.Glob(shared+"/*/*/*")) + fmt.Sprint(filepath.Glob(stores[0]+"/*")) +
				fmt.Sprint(filepath.Glob(stores[0]+"/*/*"))
		}
		before := files()
		runGuide(t, "rehearse-on-a-copy.md", psql, "SHARED="+shared, "STORES="+strings.Join(stores, " "))
		if after := files(); after != before {
			t.Errorf("the copy has changed the files of the original from %s to %s", before, after)
		}
	}
}
