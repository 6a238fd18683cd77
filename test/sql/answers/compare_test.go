// Package answers compares the result of every function, operator, cast and input function with PostgreSQL 17's. The
// calls come from the system catalogs of both servers, so a new function is covered without a change here.
//
// A difference is a fault if it is silent, which means that Cairn returns another value than PostgreSQL, or a value
// where PostgreSQL fails. So is an internal error. With -errors, the tests also report Cairn's other errors.
package answers

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/sql/oracle"
)

var (
	only       = flag.String("only", "", "compare only the queries that match this regular expression")
	most       = flag.Int("most", 40, "number of argument lists for each function; formats and inputs get more")
	shown      = flag.Int("shown", 3, "number of differences to print for each query")
	showErrors = flag.Bool("errors", false, "also report where Cairn fails and PostgreSQL does not")
)

func TestMain(m *testing.M) {
	code := m.Run()
	oracle.Stop()
	os.Exit(code)
}

// null stands for NULL among arguments and results.
const null = "␀"

// A comparison has sessions of PostgreSQL and Cairn in equal databases.
type comparison struct {
	t               *testing.T
	postgres, cairn *pgconn.PgConn
	node            *cluster.Node
	only            *regexp.Regexp
	queries, calls  int
	current         string // the query that is being compared
}

const setup = oracle.SampleDefinitions + `;
	CREATE EXTENSION pg_trgm; CREATE EXTENSION fuzzystrmatch; CREATE EXTENSION unaccent; CREATE EXTENSION isn;
	CREATE COLLATION folded (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
	SET TimeZone = 'America/New_York'; SET client_min_messages = error; SET default_text_search_config = english`

// inLocales runs a subtest for each of some options of CREATE DATABASE.
func inLocales(t *testing.T, locales []string, test func(c *comparison, isFirst bool)) {
	tier.Integration(t)
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
	for i, locale := range locales {
		name := fmt.Sprint(strings.ToLower(t.Name()), i)
		t.Run(strings.Split(locale, "'")[1], func(t *testing.T) {
			c := &comparison{t: t, node: node, only: regexp.MustCompile(*only)}
			c.postgres = c.openDatabase(oracle.StartPostgres(t), name, locale)
			c.cairn = c.openDatabase(node.URL(), name, locale)
			c.execute(setup)
			test(c, i == 0)
			t.Logf("compared %d executions of %d queries", c.calls, c.queries)
			if c.calls == 0 && *only == "" {
				t.Error("nothing was compared")
			}
		})
	}
}

func (c *comparison) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *comparison) openDatabase(url, name, options string) *pgconn.PgConn {
	config, err := pgconn.ParseConfig(url)
	c.must(err)
	connect := func() *pgconn.PgConn {
		conn, err := pgconn.ConnectConfig(c.t.Context(), config)
		c.must(err)
		c.t.Cleanup(func() { conn.Close(c.t.Context()) })
		return conn
	}
	c.rows(connect(), "CREATE DATABASE "+name+options)
	config.Database = name
	return connect()
}

// rows runs statements that must succeed.
func (c *comparison) rows(conn *pgconn.PgConn, statements string) [][]string {
	c.t.Helper()
	out, err := oracle.Execute(c.t.Context(), conn, statements)
	c.must(err)
	if out.SQLState != "" {
		c.t.Fatalf("%s: %s", statements, out.Message)
	}
	return out.Rows
}

// execute runs statements that must succeed on both servers.
func (c *comparison) execute(statements string) {
	c.t.Helper()
	c.rows(c.postgres, statements)
	c.rows(c.cairn, statements)
}

// An answer is the rows of a query as text, or else its SQLSTATE and message.
type answer struct{ code, text string }

func (a answer) String() string { return strings.TrimSpace(fmt.Sprintf("%s %.150q", a.code, a.text)) }

func (c *comparison) failure(err error) answer {
	failed, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		c.t.Fatalf("%s: %v", c.current, err)
	}
	return answer{failed.Code, failed.Message}
}

// ask executes a query with each list of arguments.
func (c *comparison) ask(conn *pgconn.PgConn, query string, lists [][]string) (answers []answer) {
	ctx := c.t.Context()
	if _, err := conn.Prepare(ctx, "", query, nil); err != nil {
		return slices.Repeat([]answer{c.failure(err)}, len(lists))
	}
	pipeline := conn.StartPipeline(ctx)
	for _, list := range lists {
		values := make([][]byte, len(list))
		for i, text := range list {
			if text != null {
				values[i] = []byte(text)
			}
		}
		pipeline.SendQueryPrepared("", values, nil, nil)
		pipeline.SendPipelineSync()
	}
	c.must(pipeline.Flush())
	for range lists {
		answers = append(answers, c.receive(pipeline))
		_, err := pipeline.GetResults()
		c.must(err)
	}
	c.must(pipeline.Close())
	return answers
}

func (c *comparison) receive(pipeline *pgconn.Pipeline) answer {
	results, err := pipeline.GetResults()
	if err != nil {
		return c.failure(err)
	}
	result := results.(*pgconn.ResultReader).Read()
	if result.Err != nil {
		return c.failure(result.Err)
	}
	values := slices.Concat(result.Rows...)
	for i := range values {
		if values[i] == nil {
			values[i] = []byte(null)
		}
	}
	return answer{text: string(bytes.Join(values, []byte("|")))}
}

// compare reports the differences of a query. Each of its parameters has one of the domains. If there are more than n
// combinations, it draws n of them, which depend only on the query.
func (c *comparison) compare(query string, n int, domains ...[]string) {
	c.compareOn(query, combinations(query, n, domains))
}

// compareOn is like compare for given lists of arguments.
func (c *comparison) compareOn(query string, lists [][]string) {
	if !c.only.MatchString(query) {
		return
	}
	c.queries++
	c.current = query
	c.calls += len(lists)
	want, got := c.ask(c.postgres, query, lists), c.ask(c.cairn, query, lists)
	var differences []string
	for i, list := range lists {
		if isFault(want[i], got[i]) && !c.isExcused(query, list, want[i], got[i]) {
			differences = append(differences, fmt.Sprintf("%.45q: %s", list, contrast(want[i], got[i])))
		}
	}
	if n := len(differences); n > 0 {
		c.t.Errorf("%s: %d of %d\n%s", query, n, len(lists), strings.Join(differences[:min(n, *shown)], "\n"))
	}
}

// contrast shows two answers from the first value in which they differ.
func contrast(want, got answer) string {
	for {
		value, rest, more := strings.Cut(want.text, "|")
		others, same := strings.CutPrefix(got.text, value+"|")
		if !more || !same {
			return fmt.Sprintf("want %s, got %s", want, got)
		}
		want.text, got.text = rest, others
	}
}

func isFault(want, got answer) bool {
	switch got.code {
	case "":
		return got != want
	case pgerror.Internal:
		return want.code != got.code
	}
	return *showErrors && want.code == ""
}

func randomFor(text string) *rand.Rand {
	seed := fnv.New64()
	seed.Write([]byte(text))
	return rand.New(rand.NewPCG(seed.Sum64(), 0))
}

func combinations(seed string, n int, domains [][]string) [][]string {
	total, random := 1, randomFor(seed)
	for _, domain := range domains {
		total = min(total*len(domain), n+1)
	}
	lists := make([][]string, min(total, n))
	for i := range lists {
		rest := i
		for _, domain := range domains {
			if total > n {
				rest = random.Int()
			}
			lists[i] = append(lists[i], domain[rest%len(domain)])
			rest /= len(domain)
		}
	}
	return lists
}
