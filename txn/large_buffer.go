package txn

import "github.com/cairndb/cairn/txn/commit"

// A flushed write costs three entries in the state engine: its intent, the deletion of the intent, and its version. A
// one-phase commit needs only the version. One transaction of a node at a time may therefore let its write buffer grow
// to Config.LargeBufferBytes, if its writes are on one range. The other transactions flush at Config.BufferBytes, or
// sooner if the buffers of all transactions together are large.

// A buffer of up to smallBufferBytes is not counted. The others are flushed while they take more than sharedBuffers
// times Config.BufferBytes together.
const (
	smallBufferBytes = 256 << 10
	sharedBuffers    = 32
)

// rangeLocator is implemented by kv.Router.
type rangeLocator interface {
	InOneRange(first, last []byte) bool
}

// mustFlushLocked reports whether the write buffer is full. It takes the node's large buffer if that avoids a flush.
func (t *Txn) mustFlushLocked() bool {
	if size := t.buffer.sizeBytes; size <= t.db.config.BufferBytes {
		return size > smallBufferBytes && t.countBuffer(size) > sharedBuffers*int64(t.db.config.BufferBytes)
	}
	sender, ok := t.db.config.Sender.(rangeLocator)
	if !ok || t.hasIntents || t.buffer.sizeBytes > t.db.config.LargeBufferBytes ||
		t.buffer.dataBytes() > commit.MaxBytes {
		return true
	}
	if t.db.largeBuffer.Load() == t {
		return false
	}
	return !sender.InOneRange(t.buffer.bounds()) || !t.db.largeBuffer.CompareAndSwap(nil, t)
}

// countBuffer sets the transaction's part of DB.buffered, and returns the total.
func (t *Txn) countBuffer(bytes int) int64 {
	return t.db.buffered.Add(int64(bytes) - t.counted.Swap(int64(bytes)))
}

// releaseBuffer stops counting the transaction's buffer. It lets another transaction have the node's large buffer, if
// this one has it.
func (t *Txn) releaseBuffer() {
	if t.counted.Load() != 0 {
		t.countBuffer(0)
	}
	if t.db.largeBuffer.Load() == t {
		t.db.largeBuffer.CompareAndSwap(t, nil)
	}
}
