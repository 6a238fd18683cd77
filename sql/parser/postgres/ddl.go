package postgres

import (
	"slices"
	"strconv"
	"strings"

	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// ddl converts a DDL statement. It returns nil for any statement that it does not know.
func (c *converter) ddl(n *pg.Node) parser.Node {
	if s := c.publication(n); s != nil {
		return s
	}
	if s := c.subscription(n); s != nil {
		return s
	}
	if s := c.eventTrigger(n); s != nil {
		return s
	}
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
	case *pg.Node_AlterFunctionStmt:
		return c.alterFunction(v.AlterFunctionStmt)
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
	case *pg.Node_AlterStatsStmt:
		s := v.AlterStatsStmt
		out := &parser.AlterStatistics{Name: c.qualified(names(s.Defnames), -1), IfExists: s.MissingOk, Target: -1}
		if s.Stxstattarget != nil {
			out.Target = s.Stxstattarget.GetInteger().GetIval()
		}
		return out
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
		name := c.objectName(s.ObjectType, s.Relation, s.Object)
		return &parser.SetSchema{ObjectName: name, Schema: s.Newschema, IfExists: s.MissingOk}
	case *pg.Node_AlterOwnerStmt:
		s := v.AlterOwnerStmt
		name := c.objectName(s.ObjectType, s.Relation, s.Object)
		return &parser.AlterOwner{ObjectName: name, Owner: roleName(s.Newowner)}
	case *pg.Node_CommentStmt:
		s := v.CommentStmt
		return &parser.Comment{ObjectName: c.objectName(s.Objtype, nil, s.Object), Text: s.Comment}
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
	case *pg.Node_RuleStmt:
		return c.createRule(v.RuleStmt)
	case *pg.Node_CreateTrigStmt:
		return c.createTrigger(v.CreateTrigStmt)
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
		out.Options, out.Cascade = c.options(s.Opt), s.Behavior == pg.DropBehavior_DROP_CASCADE
		return out
	default:
		return c.foreignData(n)
	}
}

func roleNames(list []*pg.Node) []string {
	var out []string
	for _, n := range list {
		out = append(out, roleName(n.GetRoleSpec()))
	}
	return out
}

func (c *converter) createStatistics(s *pg.CreateStatsStmt) parser.Node {
	out := &parser.CreateStatistics{IfNotExists: s.IfNotExists, Kinds: names(s.StatTypes)}
	if len(s.Defnames) > 0 {
		out.Name = c.qualified(names(s.Defnames), -1)
	}
	if len(s.Relations) != 1 || s.Relations[0].GetRangeVar() == nil {
		c.unsupported("CREATE STATISTICS on anything but a table", -1)
		return nil
	}
	out.Table = c.tableName(s.Relations[0].GetRangeVar())
	for _, e := range s.Exprs {
		column := e.GetStatsElem()
		if column.GetName() == "" {
			out.Expressions = append(out.Expressions, c.expression(column.GetExpr()))
			continue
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

// objectKinds is indexed by the names of the constants of pg.ObjectType, without their prefix.
var objectKinds = map[string]parser.ObjectKind{
	"TABLE": parser.ObjectTable, "INDEX": parser.ObjectIndex, "VIEW": parser.ObjectView,
	"MATVIEW": parser.ObjectMaterializedView, "SEQUENCE": parser.ObjectSequence, "COLUMN": parser.ObjectColumn,
	"TABCONSTRAINT": parser.ObjectConstraint, "TRIGGER": parser.ObjectTrigger, "RULE": parser.ObjectRule,
	"POLICY": parser.ObjectPolicy, "STATISTIC_EXT": parser.ObjectStatistics, "TYPE": parser.ObjectType,
	"DOMAIN": parser.ObjectDomain, "ATTRIBUTE": parser.ObjectAttribute,
	"DOMCONSTRAINT": parser.ObjectDomainConstraint, "FUNCTION": parser.ObjectFunction,
	"PROCEDURE": parser.ObjectProcedure, "ROUTINE": parser.ObjectRoutine, "AGGREGATE": parser.ObjectAggregate,
	"OPERATOR": parser.ObjectOperator, "CAST": parser.ObjectCast, "COLLATION": parser.ObjectCollation,
	"TSCONFIGURATION": parser.ObjectConfiguration, "TSDICTIONARY": parser.ObjectDictionary,
	"EXTENSION": parser.ObjectExtension, "SCHEMA": parser.ObjectSchema, "DATABASE": parser.ObjectDatabase,
	"ROLE": parser.ObjectRole, "LARGEOBJECT": parser.ObjectLargeObject, "EVENT_TRIGGER": parser.ObjectEventTrigger,
	"PUBLICATION": parser.ObjectPublication, "SUBSCRIPTION": parser.ObjectSubscription,
	"ACCESS_METHOD": parser.ObjectAccessMethod, "CONVERSION": parser.ObjectConversion,
	"FDW": parser.ObjectForeignDataWrapper, "FOREIGN_TABLE": parser.ObjectForeignTable,
	"LANGUAGE": parser.ObjectLanguage, "OPCLASS": parser.ObjectOperatorClass,
	"OPFAMILY": parser.ObjectOperatorFamily, "PARAMETER_ACL": parser.ObjectParameter,
	"FOREIGN_SERVER": parser.ObjectServer, "TABLESPACE": parser.ObjectTablespace,
	"TSPARSER": parser.ObjectTextSearchParser, "TSTEMPLATE": parser.ObjectTextSearchTemplate,
	"TRANSFORM": parser.ObjectTransform,
}

func (c *converter) objectKind(t pg.ObjectType) parser.ObjectKind {
	name := strings.TrimPrefix(t.String(), "OBJECT_")
	kind, ok := objectKinds[name]
	if !ok {
		c.unsupported("a statement about an object of the kind "+name, -1)
	}
	return kind
}

// objectName converts the name of an object of any kind. The grammar gives it as a relation, as a node or, for a part
// of a relation, sometimes as both.
func (c *converter) objectName(t pg.ObjectType, r *pg.RangeVar, n *pg.Node) parser.ObjectName {
	o, items := parser.ObjectName{Kind: c.objectKind(t)}, n.GetList().GetItems()
	switch parts := names(items); {
	case r != nil:
		o.Name, o.Part = c.tableName(r), last(parts)
	case o.Kind == parser.ObjectDomainConstraint && len(items) == 2 && items[0].GetTypeName() != nil:
		o.Name, o.Part = c.object(nil, items[0]), last(parts)
	case o.Kind == parser.ObjectColumn && len(parts) < 2:
		c.fail(pgerror.New(pgerror.Syntax, "column name must be qualified"))
	case o.Kind.IsPartOfRelation() && len(parts) < 2:
		c.fail(pgerror.New(pgerror.Syntax, "must specify relation and object name"))
	case o.Kind.IsPartOfRelation():
		o.Name, o.Part = c.qualified(parts[:len(parts)-1], -1), last(parts)
	case o.Kind == parser.ObjectOperatorClass || o.Kind == parser.ObjectOperatorFamily:
		o.Name, o.Method = c.qualified(parts[1:], -1), parts[0]
	case o.Kind != parser.ObjectTransform: // It has no name.
		o.Name, o.Parameters = c.object(nil, n), c.parameterTypes(n)
	}
	return o
}

// object returns the name of the object that a statement applies to.
func (c *converter) object(r *pg.RangeVar, n *pg.Node) parser.TableName {
	if r != nil {
		return c.tableName(r)
	}
	switch v := n.GetNode().(type) {
	case *pg.Node_List:
		if c.parameterTypes(n) != nil {
			return parser.TableName{Position: parser.NoPosition} // A cast has no name.
		}
		return c.qualified(names(v.List.Items), -1)
	case *pg.Node_String_:
		return parser.TableName{Position: parser.NoPosition, Name: v.String_.Sval}
	case *pg.Node_Integer:
		return parser.TableName{Position: parser.NoPosition, Name: strconv.Itoa(int(v.Integer.Ival))}
	case *pg.Node_Float:
		return parser.TableName{Position: parser.NoPosition, Name: v.Float.Fval}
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
	out := &parser.Drop{
		Kind: c.objectKind(s.RemoveType), IfExists: s.MissingOk, Cascade: s.Behavior == pg.DropBehavior_DROP_CASCADE,
		Concurrently: s.Concurrent,
	}
	for _, n := range s.Objects {
		out.Objects = append(out.Objects, c.objectName(s.RemoveType, nil, n))
	}
	return out
}

// parameterTypes returns the types that identify a function, or nil if only its name is given or if the object is not a
// function.
func (c *converter) parameterTypes(function *pg.Node) []*parser.TypeName {
	if cast := function.GetList().GetItems(); len(cast) == 2 && cast[1].GetTypeName() != nil {
		return c.typeNames(cast)
	}
	f := function.GetObjectWithArgs()
	if f == nil || f.ArgsUnspecified {
		return nil
	}
	hasMode := slices.ContainsFunc(f.Objfuncargs, func(n *pg.Node) bool {
		return n.GetFunctionParameter().GetMode() != pg.FunctionParameterMode_FUNC_PARAM_DEFAULT
	})
	args := f.GetObjargs()
	if len(args) == 2 && args[1].GetTypeName() == nil {
		c.fail(pgerror.New(pgerror.Syntax, "postfix operators are not supported"))
		return nil
	} else if len(args) == 2 && args[0].GetTypeName() == nil {
		args = args[1:] // The left operand of a prefix operator is NONE.
	}
	list := append([]*parser.TypeName{}, c.typeNames(args)...)
	for _, t := range list {
		t.HasMode = hasMode
	}
	return list
}

func (c *converter) grant(s *pg.GrantStmt) *parser.Grant {
	out := &parser.Grant{
		Revoke: !s.IsGrant, AllInSchema: s.Targtype == pg.GrantTargetType_ACL_TARGET_ALL_IN_SCHEMA,
		Roles: roleNames(s.Grantees), GrantOption: s.GrantOption, Cascade: s.Behavior == pg.DropBehavior_DROP_CASCADE,
		Grantor: roleName(s.Grantor),
	}
	out.Kind = c.objectKind(s.Objtype)
	for _, n := range s.Objects {
		out.Objects = append(out.Objects, c.objectName(s.Objtype, n.GetRangeVar(), n))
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
