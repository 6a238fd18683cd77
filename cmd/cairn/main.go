// Command cairn is Cairn's server and its administration tool. Each subcommand is in its own file.
package main

import (
	"errors"
	"fmt"
	_ "net/http/pprof" // The console serves its pages to administrators.
	"os"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
)

func rootCommand() *cobra.Command {
	root := &cobra.Command{
		Use:   "cairn",
		Short: "A distributed SQL database that is compatible with PostgreSQL",
		Long: `Cairn is a distributed SQL database that is compatible with PostgreSQL. Clients
can connect to any node. A cluster of three or more nodes keeps three replicas of
all data and survives the loss of any one node.

Try a temporary cluster that keeps its data in memory:
  cairn demo

Run a single node that keeps its data on disk:
  cairn start-single-node --insecure --store=./cairn-data
  psql postgresql://postgres@127.0.0.1:26257/postgres

To run a cluster, see "cairn start --help".`,
		SilenceUsage:  true,
		SilenceErrors: true,
		Version:       node.Version,
	}
	root.AddCommand(startCommand(), startSingleNodeCommand(), initCommand(), demoCommand(), nodeCommand(),
		certCommand(), settingCommand(), checkCommand(), workloadCommand(), recoverCommand(), upgradeCommand(),
		versionCommand(), containerCommand())
	root.AddCommand(backupCommand(), restoreCommand(), flashbackCommand(), importCommand(), exportCommand(),
		jobCommand())
	root.AddCommand(changefeedCommand(), extensionCommand(), branchCommand())
	root.AddCommand(sqlCommand(), debugCommand(), migrateCommand(), simCommand())
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	rejectUnknownArguments(root)
	return root
}

func main() {
	if err := rootCommand().Execute(); err != nil {
		fmt.Fprintln(os.Stderr, "cairn: "+err.Error())
		var hinted *node.HintError
		if errors.As(err, &hinted) {
			fmt.Fprintln(os.Stderr, "  "+hinted.Hint)
		}
		os.Exit(1)
	}
}
