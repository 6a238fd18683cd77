package schemachange

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
)

// This file implements the statements about objects without descriptors: those that are built in, and those of the
// kinds that users cannot create. They can get a comment. Other statements succeed only if they change nothing, as
// DROP CONVERSION IF EXISTS does.

// systemKind describes the system catalog that lists the objects of a kind.
type systemKind struct {
	catalog string
	// prefix begins the names of the catalog's columns.
	prefix   string
	inSchema bool
}

var systemKinds = map[parser.ObjectKind]systemKind{
	parser.ObjectAccessMethod:       {"pg_am", "am", false},
	parser.ObjectCollation:          {"pg_collation", "coll", true},
	parser.ObjectConversion:         {"pg_conversion", "con", true},
	parser.ObjectLanguage:           {"pg_language", "lan", false},
	parser.ObjectOperatorClass:      {"pg_opclass", "opc", true},
	parser.ObjectOperatorFamily:     {"pg_opfamily", "opf", true},
	parser.ObjectTablespace:         {"pg_tablespace", "spc", false},
	parser.ObjectConfiguration:      {"pg_ts_config", "cfg", true},
	parser.ObjectDictionary:         {"pg_ts_dict", "dict", true},
	parser.ObjectTextSearchParser:   {"pg_ts_parser", "prs", true},
	parser.ObjectTextSearchTemplate: {"pg_ts_template", "tmpl", true},
}

// unqualifiedKinds has the kinds that catalog.Transaction.UnqualifiedObject finds.
var unqualifiedKinds = map[parser.ObjectKind]catalog.Kind{
	parser.ObjectLanguage: catalog.LanguageKind, parser.ObjectTablespace: catalog.TablespaceKind,
	parser.ObjectForeignDataWrapper: catalog.WrapperKind, parser.ObjectServer: catalog.ServerKind,
}

// findSystemObject finds a built-in object in the system catalog of its kind.
func (env *Env) findSystemObject(ctx context.Context, n parser.ObjectName) (object, error) {
	kind, ok := systemKinds[n.Kind]
	if !ok {
		return object{}, pgerror.Unsupported("a statement about a " + noun(n.Kind))
	}
	missing := pgerror.Newf(pgerror.UndefinedObject, "%s %q does not exist", noun(n.Kind), display(n.Name))
	query := fmt.Sprintf("SELECT tableoid, oid FROM pg_catalog.%s WHERE %sname = %s", kind.catalog,
		kind.prefix, bind.QuoteString(n.Name.Name))
	if kind.inSchema && n.Name.Schema != "" {
		schema, err := env.objects.schemaNamed(ctx, n.Name.Schema)
		if err != nil {
			return object{}, err
		}
		query += fmt.Sprintf(" AND %snamespace = '%d'", kind.prefix, schema.ID)
	}
	if n.Method != "" {
		method, err := env.findSystemObject(ctx,
			parser.ObjectName{Kind: parser.ObjectAccessMethod, Name: parser.TableName{Name: n.Method}})
		if err != nil {
			return object{}, err
		}
		query += fmt.Sprintf(" AND %smethod = '%d'", kind.prefix, method.ID)
		missing.Message += fmt.Sprintf(" for access method %q", n.Method)
	}
	parsed, err := postgres.ParseStored(query + " ORDER BY 2")
	if err != nil {
		return object{}, err
	}
	rows, _, err := env.session.Internal(ctx, parsed[0].AST)
	if len(rows) == 0 {
		return object{}, cmp.Or[error](err, missing)
	}
	return builtIn(catalog.Catalog(rows[0][0].I), types.OID(rows[0][1].I)), nil
}

// refuseBuiltInDrop returns the error for DROP of a built-in object.
func (env *Env) refuseBuiltInDrop(ctx context.Context, o object) error {
	oid := types.OID(o.ID)
	if e := oid.Extension(); e != nil {
		return requiredBy(env.objects.describeMember(ctx, o.Address), "extension "+e.Name)
	}
	if _, isDroppable := systemKinds[o.name.Kind]; isDroppable { // in PostgreSQL
		return pgerror.Unsupported("dropping a built-in " + noun(o.name.Kind))
	}
	name := display(o.name.Name)
	if t, ok := types.ByOID(oid); ok && o.Catalog == catalog.PgType {
		name = t.SignatureName()
	} else if inputs, err := env.parameterTypes(ctx, o.name.Parameters); err == nil && o.name.Parameters != nil {
		name = strings.ReplaceAll(signatureOf(o.name.Name, inputs), ", ", ",")
	}
	return pgerror.Newf(pgerror.DependentObjectsStillExist,
		"cannot drop %s %s because it is required by the database system", noun(o.name.Kind), name)
}

func (env *Env) commentOnOID(ctx context.Context, s *parser.CommentOnOID) error {
	if !env.auth.rights.Superuser() {
		return notPermitted("must be owner of table pg_description")
	}
	return env.storeBuiltInComment(ctx, s.Catalog, types.OID(s.Object), s.Text)
}

// storeBuiltInComment stores a comment in the database's descriptor. system is the catalog that lists the object.
func (env *Env) storeBuiltInComment(ctx context.Context, system string, oid types.OID, text string) error {
	return env.amendDatabase(ctx, func(d *catalog.Database) {
		d.Comments = append(slices.DeleteFunc(slices.Clone(d.Comments), func(c catalog.BuiltInComment) bool {
			return c.Catalog == system && c.Object == uint32(oid)
		}), catalog.BuiltInComment{Catalog: system, Object: uint32(oid), Text: text})
	})
}

// dropMemberComments removes the comments on the built-in members of an extension.
func (env *Env) dropMemberComments(ctx context.Context, extension string) error {
	e := types.ExtensionNamed(extension)
	isMember := func(c catalog.BuiltInComment) bool { return e != nil && types.OID(c.Object).Extension() == e }
	if !slices.ContainsFunc(env.catalog.CurrentDatabase().Comments, isMember) {
		return nil
	}
	d := catalog.Clone(env.catalog.CurrentDatabase())
	d.Comments = slices.DeleteFunc(slices.Clone(d.Comments), isMember)
	return env.catalog.Write(ctx, d)
}

// refreshVersion has nothing to change, because a database with another version of the collations is refused.
func (env *Env) refreshVersion(ctx context.Context, s *parser.RefreshVersion) error {
	o, err := env.find(ctx, parser.ObjectName{Kind: s.Kind, Name: s.Name})
	if err == nil {
		err = env.requireOwnerOf(ctx, o)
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
	if err := checkTablespace(s.From); err != nil {
		return err
	}
	return checkTablespace(s.To)
}
