//go:build integration

package cluster

import (
	"slices"
	"testing"
	"time"
)

// BenchmarkNotificationLatency measures how long a notification takes to reach a listener on another node of three,
// both from when the sender's statement is sent and from when its commit is acknowledged.
func BenchmarkNotificationLatency(b *testing.B) {
	c := StartCluster(b, 3)
	c.WaitReplicated(b)
	sender, listener := c.Nodes[1].Connect(b), c.Nodes[2].Connect(b)
	if _, err := listener.Exec(b.Context(), "CREATE TABLE jobs (id UUID PRIMARY KEY); LISTEN jobs"); err != nil {
		b.Fatal(err)
	}
	for _, kind := range []struct{ name, statement string }{
		{"notify", "NOTIFY jobs"},
		{"insert and notify", "INSERT INTO jobs VALUES (gen_random_uuid()); NOTIFY jobs"},
	} {
		b.Run(kind.name, func(b *testing.B) {
			var sinceSent, sinceCommit []time.Duration
			arrived := make(chan error)
			for b.Loop() {
				var arrival time.Time
				go func() {
					_, err := listener.WaitForNotification(b.Context())
					arrival = time.Now()
					arrived <- err
				}()
				sent := time.Now()
				if _, err := sender.Exec(b.Context(), kind.statement); err != nil {
					b.Fatal(err)
				}
				committed := time.Now()
				if err := <-arrived; err != nil {
					b.Fatal(err)
				}
				sinceSent = append(sinceSent, arrival.Sub(sent))
				sinceCommit = append(sinceCommit, arrival.Sub(committed))
			}
			for name, times := range map[string][]time.Duration{"statement": sinceSent, "commit": sinceCommit} {
				slices.Sort(times)
				b.ReportMetric(times[len(times)/2].Seconds()*1000, "p50-ms-from-"+name)
				b.ReportMetric(times[len(times)*99/100].Seconds()*1000, "p99-ms-from-"+name)
			}
		})
	}
}
