package mvcc

import (
	"bytes"
	"math"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn/hlc"
)

// Ended knows of transactions that have ended. A large transaction leaves a
// million intents, which are resolved long after it has ended; whoever meets
// them meanwhile reads through them:
//
//	committed, of its epoch, at or below its timestamp → a version at that timestamp
//	anything else of one that has ended                → nothing
//
// which is what Resolve makes of them.
type Ended interface {
	// Ended returns the transaction if it is known to have ended, and was before
	// the reader's view was fixed: otherwise the intents of one that is taken for
	// aborted, since it left no record, may be versions by now. nil: it may live.
	Ended(id kvpb.TxnID) *kvpb.Transaction
}

// settled is what an intent of a transaction that has ended stands for.
type settled struct {
	// version: it is a version of value, nil for a deletion, at a timestamp.
	// Otherwise it is nothing.
	version bool
	value   []byte // the intent's memory
	at      hlc.Timestamp
	local   hlc.Timestamp // as decodeValue returns it
}

// ReadThrough makes the reader take the intents of transactions that e knows to
// have ended for what they stand for. To be called before Open, until which e
// learns. Writers resolve such intents of committed ones on their way.
func (r *Reader) ReadThrough(e Ended) { r.ended = e }

// settle returns what the intent stands for if its transaction is known to have
// ended.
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

// settle says what the intent stands for now that its transaction has ended.
func (i *Intent) settle(status kvpb.TxnStatus, ended *kvpb.TxnMeta, ignored []kvpb.SequenceRange) (s settled) {
	if status != kvpb.Committed || i.Txn.Epoch != ended.Epoch || ended.WriteTimestamp.Less(i.Txn.WriteTimestamp) {
		return s
	}
	if faultinject.Broken(faultinject.RolledBackIsGone) {
		ignored = nil
	}
	s.value, s.version = i.at(math.MaxInt32, ignored)
	s.at, s.local = ended.WriteTimestamp, i.Local
	if s.at.LessEq(s.local) {
		s.local = hlc.Timestamp{}
	}
	return s
}

// seenBy says what a read sees of a settled intent on key: done where it is the
// value, nil for a deletion; otherwise the versions below count. An error as
// visible returns them.
func (s *settled) seenBy(o *ReadOptions, key []byte) (done bool, err error) {
	switch {
	case !s.version:
		return false, nil
	case s.at.LessEq(o.Timestamp):
		return true, nil
	case o.Newest:
		return false, &kvpb.WriteTooOldError{
			Key: bytes.Clone(key), Timestamp: o.Timestamp, Actual: s.at.Next(), Deleted: s.value == nil,
		}
	}
	local := s.local
	if local.IsEmpty() {
		local = s.at
	}
	if s.at.LessEq(o.UncertaintyLimit) && local.LessEq(o.LocalLimit) {
		return false, &kvpb.UncertaintyError{
			Key: bytes.Clone(key), Read: o.Timestamp, Existing: s.at, Local: o.LocalLimit,
		}
	}
	return false, nil
}

// refreshed checks what a refresh of key from one time to another meets: the
// intent must not stand for a version in between.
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

// overwrite resolves the intent that a committed transaction left on key into
// the writer's batch, and returns the version that it becomes as the newest one.
// ok is false where the intent must be resolved before.
func (w *Writer) overwrite(key []byte, i *Intent) (p previous, value []byte, ok bool, err error) {
	if w.Batch.Indexed() {
		return p, nil, false, nil // it may be met again
	}
	s, known := w.settle(i)
	if !known || w.answer.Status != kvpb.Committed {
		return p, nil, false, nil // an aborted one may have to be told
	}
	a := &kvpb.ResolveArgs{Txn: w.answer.TxnMeta, Status: kvpb.Committed, IgnoredSeqNums: w.answer.IgnoredSeqNums}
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

// Settled is an intent of a committed transaction that a writer has resolved
// because it was in a write's way.
type Settled struct {
	Key  []byte
	Args *kvpb.ResolveArgs
}
