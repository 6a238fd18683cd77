package txn

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// peerClock is a node whose clock is ahead. If it is silent, it never answers.
type peerClock struct {
	ahead  time.Duration
	silent bool
}

func (p peerClock) now() hlc.Timestamp {
	return hlc.Timestamp{WallTime: time.Now().Add(p.ahead).UnixNano()}
}

func (p peerClock) Send(ctx context.Context, _ *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	if p.silent {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return &kvpb.BatchResponse{Now: p.now()}, nil
}

// TestClockBarrier checks that a certain snapshot lies above the clock of the fastest node, whether or not that node
// answers, and that only a missing answer costs a wait. A node that can be left out has told the other its clock. Time
// is virtual.
func TestClockBarrier(t *testing.T) {
	const maxOffset = 500 * time.Millisecond
	for name, c := range map[string]struct {
		silent, complete, hasSpare bool
		uptime, wait               time.Duration
	}{
		"all nodes answer":       {complete: true},
		"a node is silent":       {silent: true, complete: true, uptime: time.Second, wait: maxOffset},
		"too many nodes are out": {wait: maxOffset},
		"a node is left out":     {silent: true, complete: true, hasSpare: true, uptime: time.Second},
		"this node has started":  {silent: true, complete: true, hasSpare: true, wait: maxOffset},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				fastest, other := peerClock{ahead: 400 * time.Millisecond, silent: c.silent}, peerClock{}
				if c.hasSpare && c.uptime > 0 {
					other.ahead = fastest.ahead
				}
				peers := ClockPeers{map[string]kv.Sender{"a": other, "b": fastest}, c.complete, c.hasSpare}
				db := NewDB(Config{Clock: hlc.NewClock(hlc.SystemClock, maxOffset), Node: 1,
					ClockPeers: func() ClockPeers { return peers }})
				time.Sleep(c.uptime)
				defer db.Close()
				began, acknowledged := time.Now(), fastest.now()
				x := db.Begin(Options{})
				if err := x.RemoveUncertainty(t.Context()); err != nil {
					t.Fatal(err)
				}
				if at := x.ReadTimestamp(); !x.HasNoUncertainty() || at.Less(acknowledged) {
					t.Errorf("the snapshot at %s (certain: %t) misses a commit at %s", at,
						x.HasNoUncertainty(), acknowledged)
				}
				if waited := time.Since(began); waited != c.wait {
					t.Errorf("it waited %s, want %s", waited, c.wait)
				}
			})
		})
	}
}
