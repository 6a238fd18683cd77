package main

import (
	"cmp"
	"context"
	_ "embed"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/test/cluster"
)

//go:embed introductions/serial.md
var serialIntroduction string

// serialWorkloads are the arguments of pgbench for each table of the page.
var serialWorkloads = []struct{ title, script, protocol string }{
	{"Point reads: pgbench -S, prepared", "select-only", "prepared"},
	{"Point writes: pgbench -N, prepared", "simple-update", "prepared"},
}

// serialGoroutines names the functions of which a store runs only one call at a time, without holding a mutex.
var serialGoroutines = map[string]string{
	"github.com/cairndb/cairn/raftstore.(*logWriter).run":            "the writer of the Raft log",
	"github.com/cockroachdb/pebble/v2/record.(*LogWriter).flushLoop": "the writer of Pebble's WAL",
	"github.com/cockroachdb/pebble/v2.(*DB).flush":                   "the flush of a memtable",
}

// dividedMutexes matches the mutexes that belong to one session, one transaction, or one of many stripes.
var dividedMutexes = regexp.MustCompile(`^(txn\.(Txn\.|t\.)|lock\.Locker\.|activity\.|pgwire\.|node\.\w*[sS]ocket|` +
	`mysqlsession\.|exec\.largeValues|engine\.s\.mu|server\.(pointSet|set|latestRead)\.|cache\.shard\.|\w+\.stripe\b|` +
	`txn\.shard\.|multicore\.)`)

// leastSerialShare is the share below which a stage is not listed.
const leastSerialShare = 0.001

// serial profiles one node for the given seconds under each workload, and writes the page of its serial stages.
func (m *measurement) serial(seconds int) error {
	if m.out == flag.Lookup("out").DefValue {
		m.out = "docs/benchmarks/serial.md"
	}
	o, ctx := &owner{log: m.log}, context.Background()
	defer o.end()
	var page strings.Builder
	fmt.Fprintf(&page, "%s\nMeasured for %d s each on %s on %s. The load average at the start was %.1f.\n",
		serialIntroduction, seconds, time.Now().UTC().Format(time.DateOnly), describe(), loadAverage())
	err := o.attempt(func() {
		node := cluster.StartSingle(o, filepath.Join(o.TempDir(), "store"))
		s := &server{urls: []string{node.URL()}, pids: func() []int { return []int{node.PID()} }}
		o.check(initializePgbench(ctx, s, 2))
		s.settle(ctx)
		modules, err := runProgram(ctx, "go", "env", "GOMODCACHE")
		o.check(err)
		sources := &sources{modules: strings.TrimSpace(modules), sections: map[string][]criticalSection{}}
		for _, w := range serialWorkloads {
			traces, err := profileUnder(ctx, s, node.HTTP, o.TempDir(), seconds, "-b", w.script, "-M", w.protocol)
			o.check(err)
			stages, total, err := sources.serialTimes(traces)
			o.check(err)
			fmt.Fprintf(&page, "\n## %s\n\n%s", w.title, serialTable(stages, total))
		}
	})
	if err != nil {
		return err
	}
	fmt.Fprint(m.log, strings.TrimPrefix(page.String(), serialIntroduction))
	return os.WriteFile(m.out, []byte(page.String()), 0o644)
}

// profileUnder returns the stacks of a CPU profile that it takes while pgbench runs.
func profileUnder(
	ctx context.Context, s *server, address, dir string, seconds int, arguments ...string,
) (traces string, _ error) {
	const warmUp, clients = 5, "--client=32"
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		arguments = append(arguments, "--no-vacuum", "--max-tries=0", clients, fmt.Sprint("--time=", warmUp+seconds+2))
		_, err := runProgram(ctx, "pgbench", append(arguments, s.url())...)
		return err
	})
	group.Go(func() (err error) {
		time.Sleep(warmUp * time.Second)
		traces, err = runProgram(ctx, "env", "PPROF_TMPDIR="+dir, "go", "tool", "pprof", "-traces", "-lines",
			"-unit=ms", "-symbolize=none", fmt.Sprintf("http://%s/debug/pprof/profile?seconds=%d", address, seconds))
		return err
	})
	err := group.Wait()
	return traces, err
}

// sources finds the critical sections of the files that a profile names. The binary must have been built with -trimpath
// from the current directory.
type sources struct {
	modules  string // the directory of Go's module cache
	sections map[string][]criticalSection
}

// sectionsOf returns the critical sections of a file, or none if it belongs to Go's standard library.
func (s *sources) sectionsOf(file string) ([]criticalSection, error) {
	if sections, known := s.sections[file]; known {
		return sections, nil
	}
	path, isOwn := strings.CutPrefix(file, "github.com/cairndb/cairn/")
	if !isOwn {
		// The module cache writes each capital letter as an exclamation mark and the small one.
		escape := func(capital string) string { return "!" + strings.ToLower(capital) }
		path = filepath.Join(s.modules, regexp.MustCompile(`[A-Z]`).ReplaceAllStringFunc(file, escape))
	}
	if filepath.Ext(file) != ".go" || !(isOwn || strings.Contains(file, "@")) {
		s.sections[file] = nil
		return nil, nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	s.sections[file], err = criticalSections(text)
	return s.sections[file], err
}

// traceFrame matches a frame in the output of pprof. The first one of each stack has the milliseconds.
var traceFrame = regexp.MustCompile(`(?m)^ *(?:(\d+)ms)? +(\S.*) (\S+):(\d+)(?: \(inline\))?$`)

// serialTimes returns the processor time within each serial stage of a profile, and that of the whole profile. The time
// that is spent on contended mutexes counts for neither.
func (s *sources) serialTimes(traces string) (stages map[string]int, total int, _ error) {
	stages = map[string]int{}
	for stack := range strings.SplitSeq(traces, "-----------+") {
		frames := traceFrame.FindAllStringSubmatch(stack, -1)
		if len(frames) == 0 || strings.Contains(stack, "(*Mutex).lockSlow") {
			continue
		}
		milliseconds, err := strconv.Atoi(frames[0][1])
		if err != nil {
			return nil, 0, fmt.Errorf("a stack of the profile has no time: %s", stack)
		}
		within := map[string]bool{}
		for _, frame := range slices.Backward(frames) { // A function can release the mutex of its caller.
			if name, ok := serialGoroutines[frame[2]]; ok {
				within[name] = true
			}
			sections, err := s.sectionsOf(frame[3])
			if err != nil {
				return nil, 0, err
			}
			line, _ := strconv.Atoi(frame[4]) // The pattern admits only digits.
			for _, c := range sections {
				if c.first <= line && line <= c.last && !dividedMutexes.MatchString(c.mutex) {
					within["`"+c.mutex+"`"] = c.held
				}
			}
		}
		total += milliseconds
		for name, held := range within {
			if held {
				stages[name] += milliseconds
			}
		}
	}
	return stages, total, nil
}

// serialTable lists the stages by descending share.
func serialTable(stages map[string]int, total int) string {
	const millisecondsPerSample = 10
	var b strings.Builder
	fmt.Fprintf(&b, "The profile has %d samples.\n\n", total/millisecondsPerSample)
	b.WriteString("| Stage | Samples | Measured share | Calculated ceiling, cores |\n|---|--:|--:|--:|\n")
	byShare := func(a, b string) int { return cmp.Or(stages[b]-stages[a], cmp.Compare(a, b)) }
	for _, name := range slices.SortedFunc(maps.Keys(stages), byShare) {
		if share := float64(stages[name]) / float64(total); share >= leastSerialShare {
			samples := stages[name] / millisecondsPerSample
			fmt.Fprintf(&b, "| %s | %d | %.1f%% | %.0f |\n", name, samples, 100*share, 1/share)
		}
	}
	return b.String()
}
