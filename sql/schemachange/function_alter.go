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

// routineName identifies a routine in a statement. parameters is nil if the statement gives only the name.
type routineName struct {
	kind       parser.ObjectKind
	name       parser.TableName
	parameters []*parser.TypeName
}

// word returns the word for the kind of routine in the message about one that does not exist.
func (n routineName) word() string {
	if n.kind == parser.ObjectProcedure || n.kind == parser.ObjectAggregate {
		return strings.ToLower(kindName(n.kind))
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

// findFunction finds a user-defined routine. If the name is that of a built-in function, which PostgreSQL would allow
// to be changed, it reports an unsupported feature instead of a missing function.
func (env *Env) findFunction(ctx context.Context, n routineName) (*catalog.Function, error) {
	f, err := env.findUserFunction(ctx, n)
	if pgerror.Code(err) == pgerror.UndefinedFunction {
		err = cmp.Or(env.refuseMemberChange(ctx, n), err)
	}
	if pgerror.Code(err) == pgerror.UndefinedFunction && len(types.Functions(n.name.Name)) > 0 &&
		(n.name.Schema == "" || n.name.Schema == catalog.PgCatalogSchemaName) {
		err = pgerror.Unsupported("changing a built-in function")
	}
	return f, err
}

func (env *Env) findUserFunction(ctx context.Context, n routineName) (*catalog.Function, error) {
	if n.name.Schema != "" && n.name.Schema != "pg_temp" {
		if _, err := env.objects.schemaNamed(ctx, n.name.Schema); err != nil {
			return nil, err
		}
	}
	if n.kind.IsDefinition() {
		return env.findDefinition(ctx, n)
	}
	found, err := env.catalog.Functions(ctx, nameOf(n.name))
	if err != nil {
		return nil, err
	}
	if n.parameters == nil {
		found = slices.DeleteFunc(found, func(f *catalog.Function) bool { return !isOfKind(f, n.kind) })
		if len(found) == 0 {
			return nil, pgerror.Newf(pgerror.UndefinedFunction, "could not find a %s named %q", n.word(),
				display(n.name))
		}
		return onlyRoutine(found, n)
	}
	wanted, names := make([]catalog.StoredType, len(n.parameters)), make([]string, len(n.parameters))
	for i, p := range n.parameters {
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
	byAll := n.kind != parser.ObjectFunction && len(n.parameters) > 0 && !n.parameters[0].HasMode
	found = slices.DeleteFunc(found, func(f *catalog.Function) bool {
		return !matches(f.Inputs()) && !(byAll && isOfKind(f, n.kind) && matches(f.Parameters))
	})
	signature := display(n.name) + "(" + strings.Join(names, ", ") + ")"
	switch {
	case len(found) == 0 && n.kind == parser.ObjectAggregate && len(names) == 0:
		return nil, pgerror.Newf(pgerror.UndefinedFunction, "aggregate %s(*) does not exist", display(n.name))
	case len(found) == 0:
		return nil, pgerror.Newf(pgerror.UndefinedFunction, "%s %s does not exist", n.word(), signature)
	case n.kind == parser.ObjectAggregate && !isOfKind(found[0], n.kind):
		return nil, pgerror.Newf(pgerror.WrongObjectType, "function %s is not an aggregate", signature)
	case len(found) == 1 && !isOfKind(found[0], n.kind):
		return nil, pgerror.Newf(pgerror.WrongObjectType, "%s is not a %s", signature, n.word())
	}
	return onlyRoutine(found, n)
}

func onlyRoutine(found []*catalog.Function, n routineName) (*catalog.Function, error) {
	if len(found) == 1 {
		return found[0], nil
	}
	kind := strings.ToLower(kindName(n.kind))
	e := pgerror.Newf(pgerror.AmbiguousFunction, "%s name %q is not unique", kind, display(n.name))
	if n.parameters == nil {
		return nil, e.WithHint("Specify the argument list to select the %s unambiguously.", kind)
	}
	return nil, e
}

// ownedFunction is findFunction for a statement that only the routine's owner may run.
func (env *Env) ownedFunction(ctx context.Context, n routineName) (*catalog.Function, error) {
	f, err := env.findFunction(ctx, n)
	if err == nil && f.Form == catalog.CastForm {
		return f, env.requireOwnerOfCast(ctx, f)
	}
	if err == nil && !env.auth.rights.Owns(f) {
		err = notPermitted("must be owner of %s %s", strings.ToLower(kindName(n.kind)), display(n.name))
	}
	return f, err
}

// alterFunction implements ALTER FUNCTION, PROCEDURE and ROUTINE with a list of options.
func (env *Env) alterFunction(ctx context.Context, s *parser.AlterFunction) error {
	name := routineName{s.Kind, s.Name, s.Parameters}
	f, err := env.ownedFunction(ctx, name)
	if pgerror.Code(err) == pgerror.FeatureNotSupported { // The function is built in.
		if done, err := env.alterMemberVolatility(ctx, name, s.RoutineOptions); done || err != nil {
			return err
		}
	}
	if err != nil {
		return err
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

// moveFunction implements RENAME TO, if name is not empty, and otherwise SET SCHEMA. Stored SQL refers to functions by
// ID, so none of it changes.
func (env *Env) moveFunction(ctx context.Context, n routineName, name, schemaName string) error {
	old, err := env.ownedFunction(ctx, n)
	if err != nil {
		return err
	}
	f := catalog.Clone(old)
	if name != "" {
		f.Name, schemaName = name, env.objects.schemaName(f.Schema)
	}
	schema, err := env.objects.schemaNamed(ctx, schemaName)
	if err != nil {
		return err
	}
	if err := env.auth.requireCreate(schema); err != nil {
		return err
	}
	if name == "" && schema.ID == old.Schema {
		return nil
	}
	if temporary, err := env.objects.isTemporary(ctx, old); err != nil {
		return err
	} else if name == "" && (temporary || schema.IsTemporary()) {
		return pgerror.New(pgerror.FeatureNotSupported, "cannot move objects into or out of temporary schemas")
	}
	f.Schema = schema.ID
	if err := env.requireNoMemberLike(ctx, f); err != nil {
		return err
	}
	if other, err := env.objects.functionLike(ctx, f); err != nil {
		return err
	} else if other != nil && !f.Form.IsRoutine() {
		return pgerror.Newf(pgerror.DuplicateObject, "%s %q already exists in schema %q", f.Form, f.Name, schema.Name)
	} else if other != nil {
		return pgerror.Newf(pgerror.DuplicateFunction, "function %s already exists in schema %q", f.Display(),
			schema.Name)
	}
	if err := env.catalog.Write(ctx, f); err != nil || name == "" {
		return err
	}
	return env.redescribeIndexes(ctx, f)
}

// redescribeIndexes updates the text by which errors show the index expressions that call a renamed function.
func (env *Env) redescribeIndexes(ctx context.Context, f *catalog.Function) error {
	users, err := catalog.Find[*catalog.Table](ctx, env.catalog.Newest(), catalog.Mentioning(f.ID))
	for _, t := range users {
		if len(t.ComputedColumns()) > 0 && err == nil {
			err = env.catalog.Amend(ctx, t.ID, func(n *catalog.Table) error {
				return env.binder.describeIndexExpressions(ctx, n)
			})
		}
	}
	return err
}

func (env *Env) dropFunctions(ctx context.Context, s *parser.Drop) error {
	var dropped []catalog.Address
	for i, name := range s.Names {
		n := routineName{s.Kind, name, s.Parameters[i]}
		f, err := env.findUserFunction(ctx, n)
		if pgerror.Code(err) == pgerror.UndefinedFunction {
			err = cmp.Or(env.requireNotMember(ctx, n), err)
		}
		if s.IfExists && env.skipMissingRoutine(n, err) {
			continue
		}
		if err != nil {
			return err
		}
		if f.Form == catalog.AggregateForm && s.Kind == parser.ObjectFunction {
			return isAggregate(name).WithHint("Use DROP AGGREGATE to drop aggregate functions.")
		}
		if f.Form == catalog.CastForm {
			if err := env.requireOwnerOfCast(ctx, f); err != nil {
				return err
			}
		} else if err := env.auth.requireMayDrop(ctx, f); pgerror.Code(err) == pgerror.InsufficientPrivilege {
			return notPermitted("must be owner of %s %s", strings.ToLower(kindName(s.Kind)), display(name))
		} else if err != nil {
			return err
		}
		dropped = append(dropped, catalog.AddressOf(f))
	}
	return env.dropObjects(ctx, s.Cascade, dropped...)
}

// skipMissingRoutine sends the notice of DROP … IF EXISTS and returns true if err says that a routine does not exist,
// or that its schema or one of its parameter types does not.
func (env *Env) skipMissingRoutine(n routineName, err error) bool {
	e, ok := err.(*pgerror.Error)
	switch {
	case ok && n.kind == parser.ObjectCollation && e.Code == pgerror.UndefinedObject:
		env.report.notice(pgerror.SuccessfulCompletion, "collation %q does not exist, skipping", display(n.name))
	case ok && n.kind == parser.ObjectOperator && e.Code == pgerror.UndefinedFunction:
		env.report.notice(pgerror.SuccessfulCompletion, "operator %s does not exist, skipping", display(n.name))
	case ok && (e.Code == pgerror.InvalidSchemaName || e.Code == pgerror.UndefinedObject):
		env.report.notice(pgerror.SuccessfulCompletion, "%s, skipping", e.Message)
	case ok && e.Code == pgerror.UndefinedFunction:
		names := make([]string, len(n.parameters))
		for i, p := range n.parameters {
			names[i] = writtenType(p)
		}
		env.report.notice(pgerror.SuccessfulCompletion, "%s %s(%s) does not exist, skipping",
			strings.ToLower(kindName(n.kind)), display(n.name), strings.Join(names, ","))
	default:
		return false
	}
	return true
}

func isAggregate(name parser.TableName) *pgerror.Error {
	return pgerror.Newf(pgerror.WrongObjectType, "%q is an aggregate function", display(name))
}
