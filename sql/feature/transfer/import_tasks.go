package transfer

import (
	"context"
	"sync/atomic"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/bulkio/copyio"
	"github.com/cairndb/cairn/sql/bulkio/objectstore"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/schemachange"
)

// taskBytes is the size of the files of one task, unless that would leave nodes idle. A task sorts its index entries,
// so larger tasks cause less compaction.
const taskBytes = 128 << 20

// loadTask asks a node to add the rows of some files to a bulk load. It is not idempotent, because defaults such as
// nextval would give the rows other keys. If it fails, the job abandons the load and begins another.
type loadTask struct {
	Request Request                 `json:"request"`
	Target  schemachange.LoadTarget `json:"target"`
	Columns []string                `json:"columns"`
	Files   []objectstore.Entry     `json:"files"`
	// InParent is as in inputFiles.
	InParent bool `json:"inParent"`
}

type loadResult struct {
	Rows int64         `json:"rows"`
	Now  hlc.Timestamp `json:"now"`
}

// IsDivisible implements schemachange.DivisibleSource.
func (f *fileSource) IsDivisible() bool { return len(f.files) > 1 && f.workers() > 1 }

func (f *fileSource) workers() int { return len(f.job.Nodes()) * jobs.TasksPerNode() }

// LoadInTasks implements schemachange.DivisibleSource.
func (f *fileSource) LoadInTasks(ctx context.Context, target schemachange.LoadTarget) (int64, error) {
	groups := groupFiles(f.files, min(taskBytes, f.bytes/int64(f.workers())))
	var columns []string
	for _, c := range f.columns {
		columns = append(columns, c.Name)
	}
	var rows atomic.Int64
	anywhere := make([]kvpb.NodeID, len(groups))
	err := f.job.Distribute(ctx, anywhere, jobs.TasksPerNode(), func(ctx context.Context, i int, w *jobs.Worker) error {
		task := &loadTask{Request: *f.request, Target: target, Columns: columns, Files: groups[i], InParent: f.inParent}
		var result loadResult
		if err := w.CallOnce(ctx, task, &result); err != nil {
			return err
		}
		if err := f.service.node.DB.Clock().Update(result.Now); err != nil {
			return err
		}
		rows.Add(result.Rows)
		f.job.Advance(sizeOf(groups[i]), sizeOf(groups[i]))
		return nil
	})
	return rows.Load(), err
}

// groupFiles divides files into consecutive groups of about the given size, because the files of a sorted table then
// give SSTables that do not overlap.
func groupFiles(files []objectstore.Entry, bytes int64) (groups [][]objectstore.Entry) {
	for len(files) > 0 {
		n, size := 1, files[0].Size
		for ; n < len(files) && size+files[n].Size/2 < bytes; n++ {
			size += files[n].Size
		}
		groups, files = append(groups, files[:n]), files[n:]
	}
	return groups
}

// loadFiles runs a loadTask.
func (s *Service) loadFiles(ctx context.Context, task *loadTask) (*loadResult, error) {
	location, err := objectstore.Open(task.Request.Location)
	if err != nil {
		return nil, err
	}
	defer location.Close()
	in := &inputFiles{store: location, files: task.Files, memory: jobs.Memory(ctx)}
	if task.InParent {
		in.store, _ = location.Parent()
	}
	result, login := &loadResult{}, task.Request.Login
	err = login.run(ctx, s.node, hlc.Timestamp{},
		func(ctx context.Context, session feature.JobSession) error {
			open := func(t *catalog.Table, columns []*catalog.Column) (copyio.Source, error) {
				return s.newFileSource(ctx, &task.Request, in, t, columns), nil
			}
			result.Rows, err = session.Load(ctx, task.Target, task.Columns, open)
			return err
		})
	result.Now = s.node.DB.Clock().Now()
	return result, err
}
