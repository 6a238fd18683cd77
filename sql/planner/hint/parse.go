package hint

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const (
	spaces     = " \t\r\n\f\v"
	delimiters = spaces + `()"`
	// maxWords limits the words and parentheses of one hint, and maxHints the hints of a statement.
	maxWords, maxHints = 512, 1000
	// These limit the number of regular expressions in a Set, and the bytes and the instructions of each.
	maxPatterns, maxPatternSize = 64, 256
)

// Parse reads the contents of a statement's hint comments, of which only the first counts. It returns nil if there are
// none. Whatever it cannot use becomes a hint of the kind Invalid.
func Parse(comments ...string) *Set {
	if len(comments) == 0 {
		return nil
	}
	s, p := &Set{}, &parser{rest: comments[0]}
	if len(p.rest) > MaxBytes {
		s.List, p.rest = []Hint{invalid(p.rest, fmt.Sprintf("the hints are longer than %d bytes", MaxBytes))}, ""
	}
	for p.skipSpace(); p.rest != ""; p.skipSpace() {
		if len(s.List) == maxHints {
			s.List = append(s.List, invalid(p.rest, fmt.Sprintf("a statement can have at most %d hints", maxHints)))
			break
		}
		s.List = append(s.List, p.hint())
	}
	s.dropOverridden()
	if len(comments) > 1 {
		s.List = append(s.List, invalid(comments[1], "only the first hint comment of a statement is read"))
	}
	return s
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

func invalid(text, problem string) Hint {
	const shownBytes = 100
	if len(text) > shownBytes {
		text = strings.ToValidUTF8(text[:shownBytes], "") + "…"
	}
	return Hint{Text: oneLine(text), Problem: problem}
}

// dropOverridden invalidates each hint that is followed by one of the same kind about the same subject.
func (s *Set) dropOverridden() {
	seen := map[string]bool{}
	for i, h := range slices.Backward(s.List) {
		subject := fmt.Sprintf("%d %q %q", h.Kind, h.Name, slices.Sorted(slices.Values(h.Relations)))
		if seen[subject] && h.Kind != Invalid {
			s.List[i] = invalid(h.Text, "a later hint overrides it")
		}
		seen[subject] = true
	}
}

type parser struct {
	rest            string
	words, patterns int
}

// term is a word or, if that is empty, a list in parentheses.
type term struct {
	word string
	list []term
}

func (p *parser) skipSpace() { p.rest = strings.TrimLeft(p.rest, spaces) }

func (p *parser) take(prefix string) (found bool) {
	p.rest, found = strings.CutPrefix(p.rest, prefix)
	return found
}

func (p *parser) term() (t term, _ error) {
	p.skipSpace()
	p.words++
	switch {
	case p.words > maxWords:
		return t, errors.New("the hint has too many arguments")
	case p.take("("):
		for p.skipSpace(); !p.take(")"); p.skipSpace() {
			element, err := p.term()
			if err != nil {
				return t, err
			}
			t.list = append(t.list, element)
		}
		return t, nil
	case p.take(`"`):
		var parts []string
		for more := true; more; more = p.take(`"`) {
			part, rest, closed := strings.Cut(p.rest, `"`)
			if !closed {
				return t, errors.New("a quoted name is not terminated")
			}
			parts, p.rest = append(parts, part), rest
		}
		t.word = strings.Join(parts, `"`)
	default:
		end := strings.IndexAny(p.rest, delimiters)
		if end < 0 {
			end = len(p.rest)
		}
		t.word, p.rest = p.rest[:end], p.rest[end:]
	}
	if t.word == "" {
		return t, errors.New("a name or a parenthesis is missing")
	}
	return t, nil
}

// hint reads the next hint. After a syntax error it skips all that follow.
func (p *parser) hint() Hint {
	text := p.rest
	p.words = 0
	var arguments term
	keyword, err := p.term()
	if err == nil {
		arguments, err = p.term()
	}
	if err == nil && (keyword.word == "" || arguments.word != "") {
		err = errors.New("a hint is a keyword with arguments in parentheses")
	}
	if err != nil {
		p.rest = ""
		return invalid(text, "syntax error: "+err.Error())
	}
	h := Hint{Text: oneLine(text[:len(text)-len(p.rest)])}
	if err := p.interpret(&h, strings.ToLower(keyword.word), arguments.list); err != nil {
		return invalid(h.Text, err.Error())
	}
	if len(slices.Compact(slices.Sorted(slices.Values(h.Relations)))) < len(h.Relations) {
		return invalid(h.Text, "it names a relation twice")
	}
	if len(h.Relations) < 2 && (h.Kind == Join || h.Kind == Leading || h.Kind == Rows) {
		return invalid(h.Text, "it needs at least two relations")
	}
	return h
}

func (p *parser) interpret(h *Hint, keyword string, arguments []term) error {
	if keyword == "leading" && len(arguments) == 1 {
		h.Kind, h.Directed = Leading, true
		return h.addPair(arguments[0])
	}
	var words []string
	for _, a := range arguments {
		words = append(words, a.word)
	}
	if len(words) == 0 || slices.Contains(words, "") {
		return errors.New("its arguments must be a list of words")
	}
	switch keyword {
	case "leading":
		h.Kind, h.Relations = Leading, words
		for i := 1; i < len(words); i++ {
			h.Steps = append(h.Steps, Step{0, i, i + 1})
		}
	case "rows":
		last := words[len(words)-1]
		n, err := strconv.ParseFloat(last[1:], 64)
		if err != nil || math.IsNaN(n) || math.IsInf(n, 0) || !strings.Contains("#+-*", last[:1]) {
			return errors.New("its last argument must be a number after #, +, - or *")
		}
		h.Kind, h.Relations, h.operator, h.operand = Rows, words[:len(words)-1], last[0], n
	case "set":
		if len(words) != 2 {
			return errors.New("it needs a parameter and a value")
		}
		h.Kind, h.Name, h.Value = Setting, strings.ToLower(words[0]), words[1]
	case "fallback":
		if len(words) != 1 {
			return errOneRelation
		}
		h.Kind, h.Relations = Fallback, words
	case "tidscan", "notidscan", "parallel", "memoize", "nomemoize", "disableindex":
		return errors.New("this kind of hint is not supported by Cairn")
	default:
		return p.method(h, keyword, words)
	}
	return nil
}

var errOneRelation = errors.New("it takes one relation and nothing else")

func (h *Hint) addPair(t term) error {
	if t.word != "" {
		h.Relations = append(h.Relations, t.word)
		return nil
	}
	if len(t.list) != 2 {
		return errors.New("each inner pair of parentheses must hold two sides")
	}
	begin := len(h.Relations)
	if err := h.addPair(t.list[0]); err != nil {
		return err
	}
	middle := len(h.Relations)
	err := h.addPair(t.list[1])
	h.Steps = append(h.Steps, Step{begin, middle, len(h.Relations)})
	return err
}

// method interprets a hint of the kind Scan or Join.
func (p *parser) method(h *Hint, keyword string, words []string) error {
	keyword, h.Negated = strings.CutPrefix(keyword, "no")
	keyword, hasPatterns := strings.CutSuffix(keyword, "regexp")
	for m, name := range methodNames {
		if strings.EqualFold(name, keyword) {
			h.Method = m
		}
	}
	takesIndexes := h.Method&(IndexScan|IndexOnlyScan|BitmapScan) != 0 && !h.Negated
	switch {
	case h.Method == 0 || (hasPatterns && !takesIndexes):
		return errors.New("its keyword is unknown")
	case h.Method >= NestLoop:
		h.Kind, h.Relations = Join, words
		return nil
	case len(words) > 1 && !takesIndexes:
		return errOneRelation
	}
	h.Kind, h.Relations = Scan, words[:1]
	if !hasPatterns {
		h.Indexes = words[1:]
		return nil
	}
	for _, word := range words[1:] {
		pattern, err := p.compile(word)
		if err != nil {
			return err
		}
		h.patterns = append(h.patterns, pattern)
	}
	return nil
}

func (p *parser) compile(pattern string) (*regexp.Regexp, error) {
	p.patterns++
	if p.patterns > maxPatterns || len(pattern) > maxPatternSize {
		return nil, errors.New("the regular expressions are too many or too large")
	}
	// Without these, the cost of compiling is proportional to the length.
	if strings.Contains(pattern, "(?") || strings.Contains(pattern, "{") ||
		strings.Contains(strings.ToLower(pattern), `\p`) {
		return nil, errors.New("a regular expression cannot have flags, counted repetitions or Unicode classes")
	}
	return regexp.Compile(pattern)
}
