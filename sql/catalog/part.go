package catalog

import (
	"cmp"
	"iter"
	"slices"
)

// A part is an object that is stored in the descriptor of another, as a policy is in that of its table. A kind of part
// declares itself with a method part, and with an entry in the method partLists of its holder. Cloning, the index of
// the schema cache, comments, owners, descriptions and DROP follow from those two.

// Annotations points to the fields of an object that statements treat alike for all kinds. Owner is nil if the object
// belongs to the owner of its descriptor, and Comment if it cannot have one.
type Annotations struct {
	Owner, Comment *string
	// MemberOf is as in Header. It is nil if the object cannot be a member of an extension.
	MemberOf *ID
}

// Part has what all kinds of parts have in common. It points into the descriptor, which may be changed through it if
// it is a clone.
type Part struct {
	Address
	Annotations
	Name *string
	// Noun is the word for the kind in messages.
	Noun string
	// searchable is set if Named finds the holder by the name of the part.
	searchable bool
}

func newPart(noun string, in Catalog, oid ID, name, comment *string) Part {
	address := Address{Catalog: in, ID: oid}
	return Part{Address: address, Annotations: Annotations{Comment: comment}, Name: name, Noun: noun}
}

func (p Part) withOwner(owner *string) Part {
	p.Owner = owner
	return p
}

func (p Part) withExtension(memberOf *ID) Part {
	p.MemberOf = memberOf
	return p
}

func (p Part) withSearchableName() Part {
	p.searchable = true
	return p
}

// partList is a field of a descriptor that holds the parts of one kind.
type partList interface {
	len() int
	at(i int) Part
	remove(i int)
	// unshare replaces the field with a copy. It also calls the method unshare of each element that has one, which
	// must do the same for the element's slices that are changed in place.
	unshare()
	// addEdges calls the method addEdges of each element that has one.
	addEdges(e *edges, holder Descriptor)
}

type partPointer[E any] interface {
	*E
	part() Part
}

type partSlice[E any, P partPointer[E]] struct{ field *[]E }

func listOf[E any, P partPointer[E]](field *[]E) partList { return partSlice[E, P]{field} }

func (s partSlice[E, P]) len() int      { return len(*s.field) }
func (s partSlice[E, P]) at(i int) Part { return P(&(*s.field)[i]).part() }
func (s partSlice[E, P]) remove(i int)  { *s.field = slices.Delete(*s.field, i, i+1) }

func (s partSlice[E, P]) unshare() {
	*s.field = slices.Clone(*s.field)
	for i := range *s.field {
		if element, ok := any(&(*s.field)[i]).(interface{ unshare() }); ok {
			element.unshare()
		}
	}
}

func (s partSlice[E, P]) addEdges(e *edges, holder Descriptor) {
	for i := range *s.field {
		if element, ok := any(&(*s.field)[i]).(interface{ addEdges(*edges, Descriptor) }); ok {
			element.addEdges(e, holder)
		}
	}
}

func partListsOf(d Descriptor) []partList {
	if holder, ok := d.(interface{ partLists() []partList }); ok {
		return holder.partLists()
	}
	return nil
}

// Parts yields the parts in the lists of a descriptor, which may be nil. Columns, indexes and foreign keys are not
// among them, because they involve stored rows or a second table, and so cannot simply be removed from a list.
func Parts(d Descriptor) iter.Seq[Part] {
	return func(yield func(Part) bool) {
		for _, list := range partListsOf(d) {
			for i := range list.len() {
				if !yield(list.at(i)) {
					return
				}
			}
		}
	}
}

// PartAt returns the element of Parts that has an address, and reports whether there is one.
func PartAt(d Descriptor, a Address) (Part, bool) {
	for p := range Parts(d) {
		if p.Address == a {
			return p, true
		}
	}
	return Part{}, false
}

// RemovePart removes the element of Parts that has an address, if there is one, from a clone.
func RemovePart(d Descriptor, a Address) {
	for _, list := range partListsOf(d) {
		for i := range list.len() {
			if list.at(i).Address == a {
				list.remove(i)
				return
			}
		}
	}
}

// VisitNamedParts calls visit for each element of Parts, and for the descriptor's indexes and remaining constraints.
func VisitNamedParts(d Descriptor, visit func(Part)) {
	for p := range Parts(d) {
		visit(p)
	}
	constraint := func(oid ID, name, comment *string) {
		if oid != 0 {
			visit(newPart("constraint", PgConstraint, oid, name, comment))
		}
	}
	triggers := TriggersOf(d).All()
	for i := range triggers {
		c := &triggers[i].Constraint
		constraint(c.OID, &c.Name, &c.Comment)
	}
	t, ok := d.(*Table)
	if !ok {
		return
	}
	for _, ix := range t.AllIndexes() {
		visit(newPart("index", PgClass, ix.OID, &ix.Name, &ix.Comment))
		constraint(ix.ConstraintOID, &ix.Name, &ix.ConstraintComment)
	}
	for i := range t.ForeignKeys {
		f := &t.ForeignKeys[i]
		constraint(f.OID, &f.Name, &f.Comment)
	}
}

// AnnotationsOf returns the fields of an object of the descriptor d, which may be changed if d is a clone.
func AnnotationsOf(d Descriptor, a Address) (found Annotations) {
	switch {
	case a.IsColumn():
		if c := ColumnOf(d, a.Column); c != nil {
			found.Comment = &c.Comment
		}
	case a == AddressOf(d):
		found.Comment, found.MemberOf = &d.Head().Comment, &d.Head().MemberOf
	default:
		VisitNamedParts(d, func(p Part) {
			if p.Address == a {
				found = p.Annotations
			}
		})
	}
	return found
}

// NameOfPart returns the name of the object with an OID that is stored in a descriptor, or "" if it has none.
func NameOfPart(d Descriptor, oid ID) (name string) {
	note := func(part ID, partName string) {
		if part == oid {
			name = cmp.Or(name, partName)
		}
	}
	visitSearchKeys(d, note)
	VisitNamedParts(d, func(p Part) { note(p.ID, *p.Name) })
	return name
}
