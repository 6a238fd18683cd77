package tuning

import (
	"fmt"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// MachineMemory returns the machine's memory in bytes, or the limit of the process's cgroup or one above it if that is
// lower. It returns 4 GiB if neither can be read.
func MachineMemory() int64 {
	memory, err := memlimit.FromSystem()
	if err != nil {
		memory = 4 << 30
	}
	if limit, err := memlimit.FromCgroup(); err == nil {
		memory = min(memory, limit)
	}
	return int64(memory)
}

// Process is the memory of this process. It implements backstop.Process, and is safe for concurrent use.
type Process struct {
	// Max is a further limit in bytes, unless it is 0.
	Max int64

	mu      sync.Mutex
	machine int64     // guarded by mu
	expires time.Time // guarded by mu; when machine is read again
}

// limitLifetime is how long it can take to notice that a container has been resized.
const limitLifetime = 5 * time.Second

// Limit returns the lower of Max and MachineMemory.
func (p *Process) Limit() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now := time.Now(); now.After(p.expires) {
		p.machine, p.expires = MachineMemory(), now.Add(limitLifetime)
	}
	if p.Max == 0 {
		return p.machine
	}
	return min(p.Max, p.machine)
}

// Resident returns the bytes of memory that the kernel cannot take back by dropping cached files. Without Linux's
// /proc, it counts only the memory of the Go runtime.
func (*Process) Resident() int64 {
	var size, resident, files int64
	statm, _ := os.ReadFile("/proc/self/statm")
	if _, err := fmt.Sscan(string(statm), &size, &resident, &files); err == nil {
		return (resident - files) * int64(os.Getpagesize())
	}
	return goMemory()
}

// goMemory returns the bytes that the Go runtime has in use, without the ballast.
func goMemory() int64 {
	found := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(found)
	return int64(found[0].Value.Uint64()-found[1].Value.Uint64()) - int64(len(reserve))
}

// Reclaim collects the garbage and returns its memory to the system.
func (*Process) Reclaim() { debug.FreeOSMemory() }
