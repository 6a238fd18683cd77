package script

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"regexp"
	"time"
)

// Variables holds the values of variables by name.
type Variables map[string]Value

const namePattern = `[A-Za-z_\x{80}-\x{10FFFF}][\w\x{80}-\x{10FFFF}]*`

var (
	wholeName = regexp.MustCompile(`^` + namePattern + `$`)
	// reference matches a variable, or a cast such as ::int, which is not one.
	reference = regexp.MustCompile(`::+|:` + namePattern)
)

// IsName reports whether text can be the name of a variable.
func IsName(text string) bool { return wholeName.MatchString(text) }

// Cursor is one execution of a script. It is not safe for concurrent use.
type Cursor struct {
	// Variables are the current values. The cursor changes the map.
	Variables Variables

	script *Script
	next   int
	random rand.PCG
}

// Start begins an execution with a copy of the variables. The two seeds determine its random numbers.
func (s *Script) Start(variables Variables, seed1, seed2 uint64) *Cursor {
	c := &Cursor{Variables: Variables{}, script: s, random: *rand.NewPCG(seed1, seed2)}
	maps.Copy(c.Variables, variables)
	return c
}

// Clone returns a cursor that continues from the same position with the same variables and random numbers.
func (c *Cursor) Clone() *Cursor {
	clone := *c
	clone.Variables = maps.Clone(c.Variables)
	return &clone
}

// Step is a statement or a pause, which the caller of Next must carry out.
type Step struct {
	// SQL is a statement with the values of its variables. It is empty for a pause.
	SQL   string
	Pause time.Duration

	script  *Script
	command *command
}

// Position returns the name of the script and the line of the step, as in "transfer.sql:4".
func (s *Step) Position() string { return fmt.Sprintf("%s:%d", s.script.Name, s.command.line) }

// Stores reports whether the statement ends with \gset or \aset.
func (s *Step) Stores() bool { return s.command.store != "" }

// Next evaluates commands up to the next step. It returns nil at the end of the script. Errors begin with a position.
func (c *Cursor) Next() (*Step, error) {
	for c.next < len(c.script.commands) {
		step := &Step{script: c.script, command: &c.script.commands[c.next]}
		c.next++
		if err := c.evaluate(step); err != nil {
			return nil, fmt.Errorf("%s: %w", step.Position(), err)
		}
		if kind := step.command.kind; kind == runSQL || kind == sleep {
			return step, nil
		}
	}
	return nil, nil
}

func (c *Cursor) evaluate(step *Step) (err error) {
	command := step.command
	var v Value
	if command.value != nil {
		if v, err = command.value(&environment{c.Variables, rand.New(&c.random)}); err != nil {
			return err
		}
	}
	switch command.kind {
	case runSQL:
		// As in pgbench, variables are also replaced within quotes, and an unknown one is left alone.
		step.SQL = reference.ReplaceAllStringFunc(command.text, func(text string) string {
			if v, ok := c.Variables[text[1:]]; ok {
				return v.String()
			}
			return text
		})
	case set:
		c.Variables[command.text] = v
	case sleep:
		amount, err := v.toInteger()
		if err != nil {
			return err
		}
		if amount < 0 || amount > math.MaxInt32 {
			return fmt.Errorf(`the time %d of \sleep is out of range`, amount)
		}
		step.Pause = time.Duration(amount) * command.unit
	case jump:
		if !v.isTrue() {
			c.next = command.target
		}
	}
	return nil
}

// Store carries out the \gset or \aset of a statement, if it has one. The statement has returned count rows, of which
// last is the last. \gset needs exactly one row.
func (c *Cursor) Store(step *Step, columns []string, last []Value, count int) error {
	if step.command.store == "gset" && count != 1 {
		return fmt.Errorf(`%s: \gset needs one row, but the query returned %d`, step.Position(), count)
	}
	if !step.Stores() || count == 0 {
		return nil
	}
	for i, column := range columns {
		name := step.command.prefix + column
		if !IsName(name) {
			return fmt.Errorf("%s: %q cannot be the name of a variable: rename the column with AS",
				step.Position(), name)
		}
		c.Variables[name] = last[i]
	}
	return nil
}
