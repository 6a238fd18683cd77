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
		Short: "Show and change cluster settings",
		Long: `Show and change the settings that apply to the whole cluster:

  replication_factor  number of replicas of each range: 1, 3, 5 or 7 (default 3)
  time_until_dead     how long a node can be unreachable before its ranges are
                      re-replicated on other nodes (default 5m)
  hold_version        if on, an upgrade is not finalized automatically (default off)
  snapshot_rate       how fast a node sends snapshots of ranges; a higher rate repairs
                      faster but slows down clients (default 52MiB/s)
  scrub_interval      pause between two verifications of a node's store (default 24h)
  scrub_rate          how fast a node verifies its store in the background; it is eight
                      times as fast on command (default 16MiB/s)
  follower_read_lag   how old a timestamp must be before any replica can serve
                      reads at it (default 3s)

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
