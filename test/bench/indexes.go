package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

// indexedColumn is a column with an index, and a selective query for it.
type indexedColumn struct {
	name, index string
	// value computes the column from the row's number i.
	value string
	// condition has one verb, for a random number below 100,000.
	condition string
}

var indexedColumns = []indexedColumn{
	{"jsonb", "gin (v)",
		`jsonb_build_object('type', 't' || i % 10, 'customer', i * 7919 % 100000,
    'tags', jsonb_build_array('a' || i % 1000, 'b' || i % 777), 'address', jsonb_build_object('city', 'c' ||
        i % 5003))`,
		`v @> '{"customer": %d}'`},
	{"full text", "gin (v)",
		`to_tsvector('simple', format('the w%s x%s y%s z%s v%s', i % 100, i % 1009, i % 10007, i % 100003,
			i * 31 % 4999))`,
		`v @@ to_tsquery('simple', 'the & z%d')`},
	{"trigram", "gin (v gin_trgm_ops)",
		`left(md5(i::text), 8) || ' ' || translate(right(md5(i::text), 10), '0123456789', 'ghiklmnopr')`,
		`v LIKE '%%%05d%%'`},
	{"range", "gist (v)",
		`tsrange(timestamp '2020-01-01' + i * 7919 % 1000000 * interval '5 minutes',
    timestamp '2020-01-01' + (i * 7919 % 1000000 * 5 + 1 + i % 120) * interval '1 minute')`,
		`v && tsrange(timestamp '2020-01-01' + %d * interval '50 minutes',
    timestamp '2020-01-01 01:00' + %[1]d * interval '50 minutes')`},
}

const (
	indexedRows    = 1_000_000
	insertedRows   = 20_000
	indexedQueries = 300
)

func (c indexedColumn) table() string { return strings.ReplaceAll(c.name, " ", "_") + "_rows" }

// rows returns a query for the rows with the numbers from first to last.
func (c indexedColumn) rows(first, last int) string {
	return fmt.Sprintf("SELECT i AS id, %s AS v FROM generate_series(%d::int8, %d) i", c.value, first, last)
}

func (c indexedColumn) createIndex() string {
	return fmt.Sprintf("CREATE INDEX IF NOT EXISTS %s_v ON %[1]s USING %s", c.table(), c.index)
}

// indexMethods returns the family that measures building, searching and maintaining GIN and GiST indexes.
func indexMethods(limit time.Duration) family {
	f := family{name: "index methods", nodes: 1, flags: queryFlags, load: func(ctx context.Context, s *server) error {
		statements := []string{"CREATE EXTENSION pg_trgm"}
		for _, c := range indexedColumns {
			statements = append(statements, "CREATE TABLE "+c.table()+" AS "+c.rows(1, indexedRows),
				"ALTER TABLE "+c.table()+" ADD PRIMARY KEY (id)")
		}
		return s.execute(ctx, append(statements, "VACUUM ANALYZE")...)
	}}
	all := sessions{}
	for _, c := range indexedColumns {
		rows, runs := map[*server]int{}, map[*server]uint64{}
		f.workloads = append(f.workloads,
			all.statements(c.name+" build", "DROP INDEX IF EXISTS "+c.table()+"_v", limit,
				func(*server) []string { return []string{c.createIndex()} }),
			all.statements(c.name+" query", c.createIndex(), limit, func(s *server) (queries []string) {
				runs[s]++
				random := rand.New(rand.NewPCG(runs[s], 0))
				for range indexedQueries {
					queries = append(queries,
						fmt.Sprintf("SELECT id FROM "+c.table()+" WHERE "+c.condition, random.IntN(100_000)))
				}
				return queries
			}),
			all.statements(c.name+" insert", c.createIndex(), limit, func(s *server) []string {
				rows[s] += insertedRows
				last := indexedRows + rows[s]
				return []string{"INSERT INTO " + c.table() + " " + c.rows(last-insertedRows+1, last)}
			}))
	}
	return f
}

// statements returns a job that runs the untimed statement before, and then measures the mean time of some others.
func (all sessions) statements(name, before string, limit time.Duration, texts func(*server) []string) job {
	return job{name: name, unit: milliseconds, clients: []int{1},
		run: func(ctx context.Context, s *server, _ int, _ time.Duration) (sample, error) {
			_, err := all.askWithin(ctx, s, before, limit)
			total, list := time.Duration(0), texts(s)
			for i := 0; i < len(list) && err == nil; i++ {
				var took time.Duration
				took, err = all.askWithin(ctx, s, list[i], limit)
				total += took
			}
			return sample{value: total.Seconds() * 1000 / float64(len(list)), count: int64(len(list))}, err
		}}
}

func indexesIntroduction() string {
	var b strings.Builder
	b.WriteString(indexesText + "\n```text\n")
	for _, c := range indexedColumns {
		fmt.Fprintf(&b, "CREATE TABLE %s AS %s;\n%s;\nSELECT id FROM %[1]s WHERE %[4]s;\n\n", c.table(),
			c.rows(1, indexedRows), c.createIndex(), fmt.Sprintf(c.condition, 12345))
	}
	return strings.TrimSuffix(b.String(), "\n") + "```\n"
}
