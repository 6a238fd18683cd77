package node

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// largeMapping is the size in bytes from which on a mapping is no thread's stack.
const largeMapping = 16 << 20

// adviseHugePages asks that what is not yet touched of the process's large anonymous mappings
// come in huge pages, which most distributions give on request only. These are the heap and
// Pebble's memtables; neither the runtime nor Pebble has a setting for it.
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
			// Advice changes no content; a kernel may have no huge pages, and a mapping may be gone.
			_, _, _ = unix.Syscall(unix.SYS_MADVISE, begin, end-begin, unix.MADV_HUGEPAGE)
		}
	}
}
