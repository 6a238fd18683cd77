package node

import (
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/engine"
)

// salvageDir is the subdirectory of a store in which a Salvage is prepared.
const salvageDir = "salvage"

// Salvage is a working copy of the readable part of a single node's damaged store. The caller must either commit or
// abandon it.
type Salvage struct {
	// Damage is the reason why the store cannot be opened.
	Damage error
	// CompleteUntil is shortly before the last write that survives.
	CompleteUntil time.Time

	fs  vfs.FS
	dir string
}

// PrepareSalvage finds out how much of a damaged store is readable, without changing the damaged files.
func PrepareSalvage(fs vfs.FS, dir string, keys StoreKeys) (*Salvage, error) {
	if err := checkStoreVersion(fs, dir, version.This); err != nil {
		return nil, err
	}
	id, _, err := readIdentity(fs, dir)
	if err != nil {
		return nil, err
	}
	if id == nil {
		return nil, fmt.Errorf("%s is not a store, or it has lost both copies of %s", dir, identityFile)
	}
	if fs, err = keys.unlock(fs, dir); err != nil {
		return nil, err
	}
	s := &Salvage{fs: fs, dir: dir}
	o := engine.Options{FS: fs, Dir: dir, Logger: slog.New(slog.DiscardHandler)}
	o.MustExist, o.MustHaveWatermarks = true, true
	engines, err := engine.Open(o)
	if err == nil {
		return nil, errors.Join(engines.Close(), hint(fmt.Errorf("store %s is not damaged", dir),
			"start the node; if its cluster has lost its quorum, run: cairn recover --host=RPCADDR"))
	}
	if _, damaged := errors.AsType[*engine.DamageError](err); !damaged {
		return nil, explainLocked(err)
	}
	s.Damage = err
	if err = s.try(id, true); err != nil && !errors.Is(err, raftstore.ErrHasPeers) {
		err = s.try(id, false)
	}
	switch {
	case errors.Is(err, raftstore.ErrHasPeers):
		err = hint(err, "start the node with --join: it rebuilds itself from the other nodes")
	case err != nil:
		err = hint(fmt.Errorf("%w; it cannot be salvaged: %w", s.Damage, err),
			"restore the store from a copy, or start with an empty --store and restore a dump")
	default:
		return s, nil
	}
	return nil, errors.Join(err, s.Abandon())
}

// try makes the working copy, with or without the Raft log, and checks that a node can start with it.
func (s *Salvage) try(id *identity, withLog bool) error {
	if err := s.Abandon(); err != nil {
		return err
	}
	o := engine.Options{FS: s.fs, Dir: s.fs.PathJoin(s.dir, salvageDir), Logger: slog.New(slog.DiscardHandler),
		MustExist: withLog}
	if err := engine.CopyForSalvage(s.fs, s.dir, o.Dir, withLog); err != nil {
		return err
	}
	engines, err := engine.Open(o)
	if err != nil {
		return err
	}
	// The damage may be in an SSTable that Open has not verified because the database is large.
	err = engines.VerifyTables()
	var closed hlc.Timestamp
	if err == nil {
		closed, err = raftstore.CheckSalvaged(raftstore.Config{
			Node: id.Node, Store: id.Store, Engines: engines, Clock: hlc.NewClock(hlc.SystemClock, 0),
			Logger: o.Logger})
	}
	if err == nil && closed.IsEmpty() {
		err = errors.New("no write has survived")
	}
	s.CompleteUntil = closed.Time()
	return errors.Join(err, engines.Close())
}

// Commit replaces the damaged files with the working copy, and returns the directory that keeps the damaged files.
func (s *Salvage) Commit() (kept string, err error) {
	if kept, err = setAside(s.fs, s.dir, engine.Entries()); err != nil {
		return "", err
	}
	if err := moveEntries(s.fs, s.fs.PathJoin(s.dir, salvageDir), s.dir, engine.Entries()); err != nil {
		return "", err
	}
	return kept, s.Abandon()
}

// Abandon deletes the working copy.
func (s *Salvage) Abandon() error { return s.fs.RemoveAll(s.fs.PathJoin(s.dir, salvageDir)) }
