//go:build !darwin

package tuning

import (
	"fmt"
	"os"
	"strconv"
	"strings"
)

// MachineMemory returns the machine's memory in bytes, or the cgroup v2 limit if that is lower. It returns 4 GiB if
// neither can be read.
func MachineMemory() int64 {
	memory := int64(4 << 30)
	if b, err := os.ReadFile("/proc/meminfo"); err == nil {
		var kib int64
		if _, err := fmt.Sscanf(string(b), "MemTotal: %d kB", &kib); err == nil {
			memory = kib << 10
		}
	}
	if b, err := os.ReadFile("/sys/fs/cgroup/memory.max"); err == nil {
		if limit, err := strconv.ParseInt(strings.TrimSpace(string(b)), 10, 64); err == nil {
			memory = min(memory, limit)
		}
	}
	return memory
}
