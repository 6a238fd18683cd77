package replication

import (
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// This file runs the commands of the replication protocol. See docs/reference/logical-replication.md.

// Sender is the session of a replication connection. It need not have a transaction.
type Sender interface {
	feature.Host
	// BeginCommand turns off statement_timeout and replays. The error is 25P02 in a failed block.
	BeginCommand() error
	InBlock() bool
	// CheckSnapshot returns error 25001 if the state of the transaction rules out a value of Command.Snapshot.
	CheckSnapshot(action string) error
	// ExportHistory exports a historical snapshot until ForgetExports is called, and returns its identifier.
	ExportHistory(hlc.Timestamp) (string, error)
	ForgetExports()
	// ReadHistory makes the transaction a historical one.
	ReadHistory(hlc.Timestamp)
	// SendRow sends a result of one row. columns is as in feature.View.
	SendRow(columns string, row ...types.Datum) error
	// Send calls Stream.Send with the client in CopyBoth mode.
	Send(context.Context, *Stream, *Claim) error
}

// RunCommand runs the text of a Query message on a replication connection, and returns the command's tag. It returns
// neither a tag nor an error if the text is SQL.
func RunCommand(ctx context.Context, s Sender, text string) (tag string, _ error) {
	if state := feature.StateOf[sessionState](s); state.exporting {
		state.exporting = false
		s.ForgetExports()
	}
	c, err := ParseCommand(text)
	if c == nil || err != nil {
		return "", err
	}
	if err := s.BeginCommand(); err != nil {
		return "", err
	}
	if c.Name == IdentifySystem {
		return c.Name, runCommand(ctx, s, c)
	}
	return c.Name, s.AuditOperation(c.Name, func() error { return runCommand(ctx, s, c) })
}

func runCommand(ctx context.Context, s Sender, c *Command) (err error) {
	// The command has a transaction of its own, because the session's may have yet to take the slot's snapshot.
	var database *catalog.Database
	names := catalog.Names{Database: s.CurrentDatabase(), User: s.CurrentUser()}
	err = s.Node().Catalog.Run(ctx, "replication", names,
		func(ctx context.Context, x *catalog.Transaction) (err error) {
			database, err = checkReplication(ctx, s, x)
			return err
		})
	switch {
	case err != nil:
	case c.Name == IdentifySystem:
		err = identifySystem(ctx, s)
	case c.Name == CreateSlot:
		err = createSlotWithSnapshot(ctx, s, c, database)
	case c.Name == DropSlot:
		err = dropSlot(ctx, s, c.Slot, c.Wait)
	default:
		err = startReplication(ctx, s, c, database)
	}
	return err
}

func identifySystem(ctx context.Context, s Sender) error {
	now, err := s.Node().Changes.Present(ctx)
	if err != nil {
		return err
	}
	feature.StateOf[sessionState](s).identified = After(now)
	return s.SendRow("systemid text, timeline int4, xlogpos text, dbname text",
		types.String(s.Node().SystemID()), types.Int(1), types.String(After(now).String()),
		types.String(s.CurrentDatabase()))
}

func createSlotWithSnapshot(ctx context.Context, s Sender, c *Command, d *catalog.Database) error {
	if err := s.CheckSnapshot(c.Snapshot); err != nil {
		return err
	}
	position, err := createSlot(ctx, s, c.Slot, c.Plugin, c.Temporary, d)
	if err != nil {
		return err
	}
	// The snapshot is historical, so that its readers also see the tables as they were before any later TRUNCATE or
	// bulk load, which the slot will report.
	name := types.DNull
	switch c.Snapshot {
	case "export":
		id, err := s.ExportHistory(position.Timestamp())
		if err != nil {
			return err
		}
		name, feature.StateOf[sessionState](s).exporting = types.String(id), true
	case "use":
		s.ReadHistory(position.Timestamp())
	}
	return s.SendRow("slot_name text, consistent_point text, snapshot_name text, output_plugin text",
		types.String(c.Slot), types.String(position.String()), name, types.String(c.Plugin))
}

func startReplication(ctx context.Context, s Sender, c *Command, database *catalog.Database) error {
	if s.InBlock() {
		return pgerror.New(pgerror.ActiveSQLTransaction, "START_REPLICATION cannot run inside a transaction block")
	}
	now, err := s.Node().Changes.Present(ctx)
	if err != nil {
		return err
	}
	if c.Position > After(now) {
		return pgerror.Newf(pgerror.InvalidParameterValue,
			"requested starting point %s is ahead of the position of this cluster, %s",
			c.Position, After(now))
	}
	return withSlot(ctx, s, c.Slot, database, func(claim *Claim) error {
		slot := claim.Slot()
		if c.Position != feature.StateOf[sessionState](s).identified {
			if err := claim.checkStart(c.Position); err != nil {
				return err
			}
		}
		stream, err := newSessionStream(s,
			Decoder{Slot: slot, Start: max(c.Position, slot.Confirmed), Options: c.Options}, database)
		if err != nil {
			return err
		}
		return s.Send(ctx, stream, claim)
	})
}
