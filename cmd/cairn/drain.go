package main

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/kv/kvpb"
)

// drainPause is between two looks at a drain.
const drainPause = 200 * time.Millisecond

func drainCommand() *cobra.Command {
	var connection node.Connection
	timeout := time.Minute
	cmd := &cobra.Command{
		Use:   "drain [ID] --host=RPCADDR",
		Short: "Send a node's clients and leases away before it is stopped",
		Long: `Drain a node: it takes no new clients, lets those that are there end their
transactions, and gives its leases to other nodes, so that stopping it afterwards
disturbs nobody. Clients that are still there when --timeout is over are cut off.
The node serves again after a restart.

Without an id the node at --host itself drains.

  cairn node drain --host=127.0.0.1:26357
  cairn node drain 2 --host=127.0.0.1:26357 --timeout=5m`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, arguments []string) error {
			if timeout <= 0 {
				return fmt.Errorf("--timeout=%s: it must be positive", timeout)
			}
			ids, err := nodeIDs(arguments)
			if err != nil {
				return err
			}
			id := kvpb.NodeID(0)
			if len(ids) > 1 {
				return fmt.Errorf("one node drains at a time, not %d", len(ids))
			} else if len(ids) == 1 {
				id = ids[0]
			}
			out := cmd.OutOrStdout()
			for last := (node.DrainStatus{Connections: -1}); ; {
				status, err := connection.Drain(cmd.Context(), id, timeout)
				if err != nil {
					return err
				}
				if *status != last && !status.Done {
					fmt.Fprintf(out, "node %d: %d connections and %d leases left\n", status.Node, status.Connections,
						status.Leases)
				}
				last = *status
				if status.Done {
					if status.Leases > 0 {
						return &node.HintError{
							Err:  fmt.Errorf("node %d still holds %d leases", status.Node, status.Leases),
							Hint: "run the command again, or stop the node: the leases then move within seconds",
						}
					}
					fmt.Fprintf(out, "node %d: drained; it can be stopped\n", status.Node)
					return nil
				}
				select {
				case <-cmd.Context().Done():
					return cmd.Context().Err()
				case <-time.After(drainPause):
				}
			}
		},
	}
	connectionFlags(cmd, &connection)
	cmd.Flags().DurationVar(&timeout, "timeout", timeout, "how long clients may take to leave")
	return cmd
}
