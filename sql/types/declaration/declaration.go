// Package declaration defines what descriptors record about columns and views that were declared in a dialect other
// than PostgreSQL's. Each such column also has an ordinary type, in which its values are stored:
//
//	TINYINT UNSIGNED ─→ int2, and Type{Name: "tinyint", Unsigned: true}
//
// The core keeps these records, dumps them, and passes them along with values. Only the dialect interprets them (see
// sql/mysql). They are stored as JSON, and are immutable.
package declaration

import "slices"

// Type is the type of a column as it was declared.
type Type struct {
	// Name is the canonical lower-case name, such as "int", "mediumtext" or "enum".
	Name string `json:"name"`
	// Length is the first number in parentheses. Scale is the second, or the fractional seconds precision.
	Length   int      `json:"length,omitempty"`
	Scale    int      `json:"scale,omitempty"`
	Unsigned bool     `json:"unsigned,omitempty"`
	Members  []string `json:"members,omitempty"` // for ENUM and SET
}

var integers = []string{"tinyint", "smallint", "mediumint", "int", "bigint"}

// HasMembers reports whether t, which may be nil, is an ENUM or a SET.
func (t *Type) HasMembers() bool { return t != nil && len(t.Members) > 0 }

// IsUnsignedInteger reports whether t, which may be nil, is an integer type with UNSIGNED.
func (t *Type) IsUnsignedInteger() bool {
	return t != nil && t.Unsigned && slices.Contains(integers, t.Name)
}

// IsYear reports whether t, which may be nil, is YEAR.
func (t *Type) IsYear() bool { return t != nil && t.Name == "year" }

// AffectsExpressions reports whether values of t, which may be nil, mean more than those of its storage type.
func (t *Type) AffectsExpressions() bool {
	return t.HasMembers() || t.IsUnsignedInteger() || t.IsYear()
}

// Column holds the attributes of a column definition that its storage type does not capture.
type Column struct {
	// Type has an empty name if the storage type describes the column fully.
	Type Type `json:"type"`
	// Spelling is the column's name in its original case.
	Spelling string `json:"spelling,omitempty"`
	// Default and Generated are the expressions as written, for SHOW. A literal default is its quoted value.
	Default   string `json:"default,omitempty"`
	Generated string `json:"generated,omitempty"`
	// OnUpdate is ON UPDATE CURRENT_TIMESTAMP: the column gets the statement's time when another column of its row
	// changes.
	OnUpdate bool `json:"onUpdate,omitempty"`
}

// View is a CREATE VIEW statement, and what it has meant.
type View struct {
	// Text is empty if only Reads is known, as for a view of PostgreSQL's dialect.
	Text string `json:"text"`
	// Mode has the flags with which the dialect has parsed Text.
	Mode uint16 `json:"mode,omitempty"`
	// Columns are the names of the query's own columns, to which a * has been expanded.
	Columns []string `json:"columns"`
	// Reads has the names that the view used when it was last orphaned.
	Reads []Read `json:"reads,omitempty"`
}

// Read is a relation or one of its columns. Meaning is equal for two types if the dialect converts their values alike.
// For anything else, such as a function, a Read has only the OID in Object.
type Read struct {
	Schema   string `json:"schema"`
	Relation string `json:"relation"`
	Column   string `json:"column,omitempty"`
	Meaning  string `json:"meaning,omitempty"`
	Object   uint32 `json:"object,omitempty"`
}

// HasSameNames reports whether two reads differ at most in their meaning.
func (r Read) HasSameNames(other Read) bool {
	other.Meaning = r.Meaning
	return r == other
}
