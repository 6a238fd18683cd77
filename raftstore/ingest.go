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

// ingest durably adds a command's SSTable to the state engine. If the disk is full, it writes the pairs to the memtable
// instead, whose flush waits for free space.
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
		s.Logger.Warn("failed to delete a temporary bulk load file", "path", path, "error", removed)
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
	err := s.Engines.EachInSSTable(table, func(key, value []byte) error { return batch.Set(key, value, nil) })
	if err != nil {
		return err
	}
	return batch.Commit(pebble.NoSync)
}

// writeFile writes and syncs a file. It copies the content piece by piece, because a vfs.File may modify its argument
// and the content belongs to a log entry.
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
