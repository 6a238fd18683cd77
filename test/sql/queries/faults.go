//go:build integration

package queries

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
)

// faultyExpressions replace an expression, for which @ stands. The last four are faults only in some clauses.
var faultyExpressions = []string{
	"missing_column", "missing_table.a", "missing_function(@)", "missing_schema.f(@)", "(@)::missing_type",
	"(@ <-> true)", "(@ IS NULL)::date", "coalesce(@, point(1, 2), true)", "(SELECT @, 1)", "(SELECT @ ORDER BY 2)",
	"(SELECT @ FROM missing_table)", "(SELECT @ UNION SELECT 1, 2)", "(SELECT a FROM log, log other)",
	"(SELECT @ FROM (SELECT) twice, (SELECT) twice)", "(SELECT @ WHERE 1)", "(SELECT @ LIMIT 'x')",
	"(SELECT @ FROM (VALUES (1)) planted (p) HAVING p > 0)", "(SELECT @ ORDER BY rank() OVER missing_window)",
	"(SELECT @ ORDER BY abs(1) OVER ())", "(SELECT @ ORDER BY 'a' COLLATE missing_collation)",
	"(SELECT @ ORDER BY ARRAY[])", "(SELECT @ ORDER BY point(1, 2))", "(SELECT @ GROUP BY () FOR UPDATE)",
	"CASE WHEN count(*) >= 0 THEN @ END", "CASE WHEN rank() OVER () > 0 THEN @ END",
	"CASE WHEN generate_series(1, 1) > 0 THEN @ END", "CASE WHEN grouping(1) >= 0 THEN @ END",
}

// obstacles make a modification of the table @ fail with one kind of error, if it has rows to which they apply.
var obstacles = []string{
	"ALTER TABLE @ ADD CHECK (false) NOT VALID",
	"ALTER TABLE @ ADD planted int NOT NULL DEFAULT 0; ALTER TABLE @ ALTER planted DROP DEFAULT",
	"CREATE TABLE planted (p int PRIMARY KEY); ALTER TABLE @ ADD planted int REFERENCES planted; " +
		"ALTER TABLE @ ALTER planted SET DEFAULT 1",
	"CREATE POLICY planted ON @ AS RESTRICTIVE USING (true) WITH CHECK (false); " +
		"ALTER TABLE @ ENABLE ROW LEVEL SECURITY",
	"REVOKE INSERT ON @ FROM " + role, "REVOKE UPDATE ON @ FROM " + role, "REVOKE DELETE ON @ FROM " + role,
	"SET TRANSACTION READ ONLY",
}

var modifiedTable = regexp.MustCompile(`(?:INTO|UPDATE|DELETE FROM) ([rsu])(?:_view)? (?:AS )?x`)

// plantFault adds one fault to a statement that succeeds, so that only one SQLSTATE is correct. It returns false if the
// statement has no place for one.
func plantFault(st statement, random *rand.Rand) (statement, bool) {
	st.planted = true
	if st.writes && random.IntN(3) > 0 {
		table := modifiedTable.FindStringSubmatch(plain(st.sql))[1]
		st.obstacle = strings.ReplaceAll(obstacles[random.IntN(len(obstacles))], "@", table)
		return st, true
	}
	expressions := slices.DeleteFunc(partsOf(st.sql), func(p part) bool { return simplest[class(p.kind)] == nil })
	if len(expressions) == 0 {
		return st, false
	}
	p, fault := expressions[random.IntN(len(expressions))], faultyExpressions[random.IntN(len(faultyExpressions))]
	st.sql = st.sql[:p.begin] + mark(p.kind, strings.ReplaceAll(fault, "@", st.sql[p.begin:p.end])) + st.sql[p.end:]
	return st, true
}

// checkPlanted runs a statement that succeeds with one fault after another. It returns a report of the first SQLSTATE
// that differs, or "".
func (c *checker) checkPlanted(valid statement, random *rand.Rand) string {
	for range c.faultsPerStatement {
		st, ok := plantFault(valid, random)
		if !ok {
			continue
		}
		want, _, usable := c.expected(st)
		if !usable {
			continue
		}
		if want.code != "" {
			c.plantedErrors[want.code]++
		}
		w := way{form: asText, isolation: isolationLevels[random.IntN(len(isolationLevels))]}
		if d := c.compare(st, w, want, nil); d != "" {
			return c.reportOnce(finding{c.schema, st, w, d})
		}
	}
	return ""
}
