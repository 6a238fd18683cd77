package backup

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/types"
)

// A restore of tables puts them into a database that is in use. Each object that they depend on, such as a type or a
// trigger function, is looked up there by name. It is reused if it is compatible, and restored too if it is missing.

// These OIDs belong to no object. newObject stands for the OID of a restored object until that is assigned, and
// newSchema for the schema in RestoreRequest.IntoTable.
const newObject, newSchema = catalog.FirstUserID - 1, catalog.FirstUserID - 2

// addTables chooses the tables of the request and their dependencies.
func (p *restorePlanner) addTables(ctx context.Context, from *catalog.Database) error {
	into, err := p.target.Database(p.request.IntoDatabase)
	if err != nil {
		return pgerror.New(pgerror.Code(err), err.Error()).WithHint("Create the database before you restore tables.")
	}
	if from.Collation() != into.Collation() { // Even a table without strings may compare some in an index or a check.
		return pgerror.Newf(pgerror.CollationMismatch, "database %q has another locale than the tables in the backup",
			into.Name).WithHint(restoreWholeHint)
	}
	p.plan.OIDs[from.ID] = into.ID
	for _, name := range p.request.Scope.Tables {
		found, err := findTable(p.source, from.ID, name)
		if err != nil {
			return p.notInBackup(err)
		}
		for _, d := range found {
			if !p.restores(d.Head().ID) {
				h := p.create(d).Head()
				h.MemberOf, h.Initial = 0, nil // A table that is restored by itself leaves its extension.
			}
		}
	}
	named := slices.Clip(p.objects)
	for _, t := range catalog.Only[*catalog.Table](named) {
		if err := p.isolate(t); err != nil {
			return err
		}
	}
	for _, d := range named {
		if err := p.addDependencies(d); err != nil {
			return err
		}
	}
	maps.DeleteFunc(p.plan.OIDs, func(_, to catalog.ID) bool { return to == newObject })
	if p.request.IntoTable == "" {
		return nil
	}
	return p.rename(ctx, named, into)
}

func (p *restorePlanner) restores(id catalog.ID) bool { return p.plan.OIDs[id] == newObject }

// create adds a clone of an object to those that are restored, and returns it.
func (p *restorePlanner) create(d catalog.Descriptor) catalog.Descriptor {
	if schema, ok := d.(*catalog.Schema); ok && len(schema.Publications) > 0 {
		schema = catalog.Clone(schema)
		schema.Publications, d = nil, schema
	}
	d = catalog.Clone(d)
	p.objects, p.plan.OIDs[d.Head().ID] = append(p.objects, d), newObject
	if t, ok := d.(*catalog.Type); ok && t.ArrayID != 0 {
		p.plan.OIDs[t.ArrayID] = newObject
	}
	return d
}

// isolate removes the links between a table and the tables that are not restored.
func (p *restorePlanner) isolate(t *catalog.Table) error {
	p.detach(t)
	leaves := func(key catalog.ForeignKey) bool {
		return !p.restores(key.Table) || !p.restores(key.ReferencedTable) || !p.restores(p.declaredTarget(key))
	}
	for _, key := range t.ForeignKeys {
		target, _ := p.source.Get(key.ReferencedTable).(*catalog.Table)
		if !leaves(key) && key.Parent == 0 && target.IsPartitioned() && t.Bound == nil &&
			p.source.Get(t.ID).(*catalog.Table).Bound != nil {
			// Its keys to the referenced partitions belong to the parent, so deletions there would not be checked.
			return pgerror.Unsupported("restoring a partition together with a partitioned table that it refers to").
				WithHint("Restore them separately, and add the foreign key %q again.", key.Name)
		}
		if !leaves(key) || key.Parent != 0 {
			continue
		}
		if p.request.SkipForeignKeys {
			p.note("Foreign key %q of %s was left out.", key.Name, catalog.Describe(t))
		} else if err := p.reconnect(t, key); err != nil {
			return err
		}
	}
	if len(t.Publications) > 0 {
		t.Publications = nil
		p.note("The restored %s is not part of its publications.", catalog.Describe(t))
	}
	t.ForeignKeys, t.ReferencedBy = slices.DeleteFunc(t.ForeignKeys, leaves), slices.DeleteFunc(t.ReferencedBy, leaves)
	t.RemoveIndexes(func(ix *catalog.Index) bool { return ix.State != catalog.Public })
	for i := range t.Columns {
		if c := &t.Columns[i]; c.Dropped {
			c.Type, c.StoredType = types.Text, catalog.StoredTypeOf(types.Text)
		}
	}
	return nil
}

// authorsOf is like catalog.Transaction.AuthorsOf for a table of the backup, whose roles may not exist here.
func (p *restorePlanner) authorsOf(t *catalog.Table) (authors []catalog.Author) {
	for found, i := []catalog.ID{t.ID}, 0; i < len(found); i++ {
		if source, ok := p.source.Get(found[i]).(*catalog.Table); ok && !slices.Contains(found[:i], source.ID) {
			authors = append(append(authors, catalog.Author{Name: source.Owner}), source.Authors...)
			found = append(found, source.Parents...)
		}
	}
	return authors
}

// detach makes a partition or child independent of its parents that are not restored, as DETACH PARTITION would.
func (p *restorePlanner) detach(t *catalog.Table) {
	isAbsent := func(id catalog.ID) bool { return !p.restores(id) }
	for _, id := range slices.Clone(t.Parents) {
		if p.restores(id) {
			continue
		}
		parent := p.source.Get(id).(*catalog.Table)
		schemachange.Disown(catalog.Clone(parent), t, p.authorsOf(parent))
		for _, ix := range t.Keys() {
			ix.Parent = 0
		}
		t.Triggers = slices.DeleteFunc(t.Triggers, func(g catalog.Trigger) bool { return g.Parent != 0 })
		p.note("The restored %s is not attached to %s.", catalog.Describe(t), catalog.Describe(parent))
	}
	for _, list := range [][]catalog.ForeignKey{t.ForeignKeys, t.ReferencedBy} {
		for i, key := range list {
			from, ok := p.source.Get(key.Table).(*catalog.Table)
			if ok && !key.ToPartition && slices.ContainsFunc(from.Parents, isAbsent) {
				list[i].Parent = 0
			}
		}
	}
}

// declaredTarget returns the table that the user's foreign key names, from which a key to a partition is derived.
func (p *restorePlanner) declaredTarget(key catalog.ForeignKey) catalog.ID {
	for _, parent := range p.source.Get(key.Table).(*catalog.Table).ForeignKeys {
		if key.ToPartition && parent.OID == key.Parent {
			return p.declaredTarget(parent)
		}
	}
	return key.ReferencedTable
}

func (p *restorePlanner) addDependencies(d catalog.Descriptor) error {
	for _, dependency := range p.source.Dependencies(d) {
		if err := p.reuseOrCreate(dependency); err != nil {
			return err
		}
	}
	return nil
}

// reuseOrCreate finds the counterpart of a dependency in the target database, or else restores it.
func (p *restorePlanner) reuseOrCreate(d catalog.Descriptor) error {
	id, oids := d.Head().ID, p.plan.OIDs
	if oids[id] != 0 {
		return nil
	}
	// The name of an object includes its schema, and that of a function also its types.
	for _, part := range p.source.Dependencies(d) {
		_, isDefinition := d.(catalog.Definition)
		isType := part.Kind() == catalog.TypeKind || part.Kind().Catalog() == catalog.PgClass
		if part.Kind() == catalog.SchemaKind || (isDefinition && isType) {
			if err := p.reuseOrCreate(part); err != nil || oids[id] != 0 {
				return err
			}
		}
	}
	mapped, err := oids.Renumbered(d)
	if err != nil {
		return err
	}
	if existing := p.target.Namesake(mapped); existing != nil {
		return p.reuse(d, existing)
	}
	if d.Kind().Catalog() == catalog.PgClass && d.Head().MemberOf != 0 {
		return pgerror.Newf(pgerror.UndefinedObject,
			"the restored tables depend on %s of %s, which does not exist in database %q",
			catalog.Describe(d), catalog.Describe(p.source.Get(d.Head().MemberOf)), p.request.IntoDatabase).
			WithHint("Run CREATE EXTENSION there first.")
	}
	if d.Kind() == catalog.TableKind || d.Kind() == catalog.ViewKind {
		return pgerror.Newf(pgerror.UndefinedTable,
			"the restored tables depend on %s, which does not exist in database %q",
			catalog.Describe(d), p.request.IntoDatabase).WithHint(restoreWholeHint)
	}
	d = p.create(d)
	if q, ok := d.(*catalog.Sequence); ok {
		q.OwnerTable, q.OwnerColumn, q.Identity = 0, 0, false
	}
	for _, other := range p.source.All() { // An extension or a range type comes with its members.
		if other.Head().MemberOf == id || catalog.PartOf(other) == id {
			if err := p.reuseOrCreate(other); err != nil {
				return err
			}
		}
	}
	return p.addDependencies(d)
}

const restoreWholeHint = "Restore the whole database under another name, and copy the rows from there."

// requireTrusted checks the owner of an object that is to take the place of d. Another role could have created it in
// order to subvert, for example, the table's row-level security.
func (p *restorePlanner) requireTrusted(d, existing catalog.Descriptor) error {
	owner := existing.Head().Owner
	role, _ := p.target.Namesake(&catalog.Role{Header: catalog.Header{Name: owner}}).(*catalog.Role)
	if owner != d.Head().Owner && (role == nil || !role.Superuser) {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"the restored tables depend on %s, which is owned by %q instead of %q", catalog.Describe(d), owner,
			d.Head().Owner).WithHint("If you trust its definition, give it to its former owner or to a superuser.")
	}
	return nil
}

// reuse makes the restored objects refer to an existing object in place of d.
func (p *restorePlanner) reuse(d, existing catalog.Descriptor) error {
	if err := p.requireTrusted(d, existing); err != nil {
		return err
	}
	oids := p.plan.OIDs
	oids[d.Head().ID] = existing.Head().ID
	if t, ok := d.(*catalog.Type); ok && t.ArrayID != 0 {
		oids[t.ArrayID] = existing.(*catalog.Type).ArrayID
	}
	if err := p.addDependencies(essenceOf(d)); err != nil {
		return err
	}
	mapped, err := oids.Renumbered(d)
	if err != nil {
		return err
	}
	if err := requireCompatible(mapped, existing); err != nil {
		return err
	}
	if d.Kind() == catalog.SequenceKind {
		p.note("The existing %s is used at its present value.", catalog.Describe(d))
	}
	p.plan.Reused = append(p.plan.Reused, catalog.Stored{Descriptor: catalog.Clone(existing)})
	return nil
}

// requireCompatible checks that rows and index entries that were written for one object are valid with another.
func requireCompatible(old, existing catalog.Descriptor) error {
	a, errOld := catalog.Stored{Descriptor: essenceOf(old)}.MarshalJSON()
	b, errExisting := catalog.Stored{Descriptor: essenceOf(existing)}.MarshalJSON()
	same := bytes.Equal(a, b)
	if t, ok := old.(*catalog.Type); ok && same { // An enum may have gained labels.
		for _, label := range t.Labels {
			same = same && slices.ContainsFunc(existing.(*catalog.Type).Labels, func(l types.EnumLabel) bool {
				return l.Name == label.Name && l.Rank == label.Rank
			})
		}
	}
	if err := cmp.Or(errOld, errExisting); err != nil || same {
		return err
	}
	return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
		"the restored tables depend on %s, whose definition differs from that in the backup", catalog.Describe(old)).
		WithHint(restoreWholeHint)
}

// essenceOf returns the parts of a definition on which the data and the stored SQL of other objects rely.
func essenceOf(d catalog.Descriptor) catalog.Descriptor {
	header, database := catalog.Header{ID: d.Head().ID, Name: d.Head().Name}, catalog.DatabaseOf(d)
	layout := func(all []catalog.Column) (columns []catalog.Column) {
		for _, c := range all {
			if !c.Dropped && !c.Hidden {
				columns = append(columns, catalog.Column{ID: c.ID, Name: c.Name, StoredType: c.StoredType})
			}
		}
		return columns
	}
	switch d := catalog.Clone(d).(type) {
	case *catalog.Table:
		return &catalog.Table{Header: header, Database: database, Columns: layout(d.Columns)}
	case *catalog.View:
		return &catalog.View{Header: header, Database: database, Columns: layout(d.Columns)}
	case *catalog.Sequence:
		return &catalog.Sequence{Header: header, Database: database, Type: types.Int8}
	case *catalog.Type:
		d.Header, d.Labels, d.Default, d.RelationID, d.Columns = header, nil, "", 0, layout(d.Columns)
		for i, check := range d.Checks {
			d.Checks[i] = catalog.Check{Expr: check.Expr}
		}
		return d
	case *catalog.Function:
		// Only the results of an immutable function can be in an index or a generated column.
		if d.Volatility != 'i' {
			return &catalog.Function{Header: header, Database: database, Return: d.Return}
		}
		d.Header = header
		return d
	case *catalog.Extension:
		return &catalog.Extension{DefinitionHeader: catalog.DefinitionHeader{Header: header, Database: database}}
	case catalog.Definition:
		*d.Head() = header
		return d
	}
	return &catalog.Schema{Header: header, Database: database}
}

// rename gives a table, which is the first of some objects, the name RestoreRequest.IntoTable. Its partitions,
// sequences and indexes are renamed likewise, so that it can be restored beside the original: for orders and
// old_orders, orders_pkey becomes old_orders_pkey.
func (p *restorePlanner) rename(ctx context.Context, objects []catalog.Descriptor, into *catalog.Database) error {
	to, err := parseName(p.request.IntoTable)
	if err != nil {
		return err
	}
	var schema catalog.ID
	if to.Schema != "" {
		existing := p.target.Schema(into.ID, to.Schema)
		if existing == nil {
			return pgerror.Newf(pgerror.InvalidSchemaName, "schema %q does not exist", to.Schema)
		}
		schema, p.plan.OIDs[newSchema] = newSchema, existing.ID
	}
	from := objects[0].Head().Name
	for _, d := range objects {
		catalog.SetName(d, derivedName(d.Head().Name, from, to.Object), schema)
	}
	for _, t := range catalog.Only[*catalog.Table](objects) {
		for _, ix := range t.Keys() {
			ix.Name = derivedName(ix.Name, from, to.Object)
		}
		for i := range t.Statistics {
			o := &t.Statistics[i]
			o.Name, o.Schema = derivedName(o.Name, from, to.Object), cmp.Or(schema, o.Schema)
		}
	}
	return nil
}

// derivedName returns the name for a part of a table whose own name changes.
func derivedName(name, from, to string) string {
	if from == to {
		return name
	}
	rest, found := strings.CutPrefix(name, from)
	if !found {
		rest = "_" + name
	}
	if len(to+rest) <= catalog.MaxNameLengthBytes {
		return to + rest
	}
	hash := fmt.Sprintf("_%08x", crc32.ChecksumIEEE([]byte(to+rest)))
	return strings.ToValidUTF8((to + rest)[:catalog.MaxNameLengthBytes-len(hash)], "") + hash
}
