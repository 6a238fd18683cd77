package main

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
)

func debugCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "debug", Short: "Collect information for troubleshooting"}
	cmd.AddCommand(debugZipCommand())
	return cmd
}

func debugZipCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "zip FILE",
		Short: "Write the diagnostics of all nodes to a new ZIP archive",
		Long: `Collect the cluster's ranges and each node's status, settings, sessions, metrics,
charts, storage statistics, goroutines and heap profile in a new ZIP archive.

The command needs no quorum. It reports the nodes that do not answer, lists them
in missing.txt, and still succeeds.

The archive contains addresses and the names of roles, databases and tables. It
contains no rows, statements, passwords or keys. Nor does it contain the nodes'
logs, which go to their standard error.`,
		Example: "  cairn debug zip debug.zip --host=127.0.0.1:26357",
		Args:    cobra.ExactArgs(1),
	}
	var connection node.Connection
	connectionFlags(cmd, &connection)
	timeout := cmd.Flags().Duration("timeout", 10*time.Second, "how long to wait for each file, up to 30s")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *timeout <= 0 {
			return errors.New("--timeout must be positive")
		}
		ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
		defer stop()
		file, err := os.OpenFile(args[0], os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		missing, err := connection.DebugZip(ctx, file, *timeout)
		if err := errors.Join(err, file.Close()); err != nil {
			return errors.Join(err, os.Remove(file.Name()))
		}
		for _, line := range missing {
			fmt.Fprintln(cmd.ErrOrStderr(), "missing:", line)
		}
		fmt.Fprintf(cmd.OutOrStdout(), "Wrote %s.\n", file.Name())
		return nil
	}
	return cmd
}
