package keys

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// The colocated indexes of a database form a group, and their first column is called the tenant. Ranges divide a group
// by tenants instead of by indexes, so that all entries of one tenant lie in one range:
//
//	key      0x04 0xfe <database> <table> <index> <columns>
//	address  0x04 0xfe <database> <8 zero bytes>  <columns>
//
// Data is stored and scanned in the order of its keys, but it belongs to the range that contains its address. The
// bounds of ranges are addresses. An address is also a key, whose address is itself, and so is every key outside of
// groups. See docs/design/colocation.md.
const (
	colocatedMarker = 0xfe // sorts after all table IDs
	groupLength     = 2 + 4
	colocatedLength = groupLength + 4 + 4
)

// ColocatedMin separates the other keys of tables from the groups, which end before TableMax.
var ColocatedMin = []byte{TablePrefix, colocatedMarker}

// Group returns the prefix of the keys and addresses of a database's colocated indexes. It is their first address.
func Group(databaseID uint32) []byte {
	return binary.BigEndian.AppendUint32([]byte{TablePrefix, colocatedMarker}, databaseID)
}

// ColocatedIndex returns the prefix of all keys of a colocated index.
func ColocatedIndex(databaseID, tableID, indexID uint32) []byte {
	table := binary.BigEndian.AppendUint32(Group(databaseID), tableID)
	return slices.Clip(binary.BigEndian.AppendUint32(table, indexID))
}

// GroupOf returns the prefix of the group that contains a key, or nil if there is none. The result aliases key.
func GroupOf(key []byte) []byte {
	if len(key) < groupLength || key[1] != colocatedMarker || key[0] != TablePrefix {
		return nil
	}
	return key[:groupLength:groupLength]
}

// ColocatedIndexOf returns the prefix of the colocated index that contains a key, or nil if there is none. A key of a
// group that is too short to name an index belongs to the one that follows it. The result may alias key.
func ColocatedIndexOf(key []byte) []byte {
	switch {
	case GroupOf(key) == nil:
		return nil
	case len(key) >= colocatedLength:
		return key[:colocatedLength:colocatedLength]
	}
	padded := make([]byte, colocatedLength)
	copy(padded, key)
	return padded
}

// ColocatedSpan returns the span of the keys for which ColocatedIndexOf returns index.
func ColocatedSpan(index []byte) (start, end []byte) {
	length := max(groupLength, len(bytes.TrimRight(index, "\x00")))
	return index[:length:length], PrefixEnd(index)
}

// ColocatedColumns returns the columns in a key or an address of a group. It is nil if there are none, and for any
// other key. A bound that has columns divides its group.
func ColocatedColumns(key []byte) []byte {
	if len(key) <= colocatedLength || GroupOf(key) == nil {
		return nil
	}
	return key[colocatedLength:]
}

// Address returns the address of a key, which determines its range. The result may alias key.
func Address(key []byte) []byte {
	switch {
	case GroupOf(key) == nil:
		return key
	case ColocatedColumns(key) == nil:
		return GroupOf(key)
	}
	address := bytes.Clone(key)
	clear(address[groupLength:colocatedLength])
	return address
}

// CompareAddresses is bytes.Compare(Address(a), Address(b)), but does not allocate.
func CompareAddresses(a, b []byte) int {
	if group := GroupOf(a); group != nil && bytes.HasPrefix(b, group) {
		a, b = ColocatedColumns(a), ColocatedColumns(b)
	}
	return bytes.Compare(a, b)
}

// MayShareSpan reports whether one request may have a span from a to b. Such a span must not enter or leave a colocated
// index, because it could then meet the same ranges again in each of 2^64 possible indexes.
func MayShareSpan(a, b []byte) bool { return bytes.Equal(ColocatedIndexOf(a), ColocatedIndexOf(b)) }

// TenantOf returns the first address of the tenant to which a key belongs. If there is none, it returns Address(key).
func TenantOf(key []byte) []byte {
	address, columns := Address(key), ColocatedColumns(key)
	rest, _, err := DecodeVarintAscending(columns)
	if err != nil {
		rest, err = SkipBytes(columns)
	}
	if err != nil {
		return address
	}
	return slices.Clip(address[:len(address)-len(rest)])
}
