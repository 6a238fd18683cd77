// Command overlay writes a build overlay under which a testing/synctest bubble runs in the same way in every process.
// It patches copies of a few files of Go's runtime and of Pebble. docs/design/simulation.md explains the patches.
//
//	go run ./test/sim/overlay bin/_overlay
//	GOMAXPROCS=1 go test -overlay bin/_overlay/overlay.json ...
//
// The overlay makes crypto/rand predictable, so it must never be used to build a server.
package main

import (
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

//go:embed _runtime.go
var addedToRuntime string

// patch replaces every occurrence of a text in the files that match a pattern.
type patch struct{ files, old, new string }

// after returns a patch that adds a statement. It stays on the same line, so that stack traces match Go's sources.
func after(files, anchor, statement string) patch {
	return patch{files, anchor, anchor + "; " + statement + ";"}
}

var goPatches = []patch{
	// Goroutines take turns.
	after("runtime/synctest.go", "bubble.now = synctestBaseTime", "beginTurns(bubble)"),
	{"runtime/synctest.go", "gp.bubble = nil", "endTurn(gp); gp.bubble = nil"},
	after("runtime/proc.go", "func runqput(pp *p, gp *g, next bool) {", "if awaitTurn(gp, next) { return }"),
	after("runtime/proc.go", "now, pollUntil, _ := pp.timers.check(0, nil)", "grantTurn(pp)"),
	after("runtime/proc.go", "func execute(gp *g, inheritTime bool) {", "takeTurn(gp)"),
	after("runtime/proc.go", "func park_m(gp *g) {", "endTurnIfBlocked(gp)"),
	after("runtime/proc.go", "func gdestroy(gp *g) {", "endTurn(gp)"),
	after("runtime/proc.go", "func goyield_m(gp *g) {", "endTurn(gp)"),
	after("runtime/proc.go", "func Gosched() {", "if getg().bubble != nil { goyield(); return }"),
	after("runtime/coro.go", "setGNoWB(&mp.curg, gnext)", "takeTurn(gnext)"),

	// Random numbers come from one sequence.
	{"runtime/rand.go", "globalRand.state.Init(*seed)", "globalRand.state.Init([32]byte{})"},
	{"runtime/rand.go", "mp.cheaprand = rand()", "mp.cheaprand = seed[0]"},
	after("runtime/rand.go", "func rand() uint64 {", "if repeatable() { return sequenceRand() }"),
	{"runtime/select.go", "cheaprandn(", "randn("},
	{"runtime/time.go", "t.rand = cheaprand()", "t.rand = uint32(sequenceRand())"},
	after("runtime/vgetrandom_linux.go", "func vgetrandom(p []byte, flags uint32) (ret int, supported bool) {",
		"if repeatable() { for i := range p { p[i] = byte(sequenceRand()) }; return len(p), true }"),

	// The order of a map does not depend on addresses.
	{"internal/runtime/maps/*.go", "typ.Hasher(", "stableHash(typ.Key, "},
	{"internal/runtime/maps/runtime.go", "func rand() uint64",
		"func rand() uint64\n//go:linkname stableHash\nfunc stableHash(*abi.Type, unsafe.Pointer, uintptr) uintptr"},
	{"runtime/mheap.go", "case _KindSpecialBubble:", "case _KindSpecialBubble, kindSpecialIdentity:"},

	// Neither does the order in which a select starts its timers.
	{"runtime/select.go", "\tblockTimerChan(c)", ""},
	after("runtime/select.go", "nextp = &gp.waiting",
		"for _, i := range pollorder { if c := scases[i].c; c.timer != nil { blockTimerChan(c) } }"),

	// Pools, mutexes and admission control do not observe the garbage collector or real time.
	{"runtime/mgc.go", "if poolcleanup != nil {", "if false {"},
	after("runtime/sema.go", "func internal_sync_nanotime() int64 {", "return 1"),
	{"runtime/metrics.go", "in.schedStats.gRunnable", "uint64(turn.waiting.size)"},

	// Code that works in parallel only on several processors must still be simulated.
	after("runtime/debug.go", "func GOMAXPROCS(n int) int {", "if getg().bubble != nil { return 2 }"),
}

// With assertions, Pebble switches optimizations off depending on the address of an iterator.
var pebblePatches = []patch{
	{"iterator.go", "uint64(ptr)", "uint64(len(key))"},
	{"sstable/reader_iter_single_lvl.go", "uint64(ptr)", "uint64(len(bound))"},
}

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: overlay DIRECTORY")
		os.Exit(2)
	}
	if err := write(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// apply patches the files below root. changed maps the path of each patched file to its content.
func (p patch) apply(root string, changed map[string]string) error {
	paths, err := filepath.Glob(filepath.Join(root, p.files))
	if err != nil {
		return err
	}
	found := false
	for _, path := range paths {
		content, ok := changed[path]
		if !ok {
			original, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			content = string(original)
		}
		if strings.Contains(content, p.old) {
			changed[path], found = strings.ReplaceAll(content, p.old, p.new), true
		}
	}
	if !found {
		return fmt.Errorf("%s does not contain %q; adapt test/sim/overlay to the new version", p.files, p.old)
	}
	return nil
}

const pebbleModule = "github.com/cockroachdb/pebble/v2"

// patchedFiles returns the content of each file of the overlay, by the path that it replaces. An overlay may not change
// the module cache, so its go.mod replaces Pebble with a copy in dir.
func patchedFiles(dir string) (map[string]string, error) {
	out, err := exec.Command("go", "list", "-f", "{{.Root}}", "runtime", pebbleModule,
		"github.com/cairndb/cairn/kv").Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	roots := strings.Split(string(out), "\n")
	goSources, cachedPebble, cairn := filepath.Join(roots[0], "src"), roots[1], roots[2]
	pebble := filepath.Join(dir, "pebble")
	if err := errors.Join(os.RemoveAll(pebble), os.CopyFS(pebble, os.DirFS(cachedPebble))); err != nil {
		return nil, err
	}
	changed := map[string]string{filepath.Join(goSources, "runtime", "repeatable.go"): addedToRuntime}
	for root, patches := range map[string][]patch{
		goSources: goPatches,
		pebble:    pebblePatches,
		cairn:     {{"go.mod", "\ngo ", fmt.Sprintf("\nreplace %s => %q\n\ngo ", pebbleModule, pebble)}},
	} {
		for _, p := range patches {
			if err := p.apply(root, changed); err != nil {
				return nil, err
			}
		}
	}
	return changed, nil
}

// write creates overlay.json and the patched files in dir.
func write(dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	changed, err := patchedFiles(dir)
	if err != nil {
		return err
	}
	replace := map[string]string{}
	for path, content := range changed {
		patched := filepath.Join(dir, path)
		if err := os.MkdirAll(filepath.Dir(patched), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(patched, []byte(content), 0o644); err != nil {
			return err
		}
		replace[path] = patched
	}
	index, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "overlay.json"), index, 0o644)
}
