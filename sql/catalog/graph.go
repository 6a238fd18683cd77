package catalog

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Graph follows the dependencies among the objects of the current database, in the newest schema with a transaction's
// own changes. It finds the dependents of an object through the index of the schema cache (Mentioning), so its cost
// does not grow with the schema. It must not be used after the transaction has changed another descriptor.
//
// Creating a dependency neither writes nor locks the object that it leads to. Instead, the commit checks that no edge
// has lost its end to a concurrent transaction (checkDependencies), and whichever commits second fails with 40001.
type Graph struct {
	x      *Transaction
	ctx    context.Context
	schema *snapshot
	finder Finder
	// changed takes the place of the stored version of a descriptor, or is nil.
	changed Descriptor
	// outgoing has the result of DependenciesOf for each descriptor, and incoming the edges to each whole object.
	outgoing map[ID][]Dependency
	incoming map[Address][]Dependency
	// indexed are the descriptors whose edges are in incoming, and searched the OIDs whose mentions have been indexed.
	indexed, searched map[ID]bool
	// classes has the extension of each operator class in those edges.
	classes map[ID]ID
	// examined are the objects for which On has been called, and used the types for which UsersOf has.
	examined []Address
	used     []ID
	// added has results of addedEdges for the descriptors of schema, by their older version.
	added map[Descriptor][]Dependency
	err   error
}

// Graph returns the dependency graph. changed is a clone that the caller is about to store, or nil.
func (x *Transaction) Graph(ctx context.Context, changed Descriptor) *Graph {
	return x.graphAt(ctx, x.base(), changed)
}

func (x *Transaction) graphAt(ctx context.Context, s *snapshot, changed Descriptor) *Graph {
	return &Graph{
		x: x, ctx: ctx, schema: s, finder: x.listerAt(s), changed: changed, outgoing: map[ID][]Dependency{},
		incoming: map[Address][]Dependency{}, indexed: map[ID]bool{}, searched: map[ID]bool{},
		classes: map[ID]ID{}, added: map[Descriptor][]Dependency{},
	}
}

// Err returns the first error of the other methods, whose results are incomplete if there is one.
func (g *Graph) Err() error { return cmp.Or(g.err, g.ctx.Err()) }

func (g *Graph) find(searches ...Search) []Descriptor {
	found, err := g.finder.Find(g.ctx, searches...)
	g.err = cmp.Or(g.err, err)
	for i, d := range found {
		if g.changed != nil && d.Head().ID == g.changed.Head().ID {
			found[i] = g.changed
		}
	}
	return found
}

// Get returns the descriptor with an ID, or nil.
func (g *Graph) Get(id ID) Descriptor {
	for _, d := range g.find(WithOID(id)) {
		if d.Head().ID == id {
			return d
		}
	}
	return nil
}

// Holder returns the descriptor that holds an object, or nil if there is none. A built-in member of an extension is
// held by the extension.
func (g *Graph) Holder(a Address) Descriptor {
	if a.Catalog == PgOpclass {
		return g.Get(g.classes[a.ID])
	}
	if e := types.OID(a.ID).Extension(); e != nil {
		if installed := Only[*Extension](g.find(Named(e.Name))); len(installed) > 0 {
			return installed[0]
		}
		return nil
	}
	found := g.find(WithOID(a.ID))
	if len(found) == 0 {
		return nil
	}
	return found[0]
}

// Exists reports whether an object exists.
func (g *Graph) Exists(a Address) bool {
	holder := g.Holder(a)
	switch {
	case a.Catalog == PgLanguage:
		return true
	case holder == nil:
		return false
	}
	return !a.IsColumn() || ColumnOf(holder, a.Column) != nil
}

// ColumnOf returns a column of a table, a view or a composite type, or nil if there is none.
func ColumnOf(d Descriptor, id ColumnID) *Column {
	return (&Table{Columns: columnsOf(d)}).Column(id)
}

func (g *Graph) edgesOf(d Descriptor) []Dependency {
	edges, known := g.outgoing[d.Head().ID]
	if !known {
		edges = DependenciesOf(d, g.Get)
		g.outgoing[d.Head().ID] = edges
		for _, e := range edges {
			if e.Object.Catalog == PgOpclass {
				g.classes[e.Object.ID] = e.On.ID
			}
		}
	}
	return edges
}

// Of returns the dependencies of an object. Those of a relation include those of its columns.
func (g *Graph) Of(a Address) (edges []Dependency) {
	holder := g.Holder(a)
	if holder == nil {
		return nil
	}
	if holder.Head().ID != a.ID && AddressOf(holder).Catalog == PgExtension {
		return []Dependency{{a, AddressOf(holder), ExtensionDependency}}
	}
	for _, e := range g.edgesOf(holder) {
		if e.Object == a || e.Object.Whole() == a {
			edges = append(edges, e)
		}
	}
	return edges
}

// On returns the dependencies on an object. Those on a relation include those on its columns. Those on an extension
// include those of its built-in members that are in use.
func (g *Graph) On(a Address) (edges []Dependency) {
	holder := g.Holder(a)
	if holder == nil {
		return nil
	}
	g.examined = append(g.examined, a)
	g.index(holder)
	for _, id := range []ID{a.ID, holder.Head().ID} {
		if !g.searched[id] {
			g.searched[id] = true
			g.index(g.find(Mentioning(id))...)
		}
	}
	if a.Catalog == PgExtension {
		g.index(g.find(ContentsOf(DatabaseOf(holder))...)...)
		for member := range g.incoming {
			if e := types.OID(member.ID).Extension(); e != nil && e.Name == holder.Head().Name &&
				member.Catalog != PgOpclass {
				edges = append(edges, Dependency{member, a, ExtensionDependency})
			}
		}
	}
	for _, e := range g.incoming[a.Whole()] {
		if e.On == a || !a.IsColumn() {
			edges = append(edges, e)
		}
	}
	return edges
}

func (g *Graph) index(all ...Descriptor) {
	for _, d := range all {
		if !g.indexed[d.Head().ID] && g.Err() == nil {
			g.indexed[d.Head().ID] = true
			for _, e := range g.edgesOf(d) {
				g.incoming[e.On.Whole()] = append(g.incoming[e.On.Whole()], e)
			}
		}
	}
}

// UsersOf returns the descriptors that mention a type or its array type, or that hold a row type.
func (g *Graph) UsersOf(t *Type) []Relation {
	g.used = append(g.used, t.ID, t.ArrayID)
	searches := []Search{Mentioning(t.ID), Mentioning(t.ArrayID)}
	if t.Form == RowForm {
		searches = append(searches, WithOID(t.RelationID))
	}
	return Only[Relation](g.find(searches...))
}

// Rely makes the transaction fail at its commit if a concurrent one adds a dependency on an object whose dependents
// have been examined, or adds or changes one of the users of a type. It returns Err.
func (g *Graph) Rely() error {
	r := reliance{schema: g.schema, examined: g.examined, used: g.used}
	g.x.changes.reliances = append(g.x.changes.reliances, r)
	return g.Err()
}

// reliance records what a transaction has assumed about a committed schema: either that the objects on which a stored
// descriptor depends remain as they are, or that some examined objects gain no dependents and the users of some
// types stay the same. schema is nil for a descriptor that was bound outside the transaction, as in a step of an online
// index build.
type reliance struct {
	schema   *snapshot
	stored   ID
	examined []Address
	used     []ID
}

// RunChange calls the function statement, which binds and stores descriptors. See checkDependencies.
func (x *Transaction) RunChange(ctx context.Context, statement func() error) error {
	if err := x.ensureLease(ctx); err != nil {
		return err
	}
	defer func(outer *snapshot) { x.changeBegan = outer }(x.changeBegan)
	x.changeBegan = x.base()
	return statement()
}

// noteStored records that the dependencies of a descriptor must be checked at the commit.
func (x *Transaction) noteStored(id ID) {
	x.changes.reliances = append(x.changes.reliances, reliance{schema: x.changeBegan, stored: id})
}

// checkDependencies returns a retryable error if a concurrent transaction has violated a reliance. latest is the newest
// committed schema, which cannot change because x has locked the schema epoch.
func (x *Transaction) checkDependencies(ctx context.Context, latest *snapshot) error {
	if len(x.changes.reliances) == 0 {
		return nil
	}
	g := x.graphAt(ctx, latest, nil)
	if err := x.checkReliances(g, x.changes.reliances); err != nil || !invariants.Enabled {
		return err
	}
	return cmp.Or(g.checkEdges(), g.Err())
}

// checkReliances returns a retryable error if one of some reliances does not hold in the schema of g.
func (x *Transaction) checkReliances(g *Graph, reliances []reliance) error {
	if len(reliances) == 0 {
		return nil
	}
	// The reliances are in the order of their schemas, and usually no other transaction has changed the oldest.
	oldest, latest := reliances[0].schema, g.schema
	isCurrent := oldest != nil && x.hasOnlyFenced(oldest, latest)
	isUnchanged := func(s *snapshot) bool { return s.epoch == latest.epoch || (isCurrent && s.epoch >= oldest.epoch) }
	gained, checked := map[*snapshot]map[Address]ID{}, map[ID]bool{}
	for _, r := range reliances {
		if (r.schema != nil && isUnchanged(r.schema)) || checked[r.stored] {
			continue
		}
		if r.stored != 0 {
			switch checked[r.stored] = true; {
			case g.keepsTargetsOf(r.stored, cmp.Or(r.schema, latest)):
			case r.schema == nil: // Another attempt would store the same descriptor.
				return cmp.Or[error](g.Err(), pgerror.Newf(pgerror.UndefinedObject,
					"an object on which %s depends has been dropped", Describe(g.Get(r.stored))))
			default:
				if err := g.Err(); err != nil {
					return err
				}
				return x.StaleDescriptorError(r.stored)
			}
		}
		for _, id := range r.used {
			for d := range latest.byID.search(Search{database: x.databaseID(), by: byMention, id: id}) {
				if !haveSameDefinition(r.schema.byID.get(d.Head().ID), d) {
					return x.StaleDescriptorError(d.Head().ID)
				}
			}
		}
		if len(r.examined) > 0 && gained[r.schema] == nil {
			gained[r.schema] = g.gainedSince(r.schema)
		}
		for _, a := range r.examined {
			if dependent := gained[r.schema][a]; dependent != 0 {
				return x.StaleDescriptorError(dependent)
			}
		}
	}
	return g.Err()
}

// hasOnlyFenced reports whether two committed schemas differ in nothing but the fences of x.
func (x *Transaction) hasOnlyFenced(older, latest *snapshot) bool {
	return !slices.ContainsFunc(latest.changedSince(older), func(id ID) bool {
		fenced := x.fencedVersion(id)
		return fenced == 0 || versionOf(latest.byID.get(id)) != fenced || versionOf(older.byID.get(id)) != fenced-1
	})
}

// haveSameDefinition reports whether two versions of a descriptor differ at most in their headers. old may be nil.
func haveSameDefinition(old, d Descriptor) bool {
	if old == nil || old.Head().Version == d.Head().Version {
		return old != nil
	}
	old, d = Clone(old), Clone(d)
	*old.Head() = *d.Head()
	return Equal(old, d)
}

// addedEdges returns the dependencies that the version d of a descriptor has in addition to those of old. Both may be
// nil.
func (g *Graph) addedEdges(old, d Descriptor) []Dependency {
	if d == nil {
		return nil
	}
	had := map[Dependency]bool{}
	if old != nil {
		for _, e := range DependenciesOf(old, g.Get) {
			had[e] = true
		}
	}
	return slices.DeleteFunc(DependenciesOf(d, g.Get), func(e Dependency) bool { return had[e] })
}

// gainedSince maps the objects on which committed transactions have added a dependency since an older schema to the
// descriptor of one dependent.
func (g *Graph) gainedSince(older *snapshot) map[Address]ID {
	gained := map[Address]ID{}
	for _, id := range g.schema.changedSince(older) {
		d := g.schema.byID.get(id)
		if d == nil || (id != g.x.databaseID() && DatabaseOf(d) != g.x.databaseID()) {
			continue
		}
		old := older.byID.get(id)
		added, known := g.added[old]
		if !known || old == nil { // A transaction that locks many tables compares the same versions many times.
			added = g.addedEdges(old, d)
			g.added[old] = added
		}
		for _, e := range added {
			gained[e.On], gained[e.On.Whole()] = id, id
			if extension := types.OID(e.On.ID).Extension(); extension != nil {
				named := Search{database: g.x.databaseID(), by: byName, name: extension.Name}
				for namesake := range older.byID.search(named) {
					gained[Address{Catalog: PgExtension, ID: namesake.Head().ID}] = id
				}
			}
		}
	}
	return gained
}

// keepsTargetsOf reports whether the objects on which the transaction has made a descriptor depend still exist, and are
// as the descriptor found them in an older schema.
func (g *Graph) keepsTargetsOf(id ID, older *snapshot) bool {
	d := g.x.changes.descriptors.get(id)
	if d == nil || (id != g.x.databaseID() && DatabaseOf(d) != g.x.databaseID()) {
		return true
	}
	if t, ok := d.(*Type); ok {
		if schema := g.Get(t.Schema); schema != nil && schema.Head().Name != t.SchemaName {
			return false
		}
	}
	if !g.keepsTypes(d, mentionsOf(d), older, map[ID]bool{}) {
		return false
	}
	g.edgesOf(d) // It finds the operator classes.
	for _, e := range g.addedEdges(g.schema.byID.get(id), d) {
		if !g.Exists(e.On) {
			return false
		}
		if e.On.IsColumn() {
			now := g.Holder(e.On)
			was := ColumnOf(g.earlier(now, older), e.On.Column)
			if was != nil && StoredTypeOf(was.Type) != StoredTypeOf(ColumnOf(now, e.On.Column).Type) {
				return false
			}
		}
	}
	return true
}

// earlier returns the version that a descriptor had in an older schema, unless it is new or x has changed it.
func (g *Graph) earlier(d Descriptor, older *snapshot) Descriptor {
	if was := older.byID.get(d.Head().ID); was != nil && !g.x.changes.descriptors.has(d.Head().ID) {
		return was
	}
	return d
}

// keepsTypes reports whether the types among some OIDs, and those that they contain, are as user found them in an
// older schema. Their fields matter wherever a type is mentioned, because rows, index entries, partition bounds and
// constants hold the fields by position.
func (g *Graph) keepsTypes(user Descriptor, oids []ID, older *snapshot, seen map[ID]bool) bool {
	table, isTable := user.(*Table)
	for _, oid := range oids {
		if seen[oid] {
			continue
		}
		seen[oid] = true
		now := g.Holder(TypeAddress(oid))
		if now == nil || (now.Kind() != TypeKind && RelationOfRowType(types.OID(oid)) == 0) {
			continue
		}
		was, needsNames := g.earlier(now, older), isTable && table.OfType == oid
		same := slices.EqualFunc(columnsOf(was), columnsOf(now), func(a, b Column) bool {
			if a.Dropped || b.Dropped {
				return a.Dropped == b.Dropped
			}
			return a.StoredType == b.StoredType && (!needsNames || a.Name == b.Name)
		})
		// The constraints of a domain matter where rows may have been written.
		if t, ok := now.(*Type); ok && (isTable || user.Kind() == TypeKind) {
			old := was.(*Type)
			same = same && slices.Equal(validatedChecks(t), validatedChecks(old))
		}
		var inner []ID
		for _, t := range storedTypesOf(now) {
			inner = append(inner, ID(t.OID), ID(t.Domain), ID(t.ElementDomain))
		}
		inner = slices.DeleteFunc(inner, func(id ID) bool { return id < FirstUserID })
		if !same || !g.keepsTypes(user, inner, older, seen) {
			return false
		}
	}
	return true
}

// validatedChecks returns the OIDs of the constraints of a domain that all stored values satisfy.
func validatedChecks(t *Type) (oids []ID) {
	for _, c := range t.Checks {
		if !c.NotValid {
			oids = append(oids, c.OID)
		}
	}
	return oids
}

// checkEdges asserts that every edge from or to a descriptor that x has changed leads to an object that exists, and
// that its dependent can be found from there.
func (g *Graph) checkEdges() error {
	for id, d := range g.x.changes.descriptors.all() {
		all := []Descriptor{d}
		if old := g.schema.byID.get(id); old != nil && old.Kind() != SchemaKind && old.Kind() != RoleKind &&
			!keepsParts(old, d) {
			all = append(all, g.find(Mentioning(id), Mentioning(RowTypeID(id)))...)
		}
		for _, d := range all {
			if d == nil || DatabaseOf(d) != g.x.databaseID() || DatabaseOf(d) == 0 {
				continue
			}
			for _, e := range g.edgesOf(d) {
				if !g.Exists(e.On) || (e.On.Catalog != PgLanguage && !g.isIndexed(d, e.On)) {
					return pgerror.Newf(pgerror.Internal, "%s has a broken dependency: %+v", Describe(d), e)
				}
			}
		}
	}
	return nil
}

// keepsParts reports whether d, which may be nil, has all the objects and columns of its earlier version.
func keepsParts(old, d Descriptor) bool {
	if d == nil {
		return false
	}
	lost := map[ID]bool{}
	visitSearchKeys(old, func(oid ID, _ string) { lost[oid] = true })
	visitSearchKeys(d, func(oid ID, _ string) { delete(lost, oid) })
	return len(lost) == 0 && !slices.ContainsFunc(columnsOf(old), func(c Column) bool {
		return !c.Dropped && ColumnOf(d, c.ID) == nil
	})
}

func (g *Graph) isIndexed(d Descriptor, on Address) bool {
	holder := g.Holder(on).Head().ID
	return holder == d.Head().ID || types.OID(on.ID).IsOfExtension() ||
		slices.ContainsFunc(indexEntriesOf(d), func(e indexEntry) bool {
			return e.by == byMention && (e.id == on.ID || e.id == holder)
		})
}

// HasNewerVersion reports whether x now sees a later version of d.
func (x *Transaction) HasNewerVersion(d Descriptor) bool {
	return versionOf(x.peek(d.Head().ID)) > d.Head().Version
}
