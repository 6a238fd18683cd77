package main

import (
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// drainPause is the interval at which the command polls the progress of a drain.
const drainPause = 200 * time.Millisecond

func drainCommand() *cobra.Command {
	var connection node.Connection
	timeout := time.Minute
	cmd := &cobra.Command{
		Use:   "drain [ID] --host=RPCADDR",
		Short: "Disconnect a node's clients and transfer its leases before a shutdown",
		Long: `Prepare a node for shutdown. The node transfers its leases and reports that it
is not ready. It waits for load balancers to notice (its --drain-notice) and for
pools to close their connections (its --drain-pool-wait). Transactions that are
still open after a further --timeout are rolled back. A drained node serves
clients again after a restart.

If another node is still catching up after an outage, stopping this one would
make data unavailable. The command waits for that too, and fails after --timeout.
It also fails if too few other nodes are running.

Without an ID, the node at --host is drained.

  cairn node drain --host=127.0.0.1:26357
  cairn node drain 2 --host=127.0.0.1:26357 --timeout=5m`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, arguments []string) error {
			if timeout <= 0 {
				return fmt.Errorf("--timeout=%s: the timeout must be positive", timeout)
			}
			ids, err := nodeIDs(arguments)
			if err != nil {
				return err
			}
			id := kvpb.NodeID(0)
			if len(ids) > 1 {
				return fmt.Errorf("only one node can be drained at a time, but %d were given", len(ids))
			} else if len(ids) == 1 {
				id = ids[0]
			}
			out, deadline := cmd.OutOrStdout(), time.Now().Add(timeout)
			for last := (node.DrainStatus{Connections: -1}); ; {
				status, err := connection.Drain(cmd.Context(), id, timeout)
				if err != nil {
					return err
				}
				if *status != last && !status.Done {
					fmt.Fprintf(out, "node %d: %d connections and %d leases left\n", status.Node, status.Connections,
						status.Leases)
				}
				if status.Lagging > 0 && status.Lagging != last.Lagging {
					fmt.Fprintf(out, "node %d: other nodes are catching up on %d ranges\n", status.Node, status.Lagging)
				}
				last = *status
				if !status.Done {
					deadline = time.Now().Add(timeout)
				} else if status.Lagging+status.Leases == 0 || time.Now().After(deadline) {
					return reportDrained(out, status)
				}
				if err := hlc.Sleep(cmd.Context(), drainPause); err != nil {
					return err
				}
			}
		},
	}
	connectionFlags(cmd, &connection)
	cmd.Flags().DurationVar(&timeout, "timeout", timeout, "how long to wait for transactions and for lagging nodes")
	return cmd
}

// reportDrained says that a node can be stopped, or returns the reason why it should not be.
func reportDrained(out io.Writer, status *node.DrainStatus) error {
	switch {
	case status.Lagging > 0:
		return &node.HintError{
			Err:  fmt.Errorf("%d ranges need node %d until other nodes have caught up", status.Lagging, status.Node),
			Hint: "leave the node running, and run the command again with a longer --timeout",
		}
	case status.Leases > 0:
		return &node.HintError{
			Err:  fmt.Errorf("node %d still holds %d leases", status.Node, status.Leases),
			Hint: "run the command again, or stop the node: the leases then move within seconds",
		}
	case status.Vital > 0:
		return &node.HintError{
			Err: fmt.Errorf("stopping the drained node %d makes %d ranges unavailable", status.Node, status.Vital),
			Hint: "start or add nodes until three are running and the replication factor is at least 3, " +
				"or accept the outage; this node refuses clients until it is restarted",
		}
	}
	fmt.Fprintf(out, "node %d: drained; it can be stopped\n", status.Node)
	return nil
}
