package main

import (
	"fmt"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// describe returns a description of the machine's processors, memory and kernel.
func describe() string {
	model := runtime.GOARCH
	if info, err := os.ReadFile("/proc/cpuinfo"); err == nil {
		if m := regexp.MustCompile(`(?m)^model name\s*: (.*)$`).FindSubmatch(info); m != nil {
			model = string(m[1])
		}
	}
	memory := 0
	if info, err := os.ReadFile("/proc/meminfo"); err == nil {
		fmt.Sscanf(string(info), "MemTotal: %d kB", &memory)
	}
	system := "Linux"
	if release, err := os.ReadFile("/proc/sys/kernel/osrelease"); err == nil {
		system += " " + strings.TrimSpace(string(release))
	}
	return fmt.Sprintf("%d cores of %s, %d GiB of memory, %s", runtime.NumCPU(), model, (memory+(1<<19))>>20, system)
}

// loadAverage returns the one-minute load average, which shows whether other work disturbed a measurement.
func loadAverage() (load float64) {
	if content, err := os.ReadFile("/proc/loadavg"); err == nil {
		fmt.Sscan(string(content), &load)
	}
	return load
}

// syncTime returns the median time for a durable write of 8 KiB on the disk that holds the servers' data.
func syncTime() (time.Duration, error) {
	dir, err := os.MkdirTemp("", "cairn-sync-*")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	f, err := vfs.Default.Create(dir+"/file", vfs.WriteCategoryUnspecified)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	block := make([]byte, 8<<10)
	took := make([]time.Duration, 300)
	for i := range took {
		began := time.Now()
		if _, err := f.WriteAt(block, int64(i%16*len(block))); err != nil {
			return 0, err
		}
		if err := f.SyncData(); err != nil {
			return 0, err
		}
		took[i] = time.Since(began)
	}
	slices.Sort(took)
	return took[len(took)/2], nil
}
