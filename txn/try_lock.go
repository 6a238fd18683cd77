package txn

import (
	"context"
	"errors"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// ErrKeyInUse reports that a batch with TryLock has met a key that is locked or has changed since the snapshot. The
// transaction can continue.
var ErrKeyInUse = errors.New("the key is in use by another transaction")

// exchangeTryLock sends a batch with TryLock. It never moves the snapshot. The batch has no uncertainty interval,
// because the caller accepts that any key is passed over.
func (t *Txn) exchangeTryLock(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, hlc.Timestamp, error) {
	t.mu.Lock()
	c := *t.txn
	t.sent = true
	t.inFlight++
	t.mu.Unlock()
	c.UncertaintyLimit = c.ReadTimestamp
	b.Txn, b.Gateway = &c, t.gateway()
	if b.Wait == kvpb.WaitSkip {
		b.SkipAbove = c.ReadTimestamp
	}
	response, err := t.db.config.Sender.Send(ctx, b)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.inFlight--
	switch {
	case errors.As(err, new(*kvpb.WriteTooOldError)), errors.As(err, new(*kvpb.LockNotAvailableError)):
		if b.Wait == kvpb.WaitError {
			err = ErrKeyInUse
		}
	case err == nil && response.Txn != nil:
		t.adoptLocked(response.Txn)
	}
	return response, c.ReadTimestamp, err
}
