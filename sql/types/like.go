package types

import (
	"context"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/pgerror"
)

var errLikeEscape = pgerror.New(pgerror.InvalidEscapeSequence, "LIKE pattern must not end with escape character")

// longText is the length in bytes above which LIKE checks for cancellation while it backtracks. Matching can take
// quadratic time, but shorter strings always finish quickly.
const longText = 256

// Like matches a string against a LIKE pattern whose escape character is a backslash. If bytewise is set, _ matches one
// byte instead of one character.
//
// Like matches from left to right. After a %, it tries the rest of the pattern at each position. It backtracks only to
// the last %, because retrying an earlier one cannot produce a new match. The error is 22025 if it reaches an escape
// character at the end of the pattern.
func Like(ctx context.Context, s, pattern string, bytewise bool) (bool, error) {
	restPattern, restString, back := "", "", false
	for {
		if pattern == "" {
			if s == "" {
				return true, nil
			}
		} else {
			switch c := pattern[0]; {
			case c == '%':
				for pattern != "" && pattern[0] == '%' {
					pattern = pattern[1:]
				}
				if pattern == "" {
					return true, nil
				}
				restPattern, restString, back = pattern, s, true
				continue
			case s == "":
				return false, nil // This is not an error even if the pattern ends in an escape character.
			case c == '_':
				s, pattern = s[characterSize(s, bytewise):], pattern[1:]
				continue
			default:
				if c == '\\' {
					if len(pattern) == 1 {
						e := *errLikeEscape
						return false, &e
					}
					if pattern[1] == s[0] {
						s, pattern = s[1:], pattern[2:]
						continue
					}
				} else if c == s[0] {
					s, pattern = s[1:], pattern[1:]
					continue
				}
			}
		}
		if !back || restString == "" {
			return false, nil
		}
		if len(restString) > longText {
			if err := budget.Check(ctx); err != nil {
				return false, err
			}
		}
		restString = restString[characterSize(restString, bytewise):]
		if c := restPattern[0]; c != '_' && c != '\\' {
			at := strings.IndexByte(restString, c)
			if at < 0 {
				return false, nil
			}
			restString = restString[at:]
		}
		s, pattern = restString, restPattern
	}
}

func characterSize(s string, bytewise bool) int {
	if bytewise || s[0] < utf8.RuneSelf {
		return 1
	}
	_, size := utf8.DecodeRuneInString(s)
	return size
}

// LikeEscape rewrites a pattern that has a different escape character, or none (""), to use a backslash. It returns
// 22025 if escape is longer than one character.
func LikeEscape(pattern, escape string) (string, error) {
	if escape == `\` {
		return pattern, nil
	}
	if utf8.RuneCountInString(escape) > 1 {
		return "", pgerror.New(pgerror.InvalidEscapeSequence, "invalid escape string").
			WithHint("Escape string must be empty or one character.")
	}
	var b strings.Builder
	afterEscape := false
	for i := 0; i < len(pattern); {
		if escape != "" && strings.HasPrefix(pattern[i:], escape) && !afterEscape {
			b.WriteByte('\\')
			i += len(escape)
			afterEscape = true
			continue
		}
		if pattern[i] == '\\' && !afterEscape {
			b.WriteByte('\\')
		}
		b.WriteByte(pattern[i])
		i++
		for i < len(pattern) && !utf8.RuneStart(pattern[i]) {
			b.WriteByte(pattern[i])
			i++
		}
		afterEscape = false
	}
	return b.String(), nil
}
