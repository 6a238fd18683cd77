package pgcatalog

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

var eventTriggerTables = map[string]systemtable.Definition{
	"pg_event_trigger": {Columns: "oid evtname evtevent evtowner evtfoid evtenabled evttags", Rows: eventTriggerRows},
}

func eventTriggerRows(s *systemtable.Scan) error {
	owners, err := roleIDs(s)
	if err != nil {
		return err
	}
	for _, g := range eventTriggers(s) {
		s.Emit(systemtable.ID(g.OID), types.String(g.Name), types.String(g.Event), systemtable.ID(owners[g.Owner]),
			systemtable.ID(g.Function), char(g.Firing.Code()), textsOrNull(g.Tags))
	}
	return nil
}

// eventTriggers returns the event triggers of the current database.
func eventTriggers(s *systemtable.Scan) []catalog.EventTrigger {
	if d := s.Resolver.CurrentDatabase(); d != nil {
		return d.EventTriggers
	}
	return nil
}
