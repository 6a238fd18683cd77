package access

import (
	"encoding/binary"

	"github.com/cespare/xxhash/v2"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/json"
)

// jsonCodec serves both operator classes of jsonb. A document has one term for each scalar in it:
//
//	hash of the first key on the scalar's path, hash of all keys on the path and the scalar
//
// Array subscripts are not part of the path. All terms below a top-level key share a prefix, so the operator ? needs no
// terms of its own. A scalar that has no key on its path takes the place of the first key, because ? also finds the
// strings in a top-level array. An empty array or object below a key counts as a scalar, so that its key is found.
type jsonCodec struct{}

const (
	jsonKeyHashBytes  = 4
	jsonPathHashBytes = 6
)

// jsonPath is the state of the hashes at a position in a document.
type jsonPath struct {
	first string // empty at the top level
	keys  uint64
}

// below returns the path to the value of a key, which is given in its JSON form.
func (p jsonPath) below(key string) jsonPath {
	if p.first == "" {
		p.first = HashOf(key, jsonKeyHashBytes)
	}
	p.keys = combineHashes(p.keys, key)
	return p
}

func combineHashes(h uint64, s string) uint64 {
	var both [16]byte
	binary.BigEndian.PutUint64(both[:], h)
	binary.BigEndian.PutUint64(both[8:], xxhash.Sum64String(s))
	return xxhash.Sum64(both[:])
}

// term returns the term for a scalar at the path.
func (p jsonPath) term(scalar string) string {
	scalar = json.CanonicalScalar(scalar)
	if p.first == "" {
		p.first = HashOf(scalar, jsonKeyHashBytes)
	}
	var term [jsonKeyHashBytes + 8]byte
	copy(term[:], p.first)
	binary.BigEndian.PutUint64(term[jsonKeyHashBytes:], combineHashes(p.keys, scalar))
	return string(term[:jsonKeyHashBytes+jsonPathHashBytes])
}

func isContainer(value string) bool { return value[0] == '{' || value[0] == '[' }

// walk calls visit for each scalar and each empty container in a value at the path p.
func (p jsonPath) walk(ctx *types.Context, value string, visit func(jsonPath, string)) error {
	if !isContainer(value) || len(value) == 2 {
		visit(p, value)
		return nil
	}
	for key, member := range json.Members(value) {
		below := p
		if key != "" {
			below = p.below(key)
		}
		if err := below.walk(ctx, member, visit); err != nil {
			return err
		}
	}
	return ctx.Interrupted()
}

func (jsonCodec) AddTerms(ctx *types.Context, terms *Terms, v types.Datum) error {
	return jsonPath{}.walk(ctx, v.S, func(p jsonPath, leaf string) {
		if p.first != "" || !isContainer(leaf) {
			terms.Add(p.term(leaf))
		}
	})
}

func (jsonCodec) Supports(operator *types.Overload, _ *types.T) bool {
	switch operator.Name {
	case "@>", "?", "?|", "?&", "@?", "@@":
		return true
	}
	return false
}

func (jsonCodec) Query(ctx *types.Context, operator string, _ *types.T, v types.Datum) (Query, error) {
	switch operator {
	case "@>":
		var values, keys []Span
		err := jsonPath{}.walk(ctx, v.S, func(p jsonPath, leaf string) {
			if !isContainer(leaf) {
				values = append(values, TermSpan(p.term(leaf)))
			} else if p.first != "" {
				keys = append(keys, PrefixSpan(p.first))
			}
		})
		if len(values) == 0 {
			values = keys
		}
		return AllOf(values...), err
	case "@?", "@@":
		required, err := types.JSONPathRequirement(ctx, v.S, operator == "@@")
		return jsonPathQuery(required), err
	}
	return KeysQuery(operator, v, func(key string) Span {
		return PrefixSpan(HashOf(string(json.AppendString(nil, key)), jsonKeyHashBytes))
	}), nil
}

// KeysQuery returns the query for the operators ?, ?| and ?& of jsonb and hstore. spanOf returns the terms of a key.
func KeysQuery(operator string, v types.Datum, spanOf func(key string) Span) Query {
	if operator == "?" {
		return AnyOf(spanOf(v.S))
	}
	var spans []Span
	for _, key := range v.Array().Elems {
		if !key.Null {
			spans = append(spans, spanOf(key.S))
		}
	}
	if operator == "?|" {
		return AnyOf(spans...)
	}
	return AllOf(spans...)
}

func jsonPathQuery(r types.JSONRequirement) Query {
	if r.Scalar != "" {
		var p jsonPath
		for _, key := range r.Keys {
			p = p.below(key)
		}
		return AnyOf(TermSpan(p.term(r.Scalar)))
	}
	parts := make([]Query, len(r.Parts))
	for i, part := range r.Parts {
		parts[i] = jsonPathQuery(part)
	}
	if r.Any {
		return Unite(parts...)
	}
	return Intersect(parts...)
}
