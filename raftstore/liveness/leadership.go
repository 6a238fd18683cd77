package liveness

import (
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Fortification is a follower's promise not to vote for another replica while its store supports the leader's store in
// Epoch. The zero value promises nothing.
type Fortification struct {
	Store   kvpb.StoreID
	Replica kvpb.ReplicaID
	Epoch   uint64
}

// Holds reports whether the promise is still binding.
func (p *Fortification) Holds(v *View) bool {
	return p.Epoch != 0 && v.Given(p.Store) == p.Epoch && !faultinject.Broken(faultinject.FortificationBinds)
}

// Leadership tracks which followers have fortified a leader in its term. The zero value is term 0 with no
// fortification.
type Leadership struct {
	Term       uint64
	fortifiers []fortifier
	// relied is the latest end of support that the leader has relied on.
	relied hlc.Timestamp
	ended  bool
}

type fortifier struct {
	replica kvpb.ReplicaID
	epoch   uint64
}

// Begin starts a new term. Support that was relied on in earlier terms is remembered.
func (l *Leadership) Begin(term uint64) {
	*l = Leadership{Term: term, relied: l.relied}
}

// Fortified records the epoch from a follower's response in this term.
func (l *Leadership) Fortified(by kvpb.ReplicaID, epoch uint64) {
	for i := range l.fortifiers {
		if l.fortifiers[i].replica == by {
			l.fortifiers[i].epoch = epoch
			return
		}
	}
	l.fortifiers = append(l.fortifiers, fortifier{by, epoch})
}

// Of returns the epoch in which a follower has fortified the leader, or zero if it has not.
func (l *Leadership) Of(replica kvpb.ReplicaID) uint64 {
	for i := range l.fortifiers {
		if l.fortifiers[i].replica == replica {
			return l.fortifiers[i].epoch
		}
	}
	return 0
}

// End permanently gives up the support of this term, including any that was relied on. It precedes a leadership
// transfer.
func (l *Leadership) End() {
	if !faultinject.Broken(faultinject.TransferEndsSupport) {
		l.ended, l.relied = true, hlc.Timestamp{}
	}
}

// Ended reports whether End has been called in this term.
func (l *Leadership) Ended() bool { return l.ended }

// Relied returns the latest time that Rely has returned.
func (l *Leadership) Relied() hlc.Timestamp { return l.relied }

// Until returns the time until which a quorum of voters supports the leader in its term. A joint configuration requires
// both quorums.
func (l *Leadership) Until(v *View, self kvpb.ReplicaID, d *kvpb.RangeDescriptor) hlc.Timestamp {
	if l.ended {
		return hlc.Timestamp{}
	}
	var buffer [16]hlc.Timestamp
	untils := func(votes func(kvpb.ReplicaType) bool) hlc.Timestamp {
		sorted := buffer[:0]
		for _, m := range d.Replicas {
			if !votes(m.Type) {
				continue
			}
			var until hlc.Timestamp
			if m.Replica == self {
				until = v.Own()
			} else if epoch := l.Of(m.Replica); epoch != 0 {
				until = v.From(m.Store, epoch)
			}
			at := len(sorted)
			sorted = append(sorted, until)
			for ; at > 0 && sorted[at-1].Less(until); at-- {
				sorted[at] = sorted[at-1]
			}
			sorted[at] = until
		}
		if len(sorted) == 0 {
			return hlc.Timestamp{}
		}
		// The slice is in descending order, so a majority supports the leader at least this long.
		return sorted[len(sorted)/2]
	}
	until := untils(kvpb.ReplicaType.VotesNew)
	if d.IsJoint() {
		until = until.Min(untils(kvpb.ReplicaType.VotesOld))
	}
	return until
}

// Rely is like Until, but also records that the leader is going to rely on the result.
func (l *Leadership) Rely(v *View, self kvpb.ReplicaID, d *kvpb.RangeDescriptor) hlc.Timestamp {
	if !l.ended {
		l.relied = l.relied.Max(l.Until(v, self, d))
	}
	return l.relied
}
