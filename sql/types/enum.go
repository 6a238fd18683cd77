package types

import (
	"slices"
	"strconv"

	"github.com/cairndb/cairn/sql/pgerror"
)

// EnumLabel is a value of an enum type.
type EnumLabel struct {
	OID  OID    `json:"oid"` // in pg_enum
	Name string `json:"name"`
	// Rank represents the value in datums and in storage, and defines the order. It is never given to another label of
	// the type, so renaming a label changes no rows.
	Rank int64 `json:"rank"`
	// Uncommitted is set for a label that ALTER TYPE has added in the current transaction.
	Uncommitted bool `json:"-"`
}

// Enum holds the labels of an enum type, as one version of the catalog defines them. It is immutable.
type Enum struct {
	Labels []EnumLabel // in order
	// LateLabel returns the name of the label with a given rank, if that label was added after this version of the
	// catalog and so is missing from Labels. A row with such a label can become visible just before this node learns of
	// the ALTER TYPE. LateLabel may be nil.
	LateLabel func(rank int64) (string, bool)
}

// IsEnum reports whether t is an enum type.
func (t *T) IsEnum() bool { return t.Category == 'E' }

// EnumValue returns the datum of one of t's labels. As in PostgreSQL, a label cannot be used in the transaction that
// adds it to an older type (55P04).
func EnumValue(t *T, l EnumLabel) (Datum, error) {
	if l.Uncommitted {
		return DNull, pgerror.Newf(pgerror.UnsafeNewEnumValue, "unsafe use of new value \"%s\" of enum type %s",
			l.Name, t.SQLName).
			WithHint("New enum values must be committed before they can be used.")
	}
	return Int(l.Rank), nil
}

func parseEnum(t *T, text string) (Datum, error) {
	if i := slices.IndexFunc(t.Enum.Labels, func(l EnumLabel) bool { return l.Name == text }); i >= 0 {
		return EnumValue(t, t.Enum.Labels[i])
	}
	return DNull, pgerror.Newf(pgerror.InvalidTextRepresentation, "invalid input value for enum %s: \"%s\"",
		t.SQLName, text)
}

func appendEnum(b []byte, t *T, rank int64) []byte {
	e := t.Enum
	if i, ok := slices.BinarySearchFunc(e.Labels, rank, func(l EnumLabel, rank int64) int {
		return compareInts(l.Rank, rank)
	}); ok {
		return append(b, e.Labels[i].Name...)
	}
	if e.LateLabel != nil {
		if name, ok := e.LateLabel(rank); ok {
			return append(b, name...)
		}
	}
	return strconv.AppendInt(b, rank, 10)
}
