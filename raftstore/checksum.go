package raftstore

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/raftstore/engine"
)

// Replicas apply the same commands, so they hold the same. That it is so is
// checked now and then:
//
//	leaseholder ─ a command that names the check ─→ log ─→ each replica pins its State there
//	            ←─ reports: position, hash, statistics ──── and hashes it, paced
//
// Most replicas are right: one whose hash is alone differs by a corruption or a
// bug, and is not to be trusted (judge). What is done about it is decided above:
// kv/server has a follower removed and made anew from the others, and stops a node
// whose own replica is the one.

// Bounds of a check.
const (
	// checkBytesPerSecond is how fast a store hashes, for all checks together.
	checkBytesPerSecond = 32 << 20
	// checksAtOnce are the checks that a store takes part in at a time; others
	// are declined, since each keeps a state pinned.
	checksAtOnce = 2
	// checkPatience is how long reports are waited for beyond the time that hashing takes
	// here.
	checkPatience = 30 * time.Second
)

// checkReport is what a replica says of itself.
type checkReport struct {
	check uint64 // of which check; see Command.Check
	index uint64
	// sum is the hash of the range's replicated state; empty: it takes part in other
	// checks, or could not read its state, which problem says.
	sum     []byte
	problem string
	// kept are the statistics as commands have added them up.
	kept kvpb.RangeStatistics
}

func (c *checkReport) append(b []byte) []byte {
	b = protowire.AppendFixed64(b, c.check)
	b = protowire.AppendVarint(b, c.index)
	b = protowire.AppendBytes(b, c.sum)
	b = protowire.AppendString(b, c.problem)
	return protowire.AppendBytes(b, c.kept.Append(nil))
}

func (c *checkReport) decode(b []byte) error {
	r := cursor{b: b}
	c.check, c.index = r.fixed(), r.uint()
	c.sum = slices.Clone(r.bytes())
	c.problem = string(r.bytes())
	r.message(&c.kept)
	return r.err
}

// consistencyCheck is a check that this replica, as the leaseholder, asked for.
type consistencyCheck struct {
	id      uint64
	reports map[kvpb.ReplicaID]checkReport
	changed chan struct{} // holds a token when a report has come
	// measured is what Config.Measure found in this replica's content.
	measured kvpb.RangeStatistics
}

// Verdict is the outcome of a check.
type Verdict struct {
	// Agreeing replicas have the same content, as most do.
	Agreeing []kvpb.ReplicaDescriptor
	// Divergent replicas have another content than most, or can't read theirs.
	Divergent []kvpb.ReplicaDescriptor
	// Unheard replicas have not reported: nothing is known of them.
	Unheard []kvpb.ReplicaDescriptor
	// Undecided: contents differ, and none is that of most.
	Undecided bool
	// Statistics are those that commands have added up to, and Measured what
	// the leaseholder's content gives, at the same position in the log.
	Statistics, Measured kvpb.RangeStatistics
}

// judge compares the replicas' reports. Replicas that can't read their content
// are divergent whatever the others say.
func judge(members []kvpb.ReplicaDescriptor, reports map[kvpb.ReplicaID]checkReport) Verdict {
	var v Verdict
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
	// Most of those that reported, and at least two: one against another proves
	// nothing about which of them is right.
	decided := 2*votes[most] > heard
	v.Undecided = len(votes) > 1 && !decided
	for _, m := range members {
		r, ok := reports[m.Replica]
		switch {
		case ok && r.problem != "":
			v.Divergent = append(v.Divergent, m)
		case !ok || len(r.sum) == 0 || v.Undecided:
			v.Unheard = append(v.Unheard, m)
		case contentOf(r) == most:
			v.Agreeing = append(v.Agreeing, m)
		default:
			v.Divergent = append(v.Divergent, m)
		}
	}
	return v
}

// contentOf is what must be alike.
func contentOf(r checkReport) string {
	return string(binary.BigEndian.AppendUint64(nil, r.index)) + string(r.sum) + string(r.kept.Append(nil))
}

// CheckConsistency has all replicas of the range compare what they hold. To be
// called at the leaseholder. It takes as long as reading the range does at a
// gentle pace.
func (r *Replica) CheckConsistency(ctx context.Context) (Verdict, error) {
	if !r.store.Version.Active(version.ReplicaChecksums) {
		return Verdict{}, errors.New("not all nodes know of checks of consistency")
	}
	id := r.store.nextID.Add(1)
	check := &consistencyCheck{id: id, reports: map[kvpb.ReplicaID]checkReport{}, changed: make(chan struct{}, 1)}
	r.mu.Lock()
	if r.check != nil {
		r.mu.Unlock()
		return Verdict{}, ErrBusy
	}
	r.check = check
	r.mu.Unlock()
	defer func() {
		r.mu.Lock()
		r.check = nil
		r.mu.Unlock()
	}()
	members := r.Descriptor().Replicas
	p, err := r.Propose(ctx, &Command{LeaseSequence: r.view.Load().lease.Sequence, Check: id})
	if err != nil {
		return Verdict{}, err
	}
	if err := p.Wait(ctx); err != nil {
		return Verdict{}, err
	}
	return r.awaitReports(ctx, check, members)
}

func (r *Replica) awaitReports(
	ctx context.Context, check *consistencyCheck, members []kvpb.ReplicaDescriptor,
) (Verdict, error) {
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
			timer := time.NewTimer(checkPatience)
			defer timer.Stop()
			timeout = timer.C
		}
		select {
		case <-check.changed:
			continue
		case <-timeout:
		case <-ctx.Done():
			return Verdict{}, ctx.Err()
		case <-r.store.ctx.Done():
			return Verdict{}, errStopped
		}
		break
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	v := judge(members, check.reports)
	v.Statistics = check.reports[r.replicaID].kept
	v.Measured = check.measured
	return v, nil
}

// report takes in what a replica says of itself.
func (r *Replica) report(from kvpb.ReplicaID, report checkReport) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.check == nil || r.check.id != report.check {
		return
	}
	r.check.reports[from] = report
	select {
	case r.check.changed <- struct{}{}:
	default:
	}
}

// beginCheck pins State where the check's command was applied, and has it hashed in
// the background; driving is held.
func (r *Replica) beginCheck(c *Command) {
	if r.applied.index <= r.replayTo {
		return // of an earlier life
	}
	d := r.Descriptor()
	to, ok := replicaByID(d, c.proposer)
	if !ok {
		return
	}
	report := checkReport{check: c.Check, index: r.applied.index, kept: r.applied.stats}
	r.mu.Lock()
	check := r.check
	r.mu.Unlock()
	mine := check != nil && check.id == c.Check
	select {
	case r.store.checks <- struct{}{}:
	default:
		r.sendReport(to, report)
		return
	}
	pinned := r.store.Engines.State.NewEventuallyFileOnlySnapshot(r.pinnedRanges(d))
	started := r.store.spawn(func() {
		defer r.store.checks.release()
		defer pinned.Close()
		sum, err := r.store.HashContent(pinned, d)
		if err == nil && mine && r.store.Measure != nil {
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
		if report.sum = sum; err != nil {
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

// pinnedRanges are the keys of State that a range's snapshot is about.
func (r *Replica) pinnedRanges(d *kvpb.RangeDescriptor) []pebble.KeyRange {
	from, to := keys.ReplicaSpan(int64(r.id))
	ranges := []pebble.KeyRange{{Start: engine.AppendKey(nil, from), End: engine.AppendKey(nil, to)}}
	for _, s := range spansOf(d) {
		ranges = append(ranges, pebble.KeyRange{Start: s.from, End: s.to})
	}
	return ranges
}

// HashContent hashes a range's replicated state. An error that is not the
// store's end says that the state can't be read.
func (s *Store) HashContent(from engine.Reader, d *kvpb.RangeDescriptor) ([]byte, error) {
	hash := sha256.New()
	unpaid := 0
	for _, span := range spansOf(d) {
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
			if unpaid += len(key) + len(value); unpaid > 256<<10 {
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

// StopDivergent stops the store because its replica of the range, which holds
// the lease, has another content than most of the range's replicas.
func (r *Replica) StopDivergent() {
	r.store.fail(
		fmt.Errorf(
			"range %d: this store's replica %d has another content than most of the "+
				"range's replicas: "+"the disk or the memory may have corrupted it; start the node again, and the "+
				"others will replace the replica",
			r.id, r.replicaID,
		),
	)
}
