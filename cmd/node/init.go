package node

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/rpc"
	"github.com/cairndb/cairn/sql/catalog"
)

// A node creates a cluster only with its own vote and those of a majority of its --join addresses, and only if none
// objects. A vote is durable, because its candidate may have created the cluster. It passes to another candidate only
// after the first has said that it has given up. Nodes with the same --join list thus create at most one cluster.

const voteFile = "vote.json"

// candidacy is one attempt of a node to create a cluster.
type candidacy struct {
	Address string `json:"address"`
	ID      string `json:"id"`
	Token   string `json:"token"` // see pledge
}

// voteRequest asks for a vote, releases one, or does both. It is empty if the sender only wants the response.
type voteRequest struct {
	For candidacy `json:"for"`
	// Abandoned is a candidacy that has ended without a cluster.
	Abandoned candidacy `json:"abandoned"`
}

// pledge is the content of voteFile.
type pledge struct {
	Vote candidacy `json:"vote"`
	// Token identifies the node as a candidate, even at another address. It is empty before the first campaign.
	Token string `json:"token"`
}

// ballot is the part of a node in the creation of a cluster, and the response to a voteRequest.
type ballot struct {
	pledge
	// Open is set while the node has an empty store and waits for a cluster.
	Open bool      `json:"open"`
	Own  candidacy `json:"own"` // empty unless the node is a candidate
	// Clock is the system time of the response, in nanoseconds.
	Clock int64 `json:"clock"`
}

func (b *ballot) grants(r *voteRequest) bool {
	isFree := b.Vote == candidacy{} || b.Vote == r.Abandoned
	return b.Open && isFree && r.For != b.Vote
}

// voter is a ballot that is safe for concurrent use.
type voter struct {
	mu     sync.Mutex
	ballot ballot // guarded by mu
}

func (v *voter) update(change func(*ballot)) {
	v.mu.Lock()
	defer v.mu.Unlock()
	change(&v.ballot)
}

// openBallot lets the node vote.
func (n *Node) openBallot() error {
	var stored pledge
	if err := n.sideFile(voteFile).read(&stored); err != nil {
		return err
	}
	n.voter.update(func(b *ballot) { b.Open, b.pledge = true, stored })
	return nil
}

// closeBallot ends the voting and stores the node's identity.
func (n *Node) closeBallot(id *identity) error {
	n.voter.update(func(b *ballot) { b.Open = false })
	if err := writeIdentity(n.config.FS, n.config.StoreDir, *id); err != nil {
		return err
	}
	return n.sideFile(voteFile).remove()
}

func (n *Node) handleVote(_ context.Context, r *voteRequest) (*ballot, error) {
	n.voter.mu.Lock()
	defer n.voter.mu.Unlock()
	if n.voter.ballot.grants(r) {
		if err := n.pledgeLocked(pledge{Vote: r.For, Token: n.voter.ballot.Token}); err != nil {
			return nil, err
		}
	}
	response := n.voter.ballot
	response.Clock = n.config.Clock()
	return &response, nil
}

func (n *Node) pledgeLocked(p pledge) error {
	err := n.sideFile(voteFile).write(p)
	if err == nil {
		n.voter.ballot.pledge = p
	}
	return err
}

const (
	// For initUnanimity, init waits for all --join addresses, because a node that is just starting may have a cluster.
	initUnanimity = 5 * time.Second
	initTimeout   = 15 * time.Second
)

// initAttempt asks the goroutine that waits for a cluster to create one. outcome receives nil once that is usable.
type initAttempt struct {
	initial     catalog.Initial
	votesNeeded int
	outcome     chan error
}

// handleInit serves "cairn init". The node becomes the first node of a new cluster, unless it joins one meanwhile.
func (n *Node) handleInit(ctx context.Context, r *initRequest) (*initResponse, error) {
	if _, err := r.Initial.Locale(); err != nil {
		return nil, err
	}
	if n.config.SingleNode || n.config.Found != nil {
		return nil, errors.New("this node initializes itself; there is nothing to do")
	}
	for began := time.Now(); ; {
		attempt := initAttempt{initial: r.Initial, votesNeeded: len(n.config.Join), outcome: make(chan error, 1)}
		if time.Since(began) > initUnanimity {
			attempt.votesNeeded = len(n.config.Join)/2 + 1
		}
		select {
		case n.initialize <- attempt:
		case <-n.hasIdentity:
			return nil, fmt.Errorf("the cluster is initialized already (%s); start further nodes with --join",
				n.clusterID())
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		select {
		case err := <-attempt.outcome:
			if err == nil {
				return &initResponse{ClusterID: n.clusterID()}, nil
			}
			if time.Since(began) > initTimeout || isClosed(n.hasIdentity) {
				return nil, fmt.Errorf("cannot create a cluster: %w", err)
			}
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		// The pause is random, so that competing candidates do not keep splitting the votes.
		if err := hlc.Sleep(ctx, rand.N(retryInterval)); err != nil {
			return nil, err
		}
	}
}

// howToInitialize returns the hint for the operator of a node that waits for a cluster.
func (n *Node) howToInitialize() string {
	if n.config.Found != nil {
		return "a new cluster is created only when all nodes in --join are running and empty"
	}
	advice := "only if the cluster is new, run: cairn init --host=" + n.rpcAddress
	if n.secure() {
		advice += " --certs-dir=" + n.config.CertsDir
	}
	return advice
}

// errMayFound ends the start of a node so that Config.Found can run. The node's votes stay with it meanwhile, because
// it does not answer.
var errMayFound = errors.New("the node may create a cluster")

// found starts a node on the store that Config.Found creates.
func found(ctx context.Context, c Config) (*Node, error) {
	if err := c.Found(ctx, c); err != nil {
		return nil, err
	}
	return Start(ctx, c)
}

// wasMember reports whether a store without an identity may have had one, as during a rebuild.
func (n *Node) wasMember() bool {
	names, err := n.config.FS.List(n.config.StoreDir)
	return err != nil || slices.ContainsFunc(names, func(name string) bool {
		return name == peersFile || strings.HasPrefix(name, damagedPrefix)
	})
}

// campaign returns nil if the node may create a cluster.
func (n *Node) campaign(ctx context.Context, votesNeeded int) error {
	if faultinject.Broken(faultinject.InitIsAgreed) {
		return nil
	}
	own, err := n.becomeCandidate()
	if err != nil {
		return err
	}
	if err = n.collectVotes(ctx, own, votesNeeded); err != nil {
		n.withdraw(ctx, own)
	}
	return err
}

func (n *Node) becomeCandidate() (candidacy, error) {
	n.voter.mu.Lock()
	defer n.voter.mu.Unlock()
	b := &n.voter.ballot
	if b.Token == "" {
		if err := n.pledgeLocked(pledge{Vote: b.Vote, Token: uuid.NewString()}); err != nil {
			return candidacy{}, err
		}
	}
	b.Own = candidacy{Address: n.rpcAddress, ID: uuid.NewString(), Token: b.Token}
	return b.Own, nil
}

// withdraw ends a candidacy and releases its votes. The next candidate releases those that it misses.
func (n *Node) withdraw(ctx context.Context, own candidacy) {
	n.voter.update(func(b *ballot) { b.Own = candidacy{} })
	var calls sync.WaitGroup
	for _, address := range n.config.Join {
		calls.Go(func() { _, _ = n.askVoter(ctx, address, &voteRequest{Abandoned: own}) })
	}
	calls.Wait()
}

var errNoVote = errors.New("has not voted")

func (n *Node) collectVotes(ctx context.Context, own candidacy, needed int) error {
	var silent []error
	for _, address := range slices.Sorted(slices.Values(n.config.Join)) {
		err := n.obtainVote(ctx, address, own)
		if errors.Is(err, errNoVote) {
			silent = append(silent, err)
		} else if err != nil {
			return err
		}
	}
	if len(n.config.Join)-len(silent) < needed {
		return fmt.Errorf("%d of the %d nodes in --join must agree; start them first\n%w",
			needed, len(n.config.Join), errors.Join(silent...))
	}
	return n.obtainVote(ctx, n.rpcAddress, own)
}

func (n *Node) obtainVote(ctx context.Context, address string, own candidacy) error {
	for request := (&voteRequest{For: own}); ; {
		b, err := n.askVoter(ctx, address, request)
		switch {
		case err != nil:
			return fmt.Errorf("%s %w: %w", address, errNoVote, err)
		case !b.Open:
			return fmt.Errorf("the node at %s belongs to a cluster already, or is still opening its store; "+
				"this node joins that cluster as soon as a majority of its nodes run", address)
		case time.Duration(n.config.Clock()-b.Clock) > silentAfter+n.config.MaxOffset:
			// The first node sets the time by itself, and timestamps cannot return from the future.
			return fmt.Errorf("%s %w: this node's clock is ahead of its own; correct the clocks", address, errNoVote)
		case b.Vote == own:
			return nil
		}
		if !n.isAbandoned(ctx, b.Vote) {
			return fmt.Errorf("an earlier command may have created one at %s; make sure that that node runs",
				b.Vote.Address)
		}
		request.Abandoned = b.Vote
	}
}

// isAbandoned reports whether a candidate, which may have moved, says that it has given up without a cluster.
func (n *Node) isAbandoned(ctx context.Context, c candidacy) bool {
	for _, address := range append([]string{c.Address, n.rpcAddress}, n.config.Join...) {
		b, err := n.askVoter(ctx, address, &voteRequest{})
		if err == nil && (address == c.Address || b.Token == c.Token) {
			return b.Open && b.Own != c
		}
	}
	return false
}

func (n *Node) askVoter(ctx context.Context, address string, r *voteRequest) (*ballot, error) {
	if n.isSelf(address) {
		return n.handleVote(ctx, r)
	}
	ctx, cancel := context.WithTimeout(ctx, silentAfter)
	defer cancel()
	if _, err := n.probe(ctx, address); err == nil {
		return &ballot{}, nil // A member of release 0.1.0 could not object by itself.
	}
	return rpc.Call[voteRequest, ballot](ctx, n.visitor, address, callVote, r)
}
