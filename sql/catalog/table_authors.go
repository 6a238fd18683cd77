package catalog

import (
	"context"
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
