package engine

import (
	"bytes"
	"sync"

	"github.com/cockroachdb/pebble/v2/objstorage"
	"github.com/cockroachdb/pebble/v2/sstable"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// MemorySSTable builds an SSTable for the state engine in memory. The caller adds the pairs in order and then calls
// Finish.
type MemorySSTable struct {
	*sstable.Writer
	content tableContent
}

type tableContent struct{ *bytes.Buffer }

// tableBuffers saves growing a buffer for each SSTable, whose compressed size is not known in advance.
var tableBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

var _ objstorage.Writable = (*tableContent)(nil)

func (c *tableContent) Write(p []byte) error {
	_, err := c.Buffer.Write(p)
	return err
}

func (c *tableContent) Finish() error { return nil }
func (c *tableContent) Abort()        { c.Reset() }

// NewMemorySSTable returns an empty SSTable builder.
func (e *Engines) NewMemorySSTable() *MemorySSTable {
	t := &MemorySSTable{content: tableContent{tableBuffers.Get().(*bytes.Buffer)}}
	t.Writer = sstable.NewWriter(&t.content, e.tables)
	return t
}

// Finish completes the SSTable and returns its content. A caller that abandons the SSTable must call Close instead.
func (t *MemorySSTable) Finish() ([]byte, error) {
	if err := t.Close(); err != nil {
		return nil, err
	}
	content := bytes.Clone(t.content.Bytes())
	t.content.Reset()
	tableBuffers.Put(t.content.Buffer)
	t.content.Buffer = nil
	return content, nil
}

// readerOptions returns the options for reading the state engine's SSTables directly.
func (e *Engines) readerOptions() sstable.ReaderOptions {
	return sstable.ReaderOptions{Comparer: e.tables.Comparer, KeySchemas: sstable.MakeKeySchemas(e.tables.KeySchema)}
}

// iterate calls use with an iterator over an SSTable, which is valid only during the call.
func (e *Engines) iterate(content []byte, use func(sstable.Iterator) error) error {
	r, err := sstable.NewMemReader(content, e.readerOptions())
	if err != nil {
		return err
	}
	defer r.Close()
	iter, err := r.NewIter(sstable.NoTransforms, nil, nil, sstable.AssertNoBlobHandles)
	if err != nil {
		return err
	}
	defer iter.Close()
	return use(iter)
}

// SpanOfSSTable returns the span from the first to the last key of an SSTable, or all keys if it cannot be read.
func (e *Engines) SpanOfSSTable(content []byte) kvpb.Span {
	span := kvpb.Span{EndKey: keys.Max}
	_ = e.iterate(content, func(iter sstable.Iterator) error { // After an error the span stays open.
		if first := iter.First(); first != nil {
			span.Key = unversioned(first.K.UserKey)
		}
		if last := iter.Last(); last != nil {
			span.EndKey = keys.Next(unversioned(last.K.UserKey))
		}
		return nil
	})
	return span
}

// EachInSSTable calls visit for each pair of an SSTable in order. The key and value are valid only during the call.
func (e *Engines) EachInSSTable(content []byte, visit func(key, value []byte) error) error {
	return e.iterate(content, func(iter sstable.Iterator) error {
		for kv := iter.First(); kv != nil; kv = iter.Next() {
			value, _, err := kv.Value(nil)
			if err != nil {
				return err
			}
			if err := visit(kv.K.UserKey, value); err != nil {
				return err
			}
		}
		return iter.Error()
	})
}
