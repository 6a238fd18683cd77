package catalog

import (
	"maps"
	"reflect"
	"slices"
)

// Clone returns a copy of a descriptor that can be modified without affecting the original.
func Clone[D Descriptor](d D) D {
	var c Descriptor
	switch d := Descriptor(d).(type) {
	case *Database:
		n := *d
		n.DefaultPrivileges, n.Languages = slices.Clone(d.DefaultPrivileges), slices.Clone(d.Languages)
		c = &n
	case *Role:
		n := *d
		n.MemberOf, n.Settings = slices.Clone(d.MemberOf), maps.Clone(d.Settings)
		n.Tablespaces = slices.Clone(d.Tablespaces)
		c = &n
	case *View:
		n := *d
		n.Columns = slices.Clone(d.Columns)
		c = &n
	case *Type:
		n := *d
		n.Labels, n.Columns = slices.Clone(d.Labels), slices.Clone(d.Columns)
		c = &n
	case *Function:
		n := *d
		n.Parameters = slices.Clone(d.Parameters)
		if s := d.Standard; s != nil {
			n.Standard = &StandardBody{slices.Clone(s.Statements), s.Returns, s.Atomic}
		}
		c = &n
	case *Table:
		c = cloneTable(d)
	default: // It has no slices that are changed in place.
		n := reflect.New(reflect.TypeOf(d).Elem())
		n.Elem().Set(reflect.ValueOf(d).Elem())
		c = n.Interface().(Descriptor)
	}
	h := c.Head()
	h.Initial = slices.Clone(h.Initial)
	for _, acl := range ACLsOf(c) {
		*acl = slices.Clone(*acl)
	}
	for _, list := range partListsOf(c) {
		list.unshare()
	}
	if memberships := MembershipsOf(c); memberships != nil {
		*memberships = slices.Clone(*memberships)
	}
	h.Uncommitted, h.entries = false, nil
	return c.(D)
}

// cloneIndexed is Clone for a copy whose definition is not going to be changed, so that its index entries stay valid.
func cloneIndexed(d Descriptor) Descriptor {
	c := Clone(d)
	c.Head().entries = d.Head().entries
	return c
}

func cloneTable(t *Table) *Table {
	n := *t
	n.Columns = slices.Clone(t.Columns)
	for i := range n.Columns {
		n.Columns[i].Uses = slices.Clone(n.Columns[i].Uses)
	}
	n.Primary = cloneIndex(t.Primary)
	n.Indexes = slices.Clone(t.Indexes)
	for i := range n.Indexes {
		n.Indexes[i] = cloneIndex(n.Indexes[i])
	}
	n.UnresolvedKeys, n.Order = slices.Clone(t.UnresolvedKeys), slices.Clone(t.Order)
	n.ForeignKeys = cloneForeignKeys(t.ForeignKeys)
	n.ReferencedBy = cloneForeignKeys(t.ReferencedBy)
	return &n
}

func cloneIndex(ix Index) Index {
	ix.Columns = slices.Clone(ix.Columns)
	ix.Stored = slices.Clone(ix.Stored)
	return ix
}

func cloneForeignKeys(keys []ForeignKey) []ForeignKey {
	keys = slices.Clone(keys)
	for i := range keys {
		keys[i].Columns = slices.Clone(keys[i].Columns)
		keys[i].ReferencedColumns = slices.Clone(keys[i].ReferencedColumns)
	}
	return keys
}
