package postgres

import (
	"strings"

	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
)

func (c *converter) createRule(s *pg.RuleStmt) parser.Node {
	out := &parser.CreateRule{
		Name: s.Rulename, Table: c.tableName(s.Relation), Replace: s.Replace, Instead: s.Instead,
		Event: strings.TrimPrefix(s.Event.String(), "CMD_"), Where: c.expression(s.WhereClause),
	}
	for _, action := range s.Actions {
		out.Actions = append(out.Actions, c.statement(action))
	}
	return out
}

// ruleSubcommands are the subcommands of ALTER TABLE that enable and disable rules.
var ruleSubcommands = map[pg.AlterTableType]parser.AlterCommandKind{
	pg.AlterTableType_AT_EnableRule:        parser.EnableRule,
	pg.AlterTableType_AT_DisableRule:       parser.DisableRule,
	pg.AlterTableType_AT_EnableReplicaRule: parser.EnableReplicaRule,
	pg.AlterTableType_AT_EnableAlwaysRule:  parser.EnableAlwaysRule,
}
