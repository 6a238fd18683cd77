package node

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/raftstore/engine"
)

func TestPeersOfAMovedOrDamagedFileAreIgnored(t *testing.T) {
	n := &Node{config: Config{FS: vfs.NewMem(), StoreDir: "/"}, rpcAddress: "a"}
	for content, want := range map[string]int{
		`{"self":"a","addresses":["b"]}`: 1,
		`{"self":"c","addresses":["b"]}`: 0,
		`{"self":"a","addresses":["b"`:   0,
	} {
		if err := engine.WriteFile(n.config.FS, n.sideFile(peersFile).path(), []byte(content)); err != nil {
			t.Fatal(err)
		}
		if got := n.readPeers().Addresses; len(got) != want {
			t.Errorf("%s has the peers %q", content, got)
		}
	}
}
