package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/schollz/progressbar/v3"
	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/pgerror"
)

func jobCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "job",
		Short: "List, watch, pause, resume and cancel jobs",
		Long: `Backups, restores, imports, exports and changefeeds run as jobs in the cluster. A
job continues if the command that started it ends, and another node resumes it if
its node dies. Finished jobs are listed for 14 days.

The same information is available in SQL: SELECT * FROM cairn.jobs;`,
	}
	list := &cobra.Command{Use: "list", Short: "List the running and the recent jobs", Args: cobra.NoArgs}
	all := list.Flags().Bool("all", false, "include the cluster's own maintenance jobs")
	cmd.AddCommand(withAdminClient(list, func(ctx context.Context, c *adminClient, _ []string) error {
		_, err := c.printTable(ctx, `SELECT id, status, floor(100 * fraction) || '%' AS done,
			date_trunc('second', created) AS created, coalesce(description, kind) AS description, error
			FROM pg_cairn.jobs WHERE username IS NOT NULL OR $1 ORDER BY id`, *all)
		return err
	}))
	for _, action := range []struct{ name, help, report string }{
		{"watch", "Show a job's progress until it ends", ""},
		{"pause", "Stop a job, but keep the work that it has done", "is paused"},
		{"resume", "Continue a paused job", "is resumed"},
		{"cancel", "Stop a job and, unless it is a changefeed, remove what it has written", "is being canceled"},
	} {
		sub := &cobra.Command{Use: action.name + " ID", Short: action.help, Args: cobra.ExactArgs(1)}
		cmd.AddCommand(withAdminClient(sub, func(ctx context.Context, c *adminClient, arguments []string) error {
			id, err := strconv.ParseInt(arguments[0], 10, 64)
			if err != nil || id <= 0 {
				return fmt.Errorf(`invalid job ID %q; see "cairn job list"`, arguments[0])
			}
			if action.name == "watch" {
				return c.watch(ctx, id)
			}
			if err = c.call(ctx, sqlCall{action.name + "_job", map[string]any{"id": id}}, nil); err == nil {
				fmt.Fprintln(c.out, "job", id, action.report)
			}
			return err
		}))
	}
	return cmd
}

// startsJob makes a command start the job that describe returns, and wait for it unless --detach is given.
func startsJob(cmd *cobra.Command, describe func(arguments []string) (sqlCall, error)) *cobra.Command {
	detach := cmd.Flags().Bool("detach", false, "print the job's ID instead of waiting for it")
	return withAdminClient(cmd, func(ctx context.Context, c *adminClient, arguments []string) error {
		call, err := describe(arguments)
		if err != nil {
			return err
		}
		var id int64
		if err := c.call(ctx, call, &id); err != nil {
			return err
		}
		if *detach {
			_, err = fmt.Fprintln(c.out, id)
			return err
		}
		return c.watch(ctx, id)
	})
}

// reconnectTimeout is how long watch tries to reach a node after it has lost its connection.
const reconnectTimeout = time.Minute

// watch shows the progress of a job until it ends, and then prints its result or returns its error.
func (c *adminClient) watch(ctx context.Context, id int64) error {
	bar := newProgressBar(c.progress)
	for reached, pause := time.Now(), 10*time.Millisecond; ; pause = min(2*pause, 200*time.Millisecond) {
		ended, err := c.showJob(ctx, id, bar)
		if ended {
			break
		}
		if e, ok := errors.AsType[*pgconn.PgError](err); ok && e.Code == pgerror.InsufficientPrivilege {
			return err
		} else if err == nil {
			reached = time.Now()
		}
		if hlc.Sleep(ctx, pause) != nil || time.Since(reached) > reconnectTimeout {
			bar.clear()
			return &node.HintError{
				Err:  fmt.Errorf("stopped waiting for job %d: %v", id, cmp.Or(context.Cause(ctx), err)),
				Hint: fmt.Sprintf(`The job continues. Use "cairn job watch %d" or "cairn job cancel %[1]d".`, id),
			}
		}
	}
	bar.clear()
	var result string
	if err := c.call(ctx, sqlCall{"await_job", map[string]any{"id": id}}, &result); err != nil {
		return err
	}
	_, err := fmt.Fprintln(c.out, result)
	return err
}

// showJob updates a progress bar, unless the job has ended or is not one that a user has started.
func (c *adminClient) showJob(ctx context.Context, id int64, bar *progressBar) (ended bool, _ error) {
	if c.IsClosed() {
		if err := c.connect(ctx); err != nil {
			return false, err
		}
	}
	var label, amount string
	var fraction float64
	err := c.QueryRow(ctx, `SELECT format('%s job %s %s', kind, id, status) || coalesce(' (' || error || ')', ''),
		pg_size_pretty(bytes), fraction
		FROM pg_cairn.jobs WHERE id = $1 AND finished IS NULL AND username IS NOT NULL`,
		id).Scan(&label, &amount, &fraction)
	if err == nil {
		bar.show(label, amount, fraction)
	}
	return errors.Is(err, pgx.ErrNoRows), err
}

// progressBar draws a bar on a terminal. Elsewhere, as in a log, it prints a line for each tenth of the work.
type progressBar struct {
	out  io.Writer
	bar  *progressbar.ProgressBar
	last string
}

const progressSteps = 1000

func newProgressBar(out io.Writer) *progressBar {
	p := &progressBar{out: out}
	if f, ok := out.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		p.bar = progressbar.NewOptions(progressSteps, progressbar.OptionSetWriter(out), progressbar.OptionFullWidth(),
			progressbar.OptionClearOnFinish())
	}
	return p
}

func (p *progressBar) show(label, amount string, fraction float64) {
	if p.bar != nil {
		p.bar.Describe(label + ", " + amount)
		_ = p.bar.Set(int(fraction * progressSteps)) // A failure to draw does not affect the work.
	} else if state := fmt.Sprint(label, int(10*fraction)); state != p.last {
		p.last = state
		fmt.Fprintf(p.out, "%s: %d%%, %s\n", label, int(100*fraction), amount)
	}
}

func (p *progressBar) clear() {
	if p.bar != nil {
		_ = p.bar.Clear()
	}
}
