package types

import (
	"encoding/binary"
	"math"
	"strconv"
	"strings"
	"unicode"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/textsearch"
)

// What extensions of PostgreSQL bring is always there: CREATE EXTENSION only says that a
// database wants it. facts/extensions has its types, functions, operators and casts, under
// OIDs that PostgreSQL gives to nobody.

// Extension is one that Cairn has.
type Extension struct {
	OID                    OID
	Name, Version, Comment string
}

// Extensions are those that CREATE EXTENSION knows.
var Extensions = []Extension{
	{9001, "citext", "1.6", "data type for case-insensitive character strings"},
	{9002, "pg_trgm", "1.6", "text similarity measurement and index searching based on trigrams"},
	{9003, "vector", "0.8.0", "vector data type"},
	{9004, "uuid-ossp", "1.1", "generate universally unique identifiers (UUIDs)"},
}

// IsInSchema reports whether something built-in is in a schema: in pg_catalog, or, what
// extensions bring, in public too, where schemas that come from PostgreSQL look for it.
func (oid OID) IsInSchema(schema string) bool {
	return schema == "pg_catalog" || schema == "public" && oid.IsOfExtension()
}

// IsOfExtension reports whether a built-in type, function or operator belongs to an extension.
func (oid OID) IsOfExtension() bool { return oid > 9000 && oid < 10000 }

func lowerCase(s string) string { return strings.Map(unicode.ToLower, s) }

// defineCitext defines text that is compared without regard to case.
func defineCitext() {
	compare := func(_ *Context, a, b Datum) int { return Compare(Citext, a, b) }
	defineComparison("citext_*", compare)
	defineComparison("citext_pattern_*", compare)
	for name, sign := range map[string]int{"citext_smaller": 1, "citext_larger": -1} {
		define(name, func(ctx *Context, a []Datum) (Datum, error) {
			if sign*compare(ctx, a[0], a[1]) > 0 {
				return a[1], nil
			}
			return a[0], nil
		})
	}
	for _, name := range []string{"citext_cmp", "citext_pattern_cmp"} {
		define(name, func(ctx *Context, a []Datum) (Datum, error) { return Int(int64(compare(ctx, a[0], a[1]))), nil })
	}
}

// similarityThresholds are the settings of pg_trgm with their defaults.
var similarityThresholds = map[string]float64{"similarity": 0.3, "word_similarity": 0.6, "strict_word_similarity": 0.5}

func similarityThreshold(ctx *Context, name string) float64 {
	if text, ok := ctx.Setting("pg_trgm." + name + "_threshold"); ok {
		if v, err := strconv.ParseFloat(text, 64); err == nil {
			return v
		}
	}
	return similarityThresholds[name]
}

// trigramBytes bounds the memory that the trigrams of a text take for each of its bytes.
const trigramBytes = 8

// trigramSimilarity computes the measure of pg_trgm that has the given name.
func trigramSimilarity(ctx *Context, name, a, b string) (float32, error) {
	if err := ctx.Reserve(int64(len(a)+len(b)) * trigramBytes); err != nil {
		return 0, err
	}
	if name == "similarity" {
		return textsearch.Similarity(ctx, a, b)
	}
	return textsearch.WordSimilarity(ctx, a, b, name == "strict_word_similarity")
}

// defineTrigrams defines how alike texts are.
func defineTrigrams() {
	for _, name := range []string{"similarity", "word_similarity", "strict_word_similarity"} {
		distance := name + "_dist_op"
		if name == "similarity" {
			distance = "similarity_dist"
		}
		define(name, func(ctx *Context, a []Datum) (Datum, error) {
			similarity, err := trigramSimilarity(ctx, name, a[0].S, a[1].S)
			return Float(float64(similarity)), err
		})
		for first, suffix := range []string{"", "commutator_"} {
			define(name+"_"+suffix+"op", func(ctx *Context, a []Datum) (Datum, error) {
				similarity, err := trigramSimilarity(ctx, name, a[first].S, a[1-first].S)
				return Bool(similarity >= float32(similarityThreshold(ctx, name))), err
			})
			define(strings.Replace(distance, "_op", "_"+suffix+"op", 1), func(ctx *Context, a []Datum) (Datum, error) {
				similarity, err := trigramSimilarity(ctx, name, a[first].S, a[1-first].S)
				return Float(float64(1 - similarity)), err
			})
		}
	}
	define("show_trgm", func(ctx *Context, a []Datum) (Datum, error) {
		all, err := textsearch.Trigrams(ctx, a[0].S)
		if err != nil {
			return DNull, err
		}
		if err := ctx.Reserve(2 * DatumBytes * int64(len(all))); err != nil {
			return DNull, err
		}
		var trigrams []Datum
		for _, t := range all {
			trigrams = append(trigrams, String(t.String()))
		}
		return ArrayOf(NewArray(Text, trigrams)), nil
	})
	define("show_limit", func(ctx *Context, _ []Datum) (Datum, error) {
		return Float(float64(float32(similarityThreshold(ctx, "similarity")))), nil
	})
	define("set_limit", func(ctx *Context, a []Datum) (Datum, error) {
		if ctx.Session() == nil {
			return a[0], nil
		}
		_, err := ctx.Session().SetSetting(ctx.Statement(), "pg_trgm.similarity_threshold",
			String(Float4.Text(nil, a[0])), false)
		return a[0], err
	})
}

// maxDimensions is how many a vector may have.
const maxDimensions = 16000

// VectorValue is a value of the type vector; a datum has it as pgvector sends it.
type VectorValue []float32

// NewVectorValue returns a datum; 22000 for numbers and dimensions that a vector can't have.
func NewVectorValue(v VectorValue) (Datum, error) {
	if err := checkDimensions(len(v)); err != nil {
		return DNull, err
	}
	b := binary.BigEndian.AppendUint32(make([]byte, 0, 4+4*len(v)), uint32(len(v))<<16)
	for _, x := range v {
		switch {
		case x != x:
			return DNull, pgerror.New(pgerror.DataException, "NaN not allowed in vector")
		case math.IsInf(float64(x), 0):
			return DNull, pgerror.New(pgerror.DataException, "infinite value not allowed in vector")
		}
		b = binary.BigEndian.AppendUint32(b, math.Float32bits(x))
	}
	return String(string(b)), nil
}

func checkDimensions(n int) error {
	switch {
	case n < 1:
		return pgerror.New(pgerror.DataException, "vector must have at least 1 dimension")
	case n > maxDimensions:
		return pgerror.Newf(pgerror.ProgramLimitExceeded, "vector cannot have more than %d dimensions", maxDimensions)
	}
	return nil
}

// dimension returns number i of a vector.
func dimension(s string, i int) float32 {
	return math.Float32frombits(uint32(s[4*i+4])<<24 | uint32(s[4*i+5])<<16 | uint32(s[4*i+6])<<8 | uint32(s[4*i+7]))
}

func dimensions(s string) int { return len(s)/4 - 1 }

// Vector returns the value of a vector datum that is not NULL.
func (d Datum) Vector() VectorValue {
	v := make(VectorValue, dimensions(d.S))
	for i := range v {
		v[i] = dimension(d.S, i)
	}
	return v
}

func parseVectorValue(text string) (Datum, error) {
	bad := func(detail string) (Datum, error) {
		e := invalidInput(VectorType, text)
		e.Detail = detail
		return DNull, e
	}
	s, ok := strings.CutPrefix(trimSpace(text), "[")
	if !ok {
		return bad("Vector contents must start with \"[\".")
	}
	s, rest, ok := strings.Cut(s, "]")
	switch {
	case !ok:
		return bad("")
	case trimSpace(s) == "":
		return DNull, checkDimensions(0)
	case rest != "":
		return bad("Junk after closing right brace.")
	}
	var v VectorValue
	for part := range strings.SplitSeq(s, ",") {
		part = trimSpace(part)
		x, err := parseFloat(Float4, part)
		if pgerror.Code(err) == pgerror.NumericValueOutOfRange {
			tiny, _ := strconv.ParseFloat(part, 64)
			if math.Abs(tiny) > 1 {
				return DNull, pgerror.Newf(pgerror.NumericValueOutOfRange,
					"\"%s\" is out of range for type vector", part)
			}
			x, err = Float(math.Copysign(0, tiny)), nil
		}
		if err != nil {
			return bad("")
		}
		if v = append(v, float32(x.Float())); len(v) > maxDimensions {
			return DNull, checkDimensions(len(v))
		}
	}
	return NewVectorValue(v)
}

func appendVectorValue(b []byte, s string) []byte {
	b = append(b, '[')
	for i := range dimensions(s) {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendFloat(b, nil, float64(dimension(s, i)), 32)
	}
	return append(b, ']')
}

func parseVectorBinary(b []byte) (Datum, error) {
	if len(b) < 4 || len(b) < 4+4*int(binary.BigEndian.Uint16(b)) {
		return DNull, pgerror.New(pgerror.ProtocolViolation, "insufficient data left in message")
	}
	if unused := binary.BigEndian.Uint16(b[2:]); unused != 0 {
		return DNull, pgerror.Newf(pgerror.DataException, "expected unused to be 0, not %d", unused)
	}
	if len(b) > 4+4*int(binary.BigEndian.Uint16(b)) {
		return DNull, wrongLength(VectorType)
	}
	return NewVectorValue(String(string(b)).Vector())
}

// vectorSortKey orders vectors number by number, then by their length.
func vectorSortKey(s string) string {
	b := make([]byte, 0, len(s))
	for i := range dimensions(s) {
		bits := math.Float32bits(dimension(s, i) + 0) // -0 is 0
		if bits>>31 != 0 {
			bits = ^bits
		} else {
			bits |= 1 << 31
		}
		b = binary.BigEndian.AppendUint32(b, bits)
	}
	return string(b)
}

// vectorCoercion checks the dimensions of vector(n).
func vectorCoercion(n int32) func(*Context, Datum) (Datum, error) {
	return func(_ *Context, d Datum) (Datum, error) {
		if got := dimensions(d.S); got != int(n) {
			return DNull, pgerror.Newf(pgerror.DataException, "expected %d dimensions, not %d", n, got)
		}
		return d, nil
	}
}

// vectorPair defines a function of two vectors with as many dimensions.
func vectorPair(name string, f func(a, b string, n int) (Datum, error)) {
	define(name, func(_ *Context, a []Datum) (Datum, error) {
		n, m := dimensions(a[0].S), dimensions(a[1].S)
		if n != m {
			return DNull, pgerror.Newf(pgerror.DataException, "different vector dimensions %d and %d", n, m)
		}
		return f(a[0].S, a[1].S, n)
	})
}

func innerProduct(a, b string, n int) float32 {
	sum := float32(0)
	for i := range n {
		sum += dimension(a, i) * dimension(b, i)
	}
	return sum
}

func squaredDistance(a, b string, n int) float32 {
	sum := float32(0)
	for i := range n {
		difference := dimension(a, i) - dimension(b, i)
		sum += difference * difference
	}
	return sum
}

func defineVectorDistances() {
	for name, distance := range map[string]func(a, b string, n int) float64{
		"l2_distance": func(a, b string, n int) float64 {
			return math.Sqrt(float64(squaredDistance(a, b, n)))
		},
		"vector_l2_squared_distance":    func(a, b string, n int) float64 { return float64(squaredDistance(a, b, n)) },
		"inner_product":                 func(a, b string, n int) float64 { return float64(innerProduct(a, b, n)) },
		"vector_negative_inner_product": func(a, b string, n int) float64 { return float64(-innerProduct(a, b, n)) },
		"vector_spherical_distance": func(a, b string, n int) float64 {
			return math.Acos(max(-1, min(1, float64(innerProduct(a, b, n))))) / math.Pi
		},
		"cosine_distance": func(a, b string, n int) float64 {
			lengths := math.Sqrt(float64(innerProduct(a, a, n)) * float64(innerProduct(b, b, n)))
			return 1 - max(-1, min(1, float64(innerProduct(a, b, n))/lengths))
		},
		"l1_distance": func(a, b string, n int) float64 {
			sum := float32(0)
			for i := range n {
				sum += float32(math.Abs(float64(dimension(a, i) - dimension(b, i))))
			}
			return float64(sum)
		},
	} {
		vectorPair(name, func(a, b string, n int) (Datum, error) { return Float(distance(a, b, n)), nil })
	}
}

// defineVectors defines the type vector with what pgvector does with it.
func defineVectors() {
	defineVectorDistances()
	defineComparison("vector_*", func(_ *Context, a, b Datum) int { return Compare(VectorType, a, b) })
	define("vector_cmp", func(_ *Context, a []Datum) (Datum, error) {
		return Int(int64(Compare(VectorType, a[0], a[1]))), nil
	})
	for name, f := range map[string]func(a, b float32) float32{
		"vector_add": func(a, b float32) float32 { return a + b },
		"vector_sub": func(a, b float32) float32 { return a - b },
		"vector_mul": func(a, b float32) float32 { return a * b },
	} {
		vectorPair(name, func(a, b string, n int) (Datum, error) {
			v := make(VectorValue, n)
			for i := range v {
				x, y := dimension(a, i), dimension(b, i)
				if v[i] = f(x, y); math.IsInf(float64(v[i]), 0) {
					return DNull, pgerror.New(pgerror.NumericValueOutOfRange, "value out of range: overflow")
				} else if name == "vector_mul" && v[i] == 0 && x != 0 && y != 0 {
					return DNull, pgerror.New(pgerror.NumericValueOutOfRange, "value out of range: underflow")
				}
			}
			return NewVectorValue(v)
		})
	}
	define("vector_concat", func(_ *Context, a []Datum) (Datum, error) {
		return NewVectorValue(append(a[0].Vector(), a[1].Vector()...))
	})
	define("vector_dims", func(_ *Context, a []Datum) (Datum, error) { return Int(int64(dimensions(a[0].S))), nil })
	define("vector_norm", func(_ *Context, a []Datum) (Datum, error) { return Float(vectorNorm(a[0].Vector())), nil })
	define("l2_normalize", func(_ *Context, a []Datum) (Datum, error) {
		v := a[0].Vector()
		if norm := vectorNorm(v); norm > 0 {
			for i := range v {
				v[i] = float32(float64(v[i]) / norm)
			}
		}
		return NewVectorValue(v)
	})
	define("binary_quantize", func(_ *Context, a []Datum) (Datum, error) {
		var bits strings.Builder
		for _, x := range a[0].Vector() {
			bits.WriteByte(byte('0' + bit(x > 0)))
		}
		return parseBits(bits.String())
	})
	define("subvector", func(_ *Context, a []Datum) (Datum, error) {
		v := a[0].Vector()
		start, end := max(a[1].I, 1), min(a[1].I+a[2].I, int64(len(v))+1)
		if a[2].I < 1 || start >= end {
			return DNull, checkDimensions(0)
		}
		return NewVectorValue(v[start-1 : end-1])
	})
	defineBind("array_to_vector", func(args []*T, _ *T) EvalFunc {
		toFloat, _ := FindCast(args[0].Elem, Float4, ExplicitCast)
		return func(ctx *Context, a []Datum) (Datum, error) { return arrayToVector(ctx, a[0].Array(), toFloat) }
	})
	define("vector_to_float4", func(_ *Context, a []Datum) (Datum, error) {
		var elements []Datum
		for _, x := range a[0].Vector() {
			elements = append(elements, Float(float64(x)))
		}
		return ArrayOf(NewArray(Float4, elements)), nil
	})
}

func vectorNorm(v VectorValue) float64 {
	sum := 0.0
	for _, x := range v {
		sum += float64(x) * float64(x)
	}
	return math.Sqrt(sum)
}

func arrayToVector(ctx *Context, a *Array, toFloat *BoundCast) (Datum, error) {
	if len(a.Dims) > 1 {
		return DNull, pgerror.New(pgerror.DataException, "array must be 1-D")
	}
	var v VectorValue
	for _, e := range a.Elems {
		if e.Null {
			return DNull, pgerror.New(pgerror.NullValueNotAllowed, "array must not contain nulls")
		}
		if a.Elem.OID != Float8OID { // float8 becomes infinite, which is refused, or 0
			var err error
			if e, err = toFloat.Eval(ctx, e); err != nil {
				return DNull, err
			}
		}
		v = append(v, float32(e.Float()))
	}
	return NewVectorValue(v)
}
