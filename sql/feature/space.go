package feature

import (
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// SpaceRequest is a step of cairn.free_space. The zero value only asks for the sizes.
type SpaceRequest struct {
	// Cutoff, unless it is empty, makes the node delete the earlier history of the ranges whose leases it has.
	Cutoff hlc.Timestamp
	// Compact makes the node compact its store, once its replicas have reached the log indexes in Applied.
	Compact bool
	Applied map[kvpb.RangeID]uint64
}

// SpaceReport is a node's state after a SpaceRequest.
type SpaceReport struct {
	UsedBytes, AvailableBytes int64
	// Applied holds the log index of each range after the deletion of its history.
	Applied map[kvpb.RangeID]uint64
	// HeldBack tells the operator why some space has not been freed.
	HeldBack []string
}
