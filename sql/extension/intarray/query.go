// Package intarray implements query_int, the type of PostgreSQL's extension intarray. A query such as 1 & (2 | !3)
// tests which integers an array contains. A datum holds the canonical text in Datum.S, and ParseQuery returns its tree.
package intarray

import (
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/extension/boolquery"
)

// Element is an operand of a query. It is true if the array contains it.
type Element int32

func (e Element) String() string { return strconv.Itoa(int(e)) }

// Query is a value of the type query_int.
type Query = boolquery.Node[Element]

// ParseQuery parses a query. The errors are 42601, and 54001 if the query is nested too deeply.
func ParseQuery(text string) (*Query, error) {
	return boolquery.Syntax[Element]{Operand: cutElement, Space: " "}.Parse(text)
}

func cutElement(text string) (Element, string, error) {
	rest := strings.TrimLeft(strings.TrimPrefix(text, "-"), "0123456789")
	n, err := strconv.ParseInt(text[:len(text)-len(rest)], 0, 32) // As in PostgreSQL, a leading 0 means octal.
	if err != nil {
		return 0, "", boolquery.SyntaxError()
	}
	return Element(n), rest, nil
}
