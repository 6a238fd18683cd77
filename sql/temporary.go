package sql

import (
	"context"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// temporary tracks a session's temporary relations. The field schema is the name of the session's temporary schema,
// which is created together with its first temporary relation. jobs are the IDs of cleanup jobs, each of which drops
// such a schema once the session releases the job, normally when it ends.
type temporary struct {
	session *Session
	schema  string
	jobs    []int64
	// onCommit is set if a table may have an ON COMMIT DELETE ROWS or ON COMMIT DROP action.
	onCommit bool
}

func (tmp *temporary) begin(schema string, job int64) {
	tmp.schema, tmp.jobs = schema, append(tmp.jobs, job)
	tmp.session.settings.applyNames()
}

// commit runs the ON COMMIT actions of temporary tables.
func (tmp *temporary) commit(ctx context.Context) error {
	if !tmp.onCommit || !tmp.session.tx.kv.HasWrites() {
		return nil
	}
	return tmp.session.schemaEnv().EndTemporary(ctx)
}

// discard runs DISCARD TEMP. Like DROP TABLE, it is undone by a rollback.
func (tmp *temporary) discard(ctx context.Context) error {
	s := tmp.session
	if tmp.schema == "" {
		return nil
	}
	inUse, _ := s.tablesInUse()
	for _, t := range inUse {
		if s.tx.catalog != nil && s.tx.catalog.IsTemporary(t) {
			return pgerror.Newf(pgerror.ObjectInUse,
				"cannot DROP TABLE %q because it is being used by active queries in this session", t.Name)
		}
	}
	if s.tx.readOnly {
		// A read-only transaction cannot write descriptors, so a job drops the relations.
		s.preventRetry()
		tmp.end()
		return nil
	}
	if err := s.beginStatement(ctx); err != nil {
		return err
	}
	s.tx.statements++
	s.tx.ranDDL = true
	return s.schemaEnv().DiscardTemporary(txn.OnBehalfOf(ctx, s.tx.kv))
}

// end releases the jobs that drop the session's temporary relations.
func (tmp *temporary) end() {
	s := tmp.session
	for _, job := range tmp.jobs {
		s.server.config.Jobs.Release(context.Background(), job)
	}
	if len(tmp.jobs) > 0 {
		*tmp = temporary{session: tmp.session}
		s.settings.applyNames()
	}
}

// maxCleanupWait is the longest time for which a session that has ended keeps its advisory locks.
const maxCleanupWait = 2 * time.Second

// close calls end when the session ends. If the session holds advisory locks, it waits for the
// relations to be dropped, because PostgreSQL drops them before the next holder of a lock can look.
func (tmp *temporary) close() {
	jobs := tmp.jobs
	if tmp.end(); len(tmp.session.advisory.held) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), maxCleanupWait)
	defer cancel()
	for _, job := range jobs {
		tmp.session.server.config.Jobs.Await(ctx, job)
	}
}
