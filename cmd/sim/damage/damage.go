// Package damage corrupts, truncates and deletes the files of a store. The tests of the engine, the simulation and
// the tests with real processes share its list of cases.
package damage

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/cockroachkvs"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/raftstore/engine"
)

// Action is a way to damage a file.
type Action string

// The actions.
const (
	Flip     Action = "flip"     // inverts one bit
	Truncate Action = "truncate" // cuts the file at a random offset
	Delete   Action = "delete"
)

// Case is an action on the newest file that matches a pattern, which is relative to the store.
type Case struct {
	Action  Action
	Pattern string
}

// String returns the name of a subtest.
func (c Case) String() string {
	return string(c.Action) + " " + strings.ReplaceAll(c.Pattern, "/", ":")
}

// The kinds of entries in a store. Those without content can only be deleted.
var (
	withContent = []string{
		"log/*.log", "log/*.sst", "log/MANIFEST-*", "log/OPTIONS-*", "state/*.sst", "state/MANIFEST-*",
		"state/OPTIONS-*", "watermarks", "identity.json", "identity-copy.json",
	}
	withoutContent = []string{
		"log", "log/marker.manifest.*", "log/marker.format-version.*", "log/LOCK",
		"state", "state/marker.manifest.*", "state/marker.format-version.*", "state/LOCK", "state/*.log",
		"incoming", "temporary",
	}
)

// All returns every action on every kind of file in a store.
func All() (cases []Case) {
	for _, pattern := range withContent {
		cases = append(cases, Case{Flip, pattern}, Case{Truncate, pattern}, Case{Delete, pattern})
	}
	for _, pattern := range withoutContent {
		cases = append(cases, Case{Delete, pattern})
	}
	return cases
}

// Apply damages the store in dir. It fails if no file matches, or if the store has a kind of file that All omits.
func (c Case) Apply(fs vfs.FS, dir string, random *rand.Rand) error {
	names, err := entries(fs, dir)
	if err != nil {
		return err
	}
	newest := ""
	for _, name := range names {
		if matches(c.Pattern, name) {
			newest = max(newest, name)
		}
		// The ballast has no content that is ever read, and temporary files are left behind by crashes.
		// Only an encrypted store has a keyring, whose loss the tests of encryption cover.
		// The tests of cmd/console/timeseries damage the charts, and those of cmd/node the list of peers.
		known := slices.Concat(withContent, withoutContent,
			[]string{"ballast", "charts", "peers.json", "keyring*", "damaged-*", "*.new", "*/*.dbtmp"})
		if !slices.ContainsFunc(known, func(pattern string) bool { return matches(pattern, name) }) {
			return fmt.Errorf("no case damages %s", name)
		}
	}
	if newest == "" {
		return fmt.Errorf("no file of the store matches %s", c.Pattern)
	}
	return c.Action.Apply(fs, fs.PathJoin(dir, newest), random)
}

func matches(pattern, name string) bool {
	matched, _ := path.Match(pattern, name) // the patterns are well-formed
	return matched
}

// entries returns the entries of a store and of its two databases.
func entries(fs vfs.FS, dir string) (all []string, err error) {
	for _, sub := range []string{"", "log", "state"} {
		names, err := fs.List(fs.PathJoin(dir, sub))
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			all = append(all, path.Join(sub, name))
		}
	}
	return all, nil
}

// Apply damages one file durably. Flip and Truncate spare the zeroes at the end of a write-ahead log, and do nothing to
// an empty file.
func (a Action) Apply(fs vfs.FS, name string, random *rand.Rand) error {
	if a == Delete {
		return errors.Join(fs.RemoveAll(name), engine.SyncDir(fs, fs.PathDir(name)))
	}
	content, err := engine.ReadFile(fs, name)
	used := len(bytes.TrimRight(content, "\x00"))
	if err != nil || used == 0 {
		return err
	}
	offset := random.IntN(used)
	if a == Truncate {
		return engine.WriteFile(fs, name, content[:offset])
	}
	return overwrite(fs, name, content[offset]^1<<random.IntN(8), offset)
}

// FlipInLargestTable inverts a bit in the middle data block of the state database's largest SSTable. It does so in
// place, so that a running node reads it. Of SSTables with about the same size it takes the newest, because a crash
// can bring back the deleted input of a compaction.
func FlipInLargestTable(fs vfs.FS, dir string) error { return FlipInLargestTableAt(fs, dir, 50) }

// FlipInLargestTableAt is like FlipInLargestTable, but damages the block after a percentage of the others.
func FlipInLargestTableAt(fs vfs.FS, dir string, percent int) error {
	names, err := entries(fs, dir)
	if err != nil {
		return err
	}
	var largest string
	var content []byte
	for _, name := range slices.Sorted(slices.Values(names)) {
		if !matches("state/*.sst", name) {
			continue
		}
		if c, err := engine.ReadFile(fs, fs.PathJoin(dir, name)); err == nil && len(c) > len(content)*9/10 {
			largest, content = fs.PathJoin(dir, name), c
		}
	}
	if largest == "" {
		return errors.New("the state database has no SSTable")
	}
	reader, err := sstable.NewMemReader(content, sstable.ReaderOptions{
		Comparer: &cockroachkvs.Comparer, KeySchemas: sstable.MakeKeySchemas(&cockroachkvs.KeySchema)})
	if err != nil {
		return err
	}
	defer reader.Close()
	layout, err := reader.Layout()
	if err != nil {
		return err
	}
	// Pebble searches a corrupt block for the flipped bit, which takes seconds unless it is near the beginning.
	offset := int(layout.Data[len(layout.Data)*percent/100].Offset)
	return overwrite(fs, largest, content[offset]^1, offset)
}

func overwrite(fs vfs.FS, name string, value byte, offset int) error {
	file, err := fs.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = file.WriteAt([]byte{value}, int64(offset))
	return errors.Join(err, file.Sync(), file.Close())
}
