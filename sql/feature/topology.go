package feature

import (
	"context"
	"time"

	"github.com/cairndb/cairn/kv/eventlog"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Topology describes the cluster for cairn.nodes and cairn.ranges. It is safe for concurrent use.
type Topology interface {
	// Nodes returns all nodes, ordered by ID.
	Nodes() []NodeStatus
	// Ranges returns ranges that cover the key space, in key order. It fails only if the context ends.
	Ranges(context.Context) ([]RangeStatus, error)
	// Events returns the cluster's recent events, the oldest first.
	Events(context.Context) ([]eventlog.Event, error)
	// FreeSpace makes a node take a step of cairn.free_space.
	FreeSpace(context.Context, kvpb.NodeID, *SpaceRequest) (*SpaceReport, error)
	// RestoreSettings adopts those of a backup's cluster settings that have not been set in this cluster. They are a
	// kv/cluster.Settings as JSON.
	RestoreSettings(ctx context.Context, settings []byte) error
}

// NodeStatus is a row of cairn.nodes. See docs/reference/system-views.md for the fields.
type NodeStatus struct {
	ID                                       kvpb.NodeID
	Status, Membership, Problem              string
	SQLAddress, RPCAddress, HTTPAddress      string
	Locality, Version                        string
	Started, LastHeartbeat                   time.Time
	Replicas, Leases                         int64
	UsedBytes, AvailableBytes, CapacityBytes int64
	Reads, Writes                            float64 // requests per second
}

// RangeStatus is a row of cairn.ranges without the names of its tables.
type RangeStatus struct {
	ID                    kvpb.RangeID // 0 for keys of which no reachable node has a replica
	Start, End            []byte
	Status                string
	Violation             string // of the placement policy; empty if there is none
	Replicas, Learners    []kvpb.NodeID
	Leaseholder           kvpb.NodeID // 0 if unknown
	LiveBytes, TotalBytes int64
	Reads, Writes         float64 // requests per second
}
