package mysqltypes

import (
	"errors"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// patternFunctions are LIKE and the regular expressions of section 14.8.2.
var patternFunctions = []function{
	{"like", "ss|s", aBoolean, func(c *call) types.Datum {
		return types.Bool(c.characters(0, 1).like(c, c.text(0), c.text(1), c.optionalText(2, `\`)))
	}, isLike},
	{"regexp_like", "ss|s", aBoolean, func(c *call) types.Datum {
		found, err := c.regexp(2).find(c.ctx, c.text(0), 0)
		return c.checked(types.Bool(found != nil), err)
	}, plain},
	{"regexp_instr", "ss|iiis", anInteger, func(c *call) types.Datum {
		s, found := c.text(0), c.matches(c.regexp(5), 2, 1)
		if len(found) == 0 {
			return types.Int(0)
		}
		return types.Int(1 + c.characters(0).count(s[:found[0][c.optionalInteger(4, 0)&1]]))
	}, plain},
	{"regexp_substr", "ss|iis", likeFirst, func(c *call) types.Datum {
		if found := c.matches(c.regexp(4), 2, 1); len(found) > 0 {
			return types.String(c.text(0)[found[0][0]:found[0][1]])
		}
		return types.DNull
	}, plain},
	{"regexp_replace", "sss|iis", likeFirst, regexpReplace, plain},
}

// like implements LIKE. It backtracks only to the last %, so its time is at most the product of the two lengths.
func (in characters) like(c *call, s, pattern, escape string) bool {
	var againText, againPattern string
	again := false
	for s != "" {
		wanted, size := "", 0
		if pattern != "" {
			wanted = in.next(pattern)
			size = len(wanted)
		}
		literal := wanted == escape && size < len(pattern)
		if literal {
			wanted = in.next(pattern[size:])
			size += len(wanted)
		}
		switch next := in.next(s); {
		case wanted == "%" && !literal:
			pattern = pattern[size:]
			again, againText, againPattern = true, s, pattern
		case wanted == "_" && !literal, wanted != "" && in.same(next, wanted):
			s, pattern = s[len(next):], pattern[size:]
		case again && !c.stops():
			againText = againText[len(in.next(againText)):]
			s, pattern = againText, againPattern
		default:
			return false
		}
	}
	return strings.Trim(pattern, "%") == ""
}

// likeBounds implements types.Overload.MatchBounds for LIKE, which may ignore case.
func likeBounds(text, patternType *types.T, pattern string) (low, high string, ok bool) {
	hasOtherOrder := text.Collation.IsLinguistic() && text.Collation != types.Insensitive
	if ClassOf(patternType) != String || patternType.ExplicitCollation || hasOtherOrder {
		return "", "", false
	}
	for i := 0; i < len(pattern) && pattern[i] >= ' ' && pattern[i] <= '~' &&
		!strings.ContainsRune(`%_\`, rune(pattern[i])); i++ {
		// The upper bound is the prefix with its last character incremented. That is only valid for a-y, A-Y and 0-8,
		// whose successor is the same in bytewise and in case-insensitive order.
		if c := pattern[i]; (c|0x20 >= 'a' && c|0x20 < 'z') || (c >= '0' && c < '9') {
			low, high, ok = pattern[:i+1], pattern[:i]+string(rune(c+1)), true
		}
	}
	return low, high, ok
}

var matchesNothing = &pattern{Regexp: regexp.MustCompile(`[^\x00-\x{10FFFF}]`)}

// regexp compiles the second argument. matchType is the index of the argument that holds the flags.
func (c *call) regexp(matchType int) *pattern {
	insensitive, flags := c.characters(0, 1).insensitive, ""
	for _, letter := range c.optionalText(matchType, "") {
		switch letter {
		case 'c', 'i':
			insensitive = letter == 'i'
		case 'm':
			flags = "(?m)" + strings.ReplaceAll(flags, "(?m)", "")
		case 'n':
			flags = "(?s)" + strings.ReplaceAll(flags, "(?s)", "")
		case 'u':
		default:
			c.fail(Error(1210, pgerror.InvalidParameterValue, "Incorrect match type '%c'", letter))
			return matchesNothing
		}
	}
	if insensitive {
		flags += "(?i)"
	}
	compiled, err := compilePattern(c.ctx, flags+c.text(1))
	switch e, isSyntax := errors.AsType[*syntax.Error](err); {
	case err == nil:
		return compiled
	case !isSyntax:
		c.fail(err)
	case e.Code == syntax.ErrInvalidPerlOp || e.Code == syntax.ErrInvalidEscape ||
		e.Code == syntax.ErrInvalidNamedCapture:
		c.fail(pgerror.Unsupported(clipped(e.Expr) + " in a regular expression"))
	default:
		c.fail(Error(3688, pgerror.InvalidRegularExpression, "%s", clipped(err.Error())))
	}
	return matchesNothing
}

// matches searches the call's first argument for p, and returns the byte offsets of the selected matches and their
// groups. The parameter place is the index of the SQL argument that gives the start position. The SQL argument after it
// selects the nth match, or all matches if it is 0. standardOccurrence is that argument's default and minimum.
func (c *call) matches(p *pattern, place int, standardOccurrence int64) [][]int {
	s, from, in := c.text(0), c.optionalInteger(place, 1), c.characters(0)
	if from < 1 || from > in.count(s)+1 {
		c.fail(Error(3686, pgerror.InvalidParameterValue, "Index out of bounds in regular expression search"))
		return nil
	}
	skipped := len(in.first(s, from-1))
	wanted, seen := max(c.optionalInteger(place+1, standardOccurrence), standardOccurrence), int64(0)
	var all [][]int
	err := p.each(c.ctx, s[skipped:], func(groups []int) bool {
		seen++
		if seen < wanted {
			return true
		}
		shifted := slices.Clone(groups)
		for i := range shifted {
			if shifted[i] >= 0 {
				shifted[i] += skipped
			}
		}
		all = append(all, shifted)
		const sliceBytes, intBytes = 48, 8
		return wanted == 0 && c.reserve(int64(len(all)*(sliceBytes+intBytes*len(groups))))
	})
	if err != nil {
		c.fail(err)
	}
	return all
}

var groupReference = regexp.MustCompile(`\$(\d)`)

func regexpReplace(c *call) types.Datum {
	if !c.reserve(64 * int64(strings.Count(c.text(2), "$"))) {
		return types.DNull
	}
	s, p, with := c.text(0), c.regexp(5), groupReference.ReplaceAllString(c.text(2), "$${$1}")
	var out []byte
	done := 0
	for _, groups := range c.matches(p, 3, 0) {
		// most is an upper bound on the length of the output after this replacement. Each $n expands to a group, which
		// is no longer than the whole match.
		most := len(out) + groups[0] - done + len(with) + strings.Count(with, "$")*(groups[1]-groups[0])
		if c.stops() || !c.reserve(2*int64(most)) {
			break
		}
		out = p.ExpandString(append(out, s[done:groups[0]]...), with, s, groups)
		if !c.canAllocate(int64(len(out))) {
			break
		}
		done = groups[1]
	}
	return c.string(string(out) + s[done:])
}
