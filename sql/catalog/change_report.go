package catalog

import (
	"fmt"
	"maps"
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

// differences describes the main differences between two versions of a descriptor. Either may be nil.
func differences(before, after Descriptor) (all []string) {
	if before == nil || after == nil {
		return nil
	}
	if before.Head().Name != after.Head().Name {
		all = append(all, "renamed from "+before.Head().Name)
	}
	if before.Head().Owner != after.Head().Owner {
		all = append(all, "new owner "+after.Head().Owner)
	} else if !slices.Equal(before.Head().Grants, after.Head().Grants) {
		all = append(all, "privileges")
	}
	all = append(all, changedSettings(before, after)...)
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
	return slices.Compact(all)
}

// namedParts describes the parts of an object. The keys identify them across renames and rewrites of a table.
func namedParts(d Descriptor) map[string]string {
	parts := map[string]string{}
	add := func(kind string, id any, name string) { parts[fmt.Sprint(kind, " ", id)] = kind + " " + name }
	switch d := d.(type) {
	case *Table:
		for _, c := range d.VisibleColumns() {
			add("column", c.ID, c.Name)
		}
		for _, ix := range d.PublicIndexes() {
			add("index", ix.OID, ix.Name)
		}
	case *Database:
		for _, p := range d.Pins {
			add("pin", [2]int64{p.QueryID, p.At}, fmt.Sprint("of query ", p.QueryID))
		}
		for _, p := range d.Publications {
			add("publication", p.Name, p.Name)
		}
		for _, s := range d.Subscriptions {
			add("subscription", s.Name, s.Name)
		}
	}
	return parts
}

// changedSettings names the stored settings that differ. It omits their values, which may be secrets.
func changedSettings(before, after Descriptor) (all []string) {
	old, current := storedSettings(before), storedSettings(after)
	for _, setting := range slices.Concat(old, current) {
		if !slices.Contains(old, setting) || !slices.Contains(current, setting) {
			name, _, _ := strings.Cut(setting, "=")
			all = append(all, "setting "+name)
		}
	}
	return all
}

func storedSettings(d Descriptor) Settings {
	switch d := d.(type) {
	case *Database:
		return d.Settings
	case *Role:
		return slices.Concat(append(slices.Collect(maps.Values(d.Settings)), d.CommonSettings)...)
	}
	return nil
}
