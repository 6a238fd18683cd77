package settings

import (
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
)

// Budget is the most that all sessions of a role may use on one node. A field is 0 if there is no limit.
type Budget struct {
	ProcessorPercent int64 `json:"processorPercent,omitempty"`
	Statements       int64 `json:"statements,omitempty"`
	MemoryBytes      int64 `json:"memoryBytes,omitempty"`
	DiskBytes        int64 `json:"diskBytes,omitempty"`
}

func budgetParameters() []*Parameter {
	const most = "2147483647"
	list := []*Parameter{
		{Name: "cpu_percent", maximum: "100", Description: "the share of a node's processors"},
		{Name: "statements", maximum: most, Description: "the concurrent statements on a node"},
		{Name: "memory", maximum: most, Unit: "kB", Description: "the memory on a node"},
		{Name: "temp_disk", maximum: most, Unit: "kB", Description: "the temporary files on a node"},
	}
	for _, p := range list {
		p.Name, p.Description = catalog.BudgetPrefix+p.Name, "Limits "+p.Description+" for all sessions of a role."
		p.Default, p.minimum, p.Kind, p.Category, p.Context = "0", "0", "integer", "Resource Usage", "sighup"
		p.Hidden, p.Stored = true, true
	}
	return list
}

// BudgetIn returns the budget in the stored settings of a role. Later settings override earlier ones.
func BudgetIn(stored catalog.Settings) (b Budget) {
	for _, setting := range stored {
		name, text, _ := strings.Cut(setting, "=")
		resource, isBudget := strings.CutPrefix(name, catalog.BudgetPrefix)
		p := byName[name]
		if !isBudget || p == nil {
			continue
		}
		text, _ = p.Canonical(text) // ALTER ROLE has checked it.
		n, _ := p.readNumber(text)
		switch resource {
		case "cpu_percent":
			b.ProcessorPercent = int64(n)
		case "statements":
			b.Statements = int64(n)
		case "memory":
			b.MemoryBytes = int64(n) << 10
		case "temp_disk":
			b.DiskBytes = int64(n) << 10
		}
	}
	return b
}
