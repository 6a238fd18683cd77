package replication

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/retention"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/stream/rowfeed"
	"github.com/cairndb/cairn/sql/stream/timeline"
	"github.com/cairndb/cairn/txn"
)

// The limits of slots.
const (
	// MaxSlots is max_replication_slots.
	MaxSlots = 100
	// KeepHistory is how far a slot may fall behind. It then stops holding back garbage collection, and is lost.
	KeepHistory = 72 * time.Hour
)

const (
	// claimDuration is how long a slot stays in use after the death of its session's node.
	claimDuration = 6 * time.Second
	// renewInterval is how often a session extends its claim and stores its position.
	renewInterval = time.Second
)

// Slot is the stored form of a replication slot.
type Slot struct {
	Name     string     `json:"name"`
	Plugin   string     `json:"plugin"`
	Database catalog.ID `json:"database"`
	// A Temporary slot exists only while it is claimed.
	Temporary bool `json:"temporary,omitempty"`
	// Confirmed is the position up to which the consumer has everything.
	Confirmed LSN `json:"confirmed"`
	// Sent is at least the last position that has been streamed, and Mark is from the last claim. Both are zero
	// if release 0.1.0 has stored the slot.
	Sent LSN           `json:"sent,omitempty"`
	Mark timeline.Mark `json:"mark,omitzero"`
	// Refused is the last position that checkStart has refused, or 0.
	Refused LSN `json:"refused,omitempty"`
	// PID and Token identify the claim that lasts until ClaimedUntil, in nanoseconds since 1970.
	PID          int32                      `json:"pid,omitempty"`
	Token        uint64                     `json:"token,omitempty"`
	ClaimedUntil int64                      `json:"claimedUntil,omitempty"`
	Sender       *catalog.ReplicationSender `json:"sender,omitempty"`
}

// Expires returns when the history after Confirmed stops being protected.
func (s *Slot) Expires() time.Time {
	if s.Temporary {
		return time.Unix(0, s.ClaimedUntil).Add(retention.MinTTL)
	}
	return s.Confirmed.Timestamp().Time().Add(KeepHistory)
}

func (s *Slot) hasExpired(clock *hlc.Clock) bool {
	return clock.HasPassed(s.Confirmed.Timestamp(), s.Expires())
}

func (s *Slot) protection() *retention.Protection {
	return &retention.Protection{
		Spans: rowfeed.Protected(s.Database, nil), Timestamp: s.Confirmed.Timestamp(), Owner: "slot " + s.Name,
		Expires: s.Expires(),
	}
}

// Slots manages the cluster's slots. Like PostgreSQL's, they change outside the caller's transaction. It is safe for
// concurrent use.
type Slots struct {
	Source   *rowfeed.Source
	Timeline *timeline.Keeper
}

func slotKey(name string) []byte { return append(bytes.Clone(keys.SlotPrefix), name...) }

func (s Slots) now() int64 { return s.Source.DB.Clock().PhysicalNow() }

// decode returns nil for a missing slot or an abandoned temporary one. It clears an expired claim.
func (s Slots) decode(value []byte) (*Slot, error) {
	if value == nil {
		return nil, nil
	}
	slot := &Slot{}
	if err := json.Unmarshal(value, slot); err != nil || slot.ClaimedUntil > s.now() {
		return slot, err
	}
	slot.PID, slot.Sender = 0, nil
	if slot.Temporary {
		return nil, nil
	}
	return slot, nil
}

// List returns all slots in the order of their names. Only the PID of a slot that is in use is not zero.
func (s Slots) List(ctx context.Context) (all []*Slot, _ error) {
	err := s.Source.DB.Run(ctx, txn.Options{Name: "slots", ReadOnly: true},
		func(ctx context.Context, t *txn.Txn) (err error) {
			all, _, err = s.list(ctx, t)
			return err
		})
	return all, err
}

// list also returns the requests that delete abandoned temporary slots.
func (s Slots) list(ctx context.Context, t *txn.Txn) (all []*Slot, cleanup []kvpb.Request, _ error) {
	responses, err := t.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: keys.SlotPrefix, EndKey: keys.PrefixEnd(keys.SlotPrefix)}},
	})
	if err != nil {
		return nil, nil, err
	}
	for _, row := range responses[0].Rows {
		if slot, err := s.decode(row.Value); err != nil {
			return nil, nil, err
		} else if slot != nil {
			all = append(all, slot)
		} else {
			cleanup = append(cleanup, deletion(string(row.Key[len(keys.SlotPrefix):]))...)
		}
	}
	return all, cleanup, nil
}

func deletion(name string) []kvpb.Request {
	return []kvpb.Request{
		{Kind: kvpb.Delete, Key: slotKey(name)}, retention.ReleaseRequest((&Slot{Name: name}).protection().Owner),
	}
}

func store(ctx context.Context, t *txn.Txn, slot *Slot) error {
	value, err := json.Marshal(slot)
	if err != nil {
		return err
	}
	protect, err := retention.AdvanceRequest(slot.protection())
	if err == nil {
		put := kvpb.Request{Kind: kvpb.Put, Key: slotKey(slot.Name), Value: value}
		_, err = t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{put, protect}})
	}
	return err
}

// change calls fn with a locked slot in a transaction. The error is 42704 if the slot does not exist.
func (s Slots) change(ctx context.Context, name string, fn func(context.Context, *txn.Txn, *Slot) error) error {
	return s.Source.DB.Run(ctx, txn.Options{Name: "slot"}, func(ctx context.Context, t *txn.Txn) error {
		responses, err := t.Send(ctx,
			&txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: slotKey(name), Lock: kvpb.LockUpdate}}})
		if err != nil {
			return err
		}
		slot, err := s.decode(responses[0].Value)
		if err == nil && slot == nil {
			err = pgerror.Newf(pgerror.UndefinedObject, "replication slot %q does not exist", name)
		}
		if err != nil {
			return err
		}
		return fn(ctx, t, slot)
	})
}

func checkName(name string) error {
	switch {
	case name == "":
		return pgerror.Newf(pgerror.InvalidName, "replication slot name %q is too short", name)
	case len(name) > 63:
		return pgerror.Newf(pgerror.NameTooLong, "replication slot name %q is too long", name)
	case strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_") != "":
		return pgerror.Newf(pgerror.InvalidName, "replication slot name %q contains invalid character", name).
			WithHint("Replication slot names may only contain lower case letters, numbers, and the underscore " +
				"character.")
	}
	return nil
}

// Create stores a slot, of which the caller has set the fields up to Temporary and the PID, at the present position. It
// returns its claim. The error is 42602 for an invalid name, 42710 if it exists, 53400 if there are too many slots,
// and 0A000 for an unknown plugin.
func (s Slots) Create(ctx context.Context, slot Slot) (*Claim, error) {
	if err := checkName(slot.Name); err != nil {
		return nil, err
	}
	if slot.Plugin != pgoutputName && slot.Plugin != testDecodingName {
		return nil, pgerror.Unsupported(fmt.Sprintf("the output plugin %q", slot.Plugin)).
			WithHint("Use pgoutput or test_decoding.")
	}
	at, err := s.Source.Present(ctx)
	if err != nil {
		return nil, err
	}
	if err := s.PushWriters(ctx, slot.Database, at); err != nil {
		return nil, err
	}
	history, err := s.Timeline.Mark(ctx)
	if err != nil {
		return nil, err
	}
	slot.Confirmed, slot.Sent, slot.Mark, slot.Token = After(at), After(at), history.Last(), rand.Uint64()
	err = s.Source.DB.Run(ctx, txn.Options{Name: "slot"}, func(ctx context.Context, t *txn.Txn) error {
		all, cleanup, err := s.list(ctx, t)
		switch {
		case err != nil:
		case slices.ContainsFunc(all, func(other *Slot) bool { return other.Name == slot.Name }):
			err = pgerror.Newf(pgerror.DuplicateObject, "replication slot %q already exists", slot.Name)
		case len(all) >= MaxSlots:
			err = pgerror.New(pgerror.ConfigurationLimitExceeded, "all replication slots are in use").
				WithHint("Drop one. A cluster can have %d.", MaxSlots)
		case len(cleanup) > 0:
			_, err = t.Send(ctx, &txn.Batch{Requests: cleanup})
		}
		if err != nil {
			return err
		}
		// The ranges need not verify the protection, because it begins well within the shortest GC TTL.
		slot.ClaimedUntil = s.now() + int64(claimDuration)
		return store(ctx, t, &slot)
	})
	if err != nil {
		return nil, err
	}
	return s.newClaim(slot), nil
}

// PushWriters makes the open transactions that write to a database commit above a recent timestamp, so that a slot
// which is positioned there does not miss them.
func (s Slots) PushWriters(ctx context.Context, database catalog.ID, at hlc.Timestamp) error {
	schema, err := s.Source.Load(ctx, rowfeed.Scope{Database: database, Select: new(testDecoding).selectTables}, at)
	if err != nil {
		return err
	}
	return schema.PushWriters(ctx)
}

func inUse(slot *Slot) error {
	return pgerror.Newf(pgerror.ObjectInUse, "replication slot %q is active for PID %d", slot.Name, slot.PID)
}

// Drop removes a slot. The error is 42704 if it does not exist, and 55006 if it is in use.
func (s Slots) Drop(ctx context.Context, name string) error {
	return s.change(ctx, name, func(ctx context.Context, t *txn.Txn, slot *Slot) error {
		if slot.PID != 0 {
			return inUse(slot)
		}
		_, err := t.Send(ctx, &txn.Batch{Requests: deletion(name)})
		return err
	})
}

// Claim takes a slot for a session. The errors are those of Drop, and 55000 if the slot belongs to another database or
// is lost.
func (s Slots) Claim(ctx context.Context, name string, database catalog.ID, pid int32) (*Claim, error) {
	var before Slot // Its mark must be older than the history.
	if err := s.change(ctx, name, func(_ context.Context, _ *txn.Txn, slot *Slot) error {
		before = *slot
		return nil
	}); err != nil {
		return nil, err
	}
	history, err := s.Timeline.Mark(ctx)
	if err != nil {
		return nil, err
	}
	var claimed Slot
	err = s.change(ctx, name, func(ctx context.Context, t *txn.Txn, slot *Slot) error {
		switch {
		case slot.PID != 0:
			return inUse(slot)
		case slot.Database != database:
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"replication slot %q was not created in this database", name)
		case slot.hasExpired(s.Source.DB.Clock()):
			return lost(name)
		case slot.Mark != before.Mark:
			return pgerror.Newf(pgerror.ObjectInUse, "replication slot %q has been taken by another session", name)
		case !history.Contains(slot.Mark):
			return errRecovered(name)
		}
		slot.Mark = history.Last()
		slot.PID, slot.Token, slot.ClaimedUntil = pid, rand.Uint64(), s.now()+int64(claimDuration)
		claimed = *slot
		return store(ctx, t, slot)
	})
	if err != nil {
		return nil, err
	}
	return s.newClaim(claimed), nil
}

func lost(name string) error {
	return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "cannot read from logical replication slot %q", name).
		WithDetail("This slot has been invalidated because it is more than %.0f hours behind.", KeepHistory.Hours())
}

// Claim is a session's exclusive use of a slot. A goroutine extends it until Release. It is safe for concurrent use.
type Claim struct {
	slots Slots
	// Lost ends, with the reason as its cause, when the slot has been taken over, dropped or lost.
	Lost    context.Context
	end     context.CancelCauseFunc
	renewer sync.WaitGroup

	mu   sync.Mutex
	slot Slot // guarded by mu; as it is to be stored next
}

func (s Slots) newClaim(slot Slot) *Claim {
	c := &Claim{slots: s, slot: slot}
	c.Lost, c.end = context.WithCancelCause(context.Background())
	c.renewer.Go(func() {
		ticker := time.NewTicker(renewInterval)
		defer ticker.Stop()
		for {
			select {
			case <-c.Lost.Done():
				return
			case <-ticker.C:
			}
			// An error of the key-value layer is not final. The claim holds as long as no other session has taken it.
			if e, final := errors.AsType[*pgerror.Error](c.Save(c.Lost)); final {
				c.end(e)
			}
		}
	})
	return c
}

// Slot returns the state of the slot.
func (c *Claim) Slot() Slot {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.slot
}

// Confirm advances the slot's position. It is stored within a second, or by Save or Release.
func (c *Claim) Confirm(position LSN) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.slot.Confirmed = max(c.slot.Confirmed, position)
}

// SetSender publishes the state of the session that streams the slot, or nil if none does.
func (c *Claim) SetSender(s *catalog.ReplicationSender) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.slot.Sender = s
}

// Save stores the slot's position and extends the claim. The error is 55006 if another session has taken the slot.
func (c *Claim) Save(ctx context.Context) error {
	return c.write(ctx, func(ctx context.Context, t *txn.Txn, slot *Slot) error {
		slot.ClaimedUntil = c.slots.now() + int64(claimDuration)
		return store(ctx, t, slot)
	})
}

// write calls fn with the state to store, if the claim still holds.
func (c *Claim) write(ctx context.Context, fn func(context.Context, *txn.Txn, *Slot) error) error {
	name := c.Slot().Name
	return c.slots.change(ctx, name, func(ctx context.Context, t *txn.Txn, stored *Slot) error {
		slot := c.Slot()
		switch {
		case stored.Token != slot.Token:
			return pgerror.Newf(pgerror.ObjectInUse, "replication slot %q has been taken by another session", name)
		case stored.hasExpired(c.slots.Source.DB.Clock()):
			return lost(name)
		}
		return fn(ctx, t, &slot)
	})
}

// Release stores the slot's position and ends the claim, which drops a temporary slot. After an error, the claim
// expires in a few seconds.
func (c *Claim) Release() error {
	c.end(nil)
	c.renewer.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), claimDuration)
	defer cancel()
	return c.write(ctx, func(ctx context.Context, t *txn.Txn, slot *Slot) error {
		if slot.Temporary {
			_, err := t.Send(ctx, &txn.Batch{Requests: deletion(slot.Name)})
			return err
		}
		slot.PID, slot.Token, slot.ClaimedUntil, slot.Sender = 0, 0, 0, nil
		return store(ctx, t, slot)
	})
}
