package schemachange

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

func (env *Env) drop(ctx context.Context, s *parser.Drop) (string, error) {
	tag := "DROP " + kindName(s.Kind)
	switch s.Kind {
	case parser.ObjectTable, parser.ObjectView, parser.ObjectSequence, parser.ObjectMaterializedView:
		return tag, env.dropRelations(ctx, s)
	case parser.ObjectIndex:
		return tag, env.dropIndexes(ctx, s)
	case parser.ObjectSchema:
		return tag, env.dropSchemas(ctx, s)
	case parser.ObjectStatistics:
		return tag, env.dropStatistics(ctx, s)
	case parser.ObjectOther:
		return "", pgerror.Unsupported("DROP " + s.What)
	case parser.ObjectType, parser.ObjectDomain:
		return tag, env.dropTypes(ctx, s)
	case parser.ObjectExtension:
		return tag, env.dropExtensions(ctx, s)
	case parser.ObjectFunction:
		return tag, env.dropFunctions(ctx, s)
	}
	return "", pgerror.Unsupported(tag)
}

// kindOf returns the kind of a relation as DDL statements name it.
func kindOf(r catalog.Relation) parser.ObjectKind {
	switch r := r.(type) {
	case *catalog.Table:
		if r.Query != "" {
			return parser.ObjectMaterializedView
		}
	case *catalog.View:
		return parser.ObjectView
	case *catalog.Sequence:
		return parser.ObjectSequence
	}
	return parser.ObjectTable
}

// wrongKind returns PostgreSQL's error for a DROP of the wrong kind, such as DROP TABLE of a view.
func wrongKind(wanted parser.ObjectKind, got parser.ObjectKind, name string) error {
	article := map[parser.ObjectKind]string{
		parser.ObjectTable: "a table", parser.ObjectView: "a view", parser.ObjectSequence: "a sequence",
		parser.ObjectIndex: "an index", parser.ObjectMaterializedView: "a materialized view",
	}
	e := pgerror.Newf(pgerror.WrongObjectType, "%q is not %s", name, article[wanted])
	return e.WithHint("Use DROP %s to remove %s.", kindName(got), article[got])
}

func (env *Env) dropRelations(ctx context.Context, s *parser.Drop) error {
	r := env.newRemoval()
	r.cascade, r.orphan = s.Cascade, s.KeepDependentViews
	for _, name := range s.Names {
		relation, err := env.Catalog.Relation(ctx, nameOf(name))
		if err != nil {
			return env.at(err, name.Position)
		}
		if relation == nil {
			if err := env.dropMissing(ctx, s, name); err != nil {
				return err
			}
			continue
		}
		if relation.Head().ID < catalog.FirstUserID {
			return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied: %q is a system catalog",
				relation.Head().Name)
		}
		if got := kindOf(relation); got != s.Kind && s.KeepDependentViews && s.IfExists {
			env.notice(pgerror.SuccessfulCompletion, "%q is a %s, skipping", name.Name, catalog.KindName(relation))
			continue
		} else if got != s.Kind {
			return wrongKind(s.Kind, got, relation.Head().Name)
		}
		if err := env.requireMayDrop(ctx, relation); err != nil {
			return err
		}
		if q, ok := relation.(*catalog.Sequence); ok && q.Identity {
			t, err := env.Catalog.TableByID(ctx, q.OwnerTable)
			if err != nil {
				return err
			}
			column := "column " + t.Column(q.OwnerColumn).Name + " of " + env.describe(ctx, t)
			return pgerror.Newf(pgerror.DependentObjectsStillExist, "cannot drop %s because %s requires it",
				env.describe(ctx, q), column).
				WithHint("You can drop %s instead.", column)
		}
		r.add(relation)
	}
	return r.run(ctx, len(s.Names) > 1)
}

// dropMissing reports a DROP of a relation that does not exist: with a notice for IF EXISTS, and otherwise with an
// error.
func (env *Env) dropMissing(ctx context.Context, s *parser.Drop, name parser.TableName) error {
	what := strings.ToLower(kindName(s.Kind))
	if name.Schema != "" {
		schema, err := env.Catalog.SchemaNamed(ctx, name.Schema)
		if err != nil {
			return err
		}
		if schema == nil {
			if s.IfExists {
				env.notice(pgerror.SuccessfulCompletion, "schema %q does not exist, skipping", name.Schema)
				return nil
			}
			return catalog.UndefinedSchema(name.Schema)
		}
	}
	if s.Kind != parser.ObjectIndex {
		if t, ix, err := env.Catalog.Index(ctx, nameOf(name)); err != nil {
			return err
		} else if t != nil {
			return wrongKind(s.Kind, parser.ObjectIndex, ix.Name)
		}
	}
	if s.IfExists {
		env.notice(pgerror.SuccessfulCompletion, "%s %q does not exist, skipping", what, name.Name)
		return nil
	}
	code := pgerror.UndefinedTable
	if s.Kind == parser.ObjectIndex {
		code = pgerror.UndefinedObject
	}
	return pgerror.Newf(code, "%s %q does not exist", what, name.Name)
}

// describe names an object as messages about dependencies do, for example "view sales.v".
func (env *Env) describe(ctx context.Context, d catalog.Descriptor) string {
	name := d.Head().Name
	switch d := d.(type) {
	case *catalog.Type:
		return "type " + d.SQLName()
	case *catalog.Function:
		if found, err := env.Catalog.Functions(ctx, catalog.Name{Object: d.Name}); err != nil ||
			!slices.ContainsFunc(found, func(f *catalog.Function) bool { return f.ID == d.ID }) {
			return "function " + quote(env.schemaName(d.Schema)) + "." + d.Display()
		}
		return "function " + d.Display()
	}
	r, ok := d.(catalog.Relation)
	if !ok {
		return catalog.KindName(d) + " " + name
	}
	if found, err := env.Catalog.Relation(ctx, catalog.Name{Object: name}); err != nil || found == nil ||
		found.Head().ID != d.Head().ID {
		if s := env.schemaName(r.SchemaOf()); s != "" {
			return catalog.KindName(d) + " " + quote(s) + "." + quote(name)
		}
	}
	return catalog.KindName(d) + " " + quote(name)
}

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
	// changes and indexes are the parts of remaining tables that use a dropped type or sequence.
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
	described := ""
	if len(r.objects) > 0 {
		described = r.env.describe(ctx, r.objects[0])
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
		r.env.cascadeNotice(r.cascaded)
	}
	return r.remove(ctx)
}

// joinLimited joins the lines of an error detail. Like PostgreSQL, it shows at most 100.
func joinLimited(lines []string) string {
	const most = 100
	if len(lines) > most {
		lines = append(slices.Clone(lines[:most]), "and more")
	}
	return strings.Join(lines, "\n")
}

func (env *Env) cascadeNotice(dropped []string) {
	if env.Notice == nil || len(dropped) == 0 {
		return
	}
	if len(dropped) == 1 {
		env.notice(pgerror.SuccessfulCompletion, "drop cascades to %s", dropped[0])
		return
	}
	lines := make([]string, len(dropped))
	for i, d := range dropped {
		lines[i] = "drop cascades to " + d
	}
	e := pgerror.Newf(pgerror.SuccessfulCompletion, "drop cascades to %d other objects", len(dropped)).
		WithDetail("%s", joinLimited(lines))
	env.Notice("NOTICE", e)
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
	on := env.describe(ctx, o)
	dependents := slices.Clone(o.Head().Dependents)
	slices.Sort(dependents)
	for _, id := range dependents {
		if r.in[id] {
			continue
		}
		d, err := env.Catalog.RelationByID(ctx, id)
		if err != nil {
			return err
		}
		switch d := d.(type) {
		case *catalog.View:
			if r.orphan {
				err = env.orphanView(ctx, d, o.Head().ID)
				break
			}
			r.depends(env.describe(ctx, d), on)
			r.add(d)
			err = r.follow(ctx, d)
		case *catalog.Table:
			if t, typed := o.(*catalog.Type); d.Query != "" &&
				(slices.Contains(d.DependsOn, o.Head().ID) || typed && usesType(d, t)) {
				r.depends(env.describe(ctx, d), on)
				r.add(d)
				err = r.follow(ctx, d)
				break
			}
			r.addPolicies(ctx, d, o)
			if q, ok := o.(*catalog.Sequence); ok {
				err = r.addSequenceUses(ctx, q, d)
			}
			if t, ok := o.(*catalog.Type); ok {
				r.addTypeUses(ctx, t, d)
			}
		case *catalog.Type, *catalog.Function:
			t, ok := o.(*catalog.Type)
			if q, isSequence := o.(*catalog.Sequence); isSequence {
				err = r.addSequenceUses(ctx, q, d)
			} else if composite, isType := d.(*catalog.Type); ok && isType && composite.Form == catalog.CompositeForm {
				r.addAttributes(t, composite, on)
			} else if ok && usesType(d, t) {
				r.depends(env.describe(ctx, d), on)
				r.add(d)
				err = r.follow(ctx, d)
			}
		}
		if err != nil {
			return err
		}
	}
	switch o := o.(type) {
	case *catalog.Table:
		for _, f := range o.ReferencedBy {
			if r.in[f.Table] {
				continue
			}
			t, err := env.Catalog.TableByID(ctx, f.Table)
			if err != nil {
				return err
			}
			if !f.ChecksOptional || !env.WaiveKeys {
				r.depends("constraint "+quote(f.Name)+" on "+env.describe(ctx, t), on)
			}
			r.keys = append(r.keys, f)
		}
	case *catalog.Sequence:
		if o.OwnerTable == 0 || r.in[o.OwnerTable] {
			return nil
		}
		d, err := env.Catalog.RelationByID(ctx, o.OwnerTable)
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

func (r *removal) addOwned(ctx context.Context, t *catalog.Table) error {
	for i := range t.Columns {
		id := t.Columns[i].OwnedSequence
		if id == 0 || t.Columns[i].Dropped || r.in[id] {
			continue
		}
		d, err := r.env.Catalog.RelationByID(ctx, id)
		if err != nil {
			return err
		}
		if q, ok := d.(*catalog.Sequence); ok {
			r.add(q)
		}
	}
	// A column records only one sequence, but OWNED BY can link more to it.
	relations, err := r.env.Catalog.Newest().Relations(ctx)
	if err != nil {
		return err
	}
	for _, d := range relations {
		if q, ok := d.(*catalog.Sequence); ok && q.OwnerTable == t.ID {
			r.add(q)
		}
	}
	return nil
}

// addSequenceUses notes the defaults and constraints of a table, domain or function that use a sequence. As in
// PostgreSQL, a domain or function is dropped as a whole if one of its defaults does.
func (r *removal) addSequenceUses(ctx context.Context, q *catalog.Sequence, user catalog.Relation) error {
	schema, err := r.env.Catalog.SchemaByID(ctx, q.Schema)
	if err != nil || schema == nil {
		return err
	}
	uses := func(text string) bool {
		ids, names := catalog.RelationsIn(text)
		return slices.Contains(ids, q.ID) || slices.Contains(names, catalog.Name{Schema: schema.Name, Object: q.Name})
	}
	what, on, whole := r.env.describe(ctx, user), r.env.describe(ctx, q), false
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
		whole = slices.ContainsFunc(d.Parameters, func(p catalog.Parameter) bool { return uses(p.Default) })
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
		d, err := r.env.Catalog.RelationByID(ctx, k.domain)
		if err != nil {
			return err
		}
		if t, ok := d.(*catalog.Type); ok {
			t = catalog.Clone(t)
			t.Checks = slices.DeleteFunc(t.Checks, func(c catalog.Check) bool { return c.Name == k.name })
			if err := r.env.Catalog.Write(ctx, t); err != nil {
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
			if err := env.removePolicy(ctx, p); err != nil {
				return err
			}
		}
	}
	if err := r.dropTypeUses(ctx); err != nil {
		return err
	}
	if err := r.lock(ctx); err != nil {
		return err
	}
	var clear clearPayload
	for _, o := range r.objects {
		now, err := env.Catalog.RelationByID(ctx, o.Head().ID)
		if err != nil {
			return err
		}
		if now == nil {
			continue
		}
		switch now := now.(type) {
		case *catalog.Table:
			if err := r.detachTable(ctx, now); err != nil {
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
		case *catalog.Sequence:
			if now.OwnerTable != 0 && !r.in[now.OwnerTable] {
				if err := env.setOwnedSequence(ctx, now.OwnerTable, now.OwnerColumn, now.ID, 0); err != nil {
					return err
				}
			}
			clear.addTable(now.ID)
		}
	}
	for _, f := range r.keys {
		if f.ChecksOptional && env.WaiveKeys && !r.in[f.Table] {
			if err := env.unresolveForeignKey(ctx, f); err != nil {
				return err
			}
		}
		if err := env.removeForeignKey(ctx, f); err != nil {
			return err
		}
	}
	for _, d := range r.defaults {
		t, err := env.cloneTable(ctx, d.table)
		if err != nil {
			return err
		}
		if t.Column(d.column).Identity == catalog.NoIdentity {
			t.Column(d.column).Default = ""
		}
		if err := env.Catalog.Write(ctx, t); err != nil {
			return err
		}
	}
	for _, o := range r.objects {
		now, err := env.Catalog.RelationByID(ctx, o.Head().ID)
		if err != nil {
			return err
		}
		if now == nil {
			continue
		}
		if r.followed[o.Head().ID] && gainedDependents(o, now) {
			return env.Catalog.Stale(o.Head().ID)
		}
		if err := env.Catalog.Drop(ctx, now); err != nil {
			return err
		}
	}
	if err := r.dropAttributes(ctx); err != nil {
		return err
	}
	if err := r.dropDomainChecks(ctx); err != nil {
		return err
	}
	for _, s := range r.schemas {
		if err := env.Catalog.Drop(ctx, s); err != nil {
			return err
		}
		if err := env.dropDefaults(
			ctx, func(p catalog.DefaultPrivileges) bool { return p.Schema == s.ID },
		); err != nil {
			return err
		}
	}
	return env.clearLater(ctx, clear)
}

// gainedDependents reports whether an object has dependents that it did not have in the version whose dependents were
// followed. A concurrent transaction can add them until the object is locked. Any new version of a type counts, because
// it can stand for a new default, constraint or index of a table that was a dependent already.
func gainedDependents(followed, now catalog.Relation) bool {
	if now.Kind() == catalog.TypeKind {
		return committedVersion(now) != committedVersion(followed)
	}
	isNew := func(id catalog.ID) bool { return !slices.Contains(followed.Head().Dependents, id) }
	if slices.ContainsFunc(now.Head().Dependents, isNew) {
		return true
	}
	t, ok := now.(*catalog.Table)
	return ok && slices.ContainsFunc(t.ReferencedBy, func(f catalog.ForeignKey) bool {
		isSame := func(old catalog.ForeignKey) bool { return old.OID == f.OID }
		return !slices.ContainsFunc(followed.(*catalog.Table).ReferencedBy, isSame)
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
		d, err := r.env.Catalog.RelationByID(ctx, id)
		if err != nil {
			return err
		}
		if d != nil {
			relations = append(relations, d)
		}
	}
	return r.env.Catalog.Lock(ctx, relations...)
}

// detachTable removes the references to a dropped table from the tables that it references and from the sequences that
// its defaults use.
func (r *removal) detachTable(ctx context.Context, t *catalog.Table) error {
	env := r.env
	for _, f := range t.ForeignKeys {
		if r.in[f.ReferencedTable] {
			continue
		}
		n, err := env.cloneTable(ctx, f.ReferencedTable)
		if err != nil {
			return err
		}
		n.ReferencedBy = slices.DeleteFunc(n.ReferencedBy, func(o catalog.ForeignKey) bool { return o.OID == f.OID })
		if err := env.Catalog.Write(ctx, n); err != nil {
			return err
		}
	}
	if !slices.ContainsFunc(t.Columns, func(c catalog.Column) bool {
		return strings.Contains(c.Default, "nextval(") && c.OwnedSequence == 0
	}) {
		return nil
	}
	relations, err := env.Catalog.Newest().Relations(ctx)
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
	return r.env.changeDependents(ctx, of, func(ids []catalog.ID) []catalog.ID {
		return slices.DeleteFunc(ids, func(id catalog.ID) bool { return id == dependent })
	})
}

// addDependent records that one object depends on another. The error is retryable if that has been dropped meanwhile.
func (env *Env) addDependent(ctx context.Context, of, dependent catalog.ID) error {
	if d, err := env.Catalog.RelationByID(ctx, of); err != nil {
		return err
	} else if d == nil && of >= catalog.FirstUserID {
		return env.Catalog.Stale(of)
	}
	return env.changeDependents(ctx, of, func(ids []catalog.ID) []catalog.ID {
		if slices.Contains(ids, dependent) {
			return ids
		}
		return append(ids, dependent)
	})
}

// changeDependents changes the list of the objects that depend on another, unless that is built in or has been dropped.
func (env *Env) changeDependents(ctx context.Context, of catalog.ID, change func([]catalog.ID) []catalog.ID) error {
	d, err := env.Catalog.RelationByID(ctx, of)
	if err != nil || d == nil || d.Head().ID < catalog.FirstUserID {
		return err
	}
	if t, ok := d.(*catalog.Table); ok {
		return env.Catalog.Amend(ctx, t.ID, func(n *catalog.Table) error {
			n.Dependents = change(n.Dependents)
			return nil
		})
	}
	n := catalog.Clone(d)
	n.Head().Dependents = change(n.Head().Dependents)
	return env.Catalog.Write(ctx, n)
}

// removeForeignKey removes a foreign key from both its tables, which must be locked.
func (env *Env) removeForeignKey(ctx context.Context, f catalog.ForeignKey) error {
	same := func(o catalog.ForeignKey) bool { return o.OID == f.OID }
	ids := []catalog.ID{f.Table}
	if f.ReferencedTable != f.Table {
		ids = append(ids, f.ReferencedTable)
	}
	for _, id := range ids {
		d, err := env.Catalog.RelationByID(ctx, id)
		if err != nil {
			return err
		}
		t, ok := d.(*catalog.Table)
		if !ok {
			continue
		}
		n := catalog.Clone(t)
		n.ForeignKeys = slices.DeleteFunc(n.ForeignKeys, same)
		n.ReferencedBy = slices.DeleteFunc(n.ReferencedBy, same)
		if err := env.Catalog.Write(ctx, n); err != nil {
			return err
		}
	}
	return nil
}

func (env *Env) dropIndexes(ctx context.Context, s *parser.Drop) error {
	if s.Concurrently && !env.AutoCommit {
		return pgerror.New(pgerror.ActiveSQLTransaction,
			"DROP INDEX CONCURRENTLY cannot run inside a transaction block")
	}
	if s.Concurrently && len(s.Names) > 1 {
		return pgerror.New(pgerror.FeatureNotSupported,
			"DROP INDEX CONCURRENTLY does not support dropping multiple objects")
	}
	if s.Concurrently && s.Cascade {
		return pgerror.New(pgerror.FeatureNotSupported, "DROP INDEX CONCURRENTLY does not support CASCADE")
	}
	for _, name := range s.Names {
		t, ix, err := env.Catalog.Index(ctx, nameOf(name))
		if err != nil {
			return env.at(err, name.Position)
		}
		if t == nil {
			if r, err := env.Catalog.Relation(ctx, nameOf(name)); err != nil {
				return err
			} else if r != nil {
				return wrongKind(parser.ObjectIndex, kindOf(r), r.Head().Name)
			}
			if err := env.dropMissing(ctx, s, name); err != nil {
				return err
			}
			continue
		}
		if err := env.requireMayDrop(ctx, t); err != nil {
			return pgerror.Newf(pgerror.InsufficientPrivilege, "must be owner of index %s", ix.Name)
		}
		if ix.Constraint {
			return pgerror.Newf(pgerror.DependentObjectsStillExist,
				"cannot drop index %s because constraint %s on %s requires it", quote(ix.Name), quote(ix.Name),
				env.describe(ctx, t)).
				WithHint("You can drop constraint %s on %s instead.", quote(ix.Name), env.describe(ctx, t))
		}
		if s.Concurrently {
			err = env.dropIndexOnline(ctx, t, ix)
		} else {
			err = env.dropIndex(ctx, t, ix.ID, s.Cascade)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// dropIndexOnline is DROP INDEX CONCURRENTLY. It hides the index from new queries, waits for the transactions that may
// still read it, and then removes it. Writers maintain the index until then, so a failed statement can restore it.
func (env *Env) dropIndexOnline(ctx context.Context, t *catalog.Table, ix *catalog.Index) error {
	if _, err := env.keysReferencing(ctx, t, ix, "index "+quote(ix.Name), false); err != nil {
		return err
	}
	setState := func(ctx context.Context, state catalog.State) (catalog.Version, error) {
		return env.stepOnline(ctx, t.ID, func(_ context.Context, _ *catalog.Transaction, n *catalog.Table) error {
			return changeJobIndex(n, ix.ID, ix.Job, func(ix *catalog.Index) { ix.State = state })
		})
	}
	if ix.State == catalog.Public {
		version, err := setState(ctx, catalog.WriteOnly)
		if err == nil {
			err = env.Catalog.WaitForVersion(ctx, t.ID, version)
		}
		if err != nil {
			restore, cancel := context.WithTimeout(context.WithoutCancel(ctx), restoreIndexTimeout)
			defer cancel()
			if _, failed := setState(restore, catalog.Public); failed != nil {
				env.warning(pgerror.Warning, "index %q is left invalid; drop it again: %v", ix.Name, failed)
			}
			return err
		}
	}
	if err := env.Txn.MoveToPresent(ctx); err != nil {
		return err
	}
	err := env.Catalog.Amend(ctx, t.ID, func(n *catalog.Table) error {
		n.RemoveIndexes(func(o *catalog.Index) bool { return o.ID == ix.ID })
		return nil
	})
	if err != nil {
		return err
	}
	var clear clearPayload
	clear.addIndex(t.ID, ix.ID)
	return env.clearLater(ctx, clear)
}

// restoreIndexTimeout bounds how long a failed DROP INDEX CONCURRENTLY tries to make its index readable again.
const restoreIndexTimeout = 5 * time.Second

// dropIndex drops a secondary index and, with cascade, the foreign keys that
// need it.
func (env *Env) dropIndex(ctx context.Context, t *catalog.Table, id catalog.IndexID, cascade bool) error {
	n, err := env.lockTable(ctx, t)
	if err != nil {
		return err
	}
	ix := n.Index(id)
	if ix == nil {
		return pgerror.Newf(pgerror.UndefinedObject, "the index does not exist")
	}
	keys, err := env.keysReferencing(ctx, n, ix, "index "+quote(ix.Name), cascade)
	if err != nil {
		return err
	}
	for _, f := range keys {
		if err := env.removeForeignKey(ctx, f); err != nil {
			return err
		}
	}
	if n, err = env.cloneTable(ctx, t.ID); err != nil {
		return err
	}
	n.RemoveIndexes(func(o *catalog.Index) bool { return o.ID == id })
	if err := env.Catalog.Write(ctx, n); err != nil {
		return err
	}
	var clear clearPayload
	clear.addIndex(t.ID, id)
	return env.clearLater(ctx, clear)
}

// keysReferencing returns the foreign keys that depend on an index that is about to be dropped, and locks their tables.
// The error is 2BP01 if there are any and cascade is not set.
func (env *Env) keysReferencing(
	ctx context.Context, t *catalog.Table, ix *catalog.Index, what string, cascade bool,
) ([]catalog.ForeignKey, error) {
	var keys []catalog.ForeignKey
	var dependents, cascaded []string
	var tables []catalog.Relation
	for _, f := range t.ReferencedBy {
		if f.ReferencedIndex != ix.ID {
			continue
		}
		other := t
		if f.Table != t.ID {
			o, err := env.Catalog.TableByID(ctx, f.Table)
			if err != nil {
				return nil, err
			}
			other = o
			tables = append(tables, o)
		}
		described := "constraint " + quote(f.Name) + " on " + env.describe(ctx, other)
		dependents = append(dependents, described+" depends on index "+quote(ix.Name))
		cascaded = append(cascaded, described)
		keys = append(keys, f)
	}
	if len(keys) == 0 {
		return nil, nil
	}
	if !cascade {
		return nil, pgerror.Newf(pgerror.DependentObjectsStillExist,
			"cannot drop %s because other objects depend on it", what).
			WithDetail("%s", joinLimited(dependents)).
			WithHint("Use DROP ... CASCADE to drop the dependent objects too.")
	}
	env.cascadeNotice(cascaded)
	return keys, env.Catalog.Lock(ctx, tables...)
}

func (env *Env) dropSchemas(ctx context.Context, s *parser.Drop) error {
	r := env.newRemoval()
	r.cascade = s.Cascade
	for _, name := range s.Names {
		schema, err := env.Catalog.SchemaNamed(ctx, name.Name)
		if err != nil {
			return err
		}
		if schema == nil {
			if s.IfExists {
				env.notice(pgerror.SuccessfulCompletion, "schema %q does not exist, skipping", name.Name)
				continue
			}
			return catalog.UndefinedSchema(name.Name)
		}
		if schema.Virtual {
			return pgerror.Newf(pgerror.DependentObjectsStillExist,
				"cannot drop schema %s because it is required by the database system", schema.Name)
		}
		if err := env.requireOwner(schema); err != nil {
			return err
		}
		if err := r.addSchema(ctx, schema); err != nil {
			return err
		}
	}
	return r.run(ctx, len(s.Names) > 1)
}

// addSchema adds a schema, and as its dependents the objects in it that have not been added before.
func (r *removal) addSchema(ctx context.Context, schema *catalog.Schema) error {
	r.schemas = append(r.schemas, schema)
	all, err := r.env.Catalog.Newest().EveryDescriptor(ctx)
	for _, d := range all {
		o, ok := d.(catalog.Relation)
		if !ok || o.SchemaOf() != schema.ID || r.in[o.Head().ID] {
			continue
		}
		if q, ok := o.(*catalog.Sequence); !ok || q.OwnerTable == 0 {
			r.depends(r.env.describe(ctx, o), "schema "+schema.Name)
		}
		r.add(o)
	}
	return err
}
