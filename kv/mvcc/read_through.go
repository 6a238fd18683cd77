package mvcc

import (
	"bytes"
	"math"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Ended identifies transactions that have committed or aborted. A large transaction can leave a million intents, which
// are resolved long after it ends. Until then, a reader interprets each intent as Resolve would:
//
//	committed, same epoch, at or below the commit timestamp → a version at the commit timestamp
//	any other intent of a finished transaction              → nothing
type Ended interface {
	// Ended returns the transaction if it was known to have ended before the reader's view was opened, and nil
	// otherwise. The order matters because a transaction without a record is reported as aborted, although it may have
	// committed and had its intents resolved after the view was opened.
	Ended(id kvpb.TxnID) *kvpb.Transaction
}

// settled is the outcome of resolving an intent of a finished transaction.
type settled struct {
	// version is true if the intent becomes a version, and false if it is discarded.
	version bool
	value   []byte // nil for a tombstone; aliases the intent's memory
	at      hlc.Timestamp
	local   hlc.Timestamp // as returned by decodeValue
	origin  hlc.Timestamp
	trail   []byte // see kvpb.Departure
}

// ReadThrough makes the reader treat the intents of transactions that e knows to have ended as if they were resolved.
// It must be called before Open, and e must not report anything that it learns after Open. A Writer also resolves the
// intents of committed transactions on the keys that it writes.
func (r *Reader) ReadThrough(e Ended) { r.ended = e }

// settle returns the outcome of resolving the intent, if its transaction is known to have ended.
func (r *Reader) settle(i *Intent) (s settled, known bool) {
	if r.ended == nil {
		return s, false
	}
	if !r.asked || r.askedFor != i.Txn.ID {
		r.asked, r.askedFor, r.answer = true, i.Txn.ID, r.ended.Ended(i.Txn.ID)
	}
	if r.answer == nil {
		return s, false
	}
	return i.settle(r.answer.Status, &r.answer.TxnMeta, r.answer.IgnoredSeqNums), true
}

// settle returns the outcome of resolving the intent, given its transaction's final state.
func (i *Intent) settle(status kvpb.TxnStatus, ended *kvpb.TxnMeta, ignored []kvpb.SequenceRange) (s settled) {
	if status != kvpb.Committed || i.Txn.Epoch != ended.Epoch || ended.WriteTimestamp.Less(i.Txn.WriteTimestamp) {
		return s
	}
	if faultinject.Broken(faultinject.RolledBackIsGone) {
		ignored = nil
	}
	s.value, s.version = i.at(math.MaxInt32, ignored)
	s.at, s.local, s.origin, s.trail = ended.WriteTimestamp, i.Local, i.Txn.Origin, i.keptTrail(ignored)
	if s.at.LessEq(s.local) {
		s.local = hlc.Timestamp{}
	}
	return s
}

// seenBy determines how a read sees a settled intent on key. If done is true, the read returns the intent's value.
// Otherwise it continues with the older versions. The errors are those of Reader.visible.
func (s *settled) seenBy(o *ReadOptions, key []byte) (done bool, err error) {
	switch {
	case !s.version:
		return false, nil
	case s.at.LessEq(o.Timestamp):
		return true, nil
	case o.Newest:
		return false, &kvpb.WriteTooOldError{
			Key: bytes.Clone(key), Timestamp: o.Timestamp, Actual: s.at.Next(), Deleted: s.value == nil,
			Moved: kvpb.HasMoved(s.trail),
		}
	case o.isUncertain(s.at, s.local):
		return false, &kvpb.UncertaintyError{
			Key: bytes.Clone(key), Read: o.Timestamp, Existing: s.at, Local: o.LocalLimit,
		}
	}
	return false, nil
}

// refreshed checks an intent that a refresh of key has found. The refresh fails if the intent is, or may become, a
// version in (from, to].
func (r *Reader) refreshed(key []byte, i *Intent, id kvpb.TxnID, from, to hlc.Timestamp) error {
	if i.Txn.ID == id || to.Less(i.Txn.WriteTimestamp) {
		return nil
	}
	at := i.Txn.WriteTimestamp
	if s, known := r.settle(i); known {
		if !s.version || s.at.LessEq(from) || to.Less(s.at) {
			return nil
		}
		at = s.at
	}
	return refreshFailed(key, i.Txn, at)
}

// overwrite resolves a committed transaction's intent on key in the writer's batch and returns the key's newest
// version. If ok is false, the caller must report a conflict so that the intent is resolved first.
func (w *Writer) overwrite(key []byte, i *Intent) (p previous, value []byte, ok bool, err error) {
	if w.Batch.Indexed() {
		return p, nil, false, nil // A later request of the batch could see the intent again.
	}
	s, known := w.settle(i)
	if !known || w.answer.Status != kvpb.Committed {
		return p, nil, false, nil // An aborted transaction may need an abort span entry.
	}
	w.settledBytes += len(s.value)
	if w.HasSettledEnough() && len(w.Settled) > 0 {
		return p, nil, false, nil
	}
	a := w.answer.Resolution()
	a.Persisted = false
	if err := w.resolve(key, i, a); err != nil {
		return p, nil, false, err
	}
	w.Settled = append(w.Settled, Settled{key, a})
	if !s.version {
		p, value, err = w.newest(key)
		return p, value, true, err
	}
	return previous{exists: true, at: s.at, live: s.value != nil, size: len(w.valueBuffer)}, s.value, true, nil
}

// maxSettledBytes limits the values that the writes of a batch copy from the intents that they resolve. A small batch
// of deletions could otherwise become a Raft entry of any size.
const maxSettledBytes = 4 << 20

// HasSettledEnough reports whether the writer has stopped resolving intents for that reason.
func (w *Writer) HasSettledEnough() bool { return w.settledBytes > maxSettledBytes }

// AppendCommitted appends the intent on key to locks, if its transaction is known to have committed.
func (w *Writer) AppendCommitted(locks []kvpb.Lock, key []byte) ([]kvpb.Lock, error) {
	i, err := w.IntentAt(key)
	if i == nil || err != nil {
		return locks, err
	}
	if _, known := w.settle(i); known && w.answer.Status == kvpb.Committed {
		locks = append(locks, i.lock(key))
	}
	return locks, nil
}

// Settled is an intent of a committed transaction that a Writer resolved because it blocked a write.
type Settled struct {
	Key  []byte
	Args *kvpb.ResolveArgs
}
