package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

func invalidObject(format string, args ...any) *pgerror.Error {
	return pgerror.Newf(pgerror.InvalidObjectDefinition, format, args...)
}

// newCast returns an explicit cast through text.
func (env *Env) newCast(from, to *types.T) *catalog.Cast {
	c := &catalog.Cast{
		DefinitionHeader: env.newDefinition(catalog.CastName, catalog.PgCatalogSchemaID),
		Source:           catalog.StoredTypeOf(from), Target: catalog.StoredTypeOf(to), Context: types.ExplicitCast,
	}
	c.Owner = ""
	return c
}

func (env *Env) findCast(ctx context.Context, n parser.ObjectName) (object, error) {
	ends, err := env.parameterTypes(ctx, n.Parameters)
	if err != nil {
		return object{}, err
	}
	d, err := catalog.DefinitionTaking(ctx, env.catalog, catalog.CastKind, catalog.Name{Object: catalog.CastName},
		ends...)
	switch {
	case d != nil:
		return objectOf(d), nil
	case err == nil && types.HasCast(ends[0].DeclaredOID(), ends[1].DeclaredOID()):
		err = pgerror.Unsupported("changing a built-in cast")
	}
	return object{}, cmp.Or[error](err, pgerror.Newf(pgerror.UndefinedObject,
		"cast from type %s to type %s does not exist", ends[0].SignatureName(), ends[1].SignatureName()))
}

func (env *Env) createCast(ctx context.Context, s *parser.CreateCast) error {
	var ends [2]*types.T
	for i, n := range []*parser.TypeName{s.Source, s.Target} {
		t, err := env.usableFunctionType(ctx, n)
		if err != nil {
			return err
		}
		role := [...]string{"source", "target"}[i]
		ends[i] = t
		if t.IsPseudo() {
			return pgerror.Newf(pgerror.WrongObjectType, "%s data type %s is a pseudo-type", role, writtenType(n))
		}
		if t.Domain != 0 && (i == 0 || ends[0].Domain == 0) {
			env.warn(pgerror.Newf(pgerror.WrongObjectType, "cast will be ignored because the %s data type is a domain",
				role))
		}
	}
	from, to := ends[0], ends[1]
	f := env.newCast(from, to)
	if s.Implicit {
		f.Context = types.ImplicitCast
	} else if s.Assignment {
		f.Context = types.AssignmentCast
	}
	f.ResolveTypesIn(env.catalog.TypeSet())
	err := env.requireOwnerOfCast(ctx, objectOf(f))
	if err == nil && s.Function.Name != "" {
		f.Function, err = env.castFunction(ctx, s, from, to)
	} else if err == nil && !s.InOut {
		err = env.refuseBinaryCast(from, to)
	}
	if err != nil {
		return err
	}
	if sameDeclaredType(from, to) {
		if len(s.Parameters) > 1 {
			return pgerror.Unsupported("a user-defined length coercion cast")
		}
		return invalidObject("source data type and target data type are the same")
	}
	if old, err := definitionLike(ctx, env, f); err != nil {
		return err
	} else if old != nil || types.HasCast(from.DeclaredOID(), to.DeclaredOID()) {
		return pgerror.Newf(pgerror.DuplicateObject, "cast from type %s to type %s already exists",
			from.SignatureName(), to.SignatureName())
	}
	return env.createDefinition(ctx, f)
}

// requireOwnerOfCast returns error 42501 unless the user owns the source or the target type of a cast.
func (env *Env) requireOwnerOfCast(ctx context.Context, o object) error {
	f := o.holder.(*catalog.Cast)
	from, to := f.Source, f.Target
	for _, stored := range []catalog.StoredType{from, to} {
		t, err := f.LoadType(stored)
		if err != nil || env.auth.rights.Superuser() {
			return err
		}
		if t.Domain == 0 && t.Elem != nil {
			t = t.Elem
		}
		if id := catalog.ID(t.DeclaredOID()); id >= catalog.FirstUserID {
			if d, err := env.catalog.RelationByID(ctx, id); err != nil || (d != nil && env.auth.rights.Owns(d)) {
				return err
			}
		}
	}
	return notPermitted("must be owner of type %s or type %s", f.TypeName(from), f.TypeName(to))
}

// refuseBinaryCast returns the error for CREATE CAST … WITHOUT FUNCTION. The types that PostgreSQL accepts there have
// the same bytes on its disk, which says nothing about their values in Cairn.
func (env *Env) refuseBinaryCast(from, to *types.T) error {
	switch {
	case !env.auth.rights.Superuser():
		return notPermitted("must be superuser to create a cast WITHOUT FUNCTION")
	case from.Size != to.Size:
		return invalidObject("source and target data types are not physically compatible")
	case from.Family == types.TupleFamily || to.Family == types.TupleFamily:
		return invalidObject("composite data types are not binary-compatible")
	case from.IsEnum() || to.IsEnum():
		return invalidObject("enum data types are not binary-compatible")
	case from.Elem != nil || to.Elem != nil:
		return invalidObject("array data types are not binary-compatible")
	case from.Domain != 0 || to.Domain != 0:
		return invalidObject("domain data types must not be marked binary-compatible")
	}
	return pgerror.Unsupported("CREATE CAST … WITHOUT FUNCTION")
}

// castFunction finds and checks the function of a new cast.
func (env *Env) castFunction(ctx context.Context, s *parser.CreateCast, from, to *types.T) (types.OID, error) {
	args, err := env.parameterTypes(ctx, s.Parameters)
	if err != nil {
		return 0, err
	}
	if s.Parameters == nil {
		all, err := env.functionsNamed(ctx, s.Function)
		if len(all) != 1 {
			_, failed := env.findUserRoutine(ctx, parser.ObjectName{Kind: parser.ObjectFunction, Name: s.Function})
			return 0, cmp.Or(err, failed, error(catalog.UndefinedFunction(display(s.Function))))
		}
		args = all[0].Args
	}
	o, err := env.exactFunction(ctx, s.Function, args...)
	switch {
	case err != nil:
		return 0, err
	case len(args) < 1 || len(args) > 3:
		return 0, invalidObject("cast function must take one to three arguments")
	case !types.PassesUnchanged(from, args[0]):
		return 0, invalidObject("argument of cast function must match or be binary-coercible from source data type")
	case len(args) > 1 && args[1].DeclaredOID() != types.Int4OID:
		return 0, invalidObject("second argument of cast function must be type integer")
	case len(args) > 2 && args[2].DeclaredOID() != types.BooleanOID:
		return 0, invalidObject("third argument of cast function must be type boolean")
	case !types.PassesUnchanged(o.Return, to):
		return 0, invalidObject(
			"return data type of cast function must match or be binary-coercible to target data type")
	case o.Kind == types.SetFunction:
		return 0, invalidObject("cast function must not return a set")
	case o.Kind != types.ScalarFunction:
		return 0, invalidObject("cast function must be a normal function")
	}
	return o.OID, nil
}

// hasAssignmentCast reports whether a user-defined cast converts one type, or its elements, to another in assignments.
func (env *Env) hasAssignmentCast(ctx context.Context, from, to *types.T) (bool, error) {
	casts, err := catalog.DefinitionsNamed[*catalog.Cast](ctx, env.catalog, catalog.Name{Object: catalog.CastName})
	return slices.ContainsFunc(casts, func(f *catalog.Cast) bool {
		source, target := f.Source.OID, f.Target.OID
		ofWhole := source == from.OID && target == to.OID
		ofElements := from.Elem != nil && to.Elem != nil && source == from.Elem.OID && target == to.Elem.OID
		return f.Context <= types.AssignmentCast && (ofWhole || ofElements)
	}), err
}
