//go:build integration

package faults

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// These constants are from linux/fs.h and linux/ext4.h.
const (
	ioctlFreeze        = 0xc0045877
	ioctlThaw          = 0xc0045878
	ioctlShutdown      = 0x8004587d
	shutdownNoLogFlush = 2
)

// disk is an ext4 file system on a loop device.
type disk struct {
	t          *testing.T
	image, dir string
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func run(t *testing.T, command ...string) {
	t.Helper()
	out, err := exec.Command(command[0], command[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", command, err, out)
	}
}

func newDisk(t *testing.T) *disk {
	d := &disk{t: t, image: filepath.Join(t.TempDir(), "image"), dir: t.TempDir()}
	// No blocks are reserved for root, and no initialization is left to run in the background.
	run(t, "mkfs.ext4", "-q", "-m0", "-Elazy_itable_init=0", d.image, "4G")
	d.mount()
	t.Cleanup(d.unmount)
	return d
}

func (d *disk) mount()   { run(d.t, "mount", "-o", "loop", d.image, d.dir) }
func (d *disk) unmount() { run(d.t, "umount", d.dir) }

func (d *disk) device(path string) uint64 {
	var status unix.Stat_t
	if err := unix.Stat(path, &status); err != nil {
		d.t.Error(err)
	}
	return status.Dev
}

// control sends an ioctl to the file system. Any goroutine may call it.
func (d *disk) control(request uint, argument int) {
	if d.device(d.dir) == d.device(d.image) {
		d.t.Errorf("%s is not mounted, so the fault would strike the machine's own file system", d.dir)
		return
	}
	dir, err := os.Open(d.dir)
	if err == nil {
		err = errors.Join(unix.IoctlSetPointerInt(int(dir.Fd()), request, argument), dir.Close())
	}
	if err != nil {
		d.t.Errorf("ioctl %#x on %s: %v", request, d.dir, err)
	}
}

// freeze blocks all writes.
func (d *disk) freeze() (thaw func()) {
	d.control(ioctlFreeze, 0)
	return func() { d.control(ioctlThaw, 0) }
}

// space returns the used and the available bytes.
func (d *disk) space() (used, available int64) {
	var status unix.Statfs_t
	if err := unix.Statfs(d.dir, &status); err != nil {
		d.t.Error(err)
	}
	return int64(status.Blocks-status.Bfree) * status.Bsize, int64(status.Bavail) * status.Bsize
}

// fill takes all but the given bytes. Like a runaway log file, it also takes the space that the node frees.
func (d *disk) fill(leave int64) (free func()) {
	filler, err := os.Create(filepath.Join(d.dir, "filler"))
	must(d.t, err)
	stop := every(20*time.Millisecond, func() {
		_, available := d.space()
		size, err := filler.Seek(0, io.SeekEnd)
		if err == nil && available > leave {
			err = unix.Fallocate(int(filler.Fd()), 0, size, available-leave)
		}
		if err != nil && !errors.Is(err, unix.ENOSPC) {
			d.t.Error(err)
		}
	})
	return func() {
		stop()
		must(d.t, errors.Join(filler.Close(), os.Remove(filler.Name())))
	}
}

// cutPower discards all that has not been synced. The disk's files must be closed before the power is restored.
func (d *disk) cutPower() (restore func()) {
	canary := filepath.Join(d.dir, fmt.Sprint("unsynced-", time.Now().UnixNano()))
	must(d.t, os.WriteFile(canary, []byte("unsynced"), 0o600))
	d.control(ioctlShutdown, shutdownNoLogFlush)
	return func() {
		d.unmount()
		// Removing the mount point also detaches the copies of the mount that other mount namespaces may have.
		must(d.t, errors.Join(os.Remove(d.dir), os.Mkdir(d.dir, 0o755)))
		d.mount()
		content, _ := os.ReadFile(canary) // The file may be missing or empty.
		if string(content) == "unsynced" {
			d.t.Error("an unsynced write survived the power loss, so the drill proves nothing")
		}
	}
}
