package schemachange

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
)

// createFunction implements CREATE FUNCTION and CREATE PROCEDURE.
func (env *Env) createFunction(ctx context.Context, s *parser.CreateFunction) error {
	f, err := env.defineFunction(ctx, s)
	if err != nil {
		return err
	}
	if s.MySQL && !s.Replace { // That dialect has no overloads.
		name := catalog.Name{Schema: env.objects.schemaName(f.Schema), Object: f.Name}
		others, err := env.catalog.Functions(ctx, name)
		if err != nil {
			return err
		}
		if len(others) > 0 {
			return pgerror.Newf(pgerror.DuplicateFunction, "function %q already exists", f.Name)
		}
	}
	old, err := definitionLike(ctx, env, f)
	switch {
	case err != nil:
		return err
	case old == nil && s.Replace && env.requireNoMemberLike(ctx, f) != nil:
		return pgerror.Unsupported("replacing a member of an extension")
	case old == nil:
		err = env.create(ctx, f)
	case !s.Replace:
		return pgerror.Newf(pgerror.DuplicateFunction, "function %q already exists with same argument types", f.Name)
	default:
		if err = env.replaceFunction(ctx, old, f); err == nil {
			err = env.refuseGraphCycle(ctx, old)
		}
	}
	if err != nil {
		return err
	}
	// The body is checked last, because it may call the routine itself.
	return env.checkBody(ctx, f)
}

func createFunctionTag(s *parser.CreateFunction) string {
	if s.Procedure {
		return "CREATE PROCEDURE"
	}
	return "CREATE FUNCTION"
}

// defineFunction returns the descriptor that a statement defines. It has no ID yet.
func (env *Env) defineFunction(ctx context.Context, s *parser.CreateFunction) (*catalog.Function, error) {
	schema, err := env.creationSchema(ctx, s.Name)
	if err != nil {
		return nil, err
	}
	f := &catalog.Function{
		Header: catalog.Header{Name: s.Name.Name, Owner: env.auth.user}, Schema: schema.ID,
		Database: env.catalog.CurrentDatabase().ID, Volatility: 'v', MySQL: s.MySQL,
	}
	if s.Procedure {
		f.Form = catalog.ProcedureForm
	}
	if err := env.applyOptions(ctx, f, s.RoutineOptions); err != nil {
		return nil, err
	}
	if err := env.setLanguage(ctx, f, s); err != nil {
		return nil, err
	}
	for _, p := range s.Parameters {
		if err := env.addParameter(ctx, f, p); err != nil {
			return nil, err
		}
	}
	if err := env.setResult(ctx, f, s.Returns); err != nil {
		return nil, err
	}
	f.ResolveTypesIn(env.catalog.TypeSet()) // Resolving the names may have read a newer schema.
	if err := env.setBody(ctx, f, s); err != nil {
		return nil, err
	}
	if err := checkRows(f); err != nil {
		return nil, err
	}
	return f, checkSignature(f)
}

func invalidDefinition(format string, args ...any) *pgerror.Error {
	return pgerror.Newf(pgerror.InvalidFunctionDefinition, format, args...)
}

func checkRows(f *catalog.Function) error {
	if f.Rows != 0 && !f.ReturnsSet {
		return pgerror.New(pgerror.InvalidParameterValue, "ROWS is not applicable when function does not return a set")
	}
	return nil
}

// procedureOptions are the options that apply to procedures as well as to functions.
var procedureOptions = []string{"language", "as", "security", "transform"}

// applyOptions applies the options that CREATE FUNCTION and ALTER FUNCTION have in common.
func (env *Env) applyOptions(ctx context.Context, f *catalog.Function, s parser.RoutineOptions) (err error) {
	for i, o := range s.Options {
		if f.Form == catalog.ProcedureForm && !slices.Contains(procedureOptions, o.Name) {
			return env.report.at(invalidDefinition("invalid attribute in procedure definition"), o.Position)
		}
		if slices.ContainsFunc(s.Options[:i], func(earlier parser.Option) bool { return earlier.Name == o.Name }) {
			return env.report.at(pgerror.New(pgerror.Syntax, "conflicting or redundant options"), o.Position)
		}
		switch o.Name {
		case "language", "as":
		case "volatility":
			f.Volatility = o.Value[0]
		case "strict":
			f.Strict = o.Value == "true"
		case "security":
			f.SecurityDefiner = o.Value == "true"
		case "parallel", "cost", "rows":
			err = recordPlannerHint(f, o)
		case "leakproof":
			f.Leakproof = o.Value == "true"
			if f.Leakproof && !env.auth.rights.Superuser() {
				err = notPermitted("only superuser can define a leakproof function")
			}
		default:
			err = env.report.at(pgerror.Unsupported("the option "+strings.ToUpper(o.Name)+" of a function"), o.Position)
		}
		if err != nil {
			return err
		}
	}
	for _, set := range s.Settings {
		if f.Settings, err = env.changeLocalSettings(ctx, f.Settings, set); err != nil {
			return err
		}
	}
	return nil
}

// recordPlannerHint stores the option PARALLEL, COST or ROWS in the function's descriptor, so that pg_dump can
// reproduce it. The planner ignores these options.
func recordPlannerHint(f *catalog.Function, o parser.Option) error {
	if o.Name == "parallel" {
		if o.Value != "safe" && o.Value != "restricted" && o.Value != "unsafe" {
			return pgerror.New(pgerror.Syntax, `parameter "parallel" must be SAFE, RESTRICTED, or UNSAFE`)
		}
		f.Parallel = o.Value[0]
		return nil
	}
	n, err := strconv.ParseFloat(o.Value, 32)
	if err != nil || n <= 0 {
		return pgerror.Newf(pgerror.InvalidParameterValue, "%s must be positive", strings.ToUpper(o.Name))
	}
	if o.Name == "cost" {
		f.Cost = float32(n)
	} else {
		f.Rows = float32(n)
	}
	return nil
}

func optionNamed(options []parser.Option, name string) *parser.Option {
	if i := slices.IndexFunc(options, func(o parser.Option) bool { return o.Name == name }); i >= 0 {
		return &options[i]
	}
	return nil
}

func (env *Env) setLanguage(ctx context.Context, f *catalog.Function, s *parser.CreateFunction) error {
	name, o := "sql", optionNamed(s.Options, "language")
	if o != nil {
		name = o.Value
	} else if s.Standard == nil {
		return invalidDefinition("no language specified")
	}
	if err := env.catalog.RequireSystemObject(ctx, env.auth.rights, catalog.LanguageKind, name); err != nil {
		return err
	}
	switch {
	case name == "sql":
		f.Language = catalog.LanguageSQL
	case name == "plpgsql":
		f.Language = catalog.LanguagePLpgSQL
	case s.Procedure:
		return pgerror.Unsupported(createFunctionTag(s) + " … LANGUAGE " + name)
	case name == "c":
		f.Language = catalog.LanguageC
	default:
		f.Language = catalog.LanguageInternal
	}
	return nil
}

func (env *Env) setBody(ctx context.Context, f *catalog.Function, s *parser.CreateFunction) error {
	as := optionNamed(s.Options, "as")
	switch {
	case as == nil && s.Standard == nil:
		return invalidDefinition("no function body specified")
	case as != nil && s.Standard != nil:
		return invalidDefinition("duplicate function body specified")
	case as == nil && f.Language != catalog.LanguageSQL:
		return invalidDefinition("inline SQL function body only valid for language SQL")
	case as == nil:
		return env.setStandardBody(ctx, f, s.Standard)
	case f.Language == catalog.LanguageC && as.List[0] == "":
		return pgerror.Unsupported("CREATE FUNCTION … LANGUAGE c")
	case f.Language == catalog.LanguageC:
		f.Library, f.Body = as.List[0], append(as.List[:len(as.List):len(as.List)], f.Name)[1]
		return nil
	case len(as.List) != 1:
		return invalidDefinition("only one AS item needed for language %q", f.Language.String())
	}
	if f.SetShownBody(as.List[0]); f.Body == "" && f.Language == catalog.LanguageInternal {
		f.Body = f.Name
	}
	if f.MySQL {
		return env.checkMySQLFunction(ctx, f)
	}
	return nil
}

// setStandardBody binds the statements of RETURN or BEGIN ATOMIC, and stores them with their names resolved.
func (env *Env) setStandardBody(ctx context.Context, f *catalog.Function, body *parser.StandardBody) error {
	c, err := env.binder.planContext(ctx).InRoutine(f)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(c.ParameterTypes, (*types.T).IsPolymorphic) {
		return invalidDefinition("SQL function with unquoted function body cannot have polymorphic arguments")
	}
	f.Standard = &catalog.StandardBody{Returns: body.Returns, Atomic: body.Atomic}
	for _, s := range body.Statements {
		if !bind.IsPlanned(s) {
			return pgerror.Newf(pgerror.FeatureNotSupported, "%s is not yet supported in unquoted SQL function body",
				utilityName(s))
		}
		if _, err := planner.Build(c, s); err != nil {
			return err
		}
		text, err := bind.StoreRoutineStatement(c, s)
		if err != nil {
			return err
		}
		f.Standard.Statements = append(f.Standard.Statements, text)
	}
	return nil
}

// utilityName names a statement that is not planned, for a message.
func utilityName(s parser.Node) string {
	if Handles(s) {
		return readOnlyName(s)
	}
	return strings.ToUpper(strings.TrimPrefix(fmt.Sprintf("%T", s), "*parser."))
}

// replaceFunction stores f as the new version of the routine old, for CREATE OR REPLACE.
func (env *Env) replaceFunction(ctx context.Context, old, f *catalog.Function) error {
	if !env.auth.rights.Owns(old) {
		return notPermitted("must be owner of function %s", old.Name)
	}
	if old.Form == catalog.AggregateForm && f.Form != old.Form {
		return pgerror.New(pgerror.WrongObjectType, "cannot change routine kind").
			WithDetail("%q is an aggregate function.", old.Name)
	} else if old.Form != f.Form {
		return pgerror.New(pgerror.WrongObjectType, "cannot change routine kind").
			WithDetail("%q is a %s.", old.Name, old.Form)
	}
	if e := incompatibleChange(old, f); e != nil {
		return e.WithHint("Use DROP %s %s first.", strings.ToUpper(old.Form.String()),
			catalog.ShownSignature(ctx, env.catalog, old))
	}
	if err := env.checkReplaced(ctx, old); err != nil {
		return err
	}
	f.Header = catalog.Clone(old).Header
	return env.catalog.Write(ctx, f)
}

// incompatibleChange returns the reason why existing calls of the routine old could not call f, or nil.
func incompatibleChange(old, f *catalog.Function) *pgerror.Error {
	sameColumn := func(a, b catalog.Parameter) bool { return a.Name == b.Name && a.Type == b.Type }
	switch changed := old.Return != f.Return || old.ReturnsSet != f.ReturnsSet; {
	case changed && f.Form == catalog.ProcedureForm:
		return invalidDefinition("cannot change whether a procedure has output parameters")
	case changed:
		return invalidDefinition("cannot change return type of existing function")
	case f.Return.OID == types.RecordOID && !slices.EqualFunc(old.Outputs(), f.Outputs(), sameColumn):
		return invalidDefinition("cannot change return type of existing function").
			WithDetail("Row type defined by OUT parameters is different.")
	}
	inputs := f.Inputs()
	for i, p := range old.Inputs() {
		switch now := inputs[i]; {
		case p.Name != "" && p.Name != now.Name:
			return invalidDefinition("cannot change name of input parameter %q", p.Name)
		case p.Default != "" && now.Default == "":
			return invalidDefinition("cannot remove parameter defaults from existing function")
		case p.DefaultType != nil && *p.DefaultType != *now.DefaultType:
			return invalidDefinition("cannot change data type of existing parameter default value")
		}
	}
	return nil
}

// checkBody validates the body of a routine that has been stored, unless check_function_bodies is off. Dumps turn it
// off because they create functions before the tables that those read.
func (env *Env) checkBody(ctx context.Context, f *catalog.Function) error {
	if _, ok := f.LinkedTrigger(); ok {
		return nil
	}
	lacksLibrary := f.Library != "" && types.ExtensionNamed(strings.TrimPrefix(f.Library, "$libdir/")) == nil
	if lacksLibrary && env.extension != 0 && env.session.HandlesErrors {
		// A script tests for an optional library by catching PostgreSQL's error, as an update of pgTAP does.
		return pgerror.Newf(pgerror.UndefinedFile, "could not access file %q: Cairn cannot load libraries", f.Library)
	}
	if f.Language.IsLinked() {
		o, err := f.Overload()
		if err == nil {
			_, err = types.InternalFunction(f.Library, f.Body, o.Args, o.Return, f.ReturnsSet)
		}
		return err
	}
	if env.session.SkipFunctionBodies || slices.Contains(f.Settings, "check_function_bodies=off") {
		return nil
	}
	err := env.session.CheckFunctionBody(ctx, f)
	if e, ok := errors.AsType[*pgerror.Error](err); ok && e.Position == 0 && f.Language == catalog.LanguageSQL {
		inFunction := *e
		inFunction.AddContext(fmt.Sprintf("SQL function %q", f.Name))
		return &inFunction
	}
	return LocateInLiteral(err, env.report.text, f.Body)
}

// LocateInLiteral translates the position of an error, which may be nil, in the body of a routine into a position in
// text, which contains that body as a string constant. If the constant cannot be identified, the body becomes the
// error's internal query.
func LocateInLiteral(err error, text, body string) error {
	e, ok := errors.AsType[*pgerror.Error](err)
	if !ok || e.Position == 0 {
		return err
	}
	located := *e
	located.Position = positionInLiteral(text, body, e.Position)
	if located.Position == 0 {
		located.InternalPosition, located.InternalQuery = e.Position, body
	}
	return &located
}

// positionInLiteral translates a position in body into a position in text, which contains body as a string constant.
// Both count characters from 1. The result is 0 if position is 0, or if the constant cannot be identified.
func positionInLiteral(text, body string, position int32) int32 {
	if position <= 0 {
		return 0
	}
	before := []rune(body)
	before = before[:min(int(position)-1, len(before))]
	for _, delimiter := range []string{"$", "'"} {
		written := func(s string) string {
			if delimiter == "'" {
				return strings.ReplaceAll(s, "'", "''")
			}
			return s
		}
		literal := delimiter + written(body) + delimiter
		if i := strings.Index(text, literal); i >= 0 && strings.Count(text, literal) == 1 {
			return int32(utf8.RuneCountInString(text[:i]+delimiter+written(string(before)))) + 1
		}
	}
	return 0
}
