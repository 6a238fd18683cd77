package raftstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// ErrHasPeers reports that a store shares ranges with other stores.
var ErrHasPeers = errors.New("the store has replicas on other nodes")

// PatchLogs replaces the damaged sideloaded SSTables of a store's logs with their readable parts, so that the later
// entries can be applied. What they have lost becomes gaps. It uses the same fields of c as CheckSalvaged.
func PatchLogs(c Config) error {
	s := &Store{Config: c}
	if err := s.loadSideloaded(); err != nil {
		return err
	}
	for _, number := range slices.Sorted(maps.Keys(s.sideloader.files)) {
		if err := s.sideloader.patch(s.sideloader.files[number]); err != nil {
			return err
		}
	}
	return nil
}

// patch completes a thin entry in the log engine if its file is damaged. The file is then removed at the next start.
func (l *sideloader) patch(f sideloadedFile) error {
	engines, key := l.store.Engines, logEntryKey(f.rangeID, f.index)
	stored, closer, err := engines.Log.Get(key)
	if err != nil {
		return err
	}
	defer closer.Close()
	e := &raftpb.Entry{}
	if err := proto.Unmarshal(stored, e); err != nil {
		return err
	}
	file, rest, _, err := decodeThinEntry(e)
	if err != nil {
		return err
	}
	_, err = l.read(f.rangeID, file)
	if err == nil {
		return nil
	}
	table, err := engines.SalvageSSTable(l.path(f.rangeID, file.number), file.sizeBytes, file.span)
	if err != nil {
		return err
	}
	e.Data = joinField(sstableField, table, rest)
	complete, err := proto.Marshal(e)
	if err != nil {
		return err
	}
	return engines.Log.Set(key, complete, pebble.Sync)
}

// CheckSalvaged checks that a store that has lost the end of its log can serve by itself: it holds the only replica of
// every range, and no log has a gap. It returns the highest closed timestamp of any surviving write, or zero if there
// is none. It uses only the Node, Store, Engines, Clock and Logger of c. The error is ErrHasPeers if a range has other
// replicas.
func CheckSalvaged(c Config) (closed hlc.Timestamp, err error) {
	s, err := loadStore(c)
	if err != nil {
		return closed, err
	}
	defer s.background.Wait()
	defer s.cancel()
	covered := keys.Min
	for _, r := range s.Replicas() {
		d := r.Descriptor()
		if len(d.Replicas) > 1 {
			return closed, ErrHasPeers
		}
		if !bytes.Equal(d.Start, covered) {
			break
		}
		covered, closed = d.End, closed.Max(r.raftMu.applied.closed)
		for next := r.raftMu.applied.index + 1; next <= r.mu.log.last; {
			entries, err := r.mu.log.Entries(next, r.mu.log.last+1, catchUpBytes)
			if err != nil {
				return closed, err
			}
			for _, e := range entries {
				command, err := normalCommand(e)
				if err != nil {
					return closed, err
				}
				if command != nil {
					closed = closed.Max(command.Closed)
				}
			}
			next += uint64(len(entries))
		}
	}
	if !bytes.Equal(covered, keys.Max) {
		return closed, fmt.Errorf("no range begins at key %x", covered)
	}
	return closed, nil
}

// ResetReplicas prepares the salvage of a store whose gaps include the metadata of its replicas. It discards their Raft
// logs, and gives all keys to one new range whose statistics AcceptGaps must compute. closed is the time of the last
// write. The store must never have had a peer, because the lost descriptors cannot tell whether it still has one.
func ResetReplicas(c Config, closed hlc.Timestamp) error {
	if len(c.Engines.Gaps().Within(metadataSpan())) == 0 {
		return errors.New("the replicas cannot be loaded, although no SSTable has lost their metadata")
	}
	support, err := readSupport(c.Engines.Log)
	if err != nil {
		return err
	}
	if support.Own.Met {
		return ErrHasPeers
	}
	batch, metadata := c.Engines.State.NewBatch(), boundsOf(metadataSpan())
	defer batch.Close()
	err = errors.Join(batch.DeleteRange(metadata.LowerBound, metadata.UpperBound, nil),
		writeFirstReplica(batch, &c, closed), c.Engines.Log.DeleteRange(logKey(0, 0), []byte{0xff}, pebble.Sync))
	if err != nil {
		return err
	}
	return c.Engines.State.Commit(batch)
}

// AcceptGaps makes the current content of the gaps final, in a store that has passed CheckSalvaged. It applies the Raft
// logs and recomputes the statistics of the affected ranges, because a wrong count of intents would hide them from
// readers. It returns the ranges in key order. It uses the same fields of c as CheckSalvaged, and Measure.
func AcceptGaps(ctx context.Context, c Config) (ranges []*kvpb.RangeDescriptor, err error) {
	replicas, err := applyLogs(ctx, c)
	if err != nil {
		return nil, err
	}
	batch := c.Engines.State.NewBatch()
	defer batch.Close()
	allAffected := len(c.Engines.Gaps().Within(metadataSpan())) > 0
	for _, r := range replicas {
		ranges = append(ranges, r.Descriptor())
		if !allAffected && !r.HasGaps() {
			continue
		}
		r.raftMu.applied.stats, err = c.Measure(c.Engines.State, r.Descriptor())
		if err != nil {
			return nil, err
		}
		if err := setReplica(batch, r.id, kindApplied, r.raftMu.applied.encode()); err != nil {
			return nil, err
		}
	}
	if err := c.Engines.State.Commit(batch); err != nil {
		return nil, err
	}
	return ranges, c.Engines.CloseGaps(ctx, c.Engines.Gaps()...)
}

// applyLogs runs a store without peers until it has applied all of its logs, and returns its stopped replicas.
func applyLogs(ctx context.Context, c Config) ([]*Replica, error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	c.Transport, c.Observer, c.Failed = noTransport{}, noopObserver{}, fail
	s, err := Open(c)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	isBehind := func(r *Replica) bool {
		r.raftMu.Lock() // Wait for a split that is being applied.
		defer r.unlockRaft()
		if !r.isAlone() {
			fail(ErrHasPeers)
		}
		return r.raftMu.applied.index < r.replayTo
	}
	_, _ = poll(ctx, TickInterval, 0, func() bool {
		replicas := s.Replicas()
		return !slices.ContainsFunc(replicas, isBehind) && slices.Equal(replicas, s.Replicas())
	})
	return s.Replicas(), context.Cause(ctx)
}

// noTransport reaches no other store.
type noTransport struct{}

func (noTransport) Send(kvpb.StoreID, []Message) bool { return false }

func (noTransport) Snapshot(context.Context, SnapshotHeader, io.Reader) error { return ErrHasPeers }
