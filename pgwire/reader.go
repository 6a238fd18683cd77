package pgwire

import (
	"encoding/binary"
	"errors"
	"io"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
)

const (
	// MaxBodyLen is the length in bytes of the largest message body that is accepted, unless the message has only
	// values. It is slightly more than the longest statement.
	MaxBodyLen = 65 << 20
	// maxDeclaredLen is PostgreSQL's PQ_LARGE_MESSAGE_LIMIT. A larger length means that the framing is broken.
	maxDeclaredLen   = 0x3fffffff - 1
	initialReadBytes = 8 << 10
	keptReadBytes    = 256 << 10
)

// reader splits the client's stream into messages. A message's body points into the reader's buffer, and is valid until
// the next call.
type reader struct {
	source     io.Reader
	buffer     []byte
	begin, end int // the part of buffer that has been received but not yet returned
	// skipped is a message that is too large, of which unread bytes remain to be discarded. A deadline may interrupt
	// the discarding, and the next call continues it.
	skipped *tooLarge
	unread  int
	// readsAhead enlarges the buffer, because a delegate gets only one buffer of messages in each round trip.
	readsAhead bool
	// memory is the session's account, or nil before there is a session. charged is the amount charged for a large
	// buffer.
	memory  *limit.Account
	charged int64
}

func newReader(source io.Reader) *reader {
	return &reader{source: source, buffer: make([]byte, initialReadBytes)}
}

// tooLarge is the error for a message that was skipped because of its size.
type tooLarge struct {
	kind   byte
	length int
	// noMemory is set if the message is within its limit, but the session has no memory for it.
	noMemory *pgerror.Error
}

func (e *tooLarge) Error() string { return e.response().Message }

func (e *tooLarge) response() *pgerror.Error {
	if e.noMemory != nil {
		return e.noMemory
	}
	return pgerror.Newf(pgerror.ProgramLimitExceeded, "message of %d bytes is too large; the limit is %d bytes",
		e.length, MaxBodyLen).
		WithHint("Send large values as parameters or with COPY.")
}

// protocolViolation returns the error for a stream that cannot be interpreted any further.
func protocolViolation(format string, args ...any) *pgerror.Error {
	return pgerror.Newf(pgerror.ProtocolViolation, format, args...)
}

// fill reads until at least n bytes are buffered. It returns io.EOF only if the stream ends with an empty buffer.
func (r *reader) fill(n int) error {
	if r.end-r.begin >= n {
		return nil
	}
	if r.begin > 0 {
		copy(r.buffer, r.buffer[r.begin:r.end])
		r.end -= r.begin
		r.begin = 0
	}
	if r.readsAhead && len(r.buffer) < keptReadBytes {
		r.buffer, r.readsAhead = append(r.buffer, make([]byte, min(len(r.buffer), keptReadBytes-len(r.buffer)))...), false
	}
	for r.end < n {
		if r.end == len(r.buffer) {
			// The buffer grows with the data that has arrived, not with the length that the client announced.
			grown := make([]byte, min(2*len(r.buffer), max(n, initialReadBytes)))
			copy(grown, r.buffer[:r.end])
			r.buffer = grown
		}
		got, err := r.source.Read(r.buffer[r.end:])
		r.end += got
		if r.end >= n {
			return nil
		}
		if err == io.EOF && r.end > 0 {
			return io.ErrUnexpectedEOF
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// reserve charges the session for a message with a body of the given length, before it is read.
func (r *reader) reserve(length int) *pgerror.Error {
	if 5+length <= keptReadBytes || r.memory == nil {
		return nil
	}
	e, _ := errors.AsType[*pgerror.Error](r.memory.Resize(&r.charged, int64(length)))
	return e
}

// release frees the buffer of a large message that has been processed. That buffer holds nothing else, because fill
// does not grow it beyond the message.
func (r *reader) release() {
	if r.charged > 0 && r.begin == r.end {
		r.buffer, r.begin, r.end = make([]byte, initialReadBytes), 0, 0
		r.memory.Release(&r.charged)
	}
}

// peek returns the type of the next message, or 0 if it has not arrived yet.
func (r *reader) peek() byte {
	if r.begin == r.end {
		return 0
	}
	return r.buffer[r.begin]
}

// buffered reports whether a complete message is in the buffer.
func (r *reader) buffered() bool {
	if r.end-r.begin < 5 {
		return false
	}
	return r.end-r.begin >= 1+int(binary.BigEndian.Uint32(r.buffer[r.begin+1:]))
}

// next returns the next message. After a *tooLarge error the message has been skipped and reading can continue. A
// *pgerror.Error means that the framing is broken.
func (r *reader) next() (kind byte, body []byte, err error) {
	if r.skipped != nil {
		return 0, nil, r.skip()
	}
	r.release()
	if err := r.fill(5); err != nil {
		return 0, nil, err
	}
	kind = r.buffer[r.begin]
	length := int(binary.BigEndian.Uint32(r.buffer[r.begin+1:])) - 4
	if !isFrontendMessage(kind) {
		return 0, nil, protocolViolation("invalid frontend message type %d", kind)
	}
	if length < 0 || length > maxDeclaredLen {
		return 0, nil, protocolViolation("invalid message length")
	}
	var noMemory *pgerror.Error
	carriesValues := kind == 'B' || kind == 'd' // Bind or CopyData
	allowed := length <= MaxBodyLen || (r.memory != nil && carriesValues)
	if allowed {
		noMemory = r.reserve(length)
	}
	if !allowed || noMemory != nil {
		r.begin += 5
		r.skipped, r.unread = &tooLarge{kind: kind, length: length, noMemory: noMemory}, length
		return 0, nil, r.skip()
	}
	if err := r.fill(5 + length); err != nil {
		return 0, nil, err
	}
	body = r.buffer[r.begin+5 : r.begin+5+length]
	r.begin += 5 + length
	return kind, body, nil
}

// skip discards the rest of r.skipped and returns it as an error.
func (r *reader) skip() error {
	for r.unread > 0 {
		if err := r.fill(1); err != nil {
			return err
		}
		got := min(r.unread, r.end-r.begin)
		r.begin += got
		r.unread -= got
	}
	skipped := r.skipped
	r.skipped = nil
	return skipped
}

// startup returns the body of a startup packet, which has no type byte. Its length is limited as in PostgreSQL.
func (r *reader) startup() ([]byte, error) {
	if err := r.fill(4); err != nil {
		return nil, err
	}
	length := int(int32(binary.BigEndian.Uint32(r.buffer[r.begin:]))) - 4
	if length < 4 || length > 10000 {
		// Like PostgreSQL, send no response, because the client does not speak the protocol or has given up.
		return nil, errors.New("invalid length of startup packet")
	}
	if err := r.fill(4 + length); err != nil {
		return nil, err
	}
	body := r.buffer[r.begin+4 : r.begin+4+length]
	r.begin += 4 + length
	return body, nil
}

// maxPasswordLen limits the body of a message in the password exchange, as PostgreSQL does.
const maxPasswordLen = 1024

// maxTokenLen replaces maxPasswordLen for a message that can hold a token.
const maxTokenLen = 48 << 10

// password returns the body of the next message, which must belong to the password exchange and have at most limit
// bytes.
func (r *reader) password(limit int) ([]byte, error) {
	if err := r.fill(5); err != nil {
		return nil, err
	}
	if kind := r.buffer[r.begin]; kind != 'p' {
		return nil, protocolViolation("expected SASL response, got message type %d", kind)
	}
	_, body, err := r.nextSmall(limit)
	return body, err
}

// nextSmall is like next for a message of at most limit bytes. It does not use the memory account.
func (r *reader) nextSmall(limit int) (kind byte, body []byte, err error) {
	if err := r.fill(5); err != nil {
		return 0, nil, err
	}
	length := int(binary.BigEndian.Uint32(r.buffer[r.begin+1:])) - 4
	if length < 0 || length > limit {
		return 0, nil, protocolViolation("invalid message length")
	}
	if err := r.fill(5 + length); err != nil {
		return 0, nil, err
	}
	r.begin += 5 + length
	return r.buffer[r.begin-length-5], r.buffer[r.begin-length : r.begin], nil
}

func isFrontendMessage(kind byte) bool {
	switch kind {
	case 'B', 'C', 'D', 'E', 'F', 'f', 'd', 'c', 'H', 'P', 'p', 'Q', 'S', 'X':
		return true
	}
	return false
}

// fields decodes the fields of a message body. Once a field is missing, broken is set and the results are zero values.
type fields struct {
	body   []byte
	broken bool
}

func (f *fields) bytes(n int) []byte {
	if f.broken || n < 0 || len(f.body) < n {
		f.broken = true
		return nil
	}
	b := f.body[:n:n]
	f.body = f.body[n:]
	return b
}

// text reads a null-terminated string.
func (f *fields) text() []byte {
	for i, c := range f.body {
		if c == 0 {
			b := f.body[:i:i]
			f.body = f.body[i+1:]
			return b
		}
	}
	f.broken = true
	return nil
}

func (f *fields) uint8() byte {
	if b := f.bytes(1); b != nil {
		return b[0]
	}
	return 0
}

func (f *fields) uint16() uint16 {
	if b := f.bytes(2); b != nil {
		return binary.BigEndian.Uint16(b)
	}
	return 0
}

func (f *fields) int32() int32 {
	if b := f.bytes(4); b != nil {
		return int32(binary.BigEndian.Uint32(b))
	}
	return 0
}

// whole reports whether all fields were present and no bytes are left over.
func (f *fields) whole() bool { return !f.broken && len(f.body) == 0 }

// maxNameBytes is the significant length of the name of a statement or a portal. In PostgreSQL it is 63.
const maxNameBytes = 1 << 10

// name reads the name of a statement or a portal, which errors may repeat.
func (f *fields) name() []byte {
	name := f.text()
	return name[:min(len(name), maxNameBytes)]
}
