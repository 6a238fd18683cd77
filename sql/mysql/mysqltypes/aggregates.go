package mysqltypes

import (
	"crypto/sha256"
	"math"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/json"
)

// aggregate defines an aggregate that PostgreSQL has no equivalent of (section 14.19.1). Its fields are like those of
// function.
type aggregate struct {
	name, parameters string
	result           func(arguments []*types.T) *types.T
	begin            func() state
	traits           traits
}

// state is the state of an aggregate over one group.
type state interface {
	add(*call)
	value(*call) types.Datum
	sizeBytes() int64
}

var aggregates = []aggregate{
	{
		"any_value", "s", func(a []*types.T) *types.T { return a[0] }, func() state { return &anyValue{types.DNull} },
		plain,
	},
	{
		"bit_and", "i", anUnsigned,
		func() state { return &bitsState{math.MaxUint64, func(a, b uint64) uint64 { return a & b }} }, plain,
	},
	{
		"bit_or", "i", anUnsigned, func() state { return &bitsState{0, func(a, b uint64) uint64 { return a | b }} },
		plain,
	},
	{
		"bit_xor", "i", anUnsigned, func() state { return &bitsState{0, func(a, b uint64) uint64 { return a ^ b }} },
		plain,
	},
	{"group_concat", "ss*", aString, func() state { return &concatenation{} }, plain},
	{distinctConcatName, "ss*", aString, func() state { return &distinctConcatenation{} }, plain},
	{"json_arrayagg", "s", aJSON, func() state { return &collection{all: document{Kind: json.Array}} }, seesNulls},
	{
		"json_objectagg", "ss", aJSON, func() state { return &collection{all: document{Kind: json.Object}} },
		seesNulls,
	},
}

func (a aggregate) accumulate(arguments []*types.T, result *types.T) func() types.Accumulator {
	return func() types.Accumulator { return &accumulator{a.begin(), call{types: arguments, result: result}} }
}

type accumulator struct {
	state state
	call  call
}

func (a *accumulator) Add(ctx *types.Context, values []types.Datum) error {
	a.call.ctx, a.call.values = ctx, values
	a.state.add(&a.call)
	a.call.values = nil
	return a.call.err
}

func (a *accumulator) Result(ctx *types.Context) (types.Datum, error) {
	a.call.ctx = ctx
	d := a.state.value(&a.call)
	return d, a.call.err
}

func (a *accumulator) MemoryBytes() int64 { return 160 + a.state.sizeBytes() }

type anyValue struct{ first types.Datum }

func (s *anyValue) add(c *call) {
	if s.first.Null {
		s.first = c.values[0]
		s.first.S = strings.Clone(s.first.S)
	}
}

func (s *anyValue) value(*call) types.Datum { return s.first }
func (s *anyValue) sizeBytes() int64        { return int64(len(s.first.S)) }

type bitsState struct {
	bits    uint64
	combine func(a, b uint64) uint64
}

func (s *bitsState) add(c *call)             { s.bits = s.combine(s.bits, c.castInteger(0)) }
func (s *bitsState) value(*call) types.Datum { return unsigned(s.bits) }
func (s *bitsState) sizeBytes() int64        { return 0 }

// distinctConcatName is the name, without Prefix, of GROUP_CONCAT(DISTINCT …) for rows that are sorted by something
// other than its arguments, so that equal values need not be adjacent.
const distinctConcatName = "group_concat_distinct"

type distinctConcatenation struct {
	concatenation
	seen      map[string]bool
	seenBytes int
}

// digestOfKey identifies a string under its collation, in far less memory than its sort key can take.
func (c *call) digestOfKey(t *types.T, text string) string {
	h := sha256.New()
	err := t.Collation.Rules.ExactKey(c.ctx, t.CollatedText(text), func(part []byte) error {
		_, err := h.Write(part)
		return err
	})
	if err != nil {
		c.fail(err)
	}
	return string(h.Sum(nil))
}

func (s *distinctConcatenation) add(c *call) {
	var key []byte
	for i := range len(c.values) - 1 {
		text := c.text(i)
		if t := c.types[i]; c.class(i) == String && t.Collation.IsLinguistic() {
			text = c.digestOfKey(t, text)
		} else if c.class(i) == String && t.SortKey != nil {
			text = c.types[i].SortKey(text)
		}
		key = strconv.AppendQuote(key, text)
	}
	if s.full || s.seen[string(key)] {
		return
	}
	if s.seen == nil {
		s.seen = map[string]bool{}
	}
	const entryBytes = 48
	s.seen[string(key)], s.seenBytes = true, s.seenBytes+len(key)+entryBytes
	s.concatenation.add(c)
}

func (s *distinctConcatenation) sizeBytes() int64 {
	return s.concatenation.sizeBytes() + int64(s.seenBytes)
}

// concatenation implements GROUP_CONCAT, whose last argument is the separator.
type concatenation struct {
	text        []byte
	begun, full bool
}

func (s *concatenation) add(c *call) {
	if s.full {
		return
	}
	separator := len(c.values) - 1
	if s.begun {
		s.text = append(s.text, c.text(separator)...)
	}
	for i := range separator {
		s.text = append(s.text, c.text(i)...)
	}
	s.begun = true
	limit := MaxString
	if session, err := SessionOf(c.ctx); err == nil {
		limit = min(session.GroupConcatLimit(), limit)
	}
	s.full = len(s.text) > limit
	if s.full {
		s.text = s.text[:limit]
		c.warn(Error(1260, pgerror.StringDataRightTruncation, "A row was cut by GROUP_CONCAT()"))
	}
}

func (s *concatenation) value(c *call) types.Datum {
	if c.result.OID == types.ByteaOID {
		return types.Datum{S: string(s.text), Null: !s.begun}
	}
	return types.Datum{S: strings.ToValidUTF8(string(s.text), ""), Null: !s.begun}
}

func (s *concatenation) sizeBytes() int64 { return int64(cap(s.text)) }

// collection implements JSON_ARRAYAGG and JSON_OBJECTAGG.
type collection struct {
	all  document
	size int64
}

func (s *collection) add(c *call) {
	for i := range c.values {
		c.values[i].S = strings.Clone(c.values[i].S)
		s.size += partBytes + 4*c.values[i].Size()
		if c.class(i) == JSON {
			s.size += types.JSONTreeBytes(c.values[i].S)
		}
	}
	if !c.reserve(s.size) {
		return
	}
	if s.all.Kind == json.Array {
		s.all.Items = append(s.all.Items, *c.jsonOf(0))
	} else {
		s.all.Fields = append(s.all.Fields, c.member(0))
	}
}

func (s *collection) value(c *call) types.Datum {
	if s.size == 0 {
		return types.DNull
	}
	return c.jsonDatum(&s.all)
}

func (s *collection) sizeBytes() int64 { return s.size }
