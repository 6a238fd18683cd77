package sql_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
)

// estimated lists queries over the tables of loadShop whose row counts the planner should estimate well.
var estimated = []string{
	// equality: frequent, rare and missing values, keys
	"SELECT * FROM customers WHERE city = 'city 0'",
	"SELECT * FROM customers WHERE city = 'city 7'",
	"SELECT * FROM customers WHERE city = 'city 150'",
	"SELECT * FROM customers WHERE id = 77",
	"SELECT * FROM customers WHERE city <> 'city 0'",
	"SELECT * FROM customers WHERE NOT city = 'city 1'",
	"SELECT * FROM customers WHERE vip",
	"SELECT * FROM customers WHERE NOT vip",
	"SELECT * FROM orders WHERE customer = 0",
	"SELECT * FROM orders WHERE customer = 900",
	"SELECT * FROM orders WHERE status = 'open'",
	"SELECT * FROM orders WHERE status IN ('open', 'lost')",
	"SELECT * FROM orders WHERE status = ANY (ARRAY['paid', 'sent'])",
	"SELECT * FROM orders WHERE status NOT IN ('done', 'paid')",
	"SELECT * FROM orders WHERE customer IN (1, 2, 3, 5, 8, 13, 21)",
	// NULL
	"SELECT * FROM customers WHERE referrer IS NULL",
	"SELECT * FROM customers WHERE referrer IS NOT NULL",
	"SELECT * FROM customers WHERE referrer < 100",
	// ranges
	"SELECT * FROM orders WHERE id < 1000",
	"SELECT * FROM orders WHERE id BETWEEN 1000 AND 1200",
	"SELECT * FROM orders WHERE amount > 1000",
	"SELECT * FROM orders WHERE amount > 100 AND amount <= 200",
	"SELECT * FROM orders WHERE amount < 5",
	"SELECT * FROM orders WHERE made >= '2024-03-01' AND made < '2024-04-01'",
	"SELECT * FROM orders WHERE made >= date '2024-12-01'",
	"SELECT * FROM orders WHERE made < '2024-01-08'",
	"SELECT * FROM orders WHERE 50 > customer",
	// patterns and expressions
	"SELECT * FROM customers WHERE name LIKE 'ab%'",
	"SELECT * FROM customers WHERE name LIKE 'm%'",
	"SELECT * FROM customers WHERE name LIKE '%a'",
	"SELECT * FROM customers WHERE city LIKE 'city 1%'",
	"SELECT * FROM orders WHERE customer % 10 = 3",
	"SELECT * FROM orders WHERE extract(month FROM made) = 5",
	"SELECT * FROM customers WHERE length(city) = 6",
	"SELECT * FROM orders WHERE amount * 2 > 500",
	// several conditions, on independent and on correlated columns
	"SELECT * FROM customers WHERE city = 'city 3' AND vip",
	"SELECT * FROM customers WHERE city = 'city 3' AND country = 'country 3'",
	"SELECT * FROM customers WHERE city = 'city 30' AND country = 'country 10'",
	"SELECT * FROM orders WHERE status = 'done' AND made < '2024-02-01'",
	"SELECT * FROM orders WHERE status = 'open' OR customer = 1",
	"SELECT * FROM orders WHERE (status = 'open' OR status = 'paid') AND amount > 50",
	"SELECT * FROM items WHERE \"order\" = 500",
	"SELECT * FROM items WHERE \"order\" = 500 AND line = 1",
	// joins
	"SELECT * FROM orders o JOIN customers c ON c.id = o.customer",
	"SELECT * FROM orders o JOIN customers c ON c.id = o.customer WHERE c.city = 'city 2'",
	"SELECT * FROM orders o JOIN customers c ON c.id = o.customer WHERE o.status = 'lost'",
	"SELECT * FROM orders o JOIN items i ON i.\"order\" = o.id WHERE o.made < '2024-02-01'",
	"SELECT * FROM customers a JOIN customers b ON a.city = b.city",
	"SELECT * FROM customers a JOIN customers b ON a.id = b.referrer",
	"SELECT * FROM orders o JOIN orders p ON o.customer = p.customer WHERE o.status = 'lost'",
	"SELECT * FROM items i JOIN items j ON i.\"order\" = j.\"order\" AND i.line = j.line",
	"SELECT * FROM customers c LEFT JOIN orders o ON c.id = o.customer",
	"SELECT * FROM customers WHERE id IN (SELECT customer FROM orders)",
	"SELECT * FROM customers c WHERE EXISTS (SELECT 1 FROM orders o WHERE o.customer = c.id AND o.status = 'lost')",
	"SELECT * FROM customers c WHERE NOT EXISTS (SELECT 1 FROM orders o WHERE o.customer = c.id)",
	// groups
	"SELECT city, count(*) FROM customers GROUP BY city",
	"SELECT city, country, count(*) FROM customers GROUP BY city, country",
	"SELECT customer, count(*) FROM orders GROUP BY customer",
	"SELECT customer, count(*) FROM orders WHERE status = 'lost' GROUP BY customer",
	"SELECT extract(month FROM made), count(*) FROM orders GROUP BY 1",
	"SELECT DISTINCT status, customer FROM orders",
	"SELECT c.city, sum(amount) FROM orders o JOIN customers c ON c.id = o.customer GROUP BY c.city",
	"SELECT \"order\", count(*) FROM items GROUP BY \"order\"",
}

// loadShop creates tables with skewed and correlated data.
func loadShop(t testing.TB, c *pgx.Conn) {
	t.Helper()
	random := rand.New(rand.NewPCG(1, 2))
	execute := func(text string) {
		t.Helper()
		if _, err := c.Exec(t.Context(), text); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
	}
	load := func(table string, n int, row func(i int) []any) {
		t.Helper()
		rows, err := c.Query(t.Context(), "SELECT * FROM "+table)
		if err != nil {
			t.Fatal(err)
		}
		var columns []string
		for _, f := range rows.FieldDescriptions() {
			columns = append(columns, f.Name)
		}
		rows.Close()
		if _, err := c.CopyFrom(
			t.Context(), pgx.Identifier{table}, columns,
			pgx.CopyFromSlice(n, func(i int) ([]any, error) { return row(i), nil }),
		); err != nil {
			t.Fatal(err)
		}
	}
	execute(
		`CREATE TABLE customers (id INT PRIMARY KEY, name TEXT, city TEXT, country TEXT, vip BOOLEAN, referrer INT)`)
	execute(`CREATE INDEX ON customers (city, country)`)
	execute(
		`CREATE TABLE orders (id INT PRIMARY KEY, customer INT, status VARCHAR(10), amount NUMERIC(10, 2), made DATE)`)
	execute(`CREATE INDEX ON orders (customer)`)
	execute(`CREATE TABLE items ("order" INT, line INT, product INT, PRIMARY KEY ("order", line))`)
	cities, buyers, products := rand.NewZipf(random, 1.2, 3, 199), rand.NewZipf(random, 1.1, 20,
		2999), rand.NewZipf(random, 1.3, 5, 999)
	load("customers", 4000, func(i int) []any {
		name := make([]byte, 5+random.IntN(5))
		for n := range name {
			name[n] = 'a' + byte(random.IntN(26)*random.IntN(26)/26)
		}
		city := cities.Uint64()
		var referrer any
		if random.IntN(3) == 0 {
			referrer = random.IntN(1 + i)
		}
		return []any{
			i, string(name), fmt.Sprint("city ", city), fmt.Sprint("country ", city%20), random.IntN(20) == 0, referrer,
		}
	})
	first := time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)
	const orders = 30_000
	load("orders", orders, func(i int) []any {
		status := "done"
		switch n := random.IntN(1000); {
		case n < 5:
			status = "lost"
		case n < 30:
			status = "open"
		case n < 100:
			status = "paid"
		case n < 300:
			status = "sent"
		}
		return []any{
			i, buyers.Uint64(), status, fmt.Sprintf("%.2f", math.Exp(random.NormFloat64()*1.5+4)),
			first.AddDate(0, 0, i*366/orders),
		}
	})
	load("items", 2*orders, func(i int) []any { return []any{i / 2, i % 2, products.Uint64()} })
	execute("ANALYZE")
}

var planLine = regexp.MustCompile(`rows=(\d+) width=\d+\) \(actual.* rows=(\d+) loops=1\)`)

// TestEstimates checks that the planner's row estimates are within a factor of two for half of the queries, and far off
// for only a few.
func TestEstimates(t *testing.T) {
	tier.Integration(t)
	c := sqlscript.StartNode(t).Connect(t, "")
	loadShop(t, c)
	var factors []float64
	for _, q := range estimated {
		var line string
		if err := c.QueryRow(t.Context(), "EXPLAIN (ANALYZE, TIMING OFF) "+q).Scan(&line); err != nil {
			t.Fatalf("%s: %v", q, err)
		}
		m := planLine.FindStringSubmatch(line)
		if m == nil {
			t.Fatalf("%s: %s", q, line)
		}
		guess, _ := strconv.ParseFloat(m[1], 64)
		actual, _ := strconv.ParseFloat(m[2], 64)
		guess, actual = max(guess, 1), max(actual, 1)
		factor := max(guess/actual, actual/guess)
		factors = append(factors, factor)
		t.Logf("%8.2f  %8.0f of %8.0f  %s", factor, guess, actual, q)
	}
	slices.Sort(factors)
	median, most := factors[len(factors)/2], factors[len(factors)*9/10]
	t.Logf("%d queries: half are within a factor of %.2f, nine of ten within %.2f", len(factors), median, most)
	if median >= 2 || most >= 10 {
		t.Errorf("the estimates are off by a factor of %.2f (median) and %.2f (one of ten)", median, most)
	}
}

// TestStatisticsObjects checks that CREATE STATISTICS improves the estimates for correlated columns, and that the
// system catalogs show the statistics object as PostgreSQL does.
func TestStatisticsObjects(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	execute := func(text string) {
		t.Helper()
		if _, err := c.Exec(t.Context(), text); err != nil {
			t.Fatalf("%s: %v", text, err)
		}
	}
	guess := func() (rows float64) {
		t.Helper()
		var line string
		if err := c.QueryRow(
			t.Context(), "EXPLAIN SELECT * FROM pairs WHERE a = 1 AND b = 1 AND d < 5",
		).Scan(&line); err != nil {
			t.Fatal(err)
		}
		if _, err := fmt.Sscanf(line[strings.Index(line, "rows="):], "rows=%f", &rows); err != nil {
			t.Fatal(err)
		}
		return rows
	}
	execute("CREATE TABLE pairs (id INT PRIMARY KEY, a INT, b INT, d INT)")
	execute("INSERT INTO pairs SELECT i, i % 50, i % 50 % 10, i % 10 FROM generate_series(0, 4999) AS i")
	execute("ANALYZE pairs")
	if rows := guess(); rows > 20 {
		t.Errorf("%.0f rows are expected of 100 as if the columns were independent", rows)
	}
	execute("CREATE STATISTICS pairs_together ON a, b, d FROM pairs")
	execute("ANALYZE pairs")
	if rows := guess(); rows < 90 || rows > 110 {
		t.Errorf("%.0f rows are expected of 100", rows)
	}
	var definition string
	if err := c.QueryRow(t.Context(),
		"SELECT pg_get_statisticsobjdef(oid) FROM pg_statistic_ext WHERE stxkeys::text = '2 3 4'").Scan(
		&definition); err != nil || definition != "CREATE STATISTICS public.pairs_together ON a, b, d FROM pairs" {
		t.Errorf("%s, %v", definition, err)
	}
	execute("ALTER TABLE pairs DROP COLUMN d")
	if _, err := c.Exec(t.Context(), "DROP STATISTICS pairs_together"); err == nil ||
		!strings.Contains(err.Error(), "42704") {
		t.Errorf("the statistics object outlived its column: %v", err)
	}
}

// TestExpressionStatistics checks the estimates for expressions that an index or a statistics object has.
func TestExpressionStatistics(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE doc (id int PRIMARY KEY, data jsonb, name text);
		CREATE INDEX doc_state ON doc ((data ->> 'state')); CREATE STATISTICS lengths ON (length(name)) FROM doc;
		CREATE INDEX ON doc USING hash ((id / 1000 + length(name))); CREATE INDEX ON doc (((data ->> 'n')::int + id));
		INSERT INTO doc
		SELECT i, jsonb_build_object('n', i, 'state', CASE WHEN i % 100 = 0 THEN 'open' ELSE 'done' END), i
		FROM generate_series(1, 5000) i;
		ANALYZE doc`) // It must see the rows of its own transaction.
	for _, condition := range []string{
		"data ->> 'state' = 'open'", "data ->> 'state' = 'done'", "length(name) = 4", "length(name) < 3",
		"id / 1000 + length(name) = 6", "(data ->> 'n')::int + id > 9900", "data ->> 'state' IN ('open', 'lost')",
		"EXISTS (SELECT FROM doc d WHERE length(d.name) = doc.id)",
	} {
		expectEstimate(t, c, "SELECT * FROM doc WHERE "+condition, 1.5)
	}
	sqltest.Script(t, c, `
		SELECT attname, most_common_vals FROM pg_stats WHERE tablename = 'doc_state' -> (expr,{done,open})
		SELECT staattnum, stadistinct FROM pg_statistic WHERE starelid = 'doc_state'::regclass -> (1,2)`)
}
