// Package script parses and interprets scripts in the language of pgbench: SQL statements with :variables, and the
// commands \set, \gset, \aset, \if, \elif, \else, \endif and \sleep. See "Custom Scripts" in the manual of pgbench.
//
// The package performs no I/O. A Cursor evaluates the commands, and hands each statement and pause to its caller:
//
//	Parse ─→ Script ─ Start ─→ Cursor ─ Next ─→ Step ─→ the caller runs it ─→ Cursor.Store
package script

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/cairndb/cairn/cmd/shell"
	"github.com/cairndb/cairn/sql/parser/postgres"
)

// Script is a parsed script. It is immutable.
type Script struct {
	Name     string
	commands []command
}

type commandKind uint8

const (
	runSQL commandKind = iota
	set
	sleep
	jump // continues at target unless value is true
)

// command is an instruction of a script. Conditionals are compiled to jumps.
type command struct {
	kind  commandKind
	line  int
	text  string     // the statement of runSQL, or the variable of set
	value expression // nil for a jump without a condition
	// store is "gset" or "aset" if the result of runSQL goes to variables, whose names then begin with prefix.
	store, prefix string
	unit          time.Duration // of sleep
	target        int
}

// conditional is an \if whose \endif has not been parsed yet.
type conditional struct {
	line  int
	test  int   // the jump past the current branch, or -1 after \else
	exits []int // the jumps at the ends of the earlier branches
}

// parser holds the state of Parse.
type parser struct {
	script       *Script
	line         int             // the line that errors refer to
	pending      strings.Builder // the SQL since the last backslash command
	pendingLine  int             // the line on which it begins
	conditionals []conditional
}

// Parse parses a script, which must have at least one SQL statement. Errors begin with name and a line number. Only the
// server finds the errors within SQL statements.
func Parse(name, text string) (*Script, error) {
	if !utf8.ValidString(text) || strings.ContainsRune(text, 0) {
		return nil, fmt.Errorf("%s is not text in UTF-8", name)
	}
	text = strings.TrimPrefix(text, "\uFEFF") // Like psql, skip a byte order mark.
	p := &parser{script: &Script{Name: name}, pendingLine: 1}
	if err := p.parse(strings.Split(strings.ReplaceAll(text, "\r\n", "\n"), "\n")); err != nil {
		return nil, fmt.Errorf("%s:%d: %w", name, p.line, err)
	}
	if !slices.ContainsFunc(p.script.commands, func(c command) bool { return c.kind == runSQL }) {
		return nil, fmt.Errorf("%s has no SQL statement", name)
	}
	return p.script, nil
}

func (p *parser) parse(lines []string) error {
	for i := 0; i < len(lines); i++ {
		at := p.findBackslash(lines[i])
		if at < 0 {
			p.pending.WriteString(lines[i] + "\n")
			continue
		}
		p.pending.WriteString(lines[i][:at])
		open, err := p.addStatements()
		if err != nil {
			return err
		}
		p.line = i + 1
		text := lines[i][at+1:]
		for ; strings.HasSuffix(text, `\`) && i+1 < len(lines); i++ {
			text = strings.TrimSuffix(text, `\`) + " " + lines[i+1]
		}
		if err := p.addBackslashCommand(text, open); err != nil {
			return err
		}
		p.pendingLine = i + 2
	}
	if _, err := p.addStatements(); err != nil {
		return err
	}
	if len(p.conditionals) > 0 {
		p.line = p.conditionals[0].line
		return errors.New(`\if without \endif`)
	}
	return nil
}

// findBackslash returns the position of the first backslash in a line that is outside quotes and comments, or -1.
func (p *parser) findBackslash(line string) int {
	for at := range len(line) {
		if line[at] != '\\' {
			continue
		}
		text := p.pending.String() + line[:at+1]
		tokens, err := postgres.Tokens(text)
		if err == nil && len(tokens) > 0 && tokens[len(tokens)-1].End == len(text) {
			return at
		}
	}
	return -1
}

// addStatements adds the pending SQL to the script. open reports whether its last statement has no semicolon.
func (p *parser) addStatements() (open bool, err error) {
	text := p.pending.String()
	p.pending.Reset()
	statements, rest := shell.Split(text)
	if rest.Text != "" {
		statements = append(statements, rest)
	}
	counted := 0
	p.line = p.pendingLine
	for _, s := range statements {
		p.line, counted = p.line+strings.Count(text[counted:s.Offset], "\n"), s.Offset
		if s.ReadsInput {
			return false, errors.New("COPY FROM STDIN is not supported: use INSERT")
		}
		compacted, err := compact(s.Text)
		if err != nil {
			return false, err
		}
		if compacted != "" {
			p.add(command{kind: runSQL, text: compacted})
		}
	}
	return rest.Text != "", nil
}

// compact removes the comments, the line breaks between tokens and the final semicolon of a statement.
func compact(statement string) (string, error) {
	tokens, err := postgres.Tokens(statement)
	var b strings.Builder
	for i, t := range tokens {
		if i > 0 && tokens[i-1].End < t.Start {
			b.WriteByte(' ')
		}
		b.WriteString(statement[t.Start:t.End])
	}
	return strings.TrimSpace(strings.TrimSuffix(b.String(), ";")), err
}

// add appends a command and returns its position.
func (p *parser) add(c command) int {
	c.line = p.line
	p.script.commands = append(p.script.commands, c)
	return len(p.script.commands) - 1
}

// addBackslashCommand adds the command that follows a backslash. open is the result of addStatements.
func (p *parser) addBackslashCommand(text string, open bool) error {
	name, rest := cutWord(text)
	switch name = strings.ToLower(name); name {
	case "set":
		variable, rest := cutWord(rest)
		if !IsName(variable) {
			return fmt.Errorf(`\set needs the name of a variable, not %q`, variable)
		}
		value, err := parseExpression(rest)
		p.add(command{kind: set, text: variable, value: value})
		return err
	case "gset", "aset":
		if !open {
			return fmt.Errorf(`\%s must take the place of the semicolon of a query`, name)
		}
		if rest != "" && !IsName(rest) {
			return fmt.Errorf("%q cannot begin the name of a variable", rest)
		}
		query := &p.script.commands[len(p.script.commands)-1]
		query.store, query.prefix = name, rest
		return nil
	case "sleep":
		return p.addSleep(rest)
	case "if", "elif", "else", "endif":
		return p.addBranch(name, rest)
	}
	return fmt.Errorf(`the command \%s is not supported`, name)
}

// cutWord returns the first word of text and the rest, both without surrounding white space.
func cutWord(text string) (word, rest string) {
	text = strings.TrimSpace(text)
	if at := strings.IndexAny(text, " \t"); at >= 0 {
		return text[:at], strings.TrimSpace(text[at:])
	}
	return text, ""
}

var sleepUnits = map[string]time.Duration{
	"us": time.Microsecond, "ms": time.Millisecond, "s": time.Second, "": time.Second,
}

func (p *parser) addSleep(arguments string) error {
	amount, unit := cutWord(arguments)
	if digits := len(amount) - len(strings.TrimLeft(amount, "0123456789")); digits > 0 && unit == "" {
		amount, unit = amount[:digits], amount[digits:]
	}
	value, err := parseExpression(amount)
	scale := sleepUnits[strings.ToLower(unit)]
	if err != nil || scale == 0 {
		return errors.New(`\sleep needs an integer or a variable, and then us, ms or s`)
	}
	p.add(command{kind: sleep, value: value, unit: scale})
	return nil
}

// addBranch adds \if, \elif, \else or \endif.
func (p *parser) addBranch(name, condition string) error {
	if name == "if" {
		p.conditionals = append(p.conditionals, conditional{line: p.line})
	} else if len(p.conditionals) == 0 {
		return fmt.Errorf(`\%s without \if`, name)
	}
	c := &p.conditionals[len(p.conditionals)-1]
	if name == "elif" || name == "else" {
		if c.test < 0 {
			return fmt.Errorf(`\%s after \else`, name)
		}
		c.exits = append(c.exits, p.add(command{kind: jump}))
	}
	commands := p.script.commands
	if name != "if" && c.test >= 0 {
		commands[c.test].target = len(commands)
	}
	if name == "if" || name == "elif" {
		value, err := parseExpression(condition)
		c.test = p.add(command{kind: jump, value: value})
		return err
	}
	if condition != "" {
		return fmt.Errorf(`\%s takes no argument`, name)
	}
	c.test = -1
	if name == "endif" {
		for _, exit := range c.exits {
			commands[exit].target = len(commands)
		}
		p.conditionals = p.conditionals[:len(p.conditionals)-1]
	}
	return nil
}
