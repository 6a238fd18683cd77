package schemachange

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/extension"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// This file runs the scripts of extensions, and has the rules that apply to the statements in them.

// ScriptDefines reports whether the script of a built-in extension creates a function with a name. The extension's
// other routines have been added by users.
func ScriptDefines(extension, function string) bool {
	e := types.ExtensionNamed(extension)
	if e == nil {
		return false
	}
	return slices.ContainsFunc(functionDefinition.FindAllStringSubmatch(e.Script, -1), func(match []string) bool {
		return strings.EqualFold(match[1], function)
	})
}

var functionDefinition = regexp.MustCompile(`(?:FUNCTION|PROCEDURE)\s+(?:[\w@]+\.)?(\w+)`)

// Script is a script of an extension that is ready to run.
type Script struct {
	// Extension is the Config.Extension of its statements.
	Extension catalog.ID
	File, SQL string
	// SearchPath is a value of the setting search_path. Role replaces the current user unless it is empty.
	SearchPath, Role string
	Seal             catalog.Seal
}

// runScript runs a script of the extension f, whose descriptor already describes the version to which it leads.
// isNew is set if the running statement has created f.
func (env *Env) runScript(
	ctx context.Context, f *catalog.Extension, p *extension.Package, s extension.Script, isNew bool,
) error {
	role, err := env.scriptRole(ctx, p, s)
	if err != nil {
		return err
	}
	text, err := env.scriptText(ctx, p, s)
	if err != nil || text == "" {
		return err
	}
	ids := []catalog.ID{f.Schema}
	for _, id := range f.Requires {
		required, err := env.extensionByID(ctx, id)
		if err != nil {
			return err
		}
		ids = append(ids, required.Schema)
	}
	schemas, unpin, err := env.catalog.PinSchemas(ctx, ids)
	if err != nil {
		return err
	}
	defer unpin()
	script := Script{Extension: f.ID, File: p.FileName(s), Role: role}
	switch {
	case types.ExtensionNamed(p.Name) != nil:
		script.Seal.Level = catalog.BuiltInSeal
	case role != "" || env.auth.rights.Superuser():
		script.Seal.Level = catalog.PackageSeal
	}
	if isNew { // Otherwise its owner may have added members.
		script.Seal.Extension = f.ID
	}
	if script.SearchPath, err = scriptSearchPath(schemas); err != nil {
		return err
	}
	if script.SQL, err = p.Expand(s, text, env.auth.user, schemas); err != nil {
		return err
	}
	return env.session.RunScript(ctx, script)
}

// scriptSearchPath returns the search path for a script, given its schema and those of the required extensions.
// pg_catalog is implicitly first and the temporary schema is last, so that users cannot hide what the script names.
func scriptSearchPath(schemas []string) (string, error) {
	var path []string
	for i, name := range schemas {
		if name == "$user" {
			return "", pgerror.Newf(pgerror.ReservedName, "unacceptable extension schema name %q", name)
		}
		if i == 0 || name != catalog.PgCatalogSchemaName {
			path = append(path, types.QuoteIdentifier(name))
		}
	}
	return strings.Join(append(path, catalog.TemporarySchemaAlias), ", "), nil
}

func (env *Env) scriptText(ctx context.Context, p *extension.Package, s extension.Script) (string, error) {
	switch {
	case types.ExtensionNamed(p.Name) == nil:
		return env.catalog.PackageScript(ctx, p, s)
	case s.From != "": // All versions of a built-in extension have the same members.
		return "", nil
	}
	return types.ExtensionNamed(p.Name).Script, nil
}

// scriptRole returns Script.Role, or error 42501 if the user may not run a script. That of a trusted extension runs as
// a superuser, so the user cannot change the members that other users call.
func (env *Env) scriptRole(ctx context.Context, p *extension.Package, s extension.Script) (string, error) {
	verb, control := "update", p.ControlOf(s.To)
	if s.From == "" {
		verb = "create"
	}
	denied := notPermitted("permission denied to %s extension %q", verb, p.Name)
	switch {
	case !control.Superuser || env.auth.rights.Superuser():
		return "", nil
	case !control.Trusted:
		return "", denied.WithHint("Must be superuser to %s this extension.", verb)
	case !env.auth.rights.May(env.catalog.CurrentDatabase(), catalog.MayCreate):
		return "", denied.WithHint("Must have CREATE privilege on current database to %s this extension.", verb)
	}
	roles, err := env.catalog.Roles(ctx)
	first := slices.IndexFunc(roles, func(r *catalog.Role) bool { return r.Superuser })
	if first < 0 {
		return "", cmp.Or[error](err, denied)
	}
	return roles[first].Name, nil
}

// checkReplaced returns error 55000 if a script is about to replace an object that is not a member of its extension.
// The object's owner could otherwise change a part of the extension later (CVE-2022-2625).
func (env *Env) checkReplaced(ctx context.Context, d catalog.Descriptor) error {
	return env.requireMember(ctx, d, "An extension is not allowed to replace an object that it does not own.")
}

// checkSkipped is like checkReplaced for an object that IF NOT EXISTS has found.
func (env *Env) checkSkipped(ctx context.Context, d catalog.Descriptor) error {
	return env.requireMember(ctx, d, "An extension may only use CREATE ... IF NOT EXISTS to skip object creation "+
		"if the conflicting object is one that it already owns.")
}

func (env *Env) requireMember(ctx context.Context, d catalog.Descriptor, detail string) error {
	switch {
	case env.extension == 0:
		return nil
	case d.Head().MemberOf != env.extension:
	case env.catalog.Hides(catalog.Name{}, d):
		detail = "It belongs to an ordinary role, which may have added it. Drop it, or give it to a superuser."
	default:
		return nil
	}
	defer env.useSeal(catalog.Unsealed)() // A hidden object would be shown with its schema.
	return notMember(env.objects.describeAddress(ctx, d, catalog.AddressOf(d)),
		env.objects.tableName(ctx, env.extension)).WithDetail("%s", detail)
}

// useSeal changes the level of the seal under which names are resolved, until restore is called.
func (env *Env) useSeal(level catalog.SealLevel) (restore func()) {
	outer := env.catalog.Names()
	names := outer
	names.Seal.Level = level
	env.catalog.SetNames(names)
	return func() { env.catalog.SetNames(outer) }
}

func notMember(object, extension string) *pgerror.Error {
	return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "%s is not a member of extension %q", object, extension)
}

// skipRelation ends CREATE … IF NOT EXISTS for a relation that exists.
func (env *Env) skipRelation(ctx context.Context, schema *catalog.Schema, name string) error {
	env.report.notice(pgerror.DuplicateTable, "relation %q already exists, skipping", name)
	if env.extension == 0 {
		return nil
	}
	o, err := env.lookUp(ctx,
		parser.ObjectName{Kind: parser.ObjectTable, Name: parser.TableName{Schema: schema.Name, Name: name}})
	if o.holder == nil {
		if err != nil {
			return err
		}
		return o.refuseBuiltIn()
	}
	return env.checkSkipped(ctx, o.holder)
}

// grantInitially runs GRANT or REVOKE. In a script, it records the outcome as the objects' initial privileges.
func (env *Env) grantInitially(ctx context.Context, s *parser.Grant) (string, error) {
	if env.extension == 0 {
		return env.grant(ctx, s)
	}
	before := env.catalog.Savepoint()
	tag, err := env.grant(ctx, s)
	changes := env.catalog.ChangesSince(before)
	for i := 0; i < len(changes.IDs) && err == nil; i++ {
		old, d := changes.Before(changes.IDs[i]), changes.After(changes.IDs[i])
		if d != nil && d.Kind() != catalog.DatabaseKind {
			err = env.objects.amend(ctx, d, func(n catalog.Descriptor) error {
				catalog.RecordInitialGrants(n, old)
				return nil
			})
		}
	}
	return tag, err
}

// AddConfigurationTable implements pg_extension_config_dump for the extension whose script is running. The error is
// 42P01 if the relation does not exist, and 55000 if it is not a member.
func (env *Env) AddConfigurationTable(ctx context.Context, table catalog.ConfigurationTable) error {
	r, err := env.catalog.RelationByID(ctx, table.Relation)
	switch {
	case err != nil:
		return err
	case r == nil || r.Kind().Catalog() != catalog.PgClass:
		return pgerror.Newf(pgerror.UndefinedTable, "OID %d does not refer to a table", table.Relation)
	case r.Head().MemberOf != env.extension:
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"table %q is not a member of the extension being created", r.Head().Name)
	}
	f, err := env.extensionByID(ctx, env.extension)
	if err != nil {
		return err
	}
	f = catalog.Clone(f)
	f.Configuration = slices.Clone(f.Configuration)
	i := f.ConfigurationIndex(table.Relation)
	if i < 0 {
		f.Configuration = append(f.Configuration, table)
	} else {
		f.Configuration[i] = table
	}
	return env.catalog.Write(ctx, f)
}
