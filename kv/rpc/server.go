package rpc

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"sync/atomic"

	"storj.io/drpc"
	"storj.io/drpc/drpcctx"
	"storj.io/drpc/drpcserver"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/kvpb"
)

// kvHandler serves batches, Raft messages and snapshots.
type kvHandler struct {
	sender kv.Sender
	raft   RaftHandler
}

// Identity is the kind of party that makes a call. Each identity has all permissions of the lower ones.
type Identity int

// The identities.
const (
	Unauthenticated Identity = iota // may make no call
	Administrator                   // may manage the cluster, but cannot reach ranges or act as a member
	Node                            // may make every call
)

// Server serves other nodes and the cairn command. Handlers must be registered before Serve, except with HandleKV.
type Server struct {
	identify func(net.Conn) Identity
	kv       atomic.Pointer[kvHandler] // nil until the node serves ranges
	forward  DialFunc                  // see HandleTunnels; may be nil
	json     map[string]jsonHandler
	binary   map[string]func(context.Context, []byte) ([]byte, error)
}

type jsonHandler struct {
	required Identity
	handle   func(ctx context.Context, request []byte) (any, error)
}

// NewServer returns a server without handlers. For each call it passes the accepted connection to identify, which must
// be safe for concurrent use.
func NewServer(identify func(net.Conn) Identity) *Server {
	return &Server{
		identify: identify, json: map[string]jsonHandler{},
		binary: map[string]func(context.Context, []byte) ([]byte, error){},
	}
}

// Handle registers a JSON call, which only callers with at least the required identity may make.
func Handle[Request, Result any](
	s *Server, name string, required Identity, handler func(context.Context, *Request) (*Result, error),
) {
	s.json[jsonPrefix+name] = jsonHandler{required, func(ctx context.Context, body []byte) (any, error) {
		request := new(Request)
		if err := json.Unmarshal(body, request); err != nil {
			return nil, fmt.Errorf("malformed request %s: %w", name, err)
		}
		return handler(ctx, request)
	}}
}

// HandleBinary registers a call whose messages are too large for JSON. Only nodes may make it. The handler may keep the
// request.
func (s *Server) HandleBinary(name string, handler func(context.Context, []byte) ([]byte, error)) {
	s.binary[binaryPrefix+name] = handler
}

// HandleKV registers the handlers for batches and Raft traffic. It may be called while the server is running, because
// other nodes know its address from before a restart and may already be calling.
func (s *Server) HandleKV(sender kv.Sender, raft RaftHandler) {
	s.kv.Store(&kvHandler{sender, raft})
}

// Serve accepts connections until ctx is canceled, and returns when all calls have finished.
func (s *Server) Serve(ctx context.Context, listener net.Listener) error {
	server := drpcserver.NewWithOptions(s, drpcserver.Options{Manager: managerOptions(true)})
	err := server.Serve(ctx, tunnelListener{listener, s, ctx})
	if ctx.Err() != nil || errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// HandleRPC implements drpc.Handler.
func (s *Server) HandleRPC(stream drpc.Stream, name string) error {
	handler, isJSON := s.json[name]
	required := Node
	if isJSON {
		required = handler.required
	}
	transport, _ := drpcctx.Transport(stream.Context())
	if conn, ok := transport.(*acceptedConn); !ok || s.identify(conn.Conn) < required {
		return fmt.Errorf("permission denied for %s", name)
	}
	switch r := s.kv.Load(); {
	case isJSON:
		return s.serveJSON(stream, handler.handle)
	case s.binary[name] != nil:
		return serveBinary(stream, s.binary[name])
	case name == methodPing:
		return serveBinary(stream, func(_ context.Context, echo []byte) ([]byte, error) { return echo, nil })
	case name == methodBatch:
		return s.serveBatches(stream)
	case name == methodRaft && r != nil:
		return r.serveRaftMessages(stream)
	case name == methodSnapshot && r != nil:
		return r.serveSnapshot(stream)
	}
	return fmt.Errorf("this node does not answer %s (yet)", name)
}

func (s *Server) serveJSON(stream drpc.Stream, handler func(context.Context, []byte) (any, error)) error {
	var in frame
	if err := stream.MsgRecv(&in, frameEncoding{}); err != nil {
		return err
	}
	var r reply
	result, err := handler(stream.Context(), in.bytes)
	if err == nil {
		r.Result, err = json.Marshal(result)
	}
	if err != nil {
		r = reply{Error: err.Error()}
	}
	body, err := json.Marshal(&r)
	if err != nil {
		return err
	}
	return stream.MsgSend(&frame{body}, frameEncoding{})
}

// serveBinary answers with a tag, followed by the handler's response or by the text of its error.
func serveBinary(stream drpc.Stream, handler func(context.Context, []byte) ([]byte, error)) error {
	var in frame
	if err := stream.MsgRecv(&in, frameEncoding{}); err != nil {
		return err
	}
	response, err := handler(stream.Context(), in.bytes)
	if err != nil {
		return stream.MsgSend(&frame{append([]byte{tagError}, err.Error()...)}, frameEncoding{})
	}
	return stream.MsgSend(&frame{append([]byte{tagResponse}, response...)}, frameEncoding{})
}

// The response to a batch begins with a tag that says whether a kvpb.BatchResponse or a kvpb.Error follows.
const (
	tagResponse = 0
	tagError    = 1
)

// typicalBatchBytes is a buffer size that is enough for most batches and responses.
const typicalBatchBytes = 384

// serveBatches serves the batches of one stream.
func (s *Server) serveBatches(stream drpc.Stream) error {
	for {
		if err := s.serveBatch(stream); err != nil {
			return err
		}
	}
}

func (s *Server) serveBatch(stream drpc.Stream) error {
	var in frame
	if err := stream.MsgRecv(&in, frameEncoding{}); err != nil {
		return err
	}
	r := s.kv.Load()
	if r == nil { // Ending the stream instead would leave the sender in doubt whether the batch has taken effect.
		refusal := kvpb.Error{Detail: &kvpb.UnavailableError{Cause: "the node is starting"}, Index: -1}
		return stream.MsgSend(&frame{refusal.Append([]byte{tagError})}, frameEncoding{})
	}
	request := new(kvpb.BatchRequest)
	if err := request.Unmarshal(in.bytes); err != nil {
		return fmt.Errorf("malformed batch: %w", err)
	}
	response, err := r.sender.Send(stream.Context(), request)
	if err != nil {
		detail, ok := errors.AsType[*kvpb.Error](err)
		if !ok {
			return err
		}
		return stream.MsgSend(&frame{detail.Append([]byte{tagError})}, frameEncoding{})
	}
	return stream.MsgSend(&frame{response.Append(append(make([]byte, 0, typicalBatchBytes), tagResponse))},
		frameEncoding{})
}
