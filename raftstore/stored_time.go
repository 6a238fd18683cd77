package raftstore

import (
	"encoding/json"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/raftstore/engine"
)

// calendarKind is the key kind of the calendar, which the log engine holds under range 0.
const calendarKind = 'k'

// StoredTime is a store's record of its clock.
type StoredTime struct {
	// Earliest is a reading of the clock from before the store stopped, and the store has served nothing after Latest.
	// Both are in nanoseconds, and are 0 for a new store.
	Earliest, Latest int64
	Calendar         hlc.Calendar
	// HasPeers is set if the store has ever shared a range with another.
	HasPeers bool
}

// ReadTime returns the time of a store that is not open. The clock must have reached Earliest before Open is called.
func ReadTime(e *engine.Engines) (StoredTime, error) {
	state, err := readSupport(e.Log)
	if err != nil {
		return StoredTime{}, fmt.Errorf("reading the store liveness state: %w", err)
	}
	t := StoredTime{Earliest: state.Horizon.Now.WallTime, Latest: state.Horizon.Until.WallTime, HasPeers: state.Own.Met}
	err = get(e.Log, logKey(0, calendarKind), func(b []byte) error { return json.Unmarshal(b, &t.Calendar) })
	if err != nil {
		return t, fmt.Errorf("reading the corrections of the clock: %w", err)
	}
	return t, nil
}

// WriteCalendar durably replaces the store's calendar. The store may be open.
func WriteCalendar(e *engine.Engines, c hlc.Calendar) error {
	value, err := json.Marshal(c)
	if err != nil {
		return err
	}
	return e.Log.Set(logKey(0, calendarKind), value, pebble.Sync)
}
