package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/harness/postgres"
)

const archiveIntroduction = `# Continuous archiving

pgbench runs its TPC-B script at scale 8 with eight clients on one node, with and without a continuous schedule that
writes to a directory. The order of the phases cancels a steady drift. Each phase begins after the schedule's backup has
ended, and its first five seconds are not counted, because the archive lags behind the load by up to that much.
`

// archive measures the cost of continuous archiving in eight phases of the given seconds, and writes the page.
func (m *measurement) archive(seconds int) error {
	if m.out == flag.Lookup("out").DefValue {
		m.out = "docs/benchmarks/archive.md"
	}
	b := &backupBenchmark{owner: &owner{log: m.log}, ctx: context.Background()}
	defer b.end()
	b.report("%s\nMeasured with phases of %d s on %s on %s. The load average at the start was %.1f.\n",
		archiveIntroduction, seconds, time.Now().UTC().Format(time.DateOnly), describe(), loadAverage())
	if err := b.attempt(func() { b.alternateArchiving(seconds) }); err != nil {
		return err
	}
	return os.WriteFile(m.out, []byte(b.page.String()), 0o644)
}

func (b *backupBenchmark) alternateArchiving(seconds int) {
	s, location := startCairn(b.owner, 1), b.TempDir()
	b.check(initializePgbench(b.ctx, s, 8))
	s.settle(b.ctx)
	conn, err := pgx.Connect(b.ctx, s.url())
	b.check(err)
	defer conn.Close(b.ctx)
	schedule := func(expression string) (text string) {
		b.check(conn.QueryRow(b.ctx, "SELECT concat((SELECT "+expression+" FROM cairn.backup_schedules))").Scan(&text))
		return text
	}
	load := func(seconds int) float64 {
		out, err := runProgram(b.ctx, postgres.Program("pgbench"), "--no-vacuum", "--client=8", "--protocol=prepared",
			"--max-tries=100", fmt.Sprint("--time=", seconds), s.url())
		b.check(err)
		rate, err := strconv.ParseFloat(pgbenchRate.FindStringSubmatch(out)[1], 64)
		b.check(err)
		return rate
	}
	b.report("| archiving | transactions/s | lag at the end |\n|---|--:|--:|")
	total := map[string]float64{}
	for _, state := range []string{"off", "on", "on", "off", "on", "off", "off", "on"} {
		if state == "on" {
			b.check(s.execute(b.ctx,
				"SELECT cairn.create_backup_schedule('s', '@every 1h', '"+location+"', continuous => true)"))
			for schedule("coalesce(last_success::text, last_error)") == "" {
				time.Sleep(100 * time.Millisecond)
			}
		}
		load(5)
		rate := load(seconds)
		total[state] += rate
		b.report("| %s | %.0f | %s |", state, rate, schedule("archive_lag"))
		problem := schedule("coalesce(last_error, archive_error)")
		if problem != "" {
			b.Fatalf("archiving has failed: %s", problem)
		}
		schedule("cairn.drop_backup_schedule(name)")
	}
	b.report("\nArchiving costs %.1f%% of the throughput.", 100*(1-total["on"]/total["off"]))
}
