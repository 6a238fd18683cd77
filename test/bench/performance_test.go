//go:build integration

package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cairndb/cairn/cmd/workload"
)

// TestMeasurement measures three nodes of Cairn and of PostgreSQL, with one job that succeeds and one that fails on one
// server.
func TestMeasurement(t *testing.T) {
	loads := 0
	m := measurement{
		families: []family{
			{
				name: "absent", needs: "no-such-program", from: "its package",
				workloads: []job{{name: "any", clients: []int{1}}},
			},
			{name: "tiny", load: func(ctx context.Context, s *server) error {
				loads++
				return s.execute(ctx, "CREATE TABLE hot (id INT PRIMARY KEY, value BIGINT)",
					"INSERT INTO hot VALUES (1, 0)")
			}, workloads: []job{
				{name: "update", unit: perSecond, run: pgbenchScript("UPDATE hot SET value = value + 1 WHERE id = 1;")},
				{name: "refused", unit: perSecond,
					run: func(_ context.Context, s *server, _ int, _ time.Duration) (sample, error) {
						if s.name == "Cairn" {
							return sample{}, errors.New("refused | permanently")
						}
						return sample{value: 1}, nil
					}},
			}},
			{name: "other", workloads: []job{{name: "not asked for"}}},
		},
		nodes: []int{3}, clients: []int{2}, workloads: regexp.MustCompile("tiny|absent"), duration: time.Second,
		repetitions: 2, out: filepath.Join(t.TempDir(), "page.md"), page: page, chart: chart, log: t.Output(),
	}
	if err := m.run(t.Context()); err == nil || !strings.Contains(err.Error(), "2 workloads failed") {
		t.Errorf("%v", err)
	}
	content, err := os.ReadFile(m.out)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"## Three nodes", "| update | 2 |", `**refused \| permanently**`,
		"no-such-program is missing: install its package",
	} {
		if !strings.Contains(string(content), want) {
			t.Errorf("the page has no %q:\n%s", want, content)
		}
	}
	r, err := readResults(resultsFile(m.out))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range []Figures{
		r.find(Key{3, "tiny", "update", 2}).Cairn, r.find(Key{3, "tiny", "update", 2}).Postgres,
	} {
		if f.Value <= 0 || f.P50 <= 0 || f.P99 < f.P50 || f.CPU <= 0 || f.Failed != 0 || f.Error != "" {
			t.Errorf("%+v", f)
		}
	}
	// Rows that have succeeded are not measured again.
	m.resume, m.workloads = true, regexp.MustCompile("tiny/update")
	if err := m.run(t.Context()); err != nil || loads != 2 {
		t.Errorf("%v, %d loads", err, loads)
	}
}

func TestResultsAreMerged(t *testing.T) {
	order := []Key{{Family: "f", Workload: "a"}, {Family: "f", Workload: "b"}}
	row := func(nodes int, workload string, clients, run int) Row {
		return Row{Key: Key{nodes, "f", workload, clients}, Run: run, Cairn: Figures{Value: float64(run)}}
	}
	r := &Results{}
	first := r.begin(Run{Date: "1", Cairn: "x"}, true)
	for _, one := range []Row{
		row(3, "a", 1, first), row(1, "b", 1, first), row(1, "a", 8, first), row(1, "a", 1, first),
	} {
		r.put(one, order)
	}
	if n := r.begin(Run{Date: "2", Cairn: "x", Sync: 5, Load: 1}, true); n != first {
		t.Errorf("a run that is continued has the number %d", n)
	}
	second := r.begin(Run{Date: "2", Cairn: "y"}, true)
	if second == first {
		t.Error("another version continues a run")
	}
	r.put(row(1, "a", 8, second), order)
	file := filepath.Join(t.TempDir(), "results.json")
	if err := r.write(file); err != nil {
		t.Fatal(err)
	}
	r, err := readResults(file)
	if err != nil {
		t.Fatal(err)
	}
	want := []Row{row(1, "a", 1, first), row(1, "a", 8, second), row(1, "b", 1, first), row(3, "a", 1, first)}
	if len(r.Rows) != len(want) || len(r.Runs) != 2 {
		t.Fatalf("%+v", r)
	}
	for i := range want {
		if r.Rows[i] != want[i] {
			t.Errorf("row %d is %+v", i, r.Rows[i])
		}
	}
	// A workload that no longer exists is removed, together with a run that has no other rows.
	r.put(row(1, "b", 1, second), order[1:])
	if len(r.Rows) != 1 || len(r.Runs) != 1 || r.Runs[0].Number != second {
		t.Errorf("%+v", r)
	}
}

func TestGoals(t *testing.T) {
	r := &Results{Rows: []Row{
		{Key: on(1, "-S, prepared", 8), Cairn: Figures{Value: 130}, Postgres: Figures{Value: 100}},
		{Key: on(1, "-N, prepared", 8), Cairn: Figures{Value: 110}, Postgres: Figures{Value: 100}},
		{Key: on(1, "TPC-B, prepared", 8), Cairn: Figures{Value: 40}, Postgres: Figures{Value: 100}},
		{Key: on(1, "start", 0), Cairn: Figures{Value: 0.5}},
		{Key: on(3, "idle CPU", 0), Cairn: Figures{Value: 2.5}},
	}}
	for _, w := range []string{"-S, prepared", "-N, prepared", "TPC-B, prepared"} {
		r.Rows = append(r.Rows, Row{Key: on(1, w, 32), Cairn: Figures{P50: 1, P99: 6}})
	}
	content := goalsTable(r)
	for _, want := range []string{
		"| 1.30 | 1.30 | goal |", "| 1.30 | 1.10 | minimum |", "| 1.30 | 0.40 | **neither** |",
		"| 10.0 | 4.0 | 6.0 | minimum |", "| 0.50 s | goal |", "| 2.5% of a core | **neither** |",
		"| not measured |  |",
	} {
		if !strings.Contains(content, want) {
			t.Errorf("the page has no %q:\n%s", want, content)
		}
	}
	if drawn := chart(r); !strings.Contains(drawn, "pgbench -S, prepared") || !strings.Contains(drawn, ">1.30<") {
		t.Errorf("%s", drawn)
	}
}

func TestTPCHPage(t *testing.T) {
	f := tpch(1, time.Second, tpchCondition{})
	row := func(number int, cairn, postgres, duckdb float64) Row {
		return Row{
			Key: Key{1, f.name, tpchName(number), 1}, Cairn: Figures{Value: cairn}, Postgres: Figures{Value: postgres},
			DuckDB: Figures{Value: duckdb},
		}
	}
	r := &Results{
		Rows: []Row{
			row(1, 50, 100, 5), row(2, 800, 100, 0),
			{Key: Key{1, f.name, tpchName(3), 1}, Cairn: Figures{Error: "refused"}},
		},
	}
	const conclusion = "geometric mean of the ratio to PostgreSQL: 2.00"
	if got := geometricMean(r); got != conclusion {
		t.Error(got)
	}
	content := queriesPage(tpchIntroduction, r)
	for _, want := range []string{
		"G" + conclusion[1:], "| query 1 | 50.0 | 100 | 0.50 | 5.00 |", "| query 2 | 800 | 100 | 8.00 |  |",
		"**refused**",
	} {
		if !strings.Contains(content, want) {
			t.Errorf("the page has no %q:\n%s", want, content)
		}
	}
	if drawn := queriesChart(r); !strings.Contains(drawn, ">query 2<") || !strings.Contains(drawn, ">8.00<") ||
		!strings.Contains(drawn, ">0.05<") {
		t.Errorf("%s", drawn)
	}
	chosen := regexp.MustCompile(tpchPattern([]int{1, 12}))
	for i, j := range f.workloads {
		if number := i + 1; chosen.MatchString(f.name+"/"+j.name) != (number == 1 || number == 12) {
			t.Errorf("%q and %s", chosen, j.name)
		}
	}
}

func TestPgbenchOutput(t *testing.T) {
	out := `number of transactions actually processed: 1234
number of failed transactions: 5 (0.4%)
latency average = 1.2 ms
tps = 411.300000 (without initial connection time)
`
	if s, err := pgbenchResult(out); err != nil || s.value != 411.3 || s.count != 1234 || s.failed != 5 {
		t.Errorf("%+v, %v", s, err)
	}
	for _, bad := range []string{"", "pgbench: error: client 3 aborted\n" + out} {
		if _, err := pgbenchResult(bad); err == nil {
			t.Errorf("%q is no error", bad)
		}
	}
	name := filepath.Join(t.TempDir(), "log")
	if err := os.WriteFile(
		name, []byte("0 1 2000 0 1700000000 5 0\n1 1 failed 0 1700000000 9 3\n1 2 4000 0 1700000000 9 1\n"), 0o600,
	); err != nil {
		t.Fatal(err)
	}
	var h workload.Histogram
	if err := readPgbenchLog(name, &h); err != nil || h.Count() != 2 ||
		h.Quantile(0.4).Round(100*time.Microsecond) != 2*time.Millisecond {
		t.Errorf("%d, %v, %v", h.Count(), h.Quantile(0.4), err)
	}
}

func TestSysbenchOutput(t *testing.T) {
	out := `Latency histogram (values are in milliseconds)
       value  ------------- distribution ------------- count
       1.824 |**********                               30
     112.670 |                                         10

    transactions:                        40     (20.50 per sec.)
    ignored errors:                      7      (3.5 per sec.)
`
	s, err := sysbenchResult(out)
	if err != nil || s.value != 20.5 || s.count != 40 || s.failed != 7 || s.latencies.Count() != 40 ||
		s.latencies.Quantile(0.9) < 100*time.Millisecond {
		t.Errorf("%+v, %v", s, err)
	}
	if _, err := sysbenchResult("FATAL"); err == nil {
		t.Error("no result is no error")
	}
}

func TestNumber(t *testing.T) {
	for v, want := range map[float64]string{
		0: "0.00", 1.234: "1.23", 12.34: "12.3", 999.6: "1,000", 1234567: "1,234,567",
	} {
		if got := number(v); got != want {
			t.Errorf("%v is %q", v, got)
		}
	}
}
