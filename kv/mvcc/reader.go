package mvcc

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// ReadOptions control which versions and intents a read sees.
type ReadOptions struct {
	Timestamp hlc.Timestamp
	// UncertaintyLimit is the end of the transaction's uncertainty interval. A version in (Timestamp, UncertaintyLimit]
	// may have been committed before the transaction began, unless it was written after LocalLimit, the transaction's
	// observed timestamp for this node. Zero means that nothing is uncertain.
	UncertaintyLimit, LocalLimit hlc.Timestamp
	// Pusher, unless nil, knows the transactions that were pushed above Timestamp. The read ignores their intents.
	Pusher interface{ Pushed(kvpb.TxnID) bool }
	// Txn is the reading transaction, or nil. It sees its own intents up to Sequence.
	Txn      *kvpb.Transaction
	Sequence int32
	// Newest is set for locking reads. A version above Timestamp then causes a *kvpb.WriteTooOldError, and every intent
	// of another transaction is a conflict, except as described for KeyShare.
	Newest bool
	// KeyShare is set for FOR KEY SHARE, which does not conflict with a weak intent. Such an intent then blocks the
	// read only as it would block a non-locking read. If Existence is also set, the read ignores weak intents, because
	// it needs only the existence of the key and a weak intent does not change that.
	KeyShare, Existence bool
	// Skip, unless nil, selects the keys that SKIP LOCKED omits. If SkipIntent is set, keys with intents of other
	// transactions are omitted too, and it is called with each of those.
	Skip       func(key []byte) bool
	SkipIntent func(*kvpb.TxnMeta)
	// SkipAbove, if set, makes a locking read omit the keys that were written after it, unless that is uncertain. See
	// kvpb.Header.SkipAbove.
	SkipAbove hlc.Timestamp
	// MaxKeys and TargetBytes limit a scan. Zero means no limit. A scan returns at least one row regardless of
	// TargetBytes.
	MaxKeys, TargetBytes int64
	// Since, if set, makes a forward scan return all versions in (Since, Timestamp]. See history.go.
	Since hlc.Timestamp
	// Origins makes a history scan return values in the form that DecodeVersion reads.
	Origins bool
	// Buffer, if set, provides the memory for a scan's rows.
	Buffer *kvpb.Buffer
}

// maxConflicts is the maximum number of conflicting intents that one read reports.
const maxConflicts = 128

// Reader reads from a consistent view of the state engine, which is fixed when its first iterator is opened. It is not
// safe for concurrent use. NewReader and Close use a pool.
type Reader struct {
	from engine.Reader
	// hasLocks is false if the caller knows that the range has no intents. That saves one lookup per read.
	hasLocks bool
	// If narrowed is true, only lockedKeys, which are sorted, can have intents.
	narrowed   bool
	lockedKeys [][]byte
	// absent is set by ExpectAbsentKeys.
	absent bool
	// dead and deadMark are set by SkipDead. deadFrom and deadLast are buffers of deadRun.
	dead               *DeadSpans
	deadMark           uint64
	deadFrom, deadLast []byte

	// ended, if set, identifies finished transactions. The following fields cache its most recent answer.
	ended    Ended
	asked    bool
	askedFor kvpb.TxnID
	answer   *kvpb.Transaction

	// cached is the row cache as of the view, and cachedValue is a buffer for it. checker is set by OpenLazily.
	cached      engine.Rows
	cachedValue []byte
	checker     ViewChecker

	versions, locks *pebble.Iterator
	sweep           sweep
	options         pebble.IterOptions
	scratch         []byte // buffer for an engine key
	key             []byte // key of a scan's current row
	intent          Intent

	// bounded is true if versions still has the bounds of the previous scan. If the next scan starts shortly after it,
	// Pebble continues from its current position instead of seeking.
	bounded bool
	// block and rows are memory left over from earlier scans, which later scans of the same batch use.
	block    []byte
	rows     []kvpb.KeyValue
	rowsMade int
}

var readers = sync.Pool{New: func() any { return new(Reader) }}

// NewReader returns a reader over from. The caller may pass false for hasLocks only if the keys to be read have no
// intents.
func NewReader(from engine.Reader, hasLocks bool) *Reader {
	r := readers.Get().(*Reader)
	r.from, r.hasLocks = from, hasLocks
	return r
}

// OnlyLocksAt declares that no keys other than locked, which must be sorted, have intents. It must be called before
// Open. The reader retains the slice until Close.
func (r *Reader) OnlyLocksAt(locked [][]byte) {
	if invariants.Enabled && !slices.IsSortedFunc(locked, bytes.Compare) {
		invariants.Violated("the keys with intents are not sorted: %x", locked)
	}
	r.narrowed, r.lockedKeys = true, locked
	r.hasLocks = len(locked) > 0
}

// ExpectAbsentKeys declares that many lookups follow whose keys may well not exist. They then also consult the Bloom
// filters of Pebble's last level, which are too large to be loaded for a few keys. It must be called before Open.
func (r *Reader) ExpectAbsentKeys() { r.absent = true }

// lockedIn returns the locked keys of a narrowed reader that are in span.
func (r *Reader) lockedIn(span kvpb.Span) [][]byte {
	from, _ := slices.BinarySearchFunc(r.lockedKeys, span.Key, bytes.Compare)
	to, _ := slices.BinarySearchFunc(r.lockedKeys, span.EndKey, bytes.Compare)
	return r.lockedKeys[from:to]
}

// Open opens the view. Reads call it automatically. A caller calls it explicitly if it must check a condition after the
// view has been fixed.
func (r *Reader) Open() error {
	if r.bounded {
		r.versions.SetBounds(nil, nil)
		r.bounded = false
	}
	if r.versions != nil {
		return nil
	}
	var err error
	r.options = pebble.IterOptions{KeyTypes: pebble.IterKeyTypePointsOnly, UseL6Filters: r.absent}
	r.cached = engine.RowsOf(r.from)
	r.versions, err = r.from.NewIter(&r.options)
	if err == nil && r.hasLocks {
		r.locks, err = r.versions.Clone(pebble.CloneOptions{IterOptions: &r.options})
	}
	if err == nil && r.checker != nil {
		err = r.checker.CheckView()
	}
	return err
}

// Renew makes later reads see the writes that have been added to the underlying indexed batch.
func (r *Reader) Renew() error { return r.closeIterators() }

func (r *Reader) closeIterators() error {
	err := r.sweep.close()
	if r.versions != nil {
		err = errors.Join(err, r.versions.Close())
	}
	if r.locks != nil {
		err = errors.Join(err, r.locks.Close())
	}
	r.versions, r.locks, r.bounded, r.cached = nil, nil, false, engine.Rows{}
	return err
}

// Close returns the reader to the pool and reports any errors of its iterators.
func (r *Reader) Close() error {
	err := r.closeIterators()
	r.from, r.intent, r.block, r.rows, r.rowsMade = nil, Intent{}, nil, nil, 0
	r.narrowed, r.lockedKeys, r.absent, r.dead, r.checker = false, nil, false, nil, nil
	r.ended, r.asked, r.answer, r.sweep = nil, false, nil, sweep{}
	if max(cap(r.scratch), cap(r.key), cap(r.deadFrom), cap(r.deadLast)) > 4<<10 {
		r.scratch, r.key, r.deadFrom, r.deadLast = nil, nil, nil, nil
	}
	readers.Put(r)
	return err
}

// IntentAt returns the intent on key, or nil if there is none. The result is valid until the next call.
func (r *Reader) IntentAt(key []byte) (*Intent, error) {
	if !r.hasLocks {
		return nil, nil
	}
	if r.narrowed {
		if _, locked := slices.BinarySearchFunc(r.lockedKeys, key, bytes.Compare); !locked {
			return nil, nil
		}
	}
	if err := r.Open(); err != nil {
		return nil, err
	}
	r.scratch = append(keys.AppendLock(r.scratch[:0], key), 0)
	if !r.locks.SeekPrefixGE(r.scratch) {
		return nil, r.locks.Error()
	}
	value, err := r.locks.ValueAndErr()
	if err != nil {
		return nil, err
	}
	return &r.intent, r.intent.decode(value)
}

// OwnSequence returns the sequence number of txn's last write to key that has not been rolled back, or 0 if there is
// none. txn may be nil.
func (r *Reader) OwnSequence(key []byte, txn *kvpb.Transaction) (int64, error) {
	i, err := r.IntentAt(key)
	if err != nil || i == nil || txn == nil || i.Txn.ID != txn.ID || i.Txn.Epoch != txn.Epoch {
		return 0, err
	}
	if kept := i.keep(txn.IgnoredSeqNums); len(kept) > 0 {
		return int64(kept[len(kept)-1].Sequence), nil
	}
	return 0, nil
}

// sees classifies an intent for a read. own is true if the reading transaction wrote value at or before o.Sequence.
// conflict is true if the intent blocks the read. If neither is true, the read ignores the intent.
func (o *ReadOptions) sees(i *Intent) (value []byte, own, conflict bool, err error) {
	if o.Txn != nil && i.Txn.ID == o.Txn.ID {
		switch {
		case i.Txn.Epoch > o.Txn.Epoch:
			// This is a delayed request from an earlier epoch.
			return nil, false, false, &kvpb.TransactionRetryError{Reason: kvpb.RetrySerializable}
		case i.Txn.Epoch < o.Txn.Epoch:
			return nil, false, false, nil
		}
		value, own = i.at(o.Sequence, o.Txn.IgnoredSeqNums)
		return value, own, false, nil
	}
	switch {
	case o.KeyShare && i.Weak:
		if o.Existence {
			return nil, false, false, nil
		}
	case o.Newest:
		return nil, false, true, nil
	}
	if o.Pusher != nil && o.Pusher.Pushed(i.Txn.ID) {
		return nil, false, false, nil
	}
	if i.Txn.WriteTimestamp.LessEq(o.Timestamp) {
		return nil, false, !faultinject.Broken(faultinject.ReadsWaitForIntents), nil
	}
	// The intent's transaction may have committed before this transaction began.
	uncertain := i.Txn.WriteTimestamp.LessEq(o.UncertaintyLimit) && (i.Local.IsEmpty() || i.Local.LessEq(o.LocalLimit))
	return nil, false, uncertain, nil
}

// isUncertain reports whether a version above the read timestamp may have been committed before the transaction began.
// local is as returned by decodeValue.
func (o *ReadOptions) isUncertain(at, local hlc.Timestamp) bool {
	return at.LessEq(o.UncertaintyLimit) && cmp.Or(local, at).LessEq(o.LocalLimit)
}

// skips reports whether SkipAbove omits a key with the given newest version.
func (o *ReadOptions) skips(at, local hlc.Timestamp) bool {
	return o.Newest && !o.SkipAbove.IsEmpty() && o.SkipAbove.Max(o.Timestamp).Less(at) && !o.isUncertain(at, local)
}

// Get returns a copy of the value of key that is visible under o, or nil if there is none, and the timestamp of its
// version. A conflict is a *kvpb.LockConflictError, a *kvpb.UncertaintyError or, for a locking read, a
// *kvpb.WriteTooOldError.
func (r *Reader) Get(key []byte, o *ReadOptions) (value []byte, at hlc.Timestamp, err error) {
	if o.Skip != nil && o.Skip(key) {
		return nil, at, nil
	}
	intent, err := r.IntentAt(key)
	if err != nil {
		return nil, at, err
	}
	if intent != nil {
		value, own, conflict, err := o.sees(intent)
		switch {
		case err != nil:
			return nil, at, err
		case own:
			return bytes.Clone(value), intent.Txn.WriteTimestamp, nil
		case conflict:
			settled, known := r.settle(intent)
			if !known && o.SkipIntent != nil {
				o.SkipIntent(&intent.Txn)
				return nil, at, nil
			} else if !known {
				return nil, at, &kvpb.LockConflictError{Locks: []kvpb.Lock{intent.lock(key)}}
			}
			if settled.version && o.skips(settled.at, settled.local) {
				return nil, at, nil
			}
			done, err := settled.seenBy(o, key)
			if err != nil {
				return nil, at, err
			} else if done {
				return bytes.Clone(settled.value), settled.at, nil
			}
		}
	}
	value, at, err = r.getVersion(key, o)
	return bytes.Clone(value), at, err
}

// getVersion is Get without regard to intents. The value is valid until the next call.
func (r *Reader) getVersion(key []byte, o *ReadOptions) (value []byte, at hlc.Timestamp, err error) {
	row, versions, err := r.newestRow(key, true)
	if err != nil || !row.Exists() {
		return nil, at, err
	}
	if row.Timestamp.LessEq(o.Timestamp) {
		value, _, err = decodeValue(row.Value)
		return value, row.Timestamp, err
	}
	if versions == nil {
		if err := r.Open(); err != nil {
			return nil, at, err
		}
		top := o.Timestamp.Max(o.UncertaintyLimit)
		if o.Newest {
			top = hlc.Timestamp{}
		}
		r.scratch = engine.AppendVersion(r.scratch[:0], key, top)
		if versions, err = seekVersion(r.versions, r.scratch); versions == nil {
			return nil, at, err
		}
	}
	return r.visible(versions, key, o)
}

// GetImmutable returns a copy of any value that key has had, committed or not, or nil if there is none. See
// kvpb.Request.Immutable.
func (r *Reader) GetImmutable(key []byte) ([]byte, error) {
	intent, err := r.IntentAt(key)
	if err != nil {
		return nil, err
	}
	if intent != nil {
		for _, p := range intent.keep(nil) {
			if p.Value != nil {
				return bytes.Clone(p.Value), nil
			}
		}
	}
	if err := r.Open(); err != nil {
		return nil, err
	}
	r.scratch = engine.AppendKey(r.scratch[:0], key)
	for valid := r.versions.SeekPrefixGE(r.scratch); valid; valid = r.versions.Next() {
		raw, err := r.versions.ValueAndErr()
		if err != nil {
			return nil, err
		}
		if value, _, err := decodeValue(raw); value != nil || err != nil {
			return bytes.Clone(value), err
		}
	}
	return nil, r.versions.Error()
}

// lock describes the intent for a conflict error. The result shares no memory with the intent.
func (i *Intent) lock(key []byte) kvpb.Lock {
	meta := i.Txn
	meta.Key = bytes.Clone(meta.Key)
	return kvpb.Lock{Key: bytes.Clone(key), Txn: meta, Strength: i.Strength()}
}

// stepsBeforeSeek is how many versions a read steps over before it seeks instead.
const stepsBeforeSeek = 4

// visible returns the value of key that is visible under o, or nil if there is none. The iterator must be at a version
// of key that is at least as new as any version that o can see. It is left at the visible version, at an older one, or
// past key.
func (r *Reader) visible(
	versions *pebble.Iterator, key []byte, o *ReadOptions,
) (value []byte, at hlc.Timestamp, err error) {
	top := o.Timestamp.Max(o.UncertaintyLimit)
	for steps := 0; ; steps++ {
		_, ts, err := engine.DecodeKey(versions.Key())
		if err != nil {
			return nil, at, err
		}
		raw, err := versions.ValueAndErr()
		if err != nil {
			return nil, at, err
		}
		value, local, err := decodeValue(raw)
		if err != nil {
			return nil, at, err
		}
		if ts.LessEq(o.Timestamp) {
			return value, ts, nil
		}
		if o.skips(ts, local) {
			return nil, at, nil
		}
		if o.Newest {
			trail, _ := splitTrail(raw)
			return nil, at, &kvpb.WriteTooOldError{
				Key: bytes.Clone(key), Timestamp: o.Timestamp, Actual: ts.Next(), Deleted: value == nil,
				Moved: kvpb.HasMoved(trail),
			}
		}
		if o.isUncertain(ts, local) {
			return nil, at, &kvpb.UncertaintyError{
				Key: bytes.Clone(key), Read: o.Timestamp, Existing: ts, Local: o.LocalLimit,
			}
		}
		if steps < stepsBeforeSeek {
			if !versions.Next() {
				return nil, at, versions.Error()
			}
		} else {
			target := o.Timestamp
			if top.Less(ts) {
				target = top
			}
			r.scratch = engine.AppendVersion(r.scratch[:0], key, target)
			if !versions.SeekGE(r.scratch) {
				return nil, at, versions.Error()
			}
		}
		if !engine.SamePrefix(versions.Key(), key) {
			return nil, at, nil
		}
	}
}
