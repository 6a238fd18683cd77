package postgres

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/pgerror"
)

// TestStackSuffices parses ever deeper trees in a process whose threads have small stacks. The deepest tree that stays
// on such a thread kills the process if stackBytes is too low, and the deeper ones do if they are not moved.
func TestStackSuffices(t *testing.T) {
	if os.Getenv("CAIRN_SMALL_STACK") == "" {
		child := exec.Command("sh", "-c", `ulimit -s 512 && exec "$@"`, "sh", os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), "CAIRN_SMALL_STACK=1")
		out, err := child.CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%.2000s", err, out)
		}
		return
	}
	for _, nesting := range [][2]string{{"-+", ""}, {"", "+a"}, {"f(", ")"}, {"(SELECT ", ")"}} {
		for depth := 100; depth < 2500; depth += depth / 8 {
			_, err := Parse("SELECT " + strings.Repeat(nesting[0], depth) + "a" + strings.Repeat(nesting[1], depth))
			if err != nil && pgerror.Code(err) != pgerror.StatementTooComplex {
				t.Errorf("%d levels of %q: %v", depth, nesting, err)
			}
		}
	}
}
