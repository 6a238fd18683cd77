package routine

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/routine/plpgsql"
	"github.com/cairndb/cairn/sql/types"
)

// modificationStamper is the body of the trigger function moddatetime. It sets the column that the trigger's argument
// names to the start of the transaction.
type modificationStamper struct{ runner *Runner }

// Call implements routineBody.
func (m modificationStamper) Call(_ context.Context, in *plpgsql.Invocation) (types.Datum, error) {
	e, wrong := in.Trigger, ""
	switch {
	case e == nil:
		wrong = ": not fired by trigger manager"
	case !e.ForEachRow:
		wrong = ": must be fired for row"
	case e.When != catalog.Before.String():
		wrong = ": must be fired before event"
	case e.Operation != "UPDATE":
		wrong = ": cannot process " + e.Operation + " events"
	case len(e.Arguments) != 1:
		wrong = " (" + e.TableName + "): A single argument was expected"
	}
	if wrong != "" {
		return types.DNull, pgerror.New(pgerror.Internal, "moddatetime"+wrong)
	}
	const triggeredActionException = "09000"
	column := fieldIndex(e, e.Arguments[0])
	if column < 0 {
		return types.DNull, pgerror.Newf(triggeredActionException, "%q has no attribute %q", e.TableName,
			e.Arguments[0])
	}
	t := e.RowType.Fields[column].Type
	if t.DeclaredOID() != types.TimestampOID && t.DeclaredOID() != types.TimestampTZOID {
		return types.DNull, pgerror.Newf(triggeredActionException,
			"attribute %q of %q must be type TIMESTAMP or TIMESTAMPTZ", e.Arguments[0], e.TableName)
	}
	now, err := types.Parse(m.runner.Types, t, "now")
	row := *e.New.Tuple()
	row.Elems = slices.Clone(row.Elems)
	row.Elems[column] = now
	return types.TupleOf(&row), err
}
