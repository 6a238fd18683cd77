package rowenc

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// maxJSONKeyTreeBytes bounds the memory for encoding a key, which is not charged to any session. A document that needs
// more has too many values to fit in an index entry.
const maxJSONKeyTreeBytes = 24 << 20

// appendJSONKey encodes a jsonb value in PostgreSQL's order: Object > Array > Boolean > Number > String > null, with
// containers compared by their number of elements first. The encoding is wrapped as a byte string, so that it can be
// skipped without being parsed.
func (k keyEncoder) appendJSONKey(b []byte, c *types.Collation, text string) ([]byte, error) {
	if strings.TrimSpace(text) == "[]" {
		return keys.EncodeBytesAscending(b, []byte{jsonEmptyArray}), nil
	}
	if types.JSONTreeBytes(text) > maxJSONKeyTreeBytes {
		return nil, pgerror.New(pgerror.ProgramLimitExceeded, "jsonb value is too large for an index key")
	}
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	var v any
	if err := decoder.Decode(&v); err != nil {
		return nil, pgerror.Newf(pgerror.DataCorrupted, "invalid jsonb: %v", err)
	}
	nested := keyEncoder{start: k.start - len(b), statement: k.statement}
	b = append(b, stringStart...)
	if k.flush != nil {
		if err := k.flush(b); err != nil {
			return nil, err
		}
		b = b[:0]
		nested.flush = func(part []byte) error { return k.flush(escaped(part)) }
	}
	inner, err := nested.appendJSON(nil, c, v)
	if err != nil {
		return nil, err
	}
	return append(append(b, escaped(inner)...), stringEnd...), nil
}

func (k keyEncoder) appendJSON(b []byte, c *types.Collation, v any) ([]byte, error) {
	switch v := v.(type) {
	case nil:
		return append(b, jsonNull), nil
	case string:
		return k.appendJSONString(append(b, jsonString), c, v)
	case bool:
		if v {
			return append(b, jsonTrue), nil
		}
		return append(b, jsonFalse), nil
	case json.Number:
		d, _, err := apd.NewFromString(v.String())
		if err != nil {
			return nil, pgerror.Newf(pgerror.DataCorrupted, "invalid number in jsonb: %v", err)
		}
		return appendDecimalKey(append(b, jsonNumber), d), nil
	case []any:
		b = keys.EncodeUvarintAscending(append(b, jsonArray), uint64(len(v)))
		var err error
		for _, e := range v {
			if b, err = k.appendJSON(b, c, e); err != nil {
				return nil, err
			}
		}
		return b, nil
	case map[string]any:
		names := make([]string, 0, len(v))
		for name := range v {
			names = append(names, name)
		}
		// jsonb orders object keys by length, and then by bytes.
		slices.SortFunc(names, func(x, y string) int {
			return cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(x, y))
		})
		b = keys.EncodeUvarintAscending(append(b, jsonObject), uint64(len(v)))
		var err error
		for _, name := range names {
			b, err = k.appendJSONString(b, c, name)
			if err != nil {
				return nil, err
			}
			if b, err = k.appendJSON(b, c, v[name]); err != nil {
				return nil, err
			}
		}
		return b, nil
	}
	return nil, pgerror.New(pgerror.DataCorrupted, "invalid jsonb")
}

func (k keyEncoder) appendJSONString(b []byte, c *types.Collation, s string) ([]byte, error) {
	if c.IsLinguistic() {
		return k.appendCollated(b, c, s, false)
	}
	return keys.EncodeStringAscending(b, s), nil
}

func skipJSONKey(b []byte, flip byte) ([]byte, error) {
	if len(b) == 0 || b[0]^flip == 0 {
		return nil, damaged("malformed jsonb in a key")
	}
	return keys.SkipBytes(b)
}
