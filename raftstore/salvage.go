package raftstore

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
)

// ErrHasPeers reports that a store shares ranges with other stores.
var ErrHasPeers = errors.New("the store has replicas on other nodes")

// CheckSalvaged checks that a store that has lost the end of its log can serve by itself: it holds the only replica of
// every range, and no log has a gap. It returns the highest closed timestamp of any surviving write, or zero if there
// is none. It uses only the Node, Store, Engines, Clock and Logger of c.
func CheckSalvaged(c Config) (closed hlc.Timestamp, err error) {
	s, err := loadStore(c)
	if err != nil {
		return closed, err
	}
	defer s.background.Wait()
	defer s.cancel()
	covered := keys.Min
	for _, r := range s.Replicas() {
		d := r.Descriptor()
		if len(d.Replicas) > 1 {
			return closed, ErrHasPeers
		}
		if !bytes.Equal(d.Start, covered) {
			break
		}
		covered, closed = d.End, closed.Max(r.raftMu.applied.closed)
		for next := r.raftMu.applied.index + 1; next <= r.mu.log.last; {
			entries, err := r.mu.log.Entries(next, r.mu.log.last+1, catchUpBytes)
			if err != nil {
				return closed, err
			}
			for _, e := range entries {
				command, err := normalCommand(e)
				if err != nil {
					return closed, err
				}
				if command != nil {
					closed = closed.Max(command.Closed)
				}
			}
			next += uint64(len(entries))
		}
	}
	if !bytes.Equal(covered, keys.Max) {
		return closed, fmt.Errorf("no range begins at key %x", covered)
	}
	return closed, nil
}
