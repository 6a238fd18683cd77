package txn

// A flushed write costs three entries in the state engine: its intent, the deletion of the intent, and its version. A
// one-phase commit needs only the version. One transaction of a node at a time may therefore let its write buffer grow
// to Config.LargeBufferBytes, if its writes are on ranges that can commit them together (see kv.Committer). The other
// transactions flush at Config.BufferBytes, which bounds the memory of all buffers.

// maxBufferedLocks limits the locks of a transaction with a large buffer. They stay in the ranges' lock tables until
// the commit, and must leave room there for the locks of other transactions.
const maxBufferedLocks = 64 << 10

// localSender is implemented by a kv.Sender that knows which ranges have their only replica on this node.
type localSender interface {
	IsLocalOnly(key []byte) bool
}

// mustFlushLocked reports whether the write buffer is full. It claims the node's large buffer if that avoids a flush.
func (t *Txn) mustFlushLocked() bool {
	if t.buffer.sizeBytes <= t.db.config.BufferBytes {
		return false
	}
	sender, ok := t.db.config.Sender.(localSender)
	if !ok || t.hasIntents || t.lockedKeys > maxBufferedLocks || t.buffer.sizeBytes > t.db.config.LargeBufferBytes ||
		t.buffer.dataBytes() > maxCommitBytes {
		return true
	}
	if t.db.largeBuffer.Load() == t {
		return false
	}
	first, _ := t.buffer.keys.Min()
	last, _ := t.buffer.keys.Max()
	return !sender.IsLocalOnly(first.key) || !sender.IsLocalOnly(last.key) || !t.db.largeBuffer.CompareAndSwap(nil, t)
}

// releaseLargeBuffer lets another transaction have the node's large buffer, if this one has it.
func (t *Txn) releaseLargeBuffer() {
	if t.db.largeBuffer.Load() == t {
		t.db.largeBuffer.CompareAndSwap(t, nil)
	}
}
