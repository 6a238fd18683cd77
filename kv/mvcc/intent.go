package mvcc

import (
	"slices"
	"sort"

	"github.com/cairndb/cairn/kv/kvpb"
)

// decode replaces i with a stored intent. The result aliases b.
func (i *Intent) decode(b []byte) error {
	*i = Intent{}
	return i.Unmarshal(b)
}

// Strength returns the strength with which the intent locks its key.
func (i *Intent) Strength() kvpb.LockStrength {
	if i.Weak {
		return kvpb.LockNoKeyUpdate
	}
	return kvpb.LockUpdate
}

func notNil(b []byte) []byte {
	if b == nil {
		return []byte{}
	}
	return b
}

// at returns the value that the transaction sees at a sequence number: its latest write up to that number that was not
// rolled back to a savepoint. ok is false if there is no such write.
func (i *Intent) at(sequence int32, ignored []kvpb.SequenceRange) (value []byte, ok bool) {
	if i.Txn.Sequence <= sequence && !isIgnored(i.Txn.Sequence, ignored) {
		return i.Value, true
	}
	for n := len(i.earlier) - 1; n >= 0; n-- {
		if e := &i.earlier[n]; e.Sequence <= sequence && !isIgnored(e.Sequence, ignored) {
			return e.Value, true
		}
	}
	return nil, false
}

// undo removes the writes with a sequence number of at least from, and reports whether any other is left.
func (i *Intent) undo(from int32) bool {
	for i.Txn.Sequence >= from {
		last := len(i.earlier) - 1
		if last < 0 {
			return false
		}
		e := i.earlier[last]
		i.Txn.Sequence, i.Value, i.Weak, i.earlier = e.Sequence, e.Value, e.Weak, i.earlier[:last]
	}
	return true
}

// written returns the value that was written with exactly the given sequence number.
func (i *Intent) written(sequence int32) (value []byte, ok bool) {
	if i.Txn.Sequence == sequence {
		return i.Value, true
	}
	for n := range i.earlier {
		if i.earlier[n].Sequence == sequence {
			return i.earlier[n].Value, true
		}
	}
	return nil, false
}

// keptTrail returns the intent's trail without the departures that have been rolled back to a savepoint.
func (i *Intent) keptTrail(ignored []kvpb.SequenceRange) []byte {
	if len(ignored) == 0 {
		return slices.Clip(i.Trail)
	}
	return kvpb.FilterTrail(i.Trail, func(sequence int32) bool { return !isIgnored(sequence, ignored) })
}

// isIgnored reports whether a sequence number is in one of some ascending ranges.
func isIgnored(sequence int32, ignored []kvpb.SequenceRange) bool {
	at := sort.Search(len(ignored), func(i int) bool { return sequence <= ignored[i].End })
	return at < len(ignored) && ignored[at].Start <= sequence
}

// Has reports whether the intent contains the write with exactly meta's transaction, epoch and sequence number, as its
// current or an earlier value, at or below meta's write timestamp.
func (i *Intent) Has(meta *kvpb.TxnMeta) bool {
	if i.Txn.ID != meta.ID || i.Txn.Epoch != meta.Epoch || meta.WriteTimestamp.Less(i.Txn.WriteTimestamp) {
		return false
	}
	_, ok := i.written(meta.Sequence)
	return ok
}
