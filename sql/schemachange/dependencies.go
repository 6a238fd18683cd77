package schemachange

import (
	"context"
	"reflect"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/types"
)

// dependencies maintains the lists of dependents in descriptors (catalog.Header.Dependents), and keeps the types that
// a statement uses from being renamed or dropped concurrently.
type dependencies struct {
	catalog *catalog.Transaction
	// typesAtStart holds the user-defined types as they were when the statement began, before it resolved any name or
	// waited for any lock. Comparing against it reveals a concurrent rename.
	typesAtStart *catalog.TypeSet
}

// registerUses records a relation, type or function as a dependent of the types that it uses and of the sequences that
// its expressions name. None of these can be dropped while another transaction begins to use it, because both
// transactions write its descriptor.
func (deps *dependencies) registerUses(ctx context.Context, r catalog.Relation) error {
	if err := deps.lockTypeNames(ctx, r); err != nil {
		return err
	}
	all, err := deps.catalog.Newest().Types(ctx)
	if err != nil {
		return err
	}
	id := r.Head().ID
	for _, t := range all {
		if t.ID == id || slices.Contains(t.Dependents, id) || !usesType(r, t) {
			continue
		}
		if err := deps.addDependent(ctx, t.ID, id); err != nil {
			return err
		}
	}
	if err := deps.registerRowTypeUses(ctx, r); err != nil {
		return err
	}
	if err := deps.lockExtensions(ctx, r); err != nil {
		return err
	}
	if err := deps.registerCalls(ctx, r); err != nil {
		return err
	}
	for _, s := range catalog.StoredSQLOf(r) {
		ids, names := catalog.RelationsIn(*s.Text)
		for _, name := range names {
			if d, err := deps.catalog.Relation(ctx, name); err != nil {
				return err
			} else if d != nil {
				ids = append(ids, d.Head().ID)
			}
		}
		for _, named := range ids {
			d, err := deps.catalog.RelationByID(ctx, named)
			if err != nil {
				return err
			}
			q, ok := d.(*catalog.Sequence)
			if !ok || q.OwnerTable == id || slices.Contains(q.Dependents, id) {
				continue
			}
			if err := deps.addDependent(ctx, named, id); err != nil {
				return err
			}
		}
	}
	return nil
}

// registerCalls records r as a dependent of the functions that its stored SQL calls. A function is written even if it
// already lists r, so that a concurrent DROP FUNCTION conflicts.
func (deps *dependencies) registerCalls(ctx context.Context, r catalog.Relation) error {
	for _, id := range calledFunctions(r) {
		if types.OID(id).IsOfExtension() {
			continue
		}
		if id == r.Head().ID {
			continue
		}
		if err := deps.addDependent(ctx, id, r.Head().ID); err != nil {
			return err
		}
	}
	return nil
}

// calledFunctions returns the user-defined functions that the stored SQL of r calls, in the order of their IDs.
// It includes the operators and collations in that SQL, and catalog.References.
func calledFunctions(r catalog.Relation) []catalog.ID {
	ids := catalog.References(r)
	for _, s := range catalog.StoredSQLOf(r) {
		ids = append(ids, catalog.FunctionsIn(*s.Text)...)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// registerRowTypeUses records r as a dependent of the tables and views whose row types it uses.
func (deps *dependencies) registerRowTypeUses(ctx context.Context, r catalog.Relation) error {
	relations, err := catalog.RowTypesIn(ctx, deps.catalog, r)
	if err != nil {
		return err
	}
	slices.Sort(relations)
	for _, id := range slices.Compact(relations) {
		if id == r.Head().ID {
			continue
		}
		if err := deps.addDependent(ctx, id, r.Head().ID); err != nil {
			return err
		}
	}
	return nil
}

// lockTypeNames makes sure that the names of types, labels and attributes in a relation's stored SQL are valid until
// the transaction ends. A statement that has waited for a concurrent rename may have printed the old names; it is
// retried.
func (deps *dependencies) lockTypeNames(ctx context.Context, r catalog.Relation) error {
	texts := catalog.StoredSQLOf(r)
	if len(texts) == 0 || deps.typesAtStart == nil {
		return nil
	}
	return deps.catalog.LockTypeNames(ctx, deps.typesAtStart, func(t *catalog.Type) bool {
		if len(t.Columns) > 0 { // An expression can select an attribute without naming the type.
			return usesType(r, t)
		}
		return slices.ContainsFunc(texts, func(s catalog.StoredSQL) bool { return catalog.MentionsType(*s.Text, t) })
	})
}

// lockNestedTypes locks, against renames and drops, the types that are nested in the types that r uses, such as an enum
// within a composite type. Their labels can appear in a composite constant in r's stored SQL. Other schema changes
// detect such a conflict when they commit, but that is too late for an online index build, whose expressions writers
// already evaluate before then.
func (deps *dependencies) lockNestedTypes(ctx context.Context, r catalog.Relation) error {
	all, err := deps.catalog.Newest().Types(ctx)
	if err != nil || deps.typesAtStart == nil {
		return err
	}
	nested := map[catalog.ID]bool{}
	outer := slices.DeleteFunc(slices.Clone(all), func(t *catalog.Type) bool { return !usesType(r, t) })
	for ; len(outer) > 0; outer = outer[1:] {
		for _, t := range all {
			if !nested[t.ID] && usesType(outer[0], t) {
				nested[t.ID], outer = true, append(outer, t)
			}
		}
	}
	return deps.catalog.LockTypeNames(ctx, deps.typesAtStart, func(t *catalog.Type) bool { return nested[t.ID] })
}

// addDependents registers a view as a dependent of the relations that it reads. before lists the relations that its
// previous version read.
func (deps *dependencies) addDependents(ctx context.Context, v *catalog.View, before []catalog.ID) error {
	for _, rule := range v.Rules { // The view remains a dependent of the relations that its rules use.
		before = slices.DeleteFunc(slices.Clone(before), func(id catalog.ID) bool {
			return slices.Contains(rule.DependsOn, id)
		})
	}
	return deps.addDependentsOf(ctx, v.ID, v.DependsOn, before)
}

func (deps *dependencies) addDependentsOf(ctx context.Context, view catalog.ID, dependsOn, before []catalog.ID) error {
	for _, id := range before {
		if slices.Contains(dependsOn, id) {
			continue
		}
		err := deps.changeDependents(ctx, id, func(ids []catalog.ID) []catalog.ID {
			return slices.DeleteFunc(ids, func(d catalog.ID) bool { return d == view })
		})
		if err != nil {
			return err
		}
	}
	for _, id := range dependsOn {
		// A relation is written even if it already lists the view, so that a concurrent rename of a column conflicts.
		if err := deps.addDependent(ctx, id, view); err != nil {
			return err
		}
	}
	return nil
}

// addDependent adds the ID dependent to the list of dependents of another object, whose ID is the parameter "of". The
// error is retryable if a concurrent transaction has dropped that object.
func (deps *dependencies) addDependent(ctx context.Context, of, dependent catalog.ID) error {
	if d, err := deps.catalog.RelationByID(ctx, of); err != nil {
		return err
	} else if d == nil && of >= catalog.FirstUserID {
		return deps.catalog.StaleDescriptorError(of)
	}
	return deps.changeDependents(ctx, of, func(ids []catalog.ID) []catalog.ID {
		if slices.Contains(ids, dependent) {
			return ids
		}
		return append(ids, dependent)
	})
}

// changeDependents applies the function change to the list of dependents of the object whose ID is the parameter "of".
// It does nothing if that object is built in or has been dropped.
func (deps *dependencies) changeDependents(
	ctx context.Context, of catalog.ID, change func([]catalog.ID) []catalog.ID,
) error {
	d, err := deps.catalog.RelationByID(ctx, of)
	if err != nil || d == nil || d.Head().ID < catalog.FirstUserID {
		return err
	}
	if t, ok := d.(*catalog.Table); ok {
		return deps.catalog.Amend(ctx, t.ID, func(n *catalog.Table) error {
			n.Dependents = change(n.Dependents)
			forgetDroppedViews(n)
			return nil
		})
	}
	n := catalog.Clone(d)
	n.Head().Dependents = change(n.Head().Dependents)
	return deps.catalog.Write(ctx, n)
}

// relationsOf returns the IDs of the user relations that a query names.
func (deps *dependencies) relationsOf(ctx context.Context, query parser.Node) (ids []catalog.ID, err error) {
	common := map[string]bool{}
	var references []*parser.TableReference
	visit(reflect.ValueOf(query), func(n any) {
		switch n := n.(type) {
		case *parser.CTE:
			common[n.Name] = true
		case *parser.TableReference:
			references = append(references, n)
		case *parser.Insert:
			references = append(references, &parser.TableReference{TableName: n.Table})
		case *parser.Update:
			references = append(references, &parser.TableReference{TableName: n.Table})
		case *parser.Merge:
			references = append(references, &parser.TableReference{TableName: n.Table})
		case *parser.Delete:
			references = append(references, &parser.TableReference{TableName: n.Table})
		}
	})
	for _, t := range references {
		if t.Schema == "" && common[t.Name] {
			continue
		}
		r, err := deps.catalog.Relation(ctx, nameOf(t.TableName))
		if err != nil {
			return nil, err
		}
		if r != nil && r.Head().ID >= catalog.FirstUserID && !slices.Contains(ids, r.Head().ID) {
			ids = append(ids, r.Head().ID)
		}
	}
	return ids, nil
}

// addPolicyDependencies adds the relations that the subqueries of a stored condition read.
func (deps *dependencies) addPolicyDependencies(ctx context.Context, p *catalog.Policy, text string) error {
	if text == "" {
		return nil
	}
	query, err := parseStoredQuery(text)
	if err != nil {
		return err
	}
	ids, err := deps.relationsOf(ctx, &parser.Select{Where: query.(*parser.Select).Where})
	for _, id := range ids {
		if !slices.Contains(p.DependsOn, id) {
			p.DependsOn = append(p.DependsOn, id)
		}
	}
	return err
}

// usesType reports whether a relation has values of a type or names it.
func usesType(r catalog.Relation, t *catalog.Type) bool {
	columns := []catalog.Column{}
	switch r := r.(type) {
	case *catalog.Table:
		columns = r.Columns
	case *catalog.View:
		columns = r.Columns
	case *catalog.Type:
		columns = r.Columns
		if r.Base != nil {
			columns = []catalog.Column{{Type: r.Base}}
		}
	case *catalog.Function:
		if r.UsesType(t.ID) {
			return true
		}
	}
	return slices.ContainsFunc(columns, func(c catalog.Column) bool { return !c.Dropped && c.UsesType(t.ID) }) ||
		slices.ContainsFunc(catalog.StoredSQLOf(r),
			func(s catalog.StoredSQL) bool { return catalog.MentionsType(*s.Text, t) })
}
