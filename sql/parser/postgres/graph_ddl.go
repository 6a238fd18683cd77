package postgres

import (
	"regexp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
)

// graphStatement is called at the words PROPERTY GRAPH, in the statement whose first token is start. It masks the
// statement unless they are ordinary identifiers, as in SELECT property graph FROM t.
func (p *graphParser) graphStatement(start int, stored bool) {
	// verb is the beginning of the statement, which is enough to tell its kind.
	verb := ""
	for _, t := range p.tokens[start:min(p.at, start+6)] {
		verb += t.word + " "
	}
	previous := ""
	if p.at > start && p.peek(0).level == 0 {
		previous = p.tokens[p.at-1].word
	}
	switch create := createVerb.FindStringSubmatch(verb); {
	case verb == "" && stored, create != nil && strings.HasPrefix(create[3], "VIEW ") && previous == "AS":
		g := &parser.PropertyGraph{}
		p.beginStatement(p.at, g)
		p.elementTables(g, "")
	case create != nil && create[3] == "":
		s := &parser.CreateGraph{Replace: create[1] != "", Temporary: create[2] != "", Graph: &parser.PropertyGraph{}}
		p.beginStatement(start, s)
		s.IfNotExists = p.accept("IF", "NOT", "EXISTS")
		s.Name = p.tableName()
		p.elementTables(s.Graph, "")
	case verb == "ALTER " && p.altersDefinition():
		s := &parser.AlterGraph{}
		p.beginStatement(start, s)
		p.alterGraph(s)
	case verb == "ALTER ", verb == "DROP ", verb == "COMMENT ON ":
		p.maskKind("VIEW")
		return
	case previous == "ON" && (strings.HasPrefix(verb, "GRANT ") || strings.HasPrefix(verb, "REVOKE ")):
		p.maskKind("TABLE")
		return
	default:
		p.at++
		return
	}
	if p.punctuate(')'); !p.atEnd() && !p.is(";") {
		p.fail(p.errorNear(p.peek(0)))
	}
}

var createVerb = regexp.MustCompile(`^CREATE (OR REPLACE )?((?:LOCAL |GLOBAL )?TEMP(?:ORARY)? )?(.*)`)

// beginStatement starts a construct at the words PROPERTY GRAPH, and blanks the tokens from start up to them.
func (p *graphParser) beginStatement(start int, node any) {
	keyword := p.at
	for p.at = start; p.at < keyword; {
		p.take()
	}
	p.begin(node, "VALUES(0")
	p.first = min(p.first, p.tokens[start].begin)
	p.expect("GRAPH")
}

// maskKind masks the words PROPERTY GRAPH as another kind of object.
func (p *graphParser) maskKind(kind string) {
	offset := p.peek(0).begin
	p.expect("PROPERTY", "GRAPH")
	copy(p.masked[offset:], kind)
	p.onGraphs = append(p.onGraphs, offset)
	if p.first < 0 {
		p.first = offset
	}
}

// altersDefinition reports whether ALTER PROPERTY GRAPH does something other than RENAME, OWNER TO and SET SCHEMA.
func (p *graphParser) altersDefinition() bool {
	name := 2
	if p.spelling(2) == "IF" && p.spelling(3) == "EXISTS" {
		name = 4
	}
	for range 2 {
		if p.spelling(name+1) == "." {
			name += 2
		}
	}
	return !slices.Contains([]string{"RENAME TO", "OWNER TO", "SET SCHEMA"}, p.spelling(name+1)+" "+p.spelling(name+2))
}

// elementKind parses VERTEX or EDGE, or a synonym.
func (p *graphParser) elementKind() (edge bool) {
	if p.accept("EDGE") || p.accept("RELATIONSHIP") {
		return true
	}
	if !p.accept("NODE") {
		p.expect("VERTEX")
	}
	return false
}

// elementTables parses the optional clauses VERTEX TABLES and EDGE TABLES. The word between may separate them.
func (p *graphParser) elementTables(g *parser.PropertyGraph, between string) {
	if p.accept("VERTEX") || p.accept("NODE") {
		p.expect("TABLES")
		p.list(func() { g.Vertices = append(g.Vertices, p.elementTable(false)) })
		if between != "" && p.accept(between) && !p.is("EDGE") && !p.is("RELATIONSHIP") {
			p.expect("EDGE")
		}
	}
	if p.accept("EDGE") || p.accept("RELATIONSHIP") {
		p.expect("TABLES")
		p.list(func() { g.Edges = append(g.Edges, p.elementTable(true)) })
	}
}

func (p *graphParser) elementTable(edge bool) *parser.GraphElement {
	e := &parser.GraphElement{Table: &parser.TableReference{TableName: p.tableName()}}
	if p.accept("AS") {
		e.Alias = p.name()
	}
	if p.accept("KEY") {
		e.Key = p.columns()
	}
	if edge {
		e.Source, e.Destination = p.edgeEnd("SOURCE"), p.edgeEnd("DESTINATION")
	}
	if p.is("NO") || p.is("PROPERTIES") {
		e.Labels = append(e.Labels, p.properties(""))
		return e
	}
	for {
		switch {
		case p.accept("DEFAULT", "LABEL"):
			e.Labels = append(e.Labels, p.properties(""))
		case p.accept("LABEL"):
			e.Labels = append(e.Labels, p.properties(p.name()))
		default:
			return e
		}
	}
}

func (p *graphParser) columns() (list []*parser.ColumnReference) {
	p.list(func() {
		list = append(list, &parser.ColumnReference{Position: p.position(), Names: []string{p.name()}})
	})
	return list
}

func (p *graphParser) edgeEnd(keyword string) *parser.EdgeEnd {
	p.expect(keyword)
	end := &parser.EdgeEnd{Position: p.position()}
	if p.is("KEY", "(") {
		p.expect("KEY")
		end.Key = p.columns()
		p.expect("REFERENCES")
	}
	end.Vertex = p.name()
	if end.Key != nil && p.is("(") {
		end.References = p.columns()
	}
	return end
}

// properties parses the optional properties clause of a label.
func (p *graphParser) properties(label string) *parser.GraphLabel {
	l := &parser.GraphLabel{Name: label}
	switch {
	case p.accept("NO", "PROPERTIES"):
	case !p.accept("PROPERTIES"):
		l.AllColumns = true
	case p.accept("ARE", "ALL", "COLUMNS") || p.accept("ALL", "COLUMNS"):
		l.AllColumns = true
		if p.accept("EXCEPT") {
			l.Except = p.columns()
		}
	default:
		l.Properties = p.targets()
	}
	return l
}

func (p *graphParser) alterGraph(s *parser.AlterGraph) {
	s.IfExists = p.accept("IF", "EXISTS")
	s.Name = p.tableName()
	switch {
	case p.accept("ADD"):
		s.Action, s.Added = parser.AddElements, &parser.PropertyGraph{}
		if p.elementTables(s.Added, "ADD"); len(s.Added.Elements()) == 0 {
			p.expect("VERTEX")
		}
	case p.accept("DROP"):
		s.Action, s.Edges = parser.DropElements, p.elementKind()
		p.expect("TABLES")
		p.list(func() { s.Elements = append(s.Elements, p.name()) })
		s.Cascade = p.cascade()
	default:
		p.expect("ALTER")
		s.Edges = p.elementKind()
		p.expect("TABLE")
		s.Elements = []string{p.name()}
		p.alterElement(s)
	}
}

func (p *graphParser) alterElement(s *parser.AlterGraph) {
	switch {
	case p.is("ADD", "LABEL"):
		for s.Action = parser.AddLabels; p.accept("ADD", "LABEL"); {
			s.Labels = append(s.Labels, p.properties(p.name()))
		}
	case p.accept("DROP", "LABEL"):
		s.Action, s.Labels = parser.DropLabel, []*parser.GraphLabel{{Name: p.name()}}
		s.Cascade = p.cascade()
	default:
		p.expect("ALTER", "LABEL")
		s.Labels = []*parser.GraphLabel{{Name: p.name()}}
		if p.accept("ADD", "PROPERTIES") {
			s.Action, s.Labels[0].Properties = parser.AddProperties, p.targets()
			return
		}
		p.expect("DROP", "PROPERTIES")
		p.list(func() { s.Properties = append(s.Properties, p.name()) })
		s.Action, s.Cascade = parser.DropProperties, p.cascade()
	}
}

func (p *graphParser) cascade() bool { return !p.accept("RESTRICT") && p.accept("CASCADE") }
