package main

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/shell"
)

func sqlCommand() *cobra.Command {
	var o shell.Options
	cmd := &cobra.Command{
		Use:   "sql",
		Short: "Run SQL statements, on machines without psql",
		Long: `Open a SQL shell, or run the statements of --command, --file or standard input.

Each statement is sent separately, so use BEGIN to make several atomic. A script
stops at its first error, with exit status 1. Ctrl-C cancels a statement.

Without --url, the shell uses CAIRN_URL, or else libpq's variables if one of them
names a server, a user or a database. A password comes from PGPASSWORD, from
~/.pgpass, or from a prompt. These commands are available, each on its own line:

` + shell.Help,
		Example: `  cairn sql --url=postgresql://postgres@127.0.0.1:26257/shop
  cairn sql --csv --command='SELECT * FROM cairn.nodes'
  cairn sql --command='COPY orders FROM STDIN CSV' < orders.csv`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !cmd.Flags().Changed("url") &&
				os.ExpandEnv("$CAIRN_URL$PGHOST$PGPORT$PGSERVICE$PGUSER$PGDATABASE") != "" {
				o.URL = os.Getenv("CAIRN_URL")
			}
			o.In, o.Out, o.Errors = cmd.InOrStdin(), cmd.OutOrStdout(), cmd.ErrOrStderr()
			return shell.Run(cmd.Context(), o)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.URL, "url", defaultWorkloadURL, "`address` of any node, with the user and the database")
	f.StringArrayVarP(&o.Commands, "command", "c", nil, "run the `statements` and exit; may be repeated")
	f.StringArrayVarP(&o.Files, "file", "f", nil, "run the statements in a `file` and exit; may be repeated")
	f.BoolVar(&o.CSV, "csv", false, "print rows as CSV")
	cmd.MarkFlagsMutuallyExclusive("command", "file")
	return cmd
}
