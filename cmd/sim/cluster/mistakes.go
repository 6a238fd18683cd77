package cluster

import (
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/crashfs"
	"github.com/cairndb/cairn/kv/kvpb"
)

// This file has the means with which an operator mixes up disks and addresses.

const firstRPCPort = 26357

// RPCAddress returns the address at which the machine's node listens for other nodes.
func (m *Machine) RPCAddress() string {
	return fmt.Sprintf("%s:%d", m.Name, firstRPCPort+m.moves.Load())
}

// ChangeAddress gives a stopped machine a new RPC address.
func (m *Machine) ChangeAddress() { m.moves.Add(1) }

// SetJoin replaces the --join list of later starts. Without addresses, it restores the usual one.
func (m *Machine) SetJoin(addresses ...string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.join = addresses
}

// Copy returns the synced files of the disk, like a snapshot of a volume.
func (d *Disk) Copy() *crashfs.FS { return d.Files().CrashClone(vfs.CrashCloneCfg{}) }

// SwapDisks exchanges the disks of two stopped machines.
func SwapDisks(a, b *Machine) {
	filesA, idA := a.Disk().Files(), a.ID()
	a.insertDisk(b.Disk().Files(), b.ID())
	b.insertDisk(filesA, idA)
}

func (m *Machine) insertDisk(files *crashfs.FS, id kvpb.NodeID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.disk.mu.Lock()
	defer m.disk.mu.Unlock()
	m.id, m.disk.mem = id, files
}

// Outsider returns a stopped machine that shares the cluster's network but is not one of its Machines. It runs a single
// node unless SetJoin is called. It may stop itself, and otherwise the caller must kill it.
func (c *Cluster) Outsider(name string) *Machine {
	return &Machine{cluster: c, Name: name, outsider: true, disk: newDisk(), clock: &Clock{booted: time.Now()}}
}

// Squatter returns an Outsider that has the machine's RPC address.
func (m *Machine) Squatter() *Machine {
	squatter := m.cluster.Outsider(m.Name)
	squatter.moves.Store(m.moves.Load())
	return squatter
}

// configureOutsider hides a node from the clients and from the checks of the cluster's Raft messages.
func (m *Machine) configureOutsider(c node.Config) node.Config {
	c.SQLAddress, c.Transport = m.Name+":5432", nil
	c.Join, c.SingleNode = m.join, len(m.join) == 0
	return c
}

// Report reports a failure that no injected fault excuses. It is safe for concurrent use.
func (c *Cluster) Report(err error) { c.report(err) }
