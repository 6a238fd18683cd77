package pgwire

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/forward"
)

const (
	// maxForwardedBind limits the Bind message with which a transaction may be forwarded, because it must be copied.
	maxForwardedBind = 64 << 10
	// copyLinger is how long the gateway collects the data of COPY for one round trip.
	copyLinger = time.Millisecond
	// maxControlNames limits the names in forwarded.effects. Beyond it, any statement may do anything.
	maxControlNames = 100
)

// forwarded is what a connection knows of the messages that it has passed to a delegate. The gateway sends at most one
// request at a time, which ends with a Query, a Sync or a FunctionCall, and the delegate answers each part of it.
type forwarded struct {
	// bind is the body of the Bind that the session here has just handled, or empty. The delegate repeats it, so
	// nothing but Describe may have followed it.
	bind, input []byte
	// outlook covers the current request, of which parts have been sent. last is the kind of the last message.
	outlook forward.Outlook
	parts   int
	last    byte
	// owed is the number of ReadyForQuery messages for which the client waits. It can be 2 after COPY.
	owed int
	// effects has those of the statements and portals that the request creates, unless the gateway would assume the
	// same anyway. Its keys begin with 'S' or 'P'. A message that fails ends the request, so they hold for all that
	// run.
	effects map[string]forward.Effect
}

// query handles a Query message. isForwarded is set if that includes the ReadyForQuery.
func (c *connection) query(text string) (isForwarded bool, _ error) {
	err := c.session.Query(text)
	if !errors.Is(err, forward.ErrForward) {
		return false, err
	}
	text = c.forwarder.TakeText()
	if c.beginForwarding('Q', append([]byte(text), 0), nil) {
		return true, nil
	}
	return c.query(text)
}

// execute handles an Execute message with the given body, which is nil for a FunctionCall.
func (c *connection) execute(portal []byte, limit int64, body []byte) error {
	err := c.session.Execute(portal, limit)
	if !errors.Is(err, forward.ErrForward) {
		return err
	}
	bind := fields{body: c.forwarded.bind}
	if bound := bind.name(); body == nil || bind.broken || !bytes.Equal(bound, portal) {
		c.forwarder.Stay()
	} else if c.beginForwarding('E', body, c.forwarded.bind) {
		return nil
	}
	return c.session.Execute(portal, limit)
}

// keepBind is called after each message that the session here has handled.
func (c *connection) keepBind(kind byte, body []byte) {
	if kind == 'D' || kind == 'H' {
		return
	}
	c.forwarded.bind = c.forwarded.bind[:0]
	if kind == 'B' && c.forwarder != nil && len(body) <= maxForwardedBind {
		c.forwarded.bind = append(c.forwarded.bind, body...)
	}
}

func (c *connection) beginForwarding(kind byte, body, bind []byte) bool {
	c.beginRequest()
	if bind != nil {
		c.note('B', bind)
	}
	return c.forward(kind, body, bind)
}

func (c *connection) beginRequest() {
	w := &c.forwarded
	w.outlook, w.parts, w.owed = c.forwarder.Outlook(), 0, 0
	clear(w.effects)
}

// forward passes a message to the delegate, with the rest of its request as far as that has arrived, and the responses
// to the client. It returns false if the session here must handle the message instead.
func (c *connection) forward(kind byte, body, bind []byte) bool {
	f, w := c.forwarder, &c.forwarded
	defer func() {
		w.input = w.input[:0]
		if cap(w.input) > keptReadBytes {
			w.input = nil
		}
	}()
	following := c.gather(kind, body)
	isUnanswered := w.parts == 1
	sendErr := f.Send(w.input, bind, w.outlook)
	wantsData := false // The delegate waits for the data of COPY, but may also send notices.
	for err := sendErr; err == nil && c.writer.err == nil; {
		frame, isLast, receiveErr := f.Receive()
		if err = receiveErr; err != nil {
			break
		}
		c.reader.begin, following, isUnanswered = c.reader.begin+following, 0, false
		c.deliver(frame)
		wantsData = (isLast && frame.Copying) || (wantsData && frame.Kind == forward.Output)
		switch {
		case c.writer.err != nil:
		case wantsData && c.gatherCopyData():
			wantsData, err = false, f.Send(w.input, nil, w.outlook)
		case wantsData:
		case isLast:
			return true
		}
	}
	e := f.Lose(w.outlook, isUnanswered, sendErr)
	if e == nil {
		return false
	}
	c.reader.begin += following
	if w.owed == 0 {
		c.failed(true, e)
	}
	for range w.owed {
		c.failed(false, e)
		c.ready()
	}
	return true
}

// deliver passes a frame of the delegate to the client.
func (c *connection) deliver(frame *forward.Frame) {
	w := &c.forwarded
	c.writer.out = append(c.writer.out, frame.Data...)
	switch frame.Kind {
	case forward.Output:
		_ = c.writer.flushDuring(c.forwarder.Context()) // Receive then passes the cancel request on.
	case forward.Terminate:
		c.aborted = true
	case forward.Ready:
		c.ready()
		w.owed--
		if w.owed == 0 && strings.IndexByte("PBEDCH", w.last) < 0 { // These may have followed the data of COPY.
			c.beginRequest()
		}
	case forward.Waiting:
		if frame.Copying && w.last == 'S' { // COPY ignores it.
			w.owed, w.last = w.owed-1, 0
		}
	}
}

// gatherCopyData puts the client's next messages during COPY FROM STDIN into the input. It returns false if Receive
// has work to do first.
func (c *connection) gatherCopyData() bool {
	ctx, stop := c.forwarder.AwaitDelegate()
	w := &c.forwarded
	w.input = w.input[:0]
	for reading := ctx; len(w.input) < keptReadBytes; {
		kind, body, err := c.readDuring(reading)
		if e, ok := errors.AsType[*pgerror.Error](err); ok && c.session.Terminated() == nil { // It is too large.
			kind, body = 'f', append([]byte(e.Message), 0)
		} else if err != nil {
			break
		}
		c.reader.begin += c.gather(kind, body)
		if w.last != 'd' {
			break
		}
		if reading == ctx {
			var cancel func()
			reading, cancel = context.WithTimeout(ctx, copyLinger)
			defer cancel()
		}
	}
	stop()
	return len(w.input) > 0
}

// gather adds a message and the buffered rest of its request to the input. It returns the length of that rest, which
// it leaves in the reader.
func (c *connection) gather(kind byte, body []byte) (following int) {
	w, r := &c.forwarded, c.reader
	w.input = append(binary.BigEndian.AppendUint32(append(w.input, kind), uint32(len(body)+4)), body...)
	w.parts++
	rest := r.buffer[r.begin:r.end]
	for !c.note(kind, body) && len(rest) >= 5 {
		length := 1 + int(binary.BigEndian.Uint32(rest[1:]))
		if length < 5 || length > len(rest) || !isFrontendMessage(rest[0]) || rest[0] == 'X' {
			break
		}
		kind, body, following, rest = rest[0], rest[5:length], following+length, rest[length:]
	}
	w.input = append(w.input, r.buffer[r.begin:r.begin+following]...)
	r.readsAhead = r.readsAhead || r.end == len(r.buffer)
	return following
}

// note adds a message to the outlook, and reports whether it ends a request.
func (c *connection) note(kind byte, body []byte) (isLast bool) {
	w, f := &c.forwarded, fields{body: body}
	switch kind {
	case 'Q':
		for _, effect := range c.forwarder.Effects(string(f.text())) {
			w.outlook.Add(effect)
		}
	case 'P':
		name, effect := f.name(), forward.Plain
		if effects := c.forwarder.Effects(string(f.text())); len(effects) > 0 {
			effect = effects[0]
		}
		w.setEffect('S', name, effect, c.forwarder.EffectOf(name))
	case 'B':
		portal, statement := f.name(), f.name()
		effect, isKnown := w.effects["S"+string(statement)]
		if !isKnown {
			effect = c.forwarder.EffectOf(statement)
		}
		if !isKnown && !w.outlook.IsEmpty() && effect != forward.Plain && effect != forward.Commits {
			effect = forward.Unknown // DEALLOCATE and PREPARE may have replaced the statement.
		}
		w.setEffect('P', portal, effect, c.forwarder.EffectOfPortals())
	case 'E':
		effect, isKnown := w.effects["P"+string(f.name())]
		if len(w.effects) == maxControlNames {
			effect = forward.Unknown
		} else if !isKnown {
			effect = c.forwarder.EffectOfPortals()
		}
		w.outlook.Add(effect)
	case 'F':
		w.outlook.Add(forward.Plain)
	}
	isLast = kind == 'Q' || kind == 'S' || kind == 'F'
	if isLast {
		w.owed++
	}
	w.last = kind
	return isLast
}

func (w *forwarded) setEffect(kind byte, name []byte, effect, assumed forward.Effect) {
	switch {
	case len(w.effects) == maxControlNames:
	case effect == forward.Plain && assumed == forward.Plain:
		delete(w.effects, string(kind)+string(name))
	case w.effects == nil:
		w.effects = map[string]forward.Effect{string(kind) + string(name): effect}
	default:
		w.effects[string(kind)+string(name)] = effect
	}
}
