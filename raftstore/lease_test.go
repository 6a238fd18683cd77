package raftstore

import (
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

func at(d time.Duration) hlc.Timestamp { return hlc.Timestamp{WallTime: int64(time.Hour + d)} }

func TestRequestedBeforeRestart(t *testing.T) {
	const offset = 50 * time.Millisecond
	opened := at(0)
	for _, c := range []struct {
		name     string
		proposer kvpb.ReplicaID
		ledSince uint64
		term     uint64
		start    hlc.Timestamp
		want     bool
	}{
		{"our own, we have led nothing yet", 1, 0, 7, at(time.Second), true},
		{"our own, of a term before", 1, 8, 7, at(time.Second), true},
		{"our own, of the first term that we led", 1, 7, 7, at(-time.Second), false},
		{"our own, of a later one", 1, 7, 9, at(0), false},
		{"given to us before", 2, 7, 9, at(-time.Second), true},
		{"given to us perhaps before", 2, 7, 9, at(offset), true},
		{"given to us since", 2, 0, 9, at(offset + 1), false},
	} {
		r := &Replica{replicaID: 1, leasing: leaseholderState{firstTermLed: c.ledSince}, store: &Store{
			Config: Config{Clock: hlc.NewClock(func() int64 { return opened.WallTime }, offset)}, opened: opened}}
		if got := r.requestedBeforeRestart(
			&Command{proposer: c.proposer, lease: &Lease{Start: c.start}}, c.term,
		); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}

func TestNextLease(t *testing.T) {
	one, two := kvpb.ReplicaDescriptor{Store: 1, Replica: 1}, kvpb.ReplicaDescriptor{Store: 2, Replica: 2}
	now := at(0)
	for _, c := range []struct {
		name    string
		current Lease
		want    Lease
		refused bool
	}{
		{name: "the first one", want: Lease{Holder: one, Expiration: now, Sequence: 1}},
		{
			name:    "its own, disowned",
			current: Lease{Holder: one, Start: at(-9), Expiration: at(5), Sequence: 4},
			want:    Lease{Holder: one, Start: now, Expiration: now, Sequence: 5},
		},
		{
			name:    "its own, disowned, given back by a faster clock",
			current: Lease{Holder: one, Start: at(3), Expiration: at(5), Sequence: 4},
			want:    Lease{Holder: one, Start: at(3), Expiration: now, Sequence: 5},
		},
		{
			name: "another's, which has not expired", current: Lease{Holder: two, Expiration: at(1), Sequence: 4},
			refused: true,
		},
		{
			name: "another's", current: Lease{Holder: two, Expiration: at(0), Sequence: 4},
			want: Lease{Holder: one, Start: now, Expiration: now, Sequence: 5},
		},
	} {
		c.want.MemorySince = c.want.Start
		got, err := nextLease(c.current, one, now, false)
		if (err != nil) != c.refused || (err == nil && got != c.want) {
			t.Errorf("%s: %+v, %v", c.name, got, err)
		}
		if err == nil && !leaseApplies(c.current, got, 1, c.current.Sequence) {
			t.Errorf("%s: it would not apply", c.name)
		}
	}
}

func TestLeaseApplies(t *testing.T) {
	one, two := kvpb.ReplicaDescriptor{Store: 1, Replica: 1}, kvpb.ReplicaDescriptor{Store: 2, Replica: 2}
	current := Lease{Holder: one, Start: at(0), Expiration: at(10), Sequence: 4}
	for _, c := range []struct {
		name      string
		requested Lease
		proposer  kvpb.ReplicaID
		madeUnder int64
		want      bool
	}{
		{"made under an earlier one", Lease{Holder: two, Start: at(10), Sequence: 4}, 2, 3, false},
		{"the same sequence", Lease{Holder: one, Expiration: at(11), Sequence: 4}, 1, 4, false},
		{"given away", Lease{Holder: two, Start: at(3), Sequence: 5}, 1, 4, true},
		{"taken early", Lease{Holder: two, Start: at(9), Sequence: 5}, 2, 4, false},
		{"taken", Lease{Holder: two, Start: at(10), Sequence: 5}, 2, 4, true},
		{"one too far", Lease{Holder: two, Start: at(10), Sequence: 6}, 2, 4, false},
	} {
		if got := leaseApplies(current, c.requested, c.proposer, c.madeUnder); got != c.want {
			t.Errorf("%s: %t", c.name, got)
		}
	}
}

func TestLeaseState(t *testing.T) {
	for _, c := range []struct {
		now  hlc.Timestamp
		want LeaseState
	}{{at(0), LeaseUsable}, {at(4), LeaseUsable}, {at(5), LeaseStasis}, {at(9), LeaseStasis}, {at(10), LeaseExpired}} {
		if got := leaseState(at(10), c.now, 5); got != c.want {
			t.Errorf("at %s: %d", c.now, got)
		}
	}
}

// TestLeaseAfterFailedTransfer checks that the holder keeps its locks, and the expiration on which their guarantees
// rely.
func TestLeaseAfterFailedTransfer(t *testing.T) {
	holder, now := kvpb.ReplicaDescriptor{Store: 1, Replica: 1}, hlc.Timestamp{WallTime: 100}
	current := Lease{Holder: holder, Expiration: now.Add(time.Second), Sequence: 4, MemorySince: now.Add(-5)}
	got, err := nextLease(current, holder, now, true)
	if err != nil || got.MemorySince != current.MemorySince || got.Expiration != current.Expiration {
		t.Errorf("got %+v, %v", got, err)
	}
}
