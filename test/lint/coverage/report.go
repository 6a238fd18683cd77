package main

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// core lists the folders in which an untested statement is most likely to give a wrong answer. Each is reported
// together with its subfolders.
var core = []string{"sql/planner/bind", "sql/planner/opt", "sql/exec", "txn", "kv"}

// gapsPerFolder is the number of declarations that the page names for each folder of core.
const gapsPerFolder = 10

// profile returns the totals in the format of "go test -coverprofile".
func (s source) profile() string {
	var out strings.Builder
	out.WriteString("mode: set\n")
	for _, d := range s.declarations() {
		for _, b := range d.blocks {
			runs := 0
			if b.Reached {
				runs = 1
			}
			fmt.Fprintf(&out, "%s%s:%d.%d,%d.%d %d %d\n", module, d.file, d.line+b.Line, b.Column, d.line+b.EndLine,
				b.EndColumn, b.Statements, runs)
		}
	}
	return out.String()
}

// uncovered returns one line for each handwritten declaration that has uncovered statements.
func (s source) uncovered() string {
	var out strings.Builder
	for _, d := range s.declarations() {
		statements, uncovered := d.count()
		if uncovered == 0 || d.generated {
			continue
		}
		fmt.Fprintf(&out, "%s:%d: %s: %d of %d statements:", d.file, d.line, d.name, uncovered, statements)
		if len(d.blocks) == 0 {
			out.WriteString(" not measured")
		}
		for _, b := range d.blocks {
			if !b.Reached {
				fmt.Fprintf(&out, " %d-%d", d.line+b.Line, d.line+b.EndLine)
			}
		}
		out.WriteString("\n")
	}
	return out.String()
}

// sum counts the statements of a group of declarations.
type sum struct{ statements, uncovered int }

func (s sum) plus(d *declaration) sum {
	statements, uncovered := d.count()
	return sum{s.statements + statements, s.uncovered + uncovered}
}

// row returns a row of a Markdown table. The percentage is rounded down.
func (s sum) row(name string) string {
	permille := 1000 * (s.statements - s.uncovered) / max(s.statements, 1)
	return fmt.Sprintf("| %-32s | %10d | %9d | %5d.%d%% |\n", name, s.statements, s.uncovered, permille/10, permille%10)
}

func heading(name string) string {
	return fmt.Sprintf("| %-32s | Statements | Uncovered | Coverage |\n|---|--:|--:|--:|\n", name)
}

// within returns the handwritten declarations of a folder and its subfolders.
func (s source) within(folder string) []*declaration {
	return slices.DeleteFunc(s.declarations(), func(d *declaration) bool {
		return d.generated || !strings.HasPrefix(d.file, folder+"/")
	})
}

// sumOf counts the handwritten statements of folders and their subfolders.
func (s source) sumOf(folders ...string) (total sum) {
	for _, folder := range folders {
		for _, d := range s.within(folder) {
			total = total.plus(d)
		}
	}
	return total
}

// table returns the coverage of each package and of the folders of core as Markdown tables.
func (s source) table() string {
	var all, generated sum
	packages := map[string]sum{}
	for _, d := range s.declarations() {
		if d.generated {
			generated = generated.plus(d)
			continue
		}
		all = all.plus(d)
		packages[path.Dir(d.file)] = packages[path.Dir(d.file)].plus(d)
	}
	var out strings.Builder
	out.WriteString(heading("Package"))
	for _, name := range slices.Sorted(maps.Keys(packages)) {
		out.WriteString(packages[name].row("`" + name + "`"))
	}
	out.WriteString("\n" + heading("Folder, with its subfolders"))
	for _, folder := range core {
		out.WriteString(s.sumOf(folder).row("`" + folder + "`"))
	}
	out.WriteString(all.row("All handwritten code") + generated.row("Generated code (not in the above)"))
	return out.String()
}

// page returns the Markdown page for the documentation, with the given rows in its table of tiers.
func (s source) page(tiers string) string {
	var out strings.Builder
	out.WriteString(`# Test coverage

The first table shows the statements that each tier of tests reaches together with those above it. The others break down
its last row. ` + "`make coverage`" + ` writes it, and [Contributing](../contributing.md#coverage) explains
how to list every uncovered line. A node that a test kills writes no counters, so the figures are lower bounds.

`)
	out.WriteString(heading("Tests") + tiers + "\n" + s.table())
	out.WriteString("\n## The largest gaps\n\n| File | Function | Statements | Uncovered |\n|---|---|--:|--:|\n")
	for _, folder := range core {
		gaps := s.within(folder)
		slices.SortStableFunc(gaps, func(a, b *declaration) int {
			return cmp.Compare(sum{}.plus(b).uncovered, sum{}.plus(a).uncovered)
		})
		for _, d := range gaps[:min(len(gaps), gapsPerFolder)] {
			if statements, uncovered := d.count(); uncovered > 0 {
				fmt.Fprintf(&out, "| `%s` | `%s` | %d | %d |\n", d.file, d.name, statements, uncovered)
			}
		}
	}
	return out.String()
}
