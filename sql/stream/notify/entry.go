package notify

import (
	"context"
	"encoding/binary"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// Notification is one message from a session to the listeners of a channel.
type Notification struct {
	PID              int32 // of the sender
	Channel, Payload string
}

// notificationOverhead is the approximate memory of a Notification without its strings, in bytes.
const notificationOverhead = 48

// Size returns the number of bytes that the notification counts for in all limits.
func (n Notification) Size() int64 {
	return notificationOverhead + int64(len(n.Channel)+len(n.Payload))
}

// entry holds the notifications of one transaction:
//
//	key:    /table/1/1/<node><start of the process><position>
//	value:  <floor><database>, then <PID><channel>0<payload>0 for each notification
//
// The key without the position names the stream.
type entry struct {
	stream          string
	position, floor hlc.Timestamp
	database        uint32
	notifications   []Notification
}

const timestampBytes = 12

// queueSpan contains all entries. Its end is a key of the same table, as keys.IsNotification requires.
func queueSpan() kvpb.Span {
	return kvpb.Span{Key: keys.Index(keys.NotificationTable, 1), EndKey: keys.Index(keys.NotificationTable, 2)}
}

func streamName(node kvpb.NodeID, started hlc.Timestamp) string {
	return string(appendTimestamp(binary.BigEndian.AppendUint32(queueSpan().Key, uint32(node)), started))
}

func entryKey(stream string, position hlc.Timestamp) []byte {
	return appendTimestamp([]byte(stream), position)
}

func appendTimestamp(b []byte, t hlc.Timestamp) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(b, uint64(t.WallTime)), uint32(t.Logical))
}

func decodeTimestamp(b []byte) hlc.Timestamp {
	return hlc.Timestamp{WallTime: int64(binary.BigEndian.Uint64(b)), Logical: int32(binary.BigEndian.Uint32(b[8:]))}
}

func (e *entry) encode() kvpb.Request {
	value := binary.BigEndian.AppendUint32(appendTimestamp(nil, e.floor), e.database)
	for _, n := range e.notifications {
		value = binary.BigEndian.AppendUint32(value, uint32(n.PID))
		value = append(append(value, n.Channel...), 0)
		value = append(append(value, n.Payload...), 0)
	}
	return kvpb.Request{Kind: kvpb.Put, Key: entryKey(e.stream, e.position), Value: value}
}

// decodeEntry returns error XX001 if the row is malformed. The result shares no memory with the row.
func decodeEntry(row kvpb.KeyValue) (entry, error) {
	split := len(row.Key) - timestampBytes
	if split < 0 || len(row.Value) < timestampBytes+4 {
		return entry{}, malformed(row.Key)
	}
	e := entry{
		stream: string(row.Key[:split]), position: decodeTimestamp(row.Key[split:]), floor: decodeTimestamp(row.Value),
		database: binary.BigEndian.Uint32(row.Value[timestampBytes:]),
	}
	for rest := row.Value[timestampBytes+4:]; len(rest) > 0; {
		if len(rest) < 4 {
			return entry{}, malformed(row.Key)
		}
		n := Notification{PID: int32(binary.BigEndian.Uint32(rest))}
		rest = rest[4:]
		for _, field := range []*string{&n.Channel, &n.Payload} {
			end := slices.Index(rest, 0)
			if end < 0 {
				return entry{}, malformed(row.Key)
			}
			*field, rest = string(rest[:end]), rest[end+1:]
		}
		e.notifications = append(e.notifications, n)
	}
	return e, nil
}

func malformed(key []byte) error {
	return pgerror.Newf(pgerror.DataCorrupted, "malformed entry %x in the NOTIFY queue", key)
}

// pageBytes limits the result of one read of the queue.
const pageBytes = 1 << 20

// readPage sends scans of the queue, which see every commit that was acknowledged before the call. maxKeys may be 0.
func readPage(ctx context.Context, db *txn.DB, maxKeys int64, scans ...kvpb.Request) (got []kvpb.Response, err error) {
	err = db.Run(ctx, txn.Options{Name: "listen", ReadOnly: true}, func(ctx context.Context, t *txn.Txn) (err error) {
		got, err = t.Send(ctx, &txn.Batch{Requests: scans, Untracked: true, MaxKeys: maxKeys, TargetBytes: pageBytes})
		return err
	})
	return got, err
}

// streamFloors returns the floor of the last entry of each stream that has entries.
func streamFloors(ctx context.Context, db *txn.DB) (map[string]hlc.Timestamp, error) {
	floors := map[string]hlc.Timestamp{}
	for span := queueSpan(); ; {
		got, err := readPage(ctx, db, 1, kvpb.Request{Kind: kvpb.ReverseScan, Key: span.Key, EndKey: span.EndKey})
		switch {
		case err != nil:
			return nil, err
		case len(got[0].Rows) > 0:
			e, err := decodeEntry(got[0].Rows[0])
			if err != nil {
				return nil, err
			}
			floors[e.stream], span.EndKey = e.floor, []byte(e.stream)
		case got[0].Resume != nil:
			span = *got[0].Resume
		default:
			return floors, nil
		}
	}
}
