package mvcc

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math/bits"
	"math/rand/v2"
)

// Part is a key span with its size on disk in bytes.
type Part struct {
	Start, End []byte
	Bytes      uint64
}

// Usage estimates how many bytes the keys of a span occupy on disk.
type Usage func(start, end []byte) (uint64, error)

// Sample chooses a block sample of [start, end). It picks one pseudorandom offset in every space bytes on disk and
// returns the part that contains it, so a part's probability is proportional to its size. A part is at most partBytes
// large if its keys allow that. A part that is picked several times is returned several times. The result is
// deterministic.
func Sample(usage Usage, start, end []byte, partBytes, space uint64) ([]Part, error) {
	// The seed depends on the span. With one seed, either all spans smaller than space would be picked or none.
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
	spaces    uint64 // intervals of space bytes that have been passed
	next      uint64 // offset of the next pick, in bytes from the origin
	parts     []Part
}

// A part that is up to maxOversize times too large is accepted after maxFailedSplits attempts to split it, because it
// is probably a single block.
const (
	maxOversize     = 4
	maxFailedSplits = 12
)

// descend picks parts of [start, end), which lies between the offsets before and after. Size estimates count whole
// blocks, so they add up only if they are all measured from the origin.
func (s *sampling) descend(start, end []byte, before, after uint64) error {
	low, high := start, end // keys between which a split point may exist
	for failed := 0; s.next < after; failed++ {
		var middle []byte
		if after-before > s.partBytes && (failed < maxFailedSplits || after-before > maxOversize*s.partBytes) {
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
			before, start, low, high, failed = cut, middle, middle, end, 0
		}
	}
	return nil
}

// between returns a key about halfway between start and end, or nil if there is none.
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
