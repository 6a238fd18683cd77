package postgres

import (
	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
)

// publication converts a statement about a publication. It returns nil for any other statement.
func (c *converter) publication(n *pg.Node) parser.Node {
	if s := n.GetCreatePublicationStmt(); s != nil {
		return &parser.CreatePublication{
			Name: s.Pubname, AllTables: s.ForAllTables, Objects: c.publishedObjects(s.Pubobjects),
			Options: c.options(s.Options),
		}
	}
	if s := n.GetAlterPublicationStmt(); s != nil {
		out := &parser.AlterPublication{
			Name: s.Pubname, Objects: c.publishedObjects(s.Pubobjects), Options: c.options(s.Options),
		}
		switch {
		case len(s.Options) > 0:
		case s.Action == pg.AlterPublicationAction_AP_SetObjects:
			out.Action = "SET"
		case s.Action == pg.AlterPublicationAction_AP_DropObjects:
			out.Action = "DROP"
		case s.Action == pg.AlterPublicationAction_AP_AddObjects:
			out.Action = "ADD"
		}
		return out
	}
	return nil
}

func (c *converter) publishedObjects(list []*pg.Node) (objects []parser.PublishedObject) {
	for _, n := range list {
		spec := n.GetPublicationObjSpec()
		o := parser.PublishedObject{IsSchema: true, Schema: spec.GetName()}
		if t := spec.GetPubtable(); t != nil {
			o = parser.PublishedObject{
				Table: c.tableName(t.Relation), Columns: names(t.Columns), Where: c.expression(t.WhereClause),
			}
		}
		objects = append(objects, o)
	}
	return objects
}
