package backup

import (
	"bytes"
	"context"
	"slices"
	"sort"
	"strconv"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature/backup/archive"
	"github.com/cairndb/cairn/sql/jobs"
)

const (
	// partsPerRange is the number of parts of a restore that go into one new range, which is then about half full.
	partsPerRange = 8
	// loaderMemory is the memory of a txn.Loader with sorted input.
	loaderMemory = 8 << 20
	// Pace is not enough for a restore, because its SSTables also occupy the disk, for which the commits of
	// clients then wait. On a node with clients, a restore therefore runs one task at a time, which sends one SSTable
	// of gentleBytes at a time.
	gentleBytes = 1 << 20
)

// indexMove says where the entries of an index go.
type indexMove struct {
	From []byte `json:"from"` // the key prefix in the backup
	To   []byte `json:"to"`
	Base int    `json:"base,omitempty"` // as in archive.Index
	// Table is the new table's ID if this is its primary index.
	Table catalog.ID `json:"table,omitempty"`
	// NamesRoles is set for the index with the owners and privileges of large objects.
	NamesRoles bool `json:"namesRoles,omitempty"`
}

// movesIn returns the elements of a sorted list whose keys in the backup overlap a span.
func movesIn(all []indexMove, span kvpb.Span) []indexMove {
	all = all[sort.Search(len(all), func(i int) bool {
		return bytes.Compare(span.Key, keys.PrefixEnd(all[i].From)) < 0
	}):]
	return all[:sort.Search(len(all), func(i int) bool { return bytes.Compare(all[i].From, span.EndKey) >= 0 })]
}

func boundsOf(l archive.Layer) kvpb.Span { return kvpb.Span{Key: l.First, EndKey: keys.Next(l.Last)} }

// layersFor returns the files that may have keys of the given indexes within a span.
func (set *backupSet) layersFor(indexes []indexMove, span kvpb.Span) (layers []archive.Layer) {
	for _, l := range set.layers {
		if bytes.Compare(l.First, span.EndKey) < 0 && bytes.Compare(span.Key, l.Last) <= 0 &&
			len(movesIn(indexes, boundsOf(l))) > 0 {
			layers = append(layers, l)
		}
	}
	return layers
}

// divide cuts the keys of some indexes into spans with about one file's worth of data each.
func (set *backupSet) divide(indexes []indexMove) (parts []kvpb.Span) {
	if len(indexes) == 0 {
		return nil
	}
	rest := kvpb.Span{Key: indexes[0].From, EndKey: keys.PrefixEnd(indexes[len(indexes)-1].From)}
	layers := set.layersFor(indexes, rest)
	slices.SortFunc(layers, func(a, b archive.Layer) int { return bytes.Compare(a.First, b.First) })
	var size int64
	for _, l := range layers {
		if size >= fileBytes && bytes.Compare(rest.Key, l.First) < 0 {
			parts, rest.Key, size = append(parts, kvpb.Span{Key: rest.Key, EndKey: l.First}), l.First, 0
		}
		size += l.Bytes
	}
	return append(parts, rest)
}

// splitKeys returns the keys at which the restore splits ranges while they are still empty. That spreads the work over
// the nodes, and is far cheaper than splitting full ranges.
func (plan *restorePlan) splitKeys() (splits [][]byte) {
	if len(plan.Parts) <= partsPerRange {
		return nil
	}
	for parts := range slices.Chunk(plan.Parts, partsPerRange) {
		if key := plan.firstKey(parts[0]); key != nil {
			splits = append(splits, keys.TenantOf(key))
		}
	}
	return splits
}

// firstKey returns the key in this cluster at which a part begins, or nil if the part is empty.
func (plan *restorePlan) firstKey(part kvpb.Span) []byte {
	moves := movesIn(plan.Indexes, part)
	if len(moves) == 0 {
		return nil
	}
	if suffix, inside := bytes.CutPrefix(part.Key, moves[0].From); inside {
		return slices.Concat(moves[0].To, suffix)
	}
	return moves[0].To
}

// ingestTask asks a node to load the keys that a span of the backup had at the time At.
type ingestTask struct {
	From    access          `json:"from"`
	Span    kvpb.Span       `json:"span"`
	At      hlc.Timestamp   `json:"at"`
	Layers  []archive.Layer `json:"layers"`
	Indexes []indexMove     `json:"indexes"`
	Roles   catalog.OIDMap  `json:"roles"`
	// The keys are written as a backfill at the timestamp WriteAt, which skips those that have a later version. A task
	// that runs again after the restore has ended therefore cannot undo the changes of clients. Sent is a time before
	// that end.
	WriteAt hlc.Timestamp `json:"writeAt"`
	Sent    hlc.Timestamp `json:"sent"`
}

type ingestResult struct {
	Bytes int64                `json:"bytes"`
	Rows  []catalog.RowChanges `json:"rows"`
}

// ingestParts loads the data of a restore on all nodes, and returns the numbers of rows.
func (s *Service) ingestParts(
	ctx context.Context, job *jobs.Job, r *RestoreRequest, plan *restorePlan, set *backupSet,
) ([]catalog.RowChanges, error) {
	job.Expect(int64(len(plan.Parts)))
	homes, rows := make([]kvpb.NodeID, len(plan.Parts)), make([][]catalog.RowChanges, len(plan.Parts))
	for i, part := range plan.Parts {
		if key := plan.firstKey(part); key != nil {
			homes[i] = s.node.RangeSpans(ctx, kvpb.Span{Key: key, EndKey: keys.Next(key)})[0].Node
		}
	}
	// A task waits for replication half of the time, so twice as many run as in a backup.
	err := job.Distribute(ctx, homes, 2*jobs.TasksPerNode(), func(ctx context.Context, i int, w *jobs.Worker) error {
		result, err := jobs.Once(ctx, job, strconv.Itoa(i), func() (*ingestResult, error) {
			task := &ingestTask{
				From: access{r.Location, set.Key}, Span: plan.Parts[i], At: r.At, Roles: plan.Roles,
				Indexes: movesIn(plan.Indexes, plan.Parts[i]), WriteAt: plan.WriteAt, Sent: s.node.DB.Clock().Now(),
			}
			task.Layers = set.layersFor(task.Indexes, task.Span)
			result := &ingestResult{}
			return result, w.Call(ctx, task, result)
		})
		if err == nil {
			rows[i] = result.Rows
			job.Advance(1, result.Bytes)
		}
		return err
	})
	return slices.Concat(rows...), err
}

// ingest runs an ingestTask.
func (s *Service) ingest(ctx context.Context, t *ingestTask) (*ingestResult, error) {
	a, err := t.From.open()
	if err != nil {
		return nil, err
	}
	defer a.Store.Close()
	gentle := s.node.Admission.HasClients()
	if gentle {
		select {
		case s.gentleTurn <- struct{}{}:
			defer func() { <-s.gentleTurn }()
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	if err := jobs.Memory(ctx).Grow(loaderMemory); err != nil {
		return nil, err
	}
	defer jobs.Memory(ctx).Shrink(loaderMemory)
	loader := s.node.DB.NewBackfiller(t.WriteAt, nil)
	defer loader.Close()
	loader.ReadAt(t.Sent)
	result, moves := &ingestResult{}, t.Indexes
	var newKey []byte
	var paced, sent int64
	err = a.Merge(ctx, t.Layers, t.Span, t.At, jobs.Memory(ctx), func(key, value []byte, position int) (err error) {
		for ; len(moves) > 0 && !bytes.HasPrefix(key, moves[0].From); moves = moves[1:] {
			if bytes.Compare(key, moves[0].From) < 0 {
				return nil
			}
		}
		if len(moves) == 0 || position < moves[0].Base {
			return nil
		}
		move := &moves[0]
		if move.NamesRoles {
			if value, err = catalog.MapLargeObjectRoles(value, t.Roles.Map); err != nil {
				return err
			}
		}
		if result.count(move.Table, len(key)+len(value)); result.Bytes > paced {
			if err := s.node.Admission.Pace(ctx); err != nil {
				return err
			}
			paced = result.Bytes + pageBytes
		}
		if gentle && result.Bytes-sent >= gentleBytes {
			if err := loader.Finish(ctx); err != nil { // The loader can be used again.
				return err
			}
			sent = result.Bytes
		}
		newKey = append(append(newKey[:0], move.To...), key[len(move.From):]...)
		return loader.Add(ctx, newKey, value)
	})
	if err != nil {
		return nil, err
	}
	return result, loader.Finish(ctx)
}

// count records a pair, which is a row of a table unless that is 0.
func (r *ingestResult) count(table catalog.ID, size int) {
	r.Bytes += int64(size)
	if table == 0 {
		return
	}
	if len(r.Rows) == 0 || r.Rows[len(r.Rows)-1].Table != table {
		r.Rows = append(r.Rows, catalog.RowChanges{Table: table})
	}
	r.Rows[len(r.Rows)-1].Inserted++
}
