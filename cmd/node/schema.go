package node

import (
	"context"
	"time"

	"github.com/cairndb/cairn/sql/catalog/placement"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/feature/ttl"
	"github.com/cairndb/cairn/sql/jobs/cron"
	"github.com/cairndb/cairn/sql/vacuum"
)

// schemaInterval is how often a node checks whether the schema has changed.
const schemaInterval = 5 * time.Second

// followSchema supplies the range server with the placement policies, and the jobs of row TTL and pg_cron with their
// objects, until ctx ends. The last known ones stay in force while the schema is unavailable.
func (n *Node) followSchema(ctx context.Context) {
	var known uint64
	scheduler := feature.ServiceOf[cron.Service](n.sql.Features())
	indexes := feature.ServiceOf[vacuum.Service](n.sql.Features())
	for pause := time.Duration(0); sleep(ctx, pause) == nil; pause = n.clock.InStep(schemaInterval) {
		attempt, cancel := context.WithTimeout(ctx, schemaInterval)
		descriptors, epoch, err := n.catalog.DescriptorsIfChanged(attempt, known)
		if err != nil {
			n.config.Logger.Debug("failed to read the placement policies", "error", err)
		} else if epoch != known {
			n.kv.SetPolicies(placement.Policies(descriptors))
			n.rowTTL().SetSchema(descriptors)
			scheduler.SetSchema(descriptors)
			indexes.SetSchema(descriptors)
			known = epoch
		}
		if err := n.rowTTL().Schedule(attempt); err != nil {
			n.config.Logger.Debug("failed to schedule the deletion of expired rows", "error", err)
		}
		if err := scheduler.Schedule(attempt); err != nil {
			n.config.Logger.Debug("failed to start the scheduler of pg_cron", "error", err)
		}
		if err := indexes.Schedule(attempt); err != nil {
			n.config.Logger.Debug("failed to schedule the rebuild of outdated indexes", "error", err)
		}
		cancel()
	}
}

func (n *Node) rowTTL() *ttl.Service { return feature.ServiceOf[ttl.Service](n.sql.Features()) }
