package raftstore

import (
	"context"
	"errors"
	"io/fs"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/kv/kvpb"
)

// ingest durably adds the SSTable of an entry's command to the state engine. If the disk is full, it writes the pairs
// to the memtable instead, whose flush waits for free space.
func (s *Store) ingest(id kvpb.RangeID, e *raftpb.Entry, table []byte) (err error) {
	path := s.scratchPath(id, "sst") // Pebble removes the file that it ingests.
	if !s.sideloader.link(id, e, path) {
		err = s.writeFile(path, table)
	}
	if err == nil {
		err = s.Engines.State.Ingest(context.Background(), []string{path})
	}
	if err == nil {
		return nil
	}
	s.removeFile(path)
	if !errors.Is(err, syscall.ENOSPC) {
		return err
	}
	s.Engines.MarkFull()
	return s.ingestAsBatch(table)
}

// removeFile removes a file if it exists. A failure is harmless, because the store removes the file when it next opens.
func (s *Store) removeFile(path string) {
	if err := s.Engines.FS.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.Logger.Warn("failed to delete a file of a bulk load", "path", path, "error", err)
	}
}

func (s *Store) ingestAsBatch(table []byte) error {
	batch := s.Engines.State.NewBatch()
	defer batch.Close()
	err := s.Engines.EachInSSTable(table, func(key, value []byte) error { return batch.Set(key, value, nil) })
	if err != nil {
		return err
	}
	return s.Engines.State.Commit(batch)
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
