package textsearch

import (
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ctype"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Syntax selects how a string is parsed as a query.
type Syntax uint8

// The query syntaxes.
const (
	OperatorSyntax Syntax = iota // to_tsquery: a & (b | !c) <-> d:*AB
	PlainSyntax                  // plainto_tsquery: all words
	PhraseSyntax                 // phraseto_tsquery: all words, consecutively
	WebSyntax                    // websearch_to_tsquery: a "b c" or -d
)

// PostgreSQL's notices about empty queries.
const (
	noLexemes     = "text-search query doesn't contain lexemes: \"%s\""
	onlyStopWords = "text-search query contains only stop words or doesn't contain lexemes, ignored"
)

// ParseQuery parses a query. If c is nil, words are used verbatim, and otherwise they are normalized to lexemes. notice
// is a message for the client, or "". It returns 42601 for bad syntax, 22023 for an invalid phrase distance, and 54000
// or 54001 if the query is too large.
func ParseQuery(limiter limit.Limiter, c *Configuration, syntax Syntax, text string) (
	q Query, notice string, err error,
) {
	p := &queryParser{
		r: wordReader{text: text, query: true, web: syntax == WebSyntax}, configuration: c, joinedBy: Phrase,
		limiter: limiter,
	}
	var n *Node
	switch syntax {
	case OperatorSyntax:
		n, err = p.expression()
	case WebSyntax:
		n, err = p.web()
	default:
		if syntax == PlainSyntax {
			p.joinedBy = And
		}
		if text != "" {
			n, err = p.operand(text, 0, false)
		}
	}
	switch {
	case err != nil:
		return nil, "", err
	case n == nil:
		return nil, strings.Replace(noLexemes, "%s", text, 1), nil
	case p.size > maxText:
		return nil, "", pgerror.New(pgerror.ProgramLimitExceeded, "tsquery is too large")
	}
	if !p.stopped {
		return n, "", nil
	}
	n, _, _ = n.simplify()
	if n == nil {
		return nil, onlyStopWords, nil
	}
	return n, "", nil
}

type queryParser struct {
	limiter       limit.Limiter
	r             wordReader
	configuration *Configuration
	// joinedBy is the operator, And or Phrase, that joins the lexemes when one operand of the input is normalized to
	// several, as a hyphenated word is.
	joinedBy Operator
	stopped  bool // there are stop words to be removed
	size     int
	depth    int
}

// pending is an operator and its left operand, waiting for the right operand.
type pending struct {
	operator Operator
	left     *Node
	distance int
}

// reduce applies the pending operators whose precedence is at least that of the following operator.
func reduce(stack []pending, right *Node, following int) ([]pending, *Node, error) {
	for len(stack) > 0 && precedence[stack[len(stack)-1].operator] >= following {
		top := stack[len(stack)-1]
		n, err := newNode(top.operator, top.left, right, top.distance)
		if err != nil {
			return nil, nil, err
		}
		stack, right = stack[:len(stack)-1], n
	}
	return stack, right, nil
}

// expression parses up to the end of the input or a closing parenthesis. It returns nil for empty input.
func (p *queryParser) expression() (*Node, error) {
	p.depth++
	if p.depth > maxDepth {
		return nil, errTooDeep()
	}
	defer func() { p.depth-- }()
	r := &p.r
	var stack []pending
	for {
		r.space()
		var n *Node
		switch {
		case r.at == len(r.text) && len(stack) == 0 && p.depth == 1:
			return nil, nil
		case r.at == len(r.text):
			return nil, pgerror.Newf(pgerror.Syntax, "no operand in tsquery: \"%s\"", r.text)
		case r.text[r.at] == '!':
			r.at++
			if len(stack) >= maxDepth {
				return nil, errTooDeep()
			}
			stack = append(stack, pending{operator: Not})
			continue
		case r.text[r.at] == '(':
			r.at++
			var err error
			if n, err = p.expression(); err != nil {
				return nil, err
			}
			r.at++
		case r.text[r.at] == ':':
			return nil, r.syntaxError()
		default:
			word, _, err := r.word()
			if err != nil {
				return nil, err
			}
			weights, prefix := p.modifiers()
			if n, err = p.operand(word, weights, prefix); err != nil {
				return nil, err
			}
		}
		operator, distance, err := p.operator()
		if err != nil {
			return nil, err
		}
		if stack, n, err = reduce(stack, n, precedence[operator]); err != nil {
			return nil, err
		}
		if operator == NoOperator {
			return n, nil
		}
		stack = append(stack, pending{operator, n, distance})
	}
}

// modifiers parses the prefix and weight suffix of a word, such as :*AB.
func (p *queryParser) modifiers() (weights uint8, prefix bool) {
	r := &p.r
	if r.at == len(r.text) || r.text[r.at] != ':' {
		return 0, false
	}
	for r.at++; r.at < len(r.text); r.at++ {
		letter := strings.IndexByte("dcbaDCBA*", r.text[r.at])
		switch {
		case letter < 0:
			return weights, prefix
		case letter == 8:
			prefix = true
		default:
			weights |= 1 << (letter & 3)
		}
	}
	return weights, prefix
}

// operator parses the operator after an operand. It returns NoOperator at the end of the input or before a closing
// parenthesis.
func (p *queryParser) operator() (Operator, int, error) {
	r := &p.r
	r.space()
	if r.at == len(r.text) {
		if p.depth > 1 {
			return 0, 0, r.syntaxError()
		}
		return NoOperator, 0, nil
	}
	switch r.text[r.at] {
	case '&':
		r.at++
		return And, 0, nil
	case '|':
		r.at++
		return Or, 0, nil
	case ')':
		if p.depth == 1 {
			return 0, 0, r.syntaxError()
		}
		return NoOperator, 0, nil
	case '<':
		distance, at := 1, r.at+1
		if strings.HasPrefix(r.text[at:], "-") {
			at++
		} else {
			for at < len(r.text) && isDigit(r.text[at]) {
				at++
			}
			if at == r.at+1 {
				return 0, 0, r.syntaxError()
			}
			var err error
			if distance, err = strconv.Atoi(r.text[r.at+1 : at]); err != nil || distance > maxDistance {
				return 0, 0, errDistance()
			}
		}
		if !strings.HasPrefix(r.text[at:], ">") {
			return 0, 0, r.syntaxError()
		}
		r.at = at + 1
		if r.at == len(r.text) {
			return 0, 0, r.syntaxError()
		}
		return Phrase, distance, nil
	}
	return 0, 0, r.syntaxError()
}

// operand converts a word or a string of words to a query.
func (p *queryParser) operand(text string, weights uint8, prefix bool) (*Node, error) {
	if p.configuration == nil {
		if len(text) > maxWord {
			return nil, pgerror.Newf(pgerror.ProgramLimitExceeded, "word is too long in tsquery: \"%s\"", p.r.text)
		}
		p.size += len(text) + 1
		return &Node{Word: text, Weights: weights, Prefix: prefix}, nil
	}
	var d Document
	if err := d.Add(p.limiter, p.configuration, text); err != nil {
		return nil, err
	}
	var n *Node
	last := 0
	join := func(right *Node) (err error) {
		n, err = Combine(p.joinedBy, n, right, 1)
		return err
	}
	for _, w := range d.words {
		for ; last > 0 && last+1 < w.at; last++ { // Insert a placeholder for each skipped stop word.
			p.stopped = true
			if err := join(&Node{Operator: stopWord}); err != nil {
				return nil, err
			}
		}
		last = w.at
		p.size += len(w.text) + 1
		if err := join(&Node{Word: w.text, Weights: weights, Prefix: prefix}); err != nil {
			return nil, err
		}
	}
	if n == nil {
		p.stopped = true
		n = &Node{Operator: stopWord}
	}
	return n, nil
}

// web parses the web search syntax: words, "quoted phrases", the operator "or", and - for negation. It accepts any
// input, and never reports a syntax error.
func (p *queryParser) web() (*Node, error) {
	r := &p.r
	var stack []pending
	for begun := false; ; begun = true {
		r.space()
		var n *Node
		var err error
		switch {
		case r.at == len(r.text) && !begun:
			return nil, nil
		case r.at == len(r.text):
			p.stopped = true
			n = &Node{Operator: stopWord}
		case r.text[r.at] == '-':
			r.at++
			if len(stack) >= maxDepth {
				return nil, errTooDeep()
			}
			stack = append(stack, pending{operator: Not})
			continue
		case r.text[r.at] == '"':
			phrase, _, _ := strings.Cut(r.text[r.at+1:], "\"")
			r.at = min(r.at+len(phrase)+2, len(r.text))
			n, err = p.operand(phrase, 0, false)
		case isOperator(r.text[r.at]):
			r.at++
			continue
		default:
			var word string
			if word, _, err = r.word(); err == nil {
				n, err = p.operand(word, 0, false)
			}
		}
		if err != nil {
			return nil, err
		}
		operator := p.webOperator()
		if stack, n, err = reduce(stack, n, precedence[operator]); err != nil {
			return nil, err
		}
		if operator == NoOperator {
			return n, nil
		}
		stack = append(stack, pending{operator: operator, left: n})
	}
}

// webOperator returns Or for the word "or" followed by an operand, and And for any other remaining input.
func (p *queryParser) webOperator() Operator {
	r := &p.r
	for r.space(); r.at < len(r.text) && isOperator(r.text[r.at]); r.space() {
		r.at++
	}
	rest := r.text[r.at:]
	switch {
	case rest == "":
		return NoOperator
	case len(rest) < 4 || !strings.EqualFold(rest[:2], "or"):
		return And
	}
	z := Tokenizer{text: rest}
	class, _ := z.character(2)
	continuesWord := rest[2] == '-' || rest[2] == '_' || (class != noWord && class != mark)
	if continuesWord || strings.TrimFunc(rest[3:], ctype.Libc.IsSpace) == "" {
		return And
	}
	r.at += 2
	return Or
}
