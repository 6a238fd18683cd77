// Package version tracks which features all nodes of a cluster support, so that a cluster can be upgraded one node at a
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
// # How to gate a feature
//
// A feature is any kind of message, command, field or disk format that an older binary would reject or misinterpret.
// Add a constant for it below, with the version that introduces it, and check it before sending or writing:
//
//	if s.Version.Active(version.JointConfigurations) { … }
//
// Never gate reading, because a node may learn of an upgrade later than its peers. A change that older binaries safely
// ignore, such as a new optional field, needs no gate. An active feature stays active, so the code for older versions
// can be deleted when This.Oldest is raised past them.
//
// Every layer may import this package. It is safe for concurrent use, and Active costs one atomic load.
package version

import (
	"fmt"
	"sync/atomic"
)

// Version numbers the releases that differ in the messages that they send or the data that they write.
type Version uint32

// The versions.
const (
	// First is the first release. It records its version nowhere, so a missing version means First.
	First Version = 1
	// Second adds leader leases, joint configurations, SSTable snapshots, merges, parallel commits and decommissioning.
	Second Version = 2
	// Third adds the journal.
	Third Version = 3
	// Fourth adds fine-grained access control.
	Fourth Version = 4
	// Fifth encodes Raft commands, messages between stores and replica state as Protocol Buffers.
	Fifth Version = 5
	// Sixth adds server-side programming.
	Sixth Version = 6
	// Seventh adds index access methods, partitioning, inheritance and extensions as catalog objects.
	Seventh Version = 7
	// Eighth adds two-phase commit.
	Eighth Version = 8
	// Ninth adds the features for operating a cluster.
	Ninth Version = 9
	// Tenth lets all nodes take part in an import.
	Tenth Version = 10
	// Eleventh makes transactions that span several ranges cheaper.
	Eleventh Version = 11
	// Twelfth stores the SSTables of bulk loads beside the Raft log.
	Twelfth Version = 12
	// Thirteenth adds change streams and derived data.
	Thirteenth Version = 13
	// Fourteenth adds property graphs.
	Fourteenth Version = 14
)

// The features. The value of each is the version that introduced it.
const (
	// Memberships stores node records in the key space and enables decommissioning.
	Memberships = Second
	// JointConfigurations changes several replicas of a range in one step.
	JointConfigurations = Second
	// StoreSupport enables store liveness and the leader leases that depend on it.
	StoreSupport = Second
	// Quiescence lets idle Raft groups stop exchanging messages.
	Quiescence = Second
	// SnapshotFiles streams Raft snapshots as SSTables.
	SnapshotFiles = Second
	// Merges lets a range subsume its right neighbor.
	Merges = Second
	// ParallelCommits enables Staging transaction records with in-flight writes.
	ParallelCommits = Second
	// LockStrengths enables the four strengths of row locks.
	LockStrengths = Second
	// ClosedTimestamps makes leaseholders write above the closed timestamp, and enables follower reads below it.
	ClosedTimestamps = Second
	// TableLocks makes each node lock the marked tables on behalf of its running transactions.
	TableLocks = Second
	// ConsistencyChecks lets the replicas of a range hash their data at the same applied index.
	ConsistencyChecks = Second
	// LeaseHandover sends the leaseholder's unreplicated state along with a lease transfer.
	LeaseHandover = Second
	// SSTableIngestion lets Raft commands carry SSTables for bulk loads.
	SSTableIngestion = Second
	// Sampling enables kvpb.Sample, which picks spans of a range for table statistics.
	Sampling = Second
	// SequenceAllocation enables kvpb.AllocateSequence, which stores a counter ahead of the allocated values.
	SequenceAllocation = Second
	// Purges enables kvpb.Purge, which removes the data of dropped tables and indexes span by span.
	Purges = Second
	// Collations enables keys that sort strings by a language's collation.
	Collations = Second
	// MySQLDialect lets descriptors hold attributes that were declared in that dialect.
	MySQLDialect = Second
	// Journal stores the log entries of all single-replica ranges in one shared log.
	Journal = Third
	// AccessControl adds column privileges, default privileges, row-level security, and the limits and settings of
	// roles to descriptors. An older node would not enforce them, and would drop them when it rewrites a descriptor.
	AccessControl = Fourth
	// Watermarks guarantees that every binary that may open a store maintains the store's watermarks.
	Watermarks = Fourth
	// ProtobufRecords replaces the positional encodings in the files named legacy_encoding.go with Protocol Buffers.
	ProtobufRecords = Fifth
	// Routines enables procedures, and functions that must be called because they cannot be inlined. An older node
	// would take the body of each for a query.
	Routines = Sixth
	// SchemaFeatures enables index access methods, partitioning, inheritance and extensions as catalog objects. An
	// older node would write the wrong index entries, and would not route rows to partitions.
	SchemaFeatures = Seventh
	// PreparedTransactions enables kvpb.PersistLocks and prepared transaction records. An older node would abort a
	// prepared transaction as abandoned.
	PreparedTransactions = Eighth
	// StatementStatistics enables the extension pg_stat_statements, which an older node would not know.
	StatementStatistics = Ninth
	// Backups enables history scans and the jobs that users start. An older node would answer a history scan with only
	// the newest versions.
	Backups = Ninth
	// PlacementPolicies allows the parameters that place the replicas and leases of a database or a table.
	PlacementPolicies = Ninth
	// LargeObjectComments enables comments on large objects, which an older node would drop when it rewrites one.
	LargeObjectComments = Ninth
	// ConcurrentLoads lets several nodes load one index. An older leaseholder would take a key that another node has
	// just loaded for the result of a retry, and would miss the duplicate.
	ConcurrentLoads = Tenth
	// AnnouncedCommits enables kvpb.AnnounceCommit, kvpb.FinalizeTxn and kvpb.DeleteTxn. The recovery of an older node
	// would not know the receipts of intents that were resolved early.
	AnnouncedCommits = Eleventh
	// Sideloading lets a stored log entry refer to a file with its SSTable. An older binary would apply the entry
	// without the SSTable.
	Sideloading = Twelfth
	// ChangeStreams enables rangefeeds, the origin timestamps of versions, changefeeds, publications and subscriptions.
	// An older node could not decode a version that has an origin, and would drop publications from descriptors.
	ChangeStreams = Thirteenth
	// DerivedData enables incrementally maintained views and row TTL. An older node would not maintain the views, and
	// would return expired rows.
	DerivedData = Thirteenth
	// PropertyGraphs enables CREATE PROPERTY GRAPH. An older node could not parse a graph's stored definition, and
	// would drop the mark from its descriptor.
	PropertyGraphs = Fourteenth
)

// Binary is the range of cluster versions that a binary supports.
type Binary struct {
	// Own is the newest version whose formats the binary can send and write.
	Own Version `json:"own"`
	// Oldest is the oldest cluster version at which the binary can run as a node.
	Oldest Version `json:"oldest"`
}

// This describes the running binary.
var This = Binary{Own: Fourteenth, Oldest: First}

// OrFirst returns b, or the first release if b is zero because the binary reported no version.
func (b Binary) OrFirst() Binary {
	if b.Own == 0 {
		return Binary{Own: First, Oldest: First}
	}
	return b
}

// RefusedError reports that a binary does not support a cluster's version.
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
		"this binary is too new: it needs a cluster of at least version %d, and the cluster has version %d",
		e.Binary.Oldest, e.Cluster)
}

// Hint tells the operator how to resolve the error.
func (e *RefusedError) Hint() string {
	if e.Binary.Own < e.Cluster {
		return "start the node with the binary that the other nodes run; an upgrade cannot be rolled back " +
			"once it is finalized"
	}
	return fmt.Sprintf(
		"upgrade all nodes to a binary of version %d first, wait until the upgrade is finalized (cairn "+
			"upgrade status), "+"then upgrade to this binary",
		e.Binary.Oldest,
	)
}

// Check returns a *RefusedError unless the binary supports the cluster version. A version of 0 means First.
func (b Binary) Check(cluster Version) error {
	b, cluster = b.OrFirst(), max(cluster, First)
	if b.Own < cluster || b.Oldest > cluster {
		return &RefusedError{Binary: b, Cluster: cluster}
	}
	return nil
}

// Cluster holds the active cluster version as one node knows it. In a nil *Cluster all features of this binary are
// active, which is convenient for tests.
type Cluster struct{ active atomic.Uint32 }

// NewCluster returns a Cluster at version v. A version of 0 means First.
func NewCluster(v Version) *Cluster {
	c := &Cluster{}
	c.active.Store(uint32(max(v, First)))
	return c
}

// Active reports whether all nodes support a feature. Once it is true, it stays true.
func (c *Cluster) Active(feature Version) bool { return c == nil || c.Version() >= feature }

// Version returns the cluster's version.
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
