package subscription

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/txn"
)

// parallelCopies is the number of tables that a subscription copies at once, as in PostgreSQL's default.
const parallelCopies = 2

// snapshot is a snapshot that a slot has exported.
type snapshot struct {
	name string
	lsn  LSN
	// The transactions that the snapshot omits commit after earliest, and those that it includes before latest.
	earliest, latest time.Time
}

// pendingTable is a table that has yet to be copied.
type pendingTable struct {
	id   catalog.ID
	name Name
}

// copyTables copies the tables that are not ready, each in its own transaction.
//
// The snapshot of the subscription's own slot would not outlive a node or a connection. Each attempt therefore takes
// one from a temporary slot, and stores its position with each table. The subscription's slot is at an earlier
// position, so the applier later receives all changes after the snapshot, and skips those before it.
func (w *worker) copyTables(ctx context.Context) error {
	for {
		pending, err := w.pendingTables(ctx)
		if err != nil || len(pending) == 0 {
			return err
		}
		if err := w.copyFromSnapshot(ctx, pending); err != nil {
			return err
		}
	}
}

// copyFromSnapshot copies tables from a new snapshot. It leaves out those that the snapshot cannot read.
func (w *worker) copyFromSnapshot(ctx context.Context, pending []pendingTable) error {
	p, err := connectPublisher(ctx, w.definition)
	if err != nil {
		return err
	}
	defer p.Close()
	from, err := w.exportSnapshot(ctx, p)
	if err != nil {
		return err
	}
	w.update(func(s *Status) { s.Copied = map[catalog.ID]int64{} })
	copies, ctx := errgroup.WithContext(ctx)
	copies.SetLimit(parallelCopies)
	for _, table := range pending {
		copies.Go(func() error {
			err := w.config.Jobs.Guard(func() error { return w.copyTable(ctx, from, table) })
			return withContext(err, "copying table "+table.name.String())
		})
	}
	return copies.Wait()
}

func (w *worker) pendingTables(ctx context.Context) (pending []pendingTable, _ error) {
	names := catalog.ClusterWide()
	err := w.config.Catalog.Run(ctx, jobKind, names, func(ctx context.Context, x *catalog.Transaction) error {
		pending = nil
		tables, err := ReadTables(ctx, x.Txn(), w.definition.OID)
		if err != nil {
			return err
		}
		for _, table := range tables {
			if table.Ready {
				continue
			}
			r, err := x.Unlocked().RelationByID(ctx, table.Table)
			if err != nil {
				return err
			}
			if r == nil { // It has been dropped.
				continue
			}
			schema, err := x.SchemaByID(ctx, r.SchemaOf())
			if err != nil {
				return err
			}
			pending = append(pending, pendingTable{table.Table, Name{schema.Name, r.Head().Name}})
		}
		return nil
	})
	return pending, err
}

func (w *worker) exportSnapshot(ctx context.Context, p *publisher) (s snapshot, _ error) {
	conn, err := connectSQL(ctx, w.definition)
	if err != nil {
		return s, err
	}
	defer closeConnection(conn.PgConn())
	if err := conn.QueryRow(ctx, "SELECT now()").Scan(&s.earliest); err != nil {
		return s, publisherError("read the publisher's clock", err)
	}
	name := fmt.Sprintf("cairn_%d_sync_%s", w.definition.OID, strings.ToLower(rand.Text()))
	slot, err := p.createSlot(ctx, name, true)
	if err != nil {
		return s, err
	}
	if err := conn.QueryRow(ctx, "SELECT now()").Scan(&s.latest); err != nil {
		return s, publisherError("read the publisher's clock", err)
	}
	s.name, s.earliest = slot.SnapshotName, s.earliest.Add(-maxClockLead) // The publisher may have several clocks.
	s.lsn, err = pglogrepl.ParseLSN(slot.ConsistentPoint)
	return s, publisherError("read the position of a new slot", err)
}

func (w *worker) copyTable(ctx context.Context, from snapshot, table pendingTable) error {
	conn, err := connectSQL(ctx, w.definition)
	if err != nil {
		return err
	}
	defer closeConnection(conn.PgConn())
	_, err = conn.Exec(ctx,
		"BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET TRANSACTION SNAPSHOT "+bind.QuoteString(from.name))
	if err != nil {
		return publisherError("import the snapshot of the initial copy", err)
	}
	columns, query, err := copyQuery(ctx, conn, w.definition.Publications, table.name)
	if err != nil {
		return err
	}
	if rewritten, err := isRewritten(ctx, conn, table.name); rewritten || err != nil {
		return err
	}
	if w.definition.MultiLeader {
		if err := w.waitUntilPast(ctx, from.latest); err != nil {
			return err
		}
	}
	session, err := w.connect(ctx)
	if err != nil {
		return err
	}
	defer session.Close()
	w.update(func(s *Status) { s.Copied[table.id] = 0 })
	data, stop := w.readRows(ctx, conn, query, table.id)
	defer stop()
	c := &Copy{
		Table: table.name, Columns: columns, Data: data, Origin: originAt(from.earliest),
		KeepOrigin: w.definition.MultiLeader,
	}
	err = session.Copy(c, func(ctx context.Context, t *txn.Txn, rows int64) error {
		if _, err := w.readControl(ctx, t, kvpb.LockUpdate); err != nil {
			return err
		}
		return put(ctx, t, key(tableKind, w.definition.OID, table.id),
			catalog.SubscribedTable{Table: table.id, Ready: true, LSN: uint64(from.lsn), Rows: rows})
	})
	if err == nil {
		w.progress(func(s *Status) { delete(s.Copied, table.id) })
		w.logger.Info("copied a table of a subscription", "table", table.name.String())
	}
	return err
}

// isRewritten locks a table on the publisher, and reports whether TRUNCATE or ALTER TABLE has replaced its storage
// since the snapshot of conn. PostgreSQL would then show the table as empty. Cairn, which alone has the setting
// dialect, reads the old storage.
func isRewritten(ctx context.Context, conn *pgx.Conn, name Name) (rewritten bool, _ error) {
	_, err := conn.Exec(ctx, "SELECT FROM "+name.String()+" LIMIT 0")
	if err == nil {
		err = conn.QueryRow(ctx, `SELECT current_setting('dialect', true) IS NULL AND EXISTS (
			SELECT FROM pg_class WHERE relfilenode <> pg_relation_filenode(oid)
				AND oid IN (SELECT $1::text::regclass UNION SELECT relid FROM pg_partition_tree($1::text::regclass)))`,
			name.String()).Scan(&rewritten)
	}
	return rewritten, publisherError("lock table "+name.String()+" on the publisher", err)
}

// copyBufferBytes is the size of the pieces in which rows pass from the publisher's connection to the session.
const copyBufferBytes = 64 << 10

// readRows runs a COPY TO on the publisher, and returns its output. The caller must call stop before it closes conn.
func (w *worker) readRows(ctx context.Context, conn *pgx.Conn, query string, id catalog.ID) (_ io.Reader, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	reader, writer := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		buffer := bufio.NewWriterSize(rowCounter{writer, w, id}, copyBufferBytes)
		err := w.config.Jobs.Guard(func() error {
			if _, err := conn.PgConn().CopyTo(ctx, buffer, query); err != nil {
				return err
			}
			return buffer.Flush()
		})
		_ = writer.CloseWithError(publisherError("receive the rows of the initial copy", err))
	}()
	return reader, func() {
		cancel()
		_ = reader.Close()
		<-done
	}
}

// rowCounter counts the rows in the text format of COPY, for the worker's status.
type rowCounter struct {
	out    io.Writer
	worker *worker
	table  catalog.ID
}

func (c rowCounter) Write(data []byte) (int, error) {
	rows := int64(bytes.Count(data, []byte{'\n'}))
	c.worker.update(func(s *Status) { s.Copied[c.table] += rows })
	return c.out.Write(data)
}

// originAt converts a time on the publisher to an origin timestamp.
func originAt(t time.Time) hlc.Timestamp { return hlc.Timestamp{WallTime: t.UnixNano()} }

// withContext adds a line to the context of an error that has a SQLSTATE.
func withContext(err error, line string) error {
	e, ok := err.(*pgerror.Error)
	if !ok {
		return err
	}
	described := *e
	described.AddContext(line)
	return &described
}
