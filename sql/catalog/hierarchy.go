package catalog

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Inheritance is a table's place in a hierarchy of inheriting tables or of partitions. Tables of one hierarchy match
// their columns by name, because their column IDs are independent. The slices and the values behind the pointers are
// replaced, never changed in place. See docs/design/partitioning.md.
type Inheritance struct {
	// Parents are in the order of pg_inherits.inhseqno. A partition has exactly one.
	Parents []ID `json:"parents,omitempty"`
	// Children are the tables that inherit from this one, or its partitions, in the order of their IDs.
	Children []ID `json:"children,omitempty"`
	// Partitioning is set for a partitioned table, which stores no rows itself.
	Partitioning *Partitioning `json:"partitioning,omitempty"`
	// Bound is set for a partition.
	Bound *PartitionBound `json:"bound,omitempty"`
	// OfType is the composite type of a typed table, or 0.
	OfType ID `json:"ofType,omitempty"`
}

// Inherited says where a column or a check constraint comes from.
type Inherited struct {
	// InheritCount is the number of parents that have it.
	InheritCount int `json:"inheritCount,omitempty"`
	// OnlyInherited is set if the table does not also define it itself.
	OnlyInherited bool `json:"onlyInherited,omitempty"`
}

// PartitionStrategy is the strategy of PARTITION BY, with the values of pg_partitioned_table.partstrat.
type PartitionStrategy byte

// The partitioning strategies.
const (
	ByRange PartitionStrategy = 'r'
	ByList  PartitionStrategy = 'l'
	ByHash  PartitionStrategy = 'h'
)

// String returns the strategy's keyword in lower case.
func (s PartitionStrategy) String() string {
	return map[PartitionStrategy]string{ByRange: "range", ByList: "list", ByHash: "hash"}[s]
}

// Partitioning holds the key of a partitioned table and the bounds of its partitions, so that routing and pruning need
// no other descriptor. Package partition maintains and searches the slots.
type Partitioning struct {
	Strategy PartitionStrategy `json:"strategy"`
	// Key has a computed column for each expression, as the key of an index does.
	Key []IndexColumn `json:"key"`
	// MayChange is set if an expression of the key is not plan.IsReproducible, so that any update can move a row.
	MayChange bool `json:"mayChange,omitempty"`
	// Slots are sorted by From, Modulus and Remainder.
	Slots []PartitionSlot `json:"slots,omitempty"`
	// Default is the default partition, or 0.
	Default ID `json:"default,omitempty"`
	// Detaching is the partition that DETACH CONCURRENTLY has begun to detach, or 0. It keeps its slots and still
	// follows the table's schema changes, but statements on the table no longer see it.
	Detaching ID `json:"detaching,omitempty"`
}

// PartitionSlot assigns keys to a partition: those in [From, To) for a range, the key From for one value of a list, or
// those whose hash has the given remainder. From and To have an encoding that preserves the order.
type PartitionSlot struct {
	Table     ID     `json:"t"`
	From      []byte `json:"f,omitempty"`
	To        []byte `json:"e,omitempty"`
	Modulus   uint64 `json:"m,omitempty"`
	Remainder uint64 `json:"r,omitempty"`
}

// PartitionBound is the FOR VALUES clause of a partition. It is empty for a default partition.
type PartitionBound struct {
	In        []BoundValue `json:"in,omitempty"`
	From      []BoundValue `json:"from,omitempty"`
	To        []BoundValue `json:"to,omitempty"`
	Modulus   uint64       `json:"modulus,omitempty"`
	Remainder uint64       `json:"remainder,omitempty"`
}

// BoundValue is one value of a PartitionBound.
type BoundValue struct {
	// Infinity is -1 for MINVALUE, 1 for MAXVALUE, and otherwise 0.
	Infinity int8 `json:"infinity,omitempty"`
	// Value is encoded by rowenc.AppendValue. It is nil for NULL.
	Value []byte `json:"value,omitzero"`
}

// IsDefault reports whether the bound is that of a default partition.
func (b *PartitionBound) IsDefault() bool { return b.In == nil && b.From == nil && b.Modulus == 0 }

// IsPartitioned reports whether the table has a PARTITION BY clause.
func (t *Table) IsPartitioned() bool { return t.Partitioning != nil }

// IsPartition reports whether the table is a partition of another.
func (t *Table) IsPartition() bool { return t.Bound != nil }

// IsParent reports whether a statement that names the table without ONLY involves other tables.
func (t *Table) IsParent() bool { return t.IsPartitioned() || len(t.Children) > 0 }

// PartitionKey returns the key of a partitioned table in the form of an index, and an empty index for another table.
func (t *Table) PartitionKey() *Index {
	if t.Partitioning == nil {
		return &Index{}
	}
	return &Index{Columns: t.Partitioning.Key}
}

// IsPartitionedBy reports whether a column or an expression of the table's partition key satisfies a condition.
func (t *Table) IsPartitionedBy(condition func(*Column) bool) bool {
	return slices.ContainsFunc(t.PartitionKey().Columns, func(k IndexColumn) bool {
		return condition(t.Column(k.Column))
	})
}

// ColumnLike returns the ID of t's column that has the name of a column of another table, or 0 if there is none.
func (t *Table) ColumnLike(other *Table, id ColumnID) ColumnID {
	if c := other.Column(id); c != nil && !c.Hidden {
		if own := t.ColumnNamed(c.Name); own != nil && !own.Hidden {
			return own.ID
		}
	}
	return 0
}

// ColumnsLike is ColumnLike for several columns.
func (t *Table) ColumnsLike(other *Table, ids []ColumnID) (own []ColumnID) {
	for _, id := range ids {
		own = append(own, t.ColumnLike(other, id))
	}
	return own
}

// IndexAttachedTo returns the index of a partition that belongs to its parent's index with the given OID, or nil.
func (t *Table) IndexAttachedTo(parent ID) *Index {
	for _, ix := range t.Keys() {
		if ix.Parent == parent {
			return ix
		}
	}
	return nil
}

// TableResolver is the part of a Resolver that finds tables by ID.
type TableResolver interface {
	TableByID(ctx context.Context, id ID) (*Table, error)
}

// Family returns t and its descendants, breadth first. A table with several parents occurs once.
func Family(ctx context.Context, r TableResolver, t *Table) ([]*Table, error) {
	family, seen := []*Table{t}, map[ID]bool{}
	for i := 0; i < len(family); i++ {
		for _, id := range family[i].Children {
			if seen[id] {
				continue
			}
			child, err := r.TableByID(ctx, id)
			if err != nil {
				return nil, err
			}
			family, seen[id] = append(family, child), true
		}
	}
	return family, nil
}

// Ancestors returns the tables from which t inherits, directly or indirectly, the nearest first.
func Ancestors(ctx context.Context, r TableResolver, t *Table) ([]*Table, error) {
	found := []*Table{t}
	for i := 0; i < len(found); i++ {
		for _, id := range found[i].Parents {
			if slices.ContainsFunc(found, func(o *Table) bool { return o.ID == id }) {
				continue
			}
			parent, err := r.TableByID(ctx, id)
			if err != nil {
				return nil, err
			}
			found = append(found, parent)
		}
	}
	return found[1:], nil
}

// Hierarchy describes a table that stands for Root and all its descendants. Besides the columns of Root, it has three
// hidden ones that describe the stored row.
type Hierarchy struct {
	Root *Table
	// TableOID is the system column tableoid.
	TableOID ColumnID
	// RowKey is the row's key in the primary index of the table that stores it. It serves as the primary key.
	RowKey ColumnID
	// Remainder holds the values of the stored columns that Root lacks, which UPDATE and DELETE need.
	Remainder ColumnID
}

// AsHierarchy returns a table without storage that has the rows of t and its descendants. A statement that names t
// without ONLY is bound and optimized like one on this table. It has only those keys, constraints and triggers that
// apply to the hierarchy as a whole.
func (t *Table) AsHierarchy() *Table {
	n := *t
	n.Columns = slices.Grow(slices.Clone(t.Columns), 3)
	for i := range n.Columns {
		if c := &n.Columns[i]; c.Hidden && c.Computed == "" {
			c.Dropped = true
		} else if !t.IsPartitioned() {
			c.NotNull = false // A child can drop the constraint.
		}
	}
	add := func(name string, of *types.T, state State) ColumnID {
		id := ColumnID(len(n.Columns) + 1)
		n.Columns = append(n.Columns, Column{ID: id, Name: name, Type: of, Hidden: true, State: state})
		return id
	}
	n.Hierarchy = &Hierarchy{
		Root: t, TableOID: add("tableoid", types.OIDType, Public), RowKey: add("row key", types.Bytea, WriteOnly),
		Remainder: add("row remainder", types.Bytea, WriteOnly),
	}
	n.Primary = Index{
		ID: t.Primary.ID, Unique: true, Encoding: PrimaryEncoding, Columns: []IndexColumn{{Column: n.Hierarchy.RowKey}},
	}
	n.Indexes, n.Checks, n.ForeignKeys, n.ReferencedBy = nil, nil, nil, nil
	for _, ix := range t.Keys() {
		if t.IsPartitioned() && !ix.Incomplete {
			n.Indexes = append(n.Indexes, *ix)
		}
	}
	n.Triggers = slices.DeleteFunc(slices.Clone(t.Triggers), func(g Trigger) bool {
		return g.ForEachRow && g.OldTable == "" && g.NewTable == ""
	})
	return &n
}

// Named returns the table that a statement has named: t itself, unless t is a result of AsHierarchy.
func (t *Table) Named() *Table {
	if t.Hierarchy != nil {
		return t.Hierarchy.Root
	}
	return t
}

// RemainderOf returns the stored columns of a member of the hierarchy whose values its column Remainder holds.
func (h *Hierarchy) RemainderOf(member *Table) []*Column {
	return slices.DeleteFunc(member.StoredColumns(), func(c *Column) bool {
		return h.Root.ColumnLike(member, c.ID) != 0
	})
}

// IsChecked reports whether writes to the referencing table check this copy of a foreign key.
func (f *ForeignKey) IsChecked() bool { return !f.ToPartition }

// HasActions reports whether writes to the referenced table run the actions of this copy of a foreign key.
func (f *ForeignKey) HasActions() bool { return f.Parent == 0 || f.ToPartition }

// IndexOfPartition returns the index of t that belongs to the index with the given OID of its ancestor root. The error
// is 55000 if there is none.
func IndexOfPartition(ctx context.Context, r TableResolver, t *Table, root, index ID) (*Index, error) {
	if t.IsPartition() && t.Parents[0] != root {
		parent, err := r.TableByID(ctx, t.Parents[0])
		if err != nil {
			return nil, err
		}
		ix, err := IndexOfPartition(ctx, r, parent, root, index)
		if err != nil {
			return nil, err
		}
		index = ix.OID
	}
	if ix := t.IndexAttachedTo(index); ix != nil {
		return ix, nil
	}
	return nil, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "partition %q lacks an index of its parent", t.Name)
}

// IDResolver is the part of a Resolver that finds relations by ID. Unlocked implements it too.
type IDResolver interface {
	TableResolver
	RelationByID(ctx context.Context, id ID) (Relation, error)
}

// TableByID is Resolver.TableByID without a lock. The error is 42P01 if there is no such table.
func (u Unlocked) TableByID(ctx context.Context, id ID) (*Table, error) {
	r, err := u.RelationByID(ctx, id)
	if t, ok := r.(*Table); ok || err != nil {
		return t, err
	}
	return nil, pgerror.Newf(pgerror.UndefinedTable, "relation with OID %d does not exist", id)
}

// Detaching returns Partitioning.Detaching, or 0 if the table is not partitioned.
func (t *Table) Detaching() ID {
	if t.Partitioning == nil {
		return 0
	}
	return t.Partitioning.Detaching
}

// SetDetaching sets Partitioning.Detaching in a clone of a partitioned table.
func (t *Table) SetDetaching(id ID) {
	p := *t.Partitioning
	p.Detaching, t.Partitioning = id, &p
}

// CurrentFamily is like Family, but omits the partitions that are being detached and their descendants.
func CurrentFamily(ctx context.Context, r TableResolver, t *Table) ([]*Table, error) {
	family, err := Family(ctx, r, t)
	omitted := map[ID]bool{}
	return slices.DeleteFunc(family, func(member *Table) bool {
		omitted[member.ID] = omitted[member.ID] || (member.IsPartition() && omitted[member.Parents[0]])
		omitted[member.Detaching()] = true
		return omitted[member.ID]
	}), err
}

// IsOthersTemporary reports whether t is a temporary table of another session. Statements on its parent ignore it.
func IsOthersTemporary(ctx context.Context, r Resolver, t *Table) bool {
	s, _ := r.SchemaByID(ctx, t.Schema)
	if s == nil || !s.IsTemporary() {
		return false
	}
	own, _ := r.SchemaNamed(ctx, TemporarySchemaAlias)
	return own == nil || own.ID != s.ID
}
