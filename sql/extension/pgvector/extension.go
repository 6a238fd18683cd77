package pgvector

import (
	"embed"
	"fmt"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
)

//go:embed casts.tsv classes.tsv functions.tsv operators.tsv
var tables embed.FS

// The OIDs of the types.
const (
	vectorOID    types.OID = 13903
	halfvecOID   types.OID = 8600
	sparsevecOID types.OID = 8602
)

// vectorTypes has the type of each Kind. Their datums are encoded vectors.
var vectorTypes = [...]*types.T{
	Single: newType(vectorOID, Single), Half: newType(halfvecOID, Half), Sparse: newType(sparsevecOID, Sparse),
}

func init() {
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "vector", Versions: []string{"0.8.0", "0.8.1"},
			Comment: "vector data type and ivfflat and hnsw access methods",
			OIDs: []types.OIDRange{
				{First: 8600, Last: 8603}, {First: 9300, Last: 9499}, {First: 9600, Last: 9699},
				{First: 13903, Last: 13904},
			},
			Types: vectorTypes[:],
		},
		Tables: tables, Functions: defineVectors,
		Indexes: access.Support{Methods: []*access.Method{{
			OID: 9001, Name: "ivfflat", Vector: method("ivfflat"),
			Parameters: access.Parameters{"lists": {Min: 1, Max: 32768}},
		}, {
			OID: 9002, Name: "hnsw", Vector: method("hnsw"),
			Parameters: access.Parameters{"m": {Min: 2, Max: 100}, "ef_construction": {Min: 4, Max: 1000}},
		}}},
		Settings: searchSettings(),
	})
}

// kindOf returns the kind of one of the vectorTypes.
func kindOf(t *types.T) Kind {
	switch t.OID {
	case halfvecOID:
		return Half
	case sparsevecOID:
		return Sparse
	}
	return Single
}

func newType(oid types.OID, k Kind) *types.T {
	return types.NewBaseType(types.BaseType{
		OID: oid, Name: k.String(), SortKey: k.SortKey, Binary: types.BinaryDatum, InputCost: types.NumberListCost,
		Input: func(_ *types.Context, _ *types.T, text string) (types.Datum, error) {
			return functions.TextResult(k.Parse(text))
		},
		Output: func(b []byte, _ *types.Context, d types.Datum) []byte { return k.AppendText(b, d.S, appendElement) },
		Receive: func(_ *types.Context, _ *types.T, b string) (types.Datum, error) {
			return functions.TextResult(k.Receive(b))
		},
		Modifier: &types.Modifier{
			Input:  parseDimensions,
			Output: func(dimensions int32) string { return fmt.Sprintf("(%d)", dimensions) },
			Coerce: func(t *types.T, d types.Datum) (types.Datum, error) {
				return d, ExpectDimensions(int(t.Typmod), k.Dimensions(d.S))
			},
		},
	})
}

func appendElement(b []byte, x float32) []byte {
	return types.AppendText(b, nil, types.Float4, types.Float(float64(x)))
}

// parseDimensions reads the modifier of a type such as vector(3).
func parseDimensions(t *types.T, words []string) (int32, error) {
	numbers, err := types.ModifierNumbers(words)
	switch most := kindOf(t).MaxDimensions(); {
	case err != nil:
		return 0, err
	case len(numbers) != 1:
		return 0, pgerror.New(pgerror.InvalidParameterValue, "invalid type modifier")
	case numbers[0] < 1:
		return 0, pgerror.Newf(pgerror.InvalidParameterValue, "dimensions for type %s must be at least 1", t.Name)
	case int(numbers[0]) > most:
		return 0, pgerror.Newf(pgerror.InvalidParameterValue, "dimensions for type %s cannot exceed %d", t.Name, most)
	}
	return numbers[0], nil
}

func searchSettings() []settings.OfExtension {
	number := func(name, kind, standard, maximum, description string) settings.OfExtension {
		return settings.OfExtension{
			Name: name, Kind: kind, Default: standard, Minimum: "1", Maximum: maximum, Description: description,
		}
	}
	const unlimited = "Has no effect, because a search always continues until it has enough rows."
	iterative := func(name string, choices ...string) settings.OfExtension {
		return settings.OfExtension{Name: name, Kind: "enum", Default: "off", Choices: choices, Description: unlimited}
	}
	return []settings.OfExtension{
		number("hnsw.ef_search", "integer", "40", "1000", "Sets how thoroughly an hnsw index is searched."),
		number("hnsw.max_scan_tuples", "integer", "20000", "2147483647", unlimited),
		number("hnsw.scan_mem_multiplier", "real", "1", "1000", unlimited),
		iterative("hnsw.iterative_scan", "off", "relaxed_order", "strict_order"),
		number("ivfflat.probes", "integer", "1", "32768", "Sets the least number of lists that a search reads."),
		number("ivfflat.max_probes", "integer", "32768", "32768", unlimited),
		iterative("ivfflat.iterative_scan", "off", "relaxed_order"),
	}
}
