// Package ltree implements the types of PostgreSQL's extension ltree: paths of labels such as Top.Science (ltree),
// patterns for them (lquery), and Boolean searches for labels (ltxtquery).
//
// A datum of each type holds its canonical text in Datum.S. Labels splits a path, and ParsePattern and ParseSearch
// return the parts of the other two. Paths are ordered label by label, so the descendants of a path directly follow
// it. That is not the order of their bytes, because the hyphen precedes the dot in ASCII.
//
// Parsed values are immutable and safe for concurrent use. Errors are *pgerror.Error.
package ltree

import (
	"cmp"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ctype"
)

const (
	// MaxLevels is the largest number of labels in a path.
	MaxLevels = 65535
	// maxLabel is the largest number of characters in a label.
	maxLabel = 1000
)

// Key returns bytes that have the order of paths. It replaces the hyphen by the character between the dot and the
// digits.
func Key(path string) string { return strings.ReplaceAll(path, "-", "/") }

// FromKey is the inverse of Key.
func FromKey(key string) string { return strings.ReplaceAll(key, "/", "-") }

// Compare returns -1, 0 or 1 as the path a sorts before, like or after b.
func Compare(a, b string) int {
	for i := range min(len(a), len(b)) {
		switch {
		case a[i] == b[i]:
		case a[i] == '.':
			return -1
		case b[i] == '.':
			return 1
		default:
			return cmp.Compare(a[i], b[i])
		}
	}
	return cmp.Compare(len(a), len(b))
}

// Labels returns the labels of a path. The empty path has none.
func Labels(path string) []string {
	if path == "" {
		return nil
	}
	return strings.Split(path, ".")
}

// Levels returns the number of labels in a path.
func Levels(path string) int {
	if path == "" {
		return 0
	}
	return strings.Count(path, ".") + 1
}

// IsAncestor reports whether a path is an ancestor of another one, or is equal to it.
func IsAncestor(ancestor, path string) bool {
	rest, ok := strings.CutPrefix(path, ancestor)
	return ok && (ancestor == "" || rest == "" || rest[0] == '.')
}

// Concatenate appends one path to another. The error is 54000 if the result is too long.
func Concatenate(a, b string) (string, error) {
	if n := Levels(a) + Levels(b); n > MaxLevels {
		return "", pgerror.Newf(pgerror.ProgramLimitExceeded,
			"number of ltree levels (%d) exceeds the maximum allowed (%d)", n, MaxLevels)
	}
	if a == "" || b == "" {
		return a + b, nil
	}
	return a + "." + b, nil
}

// Subpath returns the labels from start to before end, counted from 0. The error is 22023 for invalid positions.
func Subpath(path string, start, end int) (string, error) {
	labels := Labels(path)
	if start < 0 || start >= len(labels) || start > end {
		return "", pgerror.New(pgerror.InvalidParameterValue, "invalid positions")
	}
	return strings.Join(labels[start:min(end, len(labels))], "."), nil
}

// Index returns the first position, at or after from, at which a path contains another one, or -1. A negative from
// counts from the end.
func Index(path, part string, from int) int {
	labels := Labels(path)
	if from < 0 {
		from = max(len(labels)+from, 0)
	}
	if part == "" || from >= len(labels) {
		return -1
	}
	rest := "." + strings.Join(labels[from:], ".") + "."
	at := strings.Index(rest, "."+part+".")
	if at < 0 {
		return -1
	}
	return from + strings.Count(rest[:at], ".")
}

// CommonAncestor returns the longest path that is a proper ancestor of all given paths. It returns false if there is
// none, because there are no paths or one of them is empty.
func CommonAncestor(paths []string) (string, bool) {
	var common []string
	for i, path := range paths {
		labels := Labels(path)
		if len(labels) == 0 {
			return "", false
		}
		labels = labels[:len(labels)-1]
		if i == 0 {
			common = labels
		}
		n := 0
		for n < min(len(common), len(labels)) && common[n] == labels[n] {
			n++
		}
		common = common[:n]
	}
	return strings.Join(common, "."), len(paths) > 0
}

// Check returns an error unless a text is a path: 42601, 42622 for a long label, or 54000 for too many labels.
func Check(path string) error {
	if n := Levels(path); n > MaxLevels {
		return pgerror.Newf(pgerror.ProgramLimitExceeded,
			"number of ltree labels (%d) exceeds the maximum allowed (%d)", n, MaxLevels)
	}
	r := &reader{kind: "ltree", text: path}
	for more := path != ""; more; more = r.accept('.') {
		label := r.label()
		if label == "" || (!r.done() && r.text[r.at] != '.') {
			return r.unexpected()
		}
		if err := r.checkLength(label); err != nil {
			return err
		}
	}
	return nil
}

func isLabelCharacter(c rune) bool {
	return c == '_' || c == '-' || ctype.Libc.IsAlphanumeric(c)
}

// reader scans the text of a path or a pattern. kind is the name of its type.
type reader struct {
	kind, text string
	at         int
}

func (r *reader) done() bool { return r.at == len(r.text) }

// position returns the number of the next character, counted from 1.
func (r *reader) position() int { return utf8.RuneCountInString(r.text[:r.at]) + 1 }

func (r *reader) accept(c byte) bool {
	if r.done() || r.text[r.at] != c {
		return false
	}
	r.at++
	return true
}

// span reads the characters that satisfy a condition.
func (r *reader) span(wanted func(rune) bool) string {
	from := r.at
	r.at = len(r.text) - len(strings.TrimLeftFunc(r.text[from:], wanted))
	return r.text[from:r.at]
}

func (r *reader) label() string { return r.span(isLabelCharacter) }

// checkLength checks the label that has just been read.
func (r *reader) checkLength(label string) error {
	if n := utf8.RuneCountInString(label); n > maxLabel {
		return pgerror.New(pgerror.NameTooLong, "label string is too long").
			WithDetail("Label length is %d, must be at most %d, at character %d.", n, maxLabel, r.position())
	}
	return nil
}

func (r *reader) unexpected() *pgerror.Error {
	if r.done() {
		return pgerror.New(pgerror.Syntax, r.kind+" syntax error").WithDetail("Unexpected end of input.")
	}
	return pgerror.Newf(pgerror.Syntax, "%s syntax error at character %d", r.kind, r.position())
}
