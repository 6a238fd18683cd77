package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// The scaling families compare Cairn with itself as clients, ranges or rows are added. They alternate in many short
// turns, because the differences are smaller than the machine's noise over longer periods.
const (
	turnTime     = time.Second
	clientsTurns = 7
	// plainTurn is the length of a turn when a server is compared with its baseline.
	plainTurn = 100 * time.Millisecond
)

// scalingFamilies measure how throughput changes with the number of clients, ranges and rows.
var scalingFamilies = []family{
	scaling("1 to 64 clients", loadPgbench, "of the peak, at worst beyond it", behindPeak, selectOnly,
		simpleUpdate, tpcb),
	scaling("10,000 ranges", loadBesidePlain(pgbenchScale, 10_000), "of the throughput with one range", besidePlain,
		selectOnly, oneUpdate, simpleUpdate),
	scaling("10M rows", loadBesidePlain(10*pgbenchScale, 1), "of the throughput with 1M rows", besidePlain, selectOnly),
}

// script is a built-in or custom pgbench script.
type script struct {
	name, builtin, text string
	// lasts is the total duration of a comparison with the baseline. A script that writes must run for a dozen
	// compactions, because one compaction takes as long as thousands of transactions.
	lasts time.Duration
}

var (
	selectOnly   = script{name: "-S", builtin: "select-only", lasts: time.Minute}
	simpleUpdate = script{name: "-N", builtin: "simple-update", lasts: 6 * time.Minute}
	tpcb         = script{name: "TPC-B", builtin: "tpcb-like"}
	oneUpdate    = script{name: "one UPDATE", lasts: 3 * time.Minute, text: fmt.Sprintf(
		"\\set aid random(1, %d)\nUPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = :aid;\n", accounts)}
)

// scaling returns a family that measures one figure for each script.
func scaling(
	name string, load func(context.Context, *server) error, unit string,
	figure func(context.Context, *server, script) (float64, error), scripts ...script,
) family {
	f := family{name: name, nodes: 1, alone: true, needs: "pgbench", from: "PostgreSQL", load: load}
	for _, script := range scripts {
		f.workloads = append(f.workloads, job{name: scaled(name, script).Workload, unit: unit, clients: []int{0},
			run: func(ctx context.Context, s *server, _ int, _ time.Duration) (sample, error) {
				value, err := figure(ctx, s, script)
				return sample{value: value}, err
			}})
	}
	return f
}

// scaled returns the key of a script's row in one of scalingFamilies.
func scaled(family string, script script) Key { return Key{1, family, script.name + ", " + family, 0} }

// behindPeak returns the lowest throughput at client counts beyond the peak, as a fraction of the peak.
func behindPeak(ctx context.Context, s *server, script script) (float64, error) {
	clients := []int{1, 4, 8, 16, 32, 64}
	turns := make([][]float64, len(clients))
	for range clientsTurns {
		for i, n := range clients {
			one, err := pgbench("-b", script.builtin, "-M", "prepared")(ctx, s, n, turnTime)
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

// growMemtables writes enough data for Pebble's memtables to reach their full size. Pebble starts with several small
// ones, which slows down reads. Without this step, splits would end that phase on only one of the two servers.
var growMemtables = slices.Concat([]string{"CREATE TABLE filler (value TEXT)"},
	slices.Repeat([]string{"INSERT INTO filler VALUES (repeat('x', 1000000))"}, 130), []string{"DROP TABLE filler"})

// loadBesidePlain returns a load function that creates pgbench's tables at a scale, splits the accounts into the given
// number of ranges, and also starts and loads a baseline server.
func loadBesidePlain(scale, ranges int) func(context.Context, *server) error {
	return func(ctx context.Context, s *server) error {
		if err := s.owner.attempt(func() { s.plain = startCairn(s.owner, 1) }); err != nil {
			return err
		}
		for each, scale := range map[*server]int{s.plain: pgbenchScale, s: scale} {
			if err := each.execute(ctx, growMemtables...); err != nil {
				return err
			}
			// Create the primary keys first, so that no table rewrite leaves garbage to clear during the run.
			if _, err := runProgram(
				ctx, "pgbench", "-i", "-q", "-I", "dtpgv", "-s", strconv.Itoa(scale), each.url(),
			); err != nil {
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

// besidePlain returns the server's throughput as a fraction of its baseline's. Each server and its pgbench are
// suspended during the other's turns, so each pays for its own background work. Periodic work counts double.
func besidePlain(ctx context.Context, s *server, script script) (float64, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	end := time.Now().Add(script.lasts)
	var clients [2]*exec.Cmd
	var said [2]strings.Builder
	var pids [2][]int
	for i, each := range []*server{s, s.plain} {
		source := []string{"-b", script.builtin}
		if script.text != "" {
			source = []string{"-f", "-"}
		}
		clients[i] = exec.CommandContext(ctx, "pgbench",
			append(source, "-n", "-M", "prepared", "-c", strconv.Itoa(chartClients), "-T",
				strconv.Itoa(int(script.lasts.Seconds())), each.url())...)
		clients[i].Stdin, clients[i].Stdout, clients[i].Stderr = strings.NewReader(script.text), &said[i], &said[i]
		if err := clients[i].Start(); err != nil {
			return 0, err
		}
		pids[i] = append(each.pids(), clients[i].Process.Pid)
	}
	time.Sleep(plainTurn) // Let both clients connect.
	err := signalAll(slices.Concat(pids[:]...), syscall.SIGSTOP)
	for err == nil && time.Until(end) > 2*plainTurn {
		for _, turn := range pids {
			err = errors.Join(err, signalAll(turn, syscall.SIGCONT))
			time.Sleep(plainTurn)
			err = errors.Join(err, signalAll(turn, syscall.SIGSTOP), context.Cause(ctx))
		}
	}
	if err == nil {
		time.Sleep(time.Until(end) + plainTurn) // Both clients then find that their time is up.
	}
	if err = errors.Join(err, signalAll(slices.Concat(pids[:]...), syscall.SIGCONT)); err != nil {
		cancel()
	}
	var results [2]sample
	for i, client := range clients {
		waited := client.Wait()
		result, failed := pgbenchResult(said[i].String())
		results[i], err = result, cmp.Or(err, failed, waited)
	}
	if err != nil {
		return 0, err
	}
	s.owner.Logf("%s: %d and %d transactions", script.name, results[0].count, results[1].count)
	return float64(results[0].count) / float64(results[1].count), nil
}

func signalAll(pids []int, signal syscall.Signal) (err error) {
	for _, pid := range pids {
		err = errors.Join(err, syscall.Kill(pid, signal))
	}
	return err
}
