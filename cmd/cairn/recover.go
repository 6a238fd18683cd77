package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/retention"
)

// recoverTimeout limits the wait for the surviving nodes to serve again.
const recoverTimeout = 5 * time.Minute

// recoverOptions are the flags of cairn recover.
type recoverOptions struct {
	connection  node.Connection
	store       string
	keys        node.StoreKeys
	yes, dryRun bool
}

func recoverCommand() *cobra.Command {
	var o recoverOptions
	cmd := &cobra.Command{
		Use:   "recover (--host=RPCADDR | --store=DIR)",
		Short: "Return to service after losing a majority of nodes, or a single node's data",
		Long: `Return to service after a loss that replication cannot repair. Acknowledged
writes may be lost. The command shows a plan and asks for confirmation.

After the permanent loss of a majority of the nodes, start all nodes that are
left and name one of them. They restart automatically, and the lost nodes can
never join again. If the lost nodes can be started, start them instead.

  cairn recover --host=127.0.0.1:26357

If a single node refuses to start because its store is damaged, name the store.
The data that is still readable is kept, and so are the damaged files.

  cairn recover --store=cairn-data

A damaged node of a cluster needs neither: it repairs itself from the others.
See docs/how-to/recover.md.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if o.store != "" {
				return salvageStore(cmd, &o)
			}
			return recoverCluster(cmd, &o)
		},
	}
	connectionFlags(cmd, &o.connection)
	cmd.Flags().StringVar(&o.store, "store", "", "`directory` of a single node's damaged store")
	cmd.Flags().StringVar(&o.keys.File, "store-key", "", "`file` with the key of --store, if that is encrypted")
	cmd.Flags().BoolVar(&o.yes, "yes", false, "apply the plan without asking")
	cmd.Flags().BoolVar(&o.dryRun, "dry-run", false, "only show the plan")
	cmd.MarkFlagsMutuallyExclusive("host", "store")
	cmd.MarkFlagsMutuallyExclusive("yes", "dry-run")
	return cmd
}

// confirm reports whether the plan is to be applied. It returns an error if the operator declines.
func (o *recoverOptions) confirm(cmd *cobra.Command) (bool, error) {
	if o.yes || o.dryRun {
		return o.yes, nil
	}
	fmt.Fprint(cmd.OutOrStdout(), "\nType \"yes\" to apply this plan: ")
	if answer := bufio.NewScanner(cmd.InOrStdin()); answer.Scan() && strings.TrimSpace(answer.Text()) == "yes" {
		return true, nil
	}
	return false, errors.New("the plan was not confirmed, and nothing was changed")
}

func recoverCluster(cmd *cobra.Command, o *recoverOptions) error {
	out := cmd.OutOrStdout()
	plan, err := o.connection.PlanRecovery(cmd.Context())
	if err != nil {
		return err
	}
	if len(plan.Ranges) == 0 {
		fmt.Fprintf(out, "All %d ranges have a quorum. There is nothing to recover.\n", plan.Healthy)
		return nil
	}
	if err := printRecovery(out, plan); err != nil {
		return err
	}
	if confirmed, err := o.confirm(cmd); !confirmed {
		return err
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), recoverTimeout)
	defer cancel()
	if err := o.connection.Recover(ctx, plan); err != nil {
		return err
	}
	fmt.Fprintln(out, "\nThe cluster serves again. Run \"cairn check\" on each database, and add nodes\n"+
		"with new directories as stores. Keep any stores of the lost nodes, which may\nhave the lost writes.")
	return nil
}

func printRecovery(out io.Writer, plan *node.Recovery) error {
	var survivors, lost []string
	for _, s := range plan.Survivors {
		survivors = append(survivors, fmt.Sprintf("%d (%s)", s.Node, s.RPCAddress))
	}
	for _, t := range plan.Lost {
		lost = append(lost, fmt.Sprint(t.Node))
	}
	fmt.Fprintf(out, "Surviving nodes: %s\nLost nodes: %s\n", strings.Join(survivors, ", "), strings.Join(lost, ", "))
	fmt.Fprintf(out, "Ranges without a quorum: %d of %d\n\n", len(plan.Ranges), len(plan.Ranges)+plan.Healthy)
	w := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	fmt.Fprintln(w, "range\tfrom\tto\taction\tmay be lost")
	for _, r := range plan.Ranges {
		d := &r.Descriptor
		action, loss := "keep the replica on node %d", "writes of any age"
		switch {
		case r.Source == nil:
			action, loss = "create it empty on node %d", "ALL ROWS: no current replica survives"
		case r.Source.Damaged:
			loss = "writes and deletions of any age: the replica is damaged"
		case !r.Source.Closed.IsEmpty():
			loss = "writes after " + formatTime(r.Source.Closed.Time())
		}
		fmt.Fprintf(w, "%d\t%s\t%s\t%s\t%s\n",
			d.Range, describeKey(d.Start), describeKey(d.End), fmt.Sprintf(action, d.Replicas[0].Node), loss)
	}
	if err := w.Flush(); err != nil {
		return err
	}
	if len(plan.Discards) > 0 {
		fmt.Fprintf(out, "\nOther surviving replicas of these ranges, which will be deleted: %d\n", len(plan.Discards))
	}
	_, err := fmt.Fprint(out, `
Acknowledged writes that reached only the lost nodes will be lost. A transaction
that wrote to several ranges may survive in part. The surviving nodes will
restart, and all other nodes will be decommissioned permanently.
`)
	return err
}

// describeKey names the part of the key space in which a range begins or ends.
func describeKey(key []byte) string {
	if id, ok := keys.TableOf(key); ok && bytes.Compare(key, retention.FirstUserKey) > 0 {
		return fmt.Sprintf("table with OID %d", id)
	}
	if bytes.Compare(key, keys.TableMax) < 0 {
		return "system catalog"
	}
	return "end"
}

func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 UTC") }

func salvageStore(cmd *cobra.Command, o *recoverOptions) error {
	syscall.Umask(storeUmask)
	out := cmd.OutOrStdout()
	salvage, err := node.PrepareSalvage(vfs.Default, o.store, o.keys)
	if errors.Is(err, node.ErrSalvageCompleted) {
		fmt.Fprintln(out, "Completed an interrupted recovery. Start the node and run \"cairn check\" on each database.")
		return nil
	}
	if err != nil {
		return err
	}
	printSalvage(out, salvage)
	if confirmed, err := o.confirm(cmd); !confirmed {
		return errors.Join(err, salvage.Abandon())
	}
	kept, err := salvage.Commit()
	if err != nil {
		return err
	}
	fmt.Fprintf(out,
		"\nThe damaged files are in %s.\nStart the node, and run \"cairn check\" on each database.\n", kept)
	return nil
}

func printSalvage(out io.Writer, s *node.Salvage) {
	fmt.Fprintf(out, `The %v

The store can be opened with the data that is still readable. The damaged files
will be kept in the store.
`, s.Damage)
	if !s.LogIntact {
		fmt.Fprintf(out, `
Acknowledged writes after %s may be lost in any table, and a
transaction that wrote to several ranges may survive in part.
`, formatTime(s.CompleteUntil))
	}
	if len(s.Losses) > 0 {
		fmt.Fprintf(out, `
Writes of any age are lost in:

  %s

There, rows may be missing or have older values, and deleted rows may return.
Restore them from a backup, and run REINDEX TABLE on each of these tables.
`, strings.Join(s.Losses, "\n  "))
	}
}
