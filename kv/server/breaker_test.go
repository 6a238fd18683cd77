package server

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

// TestRangeWithoutQuorumFailsFast partitions two of three replicas. Requests must fail with a clear error, immediately
// once the breaker is open, and succeed again when the nodes return.
func TestRangeWithoutQuorumFailsFast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Minute)
		defer cancel()
		c, stop := routedCluster(t, ctx, nil)
		n := c.running()[0]
		if err := c.put(ctx, "\x04a", "1"); err != nil {
			t.Fatal(err)
		}
		send := func(kind kvpb.Kind) (time.Duration, error) {
			begin := time.Now()
			_, err := n.router.Send(ctx, &kvpb.BatchRequest{
				Requests: []kvpb.Request{{Kind: kind, Key: []byte("\x04a"), Value: []byte("2")}},
			})
			return time.Since(begin), err
		}
		c.setCut(2, true)
		c.setCut(3, true)
		var unknown *kvpb.AmbiguousResultError
		var unavailable *kvpb.UnavailableError
		took, err := send(kvpb.Put)
		if (!errors.As(err, &unknown) && !errors.As(err, &unavailable)) || took > 15*time.Second {
			t.Errorf("a write without a quorum: %v after %s", err, took)
		}
		begin := time.Now()
		for {
			took, err := send(kvpb.Get)
			if err == nil {
				// The lease has not run out yet.
				time.Sleep(100 * time.Millisecond)
				continue
			}
			if !errors.As(err, &unavailable) || took > 15*time.Second {
				t.Fatalf("a read without a quorum: %v after %s", err, took)
			}
			if took == 0 {
				t.Logf("reads fail at once %s after the write: %v", time.Since(begin), err)
				break
			}
			if time.Since(begin) > time.Minute {
				t.Fatal("reads do not fail at once")
			}
		}
		c.setCut(2, false)
		c.setCut(3, false)
		c.await("the range is served again", 20*time.Second, func() bool {
			_, err := send(kvpb.Get)
			return err == nil
		})
		stop()
		c.stopAll()
	})
}
