package main

import (
	"context"
	"time"

	"github.com/cairndb/cairn/cmd/workload"
)

// ycsbRows is the number of rows, of 1 kB each, in the YCSB table.
const ycsbRows = 100_000

func loadYCSB(ctx context.Context, s *server) error {
	pool, err := workload.Connect(ctx, s.url(), 1)
	if err != nil {
		return err
	}
	defer pool.Close()
	return workload.LoadYCSB(ctx, pool, ycsbRows)
}

func loadTPCC(ctx context.Context, s *server) error { return loadWarehouses(ctx, s, 10) }

func loadWarehouses(ctx context.Context, s *server, warehouses int) error {
	pool, err := workload.Connect(ctx, s.url(), 2)
	if err != nil {
		return err
	}
	defer pool.Close()
	return workload.LoadTPCC(ctx, pool, workload.SpecifiedTPCC(warehouses), func(string) {})
}

// checkTPCC counts the consistency conditions that hold. A violated condition is an error.
func checkTPCC(ctx context.Context, s *server, _ int, _ time.Duration) (sample, error) {
	pool, err := workload.Connect(ctx, s.url(), 1)
	if err != nil {
		return sample{}, err
	}
	defer pool.Close()
	hold := 0
	err = workload.CheckTPCC(ctx, pool, func(string) { hold++ })
	return sample{value: float64(hold)}, err
}

func ycsbJobs() []job {
	var all []job
	for _, mix := range []string{"A", "B", "C", "D", "E", "F"} {
		all = append(all, job{name: mix, unit: perSecond, clients: []int{chartClients},
			run: ours(func() (workload.Workload, error) {
				return workload.NewYCSB(mix)
			})})
	}
	return all
}

// ours returns a job that runs a workload of package cmd/workload.
func ours(choose func() (workload.Workload, error)) runner {
	return func(ctx context.Context, s *server, clients int, d time.Duration) (sample, error) {
		w, err := choose()
		if err != nil {
			return sample{}, err
		}
		pool, err := workload.Connect(ctx, s.url(), clients)
		if err != nil {
			return sample{}, err
		}
		defer pool.Close()
		done, err := workload.Run(ctx, pool, w, workload.Options{Clients: clients, Duration: d, Seed: uint64(s.turn)})
		if err != nil {
			return sample{}, err
		}
		return sample{value: done.Rate(), count: done.Latencies.Count(), latencies: &done.Latencies}, nil
	}
}
