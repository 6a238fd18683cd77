package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rpc"
	"github.com/cairndb/cairn/raftstore/engine"
)

// A damaged store may have forgotten votes and acknowledged log entries, so it never takes part in Raft again. To the
// cluster, damage is the permanent failure of a node, which Raft tolerates. The process then joins as a new node:
//
//  1. It asks a peer to retire the old node. The peer decommissions it once all of its ranges have a quorum without
//     it. Until then the store stays untouched, because it may hold the only copy of some data.
//  2. It moves the store's files into a subdirectory, where they stay until an operator deletes them.
//  3. It joins with an empty store, and the allocator replaces the replicas of the decommissioned node.
//
// A crash at any point leaves a store that is either still damaged or empty, and each step can be repeated. A node that
// finds damage while it runs records that in the store and restarts, so that there is only this one procedure.
//
// Damage that is confined to replicated data needs none of this; see repair.go.

// RestartError reports that the node has stopped and should be started again at once.
type RestartError struct{ Cause error }

func (e *RestartError) Error() string { return e.Cause.Error() }

// Unwrap returns the cause.
func (e *RestartError) Unwrap() error { return e.Cause }

// storeFailed stops the node after its store has failed.
func (n *Node) storeFailed(err error) {
	if _, damaged := errors.AsType[*engine.DamageError](err); damaged {
		err = &RestartError{Cause: err}
		// The process ends before the failed read returns, because Raft panics if it cannot read its log.
		if n.config.Fatal != nil {
			n.config.Fatal(err)
		}
	}
	n.fail(ownStoreFailed, err)
}

// damagedPrefix begins the names of the subdirectories that keep damaged files.
const (
	damagedPrefix = "damaged-"
	damagedLayout = damagedPrefix + "20060102T150405.000Z"
)

const singleNodeOptions = `Acknowledged writes may be missing, so the node does not start. The options are:
  - If the node belongs to a cluster with other nodes, run "cairn start" with --join and their addresses. The node
    then rebuilds itself from them.
  - Keep this store, and restore a copy or a backup into a new directory.
  - Accept the loss and keep the data that is still readable: cairn recover --store=%s
  See docs/how-to/recover.md.`

// replaceDamagedStore empties the store once the cluster has retired its node, however long that takes.
func (n *Node) replaceDamagedStore(ctx context.Context, damage *engine.DamageError) error {
	c := &n.config
	peers := slices.DeleteFunc(slices.Concat(c.Join, n.readPeers().Addresses), n.isSelf)
	if c.SingleNode || len(peers) == 0 {
		return hint(damage, singleNodeOptions, c.StoreDir)
	}
	c.Logger.Error("the store is damaged and will be rebuilt from the other nodes", "error", damage)
	n.life.enter(rebuildingStore)
	for warnAt := time.Now().Add(2 * cluster.DeadAfter); ; {
		err := n.askToRetire(ctx)
		if err == nil {
			break
		}
		if time.Now().After(warnAt) {
			warnAt = time.Now().Add(joinWarnInterval)
			c.Logger.Warn("the damaged store cannot be rebuilt yet", "error", err,
				"hint", "start the other nodes; if a majority is permanently lost, see: cairn recover --help")
		}
		if err := hlc.Sleep(ctx, retryInterval); err != nil {
			return err
		}
	}
	// The identity is moved last, because the store counts as damaged for as long as it has one.
	kept, err := setAside(c.FS, c.StoreDir, append(dataEntries(), objectionsFile, identityCopy, identityFile))
	if err != nil {
		return fmt.Errorf("moving the damaged files of store %s aside: %w", c.StoreDir, err)
	}
	c.Logger.Warn("the damaged files were moved aside, and the node joins the cluster with a new ID", "directory", kept,
		"hint", "keep the directory until cairn.ranges shows all ranges as healthy, and check the disk")
	return nil
}

// retireTimeout bounds one request to retire a node.
const retireTimeout = 10 * time.Second

// askToRetire returns nil as soon as one of the peers has retired the node.
func (n *Node) askToRetire(ctx context.Context) error {
	request := &retireRequest{Address: n.rpcAddress, Token: n.token}
	if id := n.identity; id != nil {
		request.ClusterID, request.Node, request.Store = id.ClusterID, id.Node, id.Store
	}
	peers, err := n.findCluster(ctx)
	if len(peers) == 0 {
		return cmp.Or(err, errors.New("no node at the --join addresses belongs to a cluster"))
	}
	var errs []error
	for _, address := range peers {
		attempt, cancel := context.WithTimeout(ctx, retireTimeout)
		_, err := rpc.Call[retireRequest, retireResponse](attempt, n.visitor, address, callRetire, request)
		cancel()
		if err == nil {
			return nil
		}
		errs = append(errs, fmt.Errorf("%s: %w", address, err))
	}
	return errors.Join(errs...)
}

// setAside moves entries of a store into a new subdirectory, durably and in order, and returns that directory.
func setAside(disk vfs.FS, dir string, names []string) (string, error) {
	kept := disk.PathJoin(dir, time.Now().UTC().Format(damagedLayout))
	if err := disk.MkdirAll(kept, engine.DirMode); err != nil {
		return "", err
	}
	return kept, moveEntries(disk, dir, kept, names)
}

// moveEntries moves those of the named entries that exist to another directory, durably and in order.
func moveEntries(disk vfs.FS, from, to string, names []string) error {
	for _, name := range names {
		err := disk.Rename(disk.PathJoin(from, name), disk.PathJoin(to, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			err = errors.Join(engine.SyncDir(disk, to), engine.SyncDir(disk, from))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// retireRequest asks to decommission the sender's former node, whose store is damaged. It has no IDs if the store has
// lost its identity. The cluster then replaces the node's replicas after time_until_dead.
type retireRequest struct {
	ClusterID string       `json:"clusterId,omitempty"`
	Node      kvpb.NodeID  `json:"node,omitempty"`
	Store     kvpb.StoreID `json:"store,omitempty"`
	// Address is the one that the sender advertises, and Token its Node.token. Release 0.1.0 sends neither.
	Address string `json:"address,omitempty"`
	Token   uint64 `json:"token,omitempty"`
}

type retireResponse struct{}

// handleRetire grants a retireRequest if the cluster does not need the damaged store.
func (n *Node) handleRetire(ctx context.Context, r *retireRequest) (*retireResponse, error) {
	if err := n.checkServing(); err != nil {
		return nil, err
	}
	known, member := r.Node != 0, n.directory.State().Members[r.Node]
	switch {
	case known && r.ClusterID != n.clusterID():
		return nil, fmt.Errorf("this node belongs to cluster %s, not to cluster %s", n.clusterID(), r.ClusterID)
	case n.directory.Live(r.Node):
		// Either the node stopped a moment ago, or the sender has a damaged copy of a running node's store.
		return nil, fmt.Errorf("node %d still appears to be running", r.Node)
	case known && r.Address != "" && r.Address != member.RPCAddress && member.Membership == cluster.Active:
		// The sender may have an incomplete copy of a healthy store.
		return nil, fmt.Errorf(`node %d last ran at %s; if it is gone from there, run "cairn node decommission %[1]d"`,
			r.Node, member.RPCAddress)
	case r.Address != "" && !n.reaches(ctx, r.Address, r.Token):
		// The sender may be the clone of a machine that is only restarting.
		return nil, fmt.Errorf("%s does not lead to the node that advertises it; check --advertise-rpc", r.Address)
	}
	err := n.eachRange(ctx, func(d *kvpb.RangeDescriptor) error {
		if _, affected := d.ReplicaOn(r.Store); (affected || !known) && !d.HasQuorum(n.directory.HasLiveNode) {
			return fmt.Errorf("range %d has no quorum without the damaged store", d.Range)
		}
		return nil
	})
	if err != nil || !known {
		return &retireResponse{}, err
	}
	_, err = n.changeState(ctx, func(s *cluster.State) (*cluster.State, error) {
		return s.PlanLost([]kvpb.ReplicaTarget{{Node: r.Node, Store: r.Store}}), nil
	})
	if err != nil {
		return nil, err
	}
	n.config.Logger.Warn("decommissioned a node whose store is damaged; its replicas will be rebuilt", "node", r.Node)
	return &retireResponse{}, nil
}

// reaches reports whether the process with a token answers at an address.
func (n *Node) reaches(ctx context.Context, address string, token uint64) bool {
	ctx, cancel := context.WithTimeout(ctx, silentAfter)
	defer cancel()
	answer, err := rpc.Call[struct{}, uint64](ctx, n.visitor, address, callToken, &struct{}{})
	return err == nil && *answer == token
}

func (n *Node) handleToken(context.Context, *struct{}) (*uint64, error) { return &n.token, nil }

// peersFile repeats the addresses of the roster, which a damaged store cannot read. It stays in place during a rebuild.
const peersFile = "peers.json"

type lastPeers struct {
	ClusterID string   `json:"clusterId"`
	Self      string   `json:"self"`
	Addresses []string `json:"addresses"`
}

func (n *Node) writePeers(addresses []string) error {
	return n.sideFile(peersFile).write(lastPeers{n.clusterID(), n.rpcAddress, addresses})
}

// readPeers returns nothing if the file is unreadable, or if the store has moved and may therefore be a copy.
func (n *Node) readPeers() (last lastPeers) {
	if n.sideFile(peersFile).read(&last) != nil || last.Self != n.rpcAddress {
		return lastPeers{}
	}
	return last
}
