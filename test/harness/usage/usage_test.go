//go:build integration

package usage

import (
	"os"
	"os/exec"
	"testing"
	"time"
)

func TestParse(t *testing.T) {
	p, err := parse([]byte("42 (a) b (c) S 7 42 42 0 -1 4194560 100 0 0 0 12 3 40 5 20 0 1 0 100 0 0"))
	if want := (process{pid: 42, parent: 7, own: 150 * time.Millisecond, reaped: 450 * time.Millisecond}); err != nil ||
		p != want {
		t.Errorf("%+v, %v", p, err)
	}
	for _, bad := range []string{"", "42 no name", "42 (x) S 7", "42 (x) S seven 1 1 1 1 1 1 1 1 1 1 1 1 1 1 1"} {
		if _, err := parse([]byte(bad)); err == nil {
			t.Errorf("%q is no error", bad)
		}
	}
}

func TestDescendantsCount(t *testing.T) {
	own, err := Memory(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	child := exec.Command("sleep", "60")
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { child.Process.Kill(); child.Wait() }()
	all, err := tree(os.Getpid())
	if err != nil || len(all) != 2 || all[1].pid != child.Process.Pid {
		t.Errorf("%+v, %v", all, err)
	}
	if own <= 0 {
		t.Errorf("%d bytes", own)
	}
	if _, err := CPU(1 << 30); err == nil {
		t.Error("a process that does not run is no error")
	}
}

// TestEndedChildrenCount checks that the CPU time of a terminated child is attributed to its parent.
func TestEndedChildrenCount(t *testing.T) {
	before, err := CPU(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	if err := exec.Command("sh", "-c", "i=0; while [ $i -lt 300000 ]; do i=$((i+1)); done").Run(); err != nil {
		t.Fatal(err)
	}
	own, err := OwnCPU(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	if after, err := CPU(os.Getpid()); err != nil || after-before < 2*tick || after-own < 2*tick {
		t.Errorf("%v in all, %v beyond its own, %v", after-before, after-own, err)
	}
}
