package node

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/cairndb/cairn/cmd/node/roster"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rpc"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/sql/catalog"
)

// retryInterval is the pause between attempts to find the cluster.
const retryInterval = 500 * time.Millisecond

// errNotInitialized is the response of a node that has not joined a cluster yet.
var errNotInitialized = errors.New("this node is not part of a cluster yet")

// handleCalls registers the RPCs that a node serves even before it has joined a cluster.
func (n *Node) handleCalls() {
	n.rpcServer.HandleTunnels(n.dialer, n.isMemberAddress)
	rpc.Handle(n.rpcServer, callInit, rpc.Administrator, n.handleInit)
	rpc.Handle(n.rpcServer, callVote, rpc.Visitor, n.handleVote)
	rpc.Handle(n.rpcServer, callJoin, rpc.Visitor, n.handleJoin)
	rpc.Handle(n.rpcServer, callExchange, rpc.Visitor, n.handleExchange)
	rpc.Handle(n.rpcServer, callRetire, rpc.Visitor, n.handleRetire)
	rpc.Handle(n.rpcServer, callToken, rpc.Visitor, n.handleToken)
	rpc.Handle(n.rpcServer, callRewrite, rpc.Node, n.handleRewrite)
	rpc.Handle(n.rpcServer, callScrub, rpc.Administrator, n.handleScrub)
	rpc.Handle(n.rpcServer, callNodes, rpc.Administrator, n.handleNodes)
	rpc.Handle(n.rpcServer, callStopping, rpc.Node, n.stopping.add)
	rpc.Handle(n.rpcServer, callDrain, rpc.Administrator, n.handleDrain)
	rpc.Handle(n.rpcServer, callDismiss, rpc.Administrator, n.handleDismiss)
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
	if r.MaxOffset != 0 && r.MaxOffset != n.config.MaxOffset {
		return &joinResponse{Version: s.Version, Refused: &cluster.RefusedError{
			Message: fmt.Sprintf("this node has --max-offset=%s, and the cluster has %s",
				r.MaxOffset, n.config.MaxOffset),
			Hint: "start the node with the cluster's value",
		}}, nil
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
		refusal = mayJoin(r.Binary, s.Version, s.Target)
		if refusal != nil {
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
	request := kvpb.IncrementRequest(key, delta)
	r, err := n.router.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{request}})
	if err != nil {
		return 0, err
	}
	return r.Responses[0].Int, nil
}

// gossipRequest and gossipResponse add the sender's greeting to gossip. It is nil if the sender has release 0.1.0.
type gossipRequest struct {
	cluster.ExchangeRequest
	Greeting *roster.Greeting `json:"greeting,omitempty"`
}

type gossipResponse struct {
	cluster.ExchangeResponse
	Greeting *roster.Greeting `json:"greeting,omitempty"`
	// Ready is set in the answer to a probe if the node serves clients.
	Ready bool `json:"ready,omitempty"`
}

func (n *Node) handleExchange(ctx context.Context, r *gossipRequest) (*gossipResponse, error) {
	if !isClosed(n.hasIdentity) {
		return nil, errNotInitialized
	}
	response := &gossipResponse{ExchangeResponse: cluster.ExchangeResponse{ClusterID: n.clusterID()}}
	if r.ClusterID == "" {
		response.Greeting, response.Ready = n.greeter.greeting(false), n.notReady() == ""
		return response, nil
	}
	err := n.greeter.admitGossip(r.From.RPCAddress, r.ClusterID, r.Greeting)
	if r.Greeting == nil {
		n.greeter.hosts.NoteGossip(time.Now(), rpc.CallerHost(ctx), err == nil)
	}
	if err == nil && !n.greeter.introduced.Load() {
		err = errNotInitialized
	}
	if err != nil && r.Greeting == nil {
		return nil, err // The ID of another cluster would stop a node of release 0.1.0.
	}
	if err == nil {
		response.ExchangeResponse = *n.answerGossip(&r.ExchangeRequest)
	}
	response.Greeting = n.greeter.greeting(false)
	return response, nil
}

func (n *Node) answerGossip(r *cluster.ExchangeRequest) *cluster.ExchangeResponse {
	if refusal := n.refuse(&r.From); refusal != nil {
		return &cluster.ExchangeResponse{ClusterID: n.clusterID(), Refused: refusal}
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
	return answer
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
	mayFound := n.config.Found != nil && !n.wasMember()
	switch {
	case n.config.SingleNode && n.config.Found == nil:
		return n.createCluster(n.config.Initial)
	case n.config.SingleNode && mayFound:
		return nil, errMayFound
	case n.config.SingleNode:
		return nil, hint(fmt.Errorf("store %s has belonged to a cluster", n.config.StoreDir), "add --join")
	}
	n.config.Logger.Info("waiting for a cluster", "join", n.config.Join, "hint", n.howToInitialize())
	if n.config.Found == nil || mayFound {
		if err := n.openBallot(); err != nil {
			return nil, err
		}
	}
	for warnAt := time.Now().Add(joinWarnDelay); ; {
		a := n.join(ctx)
		if a.refused != nil {
			return nil, a.refused
		}
		if a.identity != nil {
			return a.identity, n.closeBallot(a.identity)
		}
		pause, warning := retryInterval, "the node cannot join a cluster"
		if mayFound && a.obstacle == nil {
			a.obstacle = n.campaign(ctx, len(n.config.Join))
			if a.obstacle == nil {
				return nil, errMayFound
			}
			// The pause is random, so that the candidates do not keep splitting the votes.
			pause, warning = pause+rand.N(retryInterval), "the node cannot create a cluster yet"
		}
		if a.obstacle != nil && time.Now().After(warnAt) {
			warnAt = time.Now().Add(joinWarnInterval)
			n.config.Logger.Warn(warning, "error", a.obstacle,
				"hint", "--join takes the RPC addresses of one cluster's nodes (their --rpc), not their SQL addresses")
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case attempt := <-n.initialize:
			err := n.campaign(ctx, attempt.votesNeeded)
			if err == nil {
				n.initAnswer = attempt.outcome
				return n.createCluster(attempt.initial)
			}
			attempt.outcome <- err
		case <-time.After(pause):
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
	obstacle error     // set if the operator may have to correct --join
}

// join asks each node of the cluster at the --join addresses in turn for an identity.
func (n *Node) join(ctx context.Context) joinAttempt {
	addresses, obstacle := n.findCluster(ctx)
	request := &joinRequest{RPCAddress: n.rpcAddress, Binary: n.config.Binary, MaxOffset: n.config.MaxOffset}
	for _, address := range addresses {
		attempt, cancel := context.WithTimeout(ctx, 10*time.Second)
		r, err := rpc.Call[joinRequest, joinResponse](attempt, n.visitor, address, callJoin, request)
		cancel()
		if err == nil {
			return n.joined(r)
		}
		n.config.Logger.Debug("can't join yet", "address", address, "error", err)
	}
	return joinAttempt{obstacle: obstacle}
}

// findCluster returns those --join and remembered addresses that belong to the same cluster as most others that have
// one. It returns neither addresses nor an error if the nodes there wait for a cluster too.
func (n *Node) findCluster(ctx context.Context) ([]string, error) {
	last := n.readPeers()
	all, failures := n.probeAll(ctx, slices.Concat(n.config.Join, last.Addresses))
	var answers []sighting
	for _, a := range all {
		isLost := slices.ContainsFunc(all, func(b sighting) bool { return b.Greeting.HasGivenUp(a.Greeting) })
		if isLost && !a.Greeting.Starting {
			return nil, fmt.Errorf("cairn recover has given up the node at %s, but it runs; stop one side", a.address)
		}
		if !isLost && (a.ClusterID == last.ClusterID || slices.Contains(n.config.Join, a.address)) {
			answers = append(answers, a)
		}
	}
	for _, a := range answers {
		var addresses []string
		for _, b := range answers {
			haveGreeted := a.Greeting != nil && b.Greeting != nil
			if a.ClusterID == b.ClusterID && (!haveGreeted || roster.AreFellows(a.Greeting, b.Greeting)) {
				addresses = append(addresses, b.address)
			}
		}
		if 2*len(addresses) > len(answers) {
			return addresses, nil
		}
	}
	if len(answers) > 0 {
		return nil, errors.New("the --join addresses belong to different clusters")
	}
	isAnswer := func(err error) bool { return errors.As(err, new(*rpc.RemoteError)) }
	if len(failures) == 0 || slices.ContainsFunc(failures, isAnswer) {
		return nil, nil
	}
	return nil, fmt.Errorf("no --join address is reachable: %w", errors.Join(failures...))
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

// createCluster writes the identity of the first node of a new cluster.
func (n *Node) createCluster(initial catalog.Initial) (*identity, error) {
	own := n.config.Binary.Own
	id := &identity{
		ClusterID: uuid.NewString(), Node: 1, Store: 1, Bootstrapping: true, ClusterVersion: own, RefusesBelow: own,
		Initial: initial,
	}
	return id, n.closeBallot(id)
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
		if hlc.Sleep(ctx, n.clock.InStep(exchangeInterval)) != nil {
			return
		}
	}
}

// peers returns the addresses to gossip with in a round. It rotates through the known nodes, and adds the
// remembered and --join addresses at which it knows none.
func (n *Node) peers(round int) []string {
	self := n.directory.Self()
	var addresses []string
	known := map[string]bool{self.RPCAddress: true}
	for _, s := range n.directory.Nodes() {
		if !known[s.RPCAddress] && s.Membership != cluster.Decommissioned {
			known[s.RPCAddress] = true
			addresses = append(addresses, s.RPCAddress)
		}
	}
	if len(addresses) > exchangePeers {
		at := round * exchangePeers % len(addresses)
		addresses = append(addresses[at:], addresses[:at]...)[:exchangePeers]
	}
	if len(addresses) == 0 || !n.ready.Load() || round%10 == 0 {
		for _, a := range n.contacts() {
			if !known[a] && !n.isSelf(a) {
				known[a] = true
				addresses = append(addresses, a)
			}
		}
	}
	return addresses
}

func (n *Node) exchangeWith(ctx context.Context, address string) {
	ctx, cancel := context.WithTimeout(ctx, silentAfter)
	defer cancel()
	r, err := n.gossip(ctx, address)
	if err == nil {
		n.noteAnswer(ctx, address, r)
		return
	}
	if ctx.Err() != nil {
		// The peer is unresponsive but has not closed its connections. Fail the RPCs that wait for it, and fail new
		// ones until it responds again.
		n.dialer.SetUnresponsive(address, true)
	}
	n.reroute(address)
}

// gossip makes one exchange. It learns from the answer only if that comes from a member which accepts this node.
func (n *Node) gossip(ctx context.Context, address string) (*cluster.ExchangeResponse, error) {
	request := &gossipRequest{*n.directory.Request(), n.greeter.greeting(true)}
	noteClock := n.measureClock(address)
	r, err := rpc.Call[gossipRequest, gossipResponse](ctx, n.dialer, address, callExchange, request)
	if err != nil {
		return nil, err
	}
	if err := n.greeter.admitGossip(address, r.ClusterID, r.Greeting); err != nil {
		return nil, err
	}
	if r.Refused != nil {
		n.abandon(hint(errors.New(r.Refused.Message), "%s", r.Refused.Hint))
		if r.Refused.Gone {
			n.noteDecommissioned()
		}
		return nil, r.Refused
	}
	if len(r.Nodes) == 0 {
		return nil, errors.New("the node has not admitted this one")
	}
	noteClock(&r.ExchangeResponse)
	n.directory.Learn(r.Nodes, r.FirstRange)
	n.directory.LearnState(r.State)
	return &r.ExchangeResponse, nil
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
