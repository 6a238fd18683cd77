//go:build integration

package session

import (
	"testing"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/test/harness/wait"
)

// largeObjectsAreReadConsistently checks that a descriptor for reading keeps its snapshot at READ COMMITTED.
func largeObjectsAreReadConsistently(t *testing.T, d *node.Demo) {
	reader, writer := connect(t, d.Nodes[1], "reader"), connect(t, d.Nodes[2], "writer")
	writer.run("SELECT lo_from_bytea(7001, 'abc')")
	reader.run("BEGIN ISOLATION LEVEL READ COMMITTED; SELECT lo_open(7001, x'40000'::int)")
	got := ""
	for _, change := range []string{"lo_put(7001, 0, 'xyz')", "lo_unlink(7001)", "lo_from_bytea(7001, 'other')"} {
		writer.run("SELECT " + change)
		got += reader.text("SELECT encode(loread(0, 1), 'escape')")
	}
	reader.run("COMMIT")
	if got != "abc" {
		t.Errorf("read %q", got)
	}
}

// largeObjectsKeepTheirOwners checks that DROP ROLE waits for a transaction that gives the role a large object.
func largeObjectsKeepTheirOwners(t *testing.T, d *node.Demo) {
	creator, dropper := connect(t, d.Nodes[1], "creator"), connect(t, d.Nodes[2], "dropper")
	for _, level := range []string{"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"} {
		dropper.run("SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL " + level)
		dropper.run("CREATE ROLE object_owner")
		creator.run("BEGIN ISOLATION LEVEL " + level + "; SET LOCAL ROLE object_owner; SELECT lo_create(7002)")
		dropped := dropper.begin("DROP ROLE object_owner")
		awaitBlocked(t, connect(t, d.Nodes[0], "observer"), dropper)
		creator.run("COMMIT")
		if err := wait.Receive(t, "DROP ROLE", dropped); code(err) != "2BP01" {
			t.Fatalf("%s: DROP ROLE returned %v", level, err)
		}
		dropper.run("DROP OWNED BY object_owner; DROP ROLE object_owner")
	}
}
