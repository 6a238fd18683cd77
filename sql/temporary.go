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
	schema string
	jobs   []int64
	// onCommit is set if a table may have an ON COMMIT DELETE ROWS or ON COMMIT DROP action.
	onCommit bool
}

func (s *Session) beginTemporary(schema string, job int64) {
	s.temporary.schema, s.temporary.jobs = schema, append(s.temporary.jobs, job)
	s.applyNames()
}

// commitTemporary runs the ON COMMIT actions of temporary tables.
func (s *Session) commitTemporary(ctx context.Context) error {
	if !s.temporary.onCommit || !s.tx.kv.HasWrites() {
		return nil
	}
	return s.schemaEnv("", nil).EndTemporary(ctx)
}

// discardTemporary runs DISCARD TEMP. Like DROP TABLE, it is undone by a rollback.
func (s *Session) discardTemporary(ctx context.Context) error {
	if s.temporary.schema == "" {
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
		s.endTemporary()
		return nil
	}
	if err := s.beginStatement(ctx); err != nil {
		return err
	}
	s.tx.statements++
	s.tx.ranDDL = true
	return s.schemaEnv("", nil).DiscardTemporary(txn.OnBehalfOf(ctx, s.tx.kv))
}

// endTemporary releases the jobs that drop the session's temporary relations.
func (s *Session) endTemporary() {
	for _, job := range s.temporary.jobs {
		s.server.config.Jobs.Release(context.Background(), job)
	}
	if len(s.temporary.jobs) > 0 {
		s.temporary = temporary{}
		s.applyNames()
	}
}

// maxCleanupWait is the longest time for which a session that has ended keeps its advisory locks.
const maxCleanupWait = 2 * time.Second

// closeTemporary is endTemporary for the end of the session. If the session holds advisory locks, it waits for the
// relations to be dropped, because PostgreSQL drops them before the next holder of a lock can look.
func (s *Session) closeTemporary() {
	jobs := s.temporary.jobs
	if s.endTemporary(); len(s.advisory.held) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), maxCleanupWait)
	defer cancel()
	for _, job := range jobs {
		s.server.config.Jobs.Await(ctx, job)
	}
}
