package raftstore

import (
	"context"
	"errors"
	"io/fs"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/kv/kvpb"
)

// ingest puts a command's table into State, durably. Where the disk has no room it
// goes through a memtable, whose flush waits for some.
func (s *Store) ingest(id kvpb.RangeID, table []byte) error {
	path := s.scratchPath(id, "sst")
	err := s.writeFile(path, table)
	if err == nil {
		err = s.Engines.State.Ingest(context.Background(), []string{path})
	}
	if err == nil {
		return nil
	}
	if removed := s.Engines.FS.Remove(path); removed != nil && !errors.Is(removed, fs.ErrNotExist) {
		s.Logger.Warn("a file of a bulk load stays behind", "path", path, "error", removed)
	}
	if !errors.Is(err, syscall.ENOSPC) {
		return err
	}
	s.Engines.MarkFull()
	return s.ingestAsBatch(table)
}

func (s *Store) ingestAsBatch(table []byte) error {
	batch := s.Engines.State.NewBatch()
	defer batch.Close()
	err := s.Engines.EachInTable(table, func(key, value []byte) error { return batch.Set(key, value, nil) })
	if err != nil {
		return err
	}
	return batch.Commit(pebble.NoSync)
}

// writeFile writes a file from copies of the content's parts: a vfs.File may change
// what it is given, and the content is also an entry of the log.
func (s *Store) writeFile(path string, content []byte) error {
	f, err := s.Engines.FS.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	part := make([]byte, min(len(content), 256<<10))
	for err == nil && len(content) > 0 {
		n := copy(part, content)
		content = content[n:]
		_, err = f.Write(part[:n])
	}
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}
