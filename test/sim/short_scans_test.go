package sim

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/kv/kvpb"
)

// TestScansThatPostponeTheBarrier runs short and long scans of two leaseholders at READ COMMITTED, while a writer moves
// amounts between their first and last rows. No scan may fail, see half of a transfer, or miss an acknowledged one.
func TestScansThatPostponeTheBarrier(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster.Start(t, cluster.Options{Nodes: 3, Seed: 1})
		writer, reader := connectTo(t, c, 0), connectTo(t, c, 1)
		writer.rows("CREATE TABLE s (k int PRIMARY KEY, v int); INSERT INTO s SELECT generate_series(-400, 400), 0")
		writer.rows("ALTER TABLE s SPLIT AT VALUES (-400), (0)")
		writer.rows("ANALYZE s")
		c.Await("leases on the other two nodes", func(ctx context.Context) bool {
			ranges, err := c.Ranges(ctx)
			last, machines := len(ranges)-1, c.Machines()
			return err == nil && last > 0 &&
				c.TransferLease(ctx, ranges[last-1].Start, kvpb.StoreID(machines[0].ID())) == nil &&
				c.TransferLease(ctx, ranges[last].Start, kvpb.StoreID(machines[2].ID())) == nil
		})
		setRoundTrip(c, 4*time.Millisecond)
		var transfers atomic.Int64
		var done atomic.Bool
		var writing sync.WaitGroup
		defer writing.Wait()
		defer done.Store(true)
		writing.Go(func() {
			for !done.Load() {
				_, err := writer.conn.Exec(t.Context(), "UPDATE s SET v = v + sign(k) WHERE k IN (-400, -5, 5, 400)")
				if err != nil {
					t.Error(err)
					return
				}
				transfers.Add(1)
			}
		})
		reader.rows("BEGIN ISOLATION LEVEL READ COMMITTED")
		for i := range 12 {
			// Each new statement has a generic plan that expects a short scan, and has not met a long one yet.
			query := fmt.Sprintf("SELECT count(*), sum(v), max(v) AS m%d FROM s WHERE k BETWEEN $1 AND $2", i)
			for _, bound := range []int64{5, 5, 5, 5, 5, 5, 127, 400, 400, 5} {
				var count, sum, seen int64
				least := transfers.Load()
				row := reader.conn.QueryRow(t.Context(), query, pgx.QueryExecModeCacheStatement, -bound, bound)
				if err := row.Scan(&count, &sum, &seen); err != nil || count != 2*bound+1 || sum != 0 || seen < least {
					t.Fatalf("bound %d: %d rows, sum %d, %d of %d transfers: %v", bound, count, sum, seen, least, err)
				}
			}
		}
		reader.rows("COMMIT")
	})
}
