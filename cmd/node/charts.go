package node

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/cmd/console/timeseries"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/hlc"
)

const (
	// DefaultChartInterval is the Config.ChartInterval of the cairn command.
	DefaultChartInterval = 5 * time.Second
	// chartsFile is the file in the store that holds the samples.
	chartsFile = "charts"
	// chartCopies is the number of peers whose samples a node copies, so that the charts of a dead node can be seen.
	chartCopies = 2
)

// recordCharts samples this node and copies the samples of its successors until ctx ends.
func (n *Node) recordCharts(ctx context.Context) {
	c, store := &n.config, &n.web.charts
	path := c.FS.PathJoin(c.StoreDir, chartsFile)
	if err := store.Load(c.FS, path); err != nil {
		c.Logger.Warn("some history of the console's charts is lost", "error", err)
	}
	n.run(func() { store.Persist(ctx, c.FS, path, c.ChartInterval, c.Logger) })
	n.run(func() { store.Record(ctx, int(n.identity.Node), n.web.registry, c.ChartInterval) })
	for hlc.Sleep(ctx, n.clock.InStep(c.ChartInterval)) == nil {
		live := slices.DeleteFunc(n.directory.Nodes(), func(s cluster.Status) bool { return !s.Live })
		self := slices.IndexFunc(live, func(s cluster.Status) bool { return s.ID == n.identity.Node })
		for i := 1; i <= min(chartCopies, len(live)-1); i++ {
			peer := live[(self+i)%len(live)]
			request := store.Missing(int(peer.ID))
			if r, err := askForStatus(ctx, n, peer, callCharts, n.handleCharts, &request); err == nil {
				store.Add(int(peer.ID), (*r)[int(peer.ID)]...)
			}
		}
	}
}

func (n *Node) handleCharts(_ context.Context, q *timeseries.Query) (*timeseries.ByNode, error) {
	return new(n.web.charts.Read(*q)), nil
}

// recentSamples returns this node's measurements of about the last hour. It may be called at any time.
func (n *Node) recentSamples() []timeseries.Sample {
	if !isClosed(n.hasIdentity) {
		return nil
	}
	id := int(n.identity.Node)
	return n.web.charts.Read(timeseries.Query{Nodes: []int{id}, End: time.Now().UnixMilli(), Step: 1})[id]
}

// clusterSamples implements console.Config.Samples. It asks each node for its own samples, and then all of them for
// their copies of the other members'.
func (n *Node) clusterSamples(ctx context.Context, q timeseries.Query) timeseries.ByNode {
	var mu sync.Mutex // guards all
	all := timeseries.ByNode{}
	ask := func(s cluster.Status, nodes ...int) {
		request := q
		request.Nodes = nodes
		if r, err := askForStatus(ctx, n, s, callCharts, n.handleCharts, &request); err == nil {
			mu.Lock()
			defer mu.Unlock()
			all.Merge(*r)
		}
	}
	n.askLiveNodes(func(s cluster.Status) { ask(s, int(s.ID)) })
	var absent []int
	for id := range n.directory.State().Members {
		if all[int(id)] == nil {
			absent = append(absent, int(id))
		}
	}
	if len(absent) > 0 {
		n.askLiveNodes(func(s cluster.Status) { ask(s, absent...) })
	}
	return all
}
