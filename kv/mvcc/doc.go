// Package mvcc implements multiversion concurrency control on a store's state engine. It evaluates reads against one
// consistent view and writes into a batch. It knows nothing about leases, latches or clocks: kv/server supplies the
// timestamps and holds latches on all keys that are accessed.
//
//	Reader ── versions: key@timestamp, newest first ──┐
//	       └─ locks:    one intent per key            ├→ values, conflicts
//	Writer ── a Reader, a batch, statistics ──────────┘→ versions or intents
//	Resolve: intent → version (committed), nothing (aborted), later intent (pushed)
//
// Intent resolution is in resolve.go, read refreshes are in refresh.go, and garbage collection is in gc.go.
//
// A function's comment names the errors of package kvpb with which it reports conflicts. Any other error means that
// the engine could not be read or has returned a malformed record.
//
// # Data layout
//
// A committed version is an engine key with the timestamp as its suffix (engine.AppendVersion). A deletion is a version
// without a value, called a tombstone. Intents are stored apart from versions, under the key's lock key
// (keys.AppendLock). An intent contains its transaction, its value, and the transaction's earlier values of the key,
// which savepoints need. A scan without conflicts therefore steps only over committed data, and pushing an intent
// rewrites one small entry. A one-phase commit writes versions directly, without intents.
//
// A key has any number of versions and at most one intent. The intent's timestamp is above those of all versions.
package mvcc
