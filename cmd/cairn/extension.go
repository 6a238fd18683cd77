package main

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/sql/catalog/extension"
)

func extensionCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "extension",
		Short: "Install, list and remove extensions that are written in SQL and PL/pgSQL",
		Long: `An installed extension is stored in the cluster, so every node has it, and
CREATE EXTENSION can add it to any database. These commands need a superuser.`,
	}
	install := &cobra.Command{
		Use: "install DIR [NAME...]", Short: "Store the extensions of a directory in the cluster",
		Long: `DIR has the file NAME.control of each extension. The scripts NAME--VERSION.sql are
beside it, or in the subdirectories sql and updates. Without names, all extensions
in DIR are installed. If one of them is malformed, nothing changes.

An extension that is installed already gets the new files in place of its old ones.
The databases that use it keep their version until ALTER EXTENSION ... UPDATE.`,
		Example: "  cairn extension install /usr/share/postgresql/17/extension pgtap",
		Args:    cobra.MinimumNArgs(1),
	}
	cmd.AddCommand(withAdminClient(install, installExtensions))
	list := &cobra.Command{Use: "list", Short: "List the available extensions", Args: cobra.NoArgs}
	cmd.AddCommand(withAdminClient(list, func(ctx context.Context, c *adminClient, _ []string) error {
		_, err := c.printTable(ctx, `SELECT name, default_version AS version,
			CASE WHEN built_in THEN 'built in' ELSE 'installed' END AS source,
			array_to_string(databases, ',') AS databases, comment FROM pg_cairn.extensions ORDER BY built_in, name`)
		return err
	}))
	remove := &cobra.Command{
		Use: "remove NAME", Short: "Remove an extension that no database uses", Args: cobra.ExactArgs(1),
	}
	cmd.AddCommand(withAdminClient(remove, func(ctx context.Context, c *adminClient, arguments []string) error {
		err := c.call(ctx, sqlCall{"remove_extension", map[string]any{"name": arguments[0]}}, nil)
		if err == nil {
			fmt.Fprintln(c.out, "removed extension", arguments[0])
		}
		return err
	}))
	return cmd
}

func installExtensions(ctx context.Context, c *adminClient, arguments []string) (err error) {
	dir, names := arguments[0], arguments[1:]
	if len(names) == 0 {
		if names, err = extension.NamesIn(dir); err != nil {
			return err
		}
	}
	if len(names) == 0 {
		return fmt.Errorf("%s has no file NAME.control", dir)
	}
	err = pgx.BeginFunc(ctx, c, func(tx pgx.Tx) error {
		for _, name := range names {
			files, err := extension.ReadDirectory(dir, name)
			if err == nil { // The server checks them too, but JSON would hide invalid bytes from it.
				_, err = extension.Parse(files)
			}
			if err == nil {
				_, err = tx.Exec(ctx, "SELECT cairn.install_extension($1)", files)
			}
			if err != nil {
				return fmt.Errorf("installing %s: %w", name, err)
			}
		}
		return nil
	})
	for i := 0; i < len(names) && err == nil; i++ {
		_, err = fmt.Fprintln(c.out, "installed extension", names[i])
	}
	return err
}
