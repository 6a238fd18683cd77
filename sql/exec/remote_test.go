package exec

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/txn"
)

// counted counts the fragments that a Leaseholder receives and the results that it returns.
type counted struct {
	*Leaseholder
	asked, results *atomic.Int64
}

func (c counted) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	response, err := c.Leaseholder.Send(ctx, b)
	for i := range b.Requests {
		if len(b.Requests[i].Fragment) > 0 {
			c.asked.Add(1)
			if err == nil && response.Responses[i].FragmentResult != nil {
				c.results.Add(1)
			}
		}
	}
	return response, err
}

// mostlyRemote splits an index by its first column. Values from 2 up to 4 are local, and all others are remote.
func mostlyRemote(_ context.Context, span kvpb.Span) (parts []RangeSpan) {
	_, _, rest, _ := keys.DecodeIndex(span.Key)
	index := span.Key[:len(span.Key)-len(rest)]
	for _, bound := range []int64{2, 4} {
		at := keys.EncodeVarintAscending(slices.Clone(index), bound)
		if bytes.Compare(span.Key, at) < 0 && bytes.Compare(at, span.EndKey) < 0 {
			parts = append(parts, RangeSpan{Span: kvpb.Span{Key: span.Key, EndKey: at}, Local: bound == 4})
			span.Key = at
		}
	}
	return append(parts, RangeSpan{Span: span})
}

// remoteTxn is a transaction that runs fragments as a remote leaseholder would.
type remoteTxn struct{ *fakeTxn }

func (p remoteTxn) Send(ctx context.Context, b *txn.Batch) ([]kvpb.Response, error) {
	responses, err := p.fakeTxn.Send(ctx, b)
	for i := range responses {
		if encoded := b.Requests[i].Fragment; len(encoded) > 0 {
			replaceRows(ctx, encoded, &responses[i])
		}
	}
	return responses, err
}

// TestSpillWithPushdown checks that queries can spill while other nodes filter their rows.
func TestSpillWithPushdown(t *testing.T) {
	tier.Integration(t)
	s := newSpilling(t)
	enough := s.env.Memory
	for _, query := range spillingQueries {
		query = strings.TrimPrefix(query, "-")
		query, ordered := strings.CutPrefix(query, "*")
		s.env.Memory, s.env.Disk, s.env.Txn, s.env.RangeSpans = enough, nil, s.txn, nil
		want := s.run(t, query)
		s.env.Memory, s.env.Disk, s.env.Txn, s.env.RangeSpans = limit.NewMemory(384<<10,
			nil), memoryDisk(t), remoteTxn{s.txn}, mostlyRemote
		if got := s.run(t, query); !sameRows(want, got, ordered) {
			t.Errorf("%s\ngot  %s\nwant %s", query, beginning(got), beginning(want))
		}
		if used := s.env.Memory.Used(); used != 0 {
			t.Errorf("%s: %d bytes of memory were not released", query, used)
		}
	}
}

// TestScriptsWithPushdown runs the scripts as if another node served most rows.
func TestScriptsWithPushdown(t *testing.T) {
	var asked, blocks atomic.Int64
	runOnStore(t, func(s *session) *txn.DB {
		s.env.RangeSpans = mostlyRemote
		return startServed(t, func(ranges kv.Sender) kv.Sender {
			return counted{NewLeaseholder(ranges), &asked, &blocks}
		})
	})
	t.Logf("%d fragments, %d results", asked.Load(), blocks.Load())
	if blocks.Load() < 80 {
		t.Error("too few scans were pushed down")
	}
}

// explosive is a context that panics when it is consulted.
type explosive struct{ context.Context }

func (explosive) Err() error            { panic("injected") }
func (explosive) Done() <-chan struct{} { panic("injected") }

// explosiveTxn is a remoteTxn whose fragments panic.
type explosiveTxn struct {
	*fakeTxn
	fragments, results *atomic.Int64
}

func (p explosiveTxn) Send(ctx context.Context, b *txn.Batch) ([]kvpb.Response, error) {
	responses, err := p.fakeTxn.Send(ctx, b)
	for i := range responses {
		if encoded := b.Requests[i].Fragment; len(encoded) > 0 {
			p.fragments.Add(1)
			if replaceRows(explosive{ctx}, encoded, &responses[i]) {
				p.results.Add(1)
			}
		}
	}
	return responses, err
}

// TestPanicInFragment checks that the leaseholder survives a panic, and leaves the rows to the gateway.
func TestPanicInFragment(t *testing.T) {
	const query = "select count(*) from wide where k < 10"
	s := newSpilling(t)
	want := s.run(t, query)
	var fragments, results atomic.Int64
	s.env.Txn, s.env.RangeSpans = explosiveTxn{s.txn, &fragments, &results}, mostlyRemote
	if got := s.run(t, query); got != want || fragments.Load() == 0 || results.Load() > 0 {
		t.Errorf("got %s, want %s; %d of %d fragments had a result", got, want, results.Load(), fragments.Load())
	}
}
