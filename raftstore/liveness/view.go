package liveness

import (
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// View is an immutable snapshot of the support that a store gives and receives.
type View struct {
	own         hlc.Timestamp
	from, given map[kvpb.StoreID]Promise
	restarting  []kvpb.StoreID
	troubled    map[kvpb.StoreID]Status // the peers whose status is not the zero value
	delay       time.Duration
}

// Own returns the time until which the store supports itself.
func (v *View) Own() hlc.Timestamp { return v.own }

// From returns the time until which another store supports this one in an epoch, or zero if it does not.
func (v *View) From(id kvpb.StoreID, epoch uint64) hlc.Timestamp {
	if p := v.from[id]; p.Epoch == epoch || faultinject.Broken(faultinject.FortificationHasEpoch) {
		return p.Until
	}
	return hlc.Timestamp{}
}

// Unbroken reports whether every store that supported this one at the time at, according to the view before, has
// continued to do so until now.
func (v *View) Unbroken(before *View, at, now hlc.Timestamp) bool {
	for id, p := range before.from {
		if at.Less(p.Until) && !now.Less(v.From(id, p.Epoch)) {
			return false
		}
	}
	return true
}

// Silent reports whether a known peer is not taking part in the protocol, because it is not requesting support or is in
// its restart wait.
func (v *View) Silent(id kvpb.StoreID) bool {
	_, met := v.from[id]
	return met && (v.Given(id) == 0 || slices.Contains(v.restarting, id))
}

// Given returns the epoch in which this store supports another one, or zero if it does not.
func (v *View) Given(id kvpb.StoreID) uint64 {
	if p := v.given[id]; !p.Until.IsEmpty() {
		return p.Epoch
	}
	return 0
}

// Status is what a store knows about the health of a peer. The zero value means that it knows of no problem.
type Status struct {
	Reachability Reachability
	Condition    kvpb.Condition // as the peer last reported it
}

// Status returns the status of a peer.
func (v *View) Status(id kvpb.StoreID) Status { return v.troubled[id] }

// Delay returns an upper estimate of a round trip to any reachable peer.
func (v *View) Delay() time.Duration { return v.delay }
