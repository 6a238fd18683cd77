package flashback

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/parser/asof"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

func init() {
	feature.View{
		Name: "dropped", Columns: "kind text, schema text, name text, owner text, dropped timestamptz, as_of text",
		Public: true, Rows: droppedRows,
	}.Register()
	feature.View{
		Name:    "restorable",
		Columns: "database text, source text, location text, tables text[], oldest timestamptz, newest timestamptz",
		Public:  true, Rows: restorableRows,
	}.Register()
}

// droppedRows lists the dropped databases, and the dropped tables of the current one. Like pg_database and pg_class, it
// shows their names to every role.
func droppedRows(ctx context.Context, s feature.Session, emit feature.Emit) error {
	manager, current := s.Node().Catalog, s.Transaction().CurrentDatabase()
	present, err := manager.ImageAt(ctx, s.Node().DB.Clock().Now())
	if err != nil || current == nil {
		return err
	}
	droppedSchemas := map[catalog.ID]catalog.Descriptor{}
	if err := manager.EachDropped(ctx, func(d catalog.Descriptor, _ hlc.Timestamp) error {
		if schema, ok := d.(*catalog.Schema); ok && schema.Database == current.ID && !schema.IsTemporary() {
			droppedSchemas[schema.ID] = schema
		}
		return nil
	}); err != nil {
		return err
	}
	return manager.EachDropped(ctx, func(d catalog.Descriptor, at hlc.Timestamp) error {
		schemaName := ""
		if t, ok := d.(*catalog.Table); ok && t.Database == current.ID && t.Incremental == nil {
			schema, ok := cmp.Or(present.Get(t.Schema), droppedSchemas[t.Schema]).(*catalog.Schema)
			if !ok || schema.IsTemporary() {
				return nil
			}
			schemaName = schema.Name
		} else if d.Kind() != catalog.DatabaseKind {
			return nil
		}
		return emit(types.String(catalog.KindName(d)), systemtable.TextOrNull(schemaName), types.String(d.Head().Name),
			types.String(d.Head().Owner), s.Node().ShowTime(at.Time()), types.String(asof.Decimal(at.Prev())))
	})
}

// restorableRows lists the history of the current database and, for a role that may monitor the cluster, all backups.
func restorableRows(ctx context.Context, s feature.Session, emit feature.Emit) error {
	current := s.Transaction().CurrentDatabase()
	if current == nil {
		return nil
	}
	oldest, err := s.Node().Catalog.OldestTime(ctx, current.ID)
	if err != nil {
		return err
	}
	if err := emit(types.String(current.Name), types.String("history"), types.DNull, types.DNull,
		s.Node().ShowTime(oldest.Time()), systemtable.TimeOrNull(s.Node().Now())); err != nil {
		return err
	}
	rights, err := s.Rights(ctx)
	if err != nil || !rights.Has(catalog.ReadAllStats) {
		return err
	}
	backups, err := s.Node().Catalog.BackupCoverage(ctx)
	for i := 0; err == nil && i < len(backups); i++ {
		b, source, tables := &backups[i], "backup", types.DNull
		if b.Continuous {
			source = "archive"
		}
		if b.Tables != nil {
			var names []types.Datum
			for _, name := range b.Tables {
				names = append(names, types.String(name))
			}
			tables = types.ArrayOf(types.NewArray(types.Text, names))
		}
		err = emit(systemtable.TextOrNull(b.Database), types.String(source), types.String(b.Location), tables,
			s.Node().ShowTime(b.From.Time()), s.Node().ShowTime(b.To.Time()))
	}
	return err
}
