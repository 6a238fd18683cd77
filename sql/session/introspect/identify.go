package introspect

import (
	"context"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/system/pgcatalog"
	"github.com/cairndb/cairn/sql/types"
)

// identifiedTypes has the catalogs that pg_identify_object supports, each with the type of an object that is missing.
var identifiedTypes = map[catalog.Catalog]string{
	catalog.PgAttrdef: "default value", catalog.PgAuthID: "role", catalog.PgCast: "cast", catalog.PgClass: "relation",
	catalog.PgCollation: "collation", catalog.PgConstraint: "constraint", catalog.PgDatabase: "database",
	catalog.PgEventTrigger: "event trigger", catalog.PgExtension: "extension",
	catalog.PgForeignDataWrapper: "foreign-data wrapper", catalog.PgForeignServer: "server",
	catalog.PgLanguage: "language", catalog.PgLargeObject: "large object", catalog.PgNamespace: "schema",
	catalog.PgOperator: "operator", catalog.PgPolicy: "policy", catalog.PgProc: "routine",
	catalog.PgPublication: "publication", catalog.PgPublicationNamespace: "publication namespace",
	catalog.PgPublicationRel: "publication relation", catalog.PgRewrite: "rule",
	catalog.PgStatisticExt: "statistics object", catalog.PgSubscription: "subscription",
	catalog.PgTablespace: "tablespace", catalog.PgTrigger: "trigger", catalog.PgType: "type",
	catalog.PgTSConfig: "text search configuration", catalog.PgTSDict: "text search dictionary",
	catalog.PgTSTemplate: "text search template", catalog.PgOpclass: "operator class",
	catalog.PgOpfamily: "operator family",
}

// IdentifyObject implements types.ObjectFunctions. The error is 0A000 for a kind of object that it cannot identify.
func (in *Inspector) IdentifyObject(ctx context.Context, class, object types.OID, column int32) ([4]string, error) {
	a := pgcatalog.Address{Class: catalog.Catalog(class), ID: catalog.ID(object), Column: int(column)}
	kind := identifiedTypes[a.Class]
	description, exists, err := in.DescribeObject(ctx, class, object, column)
	if err == nil && kind == "" {
		err = pgerror.Unsupported("pg_identify_object for the objects in " + a.Class.String())
	}
	if err != nil || !exists {
		return [4]string{kind}, err
	}
	name := strings.TrimPrefix(description, kind+" ")
	switch a.Class {
	case catalog.PgLargeObject:
		return [4]string{kind, "", "", name}, nil
	case catalog.PgAuthID, catalog.PgDatabase, catalog.PgEventTrigger, catalog.PgExtension, catalog.PgLanguage,
		catalog.PgNamespace, catalog.PgTablespace, catalog.PgPublication, catalog.PgSubscription:
		return [4]string{kind, "", quoted(name), quoted(name)}, nil
	case catalog.PgCollation, catalog.PgTSConfig, catalog.PgTSDict, catalog.PgTSTemplate:
		if a.ID < catalog.FirstUserID {
			parts := catalog.SplitIdentifier(name)
			schema := quoted(pgcatalog.BuiltInSchema(ctx, in.session.Catalog(), object))
			own := quoted(parts[len(parts)-1])
			return [4]string{kind, schema, own, schema + "." + own}, nil
		}
	}
	o, err := pgcatalog.Identify(ctx, in.session.Catalog(), a)
	if err == nil && o.Identity == "" {
		err = pgerror.Unsupported("pg_identify_object for the " + description)
	}
	return [4]string{o.Type, quoted(o.Schema), quoted(o.Name), o.Identity}, err
}

// quoted quotes a name if necessary, unless it is empty.
func quoted(name string) string {
	if name == "" {
		return ""
	}
	return types.QuoteIdentifier(name)
}
