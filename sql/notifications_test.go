package sql_test

import (
	"context"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestUnlistenAfterNotify checks that a session receives a notification that was committed before it sent UNLISTEN.
func TestUnlistenAfterNotify(t *testing.T) {
	n := sqlscript.StartNode(t)
	listener, sender := n.Connect(t, ""), n.Connect(t, "")
	// With this context, WaitForNotification returns only a notification that has already been received.
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for range 50 {
		sqltest.Script(t, listener, "LISTEN news -> LISTEN")
		sqltest.Script(t, sender, "NOTIFY news -> NOTIFY")
		sqltest.Script(t, listener, "UNLISTEN news -> UNLISTEN")
		if _, err := listener.WaitForNotification(ended); err != nil {
			t.Fatalf("the notification was not received: %v", err)
		}
	}
}
