package sql

import (
	"cmp"
	"context"
	"fmt"
	"hash/fnv"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/stream/replication"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// This file runs the commands of the replication protocol. See docs/reference/logical-replication.md.

// streamState is a session's state for change streams.
type streamState struct {
	// temporary holds the claims of the session's temporary slots.
	temporary map[string]*replication.Claim
	// exporting is set while the snapshot of CREATE_REPLICATION_SLOT is valid, which is until the next command.
	exporting bool
	// stops ends the calls of cairn.changes in the current transaction.
	stops []func()
}

// endTransaction ends the streams of the transaction.
func (st *streamState) endTransaction() {
	for _, stop := range st.stops {
		stop()
	}
	st.stops = nil
}

// close drops the session's temporary slots.
func (st *streamState) close() {
	for _, claim := range st.temporary {
		_ = claim.Release() // The slot ends anyway when the claim expires.
	}
	st.temporary = nil
}

// Slots returns the cluster's replication slots.
func (s *Server) Slots() replication.Slots { return s.slots }

// mayReplicate reports whether a role may use replication slots.
func mayReplicate(role *catalog.Role) bool {
	return role != nil && (role.Superuser || role.Replication)
}

// runReplicationCommand runs the text of a Query message on a replication connection, unless it is SQL.
func (s *Session) runReplicationCommand(ctx context.Context, text string) (ran bool, _ error) {
	if s.streams.exporting {
		s.streams.exporting = false
		s.activity.forgetSnapshots()
	}
	c, err := replication.ParseCommand(text)
	if c == nil || err != nil {
		return err != nil, err
	}
	if s.tx.state == failedBlock {
		return true, pgerror.New(pgerror.InFailedSQLTransaction,
			"current transaction is aborted, commands ignored until end of transaction block")
	}
	s.tx.replay.abandon()
	s.activity.restartTimeout(0)
	// The command has a transaction of its own, because the session's may have yet to take the slot's snapshot.
	var database *catalog.Database
	err = s.server.config.Catalog.Run(ctx, "replication", s.names(),
		func(ctx context.Context, x *catalog.Transaction) (err error) {
			database, err = s.checkReplication(ctx, x)
			return err
		})
	switch {
	case err != nil:
	case c.Name == replication.IdentifySystem:
		err = s.identifySystem(ctx)
	case c.Name == replication.CreateSlot:
		err = s.createSlotWithSnapshot(ctx, c, database)
	case c.Name == replication.DropSlot:
		err = s.dropSlot(ctx, c.Slot, c.Wait)
	default:
		err = s.startReplication(ctx, c, database)
	}
	if c.Name != replication.IdentifySystem {
		s.audit("operation", c.Name, err)
	}
	if err == nil {
		s.client.Complete(CommandTag{Name: c.Name})
	}
	return true, err
}

// checkReplication returns the current database. The error is 42501 unless the user may use replication slots.
func (s *Session) checkReplication(ctx context.Context, x *catalog.Transaction) (*catalog.Database, error) {
	role, err := x.RoleNamed(ctx, s.CurrentUser())
	switch {
	case err != nil:
		return nil, err
	case !mayReplicate(role):
		return nil,
			pgerror.New(pgerror.InsufficientPrivilege, "must be superuser or replication role to use replication slots")
	case x.CurrentDatabase() == nil:
		return nil, pgerror.Newf(pgerror.InvalidCatalogName, "database %q does not exist", s.request.Database)
	}
	return x.CurrentDatabase(), nil
}

// sendRow sends a result of one row. columns is as in feature.View.
func (s *Session) sendRow(columns string, row ...types.Datum) error {
	names, columnTypes := feature.ParseDeclarations(columns)
	rows := &Rows{Types: &s.types, Batch: vector.NewBatch(columnTypes), End: 1}
	rows.Batch.Length = 1
	for i, name := range names {
		rows.Columns, rows.Positions = append(rows.Columns, plan.ResultColumn{Name: name, Type: columnTypes[i]}),
			append(rows.Positions, i)
		rows.Batch.Columns[i].Set(0, row[i])
	}
	s.client.Columns(rows.Columns, nil)
	return s.client.Rows(rows)
}

// systemID returns the cluster's system identifier.
func (s *Server) systemID() string {
	id := fnv.New64a()
	id.Write([]byte(s.config.ClusterID))
	return fmt.Sprint(id.Sum64() >> 1)
}

func (s *Session) identifySystem(ctx context.Context) error {
	now, err := s.server.slots.Source.Present(ctx)
	if err != nil {
		return err
	}
	return s.sendRow("systemid text, timeline int4, xlogpos text, dbname text",
		types.String(s.server.systemID()), types.Int(1), types.String(replication.After(now).String()),
		types.String(s.request.Database))
}

// createSlot creates a slot and returns its position.
func (s *Session) createSlot(
	ctx context.Context, name, plugin string, temporary bool, database *catalog.Database,
) (replication.LSN, error) {
	claim, err := s.server.slots.Create(ctx,
		replication.Slot{Name: name, Plugin: plugin, Database: database.ID, Temporary: temporary, PID: s.pid})
	if err != nil {
		return 0, err
	}
	if !temporary {
		return claim.Slot().Confirmed, claim.Release()
	}
	if old := s.streams.temporary[name]; old != nil {
		_ = old.Release() // Its slot has expired.
	} else if s.streams.temporary == nil {
		s.streams.temporary = map[string]*replication.Claim{}
	}
	s.streams.temporary[name] = claim
	return claim.Slot().Confirmed, nil
}

func (s *Session) createSlotWithSnapshot(ctx context.Context, c *replication.Command, d *catalog.Database) error {
	rule := ""
	switch use := c.Snapshot == "use"; {
	case c.Snapshot == "export" && s.tx.state == inBlock:
		rule = "must not be called inside a transaction"
	case use && s.tx.state != inBlock:
		rule = "must be called inside a transaction"
	case use && isolationLevel(s.tx.isolation) == kvpb.ReadCommitted:
		rule = "must be called in REPEATABLE READ isolation mode transaction"
	case use && (s.tx.kv != nil || !s.tx.asOf.IsEmpty() || len(s.tx.savepoints) > 0):
		rule = "must be called before any query"
	}
	if rule != "" {
		return pgerror.Newf(pgerror.ActiveSQLTransaction, "CREATE_REPLICATION_SLOT ... (SNAPSHOT '%s') %s",
			c.Snapshot, rule)
	}
	position, err := s.createSlot(ctx, c.Slot, c.Plugin, c.Temporary, d)
	if err != nil {
		return err
	}
	// The snapshot is historical, so that its readers also see the tables as they were before any later TRUNCATE or
	// bulk load, which the slot will report.
	name := types.DNull
	switch c.Snapshot {
	case "export":
		id, err := s.activity.exportSnapshot(s.pid, ExportedSnapshot{
			Timestamp: position.Timestamp(), Database: d.Name, Serializable: true, Historical: true,
		})
		if err != nil {
			return err
		}
		name, s.streams.exporting = types.String(id), true
	case "use":
		s.tx.asOf, s.tx.readOnly = position.Timestamp(), true
	}
	return s.sendRow("slot_name text, consistent_point text, snapshot_name text, output_plugin text",
		types.String(c.Slot), types.String(position.String()), name, types.String(c.Plugin))
}

// slotPause is the time between two attempts of DROP_REPLICATION_SLOT ... WAIT.
const slotPause = 100 * time.Millisecond

func (s *Session) dropSlot(ctx context.Context, name string, wait bool) error {
	if claim := s.streams.temporary[name]; claim != nil {
		delete(s.streams.temporary, name)
		return claim.Release()
	}
	for {
		err := s.server.slots.Drop(ctx, name)
		if !wait || err == nil || pgerror.Code(err) != pgerror.ObjectInUse {
			return err
		}
		if err := jobs.Sleep(ctx, slotPause); err != nil {
			return err
		}
	}
}

// withSlot calls fn while the session has claimed a slot, and then stores the slot's position.
func (s *Session) withSlot(
	ctx context.Context, name string, d *catalog.Database, fn func(*replication.Claim) error,
) (err error) {
	if claim := s.streams.temporary[name]; claim != nil {
		return cmp.Or(context.Cause(claim.Lost), fn(claim), claim.Save(ctx))
	}
	claim, err := s.server.slots.Claim(ctx, name, d.ID, s.pid)
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, claim.Release()) }()
	return fn(claim)
}

// newStream returns a stream of a slot that formats values as the session does.
func (s *Session) newStream(d replication.Decoder, database *catalog.Database) (*replication.Stream, error) {
	c := &s.types
	if c.ClientEncoding.Converts() {
		return nil, pgerror.Unsupported("logical decoding with a client encoding other than UTF8")
	}
	d.Types = &types.Context{
		Location: c.Location, DateStyle: c.DateStyle, DateOrder: c.DateOrder, IntervalStyle: c.IntervalStyle,
		ExtraFloatDigits: c.ExtraFloatDigits, ByteaEscape: c.ByteaEscape,
	}
	stream, err := s.server.slots.NewStream(d)
	for i := 0; err == nil && i < len(stream.Publications); i++ {
		if name := stream.Publications[i]; database.PublicationNamed(name) == nil {
			err = pgerror.Newf(pgerror.UndefinedObject, "publication %q does not exist", name)
		}
	}
	return stream, err
}

func (s *Session) startReplication(ctx context.Context, c *replication.Command, database *catalog.Database) error {
	if s.tx.state == inBlock {
		return pgerror.New(pgerror.ActiveSQLTransaction, "START_REPLICATION cannot run inside a transaction block")
	}
	now, err := s.server.slots.Source.Present(ctx)
	if err != nil {
		return err
	}
	if c.Position > replication.After(now) {
		return pgerror.Newf(pgerror.InvalidParameterValue,
			"requested starting point %s is ahead of the position of this cluster, %s",
			c.Position, replication.After(now))
	}
	return s.withSlot(ctx, c.Slot, database, func(claim *replication.Claim) error {
		slot := claim.Slot()
		stream, err := s.newStream(
			replication.Decoder{Slot: slot, Start: max(c.Position, slot.Confirmed), Options: c.Options}, database)
		if err != nil {
			return err
		}
		s.client.CopyBoth()
		err = stream.Send(ctx, s.client, claim, s.settings.current.WALSenderTimeout, s.Terminate)
		if err == nil {
			s.client.CopyOutDone()
			s.client.Complete(CommandTag{Name: "COPY", Counted: true})
		}
		return err
	})
}
