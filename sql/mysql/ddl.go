package mysql

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/mysql/mysqlbind"
	"github.com/cairndb/cairn/sql/mysql/mysqlparser"
	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/declaration"
)

// ddl implements schemachange.Dialect, which documents the methods.
type ddl struct{}

func (ddl) Grammar(mode uint16) parser.Grammar { return mysqlparser.Grammar(mysqltypes.Mode(mode)) }

func (ddl) HasType(t *types.T) bool { return mysqltypes.ClassOf(t) != mysqltypes.Other }

func (ddl) StorageType(t *declaration.Type) *types.T { return mysqltypes.Storage(t) }

// Meaning is equal, for example, for two lengths of VARCHAR, or for two lists of members.
func (ddl) Meaning(t *types.T) string { return mysqltypes.Meaning(t) }

// Collation returns the default of the table. If that has none, a column that was a string already keeps its collation,
// because that is safer than a guess.
func (ddl) Collation(
	t *catalog.Table, d *parser.ColumnDefinition, old *catalog.Column,
) (_ []string, notice string, _ error) {
	name, isRecorded := mysqltypes.DefaultCollation(t)
	keepsCollation := !isRecorded && old != nil && old.Type.IsCollatable()
	if keepsCollation || !mysqltypes.Storage(&d.Declared.Type).IsCollatable() {
		return nil, "", nil
	}
	if !isRecorded && slices.ContainsFunc(t.VisibleColumns(), isCaseSensitive) {
		notice = fmt.Sprintf(
			"table %q has no default collation, so column %q ignores case; ALTER TABLE … COLLATE sets one",
			t.Name, d.Name)
	}
	if own := d.Declared.Type.Name; name == mysqltypes.BinaryCharset && mysqltypes.BinaryName(own) != own {
		return nil, "", pgerror.Unsupported("a new string without a character set in a table with CHARSET=binary").
			WithHint("Write %s instead of %s, or add CHARACTER SET utf8mb4.", mysqltypes.BinaryName(own), own)
	}
	substitute, err := mysqltypes.SubstituteCollation(name)
	return mysqltypes.CollationInCatalog(substitute), notice, err
}

func isCaseSensitive(c *catalog.Column) bool {
	return c.Type.IsCollatable() && mysqltypes.CollationOf(c.Type) != mysqltypes.InsensitiveCollation
}

func (ddl) ImplicitDefault(c *catalog.Column) types.Datum {
	return mysqltypes.Zero(&c.Dialect.Type, c.Type)
}

func (ddl) ConvertDefault(e parser.Expression, t *declaration.Type) parser.Expression {
	return mysqlparser.Converted(e, t)
}

func (ddl) Redefine(
	old, next *catalog.Column, sameEncoding bool, uses []catalog.StoredSQL,
) (r schemachange.Redefinition, err error) {
	before, now := mysqltypes.TypeOf(old), &next.Dialect.Type
	r.ChangesType = !reflect.DeepEqual(before, now)
	r.ChangesMeaning = mysqltypes.Meaning(old.Type) != mysqltypes.Meaning(next.Type.WithDialect(now))
	usesNumber := func(sql catalog.StoredSQL) bool { return strings.Contains(string(sql), mysqltypes.MemberNumber) }
	switch {
	case r.ChangesType && before.HasMembers() && slices.ContainsFunc(uses, usesNumber):
		// Stored or checked results could change with the members.
		return r, errInUse("changing an ENUM or SET that a constraint, index or column uses as a number")
	case r.ChangesMeaning && len(uses) > 0:
		// The stored expression has the conversions for the old type.
		return r, errInUse("this change of the type of a column that a check or an index expression uses")
	case !sameEncoding || mayRejectValues(before, *now):
		r.Value, err = convertedValue(old, next)
	}
	return r, err
}

func errInUse(change string) error {
	return pgerror.Unsupported(change).WithHint("Drop that first, and add it again afterwards.")
}

// mayRejectValues reports whether a value of the type before, which may be nil, must be checked for a type with the
// same encoding. Members that are added at the end need no check.
func mayRejectValues(before *declaration.Type, now declaration.Type) bool {
	if before != nil && len(now.Members) > len(before.Members) {
		now.Members = now.Members[:len(before.Members)]
	}
	return mysqltypes.IsNarrower(&now) && !reflect.DeepEqual(before, &now)
}

// convertedValue returns the value of the column old, as an assignment to next stores it.
func convertedValue(old, next *catalog.Column) (plan.Scalar, error) {
	var value plan.Scalar = &plan.Variable{ID: plan.ColumnID(old.ID), T: old.Type}
	before, class := mysqltypes.TypeOf(old), mysqltypes.ClassOf(next.Type)
	isString := (class == mysqltypes.String || class == mysqltypes.Binary) && !next.Dialect.Type.HasMembers()
	if before.IsYear() && isString { // The year 0 becomes '0000', and not '0'.
		year := []*types.T{old.Type.WithDialect(before)}
		f, err := types.ResolveFunction(mysqltypes.String.Converter(), year, nil, false)
		if err != nil {
			return nil, err
		}
		value = &plan.Call{Function: f, Arguments: []plan.Scalar{value}}
	}
	return mysqlbind.Stored(value, next), nil
}

func (ddl) RestoreColumn(c *catalog.Column, text string) (*declaration.Column, error) {
	return mysqltypes.ParseDeclaration(text, c.Name, c.Type)
}

func (ddl) FitsViewColumn(c *catalog.Column, t *declaration.Type) (bool, error) {
	if err := mysqltypes.Validate(t, c.Name); err != nil {
		return false, err
	}
	return mysqltypes.Describes(t, c.Type), nil
}
