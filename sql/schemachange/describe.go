package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

// describeAddress names an object of the descriptor holder as messages about dependencies do.
func (ds *descriptors) describeAddress(ctx context.Context, holder catalog.Descriptor, a catalog.Address) string {
	if holder == nil {
		return "a dropped object"
	}
	if a == catalog.AddressOf(holder) {
		return ds.describe(ctx, holder)
	}
	if catalog.AddressOf(holder).Catalog == catalog.PgExtension {
		return ds.describeMember(ctx, a)
	}
	whole, name := ds.describe(ctx, holder), catalog.NameOfPart(holder, a.ID)
	if t, ok := holder.(*catalog.Type); ok && a.Catalog == catalog.PgClass {
		whole = "composite " + ds.describe(ctx, t)
	}
	switch a.Catalog {
	case catalog.PgType:
		if t, ok := ds.catalog.TypeSet().ByOID(types.OID(a.ID)); ok {
			return "type " + catalog.ShownTypeName(ctx, ds.catalog, t)
		}
		name := ds.relationName(ctx, holder.(catalog.Relation))
		if a.ID == catalog.RowArrayID(holder.Head().ID) {
			name += "[]"
		}
		return "type " + name
	case catalog.PgAttrdef:
		return "default value for " + ds.describeAddress(ctx, holder, catalog.ColumnAddress(a.ID, a.Column))
	case catalog.PgConstraint:
		if holder.Kind() == catalog.TypeKind {
			return "constraint " + name
		}
		return "constraint " + name + " on " + whole
	case catalog.PgRewrite:
		if a.ID == holder.Head().ID {
			name = catalog.ViewRuleName
		}
		return "rule " + name + " on " + whole
	case catalog.PgTrigger:
		return "trigger " + name + " on " + whole
	case catalog.PgStatisticExt:
		return "statistics object " + ds.statisticsName(ctx, holder.(*catalog.Table), a.ID)
	case catalog.PgPublicationRel, catalog.PgPublicationNamespace:
		for _, m := range *catalog.MembershipsOf(holder) {
			if m.OID == a.ID {
				name = catalog.NameOfPart(ds.catalog.CurrentDatabase(), m.Publication)
			}
		}
		return "publication of " + whole + " in publication " + name
	}
	if p, ok := catalog.PartAt(holder, a); ok {
		if p.Owner != nil {
			return p.Noun + " " + name
		}
		return p.Noun + " " + name + " on " + whole
	}
	switch t, isTable := holder.(*catalog.Table); {
	case a.IsColumn():
		return "column " + catalog.ColumnOf(holder, a.Column).Name + " of " + whole
	case !isTable:
		return whole
	default:
		if _, visible, _ := ds.catalog.Unlocked().Index(ctx, catalog.Name{Object: name}); visible == nil ||
			visible.OID != a.ID {
			return "index " + quote(ds.schemaName(t.Schema)) + "." + quote(name)
		}
		return "index " + quote(name)
	}
}

// describe is describeAddress for the object that a descriptor describes, for example "view sales.v".
func (ds *descriptors) describe(ctx context.Context, d catalog.Descriptor) string {
	switch d := d.(type) {
	case *catalog.Type:
		return "type " + catalog.ShownTypeName(ctx, ds.catalog, d.T())
	case catalog.Definition:
		return catalog.DescribeDefinition(ctx, ds.catalog, d)
	case catalog.Relation:
		return catalog.KindName(d) + " " + ds.relationName(ctx, d)
	}
	return catalog.KindName(d) + " " + d.Head().Name
}

// relationName returns the name of a relation, qualified unless the search path finds it.
func (ds *descriptors) relationName(ctx context.Context, r catalog.Relation) string {
	name := r.Head().Name
	found, _ := ds.catalog.Unlocked().Relation(ctx, catalog.Name{Object: name}) // An error only adds the qualifier.
	if schema := ds.schemaName(r.SchemaOf()); schema != "" && (found == nil || found.Head().ID != r.Head().ID) {
		return quote(schema) + "." + quote(name)
	}
	return quote(name)
}

func (ds *descriptors) statisticsName(ctx context.Context, t *catalog.Table, oid catalog.ID) string {
	o := t.Statistics[slices.IndexFunc(t.Statistics, func(o catalog.StatisticsObject) bool { return o.OID == oid })]
	if _, visible, _ := ds.statisticsNamed(ctx, parser.TableName{Name: o.Name}); visible == nil || visible.OID != oid {
		return quote(ds.schemaName(o.Schema)) + "." + quote(o.Name)
	}
	return quote(o.Name)
}

// describeMember names a built-in member of an extension.
func (ds *descriptors) describeMember(ctx context.Context, a catalog.Address) string {
	for _, class := range access.Classes() {
		if a.Catalog == catalog.PgOpclass && catalog.ID(class.OID) == a.ID {
			return "operator class " + class.Name + " for access method " + class.Method.Name
		}
	}
	return catalog.DescribeMember(ctx, ds.catalog, types.OID(a.ID))
}
