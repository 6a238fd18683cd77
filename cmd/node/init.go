package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/rpc"
	"github.com/cairndb/cairn/raftstore/engine"
)

// A node creates a cluster only with its own vote and those of a majority of its --join addresses, and only if none
// objects. A vote is durable, because its candidate may have created the cluster. It passes to another candidate only
// after the first has said that it has given up. Nodes with the same --join list thus create at most one cluster.

const voteFile = "vote.json"

// candidacy is one attempt of a node to create a cluster.
type candidacy struct {
	Address string `json:"address"`
	ID      string `json:"id"`
}

// voteRequest asks for a vote. It is empty if the sender only wants the response.
type voteRequest struct {
	For candidacy `json:"for"`
	// Abandoned is a candidacy that has ended without a cluster.
	Abandoned candidacy `json:"abandoned"`
}

// ballot is the part of a node in the creation of a cluster, and the response to a voteRequest.
type ballot struct {
	// Open is set while the node has an empty store and waits for a cluster.
	Open bool      `json:"open"`
	Vote candidacy `json:"vote"`
	Own  candidacy `json:"own"` // empty unless the node is a candidate
}

func (b *ballot) grants(r *voteRequest) bool {
	return b.Open && r.For != candidacy{} && (b.Vote == candidacy{} || b.Vote == r.Abandoned)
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

func (n *Node) votePath() string { return n.config.FS.PathJoin(n.config.StoreDir, voteFile) }

// openBallot lets the node vote.
func (n *Node) openBallot() error {
	var vote candidacy
	encoded, err := engine.ReadFile(n.config.FS, n.votePath())
	if err == nil {
		err = json.Unmarshal(encoded, &vote)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w", n.votePath(), err)
	}
	n.voter.update(func(b *ballot) { b.Open, b.Vote = true, vote })
	return nil
}

// closeBallot ends the voting and stores the node's identity.
func (n *Node) closeBallot(id *identity) error {
	n.voter.update(func(b *ballot) { b.Open = false })
	if err := writeIdentity(n.config.FS, n.config.StoreDir, *id); err != nil {
		return err
	}
	return n.config.FS.RemoveAll(n.votePath())
}

func (n *Node) handleVote(_ context.Context, r *voteRequest) (*ballot, error) {
	n.voter.mu.Lock()
	defer n.voter.mu.Unlock()
	if n.voter.ballot.grants(r) {
		encoded, err := json.Marshal(r.For)
		if err == nil {
			err = engine.WriteFile(n.config.FS, n.votePath(), encoded)
		}
		if err != nil {
			return nil, err
		}
		n.voter.ballot.Vote = r.For
	}
	return new(n.voter.ballot), nil
}

const (
	// For initUnanimity, init waits for all --join addresses, because a node that is just starting may have a cluster.
	initUnanimity = 5 * time.Second
	initTimeout   = 15 * time.Second
)

// initAttempt asks the goroutine that waits for a cluster to create one. outcome receives nil once that is usable.
type initAttempt struct {
	votesNeeded int
	outcome     chan error
}

// handleInit serves "cairn init". The node becomes the first node of a new cluster, unless it joins one meanwhile.
func (n *Node) handleInit(ctx context.Context, _ *initRequest) (*initResponse, error) {
	if n.config.SingleNode {
		return nil, errors.New("a single node initializes itself; there is nothing to do")
	}
	for began := time.Now(); ; {
		attempt := initAttempt{votesNeeded: len(n.config.Join), outcome: make(chan error, 1)}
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
		if err := sleep(ctx, rand.N(retryInterval)); err != nil {
			return nil, err
		}
	}
}

// campaign returns nil if the node may create a cluster.
func (n *Node) campaign(ctx context.Context, votesNeeded int) error {
	if faultinject.Broken(faultinject.InitIsAgreed) {
		return nil
	}
	own := candidacy{Address: n.rpcAddress, ID: uuid.NewString()}
	n.voter.update(func(b *ballot) { b.Own = own })
	err := n.collectVotes(ctx, own, votesNeeded)
	if err != nil {
		n.voter.update(func(b *ballot) { b.Own = candidacy{} })
	}
	return err
}

var errSilentVoter = errors.New("does not answer")

func (n *Node) collectVotes(ctx context.Context, own candidacy, needed int) error {
	var silent []error
	for _, address := range slices.Sorted(slices.Values(n.config.Join)) {
		err := n.obtainVote(ctx, address, own)
		if errors.Is(err, errSilentVoter) {
			silent = append(silent, err)
		} else if err != nil {
			return err
		}
	}
	if len(n.config.Join)-len(silent) < needed {
		return fmt.Errorf("%d of the %d nodes in --join must agree; start them, and run the command again\n%w",
			needed, len(n.config.Join), errors.Join(silent...))
	}
	return n.obtainVote(ctx, n.rpcAddress, own)
}

func (n *Node) obtainVote(ctx context.Context, address string, own candidacy) error {
	for request := (&voteRequest{For: own}); ; {
		b, err := n.askVoter(ctx, address, request)
		switch {
		case err != nil:
			return fmt.Errorf("%s %w: %w", address, errSilentVoter, err)
		case !b.Open:
			return fmt.Errorf("the node at %s belongs to a cluster already, or is still opening its store; "+
				"this node joins that cluster as soon as a majority of its nodes run", address)
		case b.Vote == own:
			return nil
		}
		rival, err := n.askVoter(ctx, b.Vote.Address, &voteRequest{})
		if err != nil || !rival.Open || rival.Own == b.Vote {
			return fmt.Errorf("an earlier command may have created one at %s; make sure that that node runs",
				b.Vote.Address)
		}
		request.Abandoned = b.Vote
	}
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
