package sql

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// runReferentialAction runs the action of a foreign key as a DELETE or UPDATE statement, to which rules apply.
func (s *Session) runReferentialAction(ctx context.Context, a *exec.ReferentialAction) error {
	schema, err := s.tx.catalog.SchemaByID(ctx, a.Referencing.Schema)
	if err != nil {
		return err
	}
	var conditions, assignments []string
	var declared []*types.T
	width := len(a.ForeignKey.Columns)
	for i, id := range a.ForeignKey.Columns {
		name := types.QuoteIdentifier(a.Referencing.Column(id).Name)
		declared = append(declared, a.Referenced.Column(a.ForeignKey.ReferencedColumns[i]).Type)
		conditions = append(conditions, fmt.Sprintf("$%d OPERATOR(%s.=) %s", i+1, parser.BuiltInOperators, name))
		switch {
		case !a.ForeignKey.Sets(id, a.Replacement == nil):
		case a.Action == catalog.Cascade:
			assignments = append(assignments, fmt.Sprintf("%s = $%d", name, width+i+1))
		case a.Action == catalog.SetNull:
			assignments = append(assignments, name+" = NULL")
		default:
			assignments = append(assignments, name+" = DEFAULT")
		}
	}
	table := types.QuoteIdentifier(schema.Name) + "." + types.QuoteIdentifier(a.Referencing.Name)
	if !a.Referencing.IsPartitioned() {
		table = "ONLY " + table
	}
	text, values := "UPDATE "+table+" SET "+strings.Join(assignments, ", "), a.Key
	if a.Action == catalog.Cascade && a.Replacement == nil {
		text = "DELETE FROM " + table
	} else if a.Action == catalog.Cascade {
		declared, values = slices.Concat(declared, declared), slices.Concat(a.Key, a.Replacement)
	}
	statements, err := postgres.Parse(text + " WHERE " + strings.Join(conditions, " AND "))
	if err != nil {
		return err
	}
	outer, err := s.calls.descend()
	if err != nil {
		return err
	}
	defer s.calls.ascend(outer)
	c, err := s.planner.build(ctx, statements[0].AST, &prepared{}, declared, values)
	if err != nil {
		return err
	}
	if r := c.plan.Rewritten; r != nil && r.Counted < 0 {
		// A rule has replaced the action by another kind of statement, which would leave the referencing rows behind.
		return pgerror.Newf(pgerror.Internal,
			"referential integrity query on %q from constraint %q on %q gave unexpected result", a.Referenced.Name,
			a.ForeignKey.Name, a.Referencing.Name).
			WithHint("This is most likely due to a rule having rewritten the query.")
	}
	_, _, err = s.collect(ctx, c.plan, values)
	return err
}

// showRuleRows implements exec.Env.ShowRows. As in PostgreSQL, only the simple protocol can carry such a result.
func (s *Session) showRuleRows(columns []plan.ResultColumn) func([][]types.Datum) error {
	out := &output{session: s, describe: true}
	out.columns(columns)
	return func(rows [][]types.Datum) error { return out.rows(columns, rows) }
}
