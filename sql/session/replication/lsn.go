package replication

import (
	"fmt"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
)

// LSN is a position in the sequence of all commits. It encodes a timestamp:
//
//	nanoseconds since 2025 (60 bits) | logical component (3 bits) | 0 before the commit, 1 after it
//
// The changes of all timestamps with the same LSN are sent as one transaction. That merges transactions that have the
// same timestamp, or differ only in a logical component of at least 7. They are then still whole and in order.
type LSN uint64

const (
	lsnEpoch   = 1735689600 * int64(time.Second)
	maxLogical = 7
)

// commitLSN returns the position of the commit at a timestamp.
func commitLSN(at hlc.Timestamp) LSN {
	return LSN(max(0, at.WallTime-lsnEpoch))<<4 | LSN(min(at.Logical, maxLogical))<<1
}

// The messages of a transaction have ascending positions just below its commit, as if it had written them to a log. A
// client such as Debezium resumes after the position of the last change that it has processed, and would skip the rest
// of the transaction if its changes shared a position. Decoding a transaction again yields the same positions.
const (
	// messageStep is the distance between two messages. It is one nanosecond, so that the positions of transactions
	// that differ in their logical component do not coincide.
	messageStep = 1 << 4
	// spareMessages leaves room for BEGIN, a truncation, and the changes of later timestamps that have the same LSN.
	// Any further messages have the position of the commit.
	spareMessages = 1000
)

// firstMessage returns the position of BEGIN for a transaction that commits at l, with up to rows row messages.
func (l LSN) firstMessage(rows int) LSN {
	return l - min(l, LSN(rows+spareMessages)*messageStep)
}

// After returns the position that follows all commits at or below a timestamp, and precedes all later ones. If a later
// one may be merged with such a commit, it is the position before both.
func After(at hlc.Timestamp) LSN { return commitLSN(at.Next()) }

// Timestamp returns the highest timestamp whose commits precede l.
func (l LSN) Timestamp() hlc.Timestamp {
	next := (uint64(l) + 1) >> 1
	return hlc.Timestamp{WallTime: lsnEpoch + int64(next>>3), Logical: int32(next & maxLogical)}.Prev()
}

// String returns the form of pg_lsn.
func (l LSN) String() string { return fmt.Sprintf("%X/%X", uint32(l>>32), uint32(l)) }

// transactionID returns a number that stands for the transaction at a position. It is unrelated to xmin.
func (l LSN) transactionID() uint32 { return max(3, uint32(l>>1)^uint32(l>>33)) }
