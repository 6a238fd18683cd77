package sim

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"
)

// timeline records the recent runs of scripts and the recent faults, in order to explain a violation. Its times count
// from when the clients begin. It is safe for concurrent use.
type timeline struct {
	began   time.Time
	history io.Writer // nil, or written under mu

	mu     sync.Mutex // guards the fields below and those of the runs
	runs   []*run     // in the order in which they began
	faults []event
}

// event is a line of the timeline.
type event struct {
	at        time.Duration
	who, what string
	marked    bool
}

// run is one run of a script.
type run struct {
	timeline     *timeline
	who          string
	began, ended time.Duration // ended is 0 until the run ends
	events       []event
	commits      []commit
}

// commit is a statement that has committed or whose outcome is unknown.
type commit struct {
	sent, answered time.Duration
	event          int // its position in run.events
}

// These limit the faults and the runs in an explanation, and the characters of a statement or its outcome.
const (
	shownFaults     = 8
	shownRuns       = 12
	shownCharacters = 200
)

func newTimeline(history io.Writer) *timeline { return &timeline{began: time.Now(), history: history} }

func (t *timeline) now() time.Duration { return time.Since(t.began) }

func formatTime(d time.Duration) string { return fmt.Sprintf("%.4fs", d.Seconds()) }

// oneLine replaces each run of white space by one space, and shortens long text.
func oneLine(text string) string {
	characters := []rune(strings.Join(strings.Fields(text), " "))
	if len(characters) > shownCharacters {
		return string(characters[:shownCharacters]) + "…"
	}
	return string(characters)
}

func (e event) String() string {
	mark := ' '
	if e.marked {
		mark = '*'
	}
	return fmt.Sprintf("%c %9s  %-14s  %s\n", mark, formatTime(e.at), e.who, e.what)
}

// newEventLocked returns an event that happens now, and writes it to the history.
func (t *timeline) newEventLocked(who, what string) event {
	e := event{at: t.now(), who: who, what: what}
	if t.history != nil {
		_, _ = io.WriteString(t.history, e.String()) // The owner of the writer checks for errors.
	}
	return e
}

func (t *timeline) addFault(what string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.faults = append(t.faults, t.newEventLocked("fault", what))
}

func (t *timeline) beginRun(client int, node, script string) *run {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := &run{timeline: t, who: fmt.Sprintf("client %d on %s", client, node), began: t.now()}
	r.events = []event{t.newEventLocked(r.who, "-- "+script)}
	t.runs = append(t.runs, r)
	return r
}

// add records a statement that has just been answered.
func (r *run) add(statement, outcome string, sent time.Duration, commits bool) {
	t, what := r.timeline, oneLine(statement)
	if outcome != "" {
		what += "  → " + oneLine(outcome)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if commits {
		r.commits = append(r.commits, commit{sent: sent, answered: t.now(), event: len(r.events)})
	}
	r.events = append(r.events, t.newEventLocked(r.who, what))
}

// forgetFailedTry drops the statements after the run's last commit, which have had no effect.
func (r *run) forgetFailedTry() {
	r.timeline.mu.Lock()
	defer r.timeline.mu.Unlock()
	kept := 1
	if len(r.commits) > 0 {
		kept = r.commits[len(r.commits)-1].event + 1
	}
	r.events = r.events[:kept]
}

func (r *run) end() {
	r.timeline.mu.Lock()
	defer r.timeline.mu.Unlock()
	r.ended = r.timeline.now()
}

// forgetBefore drops the runs that cannot explain a later violation, given that the invariants held at the given time.
func (t *timeline) forgetBefore(held time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	horizon := held
	for _, r := range t.runs {
		if r.ended == 0 || r.ended >= held {
			horizon = min(horizon, r.began)
		}
	}
	t.runs = slices.DeleteFunc(t.runs, func(r *run) bool { return r.ended != 0 && r.ended < horizon })
}

// suspectsLocked returns the runs with a commit that the failed check may have seen and the last successful one may not
// have. It marks those commits.
func (t *timeline) suspectsLocked(v *Violation) (suspects []*run) {
	for _, r := range t.runs {
		suspect := false
		for _, c := range r.commits {
			if c.answered >= v.held && c.sent <= v.found {
				r.events[c.event].marked, suspect = true, true
			}
		}
		if suspect {
			suspects = append(suspects, r)
		}
	}
	return suspects
}

// explain returns the timeline of a violation. It has the suspects, the runs that committed while one of those was
// running, and the last faults. All runs must have ended, so that their outcomes are known.
func (t *timeline) explain(v *Violation) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	runs := t.suspectsLocked(v)
	if len(runs) == 0 {
		return fmt.Sprintf("No client committed after the invariants last held at %s. The cause may be the passing\n"+
			"of time, background work, or a commit with an unknown outcome that took effect late.\n",
			formatTime(v.held))
	}
	earliest := runs[0].began
	for _, r := range slices.Backward(t.runs) {
		concurrent := func(c commit) bool { return c.answered >= earliest && c.sent <= v.found }
		if slices.ContainsFunc(r.commits, concurrent) && !slices.Contains(runs, r) {
			runs = append(runs, r)
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "The invariants last held at %s. The commits marked * are the suspects. The timeline has\n"+
		"their scripts, the scripts that committed meanwhile, and the latest faults.\n\n", formatTime(v.held))
	events := slices.DeleteFunc(slices.Clone(t.faults), func(e event) bool { return e.at >= v.found })
	events = events[max(len(events)-shownFaults, 0):]
	for _, r := range runs[:min(len(runs), shownRuns)] {
		events = append(events, r.events...)
	}
	slices.SortStableFunc(events, func(a, b event) int { return cmp.Compare(a.at, b.at) })
	for _, e := range events {
		b.WriteString(e.String())
	}
	if len(runs) > shownRuns {
		fmt.Fprintf(&b, "  %d more runs of scripts are left out. --history records them all.\n", len(runs)-shownRuns)
	}
	return b.String()
}
