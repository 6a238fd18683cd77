package txn

import (
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// SetOrigin marks the transaction as the replica of one that another database has committed at the given time. All
// versions and tombstones that it commits carry that time, so that a change stream can omit them and a later conflict
// can be decided by the last writer. It must be called before the first write.
func (t *Txn) SetOrigin(at hlc.Timestamp) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.origin, t.changeLocked().Origin = at, at
}

// WrittenAt reads a key that the transaction has not written, and returns when its visible version, which may be a
// tombstone, was first committed. If replicated is true, that is the time given to SetOrigin. The time is empty if the
// key has no version. The errors are those of Send.
func (t *Txn) WrittenAt(ctx context.Context, key []byte) (at hlc.Timestamp, replicated bool, _ error) {
	responses, err := t.Send(ctx, &Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key, Origins: true}}})
	if err != nil {
		return at, false, err
	}
	if origin := responses[0].Origin; !origin.IsEmpty() {
		return origin, true, nil
	}
	return responses[0].Timestamp, false, nil
}
