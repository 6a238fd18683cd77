package monitor

import (
	"sync"
	"sync/atomic"

	"github.com/cairndb/cairn/sql/catalog"
)

// Counters count what this node's sessions have done in one database since the node started.
type Counters struct {
	Sessions, Rollbacks, Deadlocks      atomic.Int64
	commits, inserted, updated, deleted atomic.Int64
}

// Databases holds a node's Counters. It is safe for concurrent use, and the zero value is empty.
type Databases struct {
	mu   sync.Mutex
	byID map[catalog.ID]*Counters
}

// maxCountedDatabases limits Databases, which does not learn of dropped databases.
const maxCountedDatabases = 10_000

// Of returns the counters of a database, and creates them if necessary.
func (d *Databases) Of(database catalog.ID) *Counters {
	d.mu.Lock()
	defer d.mu.Unlock()
	c := d.byID[database]
	if c == nil {
		if d.byID == nil || len(d.byID) >= maxCountedDatabases {
			d.byID = map[catalog.ID]*Counters{}
		}
		c = &Counters{}
		d.byID[database] = c
	}
	return c
}

// AddCommit counts a transaction that has committed.
func (c *Counters) AddCommit(changes []catalog.RowChanges) {
	c.commits.Add(1)
	for i := range changes {
		c.inserted.Add(changes[i].Inserted)
		c.updated.Add(changes[i].Updated)
		c.deleted.Add(changes[i].Deleted)
	}
}

// Read returns the counters. since is the timestamptz at which the node started.
func (c *Counters) Read(since int64) catalog.DatabaseStatistics {
	return catalog.DatabaseStatistics{
		Sessions: c.Sessions.Load(), Commits: c.commits.Load(), Rollbacks: c.Rollbacks.Load(),
		Deadlocks: c.Deadlocks.Load(), Inserted: c.inserted.Load(), Updated: c.updated.Load(),
		Deleted: c.deleted.Load(), Since: since,
	}
}
