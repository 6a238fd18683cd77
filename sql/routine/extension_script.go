package routine

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/routine/plpgsql"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// RunExtensionScript implements schemachange.Session.RunScript. The script runs like the body of a routine with SET
// clauses, and with SECURITY DEFINER if it has a role.
func (rn *Runner) RunExtensionScript(ctx context.Context, script schemachange.Script) error {
	routine := &catalog.Function{
		Header: catalog.Header{Owner: script.Role}, SecurityDefiner: script.Role != "",
		Settings: catalog.Settings{
			"search_path=" + script.SearchPath, "check_function_bodies=off", "standard_conforming_strings=on",
		},
	}
	if rn.Notices.Wants("NOTICE") {
		routine.Settings = append(routine.Settings, "client_min_messages=warning")
	}
	rn.installer = installer{rn.Scope.Authority, rn.Settings.Value("search_path")}
	leave, err := rn.enterRoutineContext(ctx, routine)
	if err != nil {
		return err
	}
	defer leave()
	defer rn.Scope.SetSeal(script.Seal)()
	defer rn.Tx.SetChangingSchema(false)()
	rn.Scope.Extension = script.Extension
	defer func() { rn.Scope.Extension = 0 }()
	body := &compiledBody{routineBody: &scriptBody{runner: rn, script: script}}
	_, err = rn.runBody(ctx, body, &plpgsql.Invocation{}, false, false)
	rn.Tx.KV.Step()
	return err
}

// installer is the state in which a statement has started the script of an extension.
type installer struct {
	scope.Authority
	searchPath string
}

// leaveScriptFor returns to the installer's role and search path for the function of an event trigger, unless no script
// is running or the function belongs to it. The installer would otherwise choose the path of code that runs as a
// superuser.
func (rn *Runner) leaveScriptFor(ctx context.Context, function catalog.ID) (resume func(), _ error) {
	if rn.Scope.Extension == 0 {
		return func() {}, nil
	}
	f, err := catalog.DefinitionByOID[*catalog.Function](ctx, rn.Tx.Catalog, types.OID(function))
	if err != nil || (f.MemberOf == rn.Scope.Extension && !rn.Tx.Catalog.Hides(catalog.Name{}, f)) {
		return func() {}, err
	}
	extension, from := rn.Scope.Extension, rn.installer
	restore := rn.Guard.ActAs(from.Acting)
	rn.Scope.Authority, rn.Scope.Extension = from.Authority, 0 // The function must not create members.
	rn.Settings.Put(settings.Builtin("search_path"), from.searchPath, true)
	rn.Scope.ApplyNames()
	return func() {
		rn.Scope.Extension, rn.installer = extension, from
		restore()
	}, nil
}

// scriptBody runs the statements of an extension's script, and discards their rows.
type scriptBody struct {
	runner *Runner
	script schemachange.Script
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
	rn := b.runner
	text := b.script.SQL
	rn.describe(b)
	if err := rn.Tx.Catalog.Retain(2 * int64(len(text))); err != nil {
		return types.DNull, err
	}
	statements, err := postgres.Grammar.ParseWithin(ctx, rn.Memory, text)
	for i := 0; i < len(statements) && err == nil; i++ {
		b.offset = min(statements[i].Offset+len(statements[i].Text), len(text))
		err = b.run(ctx, statements[i])
	}
	if err != nil {
		return types.DNull, rn.Notices.Trace(err)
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
		runner: b.runner, source: plpgsql.Source{Kind: plpgsql.Dynamic, SQL: b.script.SQL}, inScript: true,
		statements: []parser.Statement{statement},
	}
	_, err := n.Execute(ctx, &bind.Arguments{}, 0, nil)
	return cmp.Or(err, ctx.Err())
}
