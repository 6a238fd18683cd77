package schemachange

import (
	"cmp"
	"context"
	"maps"
	"reflect"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/partition"
	"github.com/cairndb/cairn/sql/types"
)

// deriveTarget computes f.changes and f.target from the scope. A link between two descriptors is stored at both ends.
// It follows the dependent end, such as a partition or a referencing table, and the other end is derived from that.
func (f *flashback) deriveTarget(ctx context.Context) (err error) {
	f.changes = map[catalog.ID]catalog.Descriptor{}
	for _, id := range slices.Sorted(maps.Keys(f.scope)) {
		if f.changes[id], err = f.pastVersion(ctx, id); err != nil {
			return err
		}
	}
	for id, keys := range f.regainedKeys {
		if !f.scope[id] {
			t := f.edit(id)
			t.ForeignKeys = append(t.ForeignKeys, keys...)
			t.UnresolvedKeys = slices.DeleteFunc(t.UnresolvedKeys,
				func(k catalog.UnresolvedForeignKey) bool { return foreignKeyNamed(t, k.Name) != nil })
		}
	}
	if err := f.linkChildren(ctx); err != nil {
		return err
	}
	f.linkKeys()
	f.linkOthers()
	im, err := f.present.Replacing(f.changes)
	if err == nil {
		f.target, err = f.env.versionOf(ctx, im, hlc.Timestamp{})
	}
	return err
}

func (f *flashback) changedIDs() []catalog.ID { return slices.Sorted(maps.Keys(f.changes)) }

// get returns a descriptor with the changes so far, or nil.
func (f *flashback) get(id catalog.ID) catalog.Descriptor {
	if d, ok := f.changes[id]; ok {
		return d
	}
	return f.present.Get(id)
}

func (f *flashback) table(id catalog.ID) *catalog.Table {
	t, _ := f.get(id).(*catalog.Table)
	return t
}

// tables returns all tables of the database with the changes so far.
func (f *flashback) tables() (all []*catalog.Table) {
	ids := f.changedIDs()
	for _, d := range f.present.contents {
		ids = append(ids, d.Head().ID)
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		all = append(all, f.table(id))
	}
	return slices.DeleteFunc(all, func(t *catalog.Table) bool { return t == nil })
}

// edit returns the clone of an existing table in f.changes.
func (f *flashback) edit(id catalog.ID) *catalog.Table {
	if f.changes[id] == nil {
		f.changes[id] = catalog.Clone(f.present.Get(id))
	}
	return f.table(id)
}

// pastVersion returns a clone of a descriptor as it was, except for the fields that do not return. It returns nil if
// the descriptor did not exist.
func (f *flashback) pastVersion(ctx context.Context, id catalog.ID) (catalog.Descriptor, error) {
	if f.past.Get(id) == nil {
		return nil, nil
	}
	d, now := catalog.Clone(f.past.Get(id)), f.present.Get(id)
	if database, ok := d.(*catalog.Database); ok { // These fields are replaced below, so their roles do not matter.
		database.Owner, database.Publications, database.Subscriptions = "", nil, nil
	}
	droppedOwners := catalog.FollowRoles(d, f.past.Image, f.present.Image, "")
	if t, ok := d.(*catalog.Table); ok { // No job would finish or remove these indexes.
		t.RemoveIndexes(func(ix *catalog.Index) bool { return ix.State != catalog.Public })
		t.Reindexing = false
	}
	d.Head().Fence, d.Head().Guarded = nil, false
	if now != nil {
		now = catalog.Clone(now)
		if err := f.keepAccess(ctx, d, now); err != nil {
			return nil, err
		}
		f.keepPresent(d, now)
	}
	for _, owner := range droppedOwners {
		if err := catalog.RequireNamesake(d, owner, f.present.Image, f.env.auth.rights); err != nil &&
			!f.keepsAccess(id) {
			return nil, err
		}
	}
	return d, nil
}

// keepsAccess reports whether a descriptor keeps its present owner, privileges and policies.
func (f *flashback) keepsAccess(id catalog.ID) bool {
	now := f.present.Get(id)
	return !f.isWhole() && now != nil && now.Kind().Catalog() == catalog.PgClass
}

// keepPresent copies the fields that do not return from a clone of the present version of d.
func (f *flashback) keepPresent(d, now catalog.Descriptor) {
	h := d.Head()
	h.Guarded, h.Fence = now.Head().Guarded, now.Head().Fence
	if catalog.MembershipsOf(d) != nil {
		*catalog.MembershipsOf(d) = *catalog.MembershipsOf(now)
	}
	switch d := d.(type) {
	case *catalog.Database:
		now := now.(*catalog.Database)
		d.Header, d.DatabaseOptions, d.Publications = now.Header, now.DatabaseOptions, now.Publications
		d.Pins = now.Pins
		d.LargeObjectComments = d.LargeObjectComments || now.LargeObjectComments
	case *catalog.Table:
		now := now.(*catalog.Table)
		if f.keepsName[d.ID] && d.Schema == now.Schema {
			d.Name = now.Name
		}
		keepReplicaIdentity(d, now)
	}
}

// keepReplicaIdentity gives t the replica identity of its present version, unless it lacks the index for that.
func keepReplicaIdentity(t, now *catalog.Table) {
	var chosen *catalog.Index
	for _, ix := range now.Keys() {
		if ix.ReplicaIdentity {
			chosen = t.IndexWithOID(ix.OID)
		}
	}
	isNullable := func(id catalog.ColumnID) bool { return !t.Column(id).NotNull }
	if now.ReplicaIdentity == 'i' && (chosen == nil || slices.ContainsFunc(chosen.KeyColumnIDs(), isNullable)) {
		return
	}
	t.ReplicaIdentity = now.ReplicaIdentity
	for _, ix := range t.Keys() {
		ix.ReplicaIdentity = ix == chosen
	}
}

// copyAccess gives a clone the owner, the privileges and the policies of another version.
func copyAccess(d, from catalog.Descriptor) {
	h, hasSameOwner := d.Head(), d.Head().Owner == from.Head().Owner
	h.Owner, h.Grants, h.Granted = from.Head().Owner, from.Head().Grants, from.Head().Granted
	columns := catalog.RelationColumns(d)
	for i := range columns {
		other := catalog.ColumnOf(from, columns[i].ID)
		if other != nil {
			columns[i].Grants = other.Grants
		} else if !hasSameOwner { // The former owner has granted them.
			columns[i].Grants = nil
		}
	}
	if t, ok := d.(*catalog.Table); ok {
		from := from.(*catalog.Table)
		t.RowSecurity, t.ForceRowSecurity, t.Policies = from.RowSecurity, from.ForceRowSecurity, from.Policies
		for i := range t.Statistics {
			isSame := func(o catalog.StatisticsObject) bool { return o.OID == t.Statistics[i].OID }
			if at := slices.IndexFunc(from.Statistics, isSame); at >= 0 {
				t.Statistics[i].Owner = from.Statistics[at].Owner
			}
		}
	}
}

// linkChildren adapts the parents outside the scope to their children in it.
func (f *flashback) linkChildren(ctx context.Context) error {
	var attached []*catalog.Table
	for _, id := range f.changedIDs() {
		t, now := cmp.Or(f.table(id), &catalog.Table{}), cmp.Or(f.present.table(id), &catalog.Table{})
		if slices.Equal(t.Parents, now.Parents) && reflect.DeepEqual(t.Bound, now.Bound) {
			continue
		}
		attached = append(attached, t)
		for _, parent := range now.Parents {
			if !f.scope[parent] {
				removeChild(f.edit(parent), id)
			}
		}
	}
	for _, t := range attached {
		for _, id := range t.Parents {
			if f.scope[id] || f.table(id) == nil {
				continue
			}
			link(f.edit(id), catalog.Clone(t))
			if err := f.regainSlots(ctx, f.edit(id), t); err != nil {
				return err
			}
		}
	}
	return nil
}

// regainSlots adds the bounds of t to its parent, if it is a partition.
func (f *flashback) regainSlots(ctx context.Context, parent, t *catalog.Table) error {
	if !t.IsPartition() {
		return nil
	}
	slots, err := partition.SlotsOf(parent, t.ID, t.Bound)
	if err == nil && t.Bound.Modulus != 0 {
		err = f.env.checkModulus(ctx, parent, t.Bound.Modulus)
	}
	var other catalog.ID
	if t.Bound.IsDefault() {
		other = parent.Partitioning.Default
	}
	for _, s := range slots {
		other = cmp.Or(other, partition.Overlap(parent, s))
	}
	if other != 0 {
		return invalidObject("partition %q would overlap partition %q", t.Name, f.table(other).Name)
	}
	partition.Add(parent, t.ID, slots)
	return err
}

// referencedIndex returns the index of t that can serve a foreign key, or nil. t may be nil.
func referencedIndex(t *catalog.Table, k *catalog.ForeignKey) (found *catalog.Index) {
	if t == nil {
		return nil
	}
	columns := slices.Sorted(slices.Values(k.ReferencedColumns))
	for _, ix := range t.Keys() {
		isKey := ix.Unique && ix.Predicate == 0 && !ix.Incomplete
		isPreferred := found == nil || ix.ID == k.ReferencedIndex
		if isKey && isPreferred && slices.Equal(slices.Sorted(slices.Values(ix.KeyColumnIDs())), columns) {
			found = ix
		}
	}
	return found
}

// keepsKey reports whether a foreign key of t remains. A copy for a referenced partition goes with its original and
// with that partition.
func (f *flashback) keepsKey(t *catalog.Table, k *catalog.ForeignKey) bool {
	if !k.ToPartition {
		return f.scope[t.ID] || !f.lostKeys[k.OID]
	}
	original, referenced := keyWithOID(t.ForeignKeys, k.Parent), f.table(k.ReferencedTable)
	return original != nil && f.keepsKey(t, original) && referenced != nil &&
		slices.Contains(referenced.Parents, original.ReferencedTable)
}

// linkKeys derives Table.ReferencedBy and ForeignKey.ReferencedIndex.
func (f *flashback) linkKeys() {
	incoming := map[catalog.ID][]catalog.ForeignKey{}
	same := func(a, b catalog.ForeignKey) bool { return reflect.DeepEqual(a, b) }
	for _, t := range f.tables() {
		var keys []catalog.ForeignKey
		for _, k := range t.ForeignKeys {
			ix := referencedIndex(f.table(k.ReferencedTable), &k)
			if ix != nil {
				k.ReferencedIndex = ix.ID
			}
			if f.keepsKey(t, &k) {
				keys, incoming[k.ReferencedTable] = append(keys, k), append(incoming[k.ReferencedTable], k)
			}
		}
		if !slices.EqualFunc(keys, t.ForeignKeys, same) {
			f.edit(t.ID).ForeignKeys = keys
		}
	}
	for _, t := range f.tables() {
		var keys []catalog.ForeignKey
		for _, old := range t.ReferencedBy { // Their order is that of the referential actions.
			switch k := keyWithOID(incoming[t.ID], old.OID); {
			case k == nil:
			case f.scope[t.ID] || f.scope[k.Table]:
				k.Firing = old.Firing
				keys = append(keys, *k)
			default:
				keys = append(keys, old)
			}
		}
		for _, k := range incoming[t.ID] {
			if keyWithOID(t.ReferencedBy, k.OID) == nil {
				k.Firing = catalog.KeyFiring{}
				keys = append(keys, k)
			}
		}
		if !slices.EqualFunc(keys, t.ReferencedBy, same) {
			f.edit(t.ID).ReferencedBy = keys
		}
	}
}

// linkOthers derives the remaining fields that repeat something of another descriptor.
func (f *flashback) linkOthers() {
	for _, t := range f.tables() {
		views := slices.Clone(cmp.Or(f.present.table(t.ID), &catalog.Table{}).MaintainedViews)
		views = slices.DeleteFunc(views, func(id catalog.ID) bool { return f.get(id) == nil })
		if !f.isWhole() && !slices.Equal(views, t.MaintainedViews) {
			f.edit(t.ID).MaintainedViews = views
		}
	}
	for _, d := range f.changes {
		switch d := d.(type) {
		case *catalog.Type:
			if schema, ok := f.get(d.Schema).(*catalog.Schema); ok {
				d.SchemaName = schema.Name
			}
		case *catalog.Sequence:
			t := f.table(d.OwnerTable)
			if t != nil && t.Owner != d.Owner {
				d.Owner, d.Grants, d.Granted = t.Owner, nil, false
			}
		}
	}
}

// checkLinks returns an error if the two ends of a link, which may come from different times, do not fit together.
func (f *flashback) checkLinks() error {
	for _, k := range f.crossingKeys() {
		if err := comparableKey(&k, f.target.table(k.Table), f.target.table(k.ReferencedTable)); err != nil {
			return err
		}
	}
	for _, id := range f.changedIDs() {
		var needed []catalog.ID
		switch d := f.changes[id].(type) {
		case *catalog.Sequence:
			if now, ok := f.present.Get(id).(*catalog.Sequence); ok && now.OwnerTable != d.OwnerTable {
				needed = []catalog.ID{d.OwnerTable, now.OwnerTable}
			}
		case *catalog.Table:
			if err := d.CheckExpiry(); err != nil {
				return err
			}
			if err := f.checkPublishedColumns(d); err != nil {
				return err
			}
			if err := checkStillMaintainable(d); err != nil {
				return err
			}
			for _, parent := range d.Parents {
				if f.scope[id] && !f.scope[parent] && f.redefines(id) &&
					!catalog.Equal(heritageOf(f.past.table(parent)), heritageOf(f.target.table(parent))) {
					needed = append(needed, parent)
				}
			}
		}
		for _, other := range needed {
			if other != 0 && !f.scope[other] {
				return pgerror.Newf(pgerror.DependentObjectsStillExist, "cannot flash back %s without %s",
					catalog.Describe(f.changes[id]), catalog.Describe(f.get(other))).
					WithDetail("The definitions of both have changed since that time.").
					WithHint("Include that table in the flashback.")
			}
		}
	}
	return nil
}

// checkPublishedColumns returns error 2BP01 if a table loses a column that a publication lists.
func (f *flashback) checkPublishedColumns(t *catalog.Table) error {
	for _, m := range t.Publications {
		name := catalog.NameOfPart(f.present.database, m.Publication)
		if name != "" && slices.ContainsFunc(m.Columns, func(id catalog.ColumnID) bool { return t.Column(id) == nil }) {
			return pgerror.Newf(pgerror.DependentObjectsStillExist,
				"cannot flash back table %s because publication %s lists a newer column", quote(t.Name), quote(name))
		}
	}
	return nil
}

// heritageOf returns the part of a table's definition that its children must match.
func heritageOf(t *catalog.Table) *catalog.Table {
	t = definitionOf(t).(*catalog.Table)
	copyAccess(t, &catalog.Table{})
	return &catalog.Table{
		Columns: t.Columns, Primary: t.Primary, Indexes: t.Indexes, Checks: t.Checks, ForeignKeys: t.ForeignKeys,
		Triggers: t.Triggers, Parameters: t.Parameters,
	}
}

// definitionOf returns a clone of a descriptor, which may be nil, without the fields that say where its data lies or
// that are derived from other descriptors.
func definitionOf(d catalog.Descriptor) catalog.Descriptor {
	if d == nil {
		return nil
	}
	d = catalog.Clone(d)
	d.Head().Version, d.Head().Fence, d.Head().Guarded = 0, nil, false
	isDropped := func(c catalog.Column) bool { return c.Dropped }
	switch d := d.(type) {
	case *catalog.Sequence:
		d.Base, d.Counter, d.Generation = 0, 0, 0
	case *catalog.Type:
		d.Columns, d.RetiredLabels = slices.DeleteFunc(d.Columns, isDropped), nil
	case *catalog.Table:
		keepCounters(d, &catalog.Table{})
		d.ReferencedBy, d.MaintainedViews, d.Columns = nil, nil, slices.DeleteFunc(d.Columns, isDropped)
		d.ForeignKeys = slices.DeleteFunc(d.ForeignKeys, func(k catalog.ForeignKey) bool { return k.ToPartition })
		for i := range d.ForeignKeys {
			d.ForeignKeys[i].ReferencedIndex = 0
		}
		for i := range d.Columns {
			d.Columns[i].Missing = nil
		}
		for _, ix := range storedIndexes(d) {
			ix.ID, ix.Job, ix.Centroids = 0, 0, nil
		}
	}
	return d
}

// redefines reports whether the flashback creates, drops or alters a descriptor in a way that its users can see.
func (f *flashback) redefines(id catalog.ID) bool {
	return !catalog.Equal(definitionOf(f.get(id)), definitionOf(f.present.Get(id)))
}

func keepCounters(t, last *catalog.Table) {
	t.NextColumn, t.NextIndex, t.RewrittenTo = last.NextColumn, last.NextIndex, last.RewrittenTo
	t.Truncations, t.TruncatedWith = last.Truncations, 0
	t.Flashbacks, t.RestoredFrom = last.Flashbacks, last.RestoredFrom
}

// continueCounters makes the descriptors of the scope continue from their last versions wherever a number must never
// be used twice. It then removes the descriptors that need not be written from f.changes.
func (f *flashback) continueCounters(ctx context.Context) (err error) {
	for _, id := range f.changedIDs() {
		d, last := f.changes[id], f.present.Get(id)
		if d == nil || !f.scope[id] {
			continue
		}
		if last == nil {
			if last, err = f.env.tx.manager.LastVersion(ctx, id, f.At, f.present.at); err != nil {
				return err
			}
		}
		last = cmp.Or(last, f.past.Get(id))
		d.Head().Version = last.Head().Version
		switch d := d.(type) {
		case *catalog.Table:
			err = f.continueTable(ctx, d, last.(*catalog.Table))
		case *catalog.Type:
			continueType(d, last.(*catalog.Type))
		case *catalog.Sequence:
			d.Generation = last.(*catalog.Sequence).Generation + 1
			err = f.continueSequence(ctx, d, last.(*catalog.Sequence))
		}
		if err != nil {
			return err
		}
	}
	maps.DeleteFunc(f.changes, func(id catalog.ID, d catalog.Descriptor) bool {
		return catalog.Equal(d, f.present.Get(id))
	})
	return nil
}

func (f *flashback) continueTable(ctx context.Context, t, last *catalog.Table) error {
	keepCounters(t, last)
	level, err := f.env.tx.manager.LastAuditLevel(ctx, t.ID, f.At, f.past.Image, f.present.Image)
	if err != nil {
		return err
	}
	t.SetAuditLevel(level)
	t.Columns, t.Flashbacks = withDropped(t.Columns, last.Columns), t.Flashbacks+1
	if f.present.Get(t.ID) == nil {
		t.RestoredFrom = cmp.Or(t.RestoredFrom, f.At).Min(f.At)
	}
	for _, c := range t.StoredColumns() { // A default may use a sequence that the table does not own.
		for _, a := range append(c.Default.Uses(), catalog.RelationAddress(c.SharedSequence)) {
			if q, ok := f.present.Get(a.ID).(*catalog.Sequence); ok && f.changes[a.ID] == nil && !f.scope[a.ID] {
				q = catalog.Clone(q)
				f.changes[q.ID] = q
				if err := f.continueSequence(ctx, q, nil); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (f *flashback) continueSequence(ctx context.Context, q, last *catalog.Sequence) (err error) {
	now, _ := f.present.Get(q.ID).(*catalog.Sequence)
	f.advanced[q.ID], err = f.env.tx.manager.ContinueFrom(
		ctx, q, f.past.Get(q.ID).(*catalog.Sequence), last, now, f.At, f.present.at)
	return err
}

func continueType(t, last *catalog.Type) {
	t.Columns = withDropped(t.Columns, last.Columns)
	t.RetiredLabels = slices.DeleteFunc(slices.Concat(last.RetiredLabels, last.Labels),
		func(l types.EnumLabel) bool { return catalog.HasRank(t.Labels, l.Rank) })
}

// withDropped appends the columns that only a later version has, as dropped ones.
func withDropped(columns, later []catalog.Column) []catalog.Column {
	for _, c := range later[len(columns):] {
		columns = append(columns, catalog.Column{
			ID: c.ID, Name: c.Name, Type: types.Text, StoredType: catalog.StoredTypeOf(types.Text), Hidden: c.Hidden,
			Dropped: true,
		})
	}
	return columns
}
