// Package ttl tests row TTL: scripts of statements, concurrent sessions, random statements against a model, and the
// deleting job on real processes.
//
// A row that has expired when it is written is never stored. The tests therefore make rows expire by shortening the
// TTL, which deletes nothing.
package ttl
