//go:build integration

package security

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
)

// hiddenValues has a type and two of its values in each line.
const hiddenValues = `text|ap_le|pear
	int4|1|2
	numeric|1|2
	bytea|a|b
	uuid|00000000000000000000000000000001|00000000000000000000000000000002
	date|2020-01-01|2021-01-01
	jsonb|{"a": 1}|{"b": 2}
	inet|10.0.0.0/8|11.0.0.0/8
	tsvector|apple|pear
	citext|apple|pear
	fruit|apple|pear
	ltree|a.b|c.d
	hstore|a=>1|b=>2
	geometry|POINT(1 1)|POINT(9 9)`

// hidingSchema hides the rows of the table plain in several ways.
const hidingSchema = `CREATE TABLE secured AS TABLE plain; CREATE INDEX ON secured (upper(c_text));
	CREATE STATISTICS ON c_text, c_numeric, c_int4 FROM secured; CREATE STATISTICS ON (reverse(c_text)) FROM plain;
	CREATE INDEX ON secured USING gin (c_text gin_trgm_ops); CREATE INDEX ON secured USING gist (c_geometry);
	CREATE TABLE whole (LIKE plain) PARTITION BY LIST (n); CREATE TABLE part PARTITION OF whole DEFAULT;
	CREATE TABLE parent (LIKE plain); CREATE TABLE child () INHERITS (parent);
	INSERT INTO whole TABLE plain; INSERT INTO child TABLE plain;
	ALTER TABLE secured ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON secured USING (n <> pg_backend_pid());
	ALTER TABLE whole ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON whole USING (n <> pg_backend_pid());
	ALTER TABLE parent ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON parent USING (n <> pg_backend_pid());
	CREATE VIEW lent AS TABLE plain; CREATE VIEW barrier WITH (security_barrier) AS SELECT * FROM lent WHERE n > 1;
	CREATE VIEW nested AS TABLE barrier; CREATE VIEW invoked WITH (security_invoker) AS TABLE secured;
	CREATE VIEW first AS SELECT DISTINCT ON (n / 2) * FROM plain; CREATE VIEW few AS TABLE plain LIMIT 100;
	GRANT ALL ON secured, whole, parent, lent, barrier, nested, invoked, first, few TO keeper`

// TestEstimatesIgnoreHiddenValues applies each operator to two tables that differ only in which of two values is the
// common one. The estimates may differ only if the role can read the rows, or if the operator is leakproof.
func TestEstimatesIgnoreHiddenValues(t *testing.T) {
	tier.Extension(t, "postgis")
	t.Parallel()
	r := &rightsRun{node: cluster.StartCluster(t, 1).Nodes[0]}
	root := r.node.Connect(t)
	r.run(t, root, `CREATE ROLE keeper LOGIN; CREATE EXTENSION citext; CREATE EXTENSION ltree; CREATE EXTENSION hstore;
		CREATE EXTENSION pg_trgm; CREATE EXTENSION postgis; CREATE TYPE fruit AS ENUM ('apple', 'pear')`)
	columns := "n"
	conditions := []string{
		"c_text LIKE 'a%'", "upper(c_text) ~ 'A'", "reverse(c_text) < 'f'", "ascii(c_text) = 97", "c_int4 % 2 = 0",
		"(c_text < 'b') IS TRUE", "c_text < ANY ('{b}')", "c_text < 'b' AND c_numeric = 1", "c_tsvector @@ 'apple'",
		"c_numeric IN (1, 3)", "c_jsonb ? 'a'", "st_dwithin(c_geometry, 'POINT(1 1)', 1)",
		"c_fruit = 'apple'", "c_fruit < 'pear'", "c_fruit::text = 'apple'",
	}
	for line := range strings.Lines(hiddenValues) {
		f := strings.Split(strings.TrimSpace(line), "|")
		columns += fmt.Sprintf(", CASE WHEN n > $few THEN '%[2]s' ELSE '%[3]s' END::%[1]s c_%[1]s", f[0], f[1], f[2])
		operators := sqltest.Rows(t, root, `SELECT oprname FROM pg_operator LEFT JOIN pg_proc p ON p.oid = oprcode
			WHERE oprleft = '`+f[0]+`'::regtype AND oprright = oprleft AND oprresult = 'bool'::regtype
			AND (proleakproof AND (oprname IN ('=', '<>') OR oprleft = ANY ('{int4,date}'::regtype[])))
				IS NOT TRUE`)
		for _, operator := range strings.Fields(strings.ReplaceAll(operators, ";", " ")) {
			conditions = append(conditions, fmt.Sprintf("c_%[1]s %[2]s '%[3]s'::%[1]s", f[0], operator, f[1]))
		}
	}
	for schema, few := range map[string]string{"one": "20", "two": "180"} {
		r.run(t, root, "CREATE SCHEMA AUTHORIZATION keeper; ALTER SCHEMA keeper RENAME TO "+schema,
			"SET search_path = "+schema+", public",
			"CREATE TABLE plain AS SELECT "+strings.ReplaceAll(columns, "$few", few)+" FROM generate_series(1, 200) n",
			hidingSchema, "ANALYZE") // In one transaction with the inserts, their rows would be counted again.
	}
	c := r.connect(t, keeper, "postgres")
	revealing := 0
	for _, condition := range conditions {
		for _, statement := range []string{
			"SELECT FROM $.secured", "SELECT FROM $.whole", "SELECT FROM $.parent", "SELECT FROM $.barrier",
			"SELECT FROM $.nested", "SELECT FROM $.invoked", "DELETE FROM $.barrier", "UPDATE $.secured SET n = 1",
			"WITH w AS MATERIALIZED (TABLE $.secured) SELECT FROM w", "SELECT FROM $.first", "SELECT FROM $.few",
		} {
			if estimatesDiffer(t, c, statement+" WHERE "+condition) {
				t.Errorf("the estimates reveal values: %s WHERE %s", statement, condition)
			}
		}
		if estimatesDiffer(t, c, "SELECT FROM $.lent WHERE "+condition) {
			revealing++
		}
	}
	if revealing < len(conditions)/3 {
		t.Errorf("only %d of %d conditions use the statistics of readable rows", revealing, len(conditions))
	}
	plan := sqltest.Rows(t, c, "EXPLAIN SELECT FROM one.secured WHERE c_text > 'x'")
	expect(t, "the estimate for a hidden range", plan, "rows=1 ")
	for _, condition := range []string{"c_text = 'pear'", "c_text <> 'pear'", "c_int4 = 1", "c_date > '2020-06-01'"} {
		if !estimatesDiffer(t, c, "SELECT FROM $.secured WHERE "+condition) {
			t.Errorf("%s does not use statistics under row security", condition)
		}
	}
}

var estimatedRows = regexp.MustCompile(`rows=\d+`)

// estimatesDiffer reports whether the row estimates for a statement depend on the schema that takes the place of $.
func estimatesDiffer(t *testing.T, c *pgx.Conn, statement string) bool {
	estimates := func(schema string) string {
		plan := sqltest.Rows(t, c, "EXPLAIN "+strings.Replace(statement, "$", schema, 1))
		return fmt.Sprint(estimatedRows.FindAllString(plan, -1))
	}
	return estimates("one") != estimates("two")
}
