package catalog

import "iter"

// Descriptor is the stored definition of an object, and of the objects that are its parts. There is one type of
// descriptor for each Kind.
type Descriptor interface {
	Head() *Header
	Kind() Kind
}

// Relation is a Descriptor that belongs to a schema: a *Table, *View, *Sequence, *Type or Definition. Types and
// definitions have separate namespaces, so Resolver.Relation does not find them.
type Relation interface {
	Descriptor
	// SchemaOf returns the ID of the relation's schema.
	SchemaOf() ID
}

// Kind is the kind of a descriptor. The values are stored and must not be renumbered.
type Kind uint8

// The kinds of descriptors.
const (
	DatabaseKind Kind = iota + 1
	SchemaKind
	TableKind
	ViewKind
	SequenceKind
	RoleKind
	TypeKind
	FunctionKind
	LargeObjectKind
	OperatorKind
	CastKind
	CollationKind
	ExtensionKind
	ConfigurationKind
	DictionaryKind
)

// kinds has the properties of each Kind.
var kinds = [...]struct {
	// name is the word for the kind in messages.
	name    string
	catalog Catalog
	// class groups the kind with others in the index of the schema cache.
	class ID
	empty func() Descriptor
}{
	DatabaseKind:      {"database", PgDatabase, databaseClass, empty[Database]},
	SchemaKind:        {"schema", PgNamespace, schemaClass, empty[Schema]},
	TableKind:         {"table", PgClass, relationClass, empty[Table]},
	ViewKind:          {"view", PgClass, relationClass, empty[View]},
	SequenceKind:      {"sequence", PgClass, relationClass, empty[Sequence]},
	RoleKind:          {"role", PgAuthID, roleClass, empty[Role]},
	TypeKind:          {"type", PgType, typeClass, empty[Type]},
	FunctionKind:      {"function", PgProc, definitionClass, empty[Function]},
	LargeObjectKind:   {name: "large object", catalog: PgLargeObject}, // It is not in the schema cache.
	OperatorKind:      {"operator", PgOperator, definitionClass, empty[Operator]},
	CastKind:          {"cast", PgCast, definitionClass, empty[Cast]},
	CollationKind:     {"collation", PgCollation, definitionClass, empty[Collation]},
	ExtensionKind:     {"extension", PgExtension, definitionClass, empty[Extension]},
	ConfigurationKind: {"text search configuration", PgTSConfig, definitionClass, empty[TextSearchConfiguration]},
	DictionaryKind:    {"text search dictionary", PgTSDict, definitionClass, empty[TextSearchDictionary]},
}

func empty[T any]() Descriptor { return any(new(T)).(Descriptor) }

// New returns an empty descriptor of the kind, or nil if the schema cache holds no such kind.
func (k Kind) New() Descriptor {
	if int(k) >= len(kinds) || kinds[k].empty == nil {
		return nil
	}
	return kinds[k].empty()
}

// String returns the word for the kind in messages.
func (k Kind) String() string { return kinds[k].name }

// Catalog returns the system catalog that lists the objects of the kind.
func (k Kind) Catalog() Catalog { return kinds[k].catalog }

// KindName is like Kind.String, but also tells apart the objects that share a kind of descriptor.
func KindName(d Descriptor) string {
	switch d := d.(type) {
	case *Table:
		if d.Query != "" {
			return "materialized view"
		}
	case *View:
		if d.Graph {
			return "property graph"
		}
	case *Function:
		return d.Form.String()
	}
	return d.Kind().String()
}

// Annotations points to the fields of an object that statements treat alike for all kinds. Owner is nil if the object
// belongs to the owner of its descriptor, and Comment if it cannot have one.
type Annotations struct{ Owner, Comment *string }

// AnnotationsOf returns the fields of an object of the descriptor d, which may be changed if d is a clone.
func AnnotationsOf(d Descriptor, a Address) (found Annotations) {
	note := func(in Catalog, oid ID, owner, comment *string) {
		if in == a.Catalog && oid == a.ID {
			found = Annotations{owner, comment}
		}
	}
	if a.IsColumn() {
		if c := ColumnOf(d, a.Column); c != nil {
			found.Comment = &c.Comment
		}
		return found
	}
	note(d.Kind().Catalog(), d.Head().ID, nil, &d.Head().Comment)
	for i, g := range TriggersOf(d).All() {
		note(PgTrigger, g.OID, nil, &(*TriggersOf(d))[i].Comment)
		note(PgConstraint, g.Constraint.OID, nil, &(*TriggersOf(d))[i].Constraint.Comment)
	}
	for i, rule := range RulesOf(d).All() {
		note(PgRewrite, rule.OID, nil, &(*RulesOf(d))[i].Comment)
	}
	switch d := d.(type) {
	case *Database:
		for g := range pointers(d.EventTriggers) {
			note(PgEventTrigger, g.OID, &g.Owner, &g.Comment)
		}
		for p := range pointers(d.Publications) {
			note(PgPublication, p.OID, &p.Owner, &p.Comment)
		}
		for b := range pointers(d.Subscriptions) {
			note(PgSubscription, b.OID, &b.Owner, &b.Comment)
		}
	case *Type:
		for k := range pointers(d.Checks) {
			note(PgConstraint, k.OID, nil, &k.Comment)
		}
	case *Table:
		for _, ix := range d.AllIndexes() {
			note(PgClass, ix.OID, nil, &ix.Comment)
			note(PgConstraint, ix.ConstraintOID, nil, &ix.ConstraintComment)
		}
		for k := range pointers(d.Checks) {
			note(PgConstraint, k.OID, nil, &k.Comment)
		}
		for f := range pointers(d.ForeignKeys) {
			note(PgConstraint, f.OID, nil, &f.Comment)
		}
		for p := range pointers(d.Policies) {
			note(PgPolicy, p.OID, nil, &p.Comment)
		}
		for o := range pointers(d.Statistics) {
			note(PgStatisticExt, o.OID, &o.Owner, &o.Comment)
		}
	}
	return found
}

// pointers yields a pointer to each element of a list.
func pointers[E any](list []E) iter.Seq[*E] {
	return func(yield func(*E) bool) {
		for i := 0; i < len(list) && yield(&list[i]); i++ {
		}
	}
}
