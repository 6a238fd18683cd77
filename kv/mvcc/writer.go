package mvcc

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// Writer evaluates writes into a batch. Each method checks for conflicts before it writes. It returns a
// *kvpb.LockConflictError for another transaction's intent, and a *kvpb.WriteTooOldError for a version at or above the
// write's timestamp. After an error the caller must discard the batch.
type Writer struct {
	*Reader
	Batch *pebble.Batch
	// Stats is the batch's change to the range's statistics.
	Stats kvpb.RangeStatistics
	// LeftStats is the part of Stats for the versions before the address SplitKey, which may be nil.
	LeftStats kvpb.RangeStatistics
	SplitKey  []byte

	// Txn is nil for non-transactional writes, which create versions at Timestamp.
	Txn *kvpb.Transaction
	// Timestamp is the write timestamp.
	Timestamp hlc.Timestamp
	// ReadTimestamp is the timestamp at which conditions are evaluated. A newer version makes a conditional write fail
	// with a *kvpb.WriteTooOldError.
	ReadTimestamp hlc.Timestamp
	// Direct is set for a one-phase commit. The writer then creates versions at Timestamp instead of intents.
	Direct bool
	// Weak is set if the writes do not change the key columns of their rows. See Intent.Weak.
	Weak bool
	// Trail and Earlier are the fields of the next write's kvpb.Request.
	Trail   []byte
	Earlier []kvpb.Provisional
	// MaxEarlierBytes, unless it is 0, limits the replaced values that an intent keeps for savepoints and cursors. Each
	// write of the key copies all of them several times, and no budget covers that.
	MaxEarlierBytes int64
	// Floor, if set, is the timestamp at which the transaction took an in-memory lock on the key. A newer version shows
	// that the lock was lost. See kvpb.Put.
	Floor hlc.Timestamp
	// Clock is the leaseholder's clock before evaluation began.
	Clock hlc.Timestamp

	// IntentsWritten and IntentsRemoved list the keys whose intents the batch writes and removes.
	IntentsWritten, IntentsRemoved [][]byte
	// Settled lists the intents of committed transactions that the writes resolved.
	Settled      []Settled
	settledBytes int
	// Strong records, for each key in IntentsWritten, whether its intent is not weak.
	Strong []bool
	// Versions lists the committed versions that the batch writes.
	Versions []Version

	keyBuffer, valueBuffer []byte
	// again holds the keys for which an indexed batch has written a version. Later requests of the batch may overwrite
	// them at the same timestamp.
	again map[string]struct{}
}

// Reset clears w but keeps its buffers.
func (w *Writer) Reset() {
	clear(w.IntentsWritten)
	clear(w.IntentsRemoved)
	clear(w.Settled)
	clear(w.Versions)
	*w = Writer{
		Settled: w.Settled[:0], IntentsWritten: w.IntentsWritten[:0], IntentsRemoved: w.IntentsRemoved[:0],
		Strong: w.Strong[:0], keyBuffer: w.keyBuffer[:0], Versions: w.Versions[:0],
		valueBuffer: w.valueBuffer[:0],
	}
	if cap(w.valueBuffer) > 64<<10 {
		w.valueBuffer = nil
	}
}

// previous describes a key's newest version before a write.
type previous struct {
	exists bool
	at     hlc.Timestamp
	live   bool
	size   int // size of the encoded value
}

// newest returns the newest version of key. value is nil for a tombstone and is valid until the next call.
func (w *Writer) newest(key []byte) (p previous, value []byte, err error) {
	row, _, err := w.newestRow(key, false)
	if err != nil || !row.Exists() {
		return p, nil, err
	}
	value, _, err = decodeValue(row.Value)
	return previous{exists: true, at: row.Timestamp, live: value != nil, size: len(row.Value)}, value, err
}

// current is the state of a key before a write.
type current struct {
	previous
	own *Intent // the writing transaction's intent from this or an earlier epoch
	// here is true if this batch wrote the newest version.
	here bool
	// value is the value that a condition sees: the transaction's own write, or else the newest version. It is nil if
	// there is none, and is valid until the next call.
	value []byte
}

// inspect checks that key can be written and returns its state. reading is true if the write depends on the current
// value.
func (w *Writer) inspect(key []byte, sequence int32, reading bool) (current, error) {
	var c current
	intent, err := w.IntentAt(key)
	if err != nil {
		return c, err
	}
	seesOwn, overwrites := false, false
	var value []byte
	if intent != nil {
		if w.Txn == nil || intent.Txn.ID != w.Txn.ID {
			c.previous, value, overwrites, err = w.overwrite(key, intent)
			if err == nil && !overwrites {
				err = &kvpb.LockConflictError{Locks: []kvpb.Lock{intent.lock(key)}}
			}
			if err != nil {
				return c, err
			}
		} else if intent.Txn.Epoch > w.Txn.Epoch {
			return c, &kvpb.TransactionRetryError{Reason: kvpb.RetrySerializable, Key: bytes.Clone(key)}
		} else {
			c.own = intent
		}
	}
	if !overwrites {
		if c.previous, value, err = w.newest(key); err != nil {
			return c, err
		}
	}
	if c.own != nil && c.own.Txn.Epoch == w.Txn.Epoch {
		if own, ok := c.own.at(sequence, w.Txn.IgnoredSeqNums); ok {
			value, seesOwn = own, true
		}
	}
	c.value = value
	_, c.here = w.again[string(key)]
	if c.here {
		return c, nil
	}
	ownEpoch := c.own != nil && c.own.Txn.Epoch == w.Txn.Epoch
	if c.exists && !ownEpoch && !w.Floor.IsEmpty() && w.Floor.Less(c.at) {
		return c, &kvpb.TransactionRetryError{Reason: kvpb.RetryLockLost, Key: bytes.Clone(key), At: c.at}
	}
	switch {
	case c.own != nil && w.Timestamp.Less(c.own.Txn.WriteTimestamp):
		// The transaction may not know that its intent was moved to a later timestamp, because the response was lost or
		// was replaced by another range's error. It must not commit below the intent, because other transactions may
		// have read or written there.
		return c, &kvpb.WriteTooOldError{
			Key: bytes.Clone(key), Timestamp: w.Timestamp, Actual: c.own.Txn.WriteTimestamp,
		}
	case c.exists && reading && !seesOwn && w.ReadTimestamp.Less(c.at),
		c.exists && c.own == nil && w.Timestamp.LessEq(c.at) && !faultinject.Broken(faultinject.WriteTooOld):
		return c, &kvpb.WriteTooOldError{Key: bytes.Clone(key), Timestamp: w.Timestamp, Actual: c.at.Next()}
	}
	return c, nil
}

// Put writes value to key. A nil value is stored as an empty one. Another transaction's intent is a
// *kvpb.LockConflictError, and a newer version is a *kvpb.WriteTooOldError.
func (w *Writer) Put(key, value []byte, sequence int32) error {
	c, err := w.inspect(key, sequence, false)
	if err != nil {
		return err
	}
	return w.write(key, notNil(value), sequence, &c)
}

// Delete removes key and reports whether there was a live value. The errors are those of Put.
func (w *Writer) Delete(key []byte, sequence int32) (found bool, err error) {
	c, err := w.inspect(key, sequence, false)
	if err != nil {
		return false, err
	}
	return c.value != nil, w.write(key, nil, sequence, &c)
}

// ConditionalPut writes value if the current value equals expected, and returns a *kvpb.ConditionFailedError otherwise.
// A nil value deletes the key. A nil expected requires that the key has no value.
func (w *Writer) ConditionalPut(key, value, expected []byte, sequence int32) error {
	c, err := w.inspect(key, sequence, true)
	if err != nil {
		return err
	}
	if w.isReplay(&c, sequence, value) {
		return nil
	}
	if (c.value == nil) != (expected == nil) || !bytes.Equal(c.value, expected) {
		return &kvpb.ConditionFailedError{Key: bytes.Clone(key), Actual: bytes.Clone(c.value)}
	}
	return w.write(key, value, sequence, &c)
}

// isReplay reports whether the request has already been applied, that is, whether the intent has this value at this
// sequence number.
func (w *Writer) isReplay(c *current, sequence int32, value []byte) bool {
	if c.own == nil || w.Direct || c.own.Txn.Epoch != w.Txn.Epoch {
		return false
	}
	was, ok := c.own.written(sequence)
	return ok && (was == nil) == (value == nil) && bytes.Equal(was, value)
}

// Increment adds delta to the 8-byte big-endian integer at key and returns the sum. It returns a *kvpb.RequestError if
// the value has another length or the sum overflows.
func (w *Writer) Increment(key []byte, delta int64, sequence int32) (int64, error) {
	c, err := w.inspect(key, sequence, true)
	if err != nil {
		return 0, err
	}
	if c.own != nil && !w.Direct && c.own.Txn.Epoch == w.Txn.Epoch {
		if was, ok := c.own.written(sequence); ok && len(was) == 8 {
			return int64(binary.BigEndian.Uint64(was)), nil // a replay
		}
	}
	now, err := counterValue(key, c.value)
	if err != nil {
		return 0, err
	}
	overflows, underflows := delta > 0 && now > math.MaxInt64-delta, delta < 0 && now < math.MinInt64-delta
	if overflows || underflows {
		return 0, &kvpb.RequestError{Message: "counter overflow"}
	}
	now += delta
	return now, w.write(key, binary.BigEndian.AppendUint64(nil, uint64(now)), sequence, &c)
}

// DeleteRange deletes the live keys of span, up to o's limits, and returns them without their values. The errors are
// those of Reader.Scan and Put.
func (w *Writer) DeleteRange(span kvpb.Span, o *ReadOptions, sequence int32) (ScanResult, error) {
	found, err := w.Scan(span, false, o)
	if err != nil {
		return found, err
	}
	for i := range found.Rows {
		row := &found.Rows[i]
		c, err := w.inspect(row.Key, sequence, true)
		if err != nil {
			return found, err
		}
		if err := w.write(row.Key, nil, sequence, &c); err != nil {
			return found, err
		}
		row.Value = nil
	}
	return found, nil
}

// write writes value over the state c that inspect returned. A nil value is a tombstone.
func (w *Writer) write(key, value []byte, sequence int32, c *current) error {
	trail := w.Trail
	if c.own != nil && c.own.Txn.Epoch == w.Txn.Epoch && len(c.own.Trail) > 0 {
		trail = append(c.own.keptTrail(w.Txn.IgnoredSeqNums), trail...)
	}
	if w.Txn == nil || w.Direct {
		if c.own != nil {
			if err := w.removeIntent(key); err != nil {
				return err
			}
		}
		v := settled{version: true, value: value, at: w.Timestamp, trail: trail}
		if w.Txn != nil {
			v.origin = w.Txn.Origin
		}
		return w.putVersion(key, &v, c.previous, c.here)
	}
	next := Intent{Txn: w.Txn.TxnMeta, Value: value, Local: w.Clock, Weak: w.Weak && value != nil, Trail: trail}
	next.Txn.Sequence, next.Txn.WriteTimestamp = sequence, w.Timestamp
	if old := c.own; old != nil {
		next.Txn.WriteTimestamp = w.Timestamp.Max(old.Txn.WriteTimestamp)
		next.Local = old.Local.Min(next.Local)
		next.Weak = next.Weak && old.Weak
		if old.Txn.Epoch == w.Txn.Epoch {
			if _, again := old.written(sequence); again {
				return nil // a replay
			}
			// A failed commit rolls back its last writes, and the next one sends the buffered ones before them.
			next.earlier, _ = kvpb.DropHidden(old.keep(w.Txn.IgnoredSeqNums), w.Txn.Horizon)
			first := sequence
			if len(w.Earlier) > 0 {
				first = w.Earlier[0].Sequence
			}
			if n := len(next.earlier); n > 0 && first <= next.earlier[n-1].Sequence {
				return &kvpb.RequestError{Message: "a transaction's writes to a key came out of order"}
			}
		}
	} else {
		w.Stats.LockCount++
	}
	for _, e := range w.Earlier {
		e.Weak = e.Weak && (c.own == nil || c.own.Weak)
		next.earlier = append(next.earlier, e)
	}
	if err := w.checkEarlier(next.earlier); err != nil {
		return err
	}
	if invariants.Enabled && c.exists && next.Txn.WriteTimestamp.LessEq(c.at) {
		invariants.Violated("the intent on %x at %s is not above the version at %s", key, next.Txn.WriteTimestamp, c.at)
	}
	w.IntentsWritten, w.Strong = append(w.IntentsWritten, key), append(w.Strong, !next.Weak)
	return w.putIntent(key, &next)
}

// checkEarlier enforces MaxEarlierBytes.
func (w *Writer) checkEarlier(earlier []kvpb.Provisional) error {
	var total int64
	for i := range earlier {
		total += int64(len(earlier[i].Value))
	}
	if w.MaxEarlierBytes == 0 || total <= w.MaxEarlierBytes {
		return nil
	}
	return &kvpb.RequestError{Limit: true, Message: fmt.Sprintf("the transaction has changed one row or definition so "+
		"often that its earlier versions exceed %d MiB", w.MaxEarlierBytes>>20)}
}

// keep returns the intent's values that have not been rolled back to a savepoint.
func (i *Intent) keep(ignored []kvpb.SequenceRange) []kvpb.Provisional {
	kept := make([]kvpb.Provisional, 0, len(i.earlier)+1)
	for _, e := range append(i.earlier, kvpb.Provisional{Sequence: i.Txn.Sequence, Value: i.Value, Weak: i.Weak}) {
		if !isIgnored(e.Sequence, ignored) {
			kept = append(kept, e)
		}
	}
	return kept
}

func (w *Writer) putIntent(key []byte, i *Intent) error {
	w.keyBuffer = append(keys.AppendLock(w.keyBuffer[:0], key), 0)
	w.valueBuffer = i.Append(w.valueBuffer[:0])
	return w.Batch.Set(w.keyBuffer, w.valueBuffer, nil)
}

func (w *Writer) removeIntent(key []byte) error {
	w.Stats.LockCount--
	w.IntentsRemoved = append(w.IntentsRemoved, key)
	w.keyBuffer = append(keys.AppendLock(w.keyBuffer[:0], key), 0)
	return w.Batch.Delete(w.keyBuffer, nil)
}

// versionOverhead is the number of bytes that the statistics count for a version's timestamp.
const versionOverhead = 12

// putVersion writes a committed version above the newest one, p. If replaces is true, it overwrites p instead.
func (w *Writer) putVersion(key []byte, v *settled, p previous, replaces bool) error {
	if invariants.Enabled && p.exists && !replaces && v.at.LessEq(p.at) {
		invariants.Violated("the new version of %x at %s is not above the version at %s", key, v.at, p.at)
	}
	w.keyBuffer = engine.AppendVersion(w.keyBuffer[:0], key, v.at)
	w.valueBuffer = appendValue(appendTrail(w.valueBuffer[:0], v.trail, v.value == nil), v.value, v.local, v.origin)
	if !replaces {
		w.Versions = append(w.Versions, Version{key, v.at})
	}
	if replaces {
		w.count(key, &kvpb.RangeStatistics{VersionCount: 1, KeyBytes: versionOverhead, ValueBytes: int64(p.size)}, -1)
	}
	if w.Batch.Indexed() {
		if w.again == nil {
			w.again = map[string]struct{}{}
		}
		w.again[string(key)] = struct{}{}
	}
	w.countVersion(key, v.value, len(w.valueBuffer), p)
	return w.Batch.Set(w.keyBuffer, w.valueBuffer, nil)
}

// countVersion adds a new version of key to the statistics. size is the size of its encoded value, value is nil for a
// tombstone, and p is the previous newest version.
func (w *Writer) countVersion(key, value []byte, size int, p previous) {
	s := kvpb.RangeStatistics{VersionCount: 1, KeyBytes: versionOverhead, ValueBytes: int64(size)}
	if !p.exists {
		s.KeyCount++
		s.KeyBytes += int64(len(key))
	}
	if p.live {
		s.LiveCount--
		s.LiveBytes -= int64(len(key) + versionOverhead + p.size)
	}
	if value != nil {
		s.LiveCount++
		s.LiveBytes += int64(len(key) + versionOverhead + size)
	}
	w.count(key, &s, 1)
}

// count adds a change of the versions of key to the statistics, or subtracts it if sign is -1.
func (w *Writer) count(key []byte, change *kvpb.RangeStatistics, sign int64) {
	w.Stats.Add(change, sign)
	if w.SplitKey != nil && keys.CompareAddresses(key, w.SplitKey) < 0 {
		w.LeftStats.Add(change, sign)
	}
}
