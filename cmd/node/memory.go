package node

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// shortCache is the size of the cache in bytes below which memory is taken to be
// short.
const shortCache = 512 << 20

// reserve is never touched, so it takes no memory, but the collector counts it as
// living. What lives of a node is little, and would be marked several times a second.
var reserve []byte

// maxReserve bounds reserve, in bytes.
const maxReserve = 128 << 20

// TuneCollector sets Go's garbage collector to what the node may use, for a
// process that is this node and nothing else. Garbage may take as much again as
// what lives and a reserve of a quarter of the cache, or half as much where the
// cache says that memory is short, but not what the machine does not have beside the
// cache, which is not the collector's. GOGC and GOMEMLIMIT in the environment win.
func (c *Config) TuneCollector() {
	cache := c.Cache.Resolve()
	percent, limit := os.Getenv("GOGC"), os.Getenv("GOMEMLIMIT")
	if percent == "" && limit == "" {
		reserve = make([]byte, min(cache/4, maxReserve))
	}
	if cache >= shortCache {
		useHugePages(min(cache, maxSlack))
	}
	if percent == "" && cache < shortCache {
		debug.SetGCPercent(50)
	} else if reserve != nil {
		followHeap(min(cache/8, maxSlack))
	}
	if limit == "" {
		memory := machineMemory()
		limitHeap(heapLimits{
			wanted:  baseHeap + 2*c.MaxSQLMemory.Resolve() + int64(len(reserve)),
			machine: max(memory-memory/10-cache, memory/4) + int64(len(reserve)),
		})
	}
}

// baseHeap is the memory that the collector may use beside twice --max-sql-memory, in bytes.
const baseHeap = 384 << 20

// heapLimits bounds the memory of the Go runtime, in bytes.
type heapLimits struct{ wanted, machine int64 }

// limit returns the soft limit for a live heap of the given size. It exceeds the wanted one where so much lives, for
// example with thousands of ranges or sessions, that the collector would otherwise run all the time.
func (l heapLimits) limit(liveBytes int64) int64 {
	const step = 64 << 20
	return min(l.machine, max(l.wanted, (liveBytes*3/2+step)/step*step))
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

// useHugePages has memory come in huge pages from now on: much of what a request reads is in no
// cache of the processor, and finding a small page takes longer than the read. The runtime is made
// to map heapBytes beforehand, which nobody touches yet, and keeps them when they are freed.
func useHugePages(heapBytes int64) {
	room := make([]byte, heapBytes)
	followMappings(struct{}{})
	runtime.KeepAlive(room)
	runtime.GC()
}

// followMappings asks for huge pages, now and after each collection.
func followMappings(none struct{}) {
	adviseHugePages()
	runtime.AddCleanup(new(*byte), followMappings, none)
}

// With thousands of ranges or sessions there is much to mark, each time the same. Then garbage may take
// slackTimes as much as that on top, up to maxSlack bytes.
const (
	slackTimes = 8
	maxSlack   = 512 << 20
)

// followHeap sets the collector's pace by what it has found, now and after each collection.
func followHeap(slackBytes int64) {
	found := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/gogc:percent"}}
	metrics.Read(found)
	percent := collectorPercent(int64(found[0].Value.Uint64()), int64(len(reserve)), slackBytes)
	if uint64(percent) != found[1].Value.Uint64() { // it stops the world
		debug.SetGCPercent(percent)
	}
	runtime.AddCleanup(new(*byte), followHeap, slackBytes)
}

// collectorPercent returns GOGC for what lives, the reserve among it, in steps of 100.
func collectorPercent(liveBytes, reserveBytes, slackBytes int64) int {
	liveBytes = max(liveBytes, reserveBytes)
	return 100 * int(1+min(slackTimes*(liveBytes-reserveBytes), slackBytes)/liveBytes)
}
