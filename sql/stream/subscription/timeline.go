package subscription

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/stream/timeline"
	"github.com/cairndb/cairn/txn"
)

// A subscription stores each position before it confirms it. A slot that is further has therefore given changes to
// another history of the subscriber, and a publisher that is behind has lost some. See docs/design/timelines.md.

// Link says which histories of the publisher and of this cluster a subscription connects. Fields that are not known
// yet are zero.
type Link struct {
	// System and Timeline are the publisher's answers to IDENTIFY_SYSTEM.
	System   string `json:"system,omitempty"`
	Timeline int32  `json:"timeline,omitempty"`
	Slot     string `json:"slot,omitempty"`
	// Reached is a position up to which the subscriber has all changes. Control.Applied can be further.
	Reached LSN           `json:"reached,omitempty"`
	Mark    timeline.Mark `json:"mark,omitzero"`
	// Refused is set if relink has refused the last connection.
	Refused bool `json:"refused,omitempty"`
	// Rewound is set once the publisher has been found behind the subscriber. It would catch up with other changes.
	Rewound bool `json:"rewound,omitempty"`
}

// position returns the position at which the subscription continues.
func (c *Control) position() LSN { return max(c.Applied, c.Link.Reached) }

// publisherState is what a publisher reports about itself and a subscription's slot.
type publisherState struct {
	system   string
	timeline int32
	slot     string
	// end is the last position of Link.Timeline that the publisher has, and confirmed is the position of the slot.
	end, confirmed LSN
}

const resyncHint = "Drop the subscription, empty its tables and create it again. On a copy, first disable it and " +
	"set its slot_name to NONE, so that the original keeps the slot."

// relink updates the link for a new connection. The error is 55000 if the stream would skip changes or mix two
// histories, unless the user has accepted that by skipping to the position of the slot. c must be stored in any case.
func (c *Control) relink(p publisherState, history timeline.History) error {
	l, cause := &c.Link, ""
	switch {
	case l.System != "" && l.System != p.system:
		cause = "the publisher is another system than before"
	case l.Rewound || p.end < c.position():
		l.Rewound, cause = true, "the publisher has been put back to before "+c.position().String()
	case !history.Contains(l.Mark):
		cause = "this cluster has been recovered, and may have lost changes that it had applied"
	case l.Slot == p.slot && c.position() < p.confirmed:
		cause = fmt.Sprintf("replication slot %q is ahead of its position %s, as after a store is copied or put back",
			p.slot, c.position())
	}
	if cause != "" {
		if c.Skip == 0 || c.Skip != p.confirmed {
			l.Refused = true
			return errDiverged(cause, p.confirmed)
		}
		c.Applied, c.Skip, l.Reached = 0, 0, 0
	}
	if l.Slot != p.slot {
		l.Reached = 0
	}
	*l = Link{
		System: p.system, Timeline: p.timeline, Slot: p.slot, Reached: max(l.Reached, p.confirmed),
		Mark: history.Last(),
	}
	return nil
}

func errDiverged(cause string, slot LSN) error {
	return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
		"the subscription cannot continue its timeline, because %s", cause).
		WithHint("%s If the tables are known to match, use ALTER SUBSCRIPTION ... SKIP (lsn = '%s').", resyncHint, slot)
}

// link checks the publisher against the stored link, and returns the control record with the new one.
func (w *worker) link(ctx context.Context, p *publisher) (c Control, _ error) {
	if err := w.changeOwnControl(ctx, func(stored *Control) { c = *stored }); err != nil {
		return c, err
	}
	state, err := p.describe(ctx, w.definition, c.Link.Timeline)
	if err != nil {
		return c, err
	}
	history, err := w.config.Timeline.Mark(ctx)
	if err != nil {
		return c, err
	}
	var refusal error
	err = w.changeOwnControl(ctx, func(stored *Control) {
		refusal = stored.relink(state, history)
		c = *stored
	})
	return c, cmp.Or(err, refusal)
}

// changeOwnControl changes the control record, unless the worker has been superseded. Its lock waits for an earlier
// commit whose outcome is unknown.
func (w *worker) changeOwnControl(ctx context.Context, change func(*Control)) error {
	return w.config.DB.Run(ctx, txn.Options{Name: jobKind}, func(ctx context.Context, t *txn.Txn) error {
		c, err := w.readControl(ctx, t, kvpb.LockUpdate)
		if err != nil {
			return err
		}
		change(&c)
		return put(ctx, t, key(controlKind, w.definition.OID), &c)
	})
}

// confirmIdle stores and then confirms a position before which the publisher has nothing more to send. It skips
// positions that come in quick succession, because each status update asks for another.
func (a *applier) confirmIdle(ctx context.Context, position LSN) error {
	if uint64(position) <= a.receiver.applied.Load() || time.Since(a.confirmed) < feedbackInterval/2 {
		return nil
	}
	if err := a.changeOwnControl(ctx, func(c *Control) { c.Link.Reached = position }); err != nil {
		return err
	}
	a.confirmed = time.Now()
	a.receiver.applied.Store(uint64(position))
	return nil
}

// describe returns the state of the publisher. known is its timeline at the last connection, or 0.
func (p *publisher) describe(ctx context.Context, d *catalog.Subscription, known int32) (s publisherState, _ error) {
	system, err := pglogrepl.IdentifySystem(ctx, p.conn)
	if err != nil {
		return s, publisherError("identify the publisher", err)
	}
	s = publisherState{system: system.SystemID, timeline: system.Timeline, slot: d.Slot, end: system.XLogPos}
	if s.timeline < known {
		s.end = 0
	} else if known != 0 && known < s.timeline {
		file, err := pglogrepl.TimelineHistory(ctx, p.conn, s.timeline)
		if err != nil {
			return s, publisherError("read the timelines of the publisher", err)
		}
		s.end = endOfTimeline(string(file.Content), known)
	}
	s.confirmed, err = slotPosition(ctx, d)
	return s, err
}

// endOfTimeline returns the position at which a history file of PostgreSQL leaves a timeline, or 0 if it lacks that.
func endOfTimeline(file string, id int32) LSN {
	for line := range strings.Lines(file) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] == fmt.Sprint(id) {
			end, _ := pglogrepl.ParseLSN(fields[1])
			return end
		}
	}
	return 0
}

// slotPosition returns the position up to which the publisher has discarded the changes of a subscription's slot.
func slotPosition(ctx context.Context, d *catalog.Subscription) (position LSN, _ error) {
	conn, err := connectSQL(ctx, d)
	if err != nil {
		return 0, err
	}
	defer closeConnection(conn.PgConn())
	err = conn.QueryRow(ctx, "SELECT confirmed_flush_lsn::text FROM pg_replication_slots WHERE slot_name::text = $1",
		d.Slot).Scan(&position)
	if errors.Is(err, pgx.ErrNoRows) {
		err = fmt.Errorf("replication slot %q does not exist", d.Slot)
	}
	return position, publisherError("start WAL streaming", err)
}
