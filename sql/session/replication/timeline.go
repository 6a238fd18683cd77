package replication

import (
	"context"
	"errors"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/pgerror"
)

// A client knows only its position, which cannot carry a mark of the cluster's history. A slot therefore stores how far
// it has sent before it sends. A client that is further has received changes that this history may lack. A peek
// does not count as sending, because it says nothing about the position of the consumer.

const resyncHint = "Drop the slot, and let its consumer copy the tables again with a new one."

// reserve stores that the client may have a position, before that is sent. It reserves all that is resolved, so that a
// backlog takes few writes.
func (c *Claim) reserve(ctx context.Context, position LSN) error {
	if position <= c.Slot().Sent {
		return nil
	}
	c.noteSent(max(position, After(c.slots.Source.DB.Clock().Now().Add(-resolvedLag))))
	for {
		err := c.Save(ctx)
		if _, final := errors.AsType[*pgerror.Error](err); final || err == nil {
			return err
		}
		if err := hlc.Sleep(ctx, pollInterval); err != nil {
			return context.Cause(ctx)
		}
	}
}

// noteSent advances Slot.Sent, which Save or Release stores.
func (c *Claim) noteSent(position LSN) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.slot.Sent = max(c.slot.Sent, position)
}

// checkStart returns error 55000 if a client's position may be from another history. As in PostgreSQL, a client may
// skip ahead, but only if this node cannot have been put back since the slot was last used. A refusal
// lasts even if another client takes the slot past the position.
func (c *Claim) checkStart(position LSN) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	slot := &c.slot
	known := max(slot.Sent, slot.Confirmed)
	plausible := position <= known || slot.Sent == 0 || c.slots.Timeline.HasRunSince(known.Timestamp())
	if position == 0 || (plausible && position != slot.Refused) {
		return nil
	}
	slot.Refused = position
	return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
		"requested starting point %s is not in the timeline of replication slot %q", position, slot.Name).
		WithDetail("The slot has not sent that position, so this cluster may have been copied or put back.").
		WithHint("%s To skip changes on purpose, use pg_replication_slot_advance.", resyncHint)
}

// skipTo confirms a position on the user's request, which lifts a refusal up to there.
func (c *Claim) skipTo(position LSN) {
	c.Confirm(position)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.slot.Refused <= position {
		c.slot.Refused = 0
	}
}

func errRecovered(name string) error {
	return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "replication slot %q is from another timeline", name).
		WithDetail("The cluster has been recovered, and may have lost changes that the slot has sent.").
		WithHint(resyncHint)
}
