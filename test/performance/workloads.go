package main

import (
	"context"
	"time"

	"github.com/cairndb/cairn/cmd/workload"
)

// family is workloads that share a load: they run one after the other on the
// same servers.
type family struct {
	name string
	// nodes is how many nodes it is measured with, 0 for whatever is chosen.
	nodes int
	// needs names a program that must be there, and from what brings it.
	needs, from string
	// flags are Cairn's, and settings of PostgreSQL, that are not as by default.
	flags [2][]string
	// more starts a third server, which is measured beside the two if it can be had.
	more func(*owner, int, ...string) *server
	// alone is for what PostgreSQL is not measured with.
	alone bool
	// long is for what takes so long that it is only measured if it is asked for.
	long      bool
	load      func(context.Context, *server) error
	workloads []job
}

// job is one workload.
type job struct {
	name string
	unit string // what its value counts: more is better where it is a rate
	// clients are how many it is measured with, nil for the chosen ones. A job that
	// has no clients has the one number 0.
	clients  []int
	duration time.Duration // 0: as chosen
	run      func(ctx context.Context, s *server, clients int, d time.Duration) (sample, error)
}

// sample is one run of a job.
type sample struct {
	value     float64
	count     int64 // of transactions or rows, 0 where there are none
	failed    int64
	latencies *workload.Histogram // nil where none are measured
	givenUp   bool                // after so long that it is not run again
}

const (
	perSecond     = "transactions/s"
	rowsPerSecond = "rows/s"
	seconds       = "s"
	milliseconds  = "ms"
	mebibytes     = "MiB"
	coreShare     = "% of a core"
)

// families and then scalingFamilies are all that can be measured, in that order.
var families = []family{
	{name: "pgbench", needs: "pgbench", from: "Debian's postgresql-15", load: loadPgbench, workloads: pgbenchJobs()},
	{name: "bulk", nodes: 1, needs: "pgbench", from: "Debian's postgresql-15", load: loadPgbench, workloads: []job{
		{name: "COPY", unit: rowsPerSecond, clients: []int{1}, run: copyRows("")},
		{name: "COPY into a primary key", unit: rowsPerSecond, clients: []int{1}, run: copyRows(", PRIMARY KEY (aid)")},
		{name: "CREATE INDEX", unit: rowsPerSecond, clients: []int{1}, run: createIndex},
	}},
	{name: "sysbench", needs: "sysbench", from: "Debian's sysbench", load: loadSysbench, workloads: sysbenchJobs()},
	{name: "YCSB", load: loadYCSB, workloads: ycsbJobs()},
	{name: "TPC-C", load: loadTPCC, workloads: []job{
		{
			name: "10 warehouses", unit: perSecond, clients: []int{chartClients},
			run: ours(func() (workload.Workload, error) { return &workload.TPCC{}, nil }),
		},
		{name: "conditions of consistency that hold", unit: "of 12", clients: []int{0}, run: checkTPCC},
	}},
	{name: "an hour", nodes: 1, long: true, alone: true, needs: "pgbench", from: "Debian's postgresql-15",
		load:  loadPgbench,
		flags: [2][]string{{"--cache=256MiB"}}, workloads: []job{
			{name: "memory after TPC-B", unit: mebibytes, clients: []int{0}, duration: time.Hour, run: memoryAfter},
		}},
}
