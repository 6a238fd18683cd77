package mysqltypes

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/json"
)

// path is a parsed JSON path (section 13.5, "JSON Path Syntax").
type path []step

type step struct {
	kind     stepKind
	key      string
	from, to cell
}

type stepKind uint8

const (
	memberStep      stepKind = iota // .key
	elementStep                     // [n]
	membersStep                     // .*
	elementsStep                    // [*] and [m to n]
	descendantsStep                 // **
)

// cell is an array index, counted from the start or from the end.
type cell struct {
	n       int
	fromEnd bool
}

func (c cell) in(length int) int {
	if c.fromEnd {
		return length - 1 - c.n
	}
	return c.n
}

const (
	identifierSyntax = `[\pL_$][\pL\pN_$]*`
	cellSyntax       = `\s*(\d{1,9}|last(?:\s*-\s*\d{1,9})?)\s*`
)

var (
	identifier = regexp.MustCompile(`^` + identifierSyntax + `$`)
	stepSyntax = regexp.MustCompile(
		`^\s*(?:\.\s*(\*|` + identifierSyntax + `|"(?:[^"\\]|\\.)*")|\[\s*(\*)\s*\]|\[` + cellSyntax + `(?:to` +
			cellSyntax + `)?\]|\*\*)\s*`,
	)
)

// pathKey formats a key as a path step, quoted if necessary.
func pathKey(key string) string {
	if identifier.MatchString(key) {
		return key
	}
	return string(json.AppendString(nil, key))
}

func parseCell(text string) cell {
	n, _ := strconv.Atoi(strings.TrimLeft(text, "last- \t\n"))
	return cell{n, strings.HasPrefix(text, "last")}
}

// parsePath parses a path. It returns false for invalid syntax.
func parsePath(text string) (p path, ok bool) {
	rest, ok := strings.CutPrefix(strings.TrimSpace(text), "$")
	for ok && rest != "" {
		m := stepSyntax.FindStringSubmatch(rest)
		if m == nil {
			return nil, false
		}
		s := step{kind: descendantsStep}
		switch key := m[1]; {
		case key == "*":
			s.kind = membersStep
		case strings.HasPrefix(key, `"`):
			v, err := json.ParseJSONB(key)
			if err != nil {
				return nil, false
			}
			s = step{kind: memberStep, key: v.String}
		case key != "":
			s = step{kind: memberStep, key: key}
		case m[2] != "":
			s = step{kind: elementsStep, to: cell{fromEnd: true}}
		case m[4] != "":
			s = step{kind: elementsStep, from: parseCell(m[3]), to: parseCell(m[4])}
		case m[3] != "":
			s = step{kind: elementStep, from: parseCell(m[3]), to: parseCell(m[3])}
		}
		p, rest = append(p, s), rest[len(m[0]):]
	}
	return p, ok && (len(p) == 0 || p[len(p)-1].kind != descendantsStep)
}

func (c *call) path(i int) path {
	const stepBytes = 64 // the estimated memory of the parsed path, per byte of its text
	if !c.reserve(stepBytes * int64(len(c.values[i].S))) {
		return nil
	}
	p, ok := parsePath(c.text(i))
	if !ok {
		c.fail(Error(3143, pgerror.Syntax, "Invalid JSON path expression '%s'", clipped(c.text(i))))
	}
	return p
}

// exactPath is like path, but rejects wildcards and ranges.
func (c *call) exactPath(i int) path {
	p := c.path(i)
	if !p.isExact() {
		c.fail(
			Error(3149, pgerror.InvalidJSONSubscript,
				"In this situation, path expressions may not contain the * and ** tokens or an array range"),
		)
		return nil
	}
	return p
}

func (p path) isExact() bool {
	return !slices.ContainsFunc(p, func(s step) bool { return s.kind > elementStep })
}

// find returns the values that the path selects, without duplicates.
func (p path) find(c *call, root *document) []*document {
	found := []*document{root}
	for _, s := range p {
		var next []*document
		seen := map[*document]bool{}
		for _, v := range found {
			if c.stops() {
				return nil
			}
			s.follow(v, func(part *document) {
				if !seen[part] {
					next, seen[part] = append(next, part), true
				}
			})
		}
		found = next
	}
	return found
}

func (s step) follow(v *document, visit func(*document)) {
	switch {
	case s.kind == descendantsStep:
		visit(v)
		for _, part := range parts(v) {
			s.follow(part, visit)
		}
	case s.kind == memberStep || s.kind == membersStep:
		for i, f := range v.Fields {
			if s.kind == membersStep || f.Key == s.key {
				visit(&v.Fields[i].Value)
			}
		}
	case v.Kind == json.Array:
		for i := max(s.from.in(len(v.Items)), 0); i <= s.to.in(len(v.Items)) && i < len(v.Items); i++ {
			visit(&v.Items[i])
		}
	case s.kind == elementStep && s.from.n == 0:
		// A value that is not an array acts as an array of one element, so [0] and [last] select the value itself.
		visit(v)
	}
}

func (p path) first(c *call, root *document) *document {
	if found := p.find(c, root); len(found) > 0 {
		return found[0]
	}
	return nil
}

// parent splits off the path's last step. It returns the value that the preceding steps select (nil if there is none),
// and the last step.
func (p path) parent(c *call, root *document) (*document, step) {
	if len(p) == 0 {
		return nil, step{}
	}
	return p[:len(p)-1].first(c, root), p[len(p)-1]
}
