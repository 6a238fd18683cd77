// Package usage reports the CPU time and memory of running processes, using Linux's /proc file system.
package usage

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// tick is the unit of the CPU times in /proc.
const tick = 10 * time.Millisecond

// process holds the relevant fields of /proc/PID/stat.
type process struct {
	pid, parent int
	own         time.Duration // CPU time of the process itself
	reaped      time.Duration // CPU time of its terminated descendants
}

// parse parses the contents of a stat file. Fields are counted from the end of the command name, which can contain any
// character.
func parse(stat []byte) (process, error) {
	nameEnd := bytes.LastIndexByte(stat, ')')
	fields := bytes.Fields(stat[nameEnd+1:])
	if nameEnd < 0 || len(fields) < 15 {
		return process{}, fmt.Errorf("not a process's stat: %q", stat)
	}
	var p process
	var ticks [4]int
	var err error
	if p.pid, err = strconv.Atoi(string(bytes.Fields(stat)[0])); err != nil {
		return process{}, err
	}
	if p.parent, err = strconv.Atoi(string(fields[1])); err != nil {
		return process{}, err
	}
	for i := range ticks {
		if ticks[i], err = strconv.Atoi(string(fields[11+i])); err != nil {
			return process{}, err
		}
	}
	p.own, p.reaped = time.Duration(ticks[0]+ticks[1])*tick, time.Duration(ticks[2]+ticks[3])*tick
	return p, nil
}

// tree returns a process and all of its descendants. It repeats the scan until no process has started or exited during
// it. The CPU time of an exiting child moves to its parent, and would be missed if the parent had already been read.
func tree(root int) ([]process, error) {
	same := func(a, b process) bool { return a.pid == b.pid }
	before, err := look(root)
	for err == nil {
		var now []process
		now, err = look(root)
		if slices.EqualFunc(before, now, same) {
			return now, err
		}
		before = now
	}
	return nil, err
}

func look(root int) ([]process, error) {
	names, err := filepath.Glob("/proc/[0-9]*/stat")
	if err != nil {
		return nil, err
	}
	children := map[int][]process{}
	var found []process
	for _, name := range names {
		stat, err := os.ReadFile(name)
		if err != nil {
			continue // the process has exited
		}
		p, err := parse(stat)
		if err != nil {
			return nil, err
		}
		if p.pid == root {
			found = append(found, p)
		}
		children[p.parent] = append(children[p.parent], p)
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("process %d does not run", root)
	}
	for i := 0; i < len(found); i++ {
		found = append(found, children[found[i].pid]...)
	}
	return found, nil
}

// CPU returns the CPU time that a process and all of its descendants have used, with a resolution of 10 ms.
func CPU(pid int) (time.Duration, error) {
	all, err := tree(pid)
	total := time.Duration(0)
	for _, p := range all {
		total += p.own + p.reaped
	}
	return total, err
}

// OwnCPU is like CPU but excludes descendants, and has the resolution of the scheduler. It makes a single system call,
// whereas CPU scans every process on the machine and would disturb a measurement if called often.
func OwnCPU(pid int) (time.Duration, error) {
	// This is the ID that clock_getcpuclockid(3) returns on Linux.
	clock := int32(^pid<<3 | 2)
	var used unix.Timespec
	err := unix.ClockGettime(clock, &used)
	return time.Duration(used.Nano()), err
}

// Memory returns the resident memory of a process and its descendants in bytes. Shared pages are counted once.
func Memory(pid int) (int64, error) {
	all, err := tree(pid)
	total := int64(0)
	for _, p := range all {
		rollup, err := os.ReadFile(fmt.Sprintf("/proc/%d/smaps_rollup", p.pid))
		_, rest, _ := bytes.Cut(rollup, []byte("\nPss:"))
		fields := bytes.Fields(rest)
		switch {
		case p.pid != pid && (errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ESRCH)):
			continue // The child has exited.
		case err != nil:
			return 0, err
		case len(fields) == 0:
			return 0, fmt.Errorf("process %d: no proportional set size", p.pid)
		}
		kilobytes, err := strconv.ParseInt(string(fields[0]), 10, 64)
		if err != nil {
			return 0, err
		}
		total += kilobytes << 10
	}
	return total, err
}
