package plpgsql

import (
	"fmt"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// conditional is IF or CASE. It runs the first branch whose condition is true.
type conditional struct {
	location
	// operand is the expression of "CASE operand WHEN …", or nil. Its value is stored in the variable hidden, which the
	// conditions compare with their lists.
	operand  *expression
	hidden   *variable
	branches []branch
	// otherwise is the ELSE branch. mustMatch is set for a CASE without one.
	otherwise []statement
	mustMatch bool
}

type branch struct {
	condition *expression
	body      []statement
}

func (c *compiler) ifStatement() statement {
	s := &conditional{location: c.at(c.take(), "IF")}
	for more := true; more; more = c.accept("elsif", "elseif") {
		condition := c.expressionUntil("then")
		c.take()
		s.branches = append(s.branches, branch{condition, c.statements()})
	}
	if c.accept("else") {
		s.otherwise = c.statements()
	}
	c.expect("end")
	c.expect("if")
	c.expect(";")
	return s
}

func (c *compiler) caseStatement() statement {
	s := &conditional{location: c.at(c.take(), "CASE")}
	outer := c.names
	if !c.peek().is("when") {
		s.operand = c.expressionUntil("when")
		s.hidden = c.declare(fmt.Sprintf("__Case__Variable_%d__", len(c.routine.variables)), types.Text)
	}
	for c.accept("when") {
		var condition *expression
		if list := c.skipUntil("expression", "then"); s.operand == nil {
			condition = c.expressionOf(list)
		} else {
			c.expressionOf(list) // This reports a syntax error in the list as it was written.
			text := fmt.Sprintf(`"%s" IN (%s)`, s.hidden.name, c.textOf(list))
			condition = c.prepare(c.tokens[list.begin], selectSource(Expression, text, text))
		}
		c.take()
		s.branches = append(s.branches, branch{condition, c.statements()})
	}
	s.mustMatch = !c.accept("else")
	if !s.mustMatch {
		s.otherwise = c.statements()
	}
	c.expect("end")
	c.expect("case")
	c.expect(";")
	c.names = outer
	return s
}

func (s *conditional) run(f *frame) (flow, error) {
	if s.operand != nil {
		d, t, err := f.evaluate(s.operand, nil)
		if err == nil { // As in PostgreSQL, the variable has the collation of the call, and not that of the operand.
			err = f.store(s.hidden, d, t.WithCollation(f.routine.Collation, false))
		}
		if err != nil {
			return proceed, err
		}
	}
	for i := range s.branches {
		if ok, err := f.isTrue(s.branches[i].condition); err != nil {
			return proceed, err
		} else if ok {
			return f.run(s.branches[i].body)
		}
	}
	if s.mustMatch {
		return proceed, pgerror.New(caseNotFound, "case not found").WithHint("CASE statement is missing ELSE part.")
	}
	return f.run(s.otherwise)
}

// exit is EXIT or CONTINUE.
type exit struct {
	location
	flow      flow
	target    *construct
	condition *expression // nil if there is no WHEN
}

func (c *compiler) exit() statement {
	first := c.take()
	s := &exit{location: c.at(first, strings.ToUpper(first.Text)), flow: exited}
	if first.Text == "continue" {
		s.flow = continued
	}
	label := c.peek()
	if label.isName() {
		c.take()
	}
	if c.accept("when") {
		s.condition = c.expressionUntil(";")
	}
	c.expect(";")
	for n := c.names; n != nil; n = n.outer {
		switch isLoop := n.construct != nil && n.construct.isLoop; {
		case n.variable != nil, label.isName() && n.name != label.Text, !label.isName() && !isLoop:
		case s.flow == continued && !isLoop:
			c.failAt(label, pgerror.Syntax, "block label \"%s\" cannot be used in CONTINUE", label.Text)
		default:
			s.target = n.construct
			return s
		}
	}
	switch {
	case label.isName():
		c.failAt(label, pgerror.Syntax,
			"there is no label \"%s\" attached to any block or loop enclosing this statement", label.Text)
	case s.flow == continued:
		c.failAt(first, pgerror.Syntax, "CONTINUE cannot be used outside a loop")
	}
	c.failAt(first, pgerror.Syntax, "EXIT cannot be used outside a loop, unless it has a label")
	return nil
}

func (s *exit) run(f *frame) (flow, error) {
	if s.condition != nil {
		if ok, err := f.isTrue(s.condition); err != nil || !ok {
			return proceed, err
		}
	}
	f.target = s.target
	return s.flow, nil
}
