package mvcc

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math/bits"
	"math/rand/v2"

	"github.com/cairndb/cairn/raftstore/engine"
)

// Part is a span of keys of a table of keys, with its size on disk in bytes.
type Part struct {
	Start, End []byte
	Bytes      uint64
}

// Usage returns how many bytes the keys of a span take on disk, at least roughly.
type Usage func(start, end []byte) (uint64, error)

// DiskUsage is the Usage of an engine. What is in memory only is not counted.
func DiskUsage(e *engine.State) Usage {
	return func(start, end []byte) (uint64, error) {
		return e.EstimateDiskUsage(engine.AppendKey(nil, start), engine.AppendKey(nil, end))
	}
}

// Sample picks parts of [start, end), each of partBytes at most where keys allow it: of
// every space bytes on the disk one, at random but always the same. So a part's chance is
// proportional to its size; one that was picked several times is there as often.
func Sample(usage Usage, start, end []byte, partBytes, space uint64) ([]Part, error) {
	// Each span draws for itself: else of many that are smaller than space all would be picked, or none.
	random := rand.New(rand.NewPCG(uint64(crc32.ChecksumIEEE(start)), 1))
	s := sampling{usage: usage, origin: start, partBytes: partBytes, space: max(space, 1), random: random}
	total, err := usage(start, end)
	if err != nil {
		return nil, err
	}
	s.next = s.random.Uint64N(s.space)
	err = s.descend(start, end, 0, total)
	return s.parts, err
}

type sampling struct {
	usage     Usage
	origin    []byte
	partBytes uint64
	space     uint64
	random    *rand.Rand
	spaces    uint64 // that were passed
	next      uint64 // where the next pick is, in bytes from the origin
	parts     []Part
}

// A part that is up to maxOverSize times too large is left as it is after maxInVain tries to cut it:
// it is probably one block.
const (
	maxOverSize = 4
	maxInVain   = 12
)

// descend picks parts of [start, end), which lies from before to after, in bytes from the
// origin. Sizes count whole blocks: only differences from one place are additive.
func (s *sampling) descend(start, end []byte, before, after uint64) error {
	low, high := start, end // the keys between which there may be a cut
	for inVain := 0; s.next < after; inVain++ {
		var middle []byte
		if after-before > s.partBytes && (inVain < maxInVain || after-before > maxOverSize*s.partBytes) {
			middle = between(low, high)
		}
		if middle == nil {
			for s.next < after {
				s.parts = append(s.parts, Part{Start: start, End: end, Bytes: after - before})
				s.spaces++
				s.next = s.spaces*s.space + s.random.Uint64N(s.space)
			}
			return nil
		}
		cut, err := s.usage(s.origin, middle)
		if err != nil {
			return err
		}
		switch {
		case cut <= before:
			low = middle
		case cut >= after:
			high = middle
		default:
			if err := s.descend(start, middle, before, cut); err != nil {
				return err
			}
			before, start, low, high, inVain = cut, middle, middle, end, 0
		}
	}
	return nil
}

// between returns a key about half the way from start to end; nil where there is none.
func between(start, end []byte) []byte {
	shared := 0
	for shared < len(start) && shared < len(end) && start[shared] == end[shared] {
		shared++
	}
	word := func(key []byte, at int) uint64 {
		var b [8]byte
		if at < len(key) {
			copy(b[:], key[at:])
		}
		return binary.BigEndian.Uint64(b[:])
	}
	low, carry := bits.Add64(word(start, shared+8), word(end, shared+8), 0)
	high, carry := bits.Add64(word(start, shared), word(end, shared), carry)
	middle := make([]byte, shared, shared+16)
	copy(middle, end)
	middle = binary.BigEndian.AppendUint64(middle, high>>1|carry<<63)
	middle = binary.BigEndian.AppendUint64(middle, low>>1|high<<63)
	middle = bytes.TrimRight(middle, "\x00")
	if bytes.Compare(middle, start) <= 0 || bytes.Compare(middle, end) >= 0 {
		return nil
	}
	return middle
}
