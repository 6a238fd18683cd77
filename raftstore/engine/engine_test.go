package engine

import (
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/cairndb/cairn/cmd/sim/crashfs"
	"github.com/cairndb/cairn/kv/hlc"
)

func open(t *testing.T, fs vfs.FS, dir string) *Engines {
	t.Helper()
	e, err := Open(Options{FS: fs, Dir: dir, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func TestVersionsSortNewestFirst(t *testing.T) {
	e := open(t, vfs.NewMem(), "s")
	defer e.Close()
	for _, ts := range []hlc.Timestamp{{WallTime: 1}, {WallTime: 3, Logical: 2}, {WallTime: 3}} {
		if err := e.State.Set(AppendVersion(nil, []byte("k"), ts), []byte(ts.String()), pebble.NoSync); err != nil {
			t.Fatal(err)
		}
	}
	iter, err := e.State.NewIter(nil)
	if err != nil {
		t.Fatal(err)
	}
	defer iter.Close()
	var got []hlc.Timestamp
	for iter.First(); iter.Valid(); iter.Next() {
		key, ts, err := DecodeKey(iter.Key())
		if err != nil || string(key) != "k" || !SamePrefix(iter.Key(), []byte("k")) {
			t.Fatalf("%q %v", key, err)
		}
		got = append(got, ts)
	}
	if len(got) != 3 || got[0] != (hlc.Timestamp{WallTime: 3, Logical: 2}) || got[2] != (hlc.Timestamp{WallTime: 1}) {
		t.Fatalf("%v", got)
	}
}

func TestStoreIsLockedAgainstASecondProcess(t *testing.T) {
	dir := t.TempDir()
	e := open(t, vfs.Default, dir)
	defer e.Close()
	_, err := Open(Options{FS: vfs.Default, Dir: dir, Logger: slog.New(slog.DiscardHandler)})
	if _, ok := errors.AsType[*LockedError](err); !ok {
		t.Fatalf("got %v", err)
	}
}

func TestCrashKeepsSyncedLogAndAPrefixOfState(t *testing.T) {
	fs := crashfs.New()
	e := open(t, fs, "s")
	if err := e.Log.Set([]byte("entry"), []byte("1"), pebble.Sync); err != nil {
		t.Fatal(err)
	}
	if err := e.State.Set(AppendKey(nil, []byte("flushed")), nil, pebble.NoSync); err != nil {
		t.Fatal(err)
	}
	if err := e.State.Flush(); err != nil {
		t.Fatal(err)
	}
	if err := e.State.Set(AppendKey(nil, []byte("lost")), nil, pebble.NoSync); err != nil {
		t.Fatal(err)
	}
	crashed := fs.CrashClone(vfs.CrashCloneCfg{})
	e.Close()
	e = open(t, crashed, "s")
	defer e.Close()
	if _, closer, err := e.Log.Get([]byte("entry")); err != nil {
		t.Fatalf("a synced entry is lost: %v", err)
	} else {
		closer.Close()
	}
	if _, closer, err := e.State.Get(AppendKey(nil, []byte("flushed"))); err != nil {
		t.Fatalf("flushed state is lost: %v", err)
	} else {
		closer.Close()
	}
	if _, _, err := e.State.Get(AppendKey(nil, []byte("lost"))); !errors.Is(err, pebble.ErrNotFound) {
		t.Fatalf("unflushed state is there: %v", err)
	}
}

// TestLogThatCantBeSyncedEndsTheProcess checks that a write whose sync has failed is never acknowledged.
func TestLogThatCantBeSyncedEndsTheProcess(t *testing.T) {
	for _, cause := range []error{syscall.EIO, syscall.ENOSPC} {
		var broken atomic.Bool
		fs := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if broken.Load() && (op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData) &&
				strings.HasSuffix(op.Path, ".log") {
				return cause
			}
			return nil
		}))
		var fatal error
		e, err := Open(Options{
			FS: fs, Dir: "s", Logger: slog.New(slog.DiscardHandler), Fatal: func(err error) { fatal = err },
		})
		if err != nil {
			t.Fatal(err)
		}
		if err := e.Log.Set([]byte("a"), nil, pebble.Sync); err != nil || fatal != nil {
			t.Errorf("%v, %v", err, fatal)
		}
		broken.Store(true)
		_ = e.Log.Set([]byte("b"), nil, pebble.Sync)
		if fatal == nil || strings.Contains(fatal.Error(), "free some disk space") != (cause == syscall.ENOSPC) {
			t.Errorf("%v: the process was ended with %v", cause, fatal)
		}
		broken.Store(false)
		_ = e.Close()
	}
}

func TestBurstIsOverOnce(t *testing.T) {
	var e Engines
	for i, look := range []struct {
		bytes int
		over  bool
	}{{1 << 20, false}, {0, false}, {20 << 20, false}, {5 << 20, false}, {1000, true}, {0, false}} {
		if e.NoteWritten(look.bytes); e.BurstIsOver() != look.over {
			t.Errorf("look %d: %+v is wanted", i, look)
		}
	}
}

func TestSteadyLoadIsNoBurst(t *testing.T) {
	var e Engines
	for i := range 10 * calmShare {
		e.NoteWritten((1 + i%3) * 100 << 10)
		if e.BurstIsOver() {
			t.Fatalf("check %d asks for a flush", i)
		}
	}
	if !e.BurstIsOver() {
		t.Error("the end of the load does not cause a flush")
	}
}

// TestFullDiskRecoversWithoutFlush covers a compaction that runs out of space, after which nothing causes a flush.
func TestFullDiskRecoversWithoutFlush(t *testing.T) {
	e, logger := open(t, vfs.NewMem(), "s"), slog.New(slog.DiscardHandler)
	defer e.Close()
	const reserve = 100
	for i, step := range []struct {
		fails     bool
		available int64
		full      bool
	}{
		{true, 0, true}, {false, 0, true}, {false, reserve, true}, {true, reserve, true}, {false, reserve, false},
	} {
		if step.fails {
			e.listener(logger).BackgroundError(syscall.ENOSPC)
		}
		if e.SetAvailable(step.available, reserve, logger); e.Full() != step.full {
			t.Errorf("after step %d, Full is %t", i, e.Full())
		}
	}
}
