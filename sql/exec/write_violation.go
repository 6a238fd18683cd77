package exec

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// maxShownValueBytes is how much of a value "Failing row contains" shows, as
// in PostgreSQL.
const maxShownValueBytes = 64

// withObjectNames sets the error's schema, table and constraint fields.
func withObjectNames(
	ctx context.Context, rt *runtime, e *pgerror.Error, t *catalog.Table, constraint string,
) *pgerror.Error {
	e.Table, e.Constraint = t.Name, constraint
	if rt.env.Resolver != nil {
		if s, err := rt.env.Resolver.SchemaByID(ctx, t.Schema); err == nil && s != nil {
			e.Schema = s.Name
		}
	}
	return e
}

// uniqueViolation returns error 23505 for duplicate values of an index's columns.
func uniqueViolation(
	ctx context.Context, rt *runtime, t *catalog.Table, ix *catalog.Index, values []types.Datum,
) error {
	columns := ix.KeyColumnIDs()
	e := pgerror.Newf(pgerror.UniqueViolation, "duplicate key value violates unique constraint %q", ix.Name)
	if rt.maySee(ctx, t, columns...) {
		e.Detail = fmt.Sprintf("Key (%s)=(%s) already exists.", columnNames(t, columns, true),
			valueTexts(rt, t, columns, values))
	}
	return withObjectNames(ctx, rt, e, t, ix.Name)
}

// columnNames lists columns for an error detail. If quoted is set, names are quoted as identifiers where necessary.
func columnNames(t *catalog.Table, columns []catalog.ColumnID, quoted bool) string {
	names := make([]string, len(columns))
	for i, id := range columns {
		names[i] = t.Columns[id-1].Name
		if quoted && t.Columns[id-1].Computed == "" {
			names[i] = types.QuoteIdentifier(names[i])
		}
	}
	return strings.Join(names, ", ")
}

func valueTexts(rt *runtime, t *catalog.Table, columns []catalog.ColumnID, values []types.Datum) string {
	var b []byte
	for i, id := range columns {
		if i > 0 {
			b = append(b, ", "...)
		}
		if values[i].Null {
			b = append(b, "null"...)
			continue
		}
		b = types.AppendText(b, rt.env.Types, t.Columns[id-1].Type, values[i])
	}
	return string(b)
}

// maySee reports whether an error may show the user the values of some columns. Work that has no session, such as a
// schema change, is done for the table's owner.
func (rt *runtime) maySee(ctx context.Context, t *catalog.Table, columns ...catalog.ColumnID) bool {
	if rt.env.Session == nil {
		return true
	}
	rights, err := rt.env.Roles.StatementRights(ctx)
	return err == nil && rights.MaySee(t, columns...)
}

// failingRow returns the error detail "Failing row contains (…)". As in PostgreSQL, a user who may not read the whole
// table sees only the columns on which they have the SELECT privilege, and the columns in given, whose values the
// statement itself supplied.
func failingRow(
	ctx context.Context, rt *runtime, t *catalog.Table, row []types.Datum, given []catalog.ColumnID,
) string {
	var rights *catalog.Rights
	if rt.env.Session != nil {
		var err error
		if rights, err = rt.env.Roles.StatementRights(ctx); err != nil || rights.SubjectToRowSecurity(t) {
			return ""
		}
	}
	whole := rights == nil || rights.May(t, catalog.MaySelect)
	var names, values []string
	for i := range t.Columns {
		if ctx.Err() != nil { // Each column may hold the same large value.
			return ""
		}
		c := &t.Columns[i]
		if c.Dropped || c.Hidden || c.State != catalog.Public {
			continue
		}
		if whole || slices.Contains(given, c.ID) || rights.MaySee(t, c.ID) {
			names, values = append(names, c.Name), append(values, shownValue(rt, c.Type, row[i]))
		}
	}
	switch {
	case whole:
		return "Failing row contains (" + strings.Join(values, ", ") + ")."
	case len(names) > 0:
		return "Failing row contains (" + strings.Join(names, ", ") + ") = (" + strings.Join(values, ", ") + ")."
	}
	return ""
}

func shownValue(rt *runtime, t *types.T, d types.Datum) string {
	if d.Null {
		return "null"
	}
	text := types.AppendText(nil, rt.env.Types, t, d)
	if len(text) <= maxShownValueBytes {
		return string(text)
	}
	end := maxShownValueBytes
	for end > 0 && !utf8.RuneStart(text[end]) {
		end--
	}
	return string(text[:end]) + "..."
}

// keyOf formats a key for an error detail, as in "Key (a, b)=(1, 2)". It returns just "Key" if the user may not see the
// columns.
func keyOf(
	ctx context.Context, rt *runtime, t *catalog.Table, columns []catalog.ColumnID, values []types.Datum,
) string {
	if !rt.maySee(ctx, t, columns...) {
		return "Key"
	}
	return fmt.Sprintf("Key (%s)=(%s)", columnNames(t, columns, false), valueTexts(rt, t, columns, values))
}

// notNullViolation returns error 23502.
func notNullViolation(ctx context.Context, rt *runtime, t *catalog.Table, c *catalog.Column, detail string) error {
	e := pgerror.Newf(pgerror.NotNullViolation, "null value in column %q of relation %q violates not-null constraint",
		c.Name, t.Name)
	e.Detail = detail
	e.Column = c.Name
	return withObjectNames(ctx, rt, e, t, "")
}

// checkViolation returns error 23514.
func checkViolation(ctx context.Context, rt *runtime, t *catalog.Table, constraint, detail string) error {
	e := pgerror.Newf(pgerror.CheckViolation, "new row for relation %q violates check constraint %q",
		t.Name, constraint)
	e.Detail = detail
	return withObjectNames(ctx, rt, e, t, constraint)
}

// missingKey returns error 23503 for a row that references a key that does not exist.
func missingKey(
	ctx context.Context, rt *runtime, t, referenced *catalog.Table, fk *catalog.ForeignKey, values []types.Datum,
) error {
	e := pgerror.Newf(pgerror.ForeignKeyViolation, "insert or update on table %q violates foreign key constraint %q",
		t.Name, fk.Name).
		WithDetail("%s is not present in table %q.", keyOf(ctx, rt, t, fk.Columns, values), referenced.Name)
	return withObjectNames(ctx, rt, e, t, fk.Name)
}

// mixedNulls returns error 23503 for a MATCH FULL key that is partly NULL.
func mixedNulls(ctx context.Context, rt *runtime, t *catalog.Table, fk *catalog.ForeignKey) error {
	e := pgerror.Newf(pgerror.ForeignKeyViolation, "insert or update on table %q violates foreign key constraint %q",
		t.Name, fk.Name)
	e.Detail = "MATCH FULL does not allow mixing of null and nonnull key values."
	return withObjectNames(ctx, rt, e, t, fk.Name)
}

// stillReferenced returns error 23503 for a removed key that is still referenced.
func stillReferenced(
	ctx context.Context, rt *runtime, referenced, t *catalog.Table, fk *catalog.ForeignKey, values []types.Datum,
) error {
	e := pgerror.Newf(pgerror.ForeignKeyViolation,
		"update or delete on table %q violates foreign key constraint %q on table %q", referenced.Name, fk.Name,
		t.Name).
		WithDetail("%s is still referenced from table %q.",
			keyOf(ctx, rt, referenced, fk.ReferencedColumns, values), t.Name)
	return withObjectNames(ctx, rt, e, t, fk.Name)
}
