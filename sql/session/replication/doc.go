// Package replication implements the publisher's side of PostgreSQL's logical replication: slots, the decoding of
// changes into transactions, and the output plugins pgoutput and test_decoding.
//
//	slot (slot.go): a position and a protected timestamp, which one session at a time may claim
//	       │
//	       ▼
//	ordered rowfeed ─→ transactions (decode.go) ─→ plugin (pgoutput.go, test_decoding.go) ─→ messages
//
// There is no log to decode. An LSN is a commit timestamp (lsn.go), so any node can resume a slot from the MVCC
// history. walsender.go runs the commands of the replication protocol, which command.go parses, and functions.go has
// the same for SQL. Both check privileges through session.go.
package replication
