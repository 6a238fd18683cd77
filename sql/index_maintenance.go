package sql

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/sql/access"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// indexMaintainer vacuums the tables whose GIN indexes may have many stale rows, and rebuilds the vector indexes of
// tables that have outgrown their centroids. It runs VACUUM and REINDEX CONCURRENTLY in a session of its own, for one
// table at a time. The work is not recorded anywhere: if the node stops, the next write to the table starts it again.
type indexMaintainer struct {
	server *Server

	mu sync.Mutex // guards the fields below
	// tables have been written and may need maintenance.
	tables          []catalog.ID
	running, closed bool
	done            sync.WaitGroup
}

// usesSegments reports whether a table has an index that VACUUM cleans.
func usesSegments(t *catalog.Table) bool {
	return slices.ContainsFunc(t.Indexes, func(ix catalog.Index) bool { return access.UsesSegments(&ix) })
}

// tableChanged is called after the row counts of a table have been stored.
func (m *indexMaintainer) tableChanged(id catalog.ID) {
	t := m.server.config.Catalog.Table(id)
	isVector := func(ix catalog.Index) bool { return access.MethodOf(&ix).IsVector() }
	if t == nil || !t.AnalyzesAutomatically() || !usesSegments(t) && !slices.ContainsFunc(t.Indexes, isVector) {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed || slices.Contains(m.tables, id) {
		return
	}
	if m.tables = append(m.tables, id); !m.running {
		m.running = true
		m.done.Go(m.run)
	}
}

func (m *indexMaintainer) run() {
	for {
		m.mu.Lock()
		if m.running = len(m.tables) > 0 && !m.closed; !m.running {
			m.mu.Unlock()
			return
		}
		id := m.tables[0]
		m.tables = m.tables[1:]
		m.mu.Unlock()
		if err := m.maintain(id); err != nil {
			m.server.config.Logger.Warn("failed to maintain the indexes of a table", "table", id, "error", err)
		}
	}
}

func (m *indexMaintainer) maintain(id catalog.ID) error {
	ctx, cancel := context.WithTimeout(context.Background(), flushTimeout)
	defer cancel()
	counters, err := m.server.config.Catalog.ReadRowCounters(ctx, id)
	t := m.server.config.Catalog.Table(id)
	if err != nil || t == nil {
		return err
	}
	for _, ix := range t.PublicIndexes() {
		if access.NeedsTraining(ix, counters.Live) {
			if err := m.execute(t, "REINDEX INDEX CONCURRENTLY", ix.Name); err != nil {
				return err
			}
		}
	}
	if usesSegments(t) && counters.IsDueForVacuum() {
		return m.execute(t, "VACUUM (SKIP_LOCKED)", t.Name)
	}
	return nil
}

// execute runs a command on the relation with a name in the schema of table t. Server.Close interrupts it by
// terminating its session.
func (m *indexMaintainer) execute(t *catalog.Table, command, name string) error {
	ctx, cancel := context.WithTimeout(context.Background(), flushTimeout)
	defer cancel()
	var database *catalog.Database
	var schema *catalog.Schema
	err := m.server.read(ctx, catalog.Names{}, func(x *catalog.Transaction) error {
		all, err := x.Databases(ctx)
		if i := slices.IndexFunc(all, func(d *catalog.Database) bool { return d.ID == t.Database }); i >= 0 {
			database = all[i]
			schema, err = x.SchemaByID(ctx, t.Schema)
		}
		return err
	})
	if err != nil || database == nil || schema == nil || schema.IsTemporary() {
		return err
	}
	session, err := m.server.Connect(ConnectRequest{
		User: catalog.DefaultSuperuserName, Database: database.Name,
		Settings: []StartupSetting{
			{"application_name", "index maintenance"}, {"statement_timeout", "0"}, {"search_path", "pg_catalog"},
		},
	}, silentClient{})
	if err != nil {
		return err
	}
	defer session.Close()
	return session.Query(command + " " + types.QuoteIdentifier(schema.Name) + "." + types.QuoteIdentifier(name))
}

// close waits for a command in progress, whose session the caller must have terminated.
func (m *indexMaintainer) close() {
	m.mu.Lock()
	m.closed = true
	m.mu.Unlock()
	m.done.Wait()
}

// silentClient is the client of a session that runs only statements without rows. It discards their output.
type silentClient struct{ Client }

func (silentClient) Complete(CommandTag)                {}
func (silentClient) Notice(string, *pgerror.Error)      {}
func (silentClient) SendNoticesWithin(time.Duration)    {}
func (silentClient) SendNotifications()                 {}
func (silentClient) Full() bool                         { return false }
func (silentClient) Flush() error                       { return nil }
func (silentClient) Mark() int64                        { return 0 }
func (silentClient) Rewind(int64) bool                  { return true }
func (silentClient) Output(int64, int64) ([]byte, bool) { return nil, false }
func (silentClient) Put([]byte)                         {}
func (silentClient) SyncFollows() bool                  { return false }
func (silentClient) Interrupt()                         {}
func (silentClient) Wake()                              {}
