package main

import "github.com/spf13/cobra"

// transferFlags adds the flags that import and export share, and returns a function that builds the call.
func transferFlags(cmd *cobra.Command, header string) func(location string, arguments map[string]any) (sqlCall, error) {
	values := map[string]*string{
		"relation":    cmd.Flags().String("table", "", "`[schema.]name` of a table in the database of --url"),
		"format":      cmd.Flags().String("format", "", "csv or parquet"),
		"header":      cmd.Flags().String("header", "", "whether CSV files have a header: "+header),
		"delimiter":   cmd.Flags().String("delimiter", "", "`character` between the fields of CSV (default a comma)"),
		"null_string": cmd.Flags().String("null", "", "`text` that means NULL in CSV (default an empty field)"),
	}
	return func(location string, arguments map[string]any) (sqlCall, error) {
		arguments["location"] = absoluteLocation(location)
		for name, value := range values {
			arguments[name] = *value
		}
		return sqlCall{cmd.Name(), arguments}, nil
	}
}

func importCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "import LOCATION --table=NAME",
		Short: "Load CSV or Parquet files into a table",
		Long: `Add the rows of a file, of all files in a directory, or of the files that match a
pattern to an existing table. Either all rows are imported or none is. Constraints,
defaults and triggers apply as in COPY. An empty table loads fastest.

Files that end in .parquet are Parquet and others CSV, which may be gzipped.

` + locationHelp,
		Example: `  cairn import s3://lake/orders --table=orders --url=postgresql://postgres@127.0.0.1:26257/shop
  cairn import '/data/users-*.csv.gz' --table=users --columns=name,email --header=false`,
		Args: cobra.ExactArgs(1),
	}
	call := transferFlags(cmd, "true, false, or by default match, which checks its names")
	columns := cmd.Flags().StringSlice("columns", nil, "`names` of the columns to load; the others get their defaults")
	cobra.CheckErr(cmd.MarkFlagRequired("table"))
	return startsJob(cmd, func(arguments []string) (sqlCall, error) {
		return call(arguments[0], map[string]any{"columns": *columns})
	})
}

func exportCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "export LOCATION {--table=NAME | --query=SQL}",
		Short: "Write a table or the result of a query as CSV or Parquet files",
		Long: `Write one snapshot of a table or a query to files in a new directory, by default
as CSV. All nodes work on a table at once. The file _SUCCESS is written last.

` + locationHelp,
		Example: `  cairn export s3://lake/orders --table=orders --format=parquet
  cairn export /data/totals --query='SELECT item, count(*) FROM orders GROUP BY item'`,
		Args: cobra.ExactArgs(1),
	}
	call := transferFlags(cmd, "true (the default) or false")
	query := cmd.Flags().String("query", "", "`SQL` query to export instead of a table")
	return startsJob(cmd, func(arguments []string) (sqlCall, error) {
		return call(arguments[0], map[string]any{"query": *query})
	})
}
