package node

import (
	"context"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// repairWarnInterval is how often a node reports that its repair has not finished.
const repairWarnInterval = 30 * time.Second

// repair fills the gaps that damaged SSTables have left in the store, however long that takes. It needs neither the
// range directory nor any other range, because those may be the damaged ones.
func (n *Node) repair(ctx context.Context) {
	warnAt := time.Now().Add(repairWarnInterval)
	for len(n.engines.Gaps()) > 0 && hlc.Sleep(ctx, retryInterval) == nil {
		err := n.kv.FillGaps(ctx, n.askToRewrite)
		if err != nil && time.Now().After(warnAt) {
			warnAt = time.Now().Add(repairWarnInterval)
			n.config.Logger.Warn("a damaged replica cannot be repaired yet", "error", err,
				"hint", "start the other nodes; if no intact replica is left, see docs/how-to/recover.md")
		}
	}
}

func (n *Node) askToRewrite(
	ctx context.Context, node kvpb.NodeID, r *raftstore.RewriteRequest,
) (*raftstore.RewriteResponse, error) {
	return callPeer[raftstore.RewriteResponse](ctx, peers{n}, node, callRewrite, r)
}

func (n *Node) handleRewrite(ctx context.Context, r *raftstore.RewriteRequest) (*raftstore.RewriteResponse, error) {
	if !isClosed(n.hasRanges) {
		return nil, errNoReplicas
	}
	return n.kv.Rewrite(ctx, r)
}
