package pgcron

import (
	"slices"
	"testing"

	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

func TestRolesLeaveWorkersToOthers(t *testing.T) {
	a := agenda{maxRunning: 8, schedules: map[int64]string{}, owners: map[int64]owner{}}
	var running []worker
	for i, c := range []struct {
		role owner
		want []int64
	}{
		{owner{name: "ann"}, []int64{0, 1, 2, 3}}, {owner{name: "ann"}, nil}, {owner{name: "bob"}, []int64{20, 21}},
		{owner{"root", true}, []int64{30, 31}}, {owner{"root", true}, nil},
	} {
		for job := int64(10 * i); job < int64(10*i+10); job++ {
			a.schedules[job], a.owners[job], a.pending = "1 second", c.role, append(a.pending, job)
		}
		got := a.admit(running)
		if !slices.Equal(got, c.want) {
			t.Fatalf("step %d: admitted %v, want %v", i, got, c.want)
		}
		for _, job := range got {
			running = append(running, worker{job: job})
		}
	}
}
