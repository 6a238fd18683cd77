// Package listen implements LISTEN, UNLISTEN and NOTIFY within a session. They take effect when their transaction
// commits. Package notify carries the notifications between sessions.
package listen

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/forward"
	"github.com/cairndb/cairn/sql/session/transaction"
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

// channelBytes estimates the size of a channel of LISTEN, with its name.
const channelBytes = 512

// Channels is a session's state for LISTEN and NOTIFY.
type Channels struct {
	Peers    *peer.Cluster
	Queue    *notify.Queue
	Account  *limit.Account
	Client   client.Connection
	Memory   *limit.Memory
	Activity *activity.Activity
	Tx       *transaction.Transaction

	// Gateway is set in a delegate, which has no Listener.
	Gateway forward.Gateway
	// Database is the ID of the session's database.
	Database uint32

	// channels maps the channels on which the session listens to numbers that give their order. Each is charged with
	// channelBytes. Listener is nil if there are none, except during a commit.
	channels map[string]int64
	serial   int64
	Listener *notify.Listener

	// changes holds the LISTEN and UNLISTEN statements of the open transaction, each charged with channelBytes.
	changes []parser.Listen
	// pending holds the notifications of the open transaction in order, and isPending holds them as a set.
	// pendingBytes is their size, which is charged for each of the two.
	pending      []notify.Notification
	isPending    map[notify.Notification]bool
	pendingBytes int64
}

// Mark is a point in a transaction to which RollbackTo can return. The zero value is its beginning.
type Mark struct{ changes, pending int }

// Mark returns the present point of the transaction.
func (n *Channels) Mark() Mark {
	return Mark{len(n.changes), len(n.pending)}
}

// RollbackTo forgets the LISTEN, UNLISTEN and NOTIFY statements since a mark.
func (n *Channels) RollbackTo(m Mark) {
	if m.changes < len(n.changes) {
		n.Account.Shrink(int64(len(n.changes)-m.changes) * channelBytes)
		n.changes = slices.Delete(n.changes, m.changes, len(n.changes))
	}
	if m.pending < len(n.pending) {
		for _, undone := range n.pending[m.pending:] {
			delete(n.isPending, undone)
			n.pendingBytes -= undone.Size()
			n.Account.Shrink(2 * undone.Size())
		}
		n.pending = slices.Delete(n.pending, m.pending, len(n.pending))
	}
	if m == (Mark{}) {
		n.changes, n.pending, n.isPending = nil, nil, nil
	}
}

// change records a LISTEN or UNLISTEN, which takes effect when the transaction commits.
func (n *Channels) change(c parser.Listen) error {
	if err := n.Account.Grow(channelBytes); err != nil {
		return err
	}
	n.changes = append(n.changes, c)
	return nil
}

// UnlistenAll is UNLISTEN *. It returns error 53200 if there is no memory.
func (n *Channels) UnlistenAll() error { return n.change(parser.Listen{Kind: "unlisten"}) }

// applyChanges makes the LISTEN and UNLISTEN statements of a transaction that has committed take effect.
func (n *Channels) applyChanges() {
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
	n.Account.Shrink(int64(charged-len(n.channels)) * channelBytes)
	n.trimListener()
}

// trimListener removes the channels on which the session does not listen from its listener.
func (n *Channels) trimListener() {
	switch {
	case n.Listener == nil:
	case len(n.channels) == 0:
		n.Listener.Close()
		n.Listener = nil
	default:
		n.Listener.Retain(func(channel string) bool { return n.channels[channel] != 0 })
	}
}

// Close stops listening.
func (n *Channels) Close() {
	n.Account.Shrink(int64(len(n.channels)) * channelBytes)
	n.channels = nil
	n.trimListener()
}

// Run runs LISTEN, UNLISTEN and NOTIFY. It returns error 22023 for a bad channel or payload, 54000 for too many
// notifications, and 53200 if there is no memory.
func (n *Channels) Run(l *parser.Listen) (string, error) {
	switch l.Kind {
	case "notify":
		return "NOTIFY", n.Notify(l.Channel, l.Payload)
	case "listen":
		return "LISTEN", n.change(*l)
	default:
		// An idle session of PostgreSQL receives a notification almost at once, so clients expect those that were
		// committed before they sent UNLISTEN.
		if n.Listener != nil && n.Tx.State == transaction.Implicit && n.Tx.Statements == 0 && !n.Tx.InRoutine() {
			n.CatchUp()
			n.Client.SendNotifications()
		}
		return "UNLISTEN", n.change(*l)
	}
}

// Notify implements types.NotificationFunctions.
func (n *Channels) Notify(channel, payload string) error {
	switch {
	case channel == "":
		return pgerror.New(pgerror.InvalidParameterValue, "channel name cannot be empty")
	case len(channel) > maxChannelBytes:
		return pgerror.New(pgerror.InvalidParameterValue, "channel name too long")
	case len(payload) > maxPayloadBytes:
		return pgerror.New(pgerror.InvalidParameterValue, "payload string too long")
	}
	added := notify.Notification{PID: n.Activity.PID, Channel: channel, Payload: payload}
	if n.isPending[added] {
		return nil
	}
	if n.pendingBytes+added.Size() > notify.MaxTransactionBytes {
		return notify.QueueFull().WithDetail("A transaction can send 16 MB of notifications.")
	}
	if err := n.Account.Grow(2 * added.Size()); err != nil {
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

// ListeningChannels implements types.NotificationFunctions.
func (n *Channels) ListeningChannels() []string {
	channels := n.channels
	byAge := func(a, b string) int { return cmp.Compare(channels[a], channels[b]) }
	return slices.SortedFunc(maps.Keys(channels), byAge)
}

// NotificationQueueUsage implements types.NotificationFunctions.
func (n *Channels) NotificationQueueUsage(ctx context.Context) float64 {
	return n.Peers.AskAll(ctx, &peer.Request{QueueUsage: true}).QueueUsage
}

// BeforeCommit begins to listen on the transaction's new channels, so that the session misses nothing that commits
// afterwards. It returns the errors of notify.Listener.Listen. AfterCommit must follow, even after an error.
func (n *Channels) BeforeCommit(ctx context.Context) error {
	if n.Gateway != nil && len(n.changes) > 0 {
		c := &forward.Call{Kind: forward.Listen}
		for _, change := range n.changes {
			c.Channels = append(c.Channels, forward.Setting{Name: change.Channel, Unset: change.Kind == "unlisten"})
		}
		_, err := n.Gateway(ctx, c)
		return err
	}
	var added []string
	for _, c := range n.changes {
		if c.Kind == "listen" && n.channels[c.Channel] == 0 {
			added = append(added, c.Channel)
		}
	}
	if len(added) == 0 {
		return nil
	}
	if n.Listener == nil {
		n.Listener = n.Queue.NewListener(notify.ListenerConfig{
			Database: n.Database, Budget: n.Memory, Wake: n.Client.Wake, Disconnect: n.Activity.Terminate,
		})
	}
	return n.Listener.Listen(ctx, added)
}

// CommitPending commits t with the pending notifications among its writes. It returns the errors of txn.Txn.Commit.
func (n *Channels) CommitPending(ctx context.Context, t *txn.Txn) error {
	return n.Queue.Commit(ctx, t, n.Database, n.pending)
}

// AfterCommit makes the transaction's LISTEN and UNLISTEN statements take effect, or else undoes BeforeCommit.
func (n *Channels) AfterCommit(committed bool) {
	if n.Gateway != nil && len(n.changes) > 0 { // The call fails only if the session is ending.
		_, _ = n.Gateway(context.Background(), &forward.Call{Kind: forward.Listened, Committed: committed})
	}
	if committed {
		n.applyChanges()
	} else if len(n.changes) > 0 {
		n.trimListener()
	}
}

// maxLent is the number of channels above which listing them for each transaction would cost too much.
const maxLent = 100

// CanLend reports whether Lend may be called.
func (n *Channels) CanLend() bool { return len(n.channels) <= maxLent && n.Mark() == Mark{} }

// Lend lists the channels for a delegate. The session here goes on listening.
func (n *Channels) Lend(b *forward.Begin) {
	for _, name := range n.ListeningChannels() {
		b.Channels = append(b.Channels, []byte(name))
	}
}

// Borrow tells a delegate the channels of Lend. It returns error 53200 if there is no memory.
func (n *Channels) Borrow(b *forward.Begin) error {
	for _, name := range b.Channels {
		if err := n.change(parser.Listen{Kind: "listen", Channel: string(name)}); err != nil {
			return err
		}
	}
	n.applyChanges()
	return nil
}

// Serve makes a delegate's call of the kind Listen or Listened. It returns the errors of BeforeCommit, and 53200.
func (n *Channels) Serve(ctx context.Context, c *forward.Call) error {
	if c.Kind == forward.Listened {
		n.AfterCommit(c.Committed)
		n.RollbackTo(Mark{})
		return nil
	}
	for _, channel := range c.Channels {
		change := parser.Listen{Kind: "listen", Channel: channel.Name}
		if channel.Unset {
			change.Kind = "unlisten"
		}
		if err := n.change(change); err != nil {
			return err
		}
	}
	return n.BeforeCommit(ctx)
}

// HasPending reports whether the transaction has notifications to send.
func (n *Channels) HasPending() bool { return len(n.pending) > 0 }

// CatchUp waits briefly until Listener has all notifications that were committed before the call. The session must
// listen on a channel.
func (n *Channels) CatchUp() {
	ctx, cancel := context.WithTimeout(n.Activity.Ctx, catchUpTimeout)
	defer cancel()
	_ = n.Listener.CatchUp(ctx)
}
