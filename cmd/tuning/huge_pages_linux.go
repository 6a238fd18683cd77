package tuning

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// largeMapping is the size in bytes above which a mapping cannot be a thread's stack.
const largeMapping = 16 << 20

// adviseHugePages requests huge pages for the process's large anonymous mappings, which hold the Go heap and Pebble's
// memtables. Most distributions provide huge pages only on request, and neither the runtime nor Pebble has an option
// for that.
func adviseHugePages() {
	mappings, err := os.ReadFile("/proc/self/maps")
	if err != nil {
		return
	}
	for line := range strings.Lines(string(mappings)) {
		var begin, end uintptr
		if !strings.HasSuffix(strings.TrimSpace(line), " rw-p 00000000 00:00 0") {
			continue
		}
		if _, err := fmt.Sscanf(line, "%x-%x", &begin, &end); err == nil && end-begin >= largeMapping {
			// Errors are harmless: the kernel may lack huge pages, or the mapping may have been removed.
			_, _, _ = unix.Syscall(unix.SYS_MADVISE, begin, end-begin, unix.MADV_HUGEPAGE)
		}
	}
}
