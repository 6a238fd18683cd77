package plpgsql

import (
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
)

// variable is the declaration of a variable or parameter.
type variable struct {
	name string
	slot int
	// t is the declared type. A variable of the type record takes the type of each row that is assigned to it.
	t                 *types.T
	constant, notNull bool
	initial           *expression // nil for NULL
	cursor            *boundCursor
	// initializing is the place of the declaration, for errors in the initial value.
	initializing location
}

func (v *variable) isRow() bool    { return v.t.Family == types.TupleFamily }
func (v *variable) isRecord() bool { return v.t.OID == types.RecordOID }

// namespace is the list of names that are visible at one place in a routine, the latest first. It is immutable, so each
// expression keeps the namespace in which it was written. The nil namespace is empty.
type namespace struct {
	outer *namespace
	// name is the name of a variable or, if variable is nil, the label of a block or loop that begins here. Such a
	// label may be empty.
	name     string
	variable *variable
	// construct is the block or loop. It is nil for the scope of the routine's parameters.
	construct *construct
}

// construct identifies a block or a loop as the target of EXIT and CONTINUE.
type construct struct{ isLoop bool }

// local returns the variable with a name in the innermost scope, or nil.
func (n *namespace) local(name string) *variable {
	for ; n != nil && n.variable != nil; n = n.outer {
		if n.name == name {
			return n.variable
		}
	}
	return nil
}

// label returns the entry that begins the innermost scope.
func (n *namespace) label() *namespace {
	for n.variable != nil {
		n = n.outer
	}
	return n
}

// find resolves the beginning of a dotted name to a variable, and returns the remaining names. A variable that is not a
// row matches only if no names remain, so that it does not hide a table or label of the same name.
func (n *namespace) find(names []string) (*variable, []string) {
	for n != nil {
		if v := n.local(names[0]); v != nil && (len(names) == 1 || v.isRow()) {
			return v, names[1:]
		}
		label := n.label()
		if len(names) > 1 && label.name == names[0] {
			if v := n.local(names[1]); v != nil && (len(names) == 2 || v.isRow()) {
				return v, names[2:]
			}
		}
		n = label.outer
	}
	return nil, nil
}

// Lookup implements bind.Variables for the namespace of the statement that is running.
func (f *frame) Lookup(names []string) (r bind.VariableReference, rest []string, ok bool) {
	v, rest := f.names.find(names)
	if v == nil {
		return r, nil, false
	}
	r.Slot = v.slot
	if len(rest) > 0 {
		r.Field, rest = rest[0], rest[1:]
	}
	return r, rest, true
}

// Conflict implements bind.Variables.
func (f *frame) Conflict() bind.Conflict { return f.routine.conflict }

// beginScope begins the scope of a block or loop, and returns the namespace to restore at its end.
func (c *compiler) beginScope(label string, of *construct) (outer *namespace) {
	outer = c.names
	c.names = &namespace{outer: outer, name: label, construct: of}
	return outer
}

// newVariable allocates a variable without making it visible.
func (c *compiler) newVariable(name string, t *types.T) *variable {
	v := &variable{name: name, slot: len(c.routine.variables), t: t}
	c.routine.variables = append(c.routine.variables, v)
	return v
}

func (c *compiler) bindName(name string, v *variable) {
	c.names = &namespace{outer: c.names, name: name, variable: v}
}

// declare adds a variable to the innermost scope.
func (c *compiler) declare(name string, t *types.T) *variable {
	v := c.newVariable(name, t)
	c.bindName(name, v)
	return v
}
