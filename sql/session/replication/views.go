package replication

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

func init() {
	feature.View{Name: "replication_slots", Rows: slotRows, Columns: `name text, plugin text, database text,
		active bool, node_id int4, confirmed timestamptz, lag interval, history_expires timestamptz`}.Register()
}

func slotRows(ctx context.Context, s feature.Session, emit feature.Emit) error {
	slots, err := SlotsOf(s.Node()).List(ctx)
	now := s.Node().PhysicalNow()
	for i := 0; err == nil && i < len(slots); i++ {
		slot, database := slots[i], types.DNull
		if d := catalog.GetterOf(ctx, s.Transaction(), &err)(slot.Database); d != nil {
			database = types.String(d.Head().Name)
		}
		confirmed := slot.Confirmed.Timestamp().Time()
		if err == nil {
			err = emit(types.String(slot.Name), types.String(slot.Plugin), database, types.Bool(slot.PID != 0),
				systemtable.IDOrNull(int64(catalog.NodeOfProcess(slot.PID))), s.Node().ShowTime(confirmed),
				systemtable.Lag(now.Sub(confirmed)), s.Node().ShowTime(slot.Expires()))
		}
	}
	return err
}

// ShownSlots returns the rows of pg_replication_slots.
func ShownSlots(ctx context.Context, s feature.Session) (rows []catalog.ReplicationSlot, _ error) {
	slots, err := SlotsOf(s.Node()).List(ctx)
	if err != nil || len(slots) == 0 {
		return nil, err
	}
	history, err := s.Node().Timeline.History(ctx)
	for _, slot := range slots {
		rows = append(rows, catalog.ReplicationSlot{
			Name: slot.Name, Plugin: slot.Plugin, Database: slot.Database, Temporary: slot.Temporary, PID: slot.PID,
			Confirmed: uint64(slot.Confirmed), Sender: slot.Sender,
			Lost: slot.hasExpired(s.Node().DB.Clock()) || !history.Contains(slot.Mark),
		})
	}
	return rows, err
}
