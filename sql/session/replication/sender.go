package replication

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// Connection is a client connection in CopyBoth mode.
type Connection interface {
	// CopyOutData buffers a message, and Flush sends the buffered ones.
	CopyOutData([]byte) error
	Flush() error
	// CopyBothData returns the client's next message, which is valid until the next call, or io.EOF after CopyDone.
	// It may be called concurrently with the other methods.
	CopyBothData(context.Context) ([]byte, error)
}

// ErrTimeout ends Send if the client has been silent for too long.
var ErrTimeout = pgerror.New(pgerror.ConnectionFailure, "terminating walsender process due to replication timeout")

const (
	// chunkBytes is the amount of output that the decoder hands over at a time.
	chunkBytes = 64 << 10
	// keepaliveInterval is the longest time for which a stream keeps its progress from the client.
	keepaliveInterval = time.Second
)

// chunk is some output of the decoder, which has then reached a position.
type chunk struct {
	messages []byte // each preceded by its length in 4 bytes
	position LSN
	resolved bool // the position is between transactions
}

// sender is the state of Send.
type sender struct {
	client Connection
	claim  *Claim
	clock  func() time.Time
	status catalog.ReplicationSender
	// announced is the position of the last keepalive, which was sent at announcedAt.
	announced            LSN
	announcedAt, heardAt time.Time
}

// Send streams a slot to a client until the client ends the copy, in which case it returns nil. The stream's callbacks
// must not be set. If the client is silent for timeout, which may be 0 for none, Send calls terminate with ErrTimeout,
// which must interrupt any write.
func (s *Stream) Send(
	ctx context.Context, client Connection, claim *Claim, timeout time.Duration, terminate func(*pgerror.Error),
) error {
	clock := func() time.Time { return time.Unix(0, s.source.DB.Clock().PhysicalNow()) }
	w := &sender{client: client, claim: claim, clock: clock, heardAt: time.Now()}
	w.status.Sent, w.status.CatchingUp = uint64(s.Start), true
	defer claim.SetSender(nil)
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(claim.Lost, func() { cancel(context.Cause(claim.Lost)) })()
	// Decoding has its own goroutine, so that keepalives are answered while it scans the history.
	chunks, updates := make(chan chunk), make(chan []byte, 1)
	running.Go(func() { cancel(pgerror.Guard(func() error { return s.decodeInto(ctx, chunks) })) })
	running.Go(func() {
		err := receive(ctx, client, claim, clock, timeout, updates)
		if errors.Is(err, ErrTimeout) {
			terminate(ErrTimeout)
		}
		cancel(err)
	})
	ticker := time.NewTicker(keepaliveInterval)
	defer ticker.Stop()
	for err := w.keepalive(ctx, false); ; {
		claim.SetSender(new(w.status))
		if flushErr := client.Flush(); err == nil { // What precedes an error is sent too.
			err = flushErr
		}
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		select {
		case c := <-chunks:
			err = w.write(ctx, c)
		case update := <-updates:
			err = w.noteUpdate(ctx, update)
		case <-ticker.C:
			if asks := timeout > 0 && time.Since(w.heardAt) > timeout/2; asks || w.announced != LSN(w.status.Sent) {
				err = w.keepalive(ctx, asks)
			}
		case <-ctx.Done():
			if cause := context.Cause(ctx); !errors.Is(cause, io.EOF) {
				return cause
			}
			return nil
		}
	}
}

// decodeInto runs the stream and sends its XLogData messages to a channel.
func (s *Stream) decodeInto(ctx context.Context, chunks chan<- chunk) (err error) {
	var c chunk
	pass := func() error {
		select {
		case chunks <- c:
			c = chunk{}
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	s.OnProgress = func(position LSN) error {
		c.position, c.resolved = position, true
		return pass()
	}
	s.OnMessage = func(m Message) error {
		const header = 1 + 3*8
		b := append(bigEndian.AppendUint32(c.messages, uint32(header+len(m.Data))), 'w')
		b = bigEndian.AppendUint64(bigEndian.AppendUint64(b, uint64(m.LSN)), uint64(m.LSN))
		b = bigEndian.AppendUint64(b, uint64(datetime.TimestampOf(s.source.DB.Clock().TimeOfDay())))
		c.messages, c.position = append(b, m.Data...), m.LSN
		if len(c.messages) < chunkBytes {
			return nil
		}
		return pass()
	}
	return s.Run(ctx)
}

// statusUpdateBytes is the size of a standby status update.
const statusUpdateBytes = 1 + 4*8 + 1

// receive reads the client's messages. It confirms their positions itself, so that none is lost when the copy ends, and
// leaves the latest in updates.
func receive(
	ctx context.Context, client Connection, claim *Claim, clock func() time.Time, timeout time.Duration,
	updates chan []byte,
) error {
	for {
		wait, cancel := context.WithTimeoutCause(ctx, cmp.Or(timeout, math.MaxInt64), ErrTimeout)
		message, err := client.CopyBothData(wait)
		err = cmp.Or(context.Cause(wait), err)
		switch cancel(); {
		case err != nil:
			return err
		case len(message) > 0 && message[0] == 'h': // Hot standby feedback does not concern a logical slot.
			continue
		case len(message) != statusUpdateBytes || message[0] != 'r':
			return pgerror.New(pgerror.ProtocolViolation, "unexpected message in a replication stream")
		}
		// A position in the future cannot have been received. Confirming it would skip later transactions.
		if flushed := LSN(bigEndian.Uint64(message[9:])); flushed <= commitLSN(hlc.Timestamp{
			WallTime: clock().Add(futureSlack).UnixNano(),
		}) {
			claim.Confirm(flushed)
		}
		update := bytes.Clone(message)
		select {
		case older := <-updates:
			update[statusUpdateBytes-1] |= older[statusUpdateBytes-1] // Keep its request for a reply.
		default:
		}
		updates <- update
	}
}

// futureSlack allows for positions that come from the clocks of other nodes.
const futureSlack = 2 * time.Second

func (w *sender) write(ctx context.Context, c chunk) error {
	if len(c.messages) > 0 {
		if err := w.claim.reserve(ctx, c.position); err != nil {
			return err
		}
	}
	for b := c.messages; len(b) > 0; {
		end := 4 + bigEndian.Uint32(b)
		if err := w.client.CopyOutData(b[4:end]); err != nil {
			return err
		}
		b = b[end:]
	}
	w.status.Sent = max(w.status.Sent, uint64(c.position))
	w.status.CatchingUp = w.status.CatchingUp && w.clock().Sub(c.position.Timestamp().Time()) > 4*resolvedLag
	if c.resolved && (len(c.messages) > 0 || time.Since(w.announcedAt) >= keepaliveInterval/4) {
		return w.keepalive(ctx, false)
	}
	return nil
}

// keepalive tells the client that everything before the sent position has been sent.
func (w *sender) keepalive(ctx context.Context, asksForReply bool) error {
	if err := w.claim.reserve(ctx, LSN(w.status.Sent)); err != nil {
		return err
	}
	w.announced, w.announcedAt = LSN(w.status.Sent), time.Now()
	b := bigEndian.AppendUint64([]byte{'k'}, w.status.Sent)
	now := datetime.TimestampOf(w.claim.slots.Source.DB.Clock().TimeOfDay())
	b = append(bigEndian.AppendUint64(b, uint64(now)), 0)
	if asksForReply {
		b[len(b)-1] = 1
	}
	return w.client.CopyOutData(b)
}

func (w *sender) noteUpdate(ctx context.Context, update []byte) error {
	s := &w.status
	w.heardAt, s.ReplyTime = time.Now(), int64(bigEndian.Uint64(update[25:]))
	for i, position := range []*uint64{&s.Written, &s.Flushed, &s.Replayed} {
		*position, s.Lags[i] = bigEndian.Uint64(update[1+8*i:]), 0
		if *position != 0 {
			s.Lags[i] = w.clock().Sub(LSN(*position).Timestamp().Time()).Microseconds()
		}
	}
	if update[statusUpdateBytes-1] != 0 {
		return w.keepalive(ctx, false)
	}
	return nil
}
