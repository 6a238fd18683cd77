// Package eventlog stores the cluster's recent events for operators. See docs/design/console.md.
//
// Each category is a ring of keys, which needs no cleanup, and in which a flood of one category cannot displace the
// events of another:
//
//	/system/event/count/<category>         the number of slots that have been handed out
//	/system/event/slot/<category>/<slot>   an Event as JSON
//
// A node queues its events and writes them in the background without a transaction, so that nothing waits for the log.
package eventlog

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Category groups events. The values are stored.
type Category string

// The categories.
const (
	Node    Category = "node"
	Cluster Category = "cluster"
	Job     Category = "job"
	Schema  Category = "schema"
)

var categories = [...]Category{Node, Cluster, Job, Schema}

const (
	// capacity is the number of events of each category that are kept.
	capacity        = 1000
	maxMessageBytes = 1000
	// writePause separates two writes, so that a burst of events is written together.
	writePause = time.Second
	// writeTimeout limits one attempt to write.
	writeTimeout = 5 * time.Second
)

// Event is a row of cairn.events. See docs/reference/system-views.md for the fields.
type Event struct {
	Time     time.Time   `json:"time"`
	Category Category    `json:"category"`
	Kind     string      `json:"kind"`
	Node     kvpb.NodeID `json:"node,omitempty"`
	Reporter kvpb.NodeID `json:"reporter"`
	User     string      `json:"user,omitempty"`
	Message  string      `json:"message"`
}

// Log is a node's access to the events. It is safe for concurrent use.
type Log struct {
	sender kv.Sender
	node   kvpb.NodeID
	now    func() int64
	wake   chan struct{}

	// flushing holds a value during Flush. It is acquired before mu, and guards the two fields below.
	flushing chan struct{}
	taken    []Event        // events of one category that have no slots yet
	puts     []kvpb.Request // Repeating these after an ambiguous result does not duplicate an event.

	mu     sync.Mutex
	queued map[Category][]Event // guarded by mu
	last   int64                // guarded by mu; the time of the newest event
}

// New returns the log of a node. now returns nanoseconds since the Unix epoch.
func New(sender kv.Sender, node kvpb.NodeID, now func() int64) *Log {
	return &Log{
		sender: sender, node: node, now: now, wake: make(chan struct{}, 1), flushing: make(chan struct{}, 1),
		queued: map[Category][]Event{},
	}
}

// Record sets an event's Time and Reporter, shortens a long Message, and queues it. It does not block. The queue drops
// only events that the ring would overwrite.
func (l *Log) Record(e Event) {
	if len(e.Message) > maxMessageBytes {
		e.Message = strings.ToValidUTF8(e.Message[:maxMessageBytes], "") + "…"
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.last = max(l.now(), l.last+int64(time.Microsecond)) // The order must show in a timestamptz.
	e.Time, e.Reporter = time.Unix(0, l.last).UTC(), l.node
	queue := append(l.queued[e.Category], e)
	l.queued[e.Category] = queue[max(0, len(queue)-capacity):]
	l.signal()
}

func (l *Log) signal() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// Run writes the queued events until ctx ends. It retries for as long as the cluster is unavailable.
func (l *Log) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-l.wake:
		}
		attempt, cancel := context.WithTimeout(ctx, writeTimeout)
		if l.Flush(attempt) != nil {
			l.signal()
		}
		cancel()
		if hlc.Sleep(ctx, writePause) != nil {
			return
		}
	}
}

// Flush returns when the events that this node has recorded so far are durable. They remain queued after an error.
func (l *Log) Flush(ctx context.Context) error {
	select {
	case l.flushing <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-l.flushing }()
	err := l.writeTaken(ctx)
	for i := 0; err == nil && i < len(categories); i++ {
		l.mu.Lock()
		l.taken = l.queued[categories[i]]
		delete(l.queued, categories[i])
		l.mu.Unlock()
		err = l.writeTaken(ctx)
	}
	return err
}

func key(format string, arguments ...any) []byte {
	return fmt.Appendf(slices.Clone(keys.EventPrefix), format, arguments...)
}

func (l *Log) send(ctx context.Context, requests ...kvpb.Request) (*kvpb.BatchResponse, error) {
	return l.sender.Send(ctx, &kvpb.BatchRequest{Requests: slices.Clone(requests)})
}

func (l *Log) writeTaken(ctx context.Context) error {
	if len(l.taken) > 0 {
		category, count := l.taken[0].Category, int64(len(l.taken))
		r, err := l.send(ctx, kvpb.IncrementRequest(key("count/%s", category), count))
		if err != nil {
			return err
		}
		for i, e := range l.taken {
			value, _ := json.Marshal(e) // Every time that Record sets can be encoded.
			slot := (r.Responses[0].Int - count + int64(i)) % capacity
			l.puts = append(l.puts, kvpb.Request{Kind: kvpb.Put, Key: key("slot/%s/%d", category, slot), Value: value})
		}
		l.taken = nil
	}
	if len(l.puts) == 0 {
		return nil
	}
	_, err := l.send(ctx, l.puts...)
	if err == nil {
		l.puts = nil
	}
	return err
}

// Read returns the stored events of all nodes, the oldest first. It fails if the scan does, or if an event is corrupt.
func (l *Log) Read(ctx context.Context) (all []Event, _ error) {
	prefix := key("slot/")
	r, err := l.send(ctx, kvpb.Request{Kind: kvpb.Scan, Key: prefix, EndKey: keys.PrefixEnd(prefix)})
	if err != nil {
		return nil, err
	}
	for _, row := range r.Responses[0].Rows {
		var e Event
		if err := json.Unmarshal(row.Value, &e); err != nil {
			return nil, fmt.Errorf("the event at %q is corrupt: %w", row.Key, err)
		}
		all = append(all, e)
	}
	slices.SortStableFunc(all, func(a, b Event) int { return a.Time.Compare(b.Time) })
	return all, nil
}
