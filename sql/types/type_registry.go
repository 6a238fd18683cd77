package types

import (
	"cmp"
	_ "embed"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/types/declaration"
	"github.com/cairndb/cairn/sql/types/pgdata"
)

//go:embed pgdata/types.tsv
var typeData string

// typeEntry is a row of pgdata/types.tsv.
type typeEntry struct {
	oid            OID
	name, sqlName  string
	size           int16
	category       byte
	preferred      bool
	element, array OID
	pseudo         bool
}

var (
	typeEntries = loadTypeEntries()
	builtins    = make(map[OID]*T)
	typesByName = make(map[string]*T)
	typeOrder   []*T
)

// MustOID parses an OID in the embedded tables. It panics on malformed input, because the tables are generated.
func MustOID(s string) OID {
	v, err := strconv.ParseUint(s, 10, 32)
	if err != nil {
		panic("types: pgdata: " + err.Error())
	}
	return OID(v)
}

func loadTypeEntries() map[OID]typeEntry {
	entries := make(map[OID]typeEntry)
	for _, r := range pgdata.Rows(typeData) {
		size, err := strconv.ParseInt(r[3], 10, 16)
		if err != nil {
			panic("types: pgdata: " + err.Error())
		}
		f := typeEntry{
			oid: MustOID(r[0]), name: r[1], sqlName: r[2], size: int16(size), category: r[4][0], preferred: r[5] == "t",
			element: MustOID(r[6]), array: MustOID(r[7]), pseudo: r[8] == "p",
		}
		entries[f.oid] = f
	}
	return entries
}

// builtin registers a built-in type and its array type.
func builtin(oid OID, family Family) *T {
	t := newBuiltin(typeEntries[oid], family)
	if t.ArrayOID != 0 {
		array := newBuiltin(typeEntries[t.ArrayOID], ArrayFamily)
		array.Elem = t
	}
	return t
}

// keyedType registers a type of the bytes family whose values are ordered by a sort key rather than by their bytes.
func keyedType(oid OID, sortKey func(value string) string) *T {
	t := builtin(oid, BytesFamily)
	t.SortKey = sortKey
	return t
}

// rangeType registers a range type and its multirange type.
func rangeType(oid OID, subtype *T, multirange OID) *T {
	t := builtin(oid, RangeFamily)
	t.Subtype, t.Multirange = subtype, builtin(multirange, MultirangeFamily)
	t.Multirange.Subtype = t
	return t
}

func newBuiltin(f typeEntry, family Family) *T {
	t := &T{
		OID: f.oid, Family: family, Name: f.name, SQLName: f.sqlName, Typmod: -1, Size: f.size, Category: f.category,
		Preferred: f.preferred, ArrayOID: f.array,
	}
	registerType(t)
	return t
}

func registerType(t *T) {
	builtins[t.OID] = t
	if t.OID.IsOfExtension() {
		memberTypes[t.Name] = t
	} else {
		typesByName[t.Name] = t
	}
	typeOrder = append(typeOrder, t)
}

func init() { // These types refer to other types, so they are completed after initialization.
	Int2Vector.Elem, OIDVector.Elem = Int2, OIDType
}

// ByOID returns the built-in type with the OID. The catalog resolves user-defined types.
func ByOID(oid OID) (*T, bool) {
	t, ok := builtins[oid]
	return t, ok
}

// ByName returns the type of pg_catalog with the given pg_type.typname, such as "int4" or "_int4" for its array.
// ParseTypeName handles SQL spellings such as "integer".
func ByName(name string) (*T, bool) {
	t, ok := typesByName[name]
	return t, ok
}

// All returns the built-in types, including arrays and pseudo-types. The caller must not modify the slice.
func All() []*T { return typeOrder }

// IsPseudo reports whether t is a pseudo-type, which no column can have.
func (t *T) IsPseudo() bool { return t.Category == 'P' || t.OID == UnknownOID }

// Delimiter returns the character that separates values of t in the text form of an array.
func (t *T) Delimiter() byte {
	if t.Elem != nil && t.Family == ArrayFamily {
		t = t.Elem
	}
	switch {
	case t.OID == BoxOID:
		return ';'
	case t.Base != nil && t.Base.Delimiter != 0:
		return t.Base.Delimiter
	}
	return ','
}

// Component returns the type of x[0], x[1] and so on for a geometric value or a name. It returns nil for other types.
func (t *T) Component() *T {
	switch t.OID {
	case PointOID, LineOID:
		return Float8
	case LsegOID, BoxOID:
		return Point
	case NameOID:
		return CharType
	}
	return nil
}

// ArrayTypeOf returns the array type of t, with t's modifiers, or nil if there is none. For an array it returns t
// itself, because dimensions are not part of the type.
func ArrayTypeOf(t *T) *T {
	if t.Family == ArrayFamily && t.OID != Int2VectorOID && t.OID != OIDVectorOID {
		return t
	}
	array := builtins[t.ArrayOID]
	if array == nil {
		if t.ArrayOID == 0 {
			return nil
		}
		return &T{
			OID: t.ArrayOID, Family: ArrayFamily, Name: "_" + t.Name, SQLName: t.SQLName + "[]", Typmod: t.Typmod,
			Size: -1, Category: 'A', Elem: t, Collation: t.Collation, ExplicitCollation: t.ExplicitCollation,
		}
	}
	if array.Elem != t {
		c := *array
		c.Elem, c.Typmod, c.Collation, c.ExplicitCollation = t, t.Typmod, t.Collation, t.ExplicitCollation
		return &c
	}
	return array
}

// WithTypmod returns t with the given type modifier, where -1 means none.
func (t *T) WithTypmod(typmod int32) *T {
	if t.Typmod == typmod {
		return t
	}
	if typmod < 0 {
		if base, ok := builtins[t.OID]; ok {
			return base.CollatedAs(t)
		}
	}
	c := *t
	c.Typmod = typmod
	if c.Elem != nil {
		c.Elem = c.Elem.WithTypmod(typmod)
	}
	return &c
}

// Equal reports whether both are the same type with the same modifiers and collation.
func (t *T) Equal(u *T) bool {
	if t == nil || u == nil {
		return t == u
	}
	return t.OID == u.OID && t.Typmod == u.Typmod && t.Collation == u.Collation
}

// isPlain reports whether the OID and the modifier fully describe the type.
func (t *T) isPlain() bool {
	if builtins[t.OID] == nil || t.Fields != nil || t.Domain != 0 || t.hasCollation() || t.Dialect != nil {
		return false
	}
	return t.Elem == nil || t.Elem.isPlain()
}

// HasDomain reports whether t, its element type or one of its field types is a domain.
func (t *T) HasDomain() bool {
	return t.Domain != 0 || (t.Elem != nil && t.Elem.HasDomain()) ||
		slices.ContainsFunc(t.Fields, func(f Field) bool { return f.Type.HasDomain() })
}

// AsDomain returns t marked as the base type of a domain. If domain is nil, it removes the mark.
func (t *T) AsDomain(domain *DomainName) *T {
	if t.DomainName == domain {
		return t
	}
	c := *t
	c.Domain, c.DomainName = 0, domain
	if domain != nil {
		c.Domain = domain.OID
	}
	return &c
}

// WithDialect returns t as the storage type of a declared type, which may be nil. The result's Dialect is nil unless
// that type affects expressions.
func (t *T) WithDialect(declared *declaration.Type) *T {
	if !declared.AffectsExpressions() {
		declared = nil
	}
	if t.Dialect == declared {
		return t
	}
	c := *t
	c.Dialect = declared
	return &c
}

// UserSchema returns the schema of a user-defined type or of an array of one, and "" for a built-in type.
func (t *T) UserSchema() string {
	switch {
	case t.DomainName != nil:
		return t.DomainName.Schema
	case t.Elem != nil:
		return t.Elem.UserSchema()
	}
	return t.Schema
}

// DeclaredOID returns the OID that the system catalogs show for t. For a domain or an array of one, that is the
// domain's OID or its array OID, whereas t.OID is that of the base type.
func (t *T) DeclaredOID() OID {
	if t.Domain == 0 && t.Elem != nil && t.Elem.Domain != 0 && t.Elem.DomainName.ArrayOID != 0 {
		return t.Elem.DomainName.ArrayOID
	}
	return cmp.Or(t.Domain, t.OID)
}

// WithoutModifier returns t as the parameter or result of a routine has it, which is without a type modifier. A domain
// keeps the modifier of its base type.
func (t *T) WithoutModifier() *T {
	if isDomain(t) {
		return t
	}
	return t.WithTypmod(-1)
}

// SignatureName returns the name of the type in the signature of a routine.
func (t *T) SignatureName() string {
	if isDomain(t) {
		return t.String()
	}
	return t.SQLName
}

// String returns the SQL name of the type with its modifiers, like format_type.
func (t *T) String() string {
	if t.Domain != 0 {
		return t.DomainName.SQLName
	}
	if t.Elem != nil && t.Elem.Domain != 0 {
		return t.Elem.String() + "[]"
	}
	if t.Typmod < 0 {
		return t.SQLName
	}
	if t.Family == ArrayFamily && t.Elem != nil {
		return t.Elem.WithTypmod(t.Typmod).String() + "[]"
	}
	modifiers := typmodText(t)
	switch t.OID {
	case TimeOID, TimestampOID, TimeTZOID, TimestampTZOID:
		first, rest, found := strings.Cut(t.SQLName, " ")
		if found {
			return first + modifiers + " " + rest
		}
	case BPCharOID:
		return "character" + modifiers
	}
	return t.SQLName + modifiers
}

// Declared returns the name to use in a declaration or cast. It differs from String for "character" and "bit", which
// would imply a length of 1 without a modifier.
func (t *T) Declared() string {
	if t.Typmod < 0 && t.Domain == 0 {
		switch t.OID {
		case BPCharOID:
			return "bpchar"
		case BitOID:
			return "\"bit\""
		}
		if e := t.Elem; e != nil && (e.OID == BPCharOID || e.OID == BitOID) {
			return e.Declared() + "[]"
		}
	}
	return t.String()
}
