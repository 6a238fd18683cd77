package rpc

import (
	"bufio"
	"bytes"
	"testing"
)

// FuzzFrames checks that a stream yields only frames that it contains, and that no reply causes a panic.
func FuzzFrames(f *testing.F) {
	f.Add([]byte("\x00\x00\x00\x0c{\"result\":1}\x00\x00\x00\x00"))
	f.Fuzz(func(t *testing.T, stream []byte) {
		c := &frameConn{in: bufio.NewReader(bytes.NewReader(stream))}
		for frame, err := c.read(); err == nil; frame, err = c.read() {
			if !bytes.Contains(stream, frame) {
				t.Errorf("the stream has no frame %x", frame)
			}
			_ = decodeReply(frame, new(any))
		}
	})
}
