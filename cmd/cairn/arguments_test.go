package main

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

func walk(cmd *cobra.Command, visit func(*cobra.Command)) {
	visit(cmd)
	for _, sub := range cmd.Commands() {
		walk(sub, visit)
	}
}

// TestSurplusArgumentsFail gives each command one more argument than its usage line names.
func TestSurplusArgumentsFail(t *testing.T) {
	walk(rootCommand(), func(cmd *cobra.Command) {
		usage := strings.Fields(cmd.Use)[1:]
		operands := slices.DeleteFunc(usage, func(word string) bool { return strings.ContainsAny(word, "-|") })
		if strings.ContainsAny(strings.Join(operands, ""), ".…") {
			if err := cmd.ValidateArgs([]string{"a", "b", "c"}); err != nil {
				t.Errorf("%s refuses a list: %v", cmd.CommandPath(), err)
			}
			return
		}
		line := slices.Concat(strings.Fields(cmd.CommandPath())[1:], operands, []string{"surplus"})
		root := rootCommand()
		root.PersistentPreRun = func(*cobra.Command, []string) { t.Fatalf("cairn %q is run", line) }
		root.SetArgs(line)
		root.SetOut(io.Discard)
		if root.Execute() == nil {
			t.Errorf("cairn %q succeeds", line)
		}
	})
}
