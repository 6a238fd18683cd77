package node

import (
	"context"
	"math/rand/v2"
	"runtime"
	"sync"
	"syscall"
	"time"

	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// syncMeter measures the syncs of the Raft log. It is safe for concurrent use.
type syncMeter struct {
	mu                sync.Mutex
	sum, sumOfSquares float64       // guarded by mu; of the durations since the last take
	last              time.Duration // guarded by mu; the last result of take
}

func (m *syncMeter) observe(d time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sum += float64(d)
	m.sumOfSquares += float64(d) * float64(d)
}

// take returns the mean and the total duration of the syncs since the last call. In the mean, each is weighted by its
// duration, because a long one delays more commits than a short one. Without any syncs it repeats the last mean.
func (m *syncMeter) take() (mean, total time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.sum > 0 {
		m.last = time.Duration(m.sumOfSquares / m.sum)
	}
	total = time.Duration(m.sum)
	m.sum, m.sumOfSquares = 0, 0
	return m.last, total
}

// watchSpeed measures the node's delays and compares them with those of its peers, until ctx ends.
func (n *Node) watchSpeed(ctx context.Context) {
	var detector cluster.SlownessDetector
	for reported := kvpb.Healthy; ctx.Err() == nil; {
		var peers []cluster.Delays
		for _, s := range n.directory.Nodes() {
			if s.ID != n.identity.Node && s.Live {
				peers = append(peers, s.Delays)
			}
		}
		var sample cluster.Delays
		if len(peers) > 0 && n.config.ProcessorWait == nil {
			sample.Processor = measureProcessorWait(ctx)
		} else if hlc.Sleep(ctx, n.clock.InStep(time.Second)) == nil && len(peers) > 0 {
			sample.Processor = n.config.ProcessorWait()
		}
		var syncTime time.Duration
		sample.Sync, syncTime = n.timings.syncs.take()
		if running, ok := n.engines.OldestOperation(); ok && time.Since(running.Began) >= cluster.MinHang {
			sample.Sync = max(sample.Sync, time.Since(running.Began))
			syncTime += time.Since(running.Began)
		}
		own, condition := detector.Observe(time.Now(), sample, syncTime, peers)
		n.delays.Store(&own)
		n.kv.SetSlow(condition)
		switch {
		case (condition == kvpb.Healthy) == (reported == kvpb.Healthy):
		case condition == kvpb.Healthy:
			n.config.Logger.Info("this node is no longer slow, and takes leases again")
		default:
			n.config.Logger.Warn("this node is much slower than its peers, and gives its leases away",
				"condition", condition.String(), "sync", own.Sync, "processorWait", own.Processor)
		}
		reported = condition
	}
}

const (
	// wakeupsPerSample is the number of timers in a second whose lateness is measured.
	wakeupsPerSample = 4
	// timeSlice is how long Go lets a goroutine compute before a timer can run.
	timeSlice = 20 * time.Millisecond
)

// measureProcessorWait sleeps for about a second, and returns how late the latest of several timers was. Their
// durations are random, so that they cannot keep in step with the periods of a processor quota. A process that gets a
// quarter of its processors or more is busy and not starved, so a time slice counts for little.
func measureProcessorWait(ctx context.Context) (latest time.Duration) {
	began, used := time.Now(), processorTime()
	for range wakeupsPerSample {
		const mean = time.Second / wakeupsPerSample
		due := time.Now().Add(mean/2 + rand.N(mean))
		if hlc.Sleep(ctx, time.Until(due)) == nil {
			latest = max(latest, time.Since(due))
		}
	}
	if 4*(processorTime()-used) >= time.Since(began)*time.Duration(runtime.GOMAXPROCS(0)) {
		return max(latest-timeSlice, latest/4)
	}
	return latest
}

// processorTime returns the processor time that the process has used.
func processorTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // It fails only for invalid arguments.
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
