// Package version tracks which formats all nodes of a cluster support, so that a cluster can be upgraded one node at a
// time.
//
// A binary has its own version and the oldest cluster version that it supports; see This. The cluster has one active
// version, which is persisted in kv/cluster.State and in each store's identity. It increases once every member runs a
// binary of at least the new version, and it never decreases. Older binaries are refused from then on.
// cmd/node/upgrade.go finalizes upgrades.
//
//	binary:   Oldest ── … ── Own
//	cluster:          Active ─→ increases to Own when all nodes run the binary
//
// # How to change a format
//
// A format is any kind of message, command, field or stored data that another binary would reject or misinterpret. A
// change that other binaries safely ignore, such as a new optional field, needs nothing from this package.
//
// Add a constant for the next version, make it This.Own, and send or write the new format only if Cluster.Version has
// reached it. Always accept the new format when reading, because a node may learn of an upgrade later than its peers.
//
// The code for an old format can be deleted when This.Oldest is raised past it, unless stores or backups can still
// contain that format. The tests in test/release compare each build with the formats and the data of the releases.
//
// Every layer may import this package. It is safe for concurrent use.
package version

import (
	"fmt"
	"sync/atomic"
)

// Version numbers the builds that differ in the messages that they send or the data that they write.
type Version uint32

// First is the version of the first release. Lower numbers belong to development builds, from which there is no
// upgrade.
const First Version = 25

// Results is the last version that has changed the result of an immutable function or operator, the rules of time zones
// or the properties of characters. When a cluster reaches it, the older indexes that hold such results are rebuilt; see
// sql/vacuum/upgrade.go.
const Results Version = 26

// Binary is the range of cluster versions that a binary supports.
type Binary struct {
	// Own is the newest version whose formats the binary can send and write.
	Own Version `json:"own"`
	// Oldest is the oldest cluster version at which the binary can run as a node.
	Oldest Version `json:"oldest"`
}

// This describes the running binary.
var This = Binary{Own: Results, Oldest: First}

// RefusedError reports that a binary does not support a cluster's version.
type RefusedError struct {
	Binary  Binary
	Cluster Version
}

// Error implements error.
func (e *RefusedError) Error() string {
	switch {
	case e.Cluster < First:
		return "the cluster was created by an earlier development build of Cairn, whose format this binary cannot read"
	case e.Binary.Own < e.Cluster:
		return fmt.Sprintf("this binary is too old: it has version %d, and the cluster has version %d",
			e.Binary.Own, e.Cluster)
	}
	return fmt.Sprintf(
		"this binary is too new: it needs a cluster of at least version %d, and the cluster has version %d",
		e.Binary.Oldest, e.Cluster)
}

// Hint tells the operator how to resolve the error.
func (e *RefusedError) Hint() string {
	switch {
	case e.Cluster < First:
		return "run the cluster with the binary that created it and save its data with pg_dump or pg_dumpall; then " +
			"start this binary with a new --store directory and restore the dump; see docs/how-to/upgrade.md"
	case e.Binary.Own < e.Cluster:
		return "start the node with the binary that the other nodes run; an upgrade cannot be rolled back " +
			"once it is finalized"
	}
	return fmt.Sprintf("upgrade all nodes to a binary of version %d first, wait until the upgrade is finalized "+
		"(cairn upgrade status), then upgrade to this binary", e.Binary.Oldest)
}

// Check returns a *RefusedError unless the binary may run in a cluster that has the version active and is being
// upgraded to target. If no upgrade is in progress, target is at most active.
func (b Binary) Check(active, target Version) error {
	switch {
	case active < b.Oldest:
		return &RefusedError{Binary: b, Cluster: active}
	case b.Own < max(active, target):
		return &RefusedError{Binary: b, Cluster: max(active, target)}
	}
	return nil
}

// Cluster holds the active cluster version as one node knows it. A nil *Cluster has this binary's version, which is
// convenient for tests.
type Cluster struct{ active atomic.Uint32 }

// NewCluster returns a Cluster at version v.
func NewCluster(v Version) *Cluster {
	c := &Cluster{}
	c.active.Store(uint32(v))
	return c
}

// Version returns the cluster's version, which never decreases.
func (c *Cluster) Version() Version {
	if c == nil {
		return This.Own
	}
	return Version(c.active.Load())
}

// Raise increases the version to at least v and reports whether it changed.
func (c *Cluster) Raise(v Version) bool {
	for {
		now := c.active.Load()
		if uint32(v) <= now {
			return false
		}
		if c.active.CompareAndSwap(now, uint32(v)) {
			return true
		}
	}
}
