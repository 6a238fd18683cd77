// Package oracle tests Cairn against PostgreSQL 17 by running the same statements on both servers and comparing the
// results.
package oracle

import (
	"sync"
	"testing"

	"github.com/cairndb/cairn/test/harness/postgres"
)

// Locales are the options of CREATE DATABASE between which the generators alternate.
var Locales = [...]string{
	" TEMPLATE template0 LOCALE 'C'",
	" TEMPLATE template0 LOCALE 'en_US.UTF-8'",
	" TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'en-US'",
}

// running is the server that all tests of this process share.
var running *postgres.Server

var start = sync.OnceValue(func() (err error) {
	// The oracle's data need not be durable. JIT is off because the cost penalty of a disabled planner method would
	// make PostgreSQL compile every query.
	running, err = postgres.Start("fsync=off", "jit=off", "max_prepared_transactions=10")
	return err
})

// StartPostgres returns the URL of a PostgreSQL 17 server that all tests in this process share. TestMain must call Stop
// before it exits.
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
