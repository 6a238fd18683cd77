package scope

import (
	"context"
	"time"

	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/session/advisory"
	"github.com/cairndb/cairn/sql/session/forward"
)

// Temporary tracks a session's temporary schema, which is created together with its first temporary relation.
type Temporary struct {
	Jobs     *jobs.Registry
	Advisory *advisory.Locks
	Scope    *Scope

	// Holder is the process that holds the session's jobs. Gateway is set in a delegate, where that is another one.
	Holder  jobs.Holder
	Gateway forward.Gateway

	// jobs are the IDs of cleanup jobs, each of which drops such a schema once the session releases the job, normally
	// when it ends.
	jobs []int64
	// OnCommit is set if a table may have an ON COMMIT DELETE ROWS or ON COMMIT DROP action.
	OnCommit bool
}

// Begin records a new temporary schema and the job that will drop it, which has been created for Holder.
func (tmp *Temporary) Begin(schema string, job int64) {
	if tmp.Gateway != nil { // The call fails only if the session is ending, and then the job's claim expires.
		_, _ = tmp.Gateway(context.Background(), &forward.Call{Kind: forward.BeginTemporary, Name: schema, Number: job})
	} else {
		tmp.Jobs.Hold(job)
		tmp.jobs = append(tmp.jobs, job)
	}
	tmp.Use(schema)
}

// Use sets the name of the temporary schema. A delegate calls it for one that its gateway has.
func (tmp *Temporary) Use(schema string) {
	if tmp.Scope.TemporarySchema != schema {
		tmp.Scope.TemporarySchema = schema
		tmp.Scope.ApplyNames()
	}
}

// End releases the jobs that drop the session's temporary relations.
func (tmp *Temporary) End() {
	if tmp.Gateway != nil && tmp.Scope.TemporarySchema != "" {
		_, _ = tmp.Gateway(context.Background(), &forward.Call{Kind: forward.EndTemporary}) // as in Begin
	}
	for _, job := range tmp.jobs {
		tmp.Jobs.Release(context.Background(), job)
	}
	tmp.Forget()
}

// Forget forgets the temporary schema without dropping it.
func (tmp *Temporary) Forget() {
	if tmp.Scope.TemporarySchema != "" {
		tmp.jobs, tmp.OnCommit = nil, false
		tmp.Use("")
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
