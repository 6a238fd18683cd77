package sqlscript

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/cairndb/cairn/cmd/shell"
)

// outputPrefix begins each line of stored output.
const outputPrefix = "-->"

// runner copies a script to out, and adds the output of each statement.
type runner struct {
	conn      *pgconn.PgConn
	directory string
	variables map[string]string
	unread    []string // the remaining lines
	out       strings.Builder
}

func (r *runner) run(ctx context.Context, script string) error {
	r.unread = slices.DeleteFunc(slices.Collect(strings.Lines(script)), func(line string) bool {
		return strings.HasPrefix(line, outputPrefix)
	})
	pending := ""
	for len(r.unread) > 0 {
		line := r.readLine()
		if pending == "" && strings.HasPrefix(line, `\`) {
			words := strings.Fields(line)
			if len(words) != 3 || words[0] != `\set` || words[1] != "VERBOSITY" && words[1] != "SHOW_CONTEXT" {
				return fmt.Errorf("the command %q needs psql; name the script *.psql", line)
			}
			r.variables[words[1]] = words[2]
			continue
		}
		pending += line
		statements, rest := shell.Split(pending)
		if rest.Text != "" {
			continue
		}
		pending = ""
		for _, s := range statements {
			if err := r.execute(ctx, s); err != nil {
				return fmt.Errorf("%s: %w", s.Text, err)
			}
		}
	}
	if pending != "" {
		return fmt.Errorf("the script ends within the statement %.200q", pending)
	}
	return nil
}

func (r *runner) readLine() string {
	line := r.unread[0]
	r.unread = r.unread[1:]
	r.out.WriteString(line)
	return line
}

// execute runs a statement. An error of the server is output like any other.
func (r *runner) execute(ctx context.Context, s shell.Statement) error {
	frontend := r.conn.Frontend()
	frontend.Send(&pgproto3.Query{String: strings.ReplaceAll(s.Text, ":'dir'", "'"+r.directory+"'")})
	var rows []string // As in psql, they are shown only if the statement succeeds.
	for {
		if err := frontend.Flush(); err != nil {
			return err
		}
		message, err := r.conn.ReceiveMessage(ctx)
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
		data = append(data, line...)
	}
	return data
}

func (r *runner) print(text string) {
	for line := range strings.SplitSeq(strings.ReplaceAll(text, r.directory, ":dir"), "\n") {
		r.out.WriteString(strings.TrimSuffix(outputPrefix+" "+line, " ") + "\n")
	}
}

// formatRow quotes the values that would be invisible or ambiguous.
func formatRow(values [][]byte) string {
	isInvisible := func(c rune) bool { return c == utf8.RuneError || c != '\n' && !strconv.IsPrint(c) }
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
	if showContext == "always" || isError && showContext != "never" {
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
