package mvcc

import (
	"bytes"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/raftstore/engine"
)

// sweep serves the lookups of many keys in ascending order by stepping through the engine, as a merge join would. A
// step costs a tenth of a seek, and the keys between two stored ones cost nothing. If the keys turn out to be far
// apart, the lookups go back to seeks that use the Bloom filters.
type sweep struct {
	iterator *pebble.Iterator // opened by the first lookup
	// last is the highest key that the sweep serves, or nil if there is no sweep.
	last []byte
	// previous is the key of the last lookup. The iterator has passed no stored key after it.
	previous []byte
	// credit is the number of seeks that the sweep may still waste. While it is negative, lookups count it up.
	credit int
}

const (
	// sweepSteps is the number of keys that a sweep steps over before it seeks.
	sweepSteps = 6
	// A sweep begins with sweepCredit, and pauses for sweepPause lookups when it has none left.
	sweepCredit, sweepPause = 8, 256
)

// Sweep declares that the keys of many lookups follow in ascending order, up to last. Other lookups remain possible. It
// must be called at most once.
func (r *Reader) Sweep(last []byte) { r.sweep.last, r.sweep.credit = last, sweepCredit }

// serves reports whether the next lookup, which is that of key, is part of the sweep.
func (s *sweep) serves(key []byte) bool {
	if s.credit < 0 {
		s.credit++
		if s.credit == 0 {
			s.credit = sweepCredit
		}
	}
	return s.credit > 0 && bytes.Compare(s.previous, key) < 0 && bytes.Compare(key, s.last) <= 0
}

// isDense reports whether the recent lookups have needed only steps, which cost no more than the row cache.
func (s *sweep) isDense() bool { return s.credit > sweepCredit }

// sweepTo returns an iterator at the newest version of a key that the sweep serves, or nil if it has none. The reader
// must be open.
func (r *Reader) sweepTo(key []byte) (*pebble.Iterator, error) {
	s := &r.sweep
	s.previous = append(s.previous[:0], key...)
	if s.iterator == nil {
		options := r.options
		options.LowerBound, options.UpperBound = nil, engine.AppendKey(nil, keys.Next(s.last))
		var err error
		if s.iterator, err = r.versions.Clone(pebble.CloneOptions{IterOptions: &options}); err != nil {
			return nil, err
		}
		s.iterator.SeekGE(engine.AppendKey(r.scratch[:0], key))
	}
	return s.advance(key, r.scratch)
}

// advance moves the iterator to the first stored key at or after key. buffer is scratch space.
func (s *sweep) advance(key, buffer []byte) (*pebble.Iterator, error) {
	for steps := 0; s.iterator.Valid(); steps++ {
		stored, _, err := engine.DecodeKey(s.iterator.Key())
		if err != nil {
			return nil, err
		}
		if order := bytes.Compare(stored, key); order >= 0 {
			if steps <= sweepSteps {
				s.credit = min(s.credit+1, 4*sweepCredit)
			}
			if order > 0 {
				return nil, nil
			}
			return s.iterator, nil
		}
		if steps < sweepSteps {
			s.iterator.NextPrefix()
			continue
		}
		s.iterator.SeekGE(engine.AppendKey(buffer[:0], key))
		s.credit -= 2
		if s.credit <= 0 {
			s.credit = -sweepPause
		}
	}
	return nil, s.iterator.Error()
}

// close closes the iterator. A later lookup opens it again.
func (s *sweep) close() (err error) {
	if s.iterator != nil {
		err = s.iterator.Close()
	}
	s.iterator, s.previous = nil, nil
	return err
}
