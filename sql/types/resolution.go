package types

import "slices"

// Resolution has the properties of a database that affect how calls and common types are resolved. Its methods are like
// the functions of the same names, which use the zero value.
type Resolution struct {
	// Casts lists the implicit casts that CREATE CAST has defined, as the OIDs of their source and target types.
	Casts [][2]OID
	// Collation is the default collation.
	Collation *Collation
}

// coerces reports whether a value of type from converts to type to implicitly.
func (r Resolution) coerces(from, to *T) bool {
	if canCoerce(from, to, ImplicitCast) || slices.Contains(r.Casts, [2]OID{from.OID, to.OID}) {
		return true
	}
	return isTrueArray(from) && isTrueArray(to) && slices.Contains(r.Casts, [2]OID{from.Elem.OID, to.Elem.OID})
}

// ResolveOperator chooses among the operators defined, which users or extensions have defined, and, if builtIn is set,
// those of pg_catalog. The Bound for a user-defined operator has a Routine, but the caller must supply its
// implementation. The error is 42883 if no operator fits, and 42725 if the choice is ambiguous.
func (r Resolution) ResolveOperator(defined []*Overload, builtIn bool, name string, left, right *T) (*Bound, error) {
	onlyBuiltIn := builtIn && len(r.Casts) == 0 && len(defined) == 0
	if onlyBuiltIn && !right.OID.IsOfExtension() && (left == nil || !left.OID.IsOfExtension()) {
		return r.ResolveBuiltInOperator(name, left, right)
	}
	args := []*T{left, right}
	if left == nil {
		args = args[1:]
	}
	if builtIn {
		defined = slices.Concat(defined, operatorsByName[name])
	}
	return r.resolveOperator(defined, name, args)
}

// HasCast reports whether pg_cast has a built-in cast between two types.
func HasCast(from, to OID) bool {
	_, ok := casts[typePair{from, to}]
	return ok
}
