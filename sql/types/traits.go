package types

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// The planner and the executor treat a call specially only because of its function's declaration: its Comparison, its
// Meaning or its Traits. They never look at a name, because box * point is no multiplication, and the sum of vectors is
// not exact. A function that declares nothing is called as often and in the order that the query says.
//
// TestTraits in test/sql/answers checks the declarations on boundary values.

// A Meaning says what a function computes, for the rules that replace it by something else.
type Meaning uint8

// The meanings. Most functions have none, which is zero.
const (
	// These are the arithmetic of integers, floats and numerics.
	Add Meaning = iota + 1
	Subtract
	Multiply
	Divide
	Modulo

	// These match their first argument against the pattern that is their second.
	LikeMatch
	ILikeMatch
	RegexpMatch
	StartsWith

	// These are aggregates.
	Count
	Sum
	Average
	Min
	Max

	// ByteLength is the length of a text or a bytea in bytes.
	ByteLength
	// IntegerSeries yields the integers from its first argument to its second.
	IntegerSeries
	// ArrayElements yields the elements of its only argument, an array.
	ArrayElements
	// Now is a time that is fixed for the statement.
	Now
	// SpatialOverlap is true only if two shapes meet or are near each other.
	SpatialOverlap
	// NextValue advances one sequence. If its first argument is a regclass, that is the sequence.
	NextValue
	// RowSecurityCheck raises an error unless its argument is true. It is volatile so that it stays in its place.
	RowSecurityCheck
	// ExpiryCutoff is the latest time at which a row of a table with row TTL has expired.
	ExpiryCutoff
	// KeyToTID computes the ctid of a row from its primary key.
	KeyToTID
	// TimedSample is a method of TABLESAMPLE whose argument limits the milliseconds instead of the rows.
	TimedSample
	// RowPosition is a window function whose result is the position of the row or of its first peer.
	RowPosition
	// Lead and Lag return a value of the row that lies after or before the current one by their second argument, or 1.
	Lead
	Lag

	// These compare the bytes of two strings, whatever their collation.
	BytesLess
	BytesLessOrEqual
	BytesGreater
	BytesGreaterOrEqual

	// Subnet is true only if its first argument lies within the network that is its second. Supernet is the reverse.
	Subnet
	Supernet
)

// Traits is a set of properties of a function.
type Traits uint32

const (
	// Total functions accept all arguments. The next three have just one kind of error: a result that is out of range,
	// or an invalid first or second argument, such as a unit or a divisor. They can be combined. Any other function may
	// fail for any row, and so is not computed for rows that the query would have filtered out.
	Total Traits = 1 << iota
	Overflows
	ChecksFirstArgument
	ChecksSecondArgument

	// RetrySafe is for a volatile function after which the session may retry a statement. If it is missing, the result
	// can be error 40001, but never a repeated effect.
	RetrySafe
	// Stateless is for a volatile function if no other call can observe when or how often it was called. The result of
	// a function that ShowsClock reveals when it was called.
	Stateless
	ShowsClock
	// ChangesSettings is for a function that can change a setting other than by running a query.
	ChangesSettings
	// FixedInStatement is for a stable function whose result cannot change during a statement, whatever else that does.
	FixedInStatement
	// ReadsOnlySettings is for a stable function that needs nothing from the session but its settings and its times.
	ReadsOnlySettings
	// UsesPrivileges is for a function that checks the caller's privileges other than by running a query.
	UsesPrivileges
	// CastsToText is for a function that PostgreSQL defines in SQL, by casting its arguments to text.
	CastsToText
	// FillsRows is for a function that computes the fields of a row type, and leaves their domains unchecked.
	FillsRows
	// Expensive is for a function that takes about a hundred times as long as an operator, as a user-defined one does.
	Expensive

	// IgnoresOrder is for an aggregate whose result does not depend on the order of its rows, except for rounding and
	// for the choice among equal values.
	IgnoresOrder
	// Combines is for an aggregate that gives the same result for all rows as for its results for parts of them.
	Combines
	// KeepsRows is for an aggregate whose state holds all of its input.
	KeepsRows
	// ZeroWithoutRows is for an aggregate whose result for no rows is 0. For any other one with traits, that is NULL.
	ZeroWithoutRows
	// LooksOnlyBack is for a window function that ignores the rows after the peers of the current one.
	LooksOnlyBack

	// These are for functions that search within strings, which a nondeterministic collation does not define.
	SearchesLike
	SearchesILike
	SearchesRegexp
	SearchesSubstring
)

// Has reports whether the function has at least one of the traits.
func (o *Overload) Has(traits Traits) bool { return o.Traits&traits != 0 }

// A Declaration gives a meaning and traits to the functions in a list, which is separated by white space. An item is
//
//   - the name in PostgreSQL's source of the function behind an operator, such as int4pl;
//   - a signature, such as length(text); or
//   - the name of a function, which stands for all its overloads, but never for an operator.
//
// The Declaration of an Extension applies only to its members, and the others only to the functions of pg_catalog.
type Declaration struct {
	Meaning   Meaning
	Traits    Traits
	Functions string
}

// declared has the declarations by item. The item for a member begins with the name of its extension and a period.
var declared = addDeclared(map[string]Declaration{}, "", declarations)

func addDeclared(byItem map[string]Declaration, prefix string, list []Declaration) map[string]Declaration {
	for _, d := range list {
		for item := range strings.FieldsSeq(d.Functions) {
			earlier := byItem[prefix+item]
			byItem[prefix+item] = Declaration{
				Meaning: cmp.Or(d.Meaning, earlier.Meaning), Traits: d.Traits | earlier.Traits,
			}
		}
	}
	return byItem
}

// declarationItems returns the items that stand for o in a declaration.
func (o *Overload) declarationItems() []string {
	var prefix string
	if e := o.OID.Extension(); e != nil {
		prefix = e.Name + "."
	}
	if o.IsOperator() {
		return []string{prefix + o.Procedure}
	}
	arguments := make([]string, len(o.Args))
	for i, t := range o.Args {
		arguments[i] = t.Name
	}
	return []string{prefix + o.Procedure, prefix + o.Name, prefix + o.Name + "(" + strings.Join(arguments, ",") + ")"}
}

// addDeclarations completes a function that is being registered.
func (o *Overload) addDeclarations() {
	for _, item := range o.declarationItems() {
		d := declared[item]
		o.Meaning, o.Traits = cmp.Or(o.Meaning, d.Meaning), o.Traits|d.Traits
	}
}

// StrayDeclarations returns the items of declarations that stand for no registered function.
func StrayDeclarations() []string {
	stray := maps.Clone(declared)
	for _, o := range slices.Concat(allFunctions, allOperators) {
		for _, item := range o.declarationItems() {
			delete(stray, item)
		}
	}
	return slices.Sorted(maps.Keys(stray))
}

// ofNumbers returns the functions behind an arithmetic operator for all pairs of integers and of floats.
func ofNumbers(suffix string) (list string) {
	const prefixes = "int2 int24 int28 int4 int42 int48 int8 int82 int84 float4 float48 float8 float84"
	for prefix := range strings.FieldsSeq(prefixes) {
		list += prefix + suffix + " "
	}
	return list
}
