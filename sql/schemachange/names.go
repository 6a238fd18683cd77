package schemachange

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/catalog"
)

// objectName joins a table's name, a column part and a label with underscores,
// cutting the longer of the first two until the name fits, as PostgreSQL's
// makeObjectName does.
func objectName(name1, name2, label string) string {
	available := catalog.MaxNameLengthBytes
	if name2 != "" {
		available--
	}
	if label != "" {
		available -= len(label) + 1
	}
	n1, n2 := len(name1), len(name2)
	for n1+n2 > available {
		if n1 > n2 {
			n1--
		} else {
			n2--
		}
	}
	name := clip(name1, n1)
	if name2 != "" {
		name += "_" + clip(name2, n2)
	}
	if label != "" {
		name += "_" + label
	}
	return name
}

// clip returns at most n bytes of s without cutting a character.
func clip(s string, n int) string {
	if n >= len(s) {
		return s
	}
	for n > 0 && !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n]
}

// namer chooses names for the objects that a statement creates in a schema. It never returns a name twice.
type namer struct {
	env         *Env
	schema      catalog.ID
	relations   map[string]bool
	constraints map[string]bool
	freed       map[string]bool // names of indexes that the statement has dropped
}

func (env *Env) newNamer(schema catalog.ID) *namer {
	return &namer{
		env: env, schema: schema, relations: map[string]bool{}, constraints: map[string]bool{},
		freed: map[string]bool{},
	}
}

func (n *namer) relationTaken(name string) bool {
	return n.relations[name] || (!n.freed[name] && n.env.catalog.NameTaken(n.schema, name))
}

func (n *namer) constraintTaken(ctx context.Context, name string) (bool, error) {
	if n.constraints[name] || n.freed[name] {
		return n.constraints[name], nil
	}
	holders, err := n.env.catalog.Newest().Find(ctx, catalog.NamedIn(n.schema, name))
	return slices.ContainsFunc(holders, func(d catalog.Descriptor) bool {
		switch d := d.(type) {
		case *catalog.Table:
			return constraintNames(d)[name]
		case *catalog.Type:
			return slices.ContainsFunc(d.Checks, func(c catalog.Check) bool { return c.Name == name })
		}
		return false
	}), err
}

// constraintNames returns the names of a table's constraints.
func constraintNames(t *catalog.Table) map[string]bool {
	names := map[string]bool{}
	if t.Primary.Primary {
		names[t.Primary.Name] = true
	}
	for i := range t.Indexes {
		if t.Indexes[i].Constraint {
			names[t.Indexes[i].Name] = true
		}
	}
	for i := range t.Checks {
		names[t.Checks[i].Name] = true
	}
	for i := range t.ForeignKeys {
		names[t.ForeignKeys[i].Name] = true
	}
	for _, g := range t.Triggers {
		if g.Constraint.OID != 0 {
			names[g.Constraint.Name] = true
		}
	}
	return names
}

// relation chooses an unused relation name, like PostgreSQL's ChooseRelationName.
func (n *namer) relation(ctx context.Context, name1, name2, label string, isConstraint bool) (string, error) {
	for pass := 0; ; pass++ {
		name := objectName(name1, name2, numbered(label, pass))
		taken := n.relationTaken(name)
		if !taken && isConstraint {
			var err error
			if taken, err = n.constraintTaken(ctx, name); err != nil {
				return "", err
			}
		}
		if !taken {
			n.relations[name] = true
			if isConstraint {
				n.constraints[name] = true
			}
			return name, nil
		}
	}
}

// constraint chooses an unused constraint name, like PostgreSQL's ChooseConstraintName.
func (n *namer) constraint(ctx context.Context, name1, name2, label string) (string, error) {
	for pass := 0; ; pass++ {
		name := objectName(name1, name2, numbered(label, pass))
		taken, err := n.constraintTaken(ctx, name)
		if err != nil {
			return "", err
		}
		if !taken {
			n.constraints[name] = true
			return name, nil
		}
	}
}

func numbered(label string, pass int) string {
	if pass == 0 {
		return label
	}
	return label + strconv.Itoa(pass)
}

// columnPart joins column names for use in the name of an index or foreign key.
func columnPart(columns []string) string {
	var b strings.Builder
	for _, c := range columns {
		if b.Len() > 0 {
			b.WriteByte('_')
		}
		b.WriteString(c)
		if b.Len() >= catalog.MaxNameLengthBytes+1 {
			break
		}
	}
	return clip(b.String(), catalog.MaxNameLengthBytes)
}
