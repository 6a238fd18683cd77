package txn

import (
	"bytes"
	"cmp"
	"context"
	"iter"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Export is the position of a paged read of the past, outside any transaction. It can be stored as JSON and continued
// on another node.
type Export struct {
	// Span holds the keys that remain to be read.
	Span kvpb.Span `json:"span"`
	// If Since is empty, the export returns the values that are visible at Until. Otherwise it returns all versions in
	// (Since, Until], the newest of each key first, with a nil value for a deletion.
	Since hlc.Timestamp `json:"since,omitzero"`
	Until hlc.Timestamp `json:"until"`
	// Below is set if the versions of Span.Key at and above this timestamp have already been returned.
	Below hlc.Timestamp `json:"below,omitzero"`
	// Origins, with Since, makes the export return values in the form that mvcc.DecodeVersion reads.
	Origins bool `json:"origins,omitempty"`
}

// Done reports whether the export has returned everything.
func (e *Export) Done() bool { return bytes.Compare(e.Span.Key, e.Span.EndKey) >= 0 }

// Export returns about size bytes of the next pairs, and advances e. If buffer is not nil, the pairs are valid until
// its next use. The error is a *kvpb.BatchTimestampBeforeGCError if versions may have been garbage-collected.
func (db *DB) Export(ctx context.Context, e *Export, size int64, buffer *kvpb.Buffer) ([]kvpb.KeyValue, error) {
	end, at := e.Span.EndKey, e.Until
	if !e.Below.IsEmpty() {
		end, at = keys.Next(e.Span.Key), e.Below.Prev()
	}
	response, err := db.config.Sender.Send(ctx, &kvpb.BatchRequest{
		Header: kvpb.Header{Timestamp: at, TargetBytes: size, Gateway: db.config.Node},
		Requests: []kvpb.Request{{
			Kind: kvpb.Scan, Key: e.Span.Key, EndKey: end, RefreshFrom: e.Since, Origins: e.Origins, Buffer: buffer,
		}},
	})
	if err != nil {
		return nil, err
	}
	rows, resume := response.Responses[0].Rows, response.Responses[0].Resume
	e.Span.Key, e.Below = end, (hlc.Timestamp{})
	if resume != nil {
		e.Span.Key = bytes.Clone(resume.Key)
		if n := len(rows); n > 0 && bytes.Equal(rows[n-1].Key, resume.Key) {
			e.Below = rows[n-1].Timestamp
		}
	}
	return rows, nil
}

// exportPageBytes is the size of the pages that Pairs reads.
const exportPageBytes = 1 << 20

// Pairs yields all pairs of an export. It ends after an error, which is as for Export.
func (db *DB) Pairs(ctx context.Context, e Export) iter.Seq2[kvpb.KeyValue, error] {
	return func(yield func(kvpb.KeyValue, error) bool) {
		for !e.Done() {
			page, err := db.Export(ctx, &e, exportPageBytes, nil)
			if err = cmp.Or(err, ctx.Err()); err != nil {
				yield(kvpb.KeyValue{}, err)
				return
			}
			for _, pair := range page {
				if !yield(pair, nil) {
					return
				}
			}
		}
	}
}

// Changes is like Pairs for the history in (since, until], but yields only the newest version of each key.
func (db *DB) Changes(ctx context.Context, span kvpb.Span, since, until hlc.Timestamp) iter.Seq2[kvpb.KeyValue, error] {
	return func(yield func(kvpb.KeyValue, error) bool) {
		var last []byte
		for version, err := range db.Pairs(ctx, Export{Span: span, Since: since, Until: until}) {
			if (err != nil || !bytes.Equal(version.Key, last)) && !yield(version, err) {
				return
			}
			last = version.Key
		}
	}
}
