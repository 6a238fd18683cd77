package changefeed

import (
	"bytes"
	"fmt"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/stream/rowfeed"
	"github.com/cairndb/cairn/sql/stream/timeline"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/sql/types/functions"
	"github.com/cairndb/cairn/sql/types/json"
)

// message is one JSON object for a sink. It is valid until the next one is encoded.
type message struct {
	// table is nil for a resolved timestamp.
	table *rowfeed.Table
	// change and key are nil unless the message is about one row.
	change     *rowfeed.Change
	key, value []byte
}

// encoder produces the messages of a feed. docs/reference/changefeeds.md describes them.
type encoder struct {
	request *Request
	types   types.Context
	// names caches the quoted names of the columns of table, and name its own.
	table *rowfeed.Table
	names [][]byte
	name  []byte
	// database is the name of the feed's database.
	database string
	message  message
}

func (e *encoder) begin(t *rowfeed.Table) {
	e.message = message{table: t, value: e.message.value[:0]}
	if t == e.table || t == nil {
		return
	}
	e.table, e.names, e.name = t, e.names[:0], json.AppendString(e.name[:0], qualifiedName(t))
	for _, c := range t.Columns {
		e.names = append(e.names, append(json.AppendString(nil, c.Name), ':'))
	}
}

func qualifiedName(t *rowfeed.Table) string {
	return types.QuoteIdentifier(t.Schema) + "." + types.QuoteIdentifier(t.As.Name)
}

// appendRow appends the columns at some positions of a row, which may be nil.
func (e *encoder) appendRow(b []byte, row []types.Datum, positions []int) []byte {
	if row == nil {
		return append(b, "null"...)
	}
	b = append(b, '{')
	for n, i := range positions {
		if n > 0 {
			b = append(b, ',')
		}
		b = append(b, e.names[i]...)
		begin := len(b)
		b = functions.AppendJSON(b, &e.types, e.table.Columns[i].Type, row[i])
		// A value of type json keeps its white space, but a message must be one line.
		for j := begin; j < len(b); j++ {
			if b[j] == '\n' || b[j] == '\r' {
				b[j] = ' '
			}
		}
	}
	return append(b, '}')
}

// appendTimestamp appends a timestamp in the form that AS OF SYSTEM TIME accepts. Such texts sort like the timestamps.
func appendTimestamp(b []byte, at hlc.Timestamp) []byte {
	return fmt.Appendf(b, "%019d.%010d", at.WallTime, at.Logical)
}

// FormatTimestamp returns a timestamp as messages show it.
func FormatTimestamp(at hlc.Timestamp) string { return string(appendTimestamp(nil, at)) }

var (
	nativeOps   = [...]string{"insert", "update", "delete", "read"}
	debeziumOps = [...]string{"c", "u", "d", "r"}
)

// row encodes the change of a row.
func (e *encoder) row(c *rowfeed.Change, key []byte) *message {
	e.begin(c.Table)
	m, before := &e.message, c.Before
	m.change, m.key = c, e.appendRow(key[:0], c.Row(), c.Table.Key)
	if !e.request.Before {
		before = nil
	}
	b := m.value
	if e.request.Envelope == Debezium {
		b = append(b, `{"before":`...)
		if c.Op == rowfeed.Delete && before == nil {
			b = append(b, m.key...)
		} else {
			b = e.appendRow(b, before, c.Table.Positions)
		}
		b = e.appendRow(append(b, `,"after":`...), c.After, c.Table.Positions)
		m.value = e.appendSource(b, debeziumOps[c.Op], c.At)
		return m
	}
	b = append(append(e.appendHeader(b, nativeOps[c.Op], c.At), `,"key":`...), m.key...)
	if e.request.Before {
		b = e.appendRow(append(b, `,"before":`...), before, c.Table.Positions)
	}
	m.value = append(e.appendRow(append(b, `,"after":`...), c.After, c.Table.Positions), '}')
	return m
}

// appendHeader begins a message in the native envelope.
func (e *encoder) appendHeader(b []byte, op string, at hlc.Timestamp) []byte {
	b = append(append(append(b, `{"op":"`...), op...), `","timestamp":"`...)
	b = append(appendTimestamp(b, at), '"')
	if e.message.table != nil {
		b = append(append(b, `,"table":`...), e.name...)
	}
	return b
}

// appendSource ends a message in Debezium's envelope.
func (e *encoder) appendSource(b []byte, op string, at hlc.Timestamp) []byte {
	milliseconds := e.types.Clock.TimeOf(at).UnixMilli()
	b = fmt.Appendf(b, `,"source":{"connector":"cairn","ts_ms":%d,"snapshot":"%t","db":`, milliseconds, op == "r")
	b = json.AppendString(b, e.database)
	b = json.AppendString(append(b, `,"schema":`...), e.table.Schema)
	b = json.AppendString(append(b, `,"table":`...), e.table.As.Name)
	b = appendTimestamp(append(b, `,"timestamp":"`...), at)
	return fmt.Appendf(b, `"},"op":"%s","ts_ms":%d}`, op, datetime.TimeOf(e.types.ClockTime()).UnixMilli())
}

// event encodes "resolved", for which t is nil, "truncate" or "drop". It returns nil if the envelope lacks the event.
func (e *encoder) event(op string, t *rowfeed.Table, at hlc.Timestamp) *message {
	e.begin(t)
	switch m := &e.message; {
	case e.request.Envelope == Native:
		m.value = append(e.appendHeader(m.value, op, at), '}')
	case op == "truncate":
		m.value = e.appendSource(append(m.value, `{"before":null,"after":null`...), "t", at)
	default:
		return nil
	}
	return &e.message
}

// resolved encodes a resolved timestamp with its cursor.
func (e *encoder) resolved(at hlc.Timestamp, mark timeline.Mark) *message {
	e.begin(nil)
	m := &e.message
	m.value = fmt.Appendf(e.appendHeader(m.value, "resolved", at), `,"cursor":"%s@%s"}`, FormatTimestamp(at), mark)
	return m
}

// schema encodes the definition of a table, or returns nil if the envelope lacks that event.
func (e *encoder) schema(t *rowfeed.Table, at hlc.Timestamp) (*message, error) {
	if e.request.Envelope != Native {
		return nil, nil
	}
	e.begin(t)
	b := fmt.Appendf(e.appendHeader(e.message.value, "schema", at), `,"oid":%d,"columns":[`, t.As.ID)
	for n, i := range t.Positions {
		if n > 0 {
			b = append(b, ',')
		}
		c := t.Columns[i]
		b = json.AppendString(fmt.Appendf(b, `{"id":%d,"name":`, c.ID), c.Name)
		b = json.AppendString(append(b, `,"type":`...), c.Type.Declared())
		if c.Missing != nil {
			value, err := rowenc.DecodeValue(c.Missing, c.Type)
			if err != nil {
				return nil, err
			}
			b = functions.AppendJSON(append(b, `,"initial":`...), &e.types, c.Type, value)
		}
		b = append(b, '}')
	}
	b = append(b, `],"key":[`...)
	for n, i := range t.Key {
		if n > 0 {
			b = append(b, ',')
		}
		b = json.AppendString(b, t.Columns[i].Name)
	}
	e.message.value = bytes.ReplaceAll(append(b, "]}"...), []byte("\n"), []byte(" "))
	return &e.message, nil
}
