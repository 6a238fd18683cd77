package postgres

import (
	"strings"

	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
)

// definition converts the statements that define aggregates, operators, casts, collations and range types. It returns
// nil for other statements.
func (c *converter) definition(n *pg.Node) parser.Node {
	switch v := n.Node.(type) {
	case *pg.Node_DefineStmt:
		return c.define(v.DefineStmt)
	case *pg.Node_AlterExtensionStmt:
		s := v.AlterExtensionStmt
		return &parser.UpdateExtension{Name: s.Extname, Options: c.options(s.Options)}
	case *pg.Node_AlterTsdictionaryStmt:
		s := v.AlterTsdictionaryStmt
		return &parser.AlterDictionary{Name: c.qualified(names(s.Dictname), -1), Options: c.defineOptions(s.Options)}
	case *pg.Node_AlterTsconfigurationStmt:
		return c.alterMapping(v.AlterTsconfigurationStmt)
	case *pg.Node_CreateRangeStmt:
		s := v.CreateRangeStmt
		return &parser.Define{
			Kind: parser.ObjectType, Name: c.qualified(names(s.TypeName), -1), Options: c.defineOptions(s.Params),
		}
	case *pg.Node_AlterOperatorStmt:
		s := v.AlterOperatorStmt
		operator := &pg.Node{Node: &pg.Node_ObjectWithArgs{ObjectWithArgs: s.Opername}}
		return &parser.AlterOperator{
			Name: c.object(nil, operator), Parameters: c.parameterTypes(operator), Options: c.defineOptions(s.Options),
		}
	case *pg.Node_CreateCastStmt:
		s := v.CreateCastStmt
		out := &parser.CreateCast{
			Source: c.typeName(s.Sourcetype), Target: c.typeName(s.Targettype), InOut: s.Inout,
			Implicit:   s.Context == pg.CoercionContext_COERCION_IMPLICIT,
			Assignment: s.Context == pg.CoercionContext_COERCION_ASSIGNMENT,
		}
		if s.Func != nil {
			function := &pg.Node{Node: &pg.Node_ObjectWithArgs{ObjectWithArgs: s.Func}}
			out.Function, out.Parameters = c.object(nil, function), c.parameterTypes(function)
		}
		return out
	}
	return c.objectStatement(n)
}

// objectStatement converts the remaining statements that alter or drop an object. It returns nil for others.
func (c *converter) objectStatement(n *pg.Node) parser.Node {
	named := func(name string) parser.TableName { return parser.TableName{Position: parser.NoPosition, Name: name} }
	switch v := n.Node.(type) {
	case *pg.Node_DropTableSpaceStmt:
		s := v.DropTableSpaceStmt
		return parser.NewDrop(parser.ObjectTablespace, s.MissingOk, named(s.Tablespacename))
	case *pg.Node_DropSubscriptionStmt:
		s := v.DropSubscriptionStmt
		return parser.NewDrop(parser.ObjectSubscription, s.MissingOk, named(s.Subname))
	case *pg.Node_AlterCollationStmt:
		name := c.qualified(names(v.AlterCollationStmt.Collname), -1)
		return &parser.RefreshVersion{Kind: parser.ObjectCollation, Name: name}
	case *pg.Node_AlterDatabaseRefreshCollStmt:
		return &parser.RefreshVersion{Kind: parser.ObjectDatabase, Name: named(v.AlterDatabaseRefreshCollStmt.Dbname)}
	case *pg.Node_AlterTableMoveAllStmt:
		s := v.AlterTableMoveAllStmt
		return &parser.MoveAll{
			Kind: c.objectKind(s.Objtype), From: s.OrigTablespacename, To: s.NewTablespacename,
			Owners: roleNames(s.Roles),
		}
	case *pg.Node_AlterExtensionContentsStmt:
		s := v.AlterExtensionContentsStmt
		name := c.objectName(s.Objtype, nil, s.Object)
		return &parser.LinkToExtension{Extension: s.Extname, Member: true, Remove: s.Action < 0, ObjectName: name}
	case *pg.Node_AlterObjectDependsStmt:
		s := v.AlterObjectDependsStmt
		name := c.objectName(s.ObjectType, s.Relation, s.Object)
		return &parser.LinkToExtension{Extension: s.Extname.GetSval(), Remove: s.Remove, ObjectName: name}
	}
	return nil
}

func (c *converter) define(s *pg.DefineStmt) parser.Node {
	kind := c.objectKind(s.Kind)
	if kind != parser.ObjectAggregate && kind != parser.ObjectOperator && kind != parser.ObjectCollation &&
		kind != parser.ObjectConfiguration && kind != parser.ObjectDictionary {
		return nil
	}
	out := &parser.Define{
		Kind: kind, Name: c.qualified(names(s.Defnames), -1), Replace: s.Replace, IfNotExists: s.IfNotExists,
		Options: c.defineOptions(s.Definition), OldStyle: s.Oldstyle, Direct: -1,
	}
	if len(s.Args) == 2 {
		out.Parameters = c.functionParameters(s.Args[0].GetList().GetItems())
		out.Direct = int(s.Args[1].GetInteger().GetIval())
	}
	return out
}

func (c *converter) alterMapping(s *pg.AlterTSConfigurationStmt) parser.Node {
	out := &parser.AlterMapping{
		Name: c.qualified(names(s.Cfgname), -1), Tokens: names(s.Tokentype), IfExists: s.MissingOk,
	}
	for _, d := range s.Dicts {
		out.Dictionaries = append(out.Dictionaries, c.object(nil, d))
	}
	switch {
	case s.Replace:
		out.Action = parser.ReplaceMapping
	case s.Override:
		out.Action = parser.SetMapping
	case len(s.Dicts) == 0:
		out.Action = parser.DropMapping
	}
	return out
}

func (c *converter) defineOptions(list []*pg.Node) (out []parser.DefineOption) {
	for _, n := range list {
		d := n.GetDefElem()
		o := parser.DefineOption{Position: position(d.Location), Name: d.Defname, Value: c.scalarText(d.Arg)}
		switch v := d.GetArg().GetNode().(type) {
		case nil:
		case *pg.Node_TypeName:
			o.Type = c.typeName(v.TypeName)
		case *pg.Node_List:
			o.Type = &parser.TypeName{Position: parser.NoPosition, Names: names(v.List.Items)}
			o.Value = strings.Join(o.Type.Names, ".")
		default:
			o.Type = &parser.TypeName{Position: parser.NoPosition, Names: []string{o.Value}}
			o.Number = d.Arg.GetInteger() != nil || d.Arg.GetFloat() != nil
		}
		out = append(out, o)
	}
	return out
}

// operatorSchema returns the qualifier of an operator's name, as in parser.Binary.Schema.
func (c *converter) operatorSchema(name []string) string {
	if len(name) > 1 {
		return name[len(name)-2]
	}
	return ""
}
