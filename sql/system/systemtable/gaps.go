package systemtable

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
)

// gaps maps a table without a Definition, or table.column for a column that a Definition omits, to the explanation.
type gaps map[string]gap

type gap struct{ kind, reason string }

// parseGaps reads a list in which a line that begins in the first column states a kind and a reason, and the indented
// lines after it name tables or columns. Lines that begin with # are comments.
//
//	empty: Cairn has no objects of this kind, so having no rows is the truth.
//		table table
//	refused: Rows would be expected, so reading the table fails with 0A000 and this reason.
//		table
//	unset: These columns of each of the tables are NULL, or zero if they are NOT NULL.
//		table table: column column
func parseGaps(list string) gaps {
	all := gaps{}
	var current gap
	for line := range strings.Lines(list) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		if !strings.HasPrefix(line, "\t") {
			current.kind, current.reason, _ = strings.Cut(strings.TrimSpace(line), ": ")
			continue
		}
		tables, columns, hasColumns := strings.Cut(line, ":")
		for table := range strings.FieldsSeq(tables) {
			if !hasColumns {
				all[table] = current
			}
			for column := range strings.FieldsSeq(columns) {
				all[table+"."+column] = current
			}
		}
	}
	return all
}

// complete returns the definition of a table, given the one that its package supplies, which may be zero. It removes
// the gaps that it uses, and returns an error if the table has one that is not explained.
func (all gaps) complete(t *catalog.Table, d Definition) (Definition, error) {
	take := func(name string) gap {
		defer delete(all, name)
		return all[name]
	}
	if d.Rows == nil && d.Query == "" {
		switch g := take(t.Name); g.kind {
		case "empty":
			return d, nil
		case "refused":
			d.Rows = func(*Scan) error { return pgerror.Unsupported(t.Name).WithDetail("%s", g.reason) }
			return d, nil
		}
		return d, fmt.Errorf("%s has no definition, and is neither listed as empty nor as refused", t.Name)
	}
	if d.Query != "" && d.Columns == "" {
		return d, nil
	}
	var missing []string
	supplied := strings.Fields(d.Columns)
	for _, c := range t.Columns {
		if !slices.Contains(supplied, c.Name) && take(t.Name+"."+c.Name).kind != "unset" {
			missing = append(missing, c.Name)
		}
	}
	if missing != nil {
		return d, fmt.Errorf("neither defined nor listed as unset: %s: %s", t.Name, strings.Join(missing, " "))
	}
	return d, nil
}

// unused returns an error if any gaps remain, because they explain something that is defined or does not exist.
func (all gaps) unused() error {
	if len(all) == 0 {
		return nil
	}
	return fmt.Errorf("listed, but not missing: %s", strings.Join(slices.Sorted(maps.Keys(all)), " "))
}
