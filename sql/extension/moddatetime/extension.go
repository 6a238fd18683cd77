// Package moddatetime is the extension moddatetime, whose trigger records when a row was last updated.
package moddatetime

import (
	_ "embed"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

//go:embed install.sql
var script string

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "moddatetime", Versions: []string{"1.0"},
			Comment: "functions for tracking last modification time",
			Script:  script, Untrusted: true,
			Triggers: map[string]types.TriggerFunction{"moddatetime": {Call: stamp}},
		},
	})
}

// stamp is the trigger function moddatetime. It sets the column that the trigger's argument names to the start of the
// transaction.
func stamp(c *types.Context, e *types.TriggerEvent) (types.Datum, error) {
	wrong := ""
	switch {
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
	column := e.Column(e.Arguments[0])
	if column < 0 {
		return types.DNull, pgerror.Newf(triggeredActionException, "%q has no attribute %q", e.TableName,
			e.Arguments[0])
	}
	t := e.RowType.Fields[column].Type
	if t.DeclaredOID() != types.TimestampOID && t.DeclaredOID() != types.TimestampTZOID {
		return types.DNull, pgerror.Newf(triggeredActionException,
			"attribute %q of %q must be type TIMESTAMP or TIMESTAMPTZ", e.Arguments[0], e.TableName)
	}
	now, err := types.Parse(c, t, "now")
	row := *e.New.Tuple()
	row.Elems = slices.Clone(row.Elems)
	row.Elems[column] = now
	return types.TupleOf(&row), err
}
