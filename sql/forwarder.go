package sql

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/sql/gateway/audit"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/attempt"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/control"
	"github.com/cairndb/cairn/sql/session/forward"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/portal"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
)

const (
	// maxForwardedCost is the estimated cost of a first statement above which the gateway keeps it. Such a query gains
	// little from fewer round trips, and should use the processors of all nodes.
	maxForwardedCost = 100_000
	// maxWithdrawnTime limits the work that is discarded in order to forward a statement.
	maxWithdrawnTime = 250 * time.Millisecond
	// A node gets no transactions for refusalPause after it has refused one, and for overloadPause after it has
	// reported overload.
	refusalPause, overloadPause = time.Second, 20 * time.Millisecond
	// terminationWait is how long a terminated session waits for its delegate to end.
	terminationWait = time.Second
)

// Forwarder is the gateway's end of the protocol of package forward. It belongs to the goroutine of its session.
//
// Session.Query and Session.Execute return forward.ErrForward, without failing the transaction, if another node should
// run it. The connection then either calls Stay and repeats the call, or passes that message to Send. While IsActive
// holds, it passes all further messages to Send too, and calls Receive after each Send until the delegate waits.
type Forwarder struct {
	s    *Session
	pool *forward.Pool
	// links has one element for each node on which the session has a delegate. active is that of the transaction.
	links  map[kvpb.NodeID]*delegateLink
	active *delegateLink
	offer  offer
	turn   turn
	tally  tally
	// unplanned is the balance of the transactions whose node is chosen without a plan.
	unplanned planning.Balance
}

// tally measures what forwarding saves a transaction for which another node has the data, whether it is forwarded or
// not. balance is nil for any other transaction.
type tally struct {
	balance  *planning.Balance
	requests int64
}

// offer describes statements that may be forwarded, from the start of their first attempt until a delegate accepts.
type offer struct {
	isOpen bool
	mark   control.Mark
	output int64 // the client.Connection.Mark position
	portal *portal.Portal
	// target is set once a plan has chosen a node. isHarmless is set if the statement may run twice.
	target     kvpb.NodeID
	isHarmless bool
	// text is the query string of the simple protocol, and skip is as in forward.Begin.
	text string
	skip int
}

// turn is the state of the exchange with the active delegate.
type turn struct {
	sent int64 // the number of Input frames of the transaction
	// isAccepted or isRefused is set once the delegate has answered, and last is its latest state or nil.
	isAccepted, isRefused bool
	last                  *forward.State
	// isCommitAnnounced is set from the call AnnounceCommit until the request has been answered.
	isCommitAnnounced bool
	// ctx is nil unless the gateway waits for the delegate. A cancel request ends it.
	ctx context.Context
	// early is a frame that has arrived during AwaitDelegate. giveUp is set once the session has been terminated.
	early  *forward.Frame
	giveUp <-chan time.Time
}

type delegateLink struct {
	*forward.PooledLink
	shared sharedState
}

// Forwarder enables the forwarding of transactions. It returns nil if the session never forwards any.
func (s *Session) Forwarder() *Forwarder {
	if s.server.links != nil && !s.request.Replication && s.forwarder == nil {
		s.forwarder = &Forwarder{s: s, pool: s.server.links}
		s.kept.Portals.Route, s.tx.OnTie = s.forwarder.route, func() error { return s.forwarder.route(nil, nil) }
	}
	return s.forwarder
}

// runOrForward is Retrier.Run for statements of the client. p is their portal, or nil in the simple protocol. It
// returns forward.ErrForward after it has undone them.
func (s *Session) runOrForward(ctx context.Context, p *portal.Portal, fn func() error) error {
	f, isResumed := s.forwarder, s.resumption.isSet
	s.resumption = resumption{}
	if isResumed {
		return s.retrier.RunFromHere(ctx, attempt.FirstWork, fn)
	}
	if s.control.Announce != nil && !s.tx.HasBlock() { // Outside a block, a command may commit by itself.
		if err := s.control.Announce(ctx); err != nil {
			return err
		}
	}
	if f == nil || s.tx.Settled {
		return s.retrier.Run(ctx, fn)
	}
	s.tx.BeginImplicit()
	o := &f.offer
	hasStatements, hasKV := s.tx.Statements > 0, s.tx.KV != nil
	o.isOpen = !(hasStatements && s.tx.FixesSnapshot()) && !s.tx.HasSavepoints
	o.output, o.portal, o.target, o.skip = s.client.Mark(), p, 0, 0
	s.control.MarkForWithdrawal(&o.mark)
	err := s.retrier.Run(ctx, fn)
	o.isOpen = false
	switch {
	case err == nil || o.target == 0:
		return err
	case ctx.Err() != nil:
		return ctx.Err()
	case !f.canMove(): // A function has caught the error and gone on.
		return client.Error(err)
	}
	s.client.Rewind(o.output)
	s.control.Withdraw(&o.mark, hasKV && !faultinject.Broken(faultinject.TableLocksAreHandedOver))
	s.tx.KeepsTime = s.tx.KeepsTime || hasStatements
	return forward.ErrForward
}

// route implements portal.Set.Route, and transaction.Transaction.OnTie if c is nil.
func (f *Forwarder) route(c *planning.Cached, values []types.Datum) error {
	s, o := f.s, &f.offer
	if o.isOpen && !s.tx.Settled && o.target == 0 {
		if node := f.choose(c, values); node != 0 && f.canMove() {
			o.target = node
			o.isHarmless = c != nil && c.Plan.ReadOnly && !c.Plan.Volatile && !c.Plan.CallsRoutines && !s.tx.InRoutine()
		}
	}
	if o.isOpen && o.target != 0 && f.canMove() {
		return forward.ErrForward
	}
	s.tx.Settled = s.tx.Settled || c != nil
	return nil
}

// choose returns the node that should run a transaction whose first plan with tables is c, or 0 for this one. If c is
// nil, the choice cannot wait for a plan.
func (f *Forwarder) choose(c *planning.Cached, values []types.Datum) kvpb.NodeID {
	s := f.s
	if !s.kept.Settings.Current.Forwards || (c != nil && !f.mayGain(c)) {
		return 0
	}
	node, _ := locate(f.pool.Cluster, c, values)
	if node == 0 || node == s.server.config.Node || !f.pool.Accepts(node) {
		return 0
	}
	balance := &f.unplanned
	if c != nil {
		balance = &c.Balance
	}
	if f.tally.balance == nil {
		f.tally.balance = balance
		s.activity.CountSavings(s.server.config.Node, node)
	}
	if !balance.FavorsForwarding() {
		return 0
	}
	if s.activity.Now()-s.types.StatementTime > maxWithdrawnTime.Microseconds() {
		return 0
	}
	return node
}

// locate is forward.Locate for the arguments of route. Without a plan it chooses the node of the catalog, which in a
// small cluster has all leases.
func locate(cluster forward.Cluster, c *planning.Cached, values []types.Datum) (kvpb.NodeID, []byte) {
	if c == nil {
		return cluster.Leaseholder(keys.DescriptorPrefix), keys.DescriptorPrefix
	}
	return forward.Locate(cluster, c.Plan, c.Tables[0], values)
}

// mayGain reports whether a transaction that begins with c can be faster on the node of c's data.
func (f *Forwarder) mayGain(c *planning.Cached) bool {
	p := c.Plan
	needsOneRequest := p.ReadOnly && f.s.tx.AutoCommits() && (c.ReadsOnce || c.ScansOnce)
	return !needsOneRequest && !p.ReadsHistory && p.Root != nil && p.Root.Estimated().Cost <= maxForwardedCost
}

// NoteReady must be called for each ReadyForQuery. f may be nil.
func (f *Forwarder) NoteReady() {
	if f == nil || f.tally.balance == nil {
		return
	}
	f.tally.requests++
	if f.active == nil && f.s.tx.State == transaction.Idle {
		f.settleTally(f.s.activity.Savings())
	}
}

// settleTally ends the tally of a transaction. Each request and each call costs one round trip if it is forwarded.
func (f *Forwarder) settleTally(saved int64) {
	if t := f.tally; t.balance != nil {
		t.balance.Add(saved, t.requests)
	}
	f.tally = tally{}
}

// canMove reports whether the session has only state that travels, and has done nothing that cannot be withdrawn.
// TestRetainedStateIsClassified fails for a new kind of state.
func (f *Forwarder) canMove() bool {
	s, o, kept := f.s, &f.offer, &f.s.kept
	if !s.tx.CanMove() || s.isStranded() || s.gate.HasBudget() || s.audit.HasRecorded() {
		return false
	}
	if !kept.Notifications.CanLend() || !kept.Advisory.CanLend() {
		return false
	}
	if p := o.portal; p != nil && kept.Statements.Named(p.Prepared.Name) != p.Prepared {
		return false // The delegate could not bind it.
	}
	_, isBuffered := s.client.Output(o.output, o.output)
	return isBuffered && kept.Portals.HasOnly(o.portal)
}

// Stay makes the session run the message here that has returned forward.ErrForward, when it is repeated.
func (f *Forwarder) Stay() { f.s.resumption = resumption{isSet: true, skip: f.offer.skip} }

// TakeText returns, once, the query string for which Session.Query has returned forward.ErrForward. It must replace the
// client's, because its first statements may have changed the settings under which that is read.
func (f *Forwarder) TakeText() (text string) {
	text, f.offer.text = f.offer.text, ""
	return text
}

// IsActive reports whether the client's messages belong to a delegate. f may be nil.
func (f *Forwarder) IsActive() bool { return f != nil && f.active != nil }

// Effects returns the effects of the statements in a Query or a Parse message that is about to be sent.
func (f *Forwarder) Effects(text string) []forward.Effect {
	if f.active == nil {
		return f.s.kept.Statements.Effects(text, f.offer.skip)
	}
	return f.s.kept.Statements.Effects(text, 0)
}

// EffectOf returns the effect that a prepared statement had at the last ReadyForQuery, or later.
func (f *Forwarder) EffectOf(name []byte) forward.Effect {
	if len(name) == 0 && f.active != nil && f.turn.last != nil {
		return f.turn.last.UnnamedEffect
	}
	return f.s.kept.Statements.EffectOf(name)
}

// EffectOfPortals is EffectOf for any portal.
func (f *Forwarder) EffectOfPortals() forward.Effect {
	if f.active != nil && f.turn.last != nil && f.turn.last.HasControlPortal {
		return forward.Unknown
	}
	return forward.Plain
}

// Context returns a context that ends when Receive has a cancel request to pass on.
func (f *Forwarder) Context() context.Context { return f.turn.ctx }

// Outlook returns that of a delegate which has been sent nothing more.
func (f *Forwarder) Outlook() forward.Outlook { return forward.Outlook{InBlock: f.s.tx.HasBlock()} }

var errLinkBroken = errors.New("the link to the delegate is broken")

// Send passes whole messages to the delegate. bind is as in forward.Begin, and o as for Lose. After an error, nothing
// has been passed, and the caller must call Lose.
func (f *Forwarder) Send(messages, bind []byte, o forward.Outlook) error {
	s, frame := f.s, forward.Frame{Kind: forward.Input, Data: messages}
	if f.active == nil {
		f.turn = turn{ctx: s.activity.BeginStatement(s.kept.Statements.Query, s.types.StatementTime, 0)}
		if err := f.begin(&frame, bind); err != nil {
			return err
		}
	} else if f.turn.ctx == nil {
		f.turn.ctx = s.activity.BeginCommit(0)
	}
	f.turn.sent++
	frame.ExpectsCommit = o.MayCommit && !f.mayRunAgain(o)
	return f.active.Send(&frame)
}

// mayRunAgain reports whether the gateway would repeat a request if the link broke now.
func (f *Forwarder) mayRunAgain(o forward.Outlook) bool {
	return !f.turn.isAccepted && f.offer.isHarmless && o.IsSingle()
}

// begin makes the link to the target of the offer the active one, and completes the transaction's first frame.
func (f *Forwarder) begin(frame *forward.Frame, bind []byte) (err error) {
	s, node := f.s, f.offer.target
	l := f.links[node]
	if l == nil || !l.Claim() {
		delete(f.links, node)
		l = &delegateLink{shared: sharedState{settings: s.kept.Settings.ShareInitial()}}
		if frame.Open, err = f.describeSession(); err != nil {
			return err
		}
		if l.PooledLink, err = f.pool.Take(f.turn.ctx, node); err != nil {
			return err
		}
		frame.Open.Relay = l.Relay
		if f.links == nil {
			f.links = map[kvpb.NodeID]*delegateLink{}
		}
		f.links[node] = l
	}
	f.active = l
	l.OnTerminate(s.activity.Terminate)
	s.activity.TimeTransaction(false) // The delegate enforces transaction_timeout.
	s.delegateNode.Store(int32(node))
	frame.Changes = []forward.State{s.exportState(&l.shared, true)}
	frame.Begin = &forward.Begin{
		Isolation: s.tx.Isolation, NamedLevel: s.tx.NamedLevel, ReadOnly: s.tx.ReadOnly, Pipelined: s.tx.Pipelined,
		Bind: bind, Skip: int64(f.offer.skip), KeepsTime: s.tx.KeepsTime, TemporarySchema: s.kept.Scope.TemporarySchema,
	}
	s.kept.Notifications.Lend(frame.Begin)
	if s.tx.Catalog != nil {
		for u := range s.tx.Catalog.Locker().Uses() {
			held := forward.TableLock{ID: int64(u.ID), Mode: uint64(u.Mode)}
			frame.Begin.TableLocks = append(frame.Begin.TableLocks, held)
		}
	}
	return s.kept.Advisory.Lend(f.turn.ctx, frame.Begin)
}

func (f *Forwarder) describeSession() (*forward.Open, error) {
	s, c := f.s, &f.s.server.config
	request, err := json.Marshal(&s.request)
	return &forward.Open{
		Version: uint64(version.This.Own), Gateway: c.Node, Process: s.activity.PID, Request: request,
		Role: int64(s.kept.Scope.LoginRole()), Initial: scope.Difference(s.server.defaults, s.kept.Settings.Initial),
		Claimant: s.kept.Temporary.Holder.Claimant, AuditsAll: c.Audit.Wants(audit.Definition),
	}, err
}

// Receive returns the delegate's next frame of the kind Output, Waiting, Ready or Terminate, whose changes it has
// applied. isLast is set if no further one is due before the next Send. After an error the caller must call Lose.
func (f *Forwarder) Receive() (frame *forward.Frame, isLast bool, err error) {
	s, t := f.s, &f.turn
	frame = f.next()
	if frame == nil || frame.Kind == forward.Refused {
		t.isRefused = frame != nil
		return nil, false, errLinkBroken
	}
	for i := range frame.Changes {
		if err := s.importState(&f.active.shared, &frame.Changes[i]); err != nil {
			s.Terminate(client.Error(err))
		}
		t.last = &frame.Changes[i]
		s.activity.TimeTransaction(false)
	}
	isLast = frame.Kind != forward.Output && frame.Consumed == t.sent
	if isLast && frame.Kind == forward.Ready {
		t.isCommitAnnounced = false
	}
	switch {
	case frame.Kind == forward.Terminate:
		s.Terminate(frame.Failure.Err())
		f.discard()
		f.endTurn()
		return frame, true, nil
	case frame.End != nil:
		f.end(frame.End)
	}
	if isLast && !frame.Copying {
		f.endTurn()
	}
	return frame, isLast, nil
}

// next returns the next frame that is not Locked or a Request, or nil if the link is broken. Meanwhile it serves the
// delegate's calls, and passes on cancel requests and the session's termination.
func (f *Forwarder) next() *forward.Frame {
	s, t, l := f.s, &f.turn, f.active
	for {
		frame, canceled := t.early, t.ctx.Done()
		t.early = nil
		if t.giveUp != nil {
			canceled = nil
		}
		if frame == nil {
			select {
			case frame = <-l.Frames:
			case <-t.giveUp:
			case <-canceled:
				f.interrupt()
				continue
			}
		}
		if frame == nil || frame.Kind == forward.Refused {
			return frame
		}
		if !t.isAccepted {
			t.isAccepted = true
			if s.tx.KV != nil { // The delegate has its table locks now.
				s.tx.DiscardKV()
			}
			f.pool.Forwarded.Add(1)
			s.kept.Advisory.LeaveToDelegate()
			s.control.Follow(s.tx.State)
		}
		if frame.Kind == forward.Locked {
			continue
		}
		if frame.Kind != forward.Request {
			return frame
		}
		f.tally.requests++
		result := &forward.Result{}
		result.SetError(f.serve(frame.Call, result))
		_ = l.Send(&forward.Frame{Kind: forward.Response, Result: result}) // An error closes Frames.
	}
}

// interrupt tells the delegate why the context of the turn has ended. An error closes the link's Frames.
func (f *Forwarder) interrupt() {
	s, t := f.s, &f.turn
	if reason := s.Terminated(); reason != nil {
		_ = f.active.Send(&forward.Frame{Kind: forward.Terminate, Failure: forward.FailureOf(reason)})
		t.giveUp = time.After(terminationWait)
		return
	}
	_ = f.active.Send(&forward.Frame{Kind: forward.Cancel})
	s.activity.EndStatement(s.tx.IdleState(), s.types.StatementTime)
	t.ctx = s.activity.BeginCommit(0)
}

// serve makes a call of the delegate.
func (f *Forwarder) serve(c *forward.Call, r *forward.Result) error {
	ctx, cancel := context.WithCancelCause(f.turn.ctx)
	defer cancel(nil)
	defer context.AfterFunc(f.active.RequestContext(), func() { cancel(client.ErrUserRequest) })()
	var err error
	switch kept := &f.s.kept; c.Kind {
	case forward.Lock, forward.ConfirmLocks:
		err = kept.Advisory.Serve(ctx, c, r)
	case forward.Unlock:
		err = kept.Advisory.Serve(context.Background(), c, r)
	case forward.Listen, forward.Listened:
		err = kept.Notifications.Serve(ctx, c)
	case forward.BeginTemporary:
		kept.Temporary.Begin(c.Name, c.Number)
	case forward.EndTemporary:
		kept.Temporary.End()
	case forward.UnlockTables: // Any frame has that effect.
	case forward.AnnounceCommit:
		f.turn.isCommitAnnounced = true
	case forward.Audit:
		err = f.s.audit.Serve(c)
	default:
		err = pgerror.Newf(pgerror.Internal, "unknown call %d of a delegate", c.Kind)
	}
	if err != nil && ctx.Err() != nil {
		return client.Cause(ctx, err)
	}
	return err
}

// AwaitDelegate returns a context for reading the data of COPY from the client. It ends when Receive has work to do.
// The caller must call stop before any other method.
func (f *Forwarder) AwaitDelegate() (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancel(f.turn.ctx)
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		select {
		case f.turn.early = <-f.active.Frames:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, func() { cancel(); <-stopped }
}

func (f *Forwarder) endTurn() {
	s := f.s
	f.turn.ctx = nil
	if f.active == nil && s.tx.State != transaction.Idle {
		s.activity.TimeTransaction(true)
		s.activity.BackdateTransaction(s.types.TransactionTime)
	}
	s.types.Ctx = s.activity.EndStatement(s.tx.IdleState(), s.activity.Now())
}

// end is called when the delegate has returned the session.
func (f *Forwarder) end(e *forward.End) {
	s, node := f.s, f.active.Node
	f.active.Release()
	f.deactivate()
	if e.Query != "" {
		s.activity.ReplaceQuery(e.Query)
	}
	f.tally.requests++ // NoteReady follows.
	f.settleTally(e.Saved)
	switch {
	case e.Misplaced != nil:
		f.pool.Cluster.DoubtLeaseholder(e.Misplaced)
	case e.Overloaded && !s.server.config.Admission.IsOverloaded():
		f.pool.Pause(node, overloadPause)
	}
}

func (f *Forwarder) deactivate() {
	f.active = nil
	f.s.delegateNode.Store(0)
}

func (f *Forwarder) discard() {
	if l := f.active; l != nil {
		delete(f.links, l.Node)
		l.Discard()
		f.deactivate()
		f.tally = tally{}
	}
}

// Lose gives up a delegate that cannot be reached. o covers the statements since the last ReadyForQuery. isUnanswered
// is set if the client has seen no response to them, and they were all in the last Send, whose result was sendErr.
//
// If the result is nil, the caller must pass those messages to the session instead. Otherwise it is their error, which
// is 40001 or 40003, and the transaction has failed.
func (f *Forwarder) Lose(o forward.Outlook, isUnanswered bool, sendErr error) *pgerror.Error {
	s, t := f.s, &f.turn
	defer f.endTurn()
	f.discard()
	hasNotRun := isUnanswered && (sendErr != nil || t.isRefused)
	if f.mayRunAgain(o) || (!t.isAccepted && (hasNotRun || faultinject.Broken(faultinject.OnlyReadsRunAgain))) {
		f.pool.Pause(f.offer.target, refusalPause)
		f.Stay()
		return nil
	}
	f.pool.Lost.Add(1)
	if s.kept.Scope.TemporarySchema != "" { // The last forward.State may be missing.
		s.server.awaitSchema(context.Background())
		s.kept.Temporary.OnCommit = true
	}
	o.MayCommit = (o.MayCommit && !hasNotRun) || t.isCommitAnnounced
	s.audit.LoseDelegate(o.MayCommit)
	s.kept.Advisory.LoseDelegate(o.MayCommit)
	s.kept.Notifications.AfterCommit(false)
	s.kept.Sequences.DropReserved()
	s.kept.Statements.Remove("") // The delegate may have replaced it.
	if t.last != nil && t.last.Stranded {
		s.Terminate(pgerror.New(pgerror.AdminShutdown, "terminating connection because a part of its state was lost").
			WithDetail("The session changed its dialect or created a temporary slot in a transaction on another node."))
	}
	e, rollsBack := o.Error(), isUnanswered && o.OnlyRollsBack() && s.tx.HasBlock()
	if (o.InBlock || rollsBack) && !faultinject.Broken(faultinject.LostBlocksStayFailed) {
		s.control.FailWithoutSavepoints(e)
	} else {
		s.kept.Portals.CloseAll()
		s.control.Rollback()
	}
	if rollsBack {
		return nil
	}
	return e
}

// close ends the session's delegates. It waits briefly for one with a transaction, which may hold locks.
func (f *Forwarder) close() {
	if f.active != nil {
		f.s.Terminate(pgerror.New(pgerror.ConnectionFailure, "the client has disconnected"))
		isUnanswered := f.turn.ctx != nil
		f.turn.ctx = f.s.activity.BeginCommit(0)
		for f.active != nil {
			if _, _, err := f.Receive(); err != nil {
				f.s.audit.LoseDelegate(isUnanswered)
				f.discard()
			}
		}
	}
	for _, l := range f.links {
		if l.Claim() {
			f.pool.Put(l.PooledLink)
		}
	}
}
