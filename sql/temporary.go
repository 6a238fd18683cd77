package sql

import (
	"context"

	"github.com/cairndb/cairn/txn"
)

// temporary is what a session has for its temporary relations: a schema that the first one
// makes, and the jobs that drop such schemas once they are released.
type temporary struct {
	schema string
	jobs   []int64
	// onCommit: a table may have to be emptied or dropped by commits.
	onCommit bool
}

func (s *Session) beginTemporary(schema string, job int64) {
	s.temporary.schema, s.temporary.jobs = schema, append(s.temporary.jobs, job)
	s.applyNames()
}

// commitTemporary does what ON COMMIT says.
func (s *Session) commitTemporary(ctx context.Context) error {
	if !s.temporary.onCommit || !s.tx.kv.HasWrites() {
		return nil
	}
	return s.schemaEnv("").EndTemporary(ctx)
}

// discardTemporary is DISCARD TEMP. Like DROP TABLE, it is undone by a rollback.
func (s *Session) discardTemporary(ctx context.Context) error {
	if s.temporary.schema == "" {
		return nil
	}
	if s.tx.readOnly {
		// A read-only transaction cannot write descriptors, so a job drops the relations.
		s.endTemporary()
		return nil
	}
	if err := s.beginStatement(ctx); err != nil {
		return err
	}
	s.tx.statements++
	s.tx.defining = true
	return s.schemaEnv("").DiscardTemporary(txn.OnBehalfOf(ctx, s.tx.kv))
}

// endTemporary gives up the temporary relations, which a job drops.
func (s *Session) endTemporary() {
	for _, job := range s.temporary.jobs {
		s.server.config.Jobs.Release(context.Background(), job)
	}
	if len(s.temporary.jobs) > 0 {
		s.temporary = temporary{}
		s.applyNames()
	}
}
