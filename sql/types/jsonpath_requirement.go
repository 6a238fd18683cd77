package types

import (
	"slices"

	"github.com/cairndb/cairn/sql/types/json"
)

// JSONRequirement describes scalars that a jsonb document must contain for a jsonpath to match it. A GIN index uses it
// to find candidates. The zero JSONRequirement is met by any document.
type JSONRequirement struct {
	// Scalar, if it is not empty, must occur below the object keys in Keys, with any arrays in between. Both are in
	// JSON form.
	Keys   []string
	Scalar string
	// Otherwise all of Parts must be met, or one of them if Any is set.
	Parts []JSONRequirement
	Any   bool
}

// JSONPathRequirement returns the requirement for "document @@ path" if predicate is set, and otherwise for
// "document @? path".
func JSONPathRequirement(ctx *Context, path string, predicate bool) (JSONRequirement, error) {
	p, err := compileJSONPath(ctx, path)
	if err != nil {
		return JSONRequirement{}, err
	}
	if predicate {
		return pathPosition{}.holds(p.root), nil
	}
	_, filters := pathPosition{}.follow(p.root)
	return JSONRequirement{Parts: filters}, nil
}

// pathPosition is what is known about the place of an item in the document.
type pathPosition struct {
	keys  []string
	known bool
}

// follow returns the position of the items that a path yields when @ is at the position current, and the requirements
// of the filters that they have passed.
func (current pathPosition) follow(path *pathItem) (at pathPosition, filters []JSONRequirement) {
	for i := path; i != nil; i = i.next {
		switch i.kind {
		case pathRoot:
			at = pathPosition{known: true}
		case pathCurrent:
			at = current
		case pathKey:
			at.keys = append(slices.Clip(at.keys), string(json.AppendString(nil, i.text)))
		case pathIndexes, pathAnyIndex:
		case pathFilter:
			filters = append(filters, at.holds(i.left))
		default:
			at = pathPosition{}
		}
	}
	return at, filters
}

// holds returns the requirement for a predicate to be true when @ is at the position current.
func (current pathPosition) holds(p *pathItem) JSONRequirement {
	switch {
	case !p.isPredicate():
	case p.kind == pathAnd || p.kind == pathOr:
		return JSONRequirement{
			Parts: []JSONRequirement{current.holds(p.left), current.holds(p.right)}, Any: p.kind == pathOr,
		}
	case p.kind == pathExists:
		_, filters := current.follow(p.left)
		return JSONRequirement{Parts: filters}
	case p.kind == pathComparison && p.text == "==":
		path, scalar := p.left, p.right.scalarText()
		if scalar == "" {
			path, scalar = p.right, p.left.scalarText()
		}
		at, filters := current.follow(path)
		if at.known && scalar != "" {
			filters = append(filters, JSONRequirement{Keys: at.keys, Scalar: scalar})
		}
		return JSONRequirement{Parts: filters}
	}
	return JSONRequirement{}
}

// scalarText returns the jsonb form of a literal, or "" if the item is not one.
func (p *pathItem) scalarText() string {
	switch {
	case p.next != nil:
	case p.kind == pathString:
		return string(json.AppendString(nil, p.text))
	case p.kind == pathNull || p.kind == pathBool || p.kind == pathNumber:
		if d, err := Parse(nil, JSONB, p.text); err == nil {
			return d.S
		}
	}
	return ""
}
