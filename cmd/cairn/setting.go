package main

import (
	"fmt"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
)

func settingCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "setting",
		Short: "Show and change what holds for the whole cluster",
		Long: `Show and change what holds for the whole cluster:

  replication_factor  how many nodes keep each piece of data: 3, 5, …
  time_until_dead     how long a node is silent before its replicas are made anew
  hold_version        on: an upgrade does not become final by itself
  snapshot_rate       how fast a node sends ranges that move (52MiB/s): more repairs
                      sooner, less leaves more to clients
  follower_read_lag   how old a moment must be for any replica to answer reads of it

  cairn setting ls --host=127.0.0.1:26357
  cairn setting set replication_factor 5 --host=127.0.0.1:26357`,
	}
	cmd.AddCommand(settingAction("ls", "Show the cluster's settings", 0),
		settingAction("set NAME VALUE", "Change a setting of the cluster", 2))
	return cmd
}

func settingAction(use, short string, arguments int) *cobra.Command {
	var connection node.Connection
	cmd := &cobra.Command{
		Use:   use,
		Short: short,
		Long:  short + ", through the node at --host.",
		Args:  cobra.ExactArgs(arguments),
		RunE: func(cmd *cobra.Command, words []string) error {
			name, value := "", ""
			if arguments > 0 {
				name, value = words[0], words[1]
			}
			all, err := connection.Settings(cmd.Context(), name, value)
			if err != nil {
				return err
			}
			w := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 8, 2, ' ', 0)
			for _, s := range all {
				fmt.Fprintf(w, "%s\t%s\n", s.Name, s.Value)
			}
			return w.Flush()
		},
	}
	connectionFlags(cmd, &connection)
	return cmd
}
