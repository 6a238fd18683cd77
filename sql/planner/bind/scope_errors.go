package bind

import (
	"fmt"
	"slices"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// outOfReach adds to an error that a table or a column exists in a relation of s, but is not visible.
func (s *scope) outOfReach(err *pgerror.Error, r *relation, kind, description string) error {
	err = err.WithDetail("There is %s, but it cannot be referenced from this part of the query.", description)
	switch {
	case !slices.Contains(s.relations, r):
	case r.lateralOnly && !s.lateralActive && r.lateralAllowed:
		return err.WithHint("To reference that %s, you must mark this subquery with LATERAL.", kind)
	case kind == "column" && r.nameVisible && !r.columnsVisible:
		return err.WithHint("Try using a table-qualified name.")
	}
	return err
}

// missingFrom returns the error for a reference to a table that is not in scope.
func (b *binder) missingFrom(s *scope, schema, table string, at parser.Position) error {
	for level := s; level != nil; level = level.parent {
		for _, r := range level.everyRelation() {
			if r.table != nil && r.table.Name == table && r.name != table {
				if found, err := b.relationNamed(s, "", r.name, at); err == nil && found == r {
					return b.fail(at, pgerror.UndefinedTable,
						"invalid reference to FROM-clause entry for table %q", table).
						WithHint("Perhaps you meant to reference the table alias %q.", r.name)
				}
			}
			if r.name == table || (r.table != nil && r.table.Name == table) {
				err := b.fail(at, pgerror.UndefinedTable, "invalid reference to FROM-clause entry for table %q", table)
				return level.outOfReach(err, r, "table", fmt.Sprintf("an entry for table %q", r.name))
			}
		}
	}
	if schema != "" {
		table = schema + "." + table
	}
	return b.fail(at, pgerror.UndefinedTable, "missing FROM-clause entry for table %q", table)
}

// everyRelation returns all relations of this level, visible or not, beginning with the target of a write.
func (s *scope) everyRelation() []*relation {
	var all []*relation
	for _, r := range s.relations {
		if r.name != "" && !slices.Contains(s.mentioned, r) {
			all = append(all, r)
		}
	}
	return append(all, s.mentioned...)
}

// maxFuzzyDistance is the maximum edit distance between a misspelled name and the name that a hint suggests.
const maxFuzzyDistance = 3

// unknownColumn returns the error for a column that does not exist. Its hint names a column of that name that is out of
// scope, or up to two columns with similar names.
func (b *binder) unknownColumn(s *scope, table, column string, at parser.Position) error {
	if err := b.unavailableSystemColumn(s, table, column, at); err != nil {
		return err
	}
	var err *pgerror.Error
	if table == "" {
		err = b.fail(at, pgerror.UndefinedColumn, "column %q does not exist", column)
	} else {
		err = b.fail(at, pgerror.UndefinedColumn, "column %s.%s does not exist", table, column)
	}
	first, second, bestDistance := "", "", maxFuzzyDistance+1
	for level := s; level != nil; level = level.parent {
		for _, r := range level.everyRelation() {
			penalty := 0
			if table != "" {
				penalty = editDistance(table, r.name, maxFuzzyDistance+1)
			}
			for _, c := range r.columns {
				if c.name == column && penalty == 0 {
					return level.outOfReach(err, r, "column",
						fmt.Sprintf("a column named %q in table %q", column, r.name))
				}
				if c.hidden || penalty > bestDistance {
					continue
				}
				d := editDistance(c.name, column, bestDistance+1-penalty)
				if d > len(column)/2 {
					continue
				}
				qualified := r.name + "." + c.name
				switch d += penalty; {
				case d < bestDistance:
					first, second, bestDistance = qualified, "", d
				case d > bestDistance:
				case second != "":
					// Three columns are equally close to the misspelled name. Suggest none of them, and accept only
					// closer ones from now on.
					first, second, bestDistance = "", "", d-1
				case first != "":
					second = qualified
				default:
					first = qualified
				}
			}
		}
	}
	switch {
	case second != "":
		return err.WithHint("Perhaps you meant to reference the column %q or the column %q.", first, second)
	case first != "":
		return err.WithHint("Perhaps you meant to reference the column %q.", first)
	}
	return err
}

// editDistance returns the Levenshtein distance between two names, or limit if that is smaller.
func editDistance(a, b string, limit int) int {
	if len(a)-len(b) > limit || len(b)-len(a) > limit {
		return limit
	}
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := 1; i <= len(a); i++ {
		diagonal := row[0]
		row[0] = i
		for j := 1; j <= len(b); j++ {
			cost := diagonal
			if a[i-1] != b[j-1] {
				cost = 1 + min(diagonal, row[j], row[j-1])
			}
			diagonal, row[j] = row[j], cost
		}
	}
	return min(row[len(b)], limit)
}
