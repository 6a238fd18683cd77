package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature/backup/archive"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/schemachange"
)

// restorePlan holds all decisions of a restore. Its descriptors have the OIDs of this cluster.
type restorePlan struct {
	// Created are new objects. Replaced are new definitions for existing roles, empty databases and their schemas, and
	// Dropped are the other schemas of those databases.
	Created  []catalog.Stored `json:"created"`
	Replaced []catalog.Stored `json:"replaced"`
	Dropped  []catalog.ID     `json:"dropped"`
	// Reused are the existing objects on which restored tables depend.
	Reused []catalog.Stored `json:"reused"`
	// RoleSettings has the settings of roles in a database that is restored on its own, by role and database.
	RoleSettings map[catalog.ID]map[catalog.ID]catalog.Settings `json:"roleSettings"`
	// OIDs maps the OIDs of the backup that change. Roles maps those of all roles.
	OIDs      catalog.OIDMap  `json:"oids"`
	Roles     catalog.OIDMap  `json:"roles"`
	Sequences []kvpb.KeyValue `json:"sequences"`
	// Packages has the pairs of catalog.PackageSpan for each extension.
	Packages map[string][]kvpb.KeyValue `json:"packages,omitempty"`
	// Definitions has the pairs of definitionSpans.
	Definitions []kvpb.KeyValue `json:"definitions,omitempty"`
	Keys        []outwardKey    `json:"keys,omitempty"`

	Indexes []indexMove   `json:"indexes"` // sorted by From
	Parts   []kvpb.Span   `json:"parts"`
	WriteAt hlc.Timestamp `json:"writeAt"`
	// Staged maps table IDs under which large objects are loaded to their databases. These already exist, so the
	// objects would be visible too early at their final keys.
	Staged map[catalog.ID]catalog.ID `json:"staged"`
	Notes  []string                  `json:"notes,omitempty"` // for the user
}

// restorePlanner builds a restorePlan.
type restorePlanner struct {
	service *Service
	request *RestoreRequest
	set     *backupSet
	history *history
	// source is the schema in the backup, and target that of this cluster as x sees it.
	source, target catalog.Image
	x              *catalog.Transaction
	// current selects the objects of source that the segments of an archive have kept up to date.
	current selection
	// objects are clones of the descriptors to restore, with the OIDs of the backup. Those that plan.OIDs already maps
	// replace an existing one.
	objects []catalog.Descriptor
	plan    *restorePlan
}

func (s *Service) planRestore(ctx context.Context, r *RestoreRequest, set *backupSet) (*restorePlan, error) {
	h := s.newHistory(ctx)
	defer h.release()
	if err := set.readCatalog(ctx, h); err != nil {
		return nil, err
	}
	source, err := h.image(r.At)
	if err != nil {
		return nil, err
	}
	if _, err := selectScope(r.Scope, source); err != nil && r.At.Less(set.last().End) {
		// The names of a backup, which are the defaults, are those at its end.
		atEnd, err := h.image(set.last().End)
		if err != nil {
			return nil, err
		}
		if r.Scope.Database != "" && r.Scope.Database == set.last().Scope.Database {
			r = new(*r)
			r.Scope = identify(r.Scope, atEnd).namesIn(r.Scope, source)
		}
	}
	var plan *restorePlan
	manager := s.node.Catalog
	err = manager.Run(ctx, restoreJob, catalog.Names{}, func(ctx context.Context, x *catalog.Transaction) error {
		plan = &restorePlan{
			OIDs: catalog.OIDMap{}, Roles: catalog.OIDMap{}, Staged: map[catalog.ID]catalog.ID{},
			RoleSettings: map[catalog.ID]map[catalog.ID]catalog.Settings{}, WriteAt: s.node.DB.Clock().Now(),
		}
		p := &restorePlanner{service: s, request: r, set: set, history: h, source: source, x: x, plan: plan}
		if len(set.segments) > 0 {
			p.current = selectNamed(set.last().Scope, source.All())
		}
		if p.target, err = x.Image(ctx); err != nil {
			return err
		}
		if err := p.chooseObjects(ctx); err != nil {
			return err
		}
		p.choosePackages()
		p.chooseDefinitions()
		return p.complete(ctx)
	})
	return plan, err
}

func (p *restorePlanner) note(format string, arguments ...any) {
	p.plan.Notes = append(p.plan.Notes, fmt.Sprintf(format, arguments...))
}

// notInBackup explains an error about a name that the source lacks.
func (p *restorePlanner) notInBackup(err error) error {
	if code := pgerror.Code(err); code == pgerror.UndefinedTable || code == pgerror.InvalidCatalogName {
		return pgerror.Newf(code, "%v in the backup as of %s", err,
			archive.FormatTime(p.request.Calendar, p.request.At))
	}
	return err
}

func (p *restorePlanner) chooseObjects(ctx context.Context) error {
	for _, role := range catalog.Only[*catalog.Role](p.source.All()) {
		if existing := p.target.Namesake(role); existing != nil {
			p.plan.OIDs[role.ID] = existing.Head().ID
		}
	}
	scope := p.request.Scope
	if scope.Database == "" {
		return p.addCluster()
	}
	database, err := p.source.Database(scope.Database)
	if err != nil {
		return p.notInBackup(err)
	}
	if len(scope.Tables) > 0 {
		err = p.addTables(ctx, database)
	} else {
		err = p.addDatabase(database, p.request.IntoDatabase)
	}
	if err != nil {
		return err
	}
	return p.addMissingRoles(ctx)
}

// addCluster chooses all roles and databases. It requires an empty cluster, because it changes existing roles.
func (p *restorePlanner) addCluster() error {
	for _, d := range catalog.Only[*catalog.Database](p.target.All()) {
		if o := firstObject(p.target, d); o != nil {
			return pgerror.New(pgerror.ObjectNotInPrerequisiteState,
				"a cluster can be restored only into an empty one").
				WithDetail("Database %q has the %s.", d.Name, catalog.Describe(o)).
				WithHint("Start a new cluster, or name the database to restore.")
		}
	}
	for _, d := range p.source.All() {
		switch d := d.(type) {
		case *catalog.Role:
			p.objects = append(p.objects, catalog.Clone(d))
		case *catalog.Database:
			if err := p.addDatabase(d, d.Name); err != nil {
				return err
			}
		}
	}
	return nil
}

// firstObject returns an object of a database other than the schema public, or nil if the database is empty.
func firstObject(im catalog.Image, d *catalog.Database) catalog.Descriptor {
	for _, o := range im.Contents(d)[1:] {
		if o.Kind() != catalog.SchemaKind || o.Head().Name != catalog.PublicSchemaName {
			return o
		}
	}
	return nil
}

func requireEmpty(im catalog.Image, d *catalog.Database) error {
	if o := firstObject(im, d); o != nil {
		return pgerror.Newf(pgerror.DuplicateDatabase, "database %q already exists and is not empty", d.Name).
			WithDetail("It has the %s.", catalog.Describe(o)).
			WithHint("Restore into a database with another name, or drop this one first.")
	}
	return nil
}

// addDatabase chooses a database with its contents. It takes the place of an empty database with the given name.
func (p *restorePlanner) addDatabase(d *catalog.Database, name string) error {
	first := len(p.objects)
	for _, o := range p.source.Contents(d) {
		p.objects = append(p.objects, catalog.Clone(o))
	}
	p.objects[first].Head().Name = name
	for i := range d.Subscriptions { // The original may still be using the slot.
		b := &p.objects[first].(*catalog.Database).Subscriptions[i]
		b.Enabled, b.Slot = false, ""
		p.note("subscription %q is disabled, and has neither a replication slot nor tables", b.Name)
	}
	existing, exists := p.target.Namesake(p.objects[first]).(*catalog.Database)
	if !exists {
		return nil
	}
	if len(existing.Subscriptions) > 0 {
		return pgerror.Newf(pgerror.DuplicateDatabase, "database %q already exists and has subscriptions", name)
	}
	p.plan.OIDs[d.ID] = existing.ID
	if public := p.target.Schema(existing.ID, catalog.PublicSchemaName); public != nil {
		if own := p.source.Schema(d.ID, catalog.PublicSchemaName); own != nil {
			p.plan.OIDs[own.ID] = public.ID
		} else {
			p.plan.Dropped = append(p.plan.Dropped, public.ID)
		}
	}
	return requireEmpty(p.target, existing)
}

// addMissingRoles creates the roles that the objects name and this cluster lacks. They cannot log in and have no
// attributes, so a restore gives no one access that an administrator has not granted here.
func (p *restorePlanner) addMissingRoles(ctx context.Context) error {
	needed := map[string]bool{}
	for _, d := range p.objects {
		for _, name := range catalog.RolesNamedBy(d) {
			needed[name] = true
		}
		if d.Kind() == catalog.DatabaseKind {
			if err := p.findLargeObjectRoles(ctx, d, needed); err != nil {
				return err
			}
		}
	}
	for _, role := range catalog.Only[*catalog.Role](p.source.All()) {
		if needed[role.Name] && p.plan.OIDs[role.ID] == 0 {
			header := catalog.Header{ID: role.ID, Name: role.Name}
			p.objects = append(p.objects, &catalog.Role{Header: header, Inherit: true, ConnLimit: -1})
			p.note("Role %q did not exist, and was created without LOGIN, attributes or memberships.", role.Name)
		}
	}
	return nil
}

func (p *restorePlanner) findLargeObjectRoles(ctx context.Context, d catalog.Descriptor, names map[string]bool) error {
	span := spanOf(prefixesOf(storageOf(d))[0])
	layers := p.set.layersFor([]indexMove{{From: span.Key}}, span)
	return p.set.Merge(ctx, layers, span, p.request.At, jobs.Memory(ctx), func(_, value []byte, _ int) error {
		_, err := catalog.MapLargeObjectRoles(value, func(id catalog.ID) catalog.ID {
			if role := p.source.Get(id); role != nil {
				names[role.Head().Name] = true
			}
			return id
		})
		return err
	})
}

// complete gives the chosen objects their OIDs, and plans the transfer of their data.
func (p *restorePlanner) complete(ctx context.Context) error {
	plan := p.plan
	copies, err := p.renumber(ctx)
	if err != nil {
		return err
	}
	var created []catalog.Descriptor
	for i, d := range copies {
		if p.target.Get(d.Head().ID) != nil {
			plan.Replaced = append(plan.Replaced, catalog.Stored{Descriptor: d})
		} else {
			plan.Created, created = append(plan.Created, catalog.Stored{Descriptor: d}), append(created, d)
		}
		if err := p.moveData(ctx, p.objects[i], d); err != nil {
			return err
		}
	}
	if taken, ok := errors.AsType[*pgerror.Error](p.target.CheckNamesFree(created)); ok {
		return taken.WithHint("Restore under another name, or drop the existing object first.")
	}
	slices.SortFunc(plan.Indexes, func(a, b indexMove) int { return bytes.Compare(a.From, b.From) })
	plan.Parts = p.set.divide(plan.Indexes)
	return nil
}

// separateViews ends the maintenance of the incremental views that are not restored together with all of their tables.
func (p *restorePlanner) separateViews(t *catalog.Table, isAbsent func(catalog.ID) bool) {
	isSeparated := func(id catalog.ID) bool {
		view, ok := p.source.Get(id).(*catalog.Table)
		return !ok || isAbsent(id) || slices.ContainsFunc(view.Incremental.Tables, isAbsent)
	}
	t.MaintainedViews = slices.DeleteFunc(slices.Clone(t.MaintainedViews), isSeparated)
	if t.Incremental != nil && !t.Unpopulated && isSeparated(t.ID) {
		t.Unpopulated = true
		p.note("The restored %s must be refreshed, because not all of its tables were restored.", catalog.Describe(t))
	}
}

// renumber returns copies of the objects with the OIDs and index IDs that they will have in this cluster.
func (p *restorePlanner) renumber(ctx context.Context) ([]catalog.Descriptor, error) {
	keep, err := p.service.node.Catalog.ReserveOIDs(ctx, p.source)
	if err != nil {
		return nil, err
	}
	restored, oids := map[catalog.ID]bool{}, p.plan.OIDs
	for _, d := range p.objects {
		restored[d.Head().ID] = true
	}
	isAbsent := func(id catalog.ID) bool { return !restored[id] }
	for _, d := range p.objects {
		if t, ok := d.(*catalog.Table); ok {
			t.Children = slices.DeleteFunc(slices.Clone(t.Children), isAbsent) // These are temporary tables.
			p.separateViews(t, isAbsent)
		}
	}
	copies, err := p.source.RenumberedCopies(p.objects, oids, func(old catalog.ID) (catalog.ID, error) {
		if keep && old >= catalog.FirstUserID {
			return old, nil
		}
		return p.x.NewID(ctx)
	})
	if err != nil {
		return nil, err
	}
	renumberIndexes(catalog.Only[*catalog.Table](copies))
	for _, role := range catalog.Only[*catalog.Role](p.source.All()) {
		if id := oids[role.ID]; id != 0 {
			p.plan.Roles[role.ID] = id
			for database, settings := range role.Settings {
				if restored[database] && p.request.Scope.Database != "" {
					p.plan.RoleSettings[id] = map[catalog.ID]catalog.Settings{oids[database]: settings}
				}
			}
		}
	}
	maps.DeleteFunc(oids, func(from, to catalog.ID) bool { return from == to })
	return copies, nil
}

// renumberIndexes gives bulk-loaded indexes ordinary IDs. Theirs came from the OID counter of another cluster, so a
// later load in this one could choose them again.
func renumberIndexes(tables []*catalog.Table) {
	type index struct {
		table catalog.ID
		id    catalog.IndexID
	}
	moved := map[index]catalog.IndexID{}
	for _, t := range tables {
		for _, ix := range indexesOf(t) {
			if ix.ID > t.NextIndex {
				moved[index{t.ID, ix.ID}], ix.ID = t.NextIndex, t.NextIndex
				t.NextIndex++
			}
		}
	}
	for _, t := range tables {
		for _, list := range [][]catalog.ForeignKey{t.ForeignKeys, t.ReferencedBy} {
			for i, key := range list {
				if id := moved[index{key.ReferencedTable, key.ReferencedIndex}]; id != 0 {
					list[i].ReferencedIndex = id
				}
			}
		}
	}
}

// moveData plans the transfer of an object's data to its copy.
func (p *restorePlanner) moveData(ctx context.Context, from, to catalog.Descriptor) (err error) {
	plan, at, storage := p.plan, p.request.At, storageOf(to)
	switch from := from.(type) {
	case *catalog.Sequence:
		draws := p.history.drawsAfter(from, at)
		if p.set.last().Timeline() == "" { // Release 0.1.0 may have left out the position before a setval.
			draws.Set = hlc.MaxTimestamp
		}
		plan.Sequences = append(plan.Sequences, p.history.sequenceState(draws, to.(*catalog.Sequence))...)
	case *catalog.Table:
		if e, ok := errors.AsType[*pgerror.Error](schemachange.CheckRenumberable(from)); ok && len(plan.OIDs) > 0 {
			return e.WithHint("Restore into a new cluster under the same names, where all objects keep their OIDs.")
		}
	case *catalog.Database:
		if p.target.Get(to.Head().ID) != nil {
			storage.ID, err = p.x.NewID(ctx)
			plan.Staged[storage.ID] = to.Head().ID
		}
	}
	if err != nil {
		return err
	}
	targets := prefixesOf(storage)
	for i, prefix := range prefixesOf(storageOf(from)) {
		if _, ok := p.set.indexes[string(prefix)]; !ok || !p.current.hasData(from) {
			return pgerror.Newf(pgerror.UndefinedObject, "the backup does not have the data of %s as of %s",
				catalog.Describe(p.source.Get(from.Head().ID)), archive.FormatTime(p.request.Calendar, at))
		}
		move := indexMove{From: prefix, To: targets[i]}
		if i == 0 && to.Kind() == catalog.TableKind {
			move.Table = storage.ID
		}
		move.NamesRoles = i == 0 && to.Kind() == catalog.DatabaseKind
		plan.Indexes = append(plan.Indexes, move)
	}
	return nil
}
