package kvpb

// Identifiers start at 1, and zero means none.
type (
	// NodeID identifies a node in the cluster.
	NodeID int32
	// StoreID identifies a store in the cluster.
	StoreID int32
	// RangeID identifies a range in the cluster.
	RangeID int64
	// ReplicaID identifies a replica within its range.
	ReplicaID int32
)

// VotesOld reports whether the replica votes in the current configuration, or in the old half of a joint one.
func (t ReplicaType) VotesOld() bool { return t == Voter || t == Outgoing }

// VotesNew reports whether the replica votes in the current configuration, or in the new half of a joint one. Only such
// a replica may receive the lease.
func (t ReplicaType) VotesNew() bool { return t == Voter || t == Incoming }

// HasQuorum reports whether the replicas for which available is true are a majority of the voters. In a joint
// configuration they must be a majority of both the old and the new voters.
func (d *RangeDescriptor) HasQuorum(available func(ReplicaDescriptor) bool) bool {
	oldMargin, newMargin := 0, 0
	for _, r := range d.Replicas {
		vote := -1
		if available(r) {
			vote = 1
		}
		if r.Type.VotesOld() {
			oldMargin += vote
		}
		if r.Type.VotesNew() {
			newMargin += vote
		}
	}
	return oldMargin > 0 && newMargin > 0
}

// Contains reports whether key lies in the range.
func (d *RangeDescriptor) Contains(key []byte) bool { return d.Bounds().Contains(key) }

// ContainsSpan reports whether all of s lies in the range.
func (d *RangeDescriptor) ContainsSpan(s Span) bool {
	return d.Contains(s.Key) && (len(s.EndKey) == 0 || string(s.EndKey) <= string(d.Bounds().SpanEnd(s.Key)))
}

// ContainsRequest reports whether all of a request lies in the range.
func (d *RangeDescriptor) ContainsRequest(q *Request) bool {
	return d.Contains(q.Key) && (len(q.EndKey) == 0 || string(q.EndKey) <= string(d.RequestEnd(q)))
}

// RequestEnd returns the highest EndKey with which a request that begins in the range stays in it.
func (d *RangeDescriptor) RequestEnd(q *Request) []byte {
	if q.Kind == VerifyProtection {
		return d.End
	}
	return d.Bounds().SpanEnd(q.Key)
}

// IsJoint reports whether the range is in a joint configuration.
func (d *RangeDescriptor) IsJoint() bool {
	for _, r := range d.Replicas {
		if r.Type == Incoming || r.Type == Outgoing {
			return true
		}
	}
	return false
}

// ReplicaOn returns the range's replica on a store, if it has one.
func (d *RangeDescriptor) ReplicaOn(store StoreID) (ReplicaDescriptor, bool) {
	for _, r := range d.Replicas {
		if r.Store == store {
			return r, true
		}
	}
	return ReplicaDescriptor{}, false
}

// PackedDescriptor is a RangeDescriptor with inline storage for short bounds and up to three replicas, which improves
// its cache locality. It must not be copied after Pack.
type PackedDescriptor struct {
	RangeDescriptor
	bounds   [40]byte
	replicas [3]ReplicaDescriptor
}

// Pack makes p a copy of d. Slices that do not fit into the inline storage are shared with d.
func (p *PackedDescriptor) Pack(d *RangeDescriptor) {
	p.RangeDescriptor = *d
	if start, end := len(d.Start), len(d.Start)+len(d.End); end <= len(p.bounds) {
		copy(p.bounds[copy(p.bounds[:], d.Start):], d.End)
		p.Start, p.End = p.bounds[:start:start], p.bounds[start:end:end]
	}
	if n := len(d.Replicas); n <= len(p.replicas) {
		p.Replicas = p.replicas[:copy(p.replicas[:], d.Replicas):n]
	}
}

// Add adds the MVCC statistics of delta, multiplied by sign.
func (s *RangeStatistics) Add(delta *RangeStatistics, sign int64) {
	s.LiveBytes += sign * delta.LiveBytes
	s.LiveCount += sign * delta.LiveCount
	s.KeyBytes += sign * delta.KeyBytes
	s.ValueBytes += sign * delta.ValueBytes
	s.KeyCount += sign * delta.KeyCount
	s.VersionCount += sign * delta.VersionCount
	s.LockCount += sign * delta.LockCount
}
