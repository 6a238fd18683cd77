package server

import (
	"hash/maphash"
	"sync"

	"github.com/cairndb/cairn/kv/hlc"
)

// pointReads is the part of the timestamp cache that holds point reads. It is a fixed-size, set-associative table that
// all ranges of a store share, so its memory and its lookup cost do not depend on the number of ranges. It is safe for
// concurrent use, and its zero value is empty.
//
// A key's hash selects a set and a tag. Keys with the same tag share an entry, and an evicted entry raises the floor of
// its whole set. Both can only overstate a read timestamp, which is safe.
type pointReads [pointSets]pointSet

// The table takes 4 MiB. At 50,000 reads per second it holds the last 3 s, and no write may go further back than that
// anyway (closedts.DefaultLag).
const (
	pointSets = 32 << 10
	pointWays = 4
)

// pointSet occupies two CPU cache lines.
type pointSet struct {
	mu        sync.Mutex
	forgotten pointRead            // guarded by mu
	ways      [pointWays]pointRead // guarded by mu
}

// pointRead is a read and its key's tag, laid out without padding.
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

// add records a read of the key with a tag.
func (set *pointSet) add(tag uint32, r read) {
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

// latest returns an upper bound for the latest read of the key with a tag.
func (set *pointSet) latest(tag uint32) read {
	set.mu.Lock()
	defer set.mu.Unlock()
	for i := range set.ways {
		if way := &set.ways[i]; way.tag == tag {
			return way.read().later(set.forgotten.read())
		}
	}
	return set.forgotten.read()
}
