// Package extensions has the functions that install, list and remove the packages of extensions.
package extensions

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/extension"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

func init() {
	feature.Function{
		OID: 9180, Name: "install_extension", Parameters: "files json", Required: 1, Writes: true, RetrySafe: true,
		Result: types.Text, Call: install,
	}.Register()
	feature.Function{
		OID: 9181, Name: "remove_extension", Parameters: "name text", Required: 1, Writes: true, RetrySafe: true,
		Result: types.Void, Call: remove,
	}.Register()
	feature.View{
		Name: "extensions", Columns: "name text, default_version text, built_in bool, databases text[], comment text",
		Rows: extensionRows,
	}.Register()
	types.Register(types.Overload{
		OID: 3084, Name: "pg_extension_update_paths", Kind: types.SetFunction, Volatility: 's', RunsQueries: true,
		Args: []*types.T{types.Name}, ArgNames: []string{"name"}, Return: types.Record, Rows: updatePaths,
		ReturnNames: []string{"source", "target", "path"}, ReturnTypes: []*types.T{types.Text, types.Text, types.Text},
	})
}

// install stores a package, whose files are the members of a JSON object, and returns its name.
func install(ctx context.Context, s feature.Session, a *feature.Arguments) (types.Datum, error) {
	text, files := a.Get("files").S, extension.Files{}
	if err := s.Transaction().Retain(3 * int64(len(text))); err != nil {
		return types.DNull, err
	}
	if json.Unmarshal([]byte(text), &files) != nil {
		a.Refuse("files", "be an object that maps the names of files to their texts")
		return types.DNull, a.Err
	}
	p, err := extension.Parse(files)
	if err != nil {
		return types.DNull, err
	}
	// Only the scripts that CREATE EXTENSION can reach are checked. Packages keep updates from versions that only old
	// releases of PostgreSQL could run.
	installable := p.PathsFrom("")
	for _, script := range p.Scripts {
		if _, ok := installable[script.From]; !ok {
			continue
		}
		if err := checkSyntax(ctx, s, p, script, files[p.FileName(script)]); err != nil {
			return types.DNull, err
		}
	}
	return types.String(p.Name), s.Transaction().StorePackage(ctx, p, files)
}

func checkSyntax(
	ctx context.Context, s feature.Session, p *extension.Package, script extension.Script, text string,
) error {
	schemas := slices.Repeat([]string{"its_schema"}, 1+len(p.ControlOf(script.To).Requires))
	text, err := p.Expand(script, text, "its_owner", schemas)
	if err == nil {
		_, err = postgres.Grammar.ParseWithin(ctx, s.Memory().Budget, text)
	}
	e, ok := errors.AsType[*pgerror.Error](err)
	if !ok {
		return err
	}
	place := fmt.Sprintf("file %q", p.FileName(script))
	if e.Position > 0 {
		characters := []rune(text)
		before := string(characters[:min(int(e.Position)-1, len(characters))])
		place += fmt.Sprint(", line ", 1+strings.Count(before, "\n"))
	}
	return pgerror.Newf(e.Code, "%s: %s", place, e.Message)
}

// remove deletes a package that no database uses.
func remove(ctx context.Context, s feature.Session, a *feature.Arguments) (types.Datum, error) {
	name, x := a.Get("name").S, s.Transaction()
	existed, err := x.DeletePackage(ctx, name)
	if err != nil || !existed {
		return types.DNull, cmp.Or[error](err,
			pgerror.Newf(pgerror.UndefinedObject, "extension %q is not installed in the cluster", name))
	}
	if _, err := x.RefreshAfterMiss(ctx); err != nil { // The deletion may have waited for CREATE EXTENSION.
		return types.DNull, err
	}
	users, err := x.DatabasesByExtension(ctx)
	if len(users[name]) > 0 {
		err = pgerror.Newf(pgerror.DependentObjectsStillExist,
			"cannot remove extension %q because database %q uses it", name, users[name][0].Name).
			WithHint("Run DROP EXTENSION there first.")
	}
	return types.Datum{}, err
}

func extensionRows(ctx context.Context, s feature.Session, emit feature.Emit) error {
	users, failure := s.Transaction().DatabasesByExtension(ctx)
	err := s.Transaction().EachPackage(ctx, func(p *extension.Package) {
		var databases []types.Datum
		for _, d := range users[p.Name] {
			databases = append(databases, types.String(d.Name))
		}
		if failure == nil {
			failure = emit(types.String(p.Name), systemtable.TextOrNull(p.Control.DefaultVersion),
				types.Bool(types.ExtensionNamed(p.Name) != nil), types.ArrayOf(types.NewArray(types.Text, databases)),
				systemtable.TextOrNull(p.Control.Comment))
		}
	})
	return cmp.Or(failure, err)
}

func updatePaths(c *types.Context, arguments []types.Datum) (types.RowSource, error) {
	s, ok := c.Session().(feature.Session)
	if !ok || s.Transaction() == nil {
		return nil, pgerror.Unsupported("pg_extension_update_paths() outside a session")
	}
	name := arguments[0].S
	if err := extension.CheckName(name); err != nil {
		return nil, err
	}
	p, err := s.Transaction().Package(c.Ctx, name, kvpb.LockNone)
	if err != nil {
		return nil, err
	}
	if p == nil {
		return nil, catalog.UnavailableExtension(name)
	}
	return &pathRows{of: p, versions: p.Versions()}, nil
}

// pathRows has a row for each ordered pair of different versions.
type pathRows struct {
	of       *extension.Package
	versions []string
	// pair is the number of the next pair, and paths are those from the source of the previous one.
	pair  int
	paths map[string][]extension.Script
}

// Next implements types.RowSource.
func (r *pathRows) Next() ([]types.Datum, bool, error) {
	for n := len(r.versions); r.pair < n*n; {
		source, target := r.versions[r.pair/n], r.versions[r.pair%n]
		if r.pair%n == 0 {
			r.paths = r.of.PathsFrom(source)
		}
		r.pair++
		if source == target {
			continue
		}
		steps, path := []string{source}, types.DNull
		for _, s := range r.paths[target] {
			steps = append(steps, s.To)
		}
		if len(steps) > 1 {
			path = types.String(strings.Join(steps, "--"))
		}
		return []types.Datum{types.String(source), types.String(target), path}, true, nil
	}
	return nil, false, nil
}
