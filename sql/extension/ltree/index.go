package ltree

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/extension/boolquery"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

// treeCodec serves ltree and ltree[]. A path has one term for itself, which the terms of its descendants begin with,
// and one for each of its labels.
type treeCodec struct{ array, labelKeys bool }

const (
	labelTermPrefix = "l"
	pathTermPrefix  = "p"
)

func (c treeCodec) pathTerm(path string) string {
	if path == "" {
		return pathTermPrefix
	}
	if c.labelKeys {
		path = Key(path)
	}
	return pathTermPrefix + path + "."
}

// eachValue returns the elements of an array that are not NULL, or v itself if it is not an array.
func eachValue(v types.Datum, array bool) []types.Datum {
	if !array {
		return []types.Datum{v}
	}
	return slices.DeleteFunc(slices.Clone(v.Array().Elems), func(e types.Datum) bool { return e.Null })
}

func (c treeCodec) AddTerms(_ *types.Context, terms *access.Terms, v types.Datum) error {
	for _, path := range eachValue(v, c.array) {
		terms.Add(c.pathTerm(path.S))
		for _, label := range Labels(path.S) {
			terms.Add(labelTermPrefix + label)
		}
	}
	return nil
}

func (c treeCodec) Supports(operator *types.Overload, operand *types.T) bool {
	switch operand.Name {
	case "ltree":
		return operator.Name == "@>" || operator.Name == "<@" || (!c.array && access.IsComparison(operator.Name))
	case "lquery", "_lquery", "ltxtquery":
		return operator.Name == "~" || operator.Name == "?" || operator.Name == "@"
	}
	return false
}

func (c treeCodec) Query(_ *types.Context, operator string, operand *types.T, v types.Datum) (access.Query, error) {
	switch operator {
	case "<@":
		return access.AnyOf(access.PrefixSpan(c.pathTerm(v.S))), nil
	case "@>":
		term := c.pathTerm(v.S)
		spans := []access.Span{access.TermSpan(pathTermPrefix), access.TermSpan(term)}
		for i := range min(len(term), access.MaxTermBytes) {
			if term[i] == '.' {
				spans = append(spans, access.TermSpan(term[:i+1]))
			}
		}
		return access.AnyOf(spans...), nil
	case "@":
		search, err := ParseSearch(v.S)
		return boolquery.IndexQuery(search, labelQuery), err
	case "~", "?":
		var parts []access.Query
		for _, text := range eachValue(v, operand.Family == types.ArrayFamily) {
			pattern, err := ParsePattern(text.S)
			if err != nil {
				return access.NoRows, err
			}
			parts = append(parts, c.patternQuery(pattern))
		}
		return access.Unite(parts...), nil
	}
	if operator != "=" && !c.labelKeys {
		return access.AnyOf(access.PrefixSpan(pathTermPrefix)), nil
	}
	return access.CompareTerms(operator, c.pathTerm(v.S)).From(pathTermPrefix), nil
}

func labelQuery(w Word) access.Query {
	switch {
	case w.ByParts || w.IgnoreCase:
		return access.AllRows
	case w.Prefix:
		return access.AnyOf(access.PrefixSpan(labelTermPrefix + w.Text))
	}
	return access.AnyOf(access.TermSpan(labelTermPrefix + w.Text))
}

// patternQuery returns the query for the paths that begin with the fixed labels at the start of a pattern, and have
// the other labels that it requires.
func (c treeCodec) patternQuery(p Pattern) access.Query {
	var start []string
	for ; len(p) > 0 && p[0].Low == 1 && p[0].High == 1 && !p[0].Negated && len(p[0].Words) == 1 &&
		p[0].Words[0] == (Word{Text: p[0].Words[0].Text}); p = p[1:] {
		start = append(start, p[0].Words[0].Text)
	}
	var parts []access.Query
	if len(start) > 0 {
		parts = append(parts, access.AnyOf(access.PrefixSpan(c.pathTerm(strings.Join(start, ".")))))
	}
	for _, item := range p {
		if item.Low == 0 || item.Negated || len(item.Words) == 0 || len(parts) == access.MaxIntersected {
			continue
		}
		words := make([]access.Query, len(item.Words))
		for i, w := range item.Words {
			words[i] = labelQuery(w)
		}
		parts = append(parts, access.Unite(words...))
	}
	return access.Intersect(parts...)
}
