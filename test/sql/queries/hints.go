//go:build integration

package queries

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/cairndb/cairn/sql/planner/hint"
)

var explained = &form{"explained", true, true, func(s *session, e execution) result {
	return s.exec("EXPLAIN (HINTS, COSTS OFF) " + plain(e.sql))
}}

// outline returns the hints that describe a statement's plan on Cairn, and the whole output of EXPLAIN.
func (c *checker) outline(st statement, hints string, random *rand.Rand) (outline, output string) {
	w := way{form: explained, isolation: isolationLevels[random.IntN(len(isolationLevels))], hints: hints}
	if random.IntN(3) > 0 {
		for _, method := range strings.Fields(methodSets[random.IntN(len(methodSets))]) {
			w.settings = append(w.settings, "enable_"+method+" = off")
		}
	}
	st.writes = false
	rows := c.run(c.single, st, w, nil).rows
	output = strings.Join(c.single.script, "\n") + "\n"
	for _, row := range rows {
		output += row[0] + "\n"
		if rest, ok := strings.CutPrefix(row[0], "Plan Hints: "); ok {
			outline = rest
		}
	}
	return outline, output
}

// checkOutline returns the outline of some plan of a statement. It also returns a report unless that outline, as a pin
// would, brings back the same plan under other settings.
func (c *checker) checkOutline(st statement, random *rand.Rand) (outline, report string) {
	outline, first := c.outline(st, "", random)
	if outline == "" {
		return "", ""
	}
	c.outlines++
	again, second := c.outline(st, outline, random)
	// One hint covers all members of a hierarchy, so it can leave those with other indexes some freedom.
	differs := again != outline && !strings.Contains(first, "Append")
	if again != "" && (differs || strings.Contains(second, "Hints Not Followed")) {
		report = "an outline does not bring back its plan:\n" + first + "\n" + second
	}
	return outline, report
}

// randomHints returns hints about the relations in an outline, which may well be impossible to follow.
func randomHints(random *rand.Rand, outline string) string {
	pick := func(words string) string {
		list := strings.Fields(words)
		return list[random.IntN(len(list))]
	}
	var tree func(names []string) string
	tree = func(names []string) string {
		if len(names) == 1 {
			return names[0]
		}
		middle := 1 + random.IntN(len(names)-1)
		return "(" + tree(names[:middle]) + " " + tree(names[middle:]) + ")"
	}
	var hints []string
	add := func(keyword string, arguments ...string) {
		hints = append(hints, fmt.Sprintf("%s(%s)", keyword, strings.Join(arguments, " ")))
	}
	for _, h := range hint.Parse(outline).List {
		names := h.Relations
		random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
		switch choice := random.IntN(6); {
		case choice == 0:
		case h.Kind == hint.Scan && choice < 3:
			add(pick("IndexScanRegexp IndexScanRegexp BitmapScanRegexp"), names[0], pick("idx idx _a_ _b_ _k_ pkey"))
		case h.Kind == hint.Scan:
			add(pick("SeqScan IndexScan IndexOnlyScan BitmapScan NoSeqScan NoIndexScan NoIndexOnlyScan Fallback"),
				names[0])
		case h.Kind == hint.Join && choice == 1:
			add("Rows", append(names, pick("#1 *1000 +50"))...)
		case h.Kind == hint.Join:
			add(pick("NestLoop HashJoin MergeJoin ReducedJoin NoNestLoop NoHashJoin"), names...)
		case h.Kind == hint.Leading && choice < 3:
			add("Leading", names[random.IntN(len(names)-1):]...)
		case h.Kind == hint.Leading:
			add("Leading", tree(names))
		}
	}
	return strings.Join(hints, " ")
}

// hintedWays returns ways in which a statement with an outline runs under random hints.
func hintedWays(random *rand.Rand, outline string) (ways []way) {
	for i := 0; i < 2 && outline != ""; i++ {
		ways = append(ways, way{
			form: asText, hints: randomHints(random, outline), locks: random.IntN(2) == 0, cluster: random.IntN(6) == 0,
			isolation: isolationLevels[random.IntN(len(isolationLevels))], settings: randomSettings(random),
		})
	}
	return ways
}
