package plpgsql

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// declarations compiles the DECLARE section of a block, and returns the variables that the block must initialize.
func (c *compiler) declarations() (declared []*variable) {
	for !c.peek().is("begin") {
		if c.accept("declare") {
			continue
		}
		if c.peek().is("<<") {
			c.failAt(c.peek(), pgerror.Syntax, "block label must be placed before DECLARE, not after")
		}
		line := c.lineOf(c.peek())
		var v *variable
		switch name := c.newName(); {
		case c.peek().is("alias") && c.peekAt(1).is("for"):
			c.alias(name)
		case c.peek().is("cursor", "scroll", "no"):
			v = c.cursorDeclaration(name)
		default:
			v = c.variableDeclaration(name)
		}
		if c.expect(";"); v != nil {
			v.initializing = location{line, "during statement block local variable initialization"}
			declared = append(declared, v)
		}
	}
	return declared
}

// newName compiles the name of a variable that is being declared.
func (c *compiler) newName() string {
	t := c.name()
	if c.names.local(t.Text) != nil {
		c.failNear(t, "duplicate declaration")
	}
	if shadowed, _ := c.names.find([]string{t.Text}); shadowed == nil || !c.validate || c.routine.Kind == Block {
		return t.Text
	}
	if severity := extraCheck(c.host, "shadowed_variables"); severity != "" {
		e := c.positioned(t,
			pgerror.Newf(pgerror.DuplicateAlias, "variable \"%s\" shadows a previously defined variable", t.Text))
		if severity != "ERROR" {
			e.Position, e.InternalPosition, e.InternalQuery = 0, e.Position, c.text
		}
		c.check(report(c.host, severity, e))
	}
	return t.Text
}

// alias compiles the rest of "name ALIAS FOR variable".
func (c *compiler) alias(name string) {
	c.next += 2
	v, names := c.peekVariable()
	if names == nil {
		c.failNear(c.peek(), "syntax error")
	}
	if v == nil {
		c.failAt(c.peek(), pgerror.UndefinedObject, "variable \"%s\" does not exist",
			c.textOf(span{c.next, c.next + 2*len(names) - 1}))
	}
	c.skipNames(names)
	c.bindName(name, v)
}

// variableDeclaration compiles the rest of "name [CONSTANT] type [COLLATE name] [NOT NULL] [:= expression]".
func (c *compiler) variableDeclaration(name string) *variable {
	constant := c.accept("constant")
	t := c.dataType()
	if at := c.peek(); c.accept("collate") {
		names := c.peekNames()
		if names == nil {
			c.failNear(c.peek(), "syntax error")
		}
		c.skipNames(names)
		if !t.IsCollatable() {
			c.failAt(at, pgerror.DatatypeMismatch, "collations are not supported by type %s", t.WithTypmod(-1))
		}
		var err error
		t, err = c.collate(t, names)
		c.check(err)
	} else if c.routine.Collation.IsDefault() {
		t = t.OrCollation(c.routine.Collation)
	} else {
		t = t.WithCollation(c.routine.Collation, false)
	}
	v := c.newVariable(name, c.variableType(name, t))
	at := c.peek()
	v.constant, v.notNull = constant, c.accept("not")
	if v.notNull {
		c.expect("null")
	}
	if c.accept(":=", "=", "default") {
		v.initial = c.expressionUntil(";")
	} else if v.notNull {
		c.failAt(at, pgerror.NullValueNotAllowed,
			"variable \"%s\" must have a default value, since it's declared NOT NULL", name)
	}
	c.bindName(name, v)
	return v
}

// collate returns a type with a collation that, as for a column, is not explicit.
func (c *compiler) collate(t *types.T, names []string) (*types.T, error) {
	collated, err := c.host.Collate(c.ctx, t, names)
	if err != nil {
		return nil, err
	}
	return t.WithCollation(collated.Collation, false), nil
}

// variableType returns t, or fails if a variable cannot have that type.
func (c *compiler) variableType(name string, t *types.T) *types.T {
	if t.IsPseudo() && t.OID != types.RecordOID && !(t.Elem != nil && t.Elem.IsNamedRow()) {
		c.fail(pgerror.Newf(pgerror.FeatureNotSupported, "variable \"%s\" has pseudo-type %s", name, t))
	}
	return t
}

// dataType compiles the name of a type, name%TYPE or name%ROWTYPE.
func (c *compiler) dataType() *types.T {
	first := c.peek()
	if names := c.peekNames(); names != nil && c.peekAt(2*len(names)-1).is("%") {
		c.skipNames(names)
		c.take()
		if c.expect("type", "rowtype").Text == "type" {
			return c.withArraySuffix(c.typeOfName(first, names))
		}
		t, err := c.host.RowType(c.ctx, names)
		c.check(err)
		return c.withArraySuffix(t)
	}
	s, depth := span{begin: c.next}, 0
	for ; !c.peek().is(";", "collate", "not", "=", ":=", "default") && (depth > 0 || !c.peek().is(",", ")")); c.next++ {
		switch t := c.peek(); {
		case t.isEnd() && depth > 0:
			c.failNear(t, "mismatched parentheses")
		case t.isEnd():
			c.failNear(t, "incomplete data type declaration")
		case t.is("("):
			depth++
		case t.is(")"):
			depth--
		}
	}
	s.end = c.next
	if s.begin == s.end {
		c.failNear(first, "missing data type declaration")
	}
	return c.namedType(first, c.textOf(s))
}

// typeNamePrefix begins the statement in which ParseTypeName parses a name.
const typeNamePrefix = "SELECT CAST(NULL AS "

// ParseTypeName parses the name of a type as it is written in a cast. It returns the errors of Host.Parse, and nil if
// the text is valid SQL but not just such a name.
func ParseTypeName(ctx context.Context, host Host, text string) (*parser.TypeName, error) {
	statements, err := host.Parse(ctx, typeNamePrefix+text+")")
	if err != nil || len(statements) != 1 {
		return nil, err
	}
	query, _ := statements[0].AST.(*parser.Select)
	if query == nil || len(query.Targets) != 1 {
		return nil, nil
	}
	cast, _ := query.Targets[0].Expression.(*parser.Cast)
	if cast == nil || cast.Type.SetOf {
		return nil, nil
	}
	return cast.Type, nil
}

// namedType resolves the text of a type's name, which begins at the token first.
func (c *compiler) namedType(first token, text string) *types.T {
	name, err := ParseTypeName(c.ctx, c.host, text)
	c.check(c.relocate(err, first, int32(len(typeNamePrefix))))
	if name == nil {
		c.failAt(first, pgerror.Syntax, "invalid type name \"%s\"", text)
	}
	t, err := c.host.ResolveType(c.ctx, name)
	c.check(c.relocate(err, first, 0))
	return t
}

// withArraySuffix compiles any [] or ARRAY after %TYPE or %ROWTYPE, whose type is t.
func (c *compiler) withArraySuffix(t *types.T) *types.T {
	if !c.peek().is("array", "[") {
		return t
	}
	if c.peek().is("array") {
		c.take()
	}
	for c.peek().is("[") {
		c.take()
		if !c.peek().isEnd() && strings.Trim(c.text[c.peek().Start:c.peek().End], "0123456789") == "" {
			c.take()
		}
		c.expect("]")
	}
	if t.Family == types.ArrayFamily && t.Domain == 0 {
		return t
	}
	array := types.ArrayTypeOf(t)
	if array == nil {
		c.fail(pgerror.Newf(pgerror.UndefinedObject, "could not find array type for data type %s", t))
	}
	return array
}

// typeOfName resolves name%TYPE, where the name is that of a variable or a column.
func (c *compiler) typeOfName(first token, names []string) *types.T {
	v, rest := c.names.find(names)
	var row *types.T
	switch {
	case v != nil && len(rest) == 0:
		return v.t
	case v != nil && len(rest) == 1:
		row = v.t
	case len(names) > 1:
		var err error
		if row, err = c.host.RowType(c.ctx, names[:len(names)-1]); pgerror.Code(err) != pgerror.UndefinedTable {
			c.check(err)
		}
	}
	if row != nil {
		column := names[len(names)-1]
		if i := slices.IndexFunc(row.Fields, func(f types.Field) bool { return f.Name == column }); i >= 0 {
			return row.Fields[i].Type
		}
	}
	// PostgreSQL 15 goes on to read the text as the name of a type, and so reports a syntax error.
	e := c.positioned(c.tokens[c.next-2], pgerror.New(pgerror.Syntax, `syntax error at or near "%"`))
	e.AddContext(fmt.Sprintf("invalid type name \"%s\"", c.text[first.Start:c.tokens[c.next-1].End]))
	c.fail(e)
	return nil
}

// initialize gives a variable its first value, each time that its block is entered.
func (f *frame) initialize(v *variable) error {
	s := &f.slots[v.slot]
	s.value, s.t, s.exclusive = types.DNull, v.t, false
	switch {
	case v.cursor != nil && f.host.Types().Version == types.Postgres15: // Later versions generate a name at OPEN.
		return f.store(v, types.String(v.name), v.t)
	case v.initial != nil && v.t.LiteralType().Typmod != v.t.InputType().Typmod:
		// Unlike in an assignment, an untyped literal is a text here, and this type would read the two differently.
		d, from, err := f.evaluate(v.initial, nil)
		if err != nil {
			return err
		}
		return f.assign(wholeTarget(v), d, from)
	case v.initial != nil:
		return f.assignExpression(wholeTarget(v), v.initial)
	case v.t.Domain != 0:
		return f.assign(wholeTarget(v), types.DNull, types.Unknown)
	}
	return nil
}
