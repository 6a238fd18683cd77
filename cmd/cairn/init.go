package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/sql/catalog"
)

func initCommand() *cobra.Command {
	var connection node.Connection
	var initial catalog.Initial
	cmd := &cobra.Command{
		Use:   "init --host=RPCADDR",
		Short: "Initialize a new cluster",
		Long: `Initialize a new cluster. Run this command once, after starting the nodes. The
node at --host becomes the cluster's first node, and the nodes that have it in
their --join list then join automatically.

A majority of that node's --join addresses must agree. If a cluster exists
already, or another command creates it, this one fails and changes nothing.

  cairn init --host=127.0.0.1:26357

` + isolationHelp,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			clusterID, err := connection.Init(cmd.Context(), initial)
			if err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "Cluster %s is initialized.\n", clusterID)
			return nil
		},
	}
	connectionFlags(cmd, &connection)
	isolationFlag(cmd, &initial)
	return cmd
}

const isolationHelp = `Transactions are SERIALIZABLE by default, so concurrent ones can fail and must be
retried. For an application that does not retry, create the cluster with
--default-isolation=read-committed, which is PostgreSQL's default. At that level a
transaction can act on rows that another has changed since it read them, unless it
locks them. In an existing cluster, the flag has no effect. Use this instead:

  ALTER ROLE ALL SET default_transaction_isolation = 'read committed'`

func isolationFlag(cmd *cobra.Command, initial *catalog.Initial) {
	cmd.Flags().Var((*isolationLevel)(&initial.Isolation), "default-isolation",
		"default isolation `level` of a new cluster: serializable, repeatable-read or read-committed")
}

// isolationLevel is a flag value that holds a level as SHOW prints it.
type isolationLevel string

// Set implements pflag.Value.
func (l *isolationLevel) Set(text string) error {
	level := strings.ToLower(strings.NewReplacer("-", " ", "_", " ").Replace(text))
	if level != "serializable" && level != "repeatable read" && level != "read committed" {
		return errors.New("use serializable, repeatable-read or read-committed")
	}
	*l = isolationLevel(level)
	return nil
}

// String implements pflag.Value.
func (l *isolationLevel) String() string { return strings.ReplaceAll(string(*l), " ", "-") }

// Type implements pflag.Value.
func (*isolationLevel) Type() string { return "level" }

func connectionFlags(cmd *cobra.Command, c *node.Connection) {
	f := cmd.Flags()
	f.StringVar(&c.Host, "host", node.DefaultConfig().RPCAddress, "RPC `address` of a node")
	f.StringVar(&c.CertsDir, "certs-dir", "", "`directory` with the certificate of postgres, for a secure cluster")
	f.BoolVar(&c.Insecure, "insecure", false,
		"connect without TLS (the default unless --certs-dir is given)")
}
