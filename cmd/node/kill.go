package node

import (
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
)

// Kill is like Close, but it does not let the node's transactions end in an orderly way, which takes seconds if the
// other nodes are unreachable. They clean up after this node as they would after the death of its process.
func (n *Node) Kill() error {
	n.failRequests()
	n.dialer.Close()
	n.closeKV()
	return n.close()
}

// failRequests makes all further key-value requests of this node fail at once.
func (n *Node) failRequests() {
	n.killed.Store(true)
	n.router.SetLocal(killedSender{})
}

// killedSender takes the place of all nodes in the router of a killed node. The router does not retry its error.
type killedSender struct{}

// Send implements kv.Sender.
func (killedSender) Send(context.Context, *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	return nil, &kvpb.Error{Detail: &kvpb.RequestError{Message: "the node has been killed"}, Index: -1}
}
