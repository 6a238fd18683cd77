package main

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/harness/usage"
)

// memory measures the memory of the largest node.
func memory(_ context.Context, s *server, _ int, _ time.Duration) (sample, error) {
	most := int64(0)
	for _, pid := range s.pids() {
		bytes, err := usage.Memory(pid)
		if err != nil {
			return sample{}, err
		}
		most = max(most, bytes)
	}
	return sample{value: float64(most) / (1 << 20)}, nil
}

// aftermath is the time that a server gets for background work after a workload, such as flushes and vacuum.
const aftermath = 45 * time.Second

// idleCPU measures the processor time of all nodes, starting when they have been idle for aftermath.
func idleCPU(ctx context.Context, s *server, _ int, d time.Duration) (sample, error) {
	select {
	case <-ctx.Done():
	case <-time.After(aftermath - time.Since(s.used)):
	}
	before, err := s.cpu()
	if err != nil {
		return sample{}, err
	}
	began := time.Now()
	select {
	case <-ctx.Done():
		return sample{}, context.Cause(ctx)
	case <-time.After(d):
	}
	after, err := s.cpu()
	return sample{value: 100 * (after - before).Seconds() / time.Since(began).Seconds()}, err
}

// firstAnswer measures the time from restarting a node to the result of the first query on its data.
func firstAnswer(ctx context.Context, s *server, _ int, _ time.Duration) (sample, error) {
	took, err := s.restart(ctx, "SELECT abalance FROM pgbench_accounts WHERE aid = 1")
	return sample{value: took.Seconds()}, err
}

// restart restarts the first node, and returns the time from its start until it has answered a query for an integer.
func (s *server) restart(ctx context.Context, query string) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := s.stop(); err != nil {
		return 0, err
	}
	began := time.Now()
	if err := s.start(); err != nil {
		return 0, err
	}
	for {
		conn, err := pgx.Connect(ctx, s.urls[0])
		if err == nil {
			err = conn.QueryRow(ctx, query).Scan(new(int))
			conn.Close(ctx)
		}
		if err == nil {
			return time.Since(began), nil
		}
		select {
		case <-ctx.Done():
			return 0, err
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// memoryAfter runs TPC-B with 8 clients and returns the server's peak memory. It fails if the live heap grew from the
// third quarter of the run to the fourth, which suggests a leak.
func memoryAfter(ctx context.Context, s *server, _ int, d time.Duration) (sample, error) {
	const steps, tolerated = 40, 1.1
	most, smallest := 0.0, map[int]float64{} // minimum heap size in each quarter
	for i := range steps {
		if _, err := pgbench("-M", "prepared")(ctx, s, chartClients, d/steps); err != nil {
			return sample{}, err
		}
		now, err := memory(ctx, s, 0, 0)
		if err != nil {
			return sample{}, err
		}
		most = max(most, now.value)
		quarter := 4 * i / steps
		if heap, known := s.heap(); known && (smallest[quarter] == 0 || heap < smallest[quarter]) {
			smallest[quarter] = heap
		}
	}
	if smallest[3] > tolerated*smallest[2] {
		return sample{value: most}, fmt.Errorf("the heap grew from %.0f to %.0f MiB in the second half",
			smallest[2]/(1<<20), smallest[3]/(1<<20))
	}
	return sample{value: most}, nil
}
