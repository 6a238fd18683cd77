//go:build integration

package ttl

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cairndb/cairn/pgwire"
	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// startNode starts a node in this process. It does not run the deleting job.
func startNode(t *testing.T) *sqltest.Node {
	n := sqltest.Start(t)
	rules := func() hba.Rules { return hba.Insecure }
	n.Listen(t, pgwire.NewServer(pgwire.Config{SQL: n.SQL, Rules: rules, Logger: sqltest.Logger()}))
	return n
}

// expand replaces the abbreviations of the tests. A row with the time OLD expires when its table is altered by EXPIRE.
var expand = strings.NewReplacer(
	"WITH TTL", "WITH (ttl = '10 days', ttl_column = at)", "EXPIRE", "SET (ttl = '1 day')",
	"OLD", "now() - interval '5 days'",
).Replace

// TestScripts runs the files in testdata, which have the format of sqltest.Script, at each isolation level.
func TestScripts(t *testing.T) {
	files, err := filepath.Glob("testdata/*")
	if err != nil || len(files) == 0 {
		t.Fatal("no scripts:", err)
	}
	n := startNode(t)
	admin := n.Connect(t, "")
	for _, file := range files {
		script, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for i, level := range levels {
			t.Run(filepath.Base(file)+"/"+level, func(t *testing.T) {
				database := fmt.Sprint(filepath.Base(file), i)
				sqltest.Script(t, admin, "CREATE DATABASE "+database+" -> CREATE DATABASE")
				c := n.Connect(t, "&dbname="+database)
				sqltest.Script(t, c, "SET default_transaction_isolation = '"+level+"' -> SET")
				sqltest.Script(t, c, expand(string(script)))
				sqltest.Script(t, c, "SELECT * FROM cairn.check() -> ()")
			})
		}
	}
}

var levels = []string{"serializable", "repeatable read", "read committed"}
