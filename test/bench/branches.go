package main

import (
	"context"
	_ "embed"
	"encoding/base64"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/workload"
)

//go:embed introductions/branches.md
var branchesIntroduction string

// branchedTable is the only table of a database that is copied.
type branchedTable struct {
	name, create string
	indexes      []string
	rowBytes     int // in PostgreSQL, with the index entries
	row          func(b []byte, i int) []byte
}

var branchedTables = []branchedTable{{
	name: "pgbench rows", rowBytes: 156,
	create: "CREATE TABLE t (aid int PRIMARY KEY, bid int, abalance int, filler char(84))",
	row:    func(b []byte, i int) []byte { return fmt.Appendf(b, "%d\t%d\t0\t", i+1, i/100_000+1) },
}, {
	name: "random rows with two more indexes", rowBytes: 386,
	create:  "CREATE TABLE t (id int8 PRIMARY KEY, customer int8, code text, note text)",
	indexes: []string{"CREATE INDEX ON t (customer)", "CREATE INDEX ON t (code)"},
	row: func(b []byte, i int) []byte {
		var seed [32]byte
		var noise [171]byte
		copy(seed[:], fmt.Sprint(i))
		random := rand.NewChaCha8(seed)
		_, _ = random.Read(noise[:]) // It never fails.
		b = fmt.Appendf(b, "%d\t%d\t%016x\t", i, random.Uint64()>>32, random.Uint64())
		return base64.StdEncoding.AppendEncode(b, noise[:])
	},
}}

// branchFamilies returns the families that copy databases which have about the given size in PostgreSQL.
func branchFamilies(mebibytes int) (all []family) {
	for _, t := range branchedTables {
		rows := mebibytes << 20 / t.rowBytes
		all = append(all, family{
			name: fmt.Sprintf("A database of %d MiB", mebibytes), nodes: 1,
			load:      func(ctx context.Context, s *server) error { return t.load(ctx, s, rows) },
			workloads: []job{t.copyJob("WAL_LOG", rows), t.copyJob("FILE_COPY", rows)},
		})
	}
	return all
}

func connectTo(ctx context.Context, s *server, database string) (*pgx.Conn, error) {
	config, err := pgx.ParseConfig(s.url())
	if err != nil {
		return nil, err
	}
	config.Database = database
	return pgx.ConnectConfig(ctx, config)
}

func (t branchedTable) load(ctx context.Context, s *server, rows int) error {
	conn, err := connectTo(ctx, s, "postgres")
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	if _, err := conn.Exec(ctx, t.create); err != nil {
		return err
	}
	if _, err := conn.PgConn().CopyFrom(ctx, workload.NewRows(rows, t.row), "COPY t FROM STDIN"); err != nil {
		return err
	}
	return s.execute(ctx, append(slices.Clip(t.indexes), "VACUUM ANALYZE t")...)
}

// copyJob times a branch in Cairn, and a template with the given strategy in PostgreSQL. It verifies the copy's rows.
func (t branchedTable) copyJob(strategy string, rows int) job {
	return job{
		name: t.name + ", against " + strategy, unit: milliseconds, clients: []int{1},
		run: func(ctx context.Context, s *server, _ int, _ time.Duration) (sample, error) {
			statement := "CREATE DATABASE copied TEMPLATE postgres STRATEGY " + strategy
			if s.name == "Cairn" {
				statement = "SELECT cairn.create_branch('copied', 'postgres')"
			}
			if err := s.execute(ctx, "CHECKPOINT"); err != nil {
				return sample{}, err
			}
			syscall.Sync() // Neither server waits for the earlier writes of the other.
			began := time.Now()
			if err := s.execute(ctx, statement); err != nil {
				return sample{}, err
			}
			took := time.Since(began)
			err := errors.Join(checkCopied(ctx, s, rows), s.execute(ctx, "DROP DATABASE copied"))
			s.settle(ctx)
			return sample{value: 1000 * took.Seconds(), count: 1}, err
		},
	}
}

func checkCopied(ctx context.Context, s *server, want int) error {
	conn, err := connectTo(ctx, s, "copied")
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	var rows int
	if err = conn.QueryRow(ctx, "SELECT count(*) FROM t").Scan(&rows); err == nil && rows != want {
		err = fmt.Errorf("the copy has %d of %d rows", rows, want)
	}
	return err
}
