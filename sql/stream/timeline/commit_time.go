package timeline

import (
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
)

// longestMistake is how long after a jump a smaller step back counts as its correction. A jump can include downtime.
const longestMistake = time.Hour

// OrderedTime returns the time by which two clusters that replicate to each other order a commit. That is its time of
// day, unless the clocks have been wrong. The result never decreases with the timestamp:
//
//   - After a step back, it stands still until the clocks have caught up, so that a write supersedes all earlier ones.
//   - If a step back corrects a jump ahead, the commits in between get the time of the correction instead. The other
//     cluster has not accepted their time, and would otherwise have to wait for it.
func OrderedTime(calendar hlc.Calendar, commit hlc.Timestamp) time.Time {
	type jump struct {
		at   int64 // physical time
		size time.Duration
		from time.Time
	}
	var jumps []jump
	var reached time.Time // the latest time of day that was shown before a step back, and has not been withdrawn
	result := calendar.Time(commit)
	for i, step := range calendar {
		before := calendar[:i].Time(hlc.Timestamp{WallTime: step.From})
		after := calendar[:i+1].Time(hlc.Timestamp{WallTime: step.To})
		if from := later(before, reached); after.After(from) {
			jumps = append(jumps, jump{step.To, after.Sub(from), from})
		}
		if back := before.Sub(after); back > 0 {
			reached = later(before, reached)
			for j, undone := range slices.Backward(jumps) {
				isRecent := time.Duration(step.From-undone.at) < longestMistake
				tolerance := max(time.Second, undone.size/100) // A correction also removes some drift.
				if back > undone.size+tolerance || (back < undone.size-tolerance && !isRecent) {
					continue
				}
				jumps, reached = jumps[:j], later(undone.from, after)
				if commit.WallTime < step.To && result.After(reached) {
					result = reached
				}
				break
			}
		}
		if step.To <= commit.WallTime {
			result = later(calendar.Time(commit), reached)
		}
	}
	return result
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
