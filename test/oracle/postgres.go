// Package oracle compares Cairn with PostgreSQL 15: the same statements on
// both, and what came back.
package oracle

import (
	"sync"
	"testing"

	"github.com/cairndb/cairn/test/postgres"
)

// running is the server that all tests of this process share.
var running *postgres.Server

var start = sync.OnceValue(func() (err error) {
	// An oracle's data need not survive. The cost of a disabled planner method would make it compile every query.
	running, err = postgres.Start("fsync=off", "jit=off")
	return err
})

// StartPostgres returns the URL of a PostgreSQL 15 that all tests of this
// process share. TestMain must end with Stop.
func StartPostgres(t testing.TB) string {
	t.Helper()
	if err := start(); err != nil {
		t.Fatal(err)
	}
	return running.URL
}

// Stop ends the server that StartPostgres started, if any.
func Stop() {
	if running != nil {
		running.Stop()
	}
}
