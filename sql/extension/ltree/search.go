package ltree

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/extension/boolquery"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Search is a value of the type ltxtquery. An operand is true if it matches any label of the path.
type Search = boolquery.Node[Word]

// ParseSearch parses an ltxtquery. The errors are 42601, 22023 for a long word, and 54001 for deep nesting.
func ParseSearch(text string) (*Search, error) {
	return boolquery.Syntax[Word]{Operand: cutWord, Space: " \t\n\v\f\r"}.Parse(text)
}

func cutWord(text string) (Word, string, error) {
	r := &reader{text: text}
	switch w := r.modifiers(r.label()); {
	case w.Text == "":
		return w, "", pgerror.New(pgerror.Syntax, "operand syntax error")
	case r.label() != "":
		return w, "", pgerror.New(pgerror.Syntax, "modifiers syntax error")
	case len(w.Text) > math.MaxUint8:
		return w, "", pgerror.New(pgerror.InvalidParameterValue, "word is too long")
	default:
		return w, text[r.at:], nil
	}
}

// Finds reports whether a path satisfies a search. It fails only if the limiter stops it.
func Finds(limiter limit.Limiter, s *Search, path string) (bool, error) {
	labels := Labels(path)
	found := s.Holds(func(w Word) bool {
		return limiter.Interrupted() == nil &&
			slices.ContainsFunc(labels, func(label string) bool { return w.matchesUnlessStopped(limiter, label) })
	})
	return found, limiter.Interrupted()
}
