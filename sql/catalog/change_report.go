package catalog

import (
	"slices"
	"strings"
)

// reportChanges calls Config.OnChange for a transaction that has committed. It leaves out temporary objects, objects
// that came or went with their databases or extensions, and the intermediate steps of the cluster's own work.
func (x *Transaction) reportChanges() {
	report := x.manager.config.OnChange
	if report == nil || !x.shared {
		return
	}
	var changes []string
	for id, after := range x.changes.descriptors.all() {
		before, d := x.replaced.byID.get(id), x.eitherVersion(id)
		if d == nil || x.isIncidental(d) {
			continue
		}
		name := KindName(d) + " " + x.displayName(d)
		switch details := differences(before, after); {
		case before == nil:
			changes = append(changes, "created "+name)
		case after == nil:
			changes = append(changes, "dropped "+name)
		case len(details) > 0:
			changes = append(changes, "changed "+name+" ("+strings.Join(details, ", ")+")")
		case !x.quiet:
			changes = append(changes, "changed "+name)
		}
	}
	if len(changes) > 0 {
		report(x.names.User, changes)
	}
}

// eitherVersion returns a descriptor as the transaction has left it or, if it is dropped, as it was before.
func (x *Transaction) eitherVersion(id ID) Descriptor {
	d := x.changes.descriptors.get(id)
	if d == nil {
		return x.replaced.byID.get(id)
	}
	return d
}

func (x *Transaction) isIncidental(d Descriptor) bool {
	for _, id := range []ID{d.Head().ID, parentOf(d)} {
		if schema, ok := x.eitherVersion(id).(*Schema); ok && schema.IsTemporary() {
			return true
		}
	}
	return slices.ContainsFunc([]ID{DatabaseOf(d), d.Head().MemberOf}, func(id ID) bool {
		after, changed := x.changes.descriptors.lookUp(id)
		return changed && id != d.Head().ID && (after == nil || !x.replaced.byID.has(id))
	})
}

// displayName qualifies a name with the database and the schema, if the object has them.
func (x *Transaction) displayName(d Descriptor) string {
	name := d.Head().Name
	if schema, ok := x.eitherVersion(parentOf(d)).(*Schema); ok {
		name = schema.Name + "." + name
	}
	if database, ok := x.eitherVersion(DatabaseOf(d)).(*Database); ok && d.Kind() != DatabaseKind {
		name = database.Name + "." + name
	}
	return name
}

// differences describes how the names in two versions of a descriptor differ. Either may be nil.
func differences(before, after Descriptor) (all []string) {
	if before == nil || after == nil {
		return nil
	}
	if before.Head().Name != after.Head().Name {
		all = append(all, "renamed from "+before.Head().Name)
	}
	old, current := namedParts(before), namedParts(after)
	for key, part := range current {
		if was, ok := old[key]; !ok {
			all = append(all, "added "+part)
		} else if was != part {
			all = append(all, was+" became "+part)
		}
	}
	for key, part := range old {
		if current[key] == "" {
			all = append(all, "dropped "+part)
		}
	}
	slices.Sort(all)
	return all
}

// partKey identifies a column by its attribute number, or an index by its OID. Both survive a rewrite of the table.
type partKey struct {
	attribute int
	index     ID
}

func namedParts(d Descriptor) map[partKey]string {
	t, ok := d.(*Table)
	if !ok {
		return nil
	}
	parts := map[partKey]string{}
	for _, c := range t.VisibleColumns() {
		parts[partKey{attribute: int(t.AttributeNumber(c.ID))}] = "column " + c.Name
	}
	for _, ix := range t.PublicIndexes() {
		parts[partKey{index: ix.OID}] = "index " + ix.Name
	}
	return parts
}
