package sim

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/cairndb/cairn/cmd/sim/nemesis"
)

// recordDir receives the records, relative to this package's directory.
const recordDir = "../../bin/sim-failures"

// record is the file with the faults and the history of one run, as JSON lines. Each line is written at once, so the
// file survives a panic. It is safe for concurrent use.
type record struct {
	mu     sync.Mutex
	file   *os.File  // guarded by mu
	digest hash.Hash // guarded by mu; of the file's content
	err    error     // guarded by mu
}

// recordLine is a line of a record. The first one has the scenario and the seed.
type recordLine struct {
	Scenario string `json:"scenario,omitempty"`
	Seed     uint64 `json:"seed,omitempty"`

	Time      time.Duration  `json:"time"` // virtual nanoseconds since the start
	Event     *nemesis.Event `json:"event,omitempty"`
	Note      string         `json:"note,omitempty"`
	Operation string         `json:"operation,omitempty"`
	Anomaly   string         `json:"anomaly,omitempty"`
	Random    uint64         `json:"random,omitempty"`
}

func newRecord(t *testing.T, scenario string, seed uint64) *record {
	if err := os.MkdirAll(recordDir, 0o755); err != nil {
		t.Fatal(err)
	}
	file, err := os.CreateTemp(recordDir, fmt.Sprintf("seed-%d-*.jsonl", seed))
	if err != nil {
		t.Fatal(err)
	}
	r := &record{file: file, digest: sha256.New()}
	r.add(recordLine{Scenario: scenario, Seed: seed})
	return r
}

func (r *record) add(line recordLine) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.err == nil {
		r.err = json.NewEncoder(io.MultiWriter(r.file, r.digest)).Encode(&line)
	}
}

// finish keeps the file if the test has failed.
func (r *record) finish(t *testing.T) {
	r.mu.Lock()
	defer r.mu.Unlock()
	t.Logf("digest of the history: %x", r.digest.Sum(nil)[:8])
	path, err := filepath.Abs(r.file.Name())
	if err = errors.Join(err, r.err, r.file.Close()); t.Failed() {
		t.Logf("to repeat this run: make random NAME=sim-replay RECORD=%s", path)
	} else {
		err = errors.Join(err, os.Remove(path))
	}
	if err != nil {
		t.Error(err)
	}
}

// readRecord returns the first line of a record, and its events, which are not nil.
func readRecord(path string) (first recordLine, events []nemesis.Event, err error) {
	file, err := os.Open(path)
	if err != nil {
		return first, nil, err
	}
	defer file.Close()
	lines, events := json.NewDecoder(file), []nemesis.Event{}
	for err = lines.Decode(&first); err == nil; {
		var line recordLine
		if err = lines.Decode(&line); line.Event != nil {
			events = append(events, *line.Event)
		}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) { // A crash may have cut the last line short.
		err = nil
	}
	return first, events, err
}
