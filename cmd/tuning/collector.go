// Package tuning adapts the Go runtime to a process that runs one node.
package tuning

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"

	"github.com/cairndb/cairn/sql/gateway/backstop"
)

// smallCache is the --cache size in bytes below which the node assumes that memory is scarce.
const smallCache = 512 << 20

// reserve is a heap ballast. It is never touched, so it uses no physical memory, but the garbage collector counts it as
// live. Without it, a node's live heap is so small that the collector would run several times per second.
var reserve []byte

// maxReserve is the maximum size of reserve in bytes.
const maxReserve = 128 << 20

// Apply configures Go's garbage collector for the node's --cache and --max-sql-memory in bytes. It allocates a heap
// ballast of a quarter of the cache size. It sets GOGC to 50 if the cache is small, and otherwise adjusts it as the
// heap grows. It also sets a soft memory limit that leaves room for the block cache and all else that is outside the Go
// heap. GOGC and GOMEMLIMIT in the environment take precedence.
func (p *Process) Apply(cache, sqlMemory int64) {
	percent, limit := os.Getenv("GOGC"), os.Getenv("GOMEMLIMIT")
	if percent == "" && limit == "" {
		reserve = make([]byte, min(cache/4, maxReserve))
	}
	if percent == "" && cache < smallCache {
		debug.SetGCPercent(50)
	} else if reserve != nil {
		followHeap(min(cache/8, maxSlack))
	}
	if limit == "" {
		limitHeap(heapLimits{
			wanted: baseHeap + 2*sqlMemory + int64(len(reserve)),
			machine: func() int64 {
				memory := p.Limit()
				return max(backstop.Target(memory)-max(cache, p.Resident()-goMemory()), memory/4) + int64(len(reserve))
			},
		})
	}
}

// baseHeap is added to twice --max-sql-memory to give the soft memory limit, in bytes.
const baseHeap = 384 << 20

// heapLimits holds the preferred and the maximum soft memory limit, in bytes.
type heapLimits struct {
	wanted  int64
	machine func() int64
}

// limit returns the soft memory limit for a live heap of the given size. It exceeds the preferred limit if the live
// heap is so large that the collector would otherwise run continuously, for example with thousands of ranges or
// sessions.
func (l heapLimits) limit(liveBytes int64) int64 {
	const step = 64 << 20
	return min(l.machine(), max(l.wanted, (liveBytes*3/2+step)/step*step))
}

// limitHeap sets the soft memory limit, now and after each collection. Near the limit the runtime collects sooner and
// returns free pages to the system at once, so that resident memory follows the accounted memory.
func limitHeap(l heapLimits) {
	found := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/gomemlimit:bytes"}}
	metrics.Read(found)
	if limit := l.limit(int64(found[0].Value.Uint64())); uint64(limit) != found[1].Value.Uint64() {
		debug.SetMemoryLimit(limit) // It stops the world.
	}
	runtime.AddCleanup(new(*byte), limitHeap, l)
}

// With thousands of ranges or sessions, each collection marks the same large set of objects. To collect less often, the
// heap may grow by an additional slackTimes times the live heap, up to maxSlack bytes.
const (
	slackTimes = 8
	maxSlack   = 512 << 20
)

// followHeap sets GOGC from the size of the live heap, now and after each collection.
func followHeap(slackBytes int64) {
	found := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/gogc:percent"}}
	metrics.Read(found)
	percent := collectorPercent(int64(found[0].Value.Uint64()), int64(len(reserve)), slackBytes)
	if uint64(percent) != found[1].Value.Uint64() { // SetGCPercent stops the world.
		debug.SetGCPercent(percent)
	}
	runtime.AddCleanup(new(*byte), followHeap, slackBytes)
}

// collectorPercent returns GOGC, as a multiple of 100, for a live heap that includes the ballast.
func collectorPercent(liveBytes, reserveBytes, slackBytes int64) int {
	liveBytes = max(liveBytes, reserveBytes)
	return 100 * int(1+min(slackTimes*(liveBytes-reserveBytes), slackBytes)/liveBytes)
}
