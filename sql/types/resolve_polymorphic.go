package types

import (
	"github.com/cairndb/cairn/sql/pgerror"
)

// IsPolymorphic reports whether t is a polymorphic pseudo-type, such as anyelement.
func (t *T) IsPolymorphic() bool {
	switch t.OID {
	case AnyRangeOID, AnyMultirangeOID, AnyElementOID, AnyArrayOID, AnyNonArrayOID, AnyEnumOID, AnyCompatibleOID,
		AnyCompatibleArrayOID, AnyCompatibleNonArrayOID:
		return true
	}
	return false
}

func mismatch(format string, args ...any) *pgerror.Error {
	return pgerror.Newf(pgerror.DatatypeMismatch, format, args...)
}

// errUnknownPolymorphic means that all arguments that could determine a polymorphic type are untyped literals. The
// function still counts as a match during overload resolution.
var errUnknownPolymorphic = mismatch("could not determine polymorphic type because input has type unknown")

// polymorphism holds the concrete types that a signature's polymorphic types have in one call.
type polymorphism struct {
	element, compatible *T
	array               *T // the type of anyarray, if an argument determines it
	ranges              *T // the type of anyrange, if an argument determines it
}

// resolve returns the concrete type for a declared type, or nil if the call does not determine it.
func (p polymorphism) resolve(declared *T) *T {
	element := p.element
	switch declared.OID {
	case AnyElementOID, AnyNonArrayOID, AnyEnumOID:
		return element
	case AnyCompatibleOID, AnyCompatibleNonArrayOID:
		return p.compatible
	case AnyCompatibleArrayOID:
		element = p.compatible
	case AnyRangeOID:
		return p.ranges
	case AnyMultirangeOID:
		if p.ranges == nil {
			return nil
		}
		return p.ranges.Multirange
	case AnyArrayOID:
		if p.array != nil {
			return p.array
		}
	default:
		return declared
	}
	if element == nil {
		return nil
	}
	return arrayOfElement(element)
}

// arrayOfElement returns the array type with the given element type. Unlike ArrayTypeOf, it returns nil for an element
// that is itself an array.
func arrayOfElement(element *T) *T {
	if element.Family == ArrayFamily && !element.IsVector() {
		return nil
	}
	return ArrayTypeOf(element.WithTypmod(-1))
}

// resolvePolymorphic infers polymorphic types from the actual argument types, like PostgreSQL's
// enforce_generic_type_consistency. It returns the concrete argument types, followed by the result type unless ret is
// nil.
func resolvePolymorphic(declared, actual []*T, ret *T) (concrete []*T, err error) {
	p, err := inferPolymorphism(declared, actual)
	if err != nil {
		return nil, err
	}
	concrete = make([]*T, len(declared), len(declared)+1)
	for i, d := range declared {
		concrete[i] = p.resolve(d)
		if concrete[i] == nil {
			return nil, errUnknownPolymorphic
		}
		if d.IsPolymorphic() && concrete[i].OID == actual[i].OID {
			concrete[i] = actual[i]
		}
	}
	if ret != nil {
		r := p.resolve(ret)
		if r == nil {
			return nil, errUnknownPolymorphic
		}
		concrete = append(concrete, r)
	}
	return concrete, nil
}

func inferPolymorphism(declared, actual []*T) (polymorphism, error) {
	var p polymorphism
	var array *T
	var compatible []*T
	simple, compatibles, nonArray := false, false, false
	for i, d := range declared {
		a := actual[i]
		unknown := a.OID == UnknownOID
		switch d.OID {
		case AnyElementOID, AnyNonArrayOID, AnyEnumOID:
			simple = true
			nonArray = nonArray || d.OID == AnyNonArrayOID
			if unknown {
				continue
			}
			if d.OID == AnyEnumOID && !a.IsEnum() {
				return p, mismatch("type matched to anyenum is not an enum type: %s", a.SQLName)
			}
			if p.element != nil && p.element.OID != a.OID {
				return p, mismatch("arguments declared \"%s\" are not all alike", "anyelement").
					WithDetail("%s versus %s", p.element.SQLName, a.SQLName)
			}
			p.element = a.WithTypmod(-1)
		case AnyArrayOID:
			simple = true
			if unknown {
				continue
			}
			if array != nil && array.OID != a.OID {
				return p, mismatch("arguments declared \"%s\" are not all alike", "anyarray").
					WithDetail("%s versus %s", array.SQLName, a.SQLName)
			}
			array = a
		case AnyRangeOID, AnyMultirangeOID:
			if simple = true; unknown {
				continue
			}
			if err := p.inferRange(d, a); err != nil {
				return p, err
			}
		case AnyCompatibleOID, AnyCompatibleNonArrayOID:
			compatibles = true
			if !unknown {
				compatible = append(compatible, a)
			}
			if d.OID == AnyCompatibleNonArrayOID && isTrueArray(a) {
				return p, mismatch("type matched to anycompatiblenonarray is an array type: %s", a.SQLName)
			}
		case AnyCompatibleArrayOID:
			compatibles = true
			if unknown {
				continue
			}
			if !isTrueArray(a) {
				return p, mismatch("argument declared %s is not an array but type %s", "anycompatiblearray", a.SQLName)
			}
			compatible = append(compatible, a.Elem)
		}
	}
	if simple {
		if array != nil {
			if !isTrueArray(array) {
				return p, mismatch("argument declared %s is not an array but type %s", "anyarray", array.SQLName)
			}
			if p.element != nil && p.element.OID != array.Elem.OID {
				return p, mismatch("argument declared %s is not consistent with argument declared %s", "anyarray",
					"anyelement").
					WithDetail("%s versus %s", array.SQLName, p.element.SQLName)
			}
			p.element, p.array = array.Elem.WithTypmod(-1), array.WithTypmod(-1)
		}
		if p.ranges != nil {
			if p.element != nil && p.element.OID != p.ranges.Subtype.OID {
				return p, mismatch("argument declared %s is not consistent with argument declared %s", "anyrange",
					"anyelement").
					WithDetail("%s versus %s", p.ranges.SQLName, p.element.SQLName)
			}
			p.element = p.ranges.Subtype
		}
		if p.element == nil {
			return p, errUnknownPolymorphic
		}
		if nonArray && isTrueArray(p.element) {
			return p, mismatch("type matched to anynonarray is an array type: %s", p.element.SQLName)
		}
	}
	if compatibles {
		if len(compatible) == 0 {
			p.compatible = Text
			return p, nil
		}
		t, err := UnifyTypes("", compatible)
		if err != nil {
			return p, err
		}
		p.compatible = t.WithTypmod(-1)
		for i, d := range declared {
			if a := actual[i]; a.OID != UnknownOID && d.IsPolymorphic() {
				if concrete := p.resolve(d); concrete == nil ||
					!canCoerce(a, concrete, ImplicitCast) && isCompatible(d) {
					return p, mismatch("arguments of anycompatible family cannot be cast to a common type")
				}
			}
		}
	}
	return p, nil
}

// inferRange processes an argument that is declared as anyrange or anymultirange.
func (p *polymorphism) inferRange(declared, actual *T) error {
	r := actual
	switch {
	case actual.Family != declared.Family:
		kind := "range"
		if declared.OID == AnyMultirangeOID {
			kind = "multirange"
		}
		return mismatch("argument declared %s is not a %s type but type %s", declared.SQLName, kind, actual.SQLName)
	case declared.OID == AnyMultirangeOID:
		r = actual.Subtype
	}
	if p.ranges != nil && p.ranges.OID != r.OID {
		return mismatch("arguments declared \"%s\" are not all alike", declared.SQLName).
			WithDetail("%s versus %s", p.ranges.SQLName, r.SQLName)
	}
	p.ranges = r
	return nil
}

func isCompatible(t *T) bool {
	return t.OID == AnyCompatibleOID || t.OID == AnyCompatibleArrayOID || t.OID == AnyCompatibleNonArrayOID
}
