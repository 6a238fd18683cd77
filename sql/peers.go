package sql

import (
	"context"
	"strings"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/gateway/querystats"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/monitor"
)

// Answer serves a request from another node. It is safe for concurrent use.
func (s *Server) Answer(ctx context.Context, r *peer.Request) *peer.Answer {
	a := &peer.Answer{}
	if r.Sessions || r.Transaction != "" {
		for _, session := range s.allSessions() {
			shown := session.activity.row(session.pid, &session.request)
			holds := r.Transaction != "" && shown.AdvisoryTransaction == r.Transaction
			if r.Sessions || holds || shown.Transaction == r.Transaction {
				shown.Ended = shown.Ended && !holds
				a.Sessions = append(a.Sessions, shown)
			}
		}
	}
	if r.Locks > 0 && s.config.Locks != nil {
		a.Locks = s.config.Locks(min(r.Locks, peer.MaxLocks))
	}
	if r.LocksIn != nil && s.config.LocksIn != nil {
		a.Granted = s.config.LocksIn(*r.LocksIn)
	}
	if r.Schema {
		select {
		case <-s.config.Catalog.PollNow():
		case <-ctx.Done():
		case <-time.After(catchUpTimeout):
		}
	}
	if r.Jobs {
		s.config.Jobs.Wake()
	}
	if r.Snapshot != "" {
		a.Snapshot = s.exportedSnapshot(r.PID, r.Snapshot)
	}
	if r.Progress != nil {
		a.Progress = new(s.queue.Await(ctx, *r.Progress))
	}
	if r.QueueUsage {
		ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
		defer cancel()
		a.QueueUsage = s.queue.Usage(ctx)
	}
	if r.Floor != nil {
		s.answerFloor(ctx, r.Floor, a)
	}
	if r.IsOpen != 0 {
		a.Found = s.outcomes.IsOpen(r.IsOpen)
	}
	if r.Window != nil {
		a.Found = s.config.DB.CloseWindow(*r.Window)
	}
	if r.Budgets {
		a.Budgets = s.budgets.Usage()
	}
	if r.Scans {
		a.Scans = s.scans.All()
	}
	s.answerMonitoring(ctx, r, a)
	if r.Signal != "" {
		s.signal(r, a)
	}
	return a
}

// members returns the nodes that have not been decommissioned, whether or not they are alive.
func (s *Server) members() (ids []kvpb.NodeID) {
	if s.config.Topology == nil {
		return []kvpb.NodeID{s.config.Node}
	}
	for _, n := range s.config.Topology.Nodes() {
		if n.Membership != "decommissioned" {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// askOrExclude sends a request about a node's transactions from a timestamp on. If the node does not answer, it waits
// until that can be excluded. The answer for a node that was excluded by the timestamp has only Found.
func (s *Server) askOrExclude(
	ctx context.Context, node kvpb.NodeID, r *peer.Request, at hlc.Timestamp,
) (*peer.Answer, error) {
	const pause = 250 * time.Millisecond
	for {
		since, excluded, err := s.config.Catalog.ExcludedSince(ctx, node)
		switch {
		case err != nil:
			return nil, err
		case excluded && !at.Less(since):
			return &peer.Answer{Found: true}, nil
		case excluded: // The session can retry this error by itself.
			return nil, &kvpb.TransactionRetryError{Reason: kvpb.RetryDeadline, At: since}
		}
		asking, cancel := context.WithTimeout(ctx, peer.Timeout)
		a, err := s.peers.Ask(asking, node, r)
		cancel()
		if err == nil {
			return a, nil
		}
		if err := s.config.Catalog.Exclude(ctx, node); err != nil {
			return nil, err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// notifyPeers asks the other nodes, in the background, to refresh their catalog caches. The result is closed when they
// have answered. It does nothing and returns nil if an earlier call is still in progress.
func (s *Server) notifyPeers() <-chan struct{} {
	if s.config.Peers == nil || !s.notifying.CompareAndSwap(false, true) {
		return nil
	}
	answered := make(chan struct{})
	s.notifiers.Go(func() {
		defer close(answered)
		defer s.notifying.Store(false)
		s.peers.AskAll(context.Background(), &peer.Request{Schema: true})
	})
	return answered
}

// answerMonitoring serves the parts of a request that concern statement statistics and contention.
func (s *Server) answerMonitoring(ctx context.Context, r *peer.Request, a *peer.Answer) {
	if r.ResetStatements != nil {
		s.statistics.Reset(*r.ResetStatements)
	}
	if r.Statements {
		a.Statements = s.statistics.Statements()
	}
	if r.StatementsInfo {
		a.StatementsInfo = new(s.statistics.Info())
	}
	if r.StorePlans {
		storing, cancel := context.WithTimeout(ctx, peer.Timeout)
		a.PlansStored = s.planHistory.Flush(storing) == nil
		cancel()
	}
	if r.Contention {
		a.Contention = s.contention.Recent(ctx)
	}
	if len(r.Blockers) > 0 {
		a.Blockers = s.findBlockers(r.Blockers)
	}
}

// identifyBlockers is a querystats.IdentifyFunc.
func (s *Server) identifyBlockers(ctx context.Context, node kvpb.NodeID, ids []kvpb.TxnID) ([]querystats.Party, error) {
	a, err := s.peers.Ask(ctx, node, &peer.Request{Blockers: ids})
	if err != nil {
		return nil, err
	}
	return a.Blockers, nil
}

// findBlockers describes open and recently ended transactions of this node. A transaction that ends meanwhile may
// appear twice, in which case the later element is the accurate one.
func (s *Server) findBlockers(ids []kvpb.TxnID) (blockers []querystats.Party) {
	wanted := map[kvpb.TxnID]bool{}
	for _, id := range ids {
		wanted[id] = true
	}
	delete(wanted, kvpb.TxnID{})
	var open []querystats.Transaction
	for _, session := range s.allSessions() {
		for _, id := range session.activity.lockHolders() {
			if wanted[id] {
				open = append(open, session.observer.describeTransaction(id))
				delete(wanted, id)
			}
		}
	}
	for _, t := range append(open, s.ended.Find(wanted)...) {
		var texts []string
		for _, k := range t.Statements {
			if text := s.statistics.Text(k); text != "" {
				texts = append(texts, abbreviate(text, monitor.MaxShownStatement))
			}
		}
		t.Query = strings.Join(texts, "; ")
		blockers = append(blockers, t.Party)
	}
	return blockers
}

// Cancel handles a CancelRequest. It cancels the running statement of the session with the given process ID and secret
// key, on any node.
func (s *Server) Cancel(pid, secret int32) {
	ctx, cancel := context.WithTimeout(context.Background(), peer.Timeout)
	defer cancel()
	node := catalog.NodeOfProcess(pid)
	if _, err := s.peers.Ask(ctx, node, &peer.Request{Signal: peer.Cancel, PID: pid, Secret: secret}); err != nil {
		s.config.Logger.Debug("failed to forward a cancel request to another node", "node", node, "error", err)
	}
}

// signal delivers the signal of a request, if the sender is authorized.
func (s *Server) signal(r *peer.Request, a *peer.Answer) {
	session := s.session(r.PID)
	if session == nil {
		return
	}
	a.Found = true
	switch {
	case r.By == "":
		if session.secret != r.Secret {
			a.Refused = true
			return
		}
	case !r.Superuser && session.request.User != r.By:
		a.Refused = true
		return
	}
	if r.Signal == peer.Terminate {
		session.Terminate(pgerror.New(pgerror.AdminShutdown, "terminating connection due to administrator command"))
		return
	}
	session.Cancel()
}
