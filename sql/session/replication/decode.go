package replication

import (
	"cmp"
	"context"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/stream/rowfeed"
	"github.com/cairndb/cairn/sql/stream/timeline"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/boolean"
)

const (
	// resolvedLag is the age of a commit before it can be sent, because an older transaction could otherwise still
	// commit before it. Transactions that stay open for longer are pushed, and must refresh their reads.
	resolvedLag = 500 * time.Millisecond
	// pollInterval is how often the ranges are asked for their changes.
	pollInterval = 150 * time.Millisecond
)

// Message is the output of a plugin. Data is valid until the callback returns.
type Message struct {
	// LSN grows with each change of a transaction. A description of a table has the LSN of the change that follows it.
	LSN  LSN
	XID  uint32
	Data []byte
	// Commit is set for the last message of a transaction.
	Commit bool
}

// Decoder describes the work of a Stream.
type Decoder struct {
	Slot Slot
	// Start is the position of the first transaction to send. Until, unless it is empty, is the last timestamp.
	Start LSN
	Until hlc.Timestamp
	// Options are those of the slot's plugin. Types determines the text form of values.
	Options []Option
	Types   *types.Context
	// OnMessage receives the output. OnProgress is called between transactions, with a position before which everything
	// has been sent.
	OnMessage  func(Message) error
	OnProgress func(LSN) error
}

// Option is an option of a command or a plugin. Value is "" if there is none.
type Option struct{ Name, Value string }

// boolean returns the value of an option. The error is 22023.
func (o Option) boolean() (bool, error) {
	if value, ok := boolean.Parse(cmp.Or(o.Value, "on")); ok {
		return value, nil
	}
	return false,
		pgerror.Newf(pgerror.InvalidParameterValue, "could not parse value %q for parameter %q", o.Value, o.Name)
}

// plugin formats transactions.
type plugin interface {
	// selectTables is rowfeed.Scope.Select.
	selectTables(im catalog.Image, tables []*catalog.Table) ([]rowfeed.Selection, error)
	// The following methods append one message. describe calls send with any messages that must precede the first
	// change of a table, whose replica identity has a kind as in pg_class.relreplident.
	appendBegin(b []byte, t *transaction) []byte
	appendCommit(b []byte, t *transaction) []byte
	appendChange(b []byte, c *rowfeed.Change) ([]byte, error)
	appendTruncate(b []byte, tables []*rowfeed.Table) []byte
	describe(t *rowfeed.Table, identity byte, send func([]byte) error) error
}

// transaction is the transaction that is being sent.
type transaction struct {
	lsn LSN // of the commit
	at  time.Time
	// next is the position of the next message, which is at most lsn.
	next LSN
}

// Stream is a Decoder whose options have been checked.
type Stream struct {
	Decoder
	source *rowfeed.Source
	plugin plugin
	// Binary reports whether the plugin's output is not text. Publications are those that the options name.
	Binary       bool
	Publications []string
	// onlyLocal omits the changes that subscriptions have made.
	onlyLocal bool

	open *transaction // nil between transactions
	// expected is an upper bound for the number of row messages of the timestamp that is being sent.
	expected int
	// described has the kind of replica identity with which each table was last described.
	described map[catalog.ID]byte
	unique    uniqueKeys
	buffer    []byte
}

// NewStream checks the options of a decoder. The error is 22023, 42601 or 0A000.
func (s Slots) NewStream(d Decoder) (_ *Stream, err error) {
	stream := &Stream{Decoder: d, source: s.Source}
	if d.Slot.Plugin == pgoutputName {
		stream.plugin, err = newPgoutput(stream)
	} else {
		stream.plugin, err = newTestDecoding(stream)
	}
	return stream, err
}

// Run sends transactions in commit order. It returns nil once it has reached Until.
func (s *Stream) Run(ctx context.Context) error {
	scope := rowfeed.Scope{Database: s.Slot.Database, Select: s.plugin.selectTables, Render: types.AppendText}
	schema, err := s.source.Load(ctx, scope, s.Start.Timestamp())
	for err == nil {
		s.described, s.unique = map[catalog.ID]byte{}, newUniqueKeys(schema.Tables)
		var changed hlc.Timestamp
		changed, err = schema.Follow(ctx, rowfeed.Follower{
			Spans: schema.Spans(), Since: schema.At, Ordered: true, Lag: resolvedLag, Interval: pollInterval,
			Until: func() hlc.Timestamp { return s.Until }, OnResolved: s.resolve,
			OnChanges: func(ctx context.Context, at hlc.Timestamp, changes rowfeed.Changes) error {
				return s.send(ctx, at, nil, changes)
			},
		})
		if err != nil || changed.IsEmpty() {
			break
		}
		schema, err = s.changeSchema(ctx, schema, changed)
	}
	return err
}

func (s *Stream) changeSchema(ctx context.Context, schema *rowfeed.Schema, at hlc.Timestamp) (*rowfeed.Schema, error) {
	x, err := schema.Next(ctx, at)
	if err != nil {
		return nil, err
	}
	s.described, s.unique = map[catalog.ID]byte{}, newUniqueKeys(x.To.Tables)
	truncated := x.Truncated
	if s.onlyLocal && !x.Origin.IsEmpty() {
		truncated = nil
	}
	if err := s.send(ctx, at, truncated, x.Changes); err != nil {
		return nil, err
	}
	return x.To, s.resolve(ctx, at)
}

// send sends the truncations and then the changes of one timestamp. A subscriber checks its unique indexes after each
// row, so all rows that give up a key come first.
func (s *Stream) send(
	ctx context.Context, at hlc.Timestamp, truncated []*rowfeed.Table, changes rowfeed.Changes,
) error {
	each := func(visit func(*rowfeed.Change) error) error {
		return changes(ctx, func(c *rowfeed.Change) error {
			if s.onlyLocal && !c.Origin.IsEmpty() {
				return nil
			}
			return visit(c)
		})
	}
	s.unique.reset()
	s.expected = 0
	deletes := false
	if err := each(func(c *rowfeed.Change) error {
		deletes = deletes || c.Op == rowfeed.Delete || c.ReplacesExpired()
		s.unique.noteTaken(c)
		s.expected += 2 // An update may be sent as a deletion and an insertion.
		return nil
	}); err != nil {
		return err
	}
	if err := s.sendTruncation(at, truncated); err != nil {
		return err
	}
	if deletes || s.unique.anyTaken() {
		if err := each(func(c *rowfeed.Change) error {
			if c.Op != rowfeed.Delete && !s.splits(c) {
				return nil
			}
			return s.sendChange(at, &rowfeed.Change{Table: c.Table, Op: rowfeed.Delete, Before: c.Before})
		}); err != nil {
			return err
		}
	}
	return each(func(c *rowfeed.Change) error {
		switch {
		case c.Op == rowfeed.Delete:
			return nil
		case s.splits(c):
			c = &rowfeed.Change{Table: c.Table, Op: rowfeed.Insert, After: c.After}
		}
		return s.sendChange(at, c)
	})
}

// splits reports whether an update is sent as a deletion and an insertion. The subscriber may lack an expired row,
// because its initial copy has not seen it.
func (s *Stream) splits(c *rowfeed.Change) bool {
	return c.ReplacesExpired() || s.unique.blocksOthers(c)
}

func (s *Stream) sendTruncation(at hlc.Timestamp, tables []*rowfeed.Table) error {
	if len(tables) == 0 {
		return nil
	}
	for _, t := range tables {
		if err := s.prepare(at, t, false); err != nil {
			return err
		}
	}
	return s.emitAndAdvance(s.plugin.appendTruncate(s.buffer[:0], tables))
}

func (s *Stream) sendChange(at hlc.Timestamp, c *rowfeed.Change) error {
	if err := s.prepare(at, c.Table, c.Before != nil); err != nil {
		return err
	}
	b, err := s.plugin.appendChange(s.buffer[:0], c)
	if err != nil {
		return err
	}
	return s.emitAndAdvance(b)
}

// prepare sends everything that must precede a change of a table at a timestamp.
func (s *Stream) prepare(at hlc.Timestamp, t *rowfeed.Table, hasOldRow bool) error {
	if lsn := commitLSN(at); s.open == nil || s.open.lsn != lsn {
		if err := s.commit(); err != nil {
			return err
		}
		s.open = &transaction{lsn: lsn, at: s.source.DB.Clock().TimeOf(at), next: lsn.firstMessage(s.expected)}
		if s.onlyLocal { // The subscriber resolves conflicts by this time.
			s.open.at = timeline.OrderedTime(s.source.DB.Clock().Calendar(), at)
		}
		if err := s.emitAndAdvance(s.plugin.appendBegin(s.buffer[:0], s.open)); err != nil {
			return err
		}
	}
	described := s.described[t.As.ID]
	identity := cmp.Or(described, t.As.ReplicaIdentity, 'd')
	// Rows of a table without a replica identity can still expire, be rewritten, or be changed by a transaction that
	// has removed the identity afterwards. The subscriber must then search for the whole row.
	if hasOldRow && identity != catalog.IdentityFull && t.As.ReplicaIndex() == nil {
		identity = catalog.IdentityFull
	}
	if identity == described {
		return nil
	}
	s.described[t.As.ID] = identity
	return s.plugin.describe(t, identity, s.emit)
}

func (s *Stream) emit(data []byte) error {
	s.buffer = data
	return s.OnMessage(Message{LSN: s.open.next, XID: s.open.lsn.transactionID(), Data: data})
}

// emitAndAdvance sends a message and moves to the next position, but not beyond that of the commit.
func (s *Stream) emitAndAdvance(data []byte) error {
	err := s.emit(data)
	s.open.next = min(s.open.next+messageStep, s.open.lsn)
	return err
}

// commit ends the open transaction, if there is one.
func (s *Stream) commit() error {
	t := s.open
	if t == nil {
		return nil
	}
	s.open, s.buffer = nil, s.plugin.appendCommit(s.buffer[:0], t)
	return s.OnMessage(Message{LSN: t.lsn + 1, XID: t.lsn.transactionID(), Data: s.buffer, Commit: true})
}

func (s *Stream) resolve(_ context.Context, at hlc.Timestamp) error {
	position := After(at)
	if s.open != nil && position <= s.open.lsn {
		return nil // A later timestamp may still join the transaction.
	}
	if err := s.commit(); err != nil {
		return err
	}
	return s.OnProgress(position)
}
