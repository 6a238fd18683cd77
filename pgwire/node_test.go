package pgwire

import (
	"testing"

	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// startNode serves a real SQL layer, for the tests that fakeEngine cannot support. configure may be nil.
func startNode(t testing.TB, configure func(*Config)) *sqltest.Node {
	t.Helper()
	n := sqltest.Start(t)
	config := Config{SQL: n.SQL, Rules: func() hba.Rules { return hba.Insecure }, Logger: sqltest.Logger()}
	if configure != nil {
		configure(&config)
	}
	n.Listen(t, NewServer(config))
	return n
}
