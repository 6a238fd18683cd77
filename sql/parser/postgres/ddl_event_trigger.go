package postgres

import (
	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
)

// eventTrigger converts a statement about an event trigger. It returns nil for any other statement.
func (c *converter) eventTrigger(n *pg.Node) parser.Node {
	const kind = pg.ObjectType_OBJECT_EVENT_TRIGGER
	if s := n.GetCreateEventTrigStmt(); s != nil {
		return &parser.CreateEventTrigger{
			Name: s.Trigname, Event: s.Eventname, Filters: c.options(s.Whenclause),
			Function: c.qualified(names(s.Funcname), -1),
		}
	}
	if s := n.GetAlterEventTrigStmt(); s != nil {
		return &parser.AlterEventTrigger{Name: s.Trigname, Enabled: s.Tgenabled}
	}
	if s := n.GetRenameStmt(); s.GetRenameType() == kind {
		return &parser.AlterEventTrigger{Name: s.Object.GetString_().GetSval(), NewName: s.Newname}
	}
	if s := n.GetAlterOwnerStmt(); s.GetObjectType() == kind {
		return &parser.AlterEventTrigger{Name: s.Object.GetString_().GetSval(), Owner: roleName(s.Newowner)}
	}
	if s := n.GetDropStmt(); s.GetRemoveType() == kind {
		return &parser.DropEventTrigger{Names: names(s.Objects), IfExists: s.MissingOk}
	}
	if s := n.GetCommentStmt(); s.GetObjtype() == kind {
		return &parser.CommentOnEventTrigger{Name: s.Object.GetString_().GetSval(), Text: s.Comment}
	}
	return nil
}
