package sqlscript

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/cairndb/cairn/cmd/shell"
)

// outputPrefix begins each line of stored output.
const outputPrefix = "-->"

// runner copies a script to out, and adds the output of each step. A step is a command, or the lines up to one at whose
// end a statement is complete.
type runner struct {
	Options
	t         *testing.T
	ctx       context.Context
	config    *pgconn.Config
	conn      *pgconn.PgConn
	variables map[string]string
	unread    []string // the remaining lines
	printed   []string // the output of the current step
	out       strings.Builder
}

func (r *runner) run() {
	pending, isExempt := "", false
	for len(r.unread) > 0 {
		line := r.readLine()
		if pending == "" && strings.HasPrefix(line, "--") && !strings.HasPrefix(line, outputPrefix) {
			isExempt = isExempt || hasExemption("Differs", r.Configuration, line)
			continue
		}
		pending += line
		if !r.runStep(r.expand(pending)) {
			continue
		}
		r.writeOutput(pending, isExempt)
		pending, isExempt = "", false
	}
	if pending != "" {
		r.t.Fatalf("the script ends within the statement %.200q", pending)
	}
}

func (r *runner) readLine() string {
	line := r.unread[0]
	r.unread = r.unread[1:]
	if !strings.HasPrefix(line, outputPrefix) {
		r.out.WriteString(line)
	}
	return line
}

// runStep returns false if the text is not yet a complete step.
func (r *runner) runStep(text string) bool {
	switch final := finalCommand.FindStringSubmatch(text); {
	case UsesPsql(text):
		if r.Psql {
			r.runInPsql(text)
		}
	case strings.HasPrefix(text, `\`):
		r.runCommand(text)
	case final != nil:
		r.useResult(strings.TrimSuffix(text, final[0]), final[1])
	default:
		statements, rest := shell.Split(text)
		if rest.Text != "" {
			return false
		}
		for _, s := range statements {
			r.runStatement(s.Text)
		}
	}
	return true
}

// writeOutput writes the output of a step, or the stored one if the options allow the two to differ.
func (r *runner) writeOutput(step string, isExempt bool) {
	var stored []string
	for len(r.unread) > 0 && strings.HasPrefix(r.unread[0], outputPrefix) {
		stored = append(stored, r.readLine())
	}
	sorted := func(lines []string) []string { return slices.Sorted(slices.Values(lines)) }
	isUnordered := r.AnyOrder && !strings.Contains(strings.ToLower(step), "order by")
	isPermuted := isUnordered && slices.Equal(sorted(stored), sorted(r.printed))
	isSkipped := !r.Psql && UsesPsql(step)
	if isExempt || isPermuted || isSkipped {
		r.printed = stored
	}
	r.out.WriteString(strings.Join(r.printed, ""))
	r.printed = nil
}

func (r *runner) runStatement(text string) {
	hasSavepoint := r.variables["ON_ERROR_ROLLBACK"] == "on" && r.conn.TxStatus() == 'T'
	if hasSavepoint {
		must(r.t, r.conn.Exec(r.ctx, "SAVEPOINT on_error_rollback").Close())
	}
	if err := r.execute(text); err != nil {
		r.t.Fatalf("%.500s: %v", text, err)
	}
	if hasSavepoint && r.conn.TxStatus() == 'E' {
		must(r.t, r.conn.Exec(r.ctx, "ROLLBACK TO on_error_rollback").Close())
	}
}

// execute sends a statement. An error of the server is output like any other.
func (r *runner) execute(text string) error {
	frontend := r.conn.Frontend()
	frontend.Send(&pgproto3.Query{String: text})
	var rows []string // As in psql, they are shown only if the statement succeeds.
	for {
		if err := frontend.Flush(); err != nil {
			return err
		}
		message, err := r.conn.ReceiveMessage(r.ctx)
		if err != nil {
			return err
		}
		switch m := message.(type) {
		case *pgproto3.RowDescription:
			var names [][]byte
			for _, f := range m.Fields {
				names = append(names, f.Name)
			}
			rows = append(rows, formatRow(names))
		case *pgproto3.DataRow:
			rows = append(rows, formatRow(m.Values))
		case *pgproto3.CopyData:
			r.print(strconv.Quote(string(m.Data)))
		case *pgproto3.CopyInResponse:
			frontend.Send(&pgproto3.CopyData{Data: r.readCopyData()})
			frontend.Send(&pgproto3.CopyDone{})
		case *pgproto3.CommandComplete:
			for _, row := range rows {
				r.print(row)
			}
			if tag := string(m.CommandTag); rows == nil || !strings.HasPrefix(tag, "SELECT") {
				r.print(tag)
			}
		case *pgproto3.NotificationResponse:
			r.print(fmt.Sprintf("NOTIFY %s, %q", m.Channel, m.Payload))
		case *pgproto3.NoticeResponse:
			r.printMessage((*pgproto3.ErrorResponse)(m))
		case *pgproto3.ErrorResponse:
			r.printMessage(m)
		case *pgproto3.ReadyForQuery:
			return nil
		}
	}
}

// readCopyData returns the lines before the end marker.
func (r *runner) readCopyData() (data []byte) {
	for len(r.unread) > 0 {
		line := r.readLine()
		if line == "\\.\n" {
			break
		}
		if !strings.HasPrefix(line, outputPrefix) {
			data = append(data, r.expand(line)...)
		}
	}
	return data
}

func (r *runner) print(text string) {
	for line := range strings.SplitSeq(strings.ReplaceAll(text, r.variables["dir"], ":dir"), "\n") {
		r.printed = append(r.printed, strings.TrimSuffix(outputPrefix+" "+line, " ")+"\n")
	}
}

// formatRow quotes the values that would be invisible or ambiguous.
func formatRow(values [][]byte) string {
	isInvisible := func(c rune) bool { return c == utf8.RuneError || (c != '\n' && !strconv.IsPrint(c)) }
	var shown []string
	for _, value := range values {
		text := string(value)
		switch {
		case value == nil:
			text = "NULL"
		case text == "" || text == "NULL" || strings.HasSuffix(text, " ") || strings.ContainsFunc(text, isInvisible):
			text = strconv.Quote(text)
		}
		shown = append(shown, text)
	}
	return strings.Join(shown, " | ")
}

// printMessage prints the fields of an error or a notice that psql would show, and the SQLSTATE of an error.
func (r *runner) printMessage(m *pgproto3.ErrorResponse) {
	verbosity, showContext := r.variables["VERBOSITY"], r.variables["SHOW_CONTEXT"]
	heading, isError := m.Severity, m.Severity == "ERROR"
	if isError || verbosity == "verbose" || verbosity == "sqlstate" {
		heading += " " + m.Code
	}
	if verbosity == "sqlstate" {
		r.print(heading)
		return
	}
	if position := max(m.Position, m.InternalPosition); position > 0 {
		heading += fmt.Sprint(" at ", position)
	}
	r.print(heading + ": " + m.Message)
	field := func(name, value string) {
		if value != "" && verbosity != "terse" {
			r.print(name + ": " + value)
		}
	}
	field("DETAIL", m.Detail)
	field("HINT", m.Hint)
	field("QUERY", m.InternalQuery)
	if showContext == "always" || (isError && showContext != "never") {
		field("CONTEXT", m.Where)
	}
	if verbosity == "verbose" {
		field("SCHEMA", m.SchemaName)
		field("TABLE", m.TableName)
		field("COLUMN", m.ColumnName)
		field("TYPE", m.DataTypeName)
		field("CONSTRAINT", m.ConstraintName)
	}
}
