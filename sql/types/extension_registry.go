package types

import (
	"slices"
	"strings"
)

// The types, functions, operators and casts of the supported extensions are built in. They are called the extension's
// members, and have OIDs that PostgreSQL does not assign to its own objects. Stored SQL refers to members by these
// OIDs, which must therefore never change.
//
// Members are registered apart from the objects of pg_catalog, because a name can mean one only if the database has
// the extension, and only in the extension's schema. sql/catalog decides that.

// Extension describes a PostgreSQL extension that is built into Cairn. It is immutable.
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
	// members lists the first and last OIDs of the ranges that the members have.
	members [][2]OID
}

// DefaultVersion returns the newest version.
func (e *Extension) DefaultVersion() string { return e.Versions[len(e.Versions)-1] }

// Most extensions have one block of OIDs. The tables in package functions assign the OIDs within a block.
const firstMemberBlock, memberBlockSize = 14000, 200

func memberBlock(n OID) [][2]OID {
	return [][2]OID{{firstMemberBlock + n*memberBlockSize, firstMemberBlock + (n+1)*memberBlockSize - 1}}
}

// PLpgSQL is the extension that every database has. Its only member is the language.
var PLpgSQL = &Extension{
	Name: "plpgsql", Versions: []string{"1.0"}, Schema: "pg_catalog", Comment: "PL/pgSQL procedural language",
}

// Extensions lists the available extensions.
var Extensions = []*Extension{
	PLpgSQL, PostGIS,
	{Name: "citext", Versions: strings.Fields("1.4 1.5 1.6"),
		Comment: "data type for case-insensitive character strings",
		members: [][2]OID{{9010, 9011}, {9014, 9027}, {9200, 9234}, {9280, 9299}, {9500, 9525}, {13901, 13902}}},
	{Name: "pg_trgm", Versions: strings.Fields("1.3 1.4 1.5 1.6"),
		Comment: "text similarity measurement and index searching based on trigrams",
		members: [][2]OID{{9235, 9279}, {9526, 9599}}},
	{Name: "vector", Versions: strings.Fields("0.8.0 0.8.1"),
		Comment: "vector data type and ivfflat and hnsw access methods",
		members: [][2]OID{{8600, 8603}, {9300, 9499}, {9600, 9699}, {13903, 13904}}},
	{Name: "isn", Versions: strings.Fields("1.1 1.2"),
		Comment: "data types for international product numbering standards", members: [][2]OID{{8000, 8499}}},
	{Name: "tsm_system_rows", Versions: []string{"1.0"},
		Comment: "TABLESAMPLE method which accepts number of rows as a limit", members: [][2]OID{{8610, 8610}}},
	{Name: "tsm_system_time", Versions: []string{"1.0"},
		Comment: "TABLESAMPLE method which accepts time in milliseconds as a limit", members: [][2]OID{{8611, 8611}}},
	{Name: "moddatetime", Versions: []string{"1.0"}, Untrusted: true,
		Comment: "functions for tracking last modification time"},
	{Name: "pgrowlocks", Versions: []string{"1.2"}, Untrusted: true, Comment: "show row-level locking information"},
	{Name: "pgstattuple", Versions: strings.Fields("1.4 1.5"), Untrusted: true, Comment: "show tuple-level statistics"},
	{Name: "uuid-ossp", Versions: []string{"1.1"}, Comment: "generate universally unique identifiers (UUIDs)",
		members: [][2]OID{{9028, 9037}}},
	{Name: "pgcrypto", Versions: []string{"1.3"}, Comment: "cryptographic functions", members: memberBlock(0)},
	{Name: "hstore", Versions: strings.Fields("1.4 1.5 1.6 1.7 1.8"),
		Comment: "data type for storing sets of (key, value) pairs", members: memberBlock(1)},
	{Name: "ltree", Versions: strings.Fields("1.1 1.2 1.3"),
		Comment: "data type for hierarchical tree-like structures", members: memberBlock(2)},
	{Name: "unaccent", Versions: []string{"1.1"}, Comment: "text search dictionary that removes accents",
		members: memberBlock(3)},
	{Name: "fuzzystrmatch", Versions: []string{"1.1"}, Comment: "determine similarities and distance between strings",
		members: memberBlock(4)},
	{Name: "intarray", Versions: strings.Fields("1.2 1.3 1.4 1.5"),
		Comment: "functions, operators, and index support for 1-D arrays of integers", members: memberBlock(5)},
	{Name: "cube", Versions: strings.Fields("1.2 1.3 1.4 1.5"), Comment: "data type for multidimensional cubes",
		members: memberBlock(6)},
	{Name: "earthdistance", Versions: strings.Fields("1.1 1.2"), Requires: "cube", Untrusted: true,
		Comment: "calculate great-circle distances on the surface of the Earth", members: memberBlock(7)},
	{Name: "tablefunc", Versions: []string{"1.0"},
		Comment: "functions that manipulate whole tables, including crosstab", members: memberBlock(8)},
	{Name: "btree_gin", Versions: strings.Fields("1.0 1.1 1.2 1.3"),
		Comment: "support for indexing common datatypes in GIN", members: memberBlock(9)},
	{Name: "btree_gist", Versions: strings.Fields("1.2 1.3 1.4 1.5 1.6 1.7"),
		Comment: "support for indexing common datatypes in GiST", members: memberBlock(10)},
	{Name: "pg_cron", Versions: []string{"1.6"}, Schema: "pg_catalog", Untrusted: true,
		Comment: "Job scheduler for PostgreSQL"},
	{Name: "pg_hint_plan", Versions: strings.Fields("1.5 1.5.1 1.5.2 1.6.0 1.6.1 1.7.0 1.7.1"), Schema: "hint_plan",
		Untrusted: true, Comment: "optimizer hints in comments"},
	{Name: "bloom", Versions: []string{"1.0"}, Untrusted: true,
		Comment: "bloom access method - signature file based index"},
	{Name: "lo", Versions: []string{"1.1"}, Comment: "Large Object maintenance"},
	{Name: "pg_stat_statements", Versions: strings.Fields("1.10 1.11"), Untrusted: true,
		Comment: "track planning and execution statistics of all SQL statements executed"},
}

// ExtensionNamed returns an available extension, or nil.
func ExtensionNamed(name string) *Extension {
	if i := slices.IndexFunc(Extensions, func(e *Extension) bool { return e.Name == name }); i >= 0 {
		return Extensions[i]
	}
	return nil
}

// Extension returns the extension of which a built-in type, function or operator is a member, or nil.
func (oid OID) Extension() *Extension {
	const firstMember, firstUserOID = 7000, 16384
	if oid < firstMember || oid >= firstUserOID {
		return nil
	}
	for _, e := range Extensions {
		for _, r := range e.members {
			if oid >= r[0] && oid <= r[1] {
				return e
			}
		}
	}
	return nil
}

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

// RegisterLacking names functions that an extension has in PostgreSQL but not in Cairn, so that calls of them are
// refused with 0A000. It must only be called from init functions.
func RegisterLacking(e *Extension, names []string) {
	for _, name := range names {
		lackingMembers[name] = e
	}
}

// LackingIn returns the extension for which RegisterLacking has named a function, or nil.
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
	found, ok := memberOperatorCache.load(key)
	if !ok {
		found = r.findMemberOperators(name, left, right)
		key.name = strings.Clone(name) // It may be a part of a long statement.
		memberOperatorCache.store(key, found)
	}
	return found
}

var memberOperatorCache cache[operatorKey, []*Overload]

func (r Resolution) findMemberOperators(name string, left, right *T) (found []*Overload) {
	for _, o := range memberOperators[name] {
		if (left == nil) == (len(o.Args) == 1) && r.coerces(right, o.Args[len(o.Args)-1]) &&
			(left == nil || r.coerces(left, o.Args[0])) {
			found = append(found, o)
		}
	}
	return found
}

// belongsToOperand reports whether the extension of an operator also has the type of one of the operands, either of
// which may be nil.
func (o *Overload) belongsToOperand(left, right *T) bool {
	e := o.OID.Extension()
	return e != nil && (left != nil && left.OID.Extension() == e || right != nil && right.OID.Extension() == e)
}

// RegisterCast adds a cast that calls a registered function. It must only be called from init functions.
func RegisterCast(function OID, context CastContext) {
	o := functionsByOID[function]
	name := o.castProcedure()
	procedures[name] = implementation{eval: o.Eval, bind: o.Bind}
	casts[typePair{o.Args[0].OID, o.Return.OID}] = castEntry{context, 'f', name, function, o.Volatility}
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
