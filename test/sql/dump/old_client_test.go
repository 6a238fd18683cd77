//go:build integration

package dump

import (
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/tier"
)

// TestOldClient checks that postgres_version lets pg_dump 15 write the same dumps as it does from PostgreSQL 15.
func TestOldClient(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	const version = "15"
	old, err := postgres.StartVersion(version, "fsync=off", "jit=off")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(old.Stop)
	cairn := postgres.Reporting(version, cluster.StartSingle(t, t.TempDir()).URL())
	// These schemas need no ICU, which the installed build of that version lacks.
	for _, name := range []string{"functions", "views", "partitions", "privileges", "triggers"} {
		dump := func(server string) string {
			database := createDatabase(t, server, name)
			psql(t, database, `\i testdata/`+name+".sql")
			return runVersion(t, version, "", "pg_dump", database)
		}
		requireSameDump(t, "the dump of "+name+" differs from PostgreSQL's", dump(old.URL), dump(cairn))
	}
}
