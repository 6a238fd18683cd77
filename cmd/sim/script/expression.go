package script

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
)

// environment is the state that expressions read.
type environment struct {
	variables Variables
	random    *rand.Rand
}

// expression is a compiled expression.
type expression func(*environment) (Value, error)

// token matches a number, a word, a variable, an operator of two characters, or any other character.
var token = regexp.MustCompile(`(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?|:?` + namePattern + `|<[<>=]|>[>=]|!=|\S`)

// maxTokens limits the length of an expression, and thereby the depth of the recursion.
const maxTokens = 10_000

// These are pgbench's levels of precedence, from the loosest to the tightest.
const (
	orLevel = iota + 1
	andLevel
	notLevel
	isLevel
	comparisonLevel
	bitLevel
	sumLevel
	productLevel
	signLevel
)

var infixLevels = map[string]int{
	"or": orLevel, "and": andLevel, "is": isLevel, "isnull": isLevel, "notnull": isLevel,
	"=": comparisonLevel, "<>": comparisonLevel, "!=": comparisonLevel, "<": comparisonLevel, "<=": comparisonLevel,
	">": comparisonLevel, ">=": comparisonLevel,
	"|": bitLevel, "#": bitLevel, "&": bitLevel, "<<": bitLevel, ">>": bitLevel,
	"+": sumLevel, "-": sumLevel, "*": productLevel, "/": productLevel, "%": productLevel,
}

// expressionParser is a precedence-climbing parser. After the first error it sees no more tokens, and its results must
// not be evaluated.
type expressionParser struct {
	tokens []string
	err    error
}

func parseExpression(text string) (expression, error) {
	p := &expressionParser{tokens: token.FindAllString(text, maxTokens+1)}
	if len(p.tokens) > maxTokens {
		return nil, errors.New("the expression is too long")
	}
	e := p.parse(orLevel)
	if len(p.tokens) > 0 {
		p.unexpected()
	}
	return e, p.err
}

func (p *expressionParser) fail(err error) {
	if p.err == nil {
		p.tokens, p.err = nil, err
	}
}

func (p *expressionParser) unexpected() {
	if len(p.tokens) == 0 {
		p.fail(errors.New("syntax error at the end of the expression"))
	} else {
		p.fail(fmt.Errorf("syntax error at or near %q", p.tokens[0]))
	}
}

// peek returns the next token in lower case, or "" at the end.
func (p *expressionParser) peek() string {
	if len(p.tokens) == 0 {
		return ""
	}
	return strings.ToLower(p.tokens[0])
}

// accept consumes the next token if it is the given one.
func (p *expressionParser) accept(token string) bool {
	found := p.peek() == token
	if found {
		p.tokens = p.tokens[1:]
	}
	return found
}

func (p *expressionParser) expect(token string) {
	if !p.accept(token) {
		p.unexpected()
	}
}

// parse parses an expression whose operators have at least the given level.
func (p *expressionParser) parse(level int) expression {
	left := p.parseOperand()
	for operator := p.peek(); infixLevels[operator] >= level; operator = p.peek() {
		p.accept(operator)
		switch own := infixLevels[operator]; own {
		case isLevel:
			left = p.parseTest(operator, left)
		case orLevel, andLevel:
			left = logical(own == orLevel, left, p.parse(own+1))
		default:
			left = call(operators[operator], left, p.parse(own+1))
		}
	}
	return left
}

// parseTest parses the rest of ISNULL, NOTNULL and IS [NOT] {NULL | TRUE | FALSE}.
func (p *expressionParser) parseTest(operator string, operand expression) expression {
	negated, want := operator == "notnull", Value{}
	if operator == "is" {
		negated, want = p.accept("not"), p.parseKeyword()
	}
	return func(e *environment) (Value, error) {
		v, err := operand(e)
		return Value{(v == want) != negated}, err
	}
}

func (p *expressionParser) parseKeyword() Value {
	for _, word := range []string{"null", "true", "false"} {
		if p.accept(word) {
			return keywords[word]
		}
	}
	p.unexpected()
	return Value{}
}

func (p *expressionParser) parseOperand() expression {
	switch next := p.peek(); {
	case p.accept("("):
		e := p.parse(orLevel)
		p.expect(")")
		return e
	case p.accept("not"):
		return call(not, p.parse(notLevel))
	case p.accept("~"):
		return call(operators["#"], constant(Value{int64(-1)}), p.parse(bitLevel+1))
	case p.accept("+"):
		return p.parse(signLevel)
	case p.accept("-"):
		if p.peek() == "9223372036854775808" { // Only its negation is a bigint.
			p.tokens[0] = "-" + p.tokens[0]
			return p.parseNumber()
		}
		return call(operators["-"], constant(Value{int64(0)}), p.parse(signLevel))
	case p.accept("case"):
		return p.parseCase()
	case next == "null", next == "true", next == "false":
		return constant(p.parseKeyword())
	case len(next) > 1 && next[0] == ':':
		name := p.tokens[0][1:]
		p.accept(next)
		return variable(name)
	case IsName(next):
		return p.parseCall()
	case strings.ContainsAny(next, "0123456789"):
		return p.parseNumber()
	}
	p.unexpected()
	return nil
}

func (p *expressionParser) parseNumber() expression {
	v, err := Text(p.tokens[0]).typed()
	p.tokens = p.tokens[1:]
	if err != nil {
		p.fail(err)
	}
	return constant(v)
}

// parseCase parses the rest of a CASE expression.
func (p *expressionParser) parseCase() expression {
	p.expect("when")
	condition := p.parse(orLevel)
	p.expect("then")
	then, otherwise := p.parse(orLevel), constant(Value{})
	if p.peek() == "when" {
		otherwise = p.parseCase()
	} else {
		if p.accept("else") {
			otherwise = p.parse(orLevel)
		}
		p.expect("end")
	}
	return func(e *environment) (Value, error) {
		v, err := condition(e)
		if err != nil {
			return v, err
		}
		if v.isTrue() {
			return then(e)
		}
		return otherwise(e)
	}
}

func (p *expressionParser) parseCall() expression {
	name := p.peek()
	p.accept(name)
	f, known := functions[name]
	if p.peek() != "(" {
		p.fail(fmt.Errorf("syntax error at or near %q: the name of a variable needs a colon", name))
	} else if !known {
		p.fail(fmt.Errorf("the function %s is not supported", name))
	}
	p.expect("(")
	var arguments []expression
	for p.err == nil && !p.accept(")") {
		if len(arguments) > 0 {
			p.expect(",")
		}
		arguments = append(arguments, p.parse(orLevel))
	}
	if f.seeded && len(arguments) == f.arguments-1 {
		arguments = append(arguments, variable("default_seed"))
	}
	if len(arguments) < f.arguments || (len(arguments) > f.arguments && !f.variadic) {
		p.fail(fmt.Errorf("wrong number of arguments for %s", name))
	}
	return call(f.apply, arguments...)
}

func constant(v Value) expression { return func(*environment) (Value, error) { return v, nil } }

func variable(name string) expression {
	return func(e *environment) (Value, error) {
		v, ok := e.variables[name]
		if !ok {
			return v, fmt.Errorf("the variable %s is not defined", name)
		}
		return v.typed()
	}
}

// call applies a function to arguments. The result is NULL if one of them is.
func call(apply applyFunc, arguments ...expression) expression {
	return func(e *environment) (_ Value, err error) {
		values := make([]Value, len(arguments))
		for i, argument := range arguments {
			if values[i], err = argument(e); err != nil {
				return Value{}, err
			}
		}
		if slices.Contains(values, Value{}) {
			return Value{}, nil
		}
		return apply(e.random, values)
	}
}

// logical returns OR if decisive is true, and AND otherwise. As in pgbench, and unlike in SQL, evaluation stops at the
// first operand that is NULL or decisive, and that is the result.
func logical(decisive bool, left, right expression) expression {
	return func(e *environment) (v Value, err error) {
		for _, operand := range []expression{left, right} {
			if v, err = operand(e); err != nil || v.v == nil {
				return v, err
			}
			if b, err := v.toBoolean(); err != nil || b == decisive {
				return v, err
			}
		}
		return v, nil
	}
}
