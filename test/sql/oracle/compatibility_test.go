//go:build integration

package oracle_test

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"html"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/sql/oracle"
)

const (
	compatibilityPage = "../../../docs/reference/compatibility.md"
	statementsFile    = "testdata/compatibility/statements.txt"
	chaptersFile      = "testdata/compatibility/chapters.tsv"
)

const compatibilityIntroduction = `# Compatibility with PostgreSQL

This page lists the features of PostgreSQL that Cairn lacks. Using one of them is an error, usually with SQLSTATE
0A000 and the feature's name. [Differences from PostgreSQL](differences.md) lists the features that Cairn supports but
that behave differently.

The last two sections cover [later versions](#features-of-postgresql-16-to-18-that-are-missing) and the
[regression suite](#the-regression-suite-of-postgresql-17). The rest is generated. A test runs a list of statements on
Cairn and on PostgreSQL 17, and compares their functions, operators, types and casts. To update it, run:

    go test -tags integration ./test/sql/oracle -run TestCompatibility -rewrite

`

var documentation = flag.String("documentation", "",
	"directory with the HTML of PostgreSQL 15's manual: rewrites chapters.tsv, which says what chapter 9 "+
		"describes where")

// TestCompatibility checks that docs/reference/compatibility.md is up to date. It runs the statements in
// testdata/compatibility on both servers and compares the functions, operators, types and casts in their catalogs. With
// -rewrite it regenerates the page.
func TestCompatibility(t *testing.T) {
	if *documentation != "" {
		writeChapters(t, *documentation)
	}
	ctx := context.Background()
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
	var servers [2]*pgconn.PgConn
	for i, url := range []string{oracle.StartPostgres(t), node.URL()} {
		conn, err := pgconn.Connect(ctx, inDatabase(t, url, "compatibility"))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close(ctx)
		servers[i] = conn
	}
	var page strings.Builder
	statements, catalogs := compareStatements(t, ctx, servers), compareCatalogs(t, ctx, servers)
	page.WriteString(compatibilityIntroduction)
	writeTotals(&page, "Statements and clauses", statements)
	writeTotals(&page, "Functions by section of PostgreSQL's manual, and other objects", catalogs)
	page.WriteString("## Statements and clauses that are missing\n\n")
	for _, c := range statements {
		writeMissing(&page, c, "\n", "- ")
	}
	page.WriteString("## Functions, operators, types and casts that are missing\n\n")
	for _, c := range catalogs {
		writeMissing(&page, c, ", ", "")
	}
	before, err := os.ReadFile(compatibilityPage)
	if err != nil {
		t.Fatal(err)
	}
	const heading = "## Features of PostgreSQL 16 to 18 that are missing\n"
	_, handwritten, _ := strings.Cut(string(before), heading)
	now := page.String() + heading + handwritten
	if *rewrite {
		if err := os.WriteFile(compatibilityPage, []byte(now), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if string(before) != now {
		t.Errorf("%s is out of date, run this test with -rewrite:\n%s", compatibilityPage,
			sqlscript.Diff(t, string(before), now))
	}
}

// ledgerChapter is one row of the summary table: the number of supported items and the names of the missing ones.
type ledgerChapter struct {
	title   string
	there   int
	missing []string
}

func (c *ledgerChapter) count(there bool, name string) {
	if there {
		c.there++
	} else {
		c.missing = append(c.missing, name)
	}
}

func writeTotals(page *strings.Builder, title string, chapters []*ledgerChapter) {
	fmt.Fprintf(page, "| %s | Supported | Total |\n|---|---|---|\n", title)
	there, all := 0, 0
	for _, c := range chapters {
		there, all = there+c.there, all+c.there+len(c.missing)
		fmt.Fprintf(page, "| %s | %d | %d |\n", c.title, c.there, c.there+len(c.missing))
	}
	fmt.Fprintf(page, "| all | %d | %d |\n\n", there, all)
}

func writeMissing(page *strings.Builder, c *ledgerChapter, separator, before string) {
	if len(c.missing) == 0 {
		return
	}
	fmt.Fprintf(page, "### %s\n\n", c.title)
	for i, name := range c.missing {
		if i > 0 {
			page.WriteString(separator)
		}
		page.WriteString(before + name)
	}
	page.WriteString("\n\n")
}

// compareStatements runs each statement of the list on both servers. Cairn must do
// what PostgreSQL does, or refuse it with 0A000.
func compareStatements(t *testing.T, ctx context.Context, servers [2]*pgconn.PgConn) []*ledgerChapter {
	text, err := os.ReadFile(statementsFile)
	if err != nil {
		t.Fatal(err)
	}
	run := func(server int, sql string) *pgconn.PgError {
		_, err := servers[server].Exec(ctx, sql).ReadAll()
		refusal, ok := errors.AsType[*pgconn.PgError](err)
		if err != nil && !ok {
			t.Fatalf("%s: %v", sql, err)
		}
		return refusal
	}
	var chapters []*ledgerChapter
	for _, line := range strings.Split(strings.TrimSpace(string(text)), "\n") {
		if title, ok := strings.CutPrefix(line, "## "); ok {
			chapters = append(chapters, &ledgerChapter{title: title})
			continue
		}
		if line == "" || line[0] == '#' {
			continue
		}
		statement, alone := strings.CutPrefix(line, "! ")
		var refusals [2]*pgconn.PgError
		for server := range servers {
			if alone || len(chapters) == 0 {
				refusals[server] = run(server, statement)
				continue
			}
			run(server, "BEGIN")
			refusals[server] = run(server, statement)
			run(server, "ROLLBACK")
		}
		// A built-in object of PostgreSQL may also be reported as undefined.
		refused := refusals[1] != nil &&
			(refusals[1].Code == "0A000" || (refusals[0] == nil &&
				(refusals[1].Code == "42883" || refusals[1].Code == "42704")))
		if (!refused && (refusals[0] != nil || refusals[1] != nil)) || (len(chapters) == 0 && refused) {
			t.Errorf("%s\nPostgreSQL says %v, Cairn %v", statement, refusals[0], refusals[1])
			continue
		}
		if len(chapters) > 0 {
			name := ""
			if refused {
				name = strings.TrimSuffix(refusals[1].Message, " is not supported by Cairn yet") + ": `" + statement +
					"`"
			}
			chapters[len(chapters)-1].count(!refused, name)
		}
	}
	return chapters
}

// callable selects the functions that queries call directly. It excludes the support functions of types, operators,
// casts, aggregates and indexes.
const callable = `SELECT p.oid, proname, p.oid::regprocedure, coalesce((SELECT string_agg(t::regtype::text, ' ')
	FROM unnest(proargtypes) t), '')
FROM pg_proc p WHERE pronamespace = 'pg_catalog'::regnamespace AND NOT 'internal'::regtype = ANY (proargtypes::oid[])
	AND (prorettype NOT IN ('internal'::regtype, 'trigger'::regtype, 'event_trigger'::regtype) OR proname = ANY ($1))
	AND proname NOT LIKE 'binary\_upgrade\_%'
	AND NOT EXISTS (SELECT FROM pg_operator WHERE p.oid IN (oprrest, oprjoin) OR oprcode = p.oid
	AND NOT proname = ANY ($1))
	AND NOT EXISTS (SELECT FROM pg_cast WHERE castfunc = p.oid AND NOT proname = ANY ($1))
	AND NOT EXISTS (SELECT FROM pg_type WHERE p.oid IN (typinput, typoutput, typreceive, typsend, typmodin, typmodout,
	typanalyze, typsubscript))
	AND NOT EXISTS (SELECT FROM pg_aggregate WHERE p.oid IN (aggtransfn, aggfinalfn, aggcombinefn, aggserialfn,
	aggdeserialfn, aggmtransfn, aggminvtransfn, aggmfinalfn))
	AND NOT EXISTS (SELECT FROM pg_amproc WHERE amproc = p.oid)
ORDER BY proname, p.oid::regprocedure::text`

// catalogQueries select the other kinds of built-in object. The first column is the OID.
var catalogQueries = []struct{ title, sql string }{
	{"operators", `SELECT oid, oid::regoperator FROM pg_operator WHERE oid < 16384 ORDER BY oprname, 1`},
	{
		"types",
		`SELECT oid, format_type(oid, NULL) FROM pg_type WHERE oid < 16384 AND typrelid = 0 AND typcategory <> 'A'
			AND typnamespace = 'pg_catalog'::regnamespace ORDER BY 2`,
	},
	{
		"casts",
		`SELECT castsource || ' ' || casttarget, castsource::regtype || ' → ' || casttarget::regtype FROM pg_cast
			ORDER BY 2`,
	},
}

func compareCatalogs(t *testing.T, ctx context.Context, servers [2]*pgconn.PgConn) []*ledgerChapter {
	query := func(server int, sql string, arguments ...string) [][][]byte {
		values := make([][]byte, len(arguments))
		for i, a := range arguments {
			values[i] = []byte(a)
		}
		result := servers[server].ExecParams(ctx, sql, values, nil, nil, nil).Read()
		if result.Err != nil {
			t.Fatalf("%s: %v", sql, result.Err)
		}
		return result.Rows
	}
	// known returns the set of values in the first column of a query on Cairn.
	known := func(sql string) map[string]bool {
		rows := map[string]bool{}
		for _, r := range query(1, sql) {
			rows[string(r[0])] = true
		}
		return rows
	}
	chapters, described := readChapters(t)
	others := &ledgerChapter{title: "functions that chapter 9 doesn't describe"}
	names := make([]string, 0, len(described))
	for name := range described {
		names = append(names, name)
	}
	// Cairn lists some functions that fail when they are called, so that the queries that only mention them can run.
	functions := known("SELECT oid FROM pg_proc WHERE proname !~ '_validator$|_handler$'")
	for _, r := range query(0, callable, "{"+strings.Join(names, ",")+"}") {
		chapter := others
		if of := described[string(r[1])]; of != nil {
			chapter = chapters[chapterOf(of, string(r[3]))]
		}
		chapter.count(functions[string(r[0])], "`"+string(r[2])+"`")
	}
	all := make([]*ledgerChapter, 0, len(chapters)+1+len(catalogQueries))
	for _, c := range chapters {
		if c.there+len(c.missing) > 0 {
			all = append(all, c)
		}
	}
	slices.SortFunc(all, func(a, b *ledgerChapter) int {
		return cmp.Compare(chapterNumber(a.title), chapterNumber(b.title))
	})
	all = append(all, others)
	for _, q := range catalogQueries {
		first, _, _ := strings.Cut(strings.TrimPrefix(q.sql, "SELECT "), ", ")
		_, table, _ := strings.Cut(q.sql, " FROM ")
		table = strings.Fields(table)[0]
		there, c := known("SELECT "+first+" FROM "+table), &ledgerChapter{title: q.title}
		for _, r := range query(0, q.sql) {
			c.count(there[string(r[0])], "`"+string(r[1])+"`")
		}
		all = append(all, c)
	}
	return all
}

// chapterOf uses the argument types to choose among the chapters that describe a function name. For example, "length"
// appears in the chapters on strings, binary strings and text search.
func chapterOf(chapters []string, arguments string) string {
	for _, kind := range []struct{ pattern, chapter string }{
		{"tsvector|tsquery|regconfig", "9.13"}, {"point|box|lseg|path$|polygon|circle|line", "9.11"},
		{"inet|cidr|macaddr", "9.12"}, {"range", "9.20"}, {"bytea", "9.5"}, {"^bit", "9.6"}, {"json", "9.16"},
		{"anyarray|anycompatiblearray", "9.19"}, {"timestamp|date|time|interval", "9.9"},
	} {
		if slices.Contains(chapters, kind.chapter) && regexp.MustCompile(kind.pattern).MatchString(arguments) {
			return kind.chapter
		}
	}
	return chapters[0]
}

// chapterNumber returns 13 for "9.13 …".
func chapterNumber(title string) int {
	number, _, _ := strings.Cut(strings.TrimPrefix(title, "9."), " ")
	n, _ := strconv.Atoi(number)
	return n
}

// readChapters returns the chapters by number and, for each function name, the numbers of the chapters that describe
// it.
func readChapters(t *testing.T) (map[string]*ledgerChapter, map[string][]string) {
	text, err := os.ReadFile(chaptersFile)
	if err != nil {
		t.Fatal(err)
	}
	chapters, described := map[string]*ledgerChapter{}, map[string][]string{}
	for _, line := range strings.Split(strings.TrimSpace(string(text)), "\n") {
		fields := strings.Split(line, "\t")
		chapters[fields[0]] = &ledgerChapter{title: fields[0] + " " + fields[1]}
		for _, name := range strings.Fields(fields[2]) {
			described[name] = append(described[name], fields[0])
		}
	}
	return chapters, described
}

var (
	pageTitle     = regexp.MustCompile(`<title>(9\.\d+)\.\s*([^<]*)</title>`)
	pageSignature = regexp.MustCompile(`(?s)<p class="func_signature">.*?</p>`)
	pageFunction  = regexp.MustCompile(`<code class="function">([a-z_0-9]+)`)
)

// writeChapters writes chapters.tsv, which holds each chapter's number, title and function names. A name that appears
// in no table is assigned to the chapter that mentions it first.
func writeChapters(t *testing.T, directory string) {
	pages, err := filepath.Glob(filepath.Join(directory, "functions-*.html"))
	if err != nil || len(pages) == 0 {
		t.Fatalf("no pages in %s: %v", directory, err)
	}
	type chapter struct {
		number, title string
		text          string
		names         map[string]bool
	}
	var chapters []*chapter
	listed := map[string]bool{}
	for _, page := range pages {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		title := pageTitle.FindStringSubmatch(strings.ReplaceAll(string(text), "\u00a0", " "))
		if title == nil {
			t.Fatalf("%s has no title", page)
		}
		c := &chapter{
			number: title[1], title: html.UnescapeString(title[2]), text: string(text), names: map[string]bool{},
		}
		for _, signature := range pageSignature.FindAllString(c.text, -1) {
			for _, name := range pageFunction.FindAllStringSubmatch(signature, -1) {
				c.names[name[1]], listed[name[1]] = true, true
			}
		}
		chapters = append(chapters, c)
	}
	slices.SortFunc(chapters, func(a, b *chapter) int {
		return cmp.Compare(chapterNumber(a.number), chapterNumber(b.number))
	})
	var out strings.Builder
	for _, c := range chapters {
		for _, name := range pageFunction.FindAllStringSubmatch(c.text, -1) {
			if !listed[name[1]] {
				c.names[name[1]], listed[name[1]] = true, true
			}
		}
		names := make([]string, 0, len(c.names))
		for name := range c.names {
			names = append(names, name)
		}
		slices.Sort(names)
		fmt.Fprintf(&out, "%s\t%s\t%s\n", c.number, c.title, strings.Join(names, " "))
	}
	if err := os.WriteFile(chaptersFile, []byte(out.String()), 0o644); err != nil {
		t.Fatal(err)
	}
}
