package node

import (
	"context"
	"fmt"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog/placement"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/feature/ttl"
)

// schemaInterval is how often a node checks whether the schema has changed.
const schemaInterval = 5 * time.Second

// followSchema supplies the range server with the placement policies, and services such as row TTL with their
// objects, until ctx ends. The last known ones stay in force while the schema is unavailable.
func (n *Node) followSchema(ctx context.Context) {
	var known uint64
	followers := n.sql.Features().SchemaFollowers()
	for pause := time.Duration(0); hlc.Sleep(ctx, pause) == nil; pause = n.clock.InStep(schemaInterval) {
		attempt, cancel := context.WithTimeout(ctx, schemaInterval)
		descriptors, epoch, err := n.catalog.DescriptorsIfChanged(attempt, known)
		if err != nil {
			n.config.Logger.Debug("failed to read the placement policies", "error", err)
		} else if epoch != known {
			n.kv.SetPolicies(placement.Policies(descriptors))
			for _, f := range followers {
				f.SetSchema(descriptors)
			}
			known = epoch
		}
		for _, f := range followers {
			if err := f.Schedule(attempt); err != nil {
				n.config.Logger.Debug("failed to schedule jobs", "service", fmt.Sprintf("%T", f), "error", err)
			}
		}
		cancel()
	}
}

func (n *Node) rowTTL() *ttl.Service { return feature.ServiceOf[ttl.Service](n.sql.Features()) }
