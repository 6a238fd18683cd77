package ltree

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Word matches single labels. Without modifiers, it matches only the label Text.
type Word struct {
	Text string
	// ByParts (%) matches each part of Text, between underscores, with any part of the label. IgnoreCase is the
	// modifier @, and Prefix is *.
	ByParts, IgnoreCase, Prefix bool
}

func (w Word) String() string {
	text := w.Text
	for i, set := range []bool{w.ByParts, w.IgnoreCase, w.Prefix} {
		if set {
			text += "%@*"[i : i+1]
		}
	}
	return text
}

// Matches reports whether the word matches a label.
func (w Word) Matches(label string) bool {
	text := w.Text
	if w.IgnoreCase {
		text, label = strings.ToLower(text), strings.ToLower(label)
	}
	matches := func(label string) bool { return label == text || (w.Prefix && strings.HasPrefix(label, text)) }
	if !w.ByParts {
		return matches(label)
	}
	isUnderscore := func(c rune) bool { return c == '_' }
	parts := strings.FieldsFunc(label, isUnderscore)
	for _, text = range strings.FieldsFunc(text, isUnderscore) {
		if !slices.ContainsFunc(parts, matches) {
			return false
		}
	}
	return true
}

// modifiers reads the modifiers that follow a label.
func (r *reader) modifiers(label string) Word {
	marks := r.span(func(c rune) bool { return strings.ContainsRune("%@*", c) })
	return Word{label, strings.Contains(marks, "%"), strings.Contains(marks, "@"), strings.Contains(marks, "*")}
}

// Item is the part of a pattern between two dots. It matches from Low to High consecutive labels, each of which
// matches one of Words or, if Negated is set, none of them. Without Words, which is written *, any label matches.
type Item struct {
	Words     []Word
	Negated   bool
	Low, High int
	// counted is set if the numbers were written.
	counted bool
}

// Pattern is a value of the type lquery. It must match a whole path.
type Pattern []Item

// ParsePattern parses an lquery. The errors are 42601, 42622 for a long label, and 54000 for a large number.
func ParsePattern(text string) (Pattern, error) {
	if n := Levels(text); n > MaxLevels {
		return nil, pgerror.Newf(pgerror.ProgramLimitExceeded,
			"number of lquery items (%d) exceeds the maximum allowed (%d)", n, MaxLevels)
	}
	r := &reader{kind: "lquery", text: text}
	var p Pattern
	for more := true; more; more = r.accept('.') {
		item, err := r.item()
		if err != nil {
			return nil, err
		}
		p = append(p, item)
	}
	if !r.done() {
		return nil, r.unexpected()
	}
	return p, nil
}

func (r *reader) item() (item Item, err error) {
	item.High = MaxLevels
	if !r.accept('*') {
		item.Low, item.High, item.Negated = 1, 1, r.accept('!')
		if item.Words, err = r.words(item.Negated); err != nil {
			return item, err
		}
	}
	item.counted = r.accept('{')
	if !item.counted {
		return item, nil
	}
	low, written, err := r.number("Low", 0)
	item.Low, item.High = low, low
	if err != nil {
		return item, err
	}
	if r.accept(',') {
		before := *r
		if item.High, _, err = r.number("High", MaxLevels); err != nil {
			return item, err
		} else if item.Low > item.High {
			return item, pgerror.New(pgerror.Syntax, "lquery syntax error").WithDetail(
				"Low limit (%d) is greater than high limit (%d), at character %d.", low, item.High, before.position())
		}
	} else if !written {
		return item, r.unexpected()
	}
	if !r.accept('}') {
		return item, r.unexpected()
	}
	return item, nil
}

func (r *reader) words(negated bool) (words []Word, _ error) {
	for more := true; more; more = r.accept('|') {
		label := r.label()
		if label == "" && (!negated || len(words) > 0) {
			return nil, r.unexpected()
		}
		end := *r
		words = append(words, r.modifiers(label))
		switch {
		case !r.done() && !strings.Contains("|{.", r.text[r.at:r.at+1]):
			return nil, r.unexpected()
		case label == "":
			return nil, pgerror.Newf(pgerror.Syntax, "lquery syntax error at character %d", end.position()).
				WithDetail("Empty labels are not allowed.")
		}
		if err := end.checkLength(label); err != nil {
			return nil, err
		}
	}
	return words, nil
}

// number reads the named limit of a quantifier. It returns omitted if there are no digits.
func (r *reader) number(name string, omitted int) (n int, written bool, _ error) {
	before := *r
	digits := r.span(func(c rune) bool { return c >= '0' && c <= '9' })
	if digits == "" {
		return omitted, false, nil
	}
	n, _ = strconv.Atoi(digits)
	if n > MaxLevels {
		return 0, true, pgerror.New(pgerror.ProgramLimitExceeded, "lquery syntax error").WithDetail(
			"%s limit (%d) exceeds the maximum allowed (%d), at character %d.", name, n, MaxLevels, before.position())
	}
	return n, true, nil
}

// String returns the canonical text.
func (p Pattern) String() string {
	items := make([]string, len(p))
	for i, item := range p {
		items[i] = item.labels() + item.quantifier()
	}
	return strings.Join(items, ".")
}

func (item Item) labels() string {
	if item.Words == nil {
		return "*"
	}
	words := make([]string, len(item.Words))
	for i, w := range item.Words {
		words[i] = w.String()
	}
	if item.Negated {
		words[0] = "!" + words[0]
	}
	return strings.Join(words, "|")
}

func (item Item) quantifier() string {
	switch unbounded := item.High == MaxLevels; {
	case !item.counted, item.Words == nil && item.Low == 0 && unbounded:
		return ""
	case item.Low == item.High:
		return fmt.Sprintf("{%d}", item.Low)
	case item.Low == 0 && unbounded:
		return "{,}"
	case item.Low == 0:
		return fmt.Sprintf("{,%d}", item.High)
	case unbounded:
		return fmt.Sprintf("{%d,}", item.Low)
	}
	return fmt.Sprintf("{%d,%d}", item.Low, item.High)
}

func (item Item) matches(limiter limit.Limiter, label string) bool {
	isMatch := func(w Word) bool { return w.matchesUnlessStopped(limiter, label) }
	return item.Words == nil || slices.ContainsFunc(item.Words, isMatch) != item.Negated
}

// matchesUnlessStopped is Matches for a loop. Matching by parts takes time for the product of both lengths.
func (w Word) matchesUnlessStopped(limiter limit.Limiter, label string) bool {
	return (!w.ByParts || limiter.Interrupted() == nil) && w.Matches(label)
}

// Matches reports whether the pattern matches a path. It takes time in proportion to the product of their lengths, and
// fails only if the limiter stops it.
func (p Pattern) Matches(limiter limit.Limiter, path string) (bool, error) {
	labels := Labels(path)
	// reached[n] is set if the items so far can match the first n labels. before[n] counts the set entries below n.
	reached, before := make([]bool, len(labels)+1), make([]int, len(labels)+2)
	reached[0] = true
	for _, item := range p {
		for n, is := range reached {
			before[n+1] = before[n]
			if is {
				before[n+1]++
			}
		}
		run := 0 // the number of consecutive labels before n that match the item
		for n := range reached {
			if err := limiter.Interrupted(); err != nil {
				return false, err
			}
			if n > 0 && before[n] > 0 && item.matches(limiter, labels[n-1]) {
				run++
			} else {
				run = 0
			}
			first, last := n-min(run, item.High), n-item.Low
			reached[n] = first <= last && before[last+1] > before[first]
		}
	}
	return reached[len(labels)], limiter.Interrupted()
}
