package schemachange

import (
	"bytes"
	"context"
	"fmt"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/retention"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// This file copies the entries of all indexes of a database without decoding them. See docs/design/branches.md.

const (
	// transactionalCopyBytes is the size up to which a database is copied through the statement's transaction, which
	// needs neither a job nor a protected timestamp.
	transactionalCopyBytes = 1 << 20
	// A copy has about copyTasks tasks, if that keeps their sizes on disk within these bounds. Each costs a search.
	copyTasks                          = 32
	minCopyTaskBytes, maxCopyTaskBytes = 1 << 20, 64 << 20
	// copyPageBytes is the size of one read, which takes about a millisecond.
	copyPageBytes = 256 << 10
	// copyWorkerBytes is the memory of a worker: a page, the two buffers of a txn.Loader, and an SSTable.
	copyWorkerBytes = 16 << 20
	maxCopyWorkers  = 16
	// On a node with clients, one worker sends one SSTable of gentleCopyBytes at a time, because their commits wait
	// for the same disk.
	gentleCopyBytes = 1 << 20
	// copyProtection is the life of the protected timestamp if neither the commit nor the cleanup job releases it.
	copyProtection = 7 * 24 * time.Hour
	// discardTimeout limits the attempt to create a second cleanup job.
	discardTimeout = time.Minute
)

// indexCopy is a part of an index that is to be copied.
type indexCopy struct {
	from, to []byte // the prefixes of the keys
	span     kvpb.Span
	// namesRoles is set for the index with the owners and privileges of large objects.
	namesRoles bool
}

// copyTask is the work that one worker does at a time.
type copyTask struct {
	parts []indexCopy // in the order of their new keys
	bytes int64       // on disk
}

// rowCopier copies the rows of a catalog.DatabaseCopy. Only the statement's goroutine uses its transaction.
type rowCopier struct {
	env      *Env
	plan     *catalog.DatabaseCopy
	progress CopyProgress
	indexes  []indexCopy // in the order of their new keys
	// writeAt is the timestamp of the loaded versions. Because it is fixed, a delayed request cannot undo a later write
	// of a client.
	writeAt hlc.Timestamp
	// gentleTurn is held by the one worker that may run on a node with clients.
	gentleTurn chan struct{}
}

func newRowCopier(env *Env, plan *catalog.DatabaseCopy, progress CopyProgress) *rowCopier {
	c := &rowCopier{env: env, plan: plan, progress: progress, gentleTurn: make(chan struct{}, 1)}
	for n, t := range plan.Tables {
		targets := t.To.DataPrefixes()
		for i, prefix := range t.From.DataPrefixes() {
			c.indexes = append(c.indexes, indexCopy{
				from: prefix, to: targets[i], span: prefixSpan(prefix), namesRoles: n == len(plan.Tables)-1 && i == 0,
			})
		}
	}
	slices.SortFunc(c.indexes, func(a, b indexCopy) int { return bytes.Compare(a.to, b.to) })
	return c
}

// run copies all rows. Afterwards the statement's transaction sees them.
func (c *rowCopier) run(ctx context.Context) error {
	for _, t := range c.plan.Tables[:len(c.plan.Tables)-1] {
		if err := c.env.session.AuditAccess(t.From, catalog.ReadAccess, true); err != nil {
			return err
		}
	}
	if done, err := c.copySmall(ctx); done || err != nil {
		return err
	}
	c.env.session.ReleaseSlot()
	if err := c.protect(ctx); err != nil {
		return err
	}
	tasks, err := c.divide(ctx)
	if err != nil {
		return err
	}
	c.writeAt = c.env.tx.db.Clock().Now()
	if err := c.load(ctx, tasks); err != nil {
		return err
	}
	return c.env.tx.kv.RefreshToPresent(ctx)
}

// beginRead returns a transaction that sees the original.
func (c *rowCopier) beginRead(ctx context.Context) (_ *txn.Txn, end func()) {
	db, at := c.env.tx.db, c.plan.Original.At
	if faultinject.Broken(faultinject.CopiesReadOneSnapshot) {
		at = db.Clock().Now()
	}
	reader := db.Begin(txn.Options{Name: "copy database", ReadOnly: true, AsOf: at})
	return reader, func() { _ = reader.Rollback(context.WithoutCancel(ctx)) } // It has written nothing.
}

// translate returns the pair that an entry has in the copy. It appends the key to buffer.
func (c *rowCopier) translate(buffer []byte, ix *indexCopy, row *kvpb.KeyValue) (key, value []byte, err error) {
	value = row.Value
	if ix.namesRoles {
		value, err = catalog.MapLargeObjectRoles(value, c.plan.Original.PresentRoleID)
	}
	return append(append(buffer, ix.to...), row.Key[len(ix.from):]...), value, err
}

// copySmall copies the database if it has less than transactionalCopyBytes, and otherwise writes nothing.
func (c *rowCopier) copySmall(ctx context.Context) (done bool, _ error) {
	reader, end := c.beginRead(ctx)
	defer end()
	writes, left := &txn.Batch{}, int64(transactionalCopyBytes)
	for indexes := range slices.Chunk(c.indexes, 256) {
		reads := &txn.Batch{TargetBytes: left}
		for _, ix := range indexes {
			reads.Requests = append(reads.Requests,
				kvpb.Request{Kind: kvpb.Scan, Key: ix.span.Key, EndKey: ix.span.EndKey})
		}
		responses, err := reader.Send(ctx, reads)
		if err != nil || slices.ContainsFunc(responses, func(r kvpb.Response) bool { return r.Resume != nil }) {
			return false, err
		}
		for i, r := range responses {
			for _, row := range r.Rows {
				key, value, err := c.translate(nil, &indexes[i], &row)
				if err != nil {
					return false, err
				}
				writes.Requests = append(writes.Requests, kvpb.Request{Kind: kvpb.Put, Key: key, Value: value})
				left -= int64(len(key) + len(value))
			}
			if left <= 0 {
				return false, nil
			}
		}
	}
	if len(writes.Requests) == 0 {
		return true, nil
	}
	_, err := c.env.tx.kv.Send(ctx, writes)
	return true, err
}

// protect keeps the original's versions until the transaction ends, even if its tables are dropped. It also creates the
// job that releases them and deletes the loaded data unless the transaction commits.
func (c *rowCopier) protect(ctx context.Context) error {
	cl := &c.env.cleanup
	loaded := clearPayload{NeverVisible: true, Protection: fmt.Sprint("copy to database ", c.plan.Database.ID)}
	for _, t := range c.plan.Tables {
		loaded.addRelation(t.To)
	}
	keep, err := cl.clearUnlessKept(ctx, loaded)
	if err != nil {
		return err
	}
	keep()
	mayCommit := false
	cl.catalog.OnBeforeCommit(func(ctx context.Context) error {
		mayCommit = true
		release := retention.ReleaseRequest(loaded.Protection)
		_, err := c.env.tx.kv.Send(ctx, &txn.Batch{Requests: []kvpb.Request{release}})
		return err
	})
	cl.catalog.OnEnd(func(ctx context.Context) {
		if mayCommit {
			return
		}
		// If this node has lost its claim, another one may have run the job while this one was still loading.
		ctx, cancel := context.WithTimeout(ctx, discardTimeout)
		defer cancel()
		if job, err := cl.holdClear(ctx, loaded); err == nil {
			cl.jobs.Release(ctx, job)
		}
	})
	var spans []kvpb.Span
	for _, ix := range c.indexes {
		spans = append(spans, ix.span)
	}
	for _, q := range catalog.Only[*catalog.Sequence](c.plan.Original.Objects) {
		spans = append(spans, prefixSpan(q.Key()))
	}
	expires := cl.db.Clock().Now().Add(copyProtection).Time()
	return retention.Protect(ctx, cl.db.NonTransactional(), spans, c.plan.Original.At, loaded.Protection, expires)
}

// divide cuts large indexes into tasks, and combines small ones so that they share an SSTable.
func (c *rowCopier) divide(ctx context.Context) (_ []copyTask, err error) {
	sizes, total := make([]int64, len(c.indexes)), int64(0)
	for i, ix := range c.indexes {
		if _, sizes[i], err = c.env.tx.db.Sample(ctx, ix.span, 0); err != nil {
			return nil, err
		}
		total += sizes[i]
	}
	tasks, taskBytes := []copyTask{{}}, min(max(total/copyTasks, minCopyTaskBytes), maxCopyTaskBytes)
	for i, rest := range c.indexes {
		var cuts []txn.Part
		if sizes[i] > taskBytes {
			if cuts, _, err = c.env.tx.db.Sample(ctx, rest.span, taskBytes); err != nil {
				return nil, err
			}
		}
		if tasks[len(tasks)-1].bytes >= taskBytes {
			tasks = append(tasks, copyTask{})
		}
		add := func(part indexCopy) {
			last := &tasks[len(tasks)-1]
			last.parts = append(last.parts, part)
			last.bytes += sizes[i] / int64(len(cuts)+1)
		}
		for _, cut := range cuts {
			if bytes.Compare(rest.span.Key, cut.Key) < 0 {
				part := rest
				part.span.EndKey, rest.span.Key = cut.Key, cut.Key
				add(part)
			}
			tasks = append(tasks, copyTask{})
		}
		add(rest)
	}
	return tasks, nil
}

// load runs the tasks on as many workers as the processors and the session's memory allow.
func (c *rowCopier) load(ctx context.Context, tasks []copyTask) error {
	waiting, finished := make(chan copyTask, len(tasks)), make(chan int64, len(tasks))
	var done, total int64
	for _, task := range tasks {
		waiting <- task
		total += task.bytes
	}
	close(waiting)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	workers, running := errgroup.WithContext(ctx)
	// A worker waits for the disk or for replication about half of the time.
	for i := range min(len(tasks), 2*runtime.GOMAXPROCS(0), maxCopyWorkers) {
		if err := c.env.types.Budget.Grow(copyWorkerBytes); err != nil && i == 0 {
			return err
		} else if err != nil {
			break
		}
		defer c.env.types.Budget.Shrink(copyWorkerBytes)
		workers.Go(func() error {
			defer budget.Join(ctx)()
			return pgerror.Guard(func() error { return c.work(running, waiting, finished) })
		})
	}
	for range tasks {
		select {
		case <-running.Done():
			return workers.Wait()
		case size := <-finished:
			done += size
		}
		if c.progress == nil {
			continue
		}
		if err := c.progress(done, total); err != nil {
			cancel()
			_ = workers.Wait() // The workers have been canceled.
			return err
		}
	}
	return workers.Wait()
}

// copyWorker has the buffers that one goroutine uses for all of its tasks.
type copyWorker struct {
	*rowCopier
	reader *txn.Txn
	loader *txn.Loader
	page   kvpb.Buffer
	key    []byte
}

// work runs tasks until none is waiting, and reports the size of each.
func (c *rowCopier) work(ctx context.Context, waiting <-chan copyTask, finished chan<- int64) error {
	reader, end := c.beginRead(ctx)
	defer end()
	w := &copyWorker{rowCopier: c, reader: reader, loader: c.env.tx.db.NewBackfiller(c.writeAt, nil)}
	defer w.loader.Close()
	for task := range waiting {
		if err := w.copyTask(ctx, task); err != nil {
			return err
		}
		finished <- task.bytes
	}
	return nil
}

func (w *copyWorker) copyTask(ctx context.Context, task copyTask) error {
	gentle := w.env.session.HasClients()
	if gentle {
		select {
		case w.gentleTurn <- struct{}{}:
			defer func() { <-w.gentleTurn }()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	pages := 0
	for _, part := range task.parts {
		for {
			more, err := w.copyPage(ctx, &part)
			if err != nil {
				return err
			}
			if !more {
				break
			}
			pages++
			if gentle && pages%(gentleCopyBytes/copyPageBytes) == 0 {
				if err := w.loader.Finish(ctx); err != nil { // The loader can be used again.
					return err
				}
			}
		}
	}
	return w.loader.Finish(ctx)
}

// copyPage passes the first entries of a part to the loader, and removes them from the part.
func (w *copyWorker) copyPage(ctx context.Context, part *indexCopy) (more bool, _ error) {
	if err := w.env.session.Pace(ctx); err != nil {
		return false, err
	}
	found, err := w.reader.Send(ctx, &txn.Batch{
		Requests:    []kvpb.Request{{Kind: kvpb.Scan, Key: part.span.Key, EndKey: part.span.EndKey, Buffer: &w.page}},
		TargetBytes: copyPageBytes, Untracked: true,
	})
	if err != nil {
		return false, err
	}
	now, page := w.env.tx.db.Clock().Now(), &found[0]
	for i := range page.Rows {
		var value []byte
		if w.key, value, err = w.translate(w.key[:0], part, &page.Rows[i]); err != nil {
			return false, err
		}
		w.loader.ReadAt(now) // No client has written to the copy up to now.
		if err := w.loader.Add(ctx, w.key, value); err != nil {
			return false, err
		}
	}
	if page.Resume != nil {
		part.span.Key = page.Resume.Key
	}
	return page.Resume != nil, nil
}
