package answers

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/harness/usage"
)

var costsPage = flag.String("costs", "", "measure the cost of each call, and write the results to this Markdown file")

// A cost is the processor time for one row, in nanoseconds.
type cost struct {
	call            string
	postgres, cairn float64
}

func (c cost) ratio() float64 { return c.cairn / c.postgres }

// TestRecordCosts is the benchmark of all functions, operators, casts and aggregates.
func TestRecordCosts(t *testing.T) {
	if *costsPage == "" {
		t.Skip("needs -costs")
	}
	var costs []cost
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		calls := slices.Concat(c.rows(c.postgres, callsQuery), c.rows(c.postgres, aggregatesQuery))
		for _, name := range slices.Sorted(maps.Keys(values)) {
			calls = append(calls, []string{"§::text", "", name}, []string{"§::text::" + quoted(name), "", name})
		}
		for _, call := range calls {
			for _, types := range concrete(call[2]) {
				costs = append(costs, c.measureSizes(call[0], types, domainsOf(call[1], types))...)
			}
		}
		c.must(os.WriteFile(*costsPage, []byte(describeCosts(costs)+describeStored(c.measureStored())), 0o666))
	})
}

// storedColumns has an expression for the value of a column v in row i, and the calls to measure on that column.
var storedColumns = []struct{ label, value, calls string }{
	{"12 integers", "ARRAY(SELECT n * i FROM generate_series(1, 12) n)", integerCalls},
	{"200 integers", "ARRAY(SELECT n * i FROM generate_series(1, 200) n)", integerCalls + "¦v[190]"},
	{"8 words", "ARRAY(SELECT left(md5(n || '.' || i), 6) FROM generate_series(1, 8) n)", wordCalls},
	{"100 words", "ARRAY(SELECT left(md5(n || '.' || i), 6) FROM generate_series(1, 100) n)", wordCalls},
	{"jsonb, 7 keys", "jsonb_set('" + typicalDocument + "', '{id}', to_jsonb(i))",
		`v ->> 'paid'¦v #> '{b,name}'¦v @> '{"kind": "order"}'¦v @? '$.b ? (@.a > 10)'`},
	{"jsonb, 50 keys", "(SELECT jsonb_object_agg('field_' || n, left(md5(n || '.' || i), 12)) " +
		"FROM generate_series(1, 50) n)", `v ->> 'field_5'¦v ->> 'field_48'¦v ? 'missing'¦v @? '$.field_25'`},
	{"jsonb, 20 objects", "(SELECT jsonb_object_agg('field_' || n, jsonb_build_object('id', n * i, 'name', " +
		"left(md5(n || '.' || i), 12))) FROM generate_series(1, 20) n)", `v -> 'field_10' ->> 'name'`},
	{"text, 32 bytes", "md5(i::text)", textCalls},
	{"text, 1 kB", "(SELECT string_agg(md5(n || '.' || i), ' ') FROM generate_series(1, 30) n)", textCalls},
	{"text, Cyrillic", "translate(md5(i::text), '0123456789abcdef', 'абвгдежзиклмноп ')", "v < 'ёлка'¦upper(v)"},
}

const (
	integerCalls = "cardinality(v)¦v[5]¦-1 = ANY (v)¦v @> '{60}'"
	wordCalls    = "cardinality(v)¦v[5]¦'red' = ANY (v)¦array_to_string(v, ',')"
	textCalls    = "length(v)¦left(v, 10)¦v LIKE '%abc%'"
)

// measureStored measures calls on the columns of a table, including its scan.
func (c *comparison) measureStored() (costs []cost) {
	const rows, scans = 20000, 10
	for n, column := range storedColumns {
		calls := slices.DeleteFunc(split(column.calls), func(call string) bool {
			return !c.only.MatchString(call + " of stored " + column.label)
		})
		if len(calls) == 0 {
			continue
		}
		c.execute(fmt.Sprintf("CREATE TABLE stored%d AS SELECT %s AS v FROM generate_series(1, %d) i",
			n, column.value, rows))
		c.execute(fmt.Sprint("VACUUM ANALYZE stored", n))
		c.rows(c.postgres, "SET max_parallel_workers_per_gather = 0") // Only the time of one process is measured.
		for _, call := range calls {
			measured := cost{call: call + " of stored " + column.label}
			c.current = fmt.Sprintf("SELECT count(%s) FROM stored%d", call, n)
			c.execute(c.current)
			for range scans {
				total, _ := c.processorTimes(c.current)
				measured.postgres += total.postgres / (rows * scans)
				measured.cairn += total.cairn / (rows * scans)
			}
			c.logCost(measured)
			costs = append(costs, measured)
		}
	}
	return costs
}

func (c *comparison) logCost(measured cost) {
	c.t.Logf("%5.1f %7.0f %7.0f %s", measured.ratio(), measured.postgres, measured.cairn, measured.call)
}

func quoted(name string) string { return `"` + name + `"` }

const typicalDocument = `{"id": 4711, "kind": "order", "a": [3, 1.5, "x"], "b": {"a": 19.99, "name": "Ada Lovelace"},
	"note": "Leave it with the neighbor", "paid": true, "at": "2024-03-10 02:30:00"}`

// typical has values of the size that applications store, for the types whose boundary values are shorter.
var typical = map[string][]string{
	"text":    split("9e107d9d372bb6826bd81d3542a419d6¦The fat rats ran home, and were not seen again for 12 days."),
	"bytea":   split("9e107d9d372bb6826bd81d3542a419d6"),
	"numeric": split("1234.56¦0.1428571428571429¦19.99"),
	"json":    {typicalDocument},
	"jsonb":   {typicalDocument},
	"_int4":   split("{5,3,8,1,9,2,7,4,6,0,12,31}"),
	"_text":   split("{red,green,blue,a,cyan,magenta,yellow,b}"),
}

// measureSizes measures a template of callsQuery on boundary values, and again with the first argument that has
// typical values on those.
func (c *comparison) measureSizes(template string, types []string, domains [][]string) (costs []cost) {
	measure := func(labels []string) {
		if measured, ok := c.measureCall(cost{call: filled(template, labels)}, template, types, domains); ok {
			c.logCost(measured)
			costs = append(costs, measured)
		}
	}
	for i, domain := range domains {
		domains[i] = slices.DeleteFunc(domain, func(value string) bool { return value == null })
	}
	measure(types)
	for i, name := range types {
		if typical[name] != nil && slices.Equal(domains[i], values[name]) {
			labels := slices.Clone(types)
			domains[i], labels[i] = typical[name], "typical "+name
			measure(labels)
			break
		}
	}
	return costs
}

// measureCall completes a cost. It reports false if no arguments work on both servers.
func (c *comparison) measureCall(result cost, template string, types []string, domains [][]string) (cost, bool) {
	if !c.only.MatchString(result.call) {
		return result, false
	}
	rows := c.workingRows(rowsOf(withParameters(template, types)), types, domains)
	if len(rows) == 0 {
		return result, false
	}
	query := func(count int) string {
		return fmt.Sprintf(`WITH arguments (%s) AS MATERIALIZED (VALUES %s) SELECT count(r)
			FROM (SELECT %s AS r FROM generate_series(1, %d), arguments OFFSET 0) results`,
			strings.Join(columns[:len(types)], ", "), strings.Join(rows, ", "), filled(template, columns), count)
	}
	c.current = query(1)
	fixed, ok := c.processorTimes(query(1)) // such as planning
	count := 50
	// Each run tells how many rows the next one needs to last for some time. Only a high ratio needs a long one, in
	// which the garbage collector has its fair share.
	for _, next := range []struct{ ratio, nanoseconds float64 }{{0, 6e6}, {3, 40e6}, {3.5, 400e6}, {math.Inf(1), 0}} {
		total, alsoOK := c.processorTimes(query(1 + count))
		if !ok || !alsoOK { // A sum can overflow.
			return result, false
		}
		perRow := func(total, fixed float64) float64 { return max(total-fixed, total/10) / float64(count*len(rows)) }
		result.postgres, result.cairn = perRow(total.postgres, fixed.postgres), perRow(total.cairn, fixed.cairn)
		if result.ratio() < next.ratio {
			break
		}
		count = 1 + int(next.nanoseconds/(result.postgres+result.cairn))/len(rows)
	}
	c.queries, c.calls = c.queries+1, c.calls+1
	return result, true
}

func byRatio(a, b cost) int { return cmp.Compare(b.ratio(), a.ratio()) }

// workingRows returns up to 16 rows for VALUES. The query has a short result for each.
func (c *comparison) workingRows(query string, types []string, domains [][]string) (rows []string) {
	lists := combinations(query, 48, domains)
	randomFor(query).Shuffle(len(lists), func(i, j int) { lists[i], lists[j] = lists[j], lists[i] })
	want, got := c.ask(c.postgres, query, lists), c.ask(c.cairn, query, lists)
	for i, list := range lists {
		// Some set-returning functions could go on for billions of rows.
		if want[i].code != "" || got[i].code != "" || len(want[i].text) > 500 || strings.Count(want[i].text, "|") >= 8 {
			continue
		}
		for n := range list {
			list[n] = "'" + strings.ReplaceAll(list[n], "'", "''") + "'::" + quoted(types[n])
		}
		rows = append(rows, "("+strings.Join(list, ", ")+")")
	}
	return rows[:min(len(rows), 16)]
}

// processorTimes returns what a whole query costs each server, and whether it has succeeded on both.
func (c *comparison) processorTimes(query string) (total cost, ok bool) {
	ok = true
	measure := func(conn *pgconn.PgConn, pid int) float64 {
		read := func() time.Duration {
			c.must(conn.Ping(c.t.Context())) // The kernel brings the clock of a process up to date when that waits.
			used, err := usage.OwnCPU(pid)
			c.must(err)
			return used
		}
		before := read()
		ok = ok && conn.ExecParams(c.t.Context(), query, nil, nil, nil, nil).Read().Err == nil
		return float64(read() - before)
	}
	total.postgres, total.cairn = measure(c.postgres, int(c.postgres.PID())), measure(c.cairn, c.node.PID())
	return total, ok
}

const costsIntroduction = `# Functions, operators and casts

This page compares the processor time for one row in one node of Cairn and in PostgreSQL 17, in databases with the
locale en_US.UTF-8. The calls are those of the [comparison of answers](../../test/sql/answers), which come from the
system catalogs. Each is evaluated over a join that repeats up to 16 lists of arguments, all of which are columns: first
boundary values, and then values of a typical size. The time includes that of the join.
` + "`make bench NAME=functions` repeats the measurements and regenerates this page.\n\n"

func describeCosts(costs []cost) string {
	slices.SortFunc(costs, byRatio)
	var logarithms float64
	for _, c := range costs {
		logarithms += math.Log(c.ratio())
	}
	page := costsIntroduction + fmt.Sprintf("The geometric mean of the ratios of %d calls is %.2f.\n\n",
		len(costs), math.Exp(logarithms/float64(len(costs))))
	page += "| Cairn / PostgreSQL | Calls | |\n|---|--:|---|\n"
	bounds := []float64{0, 0.5, 1, 2, 3, 4, 5, math.Inf(1)}
	for i, upper := range bounds[1:] {
		isOutside := func(c cost) bool { return c.ratio() <= bounds[i] || c.ratio() > upper }
		count := len(slices.DeleteFunc(slices.Clone(costs), isOutside))
		label := strings.Replace(fmt.Sprintf("%g to %g", bounds[i], upper), "to +Inf", "or more", 1)
		bar := int(math.Ceil(80 * float64(count) / float64(max(len(costs), 1))))
		page += fmt.Sprintf("| %s | %d | %s |\n", label, count, strings.Repeat("█", bar))
	}
	return page + "\n## The highest ratios\n\n" + tableOf(costs[:min(len(costs), 20)])
}

func describeStored(costs []cost) string {
	return "\n## Stored values\n\nThese calls read the column `v` of a table. The time includes that of the scan.\n\n" +
		tableOf(costs)
}

func tableOf(costs []cost) string {
	table := "| Call | Cairn (ns) | PostgreSQL (ns) | Ratio |\n|---|--:|--:|--:|\n"
	for _, c := range costs {
		call := strings.ReplaceAll(c.call, "|", `\|`)
		table += fmt.Sprintf("| `%s` | %.0f | %.0f | %.1f |\n", call, c.cairn, c.postgres, c.ratio())
	}
	return table
}
