package notify

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/test/harness/onestore"
	"github.com/cairndb/cairn/txn"
)

// testNode is a queue that no other node announces its commits to, as if each sender died just after its commit.
type testNode struct {
	*Queue
	t      *testing.T
	store  kv.Sender
	cutOff atomic.Bool
}

func (n *testNode) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	if n.cutOff.Load() {
		return nil, errors.New("cut off")
	}
	return n.store.Send(ctx, b)
}

// withNodes runs a test in virtual time, with two nodes on one store.
func withNodes(t *testing.T, test func(t *testing.T, a, b *testNode)) {
	synctest.Test(t, func(t *testing.T) {
		store := onestore.Open(t)
		start := func(id kvpb.NodeID) *testNode {
			n := &testNode{t: t, store: store.Router}
			noPeers := func() txn.ClockPeers { return txn.ClockPeers{Complete: true} }
			db := txn.NewDB(txn.Config{Sender: n, Clock: store.Clock, Node: 1, ClockPeers: noPeers})
			t.Cleanup(db.Close)
			n.Queue = NewQueue(Config{DB: db, Node: id, Logger: slog.New(slog.DiscardHandler)})
			t.Cleanup(n.Close)
			return n
		}
		test(t, start(1), start(2))
	})
}

func (n *testNode) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *testNode) notify(database uint32, payload string) {
	n.t.Helper()
	t := n.config.DB.Begin(txn.Options{})
	n.must(n.Commit(n.t.Context(), t, database, []Notification{{Channel: "c", Payload: payload}}))
}

// testListener listens on channel "c" of database 1, and has no memory beyond its allowance.
type testListener struct {
	*Listener
	woken        chan struct{}
	disconnected chan *pgerror.Error
}

func (*testListener) Grow(int64) error { return errors.New("no memory") }
func (*testListener) Shrink(int64)     {}

func (n *testNode) listen() *testListener {
	l := &testListener{woken: make(chan struct{}, 100), disconnected: make(chan *pgerror.Error, 100)}
	l.Listener = n.NewListener(ListenerConfig{
		Database: 1, Budget: l, Wake: func() { l.woken <- struct{}{} },
		Disconnect: func(e *pgerror.Error) { l.disconnected <- e },
	})
	n.t.Cleanup(l.Close)
	n.must(l.Listen(n.t.Context(), []string{"c"}))
	return l
}

// expect waits to be woken, and checks that exactly one notification is waiting.
func (l *testListener) expect(t *testing.T, payload string) {
	t.Helper()
	<-l.woken
	if n, _ := l.Next(); n.Payload != payload || l.Waiting() > 0 {
		t.Fatalf("received %.20q and %d more, not %.20q", n.Payload, l.Waiting(), payload)
	}
}

func TestUnannouncedEntriesArriveInTheirDatabase(t *testing.T) {
	withNodes(t, func(t *testing.T, a, b *testNode) {
		a.notify(1, "too early")
		l := b.listen()
		a.notify(2, "elsewhere")
		a.notify(1, "found")
		l.expect(t, "found")
	})
}

func TestListenersDoNotPushSenders(t *testing.T) {
	withNodes(t, func(t *testing.T, a, b *testNode) {
		sender := a.config.DB.Begin(txn.Options{})
		began := sender.ReadTimestamp()
		l := b.listen()
		a.must(a.Commit(t.Context(), sender, 1, []Notification{{Channel: "c", Payload: "old"}}))
		if sender.CommitTimestamp() != began {
			t.Errorf("the sender was pushed from %v to %v", began, sender.CommitTimestamp())
		}
		l.expect(t, "old")
	})
}

func TestStalledListenerIsDisconnected(t *testing.T) {
	withNodes(t, func(t *testing.T, a, _ *testNode) {
		stalled, prompt := a.listen(), a.listen()
		payload := strings.Repeat("x", listenerAllowance/2)
		for range 3 {
			a.notify(1, payload)
			prompt.expect(t, payload)
		}
		if e := <-stalled.disconnected; e.Code != pgerror.OutOfMemory || stalled.Waiting() > 0 {
			t.Errorf("disconnected with %v and %d notifications", e, stalled.Waiting())
		}
	})
}

func TestListenersAreDisconnectedBeforeEntriesExpire(t *testing.T) {
	withNodes(t, func(t *testing.T, a, b *testNode) {
		l := b.listen()
		b.cutOff.Store(true)
		a.notify(1, "late")
		time.Sleep(maxSilence / 2)
		b.cutOff.Store(false)
		l.expect(t, "late")

		b.cutOff.Store(true)
		a.notify(1, "lost")
		if e := <-l.disconnected; e.Code != pgerror.ConnectionFailure {
			t.Errorf("disconnected with %v", e)
		}
		streams := func() int {
			floors, err := streamFloors(t.Context(), a.config.DB)
			a.must(err)
			return len(floors)
		}
		if streams() == 0 {
			t.Error("the entry was deleted too early")
		}
		time.Sleep(retention)
		a.mu.Lock()
		sweeping := a.sweeping
		a.mu.Unlock()
		if streams() > 0 || sweeping {
			t.Errorf("%d streams remain, and sweeping is %v", streams(), sweeping)
		}
	})
}
