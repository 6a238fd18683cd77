package types

import (
	_ "embed"

	"github.com/cairndb/cairn/sql/types/pgdata"
)

//go:embed pgdata/operators.tsv
var operatorData string

//go:embed pgdata/procedures.tsv
var procedureData string

// implementation is the Go code for one function in PostgreSQL's source.
type implementation struct {
	eval EvalFunc
	bind func(args []*T, ret *T) EvalFunc
}

// procedures holds the implementations of the functions behind operators and casts, keyed by their names in
// PostgreSQL's source. init fills it by calling define.
var procedures = make(map[string]implementation)

func define(name string, eval EvalFunc) { procedures[name] = implementation{eval: eval} }

func defineBind(name string, bind func(args []*T, ret *T) EvalFunc) {
	procedures[name] = implementation{bind: bind}
}

// The function and operator registry. It is filled by init functions and is read-only afterwards.
var (
	functionsByName = make(map[string][]*Overload)
	operatorsByName = make(map[string][]*Overload)
	allFunctions    []*Overload
	allOperators    []*Overload
	operatorsByOID  = make(map[OID]*Overload)
	functionsByOID  = make(map[OID]*Overload)
)

// registerProcedures registers the operators, and the functions behind operators and casts, that have an
// implementation.
func registerProcedures() {
	procedureByOID := make(map[OID]Overload)
	for _, r := range pgdata.Rows(procedureData + supportFunctionData) {
		impl, ok := procedures[r[2]]
		if !ok {
			continue
		}
		args, ok := typesOf(r[3])
		ret, known := builtins[MustOID(r[4])]
		if !ok || !known {
			continue
		}
		o := Overload{
			OID: MustOID(r[0]), Name: r[1], Args: args, Return: ret, Volatility: r[5][0], CalledOnNull: r[6] == "f",
			Eval: impl.eval, Bind: impl.bind, Procedure: r[2], Description: r[7],
		}
		o.ProcedureOID = o.OID
		procedureByOID[o.OID] = o
		Register(o)
	}
	byProcedure := make(map[string][]Overload)
	for _, o := range procedureByOID {
		byProcedure[o.Procedure] = append(byProcedure[o.Procedure], o)
	}
	for _, r := range pgdata.Rows(operatorData) {
		args := make([]*T, 0, 2)
		for _, s := range r[2:4] {
			if oid := MustOID(s); oid != 0 {
				args = append(args, builtins[oid])
			}
		}
		for _, p := range byProcedure[r[5]] {
			if !sameTypes(p.Args, args) {
				continue
			}
			p.ProcedureOID, p.OID, p.Name = p.OID, MustOID(r[0]), r[1]
			p.Commutator, p.Negator, p.Mergeable, p.Hashable = MustOID(r[6]), MustOID(r[7]), r[8] == "t", r[9] == "t"
			p.Compares = Comparison(r[10])
			RegisterOperator(p.Name, p)
		}
	}
}

func init() {
	defineComparisons()
	defineIntegers()
	defineFloats()
	defineNumeric()
	defineStrings()
	defineDatetimes()
	defineJSON()
	defineArrays()
	defineObjects()
	defineBitStrings()
	defineNetworks()
	defineMacaddrs()
	defineMoney()
	defineRanges()
	defineJSONPaths()
	defineTextSearch()
	defineGeometry()
	defineXML()
	defineSupportFunctions()
	registerInputOutput()
	registerProcedures()
}

func typesOf(oids string) ([]*T, bool) {
	var args []*T
	for len(oids) > 0 {
		n := 0
		for n < len(oids) && oids[n] != ' ' {
			n++
		}
		t, ok := builtins[MustOID(oids[:n])]
		if !ok {
			return nil, false
		}
		args = append(args, t)
		oids = oids[min(n+1, len(oids)):]
	}
	return args, true
}

func sameTypes(a, b []*T) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range a {
		if a[i] == nil || b[i] == nil || a[i].OID != b[i].OID {
			return false
		}
	}
	return true
}

// Register adds functions to the registry. It must only be called from init functions. An overload replaces an earlier
// one that has the same name and either the same argument types or the same OID.
func Register(overloads ...Overload) {
	for i := range overloads {
		o := overloads[i]
		if o.Volatility == 0 {
			o.Volatility = 'i'
		}
		if !o.WithinGroup {
			o.OrderedSetArgs = -1
		}
		o.addDeclarations()
		if o.OID.IsOfExtension() {
			register(memberFunctions, &allFunctions, &o)
		} else {
			register(functionsByName, &allFunctions, &o)
		}
		if o.OID != 0 {
			functionsByOID[o.OID] = &o
		}
	}
}

// RegisterOperator adds an operator to the registry. It must only be called from init functions.
func RegisterOperator(name string, o Overload) {
	o.Name = name
	if o.Volatility == 0 {
		o.Volatility = 'i'
	}
	o.OrderedSetArgs = -1
	o.addDeclarations()
	if o.OID.IsOfExtension() {
		register(memberOperators, &allOperators, &o)
	} else {
		register(operatorsByName, &allOperators, &o)
	}
	operatorsByOID[o.OID] = &o
	if o.Compares != "" {
		functionsByOID[o.ProcedureOID].Compares = o.Compares
	}
}

func register(byName map[string][]*Overload, all *[]*Overload, o *Overload) {
	for i, old := range byName[o.Name] {
		hasSameOID := old.OID == o.OID && o.OID != 0
		if hasSameOID || (sameTypes(old.Args, o.Args) && old.Variadic == o.Variadic) {
			byName[o.Name][i] = o
			for j := range *all {
				if (*all)[j] == old {
					(*all)[j] = o
				}
			}
			return
		}
	}
	byName[o.Name] = append(byName[o.Name], o)
	*all = append(*all, o)
}

// Functions returns the overloads of a function in pg_catalog; the slice must not be changed.
func Functions(name string) []*Overload { return functionsByName[name] }

// Operators returns the overloads of an operator in pg_catalog, including prefix forms.
func Operators(name string) []*Overload { return operatorsByName[name] }

// AllFunctions returns every registered function, for the system catalogs.
func AllFunctions() []*Overload { return allFunctions }

// AllOperators returns every operator.
func AllOperators() []*Overload { return allOperators }

// OperatorByOID returns the operator with PostgreSQL's OID.
func OperatorByOID(oid OID) (*Overload, bool) {
	o, ok := operatorsByOID[oid]
	return o, ok
}

// FunctionByOID returns the function with PostgreSQL's OID.
func FunctionByOID(oid OID) (*Overload, bool) {
	o, ok := functionsByOID[oid]
	return o, ok
}
