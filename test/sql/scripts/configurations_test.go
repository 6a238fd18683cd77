package scripts

import (
	"context"
	"hash/crc32"
	"net"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/tier"
)

// configuration is a way to run the scripts that must not change their output.
type configuration struct {
	name string
	// start starts a new server and returns its URL.
	start    func(*testing.T) string
	settings map[string]string
	anyOrder bool
	share    share
}

var configurations = []configuration{
	{name: "one-node", start: startNode, share: share{100, 0}},
	{name: "three-nodes", start: startCluster, share: share{2, 50}},
	{
		name: "read-committed", start: startNode, share: share{2, 98},
		settings: map[string]string{"default_transaction_isolation": "read committed"},
	},
	{
		name: "spill", start: startNode, anyOrder: true, share: share{2, 60},
		settings: map[string]string{"debug_force_spill": "on", "debug_batch_rows": "2"},
	},
	{
		name: "no-caches", start: startNode, share: share{2, 80},
		settings: map[string]string{"debug_discard_caches": "1"},
	},
}

func (c configuration) options() sqlscript.Options {
	return sqlscript.Options{Configuration: c.name, Settings: c.settings, AnyOrder: c.anyOrder}
}

// share has the percentages of the scripts that the first two tiers run. They run different ones, and the long tier
// runs all.
type share struct{ first, integration uint32 }

// includes chooses by a hash, so that a new script does not change the choice of the others. The second tier adds the
// rest of the planner's scripts, because the configurations matter most to queries.
func (p share) includes(s script, configuration string) bool {
	n := crc32.ChecksumIEEE([]byte(s.name()+configuration)) % 100
	inFirst := n < p.first
	inSecond := n >= 100-p.integration || (!inFirst && strings.HasPrefix(s.name(), "planner."))
	return tier.Pick(inFirst, inSecond, true) && !sqlscript.Excludes(s.text, configuration)
}

func urlOf(address string) string {
	return "postgres://postgres@" + address + "/postgres?sslmode=disable"
}

func startNode(t *testing.T) string { return urlOf(sqlscript.StartNode(t).Address) }

// startCluster starts three nodes, and returns the URL of the third. All leases stay on the first, instead of following
// the requests. It checks that when the test ends.
func startCluster(t *testing.T) string {
	const gateway = 2
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	configure := func(machine int, c *node.Config) {
		c.FS, c.FixedLeases = vfs.NewMem(), true
		simulated, sqlAddress := c.Listen, c.SQLAddress
		c.Listen = func(address string) (net.Listener, error) {
			if machine == gateway && address == sqlAddress {
				return listener, nil
			}
			return simulated(address)
		}
	}
	c := cluster.New(cluster.Options{Nodes: 3, RealTime: true, Configure: configure}, func(err error) { t.Error(err) })
	t.Cleanup(c.Close)
	must(t, c.Boot())
	must(t, c.Wait("all replicas have caught up", c.IsCaughtUp))
	t.Cleanup(func() {
		ctx := context.Background() // The test's context ends before its cleanup.
		ranges, err := c.Ranges(ctx)
		must(t, err)
		for _, r := range ranges {
			if holder, _ := c.Leaseholder(ctx, r.Start); holder == c.Machines()[gateway] {
				t.Errorf("the script's own node holds the lease of the range at %q", r.Start)
			}
		}
	})
	return urlOf(listener.Addr().String())
}

// TestConfigurations checks that each configuration changes the output of a script that is written to notice it.
func TestConfigurations(t *testing.T) {
	probes := map[string]struct{ script, sign string }{
		"three-nodes": {`CREATE TABLE t AS SELECT 1;
			SELECT leaseholder, cardinality(replicas) FROM cairn.ranges WHERE 't'::regclass = ANY (table_oids);`,
			"--> 1 | 3"},
		"read-committed": {"SHOW transaction_isolation;", "--> read committed"},
		// The first batch always stays in memory, so three rows spill only if the batches are tiny as well.
		"spill": {"SET temp_file_limit = 0; SELECT i FROM generate_series(1, 3) i ORDER BY -i;", "--> ERROR 53400"},
		// This setting applies only when a function is compiled.
		"no-caches": {`CREATE FUNCTION f(v text) RETURNS text LANGUAGE plpgsql
			AS $$ BEGIN RETURN (SELECT v FROM (SELECT 'compiled again' AS v) s); END $$;
			SET plpgsql.variable_conflict = use_variable; SELECT f('cached');
			SET plpgsql.variable_conflict = use_column; SELECT f('cached');`, "--> compiled again"},
	}
	for _, c := range configurations[1:] {
		probe := probes[c.name]
		for _, other := range []configuration{configurations[0], c} {
			got := sqlscript.Run(t, other.start(t), "RESET ALL;\n"+probe.script+"\n", other.options())
			if strings.Contains(got, probe.sign) != (other.name == c.name) {
				t.Errorf("only %s must print %q, but %s prints:\n%s", c.name, probe.sign, other.name, got)
			}
		}
	}
}
