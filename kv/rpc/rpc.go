// Package rpc carries messages between nodes: batches of KV requests, Raft messages, snapshots, and small JSON calls.
// Snapshots and calls use storj.io/drpc. Batches and Raft messages are sent as plain frames (frames.go).
//
//	Dialer ── pooled connections, each with one call at a time ──→ Server ──→ kv.Sender
//	Transport (raftstore.Transport) ── streams to each peer ─────→ Server ──→ raftstore.Store
//
// Nodes begin each connection by checking that they are members of one cluster (greeting.go).
// If the link to a node is broken, its connections pass through a third node (relay.go).
//
// The caller provides the listener and the dial function, so the package never opens a socket itself and can run on a
// simulated network. All types are safe for concurrent use.
package rpc

import (
	"encoding/json"
	"fmt"

	"storj.io/drpc"
	"storj.io/drpc/drpcmanager"
	"storj.io/drpc/drpcstream"
	"storj.io/drpc/drpcwire"
)

// maxMessageBytes limits the size of a message, and thus the memory that a peer can make a node buffer.
const maxMessageBytes = 256 << 20

// The names of the RPC methods. They are sent between nodes and must not change.
const (
	methodSnapshot = "/cairn.Raft/Snapshot"
	methodPing     = "/cairn.Link/Ping"
	jsonPrefix     = "/cairn.JSON/"
	binaryPrefix   = "/cairn.Binary/"
)

// managerOptions returns the options of a drpc connection. A streaming connection flushes each message immediately. If
// calls is set, flushing is manual, so that a message and the end of its stream go out in one write.
func managerOptions(calls bool) drpcmanager.Options {
	return drpcmanager.Options{
		Reader: drpcwire.ReaderOptions{MaximumBufferSize: maxMessageBytes},
		Stream: drpcstream.Options{ManualFlush: calls, SplitSize: chunkBytes, MaximumBufferSize: chunkBytes},
	}
}

// frame is an encoded message.
type frame struct{ bytes []byte }

// frameEncoding is the drpc encoding of *frame. Unmarshal copies the message into the frame's existing buffer, because
// drpc reuses its own.
type frameEncoding struct{}

func (frameEncoding) Marshal(m drpc.Message) ([]byte, error) { return m.(*frame).bytes, nil }

// MarshalAppend saves drpc a copy. Ignoring the buffer is safe, because drpc passes the previous result truncated to
// length zero, and only reads the new result.
func (frameEncoding) MarshalAppend(_ []byte, m drpc.Message) ([]byte, error) {
	return m.(*frame).bytes, nil
}

func (frameEncoding) Unmarshal(b []byte, m drpc.Message) error {
	f := m.(*frame)
	f.bytes = append(f.bytes[:0], b...)
	return nil
}

// RemoteError holds the text of an error that another node's handler returned.
type RemoteError struct{ Message string }

func (e *RemoteError) Error() string { return e.Message }

// reply is the response to a JSON call. Exactly one field is set.
type reply struct {
	Error  string          `json:"error,omitempty"`
	Result json.RawMessage `json:"result,omitempty"`
}

func decodeReply(b []byte, into any) error {
	var r reply
	if err := json.Unmarshal(b, &r); err != nil {
		return fmt.Errorf("rpc: malformed reply: %w", err)
	}
	if r.Error != "" {
		return &RemoteError{Message: r.Error}
	}
	return json.Unmarshal(r.Result, into)
}
