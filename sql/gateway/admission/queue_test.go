package admission

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
)

// TestQueue runs scripts against the queue of one processor. The commands arrive, finish and abandon take the names of
// statements, time takes milliseconds, and runnable takes samples of the number of runnable goroutines.
func TestQueue(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		q, statements := newQueue(1), map[string]*waiter{}
		var admitted []string
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			admitted = nil
			for _, a := range d.CmdArgs {
				switch n, _ := strconv.Atoi(a.Key); d.Cmd {
				case "arrive":
					statements[a.Key] = q.enqueue(func() { admitted = append(admitted, a.Key) })
					q.grant()
				case "finish":
					q.release(statements[a.Key].slot)
				case "abandon":
					q.abandon(statements[a.Key])
				case "time":
					q.advance(time.Duration(n) * time.Millisecond)
				case "runnable":
					q.adjust(n)
				default:
					t.Fatalf("unknown command %s", d.Cmd)
				}
			}
			return fmt.Sprintf("admitted %v, %d of %d used, %d waiting", admitted, q.used(), q.limit, q.waiters.Len())
		})
	})
}
