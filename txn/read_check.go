package txn

import (
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
)

// ReadCheck returns an error if a key, or a span that begins with it, must not be read under a view. The view is nil
// for the current statement. A ReadCheck must be safe for concurrent use, and may itself read through the transaction.
type ReadCheck func(ctx context.Context, key []byte, view *View) error

// SetReadCheck makes all later reads of a snapshot pass a check, until the transaction restarts. The catalog uses it to
// keep a snapshot from reading an index that is newer.
func (t *Txn) SetReadCheck(check ReadCheck) { t.readCheck.Store(&check) }

// checkReads applies checkRead to those requests of a batch that would overlook data above their snapshot.
func (t *Txn) checkReads(ctx context.Context, b *Batch, kinds requestKinds) error {
	if (t.readCheck.Load() == nil && t.options.Isolation != kvpb.Snapshot) || t.readsLatest(b, kinds) {
		return nil
	}
	ignoresNewer := b.Mode.IsVisibleOnly() || b.TryLock || b.Wait == kvpb.WaitSkip
	for i := range b.Requests {
		q := &b.Requests[i]
		isRead := q.Kind == kvpb.Get || q.Kind == kvpb.Scan || q.Kind == kvpb.ReverseScan
		awaitsWriters := q.Lock >= kvpb.LockShare || b.Mode == kvpb.ModeAwaitChanges
		meetsNewer := q.Kind == kvpb.Get && awaitsWriters && !ignoresNewer
		if !isRead || meetsNewer {
			continue
		}
		if err := t.checkRead(ctx, q.Key, b.View); err != nil {
			return err
		}
	}
	return nil
}

// checkRead returns an error if a view would show an inconsistent state of the index that has a key.
func (t *Txn) checkRead(ctx context.Context, key []byte, view *View) error {
	if t.seesReusedKey(key, view) {
		return t.failForReusedKey(key)
	}
	if check := t.readCheck.Load(); check != nil {
		return (*check)(ctx, key, view)
	}
	return nil
}
