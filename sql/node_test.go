package sql_test

import (
	"testing"

	"github.com/cairndb/cairn/pgwire"
	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// startNode starts an in-memory node that accepts clients without a password.
func startNode(t testing.TB) *sqltest.Node {
	t.Helper()
	n := sqltest.Start(t)
	rules := func() hba.Rules { return hba.Insecure }
	n.Listen(t, pgwire.NewServer(pgwire.Config{SQL: n.SQL, Rules: rules, Logger: sqltest.Logger()}))
	return n
}
