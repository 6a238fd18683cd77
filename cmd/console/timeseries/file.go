package timeseries

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"log/slog"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/kv/hlc"
)

// The file has a snapshot of all tiers, followed by the later measurements. Each line is the CRC-32 of a record in
// hexadecimal, a space, and the record as JSON. Damage thus costs only the lines that it touches.
type record struct {
	Node int `json:"node"`
	// Step identifies the tier of a sample in the snapshot. It is 0 for a later measurement.
	Step int64 `json:"step,omitempty"`
	Sample
}

const (
	// rewriteInterval is how often the file is replaced by a snapshot, which bounds its size.
	rewriteInterval = time.Hour
	// retryPause is the pause after a failed write.
	retryPause = time.Minute
)

func checksum(text []byte) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE(text)) }

func (r record) appendTo(lines []byte) []byte {
	text, _ := json.Marshal(r) // The values are finite.
	return fmt.Appendf(lines, "%s %s\n", checksum(text), text)
}

// Load fills an empty store from a file, which need not exist. After an error, the store has all that was readable.
func (s *Store) Load(disk vfs.FS, path string) error {
	file, err := disk.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 16<<20) // A damaged stretch may have no line breaks.
	for number := 1; lines.Scan(); number++ {
		var r record
		sum, text, _ := bytes.Cut(lines.Bytes(), []byte(" "))
		if string(sum) != checksum(text) || json.Unmarshal(text, &r) != nil {
			err = fmt.Errorf("line %d of %s is damaged", number, path)
		} else if r.Step == 0 {
			s.Add(r.Node, r.Sample)
		} else {
			s.restore(r)
		}
	}
	return errors.Join(err, lines.Err())
}

func (s *Store) restore(r record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, tier := range tiers {
		if tier.step == r.Step {
			s.addLocked(r.Node, i, r.Sample)
		}
	}
}

// Persist writes the new samples to a file at each interval, and once more when ctx ends. A stalled or full disk does
// not affect the other methods.
func (s *Store) Persist(ctx context.Context, disk vfs.FS, path string, interval time.Duration, logger *slog.Logger) {
	for {
		err := s.writeFile(ctx, disk, path, interval)
		if err != nil {
			logger.Warn("failed to store the history of the console's charts", "error", err)
			_ = disk.Remove(path + ".new") // It may not exist.
			_ = hlc.Sleep(ctx, retryPause)
		}
		if ctx.Err() != nil {
			return
		}
	}
}

// writeFile replaces the file, and appends to it for rewriteInterval. It never continues an existing file, which an
// encrypted store does not allow. Only the snapshot is synced, because syncs compete with those of the Raft log.
func (s *Store) writeFile(ctx context.Context, disk vfs.FS, path string, interval time.Duration) (err error) {
	file, err := disk.Create(path+".new", vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	lines, written := s.snapshot()
	if _, err := file.Write(lines); err != nil {
		return err
	}
	if err := file.Sync(); err != nil {
		return err
	}
	err = disk.Rename(path+".new", path)
	for began, running := time.Now(), true; err == nil && running && time.Since(began) < rewriteInterval; {
		running = hlc.Sleep(ctx, interval) == nil
		_, err = file.Write(s.linesAfter(written))
	}
	return err
}

// snapshot encodes all samples. It also returns the time of each node's newest one.
func (s *Store) snapshot() (lines []byte, written map[int]int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	written = map[int]int64{}
	for node, lists := range s.byNode {
		for i, list := range lists {
			for _, sample := range list {
				lines = record{node, tiers[i].step, sample}.appendTo(lines)
			}
		}
		written[node] = lists.newest()
	}
	return lines, written
}

// linesAfter encodes the measurements after each node's time in written, which it advances.
func (s *Store) linesAfter(written map[int]int64) (lines []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for node, lists := range s.byNode {
		for _, sample := range since(lists[0], written[node]+1) {
			lines, written[node] = record{Node: node, Sample: sample}.appendTo(lines), sample.Time
		}
	}
	return lines
}
