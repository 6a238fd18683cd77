package server

import (
	"hash/maphash"
	"sync"

	"github.com/cairndb/cairn/raftstore/prefetch"
	"github.com/cairndb/cairn/txn/hlc"
)

// pointReads are the latest reads of single keys, of all ranges of a store: a table of a fixed
// size, so that neither its memory nor what a look-up costs depends on how many ranges there are.
// It is safe for concurrent use, and its zero value knows no read.
//
// A key's hash names its set and its tag there. Keys with one tag count as read together, and all
// keys of a set as read when the latest one was that had to make room. Both round up, which is safe.
type pointReads [pointSets]pointSet

// The table takes 4 MiB. At 50,000 reads a second it forgets those of 3 s ago, which
// no write may go below anyway (closing.DefaultLag).
const (
	pointSets = 32 << 10
	pointWays = 4
)

// pointSet fills two lines of the processor's cache.
type pointSet struct {
	mu        sync.Mutex
	forgotten pointRead            // guarded by mu
	ways      [pointWays]pointRead // guarded by mu
}

// pointRead is a read and the tag of its key, without padding.
type pointRead struct {
	wallTime int64
	logical  int32
	tag      uint32
	by       reader
}

func (p *pointRead) read() read {
	return read{hlc.Timestamp{WallTime: p.wallTime, Logical: p.logical}, p.by}
}

func (p *pointRead) raise(r read) {
	r = r.later(p.read())
	p.wallTime, p.logical, p.by = r.at.WallTime, r.at.Logical, r.by
}

var keySeed = maphash.MakeSeed()

func (t *pointReads) place(key []byte) (set *pointSet, tag uint32) {
	hash := maphash.Bytes(keySeed, key)
	return &t[hash%pointSets], uint32(hash >> 32)
}

// expect says that a key is about to be added or looked up.
func (t *pointReads) expect(key []byte) {
	set, _ := t.place(key)
	prefetch.Object(set)
}

// add notes a read of a key.
func (t *pointReads) add(key []byte, r read) {
	set, tag := t.place(key)
	set.mu.Lock()
	defer set.mu.Unlock()
	oldest := &set.ways[0]
	for i := range set.ways {
		way := &set.ways[i]
		if way.tag == tag {
			way.raise(r)
			return
		}
		if way.wallTime < oldest.wallTime {
			oldest = way
		}
	}
	set.forgotten.raise(oldest.read())
	*oldest = pointRead{tag: tag}
	oldest.raise(r)
}

// latest returns the latest read of a key, or a later one.
func (t *pointReads) latest(key []byte) read {
	set, tag := t.place(key)
	set.mu.Lock()
	defer set.mu.Unlock()
	for i := range set.ways {
		if way := &set.ways[i]; way.tag == tag {
			return way.read().later(set.forgotten.read())
		}
	}
	return set.forgotten.read()
}
