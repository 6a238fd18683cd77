package main

import (
	"context"
	"time"

	"github.com/cairndb/cairn/cmd/workload"
)

// family is a group of workloads that run one after the other on the same servers and data.
type family struct {
	name string
	// nodes is the cluster size to use, or 0 for the sizes that the options select.
	nodes int
	// needs names a required program, and from the package that provides it.
	needs, from string
	// flags holds Cairn's non-default flags and PostgreSQL's non-default settings.
	flags [2][]string
	// more, if set, starts a third server to compare with.
	more func(*owner, int, ...string) *server
	// alone is true if only Cairn is measured.
	alone bool
	// long is true if the family runs only when it is selected explicitly.
	long      bool
	load      func(context.Context, *server) error
	workloads []job
}

// job is one workload.
type job struct {
	name string
	unit string // unit of the measured value
	// clients lists the client counts, or is nil for those that the options select. A job without clients has the
	// single count 0.
	clients  []int
	duration time.Duration // 0 selects the duration from the options
	// before, if set, prepares each run. It is not measured.
	before func(context.Context, *server) error
	run    runner
}

// runner runs a workload once.
type runner = func(ctx context.Context, s *server, clients int, d time.Duration) (sample, error)

// sample is one run of a job.
type sample struct {
	value     float64
	count     int64 // of transactions or rows, 0 where there are none
	failed    int64
	latencies *workload.Histogram // nil where none are measured
	givenUp   bool                // the job timed out and is not repeated
	rowsRead  float64             // table rows and index entries, 0 where they are not counted
}

const (
	perSecond     = "transactions/s"
	rowsPerSecond = "rows/s"
	seconds       = "s"
	milliseconds  = "ms"
	mebibytes     = "MiB"
	coreShare     = "% of a core"
)

// families, between spreadFamilies and scalingFamilies, lists all workloads of bench-oltp in order.
var families = []family{
	{name: "pgbench", needs: "pgbench", from: "PostgreSQL", load: loadPgbench, workloads: pgbenchJobs()},
	{name: "bulk", nodes: 1, needs: "pgbench", from: "PostgreSQL", load: loadPgbench, workloads: []job{
		{name: "COPY", unit: rowsPerSecond, clients: []int{1}, run: copyRows("")},
		{name: "COPY into a primary key", unit: rowsPerSecond, clients: []int{1}, run: copyRows(", PRIMARY KEY (aid)")},
		{name: "CREATE INDEX", unit: rowsPerSecond, clients: []int{1}, run: createIndex},
	}},
	{name: "sysbench", needs: "sysbench", from: "Debian's sysbench", load: loadSysbench, workloads: sysbenchJobs()},
	queueFamily,
	beyondCacheFamily,
	{name: "YCSB", load: loadYCSB, workloads: ycsbJobs()},
	{name: "TPC-C", load: loadTPCC, workloads: []job{
		{
			name: "10 warehouses", unit: perSecond, clients: []int{chartClients},
			run: ours(func() (workload.Workload, error) { return &workload.TPCC{}, nil }),
		},
		{name: "TPC-C consistency conditions met", unit: "of 12", clients: []int{0}, run: checkTPCC},
	}},
	{name: "an hour", nodes: 1, long: true, alone: true, needs: "pgbench", from: "PostgreSQL",
		load:  loadPgbench,
		flags: [2][]string{{"--cache=256MiB"}}, workloads: []job{
			{name: "memory after TPC-B", unit: mebibytes, clients: []int{0}, duration: time.Hour, run: memoryAfter},
		}},
}
