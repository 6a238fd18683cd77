package workload

import (
	"math/bits"
	"time"
)

// A histogram has a precision of about 1%. Each power of two is divided into 1<<bucketBits buckets.
const (
	bucketBits  = 6
	bucketCount = (64 - bucketBits) << bucketBits
)

// Histogram counts durations. The zero value is empty; it is not safe for
// concurrent use.
type Histogram struct {
	buckets [bucketCount]int64
	count   int64
}

func bucketOf(d time.Duration) int {
	v := uint64(max(d, 0))
	exponent := max(bits.Len64(v)-bucketBits-1, 0)
	return exponent<<bucketBits + int(v>>exponent)
}

// middle returns the duration that represents a bucket.
func middle(bucket int) time.Duration {
	exponent := max(bucket>>bucketBits-1, 0)
	low := uint64(bucket-exponent<<bucketBits) << exponent
	return time.Duration(low + (1<<exponent)/2)
}

// Add counts a duration that was seen n times.
func (h *Histogram) Add(d time.Duration, n int64) {
	h.buckets[bucketOf(d)] += n
	h.count += n
}

// Merge adds the counts of another histogram.
func (h *Histogram) Merge(other *Histogram) {
	for i, n := range other.buckets {
		h.buckets[i] += n
	}
	h.count += other.count
}

// Count returns how many durations were added.
func (h *Histogram) Count() int64 { return h.count }

// Quantile returns the given quantile, for example the median for 0.5. It returns 0 if the histogram is empty.
func (h *Histogram) Quantile(share float64) time.Duration {
	rest := int64(share * float64(h.count))
	for i, n := range h.buckets {
		rest -= n
		isMaximum := n > 0 && rest == 0 && share >= 1
		if rest < 0 || isMaximum {
			return middle(i)
		}
	}
	return 0
}

// subtract removes the counts of an earlier copy of the same histogram.
func (h *Histogram) subtract(earlier *Histogram) {
	for i, n := range earlier.buckets {
		h.buckets[i] -= n
	}
	h.count -= earlier.count
}
