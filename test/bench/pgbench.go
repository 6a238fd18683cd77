package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/cairndb/cairn/cmd/workload"
)

// pgbenchScale is pgbench's scale factor. Each unit has 100,000 accounts.
const pgbenchScale = 10

func initializePgbench(ctx context.Context, s *server, scale int) error {
	_, err := runProgram(ctx, "pgbench", "-i", "-q", "-s", strconv.Itoa(scale), s.url())
	return err
}

func loadPgbench(ctx context.Context, s *server) error {
	if err := initializePgbench(ctx, s, pgbenchScale); err != nil {
		return err
	}
	return s.execute(ctx, "CREATE TABLE hot (id INT PRIMARY KEY, value BIGINT NOT NULL)",
		"INSERT INTO hot VALUES (1, 0)", tpcbProcedure)
}

func pgbenchJobs() []job {
	var all []job
	for _, protocol := range []string{"prepared", "simple"} {
		for _, script := range []struct{ name, builtin string }{
			{"TPC-B", "tpcb-like"}, {"-N", "simple-update"}, {"-S", "select-only"},
		} {
			all = append(all, job{
				name: script.name + ", " + protocol, unit: perSecond,
				run: pgbench("-b", script.builtin, "-M", protocol),
			})
		}
	}
	return append(all,
		job{name: "TPC-B, one CALL", unit: perSecond, run: pgbenchScript(tpcbCall)},
		job{
			name: "hot row", unit: perSecond, clients: []int{32},
			run: pgbenchScript("UPDATE hot SET value = value + 1 WHERE id = 1;"),
		},
		job{name: "memory", unit: mebibytes, clients: []int{0}, run: memory},
		job{name: "idle CPU", unit: coreShare, clients: []int{0}, duration: 30 * time.Second, run: idleCPU},
		job{name: "start", unit: seconds, clients: []int{0}, run: firstAnswer})
}

// beyondCacheFamily reads and changes random rows of a table of 640 MiB, which is five times the cache of each server.
var beyondCacheFamily = family{
	name: "five times the cache", nodes: 1, needs: "pgbench", from: "PostgreSQL",
	flags: [2][]string{{"--cache=128MiB"}, {"shared_buffers=128MB"}},
	load: func(ctx context.Context, s *server) error {
		return s.execute(ctx, `CREATE TABLE wide AS SELECT i AS id, 0 AS n, md5(i || 'a') || md5(i || 'b') ||
			md5(i || 'c') || md5(i || 'd') || md5(i || 'e') || md5(i || 'f') AS text
			FROM generate_series(1, 3000000) i`,
			"ALTER TABLE wide ADD PRIMARY KEY (id)", "VACUUM ANALYZE wide")
	},
	workloads: []job{
		{name: "point select", unit: perSecond, clients: []int{chartClients}, duration: 10 * time.Second,
			run: pgbenchScript(anyWideRow + "SELECT text FROM wide WHERE id = :id;")},
		{name: "update", unit: perSecond, clients: []int{chartClients}, duration: 10 * time.Second,
			run: pgbenchScript(anyWideRow + "UPDATE wide SET n = n + 1 WHERE id = :id;")},
	},
}

const anyWideRow = "\\set id random(1, 3000000)\n"

// pgbench returns a job that runs pgbench with the given arguments.
func pgbench(arguments ...string) runner {
	return func(ctx context.Context, s *server, clients int, d time.Duration) (sample, error) {
		dir, err := os.MkdirTemp("", "cairn-pgbench-*")
		if err != nil {
			return sample{}, err
		}
		defer os.RemoveAll(dir)
		line := append(
			[]string{
				"-n", "-c", strconv.Itoa(clients), "-j", "1", "-T", strconv.Itoa(int(d.Seconds())), "--max-tries=0",
				"--log", "--log-prefix=" + filepath.Join(dir, "log"),
			},
			arguments...,
		)
		out, err := runProgram(ctx, "pgbench", append(line, s.url())...)
		if err != nil {
			return sample{}, err
		}
		result, err := pgbenchResult(out)
		if err != nil {
			return sample{}, err
		}
		logs, err := filepath.Glob(filepath.Join(dir, "log*"))
		if err != nil {
			return sample{}, err
		}
		result.latencies = &workload.Histogram{}
		for _, name := range logs {
			if err := readPgbenchLog(name, result.latencies); err != nil {
				return sample{}, err
			}
		}
		return result, nil
	}
}

// pgbenchScript returns a job that runs a custom pgbench script.
func pgbenchScript(text string) runner {
	return func(ctx context.Context, s *server, clients int, d time.Duration) (sample, error) {
		f, err := os.CreateTemp("", "cairn-script-*")
		if err != nil {
			return sample{}, err
		}
		defer os.Remove(f.Name())
		_, err = io.WriteString(f, text+"\n")
		if err := errors.Join(err, f.Close()); err != nil {
			return sample{}, err
		}
		return pgbench("-f", f.Name(), "-M", "prepared", "-s", strconv.Itoa(pgbenchScale))(ctx, s, clients, d)
	}
}

var (
	pgbenchRate   = regexp.MustCompile(`(?m)^tps = ([\d.]+)`)
	pgbenchCount  = regexp.MustCompile(`(?m)^number of transactions actually processed: (\d+)`)
	pgbenchFailed = regexp.MustCompile(`(?m)^number of failed transactions: (\d+)`)
	programError  = regexp.MustCompile(`(?m)^.*(?:error|ERROR|FATAL): .*$`)
)

// pgbenchResult parses pgbench's final report.
func pgbenchResult(out string) (sample, error) {
	if bad := programError.FindString(out); bad != "" {
		return sample{}, errors.New(bad)
	}
	rate, count, failed := pgbenchRate.FindStringSubmatch(
		out), pgbenchCount.FindStringSubmatch(out), pgbenchFailed.FindStringSubmatch(out)
	if rate == nil || count == nil || failed == nil {
		return sample{}, fmt.Errorf("pgbench printed no result: %s", out)
	}
	var s sample
	var errs [3]error
	s.value, errs[0] = strconv.ParseFloat(rate[1], 64)
	s.count, errs[1] = strconv.ParseInt(count[1], 10, 64)
	s.failed, errs[2] = strconv.ParseInt(failed[1], 10, 64)
	return s, errors.Join(errs[:]...)
}

// readPgbenchLog adds the latencies in a pgbench log to h. The third field of each line is the latency in microseconds,
// or a word if the transaction failed.
func readPgbenchLog(name string, h *workload.Histogram) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	s := bufio.NewScanner(f)
	for s.Scan() {
		fields := bytes.Fields(s.Bytes())
		if len(fields) < 6 {
			return fmt.Errorf("not a line of pgbench's log: %q", s.Text())
		}
		if microseconds, err := strconv.ParseInt(string(fields[2]), 10, 64); err == nil {
			h.Add(time.Duration(microseconds)*time.Microsecond, 1)
		}
	}
	return s.Err()
}

// runProgram runs a program and returns its output. If it fails, the error includes the program's error message.
func runProgram(ctx context.Context, name string, arguments ...string) (string, error) {
	out, err := exec.CommandContext(ctx, name, arguments...).CombinedOutput()
	if err == nil {
		return string(out), nil
	}
	if ctx.Err() != nil {
		return "", context.Cause(ctx)
	}
	said := programError.FindString(string(out))
	if said == "" {
		said = strings.TrimSpace(string(out))
	}
	return "", fmt.Errorf("%s: %w: %s", name, err, said)
}
