package schemachange

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// routineWord returns the word for a kind of routine in the message about one that does not exist.
func routineWord(k parser.ObjectKind) string {
	if k == parser.ObjectProcedure || k == parser.ObjectAggregate {
		return noun(k)
	}
	return "function"
}

// isOfKind reports whether a statement about a FUNCTION, PROCEDURE or ROUTINE applies to f.
func isOfKind(f *catalog.Function, kind parser.ObjectKind) bool {
	if kind == parser.ObjectAggregate {
		return f.Form == catalog.AggregateForm
	}
	return kind == parser.ObjectRoutine || (kind == parser.ObjectProcedure) == (f.Form == catalog.ProcedureForm)
}

func (env *Env) findRoutine(ctx context.Context, n parser.ObjectName) (object, error) {
	f, missing := env.findUserRoutine(ctx, n)
	if missing == nil {
		return objectOf(f), nil
	} else if pgerror.Code(missing) != pgerror.UndefinedFunction || n.Kind == parser.ObjectProcedure {
		return object{}, missing
	}
	found, err := env.builtInsNamed(ctx, n, types.MemberFunctions(n.Name.Name), types.Functions(n.Name.Name))
	switch {
	case len(found) == 0:
		return object{}, cmp.Or(err, missing)
	case len(found) > 1 && n.Parameters == nil:
		return object{}, ambiguousRoutine(n)
	}
	return builtIn(catalog.PgProc, found[0].OID), nil
}

func (env *Env) findUserRoutine(ctx context.Context, n parser.ObjectName) (*catalog.Function, error) {
	if err := env.requireSchemaOf(ctx, n.Name); err != nil {
		return nil, err
	}
	found, err := env.catalog.Functions(ctx, nameOf(n.Name))
	if err != nil {
		return nil, err
	}
	if n.Parameters == nil {
		found = slices.DeleteFunc(found, func(f *catalog.Function) bool { return !isOfKind(f, n.Kind) })
		if len(found) == 0 {
			return nil, pgerror.Newf(pgerror.UndefinedFunction, "could not find a %s named %q", routineWord(n.Kind),
				display(n.Name))
		}
		return onlyRoutine(found, n)
	}
	wanted, names := make([]catalog.StoredType, len(n.Parameters)), make([]string, len(n.Parameters))
	for i, p := range n.Parameters {
		t, err := env.functionType(ctx, p)
		if err != nil {
			return nil, err
		}
		wanted[i], names[i] = catalog.StoredTypeOf(t), t.SignatureName()
	}
	matches := func(list []catalog.Parameter) bool {
		return slices.EqualFunc(list, wanted, func(p catalog.Parameter, t catalog.StoredType) bool {
			return p.Type == t
		})
	}
	// If no mode is written, the types of all of its parameters also identify a procedure, as in the SQL standard.
	byAll := n.Kind != parser.ObjectFunction && len(n.Parameters) > 0 && !n.Parameters[0].HasMode
	found = slices.DeleteFunc(found, func(f *catalog.Function) bool {
		return !matches(f.Inputs()) && !(byAll && isOfKind(f, n.Kind) && matches(f.Parameters))
	})
	signature := display(n.Name) + "(" + strings.Join(names, ", ") + ")"
	switch {
	case len(found) == 0 && n.Kind == parser.ObjectAggregate && len(names) == 0:
		return nil, pgerror.Newf(pgerror.UndefinedFunction, "aggregate %s(*) does not exist", display(n.Name))
	case len(found) == 0:
		return nil, pgerror.Newf(pgerror.UndefinedFunction, "%s %s does not exist", routineWord(n.Kind), signature)
	case n.Kind == parser.ObjectAggregate && !isOfKind(found[0], n.Kind):
		return nil, pgerror.Newf(pgerror.WrongObjectType, "function %s is not an aggregate", signature)
	case len(found) == 1 && !isOfKind(found[0], n.Kind):
		return nil, pgerror.Newf(pgerror.WrongObjectType, "%s is not a %s", signature, routineWord(n.Kind))
	}
	return onlyRoutine(found, n)
}

func onlyRoutine(found []*catalog.Function, n parser.ObjectName) (*catalog.Function, error) {
	if len(found) > 1 {
		return nil, ambiguousRoutine(n)
	}
	return found[0], nil
}

func ambiguousRoutine(n parser.ObjectName) error {
	e := pgerror.Newf(pgerror.AmbiguousFunction, "%s name %q is not unique", noun(n.Kind), display(n.Name))
	if n.Parameters == nil {
		return e.WithHint("Specify the argument list to select the %s unambiguously.", noun(n.Kind))
	}
	return e
}

// alterFunction implements ALTER FUNCTION, PROCEDURE and ROUTINE with a list of options.
func (env *Env) alterFunction(ctx context.Context, s *parser.AlterFunction) error {
	o, err := env.find(ctx, parser.ObjectName{Kind: s.Kind, Name: s.Name, Parameters: s.Parameters})
	if err == nil {
		err = env.requireOwnerOf(ctx, o)
	}
	if err != nil {
		return err
	}
	f, ok := o.holder.(*catalog.Function)
	if !ok {
		return env.alterMemberVolatility(ctx, o, s.RoutineOptions)
	}
	if f.Form == catalog.AggregateForm {
		return isAggregate(s.Name)
	}
	f = catalog.Clone(f)
	if err := env.applyOptions(ctx, f, s.RoutineOptions); err != nil {
		return err
	}
	if err := checkRows(f); err != nil {
		return err
	}
	return env.catalog.Write(ctx, f)
}

func (env *Env) dropRoutines(ctx context.Context, s *parser.Drop, objects []object) error {
	for _, o := range objects {
		if s.Kind == parser.ObjectFunction && o.holder.(*catalog.Function).Form == catalog.AggregateForm {
			return isAggregate(o.name.Name).WithHint("Use DROP AGGREGATE to drop aggregate functions.")
		}
	}
	return env.dropWithDependents(ctx, s, objects)
}

func isAggregate(name parser.TableName) *pgerror.Error {
	return pgerror.Newf(pgerror.WrongObjectType, "%q is an aggregate function", display(name))
}
