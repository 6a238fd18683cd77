package postgres

import (
	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
)

// eventTrigger converts a statement about an event trigger. It returns nil for any other statement.
func (c *converter) eventTrigger(n *pg.Node) parser.Node {
	if s := n.GetCreateEventTrigStmt(); s != nil {
		return &parser.CreateEventTrigger{
			Name: s.Trigname, Event: s.Eventname, Filters: c.options(s.Whenclause),
			Function: c.qualified(names(s.Funcname), -1),
		}
	}
	if s := n.GetAlterEventTrigStmt(); s != nil {
		return &parser.AlterEventTrigger{Name: s.Trigname, Enabled: s.Tgenabled}
	}
	return nil
}
