package hlc

import (
	"slices"
	"testing"
	"time"
)

func second(n int64) Timestamp { return Timestamp{WallTime: n * int64(time.Second)} }

// correction takes seconds.
func correction(from, to, lead int64) Correction {
	return Correction{second(from).WallTime, second(to).WallTime, time.Duration(lead) * time.Second}
}

var (
	// The clocks jump from 100 to 1100, and are corrected ten seconds later.
	forthAndBack = Calendar{correction(100, 1100, 0), correction(1110, 1110, 1000)}
	// The clocks jump from 100 to 50, and are corrected ten seconds later.
	backAndForth = Calendar{correction(100, 100, 50), correction(110, 110, 0)}
)

func TestTimesOfDayNameTheirLatestOccasion(t *testing.T) {
	for _, c := range []struct {
		calendar             Calendar
		now, timeOfDay, want int64
	}{
		{nil, 200, 90, 90}, {forthAndBack, 1200, 90, 90}, {forthAndBack, 1200, 150, 1150},
		{forthAndBack, 1200, 1105, 1105}, {forthAndBack, 3000, 1105, 2105},
		{backAndForth, 200, 40, 40}, {backAndForth, 200, 55, 105}, {backAndForth, 200, 80, 80},
		{backAndForth, 200, 150, 150},
	} {
		got := c.calendar.Timestamp(second(c.timeOfDay).WallTime, second(c.now))
		if got != second(c.want) || c.calendar.Time(got).Unix() != c.timeOfDay {
			t.Errorf("%+v: got %s, which is at %d", c, got, c.calendar.Time(got).Unix())
		}
	}
	skipped := forthAndBack.Timestamp(second(105).WallTime, second(1200))
	if skipped.WallTime != second(1100).WallTime-1 {
		t.Errorf("a skipped time has the timestamp %s", skipped)
	}
	for _, timeOfDay := range []int64{500, 1150, 5000} {
		future := forthAndBack.Timestamp(second(timeOfDay).WallTime, second(1200))
		if future.LessEq(second(1200)) {
			t.Errorf("the future time %d has the timestamp %s", timeOfDay, future)
		}
	}
}

func TestATimeThatWasSkippedTwiceHasNoTimestamp(t *testing.T) {
	// No node runs from 100 to 200. At 300 the clocks show 50 for ten seconds.
	c := Calendar{correction(100, 200, 0), correction(300, 300, 250), correction(310, 310, 0)}
	if got := c.Timestamp(second(150).WallTime, second(400)); got.LessEq(second(400)) {
		t.Errorf("got %s", got)
	}
	recordedTwice := Calendar{correction(100, 200, 0), correction(101, 202, 0)}
	for _, timeOfDay := range []int64{150, 201} {
		if got := recordedTwice.Timestamp(second(timeOfDay).WallTime, second(400)); second(202).Less(got) {
			t.Errorf("two nodes have recorded one gap, and %d has the timestamp %s", timeOfDay, got)
		}
	}
}

func TestGapsAgeNothing(t *testing.T) {
	twice := forthAndBack.Merge(Calendar{correction(101, 1101, 0)}) // Another node has recorded the same jump.
	for age, want := range map[time.Duration]int64{5: 1115, 19: 1101, 20: 99, 50: 69} {
		got := twice.Before(second(1120), age*time.Second)
		if got != second(want) {
			t.Errorf("%d s ago: got %s, want %d", age, got, want)
		}
	}
	for deadline, want := range map[int64]bool{90: true, 115: true, 125: false, 1115: false, 1125: false} {
		if forthAndBack.HasPassed(second(80), second(deadline).Time(), second(1120)) != want {
			t.Errorf("the deadline %d: want %t", deadline, want)
		}
	}
}

func TestJumpsSettleAfterTheirProbation(t *testing.T) {
	skipping := Calendar{correction(100, 1100, 0)}
	repaired := Calendar{correction(1100, 1100, 1000), correction(1110, 1110, 500)} // The second jump is forward.
	for i, c := range []struct {
		calendar  Calendar
		now, want int64
	}{
		{nil, 50, 50}, {skipping, 1159, 159}, {skipping, 1160, 1160}, {forthAndBack, 1120, 120}, {repaired, 1120, 120},
		{repaired, 1170, 670},
	} {
		if got := c.calendar.SettledTime(second(c.now), time.Minute).Unix(); got != c.want {
			t.Errorf("case %d: got %d, want %d", i, got, c.want)
		}
	}
}

func TestRestartsDoNotDisplaceCorrections(t *testing.T) {
	c := forthAndBack
	for i := range int64(3 * maxCorrections) {
		previous := c
		c = c.Merge(Calendar{correction(2000+10*i, 2005+10*i, 1000)})
		if !slices.Equal(c.Merge(previous), c) {
			t.Fatal("an older calendar changes a newer one")
		}
	}
	if len(c) != maxCorrections || !slices.Equal(c[:2], forthAndBack) {
		t.Errorf("the calendar is %v", c)
	}
}
