package sql_test

import (
	"testing"
	"testing/synctest"

	"github.com/cairndb/cairn/pgwire"
	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// startVirtualNode starts a node within synctest.Test, for tests whose outcome depends on the server's timers.
func startVirtualNode(t *testing.T) *sqltest.Node {
	n := sqltest.Start(t)
	rules := func() hba.Rules { return hba.Insecure }
	n.ListenInMemory(t, pgwire.NewServer(pgwire.Config{SQL: n.SQL, Rules: rules, Logger: sqltest.Logger()}))
	return n
}

func runInVirtualTime(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}
