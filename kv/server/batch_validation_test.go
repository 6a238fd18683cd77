package server

import (
	"slices"
	"testing"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// TestHeadersThatAreAccepted tries each mode with each option and each kind of request.
func TestHeadersThatAreAccepted(t *testing.T) {
	key := []byte("\x04a")
	moved := kvpb.Revision{Successor: key, Timestamp: hlc.Timestamp{WallTime: 1}}
	requests := map[string]kvpb.Request{
		"get":          {Kind: kvpb.Get, Key: key},
		"scan":         {Kind: kvpb.Scan, Key: key, EndKey: []byte("\x04b")},
		"locking get":  {Kind: kvpb.Get, Key: key, Lock: kvpb.LockUpdate},
		"locking scan": {Kind: kvpb.Scan, Key: key, EndKey: []byte("\x04b"), Lock: kvpb.LockUpdate},
		"follow":       kvpb.FollowRequest(moved, kvpb.LockUpdate),
		"put":          {Kind: kvpb.Put, Key: key},
	}
	locking := []string{"locking get", "locking scan"}
	modes := map[kvpb.Mode]struct {
		requests []string
		changes  bool
	}{
		kvpb.ModePlain:         {[]string{"get", "scan", "locking get", "locking scan", "put"}, true},
		kvpb.ModeCoarse:        {[]string{"get", "scan"}, false},
		kvpb.ModeVisible:       {locking, true},
		kvpb.ModeIgnoreUpdates: {locking, true},
		kvpb.ModeFollow:        {[]string{"locking get", "locking scan", "follow"}, true},
		kvpb.ModeYield:         {locking, false},
		kvpb.ModeProbe:         {locking, false},
		kvpb.ModeAwaitChanges:  {locking, false},
		kvpb.ModeUnchanged:     {locking, false},
	}
	const transactional, forwards, anyReplica, changes, inOrder, opens, combinations = 1, 2, 4, 8, 16, 32, 64
	for mode := range kvpb.ModeInvalid + 1 {
		for name, r := range requests {
			for options := range combinations {
				has := func(option int) bool { return options&option != 0 }
				b := &kvpb.BatchRequest{Requests: []kvpb.Request{r}, Header: kvpb.Header{
					Mode: mode, CanForwardReadTimestamp: has(forwards), AnyReplica: has(anyReplica),
					Changes: has(changes), InOrder: has(inOrder), Opens: has(opens),
				}}
				if has(transactional) {
					b.Txn = new(kvpb.Transaction)
				}
				objections := []bool{
					!slices.Contains(modes[mode].requests, name),
					has(changes) && !modes[mode].changes,
					has(forwards|changes|opens) && !has(transactional),
					has(anyReplica) && name != "get" && name != "scan",
					has(inOrder) && name != "locking get" && name != "follow",
				}
				if err := checkHeader(b); (err != nil) != slices.Contains(objections, true) {
					t.Errorf("%s in the mode %s with the options %06b: got %v", name, mode, options, err)
				}
			}
		}
	}
}
