package catalog

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/types"
)

// Descriptors store SQL, such as view queries and defaults, as text with qualified names. A rename rewrites the texts
// that its transaction can see, so a text that a concurrent transaction stores would keep the old name. For the names
// of relations, columns and types, locks prevent this race, because a statement that stores such a name also writes the
// named object's descriptor.
//
// A text can also contain the name of a schema, of a composite type's attribute, or of an enum label inside a composite
// constant. Storing it does not touch the descriptor that defines the name. This file detects those conflicts at
// commit, while the schema epoch is locked: whichever of the two transactions commits second fails with a retryable
// error. The test searches the new texts for substrings, such as "sales." when the schema sales is renamed. It can
// report a conflict where there is none, but only during a concurrent rename.

// StoredSQL is one SQL text of a descriptor.
type StoredSQL struct {
	Text *string
	// Over is the table whose columns an expression or a policy may use, if any.
	Over    *Table
	IsQuery bool
	// Rule is the rule to which the text belongs, if any.
	Rule *Rule
}

// StoredSQLOf returns the SQL texts of a descriptor, which may be nil. They may be changed if it is a clone.
func StoredSQLOf(d Descriptor) []StoredSQL {
	var all []StoredSQL
	add := func(texts ...StoredSQL) {
		for _, s := range texts {
			if *s.Text != "" {
				all = append(all, s)
			}
		}
	}
	switch d := d.(type) {
	case *Table:
		add(StoredSQL{Text: &d.Query, IsQuery: true})
		for i := range d.Columns {
			if c := &d.Columns[i]; !c.Dropped {
				add(StoredSQL{Text: &c.Default},
					StoredSQL{Text: &c.Generated, Over: d}, StoredSQL{Text: &c.Computed, Over: d})
			}
		}
		for i := range d.Checks {
			add(StoredSQL{Text: &d.Checks[i].Expr, Over: d})
		}
		for i := range d.Publications {
			add(StoredSQL{Text: &d.Publications[i].Filter, Over: d})
		}
		for _, o := range d.Statistics {
			for i := range o.Expressions {
				add(StoredSQL{Text: &o.Expressions[i], Over: d})
			}
		}
		for i := range d.Policies {
			p := &d.Policies[i]
			add(StoredSQL{Text: &p.Using, Over: d, IsQuery: true},
				StoredSQL{Text: &p.Check, Over: d, IsQuery: true})
		}
	case *View:
		add(StoredSQL{Text: &d.Query, IsQuery: true})
		for i := range d.Columns {
			add(StoredSQL{Text: &d.Columns[i].Default})
		}
	case *Type:
		add(StoredSQL{Text: &d.Default})
		for i := range d.Checks {
			add(StoredSQL{Text: &d.Checks[i].Expr, Over: d.ValueTable()})
		}
	case *Function:
		for i := range d.Parameters {
			add(StoredSQL{Text: &d.Parameters[i].Default})
		}
		for i := 0; d.Standard != nil && i < len(d.Standard.Statements); i++ {
			add(StoredSQL{Text: &d.Standard.Statements[i], IsQuery: true})
		}
	}
	table, _ := d.(*Table)
	triggers := TriggersOf(d).All()
	for i := range triggers {
		add(StoredSQL{Text: &triggers[i].When, Over: table, IsQuery: true})
	}
	rules := RulesOf(d).All()
	for i := range rules {
		for _, text := range rules[i].Texts() {
			add(StoredSQL{Text: text, Over: table, IsQuery: true, Rule: &rules[i]})
		}
	}
	return all
}

// HasNewerSQL reports whether x now sees a later version of d whose stored SQL differs.
func (x *Transaction) HasNewerSQL(d Descriptor) bool {
	now := x.peek(d.Head().ID)
	return now != nil && now.Head().Version > d.Head().Version &&
		!slices.EqualFunc(StoredSQLOf(d), StoredSQLOf(now), func(a, b StoredSQL) bool { return *a.Text == *b.Text })
}

// nameChange records how one write of a descriptor can conflict with a concurrent rename: the SQL texts that it added,
// and the names that it made invalid ("retired"), for example by renaming a schema.
type nameChange struct {
	id ID
	// texts are the SQL texts that the write added. retired are substrings that must not occur in other transactions'
	// new texts, such as "sales." after the schema sales was renamed.
	texts, retired []string
	// first is the committed schema at the time when the statement began, and last is that at the time when it wrote
	// the descriptor.
	first, last *snapshot
}

// RunChange calls the function statement, which executes a DDL statement. It records the SQL texts that the statement
// stores and the names that it makes invalid, so that the commit can detect a conflict with a concurrent rename.
//
// A statement does not lock the views and sequences that it resolves until it registers a dependency on them. RunChange
// therefore returns a retryable error if the statement has stored the name of a view or sequence that was renamed or
// dropped while it ran.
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
				return x.StaleDescriptorError(own.id)
			}
		}
	}
	return nil
}

// relationsRetiredSince compares s with an older schema. It returns the old qualified names of the database's views and
// sequences that have been dropped, renamed or moved to another schema in between, and of the views in which a column
// has been renamed. For a table whose row type has changed, it returns the text of a cast to that type.
func (s *snapshot) relationsRetiredSince(older *snapshot, database ID) (names []string) {
	for _, id := range s.changedSince(older) {
		old := older.byID.get(id)
		if old == nil {
			continue
		}
		if t, ok := old.(*Table); ok && t.Database == database && versionOf(s.byID.get(id)) != t.Version {
			was, now := older.finder().rowType(id), s.finder().rowType(id)
			if was != nil && (now == nil || !now.keepsNamesOf(was)) {
				names = append(names, "::"+was.qualifiedName())
			}
		}
		if old.Kind() != ViewKind && old.Kind() != SequenceKind {
			continue
		}
		d := s.byID.get(id)
		kept := d != nil && d.Head().Name == old.Head().Name && parentOf(d) == parentOf(old)
		if v, ok := d.(*View); ok && kept {
			kept = slices.EqualFunc(v.Columns, old.(*View).Columns, func(a, b Column) bool { return a.Name == b.Name })
		}
		if schema, ok := older.byID.get(parentOf(old)).(*Schema); ok && !kept && schema.Database == database {
			names = append(names, types.QuoteIdentifier(schema.Name)+"."+types.QuoteIdentifier(old.Head().Name))
		}
	}
	return names
}

// noteNames records the SQL texts that writing descriptor d adds and the names that it makes invalid, so that
// checkNames can test them at commit. old is the version that d replaces, or nil for a new descriptor.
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

// checkNames detects, at commit, a conflict between stored SQL and a rename. It returns a retryable error if x has
// stored SQL with a name that a concurrent transaction has renamed, or if x has renamed something that a concurrent
// transaction's new SQL mentions. latest is the newest committed schema, which cannot change because x has locked the
// schema epoch.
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
				return x.StaleDescriptorError(own.id)
			}
		}
	}
	return nil
}

// nameChangesSince returns the texts that were added to a database, and the names that were retired in it, between an
// older schema and s.
func (s *snapshot) nameChangesSince(older *snapshot, database ID) (c nameChange) {
	for _, id := range s.changedSince(older) {
		old, d := older.byID.get(id), s.byID.get(id)
		if d == nil || versionOf(old) == versionOf(d) {
			continue
		}
		if DatabaseOf(d) == database {
			c.texts = append(c.texts, addedTexts(old, d)...)
			c.retired = append(c.retired, retiredNames(old, d, s.byID.get)...)
		}
	}
	return c
}

// addedTexts returns the SQL texts of d that its older version old, which may be nil, does not have. A type's qualified
// name counts as one of its texts, because its descriptor stores the name of its schema, which a concurrent rename of
// the schema would miss.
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

// retiredNames returns substrings that identify the stored SQL that becomes invalid when the descriptor old is replaced
// by d. For example, renaming the schema sales yields "sales.", and renaming a composite type's attribute x yields
// ").x".
func retiredNames(old, d Descriptor, byID func(ID) Descriptor) (fragments []string) {
	switch old := old.(type) {
	case *Schema:
		if old.Name != d.Head().Name {
			prefix := types.QuoteIdentifier(old.Name) + "."
			// The second form, with doubled quotes, occurs inside regclass constants.
			return []string{prefix, strings.ReplaceAll(prefix, "'", "''")}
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

// castsToContainers returns the text of a cast, such as "::public.address", for each type that depends on t, directly
// or through other types. A constant of such a type can contain values of t.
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
