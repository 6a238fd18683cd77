package types

import (
	"errors"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
)

// IsPolymorphic reports whether t is a polymorphic pseudo-type, such as anyelement.
func (t *T) IsPolymorphic() bool {
	switch t.OID {
	case AnyRangeOID, AnyMultirangeOID, AnyElementOID, AnyArrayOID, AnyNonArrayOID, AnyEnumOID, AnyCompatibleOID,
		AnyCompatibleArrayOID, AnyCompatibleNonArrayOID, AnyCompatibleRangeOID, AnyCompatibleMultirangeOID:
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

// isUndetermined reports whether err says that a call does not determine a polymorphic type.
func isUndetermined(err error) bool {
	e, ok := errors.AsType[*pgerror.Error](err)
	return ok && strings.HasPrefix(e.Message, "could not ")
}

// polymorphism holds the concrete types that a signature's polymorphic types have in one call.
type polymorphism struct {
	element, compatible *T
	array               *T // the type of anyarray, if an argument determines it
	ranges              *T // the type of anyrange, if an argument determines it
	compatibleRange     *T // the type of anycompatiblerange, if an argument determines it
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
	case AnyCompatibleRangeOID:
		return p.compatibleRange
	case AnyCompatibleMultirangeOID:
		if p.compatibleRange == nil {
			return nil
		}
		return p.compatibleRange.Multirange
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

// undetermined returns the error for a declared type for which resolve has returned nil.
func (p polymorphism) undetermined(declared *T) error {
	element := p.element
	if declared.IsCompatibleFamily() {
		element = p.compatible
	}
	switch {
	case declared.Family == RangeFamily || declared.Family == MultirangeFamily:
		return mismatch("could not determine polymorphic type %s because input has type unknown", declared.SQLName)
	case declared.Family == ArrayFamily && element != nil:
		return pgerror.Newf(pgerror.UndefinedObject, "could not find array type for data type %s", element.SQLName)
	}
	return errUnknownPolymorphic
}

// arrayOfElement returns the array type with the given element type. Unlike ArrayTypeOf, it returns nil for an element
// that is itself an array.
func arrayOfElement(element *T) *T {
	if element.Family == ArrayFamily && !element.IsVector() {
		return nil
	}
	return ArrayTypeOf(unmodified(element))
}

// unmodified returns a type without its modifier. A domain, or an array of one, stays as it is, because the modifier is
// a part of the domain's definition.
func unmodified(t *T) *T {
	if t.Domain != 0 || (t.Elem != nil && t.Elem.Domain != 0) {
		return t
	}
	return t.WithTypmod(-1)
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
			return nil, p.undetermined(d)
		}
		if d.IsPolymorphic() && concrete[i].OID == actual[i].OID {
			concrete[i] = actual[i]
		}
	}
	if ret != nil {
		r := p.resolve(ret)
		if r == nil {
			return nil, p.undetermined(ret)
		}
		concrete = append(concrete, r)
	}
	return concrete, nil
}

func inferPolymorphism(declared, actual []*T) (p polymorphism, err error) {
	if err := p.inferCompatible(declared, actual); err != nil {
		return p, err
	}
	return p, p.inferSimple(declared, actual)
}

// inferSimple processes the arguments of the family of anyelement, which must agree exactly.
func (p *polymorphism) inferSimple(declared, actual []*T) error {
	present, nonArray := false, false
	for i, d := range declared {
		if !d.IsPolymorphic() || d.IsCompatibleFamily() {
			continue
		}
		a := actual[i]
		present, nonArray = true, nonArray || d.OID == AnyNonArrayOID
		switch {
		case a.OID == UnknownOID:
		case d.OID == AnyArrayOID:
			if p.array != nil && p.array.OID != a.OID {
				return notAlike(d, p.array, a)
			}
			p.array = unmodified(a.AsDomain(nil))
		case d.OID == AnyRangeOID || d.OID == AnyMultirangeOID:
			if err := inferRange(&p.ranges, d, a); err != nil {
				return err
			}
		case d.OID == AnyEnumOID && !a.IsEnum():
			return mismatch("type matched to anyenum is not an enum type: %s", a.SQLName)
		case p.element != nil && p.element.OID != a.OID:
			return notAlike(AnyElement, p.element, a)
		default:
			p.element = unmodified(a)
		}
	}
	inconsistent := func(declared string, t *T) error {
		return mismatch("argument declared %s is not consistent with argument declared %s", declared, "anyelement").
			WithDetail("%s versus %s", t.SQLName, p.element.SQLName)
	}
	if p.array != nil {
		if !isTrueArray(p.array) {
			return mismatch("argument declared %s is not an array but type %s", "anyarray", p.array.SQLName)
		}
		if p.element != nil && p.element.OID != p.array.Elem.OID {
			return inconsistent("anyarray", p.array)
		}
		p.element = unmodified(p.array.Elem)
	}
	if p.ranges != nil {
		if p.element != nil && p.element.OID != p.ranges.Subtype.OID {
			return inconsistent("anyrange", p.ranges)
		}
		p.element = p.ranges.Subtype
	}
	switch {
	case present && p.element == nil:
		return errUnknownPolymorphic
	case nonArray && isTrueArray(p.element):
		return mismatch("type matched to anynonarray is an array type: %s", p.element.SQLName)
	}
	return nil
}

// inferCompatible processes the arguments of the family of anycompatible, which are converted to a common type.
func (p *polymorphism) inferCompatible(declared, actual []*T) error {
	var elements []*T
	for i, d := range declared {
		if !d.IsCompatibleFamily() {
			continue
		}
		p.compatible = Text
		switch a := actual[i]; {
		case a.OID == UnknownOID:
		case d.OID == AnyCompatibleArrayOID && !isTrueArray(a):
			return mismatch("argument declared %s is not an array but type %s", "anycompatiblearray", a.SQLName)
		case d.OID == AnyCompatibleArrayOID:
			elements = append(elements, a.Elem)
		case d.OID == AnyCompatibleRangeOID || d.OID == AnyCompatibleMultirangeOID:
			if err := inferRange(&p.compatibleRange, d, a); err != nil {
				return err
			}
			elements = append(elements, p.compatibleRange.Subtype)
		case d.OID == AnyCompatibleNonArrayOID && isTrueArray(a):
			return mismatch("type matched to anycompatiblenonarray is an array type: %s", a.SQLName)
		default:
			elements = append(elements, a)
		}
	}
	if len(elements) == 0 {
		return nil
	}
	t, err := UnifyTypes("", elements)
	if err != nil {
		return err
	}
	p.compatible = unmodified(t)
	if r := p.compatibleRange; r != nil && r.Subtype.OID != t.OID {
		return mismatch("anycompatiblerange type %s does not match anycompatible type %s", r.SQLName, t.SQLName)
	}
	for i, d := range declared {
		if a := actual[i]; a.OID != UnknownOID && d.IsCompatibleFamily() {
			if concrete := p.resolve(d); concrete == nil || !canCoerce(a, concrete, ImplicitCast) {
				return mismatch("arguments of anycompatible family cannot be cast to a common type")
			}
		}
	}
	return nil
}

func notAlike(declared, first, second *T) error {
	return mismatch("arguments declared \"%s\" are not all alike", declared.SQLName).
		WithDetail("%s versus %s", first.SQLName, second.SQLName)
}

// inferRange processes an argument that is declared as a polymorphic range or multirange. inferred holds the range type
// of the argument's family, or nil if no earlier argument has determined it.
func inferRange(inferred **T, declared, actual *T) error {
	r, kind := actual.AsDomain(nil), "range"
	if declared.Family == MultirangeFamily {
		r, kind = actual.Subtype, "multirange"
	}
	if actual.Family != declared.Family {
		return mismatch("argument declared %s is not a %s type but type %s", declared.SQLName, kind, actual.SQLName)
	}
	if *inferred != nil && (*inferred).OID != r.OID {
		return notAlike(declared, *inferred, r)
	}
	*inferred = r
	return nil
}

// IsCompatibleFamily reports whether t is anycompatible or one of the polymorphic types that are derived from it.
func (t *T) IsCompatibleFamily() bool {
	switch t.OID {
	case AnyCompatibleOID, AnyCompatibleArrayOID, AnyCompatibleNonArrayOID, AnyCompatibleRangeOID,
		AnyCompatibleMultirangeOID:
		return true
	}
	return false
}
