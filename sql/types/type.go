package types

import (
	"github.com/cairndb/cairn/sql/types/declaration"
)

// OID is a PostgreSQL object identifier.
type OID uint32

// Family says how the values of a type are represented in a Datum and in a vector (sql/types/vector). Many types share
// a family.
type Family uint8

// The type families.
const (
	UnknownFamily Family = iota // an untyped literal or NULL, represented like BytesFamily
	BoolFamily                  // Datum.I is 0 or 1
	// IntFamily uses Datum.I, for example for the integer types, oid, date (days since 2000-01-01), time (microseconds
	// since midnight), and timestamp and timestamptz (microseconds since 2000-01-01 UTC, with MinInt64 and MaxInt64 as
	// ±infinity).
	IntFamily
	FloatFamily // Datum.I holds the bits of a float64, even for float4
	// BytesFamily uses Datum.S, for example for the string types, bytea, uuid (16 bytes), json (its text) and jsonb
	// (its text in PostgreSQL's output form).
	BytesFamily
	DecimalFamily    // Datum.Ref is an *apd.Decimal, immutable
	IntervalFamily   // Datum.Ref is an *IntervalValue, immutable
	ArrayFamily      // Datum.Array returns an *Array, immutable
	TupleFamily      // Datum.Ref is a *Tuple, immutable
	RangeFamily      // Datum.Ref is a *Range, immutable
	MultirangeFamily // Datum.Ref is a *Multirange, immutable
	VoidFamily
)

// T is a SQL type with its modifiers. Types are immutable. Built-in types without modifiers are variables of this
// package and can be compared by pointer. In general, use Equal or compare OIDs.
type T struct {
	OID    OID
	Family Family
	// Name is PostgreSQL's internal name ("int4"), as in pg_type.typname.
	Name string
	// SQLName is what format_type and \d print ("integer"), without modifiers.
	SQLName string
	// Typmod is PostgreSQL's type modifier, -1 for none: varchar(10) has 14,
	// numeric(10,2) has (10<<16|2)+4, timestamp(3) has 3.
	Typmod int32
	// Size is pg_type.typlen: the size in bytes, or -1 for a variable-length type.
	Size int16
	// Category and Preferred drive the resolution of operators and functions
	// (pg_type.typcategory, typispreferred).
	Category  byte
	Preferred bool
	// Elem is the element type of an array, nil otherwise.
	Elem *T
	// ArrayOID is the type of arrays of this type, 0 if there is none.
	ArrayOID OID
	// Subtype is the bound type of a range type, or the range type of a multirange type, and nil otherwise. Multirange
	// is the multirange type of a range type.
	Subtype, Multirange *T
	// Fields are the columns of a TupleFamily type, nil for an anonymous record.
	Fields []Field
	// SortKey maps a value of the bytes family to the bytes that are used to compare it, hash it and encode it in keys.
	// It is nil if those are the value's own bytes, or if the type has special rules. A collation cuts its keys off at
	// sortkey.MaxKeyBytes.
	SortKey func(value string) string
	// Domain is the OID of the domain that a column was declared with, or 0. All other fields describe the base type,
	// so only code that assigns values needs to consult it.
	Domain OID
	// DomainName names that domain. It is nil if Domain is 0.
	DomainName *DomainName
	// Schema is the schema of an enum or composite type, and empty for other types.
	Schema string
	// Enum has the labels of an enum type, and is nil for other types.
	Enum *Enum
	// Collation orders strings, including those in an array. Nil sorts by bytes. ExplicitCollation is set if
	// it comes from a COLLATE clause in the expression rather than from a column.
	Collation         *Collation
	ExplicitCollation bool
	// Base is set for a type of an extension, but not for its array type.
	Base *BaseType
	// OrderedKeys is set if a value is encoded in keys by Order.Key. See catalog.IndexColumn.OrderedKeys.
	OrderedKeys bool
	// Dialect is the type that the value has in another dialect, such as MySQL's ENUM, or nil. It passes with a column
	// through subqueries, CTEs and views, and affects only how that dialect binds expressions. Equal ignores it.
	Dialect *declaration.Type
}

// Field is a column of a composite type.
type Field struct {
	Name string
	Type *T
	// ID identifies the field in all versions of a named row type. It is 0 in an anonymous record.
	ID uint32
}

// DomainName identifies a domain. Values never have a domain as their type, only its base type.
type DomainName struct {
	OID, ArrayOID         OID
	Schema, Name, SQLName string
}
