package settings

import (
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// Debugging holds the parameters that make a statement run in another way without changing its result. Tests vary them
// at random, and an operator can use debug_disabled_rewrites to avoid a faulty rewrite.
type Debugging struct {
	// DisabledRewrites is debug_disabled_rewrites.
	DisabledRewrites plan.Rewrites
	// BatchRows is debug_batch_rows, which is 0 for no limit.
	BatchRows int
	// ForceSpill is debug_force_spill, and PrintPlan is debug_print_plan.
	ForceSpill, PrintPlan bool
	// DiscardCaches is debug_discard_caches.
	DiscardCaches bool
}

func debuggingParameters() []*Parameter {
	rewrites := &Parameter{
		Name: "debug_disabled_rewrites", Description: "Lists the rewrites that the planner must not apply.",
		Kind: "string", apply: func(v *Values, value string) { v.DisabledRewrites, _ = plan.ParseRewrites(value) },
	}
	rewrites.read = func(text string) (string, error) {
		set, ok := plan.ParseRewrites(text)
		if !ok {
			return "", rewrites.invalid(text).WithHint("Available values: %s.", plan.AllRewrites.String())
		}
		return strings.ReplaceAll(set.String(), " ", ""), nil
	}
	all := []*Parameter{rewrites, {
		Name: "debug_batch_rows", Description: "Limits the rows that an operator passes on at once. 0 means no limit.",
		Default: "0", Kind: "integer", minimum: "0", maximum: "1024",
		apply: func(v *Values, value string) { v.BatchRows, _ = strconv.Atoi(value) },
	}, {
		Name: "debug_force_spill", Description: "Makes operators spill to disk however few rows they hold.",
		Default: "off", Kind: "bool", apply: func(v *Values, value string) { v.ForceSpill = value == "on" },
	}}
	for _, p := range all {
		p.Category, p.Context, p.Hidden = "Developer Options", "user", true
	}
	return all
}
