package xml

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
)

// This file compiles XPath 1.0 (W3C Recommendation of 16 November 1999) into closures.

// xpathName matches a name without a prefix.
const xpathName = `[\pL_][\pL\pM\pN_.\x{B7}-]*`

// xpathToken matches the next token: a literal, a number, a name or wildcard with an optional prefix, or punctuation.
var xpathToken = regexp.MustCompile(`^(?:"[^"]*"|'[^']*'|(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?|` +
	xpathName + `(?::(?:\*|` + xpathName + `))?|\.\.|::|//|!=|<=|>=|[-+*/|=<>()\[\].@,])`)

var startsWithName = regexp.MustCompile(`^` + xpathName)

// maxNesting limits the nesting of parentheses, predicates and function calls.
const maxNesting = 500

// xpathParser parses by recursive descent. After an error it behaves as if the expression had ended.
type xpathParser struct {
	tokens     []string
	namespaces map[string]string
	depth      int
	err        error
}

func errInvalidXPath(format string, arguments ...any) error {
	return pgerror.New(pgerror.DataException, "invalid XPath expression").WithDetail(format, arguments...)
}

func compileXPath(path string, namespaces map[string]string) (expression, error) {
	p := &xpathParser{namespaces: namespaces}
	for path = strings.TrimLeft(path, whiteSpace); path != ""; path = strings.TrimLeft(path, whiteSpace) {
		token := xpathToken.FindString(path)
		if token == "" {
			return nil, errInvalidXPath("Invalid expression")
		}
		p.tokens, path = append(p.tokens, token), path[len(token):]
	}
	e := p.expression()
	if len(p.tokens) > 0 {
		p.fail("Invalid expression")
	}
	return e, p.err
}

func (p *xpathParser) fail(format string, arguments ...any) {
	if p.err == nil {
		p.err = errInvalidXPath(format, arguments...)
	}
	p.tokens = nil
}

func (p *xpathParser) peek(ahead int) string {
	if ahead < len(p.tokens) {
		return p.tokens[ahead]
	}
	return ""
}

func (p *xpathParser) take() string {
	token := p.peek(0)
	p.tokens = p.tokens[min(1, len(p.tokens)):]
	return token
}

func (p *xpathParser) accept(token string) bool { return p.peek(0) == token && p.take() != "" }

func (p *xpathParser) expect(token string) {
	if !p.accept(token) {
		p.fail("Invalid expression")
	}
}

// precedence lists the binary operators, beginning with those that bind least tightly.
var precedence = [][]string{{"or"}, {"and"}, {"=", "!="}, {"<", "<=", ">", ">="}, {"+", "-"}, {"*", "div", "mod"}}

func (p *xpathParser) expression() expression {
	p.depth++
	if p.depth > maxNesting {
		p.fail("The expression is nested too deeply.")
	}
	defer func() { p.depth-- }()
	return p.binary(0)
}

func (p *xpathParser) binary(level int) expression {
	if level == len(precedence) {
		return p.unary()
	}
	e := p.binary(level + 1)
	for slices.Contains(precedence[level], p.peek(0)) {
		operator := p.take()
		e = binary(operator, e, p.binary(level+1))
	}
	return e
}

func (p *xpathParser) unary() expression {
	if p.accept("-") {
		operand := p.unary()
		return func(f focus) any { return -f.number(operand(f)) }
	}
	e := p.path()
	for p.accept("|") {
		left, right := e, p.path()
		e = func(f focus) any { return inDocumentOrder(slices.Concat(f.nodes(left(f)), f.nodes(right(f)))) }
	}
	return e
}

// nodeTypes has the kinds of nodes that the tests other than node() select.
var nodeTypes = map[string]nodeKind{"text": textNode, "comment": commentNode, "processing-instruction": instructionNode}

func isLiteral(token string) bool {
	return strings.HasPrefix(token, `"`) || strings.HasPrefix(token, "'")
}

// atStep reports whether a location step begins at the next token.
func (p *xpathParser) atStep() bool {
	token := p.peek(0)
	if startsWithName.MatchString(token) {
		_, isType := nodeTypes[token]
		return p.peek(1) != "(" || isType || token == "node"
	}
	return token == "*" || token == "@" || token == "." || token == ".."
}

func (p *xpathParser) path() (e expression) {
	switch {
	case p.peek(0) == "/" || p.peek(0) == "//":
		e = func(f focus) any { return []*Node{f.root} }
		if p.accept("/") {
			if !p.atStep() {
				return e
			}
			e = p.step(e)
		}
	case p.atStep():
		e = p.step(func(f focus) any { return []*Node{f.node} })
	default:
		e = p.primary()
		if input, predicates := e, p.predicates(); predicates != nil {
			e = func(f focus) any { return f.filter(f.nodes(input(f)), predicates) }
		}
	}
	for {
		if p.accept("//") {
			e = locate(e, axes["descendant-or-self"], anyNode, nil)
		} else if !p.accept("/") {
			return e
		}
		e = p.step(e)
	}
}

func anyNode(*Node) bool { return true }

// step parses a location step that applies to each node of input.
func (p *xpathParser) step(input expression) expression {
	axis := "child"
	switch {
	case p.accept("."):
		return locate(input, axes["self"], anyNode, nil)
	case p.accept(".."):
		return locate(input, axes["parent"], anyNode, nil)
	case p.accept("@"):
		axis = "attribute"
	case p.peek(1) == "::":
		axis = p.take()
		p.take()
	}
	if axis == "namespace" && p.err == nil {
		p.err = pgerror.Unsupported("the namespace axis of XPath")
	}
	if axes[axis] == nil {
		p.fail("Invalid expression")
	}
	principal := elementNode
	if axis == "attribute" {
		principal = attributeNode
	}
	test := p.nodeTest(principal)
	return locate(input, axes[axis], test, p.predicates())
}

// nodeTest parses a node test. A name or a wildcard selects nodes of the principal kind.
func (p *xpathParser) nodeTest(principal nodeKind) func(*Node) bool {
	token := p.take()
	if kind, isType := nodeTypes[token]; (isType || token == "node") && p.accept("(") {
		target := ""
		if kind == instructionNode && isLiteral(p.peek(0)) {
			target = strings.Trim(p.take(), `"'`)
		}
		p.expect(")")
		return func(n *Node) bool { return !isType || (n.kind == kind && (target == "" || n.name.Local == target)) }
	}
	if token == "*" {
		return func(n *Node) bool { return n.kind == principal }
	}
	if !startsWithName.MatchString(token) {
		p.fail("Invalid expression")
	}
	local, uri := token, ""
	if prefix, name, ok := strings.Cut(token, ":"); prefix == "xml" && ok {
		local, uri = name, xmlNamespace
	} else if ok {
		local, uri = name, p.namespaces[prefix]
		if uri == "" {
			p.fail("Undefined namespace prefix")
		}
	}
	return func(n *Node) bool {
		return n.kind == principal && (local == "*" || n.name.Local == local) && n.namespaceURI() == uri
	}
}

func (p *xpathParser) predicates() (list []expression) {
	for p.accept("[") {
		list = append(list, p.expression())
		p.expect("]")
	}
	return list
}

func constant(value any) expression { return func(focus) any { return value } }

func (p *xpathParser) primary() expression {
	token := p.take()
	switch {
	case token == "(":
		defer p.expect(")")
		return p.expression()
	case isLiteral(token):
		return constant(token[1 : len(token)-1])
	case numberText.MatchString(token):
		number, _ := strconv.ParseFloat(token, 64) // A number that is out of range becomes infinite.
		return constant(number)
	}
	p.expect("(")
	var arguments []expression
	for p.err == nil && !p.accept(")") {
		if len(arguments) > 0 {
			p.expect(",")
		}
		arguments = append(arguments, p.expression())
	}
	callee, ok := functions[token]
	if !ok {
		p.fail("Unregistered function")
	} else if len(arguments) < callee.least || len(arguments) > callee.most {
		p.fail("Invalid number of arguments")
	}
	return func(f focus) any {
		values := []any{[]*Node{f.node}} // An omitted first argument stands for the context node.
		for i, argument := range arguments {
			values = append(values[:i], argument(f))
		}
		return callee.call(f, values)
	}
}
