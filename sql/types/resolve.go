package types

import (
	_ "embed"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Function and operator resolution follows chapter 10 of the PostgreSQL manual and, for details, parse_func.c and
// parse_oper.c. The candidates with the right name are narrowed down in these steps:
//
//  1. Keep those to which the arguments can be cast implicitly.
//  2. Keep those with the most exact matches.
//  3. Keep those with the most preferred types.
//  4. Keep those that agree with the type category chosen for each untyped literal.
//  5. Assume that the untyped literals have the same type as all other arguments.

// functionNames lists the names of all PostgreSQL functions, one per line, including those that Cairn lacks.
//
//go:embed pgdata/function_names.tsv
var functionNames string

// candidate is an overload with its parameters laid out for a call.
type candidate struct {
	overload *Overload
	args     []*T // one per argument of the call, excluding defaults
	order    []int
	defaults int // the number of trailing parameters that take their defaults
	expanded bool
	// ambiguous is set if another user-defined function takes the same arguments and neither is preferred.
	ambiguous  bool
	resolution Resolution
}

// ResolveFunction resolves a function call. args are the argument types, with Unknown for untyped literals and
// parameters. argNames has the names of arguments in named notation and "" for positional ones, or is nil. variadic is
// set if the last argument is marked VARIADIC. A one-argument call whose name is a type name may resolve to a cast.
//
// It returns 42883 if there is no such function, 0A000 if only PostgreSQL has it, and 42725 if the call is ambiguous.
func ResolveFunction(name string, args []*T, argNames []string, variadic bool) (*Bound, error) {
	return ResolveAmong(functionsByName[name], name, args, argNames, variadic)
}

// ResolveAmong is like ResolveFunction, but chooses among the given overloads instead of the built-in ones.
func ResolveAmong(functions []*Overload, name string, args []*T, argNames []string, variadic bool) (*Bound, error) {
	return Resolution{}.ResolveAmong(functions, name, args, argNames, variadic)
}

// ResolveAmong resolves a function call. The error is 42883 if no function fits, and 42725 if the call is ambiguous.
func (r Resolution) ResolveAmong(
	functions []*Overload, name string, args []*T, argNames []string, variadic bool,
) (*Bound, error) {
	candidates := r.candidates(functions, args, argNames, variadic)
	var matching []*candidate
	if exact := exactCandidate(candidates, args); exact != nil {
		matching = []*candidate{exact}
	} else {
		if len(args) == 1 && !variadic && !hasNames(argNames) {
			if b := r.castAsFunction(name, args[0]); b != nil {
				return b, nil
			}
		}
		matching = matchingCandidates(candidates, args)
	}
	if len(matching) > 1 {
		if best := selectCandidate(matching, args); best != nil {
			matching = []*candidate{best}
		}
	}
	signature := func() string { return name + "(" + ArgumentList(args, argNames) + ")" }
	switch {
	case len(matching) == 0:
		if len(functions) == 0 && typesByName[name] == nil && strings.Contains(functionNames, "\n"+name+"\n") {
			return nil, pgerror.Unsupported("function " + name)
		}
		return nil, pgerror.Newf(pgerror.UndefinedFunction, "function %s does not exist", signature()).
			WithHint(
				"No function matches the given name and argument types. You might need to add explicit type casts.")
	case len(matching) > 1 || matching[0].ambiguous:
	case matching[0].overload.UserDefined:
		return bindRoutine(matching[0], args, variadic)
	default:
		return bind(matching[0], args, variadic)
	}
	return nil, pgerror.Newf(pgerror.AmbiguousFunction, "function %s is not unique", signature()).
		WithHint("Could not choose a best candidate function. You might need to add explicit type casts.")
}

// exactCandidate returns the candidate whose parameters have the types of the arguments, or nil. A parameter of an
// argument's domain is preferred to one of the domain's base type.
func exactCandidate(candidates []*candidate, args []*T) (onBaseTypes *candidate) {
	for _, c := range candidates {
		switch {
		case !sameTypes(c.args, args):
		case sameDeclaredTypes(c.args, args):
			return c
		case onBaseTypes == nil && !slices.ContainsFunc(c.args, isDomain):
			onBaseTypes = c
		}
	}
	return onBaseTypes
}

func isDomain(t *T) bool { return t.DeclaredOID() != t.OID }

func sameDeclaredTypes(a, b []*T) bool {
	return slices.EqualFunc(a, b, func(x, y *T) bool { return x.DeclaredOID() == y.DeclaredOID() })
}

func hasNames(argNames []string) bool {
	return slices.ContainsFunc(argNames, func(n string) bool { return n != "" })
}

// ArgumentList formats the argument types of a call for an error message.
func ArgumentList(args []*T, argNames []string) string {
	var b strings.Builder
	for i, t := range args {
		if i > 0 {
			b.WriteString(", ")
		}
		if i < len(argNames) && argNames[i] != "" {
			b.WriteString(argNames[i] + " => ")
		}
		b.WriteString(t.SignatureName())
	}
	return b.String()
}

// candidates returns the overloads that accept the call's number of arguments. Of two with the same argument
// types, it prefers the one that comes first in the search path, and then the one that is not variadic. Among built-in
// functions, it finally prefers the one that uses fewer defaults.
func (r Resolution) candidates(functions []*Overload, args []*T, argNames []string, variadic bool) []*candidate {
	var found []*candidate
	for _, o := range functions {
		c := layOut(o, len(args), argNames, variadic)
		if c == nil {
			continue
		}
		c.resolution = r
		duplicate := slices.IndexFunc(found, func(other *candidate) bool {
			return sameDeclaredTypes(other.args, c.args)
		})
		if duplicate < 0 {
			found = append(found, c)
			continue
		}
		switch old := found[duplicate]; {
		case old.overload.PathPosition != o.PathPosition:
			if o.PathPosition < old.overload.PathPosition {
				found[duplicate] = c
			}
		case old.expanded != c.expanded:
			if old.expanded {
				found[duplicate] = c
			}
		case old.overload.UserDefined && o.UserDefined:
			old.ambiguous = true
		case old.defaults > c.defaults:
			found[duplicate] = c
		}
	}
	return found
}

func layOut(o *Overload, n int, argNames []string, variadic bool) *candidate {
	if hasNames(argNames) {
		if o.UserDefined && o.Variadic && !variadic {
			return nil // Named notation cannot spread the arguments of a variadic parameter.
		}
		return layOutNamed(o, n, argNames)
	}
	parameters := len(o.Args)
	if variadic {
		if (!o.Variadic && !o.UserDefined) || n != parameters {
			return nil
		}
		return &candidate{overload: o, args: o.Args}
	}
	if o.Variadic && n >= parameters {
		element := VariadicElement(o.Args[parameters-1])
		args := slices.Clone(o.Args[:parameters-1])
		for len(args) < n {
			args = append(args, element)
		}
		return &candidate{overload: o, args: args, expanded: true}
	}
	if o.Variadic && o.Args[parameters-1].OID == AnyOID {
		return nil
	}
	if n > parameters || n+len(o.Defaults) < parameters {
		return nil
	}
	return &candidate{overload: o, args: o.Args[:n], defaults: parameters - n}
}

// VariadicElement returns the type of the arguments that a variadic parameter of the given type collects.
func VariadicElement(parameter *T) *T {
	switch parameter.OID {
	case AnyOID:
		return parameter
	case AnyArrayOID:
		return AnyElement
	case AnyCompatibleArrayOID:
		return AnyCompatible
	}
	return parameter.Elem
}

// layOutNamed matches arguments to parameters by name. Positional arguments come first.
func layOutNamed(o *Overload, n int, argNames []string) *candidate {
	if n > len(o.Args) || len(o.ArgNames) < len(o.Args) {
		return nil
	}
	c := &candidate{overload: o, args: make([]*T, n), order: make([]int, len(o.Args))}
	for i := range c.order {
		c.order[i] = -1
	}
	for i := range n {
		parameter := i
		if argNames[i] != "" {
			parameter = slices.Index(o.ArgNames[:len(o.Args)], argNames[i])
		}
		if parameter < 0 || c.order[parameter] >= 0 {
			return nil
		}
		c.order[parameter] = i
		c.args[i] = o.Args[parameter]
	}
	firstDefault := len(o.Args) - len(o.Defaults)
	for i, from := range c.order {
		if from < 0 && i < firstDefault {
			return nil
		}
	}
	return c
}

func matchingCandidates(candidates []*candidate, args []*T) []*candidate {
	var matching []*candidate
	for _, c := range candidates {
		if candidateMatches(c, args) {
			matching = append(matching, c)
		}
	}
	return matching
}

func candidateMatches(c *candidate, args []*T) bool {
	polymorphic := false
	for i, t := range args {
		if !c.resolution.coerces(t, c.args[i]) {
			return false
		}
		polymorphic = polymorphic || c.args[i].IsPolymorphic()
	}
	if polymorphic {
		_, err := resolvePolymorphic(c.args, args, nil)
		return err == nil || isUndetermined(err)
	}
	return true
}

// selectCandidate corresponds to PostgreSQL's func_select_candidate. It returns nil if the call is ambiguous.
func selectCandidate(candidates []*candidate, args []*T) *candidate {
	exact := func(c *candidate, i int) bool {
		return args[i].OID != UnknownOID && c.args[i].DeclaredOID() == args[i].OID
	}
	candidates = withMostMatches(candidates, args, exact)
	if len(candidates) == 1 {
		return candidates[0]
	}
	candidates = withMostMatches(candidates, args, func(c *candidate, i int) bool {
		if args[i].OID == UnknownOID {
			return false
		}
		isPreferred := c.args[i].Preferred && !isDomain(c.args[i]) && c.args[i].Category == args[i].Category
		return exact(c, i) || isPreferred
	})
	if len(candidates) == 1 {
		return candidates[0]
	}
	unknowns := 0
	for _, t := range args {
		if t.OID == UnknownOID {
			unknowns++
		}
	}
	if unknowns == 0 {
		return nil
	}
	candidates = withLiteralCategories(candidates, args)
	if len(candidates) == 1 {
		return candidates[0]
	}
	if unknowns == len(args) {
		return nil
	}
	return assumingOneType(candidates, args)
}

func withMostMatches(candidates []*candidate, args []*T, match func(c *candidate, i int) bool) []*candidate {
	var best []*candidate
	bestMatches := 0
	for _, c := range candidates {
		matches := 0
		for i := range args {
			if match(c, i) {
				matches++
			}
		}
		if matches > bestMatches || len(best) == 0 {
			best, bestMatches = []*candidate{c}, matches
		} else if matches == bestMatches {
			best = append(best, c)
		}
	}
	return best
}

// withLiteralCategories chooses a type category for each untyped literal, preferring strings, and keeps the candidates
// that agree.
func withLiteralCategories(candidates []*candidate, args []*T) []*candidate {
	categories := make([]byte, len(args))
	preferred := make([]bool, len(args))
	for i, t := range args {
		if t.OID != UnknownOID {
			continue
		}
		conflict := false
		for _, c := range candidates {
			u := c.args[i]
			switch {
			case categories[i] == 0:
				categories[i], preferred[i] = u.Category, u.Preferred
			case u.Category == categories[i]:
				preferred[i] = preferred[i] || u.Preferred
			case u.Category == 'S':
				categories[i], preferred[i] = u.Category, u.Preferred
			default:
				conflict = true
			}
		}
		if conflict && categories[i] != 'S' {
			return candidates
		}
	}
	var kept []*candidate
	for _, c := range candidates {
		keep := true
		for i, t := range args {
			if t.OID != UnknownOID {
				continue
			}
			if c.args[i].Category != categories[i] || (preferred[i] && !c.args[i].Preferred) {
				keep = false
			}
		}
		if keep {
			kept = append(kept, c)
		}
	}
	if len(kept) == 0 {
		return candidates
	}
	return kept
}

// assumingOneType assumes that untyped literals have the type that all other arguments share, and returns the only
// match or nil.
func assumingOneType(candidates []*candidate, args []*T) *candidate {
	var known *T
	for _, t := range args {
		if t.OID == UnknownOID {
			continue
		}
		if known != nil && known.OID != t.OID {
			return nil
		}
		known = t
	}
	same := make([]*T, len(args))
	for i := range same {
		same[i] = known
	}
	if matching := matchingCandidates(candidates, same); len(matching) == 1 {
		return matching[0]
	}
	return nil
}

type operatorKey struct {
	name        string
	left, right OID
	collation   *Collation
}

var operatorCache limit.Cache[operatorKey, *Bound]

// ResolveOperator resolves the expression "left name right". left is nil for a prefix operator, and untyped literals
// have the type Unknown. It returns 42883 if there is no such operator and 42725 if it is ambiguous.
//
// It considers the operators of pg_catalog, and those of the extensions to which the types of the operands belong.
func ResolveOperator(name string, left, right *T) (*Bound, error) {
	return Resolution{}.ResolveBuiltInOperator(name, left, right)
}

// ResolveBuiltInOperator is like the function ResolveOperator. r must have no casts.
func (r Resolution) ResolveBuiltInOperator(name string, left, right *T) (*Bound, error) {
	args := []*T{left, right}
	key := operatorKey{name: name, right: right.OID, collation: r.Collation}
	if left == nil {
		args = args[1:]
	} else {
		key.left = left.OID
	}
	plain := right.isPlain() && args[0].isPlain()
	if b, ok := operatorCache.Load(key); ok && plain {
		return b, nil
	}
	operators := slices.Clip(operatorsByName[name])
	for _, o := range memberOperators[name] {
		if o.belongsToOperand(left, right) {
			operators = append(operators, o)
		}
	}
	b, err := r.resolveOperator(operators, name, args)
	if err != nil {
		return nil, err
	}
	if plain && !slices.ContainsFunc(args, func(t *T) bool { return t.Family == TupleFamily || t.Typmod >= 0 }) {
		key.name = strings.Clone(name) // It may be a part of a long statement.
		operatorCache.Store(key, b)
	}
	return b, nil
}

func (r Resolution) resolveOperator(operators []*Overload, name string, args []*T) (*Bound, error) {
	var candidates []*candidate
	if len(operators) > 0 && operators[0].UserDefined {
		candidates, operators = r.candidates(operators, args, nil, false), nil // Some of them may hide others.
	}
	for _, o := range operators {
		if len(o.Args) == len(args) {
			candidates = append(candidates, &candidate{overload: o, args: o.Args, resolution: r})
		}
	}
	choose := func(c *candidate) (*Bound, error) {
		if c.overload.UserDefined {
			return bindRoutine(c, args, false)
		}
		return bind(c, args, false)
	}
	exact := args
	if len(args) == 2 { // An untyped literal is first assumed to have the other operand's type.
		switch {
		case args[0].OID == UnknownOID && args[1].OID != UnknownOID:
			exact = []*T{args[1], args[1]}
		case args[1].OID == UnknownOID && args[0].OID != UnknownOID:
			exact = []*T{args[0], args[0]}
		}
	}
	if c := exactCandidate(candidates, exact); c != nil {
		return choose(c)
	}
	matching := matchingCandidates(candidates, args)
	if len(matching) > 1 {
		if best := selectCandidate(matching, args); best != nil {
			matching = []*candidate{best}
		}
	}
	if len(matching) == 1 {
		return choose(matching[0])
	}
	signature, arguments, cast := name+" "+args[0].SQLName, "type", "an explicit type cast"
	if len(args) == 2 {
		signature, arguments, cast = args[0].SQLName+" "+name+" "+args[1].SQLName, "types", "explicit type casts"
	}
	if len(matching) > 1 {
		return nil, pgerror.Newf(pgerror.AmbiguousFunction, "operator is not unique: %s", signature).
			WithHint("Could not choose a best candidate operator. You might need to add explicit type casts.")
	}
	return nil, pgerror.Newf(pgerror.UndefinedFunction, "operator does not exist: %s", signature).
		WithHint("No operator matches the given name and argument %s. You might need to add %s.", arguments, cast)
}

// castAsFunction resolves a call such as float8(x) as a cast, if no function matches exactly.
func (r Resolution) castAsFunction(name string, from *T) *Bound {
	to, ok := typesByName[name]
	if !ok || to.IsPseudo() {
		return nil
	}
	result := r.CastResult(from, to)
	if from.OID == UnknownOID { // The literal is parsed as the target type.
		from = to
	}
	path, entry := findPathway(from, to, ExplicitCast)
	relabel := path == relabelPathway
	isRowToString := from.Family == TupleFamily && to.Category == 'S'
	throughText := path == textPathway && entry.method != 'i' && !isRowToString
	if !relabel && !throughText {
		return nil
	}
	cast, ok := FindCast(from, to, ExplicitCast)
	if !ok {
		return nil
	}
	o := &Overload{Name: name, Args: []*T{from}, Return: to, Volatility: cast.Volatility, OrderedSetArgs: -1}
	eval := func(ctx *Context, args []Datum) (Datum, error) { return cast.Eval(ctx, args[0]) }
	return &Bound{Overload: o, Args: []*T{from}, Return: result, Eval: eval}
}

// Rebind rebuilds a Bound that another node has resolved, from the function's or operator's OID and the Bound's
// argument types and result collation. The error is 42883 if this node has no such function.
func Rebind(oid OID, operator bool, args []*T, result *Collation) (*Bound, error) {
	find := FunctionByOID
	if operator {
		find = OperatorByOID
	}
	o, ok := find(oid)
	if !ok {
		return nil, pgerror.Newf(pgerror.UndefinedFunction, "function with OID %d does not exist", oid)
	}
	c := layOut(o, len(args), nil, false)
	if c == nil {
		return nil, pgerror.Newf(pgerror.UndefinedFunction, "function with OID %d does not take %d arguments",
			oid, len(args))
	}
	c.resolution.Collation = result
	return bind(c, args, false)
}
