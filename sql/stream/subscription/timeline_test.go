package subscription

import (
	"testing"

	"github.com/cairndb/cairn/sql/stream/timeline"
)

func TestRelink(t *testing.T) {
	history := timeline.History{{Timeline: "a", Number: 2}}
	same := publisherState{system: "1", timeline: 1, slot: "s", end: 30, confirmed: 20}
	promotedAt := func(position string) LSN { return endOfTimeline("1\t"+position+"\tno recovery target\n\n", 1) }
	for name, c := range map[string]struct {
		change           func(*publisherState, *Link)
		refused, lasting bool
	}{
		"a slot that is behind": {change: func(p *publisherState, _ *Link) { p.confirmed = 5 }},
		"a new slot":            {change: func(p *publisherState, _ *Link) { p.slot, p.confirmed = "t", 20 }},
		"an upgrade":            {change: func(_ *publisherState, l *Link) { *l = Link{} }},
		"a complete standby":    {change: func(p *publisherState, _ *Link) { p.end = promotedAt("0/14") }},
		"a stale standby":       {func(p *publisherState, _ *Link) { p.end = promotedAt("0/13") }, true, true},
		"a slot that is ahead":  {func(p *publisherState, _ *Link) { p.confirmed = 21 }, true, false},
		"another system":        {func(p *publisherState, _ *Link) { p.system, p.end = "2", 1 }, true, false},
		"a recovery":            {func(_ *publisherState, l *Link) { l.Mark.Timeline = "b" }, true, true},
	} {
		control := Control{Applied: 10, Link: Link{System: "1", Slot: "s", Reached: 20, Mark: history.Last()}}
		changed := same
		c.change(&changed, &control.Link)
		if err := control.relink(changed, history); (err != nil) != c.refused {
			t.Errorf("%s: got %v", name, err)
		}
		if err := control.relink(same, history); (err != nil) != c.lasting {
			t.Errorf("after %s: got %v", name, err)
		}
	}
}
