package routine

import (
	"context"
	"strconv"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/routine/plpgsql"
	"github.com/cairndb/cairn/sql/types"
)

// largeObjectManager is the body of the trigger function lo_manage. It removes the large object that a row has ceased
// to refer to. The trigger's argument is the name of the column that holds the OID.
type largeObjectManager struct{ runner *Runner }

// Call implements routineBody.
func (m largeObjectManager) Call(ctx context.Context, in *plpgsql.Invocation) (types.Datum, error) {
	rn := m.runner
	e := in.Trigger
	switch {
	case !e.ForEachRow:
		return types.DNull, pgerror.Newf(pgerror.Internal, "%s: must be fired for row", e.Name)
	case len(e.Arguments) == 0:
		return types.DNull, pgerror.Newf(pgerror.Internal, "%s: no column name provided in the trigger definition",
			e.Name)
	}
	column := fieldIndex(e, e.Arguments[0])
	if column < 0 {
		return types.DNull, pgerror.Newf(pgerror.Internal, "%s: column %q does not exist", e.Name, e.Arguments[0])
	}
	reference := func(row types.Datum) string {
		if row.Null || row.Tuple().Elems[column].Null {
			return ""
		}
		return e.RowType.Fields[column].Type.Text(rn.Types, row.Tuple().Elems[column])
	}
	result := e.New
	if result.Null {
		result = e.Old
	}
	old := reference(e.Old)
	if old == "" || old == reference(e.New) {
		return result, nil
	}
	oid, _ := strconv.ParseUint(old, 10, 32) // Other text stands for 0, which no large object has.
	if err := rn.UseTransaction(ctx); err != nil {
		return types.DNull, err
	}
	return result, rn.Types.Session().UnlinkLargeObject(ctx, types.OID(oid))
}
