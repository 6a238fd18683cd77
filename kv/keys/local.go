package keys

import "encoding/binary"

// The second byte of a local key is one of these. See the package comment.
const (
	localReplica = 'i'
	localTxn     = 'k'
	localLock    = 'l'
)

// Replica returns the key of one kind of a replica's state.
func Replica(rangeID int64, kind byte) []byte {
	k := []byte{LocalPrefix, localReplica}
	k = binary.BigEndian.AppendUint64(k, uint64(rangeID))
	return append(k, kind)
}

// ReplicaSpan returns the span of all keys that Replica returns for a range.
func ReplicaSpan(rangeID int64) (start, end []byte) {
	k := []byte{LocalPrefix, localReplica}
	return binary.BigEndian.AppendUint64(k, uint64(rangeID)),
		binary.BigEndian.AppendUint64([]byte{LocalPrefix, localReplica}, uint64(rangeID)+1)
}

// AllReplicasSpan returns the span of the state of all replicas of a store.
func AllReplicasSpan() (start, end []byte) {
	return []byte{LocalPrefix, localReplica}, []byte{LocalPrefix, localReplica + 1}
}

// DecodeReplica is the inverse of Replica.
func DecodeReplica(k []byte) (rangeID int64, kind byte, ok bool) {
	if len(k) != 11 || k[0] != LocalPrefix || k[1] != localReplica {
		return 0, 0, false
	}
	return int64(binary.BigEndian.Uint64(k[2:])), k[10], true
}

// TxnRecord returns the key of the record of a transaction that is anchored at
// anchor.
func TxnRecord(anchor []byte, id [16]byte) []byte {
	k := make([]byte, 0, len(anchor)+24)
	k = EncodeBytesAscending(append(k, LocalPrefix, localTxn), anchor)
	return append(append(k, KindTxnRecord), id[:]...)
}

// PersistedLocks returns the prefix of the keys under which the locks on key are stored.
func PersistedLocks(key []byte) []byte {
	k := make([]byte, 0, len(key)+32)
	return append(EncodeBytesAscending(append(k, LocalPrefix, localTxn), key), KindPersistedLock)
}

// PersistedLock returns the key under which a transaction's lock on key is stored. A transaction can have several, with
// different strengths or marks.
func PersistedLock(key []byte, id [16]byte, strength byte, mark int32) []byte {
	return binary.BigEndian.AppendUint32(append(append(PersistedLocks(key), id[:]...), strength), uint32(mark))
}

// Receipt returns the key that records that a committed transaction's intent on key has been resolved early.
func Receipt(key []byte, id [16]byte) []byte {
	return append(append(EncodeBytesAscending([]byte{LocalPrefix, localTxn}, key), kindReceipt), id[:]...)
}

// These kinds of keys are found in a TxnRecordSpan, among others.
const (
	KindTxnRecord     = 't'
	KindAbortSpan     = 'a'
	KindPersistedLock = 'p'
	kindReceipt       = 'r'
)

// DecodeRangeLocal returns the global key to which a key of a TxnRecordSpan belongs, and its kind.
func DecodeRangeLocal(k []byte) (key []byte, kind byte, err error) {
	if len(k) < 2 || k[0] != LocalPrefix || k[1] != localTxn {
		return nil, 0, errShort
	}
	rest, key, err := DecodeBytesAscending(k[2:])
	if err != nil || len(rest) == 0 {
		return nil, 0, errShort
	}
	return key, rest[0], nil
}

// TxnRecordSpan returns the span of the transaction records whose anchor keys are in [start, end), and of the other
// local keys that belong to those keys.
func TxnRecordSpan(start, end []byte) (from, to []byte) {
	return EncodeBytesAscending([]byte{LocalPrefix, localTxn}, start),
		EncodeBytesAscending([]byte{LocalPrefix, localTxn}, end)
}

// AbortSpan returns the bounds of the abort span of the range that starts at start.
func AbortSpan(start []byte) (from, to []byte) {
	from = append(EncodeBytesAscending([]byte{LocalPrefix, localTxn}, start), KindAbortSpan)
	return from, PrefixEnd(from)
}

// AbortSpanKey returns the key of the abort span entry that marks a transaction as aborted on the range that starts at
// start.
func AbortSpanKey(start []byte, id [16]byte) []byte {
	from, _ := AbortSpan(start)
	return append(from, id[:]...)
}

// GCThreshold returns the key of the GC threshold of the range that starts at
// start.
func GCThreshold(start []byte) []byte {
	return append(EncodeBytesAscending([]byte{LocalPrefix, localTxn}, start), 'g')
}

// MergeMarks returns the span of the keys that MergeMark returns for start.
func MergeMarks(start []byte) (from, to []byte) {
	from = append(EncodeBytesAscending([]byte{LocalPrefix, localTxn}, start), 'm')
	return from, PrefixEnd(from)
}

// MergeMark returns the key that records that the range that started at start subsumed the range rangeID.
func MergeMark(start []byte, rangeID int64) []byte {
	from, _ := MergeMarks(start)
	// Pad to 16 bytes, the length of the transaction ID in the other keys.
	from = binary.BigEndian.AppendUint64(from, 0)
	return binary.BigEndian.AppendUint64(from, uint64(rangeID))
}

// AppendLock appends the key under which the intent on key is stored. key is not escaped, so that a scan can compare it
// directly with the keys of versions.
func AppendLock(dst, key []byte) []byte {
	return append(append(dst, LocalPrefix, localLock), key...)
}

// DecodeLock is the inverse of AppendLock. The result aliases k.
func DecodeLock(k []byte) ([]byte, error) {
	if len(k) < 2 || k[0] != LocalPrefix || k[1] != localLock {
		return nil, errShort
	}
	return k[2:], nil
}

// LockSpan returns the span of the intents on [start, end).
func LockSpan(start, end []byte) (from, to []byte) {
	return AppendLock(nil, start), AppendLock(nil, end)
}
