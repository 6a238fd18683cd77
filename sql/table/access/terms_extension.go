package access

import (
	"math"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/extension/boolquery"
	"github.com/cairndb/cairn/sql/types/extension/cube"
	"github.com/cairndb/cairn/sql/types/extension/hstore"
	"github.com/cairndb/cairn/sql/types/extension/ltree"
	"github.com/cairndb/cairn/sql/types/geometry"
)

// hstoreCodec serves hstore. Each pair has one term: a hash of its key, followed by a hash of its value.
type hstoreCodec struct{}

func hstoreKeySpan(key string) Span { return prefixSpan(hashOf(key, jsonKeyHashBytes)) }

func hstoreTerm(p hstore.Pair) string {
	return hashOf(p.Key, jsonKeyHashBytes) + hashOf(p.Value, jsonPathHashBytes)
}

func (hstoreCodec) addTerms(_ *types.Context, terms *termList, v types.Datum) error {
	for _, pair := range hstore.Decode(v.S) {
		terms.add(hstoreTerm(pair))
	}
	return nil
}

func (hstoreCodec) supports(operator string, _ *types.T) bool {
	return slices.Contains([]string{"@>", "?", "?|", "?&"}, operator)
}

func (c hstoreCodec) query(ctx *types.Context, operator string, _ *types.T, v types.Datum) (Query, error) {
	if operator != "@>" {
		return keysQuery(operator, v, hstoreKeySpan), nil
	}
	var terms termList
	defer terms.release()
	err := terms.collect(ctx, c, v)
	return allOf(sample(terms.spans())...), err
}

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
		path = ltree.Key(path)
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

func (c treeCodec) addTerms(_ *types.Context, terms *termList, v types.Datum) error {
	for _, path := range eachValue(v, c.array) {
		terms.add(c.pathTerm(path.S))
		for _, label := range ltree.Labels(path.S) {
			terms.add(labelTermPrefix + label)
		}
	}
	return nil
}

func (c treeCodec) supports(operator string, operand *types.T) bool {
	switch operand.Name {
	case "ltree":
		return operator == "@>" || operator == "<@" || !c.array && isComparison(operator)
	case "lquery", "_lquery", "ltxtquery":
		return operator == "~" || operator == "?" || operator == "@"
	}
	return false
}

func (c treeCodec) query(_ *types.Context, operator string, operand *types.T, v types.Datum) (Query, error) {
	switch operator {
	case "<@":
		return anyOf(prefixSpan(c.pathTerm(v.S))), nil
	case "@>":
		term := c.pathTerm(v.S)
		spans := []Span{termSpan(pathTermPrefix), termSpan(term)}
		for i := range min(len(term), maxTermBytes) {
			if term[i] == '.' {
				spans = append(spans, termSpan(term[:i+1]))
			}
		}
		return anyOf(spans...), nil
	case "@":
		search, err := ltree.ParseSearch(v.S)
		return booleanQuery(search, labelQuery), err
	case "~", "?":
		var parts []Query
		for _, text := range eachValue(v, operand.Family == types.ArrayFamily) {
			pattern, err := ltree.ParsePattern(text.S)
			if err != nil {
				return nothing, err
			}
			parts = append(parts, c.patternQuery(pattern))
		}
		return Unite(parts...), nil
	}
	if operator != "=" && !c.labelKeys {
		return anyOf(prefixSpan(pathTermPrefix)), nil
	}
	q := compareTerms(operator, c.pathTerm(v.S))
	for i := range q.Spans {
		q.Spans[i].start = max(q.Spans[i].start, pathTermPrefix)
	}
	return anyOf(q.Spans...), nil
}

func labelQuery(w ltree.Word) Query {
	switch {
	case w.ByParts || w.IgnoreCase:
		return everything
	case w.Prefix:
		return anyOf(prefixSpan(labelTermPrefix + w.Text))
	}
	return anyOf(termSpan(labelTermPrefix + w.Text))
}

// patternQuery returns the query for the paths that begin with the fixed labels at the start of a pattern, and have
// the other labels that it requires.
func (c treeCodec) patternQuery(p ltree.Pattern) Query {
	var start []string
	for ; len(p) > 0 && p[0].Low == 1 && p[0].High == 1 && !p[0].Negated && len(p[0].Words) == 1 &&
		p[0].Words[0] == (ltree.Word{Text: p[0].Words[0].Text}); p = p[1:] {
		start = append(start, p[0].Words[0].Text)
	}
	var parts []Query
	if len(start) > 0 {
		parts = append(parts, anyOf(prefixSpan(c.pathTerm(strings.Join(start, ".")))))
	}
	for _, item := range p {
		if item.Low == 0 || item.Negated || len(item.Words) == 0 || len(parts) == maxIntersected {
			continue
		}
		words := make([]Query, len(item.Words))
		for i, w := range item.Words {
			words[i] = labelQuery(w)
		}
		parts = append(parts, Unite(words...))
	}
	return Intersect(parts...)
}

// booleanQuery returns the query for an ltxtquery or query_int.
func booleanQuery[T interface{ String() string }](n *boolquery.Node[T], operand func(T) Query) Query {
	switch {
	case n == nil || n.Operator == '!':
		return everything
	case n.Operator == '&':
		return Intersect(booleanQuery(n.Left, operand), booleanQuery(n.Right, operand))
	case n.Operator == '|':
		return Unite(booleanQuery(n.Left, operand), booleanQuery(n.Right, operand))
	}
	return operand(n.Operand)
}

// cubeCodec serves cube. It indexes the first two dimensions as shapeCodec does.
type cubeCodec struct{ *boxSearch }

func boxOfCube(c cube.Cube) geometry.Box {
	if c.Dimensions() == 0 || slices.ContainsFunc(slices.Concat(c.First, c.Second), math.IsNaN) {
		return geometry.Box{Low: geometry.Point{X: math.NaN()}}
	}
	return geometry.Box{Low: geometry.Point{X: c.Low(0), Y: c.Low(1)}, High: geometry.Point{X: c.High(0), Y: c.High(1)}}
}

func (cubeCodec) addTerms(_ *types.Context, terms *termList, v types.Datum) error {
	terms.add(boxTerm(boxOfCube(cube.Decode(v.S))))
	return nil
}

func (cubeCodec) supports(operator string, _ *types.T) bool {
	return slices.Contains([]string{"&&", "@>", "<@", "="}, operator)
}

func (c cubeCodec) query(_ *types.Context, operator string, _ *types.T, v types.Datum) (Query, error) {
	operand := cube.Decode(v.S)
	window := boxOfCube(operand)
	// Containment ignores the dimensions that only the containing cube has.
	if operator == "@>" && operand.Dimensions() == 1 {
		window.Low.Y, window.High.Y = math.Inf(-1), math.Inf(1)
	}
	q := c.overlapping(window, 0)
	if operator == "<@" && (window.Low.Y > 0 || window.High.Y < 0) {
		window.Low.Y, window.High.Y = 0, 0
		q = Unite(q, c.overlapping(window, 0))
	}
	return q, nil
}

func (cubeCodec) measures(operator string, _ *types.T) bool {
	return operator == "<->" || operator == "<#>" || operator == "<=>"
}

func (c cubeCodec) within(_ *types.Context, _ *types.T, v types.Datum, radius float64) (Query, error) {
	return c.overlapping(boxOfCube(cube.Decode(v.S)), radius), nil
}

func (cubeCodec) widen(_ *types.T, v types.Datum, radius float64) float64 {
	return widenAround(boxOfCube(cube.Decode(v.S)), radius)
}
