package postgres

import (
	"slices"
	"strconv"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// graphTable parses GRAPH_TABLE (…).
func (p *graphParser) graphTable() {
	t := &parser.GraphTable{Position: p.position()}
	p.begin(t, "(VALUES(0")
	p.expect("(")
	t.Graph = &parser.TableReference{TableName: p.tableName()}
	p.expect("MATCH")
	if p.is("DIFFERENT") && p.spelling(1) != "=" {
		p.refuse("the match mode DIFFERENT EDGES", walksHint)
	}
	p.accept("REPEATABLE", "ELEMENTS")
	for more := true; more; more = p.accept(",") {
		t.Paths = append(t.Paths, p.path())
	}
	if p.is("KEEP") {
		p.refuse("KEEP in a graph pattern", "")
	}
	if p.accept("WHERE") {
		p.expression(&t.Where)
	}
	if !p.accept("ONE", "ROW", "PER", "MATCH") && p.is("ONE", "ROW", "PER") {
		p.refuse("ONE ROW PER "+p.spelling(3), "Collect the edges of a path with array_agg, and unnest the result.")
	}
	p.expect("COLUMNS")
	t.Columns = p.targets()
	p.punctuate(')')
	p.expect(")")
	p.punctuate(')')
}

const walksHint = "A match may repeat vertices and edges. Compare their keys in WHERE to exclude that."

// path parses a path pattern.
func (p *graphParser) path() *parser.PathPattern {
	path := &parser.PathPattern{Position: p.position()}
	if p.isName(0) && p.spelling(1) == "=" {
		path.Variable = p.name()
		p.expect("=")
	}
	path.Shortest = p.pathPrefix()
	for p.err == nil {
		switch {
		case p.is("-") || p.is("<") || p.is("~"):
			p.refuse("an edge pattern without a vertex pattern before it", "Write () for any vertex.")
		case len(path.Elements) > 0 && !p.is("("):
			p.refuse("an edge pattern without a vertex pattern after it", "Write () for any vertex.")
		}
		path.Elements = append(path.Elements, p.vertex())
		if p.is("(") {
			if p.beginsSubpath() {
				continue
			}
			p.refuse("a vertex pattern directly after another", "Put an edge pattern between them, or a comma.")
		}
		if p.is("|") {
			p.refuse("the union of path patterns", "Use UNION on two queries.")
		}
		if !p.is("-") && !p.is("<") && !p.is("~") {
			break
		}
		path.Elements = append(path.Elements, p.edge())
	}
	return path
}

// pathPrefix parses the selector and the mode of a path, and reports whether the selector is ANY SHORTEST.
func (p *graphParser) pathPrefix() (shortest bool) {
	const hint = "The only supported selector is ANY SHORTEST."
	switch {
	case p.accept("ANY", "SHORTEST"):
		shortest = true
	case p.is("ALL", "SHORTEST"):
		p.refuse("the path selector ALL SHORTEST", hint)
	case p.is("ANY", "CHEAPEST"):
		p.refuse("the path selector ANY CHEAPEST", hint)
	case p.is("ANY"), p.is("SHORTEST"), p.is("CHEAPEST"):
		p.refuse("the path selector "+p.spelling(0), hint)
	default:
		p.accept("ALL")
	}
	if p.is("TRAIL") || p.is("ACYCLIC") || p.is("SIMPLE") {
		p.refuse("the path mode "+p.spelling(0), walksHint)
	}
	if p.accept("WALK"); !p.accept("PATH") {
		p.accept("PATHS")
	}
	return shortest
}

func (p *graphParser) vertex() *parser.ElementPattern {
	v := &parser.ElementPattern{Position: p.position()}
	if p.beginsSubpath() {
		p.refuse("a parenthesized path pattern", "A quantifier can follow a single edge pattern, as in -[e]->{1,3}.")
	}
	p.expect("(")
	p.filler(v)
	p.expect(")")
	return v
}

// beginsSubpath reports whether a path pattern in parentheses or brackets comes next, which may have a variable or a
// mode.
func (p *graphParser) beginsSubpath() bool {
	inside := []string{"(", "-", "<"}
	hasMode := slices.Contains([]string{"WALK", "TRAIL", "ACYCLIC", "SIMPLE"}, p.spelling(1)) && p.spelling(2) == "("
	enclosesPath := slices.Contains(inside, p.spelling(1)) || p.spelling(2) == "=" || hasMode
	return p.is("[") || (p.is("(") && enclosesPath)
}

func (p *graphParser) edge() *parser.ElementPattern {
	e := &parser.ElementPattern{Position: p.position()}
	left := p.accept("<")
	if p.is("~") {
		p.refuse("an undirected edge pattern", "All edges are directed. Write -[e]- to follow them in any direction.")
	}
	if p.expect("-"); p.is("/") {
		p.refuse("a simplified path pattern", "")
	}
	if p.accept("[") {
		p.filler(e)
		p.expect("]", "-")
	}
	switch right := p.accept(">"); {
	case left == right:
		e.Direction = parser.PointsAnyWay
	case left:
		e.Direction = parser.PointsLeft
	default:
		e.Direction = parser.PointsRight
	}
	e.Quantifier = p.quantifier()
	return e
}

// filler parses the inside of a vertex or edge pattern.
func (p *graphParser) filler(e *parser.ElementPattern) {
	if p.isName(0) && !p.is("IS") && !p.is("WHERE") {
		e.Variable = p.name()
	}
	if p.accept("IS") || p.accept(":") {
		e.Labels = p.labels('|')
	}
	switch {
	case p.is("{"):
		p.refuse("a property specification in an element pattern", "Use WHERE, as in (a WHERE a.id = 1).")
	case p.is("COST"):
		p.refuse("COST in an element pattern", "")
	case p.accept("WHERE"):
		p.expression(&e.Where)
	}
}

// labels parses operands that are joined by operator, which is '|' or the more tightly binding '&'.
func (p *graphParser) labels(operator byte) *parser.LabelExpression {
	e := &parser.LabelExpression{Position: p.position(), Operator: operator}
	for more := true; more; more = p.accept(string(operator)) {
		if operator == '|' {
			e.Operands = append(e.Operands, p.labels('&'))
		} else {
			e.Operands = append(e.Operands, p.label())
		}
	}
	if len(e.Operands) == 1 {
		return e.Operands[0]
	}
	return e
}

func (p *graphParser) label() *parser.LabelExpression {
	e := &parser.LabelExpression{Position: p.position()}
	switch {
	case p.accept("!"):
		e.Operator, e.Operands = '!', []*parser.LabelExpression{p.label()}
	case p.accept("%"):
		e.Operator = '%'
	case p.accept("("):
		e = p.labels('|')
		p.expect(")")
	case p.is("WHERE"):
		p.fail(p.errorNear(p.peek(0)))
	default:
		e.Name = p.name()
	}
	return e
}

// quantifier parses the quantifier of an edge pattern, and returns nil if there is none.
func (p *graphParser) quantifier() *parser.Quantifier {
	q, at := &parser.Quantifier{Max: parser.Unbounded}, p.peek(0).begin
	switch {
	case p.accept("*"):
	case p.accept("+"):
		q.Min = 1
	case p.is("?"):
		p.refuse("the quantifier ?", "Use {0,1}.")
	case p.accept("{"):
		if !p.is(",") {
			q.Min = p.bound()
		}
		if !p.accept(",") {
			q.Max = q.Min
		} else if !p.is("}") {
			q.Max = p.bound()
		}
		p.expect("}")
	default:
		return nil
	}
	if q.Max < max(q.Min, 1) {
		p.fail(pgerror.New(pgerror.Syntax, "the upper bound of a quantifier must be at least 1 and its lower bound").
			WithPosition(characterAt(p.text, at)))
	}
	return q
}

func (p *graphParser) bound() int {
	n, err := strconv.ParseUint(p.spelling(0), 10, 30)
	if err != nil {
		p.fail(p.errorNear(p.peek(0)).WithHint("A bound must be an integer constant below 2^30."))
		return 0
	}
	p.take()
	return int(n)
}
