// Package advisor recommends indexes for a statement. It derives candidates from the conditions and sort orders in the
// statement's plan, and lets the optimizer judge each by planning the statement as if the index existed:
//
//	plan ─→ candidates ─→ plan with each ─→ keep the best if it saves enough ─→ repeat with the others
//
// This is the "what-if" analysis of Chaudhuri and Narasayya (1998). It reads no rows and changes nothing.
package advisor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

const (
	// maxPlans limits how often a statement is planned.
	maxPlans = 32
	// minSaving is the fraction of the cost that an index must save to be worth its maintenance.
	minSaving = 0.3
	// minRows is the size below which a table that has statistics needs no index.
	minRows = 500
)

// Recommendation is an index that would make a statement cheaper.
type Recommendation struct {
	// Statement creates the index.
	Statement string
	// Cost is the estimated cost with this index and those that were recommended before it.
	Cost float64
}

// Planner plans the statement with the tables of a resolver.
type Planner func(catalog.Resolver) (*plan.Plan, error)

// Recommend returns B-tree indexes for the statement with the plan p, most useful first. p must list the members of its
// hierarchies, as for EXPLAIN. The errors are those of r and replan.
func Recommend(ctx context.Context, r catalog.Resolver, p *plan.Plan, replan Planner) ([]Recommendation, error) {
	candidates, err := withoutSmallTables(ctx, r, candidatesOf(p))
	if err != nil {
		return nil, err
	}
	candidates = candidates[:min(len(candidates), maxPlans)]
	var chosen []candidate
	var list []Recommendation
	for cost, plans := Cost(p), len(candidates); plans <= maxPlans; plans += len(candidates) {
		best, bestCost := -1, cost*(1-minSaving)
		for i, c := range candidates {
			other, err := replan(&hypothetical{r, append(chosen, c), map[catalog.ID]*catalog.Table{}})
			if err != nil {
				return nil, err
			}
			if Cost(other) < bestCost {
				best, bestCost = i, Cost(other)
			}
		}
		if best < 0 {
			break
		}
		text, err := candidates[best].statement(ctx, r)
		if err != nil {
			return nil, err
		}
		list, cost = append(list, Recommendation{text, bestCost}), bestCost
		chosen = append(chosen, candidates[best])
		candidates = slices.Delete(candidates, best, best+1)
	}
	return list, nil
}

// Cost returns the estimated cost of a plan, including the statements that rules have added.
func Cost(p *plan.Plan) (cost float64) {
	for _, step := range p.Statements() {
		cost += step.Root.Estimated().Cost
	}
	return cost
}

func withoutSmallTables(ctx context.Context, r catalog.Resolver, all []candidate) (kept []candidate, _ error) {
	for _, c := range all {
		s, err := r.Statistics(ctx, c.table)
		if err != nil {
			return nil, err
		}
		if s == nil || s.Rows >= minRows || c.table.IsPartitioned() {
			kept = append(kept, c)
		}
	}
	return kept, nil
}

func (c candidate) statement(ctx context.Context, r catalog.Resolver) (string, error) {
	schema, err := r.SchemaByID(ctx, c.table.Schema)
	if err != nil {
		return "", err
	}
	name := types.QuoteIdentifier(c.table.Name)
	if schema != nil && !schema.IsTemporary() {
		name = types.QuoteIdentifier(schema.Name) + "." + name
	}
	var columns []string
	for _, k := range c.key {
		text := types.QuoteIdentifier(c.table.Column(k.column).Name)
		if k.descending {
			text += " DESC"
		}
		if k.nullsFirst && !k.descending {
			text += " NULLS FIRST"
		} else if k.descending && !k.nullsFirst {
			text += " NULLS LAST"
		}
		columns = append(columns, text)
	}
	return fmt.Sprintf("CREATE INDEX ON %s (%s);", name, strings.Join(columns, ", ")), nil
}
