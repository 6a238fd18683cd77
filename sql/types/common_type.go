package types

import (
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
)

// UnifyTypes returns the common type of the alternatives of UNION, CASE, VALUES, COALESCE, ARRAY, GREATEST or IN
// (PostgreSQL manual, section 10.5). For CASE, the caller passes the ELSE branch first. If all types are unknown, the
// result is text. A modifier or domain is kept only if all alternatives share it.
//
// context names the construct in errors, as in 42804 "UNION types integer and text cannot be matched" and 42846 "UNION
// could not convert type uuid to json".
func UnifyTypes(context string, ts []*T) (*T, error) { return Resolution{}.UnifyTypes(context, ts) }

// UnifyTypes returns the common type of alternatives. The error is 42804 or 42846 if there is none, and 42P21 if
// explicit collations conflict.
func (r Resolution) UnifyTypes(context string, ts []*T) (*T, error) {
	t, err := r.commonType(context, ts)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(ts, func(u *T) bool { return u.Domain != t.Domain }) {
		t = t.AsDomain(nil)
	}
	if t.OID == RecordOID &&
		slices.ContainsFunc(ts, func(u *T) bool { return u.OID != UnknownOID && !sameShape(t, u) }) {
		t = Record
	}
	inputs := make([]*T, len(ts))
	for i, u := range ts {
		inputs[i] = collationInput(u, t)
	}
	collated, err := r.commonCollation(inputs)
	if err != nil {
		return nil, err
	}
	return t.WithDialect(nil).resultCollatedAs(collated, inputs...), nil
}

func sameShape(t, u *T) bool {
	return slices.EqualFunc(t.Fields, u.Fields, func(f, g Field) bool {
		return f.Type.OID == g.Type.OID && sameShape(f.Type, g.Type)
	})
}

func (r Resolution) commonType(context string, ts []*T) (*T, error) {
	if len(ts) == 0 {
		return Text, nil
	}
	result := ts[0]
	sameTypmod := true
	for _, t := range ts {
		sameTypmod = sameTypmod && t.OID == ts[0].OID && t.Typmod == ts[0].Typmod
	}
	if sameTypmod && result.OID != UnknownOID {
		return result, nil
	}
	for _, t := range ts[1:] {
		switch {
		case t.OID == UnknownOID || t.OID == result.OID:
		case result.OID == UnknownOID:
			result = t
		case t.Category != result.Category:
			if context == "" {
				return nil, mismatch("arguments of anycompatible family cannot be cast to a common type")
			}
			return nil, mismatch("%s types %s and %s cannot be matched", context, result.SQLName, t.SQLName)
		case !result.Preferred && r.coerces(result, t) && !r.coerces(t, result):
			result = t
		}
	}
	if result.OID == UnknownOID {
		return Text, nil
	}
	for _, t := range ts {
		if !r.coerces(t, result) {
			if context == "" {
				return nil, mismatch("arguments of anycompatible family cannot be cast to a common type")
			}
			return nil, pgerror.Newf(pgerror.CannotCoerce, "%s could not convert type %s to %s", context, t.SQLName,
				result.SQLName)
		}
	}
	return result.WithTypmod(-1), nil
}
