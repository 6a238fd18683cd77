package node

import "github.com/cairndb/cairn/kv/cluster"

// This file has the only ways in which a node that serves ends by itself. What another node says is no stopReason,
// because one mistake would then stop all nodes at once. It can only end the start, with Node.abandon.
// TestWaysToStopAreRegistered lists the callers.

// stopReason says why a node cannot go on.
type stopReason string

const (
	ownStoreFailed    stopReason = "its store has failed"
	ownListenerFailed stopReason = "one of its listeners has failed"
	stateNotAdopted   stopReason = "it cannot apply the committed state of its cluster"
	recoveryConfirmed stopReason = "an administrator has confirmed a recovery"
	brokenRule        stopReason = "a test has broken a rule"
)

// fail reports a fatal error.
func (n *Node) fail(reason stopReason, err error) {
	n.abandon(err)
	select {
	case n.failed <- err:
		n.config.Logger.Warn("the node stops, because " + string(reason))
	default:
	}
}

// Failed returns a channel that receives the node's first fatal error.
func (n *Node) Failed() <-chan error { return n.failed }

// noteDecommissioned is called with the news that the node has been decommissioned. A node that serves leaves only if
// its own copy of the cluster state expects that, because the news could come from a copy of the cluster.
func (n *Node) noteDecommissioned() (leaves bool) {
	n.abandon(n.decommissionedError())
	if n.directory.State().Membership(n.identity.Node) == cluster.Active {
		return false
	}
	n.leaveOnce.Do(func() { close(n.leave) })
	return true
}

// Left returns a channel that is closed when this node has been decommissioned. The node should then stop.
func (n *Node) Left() <-chan struct{} { return n.leave }
