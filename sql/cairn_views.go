package sql

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// cairnView declares a system view in the cairn schema. To add one, call register from an init function next to the
// code that produces its rows, and describe it in docs/reference/system-views.md.
type cairnView struct {
	name string
	// columns lists names and types as in "id int8, tags text[]". Types have their names in pg_type.
	columns string
	// public lets every role read the view, in which case rows must hide whatever the role may not see. Otherwise the
	// role needs the privileges of pg_read_all_stats, which pg_monitor includes.
	public bool
	// rows calls emit for each row. It runs in the session's transaction.
	rows func(s *Session, ctx context.Context, emit emitRow) error
}

// emitRow outputs a row of a cairnView, with one value for each column. It fails if the query has run out of memory or
// has been canceled.
type emitRow func(values ...types.Datum) error

// register adds the view to every database. It may be called only during package initialization.
func (v cairnView) register() {
	t := &catalog.Table{Header: catalog.Header{ID: catalog.CairnViewID(v.name), Name: v.name}}
	names, columnTypes := parseDeclarations(v.columns)
	for i, typ := range columnTypes {
		t.Columns = append(t.Columns,
			catalog.Column{Name: names[i], Type: typ, StoredType: catalog.StoredType{OID: typ.OID, Typmod: -1}})
	}
	t.Virtual = &catalog.VirtualTable{IsView: true, Rows: v.scan}
	catalog.RegisterVirtual(catalog.CairnSchemaName, t)
}

// parseDeclarations parses a constant list of names and types, such as "id int8, tags text[]".
func parseDeclarations(list string) (names []string, declared []*types.T) {
	for declaration := range strings.SplitSeq(list, ",") {
		name, typeName, _ := strings.Cut(strings.TrimSpace(declaration), " ")
		if element, isArray := strings.CutSuffix(typeName, "[]"); isArray {
			typeName = "_" + element
		}
		typ, ok := types.ByName(typeName)
		if !ok {
			panic(fmt.Sprintf("sql: the declaration %q has an unknown type", declaration))
		}
		names, declared = append(names, name), append(declared, typ)
	}
	return names, declared
}

// scan implements catalog.VirtualTable.Rows.
func (v cairnView) scan(
	ctx context.Context, env *catalog.VirtualEnv, _ []catalog.VirtualConstraint, emit func([]types.Datum) error,
) error {
	s, ok := env.Session.(*sessionFunctions)
	if !ok {
		return pgerror.Unsupported("cairn." + v.name + " outside a session")
	}
	rights, err := s.Rights(ctx)
	if err != nil {
		return err
	}
	if !v.public && !rights.Has(catalog.ReadAllStats) {
		return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied for view %s", v.name).
			WithHint("Only roles with the privileges of pg_monitor or pg_read_all_stats may read this view.")
	}
	width := strings.Count(v.columns, ",") + 1
	return v.rows(s.Session, ctx, func(values ...types.Datum) error {
		if len(values) != width {
			return fmt.Errorf("cairn.%s: a row of %d values for %d columns", v.name, len(values), width)
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		return emit(values)
	})
}

// timeOrNull returns a timestamptz, or NULL for the zero time.
func timeOrNull(t time.Time) types.Datum {
	if t.IsZero() {
		return types.DNull
	}
	return types.Int(t.UnixMicro() - unixToPostgresMicros)
}

// idOrNull returns an integer, or NULL for 0.
func idOrNull[N ~int32 | ~int64](id N) types.Datum {
	if id == 0 {
		return types.DNull
	}
	return types.Int(int64(id))
}
