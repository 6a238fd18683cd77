package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// recoveryScript runs the steps of a parallel commit individually and in any order, on one store with the ranges [..,
// m) and [m, ..).
type recoveryScript struct {
	c    *testCluster
	n    *testNode
	txns map[string]*kvpb.Transaction
	// staged holds each transaction as it was sent with its staging EndTxn.
	staged map[string]*kvpb.Transaction
	// waiting holds the results of the commands that were started with "go".
	waiting map[string]chan string
}

func scriptKey(name string) []byte { return []byte("\x04" + name) }

// TestRecoveryScripts runs the parallel commit scenarios in testdata/recovery. In these commands, x is a transaction:
//
//	begin x [anchor=a]       starts a transaction
//	put x b v [seq=n]        writes an intent
//	stage x b,c [also=a v]   sends EndTxn with in-flight writes, and optionally a write in the same batch
//	end x commit|abort       sends EndTxn without in-flight writes
//	announce x b             tells the leaseholder of one key that the last staged attempt is committed
//	restart x                starts a new epoch at a later timestamp
//	later x                  advances the timestamp, as a refresh does
//	heartbeat x
//	push x abort|timestamp|touch [force]
//	settle x                 resolves an ambiguous commit, as the coordinator does
//	find x                   queries the in-flight writes, which is the first phase of a recovery
//	decide x commit|abort    finalizes the last staged attempt, which is the second phase
//	record x                 prints the transaction record
//	get b                    reads a key at the current time
//	wait 6s
//	split m
//	go name ... / await name
func TestRecoveryScripts(t *testing.T) {
	datadriven.Walk(t, "testdata/recovery", func(t *testing.T, path string) {
		synctest.Test(t, func(t *testing.T) {
			c := newTestCluster(t, nil)
			c.routers = true
			n := c.start(1, nil)
			ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
			defer cancel()
			if err := n.server.Bootstrap(ctx); err != nil {
				t.Fatal(err)
			}
			s := &recoveryScript{
				c: c, n: n, txns: map[string]*kvpb.Transaction{}, staged: map[string]*kvpb.Transaction{},
				waiting: map[string]chan string{},
			}
			s.run(ctx, strings.Fields("split m"))
			datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
				if d.Cmd != "run" {
					t.Fatalf("%s: unknown command %q", d.Pos, d.Cmd)
				}
				var out strings.Builder
				for line := range strings.Lines(d.Input) {
					fmt.Fprintf(&out, "%s: %s\n", strings.TrimSpace(line), s.run(ctx, strings.Fields(line)))
				}
				return out.String()
			})
			c.checkReplicas(ctx)
			c.stopAll()
		})
	})
}

func (s *recoveryScript) run(ctx context.Context, words []string) string {
	switch words[0] {
	case "go":
		done := make(chan string, 1)
		s.waiting[words[1]] = done
		go func() { done <- s.run(ctx, words[2:]) }()
		synctest.Wait()
		select {
		case outcome := <-done:
			done <- outcome
			return "ended"
		default:
			return "waits"
		}
	case "await":
		return <-s.waiting[words[1]]
	case "wait":
		d, err := time.ParseDuration(words[1])
		if err != nil {
			return err.Error()
		}
		time.Sleep(d)
		return "ok"
	case "split":
		return s.send(ctx, nil, kvpb.Request{
			Kind: kvpb.AdminSplit, Key: scriptKey(words[1]), Admin: &kvpb.AdminArgs{SplitKey: scriptKey(words[1])},
		})
	case "get":
		return s.send(ctx, nil, kvpb.Request{Kind: kvpb.Get, Key: scriptKey(words[1])})
	case "begin":
		anchor := "a"
		if len(words) > 2 {
			anchor = strings.TrimPrefix(words[2], "anchor=")
		}
		s.txns[words[1]] = newTxn(s.n, words[1][0], "\x04"+anchor)
		return "ok"
	}
	return s.runTxn(ctx, words[0], words[1], words[2:])
}

// runTxn carries out a command of a transaction.
func (s *recoveryScript) runTxn(ctx context.Context, command, name string, words []string) string {
	x := s.txns[name].Clone()
	s.txns[name] = x
	switch command {
	case "put":
		x.Sequence++
		r := kvpb.Request{Kind: kvpb.Put, Key: scriptKey(words[0]), Value: []byte(words[1]), Sequence: x.Sequence}
		if len(words) > 2 {
			_, _ = fmt.Sscanf(words[2], "seq=%d", &r.Sequence)
		}
		x.LockSpans = append(x.LockSpans, kvpb.Span{Key: r.Key})
		return s.send(ctx, x, r)
	case "announce":
		args := &kvpb.ResolveArgs{Txn: s.staged[name].TxnMeta, Status: kvpb.Committed, Implicit: true}
		return s.send(ctx, nil, kvpb.Request{Kind: kvpb.AnnounceCommit, Key: scriptKey(words[0]), Resolve: args})
	case "stage":
		end := &kvpb.EndTxnArgs{Commit: true, LockSpans: slices.Clone(x.LockSpans)}
		for i, key := range strings.Split(words[0], ",") {
			end.InFlightWrites = append(end.InFlightWrites, kvpb.SequencedWrite{
				Key: scriptKey(key), Sequence: int32(i + 1),
			})
			end.LockSpans = append(end.LockSpans, kvpb.Span{Key: scriptKey(key)})
		}
		requests := []kvpb.Request{{Kind: kvpb.EndTxn, Key: x.Key, EndTxn: end}}
		if len(words) > 1 {
			key := scriptKey(strings.TrimPrefix(words[1], "also="))
			end.LockSpans = append(end.LockSpans, kvpb.Span{Key: key})
			requests = slices.Insert(requests, 0, kvpb.Request{
				Kind: kvpb.Put, Key: key, Value: []byte(words[2]), Sequence: 100,
			})
		}
		s.staged[name] = x.Clone()
		s.staged[name].InFlightWrites = end.InFlightWrites
		s.staged[name].LockSpans = end.LockSpans
		return s.send(ctx, x, requests...)
	case "end":
		end := &kvpb.EndTxnArgs{Commit: words[0] == "commit", LockSpans: x.LockSpans}
		if staged := s.staged[name]; staged != nil {
			end.LockSpans = staged.LockSpans
		}
		return s.send(ctx, x, kvpb.Request{Kind: kvpb.EndTxn, Key: x.Key, EndTxn: end})
	case "restart", "later":
		if command == "restart" {
			x.Epoch++
			x.Sequence = 0
		}
		x.ReadTimestamp = s.n.clock.Now()
		x.WriteTimestamp = x.ReadTimestamp
		return "ok"
	case "heartbeat":
		x.LastHeartbeat = s.n.clock.Now()
		return s.send(ctx, x, kvpb.Request{Kind: kvpb.HeartbeatTxn, Key: x.Key})
	case "push":
		p := &kvpb.PushArgs{
			Pushee: x.TxnMeta, PushTo: s.n.clock.Now(), Force: len(words) > 1,
			Type: map[string]kvpb.PushType{
				"abort": kvpb.PushAbort, "timestamp": kvpb.PushTimestamp, "touch": kvpb.PushTouch,
			}[words[0]],
		}
		return s.send(ctx, nil, kvpb.Request{Kind: kvpb.PushTxn, Key: x.Key, Push: p})
	case "settle":
		return s.send(ctx, nil, kvpb.Request{
			Kind: kvpb.RecoverTxn, Key: x.Key, Push: &kvpb.PushArgs{Pushee: x.TxnMeta},
		})
	case "find":
		var found []string
		for _, w := range s.staged[name].InFlightWrites {
			want := s.staged[name].TxnMeta
			want.Sequence = w.Sequence
			found = append(found, s.send(ctx, nil, kvpb.Request{
				Kind: kvpb.QueryIntent, Key: w.Key, Push: &kvpb.PushArgs{Pushee: want},
			}))
		}
		return strings.Join(found, ", ")
	case "decide":
		p := &kvpb.PushArgs{Pushee: s.staged[name].TxnMeta, Recover: kvpb.RecoverCommit}
		if words[0] == "abort" {
			p.Recover = kvpb.RecoverAbort
		}
		return s.send(ctx, nil, kvpb.Request{Kind: kvpb.RecoverTxn, Key: x.Key, Push: p})
	case "record":
		record, err := s.n.server.loadRecord(&x.TxnMeta)
		switch {
		case err != nil:
			return err.Error()
		case record == nil:
			return "none"
		default:
			return fmt.Sprintf("%s epoch %d", statusName(record.Status), record.Epoch)
		}
	}
	return "unknown command"
}

func statusName(s kvpb.TxnStatus) string {
	return [...]string{"pending", "STAGING", "committed", "aborted"}[s]
}

// send sends requests and describes the result without timestamps.
func (s *recoveryScript) send(ctx context.Context, x *kvpb.Transaction, requests ...kvpb.Request) string {
	attempt, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	response, err := s.n.router.Send(attempt, &kvpb.BatchRequest{Header: kvpb.Header{Txn: x}, Requests: requests})
	if err != nil {
		e, ok := errors.AsType[*kvpb.Error](err)
		if !ok {
			return err.Error()
		}
		return strings.TrimPrefix(fmt.Sprintf("%T", e.Detail), "*kvpb.")
	}
	last := &response.Responses[len(response.Responses)-1]
	var out []string
	switch requests[len(requests)-1].Kind {
	case kvpb.Get:
		return fmt.Sprintf("%q", last.Value)
	case kvpb.QueryIntent:
		return fmt.Sprint(last.Found)
	case kvpb.RecoverTxn:
		out = append(out, fmt.Sprintf("known %v", last.Found))
	}
	if last.Txn != nil {
		out = append(out, statusName(last.Txn.Status))
	}
	if x != nil && response.Txn != nil && x.WriteTimestamp.Less(response.Txn.WriteTimestamp) {
		out = append(out, "moved up")
	}
	if len(out) == 0 {
		return "ok"
	}
	return strings.Join(out, ", ")
}

// TestOnlyTheNamedAttemptIsDecided checks that the recovery of an earlier staging attempt does not affect a later one.
func TestOnlyTheNamedAttemptIsDecided(t *testing.T) {
	withOneStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		x := newTxn(n, 1, "\x04a")
		stage := func() *kvpb.Transaction {
			r := must[*kvpb.BatchResponse](
				c.t)(c.Send(ctx, &kvpb.BatchRequest{Header: kvpb.Header{Txn: x}, Requests: []kvpb.Request{
				{Kind: kvpb.EndTxn, Key: x.Key, EndTxn: &kvpb.EndTxnArgs{Commit: true,
					InFlightWrites: []kvpb.SequencedWrite{{Key: []byte("\x04b"), Sequence: 1}}}}}}))
			return r.Responses[0].Txn
		}
		first := stage()
		time.Sleep(time.Millisecond)
		x = x.Clone()
		x.ReadTimestamp = n.clock.Now()
		x.WriteTimestamp = x.ReadTimestamp
		stage()
		for _, recovery := range []kvpb.Recovery{kvpb.RecoverCommit, kvpb.RecoverAbort} {
			r := must[*kvpb.BatchResponse](c.t)(c.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{
				{Kind: kvpb.RecoverTxn, Key: x.Key, Push: &kvpb.PushArgs{Pushee: first.TxnMeta, Recover: recovery}}}}))
			if got := r.Responses[0]; got.Found || got.Txn.Status != kvpb.Staging {
				c.t.Errorf("recovery %d of the first attempt: %v, %d", recovery, got.Found, got.Txn.Status)
			}
		}
	})
}

// TestTransactionAnchoredAfterLeaseMayCommit checks that a transaction that is older than the lease may commit if it
// was anchored after the lease began.
func TestTransactionAnchoredAfterLeaseMayCommit(t *testing.T) {
	withOneStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		var e endedTransactions
		at := func(wall int64) hlc.Timestamp { return hlc.Timestamp{WallTime: wall} }
		for _, test := range []struct {
			min, anchored, lease int64
			may                  bool
		}{
			{min: 5, lease: 10, may: false},
			{min: 15, lease: 10, may: true},
			{min: 5, anchored: 15, lease: 10, may: true},
			{min: 5, anchored: 10, lease: 10, may: false},
			{min: 5, anchored: 7, lease: 10, may: false},
		} {
			m := kvpb.TxnMeta{ID: kvpb.TxnID{1}, MinTimestamp: at(test.min), Anchored: at(test.anchored)}
			if may, _ := e.mayRecord(&m, at(test.lease)); may != test.may {
				c.t.Errorf("%+v: %v", test, may)
			}
		}
		// A decision advances the clock past the anchor time, so the next lease starts after it.
		x := newTxn(n, 1, "\x04a")
		x.Anchored = n.clock.Now().Add(20 * time.Millisecond)
		must[*kvpb.BatchResponse](c.t)(c.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{
			{Kind: kvpb.PushTxn, Key: x.Key,
				Push: &kvpb.PushArgs{Pushee: x.TxnMeta, Type: kvpb.PushAbort, Force: true}}}}))
		if now := n.clock.Now(); now.Less(x.Anchored) {
			c.t.Errorf("the clock stands at %s, before %s", now, x.Anchored)
		}
	})
}
