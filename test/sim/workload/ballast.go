package workload

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/sim/check"
	"github.com/cairndb/cairn/txn"
)

// Ballast writes so much data at the start, inside and outside of colocated indexes, that ranges are large under tiny
// limits. Its clients check that none of it is ever missing or changed.
type Ballast struct {
	history history[ballastRead]
}

type ballastRead struct {
	Number int
	Intact bool
}

const ballastValues = 120

func ballastPair(n int) (k, value []byte) {
	value = bytes.Repeat([]byte{byte(n)}, 4<<10)
	if n%3 == 0 {
		return key(fmt.Sprintf("ballast/%03d", n)), value
	}
	return append(tenantKey(1000+n%3, n%7), byte(n)), value
}

// Name implements Workload.
func (*Ballast) Name() string { return "ballast" }

// SplitKeys implements Workload.
func (*Ballast) SplitKeys() [][]byte { return [][]byte{key("ballast/")} }

// Setup implements Workload.
func (*Ballast) Setup(ctx context.Context, e *Env) error {
	return e.must(ctx, func(ctx context.Context, t *txn.Txn) (err error) {
		for n := 0; n < ballastValues && err == nil; n++ {
			k, value := ballastPair(n)
			err = put(ctx, t, k, value)
		}
		return err
	})
}

func (w *Ballast) read(ctx context.Context, e *Env, t *txn.Txn, n int) error {
	k, want := ballastPair(n)
	value, err := get(ctx, t, k, kvpb.LockNone)
	if err == nil {
		w.history.add(e, ballastRead{n, bytes.Equal(value, want)})
	}
	return err
}

// Operate implements Workload.
func (w *Ballast) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	c := &client{env: e, random: random, id: id}
	c.transact(ctx, txn.Options{}, func(ctx context.Context, t *txn.Txn) error {
		return w.read(ctx, e, t, random.IntN(ballastValues))
	})
}

// Finish implements Workload.
func (w *Ballast) Finish(ctx context.Context, e *Env) error {
	return e.must(ctx, func(ctx context.Context, t *txn.Txn) (err error) {
		for n := 0; n < ballastValues && err == nil; n++ {
			err = w.read(ctx, e, t, n)
		}
		return err
	})
}

// Check implements Workload.
func (w *Ballast) Check() *check.Anomaly {
	for _, read := range w.history.all {
		if !read.Intact {
			return &check.Anomaly{Name: fmt.Sprintf("value %d is missing or changed", read.Number)}
		}
	}
	return nil
}

// Operations implements Workload.
func (w *Ballast) Operations() int { return w.history.len() }
