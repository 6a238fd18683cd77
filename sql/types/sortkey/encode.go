package sortkey

import "slices"

// A key has the weights of each level, followed by endOfLevel. Deterministic rules add a zero and the string. No byte
// before that is zero. A word of n small ASCII letters takes at most 2n + 8 bytes.
const (
	endOfLevel = 1
	firstDigit = 2
	base       = 256 - firstDigit
)

func (r *Rules) appendKey(key []byte, w *worker, s string) []byte {
	if r.isSimple(s) {
		key = r.appendASCII(key, s)
	} else {
		key = r.appendWeighed(key, w, s)
	}
	if r.options.Punctuation >= Deferred {
		key = endLevel(r.appendDeferred(key, s, 0))
	}
	if r.options.Deterministic {
		key = append(append(key, 0), s...)
	}
	return key
}

func (r *Rules) appendWeighed(key []byte, w *worker, s string) []byte {
	r.weighQuickly(w, s)
	key = append(r.appendPrimaries(key, w), endOfLevel)
	key = endLevel(r.appendLevel(key, w, 1, 0))
	return endLevel(r.appendLevel(key, w, 2, 0))
}

func (r *Rules) appendPrimaries(key []byte, w *worker) []byte {
	for _, weight := range w.levels[0] {
		key = r.appendPrimary(key, weight)
	}
	return key
}

// appendLevel appends the secondary or tertiary weights. It takes and returns the length of the run of common weights
// that has not been written yet.
func (r *Rules) appendLevel(key []byte, w *worker, level, count int) ([]byte, int) {
	common := r.commonWeights()[level-1]
	for _, weight := range w.levels[level] {
		if weight == common {
			count++
		} else {
			key, count = appendNumber(appendRun(key, count, weight > common), weight), 0
		}
	}
	return key, count
}

// endLevel ends a level after a run of common weights.
func endLevel(key []byte, count int) []byte { return append(appendRun(key, count, false), endOfLevel) }

// appendASCII is appendWeighed for a string that satisfies isSimple.
func (r *Rules) appendASCII(key []byte, s string) []byte {
	for _, c := range []byte(s) {
		if r.ascii[c].code != 0 {
			key = append(key, r.ascii[c].code)
		}
	}
	key = append(key, endOfLevel)
	for level, common := range r.commonWeights() {
		count := 0
		for _, c := range []byte(s) {
			weight := r.ascii[c].weights[level+1]
			if weight == common {
				count++
			} else if weight != 0 {
				key, count = appendNumber(appendRun(key, count, weight > common), weight), 0
			}
		}
		key = endLevel(key, count)
	}
	return key
}

func (r *Rules) commonWeights() [2]uint32 {
	return [2]uint32{commonSecondary, r.tertiary(commonTertiary)}
}

// appendDeferred is appendLevel for the fourth level, at which the skipped characters sort by code point and before all
// others.
func (r *Rules) appendDeferred(key []byte, s string, count int) ([]byte, int) {
	for _, c := range s {
		isWeighed := int(c) < len(r.ascii) && r.ascii[c].code != 0
		if isWeighed || !r.skips(c) {
			count++
		} else {
			key, count = appendNumber(appendRun(key, count, false), uint32(c)), 0
		}
	}
	return key, count
}

// appendPrimary appends a primary weight. Odd first bytes stand for the weights in r.short, and even ones for the gaps
// between them, which are followed by the position in the gap.
func (r *Rules) appendPrimary(key []byte, weight uint32) []byte {
	i, found := slices.BinarySearch(r.short, weight)
	if found {
		return append(key, byte(firstDigit+2*i+1))
	}
	if i > 0 {
		weight -= r.short[i-1]
	}
	return appendNumber(append(key, byte(firstDigit+2*i)), weight)
}

// appendRun appends the length of a run of the most common weight (UTS #10, section 9.1.4). Of two runs, the longer
// one sorts first if the other is followed by a greater weight, and otherwise last.
func appendRun(key []byte, count int, beforeGreater bool) []byte {
	key, count = appendFullRuns(key, count)
	if beforeGreater {
		return append(key, byte(255-count))
	}
	return append(key, byte(firstDigit+count))
}

// appendFullRuns appends the part of a run that does not depend on what follows, and returns the remaining length.
func appendFullRuns(key []byte, count int) ([]byte, int) {
	const middle, longest = 128, 120
	for ; count >= longest; count -= longest {
		key = append(key, middle)
	}
	return key, count
}

// appendNumber appends a number below base³ in one, two or four bytes, preserving the order.
func appendNumber(key []byte, n uint32) []byte {
	const oneByte = 128
	const twoBytes = (base - oneByte - 1) * base
	switch {
	case n < oneByte:
		return append(key, byte(firstDigit+n))
	case n < twoBytes:
		return append(key, byte(firstDigit+oneByte+n/base), byte(firstDigit+n%base))
	}
	return append(key, 255, byte(firstDigit+n/base/base), byte(firstDigit+n/base%base), byte(firstDigit+n%base))
}
