package timeline

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

const (
	// maxTimelines bounds a History. A mark in a forgotten timeline counts as foreign, which is safe.
	maxTimelines = 1024
	nameLength   = 12
	// maxRuns bounds present.Runs.
	maxRuns = 8
)

// Keeper reads and extends the history of a cluster. Each process needs its own. It is safe for concurrent use.
type Keeper struct {
	db      *txn.DB
	started hlc.Timestamp
	// attempts counts the transactions that Mark has begun.
	attempts atomic.Int64

	turn chan struct{} // holds a token while Mark uses the fields below
	// latest is the result of the last attempt that has succeeded, whose number is succeeded.
	latest    History
	succeeded int64
}

// NewKeeper returns the keeper of a process that has just started.
func NewKeeper(db *txn.DB) *Keeper {
	return &Keeper{db: db, started: db.Clock().Now(), turn: make(chan struct{}, 1)}
}

// HasRunSince reports whether this process was running at a timestamp, so that it cannot serve a later copy.
func (k *Keeper) HasRunSince(at hlc.Timestamp) bool { return k.started.LessEq(at) }

// present is the value of keys.Timeline. The earlier timelines change rarely, so they have a key of their own.
type present struct {
	Mark Mark `json:"mark"`
	// Recovery is the ID of the cluster's last recovery before the mark.
	Recovery string `json:"recovery,omitempty"`
	// Runs are the latest intervals from the start of a process to a mark of it. They are disjoint and in order.
	Runs []run `json:"runs"`
}

type run struct {
	From hlc.Timestamp `json:"from"`
	To   hlc.Timestamp `json:"to"`
}

// addRun adds an interval that ends now.
func (p *present) addRun(r run) {
	for len(p.Runs) > 0 && r.From.LessEq(p.Runs[len(p.Runs)-1].To) {
		last := p.Runs[len(p.Runs)-1]
		r, p.Runs = run{r.From.Min(last.From), r.To.Max(last.To)}, p.Runs[:len(p.Runs)-1]
	}
	p.Runs = append(p.Runs[max(0, len(p.Runs)+1-maxRuns):], r)
}

// read returns the stored state, without anything from before the last recovery.
func read(ctx context.Context, t *txn.Txn, lock kvpb.LockStrength) (h History, p present, _ error) {
	responses, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{
		{Kind: kvpb.Get, Key: keys.ClusterState},
		{Kind: kvpb.Get, Key: keys.Timeline, Lock: lock},
		{Kind: kvpb.Get, Key: keys.PastTimelines},
	}})
	if err != nil {
		return nil, p, err
	}
	var state struct {
		Recovery string `json:"recovery"`
	}
	for i, into := range []any{&state, &p, &h} {
		if responses[i].Value == nil {
			continue
		}
		if err := json.Unmarshal(responses[i].Value, into); err != nil {
			return nil, p, err
		}
	}
	if p.Mark.IsZero() || p.Recovery != state.Recovery {
		return nil, present{Recovery: state.Recovery}, nil
	}
	return append(h, p.Mark), p, nil
}

// History returns the cluster's history. Read the marks that are to be compared with it first, because it lacks those
// that the cluster makes later.
func (k *Keeper) History(ctx context.Context) (History, error) {
	h, _, err := k.load(ctx)
	return h, err
}

// WasRunning reports whether the cluster is known to have been running at a timestamp. That is never so for the time
// that it has lost by being put back. It is a weaker test than a mark, because a clone can run at the same time.
func (k *Keeper) WasRunning(ctx context.Context, at hlc.Timestamp) (bool, error) {
	if mayRecur(k.db.Clock().Calendar(), at) {
		return false, nil
	}
	if k.HasRunSince(at) {
		return true, nil
	}
	_, p, err := k.load(ctx)
	return slices.ContainsFunc(p.Runs, func(r run) bool { return r.From.LessEq(at) && at.LessEq(r.To) }), err
}

// mayRecur reports whether a store that was put back may have passed through a timestamp of its lost history again.
// With a lead, a store resumes at its stored time, and the lost history is ahead of that by the lead that is used up.
func mayRecur(c hlc.Calendar, at hlc.Timestamp) bool {
	for i, resumed := range c {
		usedUp := c[:i].Last().Lead - resumed.Lead
		if resumed.To <= at.WallTime && at.Add(-usedUp).WallTime < resumed.To {
			return true
		}
	}
	return false
}

func (k *Keeper) load(ctx context.Context) (h History, p present, _ error) {
	options := txn.Options{Name: "timeline", ReadOnly: true}
	err := k.db.Run(ctx, options, func(ctx context.Context, t *txn.Txn) (err error) {
		h, p, err = read(ctx, t, kvpb.LockNone)
		return err
	})
	return h, p, err
}

// Mark commits a mark, and returns the history that ends with it. Concurrent calls may share one.
func (k *Keeper) Mark(ctx context.Context) (History, error) {
	earlier := k.attempts.Load()
	select {
	case k.turn <- struct{}{}:
		defer func() { <-k.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if k.succeeded > earlier {
		return k.latest, nil
	}
	attempt := k.attempts.Add(1)
	var h History
	err := k.db.Run(ctx, txn.Options{Name: "timeline"}, func(ctx context.Context, t *txn.Txn) (err error) {
		h, err = k.extend(ctx, t)
		return err
	})
	if err != nil {
		return nil, err
	}
	k.latest, k.succeeded = h, attempt
	return h, nil
}

// extend adds a mark to the stored history.
func (k *Keeper) extend(ctx context.Context, t *txn.Txn) (History, error) {
	h, p, err := read(ctx, t, kvpb.LockUpdate)
	if err != nil {
		return nil, err
	}
	if k.latest == nil || len(h) == 0 {
		h = h[max(0, len(h)+1-maxTimelines):]
		if err := put(ctx, t, keys.PastTimelines, h); err != nil {
			return nil, err
		}
		h = append(h, Mark{strings.ToLower(rand.Text()[:nameLength]), h.Last().Number})
	}
	h[len(h)-1].Number++
	p.Mark = h.Last()
	p.addRun(run{k.started, k.db.Clock().Now()})
	return h, put(ctx, t, keys.Timeline, p)
}

func put(ctx context.Context, t *txn.Txn, key []byte, value any) error {
	body, err := json.Marshal(value)
	if err != nil {
		return err
	}
	_, err = t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Put, Key: key, Value: body}}})
	return err
}
