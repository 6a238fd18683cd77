//go:build integration

package queries

import (
	"slices"
	"strings"
)

// marked is SQL text in which the generator has marked the parts that can be simplified. A part has the form
// "\x01" kind "\x02" text "\x03", and parts nest. The kind is a class of values, "Q" and the classes of a query's
// columns, fromItem, optional, or literalPrefix and the name of a type.
type marked = string

const (
	optional      = "?"
	fromItem      = "F"
	literalPrefix = "="
)

func mark(kind string, text marked) marked { return "\x01" + kind + "\x02" + text + "\x03" }

// part is a marked part of a text. The offsets begin and end include its marks.
type part struct {
	kind       string
	begin, end int
	text       marked
}

// partsOf returns the parts of a text, each before those that it contains.
func partsOf(text marked) (parts []part) {
	var open []int
	for i := range len(text) {
		switch text[i] {
		case '\x01':
			kind, _, _ := strings.Cut(text[i+1:], "\x02")
			open, parts = append(open, len(parts)), append(parts, part{kind: kind, begin: i})
		case '\x03':
			p := &parts[open[len(open)-1]]
			open, p.end, p.text = open[:len(open)-1], i+1, text[p.begin+len(p.kind)+2:i]
		}
	}
	return parts
}

// plain returns the SQL of a marked text.
func plain(text marked) string {
	return withLiterals(text, func(l literal) string { return l.sql })
}

// literal is a constant that a parameter can replace.
type literal struct{ sql, typeName string }

// value returns the literal in the text format of the protocol.
func (l literal) value() string {
	return strings.TrimPrefix(strings.TrimSuffix(l.sql, "'::"+l.typeName), "'")
}

// withLiterals returns the SQL of a marked text, with each literal replaced by the result of f.
func withLiterals(text marked, f func(literal) string) string {
	var out strings.Builder
	for {
		before, rest, found := strings.Cut(text, "\x01")
		out.WriteString(strings.ReplaceAll(before, "\x03", ""))
		if !found {
			return out.String()
		}
		var kind string
		kind, text, _ = strings.Cut(rest, "\x02")
		if typeName, ok := strings.CutPrefix(kind, literalPrefix); ok {
			var sql string
			sql, text, _ = strings.Cut(text, "\x03")
			out.WriteString(f(literal{sql, typeName}))
		}
	}
}

// simplest has the expressions that may replace any other of their class.
var simplest = map[class][]marked{
	number: {"1", "0"}, truth: {"true", "false"}, text: {"'a'::text"}, array: {"'{1}'::int[]"}, sample: {"NULL"},
}

// simplifications returns texts in which the part number i is shorter. Many of them are not valid SQL.
func simplifications(whole marked, i int) (texts []marked) {
	parts := partsOf(whole)
	p := parts[i]
	var replacements []marked
	if p.kind == optional {
		replacements = []marked{""}
	} else {
		replacements = slices.Clone(simplest[class(p.kind)])
		for _, inner := range parts[i+1:] {
			if inner.begin < p.end && inner.kind == p.kind {
				replacements = append(replacements, inner.text)
			}
		}
	}
	slices.SortStableFunc(replacements, func(a, b marked) int { return len(a) - len(b) })
	for _, r := range slices.Compact(replacements) {
		if len(plain(r)) < len(plain(p.text)) {
			texts = append(texts, whole[:p.begin]+mark(p.kind, r)+whole[p.end:])
		}
	}
	return texts
}

// shrink simplifies a text for as long as fails stays true.
func shrink(text marked, fails func(marked) bool) marked {
	for changed := true; changed; {
		changed = false
		for i := 0; i < len(partsOf(text)); i++ {
			candidates := simplifications(text, i)
			if at := slices.IndexFunc(candidates, fails); at >= 0 {
				text, changed = candidates[at], true
			}
		}
	}
	return text
}
