package raftstore

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"iter"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/raftstore/engine"
)

// The wire format of a snapshot is a sequence of length-prefixed byte strings:
//
//	applied state
//	key, value                                  a key-value pair        ┐ any number,
//	"", size (8 bytes), first key, last key     followed by an SSTable  ┘ in key order
//	"", checksum (4 bytes) of all preceding bytes

const (
	checksumBytes  = 4
	tableSizeBytes = 8
	// maxPieceBytes limits the size of a key or value.
	maxPieceBytes = 512 << 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// snapshotWriter writes a snapshot.
type snapshotWriter struct {
	out *bufio.Writer
	sum uint32 // the checksum of the bytes flushed from out
}

// writerFunc adapts a function to io.Writer.
type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

// writeSnapshot writes a range from a consistent view of the state engine. applied is its encoded appliedState.
func writeSnapshot(out io.Writer, from engine.Reader, h *SnapshotHeader, applied []byte) error {
	w := &snapshotWriter{}
	w.out = bufio.NewWriter(writerFunc(func(p []byte) (int, error) {
		w.sum = crc32.Update(w.sum, castagnoli, p)
		return out.Write(p)
	}))
	if err := w.write(applied); err != nil {
		return err
	}
	bounds := h.Descriptor.Bounds()
	for i, s := range engineSpans(bounds.Spans(h.Indexes)...) {
		hasLocks := bytes.HasPrefix(s.from, keys.AppendLock(nil, nil))
		var err error
		if checkpoint, ok := from.(*engine.Checkpoint); ok && i == dataSpanOf(bounds) {
			err = w.writeSSTables(checkpoint, s)
		} else if !hasLocks || !faultinject.Broken(faultinject.SnapshotCarriesLocks) {
			err = w.writePairs(from, s, nil)
		}
		if err != nil {
			return err
		}
	}
	if err := w.out.Flush(); err != nil {
		return err
	}
	return errors.Join(w.write(nil, binary.BigEndian.AppendUint32(nil, w.sum)), w.out.Flush())
}

func (w *snapshotWriter) write(pieces ...[]byte) (err error) {
	for _, piece := range pieces {
		// bufio.Writer repeats an error on the next write.
		_, _ = w.out.Write(binary.AppendUvarint(w.out.AvailableBuffer(), uint64(len(piece))))
		_, err = w.out.Write(piece)
	}
	return err
}

// writePairs writes the pairs of a span, except for the key written, which has already been sent.
func (w *snapshotWriter) writePairs(from engine.Reader, s span, written []byte) error {
	pairs, err := from.NewIter(&pebble.IterOptions{LowerBound: s.from, UpperBound: s.to})
	if err != nil {
		return err
	}
	for pairs.First(); pairs.Valid() && err == nil; pairs.Next() {
		if !bytes.Equal(pairs.Key(), written) {
			err = w.write(pairs.Key(), pairs.Value())
		}
	}
	return errors.Join(err, pairs.Error(), pairs.Close())
}

// writeSSTables writes a span as whole SSTables where possible, and as pairs in between.
func (w *snapshotWriter) writeSSTables(from *engine.Checkpoint, rest span) error {
	var written []byte
	err := from.EachWholeSSTable(rest.from, rest.to, func(t *engine.WholeSSTable) error {
		if err := w.writePairs(from, span{rest.from, t.First}, written); err != nil {
			return err
		}
		written = bytes.Clone(t.Last)
		rest.from = written
		if err := w.write(nil, binary.BigEndian.AppendUint64(nil, uint64(t.SizeBytes)), t.First, t.Last); err != nil {
			return err
		}
		return t.CopyTo(w.out)
	})
	if err != nil {
		return err
	}
	return w.writePairs(from, rest, written)
}

// pulled is an io.Reader over the output of a function. Unlike with io.Pipe, the reader and the function run as
// coroutines, so they cause no wakeups and never occupy two processors.
type pulled struct {
	next func() ([]byte, bool)
	stop func() // blocks until the function has returned
	rest []byte
	err  error // the function's result
}

func pull(write func(io.Writer) error) *pulled {
	p := &pulled{}
	p.next, p.stop = iter.Pull(func(yield func([]byte) bool) {
		p.err = write(writerFunc(func(b []byte) (int, error) {
			if !yield(b) {
				return 0, io.ErrClosedPipe
			}
			return len(b), nil
		}))
	})
	return p
}

func (p *pulled) Read(b []byte) (n int, err error) {
	for more := true; n < len(b); {
		if len(p.rest) == 0 {
			p.rest, more = p.next()
			if !more {
				return n, cmp.Or(p.err, io.EOF)
			}
		}
		copied := copy(b[n:], p.rest)
		n, p.rest = n+copied, p.rest[copied:]
	}
	return n, nil
}

// snapshotReader reads what snapshotWriter writes.
type snapshotReader struct {
	in     *bufio.Reader
	sum    uint32
	length [binary.MaxVarintLen64]byte
}

func (r *snapshotReader) Read(p []byte) (int, error) {
	n, err := r.in.Read(p)
	r.sum = crc32.Update(r.sum, castagnoli, p[:n])
	return n, err
}

// next reads byte strings into the given buffers, growing them as needed.
func (r *snapshotReader) next(pieces ...*[]byte) error {
	for _, piece := range pieces {
		n, err := binary.ReadUvarint(r.in)
		if err != nil {
			return unexpectedEnd(err)
		}
		if n > maxPieceBytes {
			return fmt.Errorf("a snapshot has an oversized key or value of %d bytes", n)
		}
		r.sum = crc32.Update(r.sum, castagnoli, binary.AppendUvarint(r.length[:0], n))
		*piece = slices.Grow((*piece)[:0], int(n))[:n]
		if _, err := io.ReadFull(r, *piece); err != nil {
			return unexpectedEnd(err)
		}
	}
	return nil
}

func unexpectedEnd(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// readSnapshot reads the stream into received.content and verifies its checksum.
func (s *Store) readSnapshot(ctx context.Context, received *receivedSnapshot, content io.Reader) error {
	in := &snapshotReader{in: bufio.NewReader(s.receivingPacer.reader(ctx, content))}
	var key, value []byte
	if err := in.next(&value); err != nil {
		return err
	}
	var applied appliedState
	if err := applied.decode(bytes.Clone(value)); err != nil {
		return err
	}
	header, into := &received.header, received.content
	for hasTurn := false; ; {
		sum := in.sum // The next pair may be the checksum, which does not cover itself.
		err := in.next(&key, &value)
		if err != nil {
			return err
		}
		isTable := len(key) == 0 && len(value) == tableSizeBytes
		if !hasTurn && (isTable || into.inFiles()) {
			if err := s.incomingLarge.acquire(ctx, snapshotQueueTimeout); err != nil {
				return fmt.Errorf("store %d cannot receive a large snapshot now: %w", s.Config.Store, err)
			}
			defer s.incomingLarge.release()
			hasTurn = true
		}
		switch {
		case len(key) > 0:
			err = into.add(key, value)
		case isTable:
			var first, last []byte
			if err = in.next(&first, &last); err == nil {
				// A truncated SSTable is detected because the stream then ends early too.
				err = into.addSSTable(first, last, io.LimitReader(in, int64(binary.BigEndian.Uint64(value))))
			}
		case len(value) == checksumBytes && binary.BigEndian.Uint32(value) == sum:
			return into.finish(header, &applied)
		default:
			err = fmt.Errorf("a snapshot of range %d was corrupted in transit", header.Descriptor.Range)
		}
		if err != nil {
			return err
		}
	}
}
