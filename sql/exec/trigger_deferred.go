package exec

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// deferredRows holds the rows for the deferred constraint triggers of one event on one version of a table. It lasts
// until the end of the transaction, and spills if necessary.
type deferredRows struct {
	deferredRowsID
	list *RowList
}

type deferredRowsID struct {
	table *catalog.Table
	event catalog.TriggerEvents
}

// deferredTriggerBytes is the size of a pendingCheck, with room for the growth of the list.
const deferredTriggerBytes = 96

// addTrigger queues a call of a constraint trigger of s. fields has those of the old row, followed by those of the new
// row.
func (d *Deferred) addTrigger(s *triggerSet, t *catalog.Trigger, fields []types.Datum) error {
	env, id := s.rt.env, deferredRowsID{s.table, s.event}
	role, allowed := env.Roles.Deferring(true)
	if !allowed {
		return errRestrictedDeferral()
	}
	rows := d.rows[id]
	if rows == nil {
		storage := &Env{Memory: env.Memory, Disk: env.Disk, DiskLimit: env.DiskLimit, Types: env.Types}
		rows = &deferredRows{id, NewRowList(storage, s.queued.rows.types[1:])}
		if d.rows == nil {
			d.rows = map[deferredRowsID]*deferredRows{}
		}
		d.rows[id] = rows
	}
	if err := rows.list.Append(fields); err != nil {
		return err
	}
	return d.add(env.Memory, pendingCheck{trigger: t, rows: rows, row: rows.list.spool.length() - 1, role: role},
		deferredTriggerBytes)
}

func errRestrictedDeferral() error { return pgerror.Restricted("fire deferred trigger") }

// deferredCalls fires deferred triggers.
type deferredCalls struct {
	rt   *runtime
	sets map[*deferredRows]*triggerSet
}

// fire calls the trigger of a pending check, unless it has been dropped.
func (c *deferredCalls) fire(ctx context.Context, p pendingCheck) error {
	// The table and the trigger may have been renamed, and DROP … CASCADE may have removed a column.
	found, err := c.rt.env.Resolver.RelationByID(ctx, p.rows.table.ID)
	t, ok := found.(*catalog.Table)
	if err != nil || !ok || t.Triggers.WithOID(p.trigger.OID) == nil {
		return err
	}
	s := c.sets[p.rows]
	if s == nil || s.table != t {
		s = &triggerSet{rt: c.rt, table: t, event: p.rows.event, visible: t.VisibleColumns()}
		c.sets[p.rows] = s
	}
	if err := s.describe(ctx); err != nil {
		return err
	}
	fields, err := p.rows.list.Row(p.row)
	if err != nil {
		return err
	}
	old, row := splitFields(s.event, fields)
	if t != p.rows.table {
		if old, row, err = conformFields(ctx, s, p.rows.table, old, row); err != nil {
			return err
		}
	}
	_, err = s.call(ctx, &trigger{Trigger: t.Triggers.WithOID(p.trigger.OID)}, old, row, rowOrigin{}, nil)
	return err
}

// conformFields converts the fields of two rows of an earlier version of the table of s to the current version.
func conformFields(
	ctx context.Context, s *triggerSet, earlier *catalog.Table, old, row []types.Datum,
) (_, _ []types.Datum, _ error) {
	t, err := catalog.RowTypeOf(ctx, s.rt.env.Resolver, &catalog.Table{
		Header: earlier.Header, Schema: s.table.Schema, Columns: earlier.Columns, Order: earlier.Order,
	})
	if err != nil {
		return nil, nil, err
	}
	conform := func(fields []types.Datum) []types.Datum {
		if fields == nil {
			return nil
		}
		return s.rowType.Conform(types.NewRow(t, fields).Tuple()).Elems
	}
	return conform(old), conform(row), nil
}
