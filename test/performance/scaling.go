package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// How Cairn's rate changes with more clients, ranges or rows is measured against Cairn itself, in
// many short turns: the differences are smaller than the machine's moods.
const (
	turnTime     = time.Second
	clientsTurns = 7
	plainTurns   = 31
)

// scalingFamilies are those that have more of something.
var scalingFamilies = []family{
	scaling("1 to 64 clients", loadPgbench, "of the peak, at worst behind it", behindPeak, selectOnly, simpleUpdate, tpcb),
	scaling("10,000 ranges", loadBesidePlain(pgbenchScale, 10_000), "of the rate with one", besidePlain, selectOnly, oneUpdate, simpleUpdate),
	scaling("10M rows", loadBesidePlain(10*pgbenchScale, 1), "of the rate with 1M", besidePlain, selectOnly),
}

var (
	selectOnly   = job{name: "-S", run: pgbench("-S", "-M", "prepared")}
	simpleUpdate = job{name: "-N", run: pgbench("-N", "-M", "prepared")}
	tpcb         = job{name: "TPC-B", run: pgbench("-M", "prepared")}
	oneUpdate    = job{name: "one UPDATE", run: pgbenchScript(fmt.Sprintf(
		"\\set aid random(1, %d)\nUPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = :aid;", accounts))}
)

// scaling returns a family that has a figure for each of some scripts.
func scaling(name string, load func(context.Context, *server) error, unit string, figure func(context.Context, *server, job) (float64, error), scripts ...job) family {
	f := family{name: name, nodes: 1, alone: true, needs: "pgbench", from: "Debian's postgresql-15", load: load}
	for _, script := range scripts {
		f.workloads = append(f.workloads, job{name: scaled(name, script).Workload, unit: unit, clients: []int{0},
			run: func(ctx context.Context, s *server, _ int, _ time.Duration) (sample, error) {
				value, err := figure(ctx, s, script)
				return sample{value: value}, err
			}})
	}
	return f
}

// scaled is the key of a script's figure in one of scalingFamilies.
func scaled(family string, script job) Key { return Key{1, family, script.name + ", " + family, 0} }

// behindPeak returns the lowest rate with more clients than the highest has, as a part of that.
func behindPeak(ctx context.Context, s *server, script job) (float64, error) {
	clients := []int{1, 4, 8, 16, 32, 64}
	turns := make([][]float64, len(clients))
	for range clientsTurns {
		for i, n := range clients {
			one, err := script.run(ctx, s, n, turnTime)
			if err != nil {
				return 0, err
			}
			turns[i] = append(turns[i], one.value)
		}
	}
	rates := make([]float64, len(clients))
	for i := range turns {
		rates[i] = middle(turns[i])
	}
	s.owner.Logf("%s with %v clients: %.0f", script.name, clients, rates)
	peak := slices.Max(rates)
	return slices.Min(rates[slices.Index(rates, peak):]) / peak, nil
}

// loadBesidePlain returns a load of pgbench's tables at a scale, the accounts in so many ranges,
// which also starts the server's plain one.
func loadBesidePlain(scale, ranges int) func(context.Context, *server) error {
	return func(ctx context.Context, s *server) error {
		if err := s.owner.attempt(func() { s.plain = startCairn(s.owner, 1) }); err != nil {
			return err
		}
		for each, scale := range map[*server]int{s.plain: pgbenchScale, s: scale} {
			// Keys come first, so that no rows are left to be cleared meanwhile.
			if _, err := runProgram(ctx, "pgbench", "-i", "-q", "-I", "dtpgv", "-s", strconv.Itoa(scale), each.url()); err != nil {
				return err
			}
		}
		if ranges == 1 {
			return nil
		}
		var bounds []string
		for i := 1; i < ranges; i++ {
			bounds = append(bounds, fmt.Sprintf("(%d)", i*100_000*scale/ranges))
		}
		return s.execute(ctx, "ALTER TABLE pgbench_accounts SPLIT AT VALUES "+strings.Join(bounds, ", "))
	}
}

// besidePlain returns the server's rate as a part of its plain one's.
func besidePlain(ctx context.Context, s *server, script job) (float64, error) {
	var ratios []float64
	for turn := range plainTurns {
		var rates [2]float64
		for _, i := range []int{turn % 2, 1 - turn%2} {
			one, err := script.run(ctx, []*server{s, s.plain}[i], chartClients, turnTime)
			if err != nil {
				return 0, err
			}
			rates[i] = one.value
		}
		ratios = append(ratios, rates[0]/rates[1])
	}
	return middle(ratios), nil
}
