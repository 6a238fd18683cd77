package postgres

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/test/harness/tier"
)

// In these tests, ^ marks the position of the expected error.
func TestGraphErrors(t *testing.T) {
	const match = "SELECT 'é' FROM GRAPH_TABLE (g MATCH "
	for text, want := range map[string]string{
		match + "(é WHERE é.k = ^) COLUMNS (é.k))":          `syntax error at or near ")"`,
		match + "(a WHERE ^) COLUMNS (a.k))":                `syntax error at or near ")"`,
		match + "(é WHERE é.k = 1 ^1) COLUMNS (é.k))":       `syntax error at or near "1"`,
		match + "(a WHERE true^, false) COLUMNS (a.k))":     `syntax error at or near ","`,
		match + "(a)-[e WHERE e.k >^]->(b) COLUMNS (a.k))":  `syntax error at or near "]"`,
		match + "(a)-[e]^>(b) COLUMNS (a.k))":               `syntax error at or near ">"`,
		match + "(a)->{1,^$1}(b) COLUMNS (a.k))":            `syntax error at or near "$1"`,
		match + "(a)->^{3,2}(b) COLUMNS (a.k))":             "upper bound",
		match + "(a) WHERE a.k < ^COLUMNS (a.k))":           `syntax error at or near "COLUMNS"`,
		match + "(a) COLUMNS (a.k + ^AS n))":                `syntax error at or near "AS"`,
		match + "(a) COLUMNS (a.k)^":                        "syntax error at end of input",
		match + "^COLUMNS (1 AS n))":                        `syntax error at or near "COLUMNS"`,
		match + "(a) COLUMNS (a.k)) t ^u":                   `syntax error at or near "u"`,
		"^SELEC 1 FROM GRAPH_TABLE (g MATCH (a":             `syntax error at or near "SELEC"`,
		"SELECT ^GRAPH_TABLE (g MATCH (a) COLUMNS (a.k))":   "only as an item of FROM",
		"CREATE PROPERTY GRAPH g EDGE TABLES (e^)":          `syntax error at or near ")"`,
		"CREATE PROPERTY GRAPH g VERTEX TABLES (v) ^v":      `syntax error at or near "v"`,
		"ALTER PROPERTY GRAPH g DROP VERTEX ^TABLE v":       `syntax error at or near "TABLE"`,
		"^PROPERTY GRAPH VERTEX TABLES (v)":                 `syntax error at or near "PROPERTY"`,
		match + "^ALL SHORTEST (a)->+(b) COLUMNS (a.k))":    "ALL SHORTEST is not supported",
		match + "p = ^SHORTEST 2 (a)->+(b) COLUMNS (a.k))":  "selector SHORTEST is not supported",
		match + "^TRAIL (a)->{1,2}(b) COLUMNS (a.k))":       "TRAIL is not supported",
		match + "^((a)->(b)){1,2} COLUMNS (a.k))":           "parenthesized path pattern is not supported",
		match + "(a)^(b) COLUMNS (a.k))":                    "directly after another is not supported",
		match + "(a)-> ^COLUMNS (a.k))":                     "vertex pattern after it is not supported",
		match + "(a)^~(b) COLUMNS (a.k))":                   "undirected edge pattern is not supported",
		match + "(a) ^| (b) COLUMNS (a.k))":                 "union of path patterns is not supported",
		match + "(a ^{k: 1}) COLUMNS (a.k))":                "property specification in an element pattern is not",
		match + "(a)->(b) ^ONE ROW PER STEP COLUMNS (a.k))": "ONE ROW PER STEP is not supported",
		match + "(a WHERE a ^IS LABELED x) COLUMNS (a.k))":  "IS LABELED is not supported",
	} {
		before, after, _ := strings.Cut(text, "^")
		_, err := Parse(before + after)
		e, ok := errors.AsType[*pgerror.Error](err)
		if !ok || !strings.Contains(e.Message, want) || int(e.Position) != utf8.RuneCountInString(before)+1 {
			t.Errorf("%s: %+v", text, e)
		}
	}
}

var graphStatements = []string{
	`SELECT * FROM t,
LATERAL GRAPH_TABLE (s.g MATCH p = ANY SHORTEST (a IS x|!y&(z|%) WHERE a.k=$1)<-[e:"E" WHERE(e.w>0)]-{2,}
		(b WHERE EXISTS (SELECT FROM GRAPH_TABLE(g MATCH(c)-(d),(d)->{,2}()WHERE(c.k=b.k)COLUMNS(1 AS one)))) /* ) */
		WHERE CASE WHEN a.columns[1] > 0 THEN true END COLUMNS (a.*, CAST(b.k AS text) AS "k""",
path_length(p))) u (k)`,
	`CREATE OR REPLACE TEMP PROPERTY GRAPH IF NOT EXISTS g NODE TABLES (v AS w KEY (a, b) DEFAULT LABEL NO PROPERTIES
		LABEL l PROPERTIES (a, b + 1 AS c)) EDGE TABLES (e SOURCE KEY (a, b) REFERENCES w (a, b) DESTINATION w
		PROPERTIES ARE ALL COLUMNS EXCEPT (a))`,
	`ALTER PROPERTY GRAPH g ADD VERTEX TABLES (v) ADD EDGE TABLES (e SOURCE v DESTINATION v)`,
	`ALTER PROPERTY GRAPH IF EXISTS s.g ALTER EDGE TABLE e ALTER LABEL l ADD PROPERTIES (1 AS one)`,
	`CREATE VIEW g AS PROPERTY GRAPH VERTEX TABLES (v)`,
	`GRANT SELECT ON PROPERTY GRAPH g, h TO r`,
	`SELECT property graph FROM GRAPH_TABLE (g MATCH (a) COLUMNS (a.property)) AS OF SYSTEM TIME '-1s'`,
	`DROP PROPERTY GRAPH g CASCADE`,
}

func TestGraphStatementsInOneString(t *testing.T) {
	statements, err := Parse(strings.Join(graphStatements, ";"))
	if err != nil || len(statements) != len(graphStatements) {
		t.Fatal(len(statements), err)
	}
	var kinds []string
	for i, s := range statements {
		kinds = append(kinds, fmt.Sprintf("%T", s.AST)[len("*parser."):])
		if s.AsOf == nil &&
			s.Text != graphStatements[i] {
			t.Errorf("statement %d has the text %s", i, s.Text)
		}
	}
	const want = "Select CreateGraph AlterGraph AlterGraph CreateView Grant Select Drop"
	if got := strings.Join(kinds, " "); got != want || statements[0].Parameters != 1 {
		t.Errorf("%s, with %d parameters", got, statements[0].Parameters)
	}
}

// TestDamagedGraphStatements deletes, repeats and swaps tokens. The parser must not panic, and errors need a position.
func TestDamagedGraphStatements(t *testing.T) {
	random := rand.New(rand.NewPCG(tier.Seed(t), 2))
	for range 4000 {
		text := graphStatements[random.IntN(len(graphStatements))]
		for range 1 + random.IntN(2) {
			tokens := lexemes(text)
			at, other := tokens[random.IntN(len(tokens))], tokens[random.IntN(len(tokens))]
			word := " " + text[other.begin:other.end] + " "
			text = text[:at.begin] + []string{text[at.end:], word + text[at.end:], word + text[at.begin:],
				""}[random.IntN(4)]
		}
		_, err := Parse(text)
		if e, ok := errors.AsType[*pgerror.Error](err); err != nil &&
			(!ok || (strings.HasPrefix(e.Message, "syntax error") && e.Position == 0 &&
				!strings.Contains(text, "SYSTEM"))) {
			t.Errorf("%s: %v", text, err)
		}
	}
}
