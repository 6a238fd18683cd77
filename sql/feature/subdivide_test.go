package feature

import (
	"bytes"
	"reflect"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/exec"
	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

func TestSubdivide(t *testing.T) {
	n := &Node{SplitKeys: func(_, _ []byte) [][]byte { return bytes.Split([]byte("bcdefghijklmnopqrstuvwxy"), nil) }}
	span := func(start, end string, node kvpb.NodeID) exec.RangeSpan {
		return exec.RangeSpan{Span: kvpb.Span{Key: []byte(start), EndKey: []byte(end)}, Node: node}
	}
	got := n.Subdivide([]exec.RangeSpan{span("a", "c", 1), span("d", "u", 2), span("u", "z", 3)})
	want := []exec.RangeSpan{
		span("a", "c", 1), span("d", "l", 2), span("l", "t", 2), span("t", "u", 2), span("u", "z", 3),
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
