package sql_test

import (
	"testing"
	"testing/synctest"

	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestLocksOrderCommits checks, for each pair of conflicting locks, that no snapshot has the commit of the second
// holder without that of the first. The second holder is the older transaction, and does not have to wait.
func TestLocksOrderCommits(t *testing.T) {
	pairs := [][2]string{
		{"SELECT pg_advisory_xact_lock(1)", "SELECT pg_try_advisory_xact_lock_shared(1)"},
		{"LOCK gate IN SHARE MODE", "LOCK gate IN ROW EXCLUSIVE MODE"},
	}
	strengths := []string{"KEY SHARE", "SHARE", "NO KEY UPDATE", "UPDATE"}
	for i, a := range strengths {
		for _, b := range strengths[max(i, len(strengths)-1-i):] {
			pairs = append(pairs, [2]string{"TABLE topic FOR " + a, "TABLE topic FOR " + b})
		}
	}
	synctest.Test(t, func(t *testing.T) {
		n := startVirtualNode(t)
		first, second, reader := n.Connect(t, ""), n.Connect(t, ""), n.Connect(t, "")
		sqltest.Script(t, first, `CREATE TABLE topic AS SELECT 1; CREATE TABLE gate () -> CREATE TABLE
			CREATE TABLE other (); CREATE TABLE event (id int PRIMARY KEY) -> CREATE TABLE`)
		for _, pair := range pairs {
			for i := range pair {
				sqltest.Script(t, second, "BEGIN; TABLE other -> SELECT 0")
				sqltest.Script(t, reader, "BEGIN; TABLE other -> SELECT 0")
				sqltest.Script(t, first, "BEGIN; "+pair[i]+"; INSERT INTO event VALUES (1); COMMIT -> COMMIT")
				sqltest.Script(t, second, pair[1-i]+"; INSERT INTO event VALUES (2); COMMIT -> COMMIT")
				if sqltest.Rows(t, reader, "TABLE event") == "2" {
					t.Errorf("%s commits below an earlier %s", pair[1-i], pair[i])
				}
				sqltest.Script(t, reader, "COMMIT; DELETE FROM event -> DELETE 2")
			}
		}
	})
}
