package main

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/container"
	"github.com/cairndb/cairn/cmd/node"
)

func containerCommand() *cobra.Command {
	config := node.DefaultConfig()
	config.SQLAddress, config.HTTPAddress = ":"+cmp.Or(os.Getenv("PGPORT"), "5432"), ":8080"
	config.Initial.Isolation = "read committed"
	cmd := &cobra.Command{
		Use:   "container [postgres | PROGRAM [ARGUMENT]…]",
		Short: "Run a node in place of PostgreSQL's container image",
		Long: `Run a node as the entry point of a container. It reads the same variables as
PostgreSQL's image:

  POSTGRES_PASSWORD      the superuser's password, which is required
  POSTGRES_USER          the superuser's name (default postgres)
  POSTGRES_DB            the database to create (default: the superuser's name)
  POSTGRES_INITDB_ARGS   options of initdb for the locale (default en_US.utf8)
  TZ                     the default time zone (default UTC)
  PGDATA                 the volume (default /var/lib/postgresql/data)

With the suffix _FILE, the first four name a file that has the value. They apply to
a new cluster, which also runs the .sql and .sh files in --scripts before it accepts
clients. If that fails or is interrupted, the next start begins again.

The default isolation level of a new cluster is READ COMMITTED, as in PostgreSQL.

For a cluster, list ALL its nodes in each --join, also after adding one. They create
the cluster by themselves, but only when all of them are running and empty.
--certs-dir is created if it does not exist, so the nodes can share it in a volume.
Clients of a cluster must use TLS.

Any other PROGRAM runs instead of the node. See docs/how-to/run-in-containers.md.`,
		Example: `  POSTGRES_PASSWORD=secret cairn container
  POSTGRES_PASSWORD=secret cairn container --join=db1:26357,db2:26357,db3:26357 --certs-dir=/shared/certs`,
		Args: cobra.ArbitraryArgs,
	}
	commonFlags(cmd, &config)
	clusterFlags(cmd, &config)
	isolationFlag(cmd, &config.Initial)
	f := cmd.Flags()
	f.SetInterspersed(false)
	f.Lookup("join").Usage = "RPC `addresses` of all nodes of the cluster, including this one"
	scripts := f.String("scripts", container.DefaultScripts, "`directory` with the scripts that initialize a cluster")
	hosts := f.StringSlice("cert-hosts", nil, "further `names` that clients use, for a certificate that is created")
	settings := f.StringArrayP("set", "c", nil,
		"PostgreSQL's `name=value`; those that only size a server are skipped with a warning, and others are refused")
	cmd.RunE = func(cmd *cobra.Command, arguments []string) error {
		if len(arguments) > 0 && arguments[0] != "postgres" {
			return replaceProcess(arguments)
		}
		if len(arguments) > 0 {
			if err := errors.Join(f.Parse(arguments[1:]), cobra.NoArgs(cmd, f.Args())); err != nil {
				return err
			}
		}
		if err := adaptToContainer(cmd, &config, *settings); err != nil {
			return err
		}
		e, err := container.ReadEnvironment()
		if err != nil {
			return err
		}
		e.Scripts = *scripts
		volume, err := e.Prepare(&config, *hosts)
		if err != nil {
			return err
		}
		defer volume.Close()
		return run(cmd.Context(), config)
	}
	return cmd
}

// adaptToContainer checks the options, and sets the logger and the addresses that depend on --join.
func adaptToContainer(cmd *cobra.Command, c *node.Config, settings []string) (err error) {
	if c.Logger, err = node.NewLogger(os.Stderr, c.LogFormat, c.LogLevel); err != nil {
		return err
	}
	for _, setting := range settings {
		if err := container.CheckSetting(setting); err != nil {
			return err
		}
		c.Logger.Warn("skipping a setting, because Cairn sizes itself from the container's limits", "setting", setting)
	}
	if len(c.Join) == 0 || cmd.Flags().Changed("rpc") {
		return nil
	}
	host, err := os.Hostname()
	_, port, _ := net.SplitHostPort(c.RPCAddress)
	c.RPCAddress, c.AdvertiseRPC = ":"+port, cmp.Or(c.AdvertiseRPC, net.JoinHostPort(host, port))
	return err
}

func replaceProcess(arguments []string) error {
	path, err := exec.LookPath(arguments[0])
	if err != nil {
		return err
	}
	return fmt.Errorf("running %s: %w", path, syscall.Exec(path, arguments, os.Environ()))
}
