//go:build integration

package plans

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"
)

// null is NULL in the text format of COPY.
const null = `\N`

// usage is what a column means to an application. It determines the column's indexes and conditions.
type usage int

const (
	identifier usage = iota // unique and ascending
	creation                // a timestamp that is unique and ascending
	reference               // a foreign key
	category                // one of a few values
	quantity                // a number that does not depend on the row's age
	deletion                // a timestamp that is mostly NULL
	address                 // unique text in mixed case
	document                // jsonb with the key "source"
	payload                 // text that queries only return
)

type column struct {
	name, typeName string
	usage          usage
	values         []string
	// parent is the table to which a reference leads, and parentRows has the row in it for each value.
	parent     *table
	parentRows []int
	// ranked has one row for each distinct value. It begins with those whose conditions select the most rows.
	ranked []int
}

// table holds its rows in the order of their creation.
type table struct {
	name    string
	rows    int
	columns []*column
	// predicates are the conditions of its partial indexes.
	predicates []string
}

// with returns the table's columns that have one of some usages.
func (t *table) with(usages ...usage) []*column {
	return slices.DeleteFunc(slices.Clone(t.columns), func(c *column) bool { return !slices.Contains(usages, c.usage) })
}

// database is the schema and the data of one round.
type database struct {
	*rand.Rand
	tables []*table // parents first
	// analyzedPercent is the share of each table's rows that exist when it is analyzed. The others are too few to cause
	// an automatic analysis.
	analyzedPercent int
	// enums are created before the tables, and indexes, which include the foreign keys, after the first rows.
	enums, indexes []string
}

// newDatabase draws a database whose largest table has about the given number of rows.
func newDatabase(seed uint64, rows int) *database {
	d := &database{Rand: rand.New(rand.NewPCG(seed, 0))}
	d.analyzedPercent = oneOf(d.Rand, 100, 99, 96, 92, 92)

	tenant := d.table("tenant", rows/200)
	d.category(tenant, "tier", 3)

	account := d.table("account", rows/8)
	d.reference(account, tenant, d.oldOrNew())
	account.add("email", "text", address, func(i int) string {
		return fmt.Sprintf("%c%c.User%d@example.com", 'a'+d.skewed(26, 2), 'a'+d.IntN(26), i)
	})
	d.category(account, "role", 4)
	city := d.category(account, "city", 300)
	account.add("country", "text", category, func(i int) string { // The city determines the country.
		name := city.values[i]
		return "country_" + name[len(name)-1:]
	})
	d.deletion(account)

	product := d.table("product", rows/40)
	d.category(product, "family", 40)
	d.quantity(product, "price")

	purchase := d.table("purchase", rows*2/3)
	purchase.inheritTenant(d.reference(purchase, account, d.oldOrNew()))
	d.state(purchase)
	d.category(purchase, "channel", 6)
	d.quantity(purchase, "amount")
	purchase.add("details", "jsonb", document, func(int) string {
		return fmt.Sprintf(`{"source": "s%d"}`, d.skewed(200, 6))
	})
	d.deletion(purchase)

	event := d.table("event", rows)
	event.inheritTenant(d.reference(event, purchase, func(n int) int { return n - 1 - d.skewed(min(n, 2000), 3) }))
	d.reference(event, product, d.oldOrNew())
	d.category(event, "kind", 12)
	d.state(event)

	for _, t := range d.tables {
		for _, c := range t.columns {
			c.rank()
		}
		d.index(t)
	}
	return d
}

func oneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func percent(r *rand.Rand, p int) bool { return r.IntN(100) < p }

// skewed returns a number below n. The higher the exponent, the more often it is a small one.
func (d *database) skewed(n int, exponent float64) int {
	return int(float64(n) * math.Pow(d.Float64(), exponent))
}

// oldOrNew returns a way to choose among n parents. The oldest have most of the children, and the others have theirs
// mostly while they are new.
func (d *database) oldOrNew() func(n int) int {
	exponent, newPercent := oneOf(d.Rand, 1.0, 3, 6, 12), oneOf(d.Rand, 0, 10, 40)
	return func(n int) int {
		if percent(d.Rand, newPercent) {
			return n - 1 - d.skewed(n, 12)
		}
		return d.skewed(n, exponent)
	}
}

// table adds a table with about the given number of rows, and the columns that all tables have.
func (d *database) table(name string, rows int) *table {
	t := &table{name: name, rows: rows*2/3 + d.IntN(rows*2/3)}
	d.tables = append(d.tables, t)
	t.add("id", oneOf(d.Rand, "integer", "bigint"), identifier, func(i int) string { return strconv.Itoa(i + 1) })
	step := 2 * 365 * 24 * time.Hour / time.Duration(t.rows)
	t.add("created_at", "timestamp", creation, func(i int) string {
		return time.Date(2023, 1, 1, 0, 0, 0, 0, time.UTC).Add(time.Duration(i) * step).Format(time.DateTime)
	})
	t.add("title", "text", payload, func(i int) string { return fmt.Sprintf("%s number %d", name, i) })
	return t
}

func (t *table) add(name, typeName string, u usage, value func(row int) string) *column {
	c := &column{name: name, typeName: typeName, usage: u, values: make([]string, t.rows)}
	for i := range c.values {
		c.values[i] = value(i)
	}
	t.columns = append(t.columns, c)
	return c
}

// reference adds a foreign key. choose selects one of the n parents that exist when a row is created.
func (d *database) reference(t, parent *table, choose func(n int) int) *column {
	rows := make([]int, t.rows)
	for i := range rows {
		rows[i] = choose(parent.rows*i/t.rows + 1)
	}
	return t.addReference(parent, rows)
}

func (t *table) addReference(parent *table, rows []int) *column {
	key := parent.columns[0]
	c := t.add(parent.name+"_id", key.typeName, reference, func(i int) string { return key.values[rows[i]] })
	c.parent, c.parentRows = parent, rows
	return c
}

// inheritTenant gives each row the tenant of its parent.
func (t *table) inheritTenant(through *column) {
	references := through.parent.with(reference)
	tenant := references[slices.IndexFunc(references, isTenant)]
	rows := make([]int, t.rows)
	for i := range rows {
		rows[i] = tenant.parentRows[through.parentRows[i]]
	}
	t.addReference(tenant.parent, rows)
}

func isTenant(c *column) bool { return c.name == "tenant_id" }

// labels returns a type with n values in which an application could store a category, and those values.
func (d *database) labels(t *table, name string, n int) (typeName string, labels []string) {
	typeName = oneOf(d.Rand, "enum", "enum", "text", "varchar(30)", "smallint")
	for i := range n {
		if typeName == "smallint" {
			labels = append(labels, strconv.Itoa(i))
		} else {
			labels = append(labels, fmt.Sprintf("%s_%d", name, i))
		}
	}
	if typeName == "enum" {
		typeName = t.name + "_" + name
		d.enums = append(d.enums, fmt.Sprintf("CREATE TYPE %s AS ENUM ('%s')", typeName, strings.Join(labels, "', '")))
	}
	d.Shuffle(n, func(i, j int) { labels[i], labels[j] = labels[j], labels[i] })
	return typeName, labels
}

// category adds a column with n values, the rarest of which is up to 10,000 times rarer than the most common.
func (d *database) category(t *table, name string, n int) *column {
	typeName, labels := d.labels(t, name, n)
	decay := math.Log(oneOf(d.Rand, 10.0, 1000, 10_000)) / float64(n-1)
	return t.add(name, typeName, category, func(int) string { return labels[int(d.ExpFloat64()/decay)%n] })
}

// state adds a category that depends on the age of a row. Most rows have reached the final state, a few have failed,
// and only the newest ones are in the other states.
func (d *database) state(t *table) {
	typeName, labels := d.labels(t, "state", 5)
	unfinished := t.rows * oneOf(d.Rand, 1, 3, 12) / 100
	t.add("state", typeName, category, func(i int) string {
		switch {
		case d.IntN(2000) == 0:
			return labels[1]
		case d.IntN(unfinished) >= t.rows-i:
			return labels[2+d.skewed(3, 4)]
		}
		return labels[0]
	})
}

func (d *database) quantity(t *table, name string) {
	t.add(name, oneOf(d.Rand, "integer", "numeric(12,2)"), quantity, func(int) string {
		return strconv.Itoa(int(100 * math.Exp(1.5*d.NormFloat64())))
	})
}

func (d *database) deletion(t *table) {
	deleted := oneOf(d.Rand, 1, 10, 60)
	t.add("deleted_at", "timestamp", deletion, func(i int) string {
		if percent(d.Rand, deleted) {
			return t.columns[1].values[i+d.IntN(t.rows-i)]
		}
		return null
	})
}

// rank sets ranked. The conditions on ordered values ask for those above a constant.
func (c *column) rank() {
	counts, rows := map[string]int{}, map[string]int{}
	for i, v := range c.values {
		counts[v]++
		rows[v] = i
	}
	c.ranked = slices.Sorted(maps.Values(rows))
	switch c.usage {
	case quantity:
		number := func(row int) int { n, _ := strconv.Atoi(c.values[row]); return n }
		slices.SortFunc(c.ranked, func(a, b int) int { return cmp.Compare(number(a), number(b)) })
	case reference, category, document:
		slices.SortStableFunc(c.ranked, func(a, b int) int { return counts[c.values[b]] - counts[c.values[a]] })
	}
}

// index draws the indexes of a table. As in most applications, some useful ones are missing.
func (d *database) index(t *table) {
	maybe := func(p int, format string, arguments ...any) bool {
		chosen := percent(d.Rand, p)
		if chosen {
			d.indexes = append(d.indexes, "CREATE INDEX ON "+t.name+" "+fmt.Sprintf(format, arguments...))
		}
		return chosen
	}
	partial := func(p int, key, predicate string) {
		if maybe(p, "(%s) WHERE %s", key, predicate) {
			t.predicates = append(t.predicates, predicate)
		}
	}
	for _, c := range t.columns {
		switch c.usage {
		case creation:
			maybe(75, "(created_at%s)", oneOf(d.Rand, "", "", " DESC"))
			maybe(20, "((created_at::date))")
		case reference:
			second := oneOf(d.Rand, t.with(creation, category, identifier)...)
			if !maybe(40, "(%s, %s)", c.name, second.name) || percent(d.Rand, 25) {
				maybe(100, "(%s)", c.name)
			}
			d.indexes = append(d.indexes,
				fmt.Sprintf("ALTER TABLE %s ADD FOREIGN KEY (%s) REFERENCES %s", t.name, c.name, c.parent.name))
		case category:
			maybe(55, "(%s%s)", c.name, oneOf(d.Rand, "", "", ", created_at"))
			uncommon := c.values[oneOf(d.Rand, c.ranked[len(c.ranked)/2:]...)]
			partial(20, oneOf(d.Rand, t.with(creation, reference)...).name, c.name+" = "+literal(uncommon))
		case quantity:
			maybe(50, "(%s)", c.name)
		case deletion:
			partial(40, oneOf(d.Rand, t.with(creation, reference)...).name, "deleted_at IS NULL")
			partial(20, c.name, "deleted_at IS NOT NULL")
		case address:
			maybe(80, "(lower(%s))", c.name)
			maybe(60, "(%s)", c.name)
		case document:
			maybe(50, "((%s->>'source'))", c.name)
			maybe(30, "USING gin (%s)", c.name)
		}
	}
}

// literal returns a value as an application would write it.
func literal(value string) string {
	if _, err := strconv.Atoi(value); err == nil {
		return value
	}
	return "'" + value + "'"
}

func (t *table) definition() string {
	var columns []string
	for _, c := range t.columns {
		constraint := " NOT NULL"
		switch c.usage {
		case identifier:
			constraint = " PRIMARY KEY"
		case deletion:
			constraint = ""
		}
		columns = append(columns, c.name+" "+c.typeName+constraint)
	}
	return fmt.Sprintf("CREATE TABLE %s (%s) WITH (autovacuum_enabled = false)", t.name, strings.Join(columns, ", "))
}

// analyzedRows returns the number of a table's rows that exist when it is analyzed. It rounds up, so that their parents
// exist too.
func (d *database) analyzedRows(t *table) int { return (t.rows*d.analyzedPercent + 99) / 100 }

// text returns some rows in the format of COPY.
func (t *table) text(first, end int) string {
	var b strings.Builder
	for row := first; row < end; row++ {
		for i, c := range t.columns {
			if i > 0 {
				b.WriteByte('\t')
			}
			b.WriteString(c.values[row])
		}
		b.WriteByte('\n')
	}
	return b.String()
}
