package types

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/types/limit"
)

// The types, functions, operators and casts of a built-in extension are called its members. They are registered apart
// from the objects of pg_catalog, because a name can mean one only if the database has the extension, and only in the
// extension's schema. sql/catalog decides that. The extensions themselves are in sql/extension.

// Extension describes a PostgreSQL extension that is built into Cairn. It is immutable once registered.
type Extension struct {
	Name, Comment string
	// Versions lists the versions that CREATE EXTENSION accepts, oldest first. All have the members of the newest.
	Versions []string
	// Requires is the name of an extension that must be installed first, or "".
	Requires string
	// Untrusted is set if only a superuser may create the extension.
	Untrusted bool
	// Schema is the only schema in which the extension can be created, or "". Immovable is set if it must stay in the
	// one in which it was created. In both cases its script can use @extschema@.
	Schema    string
	Immovable bool
	// Script is SQL that creates the members that are ordinary objects, such as tables and domains, or "".
	Script string
	// UnbranchedTables names the tables of Script that are empty in a new branch of the database.
	UnbranchedTables []string

	// OIDs contains the OIDs of the built-in members. Stored SQL refers to members by them, so they must never change.
	OIDs []OIDRange
	// Types are results of NewBaseType.
	Types []*T
	// Triggers are the trigger functions that Script declares in the language C, by their symbols.
	Triggers map[string]TriggerFunction
	// Declarations says what the optimizer may assume about the extension's functions.
	Declarations []Declaration
	// Costs is like functionCosts, for the functions whose cost differs from that of the types of their arguments.
	Costs map[string]Cost
	// Lacking names the functions that the extension has in PostgreSQL but not in Cairn. Calls of them fail with 0A000.
	Lacking []string
}

// OIDRange is a closed interval of OIDs.
type OIDRange struct{ First, Last OID }

func (r OIDRange) overlaps(s OIDRange) bool { return s.First <= r.Last && r.First <= s.Last }

// The OIDs of members lie between those of PostgreSQL's own objects and those of users.
const firstMemberOID, firstUserOID = 7000, 16384

// DefaultVersion returns the newest version.
func (e *Extension) DefaultVersion() string { return e.Versions[len(e.Versions)-1] }

// PLpgSQL is the extension that every database has. Its only member is the language.
var PLpgSQL = &Extension{
	Name: "plpgsql", Versions: []string{"1.0"}, Schema: "pg_catalog", Comment: "PL/pgSQL procedural language",
}

var extensions = []*Extension{PLpgSQL}

// TriggerFunction is a built-in trigger function of an extension.
type TriggerFunction struct {
	// Call returns the row with which the statement goes on.
	Call func(*Context, *TriggerEvent) (Datum, error)
	// UsesTransaction must be set if Call reads or changes the database.
	UsesTransaction bool
}

// Extensions returns the available extensions. The caller must not modify the slice.
func Extensions() []*Extension { return extensions }

// RegisterExtension makes an extension and its types available, after which its other members can be registered. It
// must only be called from init functions, and panics if the name or one of the OIDs is taken.
func RegisterExtension(e *Extension) {
	if ExtensionNamed(e.Name) != nil {
		panic("types: there are two extensions named " + e.Name)
	}
	for _, r := range e.OIDs {
		if r.First < firstMemberOID || r.Last >= firstUserOID {
			panic(fmt.Sprintf("types: the OIDs of %s must be from %d to %d", e.Name, firstMemberOID, firstUserOID-1))
		}
		for _, other := range extensions {
			if slices.ContainsFunc(other.OIDs, r.overlaps) {
				panic(fmt.Sprintf("types: the OIDs of %s overlap those of %s", e.Name, other.Name))
			}
		}
	}
	extensions = append(extensions, e)
	for _, t := range e.Types {
		registerType(t)
		registerType(&T{
			OID: t.ArrayOID, Family: ArrayFamily, Name: "_" + t.Name, SQLName: t.Name + "[]", Typmod: -1, Size: -1,
			Category: 'A', Elem: t,
		})
	}
	addDeclared(declared, e.Name+".", e.Declarations)
	RegisterCosts(e.Costs)
	for _, name := range e.Lacking {
		lackingMembers[name] = e
	}
}

// ExtensionNamed returns an available extension, or nil.
func ExtensionNamed(name string) *Extension {
	if i := slices.IndexFunc(extensions, func(e *Extension) bool { return e.Name == name }); i >= 0 {
		return extensions[i]
	}
	return nil
}

// Extension returns the extension of which a built-in type, function or operator is a member, or nil.
func (oid OID) Extension() *Extension {
	if !oid.CanBeOfExtension() {
		return nil
	}
	for _, e := range extensions {
		for _, r := range e.OIDs {
			if oid >= r.First && oid <= r.Last {
				return e
			}
		}
	}
	return nil
}

// CanBeOfExtension reports whether the OID is in the range from which extensions take those of their members.
func (oid OID) CanBeOfExtension() bool { return oid >= firstMemberOID && oid < firstUserOID }

// IsOfExtension reports whether a built-in type, function or operator is a member of an extension.
func (oid OID) IsOfExtension() bool { return oid.Extension() != nil }

// StoredMemberTypes is the qualifier with which the SQL in the catalog refers to a type of an extension, whatever its
// schema is. No schema can have this name.
const StoredMemberTypes = "pg_extension"

// The members of extensions by name. These maps are filled during initialization and are read-only afterwards.
var (
	memberTypes     = make(map[string]*T)
	memberFunctions = make(map[string][]*Overload)
	memberOperators = make(map[string][]*Overload)
	lackingMembers  = make(map[string]*Extension)
)

// LackingIn returns the extension whose field Lacking has the name of a function, or nil.
func LackingIn(name string) *Extension { return lackingMembers[name] }

// MemberType is like ByName for the types of extensions.
func MemberType(name string) (*T, bool) {
	t, ok := memberTypes[name]
	return t, ok
}

// MemberFunctions is like Functions for the functions of extensions.
func MemberFunctions(name string) []*Overload { return memberFunctions[name] }

// MemberOperators is like Operators for the operators of extensions.
func MemberOperators(name string) []*Overload { return memberOperators[name] }

// MemberByOID returns a function or operator of an extension, or nil.
func MemberByOID(oid OID) *Overload {
	if !oid.IsOfExtension() {
		return nil
	}
	if o, ok := functionsByOID[oid]; ok {
		return o
	}
	return operatorsByOID[oid]
}

// MemberOperatorsFor returns the operators of extensions that have a name and could take the operands. left is nil for
// a prefix operator. The result is empty for most expressions, whose binding then needs no look at the catalog.
// The caller must not modify it.
func (r Resolution) MemberOperatorsFor(name string, left, right *T) []*Overload {
	if len(r.Casts) > 0 || len(memberOperators[name]) == 0 || left == nil || !left.isPlain() || !right.isPlain() {
		return r.findMemberOperators(name, left, right)
	}
	key := operatorKey{name: name, left: left.OID, right: right.OID}
	found, ok := memberOperatorCache.Load(key)
	if !ok {
		found = r.findMemberOperators(name, left, right)
		key.name = strings.Clone(name) // It may be a part of a long statement.
		memberOperatorCache.Store(key, found)
	}
	return found
}

var memberOperatorCache limit.Cache[operatorKey, []*Overload]

func (r Resolution) findMemberOperators(name string, left, right *T) (found []*Overload) {
	for _, o := range memberOperators[name] {
		if isPrefix := len(o.Args) == 1; isPrefix != (left == nil) {
			continue
		}
		if r.coerces(right, o.Args[len(o.Args)-1]) && (left == nil || r.coerces(left, o.Args[0])) {
			found = append(found, o)
		}
	}
	return found
}

// belongsToOperand reports whether the extension of an operator also has the type of one of the operands, either of
// which may be nil.
func (o *Overload) belongsToOperand(left, right *T) bool {
	e := o.OID.Extension()
	has := func(t *T) bool { return t != nil && t.OID.Extension() == e }
	return e != nil && (has(left) || has(right))
}

// RegisterCast adds a cast that calls a registered function. It must only be called from init functions.
func RegisterCast(function OID, context CastContext) {
	o := functionsByOID[function]
	name := o.castProcedure()
	procedures[name] = implementation{eval: o.Eval, bind: o.Bind}
	casts[typePair{o.Args[0].OID, o.Return.OID}] = castEntry{context, 'f', name, function, o.Volatility}
}

// RegisterRelabeling adds a cast that leaves the datum unchanged. It must only be called from init functions.
func RegisterRelabeling(from, to *T, context CastContext) {
	casts[typePair{from.OID, to.OID}] = castEntry{context: context, method: 'b', procedure: "-", volatility: 'i'}
}

// Implementation returns an overload that has only the implementation of a function of pg_catalog, which it finds by
// its name in PostgreSQL's source, such as "int8eq". It returns nil if there is no such function.
func Implementation(symbol string) *Overload {
	if p, ok := procedures[symbol]; ok {
		return &Overload{Eval: p.eval, Bind: p.bind}
	}
	if all := functionsByName[symbol]; len(all) == 1 {
		return &Overload{Eval: all[0].Eval, Bind: all[0].Bind}
	}
	return nil
}

func (o *Overload) castProcedure() string { return o.Name + "(" + o.Args[0].Name + ")" }

// IsCallOf reports whether the cast does nothing but call a function that was passed to RegisterCast.
func (c *BoundCast) IsCallOf(o *Overload) bool {
	return o.OID.IsOfExtension() && len(o.Args) == 1 && c.To.Typmod < 0 && c.Procedure == o.castProcedure()
}

// memberInputOutput returns the I/O functions of a type of an extension.
func memberInputOutput(t *T) (io InputOutput) {
	for _, o := range allFunctions {
		switch {
		case len(o.Args) == 0 || o.OID.Extension() != t.OID.Extension():
		case o.Args[0] == Cstring && o.Return.OID == t.OID:
			io.Input = o.OID
		case o.Args[0] == Internal && o.Return.OID == t.OID:
			io.Receive = o.OID
		case o.Args[0].OID == t.OID && o.Return == Cstring:
			io.Output = o.OID
		case o.Args[0].OID == t.OID && strings.HasSuffix(o.Name, "send"):
			io.Send = o.OID
		case o.Name == t.Name+"_typmod_in":
			io.ModifierInput = o.OID
		}
	}
	return io
}

// InputOutputFunction returns the implementation of a type's I/O function, which it recognizes by its name.
func InputOutputFunction(name string) func(args []*T, ret *T) EvalFunc {
	return inputOutputFunction{Name: name}.bind
}
