// Package tier tells a test how much time it may take. The variable CAIRN_TIER selects one of three tiers:
//
//	(unset)      make test, and plain go test
//	integration  make integration-test
//	long         make long-test, make random and make drill
//
// A test that needs another program, such as PostgreSQL, belongs in a file with the build tag "integration" instead.
package tier

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"testing"
)

// Pick returns the value for the current tier, such as a number of rounds. It panics if CAIRN_TIER names no tier.
func Pick[T any](first, integration, long T) T {
	switch name := os.Getenv("CAIRN_TIER"); name {
	case "":
		return first
	case "integration":
		return integration
	case "long":
		return long
	default:
		panic(fmt.Sprintf(`CAIRN_TIER is %q, but must be empty, "integration" or "long"`, name))
	}
}

// IsLong reports whether the long tier is running.
func IsLong() bool { return Pick(false, false, true) }

// Integration skips a test in the first tier.
func Integration(t testing.TB) {
	t.Helper()
	if Pick(true, false, false) {
		t.Skip("make integration-test")
	}
}

// Long skips a test unless the long tier is running.
func Long(t testing.TB) {
	t.Helper()
	if !IsLong() {
		t.Skip("make long-test")
	}
}

// Extension skips a test if the folder of a built-in extension has been deleted from the source tree. Tests outside
// that folder must call it if they depend on the extension.
func Extension(t testing.TB, folder string) {
	t.Helper()
	root, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for !exists(filepath.Join(root, "sql", "extension")) {
		if root == filepath.Dir(root) {
			t.Fatal("the working directory is not in the source tree")
		}
		root = filepath.Dir(root)
	}
	if !exists(filepath.Join(root, "sql", "extension", folder)) {
		t.Skipf("this build lacks the extension %s", folder)
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// newSeed is drawn once, so that one value of CAIRN_SEED repeats a test that calls Seed several times.
var newSeed = 1 + rand.Uint64N(1e9)

// Seed returns the seed for a random test, and logs it. It is CAIRN_SEED if that is set. Otherwise it is a new one in
// the long tier, and 1 in the others, so that CI fails only because of the change that it tests.
func Seed(t testing.TB) uint64 {
	t.Helper()
	seed := Pick(1, 1, newSeed)
	if text := os.Getenv("CAIRN_SEED"); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 63); err != nil {
			t.Fatalf("CAIRN_SEED: %v", err)
		}
	}
	t.Logf("CAIRN_SEED=%d", seed)
	return seed
}

// Seeds returns count consecutive seeds that begin with Seed, so that CAIRN_SEED can make any of them the first.
func Seeds(t testing.TB, count uint64) []uint64 {
	t.Helper()
	first, seeds := Seed(t), make([]uint64, count)
	for i := range count {
		seeds[i] = first + i
	}
	return seeds
}
