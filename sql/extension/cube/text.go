package cube

import (
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
)

// AppendText appends the text form, such as (1, 2),(3, 4). A point has one corner. appendFloat prints a coordinate.
func (c Cube) AppendText(b []byte, appendFloat func([]byte, float64) []byte) []byte {
	appendCorner := func(corner []float64) {
		b = append(b, '(')
		for i, x := range corner {
			if i > 0 {
				b = append(b, ", "...)
			}
			b = appendFloat(b, x)
		}
		b = append(b, ')')
	}
	if appendCorner(c.First); !c.IsPoint() {
		b = append(b, ',')
		appendCorner(c.Second)
	}
	return b
}

// Parse reads the text form: one corner with or without parentheses, or two corners with or without brackets around
// both. parseFloat converts a coordinate. The error is 22P02, or that of parseFloat.
func Parse(text string, parseFloat func(string) (float64, error)) (Cube, error) {
	r := &reader{rest: text}
	r.advance()
	corners, ok := r.corners()
	if !ok || r.token != "" {
		if r.token == "" {
			return Cube{}, invalid().WithDetail("syntax error at end of input")
		}
		return Cube{}, invalid().WithDetail(`syntax error at or near "%s"`, r.token)
	}
	first, second := corners[0], corners[len(corners)-1]
	if len(first) != len(second) {
		return Cube{}, invalid().WithDetail("Different point dimensions in (%s) and (%s).", strings.Join(first, ","),
			strings.Join(second, ","))
	}
	if len(first) > MaxDimensions {
		return Cube{}, invalid().WithDetail("A cube cannot have more than %d dimensions.", MaxDimensions)
	}
	coordinates := make([]float64, 2*len(first))
	for i, number := range append(first, second...) {
		var err error
		if coordinates[i], err = parseFloat(number); err != nil {
			return Cube{}, err
		}
	}
	return Cube{coordinates[:len(first)], coordinates[len(first):], len(corners) == 1}, nil
}

func invalid() *pgerror.Error {
	return pgerror.New(pgerror.InvalidTextRepresentation, "invalid input syntax for cube")
}

var number = regexp.MustCompile(`(?i)^(?:[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?|[+-]?inf(?:inity)?|nan)`)

// reader holds the current token, which is a number, another character, or empty at the end of the input.
type reader struct {
	token, rest string
	isNumber    bool
}

func (r *reader) advance() {
	r.rest = strings.TrimLeft(r.rest, " \t\n\r\f\v")
	r.token = number.FindString(r.rest)
	r.isNumber = r.token != ""
	if !r.isNumber {
		_, size := utf8.DecodeRuneInString(r.rest)
		r.token = r.rest[:size]
	}
	r.rest = r.rest[len(r.token):]
}

func (r *reader) accept(token string) bool {
	if r.token != token {
		return false
	}
	r.advance()
	return true
}

func (r *reader) corners() (_ [][]string, ok bool) {
	if r.isNumber {
		numbers, ok := r.numbers()
		return [][]string{numbers}, ok
	}
	bracketed := r.accept("[")
	first, ok := r.corner()
	if !ok || !r.accept(",") {
		return [][]string{first}, ok && !bracketed
	}
	second, ok := r.corner()
	return [][]string{first, second}, ok && (!bracketed || r.accept("]"))
}

func (r *reader) corner() (numbers []string, ok bool) {
	if !r.accept("(") {
		return nil, false
	}
	if r.accept(")") {
		return nil, true
	}
	numbers, ok = r.numbers()
	return numbers, ok && r.accept(")")
}

func (r *reader) numbers() (numbers []string, ok bool) {
	for r.isNumber {
		numbers = append(numbers, r.token)
		if r.advance(); !r.accept(",") {
			return numbers, true
		}
	}
	return nil, false
}
