package notify

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

const (
	// maxBacklogBytes limits the entries that a feed reads at once. It must hold them all to put them in order.
	maxBacklogBytes = 128 << 20
	// maxSkipped limits the delivered entries of a stream that a read skips with scans around them. It reads any
	// further ones again and discards them.
	maxSkipped = 16
)

// cursor records which entries a feed has delivered, by stream. No entry of a stream that it lacks has been delivered.
type cursor map[string]*streamCursor

// streamCursor stands for all entries of a stream below floor, and for those in delivered.
type streamCursor struct {
	floor     hlc.Timestamp
	delivered map[hlc.Timestamp]bool
}

// newCursor returns a cursor near the end of the queue. It is past no entry that commits after the call.
func newCursor(ctx context.Context, db *txn.DB) (cursor, error) {
	floors, err := streamFloors(ctx, db)
	if err != nil {
		return nil, err
	}
	c := cursor{}
	for stream, floor := range floors {
		c[stream] = &streamCursor{floor: floor, delivered: map[hlc.Timestamp]bool{}}
	}
	return c, nil
}

// forgetEmptyStreams forgets the streams whose entries have all been deleted.
func (c cursor) forgetEmptyStreams(ctx context.Context, db *txn.DB) error {
	floors, err := streamFloors(ctx, db)
	if err != nil {
		return err
	}
	maps.DeleteFunc(c, func(stream string, _ *streamCursor) bool { return floors[stream].IsEmpty() })
	return nil
}

// scans returns scans that cover all entries that have not been delivered, including those of unknown streams.
func (c cursor) scans() (scans []kvpb.Request) {
	rest := queueSpan()
	skip := func(from, to []byte) {
		if bytes.Compare(rest.Key, from) < 0 {
			scans = append(scans, kvpb.Request{Kind: kvpb.Scan, Key: rest.Key, EndKey: from})
		}
		rest.Key = to
	}
	for _, stream := range slices.Sorted(maps.Keys(c)) {
		skip([]byte(stream), entryKey(stream, c[stream].floor))
		delivered := slices.SortedFunc(maps.Keys(c[stream].delivered), hlc.Timestamp.Compare)
		for _, position := range delivered[:min(len(delivered), maxSkipped)] {
			key := entryKey(stream, position)
			skip(key, keys.Next(key))
		}
	}
	return append(scans, kvpb.Request{Kind: kvpb.Scan, Key: rest.Key, EndKey: rest.EndKey})
}

// read returns the committed entries that have not been delivered, in the order of their positions. They include all
// that were acknowledged before the call. It returns error 54000 if there are too many.
func (c cursor) read(ctx context.Context, db *txn.DB) (entries []entry, _ error) {
	var size int64
	for scans := c.scans(); len(scans) > 0; {
		got, err := readPage(ctx, db, 0, scans...)
		if err != nil {
			return nil, err
		}
		scans = nil
		for _, response := range got {
			for _, row := range response.Rows {
				e, err := decodeEntry(row)
				if err != nil {
					return nil, err
				}
				if s := c[e.stream]; s != nil && s.delivered[e.position] {
					continue
				}
				entries = append(entries, e)
				size += int64(len(row.Key) + len(row.Value) + len(e.notifications)*notificationOverhead)
			}
			if rest := response.Resume; rest != nil {
				scans = append(scans, kvpb.Request{Kind: kvpb.Scan, Key: rest.Key, EndKey: rest.EndKey})
			}
		}
		if size > maxBacklogBytes {
			return nil, lost(pgerror.ProgramLimitExceeded, "The node is more than 128 MB behind the NOTIFY queue.")
		}
	}
	slices.SortFunc(entries, func(a, b entry) int { return a.position.Compare(b.position) })
	return entries, nil
}

// advance records that entries have been delivered, along with all that ended before any of them began.
func (c cursor) advance(entries []entry) {
	for _, e := range entries {
		s := c[e.stream]
		if s == nil {
			s = &streamCursor{delivered: map[hlc.Timestamp]bool{}}
			c[e.stream] = s
		}
		s.floor, s.delivered[e.position] = s.floor.Max(e.floor), true
	}
	for _, s := range c {
		maps.DeleteFunc(s.delivered, func(position hlc.Timestamp, _ bool) bool { return position.Less(s.floor) })
	}
}
