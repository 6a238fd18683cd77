package exec

import (
	"context"
	"encoding/binary"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// rowOrigin is the information about a changed row, besides its visible columns, from which a trigger function can
// obtain its system columns. Few functions do, so the values themselves are computed on demand.
type rowOrigin struct {
	// known is false for a deferred trigger, whose statement's read view no longer exists.
	known bool
	// sequence is the txn.View.Sequence at which the old row is visible.
	sequence int32
	rowID    int64 // if the table has no primary key
}

// originOf returns the origin of a row that is being changed. One of old and row may be nil.
func (s *triggerSet) originOf(old, row []types.Datum) rowOrigin {
	o := rowOrigin{known: true, sequence: s.rt.view.Sequence}
	if old != nil {
		row = old
	}
	if t := s.table; t.View == nil && !t.HasPrimaryKey() {
		o.rowID = row[t.Primary.Columns[0].Column-1].I
	}
	return o
}

func (o rowOrigin) append(b []byte) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(b, uint32(o.sequence)), uint64(o.rowID))
}

// decodeRowOrigin is the inverse of rowOrigin.append.
func decodeRowOrigin(s string) rowOrigin {
	b := []byte(s)
	return rowOrigin{true, int32(binary.BigEndian.Uint32(b)), int64(binary.BigEndian.Uint64(b[4:]))}
}

// triggerRows are the fields of the rows of one call of a trigger.
type triggerRows struct {
	set      *triggerSet
	timing   catalog.TriggerTiming
	old, new []types.Datum
	origin   rowOrigin
}

// SystemColumn implements types.TriggerRows.
func (r *triggerRows) SystemColumn(ctx context.Context, name string, old bool) (types.Datum, *types.T, error) {
	t, fields := r.set.table, r.new
	if old {
		fields = r.old
	}
	var column *catalog.Column
	for i, c := range catalog.SystemColumns() {
		if c.Name == name && t.View == nil {
			column = &catalog.SystemColumns()[i]
		}
	}
	switch {
	case column == nil:
		return types.DNull, nil, nil
	case fields == nil:
		return types.DNull, column.Type, nil
	case name == "tableoid":
		return types.Int(int64(t.ID)), column.Type, nil
	case !column.ID.IsSystem() || !r.origin.known || (!old && r.timing != catalog.After):
		return types.DNull, nil, pgerror.Unsupported("the system column " + name + " in this trigger")
	}
	row := r.set.rowOf(fields)
	if !t.HasPrimaryKey() {
		row[t.Primary.Columns[0].Column-1] = types.Int(r.origin.rowID)
	}
	d, err := r.value(ctx, column.ID, row, old)
	return d, column.Type, err
}

func (r *triggerRows) value(ctx context.Context, id catalog.ColumnID, row []types.Datum, old bool) (types.Datum,
	error) {
	t := r.set.table
	primary := rowenc.NewLayout(t, &t.Primary)
	switch {
	case id == catalog.TIDColumn:
		return primary.TID(row)
	case id == catalog.XMaxColumn && !old:
		return types.Int(0), nil
	case id == catalog.XMinColumn && old:
		if d, err := r.earlierWriter(ctx, primary, row); err != nil || !d.Null {
			return d, err
		}
	}
	current, err := r.set.rt.env.TransactionID(ctx)
	return types.Int(int64(uint32(current))), err
}

// earlierWriter reads the xmin that a locked row had before the change. It returns NULL if the row is newer than the
// statement's read view, which means that the transaction itself has written it.
func (r *triggerRows) earlierWriter(
	ctx context.Context, primary *rowenc.Layout, row []types.Datum,
) (types.Datum, error) {
	env, view := r.set.rt.env, r.set.rt.view
	view.Sequence = r.origin.sequence
	key, err := primary.AppendKey(nil, row)
	if err != nil {
		return types.DNull, err
	}
	// ON CONFLICT and referential actions can change a row that was committed after the snapshot.
	responses, err := env.Txn.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key}}, View: &view, Latest: env.Isolation == kvpb.ReadCommitted,
	})
	if err != nil || responses[0].Value == nil {
		return types.DNull, err
	}
	decoder, err := rowenc.NewDecoder(primary, []catalog.ColumnID{catalog.XMinColumn})
	out := []types.Datum{types.DNull}
	if err == nil {
		err = decoder.Decode(key, responses[0].Value, out)
	}
	return out[0], err
}
