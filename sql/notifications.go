package sql

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/stream/notify"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/txn"
)

const (
	// maxChannelBytes and maxPayloadBytes are PostgreSQL's limits.
	maxChannelBytes = 63
	maxPayloadBytes = 7999
	// catchUpTimeout is how long the answer to a listener's statement waits for earlier notifications. If the queue is
	// unavailable for longer, they arrive after the answer.
	catchUpTimeout = time.Second
)

// notifications is a session's state for LISTEN and NOTIFY. Package notify carries notifications between sessions.
type notifications struct {
	session  *Session
	account  *limit.Account
	database uint32

	// channels maps the channels on which the session listens to numbers that give their order. Each is charged with
	// channelBytes. listener is nil if there are none, except during a commit.
	channels map[string]int64
	serial   int64
	listener *notify.Listener

	// changes holds the LISTEN and UNLISTEN statements of the open transaction, each charged with channelBytes.
	changes []parser.Listen
	// pending holds the notifications of the open transaction in order, and isPending holds them as a set.
	// pendingBytes is their size, which is charged for each of the two.
	pending      []notify.Notification
	isPending    map[notify.Notification]bool
	pendingBytes int64
}

// notificationMark is a point in a transaction to which rollbackTo can return. The zero value is its beginning.
type notificationMark struct{ changes, pending int }

func (n *notifications) mark() notificationMark {
	return notificationMark{len(n.changes), len(n.pending)}
}

// rollbackTo forgets the LISTEN, UNLISTEN and NOTIFY statements since a mark.
func (n *notifications) rollbackTo(m notificationMark) {
	if m.changes < len(n.changes) {
		n.account.Shrink(int64(len(n.changes)-m.changes) * channelBytes)
		n.changes = slices.Delete(n.changes, m.changes, len(n.changes))
	}
	if m.pending < len(n.pending) {
		for _, undone := range n.pending[m.pending:] {
			delete(n.isPending, undone)
			n.pendingBytes -= undone.Size()
			n.account.Shrink(2 * undone.Size())
		}
		n.pending = slices.Delete(n.pending, m.pending, len(n.pending))
	}
	if m == (notificationMark{}) {
		n.changes, n.pending, n.isPending = nil, nil, nil
	}
}

// change records a LISTEN or UNLISTEN, which takes effect when the transaction commits.
func (n *notifications) change(c parser.Listen) error {
	if err := n.account.Grow(channelBytes); err != nil {
		return err
	}
	n.changes = append(n.changes, c)
	return nil
}

// unlistenAll is UNLISTEN *.
func (n *notifications) unlistenAll() error { return n.change(parser.Listen{Kind: "unlisten"}) }

// applyChanges makes the LISTEN and UNLISTEN statements of a transaction that has committed take effect.
func (n *notifications) applyChanges() {
	if len(n.changes) == 0 {
		return
	}
	charged := len(n.channels) + len(n.changes)
	for _, c := range n.changes {
		switch {
		case c.Kind == "listen" && n.channels[c.Channel] == 0:
			if n.channels == nil {
				n.channels = map[string]int64{}
			}
			n.serial++
			n.channels[c.Channel] = n.serial
		case c.Kind == "unlisten" && c.Channel == "":
			n.channels = nil
		case c.Kind == "unlisten":
			delete(n.channels, c.Channel)
		}
	}
	n.changes = nil
	n.account.Shrink(int64(charged-len(n.channels)) * channelBytes)
	n.trimListener()
}

// trimListener removes the channels on which the session does not listen from its listener.
func (n *notifications) trimListener() {
	switch {
	case n.listener == nil:
	case len(n.channels) == 0:
		n.listener.Close()
		n.listener = nil
	default:
		n.listener.Retain(func(channel string) bool { return n.channels[channel] != 0 })
	}
}

func (n *notifications) close() {
	n.channels = nil
	n.trimListener()
}

// runListen runs LISTEN, UNLISTEN and NOTIFY.
func (n *notifications) runListen(l *parser.Listen) (string, error) {
	s := n.session
	switch l.Kind {
	case "notify":
		return "NOTIFY", s.functions.Notify(l.Channel, l.Payload)
	case "listen":
		return "LISTEN", n.change(*l)
	default:
		// An idle session of PostgreSQL receives a notification almost at once, so clients expect those that were
		// committed before they sent UNLISTEN.
		if n.listener != nil && s.tx.state == implicit && s.tx.statements == 0 && !s.tx.inRoutine {
			s.AwaitNotifications()
			s.client.SendNotifications()
		}
		return "UNLISTEN", n.change(*l)
	}
}

// Notify implements types.SessionFunctions.
func (s *sessionFunctions) Notify(channel, payload string) error {
	switch {
	case channel == "":
		return pgerror.New(pgerror.InvalidParameterValue, "channel name cannot be empty")
	case len(channel) > maxChannelBytes:
		return pgerror.New(pgerror.InvalidParameterValue, "channel name too long")
	case len(payload) > maxPayloadBytes:
		return pgerror.New(pgerror.InvalidParameterValue, "payload string too long")
	}
	n, added := &s.notifications, notify.Notification{PID: s.pid, Channel: channel, Payload: payload}
	if n.isPending[added] {
		return nil
	}
	if n.pendingBytes+added.Size() > notify.MaxTransactionBytes {
		return notify.QueueFull().WithDetail("A transaction can send 16 MB of notifications.")
	}
	if err := n.account.Grow(2 * added.Size()); err != nil {
		return err
	}
	if n.isPending == nil {
		n.isPending = map[notify.Notification]bool{}
	}
	// The arguments may point into a batch of rows, which is reused.
	added.Channel, added.Payload = strings.Clone(channel), strings.Clone(payload)
	n.pending, n.isPending[added] = append(n.pending, added), true
	n.pendingBytes += added.Size()
	return nil
}

// ListeningChannels implements types.SessionFunctions.
func (s *sessionFunctions) ListeningChannels() []string {
	channels := s.notifications.channels
	byAge := func(a, b string) int { return cmp.Compare(channels[a], channels[b]) }
	return slices.SortedFunc(maps.Keys(channels), byAge)
}

// NotificationQueueUsage implements types.SessionFunctions.
func (s *sessionFunctions) NotificationQueueUsage(ctx context.Context) float64 {
	return s.server.peers.AskAll(ctx, &peer.Request{QueueUsage: true}).QueueUsage
}

// commit commits the KV transaction, if there is one, with the effects of LISTEN, UNLISTEN and NOTIFY.
func (n *notifications) commit(ctx context.Context) error {
	// Listening begins before the commit, so that the session misses nothing that commits afterwards.
	err := n.listenToNewChannels(ctx)
	if err == nil {
		err = n.commitAndNotify(ctx)
	}
	if err == nil {
		n.applyChanges()
	} else if len(n.changes) > 0 {
		n.trimListener()
	}
	return err
}

func (n *notifications) listenToNewChannels(ctx context.Context) error {
	s := n.session
	var added []string
	for _, c := range n.changes {
		if c.Kind == "listen" && n.channels[c.Channel] == 0 {
			added = append(added, c.Channel)
		}
	}
	if len(added) == 0 {
		return nil
	}
	if n.listener == nil {
		n.listener = s.server.queue.NewListener(notify.ListenerConfig{
			Database: n.database, Budget: s.memory, Wake: s.client.Wake, Disconnect: s.Terminate,
		})
	}
	return n.listener.Listen(ctx, added)
}

func (n *notifications) commitAndNotify(ctx context.Context) error {
	s := n.session
	kv := s.tx.kv
	commit := func(ctx context.Context, t *txn.Txn) error {
		if err := s.tx.recordCommit(ctx, t); err != nil {
			return err
		}
		if len(n.pending) == 0 {
			return t.Commit(ctx)
		}
		return s.server.queue.Commit(ctx, t, n.database, n.pending)
	}
	addsWrites := len(n.pending) > 0 || s.tx.isTracked()
	if kv != nil {
		if addsWrites && kv.HasWrites() {
			return commit(ctx, kv)
		}
		if err := kv.Commit(ctx); err != nil {
			return err
		}
	}
	if !addsWrites {
		return nil
	}
	// The notifications and the outcome are the only writes. They get a KV transaction of their own, so that the
	// transaction may be read-only, and cannot fail because what it has read has changed.
	return s.server.config.DB.Run(ctx, txn.Options{Name: "notify"}, commit)
}

// Listening reports whether the session listens on a channel and is between transactions, so that notifications may be
// sent to its client now.
func (s *Session) Listening() bool { return s.notifications.listener != nil && s.tx.state == idle }

// AwaitNotifications waits briefly until NextNotification has all notifications that were committed before the call,
// including the session's own. The session must listen on a channel.
func (s *Session) AwaitNotifications() {
	ctx, cancel := context.WithTimeout(s.activity.ctx, catchUpTimeout)
	defer cancel()
	_ = s.notifications.listener.CatchUp(ctx)
}

// WaitingNotifications returns the number of notifications that wait for the client. The session must listen on a
// channel.
func (s *Session) WaitingNotifications() int { return s.notifications.listener.Waiting() }

// NextNotification returns the next notification for the client, or false if none is waiting. Client.Wake announces
// further ones. The session must listen on a channel.
func (s *Session) NextNotification() (notify.Notification, bool) {
	return s.notifications.listener.Next()
}

// Notifications returns the number of notifications that the node's sessions have sent, and the number that have
// reached its listeners.
func (s *Server) Notifications() (sent, delivered int64) { return s.queue.Sent(), s.queue.Delivered() }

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
