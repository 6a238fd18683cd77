package eventlog

import (
	"context"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/cairndb/cairn/kv/kvpb"
)

// unreliableStore applies every batch, but reports a third of the writes as ambiguous.
type unreliableStore struct {
	random   *rand.Rand
	values   map[string][]byte
	counters map[string]int64
	batches  int
}

func (s *unreliableStore) Send(_ context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	s.batches++
	var r kvpb.Response
	for _, q := range b.Requests {
		switch q.Kind {
		case kvpb.Increment:
			s.counters[string(q.Key)] += q.Delta()
			r.Int = s.counters[string(q.Key)]
		case kvpb.Put:
			s.values[string(q.Key)] = q.Value
		default:
			for _, value := range s.values {
				r.Rows = append(r.Rows, kvpb.KeyValue{Value: value})
			}
		}
	}
	if b.Requests[0].Kind != kvpb.Scan && s.random.IntN(3) == 0 {
		return nil, &kvpb.AmbiguousResultError{}
	}
	return &kvpb.BatchResponse{Responses: []kvpb.Response{r}}, nil
}

func TestEventsAreStoredOnceAndFloodsStayInTheirCategory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &unreliableStore{rand.New(rand.NewPCG(1, 1)), map[string][]byte{}, map[string]int64{}, 0}
		l := New(s, 1, func() int64 { return 0 })
		go l.Run(t.Context())
		const rare = 50
		for i := range rare {
			l.Record(Event{Category: Node, Message: strconv.Itoa(i)})
			time.Sleep(writePause / 2)
		}
		for range 3 * capacity {
			l.Record(Event{Category: Schema, Message: strings.Repeat("€", maxMessageBytes)})
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		all, err := l.Read(t.Context())
		if err != nil || len(all) != rare+capacity {
			t.Fatalf("%d events, %v", len(all), err)
		}
		for i, e := range all {
			if (i < rare && e.Message != strconv.Itoa(i)) || len(e.Message) > maxMessageBytes+len("…") ||
				strings.ContainsRune(e.Message, utf8.RuneError) {
				t.Fatalf("event %d is %v", i, e)
			}
		}
		s.batches = 0
		time.Sleep(time.Hour)
		if s.batches > 0 {
			t.Errorf("an idle log has sent %d batches", s.batches)
		}
	})
}
