package raftstore

import (
	"bytes"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/raftstore/engine"
)

// logRoster is the key kind of the node's roster, under range 0. The roster tells the age of the Raft logs, so it is
// kept in the same database.
const logRoster = 'R'

// ReadRoster returns the last value of WriteRoster, or nil.
func ReadRoster(e *engine.Engines) (encoded []byte, err error) {
	err = get(e.Log, logKey(0, logRoster), func(b []byte) error {
		encoded = bytes.Clone(b)
		return nil
	})
	return encoded, err
}

// WriteRoster durably stores what a node knows about the members of its cluster. See cmd/node/roster.
func WriteRoster(e *engine.Engines, encoded []byte) error {
	return e.Log.Set(logKey(0, logRoster), encoded, pebble.Sync)
}
