package node

import (
	"context"
	"time"

	"github.com/cairndb/cairn/sql/placement"
)

// policyInterval is how often a node checks whether the schema, and with it the placement policies, has changed.
const policyInterval = 5 * time.Second

// keepPolicies supplies the range server with the placement policies until ctx ends. The last known policies stay in
// force while the schema is unavailable.
func (n *Node) keepPolicies(ctx context.Context) {
	var known uint64
	for pause := time.Duration(0); sleep(ctx, pause) == nil; pause = n.clock.InStep(policyInterval) {
		attempt, cancel := context.WithTimeout(ctx, policyInterval)
		descriptors, epoch, err := n.services.Catalog.DescriptorsIfChanged(attempt, known)
		cancel()
		if err != nil {
			n.config.Logger.Debug("failed to read the placement policies", "error", err)
		} else if epoch != known {
			n.kv.SetPolicies(placement.Policies(descriptors))
			known = epoch
		}
	}
}
