package pgcatalog

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// dependencies emits the rows of pg_depend, which are the edges of the catalog's dependency graph together with those
// of the objects that exist only in the system catalogs. pg_dump orders its output by them.
type dependencies struct{ *systemtable.Scan }

func dependRows(s *systemtable.Scan) error {
	relations, relationsErr := s.Relations()
	userTypes, userTypesErr := s.Types()
	definitions, definitionsErr := s.Definitions()
	schemas, schemasErr := s.Resolver.Schemas(s.Ctx)
	if err := cmp.Or(relationsErr, userTypesErr, definitionsErr, schemasErr); err != nil {
		return err
	}
	d := &dependencies{s}
	emitEdges(d, relations...)
	emitEdges(d, userTypes...)
	emitEdges(d, slices.DeleteFunc(definitions, func(f catalog.Definition) bool {
		return f.Kind() == catalog.ExtensionKind
	})...)
	emitEdges(d, schemas...)
	if database := s.Resolver.CurrentDatabase(); database != nil {
		emitEdges(d, s.Descriptor(database.ID))
	}
	for _, t := range catalog.Only[*catalog.Table](relations) {
		for _, k := range t.KeyTriggers() {
			d.add(catalog.Address{Catalog: catalog.PgTrigger, ID: k.OID}, catalog.ConstraintAddress(k.Key.OID),
				catalog.InternalDependency)
		}
	}
	return d.ofExtensions()
}

func emitEdges[D catalog.Descriptor](d *dependencies, all ...D) {
	for _, holder := range all {
		if catalog.Descriptor(holder) == nil || (holder.Head().ID < catalog.FirstUserID && catalog.HasRowType(holder)) {
			continue
		}
		d.Remember(holder)
		for _, e := range catalog.DependenciesOf(holder, d.Descriptor) {
			switch {
			case e.Object.Catalog == catalog.PgOpclass: // ofExtensions lists all operator classes.
			case e.Type == catalog.LinkDependency && len(d.Find(catalog.WithOID(e.Object.ID))) == 0: // It was dropped.
			case e.Type == catalog.NormalDependency && e.Object.Catalog == catalog.PgRewrite &&
				e.On == catalog.RelationAddress(e.Object.ID) && d.Resolver.Version() != types.Postgres15 &&
				!namesItself(holder):
				// Since version 16, the query of a view does not refer to the view.
			default:
				d.add(e.Object, e.On, e.Type)
			}
			// Since version 17, the row type and the array type of a member are listed as members too.
			if holder.Head().MemberOf != 0 && e.Type == catalog.InternalDependency &&
				e.Object.Catalog == catalog.PgType && e.Object.ID != holder.Head().ID &&
				d.Resolver.Version().Major() >= 17 {
				d.add(e.Object, catalog.Address{Catalog: catalog.PgExtension, ID: holder.Head().MemberOf},
					catalog.ExtensionDependency)
			}
		}
	}
}

// namesItself reports whether d is a view whose query mentions that view.
func namesItself(d catalog.Descriptor) bool {
	v, ok := d.(*catalog.View)
	return ok && slices.Contains(v.Query.Uses(), catalog.RelationAddress(v.ID))
}

func (d *dependencies) add(object, on catalog.Address, kind catalog.DependencyType) {
	from, to := d.shown(object), d.shown(on)
	d.Emit(from[0], from[1], from[2], to[0], to[1], to[2], char(byte(kind)))
}

// shown returns the catalog, the OID and the attribute number by which the system catalogs identify an object.
func (d *dependencies) shown(a catalog.Address) [3]types.Datum {
	id, number := a.ID, int(a.Column)
	switch {
	case a.Catalog == catalog.PgAttrdef:
		id, number = catalog.DefaultOID(a.ID, a.Column), 0
	case a.Catalog == catalog.PgRewrite && d.Descriptor(a.ID) != nil:
		id = catalog.ViewRuleOID(a.ID)
	case a.IsColumn():
		if t, ok := d.Descriptor(a.ID).(*catalog.Table); ok {
			number = t.AttributeNumber(a.Column)
		}
	}
	return [3]types.Datum{a.Catalog.Datum(), systemtable.ID(id), types.Int(int64(number))}
}
