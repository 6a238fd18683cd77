package jobs

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

// urgentInterval is how often a node checks the health of the nodes that run urgent jobs. It needs no request.
const urgentInterval = 200 * time.Millisecond

// RegisterUrgent is RegisterEndless for a job that must not wait for the claim of a dead node to expire. Another
// node takes over as soon as the claimant seems unhealthy, so the job must be correct while two nodes run it. task is
// as in Operation.
func (r *Registry) RegisterUrgent(name string, kind Kind, task func(context.Context, json.RawMessage) (any, error)) {
	r.mu.Lock()
	r.urgent[name] = true
	r.mu.Unlock()
	r.RegisterOperation(name, Operation{Run: kind, Task: task, Endless: true})
}

func (r *Registry) isUrgent(kind string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.urgent[kind]
}

// isDeserted reports whether a job is urgent, and is claimed by an unhealthy node or by an earlier process of this one.
func (r *Registry) isDeserted(j record) bool {
	if !j.Running || j.Claimant == r.claimant || !r.isUrgent(j.Kind) {
		return false
	}
	node, peers := kvpb.NodeID(j.Node), r.currentPeers()
	return node == r.config.Node || (peers != nil && !slices.Contains(peers.HealthyNodes(), node))
}

func (r *Registry) mayClaim(j *record) bool { return j.isReady(r.now()) || r.isDeserted(*j) }

// announce makes the other nodes scan the jobs, so that they know which node to watch. One that misses the message
// learns it from its next regular scan.
func (j *Job) announce(ctx context.Context) {
	r := j.registry
	for _, node := range j.Nodes()[1:] {
		r.done.Go(func() { _, _ = r.currentPeers().RunTask(ctx, node, &Task{Job: j.ID}) })
	}
}

// Acquit clears the suspicion that the job has caused the deaths of its earlier nodes, which would delay the next
// takeover. An urgent job calls it once it has got past the work that they left unfinished.
func (j *Job) Acquit(ctx context.Context) error {
	return j.registry.update(ctx, j.ID, func(stored *record) { stored.Abandoned, stored.Failures = 0, 0 })
}
