package backup

import (
	"bytes"
	"context"
	"runtime"
	"slices"
	"sort"
	"strconv"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/feature/backup/archive"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/txn"
)

const (
	// pageBytes is the size of one read. It bounds the time for which a client's request can wait for the processor.
	pageBytes = 128 << 10
	// fileBytes is the size of a data file before compression.
	fileBytes = 32 << 20
)

// exportPart is the work of a backup on a part of a range: either snapshots or histories, in key order. It is also the
// checkpoint of that work.
type exportPart struct {
	Node  kvpb.NodeID    `json:"node"`  // the leaseholder
	Work  int64          `json:"work"`  // the estimated number of bytes
	Reads []txn.Export   `json:"reads"` // those that remain
	Files []archive.File `json:"files,omitempty"`
}

// planExports divides the reads of the backup at a position of its chain into parts.
func (s *Service) planExports(ctx context.Context, indexes []archive.Index, position int) ([]exportPart, error) {
	var snapshots, histories []txn.Export
	for _, ix := range indexes {
		if ix.Base == position {
			snapshots = append(snapshots, txn.Export{Span: spanOf(ix.Prefix), Until: ix.From})
		}
		if ix.From.Less(ix.To) {
			histories = append(histories, txn.Export{Span: spanOf(ix.Prefix), Since: ix.From, Until: ix.To})
		}
	}
	colocated, err := s.divideColocated(ctx, indexes)
	if err != nil {
		return nil, err
	}
	ranges := append(s.node.RangeSpans(ctx, kvpb.Span{Key: keys.TableMin, EndKey: keys.ColocatedMin}), colocated...)
	divided := s.node.Subdivide(ranges)
	parts := divideByRange(snapshots, divided)
	for i := range parts {
		first := parts[i].Reads[0].Span
		if first.InOneIndex() {
			parts[i].Work = fileBytes
			continue
		}
		response, err := s.send(ctx, kvpb.Request{Kind: kvpb.RangeStats, Key: first.Key})
		if err != nil {
			return nil, err
		}
		whole := ranges[countEndedBy(ranges, first.Key)].Span
		shares := countEndedBy(divided, whole.EndKey) - countEndedBy(divided, whole.Key)
		parts[i].Work += response.Stats.LiveBytes / int64(shares)
	}
	return append(parts, divideByRange(histories, ranges)...), nil
}

// countEndedBy returns how many of some sorted spans end at or before a key.
func countEndedBy(spans []exec.RangeSpan, key []byte) int {
	return sort.Search(len(spans), func(i int) bool { return bytes.Compare(key, spans[i].Span.EndKey) < 0 })
}

// colocatedPartBytes is the size on disk from which colocated data is worth a part, and thus a file, of its own.
const colocatedPartBytes = fileBytes / 4

// divideColocated divides the colocated ones of some sorted indexes at the bounds of ranges. Each index has a span in
// each range of its group, so it joins consecutive spans until they are large enough, also across indexes.
func (s *Service) divideColocated(ctx context.Context, indexes []archive.Index) (parts []exec.RangeSpan, _ error) {
	missingBytes := int64(0)
	for _, ix := range indexes {
		if keys.GroupOf(ix.Prefix) == nil {
			continue
		}
		for _, r := range s.node.RangeSpans(ctx, spanOf(ix.Prefix)) {
			_, size, err := s.node.DB.Sample(ctx, r.Span, 0)
			if err != nil {
				return nil, err
			}
			if missingBytes <= 0 || size >= colocatedPartBytes {
				parts, missingBytes = append(parts, r), colocatedPartBytes
			}
			parts[len(parts)-1].Span.EndKey, missingBytes = r.Span.EndKey, missingBytes-size
		}
	}
	return parts, nil
}

// divideByRange cuts sorted reads at the bounds of ranges, and returns a part for each range that has some.
func divideByRange(reads []txn.Export, ranges []exec.RangeSpan) (parts []exportPart) {
	for _, r := range ranges {
		part := exportPart{Node: r.Node, Work: fileBytes / 8}
		for len(reads) > 0 && bytes.Compare(reads[0].Span.Key, r.Span.EndKey) < 0 {
			read := reads[0]
			if bytes.Compare(r.Span.EndKey, read.Span.EndKey) < 0 {
				read.Span.EndKey, reads[0].Span.Key = r.Span.EndKey, r.Span.EndKey
			} else {
				reads = reads[1:]
			}
			part.Reads = append(part.Reads, read)
		}
		if len(part.Reads) > 0 {
			parts = append(parts, part)
		}
	}
	return parts
}

// exportParts writes the data files of a backup on all nodes, with a checkpoint after each, and returns them.
func exportParts(ctx context.Context, job *jobs.Job, plan *backupPlan, to access) ([]archive.File, error) {
	var homes []kvpb.NodeID
	var total int64
	for _, part := range plan.Parts {
		homes, total = append(homes, part.Node), total+part.Work
	}
	job.Expect(total)
	files := make([][]archive.File, len(plan.Parts))
	err := job.Distribute(ctx, homes, jobs.TasksPerNode(), func(ctx context.Context, i int, w *jobs.Worker) error {
		var part exportPart
		if found, err := job.Load(ctx, strconv.Itoa(i), &part); err != nil {
			return err
		} else if !found {
			part = plan.Parts[i]
		}
		for left := part.Work; ; {
			for _, f := range part.Files[len(files[i]):] {
				job.Advance(min(left, f.Bytes), f.Bytes)
				left -= min(left, f.Bytes)
			}
			files[i] = part.Files
			if len(part.Reads) == 0 {
				job.Advance(left, 0)
				return nil
			}
			var rest exportPart
			if err := w.Call(ctx, &exportTask{To: to, Backup: plan.Manifest.ID, Reads: part.Reads}, &rest); err != nil {
				return err
			}
			part.Reads, part.Files = rest.Reads, append(part.Files, rest.Files...)
			if err := job.Store(ctx, strconv.Itoa(i), &part); err != nil {
				return err
			}
		}
	})
	return slices.Concat(files...), err
}

// exportTask asks a node to write one file of a backup.
type exportTask struct {
	To     access       `json:"to"`
	Backup string       `json:"backup"`
	Reads  []txn.Export `json:"reads"`
	// Follows is set if Backup is a segment of an archive, and is the backup before it. Such a task does not yield to
	// statements, because the archive would then fall behind whenever the cluster is busy.
	Follows string `json:"follows,omitempty"`
}

// export runs an exportTask. It returns the file, unless the reads were empty, and the reads that did not fit in it.
func (s *Service) export(ctx context.Context, t *exportTask) (*exportPart, error) {
	a, err := t.To.open()
	if err != nil {
		return nil, err
	}
	defer a.Store.Close()
	pace := func(ctx context.Context) error {
		runtime.Gosched()
		return ctx.Err()
	}
	if t.Follows == "" {
		pace, err = s.node.Admission.Pace, a.CheckBegun(ctx, t.Backup)
	} else {
		err = a.CheckCommitted(ctx, t.Follows)
	}
	if err != nil {
		return nil, err
	}
	w, rest := a.NewWriter(t.Backup), &exportPart{Reads: t.Reads}
	var buffer kvpb.Buffer
	var charged int64
	defer func() { jobs.Memory(ctx).Shrink(charged) }()
	for len(rest.Reads) > 0 && w.Bytes() < fileBytes {
		if err := pace(ctx); err != nil {
			return nil, err
		}
		if err := s.exportPage(ctx, &rest.Reads[0], &buffer, w); err != nil {
			return nil, err
		}
		if rest.Reads[0].Done() {
			rest.Reads = rest.Reads[1:]
		}
		if jobs.Memory(ctx).Grow(w.Memory()-charged) != nil {
			break // A node that is short of memory writes smaller files.
		}
		charged = w.Memory()
	}
	if w.Bytes() == 0 {
		return rest, nil
	}
	file, err := w.Finish(ctx)
	rest.Files = append(rest.Files, file)
	return rest, err
}

func (s *Service) exportPage(ctx context.Context, read *txn.Export, buffer *kvpb.Buffer, w *archive.Writer) error {
	rows, err := s.node.DB.Export(ctx, read, pageBytes, buffer)
	if err != nil {
		return explainCollected(err)
	}
	for _, v := range rows {
		if read.Since.IsEmpty() {
			v.Timestamp = hlc.Timestamp{}
		}
		if err := w.Add(v); err != nil {
			return err
		}
	}
	return nil
}
