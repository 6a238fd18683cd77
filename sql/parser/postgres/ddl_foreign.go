package postgres

import (
	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
)

// foreignData converts a statement about a wrapper, a server or a foreign table, and leaves others to definition.
func (c *converter) foreignData(n *pg.Node) parser.Node {
	switch v := n.Node.(type) {
	case *pg.Node_CreateFdwStmt:
		return c.wrapper(v.CreateFdwStmt.Fdwname, false, v.CreateFdwStmt.FuncOptions, v.CreateFdwStmt.Options)
	case *pg.Node_AlterFdwStmt:
		return c.wrapper(v.AlterFdwStmt.Fdwname, true, v.AlterFdwStmt.FuncOptions, v.AlterFdwStmt.Options)
	case *pg.Node_CreateForeignServerStmt:
		s := v.CreateForeignServerStmt
		return &parser.CreateServer{
			Name: c.qualified([]string{s.Servername}, -1), Wrapper: s.Fdwname, Type: s.Servertype, Version: s.Version,
			IfNotExists: s.IfNotExists, Options: foreignOptions(s.Options),
		}
	case *pg.Node_AlterForeignServerStmt:
		s := v.AlterForeignServerStmt
		out := &parser.AlterServer{Name: c.qualified([]string{s.Servername}, -1), Options: foreignOptions(s.Options)}
		if s.HasVersion {
			out.Version = &s.Version
		}
		return out
	case *pg.Node_CreateForeignTableStmt:
		s := v.CreateForeignTableStmt
		out := c.createTable(s.BaseStmt)
		out.Foreign = &parser.ForeignClause{Server: s.Servername, Options: foreignOptions(s.Options)}
		return out
	}
	return c.definition(n)
}

func (c *converter) wrapper(name string, alter bool, functions, options []*pg.Node) parser.Node {
	for _, n := range functions {
		d := n.GetDefElem()
		if d.GetArg() != nil {
			c.unsupported("a foreign-data wrapper with a "+d.Defname, d.Location)
		}
	}
	return &parser.DefineWrapper{Name: c.qualified([]string{name}, -1), Alter: alter, Options: foreignOptions(options)}
}

func foreignOptions(list []*pg.Node) (options []parser.ForeignOption) {
	for _, n := range list {
		d := n.GetDefElem()
		options = append(options, parser.ForeignOption{
			Name: d.GetDefname(), Value: d.GetArg().GetString_().GetSval(),
			Set:  d.GetDefaction() == pg.DefElemAction_DEFELEM_SET,
			Drop: d.GetDefaction() == pg.DefElemAction_DEFELEM_DROP,
		})
	}
	return options
}
