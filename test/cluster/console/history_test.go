//go:build integration

package console

import (
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

func panel(name string, arguments ...string) string {
	return "/api/panels/" + name + "?" + url.Values{"argument": arguments}.Encode()
}

func TestChartsAndEventsOutliveTheirNodes(t *testing.T) {
	tier.Long(t) // It waits for samples and for the detection of a death.
	t.Parallel()
	all := cluster.StartCluster(t, 3)
	all.WaitReplicated(t)
	c := newClient(t, all.Nodes[1]).logIn("postgres", "")
	var chart struct {
		Samples map[int][]struct{ Time int64 }
	}
	c.await("/api/charts?minutes=10", `"1":`)
	check(t, json.Unmarshal([]byte(c.expect("/api/charts?minutes=10", nil, 200, "")), &chart))
	first := fmt.Sprintf(`"1":[{"time":%d`, chart.Samples[1][0].Time)
	awaitCopy(t, all.Nodes[1], fmt.Sprintf(`"node":1,"time":%d`, chart.Samples[1][0].Time))
	all.Nodes[0].Kill(t)
	c.await(panel("events"), "node 1 is unreachable")
	c.await("/api/charts?minutes=10", first)

	for _, n := range all.Nodes[1:] {
		n.Kill(t)
	}
	for _, n := range all.Nodes {
		n.Start(t)
	}
	all.Nodes[2].WaitReady(t)
	c = newClient(t, all.Nodes[2]).logIn("postgres", "")
	c.await("/api/charts?minutes=10", first)
	c.await(panel("events", "node", "", "1"), "node 1 is unreachable")
	c.await(panel("events", "", "joined"), `"total":2`)
	c.await(panel("events", "", "started"), `"total":6`)
}

// awaitCopy waits until a node's file of samples contains a text.
func awaitCopy(t *testing.T, n *cluster.Node, text string) {
	wait.Until(t, "the node stores "+text, func() bool {
		content, _ := os.ReadFile(filepath.Join(n.Store, "charts")) // It may not exist yet.
		return strings.Contains(string(content), text)
	})
}

func TestEventsOfSchemaChangesAndJobs(t *testing.T) {
	directory := t.TempDir()
	n := startInsecure(t)
	c := newClient(t, n).logIn("postgres", "")
	const table = "table postgres.public.t"
	for _, step := range [][2]string{
		{"CREATE TABLE t (k int PRIMARY KEY, v text)", "created " + table},
		{"BEGIN; DROP TABLE t; ROLLBACK", "created " + table},
		{"CREATE TEMPORARY TABLE scratch (); INSERT INTO t VALUES (1)", "created " + table},
		{"CREATE INDEX CONCURRENTLY i ON t (v)", "changed " + table + " (added index i)"},
		{"ALTER TABLE t ADD w int, DROP v",
			"changed " + table + " (added column w, dropped column v, dropped index i)"},
		{"ALTER TABLE t ALTER w TYPE text", "changed " + table},
		{"CREATE USER ada PASSWORD 'secret'", "created role ada"},
		{"ALTER ROLE ada SET app.key = 'secret'", "changed role ada (setting app.key)"},
		{"GRANT SELECT ON t TO ada", "changed " + table + " (privileges)"},
		{"CREATE DATABASE shop", "created database shop"},
		{"DROP DATABASE shop", "dropped database shop"},
	} {
		c.sql(step[0], `"results"`)
		c.await(panel("events", "schema", "", "", "1"), `"username":"postgres","message":"`+step[1]+`"`)
	}
	check(t, os.WriteFile(filepath.Join(directory, "rows.csv"), []byte("k,w\nsecret,\n"), 0o600))
	c.sql("SELECT cairn.import('"+directory+"', 't')", "SELECT 1")
	c.await(panel("events", "job", "job failed"), "SQLSTATE 22P02")
	c.expect(panel("events", "", "secret"), nil, 200, "[]")
	newClient(t, n).logIn("ada", "").expect(panel("events"), nil, 403, "42501")
}

func TestBrowsingAnotherDatabaseNeedsPrivileges(t *testing.T) {
	n := startInsecure(t)
	admin, ada := newClient(t, n).logIn("postgres", ""), newClient(t, n)
	admin.sql("CREATE DATABASE other", "CREATE")
	admin.sql(`CREATE USER ada; CREATE TABLE t (k int PRIMARY KEY, v text); CREATE INDEX ON t (lower(v), k DESC);
		INSERT INTO t VALUES (1, 'a'); SELECT v FROM t WHERE k = 1`, "SELECT 1")
	var oid string
	check(t, n.Connect(t).QueryRow(t.Context(), "SELECT 't'::regclass::oid::text").Scan(&oid))
	ada.logInTo("other", "ada", "").expect(panel("tables", "other"), nil, 200, "[]")
	for _, step := range []struct {
		sql     string
		allowed bool
	}{
		{"SELECT", false}, {"GRANT pg_monitor TO ada", true},
		{"REVOKE CONNECT ON DATABASE postgres FROM public", false},
	} {
		admin.sql(step.sql, `"results"`)
		for name, part := range map[string]string{
			"tables": `"table_bytes":8192,"index_bytes":8192`, "indexes": "expression, k DESC", "columns": "integer",
		} {
			if step.allowed {
				ada.expect(panel(name, "postgres", oid), nil, 200, part)
			} else {
				ada.expect(panel(name, "postgres", oid), nil, 403, "42501")
			}
			ada.expect(panel(name, "other", oid), nil, 200, "[]")
			ada.expect(panel(name, "absent", oid), nil, 422, "3D000")
		}
	}
	admin.expect(panel("indexes", "postgres", oid), nil, 200, `"scans":1`)
	admin.expect(panel("table-ranges", oid), nil, 200, "postgres.public.t")
	admin.expect(`/api/sql/completions?qualifier=x&tables=[["","t"]]`, nil, 200, `"text":"v"`)
	admin.expect("/api/sql/completions?qualifier=cairn&prefix=EV", nil, 200, `"text":"events"`)
	admin.expect("/api/charts?minutes=9223372036854775807", nil, 400, "minutes")
}

func TestPinningAPlan(t *testing.T) {
	n := startInsecure(t)
	c := newClient(t, n).logIn("postgres", "")
	c.sql("CREATE USER ada IN ROLE pg_monitor; CREATE TABLE t (k int PRIMARY KEY, v int)", "CREATE TABLE")
	c.sql("SELECT v AS needle FROM t WHERE k = 1", "SELECT 0")
	found := []struct{ QueryID, PlanID string }{{}}
	check(t, json.Unmarshal([]byte(c.expect(panel("past-statements", "", "NEEDLE", "60"), nil, 200, "needle")), &found))
	statement := []string{"postgres", "postgres", found[0].QueryID}
	c.expect(panel("statement-periods", statement...), nil, 200, `"calls":1`)
	check(t, json.Unmarshal([]byte(c.expect(panel("statement-plans", statement...), nil, 200, "needle")), &found))
	request := object{"id": statement[2], "database": "postgres", "plan": found[0].PlanID}
	newClient(t, n).logIn("ada", "").expect("/api/actions/pin-plan", request, 403, "42501")
	c.expect("/api/actions/pin-plan", request, 200, "")
	c.expect(panel("pins"), nil, 200, statement[2])
	c.expect("/api/actions/unpin-plan", request, 200, "true")
	c.expect(panel("pins"), nil, 200, "[]")
}
