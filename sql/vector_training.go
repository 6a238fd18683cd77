package sql

import (
	"context"
	"slices"
	"sync"

	"github.com/cairndb/cairn/sql/access"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// vectorTrainer rebuilds the vector indexes of tables that have outgrown their centroids. It runs REINDEX CONCURRENTLY
// in a session of its own, for one table at a time. The work is not recorded anywhere: if the node stops, the next
// write to the table starts it again.
type vectorTrainer struct {
	server *Server

	mu sync.Mutex // guards the fields below
	// tables have been written and may need training.
	tables          []catalog.ID
	running, closed bool
	done            sync.WaitGroup
}

// tableChanged is called after the row counts of a table have been stored.
func (v *vectorTrainer) tableChanged(id catalog.ID) {
	t := v.server.config.Catalog.Table(id)
	if t == nil || !t.AnalyzesAutomatically() ||
		!slices.ContainsFunc(t.Indexes, func(ix catalog.Index) bool { return access.MethodOf(&ix).IsVector() }) {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.closed || slices.Contains(v.tables, id) {
		return
	}
	if v.tables = append(v.tables, id); !v.running {
		v.running = true
		v.done.Go(v.run)
	}
}

func (v *vectorTrainer) run() {
	for {
		v.mu.Lock()
		if v.running = len(v.tables) > 0 && !v.closed; !v.running {
			v.mu.Unlock()
			return
		}
		id := v.tables[0]
		v.tables = v.tables[1:]
		v.mu.Unlock()
		if err := v.train(id); err != nil {
			v.server.config.Logger.Warn("failed to rebuild a vector index", "table", id, "error", err)
		}
	}
}

func (v *vectorTrainer) train(id catalog.ID) error {
	ctx, cancel := context.WithTimeout(context.Background(), flushTimeout)
	defer cancel()
	counters, err := v.server.config.Catalog.ReadRowCounters(ctx, id)
	t := v.server.config.Catalog.Table(id)
	if err != nil || t == nil {
		return err
	}
	for _, ix := range t.PublicIndexes() {
		if access.NeedsTraining(ix, counters.Live) {
			if err := v.rebuild(t, ix); err != nil {
				return err
			}
		}
	}
	return nil
}

// rebuild rebuilds one index. Server.Close interrupts it by terminating its session.
func (v *vectorTrainer) rebuild(t *catalog.Table, ix *catalog.Index) error {
	ctx, cancel := context.WithTimeout(context.Background(), flushTimeout)
	defer cancel()
	var database *catalog.Database
	var schema *catalog.Schema
	err := v.server.read(ctx, catalog.Names{}, func(x *catalog.Transaction) error {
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
	session, err := v.server.Connect(ConnectRequest{
		User: catalog.DefaultSuperuserName, Database: database.Name,
		Settings: []StartupSetting{
			{"application_name", "vector index training"}, {"statement_timeout", "0"}, {"search_path", "pg_catalog"},
		},
	}, silentClient{})
	if err != nil {
		return err
	}
	defer session.Close()
	return session.Query(
		"REINDEX INDEX CONCURRENTLY " + types.QuoteIdentifier(schema.Name) + "." + types.QuoteIdentifier(ix.Name))
}

// close waits for a rebuild in progress, whose session the caller must have terminated.
func (v *vectorTrainer) close() {
	v.mu.Lock()
	v.closed = true
	v.mu.Unlock()
	v.done.Wait()
}

// silentClient is the client of a session that runs only statements without rows. It discards their output.
type silentClient struct{ Client }

func (silentClient) Complete(CommandTag)                {}
func (silentClient) Notice(string, *pgerror.Error)      {}
func (silentClient) Full() bool                         { return false }
func (silentClient) Flush() error                       { return nil }
func (silentClient) Mark() int64                        { return 0 }
func (silentClient) Rewind(int64) bool                  { return true }
func (silentClient) Output(int64, int64) ([]byte, bool) { return nil, true }
func (silentClient) Put([]byte)                         {}
func (silentClient) SyncFollows() bool                  { return false }
func (silentClient) Interrupt()                         {}
func (silentClient) Wake()                              {}
