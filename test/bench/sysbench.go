package main

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/cairndb/cairn/cmd/workload"
)

// sysbenchRows is the number of rows in sysbench's table.
const sysbenchRows = 100_000

func sysbench(ctx context.Context, s *server, arguments ...string) (string, error) {
	u, err := url.Parse(s.url())
	if err != nil {
		return "", err
	}
	driver, flags := "pgsql", []string{"--tables=1", "--table-size=" + strconv.Itoa(sysbenchRows)}
	if u.Scheme == "mysql" {
		// The driver for PostgreSQL also counts a duplicate key as a conflict.
		driver, flags = u.Scheme, append(flags, "--mysql-ignore-errors=1213,1020,1205,1062")
	}
	flags = append(flags, "--db-driver="+driver)
	for _, setting := range []string{
		"host=" + u.Hostname(), "port=" + u.Port(), "user=" + u.User.Username(), "db=" + u.Path[1:],
	} {
		flags = append(flags, "--"+driver+"-"+setting)
	}
	return runProgram(ctx, "sysbench", append(flags, arguments...)...)
}

func loadSysbench(ctx context.Context, s *server) error {
	_, err := sysbench(ctx, s, "oltp_read_write", "prepare")
	return err
}

func sysbenchJobs() []job {
	var all []job
	for _, script := range []string{"oltp_point_select", "oltp_update_non_index", "oltp_read_write", "oltp_insert"} {
		all = append(all, job{name: script, unit: perSecond, clients: []int{chartClients}, run: runSysbench(script)})
	}
	for _, level := range []string{"READ COMMITTED", "SERIALIZABLE"} {
		all = append(all, job{
			name: "oltp_read_write, both at " + level, unit: perSecond, clients: []int{chartClients}, duration: longRun,
			run: func(ctx context.Context, s *server, clients int, d time.Duration) (sample, error) {
				const alter = "ALTER DATABASE postgres "
				if err := s.execute(ctx, alter+"SET default_transaction_isolation = '"+level+"'"); err != nil {
					return sample{}, err
				}
				one, err := runSysbench("oltp_read_write")(ctx, s, clients, d)
				return one, errors.Join(err, s.execute(ctx, alter+"RESET default_transaction_isolation"))
			},
		})
	}
	return all
}

func runSysbench(script string, flags ...string) runner {
	return func(ctx context.Context, s *server, clients int, d time.Duration) (sample, error) {
		out, err := sysbench(ctx, s, slices.Concat(flags, []string{
			"--threads=" + strconv.Itoa(clients), "--time=" + strconv.Itoa(int(d.Seconds())), "--histogram=on",
			script, "run",
		})...)
		if err != nil {
			return sample{}, err
		}
		return sysbenchResult(out)
	}
}

var (
	sysbenchRate    = regexp.MustCompile(`(?m)^\s*transactions:\s+(\d+)\s+\(([\d.]+) per sec`)
	sysbenchIgnored = regexp.MustCompile(`(?m)^\s*ignored errors:\s+(\d+)`)
	sysbenchBucket  = regexp.MustCompile(`(?m)^\s*([\d.]+) \|\**\s+(\d+)$`)
)

// sysbenchResult parses sysbench's report. sysbench does not retry conflicting transactions but counts them as ignored
// errors.
func sysbenchResult(out string) (sample, error) {
	rate, ignored, buckets := sysbenchRate.FindStringSubmatch(
		out), sysbenchIgnored.FindStringSubmatch(out), sysbenchBucket.FindAllStringSubmatch(out, -1)
	if rate == nil || ignored == nil || buckets == nil {
		return sample{}, fmt.Errorf("sysbench printed no result: %s", out)
	}
	s := sample{latencies: &workload.Histogram{}}
	var errs [3]error
	s.count, errs[0] = strconv.ParseInt(rate[1], 10, 64)
	s.value, errs[1] = strconv.ParseFloat(rate[2], 64)
	s.failed, errs[2] = strconv.ParseInt(ignored[1], 10, 64)
	for _, b := range buckets {
		milliseconds, err := strconv.ParseFloat(b[1], 64)
		count, countErr := strconv.ParseInt(b[2], 10, 64)
		if err := errors.Join(err, countErr); err != nil {
			return sample{}, err
		}
		s.latencies.Add(time.Duration(milliseconds*float64(time.Millisecond)), count)
	}
	return s, errors.Join(errs[:]...)
}
