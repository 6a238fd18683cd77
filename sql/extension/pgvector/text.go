package pgvector

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
)

func trim(s string) string { return strings.Trim(s, " \t\n\r\v\f") }

// parser reads the text of one vector.
type parser struct {
	kind Kind
	text string
}

// Parse encodes the text "[1,2,3]" or, for a sparsevec, "{1:1,3:2}/5". It returns 22P02 for wrong syntax, and the
// errors of Encode.
func (k Kind) Parse(text string) (string, error) {
	p := parser{k, text}
	read := p.dense
	if k == Sparse {
		read = p.sparse
	}
	v, err := read()
	if err != nil {
		return "", err
	}
	return k.Encode(v)
}

func (p parser) invalid(detail string) error {
	e := pgerror.Newf(pgerror.InvalidTextRepresentation, "invalid input syntax for type %s: \"%s\"", p.kind, p.text)
	e.Detail = detail
	return e
}

// items calls visit for each of the items between two brackets, and returns the text after them.
func (p parser) items(opening, closing string, visit func(item string) error) (rest string, _ error) {
	list, ok := strings.CutPrefix(trim(p.text), opening)
	if !ok {
		return "", p.invalid(`Vector contents must start with "` + opening + `".`)
	}
	list, rest, ok = strings.Cut(list, closing)
	switch many := strings.Count(list, ",") >= maxElements; {
	case !ok:
		return "", p.invalid("")
	case many && p.kind == Sparse:
		return "", tooManyElements()
	case many:
		return "", p.kind.CheckDimensions(maxElements + 1)
	case trim(list) == "":
		return rest, nil
	}
	for item := range strings.SplitSeq(list, ",") {
		if err := visit(item); err != nil {
			return "", err
		}
	}
	return rest, nil
}

// element reads a number as C's strtof does. Only a sparsevec refuses one that is too small to differ from zero.
func (p parser) element(text string) (float32, error) {
	text = trim(text)
	number, exponent := strings.ToLower(text), "e"
	if strings.Contains(number, "0x") {
		exponent = "p"
		if !strings.Contains(number, exponent) {
			number += "p0"
		}
	}
	parsed, err := strconv.ParseFloat(number, 32)
	x := float32(parsed)
	mantissa, _, _ := strings.Cut(number, exponent)
	switch {
	case errors.Is(err, strconv.ErrSyntax) || strings.Contains(text, "_"):
		return 0, p.invalid("")
	case err != nil, !isInfinite(x) && isInfinite(p.kind.Round(x)),
		p.kind == Sparse && x == 0 && strings.Trim(mantissa, "+-.0x") != "":
		return 0, p.kind.outOfRange(text)
	}
	return x, p.kind.checkElement(x)
}

// integer reads an index or a number of dimensions, and limits it to 32 bits.
func (p parser) integer(text string) (int, error) {
	n, err := strconv.ParseInt(trim(text), 10, 32)
	if errors.Is(err, strconv.ErrSyntax) {
		return 0, p.invalid("")
	}
	return int(n), nil
}

func (p parser) dense() (Vector, error) {
	var values []float32
	rest, err := p.items("[", "]", func(item string) error {
		x, err := p.element(item)
		values = append(values, x)
		return err
	})
	if rest != "" && len(values) > 0 {
		err = p.invalid("Junk after closing right brace.")
	}
	return Dense(values), err
}

func (p parser) sparse() (v Vector, _ error) {
	type element struct {
		index int
		value float32
	}
	var elements []element
	rest, err := p.items("{", "}", func(item string) error {
		before, after, _ := strings.Cut(item, ":")
		index, indexErr := p.integer(before)
		value, err := p.element(after)
		if value != 0 {
			elements = append(elements, element{index - 1, value})
		}
		return cmp.Or(indexErr, err)
	})
	rest, ok := strings.CutPrefix(trim(rest), "/")
	if !ok {
		if err != nil {
			return v, err
		}
		return v, p.invalid("Unexpected end of input.")
	}
	junk := strings.TrimLeft(trim(rest), "+-0123456789")
	v.Dimensions, err = p.integer(strings.TrimSuffix(rest, junk))
	if err == nil && junk != "" {
		err = p.invalid("Junk after closing.")
	}
	slices.SortFunc(elements, func(a, b element) int { return cmp.Compare(a.index, b.index) })
	for _, e := range elements {
		v.Indices, v.Values = append(v.Indices, e.index), append(v.Values, e.value)
	}
	return v, err
}

// AppendText appends the text of an encoded vector. appendNumber formats its elements.
func (k Kind) AppendText(b []byte, s string, appendNumber func([]byte, float32) []byte) []byte {
	v, opening, closing := k.Decode(s), "[", "]"
	if k == Sparse {
		opening, closing = "{", "}/"+strconv.Itoa(v.Dimensions)
	}
	b = append(b, opening...)
	for i, x := range v.Values {
		if i > 0 {
			b = append(b, ',')
		}
		if k == Sparse {
			b = append(strconv.AppendInt(b, int64(v.Indices[i]+1), 10), ':')
		}
		b = appendNumber(b, x)
	}
	return append(b, closing...)
}
