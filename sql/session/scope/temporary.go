package scope

import (
	"context"
	"time"

	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/session/advisory"
)

// Temporary tracks a session's temporary schema, which is created together with its first temporary relation.
type Temporary struct {
	Jobs     *jobs.Registry
	Advisory *advisory.Locks
	Scope    *Scope

	// jobs are the IDs of cleanup jobs, each of which drops such a schema once the session releases the job, normally
	// when it ends.
	jobs []int64
	// OnCommit is set if a table may have an ON COMMIT DELETE ROWS or ON COMMIT DROP action.
	OnCommit bool
}

// Begin records a new temporary schema and the job that will drop it.
func (tmp *Temporary) Begin(schema string, job int64) {
	tmp.Scope.TemporarySchema, tmp.jobs = schema, append(tmp.jobs, job)
	tmp.Scope.ApplyNames()
}

// End releases the jobs that drop the session's temporary relations.
func (tmp *Temporary) End() {
	for _, job := range tmp.jobs {
		tmp.Jobs.Release(context.Background(), job)
	}
	if len(tmp.jobs) > 0 {
		tmp.Scope.TemporarySchema, tmp.jobs, tmp.OnCommit = "", nil, false
		tmp.Scope.ApplyNames()
	}
}

// maxCleanupWait is the longest time for which a session that has ended keeps its advisory locks.
const maxCleanupWait = 2 * time.Second

// Close calls End when the session ends. If the session holds advisory locks, it waits for the relations to be dropped,
// because PostgreSQL drops them before the next holder of a lock can look.
func (tmp *Temporary) Close() {
	jobs := tmp.jobs
	tmp.End()
	if !tmp.Advisory.HoldsAny() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), maxCleanupWait)
	defer cancel()
	for _, job := range jobs {
		tmp.Jobs.Await(ctx, job)
	}
}
