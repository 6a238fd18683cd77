package regex

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ctype"
)

type kind uint8

const (
	characters kind = iota // one character of a class
	sequence
	alternatives
	repetition
	group // a capture group
	reference
	constraint
	lookAround
)

// preference says whether an expression is greedy or non-greedy. A sequence takes the preference of its first part that
// has one.
type preference uint8

const (
	none    preference = 0
	longer  preference = 1
	shorter preference = 2
	mixed              = longer | shorter // only for node.preferences
)

// unbounded is the value of node.most for a repetition without an upper bound, such as * and +.
const unbounded = -1

// node is a node of a pattern's syntax tree.
type node struct {
	kind    kind
	prefers preference
	// preferences is the union of the preferences of the node and all nodes below it.
	preferences preference
	class       class   // for characters
	parts       []*node // for all kinds except characters, reference and constraint
	// least and most are the bounds of a repetition. number identifies the group of a group or back reference.
	least, most, number int
	// groupsBefore and groupsAfter are set for a repetition. They count the capture groups that open before its start
	// and before its end, so the groups inside it are those numbered groupsBefore+1 to groupsAfter.
	groupsBefore, groupsAfter int
	condition                 condition
	// behind and negated distinguish the four kinds of lookaround.
	behind, negated bool
	// captures is set if the node contains capture groups or back references. matcher.assignCaptures must then work out
	// which text each of its parts matched.
	captures bool
	// references is set if the node contains back references.
	references bool
	// split is x{m-1,n-1}x for a repetition x{m,n} with m > 0, if x has capture groups but no back references.
	// PostgreSQL's regcomp.c reads it that way, so the earlier rounds together take as much or as little as the
	// repetition prefers, and the last round can be empty.
	split *node
	// begin and end delimit the node's instructions in the program.
	begin, end int
}

// add appends a part to the node, which inherits its preference unless it already has one.
func (n *node) add(part *node) *node {
	n.parts = append(n.parts, part)
	n.captures = n.captures || part.captures
	n.references = n.references || part.references
	n.prefers = cmp.Or(n.prefers, part.prefers)
	n.preferences |= n.prefers | part.preferences
	return n
}

// condition is a zero-width assertion about a position in the text.
type condition uint8

const (
	textBegins condition = iota
	textEnds
	lineBegins
	lineEnds
	wordBegins
	wordEnds
	wordBoundary
	noWordBoundary
)

// class is a set of characters, stored as pairs of inclusive bounds. After parsing, the ranges are sorted and disjoint.
type class struct {
	ranges  []rune
	negated bool
}

func (c *class) add(low, high rune) { c.ranges = append(c.ranges, low, high) }

func (c *class) contains(r rune) bool {
	i, isBound := slices.BinarySearch(c.ranges, r)
	return (isBound || i%2 == 1) != c.negated
}

// matches is like contains, but can ignore case.
func (c *class) matches(r rune, ignoreCase bool, letters ctype.Letters) bool {
	if len(c.ranges) == 0 { // such as the dot
		return c.negated
	}
	if !ignoreCase {
		return c.contains(r)
	}
	isListed := func(r rune) bool { return c.contains(r) != c.negated }
	return (isListed(r) || letters.IsCaseOfAny(r, isListed)) != c.negated
}

// maximumDepth limits the nesting of parentheses.
const maximumDepth = 1000

// maximumCount is the largest bound in {m,n}.
const maximumCount = 255

type parser struct {
	options Options
	text    string
	at      int
	depth   int
	// groups lists the capture groups opened so far, with group n at index n-1. closed records which have been closed.
	groups []*node
	closed []bool
	// lookaroundDepth is the nesting depth of lookaround constraints, within which parentheses do not capture.
	lookaroundDepth int
	// parts counts the atoms and branches parsed so far, so that a pattern that would exceed maximumProgram
	// instructions is rejected before its whole tree is built.
	parts int
}

func (p *parser) parse(pattern string) (*node, *pgerror.Error) {
	if !utf8.ValidString(pattern) {
		return nil, invalid("invalid multibyte character")
	}
	switch {
	case strings.HasPrefix(pattern, "***="):
		pattern, p.options.Literal = pattern[4:], true
	case strings.HasPrefix(pattern, "***:"):
		pattern = pattern[4:]
	case strings.HasPrefix(pattern, "***"):
		return nil, invalid("invalid regexp (reg version 0.8)")
	}
	if !p.options.Literal {
		var err *pgerror.Error
		if pattern, err = p.embeddedOptions(pattern); err != nil {
			return nil, err
		}
	}
	if p.options.Literal {
		if utf8.RuneCountInString(pattern) > maximumProgram {
			return nil, errTooComplex()
		}
		all := &node{kind: sequence}
		for _, r := range pattern {
			all.parts = append(all.parts, p.character(r))
		}
		return all, nil
	}
	p.text = pattern
	root, err := p.alternatives()
	if err == nil && p.at < len(p.text) {
		err = invalid("parentheses () not balanced")
	}
	return root, err
}

func (p *parser) character(r rune) *node {
	n := &node{kind: characters}
	p.addCharacter(&n.class, r)
	return n
}

// addCharacter adds a single character to a class. If case is ignored, PostgreSQL replaces a character by its uppercase
// and lowercase forms, so a titlecase letter such as ǅ, which is neither, does not match itself.
func (p *parser) addCharacter(c *class, r rune) {
	if p.options.IgnoreCase && p.options.Letters.HasUnicodeClasses() {
		if upper, lower := unicode.ToUpper(r), unicode.ToLower(r); upper != r && lower != r {
			c.add(upper, upper)
			c.add(lower, lower)
			return
		}
	}
	c.add(r, r)
}

// embeddedOptions consumes (?xyz) at the start of a pattern.
func (p *parser) embeddedOptions(pattern string) (string, *pgerror.Error) {
	if !strings.HasPrefix(pattern, "(?") || len(pattern) < 3 || pattern[2] < 'a' || pattern[2] > 'z' {
		return pattern, nil
	}
	end := strings.IndexByte(pattern, ')')
	if end < 0 {
		return pattern, invalid("invalid embedded option")
	}
	for _, c := range pattern[2:end] {
		if known, err := p.options.Set(c); err != nil {
			return pattern, err
		} else if !known {
			return pattern, invalid("invalid embedded option")
		}
	}
	return pattern[end+1:], nil
}

// Set applies a flag letter to the options. It returns false for an unknown flag.
func (o *Options) Set(flag rune) (bool, *pgerror.Error) {
	switch flag {
	case 'i':
		o.IgnoreCase = true
	case 'c':
		o.IgnoreCase = false
	case 'n', 'm':
		o.DotExcludesNewline, o.LineAnchors = true, true
	case 's':
		o.DotExcludesNewline, o.LineAnchors = false, false
	case 'p':
		o.DotExcludesNewline, o.LineAnchors = true, false
	case 'w':
		o.DotExcludesNewline, o.LineAnchors = false, true
	case 'x':
		o.Expanded = true
	case 't':
		o.Expanded = false
	case 'q':
		o.Literal = true
	case 'e':
	case 'b':
		return true, pgerror.Unsupported(`the regular expression option "b"`)
	default:
		return false, nil
	}
	return true, nil
}

// blanks skips comments and, in the expanded syntax, white space.
func (p *parser) blanks() *pgerror.Error {
	for p.at < len(p.text) {
		rest := p.text[p.at:]
		switch {
		case strings.HasPrefix(rest, "(?#"):
			end := strings.IndexByte(rest, ')')
			if end < 0 {
				return invalid("parentheses () not balanced")
			}
			p.at += end + 1
		case p.options.Expanded && strings.IndexByte(" \t\n\r\f\v", rest[0]) >= 0:
			p.at++
		case p.options.Expanded && rest[0] == '#':
			if end := strings.IndexByte(rest, '\n'); end >= 0 {
				p.at += end + 1
			} else {
				p.at = len(p.text)
			}
		default:
			return nil
		}
	}
	return nil
}

// alternatives reads branches up to a closing parenthesis or the end.
func (p *parser) alternatives() (*node, *pgerror.Error) {
	out := &node{kind: alternatives, prefers: longer}
	for {
		branch, err := p.branch()
		if err != nil {
			return nil, err
		}
		out.add(branch)
		if p.at >= len(p.text) || p.text[p.at] != '|' {
			break
		}
		p.at++
	}
	if len(out.parts) == 1 {
		return out.parts[0], nil
	}
	return out, nil
}

func (p *parser) branch() (*node, *pgerror.Error) {
	out := &node{kind: sequence}
	for {
		p.parts++
		if p.parts > maximumProgram {
			return nil, errTooComplex()
		}
		if err := p.blanks(); err != nil {
			return nil, err
		}
		if p.endsBranch() {
			if out.captures {
				out.parts = joinPlainParts(out.parts)
			}
			return out, nil
		}
		before := len(p.groups)
		part, err := p.atom()
		if err != nil {
			return nil, err
		}
		if part, err = p.quantified(part, before); err != nil {
			return nil, err
		}
		out.add(part)
	}
}

func (p *parser) atQuantifier() bool {
	if p.at >= len(p.text) {
		return false
	}
	c := p.text[p.at]
	return strings.IndexByte("*+?", c) >= 0 || (c == '{' && p.digitAt(p.at+1))
}

func (p *parser) endsBranch() bool {
	return p.at >= len(p.text) || p.text[p.at] == '|' || (p.text[p.at] == ')' && p.depth > 0)
}

// joinPlainParts makes one part of each run of parts that have neither captures nor conflicting preferences. As in
// PostgreSQL, the run as a whole takes as much or as little as it prefers: in a?(?:ab)?(b*), it takes all of "ab".
func joinPlainParts(parts []*node) (joined []*node) {
	var run *node
	for _, part := range parts {
		if run == nil {
			run = &node{kind: sequence}
		}
		if part.captures || run.preferences|part.preferences == mixed {
			joined, run = append(joined, part), nil
			continue
		}
		if len(run.parts) == 0 {
			joined = append(joined, run)
		}
		run.add(part)
	}
	return joined
}

// quantified parses the quantifier after an atom, if there is one.
func (p *parser) quantified(atom *node, groupsBefore int) (*node, *pgerror.Error) {
	if err := p.blanks(); err != nil {
		return nil, err
	}
	if p.at >= len(p.text) {
		return atom, nil
	}
	out := &node{
		kind: repetition, most: unbounded, prefers: longer, groupsBefore: groupsBefore, groupsAfter: len(p.groups),
	}
	fixed := false
	switch p.text[p.at] {
	case '*':
	case '+':
		out.least = 1
	case '?':
		out.most = 1
	case '{':
		if !p.digitAt(p.at + 1) {
			return atom, nil
		}
		at := p.at
		if err := p.bounds(out); err != nil {
			return nil, err
		}
		fixed = !strings.Contains(p.text[at:p.at], ",")
	default:
		return atom, nil
	}
	if atom.kind == constraint || atom.kind == lookAround {
		return nil, invalid("quantifier operand invalid")
	}
	p.at++
	if p.at < len(p.text) && p.text[p.at] == '?' {
		out.prefers = shorter
		p.at++
	}
	if fixed {
		// A fixed count {m} has the greediness of its atom. The form {m,m}, which the translation of SIMILAR TO uses,
		// has its own greediness.
		out.prefers = atom.prefers
	}
	if p.atQuantifier() {
		return nil, invalid("quantifier operand invalid")
	}
	if out.most == 0 {
		return &node{kind: sequence}, nil
	}
	if err := p.blanks(); err != nil {
		return nil, err
	}
	isOnce := out.least == 1 && out.most == 1
	if isOnce && atom.captures && atom.kind != reference && atom.prefers == none && p.endsBranch() {
		return atom, nil // PostgreSQL drops the preference of such a quantifier.
	}
	out.add(atom)
	if out.least > 0 && atom.captures && !atom.references {
		earlier := &node{
			kind: repetition, parts: out.parts, prefers: out.prefers,
			least: out.least - 1, most: max(out.most-1, unbounded),
		}
		out.split = (&node{kind: sequence}).add(earlier).add(atom)
	}
	return out, nil
}

func (p *parser) digitAt(i int) bool {
	return i < len(p.text) && p.text[i] >= '0' && p.text[i] <= '9'
}

// bounds reads {m}, {m,} or {m,n} up to the closing brace.
func (p *parser) bounds(out *node) *pgerror.Error {
	end := strings.IndexByte(p.text[p.at:], '}')
	if end < 0 {
		return invalid("braces {} not balanced")
	}
	low, high, ranged := strings.Cut(p.text[p.at+1:p.at+end], ",")
	least, err := strconv.Atoi(low)
	out.least, out.most = least, least
	if ranged && err == nil {
		out.most = unbounded
		if high != "" {
			out.most, err = strconv.Atoi(high)
		}
	}
	isReversed := out.most != unbounded && out.least > out.most
	if err != nil || out.least > maximumCount || out.most > maximumCount || isReversed {
		return invalid("invalid repetition count(s)")
	}
	p.at += end
	return nil
}

func (p *parser) atom() (*node, *pgerror.Error) {
	r, size := utf8.DecodeRuneInString(p.text[p.at:])
	switch r {
	case '\\':
		return p.escape()
	case '[':
		return p.bracket()
	case '(':
		return p.parenthesis()
	case ')':
		return nil, invalid("parentheses () not balanced")
	case '*', '+', '?':
		return nil, invalid("quantifier operand invalid")
	case '{':
		if p.digitAt(p.at + 1) {
			return nil, invalid("quantifier operand invalid")
		}
	case '^':
		p.at++
		return p.anchor(textBegins, lineBegins), nil
	case '$':
		p.at++
		return p.anchor(textEnds, lineEnds), nil
	case '.':
		p.at++
		n := &node{kind: characters, class: class{negated: true}}
		if p.options.DotExcludesNewline {
			n.class.add('\n', '\n')
		}
		return n, nil
	}
	p.at += size
	return p.character(r), nil
}

func (p *parser) anchor(text, line condition) *node {
	if p.options.LineAnchors {
		text = line
	}
	return &node{kind: constraint, condition: text}
}

// lookArounds lists the opening text of each kind of lookaround.
var lookArounds = []struct {
	text            string
	behind, negated bool
}{{"(?=", false, false}, {"(?!", false, true}, {"(?<=", true, false}, {"(?<!", true, true}}

func (p *parser) parenthesis() (*node, *pgerror.Error) {
	p.depth++
	if p.depth > maximumDepth {
		return nil, errTooComplex()
	}
	rest := p.text[p.at:]
	for _, l := range lookArounds {
		if strings.HasPrefix(rest, l.text) {
			p.at += len(l.text)
			p.lookaroundDepth++
			inner, err := p.enclosed()
			p.lookaroundDepth--
			return &node{kind: lookAround, behind: l.behind, negated: l.negated, parts: []*node{inner}}, err
		}
	}
	if strings.HasPrefix(rest, "(?:") || (p.lookaroundDepth > 0 && !strings.HasPrefix(rest, "(?")) {
		p.at++
		if strings.HasPrefix(rest, "(?:") {
			p.at += 2
		}
		return p.enclosed()
	}
	if strings.HasPrefix(rest, "(?") {
		return nil, invalid("quantifier operand invalid")
	}
	p.at++
	out := &node{kind: group, number: len(p.groups) + 1, captures: true}
	p.groups, p.closed = append(p.groups, out), append(p.closed, false)
	inner, err := p.enclosed()
	if err != nil {
		return nil, err
	}
	p.closed[out.number-1] = true
	return out.add(inner), nil
}

// enclosed parses the contents of parentheses, and the closing parenthesis.
func (p *parser) enclosed() (*node, *pgerror.Error) {
	inner, err := p.alternatives()
	if err != nil {
		return nil, err
	}
	if p.at >= len(p.text) {
		return nil, invalid("parentheses () not balanced")
	}
	p.at++
	p.depth--
	return inner, nil
}

var constraints = map[byte]condition{
	'A': textBegins, 'Z': textEnds, 'm': wordBegins, 'M': wordEnds, 'y': wordBoundary, 'Y': noWordBoundary,
}

// escape parses a backslash escape outside a bracket expression.
func (p *parser) escape() (*node, *pgerror.Error) {
	if p.at+1 >= len(p.text) {
		return nil, invalid(`invalid escape \ sequence`)
	}
	c := p.text[p.at+1]
	if condition, ok := constraints[c]; ok {
		p.at += 2
		return &node{kind: constraint, condition: condition}, nil
	}
	if ranges, negated, ok := p.shorthand(c); ok {
		p.at += 2
		return &node{kind: characters, class: class{ranges: ranges, negated: negated}}, nil
	}
	if c >= '1' && c <= '9' {
		end := p.at + 2
		for p.digitAt(end) {
			end++
		}
		number, err := strconv.Atoi(p.text[p.at+1 : end])
		if err == nil && (end == p.at+2 || number <= len(p.groups)) {
			p.at = end
			return p.reference(number)
		}
	}
	r, size, ok := characterEscape(p.text[p.at:])
	if !ok {
		return nil, invalid(`invalid escape \ sequence`)
	}
	p.at += size
	return p.character(r), nil
}

func (p *parser) reference(number int) (*node, *pgerror.Error) {
	if number > len(p.groups) || !p.closed[number-1] || p.lookaroundDepth > 0 {
		return nil, invalid("invalid backreference number")
	}
	return &node{kind: reference, number: number, captures: true, references: true}, nil
}

// shorthand returns the class of \d, \s, \w and their negations.
func (p *parser) shorthand(c byte) (ranges []rune, negated, ok bool) {
	name := map[byte]string{'d': "digit", 's': "space", 'w': "word"}[c|0x20]
	return p.options.Letters.Class(name), c < 'a', name != ""
}

var simpleEscapes = map[byte]rune{'a': 7, 'b': 8, 'B': '\\', 'e': 27, 'f': 12, 'n': 10, 'r': 13, 't': 9, 'v': 11}

// characterEscape reads an escape that stands for one character.
func characterEscape(s string) (rune, int, bool) {
	if len(s) < 2 {
		return 0, 0, false
	}
	c := s[1]
	if r, ok := simpleEscapes[c]; ok {
		return r, 2, true
	}
	digits, base := 0, 16
	switch {
	case c == 'c':
		if len(s) < 3 {
			return 0, 0, false
		}
		return rune(s[2] & 0x1f), 3, true
	case c == 'u':
		digits = 4
	case c == 'U':
		digits = 8
	case c == 'x':
		digits = countDigits(s[2:], 16, 8)
	case c >= '0' && c <= '7':
		base, s, digits = 8, " "+s, countDigits(s[1:], 8, 3)
	case (c >= '8' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'):
		return 0, 0, false
	default:
		r, size := utf8.DecodeRuneInString(s[1:])
		return r, 1 + size, true
	}
	if digits == 0 || len(s) < 2+digits {
		return 0, 0, false
	}
	v, err := strconv.ParseUint(s[2:2+digits], base, 32)
	if base == 8 {
		digits-- // An octal escape has no letter before its digits.
	}
	return rune(v), 2 + digits, err == nil && v <= utf8.MaxRune
}

func countDigits(s string, base, most int) int {
	n := 0
	for n < len(s) && n < most {
		if _, err := strconv.ParseUint(s[n:n+1], base, 8); err != nil {
			break
		}
		n++
	}
	return n
}

// bracket reads […].
func (p *parser) bracket() (*node, *pgerror.Error) {
	for boundary, condition := range map[string]condition{"[[:<:]]": wordBegins, "[[:>:]]": wordEnds} {
		if strings.HasPrefix(p.text[p.at:], boundary) {
			p.at += len(boundary)
			return &node{kind: constraint, condition: condition}, nil
		}
	}
	out := &node{kind: characters}
	p.at++
	if p.at < len(p.text) && p.text[p.at] == '^' {
		p.at++
		out.class.negated = true
		if p.options.DotExcludesNewline {
			out.class.add('\n', '\n')
		}
	}
	for first := true; ; first = false {
		if p.at >= len(p.text) {
			return nil, invalid("brackets [] not balanced")
		}
		if p.text[p.at] == ']' && !first {
			p.at++
			out.class.ranges = merged(out.class.ranges)
			return out, nil
		}
		if err := p.bracketItem(&out.class, first); err != nil {
			return nil, err
		}
	}
}

// bracketItem reads a character, a range or a class within brackets.
func (p *parser) bracketItem(c *class, first bool) *pgerror.Error {
	if p.at+1 < len(p.text) && p.text[p.at] == '\\' {
		if ranges, negated, ok := p.shorthand(p.text[p.at+1]); ok {
			p.at += 2
			if negated {
				ranges = complement(ranges)
			}
			c.ranges = append(c.ranges, ranges...)
			return nil
		}
	}
	if strings.HasPrefix(p.text[p.at:], "[:") {
		name, err := p.named(':')
		if err != nil {
			return err
		}
		ranges := p.options.Letters.Class(name)
		if ranges == nil {
			return invalid("invalid character class")
		}
		if p.options.IgnoreCase && (name == "lower" || name == "upper") {
			ranges = p.options.Letters.Class("alpha")
		}
		c.ranges = append(c.ranges, ranges...)
		return nil
	}
	if p.text[p.at] == '-' && !first && (p.at+1 >= len(p.text) || p.text[p.at+1] != ']') {
		return invalid("invalid character range")
	}
	isCollatingElement := strings.HasPrefix(p.text[p.at:], "[.") // PostgreSQL treats it as a range.
	low, err := p.bracketCharacter()
	if err != nil {
		return err
	}
	high := low
	if rest := p.text[p.at:]; len(rest) > 1 && rest[0] == '-' && rest[1] != ']' {
		p.at++
		if high, err = p.bracketCharacter(); err != nil {
			return err
		}
		if high < low {
			return invalid("invalid character range")
		}
	} else if !isCollatingElement {
		p.addCharacter(c, low)
		return nil
	}
	c.add(low, high)
	return nil
}

// bracketCharacter reads one character within brackets. It may be written literally, as a backslash escape, as a
// collating element [.x.] or as an equivalence class [=x=].
func (p *parser) bracketCharacter() (rune, *pgerror.Error) {
	rest := p.text[p.at:]
	switch {
	case strings.HasPrefix(rest, "[.") || strings.HasPrefix(rest, "[="):
		name, err := p.named(rest[1])
		if err != nil {
			return 0, err
		}
		if r, ok := characterNames[name]; ok {
			return r, nil
		}
		if utf8.RuneCountInString(name) != 1 {
			return 0, invalid("invalid collating element")
		}
		r, _ := utf8.DecodeRuneInString(name)
		return r, nil
	case strings.HasPrefix(rest, "[:"):
		return 0, invalid("invalid character range")
	case rest[0] == '\\':
		r, size, ok := characterEscape(rest)
		if !ok {
			return 0, invalid(`invalid escape \ sequence`)
		}
		p.at += size
		return r, nil
	}
	r, size := utf8.DecodeRuneInString(rest)
	p.at += size
	return r, nil
}

// characterNames has the most common POSIX character names.
var characterNames = map[string]rune{
	"NUL": 0, "tab": '\t', "newline": '\n', "carriage-return": '\r', "space": ' ', "hyphen": '-', "hyphen-minus": '-',
	"period": '.', "full-stop": '.', "slash": '/', "solidus": '/', "backslash": '\\', "circumflex": '^',
	"underscore": '_', "left-square-bracket": '[', "right-square-bracket": ']', "comma": ',', "colon": ':',
	"semicolon": ';', "asterisk": '*', "plus-sign": '+', "dollar-sign": '$', "zero": '0', "one": '1',
}

// named parses [:name:], [.name.] or [=name=], and returns the name.
func (p *parser) named(delimiter byte) (string, *pgerror.Error) {
	rest := p.text[p.at+2:]
	end := strings.Index(rest, string(delimiter)+"]")
	if end < 0 {
		return "", invalid("brackets [] not balanced")
	}
	p.at += end + 4
	return rest[:end], nil
}

// merged sorts ranges and joins those that overlap.
func merged(ranges []rune) []rune {
	pairs := make([][2]rune, len(ranges)/2)
	for i := range pairs {
		pairs[i] = [2]rune(ranges[2*i:])
	}
	slices.SortFunc(pairs, func(a, b [2]rune) int { return int(a[0] - b[0]) })
	var out []rune
	for _, pair := range pairs {
		if last := len(out) - 1; last >= 0 && pair[0] <= out[last] {
			out[last] = max(out[last], pair[1])
		} else {
			out = append(out, pair[0], pair[1])
		}
	}
	return out
}

// complement returns the ranges of all other characters. The input must be sorted.
func complement(ranges []rune) []rune {
	var out []rune
	next := rune(0)
	for pair := range slices.Chunk(ranges, 2) {
		if pair[0] > next {
			out = append(out, next, pair[0]-1)
		}
		next = pair[1] + 1
	}
	return append(out, next, utf8.MaxRune)
}
