package mysqltypes

import (
	"errors"
	"regexp"
	"regexp/syntax"
	"strings"
	"sync"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// patternFunctions are LIKE and the regular expressions of section 14.8.2.
var patternFunctions = []function{
	{"like", "ss|s", aBoolean, func(c *call) types.Datum {
		return types.Bool(c.characters(0, 1).like(c.text(0), c.text(1), c.optionalText(2, `\`)))
	}, plain},
	{"regexp_like", "ss|s", aBoolean, func(c *call) types.Datum { return types.Bool(c.regexp(2).MatchString(c.text(0))) }, plain},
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

// like goes back only to the last %, so it takes the product of the lengths at most.
func (in characters) like(s, pattern, escape string) bool {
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
		case again:
			againText = againText[len(in.next(againText)):]
			s, pattern = againText, againPattern
		default:
			return false
		}
	}
	return strings.Trim(pattern, "%") == ""
}

// LikeBounds returns strings between which all lie that match a pattern, by bytes and in
// types.Insensitive: low ≤ s < high. false: the pattern doesn't begin so that there are any.
func LikeBounds(pattern string) (low, high string, ok bool) {
	for i := 0; i < len(pattern) && pattern[i] >= ' ' && pattern[i] <= '~' && !strings.ContainsRune(`%_\`, rune(pattern[i])); i++ {
		// These have a successor that is the same in both orders.
		if c := pattern[i]; c|0x20 >= 'a' && c|0x20 < 'z' || c >= '0' && c < '9' {
			low, high, ok = pattern[:i+1], pattern[:i]+string(rune(c+1)), true
		}
	}
	return low, high, ok
}

// maxPatterns bounds how many regular expressions are kept compiled.
const maxPatterns = 256

var patterns = struct {
	sync.Mutex
	compiled map[string]*regexp.Regexp // guarded by the mutex
}{compiled: map[string]*regexp.Regexp{}}

var matchesNothing = regexp.MustCompile(`[^\x00-\x{10FFFF}]`)

// regexp compiles the second argument, with the match type that is at a place.
func (c *call) regexp(matchType int) *regexp.Regexp {
	insensitive, flags := c.characters(0, 1).insensitive, ""
	for _, letter := range c.optionalText(matchType, "") {
		switch letter {
		case 'c', 'i':
			insensitive = letter == 'i'
		case 'm':
			flags += "(?m)"
		case 'n':
			flags += "(?s)"
		case 'u':
		default:
			c.fail(Error(1210, pgerror.InvalidParameterValue, "Incorrect match type '%c'", letter))
		}
	}
	if insensitive {
		flags += "(?i)"
	}
	compiled, err := compilePattern(flags + c.text(1))
	if e, ok := errors.AsType[*syntax.Error](err); ok && (e.Code == syntax.ErrInvalidPerlOp || e.Code == syntax.ErrInvalidEscape || e.Code == syntax.ErrInvalidNamedCapture) {
		c.fail(pgerror.Unsupported(clipped(e.Expr) + " in a regular expression"))
	}
	if err != nil {
		c.fail(Error(3688, pgerror.InvalidRegularExpression, "%s", clipped(err.Error())))
		return matchesNothing
	}
	return compiled
}

func compilePattern(pattern string) (*regexp.Regexp, error) {
	patterns.Lock()
	compiled := patterns.compiled[pattern]
	patterns.Unlock()
	if compiled != nil {
		return compiled, nil
	}
	compiled, err := regexp.Compile(pattern)
	if err != nil {
		return nil, err
	}
	patterns.Lock()
	defer patterns.Unlock()
	if len(patterns.compiled) == maxPatterns {
		clear(patterns.compiled)
	}
	patterns.compiled[pattern] = compiled
	return compiled, nil
}

// matches returns where the first argument matches, with its groups. At a place of the arguments
// stands from where on, and behind it which occurrence is wanted; 0 is all.
func (c *call) matches(pattern *regexp.Regexp, place int, standardOccurrence int64) [][]int {
	s, from, in := c.text(0), c.optionalInteger(place, 1), c.characters(0)
	if from < 1 || from > in.count(s)+1 {
		c.fail(Error(3686, pgerror.InvalidParameterValue, "Index out of bounds in regular expression search"))
		return nil
	}
	skipped := len(in.first(s, from-1))
	all := pattern.FindAllStringSubmatchIndex(s[skipped:], -1)
	for _, groups := range all {
		for i := range groups {
			if groups[i] >= 0 {
				groups[i] += skipped
			}
		}
	}
	if n := max(c.optionalInteger(place+1, standardOccurrence), standardOccurrence); n > 0 {
		return all[min(n-1, int64(len(all))):min(n, int64(len(all)))]
	}
	return all
}

var groupReference = regexp.MustCompile(`\$(\d)`)

func regexpReplace(c *call) types.Datum {
	s, pattern, with := c.text(0), c.regexp(5), groupReference.ReplaceAllString(c.text(2), "$${$1}")
	var out []byte
	done := 0
	for _, groups := range c.matches(pattern, 3, 0) {
		if out = pattern.ExpandString(append(out, s[done:groups[0]]...), with, s, groups); !c.hasRoom(int64(len(out))) {
			break
		}
		done = groups[1]
	}
	return c.string(string(out) + s[done:])
}
