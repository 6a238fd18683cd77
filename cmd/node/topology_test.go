package node

import (
	"fmt"
	"log/slog"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/server"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

func startDemo(t *testing.T, nodes int) *Demo {
	t.Helper()
	d, err := StartDemo(t.Context(), nodes, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = d.Stop(t.Context()) })
	return d
}

func TestCairnViews(t *testing.T) {
	c, err := pgx.Connect(t.Context(), startDemo(t, 2).Nodes[1].URL())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(t.Context())
	sqltest.Script(t, c, `
		SELECT cairn.nodes.id, status, is_gateway FROM cairn.nodes -> (1,live,f;2,live,t)
		SELECT to_json(n)->>'id' FROM cairn.nodes n -> (1;2)
		CREATE TABLE t (k int PRIMARY KEY, v int UNIQUE) -> CREATE TABLE
		ALTER TABLE t SPLIT AT VALUES (5) -> ALTER TABLE
		CREATE VIEW last AS SELECT * FROM cairn.ranges WHERE end_key = '/max' -> CREATE VIEW
		SELECT start_key, indexes FROM last -> (/postgres.public.t/t_pkey/(k)=(5),{t_pkey,t_v_key})
		SELECT tables, 't'::regclass = ANY (table_oids) FROM last -> ({postgres.public.t},t)

	The views need pg_monitor, which does not reveal the values in keys.
		CREATE ROLE plain; GRANT SELECT ON last TO PUBLIC; SET ROLE plain -> SET
		TABLE cairn.nodes -> 42501
		TABLE last -> 42501
		SET ROLE pg_monitor -> SET
		SELECT start_key FROM last -> (/postgres.public.t/t_pkey/…)
		RESET ROLE -> RESET
		DROP VIEW pg_cairn.nodes -> 42501
		CREATE TABLE pg_cairn.t () -> 42501

	The catalogs do not list them.
		SELECT count(*) FROM pg_namespace WHERE nspname LIKE '%cairn' -> (0)
		SELECT count(*) FROM pg_class WHERE relname = 'nodes' -> (0)
		SELECT count(*) FROM information_schema.columns WHERE table_name = 'nodes' -> (0)

	A user's relation takes precedence, but not in existing views.
		CREATE SCHEMA cairn; DROP TABLE IF EXISTS cairn.ranges -> DROP TABLE
		SELECT count(*) > 0 FROM cairn.ranges -> (t)
		CREATE TABLE cairn.ranges (mine int) -> CREATE TABLE
		SELECT count(*) > 0 FROM cairn.ranges -> (f)
		SELECT end_key, pg_get_viewdef('last') LIKE '%pg_cairn.ranges%' FROM last -> (/max,t)
		SET ROLE pg_monitor; SELECT count(*) FROM cairn.nodes -> (2)
		TABLE cairn.ranges -> 42501`)
}

func TestRangeReportsDropStaleRangesAndShowGaps(t *testing.T) {
	report := func(id kvpb.RangeID, start, end string, generation int64, node kvpb.NodeID) server.ReplicaStatus {
		return server.ReplicaStatus{Node: node, Serves: node == 2, Descriptor: kvpb.RangeDescriptor{
			Range: id, Start: []byte(start), End: []byte(end), Generation: generation}}
	}
	first, reports := string(keys.Min), rangeReports{}
	reports.add([]server.ReplicaStatus{report(1, first, "a", 1, 1), report(2, "a", "b", 1, 1)}) // before a merge
	reports.add([]server.ReplicaStatus{report(1, first, "b", 2, 2)})
	reports.add([]server.ReplicaStatus{report(1, first, "b", 2, 3), report(4, "c", string(keys.Max), 1, 3)})
	got := ""
	for _, r := range reports.ranges() {
		got += fmt.Sprintf("r%d n%d %s;", r.ID, r.Leaseholder, r.Status)
	}
	if want := "r1 n2 healthy;r0 n0 unknown;r4 n0 healthy;"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestRangesThatNeedADrainedNode(t *testing.T) {
	d := kvpb.RangeDescriptor{Replicas: []kvpb.ReplicaDescriptor{{Node: 1}, {Node: 2}, {Node: 3}}}
	for _, c := range []struct {
		behind, missing, dead kvpb.NodeID
		lagging, vital        int
	}{{}, {behind: 1}, {behind: 2, lagging: 1}, {missing: 2, lagging: 1}, {dead: 2, vital: 1}} {
		reports := rangeReports{}
		reports.add([]server.ReplicaStatus{{Descriptor: d, Node: 1, Lagging: []kvpb.NodeID{c.behind}}})
		for _, node := range []kvpb.NodeID{2, 3} {
			if node != c.missing {
				reports.add([]server.ReplicaStatus{{Descriptor: d, Node: node, Serves: node == 3}})
			}
		}
		lagging, vital := reports.needing(1, func(id kvpb.NodeID) bool { return id != c.dead })
		if lagging != c.lagging || vital != c.vital {
			t.Errorf("%+v: %d lagging and %d vital ranges", c, lagging, vital)
		}
	}
	only := rangeReports{}
	only.add([]server.ReplicaStatus{{Descriptor: kvpb.RangeDescriptor{Replicas: d.Replicas[:1]}, Node: 1}})
	if _, vital := only.needing(1, func(kvpb.NodeID) bool { return true }); vital != 1 {
		t.Error("a cluster of two nodes does not need its only replica")
	}
}
