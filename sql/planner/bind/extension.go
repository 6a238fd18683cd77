package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file finds the built-in members of extensions that a name can mean. See catalog/extension.go.

// membersOf returns those of the functions or operators that belong to an extension.
func membersOf(e *types.Extension, members []*types.Overload) []*types.Overload {
	return slices.DeleteFunc(slices.Clone(members), func(o *types.Overload) bool { return o.OID.Extension() != e })
}

// memberFunctions returns the functions of extensions that the call e can mean.
func (b *binder) memberFunctions(e *parser.Call) ([]*types.Overload, error) {
	members, err := b.membersNamedBy(e)
	for i := 0; i < len(members) && err == nil; i++ {
		members[i], err = catalog.MemberAsAltered(b.ctx, b.c.Resolver, members[i])
	}
	return members, err
}

func (b *binder) membersNamedBy(e *parser.Call) ([]*types.Overload, error) {
	members, schema := types.MemberFunctions(e.Names[len(e.Names)-1]), ""
	switch {
	case len(members) == 0 || b.c.Resolver == nil:
		return nil, nil
	case b.stored != nil:
		return membersOf(b.calledFunction(e).Extension(), members), nil
	case e.BuiltIn:
		return nil, nil
	case len(e.Names) > 1:
		schema = e.Names[len(e.Names)-2]
	}
	return catalog.VisibleMembers(b.ctx, b.c.Resolver, schema, members)
}

// refuseLackingMember fails with 0A000 if a call names a function of an installed extension that Cairn lacks.
func (b *binder) refuseLackingMember(e *parser.Call) error {
	name := e.Names[len(e.Names)-1]
	extension := types.LackingIn(name)
	if extension == nil || b.c.Resolver == nil {
		return nil
	}
	installed, err := catalog.ExtensionNamed(b.ctx, b.c.Resolver, extension.Name)
	if installed == nil {
		return err
	}
	return b.unsupported(e.Position, "the function "+name+" of "+extension.Name)
}

// memberTypeCalled returns the type of an extension if the call e stands for a cast to it, as ltree('a.b') does.
func (b *binder) memberTypeCalled(e *parser.Call, values []plan.Scalar) *types.T {
	member, ok := types.MemberType(e.Names[len(e.Names)-1])
	isPlainCall := len(values) == 1 && !e.Variadic && e.ArgumentNames == nil
	if !ok || !isPlainCall || e.BuiltIn || b.stored != nil {
		return nil
	}
	if !isUnknown(values[0]) && values[0].Type().Category != 'S' {
		return nil
	}
	if t, err := b.typeName(&parser.TypeName{Position: e.Position, Names: e.Names}); err == nil && t == member {
		return t
	}
	return nil
}

// isHidden reports whether the name of an operator of pg_catalog would mean one of a user or an extension for the same
// operands, as @> does for integer arrays once intarray is installed.
func isHidden(c *Context, f *types.Bound) bool {
	if !isBuiltInOperator(f) {
		return false
	}
	defined, _ := catalog.DefinitionsNamed[*catalog.Operator](c.Ctx, c.Resolver, catalog.Name{Object: f.Name})
	if hides(c, defined, (*catalog.Operator).Overload, f) {
		return true
	}
	if len(f.Args) != 2 || !slices.ContainsFunc(f.Overload.Args, (*types.T).IsPolymorphic) {
		return false
	}
	visible, _ := catalog.VisibleMembers(c.Ctx, c.Resolver, "", types.MemberOperators(f.Name))
	return slices.ContainsFunc(visible, func(o *types.Overload) bool {
		return slices.EqualFunc(o.Args, f.Args, func(a, b *types.T) bool { return a.OID == b.OID })
	})
}
