package node

import "testing"

func TestSpillsLeaveRoomForTheStore(t *testing.T) {
	const reserve = 100
	for _, c := range []struct{ available, spilled, want int64 }{
		{1000, 0, 800}, {200, 800, 0}, {140, 0, 20}, {120, 20, 0}, {100, 0, 0}, {60, 0, -20},
	} {
		if got := roomForSpills(c.available, reserve, c.spilled); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}
