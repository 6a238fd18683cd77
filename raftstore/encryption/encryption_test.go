package encryption

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/test/harness/tier"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func TestReadsAtAnyOffset(t *testing.T) {
	fs := must(Open(vfs.NewMem(), "/", &Key{1}, nil))
	content := randomBytes(2*maxWriteBytes + 7)
	check(engine.WriteFile(fs, "/f", content))
	f := must(fs.Open("/f"))
	if size := must(f.Stat()).Size(); size != int64(len(content)) || size != must(fs.Stat("/f")).Size() {
		t.Errorf("the size is %d", size)
	}
	for at := 0; at < len(content); at += 997 {
		got := make([]byte, min(1500, len(content)-at))
		if must(f.ReadAt(got, int64(at))); !bytes.HasPrefix(content[at:], got) {
			t.Fatalf("wrong content at %d", at)
		}
	}
}

func TestKeystreamIsNotReused(t *testing.T) {
	disk := vfs.NewMem()
	fs := must(Open(disk, "/", &Key{1}, nil))
	zeroes := make([]byte, 64)
	check(engine.WriteFile(fs, "/1.log", zeroes))
	first := must(engine.ReadFile(disk, "/1.log"))[headerBytes:]
	f := must(fs.ReuseForWrite("/1.log", "/2.log", vfs.WriteCategoryUnspecified))
	must(f.Write(zeroes))
	if bytes.Equal(first, must(engine.ReadFile(disk, "/2.log"))[headerBytes:]) {
		t.Error("a recycled file has the same keystream")
	}
	if _, err := f.WriteAt(zeroes, 0); err == nil {
		t.Error("a file was overwritten")
	}
	if _, err := must(fs.OpenReadWrite("/2.log", vfs.WriteCategoryUnspecified)).Write(zeroes); err == nil {
		t.Error("a reopened file was written")
	}
}

func TestRotationSurvivesACrashAtEachStep(t *testing.T) {
	disk, old, key := vfs.NewCrashableMem(), &Key{1}, &Key{2}
	before := must(Open(disk, "/", old, nil))
	check(engine.WriteFile(before, "/f", []byte("content")))
	var crashed []*vfs.MemFS
	random := rand.New(rand.NewPCG(tier.Seed(t), 2))
	after := must(Open(errorfs.Wrap(disk, errorfs.InjectorFunc(func(errorfs.Op) error {
		for _, percent := range []int{0, 100} {
			crashed = append(crashed, disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: random}))
		}
		return nil
	})), "/", key, old))
	for i, files := range crashed {
		must(Open(files, "/", key, old))
		check(engine.WriteFile(files, "/"+KeyringFiles()[i/2%2], []byte("damage")))
		if _, err := Open(files, "/", old, nil); !errors.Is(err, ErrWrongKey) {
			t.Errorf("crash %d: the old key yields %v", i, err)
		}
		if got := must(engine.ReadFile(must(Open(files, "/", key, nil)), "/f")); string(got) != "content" {
			t.Errorf("crash %d: read %q", i, got)
		}
	}
	check(engine.WriteFile(after, "/g", []byte("content")))
	if _, err := before.Open("/g"); !errors.Is(err, syscall.EPERM) {
		t.Errorf("opening a new file with the old keyring: %v", err)
	}
}

func TestOutdatedKeyringDoesNotReplaceTheCurrentOne(t *testing.T) {
	for _, name := range KeyringFiles() {
		disk, old, key := vfs.NewMem(), &Key{1}, &Key{2}
		must(Open(disk, "/", old, nil))
		outdated := must(engine.ReadFile(disk, "/"+name))
		check(engine.WriteFile(must(Open(disk, "/", key, old)), "/f", []byte("content")))
		check(engine.WriteFile(disk, "/"+name, outdated))
		if _, err := Open(disk, "/", old, nil); !errors.Is(err, ErrWrongKey) {
			t.Errorf("outdated %s: the old key yields %v", name, err)
		}
		if got := must(engine.ReadFile(must(Open(disk, "/", key, old)), "/f")); string(got) != "content" {
			t.Errorf("outdated %s: read %q", name, got)
		}
	}
}

func TestScratchFile(t *testing.T) {
	dir := t.TempDir()
	fs := must(Open(vfs.Default, dir, &Key{1}, nil))
	f := must(fs.Scratch().OpenReadWrite(dir+"/spill", vfs.WriteCategoryUnspecified))
	defer f.Close()
	model := randomBytes(3*scratchStepBytes + 5)
	must(f.WriteAt(model[777:], 777))
	must(f.WriteAt(model[:777], 0))
	random := rand.New(rand.NewPCG(tier.Seed(t), 2))
	for range 100 {
		at := random.IntN(len(model))
		n := copy(model[at:], randomBytes(random.IntN(1<<random.IntN(18))))
		must(f.WriteAt(model[at:at+n], int64(at)))
		from := random.IntN(at + 1)
		got := make([]byte, len(model)-from)
		if must(f.ReadAt(got, int64(from))); !bytes.Equal(got, model[from:]) {
			t.Fatalf("wrong content after writing %d bytes at %d", n, at)
		}
	}
	if bytes.Contains(must(engine.ReadFile(vfs.Default, dir+"/spill")), model[:16]) {
		t.Error("the file contains plaintext")
	}
}
