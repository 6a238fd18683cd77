package node

import (
	"context"
	"fmt"
	"net"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/sql/session/forward"
)

// Forwarded returns the number of transactions that other nodes have run for this one's clients, and the number of
// those that were lost with their link.
func (n *Node) Forwarded() (forwarded, lost int64) {
	if !n.ready.Load() {
		return 0, 0
	}
	return n.sql.Forwarded()
}

// forwarding implements forward.Cluster.
type forwarding struct{ node *Node }

var _ forward.Cluster = forwarding{}

func (f forwarding) Leaseholder(key []byte) kvpb.NodeID { return f.node.router.CachedLeaseholder(key) }

func (f forwarding) DoubtLeaseholder(key []byte) {
	n := f.node
	if !n.router.ForgetLeaseholder(key) {
		return
	}
	n.run(func() {
		ctx, cancel := context.WithTimeout(n.running, time.Second)
		defer cancel()
		n.router.LearnLeaseholder(ctx, key)
	})
}

func (f forwarding) IsFit(id kvpb.NodeID) bool {
	s, known := f.node.directory.Status(id)
	return known && stays(s) && s.Condition == kvpb.Healthy && s.Binary == version.This && !f.node.stopping.contains(id)
}

func (f forwarding) Dial(ctx context.Context, id kvpb.NodeID) (_ net.Conn, relay kvpb.NodeID, _ error) {
	address, known := f.node.directory.Address(id)
	if !known || f.node.killed.Load() {
		return nil, 0, fmt.Errorf("node %d cannot be reached", id)
	}
	conn, through, err := f.node.dialer.DialStream(ctx, address)
	for _, s := range f.node.directory.Nodes() {
		if through != "" && s.RPCAddress == through {
			relay = s.ID
		}
	}
	return conn, relay, err
}

func (f forwarding) WhileResponsive(id kvpb.NodeID) context.Context {
	address, _ := f.node.directory.Address(id)
	return f.node.dialer.WhileResponsive(address)
}
