package catalog

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// This file has the operations with which a flashback puts earlier versions of descriptors back. See
// docs/design/flashback.md.

// Replacing returns the image with copies of some descriptors, of which a nil one is dropped.
func (im Image) Replacing(changes map[ID]Descriptor) (Image, error) {
	changes = maps.Clone(changes)
	for id, d := range changes {
		if d != nil {
			changes[id] = Clone(d)
		}
	}
	s, err := im.s.with(changes, im.s.epoch+1, hlc.Timestamp{}, nil)
	return Image{s}, err
}

// Seeing returns a resolver that sees a database of an image with the user and the search path of x. It takes no locks,
// and can change nothing.
func (x *Transaction) Seeing(im Image, database *Database) *Transaction {
	names := x.names
	names.Database = database.Name
	return &Transaction{manager: x.manager, txn: x.txn, names: names, private: im.s}
}

// RetainImage is Retain for the descriptors that an image does not share with the node's cache.
func (x *Transaction) RetainImage(im Image) error {
	if im.s.epoch == x.manager.Epoch() {
		return nil
	}
	return x.Retain(im.s.addedBytes)
}

// Equal reports whether two descriptors, which may be nil, have the same stored form.
func Equal(a, b Descriptor) bool {
	if a == nil || b == nil {
		return a == b
	}
	first, firstErr := encode(Clone(a))
	second, secondErr := encode(Clone(b))
	return cmp.Or(firstErr, secondErr) == nil && bytes.Equal(first, second)
}

// Overtake moves x, at any isolation level, past all transactions that have committed on any node, and returns its new
// read timestamp. x writes above that timestamp, so other transactions can read there without meeting its intents.
func (x *Transaction) Overtake(ctx context.Context) (hlc.Timestamp, error) {
	if err := x.manager.config.DB.PassBarrier(ctx); err != nil {
		return hlc.Timestamp{}, err
	}
	if err := x.txn.RefreshToPresent(ctx); err != nil {
		return hlc.Timestamp{}, err
	}
	x.lockedAfterSnapshot = nil
	at := x.txn.ReadTimestamp()
	x.txn.CommitAfter(at.Next())
	return at, x.manager.refresh(ctx)
}

// LockDropped keeps other transactions from bringing back some dropped descriptors. The error is retryable if one of
// them exists.
func (x *Transaction) LockDropped(ctx context.Context, ids []ID) error {
	if len(ids) == 0 {
		return nil
	}
	found, err := x.readAllLocked(ctx, ids)
	for _, d := range found {
		if d != nil {
			return x.StaleDescriptorError(d.Head().ID)
		}
	}
	return err
}

// LastVersion returns the newest version of a descriptor that was stored in (since, until], or nil if there is none.
// Its types are not resolved.
func (m *Manager) LastVersion(ctx context.Context, id ID, since, until hlc.Timestamp) (Descriptor, error) {
	d, _, err := m.LastVersionWith(ctx, id, since, until, func(Descriptor) bool { return true })
	return d, err
}

// LastVersionWith is LastVersion for the versions that satisfy a condition. It also returns the timestamp at which that
// version, or else the one at since, was replaced or dropped.
func (m *Manager) LastVersionWith(
	ctx context.Context, id ID, since, until hlc.Timestamp, satisfies func(Descriptor) bool,
) (_ Descriptor, ended hlc.Timestamp, _ error) {
	key := descriptorKey(id)
	history := txn.Export{Span: kvpb.Span{Key: key, EndKey: keys.Next(key)}, Since: since, Until: until}
	for version, err := range m.config.DB.Pairs(ctx, history) {
		if err != nil {
			return nil, ended, err
		}
		if version.Value != nil {
			d, err := decode(version)
			if err != nil || satisfies(d) {
				return d, ended, err
			}
		}
		ended = version.Timestamp
	}
	return nil, ended, nil
}

// DroppedAt returns when a descriptor that did not exist at a timestamp had been dropped. The error is 72000 if the
// history no longer tells.
func (m *Manager) DroppedAt(ctx context.Context, id ID, before hlc.Timestamp) (at hlc.Timestamp, err error) {
	_, err = fromOldest(func(since hlc.Timestamp) (err error) {
		_, at, err = m.LastVersionWith(ctx, id, since, before, func(Descriptor) bool { return true })
		return err
	})
	if err == nil && at.IsEmpty() {
		err = pgerror.Newf(pgerror.SnapshotTooOld, "the history of the dropped relation %d is gone", id)
	}
	return at, err
}

// LastOwner returns the present name of the role that owned a descriptor of past when it was dropped. That is "" if the
// role has been dropped too. It also returns an image with the descriptor's last version.
func (m *Manager) LastOwner(ctx context.Context, id ID, since hlc.Timestamp, past, present Image) (string, Image,
	error) {
	last, err := m.LastVersion(ctx, id, since, m.config.DB.Clock().Now())
	if last != nil {
		past, err = m.ImageAt(ctx, last.Head().ModificationTime)
	}
	if err != nil {
		return "", past, err
	}
	name, exists := (&Original{past: past, present: present}).presentRole(past.Get(id).Head().Owner)
	if !exists {
		name = ""
	}
	return name, past, nil
}

// RedefinesCode reports whether something in a database that an index expression could use has another definition in
// later. The routines that the body of another one calls are not recorded, so any of them counts.
func (im Image) RedefinesCode(database ID, later Getter) bool {
	search := Definitions()
	search.database = database
	for d := range im.s.byID.search(search) {
		if f, ok := d.(*Function); ok && f.Return.OID == types.TriggerOID {
			continue
		}
		now := later(d.Head().ID)
		if now == nil || now.Head().Name != d.Head().Name || !haveSameDefinition(d, now) {
			return true
		}
	}
	return false
}

// RelyOn makes the commit fail if a concurrent transaction has added a dependent to one of some descriptors since an
// image. The descriptors that x stores for the rest of the statement are checked against that image too.
func (x *Transaction) RelyOn(im Image, ids []ID) {
	r := reliance{schema: im.s}
	for _, id := range ids {
		switch d := im.Get(id).(type) {
		case *Type:
			r.used = append(r.used, d.ID, d.ArrayID)
		case Relation:
			r.examined, r.used = append(r.examined, AddressOf(d)), append(r.used, RowTypeID(id), RowArrayID(id))
		}
	}
	x.changeBegan, x.changes.reliances = im.s, append(x.changes.reliances, r)
}

// ReplaceAll stores clones of descriptors, which may refer to each other and exchange names in any order. Each must
// have the Version of the one that it replaces or, if that has been dropped, its last Version. Tables must be locked.
func (x *Transaction) ReplaceAll(ctx context.Context, present Image, all []Descriptor) error {
	replaced, freed := make([]Descriptor, len(all)), []nameKey(nil)
	for i, d := range all {
		var err error
		id := d.Head().ID
		if present.Get(id) == nil {
			err = x.LockDropped(ctx, []ID{id})
			if err == nil {
				err = x.touch(id, 0)
			}
			if err == nil {
				err = x.retainAgain(ctx, d)
			}
		} else if replaced[i], err = x.acquire(ctx, d); err == nil {
			kept := namesOf(d)
			freed = append(freed,
				slices.DeleteFunc(namesOf(replaced[i]), func(n nameKey) bool { return slices.Contains(kept, n) })...)
		}
		if err != nil {
			return err
		}
	}
	for _, n := range freed {
		x.changes.names.set(n, 0)
	}
	for _, d := range all {
		d.Head().Version++
		x.adopt(Clone(d))
	}
	for i, d := range all {
		if err := x.store(ctx, d, replaced[i], nil); err != nil {
			return err
		}
	}
	return nil
}

// ContinueFrom gives a sequence, which has an earlier definition, a position from which it repeats no value that it had
// given out before or has given out since. present is its present version or, if that is nil, last is the one that
// was dropped. A setval or a restart that has exhausted the sequence is undone. It reports whether it has had to move
// the sequence.
func (m *Manager) ContinueFrom(
	ctx context.Context, q, past, last, present *Sequence, since, until hlc.Timestamp,
) (moved bool, _ error) {
	furthest, steady, err := m.furthestValue(ctx, past, since, until)
	if err != nil {
		return false, err
	}
	if present == nil {
		value, _, err := m.furthestValue(ctx, last, since, until)
		if err != nil {
			return false, err
		}
		if q.isBeyond(value, furthest) && !q.isExhaustedBy(furthest, value) {
			furthest = value
		}
	} else {
		q.Base, q.Counter, q.Generation = present.Base, present.Counter, present.Generation
		at, err := NewSequenceState(m.config.DB).position(ctx, present)
		if err != nil {
			return false, err
		}
		value := present.Base + at.counter
		onlyAdvanced := steady && bytes.Equal(past.Key(), present.Key())
		if q.isExhaustedBy(furthest, value) && !onlyAdvanced {
			q.RestartAt(furthest + q.Increment)
			return true, nil
		}
		isAhead := q.Cycle || onlyAdvanced || !q.isBeyond(furthest, value)
		if isAhead && q.Increment == present.Increment && q.Min == present.Min && q.Max == present.Max {
			return false, nil
		}
		if q.isBeyond(value, furthest) && !outOfBounds(q, value) {
			furthest = value
		}
	}
	q.RestartAt(furthest + q.Increment)
	return true, nil
}

// isBeyond reports whether the sequence gives out the value a after b.
func (q *Sequence) isBeyond(a, b int64) bool { return a != b && a > b == (q.Increment > 0) }

// furthestValue returns a bound of the values that the counter of q has given out up to a time in [since, until]. The
// stored counter runs ahead, so the bound is not exact. steady is set unless the counter has been set back, or set to
// its end. The bound leaves out the positions after such a jump.
func (m *Manager) furthestValue(
	ctx context.Context, q *Sequence, since, until hlc.Timestamp,
) (furthest int64, steady bool, _ error) {
	span := kvpb.Span{Key: q.Key(), EndKey: keys.Next(q.Key())}
	set, err := FirstSetval(ctx, m.config.DB, q, since, until)
	if err != nil {
		return 0, false, err
	}
	initial := q.Base
	for version, err := range m.config.DB.Pairs(ctx, txn.Export{Span: span, Until: since}) {
		if err != nil {
			return 0, false, err
		}
		initial += decodeCounter(version.Value)
	}
	var newer int64
	furthest, steady, first := initial, true, true
	for version, err := range m.config.DB.Pairs(ctx, txn.Export{Span: span, Since: since, Until: until}) {
		if err != nil {
			return 0, false, err
		}
		value := q.Base + decodeCounter(version.Value)
		isMistake := set.LessEq(version.Timestamp) && q.isExhaustedBy(initial, value)
		if q.isBeyond(value, furthest) && !isMistake {
			furthest = value
		}
		wasSetBack := !first && q.isBeyond(value, newer)
		if isMistake || q.isBeyond(initial, value) || wasSetBack {
			steady = false
		}
		newer, first = value, false
	}
	return furthest, steady, nil
}

// FollowRoles replaces the names of roles in a clone of a descriptor of the image past by those that the same roles
// have in present. It removes the privileges and policies of dropped roles. If the descriptor or one of its parts
// belongs to a dropped role, that name is returned, and is replaced by heir unless that is empty.
func FollowRoles(d Descriptor, past, present Image, heir string) (droppedOwners []string) {
	now := func(name string) Descriptor { return present.Get(past.s.names.get(nameKey{0, roleNames, name})) }
	isDropped := func(name string) bool {
		return name != "" && predefinedRoles[name] == nil && now(name) == nil && !slices.Contains(droppedOwners, name)
	}
	if isDropped(d.Head().Owner) {
		droppedOwners = append(droppedOwners, d.Head().Owner)
	}
	for p := range Parts(d) {
		if p.Owner != nil && isDropped(*p.Owner) {
			droppedOwners = append(droppedOwners, *p.Owner)
		}
	}
	for _, acl := range ACLsOf(d) {
		*acl = slices.DeleteFunc(*acl, func(g Grant) bool { return isDropped(g.Grantee) || isDropped(g.Grantor) })
	}
	switch d := d.(type) {
	case *Database:
		d.DefaultPrivileges = slices.DeleteFunc(d.DefaultPrivileges,
			func(p DefaultPrivileges) bool { return isDropped(p.Role) })
	case *Table:
		for i := range d.Policies {
			d.Policies[i].Roles = slices.DeleteFunc(d.Policies[i].Roles, isDropped)
		}
		d.Policies = slices.DeleteFunc(d.Policies, func(p Policy) bool { return len(p.Roles) == 0 })
	}
	for _, name := range roleReferences(d) {
		if *name != "" && now(*name) != nil {
			*name = now(*name).Head().Name
		} else if slices.Contains(droppedOwners, *name) {
			*name = cmp.Or(heir, *name)
		}
	}
	return droppedOwners
}

// PlanReturn is like PlanBranch for a dropped database, which gets back the owner, the privileges and the settings that
// it had last. The error is 55000 if the database exists.
func (x *Transaction) PlanReturn(ctx context.Context, name, user string, at hlc.Timestamp) (*Original, *Database,
	error) {
	o, _, err := x.PlanBranch(ctx, BranchRequest{Name: name, Parent: name, Creator: user, At: at})
	if err != nil {
		return nil, nil, err
	}
	if now, exists := o.present.Get(o.Database.ID).(*Database); exists {
		return nil, nil, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"cannot flash back database %q from another one", now.Name).WithHint("Connect to it first.")
	}
	_, then, err := x.manager.LastOwner(ctx, o.Database.ID, at, o.past, o.present)
	if err != nil {
		return nil, nil, err
	}
	rights, err := x.Rights(ctx, user)
	if err != nil {
		return nil, nil, err
	}
	d := Clone(then.Get(o.Database.ID)).(*Database)
	d.Name, d.Subscriptions, d.Publications, d.EventTriggers = name, nil, nil, nil // PlanCopy takes the parts from o.
	if FollowRoles(d, then, o.present, "") != nil {
		err = RequireNamesake(d, d.Owner, o.present, rights)
	}
	return o, d, err
}

// RequireNamesake returns error 42704 unless a superuser gives the object of a dropped role to a new one with its name.
func RequireNamesake(d Descriptor, owner string, present Image, rights *Rights) error {
	if rights.Superuser() && present.named(nameKey{0, roleNames, owner}) != nil {
		return nil
	}
	return pgerror.Newf(pgerror.UndefinedObject, "role %q, which owned %s, has been dropped", owner, Describe(d)).
		WithHint("Create a role with that name, and run the flashback as a superuser.")
}

// RolesWithSettings returns clones of the present roles that had settings in o, with these settings for a copy of it.
func (o *Original) RolesWithSettings(copyID ID) (roles []*Role) {
	for d := range o.past.s.byID.search(Roles()) {
		settings := d.(*Role).Settings[o.Database.ID]
		if now, ok := o.present.Get(d.Head().ID).(*Role); ok && settings != nil {
			role := Clone(now)
			role.Settings = map[ID]Settings{copyID: settings}
			maps.Copy(role.Settings, now.Settings)
			roles = append(roles, role)
		}
	}
	return roles
}

// LosesLabels reports whether a value of one version of a type can contain an enum label that another version lacks.
// Either may be nil.
func LosesLabels(from, to *types.T) bool {
	if from == nil || to == nil || from == to {
		return false
	}
	for i := 0; from.Enum != nil && to.Enum != nil && i < len(from.Enum.Labels); i++ {
		if !HasRank(to.Enum.Labels, from.Enum.Labels[i].Rank) {
			return true
		}
	}
	for _, f := range from.Fields {
		if slices.ContainsFunc(to.Fields,
			func(g types.Field) bool { return g.ID == f.ID && LosesLabels(f.Type, g.Type) }) {
			return true
		}
	}
	return LosesLabels(from.Elem, to.Elem) || LosesLabels(from.Subtype, to.Subtype)
}

// HasRank reports whether one of some labels has a rank.
func HasRank(labels []types.EnumLabel, rank int64) bool {
	return slices.ContainsFunc(labels, func(l types.EnumLabel) bool { return l.Rank == rank })
}
