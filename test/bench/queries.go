package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// queryFlags are the server options for analytical queries.
var queryFlags = [2][]string{nil, {"shared_buffers=2GB", "work_mem=64MB", "max_parallel_workers_per_gather=2"}}

// sessions keeps one connection per server, so that session caches stay warm between queries.
type sessions map[*server]*pgx.Conn

// query returns a job that runs one query once. A query that exceeds limit is recorded with that time.
func (all sessions) query(name, text string, limit time.Duration) job {
	return job{name: name, unit: milliseconds, clients: []int{1},
		run: func(ctx context.Context, s *server, _ int, _ time.Duration) (sample, error) {
			took, err := time.Duration(0), error(nil)
			if s.ask != nil {
				took, err = s.ask(ctx, text)
			} else {
				took, err = all.askWithin(ctx, s, text, limit)
			}
			one := sample{value: took.Seconds() * 1000, count: 1}
			if canceled, ok := errors.AsType[*pgconn.PgError](err); ok && canceled.Code == "57014" {
				one.value, one.failed, one.givenUp, err = limit.Seconds()*1000, 1, true, nil
			}
			return one, err
		}}
}

// connect returns the connection to a server, on which statements are canceled after limit.
func (all sessions) connect(ctx context.Context, s *server, limit time.Duration) (*pgx.Conn, error) {
	if conn := all[s]; conn != nil && !conn.IsClosed() {
		return conn, nil
	}
	conn, err := pgx.Connect(ctx, s.url())
	if err != nil {
		return nil, err
	}
	all[s] = conn
	_, err = conn.Exec(ctx, fmt.Sprintf("SET statement_timeout = %d", limit.Milliseconds()))
	return conn, err
}

func (all sessions) askWithin(ctx context.Context, s *server, text string, limit time.Duration) (time.Duration, error) {
	conn, err := all.connect(ctx, s, limit)
	if err != nil {
		return 0, err
	}
	began := time.Now()
	_, err = conn.PgConn().Exec(ctx, text).ReadAll()
	return time.Since(began), err
}

// queriesPage returns a page with the times of individual queries.
func queriesPage(introduction string, r *Results) string {
	var b strings.Builder
	b.WriteString(introduction)
	ifDuckDB := func(cell string) string {
		if hasDuckDB(r) {
			return cell + "|"
		}
		return ""
	}
	countsRows := slices.ContainsFunc(r.Rows, func(row Row) bool { return row.Cairn.RowsRead > 0 })
	ifCounted := func(cell string) string {
		if countsRows {
			return cell + "|"
		}
		return ""
	}
	if len(r.Rows) > 0 {
		fmt.Fprintf(&b, "\n## %s\n\n%s.\n", r.Rows[0].Family,
			strings.ToUpper(geometricMean(r)[:1])+geometricMean(r)[1:])
		b.WriteString(
			"\n| | Cairn | PostgreSQL | ratio |" + ifDuckDB(" DuckDB ") + " CPU, Cairn / PostgreSQL |" +
				ifCounted(" rows read, Cairn / PostgreSQL ") + " run |\n|" +
				ifDuckDB("---") + ifCounted("---") + "---|---|---|---|---|---|\n",
		)
	}
	for _, row := range r.Rows {
		ratio, duckdb := "", ""
		if v := row.ratio(); v > 0 {
			ratio = fmt.Sprintf("%.2f", v)
		}
		if row.DuckDB.Value > 0 {
			duckdb = figure(row.DuckDB)
		}
		read := fmt.Sprintf(" %.0f / %.0f ", row.Cairn.RowsRead, row.Postgres.RowsRead)
		fmt.Fprintf(&b, "| %s | %s | %s | %s |%s %s / %s |%s %d |\n", row.Workload, figure(row.Cairn),
			figure(row.Postgres), ratio, ifDuckDB(" "+duckdb+" "), number(row.Cairn.CPU/1000),
			number(row.Postgres.CPU/1000), ifCounted(read), row.Run)
	}
	b.WriteString(runsTable(r, "repetitions", func(run Run) string { return fmt.Sprint(run.Repetitions) }))
	return b.String()
}

func hasDuckDB(r *Results) bool {
	return slices.ContainsFunc(r.Rows, func(row Row) bool { return row.DuckDB.Value > 0 })
}

// geometricMean formats the geometric mean of the measured ratios.
func geometricMean(r *Results) string {
	sum, count := 0.0, 0
	for _, row := range r.Rows {
		if v := row.ratio(); v > 0 {
			sum += math.Log(v)
			count++
		}
	}
	if count == 0 {
		return "geometric mean of the ratio to PostgreSQL: not measured"
	}
	return fmt.Sprintf("geometric mean of the ratio to PostgreSQL: %.2f", math.Exp(sum/float64(count)))
}

// queriesChart returns an SVG chart of the time ratios on a logarithmic axis. Bars to the left of 1 are faster than
// PostgreSQL.
func queriesChart(r *Results) string {
	const rowHeight, width, top, most = 26, 560, 34, 64.0
	left := 130
	for _, row := range r.Rows {
		left = max(left, 7*len(row.Workload))
	}
	x := func(ratio float64) float64 {
		return float64(left) + width*(0.5+math.Log(min(max(ratio, 1/most), most))/(2*math.Log(most)))
	}
	height := top + rowHeight*len(r.Rows) + 30
	var b strings.Builder
	fmt.Fprintf(&b,
		"<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %d %d\" font-family=\"sans-serif\" "+
			"font-size=\"13\">\n",
		left+width+50, height)
	b.WriteString("<rect width=\"100%\" height=\"100%\" fill=\"white\"/>\n")
	for v := 1 / most; v <= most; v *= 4 {
		fmt.Fprintf(&b,
			"<line x1=\"%.1f\" y1=\"%d\" x2=\"%.1f\" y2=\"%d\" stroke=\"#ddd\"/><text x=\"%.1f\" y=\"%d\" "+
				"text-anchor=\"middle\" fill=\"#555\">%.3g</text>\n",
			x(v), top-8, x(v), height-24, x(v), height-8, v)
	}
	bar := func(y int, ratio float64, colour string) {
		from, to := min(x(1), x(ratio)), max(x(1), x(ratio))
		fmt.Fprintf(&b,
			"<rect x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"9\" fill=\"%s\"/><text x=\"%.1f\" y=\"%d\" "+
				"font-size=\"10\" fill=\"#555\">%.2f</text>\n",
			from, y, to-from, colour, to+4, y+8, ratio)
	}
	for i, row := range r.Rows {
		y := top + i*rowHeight
		fmt.Fprintf(&b, "<text x=\"%d\" y=\"%d\" text-anchor=\"end\">%s</text>\n", left-10, y+15, row.Workload)
		if v := row.ratio(); v > 0 {
			bar(y, v, "#3b7ea1")
		}
		if row.DuckDB.Value > 0 && row.Postgres.Value > 0 {
			bar(y+11, row.DuckDB.Value/row.Postgres.Value, "#bbb")
		}
	}
	fmt.Fprintf(&b, "<line x1=\"%.1f\" y1=\"%d\" x2=\"%.1f\" y2=\"%d\" stroke=\"black\"/>\n", x(1), top-8,
		x(1), height-24)
	if hasDuckDB(r) {
		fmt.Fprintf(&b, "<text x=\"%d\" y=\"16\" fill=\"#999\">DuckDB</text>\n", left+60)
	}
	fmt.Fprintf(&b,
		"<text x=\"%d\" y=\"16\" fill=\"#3b7ea1\">Cairn</text><text x=\"%d\" y=\"16\" fill=\"#555\">time relative to "+
			"PostgreSQL</text>\n</svg>\n",
		left, left+130)
	return b.String()
}
