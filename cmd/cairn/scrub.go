package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/kvpb"
)

func scrubCommand() *cobra.Command {
	var connection node.Connection
	var statusOnly bool
	cmd := &cobra.Command{
		Use:   "scrub [ID…] --host=RPCADDR",
		Args:  cobra.ArbitraryArgs,
		Short: "Verify the stores of nodes and repair any damage",
		Long: `Read every block of the SSTables of the named nodes, or of all nodes, and verify
its checksum. The nodes take turns. A node that finds damage restarts and repairs
it from the other replicas. A single node stops instead; see "cairn recover".

  cairn node scrub --host=127.0.0.1:26357

The command succeeds if all stores are intact at the end. Each node also does this
by itself in the background; see scrub_interval in "cairn setting".`,
		RunE: func(cmd *cobra.Command, arguments []string) error {
			ids, err := nodeIDs(arguments)
			if len(arguments) == 0 {
				ids, err = memberIDs(cmd.Context(), connection)
			}
			if err != nil {
				return err
			}
			if statusOnly {
				return printScrubStatus(cmd.Context(), cmd.OutOrStdout(), connection, ids)
			}
			for _, id := range ids {
				// After a failure, the restart of a further node could cost a quorum.
				if err := connection.Scrub(cmd.Context(), id, scrubPrinter(cmd.OutOrStdout())); err != nil {
					return err
				}
			}
			return nil
		},
	}
	connectionFlags(cmd, &connection)
	cmd.Flags().BoolVar(&statusOnly, "status", false, "only show the state of the scrubs and repairs")
	return cmd
}

func memberIDs(ctx context.Context, connection node.Connection) (ids []kvpb.NodeID, err error) {
	nodes, err := connection.Nodes(ctx)
	for _, n := range nodes {
		if n.Membership != cluster.Decommissioned {
			ids = append(ids, n.ID)
		}
	}
	return ids, err
}

func scrubPrinter(out io.Writer) node.ScrubProgress {
	return func(id kvpb.NodeID, state string) { fmt.Fprintf(out, "node %d: %s\n", id, state) }
}

func printScrubStatus(ctx context.Context, out io.Writer, connection node.Connection, ids []kvpb.NodeID) error {
	w := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(w, "id\tlast finished\tdamaged SSTables\tstate")
	var failures error
	for _, id := range ids {
		s, err := connection.ScrubStatus(ctx, id)
		if err != nil {
			failures = errors.Join(failures, err)
			continue
		}
		finished := "never"
		if s.Finished > 0 {
			finished = formatTime(s.FinishedAt)
		}
		fmt.Fprintf(w, "%d\t%s\t%d\t%s\n", id, finished, s.PatchedFiles, node.DescribeScrub(&s))
	}
	return errors.Join(w.Flush(), failures)
}
