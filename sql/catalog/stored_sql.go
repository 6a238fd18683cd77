package catalog

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/types"
)

// Descriptors store SQL as text with qualified names, and a rename rewrites the texts that its transaction can see. A
// text that another transaction stores meanwhile would keep the old name. Locks prevent that for the names of
// relations, columns and types, because a statement that names such an object writes its descriptor.
//
// A text can also name a schema, an attribute, or a label inside a composite constant without touching the descriptor
// that has the name. Those conflicts are found at commit, while the schema epoch is locked: whichever of the two
// transactions commits second fails with a retryable error. The test searches the new texts for fragments such as
// "sales.", so it can report a conflict where there is none, but only during a concurrent rename.

// StoredSQL is one SQL text of a descriptor.
type StoredSQL struct {
	Text *string
	// Over is the table whose columns an expression or a policy may use, if any.
	Over    *Table
	IsQuery bool
}

// StoredSQLOf returns the SQL texts of a descriptor, which may be nil. They may be changed if it is a clone.
func StoredSQLOf(d Descriptor) []StoredSQL {
	var all []StoredSQL
	switch d := d.(type) {
	case *Table:
		all = append(all, StoredSQL{Text: &d.Query, IsQuery: true})
		for i := range d.Columns {
			if c := &d.Columns[i]; !c.Dropped {
				all = append(all, StoredSQL{Text: &c.Default},
					StoredSQL{Text: &c.Generated, Over: d}, StoredSQL{Text: &c.Computed, Over: d})
			}
		}
		for i := range d.Checks {
			all = append(all, StoredSQL{Text: &d.Checks[i].Expr, Over: d})
		}
		for i := range d.Policies {
			p := &d.Policies[i]
			all = append(all, StoredSQL{Text: &p.Using, Over: d, IsQuery: true},
				StoredSQL{Text: &p.Check, Over: d, IsQuery: true})
		}
	case *View:
		all = append(all, StoredSQL{Text: &d.Query, IsQuery: true})
	case *Type:
		all = append(all, StoredSQL{Text: &d.Default})
		for i := range d.Checks {
			all = append(all, StoredSQL{Text: &d.Checks[i].Expr, Over: d.ValueTable()})
		}
	case *Function:
		for i := range d.Parameters {
			all = append(all, StoredSQL{Text: &d.Parameters[i].Default})
		}
	}
	return slices.DeleteFunc(all, func(s StoredSQL) bool { return *s.Text == "" })
}

// nameChange records the SQL texts that a write of a descriptor added, and the names that it retired.
type nameChange struct {
	id ID
	// texts are the new texts, and retired the fragments of SQL that no longer mean what they did.
	texts, retired []string
	// first and last are the committed schema when the statement began and when it wrote the descriptor.
	first, last *snapshot
}

// RunChange runs a statement that changes the schema, and records the names that it stores or retires.
//
// A statement does not lock the views and sequences that it resolves until it registers a dependency on them. The error
// is therefore retryable if it has stored the name of one that was renamed or dropped while it ran.
func (x *Transaction) RunChange(ctx context.Context, statement func() error) error {
	if err := x.ensureLease(ctx); err != nil {
		return err
	}
	outer, began, earlier := x.changeBegan, x.base(), len(x.changes.nameChanges)
	x.changeBegan = began
	defer func() { x.changeBegan = outer }()
	if err := statement(); err != nil {
		return err
	}
	if now := x.base(); now != began && len(x.changes.nameChanges) > earlier {
		retired := now.relationsRetiredSince(began, x.databaseID())
		for _, own := range x.changes.nameChanges[earlier:] {
			if containsAny(own.texts, retired) {
				return x.Stale(own.id)
			}
		}
	}
	return nil
}

// relationsRetiredSince returns the qualified names that views and sequences of a database had in an older schema, if
// they have been dropped, renamed or moved since, or have had a column renamed.
func (s *snapshot) relationsRetiredSince(older *snapshot, database ID) (names []string) {
	for id, old := range older.byID {
		if old.Kind() != ViewKind && old.Kind() != SequenceKind {
			continue
		}
		d := s.byID[id]
		kept := d != nil && d.Head().Name == old.Head().Name && parentOf(d) == parentOf(old)
		if v, ok := d.(*View); ok && kept {
			kept = slices.EqualFunc(v.Columns, old.(*View).Columns, func(a, b Column) bool { return a.Name == b.Name })
		}
		if schema, ok := older.byID[parentOf(old)].(*Schema); ok && !kept && schema.Database == database {
			names = append(names, types.QuoteIdentifier(schema.Name)+"."+types.QuoteIdentifier(old.Head().Name))
		}
	}
	return names
}

// noteNames records a write for checkNames. old is nil for a new descriptor.
func (x *Transaction) noteNames(old, d Descriptor) {
	if x.changeBegan == nil {
		return
	}
	c := nameChange{id: d.Head().ID, texts: addedTexts(old, d), retired: retiredNames(old, d, x.peek)}
	if len(c.texts)+len(c.retired) > 0 {
		c.first, c.last = x.changeBegan, x.base()
		x.changes.nameChanges = append(x.changes.nameChanges, c)
	}
}

// checkNames fails if x has stored a name that a concurrent transaction has renamed, or the reverse. latest is the
// schema at the epoch that x has locked.
func (x *Transaction) checkNames(latest *snapshot) error {
	since := map[*snapshot]nameChange{latest: {}}
	for _, own := range x.changes.nameChanges {
		for _, seen := range []*snapshot{own.first, own.last} {
			others, known := since[seen]
			if !known {
				others = latest.nameChangesSince(seen, x.databaseID())
				since[seen] = others
			}
			if containsAny(own.texts, others.retired) || containsAny(others.texts, own.retired) {
				return x.Stale(own.id)
			}
		}
	}
	return nil
}

// nameChangesSince returns the texts that were added to a database, and the names that were retired in it, between an
// older schema and s.
func (s *snapshot) nameChangesSince(older *snapshot, database ID) (c nameChange) {
	for id, d := range s.byID {
		old := older.byID[id]
		if old != nil && old.Head().Version == d.Head().Version {
			continue
		}
		if parent := parentOf(d); parent == database || s.byID[parent] != nil && parentOf(s.byID[parent]) == database {
			c.texts = append(c.texts, addedTexts(old, d)...)
			c.retired = append(c.retired, retiredNames(old, d, func(id ID) Descriptor { return s.byID[id] })...)
		}
	}
	return c
}

// addedTexts returns the texts of d that an older version, which may be nil, does not have. A type stores the name of
// its schema, so its qualified name counts as a text.
func addedTexts(old, d Descriptor) []string {
	textsOf := func(d Descriptor) (texts []string) {
		for _, s := range StoredSQLOf(d) {
			texts = append(texts, *s.Text)
		}
		if t, ok := d.(*Type); ok {
			texts = append(texts, t.qualifiedName())
		}
		return texts
	}
	before := textsOf(old)
	return slices.DeleteFunc(textsOf(d), func(text string) bool { return slices.Contains(before, text) })
}

// retiredNames returns the fragments of stored SQL whose meaning differs between two versions of a descriptor.
func retiredNames(old, d Descriptor, byID func(ID) Descriptor) (fragments []string) {
	switch old := old.(type) {
	case *Schema:
		if old.Name != d.Head().Name {
			prefix := types.QuoteIdentifier(old.Name) + "."
			return []string{prefix, strings.ReplaceAll(prefix, "'", "''")} // The second is in a regclass constant.
		}
	case *Type:
		t := d.(*Type)
		for _, c := range old.Columns {
			if !t.keepsAttribute(c) {
				fragments = append(fragments, ")."+types.QuoteIdentifier(c.Name))
			}
		}
		if !t.keepsLabelsOf(old) || !t.keepsShapeOf(old) {
			fragments = append(fragments, castsToContainers(t, byID)...)
		}
	}
	return fragments
}

// castsToContainers returns the casts to the types that depend on t, directly or through other types.
func castsToContainers(t *Type, byID func(ID) Descriptor) (casts []string) {
	for found := []*Type{t}; len(found) > 0; found = found[1:] {
		for _, id := range found[0].Dependents {
			if outer, ok := byID(id).(*Type); ok && !slices.Contains(casts, "::"+outer.qualifiedName()) {
				casts, found = append(casts, "::"+outer.qualifiedName()), append(found, outer)
			}
		}
	}
	return casts
}

func (t *Type) qualifiedName() string {
	return types.QuoteIdentifier(t.SchemaName) + "." + types.QuoteIdentifier(t.Name)
}

func containsAny(texts, fragments []string) bool {
	return slices.ContainsFunc(fragments, func(fragment string) bool {
		return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(text, fragment) })
	})
}
