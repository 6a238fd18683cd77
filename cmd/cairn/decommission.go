package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// nodeIDs parses node IDs, which may be separate arguments or separated by commas.
func nodeIDs(arguments []string) ([]kvpb.NodeID, error) {
	var ids []kvpb.NodeID
	for _, a := range arguments {
		for _, word := range strings.Split(a, ",") {
			id, err := strconv.ParseInt(word, 10, 32)
			if err != nil || id < 1 {
				return nil, &node.HintError{
					Err:  fmt.Errorf("invalid node ID %q", word),
					Hint: "node IDs are numbers; list them with: cairn node ls",
				}
			}
			if !slices.Contains(ids, kvpb.NodeID(id)) {
				ids = append(ids, kvpb.NodeID(id))
			}
		}
	}
	return ids, nil
}

func decommissionCommand() *cobra.Command {
	var connection node.Connection
	wait := "all"
	cmd := &cobra.Command{
		Use:   "decommission ID… --host=RPCADDR",
		Short: "Move the data off nodes and remove them permanently",
		Long: `Remove nodes from the cluster permanently. Their leases and replicas move to other
nodes. When a node has no replicas left, it leaves the cluster and stops. A dead
node can be decommissioned too. Its ranges are then re-replicated from the other
nodes.

  cairn node decommission 4 5 --host=127.0.0.1:26357

Before a running node gives up anything, the stores of the remaining nodes are
verified as by "cairn node scrub". If that fails or is interrupted, nothing is
decommissioned.

Until a node is empty, "cairn node recommission" cancels the operation. After
that, the machine can join again only as a new node with an empty store.

With --wait=all (the default), the command shows its progress and returns when the
nodes are empty. Once replicas move, Ctrl-C does not stop the decommissioning.
With --wait=none, it returns after the verification. Run it again to check the
progress and to complete the operation.`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, arguments []string) error {
			if wait != "all" && wait != "none" {
				return fmt.Errorf("--wait=%s: use all or none", wait)
			}
			ids, err := nodeIDs(arguments)
			if err != nil {
				return err
			}
			ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
			defer stop()
			out := cmd.OutOrStdout()
			members, err := connection.Decommission(ctx, ids, scrubPrinter(out))
			if err != nil {
				return err
			}
			if wait == "none" {
				printMembers(out, members, "")
				if !allGone(members) {
					fmt.Fprintln(out, "Run the command again with --wait=all to finish.")
				}
				return nil
			}
			return waitEmpty(ctx, out, connection, ids, members)
		},
	}
	connectionFlags(cmd, &connection)
	cmd.Flags().StringVar(&wait, "wait", wait, "all to wait until the nodes are empty, or none to only start")
	return cmd
}

func allGone(members []node.MemberStatus) bool {
	return !slices.ContainsFunc(members, func(m node.MemberStatus) bool {
		return m.Membership != cluster.Decommissioned
	})
}

func replicasOf(members []node.MemberStatus) (total, stuck int) {
	for _, m := range members {
		if m.Membership != cluster.Decommissioned {
			total, stuck = total+m.Replicas, stuck+m.Stuck
		}
	}
	return total, stuck
}

func printMembers(out io.Writer, members []node.MemberStatus, rate string) {
	for _, m := range members {
		state := "decommissioning"
		switch {
		case m.Membership == cluster.Decommissioned:
			state = "decommissioned"
		case m.Membership == cluster.Active:
			state = "active"
		}
		silent := ""
		if !m.Live && m.Membership != cluster.Decommissioned {
			silent = ", unreachable"
		}
		fmt.Fprintf(out, "node %d: %s%s, %d replicas left%s\n", m.ID, state, silent, m.Replicas, rate)
	}
}

// progressPause is the interval between progress checks. After standstill without progress, the command says so.
const (
	progressPause = time.Second
	standstill    = 30 * time.Second
)

// waitEmpty prints the progress until the nodes are empty, and then marks them as decommissioned.
func waitEmpty(
	ctx context.Context, out io.Writer, connection node.Connection, ids []kvpb.NodeID, members []node.MemberStatus,
) error {
	began := time.Now()
	first, _ := replicasOf(members)
	last, moved := -1, time.Now()
	for !allGone(members) {
		for _, m := range members {
			if m.Membership == cluster.Active {
				return fmt.Errorf("another command has recommissioned node %d, so it stays in the cluster", m.ID)
			}
		}
		left, stuck := replicasOf(members)
		if left != last {
			rate := ""
			if done := first - left; done > 0 {
				each := time.Since(began) / time.Duration(done)
				rate = fmt.Sprintf(" (%.1f per second, about %s remaining)", float64(done)/time.Since(began).Seconds(),
					(each * time.Duration(left)).Round(time.Second))
			}
			printMembers(out, members, rate)
			last, moved = left, time.Now()
		} else if left > 0 && time.Since(moved) >= standstill {
			moved = time.Now()
			fmt.Fprintf(out, "nothing has moved for %s; %d replicas are left", standstill, left)
			if stuck > 0 {
				fmt.Fprintf(out, ", %d of them in ranges that have no quorum: start the unreachable nodes", stuck)
			} else {
				fmt.Fprint(out, "\n  A range that no other node can take has the reason in cairn.ranges:",
					"\n  SELECT id, tables, placement_violation FROM cairn.ranges WHERE placement_violation <> ''")
			}
			fmt.Fprintln(out)
		}
		if left == 0 {
			ended, err := connection.EndDecommission(ctx, ids)
			if err != nil {
				return err
			}
			members = ended
			if allGone(members) {
				break
			}
		}
		if hlc.Sleep(ctx, progressPause) != nil {
			fmt.Fprintln(out, "Decommissioning continues. Run the command again to see its progress.")
			return nil
		}
		now, err := connection.Members(ctx, ids)
		if err != nil {
			if ctx.Err() != nil {
				continue
			}
			return err
		}
		members = now
	}
	for _, m := range members {
		fmt.Fprintf(out, "node %d: decommissioned\n", m.ID)
	}
	return nil
}

func recommissionCommand() *cobra.Command {
	var connection node.Connection
	cmd := &cobra.Command{
		Use:   "recommission ID… --host=RPCADDR",
		Short: "Cancel the decommissioning of nodes",
		Long: `Cancel the decommissioning of nodes that are not empty yet. They stay in the
cluster and receive replicas and leases again.

  cairn node recommission 4 --host=127.0.0.1:26357`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, arguments []string) error {
			ids, err := nodeIDs(arguments)
			if err != nil {
				return err
			}
			members, err := connection.Recommission(cmd.Context(), ids)
			if err != nil {
				return err
			}
			for _, m := range members {
				fmt.Fprintf(cmd.OutOrStdout(), "node %d: active, with %d replicas\n", m.ID, m.Replicas)
			}
			return nil
		},
	}
	connectionFlags(cmd, &connection)
	return cmd
}
