// Package session tests how sessions on different nodes interact: row, table and advisory locks, deadlocks,
// cancellation, the visibility of schema and privilege changes, and queries whose work is pushed down to leaseholders.
// The tests start a cluster of three nodes in their own process. Tests that need only one node are in package sql.
package session
