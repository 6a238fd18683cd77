package catalog

import (
	"context"
	"reflect"
	"slices"
)

// An Author is a role that may have written expressions of a table. It does not keep the role from being renamed or
// dropped, after which it stands for any role.
type Author struct {
	Name string `json:"name"`
	OID  ID     `json:"oid,omitempty"`
}

// AuthorsOf returns the ordinary roles that may have written the expressions of a relation: the owners of the relation
// and of its ancestors, and the authors of what these have copied.
func (x *Transaction) AuthorsOf(ctx context.Context, tables TableResolver, r Relation) ([]Author, error) {
	authors := []Author{x.authorNamed(r.Head().Owner)}
	if t, ok := r.(*Table); ok {
		ancestors, err := Ancestors(ctx, tables, t)
		if err != nil {
			return nil, err
		}
		for _, source := range append(ancestors, t) {
			authors = append(append(authors, x.authorNamed(source.Owner)), source.Authors...)
		}
	}
	return slices.DeleteFunc(authors, func(a Author) bool { return x.IsSuperuser(a.Name) }), nil
}

func (x *Transaction) authorNamed(role string) Author {
	return Author{Name: role, OID: x.named(nameKey{0, roleNames, role})}
}

// RoleOf returns the name of an author, or "" if that no longer means the same role.
func (x *Transaction) RoleOf(a Author) string {
	if a.OID == 0 || x.authorNamed(a.Name) != a {
		return ""
	}
	return a.Name
}

// AddAuthors records that the table has copied expressions of some roles.
func (t *Table) AddAuthors(authors []Author) {
	for _, a := range authors {
		if a.Name != t.Owner && !slices.Contains(t.Authors, a) {
			t.Authors = append(slices.Clip(t.Authors), a)
		}
	}
}

// HasCodeBeyond reports whether a descriptor has stored SQL, a trigger or a user-defined type that another version
// lacks.
func HasCodeBeyond(d, other Descriptor) (found bool) {
	known := map[StoredSQL]bool{"": true}
	visitStoredSQL(other, func(sql StoredSQL) { known[sql] = true })
	visitStoredSQL(d, func(sql StoredSQL) { found = found || !known[sql] })
	otherTriggers, otherTypes := triggersIn(other), storedTypesOf(other)
	isNewTrigger := func(g Trigger) bool {
		return !slices.ContainsFunc(otherTriggers, func(o Trigger) bool { return reflect.DeepEqual(g, o) })
	}
	isNewType := func(s StoredType) bool { return s.isUserDefined() && !slices.Contains(otherTypes, s) }
	return found || slices.ContainsFunc(triggersIn(d), isNewTrigger) || slices.ContainsFunc(storedTypesOf(d), isNewType)
}

func triggersIn(d Descriptor) Triggers {
	switch d := d.(type) {
	case *Table:
		return d.Triggers
	case *View:
		return d.Triggers
	}
	return nil
}
