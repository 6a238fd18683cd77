package catalog

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/pgerror"
)

// AuditParameter is the storage parameter that selects the accesses to a table for the audit log.
const AuditParameter = "audit"

// AuditLevel is a value of AuditParameter. A higher one includes the lower ones.
type AuditLevel int

// The levels, in the order of AuditLevels.
const (
	AuditNone AuditLevel = iota
	AuditWrites
	AuditAll
)

// AuditLevels are the names of the levels.
var AuditLevels = []string{"none", "writes", "all"}

// Access is a way to use the rows of a table.
type Access string

// The kinds of accesses.
const (
	ReadAccess  Access = "read"
	WriteAccess Access = "write"
	// StatisticsAccess reads the sample values in pg_stats.
	StatisticsAccess Access = "statistics"
)

// Includes reports whether accesses of a kind are recorded at level l.
func (l AuditLevel) Includes(a Access) bool {
	return l == AuditAll || (l == AuditWrites && a == WriteAccess)
}

// AuditLevel returns the table's level. t may be nil.
func (t *Table) AuditLevel() AuditLevel {
	if t == nil {
		return AuditNone
	}
	name, ok := t.Parameter(AuditParameter)
	if !ok {
		return AuditNone
	}
	return AuditLevel(max(slices.Index(AuditLevels, strings.ToLower(name)), 0))
}

// SetAuditLevel changes the table's level.
func (t *Table) SetAuditLevel(l AuditLevel) {
	if l == t.AuditLevel() {
		return
	}
	t.Parameters = slices.DeleteFunc(slices.Clone(t.Parameters),
		func(setting string) bool { return strings.HasPrefix(setting, AuditParameter+"=") })
	if l != AuditNone {
		t.Parameters = append(t.Parameters, AuditParameter+"="+AuditLevels[l])
	}
}

// NameOf returns the name of a descriptor in the node's cache, or "".
func (m *Manager) NameOf(id ID) string {
	d := m.current.Load().byID.get(id)
	if d == nil {
		return ""
	}
	return d.Head().Name
}

// Audits reports whether a kind of access is recorded according to a version of a table or to its newest one.
func (m *Manager) Audits(t *Table, kind Access) bool {
	return t.audits(kind) || m.Table(t.ID).audits(kind)
}

func (t *Table) audits(kind Access) bool {
	return t != nil && (t.AuditLevel().Includes(kind) || (kind == StatisticsAccess && t.HadAuditedChild))
}

// AuditedMembers returns those among a table and its descendants that audit a kind of access. The statistics of a
// parent, and the estimates for it, reveal the rows of all of them.
func (m *Manager) AuditedMembers(t *Table, kind Access) []*Table {
	return m.auditedRelatives(t, kind, m.Table, func(t *Table) []ID { return t.Children })
}

// AuditedMembers is like that of Manager, but also sees the tables and links that the transaction has made.
func (x *Transaction) AuditedMembers(t *Table, kind Access) []*Table {
	return x.manager.auditedRelatives(t, kind, x.peekTable, func(t *Table) []ID { return t.Children })
}

// AuditedAncestors is like AuditedMembers for a table and its ancestors at the time that x reads.
func (x *Transaction) AuditedAncestors(t *Table, kind Access) []*Table {
	return x.manager.auditedRelatives(t, kind, x.peekTable, func(t *Table) []ID { return t.Parents })
}

func (x *Transaction) peekTable(id ID) *Table {
	if t, _ := x.peek(id).(*Table); t != nil {
		return t
	}
	return x.manager.Table(id)
}

func (m *Manager) auditedRelatives(
	t *Table, kind Access, find func(ID) *Table, links func(*Table) []ID,
) (audited []*Table) {
	seen := map[ID]bool{}
	for pending := []*Table{t}; len(pending) > 0; pending = pending[1:] {
		member := pending[0]
		if m.Audits(member, kind) {
			audited = append(audited, member)
		}
		for _, id := range links(member) {
			if relative := find(id); relative != nil && !seen[id] {
				seen[id] = true
				pending = append(pending, relative)
			}
		}
	}
	return audited
}

// LastAuditLevel returns the level with which a table of past, which is the schema at the timestamp at, must come back
// in a flashback or a copy. That is the highest one among the last versions of the table and of its ancestors in past,
// even if they have been dropped.
func (m *Manager) LastAuditLevel(
	ctx context.Context, id ID, at hlc.Timestamp, past, present Image,
) (AuditLevel, error) {
	level := AuditNone
	for ids, i := []ID{id}, 0; i < len(ids); i++ {
		last, old := present.Get(ids[i]), past.Get(ids[i])
		if last == nil {
			var err error
			if last, err = m.LastVersion(ctx, ids[i], at, m.config.DB.Clock().Now()); err != nil {
				return level, err
			}
		}
		newest, _ := cmp.Or(last, old).(*Table)
		level = max(level, newest.AuditLevel())
		if t, ok := old.(*Table); ok {
			isKnown := func(parent ID) bool { return slices.Contains(ids, parent) }
			ids = append(ids, slices.DeleteFunc(slices.Clone(t.Parents), isKnown)...)
		}
	}
	return level, nil
}

// keepAuditLevels audits the tables of a copy at least like their originals, whose levels may have been raised since
// the time of the copy.
func (x *Transaction) keepAuditLevels(ctx context.Context, c *DatabaseCopy) error {
	o := c.Original
	family, err := x.manager.copyTreeOf(ctx, o)
	if err != nil {
		return err
	}
	copies := map[ID]*Table{}
	for i, d := range c.objects {
		t, ok := d.(*Table)
		if !ok {
			continue
		}
		original := o.Objects[i].Head().ID
		level, err := x.manager.LastAuditLevel(ctx, original, o.At, o.past, o.present)
		if err != nil {
			return err
		}
		t.SetAuditLevel(max(level, t.AuditLevel(), family.highestLevel(original, o.present)))
		t.CopyOf, copies[t.ID] = uint32(original), t
	}
	for _, t := range copies {
		raiseDescendants(t, copies)
	}
	return nil
}

// raiseDescendants audits the partitions and children of t, which are among tables, at least like t.
func raiseDescendants(t *Table, tables map[ID]*Table) {
	for _, id := range t.Children {
		if child := tables[id]; child != nil && child.AuditLevel() < t.AuditLevel() {
			child.SetAuditLevel(t.AuditLevel())
			raiseDescendants(child, tables)
		}
	}
}

// A copyTree links the last versions of copied tables with the IDs of their originals.
type copyTree struct {
	copies   map[ID][]*Table
	original map[ID]ID
	// levels has the last levels of the audited tables.
	levels map[ID]AuditLevel
}

// highestLevel returns the highest level among the originals of a table, and the copies, direct or not, of it and of
// its dropped originals.
func (tree copyTree) highestLevel(id ID, present Image) (level AuditLevel) {
	for above := tree.original[id]; above != 0; above = tree.original[above] {
		level = max(level, tree.levels[above])
	}
	for tree.original[id] != 0 && present.Get(tree.original[id]) == nil {
		id = tree.original[id]
	}
	for pending := slices.Clone(tree.copies[id]); len(pending) > 0; pending = pending[1:] {
		level = max(level, pending[0].AuditLevel())
		pending = append(pending, tree.copies[pending[0].ID]...)
	}
	return level
}

// copyTreeOf returns an empty tree unless o has been dropped. A copy may then have taken its place, and is the only one
// whose level a superuser can still raise.
func (m *Manager) copyTreeOf(ctx context.Context, o *Original) (copyTree, error) {
	tree := copyTree{map[ID][]*Table{}, map[ID]ID{}, map[ID]AuditLevel{}}
	if o.present.Get(o.Database.ID) != nil {
		return tree, nil
	}
	add := func(d Descriptor) {
		t, ok := d.(*Table)
		if ok && t.AuditLevel() != AuditNone {
			tree.levels[t.ID] = t.AuditLevel()
		}
		if ok && t.CopyOf != 0 {
			tree.original[t.ID] = ID(t.CopyOf)
			tree.copies[ID(t.CopyOf)] = append(tree.copies[ID(t.CopyOf)], t)
		}
	}
	for _, d := range o.present.All() {
		add(d)
	}
	err := m.EachDropped(ctx, func(last Descriptor, _ hlc.Timestamp) error {
		add(last)
		return nil
	})
	return tree, err
}

// hadAuditedChild returns HadAuditedChild for a new version of a table. replaced is the previous one, or nil.
func (m *Manager) hadAuditedChild(t *Table, replaced Descriptor) bool {
	old, ok := replaced.(*Table)
	if !ok || t.HadAuditedChild {
		return t.HadAuditedChild
	}
	kept := slices.Sorted(slices.Values(t.Children))
	return old.HadAuditedChild || slices.ContainsFunc(old.Children, func(id ID) bool {
		if _, stays := slices.BinarySearch(kept, id); stays {
			return false
		}
		child := m.Table(id)
		return child != nil && m.AuditedMembers(child, StatisticsAccess) != nil
	})
}

// checkAuditLevel returns error 42501 if t would be audited less than the version that it replaces, which may be nil,
// unless the user is a superuser.
func (x *Transaction) checkAuditLevel(ctx context.Context, t *Table, replaced Descriptor) error {
	old, _ := replaced.(*Table)
	if t.AuditLevel() >= old.AuditLevel() {
		return nil
	}
	rights, err := x.Rights(ctx, x.names.User)
	if err != nil || rights.Superuser() {
		return err
	}
	return pgerror.Newf(pgerror.InsufficientPrivilege, "must be superuser to lower the audit level of %s", Describe(t))
}
