package mvcc

import (
	"bytes"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/raftstore/engine"
)

// ViewChecker decides whether a view of the engine that has just been fixed may be read.
type ViewChecker interface{ CheckView() error }

// OpenLazily replaces Open for a reader of one key, which needs no iterator if the key is in the row cache. It fixes
// the view of the cache and checks it with c. If a read needs an iterator after all, it moves to the view of that
// moment and checks it again. The caller must hold the key's latch, so that both views give the same result.
func (r *Reader) OpenLazily(c ViewChecker) error {
	r.checker = c
	if r.hasLocks {
		return r.Open()
	}
	r.cached = engine.RowsOf(r.from)
	return c.CheckView()
}

// newestRow returns the newest version of key, whose value is valid until the next call. It also returns an iterator at
// that version, unless the row cache has answered or there is no version. If keep is set, a key that has cost a seek is
// added to the cache.
func (r *Reader) newestRow(key []byte, keep bool) (engine.Row, *pebble.Iterator, error) {
	swept := r.sweep.serves(key)
	cheap := swept && r.sweep.isDense()
	if !cheap {
		if row, ok := r.cachedRow(key); ok {
			return row, nil, nil
		}
	}
	err := r.Open()
	if err != nil {
		return engine.Row{}, nil, err
	}
	var version *pebble.Iterator
	if swept {
		version, err = r.sweepTo(key)
	} else {
		r.scratch = engine.AppendKey(r.scratch[:0], key)
		version, err = seekVersion(r.versions, r.scratch)
	}
	if err != nil {
		return engine.Row{}, nil, err
	}
	row, err := rowAt(version)
	if err == nil && keep && !cheap {
		r.cached.Add(key, row)
	}
	return row, version, err
}

// seekVersion returns the iterator at the first version of a key from an engine key on, or nil if there is none.
func seekVersion(versions *pebble.Iterator, engineKey []byte) (*pebble.Iterator, error) {
	if !versions.SeekPrefixGE(engineKey) {
		return nil, versions.Error()
	}
	return versions, nil
}

// rowAt returns the version at an iterator, which may be nil.
func rowAt(version *pebble.Iterator) (row engine.Row, err error) {
	if version == nil {
		return row, nil
	}
	if _, row.Timestamp, err = engine.DecodeKey(version.Key()); err == nil {
		row.Value, err = version.ValueAndErr()
	}
	return row, err
}

// cachedRow returns the newest version of key if the row cache has it. The value is valid until the next call.
func (r *Reader) cachedRow(key []byte) (engine.Row, bool) {
	row, ok := r.cached.Get(key, r.cachedValue[:0])
	if !ok {
		return row, false
	}
	r.cachedValue = row.Value
	if invariants.Enabled {
		r.assertCached(key, row)
	}
	return row, true
}

// assertCached compares a cached row with the engine.
func (r *Reader) assertCached(key []byte, row engine.Row) {
	versions := r.versions
	if versions == nil || r.bounded {
		var err error
		if versions, err = r.from.NewIter(nil); err != nil {
			return
		}
		defer versions.Close()
		if _, unchanged := r.cached.Get(key, row.Value[:0]); !unchanged {
			return // The new iterator may show a later write.
		}
	}
	r.scratch = engine.AppendKey(r.scratch[:0], key)
	version, err := seekVersion(versions, r.scratch)
	if err != nil {
		return
	}
	stored, err := rowAt(version)
	if err == nil && (stored.Timestamp != row.Timestamp || !bytes.Equal(stored.Value, row.Value)) {
		invariants.Violated("the row cache has %x at %s for %x, but the engine has %x at %s",
			row.Value, row.Timestamp, key, stored.Value, stored.Timestamp)
	}
}
