// Package shell implements "cairn sql", a small substitute for psql. The web console shares its Execute function.
//
//	terminal or script → lines → split → statements → Execute → printer
//	                           └→ backslash commands
package shell

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"golang.org/x/term"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Options configures Run.
type Options struct {
	// URL is a connection string as in libpq. The PG environment variables and the password file apply.
	URL string
	// Commands and then Files are run instead of the statements in In, if either is given.
	Commands, Files []string
	CSV             bool
	In              io.Reader
	// Out receives results. Errors receives prompts, notices, and the errors of an interactive session.
	Out, Errors io.Writer
}

type shell struct {
	options  Options
	terminal *terminal // nil unless In is a terminal
	config   *pgconn.Config
	conn     *pgconn.PgConn
	printer  printer

	timing         bool
	depth          int    // the number of open files
	restrictionKey string // see restrict
}

// Run connects and runs statements until the input ends. It returns the first error, except that a session on a
// terminal prints its errors and continues. SIGINT cancels the running statement.
func Run(ctx context.Context, o Options) error {
	config, err := pgconn.ParseConfig(o.URL)
	if err != nil {
		return err
	}
	config.RuntimeParams["application_name"] = cmp.Or(config.RuntimeParams["application_name"], "cairn sql")
	config.RuntimeParams["dialect"] = "postgres" // Statements are split by PostgreSQL's rules.
	s := &shell{options: o, terminal: terminalOf(o.In, o.Errors),
		printer: printer{out: bufio.NewWriter(o.Out), notices: o.Errors, csv: o.CSV}}
	if err := s.connect(ctx, config); err != nil {
		return err
	}
	defer func() { _ = s.conn.Close(ctx) }()
	if err := s.run(ctx); !errors.Is(err, errQuit) {
		return err
	}
	return nil
}

func (s *shell) run(ctx context.Context) error {
	in := newScript(s.options.In)
	for _, command := range s.options.Commands {
		if err := s.read(ctx, newScript(strings.NewReader(command)), in); err != nil {
			return err
		}
	}
	for _, name := range s.options.Files {
		if err := s.include(ctx, name); err != nil {
			return err
		}
	}
	if len(s.options.Commands)+len(s.options.Files) > 0 {
		return nil
	}
	if s.terminal != nil {
		return s.interact(ctx)
	}
	if err := s.read(ctx, in, in); err != nil {
		return fmt.Errorf("line %d: %w", in.lines, err)
	}
	return nil
}

func (s *shell) interact(ctx context.Context) error {
	s.printer.Notice(`Statements end with a semicolon. \? lists the commands, and \q quits.`)
	for {
		err := s.read(ctx, s.terminal, s.terminal)
		// Reconnecting would run the rest of a pasted transaction outside that transaction.
		if err == nil || errors.Is(err, errQuit) || s.conn.IsClosed() || !term.IsTerminal(int(s.terminal.file.Fd())) {
			return err
		}
		if !errors.Is(err, errInterrupted) {
			s.printer.Notice(err.Error())
		}
	}
}

// connect replaces the connection, unless the new one fails. On a terminal it asks for a password if one is needed.
func (s *shell) connect(ctx context.Context, config *pgconn.Config) error {
	conn, err := pgconn.ConnectConfig(ctx, config)
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && e.Code == string(pgerror.InvalidPassword) &&
		config.Password == "" && s.terminal != nil {
		fmt.Fprintf(s.options.Errors, "Password for user %s: ", config.User)
		password, readErr := term.ReadPassword(int(s.terminal.file.Fd()))
		if fmt.Fprintln(s.options.Errors); readErr != nil {
			return readErr
		}
		config.Password = string(password)
		conn, err = pgconn.ConnectConfig(ctx, config)
	}
	if err != nil {
		return err
	}
	if s.conn != nil {
		_ = s.conn.Close(ctx)
	}
	s.conn, s.config = conn, config
	return nil
}

// read runs the statements and commands of in until the first error. COPY FROM STDIN reads from data.
func (s *shell) read(ctx context.Context, in, data input) error {
	var pending strings.Builder
	for {
		line, err := in.readLine(s.prompt(pending.Len() > 0))
		if err == io.EOF && in != input(s.terminal) {
			return s.runPending(ctx, &pending, data, true)
		} else if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		word := words[strings.ToLower(strings.Trim(line, "; \t\r\n"))]
		if word != "" && in == input(s.terminal) && pending.Len() == 0 {
			line = word
		}
		if strings.HasPrefix(strings.TrimSpace(line), `\`) && !endsInQuotes(pending.String()) {
			err = s.command(ctx, line)
		} else if pending.WriteString(line); pending.Len() == len(line) || strings.Contains(line, ";") {
			err = s.runPending(ctx, &pending, data, false)
		}
		if err != nil {
			return err
		}
	}
}

// runPending runs and removes the complete statements in pending. At the end of a script it runs the rest too.
func (s *shell) runPending(ctx context.Context, pending *strings.Builder, data input, atEnd bool) error {
	statements, rest := Split(pending.String())
	pending.Reset()
	pending.WriteString(rest.Text)
	if atEnd && rest.Text != "" {
		statements = append(statements, rest)
	}
	for _, statement := range statements {
		if err := s.execute(ctx, statement, data); err != nil {
			return err
		}
	}
	return nil
}

func (s *shell) prompt(continued bool) string {
	mode := "="
	if continued {
		mode = "-"
	}
	return cmp.Or(s.config.Database, s.config.User) + mode + transactionMarks[s.conn.TxStatus()] + "> "
}

var transactionMarks = map[byte]string{'T': "*", 'E': "!"}

func (s *shell) execute(ctx context.Context, statement Statement, data input) (err error) {
	began := time.Now()
	if statement.ReadsInput {
		err = s.copyFrom(ctx, statement.Text, data)
	} else {
		ctx, stop := signal.NotifyContext(ctx, os.Interrupt)
		defer stop()
		// An interrupt ends a script even if it came too late for the statement.
		if err = Execute(ctx, s.conn, statement.Text, &s.printer); err == nil && ctx.Err() != nil {
			err = errInterrupted
		}
	}
	s.printer.columns = nil
	flushErr := s.printer.out.Flush()
	if err := cmp.Or(err, flushErr); err != nil {
		return errors.New(describeError(err, statement.Text))
	}
	if s.timing {
		s.printer.Notice(fmt.Sprintf("Time: %.3f ms", time.Since(began).Seconds()*1000))
	}
	return nil
}

func (s *shell) copyFrom(ctx context.Context, text string, from input) error {
	tag, err := s.conn.CopyFrom(ctx, &copyData{from: from}, text)
	if err == nil {
		s.printer.Complete(tag.String())
	}
	return err
}
