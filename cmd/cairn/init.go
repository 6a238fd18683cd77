package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
)

func initCommand() *cobra.Command {
	var connection node.Connection
	cmd := &cobra.Command{
		Use:   "init --host=RPCADDR",
		Short: "Initialize a new cluster",
		Long: `Initialize a new cluster. Run this command once, after starting the nodes. The
node at --host becomes the cluster's first node, and the nodes that have it in
their --join list then join automatically.

A majority of that node's --join addresses must agree. If a cluster exists
already, or another command creates it, this one fails and changes nothing.

  cairn init --host=127.0.0.1:26357`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			clusterID, err := connection.Init(cmd.Context())
			if err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "Cluster %s is initialized.\n", clusterID)
			return nil
		},
	}
	connectionFlags(cmd, &connection)
	return cmd
}

func connectionFlags(cmd *cobra.Command, c *node.Connection) {
	f := cmd.Flags()
	f.StringVar(&c.Host, "host", node.DefaultConfig().RPCAddress, "RPC `address` of a node")
	f.StringVar(&c.CertsDir, "certs-dir", "", "`directory` with the certificate of postgres, for a secure cluster")
	f.BoolVar(&c.Insecure, "insecure", false,
		"connect without TLS (the default unless --certs-dir is given)")
}
