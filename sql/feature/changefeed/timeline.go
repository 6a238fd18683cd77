package changefeed

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/parser/asof"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/stream/timeline"
)

// A feed leaves marks of the cluster's history in its sink, and stops if it finds one from another history. Its cursors
// have marks too. See docs/design/timelines.md.

// errDiverged has no SQLSTATE, so that the job shows it as its problem and does not end. It could not be restarted
// otherwise.
func errDiverged(cause string) error {
	return fmt.Errorf("the changefeed cannot continue its timeline, because %s; "+
		"cancel it, or give it a new sink with cairn.restart_changefeed", cause)
}

// checkTimeline returns an error if the sink has changes from another history.
func (o *output) checkTimeline(ctx context.Context) error {
	marks, err := o.readMarks(ctx)
	if err != nil || len(marks) == 0 || faultinject.Broken(faultinject.StreamsStayInTimeline) {
		return err
	}
	history, err := o.service.node.Timeline.History(ctx)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(marks, func(m timeline.Mark) bool { return !history.Contains(m) }) {
		return errDiverged(fmt.Sprintf(
			"%s has changes from a copy of this cluster, or from before its store was put back", o.sink))
	}
	return nil
}

// markSink leaves a new mark in the sink. The first check keeps a late copy from disturbing the original, and the
// second finds one that has arrived at the same time.
func (o *output) markSink(ctx context.Context) error {
	if err := o.checkTimeline(ctx); err != nil {
		return err
	}
	history, err := o.service.node.Timeline.Mark(ctx)
	if err != nil {
		return err
	}
	if err := o.writeMark(ctx, history); err != nil {
		return err
	}
	if err := o.checkTimeline(ctx); err != nil {
		return err
	}
	o.mark, o.hasUnmarked = history.Last(), false
	return nil
}

// markProgress renews the mark of a job. It fails after a recovery, which may have lost changes that were sent.
func (c *coordinator) markProgress(ctx context.Context) error {
	history, err := c.node.Timeline.Mark(ctx)
	if err != nil {
		return err
	}
	if !history.Contains(c.progress.Mark) {
		return errDiverged("the cluster has been recovered, and may have lost changes that the sink has")
	}
	return c.store(ctx, func(p *Progress) { p.Mark = history.Last() })
}

var exactTimestamp = regexp.MustCompile(`^\d{19}\.\d{10}$`)

// parseSince returns the timestamp of the argument since. The error is 55000 if that is the cursor or the timestamp of
// a message that may be from another history.
func parseSince(ctx context.Context, s feature.Session, since string) (at hlc.Timestamp, err error) {
	text, suffix, _ := strings.Cut(since, "@")
	mark, isCursor := timeline.ParseMark(suffix)
	if !exactTimestamp.MatchString(text) || (!isCursor && text != since) {
		return asof.Parse(s.Evaluation(), since)
	}
	at, err = asof.Parse(s.Evaluation(), text)
	if err != nil {
		return at, err
	}
	const hint = "If a store has been copied, put back or recovered, start again with an initial scan."
	if isCursor {
		history, err := s.Node().Timeline.History(ctx)
		if err != nil || history.Contains(mark) {
			return at, err
		}
		return at, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "the cursor %s is from another timeline", since).
			WithHint(hint)
	}
	if running, err := s.Node().Timeline.WasRunning(ctx, at); running || err != nil {
		return at, err
	}
	return at, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
		"the timestamp %s may be from another timeline", since).
		WithDetail("This cluster has no record of running at that time, or its clocks had been set back.").
		WithHint("%s Otherwise pass the cursor of a resolved message, or the time '%s'.", hint,
			s.Node().DB.Clock().TimeOf(at).Format("2006-01-02 15:04:05.999999-07"))
}
