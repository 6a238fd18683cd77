package sim

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/cmd/sim/damage"
	"github.com/cairndb/cairn/raftstore/encryption"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/test/harness/tier"
)

func keyFile(t *testing.T, digit string) string {
	path := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(path, []byte(strings.Repeat(digit, 64)+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// simulateEncrypted runs a cluster whose nodes start with the current value of keys.
func simulateEncrypted(t *testing.T, nodes int, test func(r *damageRun, keys *node.StoreKeys)) {
	Seeds(t, 1, func(t *testing.T, seed uint64) {
		synctest.Test(t, func(t *testing.T) {
			keys := node.StoreKeys{File: keyFile(t, "1")}
			c := cluster.Start(t, cluster.Options{Nodes: nodes, Seed: seed, MayStop: true,
				Configure: func(_ int, c *node.Config) { c.StoreKeys = keys }})
			test(&damageRun{Cluster: c, t: t, random: rand.New(rand.NewPCG(seed, 5))}, &keys)
		})
	})
}

// containsText reports whether any file at or below path contains text.
func (r *damageRun) containsText(fs vfs.FS, path, text string) (found bool) {
	info, err := fs.Stat(path)
	if r.must(err); !info.IsDir() {
		content, err := engine.ReadFile(fs, path)
		r.must(err)
		return bytes.Contains(content, []byte(text))
	}
	names, err := fs.List(path)
	r.must(err)
	for _, name := range names {
		found = found || r.containsText(fs, fs.PathJoin(path, name), text)
	}
	return found
}

func (r *damageRun) checkKeyRefusal(m *cluster.Machine, want string) {
	r.t.Helper()
	err := r.start(m)
	if _, damaged := errors.AsType[*engine.DamageError](err); err == nil || damaged ||
		!strings.Contains(err.Error(), want) {
		r.t.Fatalf("got %v, want %q", err, want)
	}
}

func TestEncryptedNodeIsRebuiltOnlyIfDamaged(t *testing.T) {
	simulateEncrypted(t, 3, func(r *damageRun, keys *node.StoreKeys) {
		m, first, second := r.Machines()[2], keys.File, keyFile(r.t, "2")
		r.fillAndKill(m)
		id, intact := m.ID(), copyOf(m.Disk().Files())
		if r.containsText(intact, cluster.StoreDir, "postgres") {
			r.t.Error("the store contains plaintext")
		}
		for _, name := range encryption.KeyringFiles() {
			r.must(m.Disk().Files().Remove(filepath.Join(cluster.StoreDir, name)))
		}
		r.checkKeyRefusal(m, "keyring are missing")
		m.Disk().Replace(intact)
		keys.File = ""
		r.checkKeyRefusal(m, "is encrypted")
		keys.File = second
		r.checkKeyRefusal(m, "another key")

		keys.OldFile = first
		r.must(r.start(m))
		keys.OldFile = ""
		if r.fillAndKill(m); m.ID() != id {
			r.t.Error("the node was rebuilt")
		}
		r.must(damage.Case{Action: damage.Truncate, Pattern: "state/MANIFEST-*"}.Apply(
			m.Disk().Files(), cluster.StoreDir, r.random))
		r.checkRebuilt(m, id)

		*keys = node.StoreKeys{}
		plain := r.Join()
		plain.Stop()
		keys.File = first
		r.checkKeyRefusal(plain, "created without encryption")
	})
}

func TestEncryptedStoreIsCheckedAndSalvaged(t *testing.T) {
	tier.Integration(t)
	simulateEncrypted(t, 1, func(r *damageRun, keys *node.StoreKeys) {
		m := r.Machines()[0]
		for range 5 {
			r.write(3, 20_000)
			m.Kill()
			r.must(r.start(m))
		}
		r.fillAndKill(m)
		intact := m.Disk().Files()
		for _, c := range damage.All() {
			m.Disk().Replace(copyOf(intact))
			r.must(c.Apply(m.Disk().Files(), cluster.StoreDir, r.random))
			if err := r.start(m); err != nil {
				r.checkRefusal(err)
				continue
			}
			r.checkComplete()
			m.Kill()
		}
		m.Disk().Replace(copyOf(intact))
		r.must(damage.Case{Action: damage.Delete, Pattern: "log"}.Apply(m.Disk().Files(), cluster.StoreDir, r.random))
		salvage, err := node.PrepareSalvage(m.Disk().Files(), cluster.StoreDir, *keys)
		r.must(err)
		_, err = salvage.Commit()
		r.must(err)
		r.must(r.start(m))
		if rows := r.count(); rows < r.rows-6 {
			r.t.Errorf("%d of %d rows are left", rows, r.rows)
		}
	})
}
