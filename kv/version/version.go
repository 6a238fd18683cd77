// Package version says what all nodes of a cluster understand, so that a
// cluster can be upgraded node by node.
//
// A binary has a version of its own and an oldest one that it can live with
// (This). The cluster has one version, persisted in kv/cluster.State and in
// each store's identity: it rises, never falls, once every node that belongs to
// the cluster runs a binary of at least the new version, and from then on older
// binaries are refused. See cmd/node/upgrade.go, which does that.
//
//	binary:   Oldest ── … ── Own
//	cluster:          Active ─→ rises to Own when all nodes are there
//
// # How to gate a feature
//
// A message kind, a command, a field or a disk format that a binary of an
// earlier version would not understand, or would misunderstand, is a feature.
// Name it below as the version that it came with, and ask before *sending or
// writing* it:
//
//	if s.Version.Active(version.JointConfigurations) { … }
//
// Reading must always work: a node may hear of the rise later than its peers,
// so what the binary knows it understands from its first moment on. What an
// earlier binary ignores safely (a new trailing field) needs no gate. A feature
// that is once active stays so; the code for the time before goes away with the
// last binary that could live with it (This.Oldest is raised).
//
// It is a vocabulary leaf: everyone may import it. Everything here is safe for
// concurrent use; Active is one atomic load.
package version

import (
	"fmt"
	"sync/atomic"
)

// Version counts the releases that differ in what they send or write.
type Version uint32

// The versions.
const (
	// First is the first product. It says its version nowhere, so a version that
	// is missing is First.
	First Version = 1
	// Second has the complete store: leader leases, joint configurations,
	// snapshots as files, merges, parallel commits, memberships that end.
	Second Version = 2
	// Third has the journal.
	Third Version = 3
	// Fourth has finer access control.
	Fourth Version = 4
)

// The features, each the version that it came with.
const (
	// Memberships: node records in the key space, decommissioning.
	Memberships = Second
	// JointConfigurations: several replicas of a range change in one step.
	JointConfigurations = Second
	// StoreSupport: stores ask each other for support, and leases rest on it.
	StoreSupport = Second
	// Quiescence: groups at rest exchange nothing.
	Quiescence = Second
	// SnapshotFiles: snapshots are streamed as sorted files.
	SnapshotFiles = Second
	// Merges: a range can subsume the next one.
	Merges = Second
	// ParallelCommits: STAGING records and in-flight writes.
	ParallelCommits = Second
	// LockStrengths: the four strengths of row locks.
	LockStrengths = Second
	// ClosedTimestamps: leaseholders write above what is closed, and followers answer
	// reads below.
	ClosedTimestamps = Second
	// TableLocks: nodes lock, for their running transactions, the tables that are marked.
	TableLocks = Second
	// ConsistencyChecks: replicas hash themselves at one applied index.
	ConsistencyChecks = Second
	// LeaseHandover: a lease that is given away brings along what was in memory.
	LeaseHandover = Second
	// SSTableIngestion: commands carry sorted tables, for bulk loads.
	SSTableIngestion = Second
	// Sampling: ranges pick parts of themselves for statistics.
	Sampling = Second
	// Functions: descriptors of functions that users make.
	Functions = Second
	// SequenceAllocation: counters are stored ahead of the values taken from them.
	SequenceAllocation = Second
	// Purges: what was dropped is removed span by span.
	Purges = Second
	// Collations: keys of texts in a language's order.
	Collations = Second
	// MySQLDialect: descriptors say what was declared in that dialect.
	MySQLDialect = Second
	// Journal: the entries of ranges with one replica are kept together in Raft's log.
	Journal = Third
	// AccessControl: descriptors have column and default privileges, row security, and the limits and settings of
	// roles. An older node would not enforce them, and would lose them when it writes the descriptor.
	AccessControl = Fourth
	// Watermarks: every binary that may open a store maintains its watermarks.
	Watermarks = Fourth
)

// Binary is what a binary can live with.
type Binary struct {
	// Own is the version of what the binary can send and write.
	Own Version `json:"own"`
	// Oldest is the version of the oldest cluster that it can be a node of.
	Oldest Version `json:"oldest"`
}

// This is this binary.
var This = Binary{Own: Fourth, Oldest: First}

// OrFirst returns b, and the first product for a binary that said nothing.
func (b Binary) OrFirst() Binary {
	if b.Own == 0 {
		return Binary{Own: First, Oldest: First}
	}
	return b
}

// RefusedError: a binary can't be a node of a cluster.
type RefusedError struct {
	Binary  Binary
	Cluster Version
}

// Error implements error.
func (e *RefusedError) Error() string {
	if e.Binary.Own < e.Cluster {
		return fmt.Sprintf("this binary is too old: it has version %d, and the cluster has been upgraded to version %d",
			e.Binary.Own, e.Cluster)
	}
	return fmt.Sprintf(
		"this binary is too new: it needs a cluster of version %d at least, and the cluster has version %d",
		e.Binary.Oldest, e.Cluster)
}

// Hint says what to do.
func (e *RefusedError) Hint() string {
	if e.Binary.Own < e.Cluster {
		return "start the node with the binary that the other nodes run; an upgrade can't be taken back " +
			"once it is final"
	}
	return fmt.Sprintf(
		"upgrade all nodes to a binary of version %d first, let the upgrade become final (cairn upgrade status), "+
			"then go on to this one",
		e.Binary.Oldest,
	)
}

// Check returns nil if the binary can be a node of a cluster of the version,
// else a *RefusedError. A cluster's version 0 is First.
func (b Binary) Check(cluster Version) error {
	b, cluster = b.OrFirst(), max(cluster, First)
	if b.Own < cluster || b.Oldest > cluster {
		return &RefusedError{Binary: b, Cluster: cluster}
	}
	return nil
}

// Cluster is the cluster's version as a node knows it. A nil *Cluster has
// everything active that this binary knows: for tests of one version.
type Cluster struct{ active atomic.Uint32 }

// NewCluster returns a cluster of the version; 0 is First.
func NewCluster(v Version) *Cluster {
	c := &Cluster{}
	c.active.Store(uint32(max(v, First)))
	return c
}

// Active reports whether all nodes understand a feature. Once true it stays so.
func (c *Cluster) Active(feature Version) bool { return c == nil || c.Version() >= feature }

// Version returns the cluster's version.
func (c *Cluster) Version() Version {
	if c == nil {
		return This.Own
	}
	return Version(c.active.Load())
}

// Raise makes the version at least v and reports whether it rose.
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
