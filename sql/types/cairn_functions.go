package types

import (
	"fmt"
	"maps"
	"slices"
)

// CairnSchema qualifies the names of Cairn's own functions, which PostgreSQL does not have. It is not a schema of the
// catalog, so users may create a schema of the same name.
const CairnSchema = "cairn"

// cairnFunctions is constant after package initialization.
var cairnFunctions = map[string][]*Overload{}

// RegisterCairnFunction adds a function to CairnSchema. It may be called only during package initialization, and
// panics if another one has the same OID.
func RegisterCairnFunction(f *Overload) {
	for _, other := range AllCairnFunctions() {
		if other.OID == f.OID {
			panic(fmt.Sprintf("cairn.%s and cairn.%s both have the OID %d", other.Name, f.Name, f.OID))
		}
	}
	cairnFunctions[f.Name] = append(cairnFunctions[f.Name], f)
}

// AllCairnFunctions returns the functions of CairnSchema, in no particular order.
func AllCairnFunctions() []*Overload {
	return slices.Concat(slices.Collect(maps.Values(cairnFunctions))...)
}

// CairnFunctions returns the overloads of the function with a name in CairnSchema, or nil if there is none.
func CairnFunctions(name string) []*Overload { return cairnFunctions[name] }
