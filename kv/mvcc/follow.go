package mvcc

import (
	"bytes"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// Follow finds out what committed transactions have done to the row that had key at the timestamp since. If sequence is
// not 0, it is the row that came to the key in the version at since, after the write with that sequence number.
//
// If the row has left the key, left is true and the Revision describes that write. Otherwise its Timestamp is that of
// the key's newest version, or since if there is no later one. Follow does not set its Value, and ignores the intents
// of transactions that are not known to have ended.
func (r *Reader) Follow(key []byte, since hlc.Timestamp, sequence int32) (_ kvpb.Revision, left bool, _ error) {
	revision := kvpb.Revision{Key: key, Timestamp: since}
	// The versions come newest first, so the last departure that visit finds is the row's own.
	visit := func(at hlc.Timestamp, trail []byte, live bool) (more bool) {
		if at.Less(since) || (at == since && sequence == 0) {
			return false
		}
		for d := range kvpb.Departures(trail) {
			if at != since || d.Sequence > sequence {
				revision.Successor, revision.Timestamp, revision.Sequence = bytes.Clone(d.Successor), at, d.Sequence
				left = true
				return true
			}
		}
		if !live {
			revision, left = kvpb.Revision{Key: key, Timestamp: at}, true
		} else if !left {
			revision.Timestamp = revision.Timestamp.Max(at)
		}
		return true
	}
	if err := r.Open(); err != nil {
		return revision, false, err
	}
	intent, err := r.IntentAt(key)
	if err != nil {
		return revision, false, err
	}
	if intent != nil {
		if s, known := r.settle(intent); known && s.version {
			visit(s.at, s.trail, s.value != nil)
		}
	}
	r.scratch = engine.AppendKey(r.scratch[:0], key)
	v := r.versions
	for valid := v.SeekPrefixGE(r.scratch); valid && engine.SamePrefix(v.Key(), key); valid = v.Next() {
		_, at, err := engine.DecodeKey(v.Key())
		if err != nil {
			return revision, false, err
		}
		raw, err := v.ValueAndErr()
		if err != nil {
			return revision, false, err
		}
		trail, _ := splitTrail(raw)
		if !visit(at, trail, isLive(raw)) {
			break
		}
	}
	return revision, left, v.Error()
}
