package schemachange

import (
	"bytes"
	"context"
	"slices"
	"sync"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// splitAt splits the ranges of a table or index where given values of its
// first key columns would stand, or with Undo lets those bounds go: ranges that
// stay small are merged there by and by. It takes effect at once.
func (env *Env) splitAt(ctx context.Context, s *parser.SplitAt) error {
	var t *catalog.Table
	var ix *catalog.Index
	var err error
	if s.Index {
		t, ix, err = env.Catalog.Index(ctx, nameOf(s.Table))
		if err == nil && t == nil {
			err = env.at(catalog.UndefinedTable(nameOf(s.Table)), s.Table.Position)
		}
		if err != nil {
			return err
		}
		if err := env.requireOwner(t); err != nil {
			return err
		}
	} else {
		if t, err = env.findTable(ctx, s.Table, false); err != nil {
			return err
		}
		ix = &t.Primary
	}
	if env.Catalog.Created(t.ID) {
		return pgerror.New(pgerror.ObjectNotInPrerequisiteState,
			"cannot split a table in the transaction that creates it")
	}
	layout := rowenc.NewLayout(t, ix)
	c := env.planContext(ctx)
	keys := make([][]byte, 0, len(s.Rows))
	for _, row := range s.Rows {
		if len(row) == 0 || len(row) > len(ix.Columns) {
			return pgerror.Newf(pgerror.Syntax, "SPLIT AT needs between 1 and %d values", len(ix.Columns))
		}
		values := make([]types.Datum, len(row))
		for i, e := range row {
			value, _, err := bind.TableExpression(c, nil, e, t.Column(ix.Columns[i].Column).Type, "SPLIT AT")
			if err != nil {
				return err
			}
			if values[i], err = env.evaluate(ctx, value); err != nil {
				return err
			}
		}
		key, _, err := layout.AppendPartialKey(nil, values)
		if err != nil {
			return err
		}
		keys = append(keys, key)
	}
	kind := kvpb.AdminSplit
	if s.Undo {
		kind = kvpb.AdminUnsplit
	}
	return env.setBounds(ctx, kind, keys)
}

// boundsAtOnce is how many bounds between ranges one statement asks for at a time.
const boundsAtOnce = 16

// setBounds has ranges split at keys, or lets those bounds go, several at a time.
func (env *Env) setBounds(ctx context.Context, kind kvpb.Kind, keys [][]byte) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	slices.SortFunc(keys, bytes.Compare)
	next := make(chan []byte, len(keys))
	for _, i := range halving(len(keys)) {
		next <- keys[i]
	}
	close(next)
	var asking sync.WaitGroup
	for range min(boundsAtOnce, len(keys)) {
		asking.Go(func() {
			for key := range next {
				if ctx.Err() != nil {
					return
				}
				_, err := env.DB.NonTransactional().Send(ctx, &kvpb.BatchRequest{
					Requests: []kvpb.Request{{Kind: kind, Key: key, Admin: &kvpb.AdminArgs{SplitKey: key}}}})
				if err != nil {
					cancel(err)
				}
			}
		})
	}
	asking.Wait()
	return context.Cause(ctx)
}

// halving returns the numbers below n so that each halves what those before it have
// left whole: splits in that order are of different ranges.
func halving(n int) []int {
	type part struct{ from, to int }
	order := make([]int, 0, n)
	for parts := []part{{0, n}}; len(parts) > 0; parts = parts[1:] {
		p := parts[0]
		if p.from == p.to {
			continue
		}
		middle := (p.from + p.to) / 2
		order = append(order, middle)
		parts = append(parts, part{p.from, middle}, part{middle + 1, p.to})
	}
	return order
}
