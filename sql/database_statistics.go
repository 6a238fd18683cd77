package sql

import (
	"context"
	"sync/atomic"

	"github.com/cairndb/cairn/sql/catalog"
)

// databaseCounters count what this node's sessions have done in one database since the node started.
type databaseCounters struct {
	sessions, commits, rollbacks, deadlocks atomic.Int64
	inserted, updated, deleted              atomic.Int64
}

// maxCountedDatabases limits Server.databases, which does not learn of dropped databases.
const maxCountedDatabases = 10_000

// countersOf returns the counters of a database, and creates them if necessary.
func (s *Server) countersOf(database catalog.ID) *databaseCounters {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.databases[database]
	if c == nil {
		if s.databases == nil || len(s.databases) >= maxCountedDatabases {
			s.databases = map[catalog.ID]*databaseCounters{}
		}
		c = &databaseCounters{}
		s.databases[database] = c
	}
	return c
}

func (c *databaseCounters) addCommit(changes []catalog.RowChanges) {
	c.commits.Add(1)
	for i := range changes {
		c.inserted.Add(changes[i].Inserted)
		c.updated.Add(changes[i].Updated)
		c.deleted.Add(changes[i].Deleted)
	}
}

// DatabaseStatistics implements catalog.SessionState.
func (s *sessionFunctions) DatabaseStatistics(database catalog.ID) catalog.DatabaseStatistics {
	c := s.server.countersOf(database)
	return catalog.DatabaseStatistics{
		Sessions: c.sessions.Load(), Commits: c.commits.Load(), Rollbacks: c.rollbacks.Load(),
		Deadlocks: c.deadlocks.Load(), Inserted: c.inserted.Load(), Updated: c.updated.Load(),
		Deleted: c.deleted.Load(),
		Since:   s.server.started,
	}
}

// TransactionChanges implements catalog.SessionState.
func (s *sessionFunctions) TransactionChanges() []catalog.RowChanges { return s.tx.changed }

// Scans implements catalog.SessionState.
func (s *sessionFunctions) Scans(ctx context.Context) map[catalog.ID]int64 {
	return s.server.askAll(ctx, &PeerRequest{Scans: true}).Scans
}
