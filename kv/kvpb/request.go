package kvpb

import "github.com/cairndb/cairn/kv/hlc"

// Five kinds of requests have a numeric argument, and they share one field for it. Each has a constructor that sets the
// argument, and an accessor that returns 0 for the other kinds.

// IncrementRequest returns an Increment of the counter at key.
func IncrementRequest(key []byte, delta int64) Request {
	return Request{Kind: Increment, Key: key, operand: delta}
}

// Delta returns the amount that an Increment adds.
func (r *Request) Delta() int64 { return r.operandIf(r.Kind == Increment) }

// LimitedScanRequest returns a Scan or a ReverseScan of at most rows rows in each range. Zero means no limit.
func LimitedScanRequest(span Span, reverse bool, rows int64) Request {
	r := Request{Kind: Scan, Key: span.Key, EndKey: span.EndKey, operand: rows}
	if reverse {
		r.Kind = ReverseScan
	}
	return r
}

// RowLimit returns the limit of LimitedScanRequest.
func (r *Request) RowLimit() int64 { return r.operandIf(r.Kind == Scan || r.Kind == ReverseScan) }

// FollowRequest returns a Get that locks the row that has moved to the Successor of a revision, and that returns only
// the next Revision. Its batch must have ModeFollow.
func FollowRequest(from Revision, lock LockStrength) Request {
	return Request{
		Kind: Get, Lock: lock, Key: from.Successor, RefreshFrom: from.Timestamp, operand: int64(from.Sequence),
	}
}

// IsFollow reports whether r is the result of FollowRequest.
func (r *Request) IsFollow() bool { return r.Kind == Get && !r.RefreshFrom.IsEmpty() }

// FollowedSequence returns the sequence number of the write with which the row of a FollowRequest came to Key.
func (r *Request) FollowedSequence() int32 { return int32(r.operandIf(r.IsFollow())) }

// SampleRequest returns a Sample that picks one part of span per intervalBytes on disk.
func SampleRequest(span Span, intervalBytes int64) Request {
	return Request{Kind: Sample, Key: span.Key, Value: span.EndKey, operand: intervalBytes}
}

// SampleInterval returns the interval of SampleRequest.
func (r *Request) SampleInterval() int64 { return r.operandIf(r.Kind == Sample) }

// PurgeRequest returns a Purge of a span that has been unused since a timestamp. A range that has at most
// negligibleBytes of the span leaves them to garbage collection.
func PurgeRequest(span Span, unusedSince hlc.Timestamp, negligibleBytes int64) Request {
	return Request{Kind: Purge, Key: span.Key, Value: span.EndKey, RefreshFrom: unusedSince, operand: negligibleBytes}
}

// NegligibleBytes returns the threshold of PurgeRequest.
func (r *Request) NegligibleBytes() int64 { return r.operandIf(r.Kind == Purge) }

func (r *Request) operandIf(applies bool) int64 {
	if !applies {
		return 0
	}
	return r.operand
}
