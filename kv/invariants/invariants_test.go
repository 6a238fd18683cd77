package invariants

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestAViolationCannotBeRecovered(t *testing.T) {
	if os.Getenv("CAIRN_VIOLATE") != "" {
		defer func() { _ = recover() }()
		Violated("%d is odd", 2)
	}
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), "CAIRN_VIOLATE=1")
	out, err := child.CombinedOutput()
	for _, want := range []string{"panic: invariant violated: 2 is odd", "invariants." + t.Name()} {
		if err == nil || !strings.Contains(string(out), want) {
			t.Errorf("the process ended with %v and without %q:\n%s", err, want, out)
		}
	}
}
