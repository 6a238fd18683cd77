package workload

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/test/sim/check"
	"github.com/cairndb/cairn/txn"
)

// Restarts makes client 0 an operator who restarts one node after another, and waits in between as the guide says. The
// other clients are pools behind a load balancer. Until the first hardware fault, no request may fail, and the cluster
// may not count as healed before the restarted node has its data. In any case it must heal in the end.
type Restarts struct {
	requests history[time.Duration]
	problems history[restartProblem]
	missed   int64 // the bytes that the operator has written while nodes were down
}

type restartProblem struct {
	At   time.Duration
	What string
}

const (
	// balancerDelay is the greatest age of the health check by which a connection is routed.
	balancerDelay = 5 * time.Second
	// requestsPerConnection and requestPause give a connection a lifetime of at most 12 seconds.
	requestsPerConnection = 12
	requestPause          = time.Second
	// A node misses this many values of missedBytes, so that it needs seconds to catch up.
	missedValues, missedBytes = 32, 128 << 10
)

// Name implements Workload.
func (*Restarts) Name() string { return "restarts" }

// SplitKeys implements Workload.
func (*Restarts) SplitKeys() [][]byte { return nil }

// Setup implements Workload.
func (*Restarts) Setup(ctx context.Context, e *Env) error {
	if _, err := e.Cluster.Machines()[0].Connection().Settings(ctx, "snapshot_rate", "1MiB/s"); err != nil {
		return err
	}
	return e.exec(ctx, "CREATE TABLE requests (client int)")
}

// Operate implements Workload.
func (w *Restarts) Operate(ctx context.Context, e *Env, id int, random *rand.Rand) {
	machines := e.Cluster.Machines()
	m := machines[random.IntN(len(machines))]
	var err error
	if id == 0 {
		err = w.restart(ctx, e, m)
	} else if n := m.Node(); n != nil && n.Health().Ready {
		e.Cluster.Sleep(balancerDelay)
		err = w.useConnection(ctx, e, m, 1+random.IntN(requestsPerConnection))
	}
	if err != nil {
		w.problems.add(e, restartProblem{e.now(), fmt.Sprintf("%s: %v", m.Name, err)})
	}
}

func (w *Restarts) useConnection(ctx context.Context, e *Env, m *cluster.Machine, requests int) error {
	ctx, cancel := context.WithTimeout(ctx, 2*operationTimeout)
	defer cancel()
	conn, err := Connect(ctx, m)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	for range requests {
		e.Cluster.Sleep(requestPause)
		if _, err := conn.Exec(ctx, "INSERT INTO requests DEFAULT VALUES"); err != nil {
			return err
		}
		w.requests.add(e, e.now())
	}
	return nil
}

func (w *Restarts) restart(ctx context.Context, e *Env, m *cluster.Machine) error {
	ctx, cancel := context.WithTimeout(ctx, 90*time.Second)
	defer cancel()
	if !m.Terminate() {
		return cluster.ErrDown
	}
	err := w.writeMissedData(ctx, e)
	e.Cluster.Sleep(10 * time.Second) // The others may or may not truncate their logs and quiesce.
	m.Start()
	if err != nil {
		return err
	}
	if err := awaitHealed(ctx, e); err != nil {
		return err
	}
	time.Sleep(500 * time.Millisecond) // The node may have yet to apply what it has stored.
	if n := m.Node(); n != nil && n.Server().Statistics().LiveBytes < w.missed {
		return errors.New("the cluster counts as healed before the node has its data")
	}
	return nil
}

func (w *Restarts) writeMissedData(ctx context.Context, e *Env) error {
	noise := rand.NewChaCha8([32]byte{})
	for range missedValues {
		k, value := key(fmt.Sprint("missed/", w.missed)), make([]byte, missedBytes)
		_, _ = noise.Read(value)
		err := e.must(ctx, func(ctx context.Context, t *txn.Txn) error { return put(ctx, t, k, value) })
		if err != nil {
			return err
		}
		w.missed += missedBytes
	}
	return nil
}

// awaitHealed waits for the condition of docs/how-to/recover.md. It must hold on all nodes at once, because the count
// of a range moves with its leader.
func awaitHealed(ctx context.Context, e *Env) error {
	for {
		machines := e.Cluster.Machines()
		i := slices.IndexFunc(machines, func(m *cluster.Machine) bool { return !m.Removed() && !seesNoFault(m) })
		if i < 0 {
			return nil
		}
		if ctx.Err() != nil {
			return fmt.Errorf("%s does not report that the cluster has healed", machines[i].Name)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

func seesNoFault(m *cluster.Machine) bool {
	n := m.Node()
	if n == nil {
		return false
	}
	health := n.Health()
	return health.Ready && len(health.UnreachableNodes) == 0 && n.Server().Statistics().Underreplicated == 0
}

// Finish implements Workload.
func (w *Restarts) Finish(ctx context.Context, e *Env) error {
	for _, outage := range e.Outages {
		w.problems.all = slices.DeleteFunc(w.problems.all, func(p restartProblem) bool { return p.At >= outage.Begin })
	}
	return awaitHealed(ctx, e)
}

// Check implements Workload.
func (w *Restarts) Check() *check.Anomaly {
	if len(w.problems.all) == 0 {
		return nil
	}
	return &check.Anomaly{Name: "a planned restart was not safe", Explanation: []string{fmt.Sprint(w.problems.all)}}
}

// Operations implements Workload.
func (w *Restarts) Operations() int { return w.requests.len() }
