package catalog

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// TypeSet holds the user-defined types of one version of the catalog, with their names, labels and attributes. Each
// schema snapshot has one, and so does a transaction that has changed a type. A descriptor stores only the OIDs of its
// types; attach resolves them before anyone sees the descriptor.
//
// Of the row types, a set holds only those that descriptors use, so its size does not grow with the number of tables.
// The set that a transaction hands out derives the others from their relations on demand.
//
// A TypeSet is immutable. ByOID and Load treat a nil *TypeSet as having only the built-in types.
type TypeSet struct {
	descriptors cowMap[ID, *Type]
	// rowTypes has the IDs of the relations whose row types the set holds.
	rowTypes cowMap[ID, bool]
	// byOID has the types and their array types. A domain's entry is its base type, marked as the domain.
	byOID     cowMap[ID, *types.T]
	lateLabel lateLabelFunc
	// parts has the number of attributes and base types of each type and its array type, at all levels. The set leaves
	// out the types that exceed types.MaxParts or contain themselves, and oversized is the error about one of them.
	// Such a set is never committed.
	parts     cowMap[ID, int]
	oversized error
	// isIncomplete is set if a type was left out because one of its parts is missing.
	isIncomplete bool
	// lineage is shared by the sets that differ only by added types. A descriptor whose types were resolved in one of
	// them need not be resolved again in another.
	lineage *byte
	// generation is shared by a transaction's sets that also share their memory. bytes estimates the size of the set.
	generation *byte
	bytes      int64

	// find, if set, finds the relations for the other row types. shared is the same set without find. Descriptors refer
	// to that one, because they outlive transactions and must not keep old versions of the whole catalog in memory.
	find   finder
	shared *TypeSet
}

// lateLabelFunc returns the name of the label with the given rank in an enum. It is used for a label that was added
// after a TypeSet was built, and that the set therefore lacks. See types.Enum.LateLabel.
type lateLabelFunc func(enum ID, rank int64) (string, bool)

// newTypeSet returns the set of some types and of the row types of some relations, which find provides. It adds the row
// types that these are made of.
func newTypeSet(descriptors map[ID]*Type, relations []ID, find finder, lateLabel lateLabelFunc) *TypeSet {
	return (&TypeSet{lateLabel: lateLabel, lineage: new(byte)}).extended(descriptors, relations, find)
}

// extended is like newTypeSet, but the result also has the types of s.
func (s *TypeSet) extended(descriptors map[ID]*Type, relations []ID, find finder) *TypeSet {
	s = &TypeSet{
		descriptors: s.descriptors.fork(), rowTypes: s.rowTypes.fork(), byOID: s.byOID.fork(), lateLabel: s.lateLabel,
		parts: s.parts.fork(), oversized: s.oversized, isIncomplete: s.isIncomplete, lineage: s.lineage,
		generation: s.generation, bytes: s.bytes,
	}
	s.shared = s
	owners := make(map[types.OID]*Type, 2*len(descriptors))
	for _, d := range descriptors {
		s.descriptors.set(d.ID, d)
		owners[types.OID(d.ID)], owners[types.OID(d.ArrayID)] = d, d
	}
	delete(owners, 0)
	for _, d := range descriptors {
		s.define(types.OID(d.ID), owners, find)
	}
	for _, id := range relations {
		s.define(types.OID(RowTypeID(id)), owners, find)
	}
	return s
}

// define adds the type with an OID to a set under construction, after the types that it is made of. pending has the
// descriptors of the types that have not been added yet.
func (s *TypeSet) define(oid types.OID, pending map[types.OID]*Type, find finder) {
	d := pending[oid]
	if relation := RelationOfRowType(oid); relation != 0 && !s.rowTypes.has(relation) {
		s.rowTypes.set(relation, true)
		d = find.rowType(relation)
	}
	if d == nil {
		return
	}
	delete(pending, types.OID(d.ID))
	delete(pending, types.OID(d.ArrayID))
	setParts := func(n int) {
		for _, id := range []ID{d.ID, cmp.Or(d.ArrayID, d.ID)} {
			s.parts.set(id, n)
		}
	}
	setParts(types.MaxParts + 1) // A part that contains this type finds this number.
	parts := 0
	for _, part := range storedTypesOf(d) {
		most := 0
		for _, oid := range []types.OID{part.OID, part.Domain, part.ElementDomain} {
			s.define(oid, pending, find)
			most = max(most, s.parts.get(ID(oid)))
		}
		parts += 1 + most
	}
	if parts > types.MaxParts {
		if s.oversized == nil {
			s.oversized = types.TooManyParts(d.Name)
		}
		return
	}
	setParts(parts)
	attached, err := s.attach(d)
	if err != nil {
		s.isIncomplete = true // Loading a descriptor that uses the type then reports it as missing.
		return
	}
	t := attached.(*Type).T()
	s.byOID.set(d.ID, t)
	s.bytes += bytesPerType + bytesPerAttribute*int64(len(d.Columns))
	if array := types.ArrayTypeOf(t); array != nil && d.ArrayID != 0 {
		s.byOID.set(d.ArrayID, array)
	}
}

// RowTypesUsedBy returns the IDs of the relations whose row types are among the stored types of d.
func RowTypesUsedBy(d Descriptor) (relations []ID) {
	for _, stored := range storedTypesOf(d) {
		if id := RelationOfRowType(stored.OID); id != 0 {
			relations = append(relations, id)
		}
	}
	return relations
}

// isChangedBy reports whether the set changes when the descriptor with an ID becomes d, or is dropped if d is nil.
func (s *TypeSet) isChangedBy(id ID, d Descriptor) bool {
	if s.isInvalidatedBy(id, d) {
		return true
	}
	if d == nil {
		return false
	}
	isNewType := d.Kind() == TypeKind && !s.descriptors.has(id)
	lacksRowType := func(relation ID) bool { return !s.rowTypes.has(relation) }
	return isNewType || slices.ContainsFunc(RowTypesUsedBy(d), lacksRowType)
}

// isInvalidatedBy is like isChangedBy, but ignores changes that only add types.
func (s *TypeSet) isInvalidatedBy(id ID, d Descriptor) bool {
	isSchema := d != nil && d.Kind() == SchemaKind
	return s.descriptors.has(id) || s.rowTypes.has(id) || (isSchema && s.rowTypes.len() > 0)
}

// With returns the set that results from changing some descriptors, where a nil descriptor is a dropped one. s must
// come from Transaction.TypeSet.
func (s *TypeSet) With(changes map[ID]Descriptor) *TypeSet {
	find := s.find.with(changes)
	return s.shared.with(maps.All(changes), find).finding(find)
}

// with is With for a shared set. find sees the catalog after the changes. If no type of the set changes, the result is
// s itself.
func (s *TypeSet) with(changes iter.Seq2[ID, Descriptor], find finder) *TypeSet {
	descriptors, changed, rebuild := map[ID]*Type{}, map[ID]bool{}, false
	var relations []ID
	for id, d := range changes {
		if !s.isChangedBy(id, d) {
			continue
		}
		changed[id], rebuild = true, rebuild || s.isInvalidatedBy(id, d)
		if t, ok := d.(*Type); ok {
			descriptors[id] = t
		}
		relations = append(relations, RowTypesUsedBy(d)...)
	}
	if len(changed) == 0 {
		return s
	}
	if rebuild {
		for id, t := range s.descriptors.all() {
			if !changed[id] {
				descriptors[id] = t
			}
		}
		for id := range s.rowTypes.all() {
			relations = append(relations, id)
		}
	}
	relations = slices.DeleteFunc(relations, func(id ID) bool { return find(id) == nil })
	if rebuild {
		return newTypeSet(descriptors, relations, find, s.lateLabel)
	}
	return s.extended(descriptors, relations, find)
}

// finding returns a set that also has the row types of all relations that find provides.
func (s *TypeSet) finding(find finder) *TypeSet {
	c := *s
	c.find = find
	return &c
}

// ByOID returns a built-in type, a user-defined type or a row type.
func (s *TypeSet) ByOID(oid types.OID) (*types.T, bool) {
	if t, ok := types.ByOID(oid); ok || s == nil {
		return t, ok
	}
	if t, ok := s.byOID.lookUp(ID(oid)); ok || s.find == nil {
		return t, ok
	}
	d := s.find.rowType(RelationOfRowType(oid))
	if d == nil {
		return nil, false
	}
	attached, err := s.shared.attach(d)
	if err != nil {
		return nil, false
	}
	if ID(oid) == d.ArrayID {
		array := types.ArrayTypeOf(attached.(*Type).T())
		return array, array != nil
	}
	return attached.(*Type).T(), true
}

// Load returns the type that a descriptor has stored. It is error XX001 if the set does not have it, or 0A000 if it
// belongs to an extension that this build lacks.
func (s *TypeSet) Load(stored StoredType) (*types.T, error) {
	missing := func(oid types.OID) error {
		if oid.CanBeOfExtension() {
			return pgerror.Newf(pgerror.FeatureNotSupported,
				"the type with OID %d belongs to an extension that this build of Cairn does not have", oid).
				WithHint("Run a build that has the extension.")
		}
		return pgerror.Newf(pgerror.DataCorrupted,
			"the catalog refers to a type with OID %d, which does not exist", oid)
	}
	t, ok := s.ByOID(stored.OID)
	if !ok {
		return nil, missing(stored.OID)
	}
	t = t.WithTypmod(stored.Typmod)
	if stored.ElementDomain != 0 && t.Elem != nil {
		domain, ok := s.ByOID(stored.ElementDomain)
		if !ok {
			return nil, missing(stored.ElementDomain)
		}
		t = types.ArrayTypeOf(t.Elem.AsDomain(domain.DomainName))
	}
	if stored.Domain != 0 {
		domain, ok := s.ByOID(stored.Domain)
		if !ok {
			return nil, missing(stored.Domain)
		}
		t = t.AsDomain(domain.DomainName)
	}
	if stored.DefinedCollation.OID != 0 {
		c, err := stored.DefinedCollation.Collation()
		return t.WithCollation(c, false), err
	}
	if stored.Collation != "" {
		return t.Collate([]string{stored.Collation})
	}
	return t, nil
}

// Current returns a type from another version of the catalog as this version defines it. It returns t itself if t is
// nil, built in, or no longer exists.
func (s *TypeSet) Current(t *types.T) *types.T {
	if t == nil || !IsUserDefined(t) {
		return t
	}
	current, err := s.Load(StoredTypeOf(t))
	if err != nil {
		return t
	}
	return current
}

// IsUserDefined reports whether t is an enum, a composite or row type, a domain, or an array of one of them.
func IsUserDefined(t *types.T) bool {
	return ID(t.OID) >= FirstUserID || t.Domain != 0 || (t.Elem != nil && t.Elem.Domain != 0)
}

func (s StoredType) isUserDefined() bool {
	return ID(s.OID) >= FirstUserID || s.Domain != 0 || s.ElementDomain != 0
}

// storedTypesOf returns the types of a descriptor's columns, base type or parameters.
func storedTypesOf(d Descriptor) (stored []StoredType) {
	columns := columnsOf(d)
	stored = make([]StoredType, 0, len(columns))
	for i := range columns {
		if c := &columns[i]; !c.Dropped {
			stored = append(stored, c.StoredType)
		}
	}
	switch d := d.(type) {
	case *Type:
		if d.hasBase() {
			stored = append(stored, d.StoredBase)
		}
	case *Function:
		for _, p := range d.Parameters {
			stored = append(stored, p.Type)
			if p.DefaultType != nil {
				stored = append(stored, *p.DefaultType)
			}
		}
		stored = append(stored, d.Return)
		if a := d.Aggregate; a != nil {
			stored = append(stored, a.Plain.State)
			if a.Moving != nil {
				stored = append(stored, a.Moving.State)
			}
		}
	case *Operator:
		stored = append(append(stored, d.Operands...), d.Result)
	case *Cast:
		stored = append(stored, d.Source, d.Target)
	}
	return stored
}

func columnsOf(d Descriptor) []Column {
	switch d := d.(type) {
	case *Table:
		return d.Columns
	case *View:
		return d.Columns
	case *Type:
		return d.Columns
	}
	return nil
}

// attach returns a copy of d in which the stored type OIDs, such as those of its columns, have been resolved to this
// set's types.
func (s *TypeSet) attach(d Descriptor) (_ Descriptor, err error) {
	uncommitted := d.Head().Uncommitted
	d = Clone(d)
	d.Head().Uncommitted = uncommitted
	return d, s.attachInPlace(d)
}

// attachInPlace resolves d's stored type OIDs to this set's types, like attach, but modifies d itself. No other
// goroutine may have access to d yet.
func (s *TypeSet) attachInPlace(d Descriptor) error {
	d.Head().types = nil
	if d.Kind() == TypeKind || slices.ContainsFunc(storedTypesOf(d), StoredType.isUserDefined) {
		d.Head().types = s.shared
	}
	// A type that the set lacks stays as it was resolved before. That happens while DROP TYPE … CASCADE removes its
	// uses.
	load := func(t **types.T, stored StoredType) error {
		loaded, err := s.Load(stored)
		if err == nil {
			*t = loaded
		} else if *t != nil {
			return nil
		}
		return err
	}
	columns := columnsOf(d)
	for i := range columns {
		c := &columns[i]
		if err := load(&c.Type, c.StoredType); err != nil && c.Dropped {
			c.Type = types.Text
		} else if err != nil {
			return err
		}
		c.Declare(c.Dialect)
	}
	switch d := d.(type) {
	case *Database:
		return d.checkKeyVersion()
	case *Sequence:
		return load(&d.Type, d.StoredType)
	case *Type:
		if d.hasBase() {
			return load(&d.Base, d.StoredBase)
		}
	}
	return nil
}

// isAttached reports whether d needs no call of attach, because it uses no user-defined types or they were resolved in
// a set of this lineage. It returns true for a nil d.
func (s *TypeSet) isAttached(d Descriptor) bool {
	return d == nil || d.Head().types == nil || d.Head().types.lineage == s.lineage
}

// transactionTypes caches a transaction's view of the user-defined types. base is the TypeSet of the committed schema,
// and set is the result of applying the transaction's own changes to it.
type transactionTypes struct {
	base, set *TypeSet
	// attached maps a descriptor whose types were resolved in another TypeSet to a copy whose types are resolved in the
	// field set.
	attached map[Descriptor]Descriptor
}

// TypeSet returns the user-defined types as the transaction sees them now, including its own changes.
func (x *Transaction) TypeSet() *TypeSet {
	if base := x.base().types; x.types.set == nil || x.types.base != base {
		set := base.with(x.changes.descriptors.all(), x.peek)
		if set != base {
			set.generation = new(byte)
		}
		x.types = transactionTypes{base: base, set: set.finding(x.peek)}
	}
	return x.types.set
}

// checkTypes returns error 54001 if committing x would make a type too large or a part of itself. Concurrent changes of
// different types can have that effect together. latest is as for checkParents.
func (x *Transaction) checkTypes(latest *snapshot) error {
	if latest.types == x.base().types {
		return x.TypeSet().oversized
	}
	changes := maps.Collect(x.changes.descriptors.all())
	return latest.types.with(maps.All(changes), latest.finder().with(changes)).oversized
}

// The memory of a type in a TypeSet, and of each of its attributes.
const bytesPerType, bytesPerAttribute = 1 << 10, 400

// setDescriptor records the transaction's own version of a descriptor, or that it has dropped it if d is nil.
func (x *Transaction) setDescriptor(id ID, d Descriptor) {
	bytes := bytesOf(d)
	x.changes.bytes += bytes - bytesOf(x.changes.descriptors.get(id))
	x.changes.written += bytes
	x.changes.descriptors.set(id, d)
	x.path = nil
	x.changes.serial = x.manager.changeSerial.Add(1)
	switch set := x.types.set; {
	case set == nil || !set.isChangedBy(id, d) || set.hasSameType(id, d):
	case set.isIncomplete || set.isInvalidatedBy(id, d):
		x.retainedTypeBytes = x.bytesOfTypeSets()
		x.changes.written += set.bytes
		x.types = transactionTypes{}
	default:
		x.types.set = set.shared.with(maps.All(map[ID]Descriptor{id: d}), x.peek).finding(x.peek)
	}
}

// hasSameType reports whether d differs from the set's version of a type only in its owner, privileges or comment, as
// after most statements that follow CREATE TYPE in a dump.
func (s *TypeSet) hasSameType(id ID, d Descriptor) bool {
	old := s.descriptors.get(id)
	t, isType := d.(*Type)
	harmless := []string{"Version", "Owner", "Comment", "Grants", "Granted", "Initial", "MemberOf", "Columns"}
	sameColumn := func(a, b Column) bool {
		return a.ID == b.ID && a.Name == b.Name && a.Dropped == b.Dropped && a.StoredType == b.StoredType
	}
	return old != nil && isType && old != t && slices.EqualFunc(old.Columns, t.Columns, sameColumn) &&
		sameExcept(reflect.ValueOf(old).Elem(), reflect.ValueOf(t).Elem(), harmless)
}

// bytesOfTypeSets estimates the memory of the sets in which the transaction's own descriptors were resolved. Each
// change of a type builds a new one, and the descriptors keep the old ones alive.
func (x *Transaction) bytesOfTypeSets() (total int64) {
	base, largest := x.types.base, map[*byte]int64{}
	for _, d := range x.changes.descriptors.all() {
		if d == nil || d.Head().types == nil {
			continue
		}
		set := d.Head().types
		own := set.bytes
		if set.lineage == base.lineage {
			own -= base.bytes
		}
		largest[set.generation] = max(largest[set.generation], own)
	}
	for _, bytes := range largest {
		total += bytes
	}
	return total
}

// withCurrentTypes returns d, or a copy of it if its types have changed since it was read. d may be nil.
func withCurrentTypes[D Descriptor](x *Transaction, d D) D {
	if Descriptor(d) == nil || d.Head().types == nil || x.TypeSet().isAttached(d) {
		return d
	}
	attached := x.types.attached[d]
	if attached == nil {
		// attach cannot fail here, because d's types were resolved before, and it keeps any that the new set lacks.
		attached, _ = x.types.set.attach(d)
		if x.types.attached == nil {
			x.types.attached = map[Descriptor]Descriptor{}
		}
		x.types.attached[d] = attached
	}
	return attached.(D)
}

// decode reads a descriptor that the transaction has fetched from storage.
func (x *Transaction) decode(id ID, value []byte, at hlc.Timestamp) (Descriptor, error) {
	cached := x.manager.current.Load().byID.get(id)
	if cached != nil && cached.Head().ModificationTime == at && !x.changes.descriptors.has(id) {
		return cloneIndexed(withCurrentTypes(x, cached)), nil
	}
	d, err := decode(kvpb.KeyValue{Key: descriptorKey(id), Value: value, Timestamp: at})
	if err != nil {
		return nil, err
	}
	if x.TypeSet().attachInPlace(d) == nil {
		return d, nil
	}
	// The descriptor uses a type that is newer than the transaction's view of the schema.
	if err := x.manager.refresh(x.manager.ctx); err != nil {
		return nil, err
	}
	if x.manager.current.Load().types.attachInPlace(d) != nil {
		return nil, x.StaleDescriptorError(id)
	}
	return d, nil
}

// lateLabelTimeout bounds the schema read of lateLabel.
const lateLabelTimeout = 10 * time.Second

// lateLabel returns the name of the enum label with the given rank, for a statement that has read a value whose label
// was added after its types were resolved. It looks in the node's schema cache, and refreshes the cache if the label is
// not there.
func (m *Manager) lateLabel(enum ID, rank int64) (string, bool) {
	find := func() (string, bool) {
		if t, ok := m.current.Load().byID.get(enum).(*Type); ok {
			for _, l := range slices.Concat(t.Labels, t.RetiredLabels) {
				if l.Rank == rank {
					return l.Name, true
				}
			}
		}
		return "", false
	}
	if name, ok := find(); ok {
		return name, true
	}
	ctx, cancel := context.WithTimeout(m.ctx, lateLabelTimeout)
	defer cancel()
	if err := m.refresh(ctx); err != nil {
		m.config.Logger.Warn("failed to read the schema for a new enum label", "type", enum, "error", err)
	}
	return find()
}

// TypeByOID returns a built-in type or one of the current database. It looks for a newer schema before it reports that
// there is none.
func (x *Transaction) TypeByOID(ctx context.Context, oid types.OID) (*types.T, bool, error) {
	t, err := find(ctx, x, func() *types.T {
		if !x.reachesType(oid) {
			return nil
		}
		t, _ := x.TypeSet().ByOID(oid)
		return t
	})
	return t, t != nil, err
}

// reachesType is like reaches for the OID of a type. It needs a search, because an array type has no descriptor.
func (x *Transaction) reachesType(oid types.OID) bool {
	search := WithOID(ID(oid))
	_, isBuiltIn := types.ByOID(oid)
	if isBuiltIn || search.id < FirstUserID || x.names.AllDatabases {
		return true
	}
	search.database = x.databaseID()
	return len(x.appendFound(nil, x.base(), search)) > 0
}
