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
	Visitor                         // is a node, but not known to be a member; see Greeter
	Node                            // may make every call
)

// Server serves other nodes and the cairn command. Handlers must be registered before Serve, except with HandleKV.
type Server struct {
	identify func(net.Conn) Identity
	greeter  Greeter                        // may be nil
	kv       atomic.Pointer[kvHandler]      // nil until the node serves ranges
	streams  atomic.Pointer[func(net.Conn)] // nil until the node serves SQL
	forward  DialFunc                       // see HandleTunnels; may be nil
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
	if conn, ok := transport.(*acceptedConn); !ok || conn.identity() < required {
		return fmt.Errorf("permission denied for %s", name)
	}
	switch r := s.kv.Load(); {
	case isJSON:
		return s.serveJSON(stream, handler.handle)
	case s.binary[name] != nil:
		return serveBinary(stream, s.binary[name])
	case name == methodPing:
		return serveBinary(stream, func(_ context.Context, echo []byte) ([]byte, error) { return echo, nil })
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

// The response to a batch begins with a tag that says whether a kvpb.BatchResponse, a kvpb.Error or the text of another
// error follows.
const (
	tagResponse = 0
	tagError    = 1
	tagFailure  = 2
)

// serveFrames serves a connection after its mark. It returns the reason for its end, which is never nil.
func (s *Server) serveFrames(ctx context.Context, conn *acceptedConn, mark byte) error {
	if conn.identity() < Node {
		_, _ = conn.Write([]byte{refusal}) // The connection ends in any case.
		return errRefused
	}
	c := newFrameConn(ctx, conn.Conn)
	defer c.close()
	_, err := conn.Write([]byte{mark})
	for err == nil {
		var content []byte
		if content, err = c.read(); err != nil {
			break
		}
		if !conn.isFromMember() {
			return errRefused
		}
		if mark == batchMark {
			c.leave() // The dialer cancels a batch by closing the connection.
			_, err = c.write(s.serveBatch(c.ctx, content, c.newFrame()))
		} else if r := s.kv.Load(); r != nil {
			err = r.serveRaftMessages(content)
		}
	}
	return err
}

// serveBatch appends the tagged response to an encoded batch to out.
func (s *Server) serveBatch(ctx context.Context, encoded, out []byte) []byte {
	r := s.kv.Load()
	if r == nil {
		starting := kvpb.Error{Detail: &kvpb.UnavailableError{Cause: "the node is starting"}, Index: -1}
		return starting.Append(append(out, tagError))
	}
	request := new(kvpb.BatchRequest)
	if err := request.Unmarshal(encoded); err != nil {
		return fmt.Appendf(append(out, tagFailure), "malformed batch: %v", err)
	}
	response, err := r.sender.Send(ctx, request)
	if err == nil {
		return response.Append(append(out, tagResponse))
	}
	if detail, ok := errors.AsType[*kvpb.Error](err); ok {
		return detail.Append(append(out, tagError))
	}
	return append(append(out, tagFailure), err.Error()...)
}
