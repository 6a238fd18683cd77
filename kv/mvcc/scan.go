package mvcc

import (
	"bytes"
	"errors"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// ScanResult is the result of a scan.
type ScanResult struct {
	Rows []kvpb.KeyValue
	// Resume is the part of the span that was not scanned, or nil if the scan is complete.
	Resume *kvpb.Span
	// Bytes is the size of the rows' keys and values.
	Bytes int64
	// Dead counts the deleted keys that the scan has stepped over, if it uses DeadSpans.
	Dead int64
}

// arena copies byte slices into large blocks, so that a scan needs few allocations. It needs none if its buffer has
// blocks from earlier scans.
type arena struct {
	block  []byte
	buffer *kvpb.Buffer
	used   int // number of the buffer's blocks in use
}

const (
	firstBlock = 512
	lastBlock  = 64 << 10
)

func (a *arena) copy(b []byte) []byte {
	if cap(a.block)-len(a.block) < len(b) {
		a.next(len(b))
	}
	start := len(a.block)
	a.block = append(a.block, b...)
	return a.block[start:len(a.block):len(a.block)]
}

// next starts a block with a capacity of at least the given number of bytes.
func (a *arena) next(least int) {
	if a.buffer != nil && a.used < len(a.buffer.Blocks) && cap(a.buffer.Blocks[a.used]) >= least {
		a.block = a.buffer.Blocks[a.used][:0]
		a.used++
		return
	}
	size := min(max(2*cap(a.block), firstBlock), lastBlock)
	a.block = make([]byte, 0, max(size, least))
	if a.buffer != nil {
		a.buffer.Blocks = append(a.buffer.Blocks[:a.used], a.block)
		a.used++
	}
}

// scan is the state of one scan.
type scan struct {
	r       *Reader
	o       *ReadOptions
	span    kvpb.Span
	reverse bool
	arena   arena
	result  ScanResult
	// conflicts are the intents of other transactions that block the scan. After the first conflict the scan keeps no
	// more rows, but the limits still apply to the keys that it examines.
	conflicts []kvpb.Lock
	seen      int64 // rows and conflicts
	// lockKey is the key of the next intent, or nil if there are no more. It aliases the iterator's memory.
	lockKey []byte
	// known is used with a narrowed reader. It holds the remaining keys that may have intents.
	known [][]byte
	// If lazy is true, the lock iterator advances only as far as the version iterator. See follow. began is true once
	// it has been positioned, and atEnd is true once it is exhausted.
	lazy, began, atEnd bool
	limit              []byte
	// passed is true if the version iterator has already moved past the current key.
	passed bool
	value  []byte // copy of a reverse scan's current value
	dead   deadRun
	// isDead is set if the newest version of the current key is a visible tombstone, whose timestamp is diedAt.
	isDead bool
	diedAt hlc.Timestamp
}

// Scan returns copies of the live key-value pairs of span in ascending order, or in descending order if reverse is
// true. If intents of other transactions block the scan, it returns a *kvpb.LockConflictError that lists those it
// found.
func (r *Reader) Scan(span kvpb.Span, reverse bool, o *ReadOptions) (ScanResult, error) {
	if bytes.Compare(span.Key, span.EndKey) >= 0 {
		return ScanResult{}, nil
	}
	if !r.bounded {
		if err := r.Open(); err != nil {
			return ScanResult{}, err
		}
	}
	s := scan{r: r, o: o, span: span, reverse: reverse}
	if o.Since.IsEmpty() {
		s.dead.cache = r.dead
	}
	if o.Buffer != nil {
		s.arena.buffer, s.result.Rows = o.Buffer, o.Buffer.Rows[:0]
	} else {
		s.arena.block = r.block
	}
	r.scratch, r.key = engine.AppendKey(r.scratch[:0], span.Key), engine.AppendKey(r.key[:0], span.EndKey)
	r.versions.SetBounds(r.scratch, r.key) // SetBounds copies its arguments.
	r.bounded = true
	if r.narrowed {
		s.known = r.lockedIn(span)
	} else if r.hasLocks {
		r.locks.SetBounds(append(keys.AppendLock(nil, span.Key), 0), append(keys.AppendLock(nil, span.EndKey), 0))
		defer r.locks.SetBounds(nil, nil)
	}
	if err := s.run(); err != nil {
		return ScanResult{}, err
	}
	s.endRun()
	if o.Buffer != nil {
		o.Buffer.Rows = s.result.Rows
	} else if found := s.result.Rows; found != nil {
		r.block, r.rows, s.result.Rows = s.arena.block, found[len(found):], slices.Clip(found)
	}
	if len(s.conflicts) > 0 {
		return ScanResult{}, &kvpb.LockConflictError{Locks: s.conflicts}
	}
	return s.result, nil
}

func first(i *pebble.Iterator, reverse bool) bool {
	if reverse {
		return i.Last()
	}
	return i.First()
}

// nextLock advances to the next intent, or to the first one if begin is true.
func (s *scan) nextLock(begin bool) error {
	s.lockKey = nil
	switch {
	case s.r.narrowed:
		return s.nextKnown()
	case s.lazy:
		return nil
	}
	var valid bool
	if begin {
		valid = first(s.r.locks, s.reverse)
	} else {
		valid = s.r.locks.Prev()
	}
	if !valid {
		return s.r.locks.Error()
	}
	return s.decodeLock()
}

// follow advances a lazy scan to the next intent, but not beyond the key of the current version. After a large
// transaction the lock key space is full of Pebble tombstones, and a scan with a limit should not step over all of
// them.
func (s *scan) follow(valid bool) error {
	if !s.lazy || s.lockKey != nil || s.atEnd {
		return nil
	}
	var limit []byte
	if valid {
		key, _, err := engine.DecodeKey(s.r.versions.Key())
		if err != nil {
			return err
		}
		// One zero byte forms the key's successor, and the other terminates the engine key.
		s.limit = append(keys.AppendLock(s.limit[:0], key), 0, 0)
		limit = s.limit
	}
	var state pebble.IterValidityState
	if s.began {
		state = s.r.locks.NextWithLimit(limit)
	} else {
		s.began = true
		s.r.scratch = append(keys.AppendLock(s.r.scratch[:0], s.span.Key), 0)
		state = s.r.locks.SeekGEWithLimit(s.r.scratch, limit)
	}
	switch state {
	case pebble.IterValid:
		return s.decodeLock()
	case pebble.IterExhausted:
		s.atEnd = true
		return s.r.locks.Error()
	default:
		return nil
	}
}

// decodeLock sets lockKey from the position of the lock iterator.
func (s *scan) decodeLock() error {
	key, _, err := engine.DecodeKey(s.r.locks.Key())
	if err != nil {
		return err
	}
	s.lockKey, err = keys.DecodeLock(key)
	return err
}

// nextKnown implements nextLock for a narrowed reader.
func (s *scan) nextKnown() error {
	for len(s.known) > 0 {
		var key []byte
		if last := len(s.known) - 1; s.reverse {
			key, s.known = s.known[last], s.known[:last]
		} else {
			key, s.known = s.known[0], s.known[1:]
		}
		s.r.scratch = append(keys.AppendLock(s.r.scratch[:0], key), 0)
		if s.r.locks.SeekPrefixGE(s.r.scratch) {
			s.lockKey = key
			return nil
		}
		if err := s.r.locks.Error(); err != nil {
			return err
		}
	}
	return nil
}

// runUnlocked is the fast path of run for a forward scan of a span without intents. It is optimized for keys whose
// newest version is visible.
func (s *scan) runUnlocked() error {
	v, o := s.r.versions, s.o
	for valid := s.begin(); valid; {
		key, at, err := engine.DecodeKey(v.Key())
		if err != nil {
			return err
		}
		seen := at.LessEq(o.Timestamp)
		if !seen || s.bounded() {
			s.r.key = append(s.r.key[:0], key...)
		}
		if s.full() {
			return nil
		}
		if !seen {
			s.endRun()
			if err := s.row(true, false); err != nil {
				return err
			}
			valid = s.pass()
			continue
		}
		raw, err := v.ValueAndErr()
		if err != nil {
			return err
		}
		value, _, err := decodeValue(raw)
		if err != nil {
			return err
		}
		if value != nil {
			if s.dead.open {
				s.endRun()
			}
			s.keep(key, value, at)
		} else if s.dead.cache != nil {
			var skipped bool
			skipped, valid = s.passDead(key, at)
			if skipped {
				continue
			}
		}
		valid = v.NextPrefix()
	}
	return v.Error()
}

func (s *scan) run() error {
	history := !s.o.Since.IsEmpty()
	if history {
		restore, err := s.skipOldBlocks()
		if err != nil {
			return err
		}
		defer restore()
	} else if !s.r.hasLocks && !s.reverse && s.o.Skip == nil {
		return s.runUnlocked()
	}
	v := s.r.versions
	valid := s.begin()
	s.lazy = s.r.hasLocks && !s.r.narrowed && !s.reverse
	if s.r.hasLocks {
		if err := s.nextLock(true); err != nil {
			return err
		}
	}
	for {
		if err := s.follow(valid); err != nil {
			return err
		}
		if !valid && s.lockKey == nil {
			break
		}
		hasVersion, hasLock, err := s.nextKey(valid)
		if err != nil {
			return err
		}
		if s.full() {
			return nil
		}
		s.isDead = false
		if history {
			err = s.history(hasVersion, hasLock)
		} else {
			err = s.row(hasVersion, hasLock)
		}
		if err != nil || len(s.conflicts) >= maxConflicts || s.result.Resume != nil {
			return err
		}
		if !s.isDead || hasLock {
			s.endRun()
		} else if skipped, more := s.passDead(s.r.key, s.diedAt); skipped {
			valid = more
			continue
		}
		if hasLock {
			if err := s.nextLock(false); err != nil {
				return err
			}
		}
		if hasVersion {
			valid = s.pass()
		}
	}
	return v.Error()
}

// nextKey copies the next key to r.key and reports whether that key has versions and an intent.
func (s *scan) nextKey(valid bool) (hasVersion, hasLock bool, err error) {
	if !valid {
		s.r.key = append(s.r.key[:0], s.lockKey...)
		return false, true, nil
	}
	key, _, err := engine.DecodeKey(s.r.versions.Key())
	if err != nil {
		return false, false, err
	}
	order := -1
	if s.lockKey != nil {
		order = bytes.Compare(key, s.lockKey)
		if s.reverse {
			order = -order
		}
	}
	if order > 0 {
		s.r.key = append(s.r.key[:0], s.lockKey...)
		return false, true, nil
	}
	s.r.key = append(s.r.key[:0], key...)
	return true, order == 0, nil
}

// bounded reports whether the scan has reached MaxKeys or TargetBytes.
func (s *scan) bounded() bool {
	o := s.o
	hasAllKeys := o.MaxKeys != 0 && s.seen >= o.MaxKeys
	hasAllBytes := o.TargetBytes != 0 && s.result.Bytes >= o.TargetBytes
	return hasAllKeys || hasAllBytes
}

// full reports whether the scan has reached a limit. If so, it sets Resume to continue at the current key.
func (s *scan) full() bool {
	if !s.bounded() {
		return false
	}
	if s.reverse {
		s.result.Resume = &kvpb.Span{Key: s.span.Key, EndKey: keys.Next(s.r.key)}
	} else {
		s.result.Resume = &kvpb.Span{Key: bytes.Clone(s.r.key), EndKey: s.span.EndKey}
	}
	return true
}

// row evaluates the current key.
func (s *scan) row(hasVersion, hasLock bool) error {
	if s.dead.cache != nil && !hasLock && !s.reverse {
		s.diedAt, s.isDead = s.deadSince()
		if s.isDead {
			return nil
		}
	}
	if s.o.Skip != nil && s.o.Skip(s.r.key) {
		return nil
	}
	if hasLock {
		raw, err := s.r.locks.ValueAndErr()
		if err != nil {
			return err
		}
		intent := &s.r.intent
		if err := intent.decode(raw); err != nil {
			return err
		}
		value, own, conflict, err := s.o.sees(intent)
		switch {
		case err != nil:
			return err
		case own:
			s.emit(value, intent.Txn.WriteTimestamp)
			return nil
		case conflict:
			if done, err := s.throughIntent(); done || err != nil {
				return err
			}
		}
	}
	if !hasVersion {
		return nil
	}
	var value []byte
	var at hlc.Timestamp
	var err error
	if s.reverse {
		value, at, err = s.visibleFromOldest()
	} else {
		value, at, err = s.r.visible(s.r.versions, s.r.key, s.o)
	}
	if err != nil {
		return err
	}
	s.emit(value, at)
	return nil
}

// throughIntent handles a conflicting intent on the current key. If done is false, the caller must go on to read the
// key's versions.
func (s *scan) throughIntent() (done bool, err error) {
	intent := &s.r.intent
	settled, known := s.r.settle(intent)
	switch {
	case known && settled.version && s.o.skips(settled.at, settled.local):
	case known:
		if done, err = settled.seenBy(s.o, s.r.key); done {
			s.emit(settled.value, settled.at)
		}
		return done, err
	case s.o.SkipIntent != nil:
		s.o.SkipIntent(&intent.Txn)
	default:
		s.conflicts = append(s.conflicts, intent.lock(s.r.key))
		s.seen++
	}
	return true, nil
}

// visibleFromOldest is like visible for a reverse scan, whose iterator is at the key's oldest version. It steps over a
// few versions and then seeks.
func (s *scan) visibleFromOldest() (value []byte, at hlc.Timestamp, err error) {
	v, o := s.r.versions, s.o
	s.value = s.value[:0]
	for range stepsBeforeSeek {
		_, ts, err := engine.DecodeKey(v.Key())
		if err != nil {
			return nil, at, err
		}
		if o.Timestamp.Less(ts) && (o.Newest || ts.LessEq(o.UncertaintyLimit)) {
			break // Reader.visible handles this version.
		}
		newest := ts
		if ts.LessEq(o.Timestamp) {
			raw, err := v.ValueAndErr()
			if err != nil {
				return nil, at, err
			}
			s.value, at = append(s.value[:0], raw...), ts
		}
		if !v.Prev() || !engine.SamePrefix(v.Key(), s.r.key) {
			s.passed = true
			if at.IsEmpty() {
				return nil, at, v.Error()
			}
			value, _, err = decodeValue(s.value)
			s.isDead, s.diedAt = s.dead.cache != nil && value == nil && at == newest, at
			return value, at, errors.Join(err, v.Error())
		}
	}
	s.r.scratch = engine.AppendKey(s.r.scratch[:0], s.r.key)
	if !v.SeekGE(s.r.scratch) || !engine.SamePrefix(v.Key(), s.r.key) {
		return nil, hlc.Timestamp{}, v.Error()
	}
	if s.dead.cache != nil {
		s.diedAt, s.isDead = s.deadSince()
	}
	return s.r.visible(s.r.versions, s.r.key, o)
}

// The capacity of a scan's row slice starts at firstRows and grows to lastRows over the scans of one reader.
const (
	firstRows = 8
	lastRows  = 256
)

// takeRows returns an empty slice for a scan's first rows.
func (r *Reader) takeRows() (room []kvpb.KeyValue) {
	room, r.rows = r.rows, nil
	if cap(room) >= firstRows {
		return room
	}
	r.rowsMade = min(max(2*r.rowsMade, firstRows), lastRows)
	return make([]kvpb.KeyValue, 0, r.rowsMade)
}

// emit adds the current key's row, unless its value is nil.
func (s *scan) emit(value []byte, at hlc.Timestamp) { s.keep(s.r.key, value, at) }

// keep is like emit for an arbitrary key.
func (s *scan) keep(key, value []byte, at hlc.Timestamp) {
	if value == nil {
		return
	}
	s.seen++
	s.result.Bytes += int64(len(key) + len(value))
	if len(s.conflicts) > 0 {
		return
	}
	if s.result.Rows == nil {
		s.result.Rows = s.r.takeRows()
	}
	s.result.Rows = append(s.result.Rows, kvpb.KeyValue{
		Key: s.arena.copy(key), Value: s.arena.copy(value), Timestamp: at,
	})
}

// pass moves the version iterator past the current key.
func (s *scan) pass() bool {
	v := s.r.versions
	if s.passed {
		s.passed = false
		return v.Valid()
	}
	if s.reverse {
		s.r.scratch = engine.AppendKey(s.r.scratch[:0], s.r.key)
		return v.SeekLT(s.r.scratch)
	}
	if !v.Valid() || !engine.SamePrefix(v.Key(), s.r.key) {
		return v.Valid()
	}
	return v.NextPrefix()
}
