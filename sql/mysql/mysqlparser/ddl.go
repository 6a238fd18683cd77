package mysqlparser

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/declaration"
)

func ddlBatch(tag string, list ...parser.Node) parser.Node {
	return &parser.DDLBatch{Tag: tag, List: list}
}

func (l *lowering) ddl(n ast.StmtNode) parser.Node {
	switch x := n.(type) {
	case *ast.CreateTableStmt:
		return l.createTable(x)
	case *ast.AlterTableStmt:
		return l.alterTable(x)
	case *ast.CreateIndexStmt:
		if x.KeyType == ast.IndexKeyTypeFulltext {
			l.omitFulltext(x.IndexName)
			return &parser.Maintenance{Tag: "CREATE INDEX", Tables: []parser.TableName{l.tableName(x.Table)}}
		}
		l.refuseIf(x.KeyType != ast.IndexKeyTypeNone && x.KeyType != ast.IndexKeyTypeUnique,
			"CREATE "+l.word(1)+" INDEX")
		t := l.tableDefinition(x.Table)
		t.index(
			&ast.Constraint{
				Name: x.IndexName, Keys: x.IndexPartSpecifications, Option: x.IndexOption, IfNotExists: x.IfNotExists,
			},
			x.KeyType == ast.IndexKeyTypeUnique,
		)
		return ddlBatch("CREATE INDEX", t.after()...)
	case *ast.DropIndexStmt:
		return ddlBatch("DROP INDEX", l.tableDefinition(x.Table).alter(parser.AlterCommand{
			Kind: parser.DropKey, Name: x.IndexName, IfExists: x.IfExists,
		}))
	case *ast.CreateViewStmt:
		return l.createView(x)
	case *ast.DropTableStmt:
		return l.dropTable(x)
	case *ast.TruncateTableStmt:
		return ddlBatch("TRUNCATE TABLE", &parser.Truncate{
			Tables: []parser.TableName{l.tableName(x.Table)}, RestartIdentity: true,
		})
	case *ast.RenameTableStmt:
		var list []parser.Node
		for _, pair := range x.TableToTables {
			list = append(list, renames(l.tableName(pair.OldTable), l.tableName(pair.NewTable))...)
		}
		return ddlBatch("ALTER TABLE", list...)
	case *ast.CreateDatabaseStmt:
		for _, o := range x.Options {
			l.notice("%s has no effect", formatNode(o))
			l.refuseIf(o.Tp == ast.DatabaseOptionCollate && !strings.HasSuffix(o.Value, "_ci"),
				"a database whose collation doesn't end in _ci")
		}
		return ddlBatch("CREATE SCHEMA", &parser.CreateSchema{Name: name(x.Name), IfNotExists: x.IfNotExists})
	case *ast.ProcedureInfo, *ast.DropProcedureStmt:
		l.unsupported("a stored procedure")
		return nil
	case *ast.CreateUserStmt, *ast.AlterUserStmt, *ast.DropUserStmt, *ast.GrantStmt, *ast.RevokeStmt:
		l.fail(
			pgerror.Unsupported("managing accounts or privileges in MySQL's syntax").
				WithHint(
					"PostgreSQL's syntax works in both dialects: CREATE ROLE name LOGIN PASSWORD '…', GRANT … ON " +
						"ALL TABLES IN SCHEMA ….",
				),
		)
		return nil
	case *ast.DropDatabaseStmt:
		drop := parser.NewDrop(parser.ObjectSchema, x.IfExists,
			parser.TableName{Position: noPosition, Name: name(x.Name)})
		drop.Cascade = true
		return ddlBatch("DROP SCHEMA", drop)
	}
	l.unknownNode(n)
	return nil
}

func renames(from, to parser.TableName) (list []parser.Node) {
	if to.Schema != "" && to.Schema != from.Schema {
		list = append(list, &parser.SetSchema{
			ObjectName: parser.ObjectName{Name: from}, Schema: to.Schema, ViewsKeepNames: true,
		})
		from.Schema, from.MySQL = to.Schema, false // A temporary table there must not hide the one that has moved.
	}
	if to.Name != from.Name || len(list) == 0 {
		list = append(list, &parser.Rename{
			ObjectName: parser.ObjectName{Name: from}, NewName: to.Name, ViewsKeepNames: true,
			InCurrentSchema: from.Schema != "" && to.Schema == "",
		})
	}
	return list
}

func (l *lowering) dropTable(x *ast.DropTableStmt) parser.Node {
	kind := parser.ObjectTable
	if x.IsView {
		kind = parser.ObjectView
	}
	out := parser.NewDrop(kind, x.IfExists, l.tableNames(x.Tables)...)
	out.KeepDependentViews = x.TemporaryKeyword == ast.TemporaryNone
	if x.IsView {
		return ddlBatch("DROP VIEW", out)
	}
	if x.TemporaryKeyword == ast.TemporaryNone {
		return ddlBatch("DROP TABLE", out)
	}
	return &parser.DDLBatch{Tag: "DROP TABLE", List: []parser.Node{out}, Temporary: true}
}

func (l *lowering) createView(x *ast.CreateViewStmt) parser.Node {
	invoker := x.Security == ast.SecurityInvoker
	if !invoker && x.Definer != nil && !x.Definer.CurrentUser {
		l.notice("DEFINER has no effect: a view runs with the privileges of its creator")
	}
	out := &parser.CreateView{
		Name: l.tableName(x.ViewName), Columns: names(x.Cols), Query: l.query(x.Select),
		Replace: x.OrReplace, AnyColumns: x.OrReplace,
		Source: &declaration.View{Text: strings.Clone(l.text[l.begin:l.end]), Mode: uint16(l.mode)},
	}
	if invoker {
		out.Options = []parser.Option{{Position: noPosition, Name: "security_invoker", Value: "true", HasValue: true}}
	}
	if last := len(l.tokens) - 1; l.is(last-1, "CHECK", "OPTION") {
		out.Check = map[bool]string{true: "local", false: "cascaded"}[l.is(last-2, "LOCAL")]
	}
	return ddlBatch("CREATE VIEW", out)
}

// tableDefinition collects the clauses of a CREATE TABLE or ALTER TABLE.
type tableDefinition struct {
	*lowering
	name          parser.TableName
	collationName string                     // the table's default, if the statement gives one
	generated     map[string]generatedColumn // the generated columns seen so far
	// constraints holds the primary key and the checks, which are part of the main CREATE TABLE or ALTER TABLE.
	// Indexes, foreign keys and other clauses become separate statements that run after it.
	constraints                  []*parser.Constraint
	indexes, foreignKeys, others []parser.Node
}

func (l *lowering) tableDefinition(t *ast.TableName) *tableDefinition {
	return &tableDefinition{lowering: l, name: l.tableName(t), generated: map[string]generatedColumn{}}
}

// collationOption returns the storage parameter that records the table's default collation.
func (t *tableDefinition) collationOption() []parser.Option {
	return []parser.Option{
		{Position: noPosition, Name: catalog.CollationParameter, Value: t.collationName, HasValue: true},
	}
}

// after returns the statements that must run after the one that defines the columns.
func (t *tableDefinition) after() []parser.Node {
	return slices.Concat(t.indexes, t.foreignKeys, t.others)
}

func (t *tableDefinition) alter(commands ...parser.AlterCommand) parser.Node {
	for i := range commands {
		commands[i].Position = noPosition
	}
	return &parser.AlterTable{Table: t.name, Commands: commands}
}

// likeAll is LIKE … INCLUDING ALL.
const likeAll = math.MaxInt32

func (l *lowering) createTable(x *ast.CreateTableStmt) parser.Node {
	l.refuseIf(x.Partition != nil, "table partitioning")
	l.refuseIf(x.TemporaryKeyword == ast.TemporaryGlobal || len(x.SplitIndex) > 0, "TiDB's own clauses of CREATE TABLE")
	l.refuseIf(
		x.Select != nil && (len(x.Cols)+len(x.Constraints) > 0 || x.OnDuplicate != ast.OnDuplicateKeyHandlingError),
		"CREATE TABLE … SELECT with columns or keys of its own")
	t := l.tableDefinition(x.Table)
	t.options(x.Options)
	out := &parser.CreateTable{
		Name: t.name, IfNotExists: x.IfNotExists, Temporary: x.TemporaryKeyword == ast.TemporaryLocal,
	}
	if x.ReferTable == nil {
		t.collationName = cmp.Or(t.collationName, mysqltypes.InsensitiveCollation)
		out.Options = t.collationOption()
	}
	for _, c := range x.Cols {
		out.Columns = append(out.Columns, t.column(c))
	}
	for _, k := range x.Constraints {
		t.constraint(k)
	}
	switch out.Constraints = t.constraints; {
	case x.ReferTable != nil:
		out.Like = []parser.LikeTable{{Table: l.tableName(x.ReferTable), Options: likeAll}}
	case x.Select != nil:
		out.As = l.query(x.Select)
	case len(x.Cols) == 0:
		l.fail(mysqltypes.Error(1113, pgerror.InvalidTableDefinition, "A table must have at least 1 column"))
	}
	if first := slices.IndexFunc(out.Columns, hasAutoIncrement); first >= 0 &&
		slices.ContainsFunc(out.Columns[first+1:], hasAutoIncrement) {
		l.fail(
			mysqltypes.Error(1075, pgerror.InvalidTableDefinition,
				"Incorrect table definition; there can be only one auto column"),
		)
	}
	return &parser.DDLBatch{
		Tag: "CREATE TABLE", List: append([]parser.Node{out}, t.after()...), Temporary: out.Temporary,
	}
}

func hasAutoIncrement(c *parser.ColumnDefinition) bool { return c.AutoIncrement }

func (t *tableDefinition) characterSet(set string) {
	if notice := "CHARSET=" + set + " has no effect: all text is UTF-8"; !slices.Contains(t.notices, notice) {
		t.notice("%s", notice)
	}
}

func (t *tableDefinition) options(options []*ast.TableOption) {
	for _, o := range options {
		switch o.Tp {
		case ast.TableOptionEngine:
			t.notice("ENGINE=%s has no effect: all tables are transactional and replicated", o.StrValue)
		case ast.TableOptionCharset:
			t.refuseIf(o.UintValue == ast.TableOptionCharsetWithConvertTo, formatNode(o))
			if o.StrValue == mysqltypes.BinaryCharset {
				t.collationName = o.StrValue
			} else {
				t.characterSet(o.StrValue)
				t.collationName = cmp.Or(t.collationName, mysqltypes.InsensitiveCollation)
			}
		case ast.TableOptionCollate:
			t.collationName = o.StrValue
			if o.StrValue != mysqltypes.BinaryCharset {
				t.collationName = t.substituteCollation(o.StrValue)
			}
		case ast.TableOptionComment:
			t.others = append(t.others, &parser.Comment{ObjectName: parser.ObjectName{Name: t.name}, Text: o.StrValue})
		case ast.TableOptionAutoIncrement:
			t.others = append(t.others, t.alter(parser.AlterCommand{
				Kind: parser.RestartAutoIncrement, Next: int64(min(o.UintValue, math.MaxInt64)),
			}))
		case ast.TableOptionRowFormat, ast.TableOptionAvgRowLength, ast.TableOptionCheckSum, ast.TableOptionCompression,
			ast.TableOptionKeyBlockSize, ast.TableOptionMaxRows, ast.TableOptionMinRows, ast.TableOptionDelayKeyWrite,
			ast.TableOptionPackKeys, ast.TableOptionStatsPersistent, ast.TableOptionStatsAutoRecalc,
			ast.TableOptionStatsSamplePages, ast.TableOptionTablespace, ast.TableOptionPageChecksum,
			ast.TableOptionTransactional:
			t.notice("%s has no effect", formatNode(o))
		default:
			t.unsupported("the table option " + formatNode(o))
		}
	}
}

func (t *tableDefinition) constraint(k *ast.Constraint) {
	switch k.Tp {
	case ast.ConstraintPrimaryKey:
		t.primaryKey(k)
	case ast.ConstraintCheck:
		t.refuseIf(!k.Enforced, "CHECK … NOT ENFORCED")
		t.constraints = append(t.constraints, &parser.Constraint{
			Position: noPosition, Kind: parser.Check, Name: folded(k.Name), Expression: t.condition(k.Expr),
			Written: formatNode(k.Expr),
		})
	case ast.ConstraintKey, ast.ConstraintIndex:
		t.index(k, false)
	case ast.ConstraintUniq, ast.ConstraintUniqKey, ast.ConstraintUniqIndex:
		t.index(k, true)
	case ast.ConstraintForeignKey:
		t.foreignKey(k)
	case ast.ConstraintFulltext:
		t.omitFulltext(k.Name)
	default:
		t.unsupported(formatNode(k))
	}
}

func (l *lowering) omitFulltext(index string) {
	l.notice("FULLTEXT index %q is not created, because MATCH … AGAINST is not supported", index)
}

// primaryKey adds a primary key. One on prefixes is a key on the whole columns and a unique index on the prefixes.
func (t *tableDefinition) primaryKey(k *ast.Constraint) {
	var whole []*ast.IndexPartSpecification
	for _, p := range k.Keys {
		whole = append(whole, &ast.IndexPartSpecification{Column: p.Column})
	}
	t.constraints = append(t.constraints, &parser.Constraint{
		Position: noPosition, Kind: parser.PrimaryKey, Columns: t.keyColumns(whole),
	})
	if slices.ContainsFunc(k.Keys, func(p *ast.IndexPartSpecification) bool { return p.Length > 0 }) {
		const index = "primary_prefix"
		t.notice("the prefixes of the primary key are kept unique by the index %q", index)
		t.index(&ast.Constraint{Name: index, Keys: k.Keys}, true)
	}
}

// keyColumns returns the columns of a primary or foreign key. Prefixes and expressions are rejected.
func (t *tableDefinition) keyColumns(parts []*ast.IndexPartSpecification) (columns []string) {
	for _, p := range parts {
		if p.Column == nil || p.Length > 0 {
			t.unsupported("a key on an expression, or a foreign key on a prefix")
			return nil
		}
		columns = append(columns, name(p.Column.Name))
	}
	return columns
}

func (t *tableDefinition) index(k *ast.Constraint, unique bool) {
	out := &parser.CreateIndex{
		Position: noPosition, Name: k.Name, Table: t.name, Method: "btree", Unique: unique, IfNotExists: k.IfNotExists,
		TableScopedName: true,
	}
	if o := k.Option; o != nil {
		t.refuseIf(o.Visibility == ast.IndexVisibilityInvisible || o.Condition != nil || o.ParserName.O != "",
			"the index option "+formatNode(o))
		if o.Comment != "" {
			t.notice("the COMMENT of an index is not kept")
		}
	}
	for _, p := range k.Keys {
		e := parser.IndexElement{Position: noPosition, Descending: p.Desc, NullsFirst: p.Desc}
		switch {
		case p.Expr != nil:
			e.Expression = t.expression(p.Expr)
		// A prefix key such as c(10) becomes an index on left(c, 10) only if it is unique. Otherwise indexing the whole
		// column gives the same results.
		case p.Length > 0 && unique:
			e.Expression = call("left", noPosition, t.lowering.column(p.Column, noPosition), integerConstant(p.Length))
		default:
			e.Column = name(p.Column.Name)
		}
		out.Elements = append(out.Elements, e)
	}
	t.indexes = append(t.indexes, out)
}

// referentialActions maps NO ACTION and an omitted action to RESTRICT, because MySQL treats all three alike.
var referentialActions = map[ast.ReferOptionType]parser.ReferentialAction{
	ast.ReferOptionNoOption: parser.Restrict, ast.ReferOptionNoAction: parser.Restrict,
	ast.ReferOptionRestrict: parser.Restrict, ast.ReferOptionCascade: parser.Cascade,
	ast.ReferOptionSetNull: parser.SetNull, ast.ReferOptionSetDefault: parser.SetDefault,
}

func (t *tableDefinition) foreignKey(k *ast.Constraint) {
	t.refuseIf((k.Refer.Match != ast.MatchNone && k.Refer.Match != ast.MatchSimple) || k.IfNotExists, formatNode(k))
	referenced := t.tableName(k.Refer.Table)
	if referenced.Schema == "" {
		referenced.Schema = t.name.Schema
	}
	key := &parser.Constraint{
		Position: noPosition, Kind: parser.ForeignKey, Name: folded(k.Name), Columns: t.keyColumns(k.Keys),
		References: &referenced, ReferencedColumns: t.keyColumns(k.Refer.IndexPartSpecifications),
		OnDelete: referentialActions[k.Refer.OnDelete.ReferOpt],
		OnUpdate: referentialActions[k.Refer.OnUpdate.ReferOpt], ObeysForeignKeyChecks: true,
	}
	index := &parser.CreateIndex{
		Position: noPosition, Name: k.Name, Table: t.name, Method: "btree", TableScopedName: true, IfNotCovered: true,
	}
	for _, column := range key.Columns {
		index.Elements = append(index.Elements, parser.IndexElement{Position: noPosition, Column: column})
	}
	t.foreignKeys = append(t.foreignKeys, index, t.alter(parser.AlterCommand{
		Kind: parser.AddConstraint, Constraint: key,
	}))
}

// alterTable combines all column changes into one statement, so that the table is rewritten only once. Column renames
// run before that statement, and a table rename runs after it.
func (l *lowering) alterTable(x *ast.AlterTableStmt) parser.Node {
	a := &alteration{tableDefinition: l.tableDefinition(x.Table)}
	for _, s := range x.Specs { // A new default collation also applies to the columns that precede it.
		if s.Tp == ast.AlterTableOption {
			a.options(s.Options)
		}
	}
	if a.collationName != "" {
		a.add(parser.AlterCommand{Kind: parser.SetStorageOptions, Options: a.collationOption()})
	}
	a.renameColumns(x.Specs)
	for _, s := range x.Specs {
		a.specification(s)
	}
	for _, k := range a.constraints {
		a.commands = append(a.commands, parser.AlterCommand{Kind: parser.AddConstraint, Constraint: k})
	}
	list := a.before
	if len(a.commands) > 0 {
		list = append(list, a.alter(a.commands...))
	}
	list = slices.Concat(list, a.after(), a.last)
	if len(list) == 0 {
		return &parser.Maintenance{Tag: "ALTER TABLE", Tables: []parser.TableName{a.name}}
	}
	return ddlBatch("ALTER TABLE", list...)
}

type alteration struct {
	*tableDefinition
	// targets are the new names of the renamed columns.
	targets  []string
	before   []parser.Node
	commands []parser.AlterCommand
	last     []parser.Node
}

func (a *alteration) add(c parser.AlterCommand) { a.commands = append(a.commands, c) }

func (a *alteration) specification(s *ast.AlterTableSpec) {
	switch s.Tp {
	case ast.AlterTableOption, ast.AlterTableRenameColumn:
	case ast.AlterTableAddColumns:
		for _, c := range s.NewColumns {
			a.add(parser.AlterCommand{Kind: parser.AddColumn, Column: a.column(c), IfExists: s.IfNotExists})
			a.place(c, s.Position)
		}
		for _, k := range s.NewConstraints {
			a.constraint(k)
		}
	case ast.AlterTableChangeColumn, ast.AlterTableModifyColumn:
		a.refuseIf(s.IfExists, "IF EXISTS of a column that is changed")
		c := a.column(s.NewColumns[0])
		a.add(parser.AlterCommand{Kind: parser.ModifyColumn, Name: c.Name, Column: c})
		a.place(s.NewColumns[0], s.Position)
	case ast.AlterTableDropColumn:
		a.add(parser.AlterCommand{
			Kind: parser.DropColumn, Name: a.interimName(name(s.OldColumnName.Name)), IfExists: s.IfExists,
			NarrowIndexes: true,
		})
	case ast.AlterTableAlterColumn:
		a.alterDefault(s.NewColumns[0])
	case ast.AlterTableAddConstraint:
		a.constraint(s.Constraint)
	case ast.AlterTableDropPrimaryKey:
		a.add(parser.AlterCommand{Kind: parser.DropKey, Name: "PRIMARY"})
	case ast.AlterTableDropIndex:
		a.add(parser.AlterCommand{Kind: parser.DropKey, Name: s.Name, IfExists: s.IfExists})
	case ast.AlterTableDropForeignKey:
		a.add(parser.AlterCommand{Kind: parser.DropConstraint, Name: folded(s.Name), IfExists: s.IfExists})
	case ast.AlterTableDropCheck:
		a.add(parser.AlterCommand{Kind: parser.DropConstraint, Name: folded(s.Constraint.Name)})
	case ast.AlterTableRenameIndex:
		a.add(parser.AlterCommand{Kind: parser.RenameKey, Name: s.FromKey.O, NewName: s.ToKey.O})
	case ast.AlterTableRenameTable:
		a.last = renames(a.name, a.tableName(s.NewTable))
	case ast.AlterTableAlgorithm, ast.AlterTableLock, ast.AlterTableForce, ast.AlterTableEnableKeys,
		ast.AlterTableDisableKeys:
		a.notice("%s has no effect", formatNode(s))
	default:
		a.unsupported("ALTER TABLE … " + formatNode(s))
	}
}

// columnNames returns the names that a clause's column has before and after the statement. The first is empty if the
// clause does not redefine, rename or drop a column, and the second if it drops one.
func columnNames(s *ast.AlterTableSpec) (from, to string) {
	switch s.Tp {
	case ast.AlterTableChangeColumn:
		return name(s.OldColumnName.Name), name(s.NewColumns[0].Name.Name)
	case ast.AlterTableModifyColumn:
		return name(s.NewColumns[0].Name.Name), name(s.NewColumns[0].Name.Name)
	case ast.AlterTableRenameColumn:
		return name(s.OldColumnName.Name), name(s.NewColumnName.Name)
	case ast.AlterTableDropColumn:
		return name(s.OldColumnName.Name), ""
	}
	return "", ""
}

// renameColumns adds the renames of all clauses. In MySQL they happen at once: each clause finds its column by the name
// that it had before the statement, so CHANGE a b, CHANGE b a is a swap. A column whose name goes to another one
// therefore gets its interimName first.
func (a *alteration) renameColumns(clauses []*ast.AlterTableSpec) {
	for _, s := range clauses {
		if from, to := columnNames(s); to != "" && to != from {
			a.targets = append(a.targets, to)
		}
	}
	var sources []string
	for _, s := range clauses {
		from, _ := columnNames(s)
		if from == "" {
			continue
		}
		if slices.Contains(sources, from) && !s.IfExists {
			a.fail(mysqltypes.Error(1054, pgerror.UndefinedColumn, "Unknown column '%s' in '%s'", from, a.name.Name))
		}
		sources = append(sources, from)
		a.refuseIf(s.IfExists && a.interimName(from) != from, "IF EXISTS of a column whose name goes to another")
		a.renameColumn(from, a.interimName(from))
	}
	for _, s := range clauses {
		if from, to := columnNames(s); to != "" {
			a.renameColumn(a.interimName(from), to)
		}
		if s.Tp == ast.AlterTableAlterColumn { // MySQL's manual does not say which of the two columns it means.
			altered := name(s.NewColumns[0].Name.Name)
			a.refuseIf(slices.Contains(sources, altered) && a.interimName(altered) != altered,
				"ALTER COLUMN of a name that passes from one column to another")
		}
	}
}

// interimName returns the name under which a column makes way for another, or its own if it need not.
func (a *alteration) interimName(column string) string {
	if slices.Contains(a.targets, column) {
		return column + " (old)"
	}
	return column
}

func (a *alteration) renameColumn(from, to string) {
	if from != to {
		column := parser.ObjectName{Kind: parser.ObjectColumn, Name: a.name, Part: from}
		a.before = append(a.before, &parser.Rename{ObjectName: column, NewName: to, ViewsKeepNames: true})
	}
}

func (a *alteration) place(c *ast.ColumnDef, p *ast.ColumnPosition) {
	if p == nil || p.Tp == ast.ColumnPositionNone {
		return
	}
	move := parser.AlterCommand{Kind: parser.MoveColumn, Name: name(c.Name.Name)}
	if p.Tp == ast.ColumnPositionAfter {
		move.NewName = name(p.RelativeColumn.Name)
	}
	a.add(move)
}

func (a *alteration) alterDefault(c *ast.ColumnDef) {
	if len(c.Options) == 0 {
		a.add(parser.AlterCommand{Kind: parser.DropColumnDefault, Name: name(c.Name.Name)})
		return
	}
	e := a.expression(c.Options[0].Expr)
	declared := &declaration.Column{Default: "(" + formatNode(c.Options[0].Expr) + ")"}
	if t, value, isLiteral := literalValue(e); isLiteral && !value.Null && mysqltypes.ClassOf(t).IsNumber() {
		e = stringConstant(t.Text(nil, value)) // A string literal can be read as any type.
	}
	if k, ok := e.(*parser.Constant); ok && k.Kind == parser.StringConstant {
		declared.Default = mysqltypes.Quote(k.Text)
	}
	a.add(parser.AlterCommand{
		Kind: parser.SetColumnDefault, Name: name(c.Name.Name), Default: e,
		Column: &parser.ColumnDefinition{Declared: declared},
	})
}
