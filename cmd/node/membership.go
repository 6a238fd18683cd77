package node

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"

	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rpc"
	"github.com/cairndb/cairn/kv/version"
)

// retryInterval is the pause between attempts to find the cluster.
const retryInterval = 500 * time.Millisecond

// errNotInitialized is the response of a node that has not joined a cluster yet.
var errNotInitialized = errors.New("this node is not part of a cluster yet")

// handleCalls registers the RPCs that a node serves even before it has joined a cluster.
func (n *Node) handleCalls() {
	n.rpcServer.HandleTunnels(n.dialer, n.isMemberAddress)
	rpc.Handle(n.rpcServer, callInit, rpc.Administrator, n.handleInit)
	rpc.Handle(n.rpcServer, callJoin, rpc.Node, n.handleJoin)
	rpc.Handle(n.rpcServer, callExchange, rpc.Node, n.handleExchange)
	rpc.Handle(n.rpcServer, callRetire, rpc.Node, n.handleRetire)
	rpc.Handle(n.rpcServer, callRewrite, rpc.Node, n.handleRewrite)
	rpc.Handle(n.rpcServer, callScrub, rpc.Administrator, n.handleScrub)
	rpc.Handle(n.rpcServer, callNodes, rpc.Administrator, n.handleNodes)
	rpc.Handle(n.rpcServer, callStopping, rpc.Node, n.stopping.add)
	rpc.Handle(n.rpcServer, callDrain, rpc.Administrator, n.handleDrain)
	rpc.Handle(n.rpcServer, callMembership, rpc.Administrator, n.handleMembership)
	rpc.Handle(n.rpcServer, callSettings, rpc.Administrator, n.handleSettings)
	rpc.Handle(n.rpcServer, callUpgrade, rpc.Administrator, n.handleUpgrade)
	rpc.Handle(n.rpcServer, callSessions, rpc.Node, n.handleSessions)
	rpc.Handle(n.rpcServer, callFreeSpace, rpc.Node, n.handleFreeSpace)
	rpc.Handle(n.rpcServer, callTask, rpc.Node, n.handleTask)
	n.rpcServer.HandleBinary(callStage, n.handleStage)
	rpc.Handle(n.rpcServer, callReplicas, rpc.Node, n.handleReplicas)
	rpc.Handle(n.rpcServer, callCharts, rpc.Node, n.handleCharts)
	rpc.Handle(n.rpcServer, callDiagnose, rpc.Administrator, n.handleDiagnose)
	rpc.Handle(n.rpcServer, callReport, rpc.Administrator, n.handleReport)
	rpc.Handle(n.rpcServer, callRecover, rpc.Administrator, n.handleRecover)
	rpc.Handle(n.rpcServer, callRecovered, rpc.Administrator, n.handleRecovered)
}

// handleInit serves "cairn init". The node becomes the first node of a new cluster.
func (n *Node) handleInit(ctx context.Context, _ *initRequest) (*initResponse, error) {
	if n.config.SingleNode {
		return nil, errors.New("a single node initializes itself; there is nothing to do")
	}
	answer := make(chan error, 1)
	select {
	case n.initialize <- answer:
	case <-n.hasIdentity:
		return nil, fmt.Errorf("the cluster is initialized already (%s); start further nodes with --join",
			n.clusterID())
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	select {
	case err := <-answer:
		if err != nil {
			return nil, err
		}
		return &initResponse{ClusterID: n.clusterID()}, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// handleJoin assigns node and store IDs to a new node.
func (n *Node) handleJoin(ctx context.Context, r *joinRequest) (*joinResponse, error) {
	select {
	case <-n.serving:
	default:
		return nil, errNotInitialized
	}
	s, _, err := cluster.ReadState(ctx, n.router)
	if err != nil {
		return nil, err
	}
	if refusal := mayJoin(r.Binary, s.Version, s.Target); refusal != nil {
		return &joinResponse{Version: s.Version, Refused: refusal}, nil
	}
	node, err := n.increment(ctx, keys.NodeIDAllocator, 1)
	if err != nil {
		return nil, err
	}
	store, err := n.increment(ctx, keys.StoreIDAllocator, 1)
	if err != nil {
		return nil, err
	}
	// Check again while adding the member, so that a concurrent finalization either sees the node or rejects it.
	var refusal *cluster.RefusedError
	s, err = n.changeState(ctx, func(s *cluster.State) (*cluster.State, error) {
		if refusal = mayJoin(r.Binary, s.Version, s.Target); refusal != nil {
			return s, nil
		}
		next := s.Next()
		next.Members[kvpb.NodeID(node)] = cluster.Member{
			Binary: r.Binary, RPCAddress: r.RPCAddress, Store: kvpb.StoreID(store)}
		return next, nil
	})
	if err != nil {
		return nil, err
	}
	if refusal != nil {
		return &joinResponse{Version: s.Version, Refused: refusal}, nil
	}
	n.config.Logger.Info("a node has joined", "node", node, "rpc", r.RPCAddress)
	return &joinResponse{
		ClusterID: n.clusterID(), Node: kvpb.NodeID(node), Store: kvpb.StoreID(store), Version: s.Version,
	}, nil
}

// mayJoin is like b.Check, but returns the refusal that is sent to the node.
func mayJoin(b version.Binary, active, target version.Version) *cluster.RefusedError {
	if refused, ok := errors.AsType[*version.RefusedError](b.Check(active, target)); ok {
		return &cluster.RefusedError{Message: refused.Error(), Hint: refused.Hint()}
	}
	return nil
}

// increment adds delta to a counter and returns its new value.
func (n *Node) increment(ctx context.Context, key []byte, delta int64) (int64, error) {
	request := kvpb.Request{Kind: kvpb.Increment, Key: key, Delta: delta}
	r, err := n.router.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{request}})
	if err != nil {
		return 0, err
	}
	return r.Responses[0].Int, nil
}

func (n *Node) handleExchange(_ context.Context, r *cluster.ExchangeRequest) (*cluster.ExchangeResponse, error) {
	select {
	case <-n.hasIdentity:
	default:
		return nil, errNotInitialized
	}
	if r.ClusterID != n.clusterID() {
		// Ignore the gossip of another cluster. The cluster ID in the response tells the sender about the mismatch.
		return &cluster.ExchangeResponse{ClusterID: n.clusterID()}, nil
	}
	if refusal := n.refuse(&r.From); refusal != nil {
		return &cluster.ExchangeResponse{ClusterID: n.clusterID(), Refused: refusal}, nil
	}
	answer := n.directory.Answer(r)
	answer.Time, answer.Stalled = n.time.Read(), n.condition() == kvpb.DiskStalled
	if answer.Time.Confirmed {
		answer.Clock = answer.Time.Physical
	}
	// A node sends its first heartbeat as soon as its store accepts replicas.
	if r.From.Heartbeat == 1 && isClosed(n.hasRanges) {
		n.kv.NoticeNewStore()
	}
	return answer, nil
}

func (n *Node) handleNodes(context.Context, *nodesRequest) (*nodesResponse, error) {
	select {
	case <-n.hasIdentity:
	default:
		return nil, errNotInitialized
	}
	return &nodesResponse{Nodes: n.directory.Nodes(), Self: n.ID(), Members: n.memberAddresses()}, nil
}

// becomeMember obtains an identity for an empty store by creating or joining a cluster. It waits until that succeeds or
// ctx ends.
func (n *Node) becomeMember(ctx context.Context) (*identity, error) {
	if n.config.SingleNode {
		return n.createCluster()
	}
	command := "cairn init --host=" + n.rpcAddress
	if n.secure() {
		command += " --certs-dir=" + n.config.CertsDir
	}
	n.config.Logger.Info("waiting for a cluster", "join", n.config.Join,
		"hint", "only if the cluster is new, run: "+command)
	warnAt := time.Now().Add(joinWarnDelay)
	for {
		attempt, cancel := context.WithCancel(ctx)
		joined := make(chan joinAttempt, 1)
		go func() { joined <- n.join(attempt) }()
		var answer chan error
		var a joinAttempt
		select {
		case a = <-joined:
		case answer = <-n.initialize:
			cancel()
			a = <-joined
		}
		cancel()
		switch {
		case a.refused != nil:
			if answer != nil {
				answer <- a.refused
			}
			return nil, a.refused
		case a.identity != nil:
			if answer != nil {
				answer <- fmt.Errorf("the node has just joined a cluster (%s)", a.identity.ClusterID)
			}
			return a.identity, writeIdentity(n.config.FS, n.config.StoreDir, *a.identity)
		case answer != nil:
			return n.createClusterFor(answer)
		}
		if len(a.unreachable) > 0 && time.Now().After(warnAt) {
			warnAt = time.Now().Add(joinWarnInterval)
			n.config.Logger.Warn("no --join address is reachable", "errors", a.unreachable,
				"hint", "--join takes the RPC addresses of nodes (their --rpc), not their SQL addresses")
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case answer := <-n.initialize:
			return n.createClusterFor(answer)
		case <-time.After(retryInterval):
		}
	}
}

// A node that cannot reach any --join address logs a warning after joinWarnDelay, and then every joinWarnInterval.
const (
	joinWarnDelay    = 5 * time.Second
	joinWarnInterval = time.Minute
)

// joinAttempt is the result of trying all --join addresses.
type joinAttempt struct {
	identity *identity // nil if the node has not joined
	refused  error     // set if the cluster rejects this binary
	// unreachable lists the error for each address. It is empty if any node responded.
	unreachable []string
}

// join asks each --join address in turn for an identity.
func (n *Node) join(ctx context.Context) joinAttempt {
	var a joinAttempt
	answered := false
	for _, address := range n.config.Join {
		if n.isSelf(address) {
			continue
		}
		attempt, cancel := context.WithTimeout(ctx, 10*time.Second)
		r, err := rpc.Call[joinRequest, joinResponse](attempt, n.dialer, address, callJoin, &joinRequest{
			RPCAddress: n.rpcAddress, Binary: n.config.Binary,
		})
		cancel()
		if err == nil {
			return n.joined(r)
		}
		n.config.Logger.Debug("can't join yet", "address", address, "error", err)
		if _, ok := errors.AsType[*rpc.RemoteError](err); ok {
			answered = true
		} else {
			a.unreachable = append(a.unreachable, address+": "+err.Error())
		}
	}
	if answered {
		a.unreachable = nil
	}
	return a
}

// joined returns the result of a join request that a member has answered.
func (n *Node) joined(r *joinResponse) joinAttempt {
	// This binary knows better than an older member whether there is an upgrade between their versions.
	if err := n.config.Binary.Check(r.Version, r.Version); err != nil {
		return joinAttempt{refused: explainRefusal(err)}
	}
	if r.Refused != nil {
		return joinAttempt{refused: hint(errors.New(r.Refused.Message), "%s", r.Refused.Hint)}
	}
	return joinAttempt{identity: &identity{
		ClusterID: r.ClusterID, Node: r.Node, Store: r.Store, ClusterVersion: r.Version, RefusesBelow: r.Version,
	}}
}

// createClusterFor is like createCluster. Start later sends the outcome to answer, once the cluster is usable.
func (n *Node) createClusterFor(answer chan error) (*identity, error) {
	n.initAnswer = answer
	return n.createCluster()
}

// createCluster writes the identity of the first node of a new cluster.
func (n *Node) createCluster() (*identity, error) {
	own := n.config.Binary.Own
	id := &identity{
		ClusterID: uuid.NewString(), Node: 1, Store: 1, Bootstrapping: true, ClusterVersion: own, RefusesBelow: own,
	}
	return id, writeIdentity(n.config.FS, n.config.StoreDir, *id)
}

// writeFirstKeys writes the initial system keys of a new cluster. It is idempotent.
func (n *Node) writeFirstKeys(ctx context.Context) error {
	one := binary.BigEndian.AppendUint64(nil, 1)
	clusterID, err := uuid.Parse(n.clusterID())
	if err != nil {
		return err
	}
	state := (&cluster.State{Version: n.config.Binary.Own}).Next()
	state.Members[1] = cluster.Member{Binary: n.config.Binary, RPCAddress: n.rpcAddress, Store: 1}
	encoded, err := state.Encode()
	if err != nil {
		return err
	}
	for _, kv := range []struct{ key, value []byte }{
		{keys.ClusterState, encoded}, {keys.NodeIDAllocator, one}, {keys.StoreIDAllocator, one},
		{keys.RangeIDAllocator, one}, {keys.ClusterID, clusterID[:]},
	} {
		_, err := n.router.Send(ctx, &kvpb.BatchRequest{
			Requests: []kvpb.Request{{Kind: kvpb.ConditionalPut, Key: kv.key, Value: kv.value}},
		})
		if _, exists := errors.AsType[*kvpb.ConditionFailedError](err); err != nil && !exists {
			return err
		}
	}
	return nil
}

// exchangeInterval is the interval between gossip rounds, and therefore between heartbeats.
const exchangeInterval = time.Second

// silentAfter is the timeout of a gossip request.
const silentAfter = 2 * time.Second

// exchangePeers is the number of peers that a node gossips with in each round.
const exchangePeers = 3

// exchange runs the gossip loop until ctx ends.
func (n *Node) exchange(ctx context.Context) {
	for round := 0; ; round++ {
		n.beat()
		for _, address := range n.peers(round) {
			n.tasks.Add(1)
			go func() { defer n.tasks.Done(); n.exchangeWith(ctx, address) }()
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(n.clock.InStep(exchangeInterval)):
		}
	}
}

// peers returns the addresses to gossip with in a round. It rotates through the known nodes, and uses the --join
// addresses if it knows none.
func (n *Node) peers(round int) []string {
	self := n.directory.Self()
	var addresses []string
	known := map[string]bool{self.RPCAddress: true}
	for _, s := range n.directory.Nodes() {
		if !known[s.RPCAddress] {
			known[s.RPCAddress] = true
			addresses = append(addresses, s.RPCAddress)
		}
	}
	if len(addresses) > exchangePeers {
		at := round * exchangePeers % len(addresses)
		addresses = append(addresses[at:], addresses[:at]...)[:exchangePeers]
	}
	// An unknown --join address may belong to a node that has changed its address.
	if len(addresses) == 0 || round%10 == 0 {
		for _, a := range n.config.Join {
			if !known[a] && !n.isSelf(a) {
				addresses = append(addresses, a)
			}
		}
	}
	return addresses
}

func (n *Node) exchangeWith(ctx context.Context, address string) {
	ctx, cancel := context.WithTimeout(ctx, silentAfter)
	defer cancel()
	noteClock := n.measureClock(address)
	r, err := rpc.Call[cluster.ExchangeRequest, cluster.ExchangeResponse](ctx, n.dialer, address, callExchange,
		n.directory.Request())
	switch {
	case err == nil && r.ClusterID != n.clusterID():
		n.fail(n.foreign(address, r.ClusterID))
	case err == nil && r.Refused != nil && r.Refused.Gone:
		n.leaveOnce.Do(func() { close(n.leave) })
		return
	case err == nil && r.Refused != nil:
		n.fail(hint(errors.New(r.Refused.Message), "%s", r.Refused.Hint))
	case err == nil:
		noteClock(r)
		n.directory.Learn(r.Nodes, r.FirstRange)
		n.directory.LearnState(r.State)
		n.noteAnswer(ctx, address, r)
		return
	case ctx.Err() != nil:
		// The peer is unresponsive but has not closed its connections. Fail the RPCs that wait for it, and fail new
		// ones until it responds again.
		n.dialer.SetUnresponsive(address, true)
	}
	n.reroute(address)
}

// countPeers returns the number of other nodes that are members of the cluster, whether or not they are alive.
func (n *Node) countPeers() (peers int) {
	for _, s := range n.directory.Nodes() {
		if s.ID != n.identity.Node && s.Membership != cluster.Decommissioned {
			peers++
		}
	}
	return peers
}

// foreign returns the error for a peer that belongs to a different cluster than this store.
func (n *Node) foreign(address, clusterID string) error {
	return hint(
		fmt.Errorf("the store %s belongs to another cluster (%s) than the node at %s (%s)", n.config.StoreDir,
			n.clusterID(), address, clusterID),
		"give --join the addresses of the store's own cluster, or join this cluster with an empty --store",
	)
}

// checkCluster verifies that the reachable --join addresses belong to the store's cluster and agree with this node's
// clock. It runs before the store's replicas are started.
func (n *Node) checkCluster(ctx context.Context) error {
	for _, address := range n.config.Join {
		if n.isSelf(address) {
			continue
		}
		attempt, cancel := context.WithTimeout(ctx, 2*time.Second)
		if err := n.checkNotCopied(attempt, address); err != nil {
			cancel()
			return err
		}
		noteClock := n.measureClock(address)
		r, err := rpc.Call[cluster.ExchangeRequest, cluster.ExchangeResponse](attempt, n.dialer, address, callExchange,
			&cluster.ExchangeRequest{ClusterID: n.clusterID(), From: n.directory.Self()})
		cancel()
		if err != nil {
			continue // Gossip repeats the check when the node becomes reachable.
		}
		if r.ClusterID != n.clusterID() {
			return n.foreign(address, r.ClusterID)
		}
		if r.Refused != nil {
			return hint(errors.New(r.Refused.Message), "%s", r.Refused.Hint)
		}
		n.directory.Learn(r.Nodes, r.FirstRange)
		n.directory.LearnState(r.State)
		noteClock(r)
	}
	return nil
}

// checkNotCopied returns an error if the peer at address knows another running process with this node's identity. Two
// such processes could vote twice in one election. A peer that does not answer proves nothing.
func (n *Node) checkNotCopied(ctx context.Context, address string) error {
	known, err := rpc.Call[nodesRequest, nodesResponse](ctx, n.dialer, address, callNodes, &nodesRequest{})
	if err != nil {
		return nil
	}
	for _, other := range known.Nodes {
		if other.ID != n.identity.Node || !other.Live || n.isSelf(other.RPCAddress) {
			continue
		}
		// The node may simply have moved to a new address, so the old one must answer.
		r, err := rpc.Call[reportRequest, reportResponse](ctx, n.dialer, other.RPCAddress, callReport, &reportRequest{})
		if err == nil && r.ClusterID == n.clusterID() && r.Node == other.ID {
			return hint(fmt.Errorf("store %s is a copy of the store of node %d, which is running at %s",
				n.config.StoreDir, other.ID, other.RPCAddress), "to add a node, start it with an empty --store")
		}
	}
	return nil
}
