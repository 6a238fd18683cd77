package postgres

import (
	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
)

func (c *converter) createTrigger(s *pg.CreateTrigStmt) parser.Node {
	out := &parser.CreateTrigger{
		Name: s.Trigname, Table: c.tableName(s.Relation), Replace: s.Replace, Timing: uint8(s.Timing),
		Events: uint8(s.Events), ForEachRow: s.Row, Columns: names(s.Columns), When: c.expression(s.WhenClause),
		Function: c.qualified(names(s.Funcname), -1), Arguments: names(s.Args), Constraint: s.Isconstraint,
		Deferrable: s.Deferrable, InitiallyDeferred: s.Initdeferred,
	}
	if s.Constrrel != nil {
		out.From = new(c.tableName(s.Constrrel))
	}
	for _, n := range s.TransitionRels {
		t := n.GetTriggerTransition()
		out.Transitions = append(out.Transitions,
			parser.TriggerTransition{Name: t.GetName(), New: t.GetIsNew(), Table: t.GetIsTable()})
	}
	return out
}

// triggerSubcommands are the subcommands of ALTER TABLE that enable and disable triggers.
var triggerSubcommands = map[pg.AlterTableType]parser.AlterCommandKind{
	pg.AlterTableType_AT_EnableTrig:        parser.EnableTrigger,
	pg.AlterTableType_AT_EnableTrigAll:     parser.EnableTrigger,
	pg.AlterTableType_AT_EnableTrigUser:    parser.EnableTrigger,
	pg.AlterTableType_AT_DisableTrig:       parser.DisableTrigger,
	pg.AlterTableType_AT_DisableTrigAll:    parser.DisableTrigger,
	pg.AlterTableType_AT_DisableTrigUser:   parser.DisableTrigger,
	pg.AlterTableType_AT_EnableReplicaTrig: parser.EnableReplicaTrigger,
	pg.AlterTableType_AT_EnableAlwaysTrig:  parser.EnableAlwaysTrigger,
}
