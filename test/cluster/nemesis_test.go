//go:build integration

package cluster

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
)

// These are the faults that are injected into real processes.
const (
	killOne    = "kill one"
	killAll    = "kill all"
	killAgain  = "kill during startup"
	stopOne    = "suspend one" // SIGSTOP: the node does not respond but keeps its connections open
	drainOne   = "drain and restart"
	partition  = "partition"         // a node is cut off from the other nodes, but not from clients
	oneWayIn   = "one-way partition" // a node can send but not receive
	oneWayOut  = "one-way partition, the other way round"
	bridgeCut  = "bridge" // two nodes cannot reach each other, but a third reaches both
	lowDisk    = "disk nearly full"
	fullDisk   = "disk full"
	transfer   = "lease transfer"
	split      = "split and merge"
	schema     = "schema change"
	largeValue = "large values"
)

// injected records an injected fault.
type injected struct {
	fault  string
	victim int // index of the node, or -1 if the fault has no single victim
	at     time.Duration
}

// nemesis injects one fault at a time and then heals it.
type nemesis struct {
	run    *run
	links  links
	random *rand.Rand
	// small is the mount point of a small file system that holds the last node's store, or empty.
	small    string
	faults   []string
	injected []injected
}

// clockSkew is the maximum clock offset in either direction. Twice that is still within --max-offset.
const clockSkew = 220 * time.Millisecond

func newNemesis(r *run, l links, small string, seed uint64) *nemesis {
	n := &nemesis{run: r, links: l, small: small, random: rand.New(rand.NewPCG(seed, 1)),
		faults: []string{killOne, stopOne, oneWayIn, killAll, killAgain, drainOne}}
	if l.partial() {
		n.faults = append(n.faults, partition, oneWayOut, bridgeCut)
	}
	if small != "" {
		n.faults = append(n.faults, lowDisk, fullDisk)
	}
	return n
}

// skew gives a node a new clock offset for its next start.
func (n *nemesis) skew(node *Node) {
	offset := time.Duration(n.random.Int64N(int64(2*clockSkew))) - clockSkew
	node.arguments = append(node.arguments[:node.plain:node.plain], "--clock-offset="+offset.String())
}

// injectUntil injects faults until the given time. It cycles through all kinds in random order.
//
// It uses real time for the length of the run.
func (n *nemesis) injectUntil(t *testing.T, end time.Time) {
	var order []int
	for time.Until(end) > 0 {
		n.pause(time.Second, 2*time.Second)
		n.operate(t)
		if len(order) == 0 {
			order = n.random.Perm(len(n.faults))
		}
		n.inject(t, n.faults[order[0]])
		order = order[1:]
		n.revive(t)
	}
}

// pause lets the clients run. It uses real time to vary how long a fault lasts.
func (n *nemesis) pause(least, most time.Duration) {
	time.Sleep(least + time.Duration(n.random.Int64N(int64(most-least))))
}

// last waits for the random duration of a fault, which is sometimes long enough for leases to move.
func (n *nemesis) last() { n.pause(500*time.Millisecond, 6*time.Second) }

func (n *nemesis) count(fault string, victim int) {
	n.injected = append(n.injected, injected{fault, victim, n.run.now()})
}

func (n *nemesis) inject(t *testing.T, fault string) {
	nodes := n.run.cluster.Nodes
	i := n.random.IntN(len(nodes))
	if fault == lowDisk || fault == fullDisk {
		i = len(nodes) - 1
	}
	victim := nodes[i]
	t.Logf("%6.2f s: %s, node %d", n.run.now().Seconds(), fault, i+1)
	if fault != killAll {
		n.count(fault, i)
	}
	switch fault {
	case killOne, killAgain:
		victim.Kill(t)
		n.last()
		n.skew(victim)
		victim.Start(t)
		if fault == killAgain {
			n.pause(50*time.Millisecond, time.Second)
			victim.Kill(t)
			victim.Start(t)
		}
	case killAll:
		for _, node := range nodes {
			node.Kill(t)
		}
		for _, node := range nodes {
			n.skew(node)
			node.Start(t)
		}
		n.count(fault, -1)
	case stopOne:
		victim.Signal(t, syscall.SIGSTOP)
		n.last()
		victim.Signal(t, syscall.SIGCONT)
	case drainOne:
		victim.stop(t)
		n.skew(victim)
		victim.Start(t)
	case partition, oneWayIn, oneWayOut, bridgeCut:
		n.cut(t, fault, i)
		n.last()
		n.links.Heal(t)
	case lowDisk, fullDisk:
		n.fill(t, fault)
	}
}

// cut cuts the links from and to a node.
func (n *nemesis) cut(t *testing.T, fault string, i int) {
	nodes := n.run.cluster.Nodes
	for j, other := range nodes {
		if j == i || (fault == bridgeCut && j != (i+1)%len(nodes)) {
			continue
		}
		if fault != oneWayOut {
			n.links.Cut(t, other, nodes[i])
		}
		if fault != oneWayIn {
			n.links.Cut(t, nodes[i], other)
		}
	}
}

// nearlyBytes is the free space of a nearly full disk. It is less than the node's reserve.
const nearlyBytes = 60 << 20

// fill fills the small file system for a while.
func (n *nemesis) fill(t *testing.T, fault string) {
	var usage syscall.Statfs_t
	if err := syscall.Statfs(n.small, &usage); err != nil {
		t.Error(err)
		return
	}
	bytes := int64(usage.Bavail) * usage.Bsize
	if fault == lowDisk {
		bytes = max(bytes-nearlyBytes, 0)
	}
	filler := filepath.Join(n.small, "filler")
	f, err := os.Create(filler)
	if err == nil {
		// The store may have used some of the space in the meantime.
		if err = syscall.Fallocate(int(f.Fd()), 0, 0, max(bytes, 1)); errors.Is(err, syscall.ENOSPC) {
			err = nil
		}
		f.Close()
	}
	if err != nil {
		t.Error(err)
	}
	n.last()
	if err := os.Remove(filler); err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
}

// revive restarts nodes that have stopped themselves. That is allowed only after a full disk.
func (n *nemesis) revive(t *testing.T) {
	last := n.injected[len(n.injected)-1]
	for i, node := range n.run.cluster.Nodes {
		select {
		case <-node.Exited():
		default:
			continue
		}
		if (last.fault != fullDisk && last.fault != lowDisk) || last.victim != i {
			t.Errorf("node %d left by itself after %s (exit code %d):\n%s", i+1, last.fault, node.ExitCode(),
				tail(node.Log(), 4000))
		} else {
			t.Logf("node %d has left: %s", i+1, tail(node.Log(), 400))
		}
		node.Start(t)
	}
}

// operate performs a random administrative operation: a lease transfer of the system range, a split and merge, a schema
// change or a large write.
//
// It uses real time to give up on an operation, which may fail.
func (n *nemesis) operate(t *testing.T) {
	var statement string
	number := n.random.IntN(40)
	act := []string{transfer, split, schema, largeValue}[n.random.IntN(4)]
	n.count(act, -1)
	switch act {
	case transfer:
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		if err := n.run.cluster.transferLease(ctx, n.random.IntN(len(n.run.cluster.Nodes))); err != nil {
			t.Logf("lease transfer: %v", err)
		}
		return
	case split:
		table := []string{"lists_serializable", "lists_read_committed", "registers", "elements"}[n.random.IntN(4)]
		verb := "SPLIT"
		if n.random.IntN(3) == 0 {
			verb = "UNSPLIT"
		}
		if table == "elements" {
			number *= 200_000
		}
		statement = fmt.Sprintf("ALTER TABLE %s %s AT VALUES (%d)", table, verb, number)
	case schema:
		statement = []string{
			"CREATE INDEX IF NOT EXISTS elements_note ON elements (note, e)", "DROP INDEX IF EXISTS elements_note",
			"ALTER TABLE elements ADD COLUMN IF NOT EXISTS extra INT DEFAULT 7",
			"ALTER TABLE elements DROP COLUMN IF EXISTS extra",
		}[n.random.IntN(4)]
	case largeValue:
		statement = "INSERT INTO large SELECT g, string_agg(md5(random()::text), '') FROM generate_series(1, 3) g, " +
			"generate_series(1, 10000) h GROUP BY g " + "ON CONFLICT (k) DO UPDATE SET v = excluded.v"
	}
	ctx, cancel := context.WithTimeout(context.Background(), transactionTimeout)
	defer cancel()
	conn, err := pgx.Connect(ctx, n.run.cluster.Nodes[n.random.IntN(len(n.run.cluster.Nodes))].URL())
	if err != nil {
		return
	}
	defer conn.Close(ctx)
	if _, err := conn.Exec(ctx, statement); err != nil {
		t.Logf("%6.2f s: %s: %v", n.run.now().Seconds(), tail(statement, 100), err)
		n.run.note(&client{id: -1}, err)
	}
}

// smallDisk mounts a small file system, and returns "" where that is not
// allowed.
func smallDisk(t *testing.T) string {
	dir := t.TempDir()
	if out, err := exec.Command("mount", "-t", "tmpfs", "-o", "size=640m", "tmpfs", dir).CombinedOutput(); err != nil {
		t.Logf("mounting a small file system is not allowed here, disks don't get full: %v %s", err, out)
		return ""
	}
	t.Cleanup(func() { exec.Command("umount", "-l", dir).Run() })
	return dir
}
