package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/uuid"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/kv/server"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/sql/catalog"
)

const (
	// salvageDir is the subdirectory of a store in which a Salvage is prepared. Renaming it to salvagedDir commits it.
	salvageDir  = "salvage"
	salvagedDir = "salvaged"
	salvageLock = "salvage.lock"
)

// ErrSalvageCompleted reports that PrepareSalvage has found an interrupted Commit, and has completed it.
var ErrSalvageCompleted = errors.New("an interrupted recovery has been completed")

// Salvage is a working copy of the readable part of a single node's damaged store. The caller must either commit or
// abandon it.
type Salvage struct {
	// Damage is the reason why the store cannot be opened.
	Damage error
	// CompleteUntil is shortly before the last write that survives.
	CompleteUntil time.Time
	// LogIntact is set if the writes after CompleteUntil survive too.
	LogIntact bool
	// Losses describes the data that damaged SSTables held, whatever its age. It may be missing or outdated.
	Losses []string

	fs   vfs.FS
	dir  string
	lock io.Closer // excludes other salvages
	node Survivor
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
	lock, err := fs.Lock(fs.PathJoin(dir, salvageLock))
	if err != nil {
		return nil, hint(fmt.Errorf("locking store %s: %w", dir, err), "wait for any other cairn recover to end")
	}
	s := &Salvage{fs: fs, dir: dir, lock: lock, node: Survivor{Node: id.Node, Store: id.Store}}
	if err := s.prepare(id); err != nil {
		return nil, errors.Join(err, s.Abandon())
	}
	return s, nil
}

func (s *Salvage) prepare(id *identity) error {
	fs, dir := s.fs, s.dir
	if _, err := fs.Stat(fs.PathJoin(dir, salvagedDir)); err == nil {
		_, err := s.install()
		return cmp.Or(err, ErrSalvageCompleted)
	}
	o := engine.Options{FS: fs, Dir: dir, Logger: slog.New(slog.DiscardHandler)}
	o.MustExist, o.MustHaveWatermarks, o.VerifyAll = true, true, true
	engines, err := engine.Open(o)
	if err == nil {
		return errors.Join(engines.Close(), hint(fmt.Errorf("store %s is not damaged", dir),
			"start the node; if its cluster has lost its quorum, run: cairn recover --host=RPCADDR"))
	}
	damage, damaged := errors.AsType[*engine.DamageError](err)
	if !damaged {
		return explainLocked(err)
	}
	s.Damage, s.LogIntact = err, damage.LogIntact
	err = s.try(id, keepAll)
	if err != nil && !errors.Is(err, raftstore.ErrHasPeers) {
		s.LogIntact = false
		err = s.try(id, dropLog)
	}
	if err != nil && !errors.Is(err, raftstore.ErrHasPeers) && damage.LogIntact {
		err = s.try(id, dropRanges)
	}
	switch {
	case errors.Is(err, raftstore.ErrHasPeers):
		err = hint(err, "start the node with --join: it rebuilds itself from the other nodes")
	case err != nil:
		err = hint(fmt.Errorf("%w; it cannot be salvaged: %w", s.Damage, err),
			"to restore a copy or a backup, "+useNewStore)
	}
	return err
}

// salvageMethod says what a salvage gives up besides the unreadable data.
type salvageMethod int

const (
	keepAll    salvageMethod = iota
	dropLog                  // the writes that are only in the Raft log
	dropRanges               // those, and the boundaries of the ranges
)

// try makes the working copy and checks that a node can start with it.
func (s *Salvage) try(id *identity, method salvageMethod) error {
	withLog := method != dropLog // dropRanges needs it to know that the store has no peers.
	if err := s.fs.RemoveAll(s.fs.PathJoin(s.dir, salvageDir)); err != nil {
		return err
	}
	o := engine.Options{FS: s.fs, Dir: s.fs.PathJoin(s.dir, salvageDir), Logger: slog.New(slog.DiscardHandler),
		MustExist: withLog, VerifyAll: true, AllowGaps: func(engine.Reader, engine.Gaps) error { return nil }}
	if err := engine.CopyForSalvage(s.fs, s.dir, o.Dir, withLog); err != nil {
		return err
	}
	engines, err := engine.Open(o)
	if err != nil {
		return err
	}
	c := raftstore.Config{
		Node: id.Node, Store: id.Store, Engines: engines, Clock: hlc.NewClock(hlc.SystemClock, 0), Logger: o.Logger,
	}
	switch method {
	case keepAll:
		err = raftstore.PatchLogs(c)
	case dropRanges:
		err = server.ResetRanges(c)
	}
	if err != nil {
		return errors.Join(err, engines.Close())
	}
	closed, err := raftstore.CheckSalvaged(c)
	if err == nil && closed.IsEmpty() {
		err = errors.New("no write has survived")
	}
	if err == nil && len(engines.Gaps()) > 0 {
		s.Losses, err = acceptGaps(c)
	}
	if err == nil && method != keepAll && c.Clock.Now().Less(closed) {
		// The timestamps are ahead of the system clock, and the record of that was lost with the log.
		resume := closed.Add(time.Hour).WallTime
		err = raftstore.WriteCalendar(engines, hlc.Calendar{{From: closed.WallTime, To: resume}})
	}
	s.CompleteUntil = closed.Time()
	return errors.Join(err, engines.Close())
}

// acceptGaps gives up the data that damaged SSTables have lost, and describes it.
func acceptGaps(c raftstore.Config) (losses []string, err error) {
	gaps := c.Engines.Gaps()
	c.Measure = func(from engine.Reader, d *kvpb.RangeDescriptor) (kvpb.RangeStatistics, error) {
		return mvcc.Statistics(from, d.Bounds())
	}
	ranges, err := raftstore.AcceptGaps(context.Background(), c)
	if err != nil {
		return nil, err
	}
	state := c.Engines.State
	return describeLosses(state, gaps), errors.Join(checkDirectory(state, ranges), checkSystemData(state))
}

// checkSystemData returns an error if data is lost without which a node cannot serve any client.
func checkSystemData(state engine.Reader) error {
	for _, span := range []kvpb.Span{prefixSpan(keys.ClusterState), catalog.DescriptorSpan()} {
		rows, err := readLatest(state, span)
		if err != nil {
			return err
		}
		if len(rows) == 0 {
			return errors.New("the system catalog is lost")
		}
	}
	return nil
}

// checkDirectory returns an error if a replica has fallen back to an older descriptor than the range directory has.
// Requests would never find such a range.
func checkDirectory(state engine.Reader, ranges []*kvpb.RangeDescriptor) error {
	rows, err := readLatest(state, kvpb.Span{Key: keys.MetaMin, EndKey: keys.MetaMax})
	for _, row := range rows {
		var listed kvpb.RangeDescriptor
		if err := listed.Unmarshal(row.Value); err != nil {
			return err
		}
		at := slices.IndexFunc(ranges, func(d *kvpb.RangeDescriptor) bool { return d.Contains(listed.Start) })
		if at < 0 || ranges[at].Generation < listed.Generation {
			return fmt.Errorf("the descriptor of range %d is lost", listed.Range)
		}
	}
	return err
}

// readLatest returns the latest committed values in a span.
func readLatest(state engine.Reader, span kvpb.Span) ([]kvpb.KeyValue, error) {
	reader := mvcc.NewReader(state, false)
	defer reader.Close()
	found, err := reader.Scan(span, false, &mvcc.ReadOptions{Timestamp: hlc.MaxTimestamp})
	return found.Rows, err
}

// Commit replaces the damaged files with the working copy, and returns the directory that keeps the damaged files.
func (s *Salvage) Commit() (kept string, err error) {
	err = s.fs.Rename(s.fs.PathJoin(s.dir, salvageDir), s.fs.PathJoin(s.dir, salvagedDir))
	if err == nil {
		kept, err = s.install()
	}
	return kept, errors.Join(err, s.lock.Close())
}

// install moves a committed working copy into place. It can be repeated after an interruption.
func (s *Salvage) install() (kept string, err error) {
	// The node finishes this recovery when it starts, so that backups and streams learn that data may have been lost.
	recovery := Recovery{ID: uuid.NewString(), Survivors: []Survivor{s.node}, Applied: true}
	if err := (sideFile{s.fs, s.dir, recoveryFile}).write(recovery); err != nil {
		return "", err
	}
	from := s.fs.PathJoin(s.dir, salvagedDir)
	left, err := s.fs.List(from)
	if err != nil {
		return "", err
	}
	// Once the first entry has been moved in, those that the copy no longer has are not damaged ones.
	replaced := engine.Entries()
	if !slices.Contains(left, replaced[0]) {
		replaced = left
	}
	if kept, err = setAside(s.fs, s.dir, replaced); err != nil {
		return "", err
	}
	if err := moveEntries(s.fs, from, s.dir, engine.Entries()); err != nil {
		return "", err
	}
	return kept, errors.Join(s.fs.RemoveAll(from), engine.SyncDir(s.fs, s.dir))
}

// Abandon deletes the working copy.
func (s *Salvage) Abandon() error {
	return errors.Join(s.fs.RemoveAll(s.fs.PathJoin(s.dir, salvageDir)), s.lock.Close())
}
