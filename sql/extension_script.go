package sql

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/extension"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/plpgsql"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// runExtensionScript implements schemachange.Session.RunScript. The script runs like the body of a routine with SET
// clauses, and with SECURITY DEFINER if it has a role.
func (s *Session) runExtensionScript(ctx context.Context, script schemachange.Script) error {
	routine := &catalog.Function{
		Header: catalog.Header{Owner: script.Role}, SecurityDefiner: script.Role != "",
		Settings: catalog.Settings{
			"search_path=" + script.SearchPath, "check_function_bodies=off", "standard_conforming_strings=on",
		},
	}
	if s.wantsNotice("NOTICE") {
		routine.Settings = append(routine.Settings, "client_min_messages=warning")
	}
	s.frame.installer = installer{s.frame.authority, s.settings.value("search_path")}
	leave, err := s.calls.enterRoutineContext(ctx, routine)
	if err != nil {
		return err
	}
	defer leave()
	defer s.setSeal(script.Seal)()
	defer s.frame.setChangingSchema(false)()
	s.frame.extension = script.Extension
	defer func() { s.frame.extension = 0 }()
	body := &compiledBody{routineBody: &scriptBody{session: s, script: script}}
	_, err = s.calls.runBody(ctx, body, &plpgsql.Invocation{}, false, false)
	s.tx.kv.Step()
	return err
}

// installer is the state in which a statement has started the script of an extension.
type installer struct {
	authority
	searchPath string
}

// leaveScriptFor returns to the installer's role and search path for the function of an event trigger, unless no script
// is running or the function belongs to it. The installer would otherwise choose the path of code that runs as a
// superuser.
func (s *Session) leaveScriptFor(ctx context.Context, function catalog.ID) (resume func(), _ error) {
	if s.frame.extension == 0 {
		return func() {}, nil
	}
	f, err := catalog.DefinitionByOID[*catalog.Function](ctx, s.tx.catalog, types.OID(function))
	if err != nil || (f.MemberOf == s.frame.extension && !s.tx.catalog.Hides(catalog.Name{}, f)) {
		return func() {}, err
	}
	extension, from := s.frame.extension, s.frame.installer
	restore := s.actAs(from.acting)
	s.frame.authority, s.frame.extension = from.authority, 0 // The function must not create members.
	s.settings.put(settings.Builtin("search_path"), from.searchPath, true)
	s.settings.applyNames()
	return func() {
		s.frame.extension, s.frame.installer = extension, from
		restore()
	}, nil
}

// scriptBody runs the statements of an extension's script, and discards their rows.
type scriptBody struct {
	session *Session
	script  schemachange.Script
	// offset is the position in the script, in bytes, of the end of the running statement.
	offset int
}

// Context implements plpgsql.Activity.
func (b *scriptBody) Context() string {
	line := 1 + strings.Count(b.script.SQL[:b.offset], "\n")
	return fmt.Sprintf("extension script file %q, near line %d", b.script.File, line)
}

// Call implements routineBody.
func (b *scriptBody) Call(ctx context.Context, _ *plpgsql.Invocation) (types.Datum, error) {
	s, text := b.session, b.script.SQL
	s.calls.describe(b)
	if err := s.tx.catalog.Retain(2 * int64(len(text))); err != nil {
		return types.DNull, err
	}
	statements, err := postgres.Grammar.ParseWithin(ctx, s.memory, text)
	for i := 0; i < len(statements) && err == nil; i++ {
		b.offset = min(statements[i].Offset+len(statements[i].Text), len(text))
		err = b.run(ctx, statements[i])
	}
	if err != nil {
		return types.DNull, s.calls.trace(err)
	}
	return types.DNull, nil
}

func (b *scriptBody) run(ctx context.Context, statement parser.Statement) error {
	if _, ok := statement.AST.(*parser.Transaction); ok {
		return pgerror.New(pgerror.FeatureNotSupported,
			"transaction control statements are not allowed within an extension script")
	}
	if statement.AsOf != nil {
		return pgerror.Unsupported("AS OF SYSTEM TIME in an extension script")
	}
	n := &nestedStatement{
		session: b.session, source: plpgsql.Source{Kind: plpgsql.Dynamic, SQL: b.script.SQL}, inScript: true,
		statements: []parser.Statement{statement},
	}
	_, err := n.Execute(ctx, &bind.Arguments{}, 0, nil)
	return cmp.Or(err, ctx.Err())
}

func init() {
	types.Register(types.Overload{
		OID: 3086, Name: "pg_extension_config_dump", Args: []*types.T{types.Regclass, types.Text}, Return: types.Void,
		Volatility: 'v', Traits: types.RetrySafe, RunsQueries: true, Eval: dumpAsConfiguration,
	})
}

func dumpAsConfiguration(c *types.Context, a []types.Datum) (types.Datum, error) {
	s, ok := c.Session().(*sessionFunctions)
	if !ok || s.frame.extension == 0 {
		return types.DNull, pgerror.New(pgerror.FeatureNotSupported,
			"pg_extension_config_dump() can only be called from an SQL script executed by CREATE EXTENSION")
	}
	if err := s.calls.useTransaction(c.Ctx); err != nil {
		return types.DNull, err
	}
	table := catalog.ConfigurationTable{Relation: catalog.ID(a[0].I), Condition: a[1].S}
	return types.Datum{}, s.schemaEnv().AddConfigurationTable(c.Ctx, table)
}

// EachPackage implements catalog.SessionState.
func (s *sessionFunctions) EachPackage(ctx context.Context, visit func(*extension.Package)) error {
	return s.tx.catalog.EachPackage(ctx, visit)
}
