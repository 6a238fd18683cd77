package schemachange

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// This file implements the statements about objects without descriptors: those that are built in, and those of the
// kinds that users cannot create. They can get a comment. Other statements succeed only if they change nothing, as
// DROP SERVER IF EXISTS does.

// systemKind describes the system catalog that lists the objects of a kind.
type systemKind struct {
	catalog string
	// prefix begins the names of the catalog's columns.
	prefix   string
	inSchema bool
}

var systemKinds = map[string]systemKind{
	"ACCESS METHOD":             {"pg_am", "am", false},
	"COLLATION":                 {"pg_collation", "coll", true},
	"CONVERSION":                {"pg_conversion", "con", true},
	"FOREIGN DATA WRAPPER":      {"pg_foreign_data_wrapper", "fdw", false},
	"FOREIGN TABLE":             {"pg_class", "rel", true},
	"LANGUAGE":                  {"pg_language", "lan", false},
	"OPERATOR CLASS":            {"pg_opclass", "opc", true},
	"OPERATOR FAMILY":           {"pg_opfamily", "opf", true},
	"SERVER":                    {"pg_foreign_server", "srv", false},
	"TABLESPACE":                {"pg_tablespace", "spc", false},
	"TEXT SEARCH CONFIGURATION": {"pg_ts_config", "cfg", true},
	"TEXT SEARCH DICTIONARY":    {"pg_ts_dict", "dict", true},
	"TEXT SEARCH PARSER":        {"pg_ts_parser", "prs", true},
	"TEXT SEARCH TEMPLATE":      {"pg_ts_template", "tmpl", true},
}

// findSystemObject returns the OID of an object for a statement that begins with verb. The error is 42704 or 42P01 if
// there is no such object.
func (env *Env) findSystemObject(ctx context.Context, verb string, o parser.SystemObject) (types.OID, error) {
	kind, ok := systemKinds[o.What]
	if !ok {
		return 0, pgerror.Unsupported(verb + " " + o.What)
	}
	missing := pgerror.Newf(pgerror.UndefinedObject, "%s %q does not exist",
		strings.ReplaceAll(strings.ToLower(o.What), "foreign data", "foreign-data"), display(o.Name))
	if o.What == "FOREIGN TABLE" {
		if r, err := env.catalog.Unlocked().Relation(ctx, nameOf(o.Name)); r != nil || err != nil {
			return 0, cmp.Or[error](err, wrongObject("%q is not a foreign table", o.Name.Name))
		}
		return 0, missing
	}
	query := fmt.Sprintf("SELECT oid FROM pg_catalog.%s WHERE %sname = %s", kind.catalog, kind.prefix,
		bind.QuoteString(o.Name.Name))
	if kind.inSchema && o.Name.Schema != "" {
		query += fmt.Sprintf(" AND %snamespace IN (SELECT oid FROM pg_catalog.pg_namespace WHERE nspname = %s)",
			kind.prefix, bind.QuoteString(o.Name.Schema))
	}
	if o.Method != "" {
		method, err := env.findSystemObject(ctx, verb,
			parser.SystemObject{What: "ACCESS METHOD", Name: parser.TableName{Name: o.Method}})
		if err != nil {
			return 0, err
		}
		query += fmt.Sprintf(" AND %smethod = %d", kind.prefix, method)
		missing.Message += fmt.Sprintf(" for access method %q", o.Method)
	}
	parsed, err := postgres.ParseStored(query + " ORDER BY 1")
	if err != nil {
		return 0, err
	}
	rows, _, err := env.session.Internal(ctx, parsed[0].AST)
	if len(rows) == 0 {
		return 0, cmp.Or[error](err, missing)
	}
	return types.OID(rows[0][0].I), nil
}

// requireSystemOwner returns error 42501 unless the user is a superuser, like the owner of all built-in objects.
func (env *Env) requireSystemOwner(o parser.SystemObject) error {
	if env.auth.rights.Superuser() {
		return nil
	}
	return notPermitted("must be owner of %s %s", strings.ToLower(o.What), display(o.Name))
}

func (env *Env) dropSystemObjects(ctx context.Context, s *parser.DropSystemObjects) error {
	for _, o := range s.Objects {
		_, err := env.findSystemObject(ctx, "DROP", o)
		if e, ok := err.(*pgerror.Error); ok && s.IfExists && e.Code == pgerror.UndefinedObject {
			env.report.notice(pgerror.SuccessfulCompletion, "%s, skipping", e.Message)
			continue
		}
		return cmp.Or[error](err, env.requireSystemOwner(o),
			pgerror.Unsupported("dropping a built-in "+strings.ToLower(o.What)))
	}
	return nil
}

// alterSystemObject accepts OWNER TO if it names the present owner, as old dumps do for the language plpgsql.
func (env *Env) alterSystemObject(ctx context.Context, s *parser.AlterSystemObject) error {
	name, err := env.auth.ownerOf(ctx, s.Owner)
	if err != nil {
		return err
	}
	if _, err := env.findSystemObject(ctx, "ALTER", s.SystemObject); err != nil {
		return err
	}
	if owner, err := env.catalog.RoleNamed(ctx, name); err != nil || owner != nil &&
		owner.ID == catalog.BootstrapSuperuserID {
		return err
	}
	return cmp.Or[error](env.requireSystemOwner(s.SystemObject),
		pgerror.Unsupported("changing the owner of a built-in "+strings.ToLower(s.What)))
}

func (env *Env) commentOnSystemObject(ctx context.Context, s *parser.CommentOnSystemObject) error {
	oid, err := env.findSystemObject(ctx, "COMMENT ON", s.SystemObject)
	if err != nil {
		return err
	}
	if s.What == "TABLESPACE" { // It does not belong to one database.
		return pgerror.Unsupported("COMMENT ON TABLESPACE")
	}
	return env.storeBuiltInComment(ctx, s, systemKinds[s.What].catalog, oid)
}

// commentOnBuiltIn sets the comment of a built-in object of a kind that users can also create. If s names no such
// object, it returns notFound, the error of the search among the users' objects.
func (env *Env) commentOnBuiltIn(ctx context.Context, s *parser.Comment, notFound error) error {
	if code := pgerror.Code(notFound); code != pgerror.FeatureNotSupported && code != pgerror.UndefinedObject {
		return notFound
	}
	c := &parser.CommentOnSystemObject{
		SystemObject: parser.SystemObject{What: kindName(s.Kind), Name: s.Table}, Text: s.Text,
	}
	if _, ok := systemKinds[c.What]; ok && pgerror.Code(notFound) == pgerror.FeatureNotSupported {
		return env.commentOnSystemObject(ctx, c)
	}
	system := map[parser.ObjectKind]string{
		parser.ObjectType: "pg_type", parser.ObjectOperator: "pg_operator", parser.ObjectFunction: "pg_proc",
		parser.ObjectAggregate: "pg_proc", parser.ObjectRoutine: "pg_proc",
	}[s.Kind]
	if system == "" {
		return notFound
	}
	oid, err := env.builtInNamed(ctx, routineName{s.Kind, s.Table, s.Parameters})
	if oid == 0 {
		return cmp.Or(err, notFound)
	}
	return env.storeBuiltInComment(ctx, c, system, oid)
}

// builtInNamed returns the OID of a built-in type, function or operator, which may be a member of an extension, or 0.
func (env *Env) builtInNamed(ctx context.Context, n routineName) (types.OID, error) {
	if member, err := env.memberNamed(ctx, n); member != 0 || err != nil ||
		n.name.Schema != "" && n.name.Schema != catalog.PgCatalogSchemaName {
		return member, err
	}
	if n.kind == parser.ObjectType {
		if t, ok := types.ByName(n.name.Name); ok {
			return t.OID, nil
		}
		return 0, nil
	}
	args := make([]*types.T, len(n.parameters))
	for i, p := range n.parameters {
		var err error
		if args[i], err = env.functionType(ctx, p); err != nil {
			return 0, err
		}
	}
	candidates := types.Functions(n.name.Name)
	if n.kind == parser.ObjectOperator {
		candidates = types.Operators(n.name.Name)
	}
	for _, o := range candidates {
		if n.parameters == nil && len(candidates) == 1 ||
			n.parameters != nil && slices.EqualFunc(o.Args, args, sameDeclaredType) {
			return o.OID, nil
		}
	}
	return 0, nil
}

func (env *Env) commentOnOID(ctx context.Context, s *parser.CommentOnOID) error {
	object := parser.SystemObject{What: "TABLE", Name: parser.TableName{Name: "pg_description"}}
	comment := &parser.CommentOnSystemObject{SystemObject: object, Text: s.Text}
	return env.storeBuiltInComment(ctx, comment, s.Catalog, types.OID(s.Object))
}

// storeBuiltInComment stores a comment in the database's descriptor. system is the catalog that lists the object.
func (env *Env) storeBuiltInComment(
	ctx context.Context, s *parser.CommentOnSystemObject, system string, oid types.OID,
) error {
	if err := env.requireSystemOwner(s.SystemObject); err != nil {
		return err
	}
	d := catalog.Clone(env.catalog.CurrentDatabase())
	d.Comments = append(slices.DeleteFunc(slices.Clone(d.Comments), func(c catalog.BuiltInComment) bool {
		return c.Catalog == system && c.Object == uint32(oid)
	}), catalog.BuiltInComment{Catalog: system, Object: uint32(oid), Text: s.Text})
	return env.catalog.Write(ctx, d)
}

// dropMemberComments removes the comments on the built-in members of an extension.
func (env *Env) dropMemberComments(ctx context.Context, extension string) error {
	e := types.ExtensionNamed(extension)
	isMember := func(c catalog.BuiltInComment) bool { return types.OID(c.Object).Extension() == e }
	if !slices.ContainsFunc(env.catalog.CurrentDatabase().Comments, isMember) {
		return nil
	}
	d := catalog.Clone(env.catalog.CurrentDatabase())
	d.Comments = slices.DeleteFunc(slices.Clone(d.Comments), isMember)
	return env.catalog.Write(ctx, d)
}

// refreshVersion has nothing to change, because the collations are built into Cairn and record no version.
func (env *Env) refreshVersion(ctx context.Context, s *parser.RefreshVersion) (err error) {
	if s.Kind == parser.ObjectDatabase {
		var d *catalog.Database
		if d, err = env.objects.databaseNamed(ctx, s.Name.Name); err == nil {
			err = env.auth.requireOwner(d)
		}
	} else if _, err = env.ownedFunction(ctx, routineName{kind: s.Kind, name: s.Name}); pgerror.Code(
		err) == pgerror.FeatureNotSupported {
		err = env.requireSystemOwner(parser.SystemObject{What: "COLLATION", Name: s.Name})
	}
	if err == nil {
		env.report.notice(pgerror.SuccessfulCompletion, "version has not changed")
	}
	return err
}

// moveAll has nothing to move, because there is only one tablespace.
func (env *Env) moveAll(ctx context.Context, s *parser.MoveAll) error {
	for _, owner := range s.Owners {
		if _, err := env.auth.ownerOf(ctx, owner); err != nil {
			return err
		}
	}
	return cmp.Or(checkTablespace(s.From), checkTablespace(s.To))
}
