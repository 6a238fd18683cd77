package node

import (
	"context"
	"errors"
	"fmt"

	"github.com/cairndb/cairn/cmd/console"
)

// demoMember is a node of a demo. Its fields are guarded by Demo.mu.
type demoMember struct {
	node  *Node // the latest incarnation
	state string
}

// These are the states of a demoMember.
const (
	demoRunning  = "running"
	demoStopping = "stopping"
	demoStopped  = "stopped"
	demoStarting = "starting"
)

var errDemoEnded = errors.New("the demo has ended")

// HealQuickly makes the cluster replace the replicas of a stopped node after seconds instead of minutes.
func (d *Demo) HealQuickly(ctx context.Context) error {
	_, err := d.Nodes[0].handleSettings(ctx, &settingsRequest{Name: "time_until_dead", Value: "15s"})
	return err
}

// Status implements console.Demo.
func (d *Demo) Status() console.DemoStatus {
	d.mu.Lock()
	defer d.mu.Unlock()
	s := console.DemoStatus{Nodes: map[int]string{}, Workload: d.stopWorkload != nil}
	for id, m := range d.members {
		s.Nodes[id] = m.state
	}
	if d.failure != nil {
		s.Failure = d.failure.Error()
	}
	return s
}

// SetNodeRunning implements console.Demo.
func (d *Demo) SetNodeRunning(id int, running bool) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch m := d.members[id]; {
	case d.ctx.Err() != nil:
		return errDemoEnded
	case m == nil:
		return fmt.Errorf("the demo has no node %d", id)
	case running && m.state == demoStopped:
		m.state = demoStarting
		config := d.restartConfigLocked(m.node)
		d.tasks.Go(func() {
			n, err := Start(d.ctx, config)
			d.finishChange(m, n, err)
		})
	case !running && m.state == demoRunning:
		m.state = demoStopping
		n := m.node
		d.tasks.Go(func() { d.finishChange(m, nil, n.close()) })
	default:
		return fmt.Errorf("node %d is %s", id, m.state)
	}
	return nil
}

// restartConfigLocked returns the configuration that starts a node again with its store and its ports.
func (d *Demo) restartConfigLocked(n *Node) Config {
	c := n.config
	c.SQLAddress, c.RPCAddress, c.HTTPAddress = n.sqlAddress, n.rpcAddress, n.HTTPAddress()
	c.SingleNode, c.Join = false, nil
	for _, other := range d.Nodes {
		c.Join = append(c.Join, other.rpcAddress)
	}
	return c
}

// finishChange records the outcome of a start or a stop. started is nil if the member does not run now.
func (d *Demo) finishChange(m *demoMember, started *Node, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	m.state, d.failure = demoStopped, err
	if started != nil {
		m.node, m.state = started, demoRunning
	}
}

// SetWorkloadRunning implements console.Demo.
func (d *Demo) SetWorkloadRunning(running bool) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.ctx.Err() != nil:
		return errDemoEnded
	case running && d.stopWorkload == nil:
		ctx, cancel := context.WithCancel(d.ctx)
		d.stopWorkload, d.failure = cancel, nil
		var urls []string
		for _, n := range d.Nodes {
			urls = append(urls, n.URL())
		}
		d.tasks.Go(func() {
			defer cancel()
			err := runSampleWorkload(ctx, urls)
			d.mu.Lock()
			defer d.mu.Unlock()
			if ctx.Err() == nil {
				d.stopWorkload, d.failure = nil, err
			}
		})
	case !running && d.stopWorkload != nil:
		d.stopWorkload()
		d.stopWorkload = nil
	}
	return nil
}
