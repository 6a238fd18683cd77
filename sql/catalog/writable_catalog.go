package catalog

import (
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

// The system catalogs are computed from descriptors, and most of them are read-only. A few accept the changes that have
// the same effect as a statement such as COMMENT. They behave like views with an INSTEAD OF trigger, whose function
// runs that statement.

// CatalogWriteFunction stands for that function. No object has this ID.
const CatalogWriteFunction ID = FirstUserID - 1

// writableCatalogs holds the changes that each writable catalog accepts.
var writableCatalogs = map[string]TriggerEvents{
	"pg_class":       OnUpdate,
	"pg_database":    OnUpdate,
	"pg_description": OnInsert | OnUpdate | OnDelete,
	"pg_settings":    OnUpdate,
}

// WritableCatalog returns the view through which a statement changes the system catalog t, or nil if t does not accept
// the event.
func WritableCatalog(t *Table, event TriggerEvents) *View {
	if t.Schema != PgCatalogSchemaID || writableCatalogs[t.Name]&event == 0 {
		return nil
	}
	columns := slices.DeleteFunc(slices.Clone(t.Columns), func(c Column) bool { return c.Hidden })
	for i := range columns {
		columns[i].ID = ColumnID(i + 1)
		columns[i].NotNull = false // The columns of a view have no constraints.
	}
	return &View{
		Header: t.Header, Schema: t.Schema, Database: t.Database, Columns: columns,
		Query: StoredSQL("SELECT * FROM " + PgCatalogSchemaName + "." + types.QuoteIdentifier(t.Name)),
		Triggers: Triggers{{
			Name: t.Name, Timing: InsteadOf, Events: event, ForEachRow: true, Function: CatalogWriteFunction,
			Firing: FiresAlways,
		}},
	}
}
