package txn

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// A transaction at Snapshot isolation may insert a key that its snapshot still has, because another transaction has
// deleted it since. The new value then hides the old row in one index but not in the others. The transaction can still
// commit, but it fails if it reads that table from its snapshot again.

// noteReusedKeys finds such keys. The requests are the locking reads for the conditional writes of b, which must not
// have been buffered yet.
func (t *Txn) noteReusedKeys(ctx context.Context, b *Batch, requests []kvpb.Request, responses []kvpb.Response) error {
	at := t.ReadTimestamp()
	deletes := slices.ContainsFunc(b.Requests, func(q kvpb.Request) bool { return q.Kind == kvpb.Delete })
	for i := range requests {
		if requests[i].IfAbsent && responses[i].Found {
			if deletes {
				continue // The batch may free the key first, as in SET id = id - 1.
			}
			return nil // The batch is going to fail with a duplicate key.
		}
		key := requests[i].Key
		if !requests[i].IfAbsent || responses[i].Timestamp.LessEq(at) || t.seesReusedKey(key, nil) {
			continue
		}
		old, err := t.Send(ctx, &Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key}}, AllWrites: true})
		switch {
		case err != nil:
			return err
		case !old[0].Found:
			continue
		case b.NoReusedKeys:
			return t.failForReusedKey(key)
		}
		table, _ := keys.TableOf(key)
		t.mu.Lock()
		if t.reused == nil {
			t.reused = map[uint32]int32{}
		}
		t.reused[table] = t.sequence
		t.mu.Unlock()
	}
	return nil
}

// seesReusedKey reports whether a view has both versions of a key in the table of the given key. A nil view has the
// transaction's snapshot and all its writes.
func (t *Txn) seesReusedKey(key []byte, view *View) bool {
	if t.options.Isolation != kvpb.Snapshot {
		return false
	}
	table, _, _, inIndex := keys.DecodeIndex(key)
	t.mu.Lock()
	defer t.mu.Unlock()
	before, found := t.reused[table]
	seesInsertion := view == nil || (view.snapshot == nil && view.Sequence > before)
	return inIndex && found && seesInsertion
}

func (t *Txn) failForReusedKey(key []byte) error {
	return t.fail(&kvpb.TransactionRetryError{Reason: kvpb.RetryDeleted, Key: key})
}
