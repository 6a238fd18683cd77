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

// Faults of real processes.
const (
	killOne    = "kill one"
	killAll    = "kill all"
	killAgain  = "kill while it starts"
	stopOne    = "stop one" // SIGSTOP: it neither answers nor closes its connections
	drainOne   = "drain and restart"
	partition  = "partition"   // a node is cut off from the others, not from clients
	oneWayIn   = "one-way cut" // a node is heard and does not hear
	oneWayOut  = "one-way cut, the other way round"
	bridgeCut  = "bridge" // two nodes don't reach each other, a third reaches both
	lowDisk    = "disk nearly full"
	fullDisk   = "disk full"
	transfer   = "lease transfer"
	split      = "split and merge"
	schema     = "schema change"
	largeValue = "large values"
)

// injected is a fault that was injected.
type injected struct {
	fault  string
	victim int // of the nodes; -1: none by itself
	at     time.Duration
}

// nemesis makes the life of a cluster hard, one fault at a time, and makes good
// again what it broke.
type nemesis struct {
	run    *run
	links  links
	random *rand.Rand
	// small is the directory of a small file system that holds the last node's store,
	// empty where there is none.
	small    string
	faults   []string
	injected []injected
}

// clockSkew is how far clocks are off at most, in either direction: together within
// the nodes' --max-offset.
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

// skew gives a node another clock, from its next start on.
func (n *nemesis) skew(node *Node) {
	offset := time.Duration(n.random.Int64N(int64(2*clockSkew))) - clockSkew
	node.arguments = append(node.arguments[:node.plain:node.plain], "--clock-offset="+offset.String())
}

// wreak injects faults until the end: all kinds in a random order, again and
// again.
func (n *nemesis) wreak(t *testing.T, end time.Time) {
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

func (n *nemesis) pause(least, most time.Duration) {
	time.Sleep(least + time.Duration(n.random.Int64N(int64(most-least))))
}

// last waits for as long as a fault lasts: now and then so long that leases move.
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
		victim.Signal(t, syscall.SIGTERM)
		select {
		case <-victim.Exited():
		case <-time.After(15 * time.Second):
			t.Errorf("node %d does not leave within 15 s of SIGTERM", i+1)
			victim.Kill(t)
		}
		n.skew(victim)
		victim.Start(t)
	case partition, oneWayIn, oneWayOut, bridgeCut:
		n.cut(t, fault, i)
		n.last()
		n.links.heal(t)
	case lowDisk, fullDisk:
		n.fill(t, fault)
	}
}

// cut cuts ways from and to a node.
func (n *nemesis) cut(t *testing.T, fault string, i int) {
	nodes := n.run.cluster.Nodes
	for j, other := range nodes {
		if j == i || fault == bridgeCut && j != (i+1)%len(nodes) {
			continue
		}
		if fault != oneWayOut {
			n.links.cut(t, other, nodes[i])
		}
		if fault != oneWayIn {
			n.links.cut(t, nodes[i], other)
		}
	}
}

// nearlyBytes is what is left of a disk that is nearly full: less than the node's
// reserve.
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
		// What the store takes meanwhile can't be had any more.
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

// revive starts what has left though nobody killed it. Only a node whose disk is
// full may.
func (n *nemesis) revive(t *testing.T) {
	last := n.injected[len(n.injected)-1]
	for i, node := range n.run.cluster.Nodes {
		select {
		case <-node.Exited():
		default:
			continue
		}
		if last.fault != fullDisk && last.fault != lowDisk || last.victim != i {
			t.Errorf("node %d left by itself after %s (exit code %d):\n%s", i+1, last.fault, node.ExitCode(),
				tail(node.Log(), 4000))
		} else {
			t.Logf("node %d has left: %s", i+1, tail(node.Log(), 400))
		}
		node.Start(t)
	}
}

// operate does what goes on in any cluster: some node becomes the leaseholder of
// the system's range, ranges are split and merged, schemas change.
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
	ctx, cancel := context.WithTimeout(context.Background(), patience)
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
