package partition

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// literal prints a value of column i of t's key as PostgreSQL prints a constant without its type.
func literal(tc *types.Context, t *catalog.Table, i int, v catalog.BoundValue) string {
	if v.Infinity != 0 {
		return map[int8]string{-1: "MINVALUE", 1: "MAXVALUE"}[v.Infinity]
	}
	d, err := datumOf(t, i, v)
	if err != nil || d.Null {
		return "NULL"
	}
	text := string(types.AppendText(nil, tc, KeyType(t, i), d))
	switch unsigned := text != "" && text[0] >= '0' && text[0] <= '9'; KeyType(t, i).OID {
	case types.BooleanOID:
		return fmt.Sprint(d.Bool())
	case types.Int4OID:
		if unsigned {
			return text
		}
	case types.NumericOID:
		if unsigned && strings.Contains(text, ".") {
			return text
		}
	}
	return "'" + strings.ReplaceAll(text, "'", "''") + "'"
}

// RangeText prints one end of the range of a partition of t, for example (1, MAXVALUE).
func RangeText(tc *types.Context, t *catalog.Table, values []catalog.BoundValue) string {
	texts := make([]string, len(values))
	for i, v := range values {
		texts[i] = literal(tc, t, i%len(t.Partitioning.Key), v)
	}
	return "(" + strings.Join(texts, ", ") + ")"
}

// BoundText prints the bounds of a partition of t as pg_get_expr prints pg_class.relpartbound.
func BoundText(tc *types.Context, t *catalog.Table, b *catalog.PartitionBound) string {
	switch {
	case b.In != nil:
		return "FOR VALUES IN " + RangeText(tc, t, b.In)
	case b.From != nil:
		return "FOR VALUES FROM " + RangeText(tc, t, b.From) + " TO " + RangeText(tc, t, b.To)
	case b.Modulus != 0:
		return fmt.Sprintf("FOR VALUES WITH (modulus %d, remainder %d)", b.Modulus, b.Remainder)
	}
	return "DEFAULT"
}

const boundTreePrefix = "{PARTITIONBOUNDSPEC :partition %d "

// BoundTree returns pg_class.relpartbound of the partition p of t. It names the partition, because the second argument
// of pg_get_expr may be any relation.
func BoundTree(t, p *catalog.Table) string {
	return fmt.Sprintf(boundTreePrefix+"%s}", p.ID, BoundText(nil, t, p.Bound))
}

// OfBoundTree returns the partition of a result of BoundTree, and false for any other pg_node_tree.
func OfBoundTree(tree string) (id catalog.ID, ok bool) {
	_, err := fmt.Sscanf(tree, boundTreePrefix, &id)
	return id, err == nil
}

// Constraint returns the condition that the rows of the partition t satisfy, including the conditions of its ancestors.
// It has the form that PostgreSQL derives, and is empty if any row is allowed. store returns the stored form of a
// value.
func Constraint(
	ctx context.Context, r catalog.TableResolver, t *catalog.Table, store func(*types.T, types.Datum) catalog.StoredSQL,
) (catalog.StoredSQL, error) {
	var all []string
	partition := t
	for t.IsPartition() {
		parent, err := r.TableByID(ctx, t.Parents[0])
		if err != nil {
			return "", err
		}
		own, err := printer{store, parent, partition}.conditions(ctx, r, t.Bound)
		if err != nil {
			return "", err
		}
		all, t = append(own, all...), parent
	}
	return catalog.StoredSQL(joined(all, " AND ")), nil
}

func joined(conditions []string, operator string) string {
	if len(conditions) > 1 {
		return "(" + strings.Join(conditions, operator) + ")"
	}
	return strings.Join(conditions, "")
}

// printer prints conditions on the key of a partitioned table, over the columns of one of its descendants.
type printer struct {
	store            func(*types.T, types.Datum) catalog.StoredSQL
	table, partition *catalog.Table
}

func (p printer) column(i int) string {
	c := p.table.Column(p.table.Partitioning.Key[i].Column)
	if c.Computed != "" {
		return "(" + string(c.Computed.For(p.partition, p.table)) + ")"
	}
	return string(catalog.StoredColumn(p.table.ID, c.ID).For(p.partition, p.table))
}

func (p printer) constant(i int, v catalog.BoundValue) string {
	d, err := datumOf(p.table, i, v)
	if err != nil {
		d = types.DNull
	}
	return string(p.store(KeyType(p.table, i).AsDomain(nil), d))
}

func (p printer) notNull() (conditions []string) {
	for i := range p.table.Partitioning.Key {
		conditions = append(conditions, p.column(i)+" IS NOT NULL")
	}
	return conditions
}

func (p printer) conditions(ctx context.Context, r catalog.TableResolver, b *catalog.PartitionBound) ([]string, error) {
	switch {
	case b.In != nil:
		return p.list(b.In), nil
	case b.From != nil:
		return append(p.notNull(), p.between(b)...), nil
	case b.Modulus != 0:
		text := fmt.Sprintf("satisfies_hash_partition('%d'::oid, %d, %d", p.table.ID, b.Modulus, b.Remainder)
		for i := range p.table.Partitioning.Key {
			text += ", " + p.column(i)
		}
		return []string{text + ")"}, nil
	}
	var values []catalog.BoundValue
	var ranges []string
	for _, s := range p.table.Partitioning.Slots {
		other, err := r.TableByID(ctx, s.Table)
		if err != nil {
			return nil, err
		}
		for i := range other.Bound.In {
			if key, _ := encodeBound(p.table, other.Bound.In[i:i+1]); slices.Equal(key, s.From) {
				values = append(values, other.Bound.In[i])
				break
			}
		}
		if other.Bound.From != nil {
			ranges = append(ranges, cmp.Or(joined(p.between(other.Bound), " AND "), "true"))
		}
	}
	switch {
	case values != nil:
		return []string{"NOT (" + joined(p.list(values), " AND ") + ")"}, nil
	case ranges != nil:
		return []string{"NOT " + joined(append(p.notNull(), joined(ranges, " OR ")), " AND ")}, nil
	}
	return nil, nil
}

func (p printer) list(values []catalog.BoundValue) []string {
	var constants, alternatives []string
	for _, v := range values {
		if v.Value != nil {
			constants = append(constants, p.constant(0, v))
		}
	}
	if len(constants) > 1 && KeyType(p.table, 0).Elem == nil {
		alternatives = []string{p.column(0) + " = ANY (ARRAY[" + strings.Join(constants, ", ") + "])"}
	} else {
		for _, k := range constants {
			alternatives = append(alternatives, p.column(0)+" = "+k)
		}
	}
	if len(constants) < len(values) {
		return []string{joined(append([]string{p.column(0) + " IS NULL"}, alternatives...), " OR ")}
	}
	return append(p.notNull(), joined(alternatives, " OR "))
}

// between returns the conditions for a range, without those against NULLs.
func (p printer) between(b *catalog.PartitionBound) (conditions []string) {
	first := 0
	for ; first < len(b.From)-1 && b.From[first].Value != nil && b.To[first].Value != nil &&
		slices.Equal(b.From[first].Value, b.To[first].Value); first++ {
		conditions = append(conditions, p.column(first)+" = "+p.constant(first, b.From[first]))
	}
	for side, end := range [][]catalog.BoundValue{b.From, b.To} {
		var alternatives, equal []string
		for i := first; i < len(end) && end[i].Infinity == 0; i++ {
			operator := " " + "><"[side:side+1]
			isInclusive := side == 0
			if i < len(end)-1 { // MINVALUE next in a lower bound, or MAXVALUE in an upper one, includes the value.
				isInclusive = int(end[i+1].Infinity) == 2*side-1
			}
			if isInclusive {
				operator += "="
			}
			value := p.constant(i, end[i])
			alternatives = append(alternatives,
				joined(append(slices.Clip(equal), p.column(i)+operator+" "+value), " AND "))
			equal = append(equal, p.column(i)+" = "+value)
		}
		if alternatives != nil {
			conditions = append(conditions, joined(alternatives, " OR "))
		}
	}
	return conditions
}
