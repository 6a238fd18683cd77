package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
)

func upgradeCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "upgrade",
		Short: "Show or finalize a cluster upgrade",
		Long: `Upgrade a cluster one node at a time: stop a node, start it with the new binary,
and wait until it is ready. Old and new binaries can run together, and any node
can be downgraded during that time. A few seconds after the last node has been
upgraded, the upgrade is finalized automatically and older binaries are rejected.
A single node is also the last node, so its upgrade is finalized right away.

To evaluate the new release before finalizing it, hold the upgrade while at least
one node still runs the old binary:

  cairn setting set hold_version on --host=…

Then upgrade the remaining nodes, and finalize when you are satisfied. This turns
hold_version off again:

  cairn upgrade finalize --host=…`,
	}
	cmd.AddCommand(upgradeStatusCommand(), upgradeFinalizeCommand())
	return cmd
}

func upgradeStatusCommand() *cobra.Command {
	var connection node.Connection
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the status of an upgrade",
		Long:  "Show the cluster version and anything that prevents an upgrade from being finalized.",
		Args:  cobra.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return showUpgrade(cmd, connection) },
	}
	connectionFlags(cmd, &connection)
	return cmd
}

func showUpgrade(cmd *cobra.Command, connection node.Connection) error {
	s, err := connection.Upgrade(cmd.Context())
	if err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	fmt.Fprintf(out, "The cluster is at version %d. This node's binary supports version %d.\n", s.Version, s.Binary.Own)
	switch {
	case s.Version >= s.Binary.Own:
		fmt.Fprintln(out, "There is no upgrade to finalize.")
	case s.Obstacle != "":
		fmt.Fprintf(out, "The upgrade cannot be finalized yet: %s.\n", s.Obstacle)
	case s.Held:
		fmt.Fprintln(out, "The upgrade is held by hold_version. To finalize it, run: cairn upgrade finalize")
	default:
		fmt.Fprintln(out, "The upgrade is being finalized.")
	}
	return nil
}

func upgradeFinalizeCommand() *cobra.Command {
	var connection node.Connection
	cmd := &cobra.Command{
		Use:   "finalize",
		Short: "Finalize an upgrade that is being held",
		Long:  "Turn hold_version off, so that the upgrade is finalized as soon as all nodes run the new binary.",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if _, err := connection.Settings(cmd.Context(), "hold_version", "off"); err != nil {
				return err
			}
			return showUpgrade(cmd, connection)
		},
	}
	connectionFlags(cmd, &connection)
	return cmd
}
