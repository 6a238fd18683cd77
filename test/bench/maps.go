package main

import (
	"bytes"
	"context"
	_ "embed"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

//go:embed introductions/maps.md
var mapsIntroduction string

// somewhere returns a longitude and latitude in Europe. Most lie in towns, whose sizes follow Zipf's law.
func somewhere(random *rand.Rand) (x, y float64) {
	const towns = 2000
	rank := math.Floor(math.Pow(towns, random.Float64()))
	center := rand.New(rand.NewPCG(uint64(rank), 3))
	if random.IntN(10) == 0 {
		center = random
	}
	radius := 0.15 / math.Cbrt(rank)
	return -5 + 30*center.Float64() + 1.5*radius*random.NormFloat64(),
		40 + 15*center.Float64() + radius*random.NormFloat64()
}

// outline returns an irregular polygon with about a radius in degrees.
func outline(random *rand.Rand, x, y, radius float64, corners int) string {
	var ring []string
	for i := range corners {
		sin, cos := math.Sincos(2 * math.Pi * float64(i) / float64(corners))
		r := radius * (0.8 + 0.4*random.Float64())
		ring = append(ring, fmt.Sprintf("%.6f %.6f", x+1.5*r*cos, y+r*sin))
	}
	return "POLYGON((" + strings.Join(append(ring, ring[0]), ",") + "))"
}

func loadMap(ctx context.Context, conn *pgx.Conn, rows int) error {
	random := rand.New(rand.NewPCG(1, 1))
	_, err := conn.Exec(ctx, `CREATE EXTENSION postgis;
		CREATE TABLE places (id int PRIMARY KEY, geom geometry(Point, 4326), geog geography(Point));
		CREATE TABLE buildings (id int PRIMARY KEY, geom geometry(Polygon, 4326));
		CREATE TABLE districts (id int PRIMARY KEY, geom geometry(Polygon, 4326))`)
	load := func(table string, count int, columns func(x, y float64) string) {
		var data bytes.Buffer
		for id := range count {
			fmt.Fprintf(&data, "%d\t%s\n", id, columns(somewhere(random)))
		}
		if err == nil {
			_, err = conn.PgConn().CopyFrom(ctx, &data, "COPY "+table+" FROM STDIN")
		}
	}
	load("places", rows, func(x, y float64) string { return fmt.Sprintf("POINT(%f %f)\tPOINT(%[1]f %f)", x, y) })
	load("buildings", rows, func(x, y float64) string {
		return outline(random, x, y, 1e-4*math.Exp(random.NormFloat64()/2), 4+random.IntN(8))
	})
	load("districts", rows/100, func(x, y float64) string { return outline(random, x, y, 0.01, 20+random.IntN(160)) })
	for _, statement := range []string{
		"CREATE INDEX ON places USING gist (geom)", "CREATE INDEX ON places USING gist (geog)",
		"CREATE INDEX ON buildings USING gist (geom)", "CREATE INDEX ON districts USING gist (geom)", "VACUUM ANALYZE",
	} {
		if err == nil {
			_, err = conn.Exec(ctx, statement)
		}
	}
	return err
}

// mapQueries has the names and texts of the queries. SPOT stands for a point, and each returns integers.
var mapQueries = [][2]string{
	{"radius, geography", "SELECT id FROM places WHERE ST_DWithin(geog, SPOT::geography, 1000)"},
	{"radius, geometry", "SELECT id FROM places WHERE ST_DWithin(geom, SPOT, 0.01)"},
	{"box, points", "SELECT id FROM places WHERE geom && ST_Expand(SPOT, 0.01)"},
	{"box, polygons", "SELECT id FROM buildings WHERE geom && ST_Expand(SPOT, 0.01)"},
	{"nearest, geography", "SELECT id FROM places ORDER BY geog <-> SPOT::geography LIMIT 10"},
	{"nearest, points", "SELECT id FROM places ORDER BY geom <-> SPOT LIMIT 10"},
	{"nearest, polygons", "SELECT id FROM buildings ORDER BY geom <-> SPOT LIMIT 10"},
	{"building at a point", "SELECT id FROM buildings WHERE ST_Contains(geom, SPOT)"},
	{"districts at a point", "SELECT id FROM districts WHERE ST_Contains(geom, SPOT)"},
	{"points in districts, join", `SELECT count(*) FROM districts d JOIN places p ON ST_Contains(d.geom, p.geom)
		WHERE d.geom && ST_Expand(SPOT, 0.01)`},
}

// mapJob times a query at many points. It fails if the servers' answers differ.
func mapJob(all sessions, name, text string) job {
	const searches = 500
	text = strings.ReplaceAll(text, "SPOT", "ST_Point($1, $2, 4326)")
	sums := map[int64]bool{}
	return job{name: name, unit: milliseconds, clients: []int{1},
		run: func(ctx context.Context, s *server, _ int, _ time.Duration) (sample, error) {
			random, began := rand.New(rand.NewPCG(2, 2)), time.Now()
			var sum, n int64
			for range searches {
				x, y := somewhere(random)
				rows, _ := all[s].Query(ctx, text, x, y) // ForEachRow reports the error.
				if _, err := pgx.ForEachRow(rows, []any{&n}, func() error { sum += n; return nil }); err != nil {
					return sample{}, err
				}
			}
			sums[sum] = true
			if len(sums) > 1 {
				return sample{}, fmt.Errorf("%s: %s gives another answer", name, s.name)
			}
			return sample{value: time.Since(began).Seconds() * 1000 / searches, count: searches}, nil
		}}
}

// spatialQueries returns the family that searches tables with a number of points and of polygons.
func spatialQueries(rows int, limit time.Duration) family {
	all, f := sessions{}, family{name: fmt.Sprint(rows, " shapes"), nodes: 1, flags: queryFlags}
	f.flags[1] = append(slices.Clone(f.flags[1]), "jit=off") // The costs of PostGIS's functions would trigger it.
	f.load = func(ctx context.Context, s *server) error {
		conn, err := all.connect(ctx, s, limit)
		if err != nil {
			return err
		}
		return loadMap(ctx, conn, rows)
	}
	for _, q := range mapQueries {
		f.workloads = append(f.workloads, mapJob(all, q[0], q[1]))
	}
	return f
}
