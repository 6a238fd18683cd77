package sql

import (
	"context"
	"strings"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/gateway/querystats"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/monitor"
	"github.com/cairndb/cairn/sql/stream/notify"
)

// answerTimeout limits the time for which a request waits until this node has caught up with the schema or the
// notifications.
const answerTimeout = time.Second

// Answer serves a request from another node. It is safe for concurrent use.
func (s *Server) Answer(ctx context.Context, r *peer.Request) *peer.Answer {
	a := &peer.Answer{}
	if r.Sessions || r.Transaction != "" {
		for _, session := range s.openSessions() {
			if session.isHidden.Load() {
				continue
			}
			shown := session.activity.Row()
			shown.Delegate = session.isDelegate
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
	if r.Announcement != nil {
		a.Acknowledgment = s.config.Catalog.Acknowledge(ctx, r.Announcement)
	} else if r.Schema {
		s.awaitSchema(ctx)
	}
	if r.Jobs {
		s.config.Jobs.Wake()
	}
	if r.Snapshot != "" {
		s.answerSnapshot(r, a)
	}
	if r.Progress != nil {
		a.Progress = new(s.queue.Await(ctx, *r.Progress))
	}
	if r.QueueUsage {
		ctx, cancel := context.WithTimeout(ctx, answerTimeout)
		defer cancel()
		a.QueueUsage = s.queue.Usage(ctx)
	}
	s.cluster.AnswerTransactions(ctx, r, a)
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

// awaitSchema waits briefly until this node knows the latest changes of the schema.
func (s *Server) awaitSchema(ctx context.Context) {
	select {
	case <-s.config.Catalog.PollNow():
	case <-ctx.Done():
	case <-time.After(answerTimeout):
	}
}

// catalogPeers implements catalog.Peers.
type catalogPeers struct{ *Server }

func (p catalogPeers) Announce(
	ctx context.Context, node kvpb.NodeID, changes *catalog.Announcement,
) *catalog.Acknowledgment {
	a, err := p.peers.Ask(ctx, node, &peer.Request{Schema: true, Announcement: changes})
	if err != nil {
		return nil
	}
	return a.Acknowledgment
}

// Remind does nothing if an earlier call is still in progress.
func (p catalogPeers) Remind() {
	if p.config.Peers == nil || !p.notifying.CompareAndSwap(false, true) {
		return
	}
	p.notifiers.Go(func() {
		defer p.notifying.Store(false)
		p.peers.AskOthers(context.Background(), &peer.Request{Schema: true})
	})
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
	for _, session := range s.openSessions() {
		for _, id := range session.activity.LockHolders() {
			if wanted[id] {
				open = append(open, session.activity.DescribeTransaction(id))
				delete(wanted, id)
			}
		}
	}
	for _, t := range append(open, s.ended.Find(wanted)...) {
		var texts []string
		for _, k := range t.Statements {
			if text := s.statistics.Text(k); text != "" {
				texts = append(texts, client.Abbreviate(text, monitor.MaxShownStatement))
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

// queuePeers implements notify.Peers.
type queuePeers struct{ peer.Transport }

func (p queuePeers) Await(ctx context.Context, node kvpb.NodeID, known notify.Progress) (notify.Progress, error) {
	a, err := p.Ask(ctx, node, &peer.Request{Progress: &known})
	if err != nil {
		return notify.Progress{}, err
	}
	if a.Progress == nil {
		return notify.Progress{}, pgerror.Newf(pgerror.Internal, "node %d has no notification queue", node)
	}
	return *a.Progress, nil
}

// answerSnapshot finds a snapshot that a session of this node has exported, unless its transaction has ended.
func (s *Server) answerSnapshot(r *peer.Request, a *peer.Answer) {
	if session := s.session(r.PID); session != nil {
		a.Snapshot, a.Delegate = session.activity.ExportedSnapshot(r.Snapshot), kvpb.NodeID(session.delegateNode.Load())
	}
}
