package transfer

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/retention"
	"github.com/cairndb/cairn/sql/bulkio/objectstore"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// An export marks its directory as unfinished, and finally as complete. By Hadoop's convention, readers skip the files
// whose names begin with an underscore.
const startedPrefix, successMarker = "_STARTED-", "_SUCCESS"

func startedMarker(job int64) string { return fmt.Sprint(startedPrefix, job) }

func filePrefix(job int64) string { return fmt.Sprint("export-", job, "-") }

func protectorOf(job *jobs.Job) string { return fmt.Sprint("export job ", job.ID) }

// protection is how long an export may take, including pauses.
const protection = 7 * 24 * time.Hour

// exportPlan is the snapshot of an export and, for a table, the division of the work.
type exportPlan struct {
	At    hlc.Timestamp `json:"at"`
	Parts []exportPart  `json:"parts"`
}

// exportPart is the work on one range of a table or partition, and also its checkpoint.
type exportPart struct {
	Table catalog.ID  `json:"table"`
	Node  kvpb.NodeID `json:"node"`
	Read  txn.Export  `json:"read"`
	Done  written     `json:"done"`
}

// written counts the output of an export.
type written struct {
	Files []string `json:"files"`
	Rows  int64    `json:"rows"`
	Bytes int64    `json:"bytes"`
}

// requireEmpty returns error 58P02 if a location has any file but the named one.
func requireEmpty(ctx context.Context, store objectstore.Store, except string) error {
	entries, err := store.List(ctx, "")
	for _, e := range entries {
		if e.Name != except {
			return pgerror.Newf(pgerror.DuplicateFile, "%s is not empty", store).WithHint("Export to a new directory.")
		}
	}
	return err
}

func (s *Service) runExport(ctx context.Context, job *jobs.Job) error {
	r, store, err := openJob(job)
	if err != nil {
		return err
	}
	defer store.Close()
	if err := store.Put(ctx, startedMarker(job.ID), []byte("\n")); err != nil {
		return err
	}
	plan, err := jobs.Once(ctx, job, "plan", func() (*exportPlan, error) { return s.planExport(ctx, job, r, store) })
	if err != nil {
		return err
	}
	// This checkpoint keeps a coordinator that has lost its claim from deleting the files of its successor.
	done, err := jobs.Once(ctx, job, "files", func() (written, error) {
		if r.Table == 0 {
			return s.exportQuery(ctx, job, r, plan.At, store)
		}
		return exportParts(ctx, job, r, plan)
	})
	if err != nil {
		return err
	}
	if err := deleteFiles(ctx, store, job.ID, done.Files); err != nil {
		return err
	}
	if err := store.Put(ctx, successMarker, []byte("\n")); err != nil {
		return err
	}
	return s.node.DB.Run(ctx, txn.Options{Name: Export}, func(ctx context.Context, t *txn.Txn) error {
		return job.Succeed(ctx, t, fmt.Sprintf("exported %d rows to %s", done.Rows, store))
	})
}

// deleteFiles removes the files of a job except for some, and then its mark.
func deleteFiles(ctx context.Context, store objectstore.Store, job int64, keep []string) error {
	entries, err := store.List(ctx, "")
	slices.Sort(keep)
	for i := 0; err == nil && i < len(entries); i++ {
		name := entries[i].Name
		if _, kept := slices.BinarySearch(keep, name); !kept && strings.HasPrefix(name, filePrefix(job)) {
			err = store.Delete(ctx, name)
		}
	}
	if err != nil {
		return err
	}
	return store.Delete(ctx, startedMarker(job))
}

func (s *Service) endExport(ctx context.Context, job *jobs.Job, failure error) error {
	_, store, err := openJob(job)
	if err != nil {
		return err
	}
	defer store.Close()
	planned, err := job.Load(ctx, "plan", &exportPlan{})
	if err != nil {
		return err
	}
	if failure != nil && planned { // Without a plan, the directory may be that of another export.
		err = store.Delete(ctx, successMarker)
	}
	if failure != nil && err == nil {
		err = deleteFiles(ctx, store, job.ID, nil)
	}
	if err != nil { // The job must end even if the storage has failed.
		s.node.Logger.Warn("failed to remove the files of an export", "job", job.ID, "error", err)
	}
	return retention.Release(ctx, s.node.DB.NonTransactional(), protectorOf(job))
}

func (s *Service) planExport(
	ctx context.Context, job *jobs.Job, r *Request, store objectstore.Store,
) (*exportPlan, error) {
	db := s.node.DB
	if err := requireEmpty(ctx, store, startedMarker(job.ID)); err != nil {
		return nil, err
	}
	if err := db.PassBarrier(ctx); err != nil {
		return nil, err
	}
	plan := &exportPlan{At: db.Clock().Now()}
	spans := []kvpb.Span{catalog.DescriptorSpan(), {Key: keys.TableMin, EndKey: keys.TableMax}}
	expires := plan.At.Add(protection).Time()
	err := retention.Protect(ctx, db.NonTransactional(), spans, plan.At, protectorOf(job), expires)
	if err != nil || r.Table == 0 {
		return plan, err
	}
	return plan, r.Login.run(ctx, s.node, plan.At,
		func(ctx context.Context, session feature.JobSession) error {
			for ids, i := []catalog.ID{r.Table}, 0; i < len(ids); i++ {
				t, err := findTable(ctx, session, ids[i])
				if err != nil {
					return err
				}
				if err := catalog.RequireRows(ctx, session.Transaction(), t); err != nil {
					return err
				}
				if t.Unpopulated {
					return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
						"materialized view %q has not been populated", t.Name)
				}
				for _, child := range t.Children {
					if child != t.Detaching() && !slices.Contains(ids, child) {
						ids = append(ids, child)
					}
				}
				if session.Transaction().IsTemporary(t) {
					continue
				}
				prefix := t.IndexPrefix(&t.Primary)
				ranges := s.node.RangeSpans(ctx, kvpb.Span{Key: prefix, EndKey: keys.PrefixEnd(prefix)})
				for _, part := range s.node.Subdivide(ranges) {
					plan.Parts = append(plan.Parts,
						exportPart{Table: t.ID, Node: part.Node, Read: txn.Export{Span: part.Span, Until: plan.At}})
				}
			}
			return nil
		})
}

// exportParts writes the files of a table on all nodes, with a checkpoint after each.
func exportParts(ctx context.Context, job *jobs.Job, r *Request, plan *exportPlan) (all written, _ error) {
	homes := make([]kvpb.NodeID, len(plan.Parts))
	for i, part := range plan.Parts {
		homes[i] = part.Node
	}
	job.Expect(int64(len(homes)))
	var mu sync.Mutex // guards all
	err := job.Distribute(ctx, homes, jobs.TasksPerNode(), func(ctx context.Context, i int, w *jobs.Worker) error {
		part := plan.Parts[i]
		if _, err := job.Load(ctx, strconv.Itoa(i), &part); err != nil {
			return err
		}
		for job.Advance(0, part.Done.Bytes); !part.Read.Done(); {
			before := part.Done.Bytes
			if err := w.Call(ctx, &exportTask{Request: *r, Job: job.ID, Number: i, Part: part}, &part); err != nil {
				return err
			}
			if err := job.Store(ctx, strconv.Itoa(i), &part); err != nil {
				return err
			}
			job.Advance(0, part.Done.Bytes-before)
		}
		job.Advance(1, 0)
		mu.Lock()
		defer mu.Unlock()
		all.Files, all.Rows = append(all.Files, part.Done.Files...), all.Rows+part.Done.Rows
		return nil
	})
	return all, err
}
