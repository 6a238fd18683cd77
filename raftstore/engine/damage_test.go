package engine_test

import (
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/cairndb/cairn/cmd/sim/crashfs"
	"github.com/cairndb/cairn/cmd/sim/damage"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/test/harness/tier"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func openStore(fs vfs.FS, existing bool) (*engine.Engines, error) {
	return engine.Open(engine.Options{FS: fs, Dir: "s", CacheBytes: 8 << 20, Logger: slog.New(slog.DiscardHandler),
		MustExist: existing, MustHaveWatermarks: existing})
}

func key(i int) []byte { return engine.AppendKey(nil, fmt.Appendf(nil, "k%05d", i)) }

// commit writes the keys [from, to) to Log, with one sync each.
func commit(t *testing.T, e *engine.Engines, from, to, valueBytes int) {
	t.Helper()
	for i := from; i < to; i++ {
		must(t, e.Log.Set(key(i), []byte(strings.Repeat("v", valueBytes)), pebble.Sync))
	}
}

func count(t *testing.T, db engine.Reader) (n int) {
	t.Helper()
	iter, err := db.NewIter(nil)
	must(t, err)
	for iter.First(); iter.Valid(); iter.Next() {
		n++
	}
	must(t, iter.Close())
	return n
}

// killed returns the files as they are after the process has been killed.
func killed(fs *crashfs.FS) *crashfs.FS {
	return fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(0, 0))})
}

func isDamage(err error) bool {
	_, ok := errors.AsType[*engine.DamageError](err)
	return ok
}

// TestDamageIsNeverSilent damages each file of a store in each way. The store either has all of its data, or it is
// refused, and then again at the next attempt.
func TestDamageIsNeverSilent(t *testing.T) {
	tier.Integration(t)
	seed := tier.Seed(t)
	synctest.Test(t, func(t *testing.T) {
		fs := crashfs.New()
		e, err := openStore(fs, false)
		must(t, err)
		for i := range 3 {
			commit(t, e, 100*i, 100*i+50, 200)
			must(t, e.Log.Flush())
			commit(t, e, 100*i+50, 100*i+100, 200)
			must(t, e.State.Set(key(i), nil, pebble.NoSync))
			must(t, e.State.Flush())
		}
		synctest.Wait()
		intact := killed(fs)
		must(t, e.Close())

		files := []string{"s/watermarks"}
		for _, dir := range []string{"s/log", "s/state"} {
			names, err := intact.List(dir)
			must(t, err)
			for _, name := range names {
				files = append(files, dir+"/"+name)
			}
		}
		random := rand.New(rand.NewPCG(seed, 1))
		try := func(action damage.Action, file string) {
			fs := killed(intact)
			must(t, action.Apply(fs, file, random))
			e, err := openStore(fs, true)
			if isDamage(err) {
				if e, err = openStore(fs, true); isDamage(err) {
					return
				}
			}
			if err != nil {
				t.Fatalf("%s %s: %v", action, file, err)
			}
			if logKeys, stateKeys := count(t, e.Log.DB), count(t, e.State); logKeys != 300 || stateKeys != 3 {
				t.Errorf("%s %s: the store opens with %d of 300 and %d of 3 keys", action, file, logKeys, stateKeys)
			}
			must(t, e.Close())
		}
		for _, file := range append(files, "s/log", "s/state") {
			try(damage.Delete, file)
		}
		for _, file := range files {
			for range 4 {
				try(damage.Flip, file)
				try(damage.Truncate, file)
			}
		}
	})
}

// TestPowerFailureIsNotDamage cuts the power at random file operations, while WALs are created and recycled.
func TestPowerFailureIsNotDamage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		type crash struct {
			fs           *crashfs.FS
			acknowledged int
		}
		fs, crashes := crashfs.New(), make(chan crash, 100)
		var acknowledged, operations atomic.Int64
		e, err := openStore(errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
			seed := uint64(operations.Add(1))
			random := rand.New(rand.NewPCG(seed, 0))
			rare := op.Kind == errorfs.OpReuseForWrite || strings.Contains(op.Path, "MANIFEST")
			if n := acknowledged.Load(); n > 0 && (random.IntN(30) == 0 || rare) {
				select {
				case crashes <- crash{fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 60, RNG: random}), int(n)}:
				default:
				}
			}
			return nil
		})), false)
		must(t, err)
		for i := range 120 {
			commit(t, e, i, i+1, 3000)
			acknowledged.Add(1)
			if i%20 == 19 {
				must(t, e.Log.Flush())
			}
		}
		must(t, e.Close())
		close(crashes)
		if len(crashes) < 20 {
			t.Fatalf("only %d crashes", len(crashes))
		}
		for c := range crashes {
			e, err := openStore(c.fs, true)
			must(t, err)
			if n := count(t, e.Log.DB); n < c.acknowledged {
				t.Errorf("%d of %d acknowledged keys are left", n, c.acknowledged)
			}
			must(t, e.Close())
		}
	})
}

// TestWatermarksAreSyncedInTheBackground checks that a commit costs one sync, and that its watermark nevertheless
// survives a later power failure.
func TestWatermarksAreSyncedInTheBackground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs := crashfs.New()
		var syncs atomic.Int64
		e, err := openStore(errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData {
				syncs.Add(1)
			}
			return nil
		})), false)
		must(t, err)
		syncs.Store(0)
		commit(t, e, 0, 100, 10)
		if n := syncs.Load(); n != 100 {
			t.Errorf("100 commits took %d syncs", n)
		}
		time.Sleep(2 * time.Second)
		crashed := fs.CrashClone(vfs.CrashCloneCfg{})
		must(t, e.Close())
		must(t, damage.Truncate.Apply(crashed, "s/log/000002.log", rand.New(rand.NewPCG(1, 1))))
		if _, err := openStore(crashed, true); !isDamage(err) {
			t.Errorf("opening a store with a truncated WAL returned %v", err)
		}
	})
}

// TestOutdatedWatermarks uses a store without maintaining its watermarks.
func TestOutdatedWatermarks(t *testing.T) {
	fs := crashfs.New()
	e, err := openStore(fs, false)
	must(t, err)
	commit(t, e, 0, 10, 10)
	must(t, e.Close())
	direct, err := pebble.Open("s/log", &pebble.Options{FS: fs})
	must(t, err)
	must(t, direct.Close())

	if _, err := openStore(fs, true); !isDamage(err) {
		t.Errorf("opening a store with outdated watermarks returned %v", err)
	}
	e, err = openStore(fs, false)
	must(t, err)
	if n := count(t, e.Log.DB); n != 10 {
		t.Errorf("%d of 10 keys are left", n)
	}
	must(t, e.Close())
	// The files that were found are protected from then on.
	must(t, damage.Flip.Apply(fs, "s/state/MANIFEST-000001", rand.New(rand.NewPCG(1, 1))))
	if _, err := openStore(fs, true); !isDamage(err) || !strings.Contains(err.Error(), "synced bytes") {
		t.Errorf("opening a store with a corrupt manifest returned %v", err)
	}
}

// TestMixedCopiesAreRefused replaces some entries of a store with those of an older copy, or of another store that
// has been opened more often.
func TestMixedCopiesAreRefused(t *testing.T) {
	use := func(fs *crashfs.FS, owner string, from, to int) *crashfs.FS {
		for i := from; i < to; i++ {
			e, err := openStore(fs, i > 0)
			must(t, err)
			must(t, e.SetOwner(owner))
			commit(t, e, i, i+1, len(owner))
			must(t, e.State.Set(key(i), []byte(owner), pebble.NoSync))
			must(t, e.State.Flush())
			must(t, e.Close())
		}
		return fs
	}
	older := use(crashfs.New(), "own", 0, 2)
	current := use(killed(older), "own", 2, 4)
	foreign := use(crashfs.New(), "foreign", 0, 6)
	for name, source := range map[string]*crashfs.FS{"older": older, "foreign": foreign} {
		for _, entries := range []string{
			"log", "state", "watermarks", "log state", "log watermarks", "state watermarks", "log state watermarks",
		} {
			if source == older && entries == "log state watermarks" {
				continue // a complete copy is consistent in itself
			}
			fs := killed(current)
			for entry := range strings.FieldsSeq(entries) {
				must(t, fs.RemoveAll("s/"+entry))
				_, err := vfs.Clone(source, fs, "s/"+entry, "s/"+entry)
				must(t, err)
			}
			e, err := openStore(fs, true)
			if err == nil {
				err = errors.Join(e.SetOwner("own"), e.Close())
			}
			if !isDamage(err) && !errors.Is(err, engine.ErrOtherOwner) {
				t.Errorf("opening a store with the %s copy's %s returned %v", name, entries, err)
			}
		}
	}
}

// TestPowerFailureWhileOpeningIsNotDamage cuts the power at each file operation of Open.
func TestPowerFailureWhileOpeningIsNotDamage(t *testing.T) {
	fs := crashfs.New()
	e, err := openStore(fs, false)
	must(t, err)
	commit(t, e, 0, 10, 10)
	must(t, e.Close())

	var mu sync.Mutex
	var crashes []*crashfs.FS
	random := rand.New(rand.NewPCG(tier.Seed(t), 1))
	e, err = openStore(errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind.ReadOrWrite() == errorfs.OpIsWrite {
			mu.Lock()
			defer mu.Unlock()
			crashes = append(crashes, fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: random}))
		}
		return nil
	})), true)
	must(t, err)
	must(t, e.Close())
	for _, crashed := range crashes {
		e, err := openStore(crashed, true)
		must(t, err)
		if n := count(t, e.Log.DB); n != 10 {
			t.Errorf("%d of 10 keys are left", n)
		}
		must(t, e.Close())
	}
}

// TestWrongFormatInAFooterIsDamage flips each bit of the end of an SSTable, which no checksum covers.
func TestWrongFormatInAFooterIsDamage(t *testing.T) {
	intact := crashfs.New()
	e, err := openStore(intact, false)
	must(t, err)
	must(t, e.State.Set(key(1), nil, pebble.NoSync))
	must(t, e.Close())
	names, err := intact.List("s/state")
	must(t, err)
	name := "s/state/" + names[slices.IndexFunc(names, func(n string) bool { return strings.HasSuffix(n, ".sst") })]
	const formatBytes = 12
	for bit := range 8 * formatBytes {
		fs := killed(intact)
		content, err := engine.ReadFile(fs, name)
		must(t, err)
		content[len(content)-formatBytes+bit/8] ^= 1 << (bit % 8)
		must(t, engine.WriteFile(fs, name, content))
		if _, err := openStore(fs, true); !isDamage(err) || !strings.Contains(err.Error(), "footer") {
			t.Fatalf("bit %d: %v", bit, err)
		}
	}
}
