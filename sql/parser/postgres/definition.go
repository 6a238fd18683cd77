package postgres

import (
	"slices"
	"strconv"
	"strings"

	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// definition converts DDL; nil for what it doesn't know.
func (c *converter) definition(n *pg.Node) parser.Node {
	switch v := n.Node.(type) {
	case *pg.Node_CreateStmt:
		return c.createTable(v.CreateStmt)
	case *pg.Node_CreateTableAsStmt:
		return c.createTableAs(v.CreateTableAsStmt)
	case *pg.Node_IndexStmt:
		return c.createIndex(v.IndexStmt)
	case *pg.Node_ViewStmt:
		return c.createView(v.ViewStmt)
	case *pg.Node_RefreshMatViewStmt:
		s := v.RefreshMatViewStmt
		return &parser.RefreshView{Name: c.tableName(s.Relation), Concurrently: s.Concurrent, WithNoData: s.SkipData}
	case *pg.Node_CreateEnumStmt:
		return &parser.CreateEnum{
			Name: c.qualified(names(v.CreateEnumStmt.TypeName), -1), Labels: names(v.CreateEnumStmt.Vals),
		}
	case *pg.Node_CompositeTypeStmt:
		out := &parser.CreateComposite{Name: c.tableName(v.CompositeTypeStmt.Typevar)}
		for _, n := range v.CompositeTypeStmt.Coldeflist {
			out.Attributes = append(out.Attributes, c.columnDefinition(n.GetColumnDef()))
		}
		return out
	case *pg.Node_CreateDomainStmt:
		s := v.CreateDomainStmt
		out := &parser.CreateDomain{
			Name: c.qualified(names(s.Domainname), -1), Type: c.typeName(s.TypeName),
			Collation: names(s.CollClause.GetCollname()),
		}
		for _, n := range s.Constraints {
			out.Constraints = append(out.Constraints, c.constraint(n.GetConstraint()))
		}
		return out
	case *pg.Node_AlterEnumStmt:
		return c.alterEnum(v.AlterEnumStmt)
	case *pg.Node_AlterDomainStmt:
		return c.alterDomain(v.AlterDomainStmt)
	case *pg.Node_CreateFunctionStmt:
		return c.createFunction(v.CreateFunctionStmt)
	case *pg.Node_CreateSeqStmt:
		return &parser.CreateSequence{
			Name: c.tableName(v.CreateSeqStmt.Sequence), IfNotExists: v.CreateSeqStmt.IfNotExists,
			Temporary: v.CreateSeqStmt.Sequence.GetRelpersistence() == "t",
			Unlogged:  v.CreateSeqStmt.Sequence.GetRelpersistence() == "u",
			Options:   c.sequenceOptions(v.CreateSeqStmt.Options),
		}
	case *pg.Node_AlterSeqStmt:
		return &parser.AlterSequence{
			Name: c.tableName(v.AlterSeqStmt.Sequence), IfExists: v.AlterSeqStmt.MissingOk,
			Options: c.sequenceOptions(v.AlterSeqStmt.Options),
		}
	case *pg.Node_CreateSchemaStmt:
		s := v.CreateSchemaStmt
		out := &parser.CreateSchema{Name: s.Schemaname, IfNotExists: s.IfNotExists}
		if s.Authrole != nil {
			out.Authorization = roleName(s.Authrole)
		}
		for _, e := range s.SchemaElts {
			out.Elements = append(out.Elements, c.statement(e))
		}
		return out
	case *pg.Node_CreateStatsStmt:
		return c.createStatistics(v.CreateStatsStmt)
	case *pg.Node_CreateExtensionStmt:
		s := v.CreateExtensionStmt
		return &parser.CreateExtension{Name: s.Extname, IfNotExists: s.IfNotExists, Options: c.options(s.Options)}
	case *pg.Node_CreatedbStmt:
		return &parser.CreateDatabase{Name: v.CreatedbStmt.Dbname, Options: c.options(v.CreatedbStmt.Options)}
	case *pg.Node_DropdbStmt:
		out := &parser.DropDatabase{Name: v.DropdbStmt.Dbname, IfExists: v.DropdbStmt.MissingOk}
		for _, o := range c.options(v.DropdbStmt.Options) {
			out.Force = out.Force || o.Name == "force"
		}
		return out
	case *pg.Node_AlterDatabaseStmt:
		return &parser.AlterDatabase{Name: v.AlterDatabaseStmt.Dbname, Options: c.options(v.AlterDatabaseStmt.Options)}
	case *pg.Node_AlterDatabaseSetStmt:
		return &parser.AlterDatabase{Name: v.AlterDatabaseSetStmt.Dbname, Set: c.set(v.AlterDatabaseSetStmt.Setstmt)}
	case *pg.Node_DropStmt:
		return c.drop(v.DropStmt)
	case *pg.Node_TruncateStmt:
		return &parser.Truncate{
			Tables: c.tableNames(v.TruncateStmt.Relations), RestartIdentity: v.TruncateStmt.RestartSeqs,
			Cascade: v.TruncateStmt.Behavior == pg.DropBehavior_DROP_CASCADE,
		}
	case *pg.Node_AlterTableStmt:
		return c.alterTable(v.AlterTableStmt)
	case *pg.Node_RenameStmt:
		return c.rename(v.RenameStmt)
	case *pg.Node_AlterObjectSchemaStmt:
		s := v.AlterObjectSchemaStmt
		kind, _ := c.objectKind(s.ObjectType)
		return &parser.SetSchema{
			Kind: kind, Table: c.object(s.Relation, s.Object), Schema: s.Newschema, IfExists: s.MissingOk,
		}
	case *pg.Node_AlterOwnerStmt:
		s := v.AlterOwnerStmt
		kind, _ := c.objectKind(s.ObjectType)
		return &parser.ChangeOwnerOf{Kind: kind, Name: c.object(s.Relation, s.Object), Owner: roleName(s.Newowner),
			Parameters: c.parameterTypes(s.Object)}
	case *pg.Node_CommentStmt:
		return c.comment(v.CommentStmt)
	case *pg.Node_CreateRoleStmt:
		return &parser.CreateRole{
			Name: v.CreateRoleStmt.Role, User: v.CreateRoleStmt.StmtType == pg.RoleStmtType_ROLESTMT_USER,
			Options: c.options(v.CreateRoleStmt.Options),
		}
	case *pg.Node_AlterRoleStmt:
		return &parser.AlterRole{
			Name: roleName(v.AlterRoleStmt.Role), DropMembers: v.AlterRoleStmt.Action < 0,
			Options: c.options(v.AlterRoleStmt.Options),
		}
	case *pg.Node_AlterRoleSetStmt:
		return &parser.AlterRole{
			Name: roleName(v.AlterRoleSetStmt.Role), Set: c.set(v.AlterRoleSetStmt.Setstmt),
			Database: v.AlterRoleSetStmt.Database,
		}
	case *pg.Node_DropRoleStmt:
		return &parser.DropRole{Names: roleNames(v.DropRoleStmt.Roles), IfExists: v.DropRoleStmt.MissingOk}
	case *pg.Node_GrantStmt:
		return c.grant(v.GrantStmt)
	case *pg.Node_AlterDefaultPrivilegesStmt:
		return c.alterDefaultPrivileges(v.AlterDefaultPrivilegesStmt)
	case *pg.Node_CreatePolicyStmt:
		s := v.CreatePolicyStmt
		return &parser.CreatePolicy{
			Policy: c.policy(s.PolicyName, s.Table, s.Roles, s.Qual, s.WithCheck), Command: s.CmdName,
			Restrictive: !s.Permissive,
		}
	case *pg.Node_AlterPolicyStmt:
		s := v.AlterPolicyStmt
		return &parser.AlterPolicy{Policy: c.policy(s.PolicyName, s.Table, s.Roles, s.Qual, s.WithCheck)}
	case *pg.Node_DropOwnedStmt:
		s := v.DropOwnedStmt
		return &parser.DropOwned{Roles: roleNames(s.Roles), Cascade: s.Behavior == pg.DropBehavior_DROP_CASCADE}
	case *pg.Node_ReassignOwnedStmt:
		s := v.ReassignOwnedStmt
		return &parser.ReassignOwned{Roles: roleNames(s.Roles), Owner: roleName(s.Newrole)}
	case *pg.Node_GrantRoleStmt:
		s := v.GrantRoleStmt
		out := &parser.GrantRole{Revoke: !s.IsGrant, Roles: roleNames(s.GranteeRoles), Grantor: roleName(s.Grantor)}
		for _, g := range s.GrantedRoles {
			out.Granted = append(out.Granted, g.GetAccessPriv().GetPrivName())
		}
		for _, o := range c.options(s.Opt) {
			if out.Admin = true; o.Name != "admin" {
				c.unsupported("the option "+strings.ToUpper(o.Name)+" of a role membership", -1)
			}
		}
		return out
	default:
		return nil
	}
}

func (c *converter) alterDomain(s *pg.AlterDomainStmt) parser.Node {
	out := &parser.AlterDomain{Name: c.qualified(names(s.TypeName), -1)}
	out.Command = parser.AlterCommand{
		Position: parser.NoPosition, Name: s.Name, IfExists: s.MissingOk,
		Cascade: s.Behavior == pg.DropBehavior_DROP_CASCADE,
	}
	switch s.Subtype {
	case "T":
		out.Command.Kind = parser.DropColumnDefault
		if s.Def != nil {
			out.Command.Kind, out.Command.Default = parser.SetColumnDefault, c.expression(s.Def)
		}
	case "N":
		out.Command.Kind = parser.DropNotNull
	case "O":
		out.Command.Kind = parser.SetNotNull
	case "C":
		out.Command.Kind, out.Command.Constraint = parser.AddConstraint, c.constraint(s.Def.GetConstraint())
	case "X":
		out.Command.Kind = parser.DropConstraint
	case "V":
		out.Command.Kind = parser.ValidateConstraint
	}
	return out
}

func roleNames(list []*pg.Node) []string {
	var out []string
	for _, n := range list {
		out = append(out, roleName(n.GetRoleSpec()))
	}
	return out
}

func (c *converter) createTable(s *pg.CreateStmt) parser.Node {
	out := &parser.CreateTable{
		Name: c.tableName(s.Relation), IfNotExists: s.IfNotExists, Temporary: s.Relation.GetRelpersistence() == "t",
		Unlogged: s.Relation.GetRelpersistence() == "u", Inherits: c.tableNames(s.InhRelations),
		Options: c.options(s.Options), Tablespace: s.Tablespacename, OfType: c.typeName(s.OfTypename),
	}
	c.checkAccessMethod(s.AccessMethod)
	for _, n := range s.TableElts {
		switch v := n.Node.(type) {
		case *pg.Node_ColumnDef:
			out.Columns = append(out.Columns, c.columnDefinition(v.ColumnDef))
		case *pg.Node_Constraint:
			out.Constraints = append(out.Constraints, c.constraint(v.Constraint))
		case *pg.Node_TableLikeClause:
			out.Like = append(out.Like, parser.LikeTable{
				Table: c.tableName(v.TableLikeClause.Relation), Options: v.TableLikeClause.Options,
			})
		}
	}
	for _, n := range s.Constraints {
		out.Constraints = append(out.Constraints, c.constraint(n.GetConstraint()))
	}
	if s.Partspec != nil {
		out.PartitionBy = s.Partspec.Strategy.String()
	}
	if s.Partbound != nil && len(out.Inherits) > 0 {
		out.PartitionOf, out.Inherits = &out.Inherits[0], nil
	}
	out.OnCommit = onCommit(s.Oncommit)
	return out
}

func onCommit(a pg.OnCommitAction) string {
	switch a {
	case pg.OnCommitAction_ONCOMMIT_PRESERVE_ROWS:
		return "preserve"
	case pg.OnCommitAction_ONCOMMIT_DELETE_ROWS:
		return "delete"
	case pg.OnCommitAction_ONCOMMIT_DROP:
		return "drop"
	default:
		return ""
	}
}

func (c *converter) checkAccessMethod(name string) {
	if name != "" && name != "heap" {
		c.fail(pgerror.Newf(pgerror.UndefinedObject, "access method %q does not exist", name))
	}
}

func (c *converter) createTableAs(s *pg.CreateTableAsStmt) parser.Node {
	if s.IsSelectInto {
		c.unsupported("SELECT INTO", -1)
	}
	if s.Objtype != pg.ObjectType_OBJECT_MATVIEW {
		t := c.tableOfQuery(s.Into, c.statement(s.Query))
		t.IfNotExists = s.IfNotExists
		return t
	}
	t := c.tableOfQuery(s.Into, nil)
	if t.Unlogged {
		c.fail(pgerror.New(pgerror.FeatureNotSupported, "materialized views cannot be unlogged"))
	}
	return &parser.CreateView{
		Name: t.Name, Columns: t.AsColumns, Query: c.query(s.Query), Materialized: true, IfNotExists: s.IfNotExists,
		WithNoData: t.WithNoData, Options: t.Options, Tablespace: t.Tablespace,
	}
}

// tableOfQuery converts the target of CREATE TABLE AS or SELECT INTO.
func (c *converter) tableOfQuery(into *pg.IntoClause, query parser.Node) *parser.CreateTable {
	c.checkAccessMethod(into.GetAccessMethod())
	persistence := into.GetRel().GetRelpersistence()
	return &parser.CreateTable{
		Name: c.tableName(into.GetRel()), Temporary: persistence == "t", Unlogged: persistence == "u", As: query,
		AsColumns: names(into.GetColNames()), WithNoData: into.GetSkipData(), Options: c.options(into.GetOptions()),
		OnCommit: onCommit(into.GetOnCommit()), Tablespace: into.GetTableSpaceName(),
	}
}

func (c *converter) columnDefinition(d *pg.ColumnDef) *parser.ColumnDefinition {
	out := &parser.ColumnDefinition{Position: position(d.Location), Name: d.Colname, Type: c.typeName(d.TypeName)}
	if d.CollClause != nil {
		out.Collation, out.CollationPosition = names(d.CollClause.Collname), position(d.CollClause.Location)
	}
	if d.Compression != "" || d.StorageName != "" {
		c.unsupported("storage or compression of a column", d.Location)
	}
	if d.RawDefault != nil {
		out.Constraints = append(out.Constraints, &parser.Constraint{
			Position: out.Position, Kind: parser.DefaultValue, Expression: c.expression(d.RawDefault),
		})
	}
	if len(d.Fdwoptions) > 0 {
		c.unsupported("OPTIONS of a column", d.Location)
	}
	var previous *parser.Constraint
	var attributes []pg.ConstrType // of previous
	for _, n := range d.Constraints {
		if k := n.GetConstraint(); attributeNames[k.GetContype()] != "" {
			c.constraintAttribute(previous, attributes, k)
			attributes = append(attributes, k.Contype)
			continue
		}
		previous, attributes = c.constraint(n.GetConstraint()), nil
		out.Constraints = append(out.Constraints, previous)
	}
	return out
}

const (
	deferrable    = pg.ConstrType_CONSTR_ATTR_DEFERRABLE
	notDeferrable = pg.ConstrType_CONSTR_ATTR_NOT_DEFERRABLE
	deferred      = pg.ConstrType_CONSTR_ATTR_DEFERRED
	immediate     = pg.ConstrType_CONSTR_ATTR_IMMEDIATE
)

var attributeNames = map[pg.ConstrType]string{
	deferrable: "DEFERRABLE", notDeferrable: "NOT DEFERRABLE", deferred: "INITIALLY DEFERRED",
	immediate: "INITIALLY IMMEDIATE",
}

// constraintAttribute applies a clause such as DEFERRABLE to the column constraint that it follows, which has had the
// earlier clauses already.
func (c *converter) constraintAttribute(to *parser.Constraint, earlier []pg.ConstrType, clause *pg.Constraint) {
	fail := func(message string) {
		c.fail(pgerror.New(pgerror.Syntax, message).WithPosition(parser.Character(c.text, position(clause.Location))))
	}
	had := func(a, b pg.ConstrType) bool { return slices.Contains(earlier, a) || slices.Contains(earlier, b) }
	switch kind := clause.Contype; {
	case to == nil || to.Kind != parser.PrimaryKey && to.Kind != parser.Unique && to.Kind != parser.ForeignKey:
		fail("misplaced " + attributeNames[kind] + " clause")
	case (kind == deferrable || kind == notDeferrable) && had(deferrable, notDeferrable):
		fail("multiple DEFERRABLE/NOT DEFERRABLE clauses not allowed")
	case (kind == deferred || kind == immediate) && had(deferred, immediate):
		fail("multiple INITIALLY IMMEDIATE/DEFERRED clauses not allowed")
	case kind == deferred && slices.Contains(earlier, notDeferrable), kind == notDeferrable && to.InitiallyDeferred:
		fail("constraint declared INITIALLY DEFERRED must be DEFERRABLE")
	case kind == deferrable || kind == deferred:
		to.Deferrable, to.InitiallyDeferred = true, to.InitiallyDeferred || kind == deferred
	}
}

var referentialActions = map[string]parser.ReferentialAction{
	"a": parser.NoAction, "r": parser.Restrict, "c": parser.Cascade, "n": parser.SetNull, "d": parser.SetDefault,
}

func (c *converter) constraint(k *pg.Constraint) *parser.Constraint {
	if k == nil {
		return &parser.Constraint{}
	}
	out := &parser.Constraint{
		Position: position(k.Location), Name: k.Conname, Columns: names(k.Keys), Including: names(k.Including),
		UsingIndex: k.Indexname, NullsNotDistinct: k.NullsNotDistinct, Expression: c.expression(k.RawExpr),
		Deferrable: k.Deferrable, InitiallyDeferred: k.Initdeferred, NotValid: k.SkipValidation && !k.InitiallyValid,
		NoInherit: k.IsNoInherit,
	}
	switch k.Contype {
	case pg.ConstrType_CONSTR_NULL:
		out.Kind = parser.NullAllowed
	case pg.ConstrType_CONSTR_NOTNULL:
		out.Kind = parser.NotNull
	case pg.ConstrType_CONSTR_DEFAULT:
		out.Kind = parser.DefaultValue
	case pg.ConstrType_CONSTR_IDENTITY:
		out.Kind, out.Always, out.Options = parser.Identity, k.GeneratedWhen == "a", c.sequenceOptions(k.Options)
	case pg.ConstrType_CONSTR_GENERATED:
		out.Kind = parser.Generated
	case pg.ConstrType_CONSTR_CHECK:
		out.Kind = parser.Check
	case pg.ConstrType_CONSTR_PRIMARY:
		out.Kind, out.IndexOptions, out.IndexTablespace = parser.PrimaryKey, c.options(k.Options), k.Indexspace
	case pg.ConstrType_CONSTR_UNIQUE:
		out.Kind, out.IndexOptions, out.IndexTablespace = parser.Unique, c.options(k.Options), k.Indexspace
	case pg.ConstrType_CONSTR_EXCLUSION:
		out.Kind = parser.Exclusion
	case pg.ConstrType_CONSTR_FOREIGN:
		t := c.tableName(k.Pktable)
		out.Kind, out.References, out.ReferencedColumns, out.Columns = parser.ForeignKey, &t, names(
			k.PkAttrs), names(k.FkAttrs)
		out.OnDelete, out.OnUpdate, out.OnDeleteColumns = referentialActions[k.FkDelAction],
			referentialActions[k.FkUpdAction], names(k.FkDelSetCols)
		switch k.FkMatchtype {
		case "f":
			out.Match = parser.MatchFull
		case "p":
			out.Match = parser.MatchPartial
		}
		out.NotValid = k.SkipValidation
	default:
		c.unsupported("constraint "+k.Contype.String(), k.Location)
	}
	return out
}

func (c *converter) sequenceOptions(list []*pg.Node) []parser.SequenceOption {
	kinds := map[string]parser.SequenceOptionKind{
		"start": parser.SequenceStart, "increment": parser.SequenceIncrement, "minvalue": parser.SequenceMinValue,
		"maxvalue": parser.SequenceMaxValue, "cache": parser.SequenceCache, "cycle": parser.SequenceCycle,
		"owned_by": parser.SequenceOwnedBy, "restart": parser.SequenceRestart, "as": parser.SequenceType,
		"sequence_name": parser.SequenceName,
	}
	var out []parser.SequenceOption
	for _, n := range list {
		d := n.GetDefElem()
		kind, ok := kinds[d.GetDefname()]
		if !ok {
			c.unsupported("sequence option "+d.GetDefname(), d.GetLocation())
			return nil
		}
		o := parser.SequenceOption{Position: position(d.Location), Kind: kind}
		switch v := d.GetArg().GetNode().(type) {
		case nil:
			o.None = true
		case *pg.Node_Boolean:
			o.None = !v.Boolean.Boolval // NO CYCLE
		case *pg.Node_Integer:
			o.Value = int64(v.Integer.Ival)
		case *pg.Node_Float:
			value, err := strconv.ParseInt(v.Float.Fval, 10, 64)
			if err != nil {
				c.fail(outOfRange(v.Float.Fval))
			}
			o.Value = value
		case *pg.Node_TypeName:
			o.Type = c.typeName(v.TypeName)
		case *pg.Node_List:
			o.Names = names(v.List.Items)
			o.None = len(o.Names) == 1 && strings.EqualFold(o.Names[0], "none")
		}
		out = append(out, o)
	}
	return out
}

func (c *converter) indexElements(list []*pg.Node) []parser.IndexElement {
	var out []parser.IndexElement
	for _, n := range list {
		e := n.GetIndexElem()
		item := parser.IndexElement{
			Position: parser.NoPosition, Column: e.GetName(), Expression: c.expression(e.GetExpr()),
			Descending: e.GetOrdering() == pg.SortByDir_SORTBY_DESC, Collation: names(e.GetCollation()),
			Class: names(e.GetOpclass()),
		}
		if len(e.GetOpclassopts()) > 0 {
			c.fail(pgerror.Newf(pgerror.InvalidParameterValue, "operator class %s has no options",
				strings.Join(item.Class, ".")))
		}
		item.NullsFirst = nullsFirst(e.GetNullsOrdering(), item.Descending)
		out = append(out, item)
	}
	return out
}

// orderClause names the kind of ordering clause that an index element has, or returns "".
func orderClause(e *pg.IndexElem) string {
	switch {
	case e.GetOrdering() > pg.SortByDir_SORTBY_DEFAULT:
		return "ASC/DESC"
	case e.GetNullsOrdering() > pg.SortByNulls_SORTBY_NULLS_DEFAULT:
		return "NULLS FIRST/LAST"
	}
	return ""
}

func (c *converter) createIndex(s *pg.IndexStmt) parser.Node {
	out := &parser.CreateIndex{
		Position: parser.NoPosition, Name: s.Idxname, Table: c.tableName(s.Relation), Method: s.AccessMethod,
		Unique: s.Unique, NullsNotDistinct: s.NullsNotDistinct, Concurrently: s.Concurrent, IfNotExists: s.IfNotExists,
		Elements: c.indexElements(s.IndexParams), Where: c.expression(s.WhereClause), Options: c.options(s.Options),
		Tablespace: s.TableSpace,
	}
	for _, n := range s.IndexIncludingParams {
		e := n.GetIndexElem()
		clause := orderClause(e)
		switch {
		case e.GetExpr() != nil:
			c.fail(pgerror.New(pgerror.FeatureNotSupported, "expressions are not supported in included columns"))
		case len(e.GetCollation()) > 0:
			c.fail(pgerror.New(pgerror.InvalidObjectDefinition, "including column does not support a collation"))
		case len(e.GetOpclass()) > 0:
			c.fail(pgerror.New(pgerror.InvalidObjectDefinition, "including column does not support an operator class"))
		case clause != "":
			c.fail(
				pgerror.Newf(pgerror.InvalidObjectDefinition, "including column does not support %s options", clause))
		}
		out.Including = append(out.Including, e.GetName())
	}
	if out.Method == "" {
		out.Method = "btree"
	}
	return out
}

func (c *converter) createStatistics(s *pg.CreateStatsStmt) parser.Node {
	out := &parser.CreateStatistics{
		Name: c.qualified(names(s.Defnames), -1), IfNotExists: s.IfNotExists, Kinds: names(s.StatTypes),
	}
	if len(s.Relations) != 1 || s.Relations[0].GetRangeVar() == nil {
		c.unsupported("CREATE STATISTICS on anything but a table", -1)
		return nil
	}
	out.Table = c.tableName(s.Relations[0].GetRangeVar())
	for _, e := range s.Exprs {
		column := e.GetStatsElem()
		if column.GetName() == "" {
			c.unsupported("CREATE STATISTICS on expressions", -1)
			return nil
		}
		out.Columns = append(out.Columns, column.Name)
	}
	return out
}

func (c *converter) createView(s *pg.ViewStmt) parser.Node {
	out := &parser.CreateView{
		Name: c.tableName(s.View), Columns: names(s.Aliases), Query: c.query(s.Query), Replace: s.Replace,
		Temporary: s.View.GetRelpersistence() == "t", Options: c.options(s.Options),
	}
	if s.View.GetRelpersistence() == "u" {
		c.fail(pgerror.New(pgerror.Syntax, "views cannot be unlogged because they do not have storage"))
	}
	switch s.WithCheckOption {
	case pg.ViewCheckOption_LOCAL_CHECK_OPTION:
		out.Check = "local"
	case pg.ViewCheckOption_CASCADED_CHECK_OPTION:
		out.Check = "cascaded"
	}
	return out
}

// objectKind maps what statements are about; the name is for kinds that have
// no constant of their own.
func (c *converter) objectKind(t pg.ObjectType) (parser.ObjectKind, string) {
	kinds := map[pg.ObjectType]parser.ObjectKind{
		pg.ObjectType_OBJECT_TABLE: parser.ObjectTable, pg.ObjectType_OBJECT_INDEX: parser.ObjectIndex,
		pg.ObjectType_OBJECT_VIEW: parser.ObjectView, pg.ObjectType_OBJECT_SEQUENCE: parser.ObjectSequence,
		pg.ObjectType_OBJECT_SCHEMA: parser.ObjectSchema, pg.ObjectType_OBJECT_DATABASE: parser.ObjectDatabase,
		pg.ObjectType_OBJECT_COLUMN: parser.ObjectColumn, pg.ObjectType_OBJECT_TABCONSTRAINT: parser.ObjectConstraint,
		pg.ObjectType_OBJECT_ROLE: parser.ObjectRole, pg.ObjectType_OBJECT_TYPE: parser.ObjectType,
		pg.ObjectType_OBJECT_FUNCTION:  parser.ObjectFunction,
		pg.ObjectType_OBJECT_MATVIEW:   parser.ObjectMaterializedView,
		pg.ObjectType_OBJECT_EXTENSION: parser.ObjectExtension, pg.ObjectType_OBJECT_DOMAIN: parser.ObjectDomain,
		pg.ObjectType_OBJECT_STATISTIC_EXT: parser.ObjectStatistics,
		pg.ObjectType_OBJECT_ATTRIBUTE:     parser.ObjectAttribute,
		pg.ObjectType_OBJECT_DOMCONSTRAINT: parser.ObjectDomainConstraint,
	}
	if k, ok := kinds[t]; ok {
		return k, ""
	}
	return parser.ObjectOther, objectName(t)
}

// objectName is how SQL writes a kind of object.
func objectName(t pg.ObjectType) string {
	name := strings.ReplaceAll(strings.TrimPrefix(t.String(), "OBJECT_"), "_", " ")
	for short, long := range map[string]string{
		"OPCLASS": "OPERATOR CLASS", "OPFAMILY": "OPERATOR FAMILY", "TSCONFIGURATION": "TEXT SEARCH CONFIGURATION",
		"TSDICTIONARY": "TEXT SEARCH DICTIONARY", "TSPARSER": "TEXT SEARCH PARSER",
		"TSTEMPLATE": "TEXT SEARCH TEMPLATE", "PARAMETER ACL": "PARAMETER", "FDW": "FOREIGN DATA WRAPPER",
		"FOREIGN SERVER": "SERVER",
	} {
		if name == short {
			return long
		}
	}
	return name
}

// object returns the name of what a statement is about.
func (c *converter) object(r *pg.RangeVar, n *pg.Node) parser.TableName {
	if r != nil {
		return c.tableName(r)
	}
	switch v := n.GetNode().(type) {
	case *pg.Node_List:
		return c.qualified(names(v.List.Items), -1)
	case *pg.Node_String_:
		return parser.TableName{Position: parser.NoPosition, Name: v.String_.Sval}
	case *pg.Node_TypeName:
		return c.qualified(names(v.TypeName.Names), v.TypeName.Location)
	case *pg.Node_ObjectWithArgs:
		return c.qualified(names(v.ObjectWithArgs.Objname), -1)
	default:
		return parser.TableName{Position: parser.NoPosition}
	}
}

func (c *converter) policy(name string, table *pg.RangeVar, roles []*pg.Node, using, check *pg.Node) parser.Policy {
	return parser.Policy{
		Name: name, Table: c.tableName(table), Roles: roleNames(roles), Using: c.expression(using),
		Check: c.expression(check),
	}
}

func (c *converter) drop(s *pg.DropStmt) parser.Node {
	if s.RemoveType == pg.ObjectType_OBJECT_POLICY {
		parts := names(s.Objects[0].GetList().GetItems())
		return &parser.DropPolicy{
			Name: last(parts), Table: c.qualified(parts[:len(parts)-1], -1), IfExists: s.MissingOk,
		}
	}
	out := &parser.Drop{
		IfExists: s.MissingOk, Cascade: s.Behavior == pg.DropBehavior_DROP_CASCADE, Concurrently: s.Concurrent,
	}
	out.Kind, out.What = c.objectKind(s.RemoveType)
	for _, n := range s.Objects {
		out.Names = append(out.Names, c.object(nil, n))
		if out.Kind == parser.ObjectFunction {
			out.Parameters = append(out.Parameters, c.parameterTypes(n))
		}
	}
	return out
}

func (c *converter) rename(s *pg.RenameStmt) parser.Node {
	if s.RenameType == pg.ObjectType_OBJECT_POLICY {
		return &parser.AlterPolicy{Policy: c.policy(s.Subname, s.Relation, nil, nil, nil), NewName: s.Newname}
	}
	out := &parser.Rename{
		Table: c.object(s.Relation, s.Object), Name: s.Subname, NewName: s.Newname, IfExists: s.MissingOk,
	}
	var what string
	if out.Kind, what = c.objectKind(s.RenameType); what != "" {
		c.unsupported("ALTER "+what+" RENAME", -1)
	}
	if out.RelationKind, what = c.objectKind(s.RelationType); what != "" && out.Kind == parser.ObjectColumn {
		c.unsupported("ALTER "+what, -1)
	}
	switch out.Kind {
	case parser.ObjectSchema, parser.ObjectDatabase, parser.ObjectRole:
		if out.Table.Name == "" {
			out.Table = parser.TableName{Position: parser.NoPosition, Name: s.Subname}
		}
	}
	return out
}

func (c *converter) alterTable(s *pg.AlterTableStmt) parser.Node {
	out := &parser.AlterTable{Table: c.tableName(s.Relation), IfExists: s.MissingOk}
	var what string
	if out.Kind, what = c.objectKind(s.Objtype); what != "" {
		c.unsupported("ALTER "+what, -1)
	}
	for _, n := range s.Cmds {
		out.Commands = append(out.Commands, c.alterCommand(n.GetAlterTableCmd()))
	}
	return out
}

func (c *converter) alterCommand(a *pg.AlterTableCmd) parser.AlterCommand {
	out := parser.AlterCommand{
		Position: parser.NoPosition, Name: a.Name, IfExists: a.MissingOk,
		Cascade: a.Behavior == pg.DropBehavior_DROP_CASCADE,
	}
	switch a.Subtype {
	case pg.AlterTableType_AT_AddColumn:
		out.Kind, out.Column = parser.AddColumn, c.columnDefinition(a.Def.GetColumnDef())
	case pg.AlterTableType_AT_DropColumn:
		out.Kind = parser.DropColumn
	case pg.AlterTableType_AT_AlterColumnType:
		d := a.Def.GetColumnDef()
		out.Kind, out.Type, out.Using = parser.AlterColumnType, c.typeName(d.GetTypeName()), c.expression(
			d.GetRawDefault())
		out.Collation = names(d.GetCollClause().GetCollname())
	case pg.AlterTableType_AT_ColumnDefault:
		out.Kind = parser.DropColumnDefault
		if a.Def != nil {
			out.Kind, out.Default = parser.SetColumnDefault, c.expression(a.Def)
		}
	case pg.AlterTableType_AT_SetNotNull:
		out.Kind = parser.SetNotNull
	case pg.AlterTableType_AT_DropNotNull:
		out.Kind = parser.DropNotNull
	case pg.AlterTableType_AT_AddConstraint:
		out.Kind, out.Constraint = parser.AddConstraint, c.constraint(a.Def.GetConstraint())
	case pg.AlterTableType_AT_DropConstraint:
		out.Kind = parser.DropConstraint
	case pg.AlterTableType_AT_ValidateConstraint:
		out.Kind = parser.ValidateConstraint
	case pg.AlterTableType_AT_AlterConstraint:
		k := a.Def.GetConstraint()
		out.Kind, out.Constraint = parser.AlterConstraint, &parser.Constraint{
			Position: parser.NoPosition, Name: k.GetConname(), Deferrable: k.GetDeferrable(),
			InitiallyDeferred: k.GetInitdeferred(),
		}
	case pg.AlterTableType_AT_ChangeOwner:
		out.Kind, out.Owner = parser.ChangeOwner, roleName(a.Newowner)
	case pg.AlterTableType_AT_AddIdentity:
		out.Kind, out.Constraint = parser.AddIdentity, c.constraint(a.Def.GetConstraint())
	case pg.AlterTableType_AT_SetIdentity:
		out.Kind = parser.SetIdentity
		var sequence []*pg.Node
		for _, n := range a.Def.GetList().GetItems() {
			if d := n.GetDefElem(); d.GetDefname() == "generated" {
				out.Constraint = &parser.Constraint{
					Position: position(d.Location), Kind: parser.Identity,
					Always: d.GetArg().GetInteger().GetIval() == 'a',
				}
			} else {
				sequence = append(sequence, n)
			}
		}
		out.Sequence = c.sequenceOptions(sequence)
	case pg.AlterTableType_AT_DropIdentity:
		out.Kind = parser.DropIdentity
	case pg.AlterTableType_AT_DropExpression:
		out.Kind = parser.DropExpression
	case pg.AlterTableType_AT_EnableRowSecurity:
		out.Kind = parser.EnableRowSecurity
	case pg.AlterTableType_AT_DisableRowSecurity:
		out.Kind = parser.DisableRowSecurity
	case pg.AlterTableType_AT_ForceRowSecurity:
		out.Kind = parser.ForceRowSecurity
	case pg.AlterTableType_AT_NoForceRowSecurity:
		out.Kind = parser.NoForceRowSecurity
	case pg.AlterTableType_AT_DropOids:
		out.Kind = parser.AlterNothing
	case pg.AlterTableType_AT_ClusterOn, pg.AlterTableType_AT_DropCluster:
		out.Kind = parser.ClusterOn
	case pg.AlterTableType_AT_SetLogged:
		out.Kind = parser.SetLogged
	case pg.AlterTableType_AT_SetUnLogged:
		out.Kind = parser.SetUnlogged
	case pg.AlterTableType_AT_SetStatistics:
		out.Kind, out.Target = parser.SetStatistics, a.Def.GetInteger().GetIval()
	case pg.AlterTableType_AT_SetRelOptions:
		out.Kind, out.Options = parser.SetStorageOptions, c.options(a.Def.GetList().GetItems())
	case pg.AlterTableType_AT_ResetRelOptions:
		out.Kind, out.Options = parser.ResetStorageOptions, c.options(a.Def.GetList().GetItems())
	default:
		out.Kind, out.What = parser.OtherAlter, alterName(a.Subtype)
	}
	return out
}

// alterName makes "ENABLE TRIGGER" of AT_EnableTrig.
func alterName(t pg.AlterTableType) string {
	name := strings.NewReplacer("Trig", "Trigger", "TableSpace", "Tablespace", "UnLogged",
		"Unlogged").Replace(strings.TrimPrefix(t.String(), "AT_"))
	var b strings.Builder
	for i, r := range name {
		if i > 0 && r >= 'A' && r <= 'Z' {
			b.WriteByte(' ')
		}
		b.WriteRune(r)
	}
	return strings.ToUpper(b.String())
}

func (c *converter) comment(s *pg.CommentStmt) parser.Node {
	out := &parser.Comment{Text: s.Comment, Null: s.Comment == ""}
	var what string
	if out.Kind, what = c.objectKind(s.Objtype); what != "" {
		c.unsupported("COMMENT ON "+what, -1)
	}
	items := s.Object.GetList().GetItems()
	list := names(items)
	out.Parameters = c.parameterTypes(s.Object)
	switch {
	case out.Kind == parser.ObjectDomainConstraint:
		out.Table, out.Name = c.object(nil, items[0]), last(list)
	case (out.Kind == parser.ObjectColumn || out.Kind == parser.ObjectConstraint) && len(list) > 1:
		out.Table, out.Name = c.qualified(list[:len(list)-1], -1), last(list)
	default:
		out.Table = c.object(nil, s.Object)
	}
	return out
}

// parameterTypes returns the types that identify a function, or nil if only its name is given or if the object is not a
// function.
func (c *converter) parameterTypes(function *pg.Node) []*parser.TypeName {
	f := function.GetObjectWithArgs()
	if f == nil || f.ArgsUnspecified {
		return nil
	}
	return append([]*parser.TypeName{}, c.typeNames(f.GetObjargs())...)
}

func (c *converter) grant(s *pg.GrantStmt) *parser.Grant {
	out := &parser.Grant{
		Revoke: !s.IsGrant, AllInSchema: s.Targtype == pg.GrantTargetType_ACL_TARGET_ALL_IN_SCHEMA,
		Roles: roleNames(s.Grantees), GrantOption: s.GrantOption, Cascade: s.Behavior == pg.DropBehavior_DROP_CASCADE,
		Grantor: roleName(s.Grantor),
	}
	kind := s.Objtype
	if kind == pg.ObjectType_OBJECT_ROUTINE {
		kind = pg.ObjectType_OBJECT_FUNCTION // There are no procedures.
	}
	var what string
	if out.Kind, what = c.objectKind(kind); what != "" {
		c.unsupported("GRANT ON "+what, -1)
	}
	for _, n := range s.Objects {
		out.Names = append(out.Names, c.object(n.GetRangeVar(), n))
		if out.Kind == parser.ObjectFunction && !out.AllInSchema {
			out.Parameters = append(out.Parameters, c.parameterTypes(n))
		}
	}
	for _, n := range s.Privileges {
		p := n.GetAccessPriv()
		out.Privileges = append(out.Privileges, parser.Privilege{Name: p.GetPrivName(), Columns: names(p.GetCols())})
	}
	return out
}

func (c *converter) alterDefaultPrivileges(s *pg.AlterDefaultPrivilegesStmt) parser.Node {
	out := &parser.AlterDefaultPrivileges{Action: c.grant(s.Action)}
	for _, o := range c.options(s.Options) {
		list := &out.Roles
		if o.Name == "schemas" {
			list = &out.Schemas
		}
		if *list != nil {
			c.fail(pgerror.New(pgerror.Syntax, "conflicting or redundant options").
				WithPosition(parser.Character(c.text, o.Position)))
		}
		*list = o.List
	}
	return out
}

func (c *converter) alterEnum(s *pg.AlterEnumStmt) *parser.AlterEnum {
	out := &parser.AlterEnum{Name: c.qualified(names(s.TypeName), -1), New: s.NewVal, After: s.NewValIsAfter,
		IfNotExists: s.SkipIfNewValExists}
	// The tree does not distinguish an empty label from a missing one, but the keyword after the first label does.
	scanned, err := pg.Scan(c.statementText)
	if err != nil {
		c.fail(err)
	}
	afterLabel := false
	for _, t := range scanned.GetTokens() {
		switch {
		case t.Token == pg.Token_SCONST || t.Token == pg.Token_USCONST:
			afterLabel = true
		case afterLabel && t.Token == pg.Token_TO:
			out.Old = new(s.OldVal)
		case afterLabel && (t.Token == pg.Token_BEFORE || t.Token == pg.Token_AFTER):
			out.Neighbor = new(s.NewValNeighbor)
		}
	}
	return out
}
