package changefeed

import (
	"context"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/stream/rowfeed"
	"github.com/cairndb/cairn/sql/stream/timeline"
)

// sink delivers messages in order. Its methods wait for a destination that is slow or unreachable. After an error, any
// message since the last flush may be lost. It is not safe for concurrent use.
type sink interface {
	// emit queues a message. One that is not about a row goes to every consumer of its table or, if it has none, of
	// the given tables.
	emit(ctx context.Context, m *message, tables []*rowfeed.Table) error
	// send begins to deliver the queued messages, unless the sink collects them in files.
	send(context.Context) error
	// flush waits until the destination has acknowledged all messages. Later ones are about changes above a timestamp.
	flush(ctx context.Context, above hlc.Timestamp) error
	// writeMark tells the destination which history the messages are from. readMarks returns the newest marks that any
	// copy of the cluster has written, or none if the destination cannot be read.
	writeMark(context.Context, timeline.History) error
	readMarks(context.Context) ([]timeline.Mark, error)
	close()
	// String returns the destination without credentials.
	String() string
}

// batchBytes is the size of the messages that a sink of the network sends or holds at a time.
const batchBytes = 1 << 20

func writesFiles(location string) bool {
	scheme, _, _ := strings.Cut(location, "://")
	return scheme != "kafka" && scheme != "http" && scheme != "https"
}

// openSink returns the sink of a feed without accessing the destination. The sink calls report, possibly on another
// goroutine, with each error after which it tries again, and with nil once it has succeeded.
func (s *Service) openSink(r *Request, memory budget.Pool, report func(error)) (sink, error) {
	if writesFiles(r.Sink) {
		return newFileSink(r, memory)
	}
	u, err := url.Parse(r.Sink)
	switch {
	case err != nil || u.Host == "": // The error would show the password.
		return nil, pgerror.New(pgerror.InvalidParameterValue, "the sink is not a valid URL")
	case u.Scheme == "kafka":
		return newKafkaSink(u, r, s.node.Dial, report)
	}
	return newWebhookSink(u, s.node.Dial, report), nil
}

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// output encodes the events of a feed and passes them to a sink. It is not safe for concurrent use.
type output struct {
	sink
	service *Service
	encoder encoder
	key     []byte
	// onMessage, unless nil, is called with the size of each message.
	onMessage func(bytes int64)
	// mark is the last one that markSink has written. hasUnmarked is set if there have been messages since.
	mark        timeline.Mark
	hasUnmarked bool
}

func (s *Service) newOutput(r *Request, to sink) *output {
	o := &output{sink: to, service: s, encoder: encoder{request: r}}
	o.encoder.types.Clock = s.node.DB.Clock()
	return o
}

// use must be called with each schema before its events.
func (o *output) use(s *rowfeed.Schema) { o.encoder.database = s.Database.Name }

func (o *output) put(ctx context.Context, m *message, tables []*rowfeed.Table) error {
	if m == nil {
		return nil
	}
	if !o.hasUnmarked {
		if err := o.beginMessages(ctx); err != nil {
			return err
		}
	}
	return o.deliver(ctx, m, tables)
}

// deliver counts and emits a message.
func (o *output) deliver(ctx context.Context, m *message, tables []*rowfeed.Table) error {
	o.service.Messages.Add(1)
	o.service.Bytes.Add(int64(len(m.value)))
	if o.onMessage != nil {
		o.onMessage(int64(len(m.value)))
	}
	return o.emit(ctx, m, tables)
}

// beginMessages precedes the first message after a flush, which a sink of the network sends at once.
func (o *output) beginMessages(ctx context.Context) (err error) {
	if o.mark.IsZero() {
		err = o.markSink(ctx)
	} else {
		err = o.checkTimeline(ctx)
	}
	o.hasUnmarked = err == nil
	return err
}

// flush is sink.flush with a mark that follows the messages.
func (o *output) flush(ctx context.Context, above hlc.Timestamp) error {
	if o.hasUnmarked {
		if err := o.markSink(ctx); err != nil {
			return err
		}
	}
	return o.sink.flush(ctx, above)
}

// rows returns a function that emits the changes of rows.
func (o *output) rows(ctx context.Context) func(*rowfeed.Change) error {
	return func(c *rowfeed.Change) error {
		m := o.encoder.row(c, o.key)
		o.key = m.key
		return o.put(ctx, m, nil)
	}
}

// changes is a rowfeed.Follower.OnChanges.
func (o *output) changes(ctx context.Context, _ hlc.Timestamp, changes rowfeed.Changes) error {
	if err := changes(ctx, o.rows(ctx)); err != nil {
		return err
	}
	return o.send(ctx)
}

// describe emits the definitions of some tables.
func (o *output) describe(ctx context.Context, tables []*rowfeed.Table, at hlc.Timestamp) error {
	for _, t := range tables {
		m, err := o.encoder.schema(t, at)
		if err == nil {
			err = o.put(ctx, m, nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// transition emits the events of a schema change. All earlier changes must have been flushed.
func (o *output) transition(ctx context.Context, x *rowfeed.Transition) error {
	at := x.To.At
	err := o.flush(ctx, at.Prev())
	for _, t := range x.Removed {
		if err == nil {
			err = o.put(ctx, o.encoder.event("drop", t, at), nil)
		}
	}
	o.use(x.To)
	if err == nil {
		err = o.describe(ctx, x.Reshaped, at)
	}
	for _, t := range x.Truncated {
		if err == nil {
			err = o.put(ctx, o.encoder.event("truncate", t, at), nil)
		}
	}
	if err == nil {
		err = x.Changes(ctx, o.rows(ctx))
	}
	if err != nil {
		return err
	}
	return o.flush(ctx, at)
}

// resolved announces that all changes of a schema's tables up to a timestamp have been delivered.
func (o *output) resolved(ctx context.Context, s *rowfeed.Schema, at hlc.Timestamp) error {
	if !o.encoder.request.Resolved {
		return nil
	}
	if err := o.markSink(ctx); err != nil {
		return err
	}
	if err := o.flush(ctx, at); err != nil {
		return err
	}
	if err := o.deliver(ctx, o.encoder.resolved(at, o.mark), s.Tables); err != nil {
		return err
	}
	return o.flush(ctx, at)
}

// retry calls attempt with exponential backoff until it succeeds or ctx ends.
func retry(ctx context.Context, report func(error), attempt func() error) error {
	for pause := 50 * time.Millisecond; ; pause = min(2*pause, 5*time.Second) {
		err := attempt()
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if report(err); err == nil {
			return nil
		}
		if err := hlc.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}
