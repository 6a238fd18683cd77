package raftstore

import (
	"context"
	"io"

	"github.com/cairndb/cairn/kv/kvpb"
)

// Transport carries messages to other stores. Send must not block: it takes ownership of the messages, and returns
// false if they will probably be lost. Snapshot blocks until the receiver has accepted the snapshot or has failed.
type Transport interface {
	Send(to kvpb.StoreID, messages []Message) bool
	Snapshot(ctx context.Context, header SnapshotHeader, content io.Reader) error
}
