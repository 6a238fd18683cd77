package settings

import "github.com/cairndb/cairn/sql/types"

// extensionParameters returns the parameters of pgvector and isn.
func extensionParameters() []*Parameter {
	number := func(name, kind, standard, maximum, description string) *Parameter {
		return &Parameter{
			Name: name, Kind: kind, Default: standard, minimum: "1", maximum: maximum, Description: description,
		}
	}
	const unlimited = "Has no effect, because a search always continues until it has enough rows."
	iterative := func(name string, choices ...string) *Parameter {
		return &Parameter{Name: name, Kind: "enum", Default: "off", choices: choices, Description: unlimited}
	}
	all := []*Parameter{
		number("hnsw.ef_search", "integer", "40", "1000", "Sets how thoroughly an hnsw index is searched."),
		number("hnsw.max_scan_tuples", "integer", "20000", "2147483647", unlimited),
		number("hnsw.scan_mem_multiplier", "real", "1", "1000", unlimited),
		iterative("hnsw.iterative_scan", "off", "relaxed_order", "strict_order"),
		number("ivfflat.probes", "integer", "1", "32768", "Sets the least number of lists that a search reads."),
		number("ivfflat.max_probes", "integer", "32768", "32768", unlimited),
		iterative("ivfflat.iterative_scan", "off", "relaxed_order"),
		{
			Name: types.WeakProductNumbers, Kind: "bool", Default: "off",
			Description: "Lets the types of isn accept a wrong check digit.",
		},
	}
	for _, p := range all {
		p.Category, p.Context = "Customized Options", "user"
	}
	return all
}
