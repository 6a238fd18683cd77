//go:build integration

package faults

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairndb/cairn/test/cluster"
)

// fault is something that goes wrong with one machine.
type fault struct {
	name, description string
	inject            func(d *drill, victim *machine) (heal func())
	// kills is set if the process ends, slows if it only gets slower, and bypassed if it must go on serving.
	kills, slows, bypassed bool
	// controller is the cgroup v1 controller that the fault needs, if any.
	controller string
}

var (
	killed    = fault{name: "kill", description: "A node is killed with SIGKILL.", inject: kill, kills: true}
	suspended = fault{name: "suspend", description: "A node is suspended with SIGSTOP.", inject: suspend}
)

var faults = []fault{
	killed,
	suspended,
	{
		name: "disk-stalled", description: "A node's file system is frozen.",
		inject: func(_ *drill, m *machine) func() { return m.disk.freeze() },
	},
	{
		name: "disk-nearly-full", description: "A node's disk has 64 MiB left, which is half of its reserve.",
		inject: func(_ *drill, m *machine) func() { return m.disk.fill(64 << 20) }, bypassed: true,
	},
	{
		name: "disk-full", description: "Another file takes all space on a node's disk, even that of the ballast.",
		inject: func(_ *drill, m *machine) func() { return m.disk.fill(0) },
	},
	{
		name: "disk-slow", description: "A node's file system is frozen for 45 ms of every 50.", slows: true,
		inject: func(_ *drill, m *machine) func() { return mostOfTheTime(m.disk.freeze) },
	},
	{
		name: "disk-hanging", description: "A node's file system is frozen for 3 s of every 3.5.", slows: true,
		inject: func(_ *drill, m *machine) func() {
			return repeatedly(m.disk.freeze, 3*time.Second, 500*time.Millisecond)
		},
	},
	{
		name: "disk-throttled", description: "A control group limits a node to 50 disk writes per second.", slows: true,
		controller: "blkio",
		inject: func(d *drill, m *machine) func() {
			device := m.disk.device(m.disk.dir)
			limit := fmt.Sprintf("%d:%d 50", unix.Major(device), unix.Minor(device))
			return throttle(d, m, "blkio", "throttle.write_iops_device", limit)
		},
	},
	{
		name: "processor-slow", description: "A node is suspended for 45 ms of every 50.", slows: true,
		inject: func(d *drill, m *machine) func() { return mostOfTheTime(func() func() { return suspend(d, m) }) },
	},
	{
		name: "processor-throttled", description: "A control group limits a node to 3% of a processor.", slows: true,
		controller: "cpu",
		inject:     func(d *drill, m *machine) func() { return throttle(d, m, "cpu", "cfs_quota_us", "3000") },
	},
	{
		name: "link-broken", description: "All packets between two of the three nodes are lost.", bypassed: true,
		inject: func(d *drill, m *machine) func() { return cut(d, m, d.others(m)[:1]) },
	},
	{
		name: "isolation", description: "A node reaches its clients, but no other node.",
		inject: func(d *drill, m *machine) func() { return cut(d, m, d.others(m)) },
	},
	{
		name: "power-loss-of-one", description: "A node dies and loses its unsynced writes.", kills: true,
		inject: func(d *drill, m *machine) func() { return cutPower(d, m) },
	},
}

// possible reports whether this kernel can inject the fault.
func (f fault) possible() bool { return f.controller == "" || cluster.ControlGroup(f.controller) != "" }

// under calls wait while a fault lasts, and returns that period. It heals the fault even if wait ends the test.
func (l *load) under(f fault, victim *machine, wait func()) Period {
	d, from := l.drill, l.now()
	d.Logf("%s, at %.2f s: %s on %s", time.Now().Format("15:04:05.000"), from, f.name, victim.name)
	heal := f.inject(d, victim)
	defer heal()
	wait()
	period := Period{from, l.now()}
	d.result.Faults = append(d.result.Faults, period)
	return period
}

func kill(d *drill, m *machine) (restart func()) {
	m.Kill(d)
	return func() { m.Start(d) }
}

// suspend may be called by any goroutine.
func suspend(d *drill, m *machine) (resume func()) {
	send := func(s syscall.Signal) {
		if err := syscall.Kill(m.PID(), s); err != nil {
			d.Errorf("signaling %s: %v", m.name, err)
		}
	}
	send(syscall.SIGSTOP)
	return func() { send(syscall.SIGCONT) }
}

// mostOfTheTime makes a resource ten times slower, however little of it is used, by pausing it again and again.
func mostOfTheTime(pause func() (resume func())) (heal func()) {
	return repeatedly(pause, 45*time.Millisecond, 5*time.Millisecond)
}

func repeatedly(pause func() (resume func()), paused, running time.Duration) (heal func()) {
	return every(0, func() {
		resume := pause()
		time.Sleep(paused)
		resume()
		time.Sleep(running)
	})
}

// throttle moves a node into a new control group with a limit.
func throttle(d *drill, m *machine, controller, setting, limit string) (heal func()) {
	parent := cluster.ControlGroup(controller)
	group, err := os.MkdirTemp(parent, "cairn-drill-")
	must(d.T, err)
	enter := func(dir string) error {
		return os.WriteFile(filepath.Join(dir, "cgroup.procs"), fmt.Append(nil, m.PID()), 0)
	}
	must(d.T, os.WriteFile(filepath.Join(group, controller+"."+setting), []byte(limit), 0))
	must(d.T, enter(group))
	return func() { must(d.T, errors.Join(enter(parent), os.Remove(group))) }
}

func cut(d *drill, m *machine, peers []*machine) (heal func()) {
	for _, peer := range peers {
		d.network.Cut(d, m.Node, peer.Node)
		d.network.Cut(d, peer.Node, m.Node)
	}
	return func() { d.network.Heal(d) }
}

// cutPower stops machines at the same moment. The processes are killed first, so that they cannot react to their disks.
func cutPower(d *drill, machines ...*machine) (restore func()) {
	for _, m := range machines {
		m.Signal(d, syscall.SIGKILL)
	}
	var restoreDisk []func()
	for _, m := range machines {
		restoreDisk = append(restoreDisk, m.disk.cutPower())
	}
	return func() {
		for i, m := range machines {
			<-m.Exited()
			restoreDisk[i]()
			m.Start(d)
		}
	}
}
