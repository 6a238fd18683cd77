package types

import (
	"encoding/binary"
	"slices"
	"strconv"
	"strings"
)

// Snapshot is a pg_snapshot or txid_snapshot value, which says which transactions are visible. A datum holds it in
// PostgreSQL's binary form.
type Snapshot struct {
	// Transactions below Minimum have ended, and those from Maximum on have not begun. Running lists, in order, the
	// transactions in between that have not ended.
	Minimum, Maximum uint64
	Running          []uint64
}

// Datum returns the snapshot as a value.
func (s *Snapshot) Datum() Datum {
	b := binary.BigEndian.AppendUint32(nil, uint32(len(s.Running)))
	for _, id := range append([]uint64{s.Minimum, s.Maximum}, s.Running...) {
		b = binary.BigEndian.AppendUint64(b, id)
	}
	return String(string(b))
}

// add appends a running transaction, and reports whether it is in range and in order.
func (s *Snapshot) add(id uint64) bool {
	isOutOfOrder := len(s.Running) > 0 && id < s.Running[len(s.Running)-1]
	if id < s.Minimum || id >= s.Maximum || isOutOfOrder {
		return false
	}
	if len(s.Running) == 0 || id != s.Running[len(s.Running)-1] {
		s.Running = append(s.Running, id)
	}
	return true
}

func (s *Snapshot) hasBounds() bool { return s.Minimum > 0 && s.Minimum <= s.Maximum }

// Snapshot returns the value of a snapshot's datum that is not NULL.
func (d Datum) Snapshot() *Snapshot {
	b := []byte(d.S)
	s := &Snapshot{Minimum: binary.BigEndian.Uint64(b[4:]), Maximum: binary.BigEndian.Uint64(b[12:])}
	for b = b[20:]; len(b) > 0; b = b[8:] {
		s.Running = append(s.Running, binary.BigEndian.Uint64(b))
	}
	return s
}

// Sees reports whether a transaction had ended when the snapshot was taken.
func (s *Snapshot) Sees(id uint64) bool {
	if id < s.Minimum || id >= s.Maximum {
		return id < s.Minimum
	}
	_, running := slices.BinarySearch(s.Running, id)
	return !running
}

func parseSnapshot(text string) (Datum, error) {
	bad := invalidInput(PgSnapshot, text)
	minimum, rest, _ := strings.Cut(text, ":")
	maximum, running, complete := strings.Cut(rest, ":")
	var s Snapshot
	var errs [2]error
	s.Minimum, errs[0] = strconv.ParseUint(minimum, 10, 63)
	s.Maximum, errs[1] = strconv.ParseUint(maximum, 10, 63)
	if errs[0] != nil || errs[1] != nil || !complete || !s.hasBounds() {
		return DNull, bad
	}
	for running != "" {
		var one string
		one, running, _ = strings.Cut(running, ",")
		if id, err := strconv.ParseUint(one, 10, 63); err != nil || !s.add(id) {
			return DNull, bad
		}
	}
	return s.Datum(), nil
}

func appendSnapshot(b []byte, s *Snapshot) []byte {
	b = strconv.AppendUint(b, s.Minimum, 10)
	b = strconv.AppendUint(append(b, ':'), s.Maximum, 10)
	b = append(b, ':')
	for i, id := range s.Running {
		if i > 0 {
			b = append(b, ',')
		}
		b = strconv.AppendUint(b, id, 10)
	}
	return b
}

func parseSnapshotBinary(b []byte) (Datum, error) {
	if len(b) < 20 || uint64(len(b)) != 20+8*uint64(binary.BigEndian.Uint32(b)) {
		return DNull, wrongLength(PgSnapshot)
	}
	read := String(string(b)).Snapshot()
	s := Snapshot{Minimum: read.Minimum, Maximum: read.Maximum}
	for _, id := range read.Running {
		if !s.add(id) {
			return DNull, badBinary("external pg_snapshot data")
		}
	}
	if !s.hasBounds() {
		return DNull, badBinary("external pg_snapshot data")
	}
	return s.Datum(), nil
}
