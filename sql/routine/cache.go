package routine

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/routine/plpgsql"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// routineCache holds the routines that a session has compiled, with the plans of their statements. Any schema change
// empties it, because a compiled body depends on the types that its declarations name. Parsing is the expensive part of
// compiling, and the node's statement cache saves that.
type routineCache struct {
	schema catalog.SchemaVersion
	byOID  map[types.OID]*cachedRoutine
	// conversions holds the statements that convert values for PL/pgSQL.
	conversions map[conversionKey]*nestedStatement
	// bytes is the estimated size of the cache, which is charged to the session's caches. resets counts how often it
	// was emptied.
	bytes, resets int64

	// environment holds everything that the validity of a nested statement's plan depends on. generation changes
	// whenever it does, so that a statement in a loop checks its plan with one comparison.
	environment planEnvironment
	generation  uint64
	// namesVersion is types.Context.SettingsVersion at the last call of refreshEnvironment.
	namesVersion uint64
}

// planEnvironment is the state of a session that the plans of nested statements depend on.
type planEnvironment struct {
	transaction *catalog.Transaction
	schema      catalog.SchemaVersion
	settings    *settings.Values
	authority   scope.Authority
	temporary   string // the name of the session's temporary schema
	statistics  uint64
}

// maxRoutineCacheBytes is the size above which the cache is emptied between statements.
const maxRoutineCacheBytes = 32 << 20

// These estimate the memory of a body per byte of its text, while it is compiled and afterwards.
const compilingBytesPerByte, compiledBytesPerByte = 200, 50

// cachedRoutine is a routine with the bodies that have been compiled for it.
type cachedRoutine struct {
	replaced    *cachedRoutine // see versionFor; may be nil
	descriptor  *catalog.Function
	hasOutputs  bool
	polymorphic bool
	builtIn     bool // whether it is a member of a built-in extension
	bodies      []*compiledBody
	// allowedIn is the last generation in which the current user was found to have the privilege EXECUTE.
	allowedIn uint64
}

// compiledBody is the body of a routine for calls with the given argument types or, for a trigger function, on the
// given table. Each has its own plans.
type compiledBody struct {
	routineBody
	arguments []*types.T
	collation *types.Collation
	trigger   triggerKey
	scope     nameScope
	// bytes estimates the body's memory. If cached is set, the cache is charged for it until its resets exceed resets.
	bytes, resets int64
	cached        bool
}

// nameScope is the state that has decided which types the declarations of a body mean. If a body were used in another
// scope, its first caller could make later ones run the checks of a domain.
type nameScope struct {
	user, sponsor, searchPath, temporary string
	seal                                 catalog.Seal
}

// triggerKey identifies the triggers that can share the plans of a function: those on one table, unless they have
// transition tables, whose names can differ.
type triggerKey struct {
	table types.OID
	name  string
}

// refreshEnvironment must be called before a routine goes on after anything that may have changed the schema.
func (rn *Runner) refreshEnvironment() {
	now := planEnvironment{
		transaction: rn.Tx.Catalog, settings: rn.Settings.Current, authority: rn.Scope.Authority,
		temporary: rn.Scope.TemporarySchema, statistics: rn.Manager.StatisticsEpoch(),
	}
	if rn.Tx.Catalog != nil {
		now.schema = rn.Tx.Catalog.SchemaVersion()
	}
	rn.cache.namesVersion = rn.Types.SettingsVersion
	if now != rn.cache.environment {
		rn.cache.environment = now
		rn.cache.generation++
	}
}

// Reset empties the cache. Calls that are in progress keep their bodies.
func (rn *Runner) Reset() {
	rn.cache.byOID, rn.cache.conversions = nil, nil
	rn.Caches.Release(&rn.cache.bytes)
	rn.cache.resets++
}

// grow charges an addition to the cache, or empties the cache if there is no memory for it.
func (rn *Runner) grow(bytes int64) {
	if rn.Caches.Resize(&rn.cache.bytes, rn.cache.bytes+bytes) != nil {
		rn.Reset()
	}
}

// Trim empties the cache if it has grown too large, and drops its reference to the transaction.
func (rn *Runner) Trim() {
	rn.cache.environment.transaction = nil
	if rn.cache.bytes > maxRoutineCacheBytes {
		rn.Reset()
	}
}

// find returns the entry of a routine, or error 42883 if it has been dropped.
func (rn *Runner) find(ctx context.Context, oid types.OID) (*cachedRoutine, error) {
	rn.refreshEnvironment()
	if rn.cache.schema != rn.cache.environment.schema || rn.cache.environment.settings.DiscardCaches {
		rn.Reset()
		rn.cache.schema = rn.cache.environment.schema
	}
	if r := rn.cache.byOID[oid]; r != nil {
		return r, nil
	}
	f, err := catalog.DefinitionByOID[*catalog.Function](ctx, rn.Tx.Catalog, oid)
	if err != nil {
		return nil, err
	}
	o, err := f.Overload()
	if err != nil {
		return nil, err
	}
	extension, err := catalog.BuiltInExtensionOf(ctx, rn.Tx.Catalog, f)
	if err != nil {
		return nil, err
	}
	// The extension's owner can add a function of its own that has the name of a built-in one.
	builtIn := rn.Tx.Catalog.IsSuperuser(f.Owner) && schemachange.ScriptDefines(extension, f.Name)
	r := &cachedRoutine{
		descriptor: f, builtIn: builtIn, hasOutputs: len(f.Outputs()) > 0,
		polymorphic: slices.ContainsFunc(o.Args, (*types.T).IsPolymorphic),
	}
	if rn.cache.byOID == nil {
		rn.cache.byOID = map[types.OID]*cachedRoutine{}
	}
	rn.cache.byOID[oid] = r
	return r, nil
}

// sealIn returns the seal of the routine's body. A standard body has no names, so it needs none of its own.
func (r *cachedRoutine) sealIn(rn *Runner) catalog.Seal {
	f := r.descriptor
	if r.builtIn && f.Standard == nil {
		return catalog.Seal{Level: catalog.BuiltInSeal, Extension: f.MemberOf, Author: f.Owner}
	}
	return rn.Scope.UsersSeal(f.Owner)
}

// versionFor returns the version of a trigger function that an event calls. If the function has been replaced during
// the statement, that may be the earlier one, because the rows have only the columns that it uses.
func (r *cachedRoutine) versionFor(event *types.TriggerEvent) *cachedRoutine {
	planned, _ := event.Planned.(*catalog.Function)
	if planned == nil || planned.Body == r.descriptor.Body {
		return r
	}
	if r.replaced == nil || r.replaced.descriptor != planned {
		r.replaced = &cachedRoutine{descriptor: planned}
	}
	return r.replaced
}

// collationOf returns the collation that a call's parameters take from its arguments, or nil for the default.
func collationOf(call *types.RoutineCall) *types.Collation {
	for _, t := range call.Args {
		if t.Collation != nil && t.IsCollatable() {
			return t.Collation
		}
	}
	return nil
}

// body returns the body for a call, and compiles it if necessary. trigger may be nil.
func (r *cachedRoutine) body(
	ctx context.Context, rn *Runner, call *types.RoutineCall, trigger *types.TriggerEvent,
) (*compiledBody, error) {
	var key triggerKey
	if trigger != nil {
		key.table = trigger.Table
		if trigger.TransitionTables != nil {
			key.name = trigger.Name
		}
	}
	collation := collationOf(call)
	names := &rn.Scope.Binding
	scope := nameScope{names.User, names.Sponsor, names.SearchPath, names.Temporary, names.Seal}
	for _, b := range r.bodies {
		sameContext := b.trigger == key && b.collation == collation && b.scope == scope
		if sameContext && (!r.polymorphic || slices.EqualFunc(b.arguments, call.Args, sameVariableType)) {
			return b, nil
		}
	}
	b, err := rn.compileBody(ctx, r.descriptor, call)
	if err != nil {
		return nil, rn.Notices.Trace(insideText(err, r.descriptor.Body, 0))
	}
	b.arguments, b.collation, b.trigger, b.scope = call.Args, collation, key, scope
	r.bodies = append(r.bodies, b)
	b.bytes, b.resets, b.cached = int64(len(r.descriptor.Body))*compiledBytesPerByte, rn.cache.resets, true
	b.bytes += int64(len(scope.searchPath))
	rn.grow(b.bytes)
	return b, nil
}

// compileBody compiles a routine for the types of a call. The Position of an error refers to the routine's Body.
func (rn *Runner) compileBody(
	ctx context.Context, f *catalog.Function, call *types.RoutineCall,
) (*compiledBody, error) {
	if linked, ok := f.LinkedTrigger(); ok {
		return &compiledBody{routineBody: linkedTrigger{rn, linked}}, nil
	}
	if f.Language == catalog.LanguageSQL {
		body, err := rn.compileSQL(ctx, f, call)
		return &compiledBody{routineBody: body}, err
	}
	return rn.compilePLpgSQLRoutine(ctx, f, call)
}

// compilePLpgSQLRoutine is compileBody for PL/pgSQL. If call is nil, it validates the body.
func (rn *Runner) compilePLpgSQLRoutine(
	ctx context.Context, f *catalog.Function, call *types.RoutineCall,
) (*compiledBody, error) {
	signature, err := rn.signatureOf(ctx, f, call)
	text := f.Body
	if err == nil && f.BackslashEscapes() {
		text, _, err = postgres.MarkEscapeStrings(text)
	}
	if err != nil {
		return nil, err
	}
	return rn.compilePLpgSQL(ctx, signature, text, call == nil)
}

func (rn *Runner) compilePLpgSQL(
	ctx context.Context, signature plpgsql.Signature, text string, validate bool,
) (*compiledBody, error) {
	var bytes int64
	if err := rn.Account.Resize(&bytes, int64(len(text))*compilingBytesPerByte); err != nil {
		return nil, err
	}
	defer rn.Account.Release(&bytes)
	standard := rn.Tx.Catalog.CurrentDatabase().Collation()
	signature.Collation = cmp.Or(signature.Collation, standard)
	for i, p := range signature.Parameters {
		signature.Parameters[i].Type = p.Type.OrCollation(standard)
	}
	r, err := plpgsql.Compile(ctx, routineHost{rn}, signature, text, validate)
	if err != nil {
		return nil, err
	}
	return &compiledBody{routineBody: r, bytes: int64(len(text)) * compiledBytesPerByte}, nil
}

// signatureOf describes a routine for PL/pgSQL. call supplies the polymorphic types. If it is nil, they are replaced by
// the integer types, which is good enough for checking the syntax.
func (rn *Runner) signatureOf(
	ctx context.Context, f *catalog.Function, call *types.RoutineCall,
) (signature plpgsql.Signature, err error) {
	resolve := func(stored catalog.StoredType, actual func() *types.T) *types.T {
		t, failure := f.LoadType(stored)
		switch err = errors.Join(err, failure); {
		case failure != nil || !t.IsPolymorphic():
			return t
		case call == nil:
			return exampleOf(t)
		}
		return actual()
	}
	signature = plpgsql.Signature{OID: types.OID(f.ID), Name: f.Name, ReturnsSet: f.ReturnsSet}
	if call != nil {
		signature.Collation = collationOf(call)
	}
	signature.Return = resolve(f.Return, func() *types.T { return call.Return })
	declared, _ := f.LoadType(f.Return)
	inputs, outputs, oneOutput := 0, 0, len(f.Outputs()) == 1 && f.Form == catalog.FunctionForm
	for _, p := range f.Parameters {
		t := resolve(p.Type, func() *types.T {
			if p.Mode.IsInput() {
				return call.Args[inputs]
			} else if oneOutput {
				return call.Return
			}
			return call.Columns[outputs].Type
		})
		if t != nil && t.Collation.IsDefault() && signature.Collation != nil {
			t = t.WithCollation(signature.Collation, false)
		}
		signature.Parameters = append(signature.Parameters,
			plpgsql.Parameter{Name: p.Name, Type: t, Input: p.Mode.IsInput(), Output: p.Mode.IsOutput()})
		if p.Mode.IsInput() {
			inputs++
		}
		if p.Mode.IsOutput() {
			outputs++
		}
	}
	if err != nil {
		return signature, err
	}
	switch signature.Polymorphic = declared.IsPolymorphic() && outputs == 0; {
	case f.Form == catalog.ProcedureForm:
		signature.Kind = plpgsql.Procedure
	case declared.OID == types.TriggerOID:
		signature.Kind = plpgsql.Trigger
	case declared.OID == types.EventTriggerOID:
		signature.Kind = plpgsql.EventTrigger
	}
	name, found, err := rn.Inspector.ObjectName(ctx, types.Regprocedure, types.OID(f.ID))
	signature.Display = name
	if !found {
		signature.Display = f.Display()
	}
	return signature, err
}

// exampleOf returns a type that matches a polymorphic type.
func exampleOf(polymorphic *types.T) *types.T {
	switch polymorphic.Family {
	case types.ArrayFamily:
		return types.ArrayTypeOf(types.Int4)
	case types.RangeFamily:
		return types.Int4Range
	case types.MultirangeFamily:
		return types.Int4Range.Multirange
	}
	return types.Int4
}

// CheckFunctionBody implements schemachange.Session.CheckFunctionBody.
func (rn *Runner) CheckFunctionBody(ctx context.Context, f *catalog.Function) error {
	// The body is checked under the routine's settings, because its search path determines the types that it names.
	withSettings := *f
	withSettings.SecurityDefiner = false
	leave, err := rn.enterRoutineContext(ctx, &withSettings)
	if err != nil {
		return err
	}
	defer leave()
	if err := rn.Settings.CheckBodyStrings(f); err != nil {
		return err
	}
	if f.Language == catalog.LanguageSQL {
		return rn.checkSQLBody(ctx, f)
	}
	_, err = rn.compilePLpgSQLRoutine(ctx, f, nil)
	return err
}

// insideText turns the position of an error into an internal position in text, a statement that the client has not
// sent. The position counts offset characters before the text.
func insideText(err error, text string, offset int32) error {
	e, ok := errors.AsType[*pgerror.Error](err)
	if !ok || e.Position == 0 || e.Traced {
		return err
	}
	moved := *e
	moved.Position, moved.InternalPosition, moved.InternalQuery = 0, max(e.Position-offset, 1), text
	return &moved
}

// currentGeneration returns routineCache.generation. It notices changes of the settings and the user by itself.
func (rn *Runner) currentGeneration() uint64 {
	if rn.cache.namesVersion != rn.Types.SettingsVersion {
		rn.refreshEnvironment()
	}
	return rn.cache.generation
}
