package jobs

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
)

// Peers reaches the registries of the other nodes. It is safe for concurrent use.
type Peers interface {
	// HealthyNodes returns the other nodes that appear to be live and report no problem.
	HealthyNodes() []kvpb.NodeID
	// RunTask calls Registry.RunTask on another node.
	RunTask(context.Context, kvpb.NodeID, *Task) (*TaskResult, error)
}

// Task is a part of an operation that any node can run. It should take seconds. It must be harmless if it runs late,
// because a node that seems dead may still be running it.
type Task struct {
	Job     int64           `json:"job"`
	Kind    string          `json:"kind"`
	Request json.RawMessage `json:"request"`
}

// TaskResult is the outcome of a Task.
type TaskResult struct {
	Value   json.RawMessage `json:"value,omitempty"`
	Failure *Failure        `json:"failure,omitempty"`
}

// SetPeers lets operations run their tasks on other nodes.
func (r *Registry) SetPeers(p Peers) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.peers = p
}

// RunTask runs a task on this node.
func (r *Registry) RunTask(ctx context.Context, t *Task) *TaskResult {
	if t.Kind == "" { // See Job.announce.
		r.Wake()
		return &TaskResult{}
	}
	r.mu.Lock()
	if r.lastHelped != t.Job {
		r.lastHelped = t.Job
		r.Wake() // This node then watches the job's claim.
	}
	r.mu.Unlock()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(r.ctx, cancel)()
	var value json.RawMessage
	err := r.Work(ctx, func(ctx context.Context) (err error) {
		value, err = r.runTask(ctx, t)
		return err
	})
	if err != nil {
		return &TaskResult{Failure: failureOf(err)}
	}
	return &TaskResult{Value: value}
}

func (r *Registry) runTask(ctx context.Context, t *Task) (json.RawMessage, error) {
	run := r.operation(t.Kind).Task
	if run == nil {
		return nil, fmt.Errorf("node %d cannot run tasks of kind %q", r.config.Node, t.Kind)
	}
	result, err := run(ctx, t.Request)
	if err != nil {
		return nil, err
	}
	return json.Marshal(result)
}

// Worker runs tasks on one node, one at a time.
type Worker struct {
	job   *Job
	node  kvpb.NodeID
	peers Peers
	lost  bool // the node has failed, so the rest of the current part runs on the job's own node
}

func (r *Registry) currentPeers() Peers {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.peers
}

// Nodes returns the nodes that Distribute would use now, beginning with the job's own.
func (j *Job) Nodes() []kvpb.NodeID {
	nodes := []kvpb.NodeID{j.registry.config.Node}
	if peers := j.registry.currentPeers(); peers != nil {
		nodes = append(nodes, peers.HealthyNodes()...)
	}
	return nodes
}

// Distribute calls do for each part of an operation's work, with up to perNode concurrent calls for each healthy node.
// homes has, for each part, the node that has its data, or 0. A node takes its own parts first, and then helps with
// the others. Distribute returns the first error, after all calls have returned.
func (j *Job) Distribute(
	ctx context.Context, homes []kvpb.NodeID, perNode int, do func(ctx context.Context, part int, w *Worker) error,
) error {
	r, nodes := j.registry, j.Nodes()
	queues := &partQueues{byHome: map[kvpb.NodeID][]int{}}
	for part, home := range homes {
		queues.byHome[home] = append(queues.byHome[home], part)
	}
	group, ctx := errgroup.WithContext(ctx)
	for _, node := range slices.Repeat(nodes, perNode) {
		part, ok := queues.take(node)
		work := func() error {
			for w := j.WorkerOn(node); ok; part, ok = queues.take(node) {
				if err := do(ctx, part, w); err != nil || w.lost {
					return err
				}
			}
			return nil
		}
		group.Go(func() error { return r.Guard(work) })
	}
	return group.Wait()
}

// TasksPerNode is the number of busy tasks that leaves half of a node's processors to clients.
func TasksPerNode() int { return min(max(1, runtime.GOMAXPROCS(0)/2), 4) }

// partQueues holds the parts that no worker has taken yet.
type partQueues struct {
	mu     sync.Mutex
	byHome map[kvpb.NodeID][]int
}

// take removes a part from the node's own queue, or else from the longest one.
func (q *partQueues) take(node kvpb.NodeID) (part int, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.byHome[node]) == 0 {
		for home, parts := range q.byHome {
			if len(parts) > len(q.byHome[node]) {
				node = home
			}
		}
	}
	parts := q.byHome[node]
	if len(parts) == 0 {
		return 0, false
	}
	q.byHome[node] = parts[1:]
	return parts[0], true
}

// taskGrace is how long a task may continue after its job has been interrupted. Waiting for it ensures that it writes
// nothing after the job's cleanup, which canceling a call to another node would not.
const taskGrace = 15 * time.Second

// Call runs Operation.Task with a request and decodes its result. Both travel as JSON. If another node fails, the task
// runs again on the job's own, so it must be idempotent.
func (w *Worker) Call(ctx context.Context, request, result any) error {
	remote := w.isRemote()
	err := w.CallOnce(ctx, request, result)
	if err == nil || !remote || ctx.Err() != nil {
		return err
	}
	if !IsTemporary(err) && failureOf(err).Code != pgerror.DiskFull {
		return err
	}
	w.job.registry.config.Logger.Warn("a task failed on another node and will run on this one",
		"job", w.job.ID, "node", w.node, "error", err)
	w.lost = true
	return w.CallOnce(ctx, request, result)
}

// CallOnce is Call for a task that must not run twice.
func (w *Worker) CallOnce(ctx context.Context, request, result any) error {
	body, err := json.Marshal(request)
	if err := cmp.Or(err, ctx.Err()); err != nil {
		return err
	}
	answer := w.send(ctx, &Task{Job: w.job.ID, Kind: w.job.kind, Request: body}, w.isRemote())
	if answer.Failure != nil {
		return answer.Failure.Err()
	}
	return json.Unmarshal(answer.Value, result)
}

func (w *Worker) isRemote() bool { return w.node != w.job.registry.config.Node && !w.lost }

// send runs a task. It gives up taskGrace after ctx has ended, or when the remote node no longer seems healthy.
func (w *Worker) send(ctx context.Context, task *Task, remote bool) *TaskResult {
	var watching sync.WaitGroup
	defer watching.Wait()
	call, cancel := context.WithCancel(w.job.registry.ctx)
	defer cancel()
	watching.Go(func() {
		defer cancel()
		for grace := taskGrace; grace > 0 && hlc.Sleep(call, time.Second) == nil; {
			if remote && !slices.Contains(w.peers.HealthyNodes(), w.node) {
				return
			}
			if ctx.Err() != nil {
				grace -= time.Second
			}
		}
	})
	if !remote {
		return w.job.registry.RunTask(call, task)
	}
	answer, err := w.peers.RunTask(call, w.node, task)
	if err != nil {
		return &TaskResult{Failure: failureOf(err)}
	}
	return answer
}

// TaskFunc adapts a function with typed arguments for Operation.Task.
func TaskFunc[Request, Result any](
	run func(context.Context, *Request) (Result, error),
) func(context.Context, json.RawMessage) (any, error) {
	return func(ctx context.Context, body json.RawMessage) (any, error) {
		request := new(Request)
		if err := json.Unmarshal(body, request); err != nil {
			return nil, err
		}
		return run(ctx, request)
	}
}

// WorkerOn returns a worker that runs tasks on one of Nodes.
func (j *Job) WorkerOn(node kvpb.NodeID) *Worker {
	return &Worker{job: j, node: node, peers: j.registry.currentPeers()}
}
