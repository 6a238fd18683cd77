package pgcatalog

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

func descriptionRows(s *systemtable.Scan) error {
	row := func(object, class catalog.ID, column int, text string) {
		if text != "" {
			s.Emit(systemtable.ID(object), systemtable.ID(class), types.Int(int64(column)), types.String(text))
		}
	}
	schemas, err := s.Schemas()
	if err != nil {
		return err
	}
	for _, x := range schemas {
		row(x.ID, pgNamespaceOID, 0, x.Comment)
	}
	userTypes, err := s.Types()
	if err != nil {
		return err
	}
	for _, t := range userTypes {
		row(t.ID, pgTypeOID, 0, t.Comment)
		for i, c := range t.Columns {
			if !c.Dropped {
				row(t.RelationID, pgClassOID, i+1, c.Comment)
			}
		}
		for _, c := range t.Checks {
			row(c.OID, pgConstraintOID, 0, c.Comment)
		}
	}
	functions, err := s.Functions()
	if err != nil {
		return err
	}
	definitions, err := s.Definitions()
	if err != nil {
		return err
	}
	for _, f := range append(functions, definitions...) {
		row(f.ID, addressOf(f).class, 0, f.Comment)
	}
	for _, g := range eventTriggers(s) {
		row(g.OID, pgEventTriggerOID, 0, g.Comment)
	}
	for _, c := range s.Resolver.CurrentDatabase().Comments {
		system, err := s.Resolver.Relation(s.Ctx, catalog.Name{Schema: catalog.PgCatalogSchemaName, Object: c.Catalog})
		if err != nil {
			return err
		}
		row(catalog.ID(c.Object), system.Head().ID, 0, c.Text)
	}
	extensions, err := catalog.InstalledExtensions(s.Ctx, s.Resolver)
	if err != nil {
		return err
	}
	for _, f := range extensions {
		if f.Version == 0 { // The others are among the definitions.
			row(f.ID, pgExtensionOID, 0, f.Comment)
		}
	}
	all, err := s.Relations()
	if err != nil {
		return err
	}
	for _, r := range all {
		row(r.Head().ID, pgClassOID, 0, r.Head().Comment)
		for _, rule := range catalog.RulesOf(r).All() {
			row(rule.OID, pgRewriteOID, 0, rule.Comment)
		}
		for _, g := range catalog.TriggersOf(r).All() {
			row(g.OID, pgTriggerOID, 0, g.Comment)
			row(g.Constraint.OID, pgConstraintOID, 0, g.Constraint.Comment)
		}
		if v, ok := r.(*catalog.View); ok {
			for i, c := range v.Columns {
				row(v.ID, pgClassOID, i+1, c.Comment)
			}
		}
		t, ok := r.(*catalog.Table)
		if !ok {
			continue
		}
		for i, c := range t.Attributes() {
			if !c.Dropped {
				row(t.ID, pgClassOID, i+1, c.Comment)
			}
		}
		for _, p := range t.Policies {
			row(p.OID, pgPolicyOID, 0, p.Comment)
		}
		for _, o := range t.Statistics {
			row(o.OID, pgStatisticExtOID, 0, o.Comment)
		}
		for _, ix := range indexesOf(t) {
			row(ix.OID, pgClassOID, 0, ix.Comment)
			row(ix.ConstraintOID, pgConstraintOID, 0, ix.ConstraintComment)
		}
		for _, c := range t.Checks {
			row(c.OID, pgConstraintOID, 0, c.Comment)
		}
		for _, f := range t.ForeignKeys {
			row(f.OID, pgConstraintOID, 0, f.Comment)
		}
	}
	return nil
}
