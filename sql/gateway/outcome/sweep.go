package outcome

import (
	"context"
	"encoding/binary"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// runSweeps deletes old outcomes until ctx ends. It measures their age with a timer, so a jump of the clock cannot
// shorten it.
func (l *Log) runSweeps(ctx context.Context) {
	for {
		cutoff := l.config.DB.Clock().Now()
		if hlc.Sleep(ctx, retention) != nil {
			return
		}
		if err := l.sweep(ctx, cutoff); err != nil {
			l.config.Logger.Info("failed to delete the outcomes of old transactions", "error", err)
		}
	}
}

// sweep forgets the transactions whose outcomes were stored before cutoff.
func (l *Log) sweep(ctx context.Context, cutoff hlc.Timestamp) error {
	span := &kvpb.Span{Key: keys.ShownTransactionPrefix, EndKey: keys.PrefixEnd(keys.ShownTransactionPrefix)}
	for span != nil {
		scan := kvpb.Request{Kind: kvpb.Scan, Key: span.Key, EndKey: span.EndKey}
		page, err := l.config.DB.ReadOnce(ctx, &txn.Batch{Requests: []kvpb.Request{scan}, MaxKeys: sweepKeys})
		if err != nil {
			return err
		}
		var old []kvpb.KeyValue
		for _, row := range page[0].Rows {
			if row.Timestamp.Less(cutoff) {
				old = append(old, row)
			}
		}
		if err := l.sweepPage(ctx, old, cutoff); err != nil {
			return err
		}
		span = page[0].Resume
	}
	return nil
}

// sweepPage is sweep for some rows under keys.ShownTransactionPrefix.
func (l *Log) sweepPage(ctx context.Context, shown []kvpb.KeyValue, cutoff hlc.Timestamp) error {
	if len(shown) == 0 {
		return nil
	}
	var ids []uint64
	var gets, deletes []kvpb.Request
	for _, row := range shown {
		id := binary.BigEndian.Uint64(row.Key[len(keys.ShownTransactionPrefix):])
		ids = append(ids, id)
		gets = append(gets, kvpb.Request{Kind: kvpb.Get, Key: outcomeKey(id)})
	}
	outcomes, err := l.config.DB.ReadOnce(ctx, &txn.Batch{Requests: gets, LockTimeout: commitWait})
	if isLocked(err) { // A prepared transaction can keep its key locked for days, which must not hold up the others.
		half := len(shown) / 2
		if half == 0 {
			return nil
		}
		if err := l.sweepPage(ctx, shown[:half], cutoff); err != nil {
			return err
		}
		return l.sweepPage(ctx, shown[half:], cutoff)
	}
	if err != nil {
		return err
	}
	for i, id := range ids {
		stored := &outcomes[i]
		switch {
		case Status(stored.Value) != Committed && l.mayStillCommit(ctx, gatewayOf(shown[i].Value), id):
		case stored.Value == nil: // The transaction may have ended only now, so a later sweep forgets it.
			if _, err := l.Status(ctx, id); err != nil {
				return err
			}
		case stored.Timestamp.Less(cutoff):
			deletes = append(deletes, kvpb.Request{Kind: kvpb.Delete, Key: shownKey(id)})
			deletes = append(deletes, kvpb.Request{Kind: kvpb.Delete, Key: outcomeKey(id)})
		}
	}
	return l.write(ctx, deletes...)
}

// mayStillCommit reports whether a gateway could still try to commit a transaction. Aborted must be kept until then.
func (l *Log) mayStillCommit(ctx context.Context, gateway kvpb.NodeID, id uint64) bool {
	open, err := l.config.IsOpenOn(ctx, gateway, id)
	return open || err != nil
}
