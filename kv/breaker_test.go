package kv

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

func TestBreaker(t *testing.T) {
	begin := time.Unix(100, 0)
	type step struct {
		at   time.Duration
		do   string // fail or ask
		want bool   // whether the breaker is open (fail) or admits the request (ask)
	}
	for what, steps := range map[string][]step{
		"a leaseholder dies": {
			{0, "fail", false}, {time.Second, "fail", false}, {4 * time.Second, "fail", false},
			{5 * time.Second, "ask", true},
		},
		"no quorum": {{0, "fail", false}, {3 * time.Second, "fail", false}, {6 * time.Second, "fail", false},
			{7 * time.Second, "fail", true},
			{7100 * time.Millisecond, "ask", true}, // the first probe
			{7200 * time.Millisecond, "ask", false}, {7300 * time.Millisecond, "fail", true},
			{8 * time.Second, "ask", false}, {8200 * time.Millisecond, "ask", true},
			{8300 * time.Millisecond, "ask", false},
			{time.Hour, "ask", true}, {time.Hour, "ask", true}, {time.Hour, "fail", false}},
		"failures far apart": {
			{0, "fail", false}, {10 * time.Second, "fail", false}, {20 * time.Second, "fail", false},
			{20 * time.Second, "ask", true},
		},
	} {
		var b breaker
		for i, s := range steps {
			got := false
			if now := begin.Add(s.at); s.do == "fail" {
				got = b.failed(now, "x")
			} else {
				got = b.admits(now)
			}
			if got != s.want {
				t.Errorf("%s, step %d: %t", what, i, got)
			}
		}
	}
}

func TestBreakersAreBounded(t *testing.T) {
	tier.Integration(t)
	var s breakers
	now := time.Unix(100, 0)
	for i := range kvpb.RangeID(2 * maxBreakers) {
		if err := s.failed(&kvpb.RangeDescriptor{Range: i + 1}, now, nil); err != nil {
			t.Fatal(err)
		}
	}
	if len(s.byRange) != maxBreakers {
		t.Errorf("%d breakers", len(s.byRange))
	}
	_ = s.failed(&kvpb.RangeDescriptor{Range: 1 << 40}, now.Add(time.Minute), nil)
	if len(s.byRange) != 1 {
		t.Errorf("%d breakers after a minute", len(s.byRange))
	}
}

// unservedSender refuses until it is healed.
type unservedSender struct {
	healed atomic.Bool
	tries  atomic.Int64
}

func (s *unservedSender) Send(_ context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	s.tries.Add(1)
	if !s.healed.Load() {
		return nil, &kvpb.Error{Detail: &kvpb.UnavailableError{Cause: "no leader is known"}, Index: -1}
	}
	return &kvpb.BatchResponse{Responses: make([]kvpb.Response, len(b.Requests))}, nil
}

func TestUnservedRangeFailsFastAndHeals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sender := &unservedSender{}
		d := kvpb.RangeDescriptor{
			Range: 7, Start: keys.Min, End: keys.Max, Generation: 1,
			Replicas: []kvpb.ReplicaDescriptor{
				{Node: 1, Store: 1, Replica: 1}, {Node: 2, Store: 2, Replica: 2}, {Node: 3, Store: 3, Replica: 3},
			},
		}
		r := NewRouter(RouterConfig{Node: 1, Local: sender, Clock: hlc.NewClock(hlc.SystemClock, 0),
			Remote:     func(kvpb.NodeID) (Sender, bool) { return sender, true },
			FirstRange: func() (kvpb.RangeDescriptor, bool) { return d, true }})
		send := func() (time.Duration, error) {
			begin := time.Now()
			_, err := r.Send(context.Background(), &kvpb.BatchRequest{
				Requests: []kvpb.Request{{Kind: kvpb.Get, Key: []byte("\x04a")}},
			})
			return time.Since(begin), err
		}
		took, err := send()
		unavailable, ok := errors.AsType[*kvpb.UnavailableError](err)
		if !ok || took < tripAfter || took > tripAfter+time.Second {
			t.Fatalf("the first request failed after %s: %v", took, err)
		}
		for _, part := range []string{"Range 7", "no leader is known", "nodes 1, 2, 3"} {
			if !strings.Contains(unavailable.Cause, part) {
				t.Errorf("%q lacks %q", unavailable.Cause, part)
			}
		}
		before := sender.tries.Load()
		for range 100 {
			if took, err := send(); err == nil || took > 0 {
				t.Fatalf("after %s: %v", took, err)
			}
		}
		if probes := sender.tries.Load() - before; probes > 3 {
			t.Errorf("%d tries", probes)
		}
		if r.OpenBreakers() != 1 {
			t.Errorf("%d ranges are unserved", r.OpenBreakers())
		}
		sender.healed.Store(true)
		time.Sleep(probeInterval)
		if _, err := send(); err != nil {
			t.Errorf("after it healed: %v", err)
		}
		if r.OpenBreakers() != 0 {
			t.Errorf("%d ranges are unserved", r.OpenBreakers())
		}
	})
}
