// Package lo is the extension lo, which has a domain and a trigger for references to large objects.
package lo

import (
	_ "embed"
	"strconv"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

//go:embed install.sql
var script string

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "lo", Versions: []string{"1.1"},
			Comment:  "Large Object maintenance",
			Script:   script,
			Triggers: map[string]types.TriggerFunction{"lo_manage": {Call: manage, UsesTransaction: true}},
		},
	})
}

// manage is the trigger function lo_manage. It removes the large object that a row has ceased to refer to. The
// trigger's argument is the name of the column that holds the OID.
func manage(c *types.Context, e *types.TriggerEvent) (types.Datum, error) {
	switch {
	case !e.ForEachRow:
		return types.DNull, pgerror.Newf(pgerror.Internal, "%s: must be fired for row", e.Name)
	case len(e.Arguments) == 0:
		return types.DNull, pgerror.Newf(pgerror.Internal, "%s: no column name provided in the trigger definition",
			e.Name)
	}
	column := e.Column(e.Arguments[0])
	if column < 0 {
		return types.DNull, pgerror.Newf(pgerror.Internal, "%s: column %q does not exist", e.Name, e.Arguments[0])
	}
	reference := func(row types.Datum) string {
		if row.Null || row.Tuple().Elems[column].Null {
			return ""
		}
		return e.RowType.Fields[column].Type.Text(c, row.Tuple().Elems[column])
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
	return result, c.Session().UnlinkLargeObject(c.Ctx, types.OID(oid))
}
