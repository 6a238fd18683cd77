package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim"
	"github.com/cairndb/cairn/cmd/sim/origin"
	"github.com/cairndb/cairn/cmd/sim/script"
)

const simHelp = `Run your transactions on a simulated cluster while its nodes crash, its network
breaks and its clocks jump, and check that your invariants hold. The nodes are
real, but they run in this process and in virtual time. No server is needed.

You write three kinds of files. The setup creates the tables:

  CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL);
  INSERT INTO accounts SELECT generate_series(1, 5), 100;

A script is what a client does over and over, in the language of pgbench
(\set, :variables, \gset, \aset, \if, \elif, \else, \endif and \sleep):

  \set a random(1, 5)
  \set b 1 + :a % 5
  BEGIN;
  SELECT balance FROM accounts WHERE id = :a \gset
  UPDATE accounts SET balance = :balance - 1 WHERE id = :a;
  UPDATE accounts SET balance = balance + 1 WHERE id = :b;
  COMMIT;

An invariant is a query that returns the rows that violate it, so it must return
none. Invariants are checked after the setup, after commits, and at the end:

  SELECT sum(balance) FROM accounts HAVING sum(balance) <> 500;

This one holds at serializable, but not with --isolation=read-committed.

A transaction that fails with 40001 or 40P01 is retried. If a fault breaks the
connection or makes the outcome unknown (40003), the client abandons that run of
the script. Any other error ends the simulation, unless --allow-error names it.

To rehearse on real data, start with --from-backup, or with --from-url and the
URL of a branch. The data becomes the database postgres, and each node keeps it
in memory. A --migration runs once among the scripts and the faults. If a fault
interrupts it, it runs again from its start.

The groups of faults are:
  crash      one node or all nodes lose power, and with it their unsynced writes
  partition  a node is cut off, in one or both directions, or from clients too
  network    messages are delayed, lost, duplicated and reordered
  clock      clocks differ and jump, within the maximum offset
  disk       a disk becomes slow or stalls
  ranges     ranges split between tables, merge, and move their leases
  commit     some commits fail with 40001 or 40003

A violation is printed with a timeline of the transactions and faults before it.
The seed repeats the faults and the scripts' random numbers, but not the exact
interleaving, so a rare violation may need several runs to appear again.

The exit status is 0 only if the invariants always held, each script ran to its
end at least once, no script hangs without a fault, and some transaction
committed writes. Otherwise it is 1.`

// simFlags holds the flags of "cairn sim" that need converting, and the options that the others set.
type simFlags struct {
	sim.Options
	from                                        origin.Source
	migration, passphraseFile                   string
	setup, scripts, invariants, defines, faults []string
	history                                     string
	quiet                                       bool
}

func simCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "sim --setup=FILE --script=FILE --invariant=FILE",
		Short: "Test your transactions on a simulated cluster with faults",
		Long:  simHelp,
		Example: `  cairn sim --setup=bank.sql --script=transfer.sql --invariant=total.sql
  cairn sim --setup=shop.sql -f order.sql@9 -f refund.sql --invariant=stock.sql \
    --isolation=repeatable-read --faults=crash,partition --duration=10m`,
		Args: cobra.NoArgs,
	}
	var f simFlags
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringArrayVar(&f.setup, "setup", nil, "`file` that runs once at the start (repeatable)")
	flags.StringArrayVarP(&f.scripts, "script", "f", nil, "`file[@weight]` that the clients run (repeatable)")
	flags.StringArrayVar(&f.invariants, "invariant", nil, "`file` of queries that must return no rows (repeatable)")
	flags.StringVar(&f.migration, "migration", "", "`file` that runs once under faults, after a quarter of --duration")
	flags.StringVar(&f.from.Backup, "from-backup", "", "start with the data of the backup at this `location`")
	flags.StringVar(&f.from.Database, "database", "", "with --from-backup: `name` of a database in the backup")
	flags.StringVar(&f.from.AsOf, "as-of", "", "with --from-backup: `timestamp` to restore (default: the latest)")
	flags.StringVar(&f.passphraseFile, "passphrase-file", "", "with --from-backup: `file` with the passphrase")
	flags.StringVar(&f.from.URL, "from-url", "", "start with the data of the branch or database at this `URL`")
	flags.StringVar(&f.from.Staging, "staging", "",
		"with --from-url: `location` that a remote cluster shares with this command")
	flags.StringArrayVarP(&f.defines, "define", "D", nil, "`name=value` of a variable for all files (repeatable)")
	flags.StringVar(&f.Isolation, "isolation", "serializable",
		"default `level`: serializable, repeatable-read or read-committed")
	flags.StringSliceVar(&f.faults, "faults", []string{"all"}, "`groups` of faults, or all, or none")
	flags.Uint64Var(&f.Seed, "seed", 0, "`number` that selects the faults and random values (default: a random one)")
	flags.DurationVar(&f.Duration, "duration", time.Minute, "virtual time for which the clients run")
	flags.IntVar(&f.Nodes, "nodes", 3, "number of nodes: 1, or 3 to 9")
	flags.IntVarP(&f.Clients, "clients", "c", 8, "number of clients")
	flags.DurationVar(&f.Think, "think", 100*time.Millisecond, "longest pause of a client between two scripts")
	flags.IntVar(&f.MaxTries, "max-tries", 10, "attempts of a transaction that fails with 40001 or 40P01")
	flags.StringSliceVar(&f.AllowedErrors, "allow-error", nil,
		"`SQLSTATEs` or classes that the scripts expect, such as 23505 or 23")
	flags.DurationVar(&f.CheckInterval, "check-interval", 0,
		"shortest pause between two checks, for invariants that read much data")
	flags.StringVar(&f.history, "history", "", "`file` to write every statement and fault to")
	flags.BoolVarP(&f.quiet, "quiet", "q", false, "show no progress")
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		repeat := slices.Clone(os.Args)
		if !flags.Changed("seed") {
			f.Seed = rand.Uint64N(1e9)
			repeat = append(repeat, fmt.Sprint("--seed=", f.Seed))
		}
		if err := f.validate(); err != nil {
			return &node.HintError{Err: err, Hint: `See "cairn sim --help".`}
		}
		if err := f.readFiles(); err != nil {
			return err
		}
		ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
		defer stop()
		context.AfterFunc(ctx, stop) // A second signal does not wait for the temporary files to be deleted.
		if f.from != (origin.Source{}) {
			if f.Data, err = origin.Open(ctx, f.from); err != nil {
				return err
			}
			defer func() { err = errors.Join(err, f.Data.Close()) }()
			if err := f.Data.Download(ctx); err != nil {
				return err
			}
		}
		if err := f.simulate(ctx, cmd.OutOrStdout()); err != nil {
			return &node.HintError{Err: err, Hint: fmt.Sprintf("To repeat seed %d: %s", f.Seed, shellCommand(repeat))}
		}
		return nil
	}
	return cmd
}

var sqlStatePrefix = regexp.MustCompile(`^[0-9A-Z]{2}([0-9A-Z]{3})?$`)

// validate checks the flags and converts those that name no files.
func (f *simFlags) validate() (err error) {
	f.Isolation = strings.ToLower(strings.NewReplacer("-", " ", "_", " ").Replace(f.Isolation))
	switch {
	case len(f.scripts) == 0 || len(f.invariants) == 0:
		return errors.New("at least one --script and one --invariant are needed")
	case !slices.Contains([]string{"serializable", "repeatable read", "read committed"}, f.Isolation):
		return errors.New("--isolation must be serializable, repeatable-read or read-committed")
	case f.Nodes < 1 || f.Nodes == 2 || f.Nodes > 9:
		return errors.New("--nodes must be 1 or between 3 and 9")
	case f.Clients < 1 || f.Clients > 1000:
		return errors.New("--clients must be between 1 and 1000")
	case f.Duration <= 0 || f.MaxTries < 1:
		return errors.New("--duration and --max-tries must be positive")
	case f.Think < 0 || f.Think > time.Hour || f.CheckInterval < 0:
		return errors.New("--think must be between 0 and 1h, and --check-interval must not be negative")
	}
	for _, state := range f.AllowedErrors {
		if !sqlStatePrefix.MatchString(state) {
			return fmt.Errorf("--allow-error: %q is neither a SQLSTATE nor its first two characters", state)
		}
	}
	f.Variables = script.Variables{}
	for _, definition := range f.defines {
		name, value, ok := strings.Cut(definition, "=")
		if !ok || !script.IsName(name) {
			return fmt.Errorf("--define=%s is not of the form name=value", definition)
		}
		f.Variables[name] = script.Text(value)
	}
	if f.Faults, err = sim.ParseFaults(f.faults, f.Nodes); err != nil {
		return fmt.Errorf("--faults: %w", err)
	}
	return nil
}

func (f *simFlags) readFiles() (err error) {
	if f.from.Passphrase, err = readPassphrase(f.passphraseFile); err != nil {
		return err
	}
	if f.migration != "" {
		scripts, err := readScripts(f.migration)
		if err != nil {
			return err
		}
		f.Migration = scripts[0]
	}
	if f.Setup, err = readScripts(f.setup...); err != nil {
		return err
	}
	for _, name := range f.scripts {
		weight := int64(1)
		if at := strings.LastIndex(name, "@"); at >= 0 {
			if weight, err = strconv.ParseInt(name[at+1:], 10, 32); err != nil || weight < 1 {
				return fmt.Errorf("--script=%s: the weight after @ must be a positive integer", name)
			}
			name = name[:at]
		}
		scripts, err := readScripts(name)
		if err != nil {
			return err
		}
		f.Scripts = append(f.Scripts, sim.WeightedScript{Script: scripts[0], Weight: int(weight)})
	}
	f.Invariants, err = readScripts(f.invariants...)
	return err
}

func readScripts(names ...string) (scripts []*script.Script, _ error) {
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		s, err := script.Parse(name, string(text))
		if err != nil {
			return nil, err
		}
		scripts = append(scripts, s)
	}
	return scripts, nil
}

// simulate runs the simulation and prints its results.
func (f *simFlags) simulate(ctx context.Context, out io.Writer) error {
	finishHistory := func() error { return nil }
	if f.history != "" {
		if f.isInput(f.history) {
			return fmt.Errorf("--history=%s would overwrite one of the input files", f.history)
		}
		file, err := os.Create(f.history)
		if err != nil {
			return err
		}
		buffered := bufio.NewWriter(file)
		f.History, finishHistory = buffered, func() error { return errors.Join(buffered.Flush(), file.Close()) }
	}
	fmt.Fprintf(out, "Seed %d, nodes: %d, clients: %d, isolation: %s, faults: %v\n",
		f.Seed, f.Nodes, f.Clients, f.Isolation, f.Faults)
	var s sim.Statistics
	err := f.await(ctx, sim.InVirtualTime(func() error { return sim.Run(f.Options, &s) }), &s)
	if ctx.Err() != nil {
		return errors.New("interrupted") // The simulation may still be writing the history.
	}
	if s.Checks.Load() > 0 {
		fmt.Fprintln(out, f.describeProgress(&s))
		fmt.Fprintf(out, "Runs of scripts: %d completed, %d interrupted by a fault, %d out of tries, %d with an "+
			"allowed error\n", s.Completed.Load(), s.Interrupted.Load(), s.Exhausted.Load(), s.Rejected.Load())
	}
	if violation, ok := errors.AsType[*sim.Violation](err); ok {
		fmt.Fprintf(out, "\n%s\n", violation.Report())
	}
	if err = errors.Join(err, finishHistory()); err == nil {
		fmt.Fprintln(out, "The invariants held.")
	}
	return err
}

// isInput reports whether a path names one of the files that the simulation has read.
func (f *simFlags) isInput(path string) bool {
	inputs := slices.Concat(f.Setup, f.Invariants)
	if f.Migration != nil {
		inputs = append(inputs, f.Migration)
	}
	for _, s := range f.Scripts {
		inputs = append(inputs, s.Script)
	}
	file, err := os.Stat(path)
	return err == nil && slices.ContainsFunc(inputs, func(s *script.Script) bool {
		input, err := os.Stat(s.Name)
		return err == nil && os.SameFile(file, input)
	})
}

// await waits for the result of the simulation, and shows its progress on standard error.
func (f *simFlags) await(ctx context.Context, result <-chan error, s *sim.Statistics) error {
	interval, format := 5*time.Second, "%s\n"
	if f.quiet {
		interval = math.MaxInt64
	} else if term.IsTerminal(int(os.Stderr.Fd())) {
		const clearLine = "\r\x1b[K"
		interval, format = 200*time.Millisecond, clearLine+"%s"
		defer fmt.Fprint(os.Stderr, clearLine)
	}
	for {
		select {
		case err := <-result:
			return err
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(interval):
			fmt.Fprintf(os.Stderr, format, f.describeProgress(s))
		}
	}
}

func (f *simFlags) describeProgress(s *sim.Statistics) string {
	if s.Checks.Load() == 0 {
		return "Setting up"
	}
	return fmt.Sprintf("%.1fs of %gs: %d commits, %d retries, %d faults, %d checks",
		time.Duration(s.Elapsed.Load()).Seconds(), f.Duration.Seconds(), s.Commits.Load(), s.Retries.Load(),
		s.Faults.Load(), s.Checks.Load())
}

var plainWord = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// urlSecret matches the password or key in a URL.
var urlSecret = regexp.MustCompile(`(://[^/:@]*:)[^/]*(@)|((?:password|secret_access_key|session_token)=)[^& ]*`)

// shellCommand returns a command line that a POSIX shell splits into the given words, without their secrets.
func shellCommand(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		word = urlSecret.ReplaceAllString(word, "${1}${3}REDACTED${2}")
		quoted[i] = word
		if !plainWord.MatchString(word) {
			quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}
