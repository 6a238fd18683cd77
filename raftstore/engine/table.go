package engine

import (
	"bytes"

	"github.com/cockroachdb/pebble/v2/objstorage"
	"github.com/cockroachdb/pebble/v2/sstable"
)

// MemoryTable is a sorted table for State that is written in memory: pairs in order,
// then Finish.
type MemoryTable struct {
	*sstable.Writer
	content tableContent
}

type tableContent struct{ bytes.Buffer }

var _ objstorage.Writable = (*tableContent)(nil)

func (c *tableContent) Write(p []byte) error {
	_, err := c.Buffer.Write(p)
	return err
}

func (c *tableContent) Finish() error { return nil }
func (c *tableContent) Abort()        { c.Reset() }

// NewMemoryTable returns an empty table.
func (e *Engines) NewMemoryTable() *MemoryTable {
	t := &MemoryTable{}
	t.Writer = sstable.NewWriter(&t.content, e.tables)
	return t
}

// Finish ends the table and returns its content. After an error, or in place of it,
// Close frees what the table holds.
func (t *MemoryTable) Finish() ([]byte, error) {
	if err := t.Close(); err != nil {
		return nil, err
	}
	return t.content.Bytes(), nil
}

// readerOptions are for reading State's tables outside of it.
func (e *Engines) readerOptions() sstable.ReaderOptions {
	return sstable.ReaderOptions{Comparer: e.tables.Comparer, KeySchemas: sstable.MakeKeySchemas(e.tables.KeySchema)}
}

// EachInTable calls visit with the pairs of a table's content, in order. They are
// valid during the call.
func (e *Engines) EachInTable(content []byte, visit func(key, value []byte) error) error {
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
}
