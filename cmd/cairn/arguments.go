package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
)

// rejectUnknownArguments makes the commands below parent fail for arguments that they have not declared. By default,
// cobra ignores those, and answers a mistyped subcommand with the help and status 0.
func rejectUnknownArguments(parent *cobra.Command) {
	for _, cmd := range parent.Commands() {
		switch {
		case !cmd.Runnable():
			cmd.Args = noUnknownSubcommand
			cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
			cmd.SetFlagErrorFunc(explainUnknownFlag)
		case cmd.Name() == "help":
			cmd.Args = knownTopic
		case cmd.Args == nil:
			cmd.Args = cobra.NoArgs
		}
		rejectUnknownArguments(cmd)
	}
}

func noUnknownSubcommand(group *cobra.Command, arguments []string) error {
	if len(arguments) == 0 {
		return nil
	}
	var names []string
	for _, cmd := range group.Commands() {
		names = append(names, cmd.Name())
	}
	return &node.HintError{
		Err:  fmt.Errorf("unknown command %q for %q", arguments[0], group.CommandPath()),
		Hint: "use one of: " + strings.Join(names, ", "),
	}
}

// explainUnknownFlag blames the subcommand instead of the flag in "cairn node drian --host=…".
func explainUnknownFlag(cmd *cobra.Command, err error) error {
	if cmd.HasSubCommands() && cmd.Flags().NArg() > 0 {
		return noUnknownSubcommand(cmd, cmd.Flags().Args())
	}
	return err
}

func knownTopic(help *cobra.Command, arguments []string) error {
	topic, rest, err := help.Root().Find(arguments)
	if err != nil {
		return err
	}
	return cobra.NoArgs(topic, rest)
}
