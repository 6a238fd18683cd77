package limit

import (
	"testing"

	"github.com/cairndb/cairn/sql/pgerror"
)

const frameBytes = 4096

// descend calls bottom below the given number of frames of at least frameBytes, unless the stack runs out before.
func descend(levels int, bottom func()) (byte, error) {
	var frame [frameBytes]byte
	if err := CheckStack(); err != nil {
		return 0, err
	}
	if levels == 0 {
		bottom()
		return 0, nil
	}
	frame[levels%frameBytes] = 1
	b, err := descend(levels-1, bottom)
	return frame[b], err
}

func TestCheckStackMeasuresFrames(t *testing.T) {
	if _, err := descend(MaxStackBytes/frameBytes/2, func() {}); err != nil {
		t.Errorf("half of the stack: %v", err)
	}
	if _, err := descend(MaxStackBytes/frameBytes, func() {}); pgerror.Code(err) != pgerror.StatementTooComplex {
		t.Errorf("the whole stack: got %v, want error 54001", err)
	}
}

func TestDepthAddsUpGoroutines(t *testing.T) {
	const levels = 1000
	var same, other Depth
	_, _ = descend(levels, func() {
		same = Depth{}.Here().Here()
		done := make(chan struct{})
		go func() {
			defer close(done)
			_, _ = descend(levels, func() { other = same.Here() })
		}()
		<-done
	})
	if got := [2]int64{same.Bytes / (levels * frameBytes), other.Bytes / (levels * frameBytes)}; got != [2]int64{1, 2} {
		t.Errorf("the depths are %d and %d bytes, want once and twice %d", same.Bytes, other.Bytes, levels*frameBytes)
	}
}
