package replication

import (
	"testing"

	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

// FuzzCommand checks that no command of the replication protocol causes a panic.
func FuzzCommand(f *testing.F) {
	f.Add(`CREATE_REPLICATION_SLOT "s" TEMPORARY LOGICAL pgoutput (SNAPSHOT 'use', TWO_PHASE false)`)
	f.Add(`START_REPLICATION SLOT s LOGICAL 0/1A (proto_version '1', publication_names '"p"');`)
	f.Add(`DROP_REPLICATION_SLOT s WAIT`)
	f.Fuzz(func(_ *testing.T, text string) { _, _ = ParseCommand(text) })
}
