package mvcc

import (
	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/cockroachkvs"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// A history scan returns every version in (ReadOptions.Since, ReadOptions.Timestamp], including tombstones. It meets
// intents as an ordinary scan does. Its limits also apply among the versions of one key, because a frequently updated
// row can have millions.

// timeBound returns the options of an iterator that skips the SSTable blocks without versions in (from, to]. The
// iterator may still return versions outside that interval.
func timeBound(span kvpb.Span, from, to hlc.Timestamp) *pebble.IterOptions {
	return &pebble.IterOptions{
		KeyTypes:   pebble.IterKeyTypePointsOnly,
		LowerBound: engine.AppendKey(nil, span.Key), UpperBound: engine.AppendKey(nil, span.EndKey),
		PointKeyFilters: []pebble.BlockPropertyFilter{
			cockroachkvs.NewMVCCTimeIntervalFilter(uint64(from.WallTime), uint64(to.WallTime))},
	}
}

// skipOldBlocks replaces the reader's version iterator by a time-bound one on the same view, until restore is called.
func (s *scan) skipOldBlocks() (restore func(), _ error) {
	r, all := s.r, s.r.versions
	recent, err := all.Clone(pebble.CloneOptions{IterOptions: timeBound(s.span, s.o.Since, s.o.Timestamp)})
	if err != nil {
		return nil, err
	}
	r.versions = recent
	return func() {
		r.versions = all
		_ = recent.Close() // The scan has already reported the iterator's error.
	}, nil
}

// history evaluates the current key of a history scan.
func (s *scan) history(hasVersion, hasLock bool) error {
	if hasLock {
		if err := s.intentHistory(); err != nil {
			return err
		}
	}
	if !hasVersion {
		return nil
	}
	v := s.r.versions
	for valid, first := true, true; valid && engine.SamePrefix(v.Key(), s.r.key); first = false {
		_, at, err := engine.DecodeKey(v.Key())
		if err != nil || at.LessEq(s.o.Since) {
			return err
		}
		if s.o.Timestamp.Less(at) && first { // Most keys have one newer version, and a step costs far less than a seek.
			valid = v.Next()
			continue
		}
		if s.o.Timestamp.Less(at) {
			s.r.scratch = engine.AppendVersion(s.r.scratch[:0], s.r.key, s.o.Timestamp)
			valid = v.SeekGE(s.r.scratch)
			continue
		}
		if s.full() {
			return nil
		}
		raw, err := v.ValueAndErr()
		if err != nil {
			return err
		}
		value, origin, err := DecodeVersion(raw)
		if err != nil {
			return err
		}
		s.emitVersion(value, at, origin)
		valid = v.Next()
	}
	return v.Error()
}

// intentHistory handles the intent on the current key, which is its newest version if the transaction has committed.
func (s *scan) intentHistory() error {
	raw, err := s.r.locks.ValueAndErr()
	if err != nil {
		return err
	}
	intent := &s.r.intent
	if err := intent.decode(raw); err != nil {
		return err
	}
	if _, _, conflict, err := s.o.sees(intent); err != nil || !conflict {
		return err
	}
	if settled, known := s.r.settle(intent); !known {
		s.conflicts = append(s.conflicts, intent.lock(s.r.key))
	} else if settled.version && s.o.Since.Less(settled.at) && settled.at.LessEq(s.o.Timestamp) {
		s.emitVersion(settled.value, settled.at, settled.origin)
	}
	return nil
}

// emitVersion is like emit, but also adds a tombstone.
func (s *scan) emitVersion(value []byte, at, origin hlc.Timestamp) {
	if s.o.Origins {
		s.value = appendValue(s.value[:0], value, hlc.Timestamp{}, origin)
		s.emit(notNil(s.value), at)
		return
	}
	s.emit(notNil(value), at)
	if value == nil && len(s.conflicts) == 0 {
		s.result.Rows[len(s.result.Rows)-1].Value = nil
	}
}
