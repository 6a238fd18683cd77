package concurrency

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// script runs commands against a Manager in virtual time. After each command it waits until all goroutines are blocked
// and then prints the new events.
type script struct {
	t       *testing.T
	m       *Manager
	txns    map[string]*kvpb.Transaction
	mu      sync.Mutex
	guards  map[string]*Guard
	cancels map[string]context.CancelFunc
	events  []string
	pushes  map[string]*pushResult // waiting pushes, by pushee
	waiting map[string][]string    // waiters on other ranges, by pushee
}

// pushResult is the result that all waiting pushes of one transaction receive.
type pushResult struct {
	pushee *kvpb.Transaction
	done   chan struct{}
}

func (s *script) report(format string, arguments ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.events = append(s.events, fmt.Sprintf(format, arguments...))
}

func (s *script) name(id kvpb.TxnID) string {
	for name, t := range s.txns {
		if t.ID == id {
			return name
		}
	}
	return "nobody"
}

// Push implements Pusher. The script decides the result of each push.
func (s *script) Push(ctx context.Context, args *kvpb.PushArgs) (*kvpb.Transaction, error) {
	by, pushee, kind := "a request without transaction", args.Pushee, args.Type
	if !args.Pusher.ID.IsZero() {
		by = s.name(args.Pusher.ID)
	}
	name := s.name(pushee.ID)
	s.report("%s pushes %s (%s)", by, name, []string{"timestamp", "abort", "touch"}[kind])
	if kind == kvpb.PushTouch {
		if t := s.txns[name]; t.Status == kvpb.Pending {
			return nil, &kvpb.TransactionPushError{Pushee: *t}
		}
		return s.txns[name], nil
	}
	s.mu.Lock()
	result := s.pushes[name]
	if result == nil {
		result = &pushResult{done: make(chan struct{})}
		s.pushes[name] = result
	}
	s.mu.Unlock()
	select {
	case <-result.done:
		return result.pushee, nil
	case <-ctx.Done():
	}
	s.mu.Lock()
	pushed := result.pushee
	s.mu.Unlock()
	if pushed != nil {
		return pushed, nil // The same command canceled the push and gave it a result.
	}
	s.report("%s's push of %s is given up", by, name)
	return nil, ctx.Err()
}

// Resolve implements Pusher.
func (s *script) Resolve(_ context.Context, spans []kvpb.Span, txn *kvpb.Transaction, _ hlc.Timestamp) error {
	var names []string
	for _, span := range spans {
		names = append(names, string(span.Key))
		s.m.LocksResolved(&kvpb.ResolveArgs{Txn: txn.TxnMeta, Status: txn.Status}, span)
	}
	s.report("resolve %s of %s", strings.Join(names, ","), s.name(txn.ID))
	return nil
}

var strengths = map[string]kvpb.LockStrength{
	"key-share": kvpb.LockKeyShare, "share": kvpb.LockShare, "no-key-update": kvpb.LockNoKeyUpdate,
	"update": kvpb.LockUpdate,
}

func at(n int) hlc.Timestamp { return hlc.Timestamp{WallTime: int64(n)} }

func span(text string) kvpb.Span {
	from, to, _ := strings.Cut(text, "-")
	if to == "" {
		return kvpb.Span{Key: []byte(from)}
	}
	return kvpb.Span{Key: []byte(from), EndKey: []byte(to)}
}

// request parses the arguments that describe a request: read=, write=, or a lock strength, each with keys or spans.
func (s *script) request(d *datadriven.TestData) Request {
	r := Request{Timestamp: at(10)}
	for _, a := range d.CmdArgs {
		switch a.Key {
		case "txn":
			r.Txn = s.txns[a.Vals[0]]
			r.Timestamp = r.Txn.ReadTimestamp
		case "nowait":
			r.Wait = kvpb.WaitError
		case "skip":
			r.Wait = kvpb.WaitSkip
		case "timeout":
			timeout, err := time.ParseDuration(a.Vals[0])
			if err != nil {
				s.t.Fatal(err)
			}
			r.LockTimeout = timeout
		case "latches-only":
			r.NoLockTable = true
		}
	}
	for _, a := range d.CmdArgs {
		for _, v := range a.Vals {
			switch strength, locks := strengths[a.Key]; {
			case a.Key == "read":
				r.Latches = append(r.Latches, Latch{Span: span(v), Timestamp: r.Timestamp})
				r.Locks = append(r.Locks, LockAccess{Span: span(v), Resolves: d.HasArg("resolves")})
			case a.Key == "write":
				r.Latches = append(r.Latches, Latch{Span: span(v), Timestamp: r.Timestamp, Write: true})
				r.Locks = append(r.Locks, LockAccess{Span: span(v), Strength: kvpb.LockUpdate})
			case locks:
				r.Latches = append(r.Latches, Latch{Span: span(v), Write: true})
				r.Locks = append(r.Locks, LockAccess{Span: span(v), Strength: strength})
			}
		}
	}
	return r
}

// sequence starts or resumes a request and reports its result.
func (s *script) sequence(name string, g *Guard, r Request) {
	ctx, cancel := context.WithCancel(context.Background())
	s.mu.Lock()
	s.cancels[name] = cancel
	s.mu.Unlock()
	go func() {
		g, err := s.m.Sequence(ctx, g, r)
		if err != nil {
			s.report("%s: %s", name, describe(err))
			return
		}
		s.mu.Lock()
		s.guards[name] = g
		s.mu.Unlock()
		s.report("%s goes on", name)
	}()
}

func describe(err error) string {
	var aborted *kvpb.TransactionAbortedError
	switch {
	case errors.As(err, &aborted):
		text := fmt.Sprintf("aborted (reason %d)", aborted.Reason)
		for _, e := range aborted.Cycle {
			text += fmt.Sprintf(", %c waits for %c (%s)", e.Waiter.ID[0], e.Holder.ID[0], e.Wait.Key)
		}
		return text
	case errors.As(err, new(*kvpb.NotLeaseholderError)):
		return "not leaseholder"
	}
	return err.Error()
}

// take removes and returns the guard of a request that has been sequenced.
func (s *script) take(name string) *Guard {
	s.mu.Lock()
	defer s.mu.Unlock()
	g := s.guards[name]
	delete(s.guards, name)
	return g
}

func (s *script) run(d *datadriven.TestData) string {
	var name string
	var key string
	if d.HasArg("name") {
		d.ScanArgs(s.t, "name", &name)
	}
	if d.HasArg("key") {
		d.ScanArgs(s.t, "key", &key)
	}
	txnOf := func() *kvpb.Transaction {
		var n string
		d.ScanArgs(s.t, "txn", &n)
		return s.txns[n]
	}
	switch d.Cmd {
	case "txn":
		ts, priority := 10, 0
		d.MaybeScanArgs(s.t, "ts", &ts)
		d.MaybeScanArgs(s.t, "priority", &priority)
		t := &kvpb.Transaction{
			TxnMeta: kvpb.TxnMeta{
				Key: []byte(name), Priority: int32(priority), WriteTimestamp: at(ts), MinTimestamp: at(ts),
			},
			ReadTimestamp: at(ts),
		}
		if d.HasArg("unanchored") {
			t.Key = nil
		}
		copy(t.ID[:], name)
		s.txns[name] = t
	case "companions": // two transactions of one client
		var of string
		d.ScanArgs(s.t, "of", &of)
		s.txns[of].Companions, txnOf().Companions = []kvpb.TxnMeta{txnOf().TxnMeta}, []kvpb.TxnMeta{s.txns[of].TxnMeta}
	case "request":
		s.sequence(name, nil, s.request(d))
	case "finish":
		s.m.Finish(s.take(name))
	case "cancel":
		s.cancels[name]()
	case "acquire":
		var strength string
		d.ScanArgs(s.t, "strength", &strength)
		sequence := 0
		d.MaybeScanArgs(s.t, "sequence", &sequence)
		s.m.LockAcquired(&txnOf().TxnMeta, []byte(key), strengths[strength], int32(sequence), d.HasArg("durable"))
	case "conflict": // The evaluation of a request found an intent.
		g := s.take(name)
		r := g.request
		g, err := s.m.HandleConflict(context.Background(), g, &kvpb.LockConflictError{Locks: []kvpb.Lock{{
			Key: []byte(key), Txn: txnOf().TxnMeta, Strength: kvpb.LockUpdate}}})
		if err != nil {
			s.t.Fatal(err)
		}
		s.sequence(name, g, r)
	case "end", "pushed": // A transaction ends or its write timestamp moves.
		t := txnOf()
		if d.Cmd == "end" {
			t.Status = kvpb.Committed
			if d.HasArg("aborted") {
				t.Status, t.Deadlocked = kvpb.Aborted, d.HasArg("deadlocked")
			}
		} else {
			var ts int
			d.ScanArgs(s.t, "ts", &ts)
			t.WriteTimestamp = at(ts)
		}
		// Pushes must see both steps as one. TransactionUpdated can cancel a push that is about to get its result.
		s.mu.Lock()
		s.m.TransactionUpdated(t)
		if result := s.pushes[s.name(t.ID)]; result != nil {
			result.pushee = t
			close(result.done)
			delete(s.pushes, s.name(t.ID))
		}
		s.mu.Unlock()
	case "resolved":
		t := txnOf()
		s.m.LocksResolved(&kvpb.ResolveArgs{Txn: t.TxnMeta, Status: t.Status}, span(key))
	case "released": // Release the locks taken in a range of sequence numbers.
		var released kvpb.SequenceRange
		var from, to int
		d.ScanArgs(s.t, "from", &from)
		d.ScanArgs(s.t, "to", &to)
		released.Start, released.End = int32(from), int32(to)
		s.m.LocksResolved(&kvpb.ResolveArgs{Txn: txnOf().TxnMeta, Released: released}, span(key))
	case "advance":
		var by string
		d.ScanArgs(s.t, "by", &by)
		duration, err := time.ParseDuration(by)
		if err != nil {
			s.t.Fatal(err)
		}
		time.Sleep(duration)
	case "skips":
		return fmt.Sprintln(s.guards[name].SkipsLocked([]byte(key)))
	case "lease-lost":
		s.m.LeaseLost()
	case "lease-given-away": // The next leaseholder's manager replaces this one.
		held, _ := s.m.HandOver()
		s.m.LeaseLost()
		s.m = newManager(Config{Pusher: s})
		if held == nil {
			s.report("nothing is handed over")
		} else if err := s.m.TakeOver(held); err != nil {
			s.t.Fatal(err)
		}
	case "split":
		s.m.Split([]byte(key), newManager(Config{Pusher: s}))
	case "table":
		return s.table()
	case "waiting": // Declare waiters on other ranges.
		var by []string
		for _, a := range d.CmdArgs {
			if a.Key == "by" {
				by = a.Vals
			}
		}
		s.waiting[s.name(txnOf().ID)] = by
	case "wait-for-push":
		var pusher, pushee string
		d.ScanArgs(s.t, "pusher", &pusher)
		d.ScanArgs(s.t, "pushee", &pushee)
		s.waitForPush(s.txns[pusher], s.txns[pushee])
	default:
		s.t.Fatalf("unknown command %s", d.Cmd)
	}
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	slices.Sort(s.events)
	out := strings.Join(s.events, "\n")
	s.events = nil
	if out == "" {
		return "ok\n"
	}
	return out + "\n"
}

func (s *script) waitForPush(pusher, pushee *kvpb.Transaction) {
	query := func(_ context.Context, args *kvpb.PushArgs) (*kvpb.Transaction, []Waiter, error) {
		id := args.Pushee.ID
		if args.Force {
			s.m.LookForCycle(args.Pusher.ID, id)
		}
		waiters := s.m.WaitersOf(id)
		for _, name := range s.waiting[s.name(id)] {
			waiters = append(waiters, Waiter{
				Txn: s.txns[name].TxnMeta, Wait: kvpb.LockWait{Companions: s.txns[name].Companions},
			})
		}
		return s.txns[s.name(id)], waiters, nil
	}
	args := &kvpb.PushArgs{
		Pusher: pusher.TxnMeta, Pushee: pushee.TxnMeta, Type: kvpb.PushAbort,
		Wait: kvpb.LockWait{
			Key: []byte("key of " + s.name(pushee.ID)), Strength: kvpb.LockUpdate, Companions: pusher.Companions,
		},
	}
	go func() {
		t, err := s.m.WaitForPush(context.Background(), args, query)
		what := fmt.Sprintf("%s's push of %s", s.name(pusher.ID), s.name(pushee.ID))
		switch {
		case err != nil:
			s.report("%s: %s", what, describe(err))
		case t != nil:
			s.report("%s: status %d", what, t.Status)
		case args.Force:
			s.report("%s: again, with force", what)
		default:
			s.report("%s: again", what)
		}
	}()
}

func (s *script) table() string {
	names := []string{"read", "key-share", "share", "no-key-update", "update"}
	var b strings.Builder
	for _, l := range s.m.Waiting(1000) {
		fmt.Fprintf(&b, "%s:", l.Key)
		for _, h := range l.Holders {
			fmt.Fprintf(&b, " held by %s (%s", s.name(h.Txn.ID), names[h.Strength])
			if h.Durable {
				b.WriteString(", durable")
			}
			b.WriteString(")")
		}
		for _, w := range l.Waiters {
			fmt.Fprintf(&b, ", waits %s (%s)", s.name(w.Txn.ID), names[w.Strength])
		}
		b.WriteString("\n")
	}
	if b.Len() == 0 {
		return "empty\n"
	}
	return b.String()
}

func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		synctest.Test(t, func(t *testing.T) {
			s := &script{
				t: t, txns: map[string]*kvpb.Transaction{}, guards: map[string]*Guard{},
				cancels: map[string]context.CancelFunc{}, pushes: map[string]*pushResult{},
				waiting: map[string][]string{},
			}
			s.m = newManager(Config{Pusher: s})
			datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string { return s.run(d) })
			for _, cancel := range s.cancels {
				cancel()
			}
			s.m.LeaseLost()
			synctest.Wait()
		})
	})
}

func TestMalformedLocksAreNotTakenOver(t *testing.T) {
	m := newManager(Config{})
	for id := range byte(3) {
		m.LockAcquired(&kvpb.TxnMeta{ID: kvpb.TxnID{id + 1}, Key: []byte("anchor")}, []byte{'a', id}, kvpb.LockShare,
			1, false)
		m.LockAcquired(&kvpb.TxnMeta{ID: kvpb.TxnID{id + 1}, Key: []byte("anchor")}, []byte("shared"),
			kvpb.LockShare, 1, false)
	}
	held, _ := m.HandOver()
	if err := newManager(Config{}).TakeOver(held); err != nil {
		t.Fatal(err)
	}
	for cut := range held {
		// Cut between two locks it is well-formed; otherwise it must be refused. Never a panic.
		next := newManager(Config{})
		if err := next.TakeOver(held[:cut]); err == nil && len(next.Waiting(10)) >= 4 {
			t.Errorf("%d of %d bytes are all locks", cut, len(held))
		}
		for _, flipped := range []byte{0, 0xff, held[cut] ^ 0x80} {
			changed := bytes.Clone(held)
			changed[cut] = flipped
			_ = newManager(Config{}).TakeOver(changed)
		}
	}
}

func newManager(c Config) *Manager {
	m := new(Manager)
	c.Clock = hlc.NewClock(func() int64 { return 0 }, 0)
	m.Init(c)
	return m
}

// TestFirstConflictPassesEndedTransactions checks that a read need not be repeated for each lock of a dead transaction.
func TestFirstConflictPassesEndedTransactions(t *testing.T) {
	m := newManager(Config{})
	dead, alive := benchmarkRequest(1).Txn, benchmarkRequest(2).Txn
	m.LockAcquired(&dead.TxnMeta, []byte("a"), kvpb.LockUpdate, 0, false)
	m.LockAcquired(&dead.TxnMeta, []byte("b"), kvpb.LockUpdate, 0, true)
	m.LockAcquired(&alive.TxnMeta, []byte("c"), kvpb.LockUpdate, 0, false)
	dead.Status = kvpb.Aborted
	// A request may rely only on what was known before its evaluation began.
	for _, want := range []string{"a", "c"} {
		g, err := m.Sequence(t.Context(), nil, benchmarkRequest(3))
		if err != nil {
			t.Fatal(err)
		}
		m.TransactionUpdated(dead)
		all := LockAccess{Span: kvpb.Span{Key: []byte("a"), EndKey: []byte("z")}, Strength: kvpb.LockUpdate}
		if got := g.FirstConflict(all); string(got) != want {
			t.Errorf("the first conflict is at %q, want %q", got, want)
		}
		m.Finish(g)
	}
}

func TestOnlyBlockedWaitersArePassed(t *testing.T) {
	for held, want := range map[kvpb.LockStrength]bool{kvpb.LockShare: false, kvpb.LockKeyShare: true} {
		l := lock{key: append(keys.Index(100, 1), 'a')}
		l.holders = []holder{{txn: numberedGuard(1).txnMeta(), strength: held}}
		l.position(numberedGuard(2), kvpb.LockNoKeyUpdate)
		if _, queues := l.blocks(numberedGuard(3), kvpb.LockShare); queues != want {
			t.Errorf("with a holder of strength %v, FOR SHARE queues behind an update: %t", held, queues)
		}
	}
}

func TestAWaiterThatWillBePassedIsNoBlocker(t *testing.T) {
	l := lock{key: append(keys.Index(100, 1), 'a'), holders: []holder{
		{txn: numberedGuard(1).txnMeta(), strength: kvpb.LockKeyShare},
		{txn: numberedGuard(2).txnMeta(), strength: kvpb.LockNoKeyUpdate},
	}}
	l.position(numberedGuard(3), kvpb.LockUpdate) // It goes on waiting for 1 when 2 has ended.
	l.position(numberedGuard(4), kvpb.LockNoKeyUpdate)
	var got []byte
	for _, txn := range l.allBlocking(numberedGuard(5), kvpb.LockShare) {
		got = append(got, txn.ID[0])
	}
	if want := []byte{2, 4}; !slices.Equal(got, want) {
		t.Errorf("the blockers are %v instead of %v", got, want)
	}
}

// numberedGuard returns the request that has arrived as number n, which is also the ID of its transaction.
func numberedGuard(n byte) *Guard {
	txn := &kvpb.Transaction{TxnMeta: kvpb.TxnMeta{ID: kvpb.TxnID{n}}}
	return &Guard{arrival: uint64(n), request: Request{Txn: txn}}
}
