package schemachange

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// removal is a set of objects that are dropped together, along with their dependents.
type removal struct {
	env     *Env
	objects []catalog.Relation
	in      map[catalog.ID]bool
	// followed holds the objects whose dependents have been collected.
	followed map[catalog.ID]bool
	schemas  []*catalog.Schema
	cascade  bool
	orphan   bool // keep dependent views as orphans; see parser.Drop
	// The following fields hold the dependents that have been found.
	dependents []string // for example "view v depends on table t"
	cascaded   []string // for example "view v"
	keys       []catalog.ForeignKey
	defaults   []columnName
	policies   []policyName
	parts      []partID // triggers and rules
	// changes and indexes list the parts that must be removed from tables that are not dropped themselves, because
	// these parts use a dropped type or sequence. changes holds, for each table, the ALTER TABLE subcommands that drop
	// its columns, defaults and constraints.
	changes map[catalog.ID][]parser.AlterCommand
	indexes []indexName
	// attributes are the attributes of composite types that have a dropped type.
	attributes []columnName
	// domainChecks are the constraints of domains that use a dropped sequence.
	domainChecks []domainCheck
}

type domainCheck struct {
	domain catalog.ID
	name   string
}

type indexName struct {
	table catalog.ID
	index string
}

type columnName struct {
	table  catalog.ID
	column catalog.ColumnID
}

func (env *Env) newRemoval() *removal {
	return &removal{
		env: env, in: map[catalog.ID]bool{}, followed: map[catalog.ID]bool{},
		changes: map[catalog.ID][]parser.AlterCommand{},
	}
}

func (r *removal) add(o catalog.Relation) {
	if !r.in[o.Head().ID] {
		r.in[o.Head().ID] = true
		r.objects = append(r.objects, o)
	}
}

// depends records, for messages, that one object must be dropped because it depends on another.
func (r *removal) depends(what, on string) {
	r.dependents = append(r.dependents, what+" depends on "+on)
	r.cascaded = append(r.cascaded, what)
}

// run collects the dependents of the objects and drops everything. The error is 2BP01 if there are dependents and
// cascade is not set. several selects the wording for a statement that names several objects.
func (r *removal) run(ctx context.Context, several bool) error {
	if len(r.objects) == 0 && len(r.schemas) == 0 {
		return nil
	}
	if err := r.requireWholeExtensions(ctx); err != nil {
		return err
	}
	described := ""
	if len(r.objects) > 0 {
		described = r.env.objects.describe(ctx, r.objects[0])
	}
	if len(r.schemas) > 0 {
		described = "schema " + r.schemas[0].Name
	}
	if err := r.collect(ctx); err != nil {
		return err
	}
	if len(r.dependents) > 0 {
		if !r.cascade {
			message := "cannot drop " + described + " because other objects depend on it"
			if several {
				message = "cannot drop desired object(s) because other objects depend on them"
			}
			return pgerror.New(pgerror.DependentObjectsStillExist, message).
				WithDetail("%s", joinLimited(r.dependents)).
				WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
		}
		r.env.report.cascadeNotice(r.cascaded)
	}
	return r.remove(ctx)
}

// collect finds all direct and indirect dependents of the objects.
func (r *removal) collect(ctx context.Context) error {
	for i := 0; i < len(r.objects); i++ {
		if err := r.follow(ctx, r.objects[i]); err != nil {
			return err
		}
	}
	return nil
}

// follow finds the dependents of an object depth first, which is the order in which messages list them.
func (r *removal) follow(ctx context.Context, o catalog.Relation) error {
	if r.followed[o.Head().ID] {
		return nil
	}
	r.followed[o.Head().ID] = true
	env := r.env
	// A table's owned sequences are dropped with it even without CASCADE.
	if t, ok := o.(*catalog.Table); ok {
		if err := r.addOwned(ctx, t); err != nil {
			return err
		}
	}
	on := env.objects.describe(ctx, o)
	dependents := slices.Clone(o.Head().Dependents)
	if t, ok := o.(*catalog.Table); ok {
		dependents = append(dependents, t.Children...)
	}
	slices.Sort(dependents)
	for _, id := range dependents {
		if r.in[id] {
			continue
		}
		d, err := env.catalog.RelationByID(ctx, id)
		if err != nil {
			return err
		}
		if err := r.followDependent(ctx, d, o, on); err != nil {
			return err
		}
		if err := r.followRowType(ctx, d, o); err != nil {
			return err
		}
	}
	switch o := o.(type) {
	case *catalog.Function:
		if o.Form == catalog.ExtensionForm {
			return r.followExtension(ctx, o)
		}
		r.addEventTriggers(o, on)
	case *catalog.Table:
		for _, f := range o.ReferencedBy {
			if r.in[f.Table] || !f.HasActions() {
				continue
			}
			f, err := env.objects.originalKey(ctx, f)
			if err != nil {
				return err
			}
			if keyWithOID(r.keys, f.OID) != nil || f.ReferencedTable != o.ID && r.in[f.ReferencedTable] {
				continue
			}
			t, err := env.catalog.TableByID(ctx, f.Table)
			if err != nil {
				return err
			}
			if !env.dialect.ignoresKey(&f) {
				r.depends("constraint "+quote(f.Name)+" on "+env.objects.describe(ctx, t), on)
			}
			r.keys = append(r.keys, f)
		}
	case *catalog.Sequence:
		if o.OwnerTable == 0 || r.in[o.OwnerTable] {
			return nil
		}
		d, err := env.catalog.RelationByID(ctx, o.OwnerTable)
		if err != nil {
			return err
		}
		if t, ok := d.(*catalog.Table); ok {
			if err := r.addSequenceUses(ctx, o, t); err != nil {
				return err
			}
		}
	}
	return nil
}

// followDependent records what happens to d, which is listed as a dependent of the dropped object o: either d is
// dropped as a whole, or it loses the parts that use o. The parameter on describes o in messages, for example "table
// t".
func (r *removal) followDependent(ctx context.Context, d, o catalog.Relation, on string) error {
	dropWhole := func() error {
		r.depends(r.env.objects.describe(ctx, d), on)
		r.add(d)
		return r.follow(ctx, d)
	}
	if t, ok := d.(*catalog.Table); ok && t.IsPartition() && t.Parents[0] == o.Head().ID {
		r.add(d) // A partition goes with its parent, even without CASCADE.
		return r.follow(ctx, d)
	} else if ok && (slices.Contains(t.Parents, o.Head().ID) || t.OfType == o.Head().ID) {
		return dropWhole()
	}
	if isPartOfRange(d) {
		r.add(d) // It depends on nothing but its range type and the subtype, whose drop takes that type along.
		return r.follow(ctx, d)
	}
	r.addTriggers(ctx, d, o, on)
	r.addRules(ctx, d, o, on)
	t, isType := o.(*catalog.Type)
	q, isSequence := o.(*catalog.Sequence)
	isFunction := o.Kind() == catalog.FunctionKind
	called := isFunction && d != nil && slices.Contains(calledFunctions(d), o.Head().ID)
	if f, ok := d.(*catalog.Function); ok && (called || slices.Contains(f.Reads(), o.Head().ID)) {
		return dropWhole()
	}
	switch d := d.(type) {
	case *catalog.View:
		if catalog.HasRowType(o) && !slices.Contains(d.DependsOn, o.Head().ID) {
			return nil // It does not read the relation, but may use its row type.
		}
		// If the query does not use the object, then a default, a rule, a trigger or an earlier query does.
		if isSequence && !slices.Contains(d.DependsOn, q.ID) {
			return r.addSequenceUses(ctx, q, d)
		}
		if isFunction && !catalog.Mentions(d.Query, o) || isType && !usesType(queryOfView(d), t) {
			return r.addExpressions(ctx, o, d, func(text string) bool { return catalog.Mentions(text, o) })
		}
		if r.orphan && !isType {
			return r.env.orphanView(ctx, d, o.Head().ID)
		}
		return dropWhole()
	case *catalog.Table:
		if d.Query != "" && (slices.Contains(d.DependsOn, o.Head().ID) || isType && usesType(d, t) ||
			catalog.Mentions(d.Query, o)) {
			return dropWhole()
		}
		r.addPolicies(ctx, d, o)
		if isSequence {
			return r.addSequenceUses(ctx, q, d)
		}
		if isType || isFunction {
			r.addTableParts(ctx, o, d)
			return r.addStatistics(ctx, d, r.env.objects.describe(ctx, o), func(s catalog.StatisticsObject) bool {
				return catalog.Mentions(strings.Join(s.Expressions, " "), o)
			})
		}
	case *catalog.Type, *catalog.Function:
		composite, ok := d.(*catalog.Type)
		switch {
		case isSequence:
			return r.addSequenceUses(ctx, q, d)
		case called && ok && composite.Form == catalog.CompositeForm:
			r.addAttributes(o, composite, on)
		case called && slices.Contains(catalog.References(d), o.Head().ID):
			return dropWhole()
		case called:
			return r.addExpressions(ctx, o, d, func(text string) bool { return catalog.Mentions(text, o) })
		case isType && ok && composite.Form == catalog.CompositeForm:
			r.addAttributes(t, composite, on)
		case isType && usesType(d, t):
			return dropWhole()
		}
	}
	return nil
}

// queryOfView returns a view that has only the query of v and the types of its columns.
func queryOfView(v *catalog.View) *catalog.View {
	bare := &catalog.View{Query: v.Query}
	for _, c := range v.Columns {
		bare.Columns = append(bare.Columns, catalog.Column{Type: c.Type})
	}
	return bare
}

// followRowType is followDependent for the row type of o, if o has one and d uses it.
func (r *removal) followRowType(ctx context.Context, d, o catalog.Relation) error {
	if d == nil || r.in[d.Head().ID] || !catalog.HasRowType(o) {
		return nil
	}
	t, err := r.env.typeOf(ctx, o)
	if err != nil || !usesType(d, t) {
		return err
	}
	return r.followDependent(ctx, d, t, r.env.objects.describe(ctx, t))
}

// addOwned adds the sequences that a table owns.
func (r *removal) addOwned(ctx context.Context, t *catalog.Table) error {
	for i := range t.Columns {
		id := t.Columns[i].OwnedSequence
		if id == 0 || t.Columns[i].Dropped || r.in[id] {
			continue
		}
		d, err := r.env.catalog.RelationByID(ctx, id)
		if err != nil {
			return err
		}
		if q, ok := d.(*catalog.Sequence); ok {
			r.add(q)
		}
	}
	// A column records only one sequence, but OWNED BY can link more to it.
	owned, err := catalog.OwnedSequences(ctx, r.env.catalog.Newest(), t)
	for _, q := range owned {
		r.add(q)
	}
	return err
}

// addSequenceUses notes the defaults and constraints of a table, domain or function that use a sequence. As in
// PostgreSQL, a domain or function is dropped as a whole if one of its defaults does.
func (r *removal) addSequenceUses(ctx context.Context, q *catalog.Sequence, user catalog.Relation) error {
	schema, err := r.env.catalog.SchemaByID(ctx, q.Schema)
	if err != nil || schema == nil {
		return err
	}
	uses := func(text string) bool {
		ids, names := catalog.RelationsIn(text)
		return slices.Contains(ids, q.ID) || slices.Contains(names, catalog.Name{Schema: schema.Name, Object: q.Name})
	}
	return r.addExpressions(ctx, q, user, uses)
}

// addExpressions notes the defaults and constraints of user whose text uses the dropped object.
func (r *removal) addExpressions(ctx context.Context, dropped, user catalog.Relation, uses func(string) bool) error {
	what, on, whole := r.env.objects.describe(ctx, user), r.env.objects.describe(ctx, dropped), false
	if v, ok := user.(*catalog.View); ok {
		user = v.AsTable()
	}
	switch d := user.(type) {
	case *catalog.Table:
		for i := range d.Columns {
			if c := &d.Columns[i]; !c.Dropped && uses(c.Default) {
				r.depends("default value for column "+quote(c.Name)+" of "+what, on)
				r.defaults = append(r.defaults, columnName{d.ID, c.ID})
			}
		}
		for _, k := range d.Checks {
			if uses(k.Expr) {
				r.depends("constraint "+quote(k.Name)+" on "+what, on)
				r.changes[d.ID] = append(r.changes[d.ID], parser.AlterCommand{
					Position: parser.NoPosition, Kind: parser.DropConstraint, Name: k.Name, IfExists: true})
			}
		}
	case *catalog.Type:
		whole = uses(d.Default)
		for _, k := range d.Checks {
			if !whole && uses(k.Expr) {
				r.depends("constraint "+quote(k.Name), on)
				r.domainChecks = append(r.domainChecks, domainCheck{d.ID, k.Name})
			}
		}
	case *catalog.Function:
		whole = slices.ContainsFunc(catalog.StoredSQLOf(d), func(s catalog.StoredSQL) bool { return uses(*s.Text) })
	}
	if !whole {
		return nil
	}
	r.depends(what, on)
	r.add(user)
	return r.follow(ctx, user)
}

// dropDomainChecks drops the constraints that addSequenceUses has noted, from the domains that remain.
func (r *removal) dropDomainChecks(ctx context.Context) error {
	for _, k := range r.domainChecks {
		d, err := r.env.catalog.RelationByID(ctx, k.domain)
		if err != nil {
			return err
		}
		if t, ok := d.(*catalog.Type); ok {
			t = catalog.Clone(t)
			t.Checks = slices.DeleteFunc(t.Checks, func(c catalog.Check) bool { return c.Name == k.name })
			if err := r.env.catalog.Write(ctx, t); err != nil {
				return err
			}
		}
	}
	return nil
}

// remove drops the objects, removes the references to them from the remaining objects, and schedules the deletion of
// their data.
func (r *removal) remove(ctx context.Context) error {
	env := r.env
	for _, p := range r.policies {
		if !r.in[p.table.ID] {
			if err := env.objects.removePolicy(ctx, p); err != nil {
				return err
			}
		}
	}
	for _, id := range r.parts {
		if !r.in[id.relation] {
			if err := env.objects.removePart(ctx, id); err != nil {
				return err
			}
		}
	}
	err := env.objects.removeEventTriggers(ctx, func(g catalog.EventTrigger) bool { return r.in[g.Function] })
	if err != nil {
		return err
	}
	if err := r.dropTypeUses(ctx); err != nil {
		return err
	}
	if err := r.dropAttributes(ctx); err != nil {
		return err
	}
	if err := r.lock(ctx); err != nil {
		return err
	}
	var clear clearPayload
	for _, o := range r.objects {
		now, err := env.catalog.RelationByID(ctx, o.Head().ID)
		if err != nil {
			return err
		}
		if err := r.detach(ctx, now, &clear); err != nil {
			return err
		}
	}
	if err := r.dropKeysAndDefaults(ctx); err != nil {
		return err
	}
	for _, o := range r.objects {
		now, err := env.catalog.RelationByID(ctx, o.Head().ID)
		if err != nil {
			return err
		}
		if now == nil {
			continue
		}
		if r.followed[o.Head().ID] && gainedDependents(o, now) {
			return env.catalog.StaleDescriptorError(o.Head().ID)
		}
		if err := env.catalog.Drop(ctx, now); err != nil {
			return err
		}
	}
	if err := r.dropDomainChecks(ctx); err != nil {
		return err
	}
	for _, s := range r.schemas {
		if err := env.catalog.Drop(ctx, s); err != nil {
			return err
		}
		if err := env.dropDefaults(
			ctx, func(p catalog.DefaultPrivileges) bool { return p.Schema == s.ID },
		); err != nil {
			return err
		}
	}
	return env.cleanup.clearLater(ctx, clear)
}

// detach removes the references to a dropped object from the objects that remain, and adds the object's key span to
// clear, the list of data to delete. The parameter now is the object's current descriptor, or nil if it no longer
// exists.
func (r *removal) detach(ctx context.Context, now catalog.Relation, clear *clearPayload) error {
	switch now := now.(type) {
	case *catalog.Table:
		if err := cmp.Or(r.detachFromParents(ctx, now), r.detachTable(ctx, now)); err != nil {
			return err
		}
		for _, id := range now.DependsOn {
			if err := r.removeDependent(ctx, id, now.ID); err != nil {
				return err
			}
		}
		clear.addTable(now.ID)
	case *catalog.View:
		for _, id := range now.DependsOn {
			if err := r.removeDependent(ctx, id, now.ID); err != nil {
				return err
			}
		}
	case *catalog.Function:
		if now.Form == catalog.ExtensionForm {
			return r.env.dropMemberComments(ctx, types.ExtensionNamed(now.Name))
		}
		for _, id := range now.Reads() {
			if err := r.removeDependent(ctx, id, now.ID); err != nil {
				return err
			}
		}
	case *catalog.Sequence:
		if now.OwnerTable != 0 && !r.in[now.OwnerTable] {
			if err := r.env.objects.setOwnedSequence(ctx, now.OwnerTable, now.OwnerColumn, now.ID, 0); err != nil {
				return err
			}
		}
		clear.addTable(now.ID)
	}
	return nil
}

// dropKeysAndDefaults drops the foreign keys and column defaults that depend on the dropped objects.
func (r *removal) dropKeysAndDefaults(ctx context.Context) error {
	env := r.env
	for _, f := range r.keys {
		if env.dialect.ignoresKey(&f) && !r.in[f.Table] {
			if err := env.unresolveForeignKey(ctx, f); err != nil {
				return err
			}
		}
		if err := env.objects.removeForeignKey(ctx, f); err != nil {
			return err
		}
	}
	for _, d := range r.defaults {
		owner, err := env.catalog.RelationByID(ctx, d.table)
		if err != nil {
			return err
		}
		if owner == nil {
			continue
		}
		n := catalog.Clone[catalog.Descriptor](owner)
		columns := catalog.RelationColumns(n)
		for i := range columns {
			if c := &columns[i]; c.ID == d.column && c.Identity == catalog.NoIdentity {
				c.Default = ""
			}
		}
		if err := env.catalog.Write(ctx, n); err != nil {
			return err
		}
	}
	return nil
}

// gainedDependents reports whether a concurrent transaction has added dependents to an object that is being dropped,
// which it can do until the object is locked. The parameter followed is the version whose dependents were collected,
// and now is the current one. For a type or function, any new version counts, because a table that was already a
// dependent may have gained another default, constraint or index that uses it.
func gainedDependents(followed, now catalog.Relation) bool {
	if now.Kind() == catalog.TypeKind || now.Kind() == catalog.FunctionKind {
		return committedVersion(now) != committedVersion(followed)
	}
	isNew := func(id catalog.ID) bool { return !slices.Contains(followed.Head().Dependents, id) }
	if slices.ContainsFunc(now.Head().Dependents, isNew) {
		return true
	}
	// A materialized view may have been followed in the form of a view. It has neither children nor foreign keys.
	before, wasTable := followed.(*catalog.Table)
	t, isTable := now.(*catalog.Table)
	if !wasTable || !isTable {
		return false
	}
	return !slices.Equal(t.Children, before.Children) ||
		slices.ContainsFunc(t.ReferencedBy, func(f catalog.ForeignKey) bool {
			return !slices.ContainsFunc(before.ReferencedBy,
				func(old catalog.ForeignKey) bool { return old.OID == f.OID })
		})
}

// committedVersion returns the version of a descriptor before the transaction's own changes.
func committedVersion(d catalog.Descriptor) catalog.Version {
	if d.Head().Uncommitted {
		return d.Head().Version - 1
	}
	return d.Head().Version
}

// lock locks all tables that are dropped or changed, in one call.
func (r *removal) lock(ctx context.Context) error {
	ids := map[catalog.ID]bool{}
	for _, o := range r.objects {
		switch o := o.(type) {
		case *catalog.Table:
			ids[o.ID] = true
			for _, id := range o.Parents {
				ids[id] = true
			}
			for _, f := range o.ForeignKeys {
				ids[f.ReferencedTable] = true
			}
		case *catalog.Sequence:
			if o.OwnerTable != 0 {
				ids[o.OwnerTable] = true
			}
		}
	}
	for _, f := range r.keys {
		ids[f.Table] = true
	}
	for _, d := range r.defaults {
		ids[d.table] = true
	}
	var relations []catalog.Relation
	for _, id := range slices.Sorted(maps.Keys(ids)) {
		d, err := r.env.catalog.RelationByID(ctx, id)
		if err != nil {
			return err
		}
		if d != nil {
			relations = append(relations, d)
		}
	}
	return r.env.catalog.Lock(ctx, relations...)
}

// detachTable removes the references to a dropped table from the tables that it references and from the sequences that
// its defaults use.
func (r *removal) detachTable(ctx context.Context, t *catalog.Table) error {
	env := r.env
	for _, f := range t.ForeignKeys {
		if r.in[f.ReferencedTable] {
			continue
		}
		n, err := env.objects.cloneTable(ctx, f.ReferencedTable)
		if err != nil {
			return err
		}
		n.ReferencedBy = slices.DeleteFunc(n.ReferencedBy, func(o catalog.ForeignKey) bool { return o.OID == f.OID })
		if err := env.catalog.Write(ctx, n); err != nil {
			return err
		}
	}
	if !slices.ContainsFunc(t.Columns, func(c catalog.Column) bool {
		return strings.Contains(c.Default, "nextval(") && c.OwnedSequence == 0
	}) {
		return nil
	}
	var searches []catalog.Search
	for _, s := range catalog.StoredSQLOf(t) {
		ids, names := catalog.RelationsIn(*s.Text)
		for _, id := range ids {
			searches = append(searches, catalog.WithOID(id))
		}
		for _, name := range names {
			searches = append(searches, catalog.Named(name.Object))
		}
	}
	relations, err := env.catalog.Newest().Find(ctx, searches...)
	if err != nil {
		return err
	}
	for _, d := range relations {
		if q, ok := d.(*catalog.Sequence); ok && !r.in[q.ID] && slices.Contains(q.Dependents, t.ID) {
			if err := r.removeDependent(ctx, q.ID, t.ID); err != nil {
				return err
			}
		}
	}
	return nil
}

// removeDependent removes a view or table from the dependents of a remaining relation. That needs no table lock.
func (r *removal) removeDependent(ctx context.Context, of, dependent catalog.ID) error {
	if r.in[of] {
		return nil
	}
	return r.env.deps.changeDependents(ctx, of, func(ids []catalog.ID) []catalog.ID {
		return slices.DeleteFunc(ids, func(id catalog.ID) bool { return id == dependent })
	})
}

// addSchema adds a schema, and as its dependents the objects in it that have not been added before.
func (r *removal) addSchema(ctx context.Context, schema *catalog.Schema) error {
	r.schemas = append(r.schemas, schema)
	if err := r.addStatisticsIn(ctx, schema); err != nil {
		return err
	}
	all, err := catalog.ObjectsIn(ctx, r.env.catalog.Newest(), schema)
	for _, o := range all {
		of := o.Head().MemberOf
		if r.in[o.Head().ID] || of != 0 && slices.ContainsFunc(all, func(f catalog.Relation) bool {
			return f.Head().ID == of // The member goes with its extension.
		}) {
			continue
		}
		t, _ := o.(*catalog.Table)
		if q, ok := o.(*catalog.Sequence); (!ok || q.OwnerTable == 0) && !isPartOfRange(o) &&
			(t == nil || !t.IsPartition() || r.env.objects.schemaOfTable(ctx, t.Parents[0]) != schema.ID) {
			r.depends(r.env.objects.describe(ctx, o), "schema "+schema.Name)
		}
		r.add(o)
	}
	return err
}

// addTableParts records the columns, defaults, indexes and constraints of a table that use a dropped type or
// function.
func (r *removal) addTableParts(ctx context.Context, dropped catalog.Relation, table *catalog.Table) {
	env, droppedID := r.env, dropped.Head().ID
	if slices.ContainsFunc(table.Columns, func(c catalog.Column) bool {
		return !c.Dropped && table.UsesColumn(table.PartitionKey(), c.ID) &&
			(c.UsesType(droppedID) || catalog.Mentions(c.Computed, dropped))
	}) {
		r.depends(env.objects.describe(ctx, table), env.objects.describe(ctx, dropped))
		r.add(table) // A table cannot lose a part of its partition key.
		return
	}
	on, of := env.objects.describe(ctx, dropped), " of "+env.objects.describe(ctx, table)
	change := func(c parser.AlterCommand, what string) {
		if slices.ContainsFunc(r.changes[table.ID], func(o parser.AlterCommand) bool {
			return o.Kind == c.Kind && o.Name == c.Name
		}) {
			return // It also depends on another dropped type, such as a domain's base type.
		}
		r.depends(what, on)
		c.Position, c.Cascade = parser.NoPosition, true
		c.IfExists = true // The constraint may already have been dropped with its column.
		r.changes[table.ID] = append(r.changes[table.ID], c)
	}
	for i := len(table.Columns) - 1; i >= 0; i-- {
		c := &table.Columns[i]
		switch {
		case c.Dropped || c.Hidden:
		case c.UsesType(droppedID), catalog.Mentions(c.Generated, dropped):
			change(parser.AlterCommand{Kind: parser.DropColumn, Name: c.Name}, "column "+quote(c.Name)+of)
		}
	}
	for i := range table.Columns {
		if c := &table.Columns[i]; !c.Dropped && !c.UsesType(droppedID) && catalog.Mentions(c.Default, dropped) {
			change(parser.AlterCommand{Kind: parser.DropColumnDefault, Name: c.Name},
				"default value for column "+quote(c.Name)+of)
		}
	}
	// An index or constraint on a column that is dropped goes with that column, and is not reported.
	isDropped := func(id catalog.ColumnID) bool {
		return slices.ContainsFunc(r.changes[table.ID], func(c parser.AlterCommand) bool {
			return c.Kind == parser.DropColumn && c.Name == table.Column(id).Name
		})
	}
	for i := range table.Indexes {
		ix := &table.Indexes[i]
		if !slices.ContainsFunc(table.StoredColumns(), func(c *catalog.Column) bool {
			return isDropped(c.ID) && table.UsesColumn(ix, c.ID)
		}) && slices.ContainsFunc(table.ComputedColumns(), func(c *catalog.Column) bool {
			return (ix.Predicate == c.ID || ix.IsKeyColumn(c.ID)) && catalog.Mentions(c.Computed, dropped)
		}) {
			r.addIndex(ctx, table, ix, on)
		}
	}
	for _, k := range table.Checks {
		if catalog.Mentions(k.Expr, dropped) && !slices.ContainsFunc(k.Columns, isDropped) {
			change(parser.AlterCommand{Kind: parser.DropConstraint, Name: k.Name},
				"constraint "+quote(k.Name)+" on "+env.objects.describe(ctx, table))
		}
	}
}

// addIndex records that an index, or the exclusion constraint that it belongs to, depends on a dropped object.
func (r *removal) addIndex(ctx context.Context, table *catalog.Table, ix *catalog.Index, on string) {
	switch name := (indexName{table.ID, ix.Name}); {
	case ix.Constraint:
		r.depends("constraint "+quote(ix.Name)+" on "+r.env.objects.describe(ctx, table), on)
		r.changes[table.ID] = append(r.changes[table.ID], parser.AlterCommand{
			Position: parser.NoPosition, Kind: parser.DropConstraint, Name: ix.Name, IfExists: true, Cascade: true,
		})
	case !slices.Contains(r.indexes, name):
		r.depends("index "+quote(ix.Name), on)
		r.indexes = append(r.indexes, name)
	}
}
