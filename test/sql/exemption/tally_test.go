package exemption

import "testing"

// recorder notes a failure instead of reporting it.
type recorder struct {
	testing.TB
	failed bool
}

func (r *recorder) Errorf(string, ...any) { r.failed = true }

func TestExceedingACapFailsTheRun(t *testing.T) {
	for uses, want := range map[int]bool{10 + allowance: false, 11 + allowance: true} {
		r := &recorder{}
		t.Run("", func(t *testing.T) {
			r.TB = t
			tally, e := NewTally(r), Exemption{5, "a reason"}
			tally.Cases = 200 - uses
			resume := tally.Pause()
			tally.Apply(e, "")
			resume()
			for range uses {
				tally.Cases++
				tally.Apply(e, "")
				tally.Apply(e, "")
			}
		})
		if r.failed != want {
			t.Errorf("after %d uses, the run has failed: %t", uses, r.failed)
		}
	}
}
