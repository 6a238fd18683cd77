//go:build integration

package cluster

import (
	"context"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/harness/wait"
)

// TestAdvisoryLocksSurvive checks that an advisory lock survives the death of its leaseholder, and is released soon
// after the death of its session's node.
func TestAdvisoryLocksSurvive(t *testing.T) {
	t.Parallel()
	c := StartCluster(t, 3)
	c.WaitReplicated(t)
	ctx := context.Background()
	holder, other := c.Nodes[1].Connect(t), c.Nodes[2].Connect(t)
	if _, err := holder.Exec(ctx, "SELECT pg_advisory_lock(1), pg_advisory_lock_shared(2)"); err != nil {
		t.Fatal(err)
	}
	tries := func(conn *pgx.Conn) (exclusive, shared, both bool, err error) {
		err = conn.QueryRow(ctx,
			"SELECT pg_try_advisory_xact_lock(1), pg_try_advisory_xact_lock(2), "+
				"pg_try_advisory_xact_lock_shared(2)").Scan(&exclusive, &shared, &both)
		return exclusive, shared, both, err
	}
	c.Nodes[0].Kill(t) // This node holds all leases.
	for range 20 {
		if exclusive, shared, both, err := tries(other); exclusive || shared || !both {
			t.Fatalf("after the node's death: %t, %t, %t, %v", exclusive, shared, both, err)
		}
	}
	c.Nodes[0].Start(t)
	c.Nodes[0].WaitReady(t)
	if exclusive, shared, both, err := tries(other); exclusive || shared || !both {
		t.Fatalf("after the node's return: %t, %t, %t, %v", exclusive, shared, both, err)
	}
	c.Nodes[1].Kill(t)
	wait.Until(t, "the release of the dead node's locks", func() bool {
		exclusive, shared, _, _ := tries(other)
		return exclusive && shared
	})
}
