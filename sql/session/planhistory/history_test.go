package planhistory

import (
	"strings"
	"testing"
	"time"

	"github.com/cairndb/cairn/sql/gateway/querystats"
	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

func TestRegressions(t *testing.T) {
	const fast, slow = time.Millisecond, time.Second
	executions := map[rune]querystats.Execution{
		'a': {Plan: 1, Duration: fast}, 'b': {Plan: 2, Duration: fast}, 'B': {Plan: 2, Duration: slow},
		'c': {Plan: 1, Family: 7, Duration: fast}, 'D': {Plan: 2, Family: 7, Duration: slow},
		'E': {Plan: 2, Family: 8, Duration: slow},
		'W': {Plan: 2, Duration: slow, Contention: slow - fast},
		'T': {Plan: 2, Duration: slow, Outcome: querystats.Failed, Canceled: true},
	}
	// Each letter is an execution, and each space a flush.
	for history, want := range map[string]int{
		"aaaBBB": 1, "a a B B B B B": 1, "aaa TTT": 1, "aaa BBB aaa BBB": 2, "aBaB BBB": 1,
		"aaa BB": 0, "BBB aaa": 0, "aaa Bbbb": 0, "aaa WWW": 0, "aBaBaBaB aBaBaBaB": 0, "bbb BBB": 0,
		"ccc DDD": 0, "ccc EEE": 1,
	} {
		var s statement
		now, got := time.Unix(1, 0), 0
		for batch := range strings.FieldsSeq(history) {
			var list []*activity
			byPlan := map[int64]*activity{}
			for _, letter := range batch {
				x := executions[letter]
				x.Began, now = now, now.Add(time.Second)
				if byPlan[x.Plan] == nil {
					byPlan[x.Plan] = &activity{key: keyOf(&x)}
					list = append(list, byPlan[x.Plan])
				}
				byPlan[x.Plan].add(new(usageOf(&x)))
			}
			got += len(s.merge(list))
		}
		if got != want {
			t.Errorf("%q has %d regressions, want %d", history, got, want)
		}
	}
}

func TestRecordingIsFree(t *testing.T) {
	s, x := &Service{buffer: map[activityKey]*activity{}}, &querystats.Execution{Began: time.Now()}
	allocations := testing.AllocsPerRun(100, func() { s.Record(x) })
	if allocations != 0 || s.due {
		t.Errorf("a statement without tables makes %v allocations, and schedules a flush: %t", allocations, s.due)
	}
}
