//go:build integration

package protocol

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/sql/exemption"
	"github.com/cairndb/cairn/test/sql/oracle"
)

var (
	duration    = flag.Duration("duration", 0, "how long to run on each cluster, instead of a fixed number of sessions")
	maxFindings = flag.Int("findings", 3, "stop after this many distinct differences")
)

func TestMain(m *testing.M) {
	code := m.Run()
	oracle.Stop()
	os.Exit(code)
}

func TestOneNode(t *testing.T) {
	compareSessions(t, 150, cluster.StartSingle(t, filepath.Join(t.TempDir(), "store")).URL())
}

// TestThreeNodes connects to each node in turn, so that most signals come through another node than the session's.
func TestThreeNodes(t *testing.T) {
	var urls []string
	for _, node := range cluster.StartCluster(t, 3).Nodes {
		urls = append(urls, node.URL())
	}
	compareSessions(t, 24, urls...)
}

// compareSessions runs the given number of sessions, or as many as fit in the -duration flag.
// It uses real time to limit the length of a long run.
func compareSessions(t *testing.T, sessions int, urls ...string) {
	c := comparison{postgres: newServer(t, oracle.StartPostgres(t)), cairn: newServer(t, urls...)}
	c.postgres.mayCrash = true
	c.tally = exemption.NewTally(t)
	seed := tier.Seed(t)
	findings := map[string]bool{}
	done, end := 0, time.Now().Add(*duration)
	for ; ((*duration == 0 && done < sessions) || time.Now().Before(end)) && len(findings) < *maxFindings; done++ {
		script := generate(seed + uint64(done))
		c.node = int((seed + uint64(done)) % uint64(len(urls)))
		c.tally.Cases++
		d := c.compare(script)
		if d == nil || findings[d.summary()] {
			continue
		}
		findings[d.summary()] = true
		script, d = c.reduce(script, d)
		t.Errorf("repeat with -run %s and CAIRN_SEED=%d\n%sPostgreSQL: %s\nCairn:      %s",
			t.Name(), seed+uint64(done), script, d.show(d.want), d.show(d.got))
	}
}

type comparison struct {
	postgres, cairn *server
	node            int
	tally           *exemption.Tally
}

// difference is two transcripts and the position of the first line in which they differ.
type difference struct {
	want, got []string
	at        int
}

// compare returns nil if both servers answer a session alike.
func (c *comparison) compare(script session) *difference {
	d := &difference{want: c.postgres.run(script, 0), got: c.cairn.run(script, c.node)}
	if c.postgres.crashed() {
		c.postgres.Logf("PostgreSQL crashed, so this session is not compared: %s", script)
		c.postgres.connectObserver()
		c.tally.Apply(exemption.PostgresFault, "a crash")
		return nil
	}
	if slices.Contains(d.want, noAnswer) {
		c.postgres.Fatalf("the client waits for an answer that PostgreSQL does not send, %s%q", script, d.want)
	}
	// PostgreSQL warns of its own resource leak if ROLLBACK TO finds a portal of the failed block.
	const leak = "NoticeResponse WARNING 01000"
	if slices.Contains(d.want, leak) && !slices.Contains(d.got, leak) {
		c.tally.Apply(exemption.PostgresFault, "a leak")
		d.want = slices.DeleteFunc(d.want, func(line string) bool { return line == leak })
	}
	if slices.Equal(d.want, d.got) {
		return nil
	}
	// Both transcripts end with the tables' contents, so neither is a prefix of the other.
	for d.want[d.at] == d.got[d.at] {
		d.at++
	}
	if d.want[d.at] == "ErrorResponse ERROR XX000" && strings.HasPrefix(d.got[d.at], "ErrorResponse ERROR") {
		c.tally.Apply(exemption.PostgresFault, "an internal error") // An example is FETCH from a portal without rows.
		return nil
	}
	if strings.HasSuffix(d.want[d.at], refusedCheck) {
		c.tally.Apply(exemption.ReadOnlyCheck, "")
		return nil
	}
	return d
}

// summary tells differences of different kinds apart.
func (d *difference) summary() string {
	kind := func(line string) string {
		if name, _, _ := strings.Cut(line, " "); name != "ErrorResponse" {
			return name
		}
		return line
	}
	return kind(d.want[d.at]) + " / " + kind(d.got[d.at])
}

// show prints the part of a transcript around the difference.
func (d *difference) show(transcript []string) string {
	const around = 5
	return strings.Join(transcript[max(d.at-around, 0):d.at], " | ") + " >>> " +
		strings.Join(transcript[d.at:min(d.at+around, len(transcript))], " | ")
}

// reduce removes steps and messages from a session for as long as the same kind of difference remains.
func (c *comparison) reduce(script session, d *difference) (session, *difference) {
	if slices.Contains(d.got, noAnswer) {
		return script, d // Each attempt would wait for the timeout.
	}
	defer c.tally.Pause()()
	try := func(steps []step) bool {
		smaller := session{script.isolation, steps}
		if now := c.compare(smaller); now != nil && now.summary() == d.summary() {
			script, d = smaller, now
			return true
		}
		return false
	}
	for i := len(script.steps) - 1; i >= 0; i-- {
		if try(slices.Delete(slices.Clone(script.steps), i, i+1)) {
			continue
		}
		for j := len(script.steps[i].messages) - 1; j >= 0; j-- {
			steps := slices.Clone(script.steps)
			steps[i].messages = slices.Delete(slices.Clone(steps[i].messages), j, j+1)
			try(steps)
		}
	}
	return script, d
}
