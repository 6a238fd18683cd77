package rpc

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"time"

	"storj.io/drpc"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// RaftHandler takes in what other stores' Transports send.
type RaftHandler interface {
	HandleMessages([]raftstore.Message)
	HandleSnapshot(context.Context, raftstore.SnapshotHeader, io.Reader) error
}

// Bounds of a peer's queue of Raft messages. Beyond them messages are dropped,
// which Raft repairs.
const (
	maxQueuedMessages = 8192
	chunkBytes        = 128 << 10
	// redialDelay is how long a peer that could not be reached is left alone.
	redialDelay = 200 * time.Millisecond
	// drainTimeout is how long Close lets what is queued be sent.
	drainTimeout = 300 * time.Millisecond
)

// Transport sends Raft messages to other stores: one stream and one goroutine
// a peer; what gathers while a write runs goes out in the next one. What stores
// support each other with has a stream of its own: it must not wait behind bulk.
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
	wake chan struct{} // holds at most one token

	mu    sync.Mutex
	queue []raftstore.Message // guarded by mu; at most maxQueuedMessages
}

// NewTransport returns a transport that finds stores with address.
func NewTransport(dialer *Dialer, address func(kvpb.StoreID) (string, bool), logger *slog.Logger) *Transport {
	ctx, cancel := context.WithCancel(context.Background())
	return &Transport{
		dialer: dialer, address: address, logger: logger, ctx: ctx, cancel: cancel, closing: make(chan struct{}),
		peers: map[peerKey]*peer{},
	}
}

// Close sends what is queued, as far as peers take it at once, ends all streams and
// waits for their goroutines: a store's last word saves the others a wait.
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
	return room
}

func (p *peer) take() []raftstore.Message {
	p.mu.Lock()
	defer p.mu.Unlock()
	q := p.queue
	p.queue = nil
	return q
}

// run sends a peer's messages until the transport is closed.
func (t *Transport) run(to kvpb.StoreID, p *peer) {
	for !t.isClosing() {
		if err := t.stream(to, p); err != nil && !t.isClosing() {
			t.logger.Debug("raft stream ended", "store", to, "error", err)
		}
		p.take() // what could not be sent is dropped: Raft sends again
		select {
		case <-t.closing:
		case <-time.After(redialDelay):
		}
	}
}

func (t *Transport) stream(to kvpb.StoreID, p *peer) error {
	address, ok := t.address(to)
	if !ok {
		return fmt.Errorf("the address of store %d is not known yet", to)
	}
	conn, err := t.dialer.connect(t.ctx, address, false)
	if err != nil {
		return err
	}
	defer conn.Close()
	stream, err := conn.NewStream(t.ctx, methodRaft, frameEncoding{})
	if err != nil {
		return err
	}
	defer stream.Close()
	var buffer []byte
	for last := false; !last; {
		select {
		case <-stream.Context().Done():
			return stream.Context().Err()
		case <-p.wake:
		case <-t.closing:
			last = true
		}
		for _, m := range p.take() {
			if buffer, err = m.Append(buffer); err != nil {
				return err
			}
			if len(buffer) >= chunkBytes {
				if err := stream.MsgSend(&frame{buffer}, frameEncoding{}); err != nil {
					return err
				}
				buffer = buffer[:0]
			}
		}
		if len(buffer) > 0 {
			if err := stream.MsgSend(&frame{buffer}, frameEncoding{}); err != nil {
				return err
			}
			buffer = buffer[:0]
		}
	}
	return nil
}

// Snapshot implements raftstore.Transport: a header, then chunks, then the
// receiver's word.
func (t *Transport) Snapshot(ctx context.Context, header raftstore.SnapshotHeader, content io.Reader) error {
	address, ok := t.address(header.To.Store)
	if !ok {
		return fmt.Errorf("the address of store %d is not known yet", header.To.Store)
	}
	conn, err := t.dialer.connect(ctx, address, false)
	if err != nil {
		return err
	}
	defer conn.Close()
	stream, err := conn.NewStream(ctx, methodSnapshot, frameEncoding{})
	if err != nil {
		return err
	}
	defer stream.Close()
	head, err := header.Append(nil)
	if err != nil {
		return err
	}
	if err := sendPart(stream, head); err != nil {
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
	var out frame
	if err := stream.MsgRecv(&out, frameEncoding{}); err != nil {
		return err
	}
	if len(out.bytes) > 0 { // of a node that does not end the stream then
		return &RemoteError{Message: string(out.bytes)}
	}
	return nil
}

// sendPart sends a part of a snapshot, or returns why the receiver wants no more.
func sendPart(stream drpc.Stream, part []byte) error {
	err := stream.MsgSend(&frame{part}, frameEncoding{})
	if errors.Is(err, io.EOF) { // the receiver has ended the stream
		return stream.MsgRecv(&frame{}, frameEncoding{})
	}
	return err
}

func (r *kvHandler) serveRaftMessages(stream drpc.Stream) error {
	for {
		var in frame
		if err := stream.MsgRecv(&in, frameEncoding{}); err != nil {
			if errors.Is(err, io.EOF) {
				return nil
			}
			return err
		}
		var messages []raftstore.Message
		for rest := in.bytes; len(rest) > 0; {
			var m raftstore.Message
			var err error
			if m, rest, err = raftstore.DecodeMessage(rest); err != nil {
				return err
			}
			messages = append(messages, m)
		}
		r.raft.HandleMessages(messages)
	}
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
		// It ends the stream. An answer would not be read by who still sends, and he could
		// not go on once nobody reads here.
		return err
	}
	if _, err := io.Copy(io.Discard, content); err != nil { // what was not needed
		return err
	}
	return stream.MsgSend(&frame{}, frameEncoding{})
}

// chunkReader reads the chunks of a stream up to its end.
type chunkReader struct {
	stream drpc.Stream
	chunk  frame
	rest   []byte // of chunk
	// timeout ends the stream where nothing comes: the sender is gone, or stopped.
	timeout *time.Timer
}

// chunkTimeout is how long the next chunk of a snapshot may take.
const chunkTimeout = 30 * time.Second

func newChunkReader(stream drpc.Stream) *chunkReader {
	r := &chunkReader{stream: stream}
	r.timeout = time.AfterFunc(chunkTimeout, func() { r.Close() })
	r.timeout.Stop()
	return r
}

// Close makes a Read that waits return.
func (r *chunkReader) Close() error { return r.stream.Close() }

func (r *chunkReader) Read(p []byte) (int, error) {
	for len(r.rest) == 0 {
		r.timeout.Reset(chunkTimeout)
		err := r.stream.MsgRecv(&r.chunk, frameEncoding{})
		r.timeout.Stop()
		if err != nil {
			return 0, err // io.EOF where the sender closed in order
		}
		r.rest = r.chunk.bytes
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}
