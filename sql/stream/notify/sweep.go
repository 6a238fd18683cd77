package notify

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

const (
	// sweepInterval is how often a node that has sent notifications deletes the old entries of all streams.
	sweepInterval = time.Minute
	// sweepKeys is the number of entries that one transaction deletes.
	sweepKeys = 1000
	// garbageTTL is the queue's GC TTL, after which deleted entries leave the disk.
	garbageTTL = time.Minute
)

// runSweeps deletes old entries until the last one that this node wrote is gone.
func (q *Queue) runSweeps() {
	for isolated := false; hlc.Sleep(q.ctx, sweepInterval) == nil; {
		began := time.Now()
		err := q.sweep(q.ctx, q.clock.Now().Add(-retention))
		if err == nil && !isolated {
			err = q.isolate(q.ctx)
			isolated = err == nil
		}
		if err != nil {
			q.config.Logger.Info("failed to clean up the notification queue", "error", err)
			continue
		}
		q.mu.Lock()
		q.sweeping = len(q.running) > 0 || began.Sub(q.lastWrite) < retention+sweepInterval
		done := !q.sweeping
		q.mu.Unlock()
		if done {
			return
		}
	}
}

// isolate gives the queue ranges of its own and a short GC TTL. A range that it shared with a table would keep deleted
// entries for that table's TTL.
func (q *Queue) isolate(ctx context.Context) error {
	start := keys.Table(keys.NotificationTable)
	ttl := binary.AppendUvarint(nil, uint64(garbageTTL/time.Second))
	end := keys.PrefixEnd(start)
	for _, r := range []kvpb.Request{
		{Kind: kvpb.Put, Key: keys.Retention(keys.NotificationTable), Value: ttl},
		{Kind: kvpb.AdminSplit, Key: start, Admin: &kvpb.AdminArgs{SplitKey: start}},
		{Kind: kvpb.AdminSplit, Key: end, Admin: &kvpb.AdminArgs{SplitKey: end}},
	} {
		b := &kvpb.BatchRequest{Requests: []kvpb.Request{r}}
		if _, err := q.config.DB.NonTransactional().Send(ctx, b); err != nil {
			return err
		}
	}
	return nil
}

// sweep deletes the entries whose positions and commit timestamps are both below cutoff. The two differ if the commit
// had to wait for a lock.
func (q *Queue) sweep(ctx context.Context, cutoff hlc.Timestamp) error {
	db := q.config.DB
	floors, err := streamFloors(ctx, db)
	if err != nil {
		return err
	}
	for stream := range floors {
		for span := (&kvpb.Span{Key: []byte(stream), EndKey: entryKey(stream, cutoff)}); span != nil; {
			got, err := readPage(ctx, db, sweepKeys, kvpb.Request{Kind: kvpb.Scan, Key: span.Key, EndKey: span.EndKey})
			if err != nil {
				return err
			}
			var deletes []kvpb.Request
			for _, row := range got[0].Rows {
				if row.Timestamp.Less(cutoff) {
					deletes = append(deletes, kvpb.Request{Kind: kvpb.Delete, Key: row.Key})
				}
			}
			err = db.Run(ctx, txn.Options{Name: "sweep notifications"}, func(ctx context.Context, t *txn.Txn) error {
				_, err := t.Send(ctx, &txn.Batch{Requests: deletes, Commit: true})
				return err
			})
			if err != nil {
				return err
			}
			span = got[0].Resume
		}
	}
	return nil
}
