package plpgsql

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// block is [DECLARE …] BEGIN … [EXCEPTION …] END.
type block struct {
	location
	construct
	declared []*variable
	body     []statement
	handlers []handler
	// sqlstate and sqlerrm are the variables of the handlers.
	sqlstate, sqlerrm *variable
}

// handler is WHEN conditions THEN statements.
type handler struct {
	// conditions are SQLSTATEs, or others. One that ends in 000 stands for its whole class.
	conditions []string
	body       []statement
}

// others is the condition that matches any error but a cancellation or a failed assertion.
const others = "others"

func (c *compiler) block(label string) *block {
	b := &block{}
	outer := c.beginScope(label, &b.construct)
	if c.peek().is("declare") {
		b.declared = c.declarations()
	}
	b.location = c.at(c.expect("begin"), "statement block")
	b.body = c.statements()
	if c.accept("exception") {
		b.sqlstate, b.sqlerrm = c.declare("sqlstate", types.Text), c.declare("sqlerrm", types.Text)
		b.sqlstate.constant, b.sqlerrm.constant = true, true
		for len(b.handlers) == 0 || c.peek().is("when") {
			b.handlers = append(b.handlers, c.handler())
		}
	}
	c.expect("end")
	c.endLabel(label)
	c.names = outer
	return b
}

func (c *compiler) handler() (h handler) {
	c.expect("when")
	for more := true; more; more = c.accept("or") {
		switch name := c.name().Text; name {
		case others:
			h.conditions = append(h.conditions, others)
		case "sqlstate":
			h.conditions = append(h.conditions, c.sqlstate())
		default:
			codes, err := conditionCodes(name)
			c.check(err)
			h.conditions = append(h.conditions, codes...)
		}
	}
	c.expect("then")
	h.body = c.statements()
	return h
}

func (h *handler) matches(code string) bool {
	return slices.ContainsFunc(h.conditions, func(condition string) bool {
		if condition == others {
			return code != pgerror.QueryCanceled && code != assertFailure
		}
		return condition == code || (strings.HasSuffix(condition, "000") && condition[:2] == code[:2])
	})
}

func (b *block) run(f *frame) (next flow, err error) {
	for _, v := range b.declared {
		f.at = &v.initializing
		if err := f.initialize(v); err != nil {
			return proceed, err
		}
	}
	if b.handlers == nil {
		next, err = f.run(b.body)
	} else {
		next, err = b.runWithHandlers(f)
	}
	if next == exited && f.target == &b.construct {
		next = proceed
	}
	return next, err
}

// runWithHandlers runs the body in a subtransaction. After an error, the variables keep the values that they had at
// that moment, whereas the changes to the database are undone.
func (b *block) runWithHandlers(f *frame) (next flow, err error) {
	f.at = &b.location
	caught, err := f.host.Subtransaction(f.ctx, func() (err error) {
		next, err = f.run(b.body)
		return err
	})
	if caught == nil {
		return next, err
	}
	i := slices.IndexFunc(b.handlers, func(h handler) bool { return h.matches(caught.Code) })
	if i < 0 {
		return proceed, caught
	}
	if err := f.store(b.sqlstate, types.String(caught.Code), types.Text); err != nil {
		return proceed, err
	}
	if err := f.store(b.sqlerrm, types.String(caught.Message), types.Text); err != nil {
		return proceed, err
	}
	bytes := caught.Size()
	if err := f.host.Memory().Grow(bytes); err != nil {
		return proceed, err
	}
	defer f.host.Memory().Shrink(bytes)
	outer := f.handling
	f.handling = caught
	next, err = f.run(b.handlers[i].body)
	f.handling = outer
	return next, err
}
