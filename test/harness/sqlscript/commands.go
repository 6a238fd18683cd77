package sqlscript

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
)

var (
	// finalCommand matches a command that ends a statement in place of the semicolon.
	finalCommand = regexp.MustCompile(`\\(gset|gexec|gdesc|g /dev/null)\n$`)
	// psqlCommand matches the commands that are left to psql. They must change nothing, because the rest of the script
	// also runs without them.
	psqlCommand = regexp.MustCompile(`(?m)^\\(d\w*|l|sf|sv|!)[+\s]|\\gdesc$`)
	variable    = regexp.MustCompile(`::|:\w+|:'\w+'`)
)

// UsesPsql reports whether a script has commands that run only with Options.Psql.
func UsesPsql(script string) bool { return psqlCommand.MatchString(script) }

// expand replaces the variables that are set. Unlike psql, it also does so within quotes and in the data of COPY.
func (r *runner) expand(text string) string {
	return variable.ReplaceAllStringFunc(text, func(reference string) string {
		value, isSet := r.variables[strings.Trim(reference, ":'")]
		switch {
		case !isSet:
			return reference
		case reference[1] == '\'':
			return "'" + strings.ReplaceAll(value, "'", "''") + "'"
		}
		return value
	})
}

// runCommand runs a line that begins with a backslash.
func (r *runner) runCommand(line string) {
	switch command, arguments, _ := strings.Cut(strings.TrimSpace(line), " "); command {
	case `\set`:
		name, value, _ := strings.Cut(arguments, " ")
		r.variables[name] = strings.Trim(value, "'")
	case `\c`:
		if arguments != "" {
			r.config.Database = arguments
		}
		r.disconnect()
		r.connect()
	default:
		r.t.Fatalf("scripts cannot use the command %s", line)
	}
}

func (r *runner) connect() {
	conn, err := pgconn.ConnectConfig(r.ctx, r.config)
	must(r.t, err)
	r.conn, r.variables["DBNAME"] = conn, r.config.Database
}

// disconnect waits until the server has closed the connection, by when it has dropped the temporary tables.
func (r *runner) disconnect() {
	r.conn.Frontend().Send(&pgproto3.Terminate{})
	for err := r.conn.Frontend().Flush(); err == nil; {
		_, err = r.conn.ReceiveMessage(r.ctx)
	}
	r.conn.Close(context.Background())
}

// useResult runs a query that ends with a finalCommand, and prints only its error.
func (r *runner) useResult(query, command string) {
	results, err := r.conn.Exec(r.ctx, query).ReadAll()
	if err != nil {
		r.print(err.Error())
		return
	}
	result := results[len(results)-1]
	if command == "gset" && len(result.Rows) != 1 {
		r.print(fmt.Sprintf(`\gset needs one row, not %d`, len(result.Rows)))
	}
	for _, row := range result.Rows {
		for i, value := range row {
			switch command {
			case "gset":
				r.variables[result.FieldDescriptions[i].Name] = string(value)
			case "gexec":
				r.runStatement(string(value))
			}
		}
	}
}
