package rpc

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"storj.io/drpc"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// RaftHandler receives the messages and snapshots that the Transports of other stores send.
type RaftHandler interface {
	HandleMessages([]raftstore.Message)
	HandleSnapshot(context.Context, raftstore.SnapshotHeader, io.Reader) error
}

const (
	// maxQueuedMessages limits the queue of one stream. Further messages are dropped, and Raft retransmits them.
	maxQueuedMessages = 8192
	// chunkBytes is the size of a snapshot chunk, and the size at which buffered Raft messages are sent.
	chunkBytes = 128 << 10
	// redialDelay is the least time between two attempts to connect to a peer.
	redialDelay = 200 * time.Millisecond
	// drainTimeout limits how long Close waits for queued messages to be sent.
	drainTimeout = 300 * time.Millisecond
)

// Transport sends Raft messages to other stores. Each peer has a stream and a goroutine, and the messages that queue up
// during one write are sent together in the next. Store liveness messages have a separate stream, so that they do not
// wait behind bulk data.
type Transport struct {
	dialer    *Dialer
	address   func(kvpb.StoreID) (string, bool)
	logger    *slog.Logger
	ctx       context.Context
	cancel    context.CancelFunc
	closing   chan struct{} // closed by Close
	closeOnce sync.Once
	done      sync.WaitGroup

	mu    sync.Mutex
	peers map[peerKey]*peer // guarded by mu
}

type peerKey struct {
	store    kvpb.StoreID
	liveness bool
}

var _ raftstore.Transport = (*Transport)(nil)

type peer struct {
	refused atomic.Bool   // nothing was listening at the last attempt to connect
	wake    chan struct{} // holds at most one token

	mu    sync.Mutex
	queue []raftstore.Message // guarded by mu; at most maxQueuedMessages
}

// NewTransport returns a transport that looks up stores with address.
func NewTransport(dialer *Dialer, address func(kvpb.StoreID) (string, bool), logger *slog.Logger) *Transport {
	ctx, cancel := context.WithCancel(context.Background())
	return &Transport{
		dialer: dialer, address: address, logger: logger, ctx: ctx, cancel: cancel,
		closing: make(chan struct{}), peers: map[peerKey]*peer{},
	}
}

// Close sends the queued messages for up to drainTimeout, closes all streams, and waits for their goroutines. Draining
// matters because the last messages of a stopping store let other stores take over without waiting for a timeout.
func (t *Transport) Close() {
	t.closeOnce.Do(func() {
		t.mu.Lock()
		close(t.closing)
		t.mu.Unlock()
	})
	late := time.AfterFunc(drainTimeout, t.cancel)
	defer late.Stop()
	t.done.Wait()
	t.cancel()
}

func (t *Transport) isClosing() bool {
	select {
	case <-t.closing:
		return true
	default:
		return false
	}
}

// Send implements raftstore.Transport.
func (t *Transport) Send(to kvpb.StoreID, messages []raftstore.Message) bool {
	if len(messages) == 0 {
		return true
	}
	key := peerKey{to, messages[0].Support != nil}
	t.mu.Lock()
	p := t.peers[key]
	if p == nil {
		if t.isClosing() {
			t.mu.Unlock()
			return false
		}
		p = &peer{wake: make(chan struct{}, 1)}
		t.peers[key] = p
		t.done.Add(1)
		go func() { defer t.done.Done(); t.run(to, p) }()
	}
	t.mu.Unlock()

	p.mu.Lock()
	room := len(p.queue)+len(messages) <= maxQueuedMessages
	if room {
		p.queue = append(p.queue, messages...)
	}
	p.mu.Unlock()
	select {
	case p.wake <- struct{}{}:
	default:
	}
	return room && !p.refused.Load()
}

// take returns the queued messages. The memory of spare is used for the next ones.
func (p *peer) take(spare []raftstore.Message) []raftstore.Message {
	p.mu.Lock()
	defer p.mu.Unlock()
	q := p.queue
	p.queue = spare[:0]
	return q
}

// run sends a peer's messages until the transport is closed.
func (t *Transport) run(to kvpb.StoreID, p *peer) {
	for !t.isClosing() {
		redial := time.After(redialDelay)
		if err := t.stream(to, p); err != nil && !t.isClosing() {
			t.logger.Debug("raft stream ended", "store", to, "error", err)
			p.take(nil) // Drop the unsent messages. Raft retransmits them.
		}
		select {
		case <-t.closing:
		case <-redial:
		}
	}
}

func (t *Transport) stream(to kvpb.StoreID, p *peer) error {
	address, ok := t.address(to)
	if !ok {
		return fmt.Errorf("the address of store %d is not known yet", to)
	}
	route := t.dialer.routeTo(address)
	conn, err := t.dialer.open(t.ctx, route, forMessages)
	p.refused.Store(errors.Is(err, syscall.ECONNREFUSED))
	if err != nil {
		return err
	}
	c := newFrameConn(t.ctx, conn)
	defer c.close()
	defer context.AfterFunc(t.ctx, func() { conn.Close() })()
	if err := handshake(t.ctx, conn, []byte{raftMark}); err != nil {
		return err
	}
	c.leave() // The receiver sends nothing.
	var messages []raftstore.Message
	for last := false; !last; {
		select {
		case <-c.ctx.Done():
			return c.ctx.Err()
		case <-p.wake:
			if current, _ := t.address(to); current != address {
				return nil // Another member may have taken the address, and would keep the stream open.
			}
			last = route.relay != "" && t.dialer.routeTo(address) != route
		case <-t.closing:
			last = true
		}
		messages = p.take(messages)
		frame := c.newFrame()
		for i := range messages {
			frame = messages[i].Encode(frame)
			if len(frame) >= chunkBytes || i == len(messages)-1 {
				if _, err := c.write(frame); err != nil {
					return err
				}
				frame = frame[:frameHeaderBytes]
			}
		}
		clear(messages)
	}
	return nil
}

// Snapshot implements raftstore.Transport. It sends the header and then the content in chunks, and waits for the
// receiver's acknowledgment.
func (t *Transport) Snapshot(ctx context.Context, header raftstore.SnapshotHeader, content io.Reader) error {
	address, ok := t.address(header.To.Store)
	if !ok {
		return fmt.Errorf("the address of store %d is not known yet", header.To.Store)
	}
	conn, err := t.dialer.connect(ctx, t.dialer.routeTo(address), forBulk)
	if err != nil {
		return err
	}
	defer conn.Close()
	stream, err := conn.NewStream(ctx, methodSnapshot, frameEncoding{})
	if err != nil {
		return err
	}
	defer stream.Close()
	if err := sendPart(stream, header.Append(nil)); err != nil {
		return err
	}
	chunk := make([]byte, chunkBytes)
	for {
		n, err := io.ReadFull(content, chunk)
		if n > 0 {
			if err := sendPart(stream, chunk[:n]); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			break
		}
		if err != nil {
			return err
		}
	}
	if err := stream.CloseSend(); err != nil {
		return err
	}
	return stream.MsgRecv(&frame{}, frameEncoding{})
}

// sendPart sends a part of a snapshot. If the receiver has ended the stream, it returns the receiver's error.
func sendPart(stream drpc.Stream, part []byte) error {
	err := stream.MsgSend(&frame{part}, frameEncoding{})
	if errors.Is(err, io.EOF) { // the receiver has ended the stream
		return stream.MsgRecv(&frame{}, frameEncoding{})
	}
	return err
}

// serveRaftMessages handles the messages of one frame.
func (r *kvHandler) serveRaftMessages(encoded []byte) error {
	var messages []raftstore.Message
	for len(encoded) > 0 {
		m, rest, err := raftstore.DecodeMessage(encoded)
		if err != nil {
			return err
		}
		messages, encoded = append(messages, m), rest
	}
	r.raft.HandleMessages(messages)
	return nil
}

func (r *kvHandler) serveSnapshot(stream drpc.Stream) error {
	var in frame
	if err := stream.MsgRecv(&in, frameEncoding{}); err != nil {
		return err
	}
	var header raftstore.SnapshotHeader
	if err := header.Unmarshal(in.bytes); err != nil {
		return err
	}
	content := newChunkReader(stream)
	if err := r.raft.HandleSnapshot(stream.Context(), header, content); err != nil {
		// Returning the error ends the stream. Sending it as a message would deadlock: the sender does not read until
		// it has sent everything, and it cannot finish sending once this side has stopped reading.
		return err
	}
	if _, err := io.Copy(io.Discard, content); err != nil { // Discard any content that the handler did not need.
		return err
	}
	return stream.MsgSend(&frame{}, frameEncoding{})
}

// chunkReader is an io.Reader of the chunks of a snapshot stream.
type chunkReader struct {
	stream drpc.Stream
	chunk  frame
	rest   []byte // the unread part of chunk
	// timeout closes the stream if no chunk arrives, because the sender has died or is paused.
	timeout *time.Timer
}

// chunkTimeout limits the wait for the next chunk of a snapshot.
const chunkTimeout = 30 * time.Second

func newChunkReader(stream drpc.Stream) *chunkReader {
	r := &chunkReader{stream: stream}
	r.timeout = time.AfterFunc(chunkTimeout, func() { r.Close() })
	r.timeout.Stop()
	return r
}

// Close unblocks a pending Read.
func (r *chunkReader) Close() error { return r.stream.Close() }

func (r *chunkReader) Read(p []byte) (int, error) {
	for len(r.rest) == 0 {
		r.timeout.Reset(chunkTimeout)
		err := r.stream.MsgRecv(&r.chunk, frameEncoding{})
		r.timeout.Stop()
		if err != nil {
			return 0, err // io.EOF if the sender closed the stream normally
		}
		r.rest = r.chunk.bytes
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}
