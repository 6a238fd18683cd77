package catalog

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

// This file defines the edges of the dependency graph, after PostgreSQL's catalog/dependency.h. They are derived from
// the fields and the stored SQL of the dependent object's descriptor, and are stored nowhere else, so they cannot
// become stale. graph.go follows them in both directions.

// Address identifies an object or, in PgClass, one of its columns. Two kinds of objects have no ID of their own: a
// default has that of its relation and its column, and the rule that stands for a view's query has that of the view.
type Address struct {
	Catalog Catalog  `json:"catalog,omitempty"`
	ID      ID       `json:"id,omitempty"`
	Column  ColumnID `json:"column,omitempty"`
}

// RelationAddress returns the address of a table, view, sequence or index.
func RelationAddress(id ID) Address { return Address{Catalog: PgClass, ID: id} }

// ColumnAddress returns the address of a column. For an attribute of a composite type, relation is Type.RelationID.
func ColumnAddress(relation ID, column ColumnID) Address { return Address{PgClass, relation, column} }

// TypeAddress returns the address of a type.
func TypeAddress(id ID) Address { return Address{Catalog: PgType, ID: id} }

// ConstraintAddress returns the address of a constraint.
func ConstraintAddress(id ID) Address { return Address{Catalog: PgConstraint, ID: id} }

// AddressOf returns the address of the object that a descriptor describes.
func AddressOf(d Descriptor) Address { return Address{Catalog: d.Kind().Catalog(), ID: d.Head().ID} }

// IsBuiltIn reports whether the object, which may be the zero Address, can never be dropped. Dependencies on such
// objects are not recorded.
func (a Address) IsBuiltIn() bool {
	id := cmp.Or(RelationOfRowType(types.OID(a.ID)), a.ID)
	return id < FirstUserID && !types.OID(id).IsOfExtension() && id != PublicSchemaID && id != PLpgSQLLanguageID
}

// IsColumn reports whether the object is a column.
func (a Address) IsColumn() bool { return a.Catalog == PgClass && a.Column != 0 }

// Whole returns the relation of a column, and any other object itself.
func (a Address) Whole() Address {
	if a.IsColumn() {
		a.Column = 0
	}
	return a
}

// DependencyType says what happens to an object when one on which it depends is dropped. The values are those of
// pg_depend.deptype.
type DependencyType byte

const (
	// NormalDependency means that the object is dropped only with CASCADE.
	NormalDependency DependencyType = 'n'
	// AutomaticDependency means that it is dropped even without CASCADE. LinkDependency, which ALTER … DEPENDS ON
	// EXTENSION declares, means the same.
	AutomaticDependency DependencyType = 'a'
	LinkDependency      DependencyType = 'x'
	// InternalDependency means that it is a part of the other object, and can be dropped only together with it.
	// ExtensionDependency means the same for a member of an extension.
	InternalDependency  DependencyType = 'i'
	ExtensionDependency DependencyType = 'e'
	// OriginalDependency and PartitionDependency lead from the copy of an index, constraint or trigger in a partition
	// to the original and to the partition. The copy can be dropped only together with one of them.
	OriginalDependency  DependencyType = 'P'
	PartitionDependency DependencyType = 'S'
)

// Dependency is an edge of the graph: Object depends On another object.
type Dependency struct {
	Object, On Address
	Type       DependencyType
}

// DependenciesOf returns the dependencies of the objects that a descriptor holds, as PostgreSQL records them. For an
// extension, it also returns those that have been linked to it. get finds the tables at the other end of an edge.
func DependenciesOf(d Descriptor, get Getter) []Dependency {
	e, self := &edges{get: get}, AddressOf(d)
	if r, ok := d.(Relation); ok && self.Catalog != PgCast {
		e.add(self, Address{Catalog: PgNamespace, ID: r.SchemaOf()}, NormalDependency)
	}
	e.add(self, Address{Catalog: PgExtension, ID: d.Head().MemberOf}, ExtensionDependency)
	switch d := d.(type) {
	case *Database:
		e.ofParts(d)
	case *Schema:
		for _, m := range e.memberships(d) {
			e.ofMembership(Address{Catalog: PgPublicationNamespace, ID: m.OID}, m, self)
		}
	case *Sequence:
		owner := AutomaticDependency
		if d.Identity {
			owner = InternalDependency
		}
		e.add(self, ColumnAddress(d.OwnerTable, d.OwnerColumn), owner)
	case *View:
		e.ofRelation(d.AsTable(), d.Query, d.Rules)
		e.ofParts(d)
	case *Table:
		e.ofRelation(d, d.Query, d.Rules)
		e.ofIndexes(d)
		e.ofConstraints(d)
		e.ofParts(d)
		e.ofPublishedTable(d)
		e.ofHierarchy(d)
		if d.Foreign != nil {
			e.add(self, Address{Catalog: PgForeignServer, ID: d.Foreign.Server}, NormalDependency)
		}
	case *Type:
		e.ofType(d)
		e.ofParts(d)
	case Definition:
		e.ofDefinition(d)
	}
	return e.list
}

// edges collects the dependencies of one descriptor.
type edges struct {
	list []Dependency
	get  Getter
}

func (e *edges) add(object, on Address, t DependencyType) {
	if !on.IsBuiltIn() {
		e.list = append(e.list, Dependency{object, on, t})
	}
}

// addAll adds each dependency once, and omits a relation if one of its columns is listed.
func (e *edges) addAll(object Address, on []Address, t DependencyType) {
	slices.SortFunc(on, func(a, b Address) int {
		return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Catalog, b.Catalog), cmp.Compare(a.Column, b.Column))
	})
	on = slices.Compact(on)
	for i, a := range on {
		if i+1 == len(on) || on[i+1].Whole() != a {
			e.add(object, a, t)
		}
	}
}

// onSQL adds the dependencies of stored SQL that belongs to the table with the ID own. Those on the columns of that
// table have the type ofColumns.
func (e *edges) onSQL(object Address, own ID, ofColumns DependencyType, all ...StoredSQL) {
	var columns, others []Address
	for _, sql := range all {
		for _, r := range sql.References() {
			switch {
			case r.ID != own || (r.Form != TargetReference && !r.IsColumn()):
				others = append(others, r.Address)
			case r.Column == 0:
			case ofColumns == NormalDependency:
				others = append(others, r.Address)
			default:
				columns = append(columns, r.Address)
			}
		}
	}
	e.addAll(object, others, NormalDependency)
	e.addAll(object, columns, ofColumns)
}

// onColumns adds a dependency on each of the columns that a user can name or, if there is none, on the table.
func (e *edges) onColumns(object Address, t *Table, columns []ColumnID, kind DependencyType) {
	on := []Address{RelationAddress(t.ID)}
	for _, id := range columns {
		if c := t.Column(id); c != nil && (!c.Hidden || id.IsSystem()) {
			on = append(on, ColumnAddress(t.ID, id))
		}
	}
	e.addAll(object, on, kind)
}

func (e *edges) onType(object Address, t *types.T) {
	e.add(object, TypeAddress(ID(t.DeclaredOID())), NormalDependency)
	e.onCollation(object, t)
}

func (e *edges) onCollation(object Address, t *types.T) {
	if t.Collation.IsUserDefined() {
		e.add(object, Address{Catalog: PgCollation, ID: ID(t.Collation.OID)}, NormalDependency)
	}
}

// ofRelation adds what tables and views have in common.
func (e *edges) ofRelation(t *Table, query StoredSQL, rules []Rule) {
	self, row := RelationAddress(t.ID), TypeAddress(RowTypeID(t.ID))
	e.add(row, self, InternalDependency)
	e.add(TypeAddress(RowArrayID(t.ID)), row, InternalDependency)
	for _, c := range t.StoredColumns() {
		if c.Hidden {
			continue
		}
		column, value := ColumnAddress(t.ID, c.ID), Address{PgAttrdef, t.ID, c.ID}
		if e.onType(column, c.Type); c.Generated != "" {
			e.add(value, column, InternalDependency)
			e.onSQL(value, t.ID, NormalDependency, c.Generated)
		} else if c.Default != "" && c.Identity == NoIdentity {
			e.add(value, column, AutomaticDependency)
			e.onSQL(value, t.ID, NormalDependency, c.Default)
		}
	}
	if query != "" {
		rule := Address{Catalog: PgRewrite, ID: t.ID}
		e.add(rule, self, InternalDependency)
		e.addAll(rule, append(query.Uses(), self), NormalDependency)
	}
	for _, rule := range rules {
		object, used := Address{Catalog: PgRewrite, ID: rule.OID}, []Address{self}
		for _, action := range rule.Actions {
			used = append(used, action.Text.Uses()...)
		}
		e.add(object, self, AutomaticDependency)
		e.addAll(object, rule.Condition.Text.Uses(), NormalDependency)
		e.addAll(object, used, NormalDependency)
	}
	for _, g := range t.Triggers {
		object := Address{Catalog: PgTrigger, ID: g.OID}
		e.add(object, Address{Catalog: PgProc, ID: g.Function}, NormalDependency)
		e.add(object, self, AutomaticDependency)
		if c := g.Constraint; c.OID != 0 {
			e.add(ConstraintAddress(c.OID), object, InternalDependency)
			e.add(ConstraintAddress(c.OID), self, AutomaticDependency)
			e.add(object, RelationAddress(c.From), AutomaticDependency)
		}
		if len(g.Columns) > 0 {
			e.onColumns(object, t, g.Columns, NormalDependency)
		}
		if g.Parent == 0 { // A copy goes with its original, which has the same dependencies.
			e.onSQL(object, t.ID, NormalDependency, g.When)
		}
		e.ofCopy(object, g.Parent, self)
	}
}

// ofCopy adds the dependencies of an object of a partition if it is the copy of an original.
func (e *edges) ofCopy(object Address, original ID, partition Address) {
	if original != 0 {
		e.add(object, Address{Catalog: object.Catalog, ID: original}, OriginalDependency)
		e.add(object, partition, PartitionDependency)
	}
}

// AllIndexes returns the primary key, if there is one, and the secondary indexes that have not been dropped.
func (t *Table) AllIndexes() (all []*Index) {
	if t.HasPrimaryKey() {
		all = append(all, &t.Primary)
	}
	for i := range t.Indexes {
		if t.Indexes[i].State != Absent {
			all = append(all, &t.Indexes[i])
		}
	}
	return all
}

// IndexWithOID returns the element of AllIndexes that has an OID, or nil. t may be nil.
func (t *Table) IndexWithOID(oid ID) *Index {
	for i := 0; t != nil && i <= len(t.Indexes); i++ {
		if i < len(t.Indexes) && t.Indexes[i].OID == oid {
			return &t.Indexes[i]
		} else if i == len(t.Indexes) && t.HasPrimaryKey() && t.Primary.OID == oid {
			return &t.Primary
		}
	}
	return nil
}

func (e *edges) ofIndexes(t *Table) {
	for _, ix := range t.AllIndexes() {
		index := RelationAddress(ix.OID)
		owner := index
		if ix.Constraint {
			owner = ConstraintAddress(ix.ConstraintOID)
			e.add(index, owner, InternalDependency)
		}
		e.onColumns(owner, t, append(ix.KeyColumnIDs(), ix.Stored...), AutomaticDependency)
		for _, id := range t.ComputedColumnsOf(ix) {
			e.onSQL(index, t.ID, AutomaticDependency, t.Column(id).Computed)
		}
		for _, key := range ix.Columns {
			if class := (Address{Catalog: PgOpclass, ID: key.ExtensionClass.OID}); class.ID != 0 {
				e.list = append(e.list, Dependency{index, class, NormalDependency})
				e.add(class, Address{Catalog: PgExtension, ID: key.ExtensionClass.Extension}, ExtensionDependency)
			}
			if c := t.Column(key.Column); c != nil {
				e.onCollation(index, c.Type)
			}
		}
		if e.ofCopy(index, ix.Parent, RelationAddress(t.ID)); ix.Parent == 0 || !ix.Constraint {
			continue
		}
		parent, _ := e.get(t.Parents[0]).(*Table)
		if original := parent.IndexWithOID(ix.Parent); original != nil {
			e.ofCopy(owner, original.ConstraintOID, RelationAddress(t.ID))
		}
	}
}

func (e *edges) ofConstraints(t *Table) {
	for _, c := range t.Checks {
		columns := c.Columns
		if c.Expr.UsesColumn(t.ID, TableOIDColumn) {
			columns = append(slices.Clip(columns), TableOIDColumn)
		}
		e.onColumns(ConstraintAddress(c.OID), t, columns, AutomaticDependency)
		e.onSQL(ConstraintAddress(c.OID), t.ID, NormalDependency, c.Expr)
	}
	for _, f := range t.ForeignKeys {
		object, referenced := ConstraintAddress(f.OID), t
		e.onColumns(object, t, f.Columns, AutomaticDependency)
		for _, id := range f.ReferencedColumns {
			e.add(object, ColumnAddress(f.ReferencedTable, id), NormalDependency)
		}
		if f.ReferencedTable != t.ID {
			referenced, _ = e.get(f.ReferencedTable).(*Table)
		}
		if referenced != nil && referenced.Index(f.ReferencedIndex) != nil {
			e.add(object, RelationAddress(referenced.Index(f.ReferencedIndex).OID), NormalDependency)
		}
		if f.ToPartition {
			e.add(object, ConstraintAddress(f.Parent), InternalDependency)
		} else {
			e.ofCopy(object, f.Parent, RelationAddress(t.ID))
		}
	}
}

func (e *edges) ofParts(d Descriptor) {
	for _, list := range partListsOf(d) {
		list.addEdges(e, d)
	}
	for p := range Parts(d) {
		if p.MemberOf != nil {
			e.add(p.Address, Address{Catalog: PgExtension, ID: *p.MemberOf}, ExtensionDependency)
		}
	}
}

func (e *edges) ofPublishedTable(t *Table) {
	for _, m := range e.memberships(t) {
		object := Address{Catalog: PgPublicationRel, ID: m.OID}
		if e.ofMembership(object, m, RelationAddress(t.ID)); len(m.Columns) > 0 {
			e.onColumns(object, t, m.Columns, NormalDependency)
		}
		e.onSQL(object, t.ID, NormalDependency, m.Filter)
	}
}

// memberships omits those whose publication has been dropped, which remain in the descriptors of its members.
func (e *edges) memberships(d Descriptor) Memberships {
	return slices.DeleteFunc(slices.Clone(*MembershipsOf(d)), func(m Membership) bool {
		database := e.get(DatabaseOf(d))
		return database == nil || NameOfPart(database, m.Publication) == ""
	})
}

func (e *edges) ofMembership(object Address, m Membership, member Address) {
	e.add(object, Address{Catalog: PgPublication, ID: m.Publication}, AutomaticDependency)
	e.add(object, member, AutomaticDependency)
}

func (e *edges) ofHierarchy(t *Table) {
	self, kind := RelationAddress(t.ID), NormalDependency
	if t.IsPartition() {
		kind = AutomaticDependency
	}
	for _, id := range t.Parents {
		e.add(self, RelationAddress(id), kind)
	}
	e.add(self, TypeAddress(t.OfType), NormalDependency)
	if !t.IsPartitioned() {
		return
	}
	for _, c := range t.VisibleColumns() {
		if t.UsesColumn(t.PartitionKey(), c.ID) {
			e.add(ColumnAddress(t.ID, c.ID), self, InternalDependency)
		}
	}
	for _, key := range t.PartitionKey().Columns {
		c := t.Column(key.Column)
		e.onCollation(self, c.Type)
		e.addAll(self, slices.DeleteFunc(c.Computed.Uses(), func(a Address) bool { return a.Whole() == self }),
			NormalDependency)
	}
}

func (e *edges) ofType(t *Type) {
	self := TypeAddress(t.ID)
	if t.ArrayID != 0 {
		e.add(TypeAddress(t.ArrayID), self, InternalDependency)
	}
	switch t.Form {
	case DomainForm:
		e.onType(self, t.Base)
		e.addAll(self, t.Default.Uses(), NormalDependency)
		for _, c := range t.Checks {
			e.add(ConstraintAddress(c.OID), self, AutomaticDependency)
			e.addAll(ConstraintAddress(c.OID), c.Expr.Uses(), NormalDependency)
		}
	case RangeForm:
		e.onType(self, t.Base)
		e.add(self, Address{Catalog: PgProc, ID: ID(t.Range.Difference)}, NormalDependency)
	case MultirangeForm:
		e.add(self, TypeAddress(ID(t.Base.OID)), InternalDependency)
	case CompositeForm:
		e.add(RelationAddress(t.RelationID), self, InternalDependency)
		for _, c := range t.Columns {
			if !c.Dropped {
				e.onType(ColumnAddress(t.RelationID, c.ID), c.Type)
			}
		}
	}
}

// addressesIn returns the addresses of objects of one catalog.
func addressesIn(in Catalog, oids ...types.OID) []Address {
	addresses := make([]Address, len(oids))
	for i, oid := range oids {
		addresses[i] = Address{Catalog: in, ID: ID(oid)}
	}
	return addresses
}

func (e *edges) ofDefinition(d Definition) {
	self, used := AddressOf(d), d.uses()
	for _, stored := range storedTypesOf(d) {
		if t, err := d.Head().LoadType(stored); err == nil {
			used = append(used, TypeAddress(ID(t.DeclaredOID())))
		}
	}
	if extension, ok := d.(*Extension); ok {
		for _, l := range extension.Linked {
			e.add(l, self, LinkDependency)
		}
	}
	kind := NormalDependency
	if PartOf(d) != 0 && self.Catalog == PgCast { // It is the cast from a range to its multirange.
		kind = InternalDependency
	} else {
		e.add(self, TypeAddress(PartOf(d)), InternalDependency)
	}
	e.addAll(self, used, kind)
}
