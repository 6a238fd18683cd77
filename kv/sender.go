// Package kv routes batches of requests to the ranges that hold their keys.
//
//	txn → Router (this package) ─┬→ kv/server on this node   (a function call)
//	                             └→ kv/rpc → kv/server on another node
//
// The router, the RPC client and the server all implement Sender, so they are interchangeable. The router finds a key's
// range in its cache (range_cache.go) or in the meta range, which stores each range's descriptor under its end key. It
// splits batches that span ranges (send.go), and retries them as leases and replicas move (router.go).
package kv

import (
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
)

// Sender executes a batch. It returns a *kvpb.Error if a replica refuses it. The caller must not modify the batch until
// Send returns. A Sender is safe for concurrent use.
type Sender interface {
	Send(context.Context, *kvpb.BatchRequest) (*kvpb.BatchResponse, error)
}
