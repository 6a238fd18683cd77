package postgres

import (
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
)

// Most of a long statement is a list of constants, and libpg_query takes ten times as long to serialize its tree as to
// build it. This file therefore reads the plain elements of long lists itself, and hides them from the grammar:
//
//	k IN (1, 2, 3, f(4), 5, 6)   →   k IN (1      , f(4), 5   )
//
// The first element of each run stays as its anchor, after which the converter inserts the others. The grammar thus
// still decides what the list means. If it rejects the text, or the converter misses an anchor, the whole text is
// parsed in the usual way.

// minElidedBytes is the length from which a text is searched for lists.
const minElidedBytes = 256

// plainItem is a constant, a parameter or DEFAULT, with an optional cast to a type whose name is one word.
type plainItem struct {
	value  parser.Expression
	cast   string // without the colons
	castAt int
}

// elidedRun is a sequence of elements of a list. An element of VALUES is a row of items, and others have one item.
type elidedRun struct {
	isRows   bool
	anchor   []plainItem
	elements [][]plainItem
	inserted bool
}

// elidedLists are the runs that have been hidden in a text.
type elidedLists struct {
	runs map[parser.Position]*elidedRun // by the position of the anchor's first value
	// types has the grammar's result for the casts of all anchors that have been converted.
	types map[string]*parser.TypeName
}

// listScanner finds the runs of a text.
type listScanner struct {
	scanner
	lists   elidedLists
	blanked []byte
	casts   map[string]bool // those that an anchor has
}

// elideLists returns the text in which spaces replace the elided elements, and those elements or nil if there are none.
func elideLists(text string) (string, *elidedLists) {
	if len(text) < minElidedBytes {
		return text, nil
	}
	s := listScanner{scanner: scanner{text: text}}
	type list struct{ isOpen, isRows bool }
	lists := []list{{}} // for each level of parentheses
	for previous := ""; ; previous = text[s.at:s.pos] {
		top := lists[len(lists)-1]
		beginsItem := top.isOpen && (previous == "," || previous == "(" || previous == "[")
		beginsRow := top.isRows && (previous == "," || strings.EqualFold(previous, "values"))
		if beginsItem || beginsRow {
			s.readRun(top.isRows)
		}
		if s.next() == tokenEnd {
			break
		}
		switch token := text[s.at:s.pos]; {
		case token == "(" || token == "[":
			isOpen := strings.EqualFold(previous, "in") || strings.EqualFold(previous, "array")
			lists = append(lists, list{isOpen: isOpen})
		case (token == ")" || token == "]") && len(lists) > 1:
			lists = lists[:len(lists)-1]
		case token != ",":
			lists[len(lists)-1].isRows = strings.EqualFold(token, "values")
		}
	}
	if s.blanked == nil {
		return text, nil
	}
	return string(s.blanked), &s.lists
}

// readRun reads as many elements as it can, and stops after the last of them.
func (s *listScanner) readRun(isRows bool) {
	run := &elidedRun{isRows: isRows, anchor: s.element(isRows)}
	if run.anchor == nil {
		return
	}
	if s.casts == nil {
		s.casts = map[string]bool{"": true}
	}
	for _, item := range run.anchor {
		s.casts[item.cast] = true
	}
	begin, end := s.pos, s.pos
	for s.skip(",") {
		element := s.element(isRows)
		if element == nil || !s.knowsCasts(element) {
			break
		}
		run.elements, end = append(run.elements, element), s.pos
	}
	s.pos = end
	if s.blanked == nil {
		s.blanked = []byte(s.text)
		s.lists = elidedLists{map[parser.Position]*elidedRun{}, map[string]*parser.TypeName{}}
	}
	for i := begin; i < end; i++ {
		s.blanked[i] = ' '
	}
	s.lists.runs[run.anchor[0].value.At()] = run
}

func (s *listScanner) knowsCasts(element []plainItem) bool {
	for _, item := range element {
		if item.cast != "" && !s.casts[item.cast] {
			return false
		}
	}
	return true
}

// skip moves past a punctuation mark if it is the next token.
func (s *listScanner) skip(mark string) bool {
	if s.skipSpace(); !strings.HasPrefix(s.text[s.pos:], mark) {
		return false
	}
	s.pos += len(mark)
	return true
}

// element reads an element. If that is not plain, it returns nil and does not move.
func (s *listScanner) element(isRow bool) (items []plainItem) {
	begin := s.pos
	for more := !isRow || s.skip("("); more; more = isRow && s.skip(",") {
		item := s.item()
		if item.value == nil {
			items = nil
			break
		}
		items = append(items, item)
	}
	if items == nil || (isRow && !s.skip(")")) {
		s.pos = begin
		return nil
	}
	return items
}

// item reads an item that a comma or the end of a list follows. Its value is nil if there is none.
func (s *listScanner) item() (item plainItem) {
	s.skipSpace()
	negative := s.peek(0) == '-'
	item.value = s.value()
	if s.skip("::") {
		item.castAt = s.pos - 2
		item.cast = s.name()
		if negative || item.cast == "" { // The cast would precede the minus sign.
			return plainItem{}
		}
	}
	if s.skipSpace(); s.peek(0) != ',' && s.peek(0) != ')' && s.peek(0) != ']' {
		return plainItem{}
	}
	return item
}

func (s *listScanner) name() string {
	begin := s.pos
	for isNameByte(s.peek(0)) {
		s.pos++
	}
	return s.text[begin:s.pos]
}

// value reads the value of an item, or returns nil.
func (s *listScanner) value() parser.Expression {
	at := parser.Position(s.pos)
	if s.peek(0) == '-' && isDigit(s.peek(1)) {
		s.pos++
	}
	l := Literal{Begin: s.pos}
	switch c := s.peek(0); {
	case c == '\'':
		l.Kind, l.End = stringAt(s.text, s.pos)
	case isDigit(c):
		l.Kind, l.End = numberAt(s.text, s.pos)
	default:
		return wordValue(s.name(), at)
	}
	switch s.pos = l.End; l.Kind {
	case IntegerLiteral:
		n, _ := strconv.ParseInt(s.text[at:l.End], 10, 32) // numberAt has checked the range.
		return &parser.Constant{Position: at, Kind: parser.IntegerConstant, Int: int32(n)}
	case BigintLiteral, DecimalLiteral:
		return &parser.Constant{Position: at, Kind: parser.NumberConstant, Text: strings.Clone(s.text[at:l.End])}
	case StringLiteral, QuotingLiteral:
		return &parser.Constant{Position: at, Kind: parser.StringConstant, Text: strings.Clone(l.Text(s.text))}
	}
	return nil
}

// wordValue returns the value that a keyword or a parameter stands for, or nil.
func wordValue(word string, at parser.Position) parser.Expression {
	if digits, ok := strings.CutPrefix(word, "$"); ok {
		if n, err := strconv.ParseUint(digits, 10, 16); err == nil {
			return &parser.Parameter{Position: at, Number: int(n)}
		}
	}
	switch lower := strings.Map(lowerASCII, word); lower {
	case "null":
		return &parser.Constant{Position: at, Kind: parser.NullConstant}
	case "true", "false":
		return &parser.Constant{Position: at, Kind: parser.BoolConstant, Text: lower}
	case "default":
		return &parser.Default{Position: at}
	}
	return nil
}

// elidedAfter returns the elements that were hidden after one that has been converted.
func (c *converter) elidedAfter(converted []parser.Expression, isRow bool) (elements [][]parser.Expression) {
	if c.lists == nil || c.err != nil || len(converted) == 0 {
		return nil
	}
	first := converted[0]
	if cast, ok := first.(*parser.Cast); ok {
		first = cast.Argument
	}
	if first == nil {
		return nil
	}
	run := c.lists.runs[first.At()]
	if run == nil || run.isRows != isRow || len(run.anchor) != len(converted) {
		return nil
	}
	for i, item := range run.anchor {
		if cast, ok := converted[i].(*parser.Cast); ok && item.cast != "" {
			c.lists.types[item.cast] = cast.Type
		}
	}
	elements = make([][]parser.Expression, len(run.elements))
	for i, items := range run.elements {
		elements[i] = make([]parser.Expression, len(items))
		for k, item := range items {
			elements[i][k] = c.plainItem(item)
			if elements[i][k] == nil {
				return nil
			}
		}
	}
	run.inserted = true
	return elements
}

// plainItem returns the expression of an item, or nil if the type of its cast is unknown.
func (c *converter) plainItem(item plainItem) parser.Expression {
	if p, ok := item.value.(*parser.Parameter); ok {
		c.parameters = max(c.parameters, p.Number)
	}
	if item.cast == "" {
		return item.value
	}
	known := c.lists.types[item.cast]
	if known == nil {
		return nil
	}
	t := *known
	t.Position = parser.Position(item.castAt + 2)
	return &parser.Cast{Position: parser.Position(item.castAt), Argument: item.value, Type: &t}
}

// areInserted reports whether the converter has found all runs.
func (l *elidedLists) areInserted() bool {
	for _, run := range l.runs {
		if !run.inserted && len(run.elements) > 0 {
			return false
		}
	}
	return true
}
