package raftstore

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// This file implements the consistency check, which verifies that all replicas of a range hold the same data:
//
//	leaseholder ─ check command ─→ log ─→ each replica takes a Pebble snapshot at that index
//	            ←─ reports (index, hash, statistics) ─── and hashes it at a limited rate
//
// The majority is assumed to be right. A replica with a different hash has been corrupted by hardware or by a bug (see
// compareReports). Package kv/server acts on the result: it replaces a divergent follower, and stops the node if the
// leaseholder itself has diverged.

// Limits of consistency checks.
const (
	// checkBytesPerSecond is the rate at which a store hashes data, shared by all checks.
	checkBytesPerSecond = 32 << 20
	// maxConcurrentChecks is the number of checks that a store runs at a time. It declines others, because each check
	// pins a Pebble snapshot.
	maxConcurrentChecks = 2
	// checkReportTimeout is how long the leaseholder waits for other reports after it has finished its own.
	checkReportTimeout = 30 * time.Second
)

// consistencyCheck is a check that this replica started as the leaseholder.
type consistencyCheck struct {
	id      uint64
	reports map[kvpb.ReplicaID]checkReport
	changed chan struct{} // signaled when a report arrives
	// measured holds the statistics that Config.Measure computed from this replica's data.
	measured kvpb.RangeStatistics
}

// CheckResult is the outcome of a consistency check.
type CheckResult struct {
	// Agreeing replicas have the same data as the majority.
	Agreeing []kvpb.ReplicaDescriptor
	// Divergent replicas differ from the majority or cannot read their data.
	Divergent []kvpb.ReplicaDescriptor
	// Unknown replicas did not report a hash, or there was no majority to compare them with.
	Unknown []kvpb.ReplicaDescriptor
	// Undecided is set if the hashes differ and none of them has a majority.
	Undecided bool
	// Statistics holds the accumulated range statistics, and Measured those recomputed from the leaseholder's data at
	// the same log index.
	Statistics, Measured kvpb.RangeStatistics
}

// compareReports compares the replicas' reports. A replica that cannot read its data is always divergent.
func compareReports(members []kvpb.ReplicaDescriptor, reports map[kvpb.ReplicaID]checkReport) CheckResult {
	var v CheckResult
	votes := map[string]int{}
	heard := 0
	for _, m := range members {
		if r, ok := reports[m.Replica]; ok && len(r.sum) > 0 {
			votes[contentOf(r)]++
			heard++
		}
	}
	var most string
	for content, n := range votes {
		if n > votes[most] {
			most = content
		}
	}
	// A strict majority of the reports is required. One replica against another does not show which of them is right.
	decided := 2*votes[most] > heard
	v.Undecided = len(votes) > 1 && !decided
	for _, m := range members {
		r, ok := reports[m.Replica]
		switch {
		case ok && r.problem != "":
			v.Divergent = append(v.Divergent, m)
		case !ok || len(r.sum) == 0 || v.Undecided:
			v.Unknown = append(v.Unknown, m)
		case contentOf(r) == most:
			v.Agreeing = append(v.Agreeing, m)
		default:
			v.Divergent = append(v.Divergent, m)
		}
	}
	return v
}

// contentOf returns the parts of a report that must be equal on all replicas.
func contentOf(r checkReport) string {
	return string(binary.BigEndian.AppendUint64(nil, r.index)) + string(r.sum) + string(r.kept.Append(nil))
}

// CheckConsistency compares the data of all replicas of the range within b. It must be called on the leaseholder,
// and takes as long as reading that data at checkBytesPerSecond. It measures the statistics only of a whole range. It
// returns ErrBusy if another check is running.
func (r *Replica) CheckConsistency(ctx context.Context, b kvpb.Bounds) (CheckResult, error) {
	span := kvpb.Span{Key: b.Start, EndKey: b.End}
	id := r.store.nextID.Add(1)
	check := &consistencyCheck{id: id, reports: map[kvpb.ReplicaID]checkReport{}, changed: make(chan struct{}, 1)}
	r.mu.Lock()
	if r.mu.check != nil {
		r.mu.Unlock()
		return CheckResult{}, ErrBusy
	}
	r.mu.check = check
	r.mu.Unlock()
	defer func() {
		r.mu.Lock()
		r.mu.check = nil
		r.mu.Unlock()
	}()
	members := r.Descriptor().Replicas
	p, err := r.Propose(ctx, &Command{LeaseSequence: r.view.Load().lease.Sequence, Check: id, CheckSpan: &span})
	if err != nil {
		return CheckResult{}, err
	}
	if err := p.Wait(ctx); err != nil {
		return CheckResult{}, err
	}
	return r.awaitReports(ctx, check, members)
}

func (r *Replica) awaitReports(
	ctx context.Context, check *consistencyCheck, members []kvpb.ReplicaDescriptor,
) (CheckResult, error) {
	var timeout <-chan time.Time
	for {
		r.mu.Lock()
		_, self := check.reports[r.replicaID]
		complete := true
		for _, m := range members {
			_, ok := check.reports[m.Replica]
			complete = complete && ok
		}
		r.mu.Unlock()
		if complete {
			break
		}
		if self && timeout == nil {
			timer := time.NewTimer(checkReportTimeout)
			defer timer.Stop()
			timeout = timer.C
		}
		select {
		case <-check.changed:
			continue
		case <-timeout:
		case <-ctx.Done():
			return CheckResult{}, ctx.Err()
		case <-r.store.ctx.Done():
			return CheckResult{}, errStopped
		}
		break
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	v := compareReports(members, check.reports)
	v.Statistics = check.reports[r.replicaID].kept
	v.Measured = check.measured
	return v, nil
}

// report records another replica's report, or this replica's own.
func (r *Replica) report(from kvpb.ReplicaID, report checkReport) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.mu.check == nil || r.mu.check.id != report.check {
		return
	}
	r.mu.check.reports[from] = report
	select {
	case r.mu.check.changed <- struct{}{}:
	default:
	}
}

// beginCheck takes a Pebble snapshot at the check command's index and hashes it in the background. The caller holds
// raftMu.
func (r *Replica) beginCheck(c *Command) {
	if r.raftMu.applied.index <= r.replayTo {
		return // The check was started before the store restarted.
	}
	d := r.Descriptor()
	to, ok := replicaByID(d, c.proposer)
	if !ok {
		return
	}
	report := checkReport{check: c.Check, index: r.raftMu.applied.index, kept: r.raftMu.applied.stats}
	r.mu.Lock()
	check := r.mu.check
	r.mu.Unlock()
	mine := check != nil && check.id == c.Check
	part := *d
	if c.CheckSpan != nil {
		part.Start, part.End = keys.Later(d.Start, c.CheckSpan.Key), keys.Earlier(d.End, c.CheckSpan.EndKey)
	}
	whole := bytes.Equal(part.Start, d.Start) && bytes.Equal(part.End, d.End)
	if r.HasGaps() || bytes.Compare(part.Start, part.End) >= 0 {
		r.sendReport(to, report)
		return
	}
	select {
	case r.store.checks <- struct{}{}:
	default:
		r.sendReport(to, report)
		return
	}
	pinned := r.store.Engines.State.NewEventuallyFileOnlySnapshot(r.pinnedRanges(&part))
	started := r.store.spawn(func() {
		defer r.store.checks.release()
		defer pinned.Close()
		sum, err := r.store.HashContent(pinned, &part)
		if err == nil && mine && whole && r.store.Measure != nil {
			var measured kvpb.RangeStatistics
			if measured, err = r.store.Measure(pinned, d); err == nil {
				r.mu.Lock()
				check.measured = measured
				r.mu.Unlock()
			}
		}
		if errors.Is(err, context.Canceled) || errors.Is(err, errStopped) {
			return
		}
		report.sum = sum
		if err != nil {
			report.sum, report.problem = nil, err.Error()
		}
		r.sendReport(to, report)
	})
	if !started {
		r.store.checks.release()
		pinned.Close()
	}
}

func (r *Replica) sendReport(to kvpb.ReplicaDescriptor, report checkReport) {
	if to.Replica == r.replicaID {
		r.report(r.replicaID, report)
		return
	}
	r.store.Transport.Send(to.Store, []Message{
		{Range: r.id, From: r.Self(), To: to, Raft: &raftpb.Message{}, report: &report},
	})
}

// pinnedRanges returns the spans of the state engine that cover a replica's data and metadata.
func (r *Replica) pinnedRanges(d *kvpb.RangeDescriptor) []pebble.KeyRange {
	from, to := keys.ReplicaSpan(int64(r.id))
	ranges := []pebble.KeyRange{{Start: engine.AppendKey(nil, from), End: engine.AppendKey(nil, to)}}
	for _, s := range engineSpans(d.Bounds().Extent()) {
		ranges = append(ranges, pebble.KeyRange{Start: s.from, End: s.to})
	}
	return ranges
}

// HashContent hashes a range's replicated state. Any error other than the store stopping means that the state is
// unreadable.
func (s *Store) HashContent(from engine.Reader, d *kvpb.RangeDescriptor) ([]byte, error) {
	hash := sha256.New()
	unpaid := 0
	global, err := engine.Spans(from, d.Bounds())
	if err != nil {
		return nil, err
	}
	for _, span := range engineSpans(global...) {
		iter, err := from.NewIter(&pebble.IterOptions{LowerBound: span.from, UpperBound: span.to})
		if err != nil {
			return nil, err
		}
		var lengths [16]byte
		for iter.First(); iter.Valid() && err == nil; iter.Next() {
			key, value := iter.Key(), iter.Value()
			binary.BigEndian.PutUint64(lengths[:], uint64(len(key)))
			binary.BigEndian.PutUint64(lengths[8:], uint64(len(value)))
			hash.Write(lengths[:])
			hash.Write(key)
			hash.Write(value)
			unpaid += len(key) + len(value)
			if unpaid > 256<<10 {
				err = s.hashing.wait(s.ctx, unpaid)
				unpaid = 0
			}
		}
		if err := errors.Join(err, iter.Error(), iter.Close()); err != nil {
			return nil, err
		}
	}
	return hash.Sum(nil), nil
}

// StopDivergent stops the store because this replica, which holds the lease, differs from the majority of the range's
// replicas.
func (r *Replica) StopDivergent() {
	r.store.fail(
		fmt.Errorf(
			"range %d: replica %d on this store differs from the majority of the "+
				"range's replicas: the disk or the memory may have corrupted it; restart the node, and the "+
				"others will replace the replica",
			r.id, r.replicaID,
		),
	)
}
