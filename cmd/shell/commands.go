package shell

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
)

// Help lists the backslash commands.
const Help = `  \l, \dn, \du        list databases, schemas or roles
  \d, \dt, \dv, \di   list relations, tables, views or indexes
  \d NAME             describe a relation
  \c DATABASE         connect to another database
  \i FILE             run the statements in a file
  \x [on|off]         print one column per line
  \timing [on|off]    print the duration of each statement
  \?, help            show this list
  \q, exit, quit      quit
`

// words maps the commands that a terminal also accepts without a backslash to their usual form.
var words = map[string]string{"help": `\?`, "exit": `\q`, "quit": `\q`}

var errQuit = errors.New("quit")

const listRelations = `SELECT nspname AS schema, relname AS name,
		CASE WHEN relkind = 'v' THEN 'view' WHEN relkind = 'm' THEN 'materialized view'
			WHEN relkind = 'S' THEN 'sequence' WHEN relkind = ANY ('{i,I}') THEN 'index' ELSE 'table' END AS type,
		pg_catalog.pg_get_userbyid(relowner) AS owner
	FROM pg_catalog.pg_class JOIN pg_catalog.pg_namespace n ON n.oid = relnamespace
	WHERE nspname !~ '^pg_(catalog|toast)' AND nspname <> 'information_schema' AND relkind = ANY ('{%s}')
	ORDER BY 1, 2`

var listings = map[string]string{
	`\d`:  fmt.Sprintf(listRelations, "r,p,v,m,S"),
	`\dt`: fmt.Sprintf(listRelations, "r,p"),
	`\dv`: fmt.Sprintf(listRelations, "v,m"),
	`\di`: fmt.Sprintf(listRelations, "i,I"),
	`\l`:  `SELECT datname AS name, pg_catalog.pg_get_userbyid(datdba) AS owner FROM pg_catalog.pg_database ORDER BY 1`,
	`\dn`: `SELECT nspname AS name, pg_catalog.pg_get_userbyid(nspowner) AS owner FROM pg_catalog.pg_namespace
		WHERE nspname !~ '^pg_' AND nspname <> 'information_schema' ORDER BY 1`,
	`\du`: `SELECT rolname AS name, rolcanlogin AS login, rolsuper AS superuser FROM pg_catalog.pg_roles
		WHERE rolname !~ '^pg_' ORDER BY 1`,
}

const describeRelation = `SELECT attname AS column, pg_catalog.format_type(atttypid, atttypmod) AS type,
		NOT attnotnull AS nullable, pg_catalog.pg_get_expr(adbin, adrelid) AS default
	FROM pg_catalog.pg_attribute LEFT JOIN pg_catalog.pg_attrdef ON adrelid = attrelid AND adnum = attnum
	WHERE attrelid = %[1]s AND attnum > 0 AND NOT attisdropped ORDER BY attnum;
	SELECT pg_catalog.pg_get_constraintdef(oid) AS "constraints and indexes" FROM pg_catalog.pg_constraint
	WHERE conrelid = %[1]s
	UNION ALL SELECT pg_catalog.pg_get_indexdef(indexrelid) FROM pg_catalog.pg_index
	WHERE indrelid = %[1]s AND NOT indisprimary`

var operator = regexp.MustCompile(` ([=<>!~]+) `)

// qualify makes one of the queries above use only built-in operators. Otherwise another user could create an operator
// that the query would call with the privileges of this one. IN and the short form of CASE cannot be qualified.
func qualify(query string) string {
	return operator.ReplaceAllString(query, " OPERATOR(pg_catalog.$1) ")
}

// command runs a line that begins with a backslash.
func (s *shell) command(ctx context.Context, line string) error {
	name, argument, _ := strings.Cut(strings.TrimSuffix(strings.TrimSpace(line), ";"), " ")
	argument = strings.TrimSpace(argument)
	switch {
	case name == `\restrict` || name == `\unrestrict`:
		return s.restrict(name == `\restrict`, argument)
	case s.restrictionKey != "":
		return fmt.Errorf(`%s is not allowed before \unrestrict`, name)
	case name == `\q`:
		return errQuit
	case name == `\?`:
		_, err := fmt.Fprint(s.options.Out, Help)
		return err
	case name == `\x`:
		return s.toggle("Expanded display", &s.printer.expanded, argument)
	case name == `\timing`:
		return s.toggle("Timing", &s.timing, argument)
	case (name == `\c` || name == `\connect`) && argument != "":
		config := s.config.Copy()
		config.Database = argument
		return s.connect(ctx, config)
	case name == `\i` && argument != "":
		return s.include(ctx, argument)
	case name == `\d` && argument != "":
		relation := "E'" + strings.NewReplacer(`\`, `\\`, "'", "''").Replace(argument) + "'::pg_catalog.regclass"
		return s.execute(ctx, Statement{Text: fmt.Sprintf(qualify(describeRelation), relation)}, nil)
	case listings[name] != "" && argument == "":
		return s.execute(ctx, Statement{Text: qualify(listings[name])}, nil)
	}
	return fmt.Errorf(`invalid command %s; \? lists the commands`, strings.TrimSpace(line))
}

// restrict disables or enables the other commands, as the output of pg_dump demands.
func (s *shell) restrict(begin bool, key string) error {
	switch {
	case begin && key != "" && s.restrictionKey == "":
		s.restrictionKey = key
	case !begin && key == s.restrictionKey:
		s.restrictionKey = ""
	default:
		return errors.New(`\restrict and \unrestrict must alternate and have the same key`)
	}
	return nil
}

func (s *shell) toggle(name string, setting *bool, argument string) error {
	if argument != "" && argument != "on" && argument != "off" {
		return fmt.Errorf("%q is neither on nor off", argument)
	}
	*setting = argument == "on" || (argument == "" && !*setting)
	if *setting {
		s.printer.Notice(name + " is on.")
	} else {
		s.printer.Notice(name + " is off.")
	}
	return nil
}

const maxIncludeDepth = 16

func (s *shell) include(ctx context.Context, name string) error {
	if s.depth == maxIncludeDepth {
		return errors.New("files are nested too deeply")
	}
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	s.depth++
	defer func() { s.depth-- }()
	in := newScript(file)
	if err := s.read(ctx, in, in); err != nil {
		return fmt.Errorf("%s:%d: %w", name, in.lines, err)
	}
	return nil
}
