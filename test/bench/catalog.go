package main

import (
	"context"
	_ "embed"
	"fmt"
	"os/exec"
	"strings"
	"time"
)

//go:embed introductions/catalog.md
var catalogIntroduction string

// catalogRepetitions is the number of statements whose mean time is one sample.
const catalogRepetitions = 50

// createNumbered creates the table whose name has the number that replaces #.
const createNumbered = `CREATE TABLE t# (id serial PRIMARY KEY, name text UNIQUE, n int CHECK (n > 0),
    parent int REFERENCES t#)`

// catalogStatements are timed in this order. # stands for a number that is new in each repetition.
var catalogStatements = [][2]string{
	{"CREATE TABLE", createNumbered},
	{"ALTER TABLE", `ALTER TABLE t# ADD extra int`},
	{"CREATE INDEX", `CREATE INDEX ON t# (extra)`},
	{"DROP TABLE", `DROP TABLE t#`},
	{`psql's \d`, `\d t1`},
	{"information_schema.columns", `SELECT * FROM information_schema.columns WHERE table_name = 't1'`},
	{"indexes of a table", `SELECT i.relname, pg_get_indexdef(i.oid) FROM pg_class t
    JOIN pg_index x ON x.indrelid = t.oid JOIN pg_class i ON i.oid = x.indexrelid WHERE t.relname = 't1'`},
}

// catalogFamilies returns the families that measure schema changes and catalog queries in a small and a large schema.
func catalogFamilies() (all []family) {
	for _, nodes := range []int{1, 3} {
		for _, tables := range []int{10, 10_000} {
			f := family{name: "Catalog", nodes: nodes, load: func(ctx context.Context, s *server) error {
				var batches []string
				for first := 0; first < tables; first += 10 {
					batches = append(batches, numbered(createNumbered, first, 10))
				}
				return s.execute(ctx, batches...)
			}}
			for i, statement := range catalogStatements {
				name := fmt.Sprintf("%s, %d tables, %d × Cairn", statement[0], tables, nodes)
				f.workloads = append(f.workloads, catalogJob(name, i, tables))
			}
			all = append(all, f)
		}
	}
	return append(all, partitionFamily())
}

// partitionFamily returns the family that compares point queries on a plain table and on one with 1,000 partitions.
func partitionFamily() family {
	const partitions, rowsEach, queries = 1000, 100, 5000
	f := family{name: "Partitions", nodes: 1, load: func(ctx context.Context, s *server) error {
		statements := []string{"CREATE TABLE plain (id int PRIMARY KEY, n int)",
			"CREATE TABLE partitioned (id int PRIMARY KEY, n int) PARTITION BY RANGE (id)"}
		for i := range partitions {
			statements = append(statements, fmt.Sprintf(
				"CREATE TABLE p%d PARTITION OF partitioned FOR VALUES FROM (%d) TO (%d)", i, i*rowsEach,
				(i+1)*rowsEach))
		}
		return s.execute(ctx, append(statements,
			fmt.Sprintf("INSERT INTO plain SELECT i, i FROM generate_series(0, %d) i", partitions*rowsEach-1),
			"INSERT INTO partitioned SELECT * FROM plain", "ANALYZE")...)
	}}
	all := sessions{}
	for _, table := range []string{"plain", "partitioned"} {
		f.workloads = append(f.workloads, all.statements("point query, "+table, "SELECT", time.Minute,
			func(*server) (texts []string) {
				for i := range queries {
					texts = append(texts,
						fmt.Sprintf("SELECT n FROM %s WHERE id = %d", table, i*7919%(partitions*rowsEach)))
				}
				return texts
			}))
	}
	return f
}

// numbered returns a script that repeats a statement with consecutive numbers in place of #.
func numbered(statement string, first, count int) string {
	if !strings.HasPrefix(statement, `\`) {
		statement += ";"
	}
	var script strings.Builder
	for n := range count {
		script.WriteString(strings.ReplaceAll(statement, "#", fmt.Sprint(first+n)) + "\n")
	}
	return script.String()
}

// catalogJob times catalogStatements[n] in psql, in a schema of the given size. A schema change runs between the other
// ones, which create and drop its tables, so that each run starts with the same schema.
func catalogJob(name string, n, tables int) job {
	return job{name: name, unit: milliseconds, clients: []int{1},
		run: func(ctx context.Context, s *server, _ int, _ time.Duration) (sample, error) {
			const timer = "SELECT extract(epoch FROM clock_timestamp()) \\g /dev/stdout\n"
			script := "\\o /dev/null\n"
			for i, statement := range catalogStatements {
				text := numbered(statement[1], tables, catalogRepetitions)
				if i == n {
					script += timer + text + timer
				} else if strings.Contains(statement[1], "#") && strings.Contains(catalogStatements[n][1], "#") {
					script += text
				}
			}
			psql := exec.CommandContext(ctx, "psql", "-XAtq", "-v", "ON_ERROR_STOP=1", s.url())
			psql.Stdin = strings.NewReader(script)
			output, err := psql.CombinedOutput()
			var began, ended float64
			if err == nil {
				_, err = fmt.Sscan(string(output), &began, &ended)
			}
			if err != nil {
				return sample{}, fmt.Errorf("psql: %w: %s", err, output)
			}
			return sample{value: (ended - began) * 1000 / catalogRepetitions, count: catalogRepetitions}, nil
		}}
}
