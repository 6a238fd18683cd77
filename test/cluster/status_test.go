package cluster

import (
	"context"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/kv/cluster"
)

// status returns n's view of the node about, which may be n itself. It is not in process.go, because every test that
// starts a node would then link the whole server.
func (n *Node) status(t Owner, about *Node) cluster.Status {
	t.Helper()
	nodes, err := node.Connection{Host: n.RPC, Insecure: true}.Nodes(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range nodes {
		if s.SQLAddress == about.SQL {
			return s
		}
	}
	t.Fatalf("the node at %s does not know the one at %s", n.SQL, about.SQL)
	return cluster.Status{}
}
