package sim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn/rangefeed"
)

// TestIdleRangesStayQuiescentUnderAFeed follows many idle ranges. The feed must advance without Raft entries in them.
func TestIdleRangesStayQuiescentUnderAFeed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const ranges = 20
		c := cluster.Start(t, cluster.Options{Nodes: 3, Seed: 1})
		prefix := keys.Table(4_000_000)
		for i := range ranges {
			if err := c.Split(t.Context(), append(bytes.Clone(prefix), byte(i))); err != nil {
				t.Fatal(err)
			}
		}
		n := c.Machines()[0].Node()
		awake := func() (count int) {
			for _, m := range c.Machines() {
				count += m.Node().Server().Statistics().Unquiesced
			}
			return count
		}
		began, enough := n.DB().Clock().Now(), errors.New("enough")
		err := rangefeed.Run(t.Context(), rangefeed.Config{
			DB: n.DB(), Memory: unlimited{}, Spans: []kvpb.Span{{Key: prefix, EndKey: keys.PrefixEnd(prefix)}},
			Since: began, Lag: 500 * time.Millisecond, Interval: 150 * time.Millisecond,
			End: func(context.Context, hlc.Timestamp) (hlc.Timestamp, error) { return hlc.Timestamp{}, nil },
			OnResolved: func(_ context.Context, at hlc.Timestamp) error {
				// The first seconds elect leaders. Later only the few ranges of system data may be awake.
				if count := awake(); began.Add(15*time.Second).Less(at) && count >= ranges {
					return fmt.Errorf("%d replicas are awake", count)
				}
				if began.Add(25 * time.Second).Less(at) {
					return enough
				}
				return nil
			},
		})
		if !errors.Is(err, enough) {
			t.Fatal(err)
		}
	})
}

type unlimited struct{}

func (unlimited) Grow(int64) error { return nil }
func (unlimited) Shrink(int64)     {}
