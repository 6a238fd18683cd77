// Package forward has the protocol by which a gateway lets the node with the data run a session's transaction, so that
// the client waits for one round trip for each message instead of one for each read. The session that runs the
// transaction there is the delegate. docs/design/forwarding.md has the design, and test/sim/models its model.
//
//	client ── messages ──→ gateway's session ── Input ──────────────→ delegate ──→ local leaseholder
//	       ←─ responses ──                   ←─ Output, Ready, State ─
//	                                         ←─ Request (advisory locks, LISTEN, the audit log)
//
// The gateway remains the owner of the session. Three rules let the session survive the loss of its delegate:
//
//   - The gateway learns of each change of the session's state before the client learns of it (State).
//   - Whatever must be kept alive, such as an advisory lock, belongs to the gateway from the start (Call).
//   - The gateway knows at all times whether the input that it has sent could commit (Outlook).
//
// Package sql has the two ends, Forwarder and Delegate, and package pgwire passes the messages.
package forward
