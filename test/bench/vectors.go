package main

import (
	"context"
	_ "embed"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

//go:embed introductions/vectors.md
var vectorsIntroduction string

const vectorDimensions, latentDimensions, vectorQueries, nearestRows = 128, 16, 200, 10

// vectorSet is a table of synthetic embeddings. Those of each cluster fill a random subspace around its center.
type vectorSet struct {
	name     string
	clusters int
	// targets are the vectors that are searched for, and nearest has the IDs of the rows that are nearest to each.
	targets []string
	nearest [][]int
}

// generate returns n vectors as text. They depend only on the seed.
func (v *vectorSet) generate(n int, seed uint64) (all []string) {
	random := rand.New(rand.NewPCG(seed, 1))
	for range n {
		cluster := rand.New(rand.NewPCG(uint64(random.IntN(v.clusters)), 2))
		var latent [latentDimensions]float64
		for i := range latent {
			latent[i] = random.NormFloat64() / 4
		}
		elements := make([]string, vectorDimensions)
		for d := range elements {
			x := cluster.NormFloat64() + random.NormFloat64()/10
			for _, weight := range latent {
				x += weight * cluster.NormFloat64()
			}
			elements[d] = fmt.Sprintf("%.3f", x)
		}
		all = append(all, "["+strings.Join(elements, ",")+"]")
	}
	return all
}

// load creates the table. On the first server it also finds the nearest rows, while there is no index.
func (v *vectorSet) load(ctx context.Context, conn *pgx.Conn, rows int) error {
	var data strings.Builder
	for i, text := range v.generate(rows, 1) {
		fmt.Fprintf(&data, "%d\t%s\n", i, text)
	}
	_, err := conn.Exec(ctx, fmt.Sprintf(
		"CREATE EXTENSION IF NOT EXISTS vector; CREATE TABLE %s (id int PRIMARY KEY, v vector(%d))", v.name,
		vectorDimensions))
	if err == nil {
		_, err = conn.PgConn().CopyFrom(ctx, strings.NewReader(data.String()), "COPY "+v.name+" FROM STDIN")
	}
	if err == nil {
		_, err = conn.Exec(ctx, "VACUUM ANALYZE "+v.name)
	}
	if err == nil && v.nearest == nil {
		v.targets = v.generate(vectorQueries, 2)
		v.nearest, err = v.search(ctx, conn, 1)
	}
	return err
}

func (v *vectorSet) createIndex() string {
	return fmt.Sprintf("CREATE INDEX IF NOT EXISTS %s_v ON %[1]s USING hnsw (v vector_l2_ops)", v.name)
}

// search returns the IDs that a server finds for each target, with a value of hnsw.ef_search.
func (v *vectorSet) search(ctx context.Context, conn *pgx.Conn, effort int) ([][]int, error) {
	_, err := conn.Exec(ctx, fmt.Sprintf("SET hnsw.ef_search = %d", effort))
	found := make([][]int, len(v.targets))
	for i := 0; i < len(found) && err == nil; i++ {
		query := fmt.Sprintf("SELECT id FROM %s ORDER BY v <-> '%s' LIMIT %d", v.name, v.targets[i], nearestRows)
		rows, _ := conn.Query(ctx, query, pgx.QueryExecModeSimpleProtocol) // CollectRows reports the error.
		found[i], err = pgx.CollectRows(rows, pgx.RowTo[int])
	}
	return found, err
}

// calibrate returns the smallest hnsw.ef_search that has at least the wanted recall, and that recall, in percent.
func (v *vectorSet) calibrate(ctx context.Context, conn *pgx.Conn, wanted int) (effort int, recall float64, _ error) {
	for effort = 1; effort <= 1000; effort += 1 + effort/4 {
		found, err := v.search(ctx, conn, effort)
		right := 0
		for i, ids := range found {
			right += len(slices.DeleteFunc(ids, func(id int) bool { return !slices.Contains(v.nearest[i], id) }))
		}
		recall = float64(100*right) / (vectorQueries * nearestRows)
		if err != nil || recall >= float64(wanted) {
			return effort, recall, err
		}
	}
	return 0, 0, fmt.Errorf("the recall stays at %.1f%%", recall)
}

// atRecall returns the job that times the searches at a recall in percent.
func (v *vectorSet) atRecall(all sessions, wanted int, log io.Writer) job {
	efforts := map[*server]int{}
	return job{
		name: fmt.Sprintf("%s, recall %d%%", v.name, wanted), unit: milliseconds, clients: []int{1},
		before: func(ctx context.Context, s *server) error {
			if err := s.execute(ctx, v.createIndex()); err != nil || efforts[s] > 0 {
				return err
			}
			effort, recall, err := v.calibrate(ctx, all[s], wanted)
			efforts[s] = effort
			fmt.Fprintf(log, "%s: %s finds %.1f%% with hnsw.ef_search = %d\n", v.name, s.name, recall, effort)
			return err
		},
		run: func(ctx context.Context, s *server, _ int, _ time.Duration) (sample, error) {
			began := time.Now()
			_, err := v.search(ctx, all[s], efforts[s])
			return sample{value: time.Since(began).Seconds() * 1000 / vectorQueries, count: vectorQueries}, err
		},
	}
}

// vectors returns the family that measures building and searching vector indexes on tables with a number of rows.
func vectors(rows int, limit time.Duration, log io.Writer) family {
	all, sets := sessions{}, []*vectorSet{{name: "clustered", clusters: 100}, {name: "smooth", clusters: 1}}
	f := family{name: fmt.Sprint(rows, " vectors"), nodes: 1, flags: queryFlags}
	f.flags[1] = append(slices.Clone(f.flags[1]), "maintenance_work_mem=1GB")
	f.load = func(ctx context.Context, s *server) error {
		conn, err := all.connect(ctx, s, limit)
		for i := 0; i < len(sets) && err == nil; i++ {
			err = sets[i].load(ctx, conn, rows)
		}
		return err
	}
	for _, v := range sets {
		build := all.statements(v.name+", build", "", limit,
			func(*server) []string { return []string{v.createIndex()} })
		build.clients = []int{0}
		f.workloads = append(f.workloads, build)
		for _, recall := range []int{90, 95, 99} {
			f.workloads = append(f.workloads, v.atRecall(all, recall, log))
		}
	}
	return f
}
