package xml

import (
	"encoding/xml"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
)

// function is a function of XPath's core library (section 4), with the bounds of its number of arguments.
type function struct {
	least, most int
	call        func(f focus, a []any) any
}

var functions = map[string]function{
	"last":     {0, 0, func(f focus, _ []any) any { return float64(f.size) }},
	"position": {0, 0, func(f focus, _ []any) any { return float64(f.position) }},
	"count":    {1, 1, func(f focus, a []any) any { return float64(len(f.nodes(a[0]))) }},
	"id": {1, 1, func(f focus, _ []any) any {
		f.stop(pgerror.Unsupported("the function id of XPath"))
		return nil
	}},
	"local-name":    ofFirstNode(func(n *Node) string { return n.name.Local }),
	"namespace-uri": ofFirstNode((*Node).namespaceURI),
	"name":          ofFirstNode(func(n *Node) string { return qualified(n.name) }),

	"string":      {0, 1, func(f focus, a []any) any { return f.text(a[0]) }},
	"concat":      ofTexts(2, math.MaxInt, func(s []string) any { return strings.Join(s, "") }),
	"starts-with": ofTexts(2, 2, func(s []string) any { return strings.HasPrefix(s[0], s[1]) }),
	"contains":    ofTexts(2, 2, func(s []string) any { return strings.Contains(s[0], s[1]) }),
	"substring-before": ofTexts(2, 2, func(s []string) any {
		return s[0][:max(strings.Index(s[0], s[1]), 0)]
	}),
	"substring-after": ofTexts(2, 2, func(s []string) any {
		_, after, _ := strings.Cut(s[0], s[1])
		return after
	}),
	"substring":     {2, 3, substring},
	"string-length": ofTexts(0, 1, func(s []string) any { return float64(utf8.RuneCountInString(s[0])) }),
	"normalize-space": ofTexts(0, 1, func(s []string) any {
		isSpace := func(r rune) bool { return strings.ContainsRune(whiteSpace, r) }
		return strings.Join(strings.FieldsFunc(s[0], isSpace), " ")
	}),
	"translate": ofTexts(3, 3, translate),

	"boolean": {1, 1, func(_ focus, a []any) any { return truth(a[0]) }},
	"not":     {1, 1, func(_ focus, a []any) any { return !truth(a[0]) }},
	"true":    {0, 0, func(focus, []any) any { return true }},
	"false":   {0, 0, func(focus, []any) any { return false }},
	"lang":    {1, 1, hasLanguage},

	"number":  {0, 1, func(f focus, a []any) any { return f.number(a[0]) }},
	"floor":   {1, 1, func(f focus, a []any) any { return math.Floor(f.number(a[0])) }},
	"ceiling": {1, 1, func(f focus, a []any) any { return math.Ceil(f.number(a[0])) }},
	"round":   {1, 1, func(f focus, a []any) any { return round(f.number(a[0])) }},
	"sum": {1, 1, func(f focus, a []any) any {
		sum := 0.0
		for _, n := range f.nodes(a[0]) {
			sum += f.number(f.textOf(n))
		}
		return sum
	}},
}

// ofFirstNode returns a function of the first node of a node-set, whose result is empty if there is none.
func ofFirstNode(name func(*Node) string) function {
	return function{0, 1, func(f focus, a []any) any {
		if nodes := f.nodes(a[0]); len(nodes) > 0 {
			return name(nodes[0])
		}
		return ""
	}}
}

// ofTexts returns a function whose arguments are converted to strings.
func ofTexts(least, most int, call func([]string) any) function {
	return function{least, most, func(f focus, a []any) any {
		texts := make([]string, len(a))
		for i := range a {
			texts[i] = f.text(a[i])
		}
		return call(texts)
	}}
}

// round rounds halves toward positive infinity.
func round(number float64) float64 {
	below := math.Floor(number)
	if number-below >= 0.5 {
		return math.Copysign(below+1, number)
	}
	return below
}

func substring(f focus, a []any) any {
	first, end := round(f.number(a[1])), math.Inf(1)
	if len(a) > 2 {
		end = first + round(f.number(a[2]))
	}
	position := 0.0
	return strings.Map(func(r rune) rune {
		position++
		if position >= first && position < end {
			return r
		}
		return -1
	}, f.text(a[0]))
}

func translate(s []string) any {
	to, replacements := []rune(s[2]), map[rune]rune{}
	for i, r := range slices.Backward([]rune(s[1])) {
		replacements[r] = -1
		if i < len(to) {
			replacements[r] = to[i]
		}
	}
	return strings.Map(func(r rune) rune {
		if replacement, ok := replacements[r]; ok {
			return replacement
		}
		return r
	}, s[0])
}

func hasLanguage(f focus, a []any) any {
	for n := f.node; n != nil; n = n.parent {
		for _, attribute := range n.attributes {
			if attribute.name == (xml.Name{Space: "xml", Local: "lang"}) {
				return strings.HasPrefix(strings.ToLower(attribute.text)+"-", strings.ToLower(f.text(a[0]))+"-")
			}
		}
	}
	return false
}
