package partition

import (
	"bytes"
	"cmp"
	"slices"
	"sort"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// keyPrefix begins each encoded key, so that there is a key above all others for MAXVALUE.
const keyPrefix = 1

// KeyType returns the type of column i of a partitioned table's key.
func KeyType(t *catalog.Table, i int) *types.T { return t.Column(t.Partitioning.Key[i].Column).Type }

// encode encodes the values of the leading columns of t's key.
func encode(t *catalog.Table, values []types.Datum) (key []byte, err error) {
	key = append(make([]byte, 0, 32), keyPrefix)
	for i, d := range values {
		if key, err = rowenc.AppendKey(key, t.KeyType(t.Partitioning.Key[i]), d, false); err != nil {
			return nil, err
		}
	}
	return key, nil
}

// ValueOf returns the stored form of a value for column i of t's key.
func ValueOf(t *catalog.Table, i int, d types.Datum) catalog.BoundValue {
	if d.Null {
		return catalog.BoundValue{}
	}
	return catalog.BoundValue{Value: rowenc.AppendValue([]byte{}, KeyType(t, i), d)}
}

func datumOf(t *catalog.Table, i int, v catalog.BoundValue) (types.Datum, error) {
	if v.Value == nil {
		return types.DNull, nil
	}
	return rowenc.DecodeValue(v.Value, KeyType(t, i))
}

// encodeBound encodes one end of a range, or one value of a list.
func encodeBound(t *catalog.Table, bound []catalog.BoundValue) ([]byte, error) {
	var values []types.Datum
	for i, v := range bound {
		if v.Infinity != 0 {
			break
		}
		d, err := datumOf(t, i, v)
		if err != nil {
			return nil, err
		}
		values = append(values, d)
	}
	key, err := encode(t, values)
	if err == nil && len(values) < len(bound) && bound[len(values)].Infinity > 0 {
		key = keys.PrefixEnd(key)
	}
	return key, err
}

func compareSlots(a, b catalog.PartitionSlot) int {
	return cmp.Or(bytes.Compare(a.From, b.From), cmp.Compare(a.Modulus, b.Modulus),
		cmp.Compare(a.Remainder, b.Remainder))
}

// SlotsOf returns the slots for a new partition of t: none for a default partition, and one for each value of a list.
func SlotsOf(t *catalog.Table, id catalog.ID, b *catalog.PartitionBound) (slots []catalog.PartitionSlot, err error) {
	s := catalog.PartitionSlot{Table: id, Modulus: b.Modulus, Remainder: b.Remainder}
	for i := range b.In {
		if s.From, err = encodeBound(t, b.In[i:i+1]); err != nil {
			return nil, err
		}
		slots = append(slots, s)
	}
	if b.From != nil {
		if s.From, err = encodeBound(t, b.From); err != nil {
			return nil, err
		}
		s.To, err = encodeBound(t, b.To)
	}
	if b.From != nil || b.Modulus != 0 {
		slots = append(slots, s)
	}
	return slots, err
}

// Overlap returns the first partition of t that has some of the keys of a slot, or 0 if there is none.
func Overlap(t *catalog.Table, s catalog.PartitionSlot) catalog.ID {
	for _, o := range t.Partitioning.Slots {
		switch t.Partitioning.Strategy {
		case catalog.ByList:
			if bytes.Equal(o.From, s.From) {
				return o.Table
			}
		case catalog.ByRange:
			if bytes.Compare(o.From, s.To) < 0 && bytes.Compare(s.From, o.To) < 0 {
				return o.Table
			}
		default:
			if m := min(o.Modulus, s.Modulus); o.Remainder%m == s.Remainder%m {
				return o.Table
			}
		}
	}
	return 0
}

// Add records a partition with the given slots in t, which must be a clone. Without slots it is the default partition.
func Add(t *catalog.Table, id catalog.ID, slots []catalog.PartitionSlot) {
	p := *t.Partitioning
	p.Slots = slices.Concat(p.Slots, slots)
	slices.SortFunc(p.Slots, compareSlots)
	p.Slots = slices.CompactFunc(p.Slots, func(a, b catalog.PartitionSlot) bool { return compareSlots(a, b) == 0 })
	if len(slots) == 0 {
		p.Default = id
	}
	t.Partitioning = &p
}

// Remove is the inverse of Add.
func Remove(t *catalog.Table, id catalog.ID) {
	p := *t.Partitioning
	p.Slots = slices.DeleteFunc(slices.Clone(p.Slots), func(s catalog.PartitionSlot) bool { return s.Table == id })
	if p.Default == id {
		p.Default = 0
	}
	if p.Detaching == id {
		p.Detaching = 0
	}
	t.Partitioning = &p
}

// Find returns the partition of t for the values of its key, or 0 if there is none. It may be one that is being
// detached.
func Find(ctx *types.Context, t *catalog.Table, values []types.Datum) (catalog.ID, error) {
	i, err := findSlot(ctx, t, values)
	if err != nil || i < 0 {
		return t.Partitioning.Default, err
	}
	return t.Partitioning.Slots[i].Table, nil
}

// findSlot returns the position of the slot for a key, or -1.
func findSlot(ctx *types.Context, t *catalog.Table, values []types.Datum) (int, error) {
	p := t.Partitioning
	if p.Strategy == catalog.ByHash {
		hash, err := HashKey(ctx, t, values)
		return findRemainder(p.Slots, hash), err
	}
	if p.Strategy == catalog.ByRange && slices.ContainsFunc(values, func(d types.Datum) bool { return d.Null }) {
		return -1, nil
	}
	key, err := encode(t, values)
	if err != nil {
		return -1, err
	}
	i := sort.Search(len(p.Slots), func(i int) bool { return bytes.Compare(p.Slots[i].From, key) > 0 }) - 1
	if i >= 0 && (bytes.Equal(p.Slots[i].From, key) || bytes.Compare(key, p.Slots[i].To) < 0) {
		return i, nil
	}
	return -1, nil
}

// findRemainder searches the slots of each modulus in turn.
func findRemainder(slots []catalog.PartitionSlot, hash uint64) int {
	for first := 0; first < len(slots); {
		m := slots[first].Modulus
		if i, found := slices.BinarySearchFunc(
			slots, catalog.PartitionSlot{Modulus: m, Remainder: hash % m}, compareSlots,
		); found {
			return i
		}
		first = sort.Search(len(slots), func(i int) bool { return slots[i].Modulus > m })
	}
	return -1
}
