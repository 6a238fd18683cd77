package mysqlparser

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/format"
	tidbmysql "github.com/pingcap/tidb/pkg/parser/mysql"
	tidbtypes "github.com/pingcap/tidb/pkg/parser/types"

	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/declaration"
)

// typeNames maps the grammar's type codes to type names.
var typeNames = map[byte]string{
	tidbmysql.TypeTiny: "tinyint", tidbmysql.TypeShort: "smallint", tidbmysql.TypeInt24: "mediumint",
	tidbmysql.TypeLong: "int", tidbmysql.TypeLonglong: "bigint", tidbmysql.TypeNewDecimal: "decimal",
	tidbmysql.TypeFloat: "float", tidbmysql.TypeDouble: "double", tidbmysql.TypeBit: "bit",
	tidbmysql.TypeYear: "year", tidbmysql.TypeDate: "date", tidbmysql.TypeDatetime: "datetime",
	tidbmysql.TypeTimestamp: "timestamp", tidbmysql.TypeDuration: "time", tidbmysql.TypeString: "char",
	tidbmysql.TypeVarchar: "varchar", tidbmysql.TypeTinyBlob: "tinytext", tidbmysql.TypeBlob: "text",
	tidbmysql.TypeMediumBlob: "mediumtext", tidbmysql.TypeLongBlob: "longtext", tidbmysql.TypeEnum: "enum",
	tidbmysql.TypeSet: "set", tidbmysql.TypeJSON: "json",
}

// columnType lowers the type of a column.
func (l *lowering) columnType(column string, t *tidbtypes.FieldType) declaration.Type {
	out := declaration.Type{
		Name: typeNames[t.GetType()], Length: t.GetFlen(), Scale: max(t.GetDecimal(), 0),
		Unsigned: tidbmysql.HasUnsignedFlag(t.GetFlag()),
	}
	if out.Name == "" {
		l.unsupported("the type " + t.String())
		out.Name = "int"
	}
	if tidbmysql.HasZerofillFlag(t.GetFlag()) {
		l.notice("ZEROFILL has no effect on column %q except that it implies UNSIGNED", column)
	}
	switch out.Name {
	case "text": // TEXT(n) is the smallest text type that holds n characters.
		if size := out.Length; size > 0 {
			if t.GetCharset() != "binary" {
				size *= 4
			}
			out.Name = [...]string{
				"tinytext", "text", "mediumtext", "longtext",
			}[min(size>>8, 1)+min(size>>16, 1)+min(size>>24, 1)]
		}
		out.Length = 0
	case "year", "date", "datetime", "timestamp", "time", "json", "tinytext", "mediumtext", "longtext":
		out.Length, out.Unsigned = 0, false
	case "enum", "set":
		out.Length, out.Members = 0, t.GetElems()
	case "char", "bit":
		if out.Length < 0 {
			out.Length = 1
		}
	case "float", "double":
		if t.GetDecimal() < 0 {
			out.Length = 0
		}
	}
	if t.GetCharset() == "binary" {
		out.Name = mysqltypes.BinaryName(out.Name)
	}
	return l.checked(column, out)
}

// checked fills in a type's default length, and fails if its length, scale or members are invalid.
func (l *lowering) checked(column string, t declaration.Type) declaration.Type {
	t.Length = max(t.Length, 0)
	if t.Name == "decimal" && t.Length == 0 {
		t.Length = 10
	}
	if err := mysqltypes.Validate(&t, column); err != nil {
		l.fail(err)
		return declaration.Type{Name: "int"}
	}
	return t
}

// column lowers a column definition. Keys declared on the column are added to the table.
func (t *tableDefinition) column(c *ast.ColumnDef) *parser.ColumnDefinition {
	own := name(c.Name.Name)
	hasCollation := slices.ContainsFunc(c.Options, func(o *ast.ColumnOption) bool {
		return o.Tp == ast.ColumnOptionCollate
	})
	if t.collationName == mysqltypes.BinaryCharset && c.Tp.GetCharset()+c.Tp.GetCollate() == "" && !hasCollation {
		c.Tp.SetCharset("binary")
	}
	declared := &declaration.Column{Type: t.columnType(own, c.Tp)}
	if c.Name.Name.O != own {
		declared.Spelling = c.Name.Name.O
	}
	storage := mysqltypes.Storage(&declared.Type)
	out := &parser.ColumnDefinition{
		Position: noPosition, Name: own, Type: typeName(storage), Declared: declared, CollationPosition: noPosition,
	}
	collation := cmp.Or(c.Tp.GetCollate(), t.collationName)
	if set := c.Tp.GetCharset(); storage.IsCollatable() && set != "" && set != "binary" {
		t.characterSet(set)
		collation = cmp.Or(c.Tp.GetCollate(), insensitiveCollation)
	}
	if tidbmysql.HasBinaryFlag(c.Tp.GetFlag()) || c.Tp.GetCharset() == "binary" {
		collation = "binary"
	}
	for _, o := range c.Options {
		if o.Tp == ast.ColumnOptionCollate {
			collation = o.StrValue
		}
	}
	if storage.IsCollatable() && collation == "" { // Only the catalog knows the default of an existing table.
		storage = storage.CollatedAs(mysqltypes.Text)
	} else if storage.IsCollatable() {
		out.Collation = t.collation(collation)
		storage, _ = storage.Collate(out.Collation)
	}
	if t.err != nil {
		return out
	}
	notNull := false
	for _, o := range c.Options {
		if o.Tp == ast.ColumnOptionNotNull || o.Tp == ast.ColumnOptionNull {
			notNull = o.Tp == ast.ColumnOptionNotNull
		} else {
			t.columnOption(out, storage, o)
		}
	}
	if notNull || out.AutoIncrement {
		t.requireValue(out)
	}
	return out
}

// requireValue makes a column NOT NULL. An ENUM column without a default then defaults to its first member.
func (t *tableDefinition) requireValue(c *parser.ColumnDefinition) {
	given := slices.IndexFunc(c.Constraints, func(k *parser.Constraint) bool {
		return k.Kind == parser.DefaultValue || k.Kind == parser.Generated
	})
	switch {
	case given >= 0 && (c.AutoIncrement || c.Constraints[given].Expression == parser.Expression(null)):
		t.fail(invalidDefault(c.Name))
	case given < 0 && c.Declared.Type.Name == "enum":
		c.Constraints = append(c.Constraints, &parser.Constraint{
			Position: noPosition, Kind: parser.DefaultValue, Expression: stringConstant(c.Declared.Type.Members[0]),
		})
	}
	c.Constraints = append(c.Constraints, &parser.Constraint{Position: noPosition, Kind: parser.NotNull})
}

func invalidDefault(column string) error {
	return mysqltypes.Error(1067, pgerror.InvalidColumnDefinition, "Invalid default value for '%s'", column)
}

func (t *tableDefinition) columnOption(c *parser.ColumnDefinition, storage *types.T, o *ast.ColumnOption) {
	part := []*ast.IndexPartSpecification{{Column: &ast.ColumnName{Name: ast.NewCIStr(c.Name)}, Length: -1}}
	add := func(kind parser.ConstraintKind, e parser.Expression) {
		c.Constraints = append(c.Constraints, &parser.Constraint{Position: noPosition, Kind: kind, Expression: e})
	}
	switch class := mysqltypes.ClassOf(storage); {
	case o.Tp == ast.ColumnOptionCollate, o.Tp == ast.ColumnOptionNoOption:
	case o.Tp == ast.ColumnOptionPrimaryKey:
		t.constraint(&ast.Constraint{Tp: ast.ConstraintPrimaryKey, Keys: part})
	case o.Tp == ast.ColumnOptionUniqKey:
		t.constraint(&ast.Constraint{Tp: ast.ConstraintUniq, Keys: part})
	case o.Tp == ast.ColumnOptionReference:
		t.constraint(&ast.Constraint{Tp: ast.ConstraintForeignKey, Keys: part, Refer: o.Refer})
	case o.Tp == ast.ColumnOptionAutoIncrement && strings.HasSuffix(c.Declared.Type.Name, "int"):
		c.AutoIncrement = true
	case o.Tp == ast.ColumnOptionComment:
		c.Comment = o.Expr.(ast.ValueExpr).GetString()
	case o.Tp == ast.ColumnOptionOnUpdate && class == mysqltypes.Datetime:
		c.Declared.OnUpdate = true
	case o.Tp == ast.ColumnOptionDefaultValue, o.Tp == ast.ColumnOptionCheck && t.isDefault(o.Expr):
		add(parser.DefaultValue, t.defaultValue(c, storage, o.Expr))
	case o.Tp == ast.ColumnOptionCheck:
		t.constraint(&ast.Constraint{
			Tp: ast.ConstraintCheck, Name: o.ConstraintName, Expr: o.Expr, Enforced: o.Enforced,
		})
	case o.Tp == ast.ColumnOptionGenerated:
		c.Declared.Generated = formatNode(o.Expr)
		add(parser.Generated, t.generation(c.Name, generatedColumn{o.Expr, &c.Declared.Type, storage}))
	case o.Tp == ast.ColumnOptionColumnFormat, o.Tp == ast.ColumnOptionStorage:
		t.notice("%s has no effect", formatNode(o))
	default:
		t.unsupported(formatNode(o) + " for a column of type " + c.Declared.Type.Name)
	}
}

type generatedColumn struct {
	expression ast.ExprNode
	declared   *declaration.Type
	storage    *types.T
}

// generation lowers the expression of a generated column.
func (t *tableDefinition) generation(column string, g generatedColumn) parser.Expression {
	t.lowering.generated = t.generated
	e := Converted(t.expression(g.expression), g.declared)
	t.lowering.generated, t.generated[column] = nil, g
	return e
}

// inline returns the expression of the generated column g, for use in place of a reference to g in another generated
// column. MySQL allows such references, but Cairn, like PostgreSQL, does not.
func (l *lowering) inline(g generatedColumn) parser.Expression {
	const most = 1000
	l.inlined++
	if l.inlined > most {
		l.fail(tooComplex())
	}
	return castTo(g.storage, Converted(l.expression(g.expression), g.declared))
}

// isDefault reports whether e, which the grammar parsed as a column's CHECK (e), was written as DEFAULT (e). The method
// rewritten replaces that keyword before parsing, because the grammar accepts few expressions as defaults.
func (l *lowering) isDefault(e ast.ExprNode) bool {
	at := int(l.at(e))
	return slices.ContainsFunc(l.defaults, func(parentheses [2]int) bool {
		return parentheses[0] < at && at < parentheses[1]
	})
}

// formatNode formats a node of the grammar's tree as SQL.
func formatNode(n interface {
	Restore(*format.RestoreCtx) error
}) string {
	var b strings.Builder
	flags := format.DefaultRestoreFlags | format.RestoreStringWithoutCharset |
		format.RestoreSpacesAroundBinaryOperation | format.RestoreStringEscapeBackslash
	if err := n.Restore(format.NewRestoreCtx(flags, &b)); err != nil {
		return "this"
	}
	return b.String()
}

// Converted wraps e, a default or a generation expression, in the function that converts a value for a column of the
// type t. An ordinary assignment cast can then convert the result to the exact storage type.
func Converted(e parser.Expression, t *declaration.Type) parser.Expression {
	class := mysqltypes.ClassOf(mysqltypes.Storage(t))
	switch {
	case t.IsYear():
		return call("stored_year", e.At(), e)
	case class == mysqltypes.Integer || t.IsUnsignedInteger():
		return call("stored_integer", e.At(), e)
	case class == mysqltypes.String:
		return call("stored_char", e.At(), e)
	case class == mysqltypes.Binary:
		return call("stored_binary", e.At(), e)
	case class == mysqltypes.JSON:
		return call("as_json", e.At(), e)
	case class == mysqltypes.Bits:
		return castTo(mysqltypes.Storage(t), call("stored_bits", e.At(), e))
	}
	return call(strings.TrimPrefix(class.Converter(), mysqltypes.Prefix), e.At(), e)
}

// defaultValue lowers a column default. A literal is converted to the column's type immediately.
func (l *lowering) defaultValue(c *parser.ColumnDefinition, storage *types.T, written ast.ExprNode) parser.Expression {
	e := l.expression(written)
	from, value, isLiteral := literalValue(e)
	switch {
	case !isLiteral:
		c.Declared.Default = "(" + formatNode(written) + ")"
		if f, ok := written.(*ast.FuncCallExpr); ok && f.FnName.L == ast.CurrentTimestamp {
			c.Declared.Default = strings.TrimSuffix(formatNode(written), "()")
		}
		return Converted(e, &c.Declared.Type)
	case value.Null:
		return null
	}
	// The zero date is a valid default in every mode, because a SET sql_mode in the same query string has not run yet.
	plain := &types.Context{ZeroDates: true}
	// Validate a TIMESTAMP default as a plain local time, because no time zone is known here. It is interpreted later,
	// in the time zone of the session that runs the DDL.
	if storage.OID == types.TimestampTZOID {
		storage = types.Timestamp
	}
	d, err := mysqltypes.Store(&c.Declared.Type, c.Name, from, storage)(plain, []types.Datum{value})
	if err != nil {
		l.fail(invalidDefault(c.Name))
		return null
	}
	c.Declared.Default = mysqltypes.Quote(
		strings.ToValidUTF8(mysqltypes.TextOf(plain, storage, d), "?"),
	)
	if storage.OID == types.BitOID {
		c.Declared.Default = "b'" + cmp.Or(strings.TrimLeft(d.S, "0"), "0") + "'"
	}
	return stringConstant(storage.Text(plain, d))
}

// literalValue returns the type and value of a literal. It returns false if e is not a literal.
func literalValue(e parser.Expression) (*types.T, types.Datum, bool) {
	k, ok := e.(*parser.Constant)
	if !ok {
		return nil, types.DNull, false
	}
	t := types.Text
	switch k.Kind {
	case parser.NullConstant:
		return t, types.DNull, true
	case parser.IntegerConstant:
		return types.Int8, types.Int(int64(k.Int)), true
	case parser.BoolConstant:
		return types.Int8, types.Bool(k.Text == "true"), true
	case parser.NumberConstant:
		t = types.Numeric
	case parser.BitConstant:
		t = types.Varbit
	}
	d, err := types.Parse(&types.Context{}, t, k.Text)
	return t, d, err == nil
}
