//go:build integration

package session

import (
	"context"
	"testing"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/test/harness/wait"
)

// expectNotifications waits for notifications, each written as "channel:payload", from the given sender.
func (c *client) expectNotifications(sender *client, want ...string) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), wait.Limit)
	defer cancel()
	for _, one := range want {
		n, err := c.conn.WaitForNotification(ctx)
		if err != nil {
			c.t.Fatalf("waiting for %s: %v", one, err)
		}
		if got := n.Channel + ":" + n.Payload; got != one || n.PID != sender.pid {
			c.t.Fatalf("received %s from %d, not %s from %d", got, n.PID, one, sender.pid)
		}
	}
}

// notificationsFollowTransactions checks that only committed LISTEN, UNLISTEN and NOTIFY statements have an effect.
// Notifications arrive in order, so each expected one also shows that no other came before it.
func notificationsFollowTransactions(t *testing.T, d *node.Demo) {
	listener, sender := connect(t, d.Nodes[1], "listener"), connect(t, d.Nodes[2], "sender")
	sender.run("NOTIFY a, 'too early'")
	listener.run("LISTEN a; LISTEN b")
	listener.run("BEGIN; LISTEN c; UNLISTEN a; ROLLBACK")
	sender.run("BEGIN; NOTIFY a, 'rolled back'; ROLLBACK")
	sender.run(`BEGIN; NOTIFY b, '1'; NOTIFY a, '1'; NOTIFY b, '1'; NOTIFY c;
		SAVEPOINT s; NOTIFY a, '2'; NOTIFY a, '3'; ROLLBACK TO s; NOTIFY a, '3'; COMMIT`)
	listener.expectNotifications(sender, "b:1", "a:1", "a:3")

	sender.run("BEGIN READ ONLY; SELECT count(*) FROM parent; SELECT pg_notify('a', NULL); COMMIT")
	listener.expectNotifications(sender, "a:")

	// Notifications wait for the end of the listener's transaction, which may still discard them.
	listener.run("BEGIN")
	sender.run("NOTIFY a, 'discarded'; NOTIFY b, 'held'")
	listener.run("UNLISTEN a; NOTIFY b, 'own'; COMMIT")
	listener.expectNotifications(sender, "b:held")
	listener.expectNotifications(listener, "b:own")

	listener.run("DISCARD ALL")
	sender.run("NOTIFY b, 'unheard'")
	listener.run("LISTEN b; NOTIFY b, 'again'")
	listener.expectNotifications(listener, "b:again")
}

// retriesNotifyOnce checks that the notifications of a statement's failed attempt are not sent. At SERIALIZABLE the
// second attempt sees the first update. At READ COMMITTED the only attempt sees it too, and not the second update.
func retriesNotifyOnce(t *testing.T, d *node.Demo) {
	listener, sender := connect(t, d.Nodes[0], "listener"), connect(t, d.Nodes[1], "sender")
	holder := connect(t, d.Nodes[2], "holder")
	holder.run("CREATE TABLE attempts (id INT PRIMARY KEY, n INT); INSERT INTO attempts VALUES (1, 0)")
	listener.run("LISTEN attempts")
	for _, level := range []string{"SERIALIZABLE", "READ COMMITTED"} {
		sender.run("SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL " + level)
		holder.run("BEGIN; SELECT FROM attempts FOR UPDATE")
		done := sender.begin(`UPDATE attempts SET id = 1
			WHERE (SELECT pg_notify('attempts', n::text)::text FROM attempts) = ''`)
		awaitBlocked(t, listener, sender)
		holder.run("UPDATE attempts SET n = n + 1; COMMIT")
		if err := wait.Receive(t, "the update", done); err != nil {
			t.Fatal(err)
		}
		listener.expectNotifications(sender, "attempts:1")
	}
}
