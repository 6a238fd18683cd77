package pgwire

import (
	"cmp"
	"context"
	"io"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/forward"
)

// delegate serves the link from another node's gateway. It is the socket of a connection whose session runs that
// gateway's transactions. See package forward.
type delegate struct {
	// Conn is the connection below link. Only its addresses and its write deadline are used directly.
	net.Conn
	server *Server
	link   *forward.Link
	// c and session are nil between sessions. The link's goroutine may read session.
	c       *connection
	session atomic.Pointer[sql.Delegate]
	// stopWatching ends the watches over the other nodes of the link.
	stopWatching []func() bool
	// isBusy is set while the session has been taken over. isCanceled is set if the last input has been canceled.
	isBusy, isCanceled atomic.Bool

	// input is the rest of the last Input frame, and consumed counts those of the transaction.
	input    []byte
	consumed int64
	// asked says whether the gateway has been told that the delegate waits for the next frame. mayBeAnswered is set
	// if it has been told so during COPY, because it may then send a frame at any time.
	asked         asking
	mayBeAnswered bool
	// woken ends a Read.
	woken chan struct{}

	// calling has an element during a call.
	calling   chan struct{}
	responses chan *forward.Result
	// changes holds those for the next frame, unless a frame is being sent.
	changes chan []forward.State
	// owesLocked is set while the gateway holds table locks for this delegate, and lockedTimer then calls sendLocked.
	// The element of changes guards both.
	owesLocked  bool
	lockedTimer *time.Timer
}

// lockedDelay is how long a delegate waits for a response that saves it the frame Locked. It must send one of them,
// because it may come to wait for a schema change that waits for the gateway.
const lockedDelay = 10 * time.Millisecond

type asking uint8

const (
	notAsked asking = iota
	askedForMessages
	askedForData
)

// ServeLink serves a connection from the gateway of another node, until it is closed. Attach must have been called.
func (s *Server) ServeLink(conn net.Conn) {
	d := &delegate{
		Conn: conn, server: s, woken: make(chan struct{}, 1), calling: make(chan struct{}, 1),
		responses: make(chan *forward.Result, 1), changes: make(chan []forward.State, 1),
	}
	d.changes <- nil
	d.link = s.layer.NewLink(conn, d.intercept)
	defer d.link.Close()
	s.mu.Lock()
	if s.closed || len(s.delegates) >= s.config.MaxConnections {
		s.mu.Unlock()
		_ = d.link.Send(&forward.Frame{Kind: forward.Refused}) // The link ends in any case.
		return
	}
	s.delegates[d] = struct{}{}
	s.running.Add(1)
	s.mu.Unlock()
	defer func() {
		d.closeSession()
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.delegates, d)
		s.running.Done()
	}()
	defer context.AfterFunc(d.link.Context(), func() { d.terminate(errGatewayLost) })()
	for frame := range d.link.Frames {
		if frame.Begin == nil {
			d.closeSession()
		} else if !d.serve(frame) {
			return
		}
	}
}

var errGatewayLost = pgerror.New(pgerror.ConnectionFailure, "the connection to the session's gateway is broken")

func (d *delegate) terminate(reason *pgerror.Error) {
	if s := d.session.Load(); s != nil {
		s.Terminate(reason)
	}
}

// intercept handles the frames that must not wait for the session's goroutine.
func (d *delegate) intercept(f *forward.Frame) bool {
	if f.Kind == forward.Input || f.Kind == forward.Cancel {
		d.isCanceled.Store(f.Kind == forward.Cancel) // for a session that is being opened
	}
	switch s := d.session.Load(); f.Kind {
	case forward.Input:
		if s != nil {
			s.ForgetCancel()
		}
	case forward.Cancel:
		if s != nil {
			s.CancelInput()
		}
		return true
	case forward.Terminate:
		if s == nil {
			d.link.Break()
		}
		d.terminate(f.Failure.Err())
		return true
	case forward.Response:
		select {
		case d.responses <- f.Result:
		default:
			d.link.Break()
		}
		return true
	}
	return false
}

// serve runs the transaction that a frame begins, and reports whether the link can be used again.
func (d *delegate) serve(first *forward.Frame) bool {
	d.isBusy.Store(true)
	defer d.isBusy.Store(false)
	if err := d.begin(first); err != nil {
		d.server.config.Logger.Debug("refused to run a transaction of another node", "error", err)
		d.closeSession()
		return d.link.Send(&forward.Frame{Kind: forward.Refused}) == nil
	}
	c := d.c
	var reason *pgerror.Error
	if e := c.recovering(func() { reason = d.serveMessages(first.Begin.Bind) }); e != nil {
		reason = e
	}
	if reason == nil {
		return c.writer.err == nil
	}
	// As for a client, the session releases its locks first.
	d.closeSession()
	c.writer.dropUnfinished()
	if c.writer.flush() == nil {
		_ = d.link.Send(&forward.Frame{Kind: forward.Terminate, Failure: forward.FailureOf(reason)}) // This is the end.
	}
	return false
}

func (d *delegate) begin(f *forward.Frame) error {
	s := d.server
	if err := s.refusalOfDelegate(); err != nil {
		return err
	}
	if f.Open != nil {
		d.closeSession()
		if err := d.watch(f.Open.Gateway, f.Open.Relay); err != nil {
			return err
		}
		c := &connection{server: s, conn: d, reader: newReader(d), logger: s.config.Logger, delegate: d}
		session, err := s.layer.OpenDelegate(f.Open, c, d.call)
		if err != nil {
			return err
		}
		c.session, c.writer.sink, c.writer.encoding = session, d, session.Encoding
		c.writer.beforeWrite = func() { d.stage(false) } // Any output may reveal a change, even within a request.
		c.reader.memory, c.writer.memory = session.Memory(), session.Memory()
		d.c = c
		d.session.Store(session)
		if d.isCanceled.Load() {
			session.CancelInput()
		}
	}
	if d.c == nil || d.link.Context().Err() != nil {
		return errGatewayLost
	}
	d.consumed = 0
	d.take(f)
	if err := d.session.Load().Begin(f.Begin, f.Changes); err != nil || len(f.Begin.TableLocks) == 0 {
		return err
	}
	changes := <-d.changes
	d.owesLocked, d.lockedTimer = true, time.AfterFunc(lockedDelay, d.sendLocked)
	d.changes <- changes
	return nil
}

// watch breaks the link once one of its nodes is unresponsive, because the gateway's Close may not arrive then. It
// ignores node 0.
func (d *delegate) watch(nodes ...kvpb.NodeID) error {
	for _, node := range nodes {
		if node == 0 {
			continue
		}
		responsive := d.server.layer.WhileResponsive(node)
		if responsive.Err() != nil { // Unlike a broken link, a refusal lets the gateway run the statement itself.
			return errGatewayLost
		}
		d.stopWatching = append(d.stopWatching, context.AfterFunc(responsive, d.link.Break))
	}
	return nil
}

func (d *delegate) sendLocked() {
	changes := <-d.changes
	if d.owesLocked {
		d.owesLocked = false
		_ = d.link.Send(&forward.Frame{Kind: forward.Locked}) // An error ends the link's context.
	}
	d.changes <- changes
}

// serveMessages is connection.serve until the session returns to its gateway. It returns the reason why it has ended
// instead, if it has.
func (d *delegate) serveMessages(bind []byte) *pgerror.Error {
	c := d.c
	c.writer.bufferBytes = c.session.ResultsBuffer()
	if len(bind) > 0 {
		mark := c.writer.mark()
		err := c.bindPortal(&fields{body: bind})
		c.writer.rewind(mark) // The gateway has answered it.
		if err != nil {
			c.failed(true, err)
		}
	}
	for d.consumed > 0 && c.writer.err == nil {
		if e := c.session.Terminated(); e != nil && (c.aborted || !c.SyncFollows()) {
			return e
		}
		if len(d.input) == 0 && !c.reader.buffered() {
			if d.asked != askedForMessages {
				d.stage(false)
			}
			if d.await(askedForMessages) != nil {
				continue
			}
		}
		kind, body, err := c.reader.next()
		if err != nil {
			if ends, reason := c.readFailed(err); ends {
				return cmp.Or(reason, errGatewayLost)
			}
			continue
		}
		if !c.dispatch(kind, body) {
			return errGatewayLost
		}
		if len(c.writer.out) > maxPipelinedBytes {
			_ = c.writer.flush()
		}
	}
	return nil
}

// stage adds the changes of the session to the next frame, unless it has been closed.
func (d *delegate) stage(isLast bool) {
	if s := d.session.Load(); s != nil {
		changes := s.Changes(isLast)
		d.changes <- append(<-d.changes, changes)
	}
}

func (d *delegate) send(f *forward.Frame) error {
	f.Changes = <-d.changes
	if d.owesLocked {
		d.owesLocked = false
		d.lockedTimer.Stop()
	}
	err := d.link.Send(f)
	clear(f.Changes)
	d.changes <- f.Changes[:0]
	return err
}

// ready takes the place of connection.ready. The gateway adds the changed settings and the ReadyForQuery.
func (d *delegate) ready() {
	c, s := d.c, d.session.Load()
	f := &forward.Frame{Kind: forward.Ready, Consumed: d.consumed}
	isDone := len(d.input) == 0 && !c.reader.buffered()
	if !isDone { // COPY has ended, and the gateway has sent further messages with its data.
		f.Consumed--
	}
	isLast := isDone && !d.mayBeAnswered && s.CanEnd() && s.Terminated() == nil
	d.stage(isLast)
	if isLast {
		f.End, d.consumed = s.End(d.consumed > 1), 0
	}
	if isDone {
		d.asked = askedForMessages
	}
	_ = c.writer.flushTo(func(out []byte) (int, error) {
		f.Data = out
		return len(out), d.send(f)
	})
	c.writer.bufferBytes = s.ResultsBuffer()
}

// await waits for the next Input frame. It returns os.ErrDeadlineExceeded if it is woken first.
func (d *delegate) await(what asking) error {
	if d.asked != what {
		isCopying := what == askedForData
		d.asked, d.mayBeAnswered = what, d.mayBeAnswered || isCopying
		// An error closes Frames.
		_ = d.send(&forward.Frame{Kind: forward.Waiting, Consumed: d.consumed, Copying: isCopying})
	}
	select {
	case f := <-d.link.Frames:
		if f == nil || f.Kind != forward.Input || f.Begin != nil {
			d.terminate(errGatewayLost)
			return io.EOF
		}
		d.take(f)
		return nil
	case <-d.woken:
		return os.ErrDeadlineExceeded
	}
}

// take makes an Input frame the current one.
func (d *delegate) take(f *forward.Frame) {
	d.input, d.asked, d.mayBeAnswered = f.Data, notAsked, false
	d.consumed++
	d.session.Load().ExpectsCommit = f.ExpectsCommit
}

// Read implements net.Conn. The input consists of whole messages, so only COPY can find it empty.
func (d *delegate) Read(p []byte) (int, error) {
	if len(d.input) == 0 {
		if err := d.await(askedForData); err != nil {
			return 0, err
		}
	}
	n := copy(p, d.input)
	d.input = d.input[n:]
	return n, nil
}

// Write implements net.Conn.
func (d *delegate) Write(p []byte) (int, error) {
	return len(p), d.send(&forward.Frame{Kind: forward.Output, Data: p})
}

// SetReadDeadline implements net.Conn. The gateway enforces the idle timeouts, so any deadline is the present.
func (d *delegate) SetReadDeadline(t time.Time) error {
	if !t.IsZero() {
		select {
		case d.woken <- struct{}{}:
		default:
		}
	}
	return nil
}

// call implements forward.Gateway.
func (d *delegate) call(ctx context.Context, c *forward.Call) (*forward.Result, error) {
	d.calling <- struct{}{}
	defer func() { <-d.calling }()
	if d.session.Load() == nil || d.link.Send(&forward.Frame{Kind: forward.Request, Call: c}) != nil {
		return nil, errGatewayLost
	}
	for canceled := ctx.Done(); ; {
		select {
		case r := <-d.responses:
			return r, r.Err()
		case <-canceled:
			canceled = nil
			_ = d.link.Send(&forward.Frame{Kind: forward.Cancel}) // An error ends the link's context.
		case <-d.link.Context().Done():
			d.terminate(errGatewayLost)
			return nil, errGatewayLost
		}
	}
}

func (d *delegate) closeSession() {
	for _, stop := range d.stopWatching {
		stop()
	}
	d.stopWatching = nil
	if s := d.session.Swap(nil); s != nil {
		_ = d.c.recovering(s.Close)
		d.c = nil
	}
}

// refusalOfDelegate returns an error unless the server takes over another transaction.
func (s *Server) refusalOfDelegate() error {
	if s.draining.Load() {
		return errDraining
	}
	return s.config.Refusal()
}
