package feature

import (
	"context"
	"fmt"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// View declares a system view in the cairn schema. Describe each one in docs/reference/system-views.md.
type View struct {
	Name string
	// Columns lists names and types as in "id int8, tags text[]". Types have their names in pg_type.
	Columns string
	// Public lets every role read the view, in which case Rows must hide whatever the role may not see. Otherwise the
	// role needs the privileges of pg_read_all_stats, which pg_monitor includes.
	Public bool
	// Rows calls emit for each row. It runs in the session's transaction.
	Rows func(ctx context.Context, s Session, emit Emit) error
}

// Emit outputs a row of a View, with one value for each column. It fails if the query has run out of memory or
// has been canceled.
type Emit func(values ...types.Datum) error

// views is written only during package initialization.
var views []View

// Views returns the registered views. The caller must not modify the result.
func Views() []View { return views }

// Register adds the view to every database. It may be called only during package initialization.
func (v View) Register() {
	t := &catalog.Table{Header: catalog.Header{ID: catalog.CairnViewID(v.Name), Name: v.Name}}
	names, columnTypes := ParseDeclarations(v.Columns)
	for i, typ := range columnTypes {
		t.Columns = append(t.Columns,
			catalog.Column{Name: names[i], Type: typ, StoredType: catalog.StoredType{OID: typ.OID, Typmod: -1}})
	}
	t.Virtual = &catalog.VirtualTable{IsView: true, Rows: v.scan}
	catalog.RegisterVirtual(catalog.CairnSchemaName, t)
	views = append(views, v)
}

// ParseDeclarations parses a constant list of names and types, such as "id int8, tags text[]".
func ParseDeclarations(list string) (names []string, declared []*types.T) {
	for declaration := range strings.SplitSeq(list, ",") {
		name, typeName, _ := strings.Cut(strings.TrimSpace(declaration), " ")
		if element, isArray := strings.CutSuffix(typeName, "[]"); isArray {
			typeName = "_" + element
		}
		typ, ok := types.ByName(typeName)
		if !ok {
			panic(fmt.Sprintf("the declaration %q has an unknown type", declaration))
		}
		names, declared = append(names, name), append(declared, typ)
	}
	return names, declared
}

// scan implements catalog.VirtualTable.Rows.
func (v View) scan(
	ctx context.Context, env *catalog.VirtualEnv, _ []catalog.VirtualConstraint, emit func([]types.Datum) error,
) error {
	s, ok := env.Session.(Session)
	if !ok {
		return pgerror.Unsupported("cairn." + v.Name + " outside a session")
	}
	rights, err := s.Rights(ctx)
	if err != nil {
		return err
	}
	if !v.Public && !rights.Has(catalog.ReadAllStats) {
		return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied for view %s", v.Name).
			WithHint("Only roles with the privileges of pg_monitor or pg_read_all_stats may read this view.")
	}
	width := strings.Count(v.Columns, ",") + 1
	return v.Rows(ctx, s, func(values ...types.Datum) error {
		if len(values) != width {
			return fmt.Errorf("cairn.%s: a row of %d values for %d columns", v.Name, len(values), width)
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		return emit(values)
	})
}
