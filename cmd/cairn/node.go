package main

import (
	"encoding/json"
	"fmt"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/kv/cluster"
)

func nodeCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "node",
		Short: "List, scrub, drain and decommission nodes",
		Long: `List, scrub, drain and decommission the nodes of a cluster. For example:

  cairn node status --host=127.0.0.1:26357
  cairn node drain 2 --host=127.0.0.1:26357
  cairn node decommission 4 --host=127.0.0.1:26357`,
	}
	cmd.AddCommand(nodeListCommand("ls", "List the IDs and addresses of the nodes", false),
		nodeListCommand("status", "Show the health, ranges, leases and disk usage of the nodes", true),
		scrubCommand(), drainCommand(), decommissionCommand(), recommissionCommand())
	return cmd
}

func nodeListCommand(use, short string, full bool) *cobra.Command {
	var connection node.Connection
	var asJSON bool
	cmd := &cobra.Command{
		Use:   use,
		Short: short,
		Long:  short + ", as seen by the node at --host.\n\n  cairn node " + use + " --host=127.0.0.1:26357",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			nodes, err := connection.Nodes(cmd.Context())
			if err != nil {
				return err
			}
			if asJSON {
				e := json.NewEncoder(cmd.OutOrStdout())
				e.SetIndent("", "  ")
				return e.Encode(nodes)
			}
			w := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 8, 2, ' ', 0)
			printNodes(w, nodes, full)
			return w.Flush()
		},
	}
	connectionFlags(cmd, &connection)
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	return cmd
}

func printNodes(w *tabwriter.Writer, nodes []cluster.Status, full bool) {
	if !full {
		fmt.Fprintln(w, "id\tsql\trpc\thttp\tlocality")
		for _, n := range nodes {
			fmt.Fprintf(w, "%d\t%s\t%s\t%s\t%s\n", n.ID, n.SQLAddress, n.RPCAddress, n.HTTPAddress, n.Locality)
		}
		return
	}
	fmt.Fprintln(w, "id\tsql\tstate\tversion\tup\tranges\tleases\tused\tfree")
	for _, n := range nodes {
		state := "live"
		switch {
		case n.Membership == cluster.Decommissioned:
			state = "decommissioned"
		case !n.Live:
			state = fmt.Sprintf("unreachable for %s", n.Silent.Round(time.Second))
		case n.Draining:
			state = "draining"
		case n.ProblemAmong(nodes) != "":
			state += ", " + n.ProblemAmong(nodes)
		}
		if n.Membership == cluster.Decommissioning {
			state += ", decommissioning"
		}
		var ranges, leases int
		var used, free int64
		for _, s := range n.Stores {
			ranges += s.Ranges
			leases += s.Leases
			used += s.UsedBytes
			free += s.AvailableBytes
		}
		fmt.Fprintf(w, "%d\t%s\t%s\t%s\t%s\t%d\t%d\t%s\t%s\n", n.ID, n.SQLAddress, state, n.Version,
			time.Since(n.StartedAt).Round(time.Second), ranges, leases, node.FormatSize(used), node.FormatSize(free))
	}
}
