package opt

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// isPattern reports whether c is LIKE, a regular expression match or ^@, any of which may require a fixed prefix.
func isPattern(c plan.Scalar) bool {
	call, ok := c.(*plan.Call)
	matches := []types.Meaning{types.LikeMatch, types.RegexpMatch, types.StartsWith}
	return ok && slices.Contains(matches, call.Function.Meaning)
}

// prefixKind says what a pattern requires of the text after its fixed prefix.
type prefixKind uint8

const (
	nothingAfter prefixKind = iota
	anythingAfter
	patternAfter
)

// fixedPrefix returns the text with which all matches of a pattern begin.
func fixedPrefix(operator types.Meaning, pattern string) (string, prefixKind) {
	switch operator {
	case types.LikeMatch:
		return likePrefix(pattern)
	case types.RegexpMatch:
		return regexpPrefix(pattern)
	}
	return pattern, anythingAfter
}

func likePrefix(pattern string) (string, prefixKind) {
	var prefix strings.Builder
	for i := 0; i < len(pattern); i++ {
		switch c := pattern[i]; {
		case pattern[i:] == "%":
			return prefix.String(), anythingAfter
		case c == '%', c == '_':
			return prefix.String(), patternAfter
		case pattern[i:] == `\`:
			return "", patternAfter // The pattern is invalid, which evaluating it reports.
		case c == '\\':
			i++
		}
		prefix.WriteByte(pattern[i])
	}
	return prefix.String(), nothingAfter
}

// regexpPrefix recognizes ASCII characters without a special meaning after an initial ^.
func regexpPrefix(pattern string) (string, prefixKind) {
	rest, anchored := strings.CutPrefix(pattern, "^")
	if !anchored || strings.Contains(rest, "|") {
		return "", patternAfter
	}
	end := strings.IndexFunc(rest, func(c rune) bool {
		return c < ' ' || c > '~' || strings.ContainsRune(`\.[](){}*+?^$`, c)
	})
	if end < 0 {
		return rest, anythingAfter
	}
	// A quantifier, which may follow a comment in parentheses, can make the last character optional.
	if end > 0 && strings.IndexByte("*?{(", rest[end]) >= 0 {
		end--
	}
	return rest[:end], patternAfter
}

// isPrefix reports whether the pattern match c has a constant pattern that requires nothing but a prefix or a value.
func isPrefix(c plan.Scalar) bool {
	call := c.(*plan.Call)
	k, ok := call.Arguments[1].(*plan.Constant)
	if !ok {
		return false
	}
	_, kind := fixedPrefix(call.Function.Meaning, k.Value.S)
	return kind != patternAfter
}

// constrainPattern derives a range from the fixed prefix of a pattern. For example, LIKE 'abc%' gives ['abc', 'abd').
func constrainPattern(x *plan.Call, column *plan.Variable) *constraint {
	k, ok := x.Arguments[1].(*plan.Constant)
	isPadded := column.T.OID == types.BPCharOID
	isString := plan.IsText(column.T) || column.T.OID == types.NameOID || isPadded
	if !ok || k.Value.Null || !isString || column.T.Collation.IsNondeterministic() {
		return nil
	}
	constant := func(s string) plan.Scalar { return &plan.Constant{Value: types.String(s), T: column.T.WithTypmod(-1)} }
	prefix, kind := fixedPrefix(x.Function.Meaning, k.Value.S)
	if isPadded {
		// A pattern sees the trailing spaces, whereas an index ignores them, also in its bounds.
		prefix = prefix[:strings.IndexFunc(prefix+" ", func(c rune) bool { return c <= ' ' })]
	} else if kind == nothingAfter {
		return &constraint{column: column.ID, equal: []plan.Scalar{constant(prefix)}, exact: true}
	}
	if prefix == "" {
		return nil
	}
	if column.T.Collation.IsLinguistic() {
		low, high, ok := column.T.Collation.Rules.PrefixRange(prefix)
		if !ok {
			return nil
		}
		return &constraint{
			column: column.ID, low: &plan.Bound{Value: constant(low), Inclusive: true},
			high: &plan.Bound{Value: constant(high)},
		}
	}
	c := &constraint{column: column.ID, low: &plan.Bound{Value: constant(prefix), Inclusive: true}}
	next := []byte(prefix)
	for len(next) > 0 && next[len(next)-1] >= 0x7f {
		next = next[:len(next)-1]
	}
	if len(next) > 0 {
		next[len(next)-1]++
		c.high = &plan.Bound{Value: constant(string(next))}
	}
	return c
}
