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
	"github.com/cairndb/cairn/kv/kvpb"
)

// nodeIDs reads ids as they are given: apart or with commas.
func nodeIDs(arguments []string) ([]kvpb.NodeID, error) {
	var ids []kvpb.NodeID
	for _, a := range arguments {
		for _, word := range strings.Split(a, ",") {
			id, err := strconv.ParseInt(word, 10, 32)
			if err != nil || id < 1 {
				return nil, &node.HintError{
					Err: fmt.Errorf("%q is no node's id", word), Hint: "ids are numbers, which cairn node ls shows",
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
		Short: "Move all that nodes hold to others, for good",
		Long: `Decommission nodes: their leases and replicas move to other nodes, and when none
is left they are no part of the cluster any more and stop. A node that is dead
can be decommissioned too; its replicas are made anew from the others.

Until a node is empty it can be kept: cairn node recommission. Afterwards it can't
come back; its machine can join as a new node with an empty store.

  cairn node decommission 4 5 --host=127.0.0.1:26357

With --wait=all (the default) the command shows the progress and ends when the
nodes are empty; leaving it with Ctrl-C stops nothing. With --wait=none it
begins and ends at once; run it again to see how far it is, and to finish.`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, arguments []string) error {
			if wait != "all" && wait != "none" {
				return fmt.Errorf("--wait=%s: it is all or none", wait)
			}
			ids, err := nodeIDs(arguments)
			if err != nil {
				return err
			}
			ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
			defer stop()
			members, err := connection.Decommission(ctx, ids)
			if err != nil {
				return err
			}
			out := cmd.OutOrStdout()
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
	cmd.Flags().StringVar(&wait, "wait", wait, "all: until the nodes are empty; none: only begin")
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
			silent = ", does not answer"
		}
		fmt.Fprintf(out, "node %d: %s%s, %d replicas left%s\n", m.ID, state, silent, m.Replicas, rate)
	}
}

// When a decommissioning shows its progress, and when it says that there is none.
const (
	progressPause = time.Second
	standstill    = 30 * time.Second
)

// waitEmpty shows the progress until the nodes are empty, and ends their
// membership.
func waitEmpty(
	ctx context.Context, out io.Writer, connection node.Connection, ids []kvpb.NodeID, members []node.MemberStatus,
) error {
	began := time.Now()
	first, _ := replicasOf(members)
	last, moved := -1, time.Now()
	for !allGone(members) {
		left, stuck := replicasOf(members)
		if left != last {
			rate := ""
			if done := first - left; done > 0 {
				each := time.Since(began) / time.Duration(done)
				rate = fmt.Sprintf(" (%.1f a second, about %s to go)", float64(done)/time.Since(began).Seconds(),
					(each * time.Duration(left)).Round(time.Second))
			}
			printMembers(out, members, rate)
			last, moved = left, time.Now()
		} else if time.Since(moved) >= standstill {
			moved = time.Now()
			fmt.Fprintf(out, "nothing has moved for %s; %d replicas are left", standstill, left)
			if stuck > 0 {
				fmt.Fprintf(out, ", %d of ranges that have no quorum: start the nodes that don't answer", stuck)
			}
			fmt.Fprintln(out)
		}
		if left == 0 {
			ended, err := connection.EndDecommission(ctx, ids)
			if err != nil {
				return err
			}
			if members = ended; allGone(members) {
				break
			}
		}
		select {
		case <-ctx.Done():
			fmt.Fprintln(out, "The nodes go on to be decommissioned; run the command again to see how far it is.")
			return nil
		case <-time.After(progressPause):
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
		Short: "Let nodes stay that are being decommissioned",
		Long: `Recommission nodes that are being decommissioned and not empty yet: they stay, and
get replicas and leases again.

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
				fmt.Fprintf(cmd.OutOrStdout(), "node %d: stays, with %d replicas\n", m.ID, m.Replicas)
			}
			return nil
		},
	}
	connectionFlags(cmd, &connection)
	return cmd
}
