package types

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/collate"
	"golang.org/x/text/language"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ctype"
	"github.com/cairndb/cairn/sql/types/sortkey"
)

// Collation is a sort order for strings, with the rules for their case and character classes. Most collations are
// deterministic, which means that strings are equal only if their bytes are. Collations are immutable and are compared
// by pointer.
//
// A collation is part of a type (T.Collation), where nil sorts by bytes. That is the default collation of a database
// with the locale C. In any other database, the binder and DDL give every string a collation (see T.OrCollation), so
// the code below them needs no knowledge of the database.
type Collation struct {
	CollationDefinition
	// Rules define the order. They are nil if it is bytewise.
	Rules *sortkey.Rules

	// needsTailoring is set if Tailored changes the order, and lacksAlphabet if no table has the language's order.
	needsTailoring, lacksAlphabet bool

	letters ctype.Letters
	// language selects the rules for case conversion.
	language language.Tag
	// conflicting is set only in the placeholder for an indeterminate collation, which an expression gets when its
	// inputs have different implicit collations. It holds those two collations, for the error message.
	conflicting []*Collation
}

// The collation OIDs that are fixed in PostgreSQL, and the first OIDs of the other built-in and of users' collations.
const (
	DefaultCollationOID   OID = 100
	cCollationOID         OID = 950
	firstCollationOID     OID = 12600
	firstUserCollationOID OID = 16384
)

// furtherLocales are locales for which Cairn offers collations although collate.Supported omits them. That list leaves
// out locales that sort by the same rules as a listed one.
const furtherLocales = `de de-AT de-CH en-AU en-CA en-GB en-IE en-IN en-NZ en-ZA es-AR es-CL es-CO es-MX es-US
	fr fr-BE fr-CH ga id it it-CH ms nl nl-BE pt pt-PT sv-FI sw zh-HK zh-TW`

// Collations returns all built-in collations except the default. The caller must not modify the slice.
var Collations = sync.OnceValue(func() []*Collation {
	all := []*Collation{
		CCollation, builtInCollation(951, "POSIX", LibcProvider, "POSIX"),
		builtInCollation(962, "ucs_basic", BuiltinProvider, "C"), builtInCollation(963, "unicode", ICUProvider, "und"),
		builtInCollation(811, "pg_c_utf8", BuiltinProvider, "C.UTF-8"),
		builtInCollation(6411, "pg_unicode_fast", BuiltinProvider, "PG_UNICODE_FAST"),
	}
	add := func(name string, provider byte, locale string) {
		if !slices.ContainsFunc(all, func(c *Collation) bool { return c.Name == name }) {
			all = append(all, builtInCollation(firstCollationOID+OID(len(all)), name, provider, locale))
		}
	}
	add("C.utf8", LibcProvider, "C.utf8")
	tags := collate.Supported()
	for name := range strings.FieldsSeq(furtherLocales) {
		tags = append(tags, language.MustParse(name))
	}
	for _, tag := range tags {
		add(tag.String()+"-x-icu", ICUProvider, tag.String())
		base, script, _ := tag.Raw()
		if region, _ := tag.Region(); !tag.IsRoot() && script == (language.Script{}) && len(tag.Extensions()) == 0 {
			icu, libc := base.String()+"-"+region.String(), base.String()+"_"+region.String()
			add(icu+"-x-icu", ICUProvider, icu)
			add(libc, LibcProvider, libc+".utf8")
			add(libc+".utf8", LibcProvider, libc+".utf8")
		}
	}
	return append(all, Insensitive, Binary)
})

// CCollation is the collation "C".
var CCollation = builtInCollation(cCollationOID, "C", LibcProvider, "C")

// Insensitive ignores case and accents, but not trailing spaces. It is the primary level of the Unicode Collation
// Algorithm, and the default collation in MySQL mode.
var Insensitive = CollationDefinition{
	OID: firstCollationOID - 1, Name: "utf8mb4_0900_ai_ci", Provider: ICUProvider, Locale: "und-u-ks-level1",
	Nondeterministic: true,
}.mustBuild()

// Binary stands for MySQL's collations that compare bytes. As there, it prevails over other implicit collations.
var Binary = builtInCollation(firstCollationOID-2, "utf8mb4_bin", BuiltinProvider, "C.UTF-8")

func builtInCollation(oid OID, name string, provider byte, locale string) *Collation {
	d := CollationDefinition{OID: oid, Name: name, Provider: provider, Locale: locale}
	if provider == LibcProvider {
		d.CType = locale
	}
	return d.mustBuild()
}

// CollationNamed finds a collation by its optionally qualified name. It returns nil for "default", and 42704 if there
// is no such collation.
func CollationNamed(names ...string) (*Collation, error) {
	if name := names[len(names)-1]; len(names) == 1 || names[len(names)-2] == "pg_catalog" {
		if name == "default" {
			return nil, nil
		}
		if i := slices.IndexFunc(Collations(), func(c *Collation) bool { return c.Name == name }); i >= 0 {
			return Collations()[i], nil
		}
	}
	return nil, pgerror.Newf(pgerror.UndefinedObject, "collation \"%s\" for encoding \"UTF8\" does not exist",
		strings.Join(names, "."))
}

// String returns the collation's name, or "default" for nil.
func (c *Collation) String() string {
	if c == nil {
		return "default"
	}
	return c.Name
}

// IsLinguistic reports whether the collation's order differs from bytewise order.
func (c *Collation) IsLinguistic() bool { return c != nil && c.Rules != nil }

// IsDefault reports whether the collation is nil or that of a database.
func (c *Collation) IsDefault() bool { return c == nil || c.OID == DefaultCollationOID }

// Letters says which characters count as letters under the collation, which may be nil.
func (c *Collation) Letters() ctype.Letters {
	if c == nil {
		return ctype.Default
	}
	return c.letters
}

// IsTurkic reports whether the collation, which may be nil, pairs I with ı and İ with i.
func (c *Collation) IsTurkic() bool {
	return c != nil && ctype.IsTurkic(c.language)
}

// Lower implements the function lower under the collation, which may be nil.
func (c *Collation) Lower(s string) string {
	if isASCII(s) && !c.IsTurkic() {
		return strings.ToLower(s)
	}
	return c.convertCase(s, ctype.FullLower, func(r rune) rune { return c.toCase(unicode.LowerCase, r) })
}

func isASCII(s string) bool {
	for _, c := range []byte(s) {
		if c >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// Upper is like Lower for the function upper.
func (c *Collation) Upper(s string) string {
	if isASCII(s) && !c.IsTurkic() {
		return strings.ToUpper(s)
	}
	return c.convertCase(s, ctype.FullUpper, func(r rune) rune { return c.toCase(unicode.UpperCase, r) })
}

// Capitalize is like Lower for the function initcap.
func (c *Collation) Capitalize(s string) string {
	if c.Letters() == ctype.ICU {
		return ctype.FullTitle(c.language, s)
	}
	next := unicode.UpperCase
	return strings.Map(func(r rune) rune {
		converted := c.toCase(next, r)
		next = unicode.UpperCase
		if cmp.Or(c.Letters(), ctype.Libc).IsAlphanumeric(r) {
			next = unicode.LowerCase
		}
		return converted
	}, s)
}

// Fold is like Lower for the function casefold.
func (c *Collation) Fold(s string) string {
	if c.Letters() == ctype.ICU {
		return cases.Fold().String(s)
	}
	return c.Lower(s)
}

// convertCase applies Unicode's full mapping under the collations that have it, and otherwise maps each character.
func (c *Collation) convertCase(s string, full func(language.Tag, string) string, simple func(rune) rune) string {
	if c.Letters() == ctype.ICU {
		return full(c.language, s)
	}
	return strings.Map(simple, s)
}

func (c *Collation) toCase(to int, r rune) rune {
	switch {
	case r >= utf8.RuneSelf && c.Letters() == ctype.ASCII:
		return r
	case !c.IsTurkic():
		return unicode.To(to, r)
	case to == unicode.UpperCase:
		return unicode.TurkishCase.ToUpper(r)
	}
	return unicode.TurkishCase.ToLower(r)
}

const collateHint = "You can choose the collation by applying the COLLATE clause to one or both expressions."

// Conflict returns 42P21 if the collation is indeterminate because it derives from two different implicit collations,
// and nil otherwise.
func (c *Collation) Conflict() error {
	if c == nil || c.conflicting == nil {
		return nil
	}
	return pgerror.Newf(pgerror.CollationMismatch, "collation mismatch between implicit collations \"%s\" and \"%s\"",
		c.conflicting[0], c.conflicting[1]).
		WithHint(collateHint)
}

// IsCollatable reports whether t is a string type or an array of one.
func (t *T) IsCollatable() bool {
	return t.Category == 'S' || (t.Elem != nil && t.Elem.Category == 'S')
}

// CollationOID returns the OID that the system catalogs show for t's collation, or 0 if t is not collatable.
func (t *T) CollationOID() OID {
	switch {
	case !t.IsCollatable():
		return 0
	case t.Collation != nil:
		return t.Collation.OID
	case t.isName():
		return cCollationOID
	}
	return DefaultCollationOID
}

// Collate returns t with the named collation, as in a column definition. It returns 42704 for an unknown collation and
// 42804 if t is not collatable.
func (t *T) Collate(names []string) (*T, error) {
	if !t.IsCollatable() {
		return nil, mismatch("collations are not supported by type %s", t.WithTypmod(-1))
	}
	c, err := CollationNamed(names...)
	return t.WithCollation(c, false), err
}

// WithCollation returns t with the given collation. It returns t itself if t is not collatable, unless t depends on the
// collation of its database.
func (t *T) WithCollation(c *Collation, explicit bool) *T {
	takes := t.IsCollatable() || (!explicit && t.dependsOnDefault(c))
	if (t.Collation == c && t.ExplicitCollation == explicit) || !takes {
		return t
	}
	u := *t
	u.Collation, u.ExplicitCollation, u.SortKey = c, explicit, nil
	if explicit { // A COLLATE clause makes an ordinary string of an ENUM.
		u.Dialect = nil
	}
	if t.Elem != nil {
		u.Elem = t.Elem.WithCollation(c, explicit)
		return &u
	}
	switch {
	case t.OID == JSONBOID, t.OID == JSONPathOID:
	case c.IsLinguistic():
		u.SortKey = func(s string) string { return c.Rules.Key(u.CollatedText(s)) }
	case t.IsCaseInsensitive():
		u.SortKey = lowerCase
	}
	return &u
}

// rules returns c.Rules. c may be nil.
func (c *Collation) rules() *sortkey.Rules {
	if c == nil {
		return nil
	}
	return c.Rules
}

// SortKeyPrefix returns at most the first n bytes of the result of t.SortKey, and may take much less time.
func (t *T) SortKeyPrefix(s string, n int) string {
	if t.Collation.IsLinguistic() {
		return t.Collation.Rules.KeyPrefix(t.CollatedText(s), n)
	}
	key := t.SortKey(s)
	return key[:min(len(key), n)]
}

// dependsOnDefault reports whether c is the collation of a database, and orders the strings in t, which is jsonb, or
// classifies characters for t, which is jsonpath.
func (t *T) dependsOnDefault(c *Collation) bool {
	if c == nil || !c.IsDefault() {
		return false
	}
	return t.OID == JSONPathOID || (c.IsLinguistic() && t.holdsJSONB())
}

func (t *T) holdsJSONB() bool { return t.OID == JSONBOID || (t.Elem != nil && t.Elem.OID == JSONBOID) }

// CollatedText returns the text by which a collation orders a string of type t.
func (t *T) CollatedText(s string) string {
	switch {
	case t.IsCaseInsensitive():
		if t.Collation.IsLinguistic() && t.Collation.IsDefault() {
			return t.Collation.Lower(s)
		}
		return lowerCase(s)
	case t.OID == BPCharOID:
		return trimBPChar(s)
	}
	return s
}

// OrCollation returns t with the collation c if t has none. The type name has one, which is C.
func (t *T) OrCollation(c *Collation) *T {
	if c == nil || t.Collation != nil || t.isName() {
		return t
	}
	return t.WithCollation(c, t.ExplicitCollation)
}

func (t *T) isName() bool { return t.OID == NameOID || t.OID == Name.ArrayOID }

// CollatedAs returns t with the collation of another type.
func (t *T) CollatedAs(other *T) *T { return t.WithCollation(other.Collation, other.ExplicitCollation) }

// UnknownCollatedAs returns the type of an untyped literal that has the collation of t.
func UnknownCollatedAs(t *T) *T {
	u := *Unknown
	u.Collation, u.ExplicitCollation = t.Collation, t.ExplicitCollation
	return &u
}

// CollatesLike reports whether the collations of two types define the same order.
func (t *T) CollatesLike(u *T) bool {
	return t.Collation == u.Collation || (!t.Collation.IsLinguistic() && !u.Collation.IsLinguistic())
}

func (t *T) hasCollation() bool { return t.Collation != nil || t.ExplicitCollation }

// commonCollation returns a type that carries the collation of an expression with inputs of the given types (PostgreSQL
// manual, section 24.2.1). An explicit collation takes precedence over implicit ones, and any collation over the
// default.
func (r Resolution) commonCollation(ts []*T) (*T, error) {
	common, standard := Text, r.Collation
	for _, t := range ts {
		switch {
		case t.ExplicitCollation && common.ExplicitCollation && t.Collation != common.Collation:
			return nil, pgerror.Newf(pgerror.CollationMismatch,
				"collation mismatch between explicit collations \"%s\" and \"%s\"", common.Collation, t.Collation)
		case !t.hasCollation() || common.ExplicitCollation:
		case !t.ExplicitCollation && t.Collation.IsDefault():
			standard = t.Collation
		case t.ExplicitCollation || common.Collation == nil || t.Collation.conflicting != nil || t.Collation == Binary:
			common = t
		case common.Collation == Binary:
		case t.Collation != common.Collation && common.Collation.conflicting == nil:
			common = Text.WithCollation(&Collation{conflicting: []*Collation{common.Collation, t.Collation}}, false)
		}
	}
	if standard != nil && slices.ContainsFunc(ts, func(t *T) bool { return t.isName() && t.Collation == nil }) {
		standard = CCollation
	}
	return common.OrCollation(standard), nil
}

// resultCollatedAs returns t as the result of an expression whose inputs have a common collation. A name keeps its own
// collation if no input has any.
func (t *T) resultCollatedAs(common *T, inputs ...*T) *T {
	if t.isName() && !common.ExplicitCollation && !slices.ContainsFunc(inputs, (*T).IsCollatable) {
		return t
	}
	return t.CollatedAs(common)
}

// collationInput returns the type whose collation an input contributes to an expression that converts it to the type
// to. An untyped literal without a COLLATE clause has the collation of the type that it gets, which is C for a name.
func collationInput(input, to *T) *T {
	switch {
	case input.OID != UnknownOID || input.ExplicitCollation || !to.IsCollatable():
		return input
	case to.isName():
		return Name
	}
	return Text
}

// CastResult returns the type of an explicit cast, which keeps the collation of its operand unless the target, such as
// a domain, has its own.
func (r Resolution) CastResult(from, to *T) *T {
	isDomainOfName := to.isName() && to.HasDomain() && to.Collation == nil
	if !to.IsCollatable() || !to.Collation.IsDefault() || to.ExplicitCollation || isDomainOfName {
		return to
	}
	common, _ := r.commonCollation([]*T{from}) // One collation cannot conflict.
	return to.resultCollatedAs(common, from)
}

// collate assigns the common collation of its inputs (see collationInput) to a call's arguments and result.
func (b *Bound) collate(r Resolution, inputs []*T) error {
	if !slices.ContainsFunc(inputs, (*T).hasCollation) && (r.Collation == nil || !b.involvesStrings()) {
		return nil
	}
	common, err := r.commonCollation(inputs)
	if err != nil {
		return err
	}
	compares := b.Compares != "" || b.Meaning == Min || b.Meaning == Max
	if common.Collation.Conflict() != nil && compares {
		return pgerror.New(pgerror.IndeterminateCollation,
			"could not determine which collation to use for string comparison").
			WithHint("Use the COLLATE clause to set the collation explicitly.")
	}
	for i, t := range b.Args {
		b.Args[i] = t.CollatedAs(common)
		if t.holdsJSONB() || t.OID == JSONPathOID {
			b.Args[i] = t.OrCollation(r.Collation)
		}
	}
	b.Return = b.Return.resultCollatedAs(common, inputs...).OrCollation(r.Collation)
	b.exemptCaseInsensitiveEquality()
	return b.refuseNondeterministic(common.Collation)
}

// exemptCaseInsensitiveEquality makes = and <> of citext ordinary functions under a nondeterministic collation. They
// ignore it in PostgreSQL, and so disagree with the order and the keys of their arguments.
func (b *Bound) exemptCaseInsensitiveEquality() {
	isEquality := b.Compares == Equal || b.Compares == NotEqual
	if isEquality && b.Args[0].IsCaseInsensitive() && b.Args[0].Collation.IsNondeterministic() {
		ordinary := *b.Overload
		ordinary.Compares, ordinary.Mergeable, ordinary.Hashable = "", false, false
		b.Overload = &ordinary
	}
}

func (b *Bound) involvesStrings() bool {
	return b.Return.IsCollatable() || b.Return.holdsJSONB() || slices.ContainsFunc(b.Args, (*T).IsCollatable) ||
		slices.ContainsFunc(b.Args, (*T).holdsJSONB)
}

// passCollation makes a built-in function run with Context.Collation, if one of its arguments has a collation. All
// functions get it, so that none can forget to ask. Queries have their own, and comparisons use that of their types.
func (b *Bound) passCollation() {
	i := slices.IndexFunc(b.Args, func(t *T) bool { return t.Collation != nil })
	if i < 0 || b.UserDefined || b.RunsQueries || b.Compares != "" {
		return
	}
	if b.Eval != nil {
		b.Eval = underCollation(b.Args[i].Collation, b.Eval)
	}
	if b.Rows != nil {
		b.Rows = underCollation(b.Args[i].Collation, b.Rows)
	}
}

func underCollation[R any](c *Collation, call func(*Context, []Datum) (R, error)) func(*Context, []Datum) (R, error) {
	return func(ctx *Context, a []Datum) (R, error) {
		if ctx == nil {
			return call(&Context{Collation: c}, a)
		}
		outer := ctx.Collation
		ctx.Collation = c
		defer func() { ctx.Collation = outer }()
		return call(ctx, a)
	}
}

// compareByCollation replaces the implementation of a comparison that would otherwise compare bytes.
func (b *Bound) compareByCollation() {
	if !b.ComparesByCollation() {
		return
	}
	i := slices.IndexFunc(comparisons, func(c comparison) bool { return Comparison(c.operator) == b.Compares })
	t, holds := b.Args[0], comparisons[i].holds
	b.Eval = func(ctx *Context, a []Datum) (Datum, error) {
		order, err := ctx.Compare(t, a[0], a[1])
		return Bool(holds(order)), err
	}
}

// ComparesByCollation reports whether the call is a string comparison whose result depends on a collation.
func (b *Bound) ComparesByCollation() bool {
	if b.Compares == "" {
		return false
	}
	t := b.Args[0]
	if t.Elem != nil && t.IsCollatable() { // The element type in a value can have another collation than t.
		return true
	}
	if !t.hasCollation() || (!t.Collation.IsLinguistic() && t.Elem == nil) {
		return false
	}
	orders := b.Compares != Equal && b.Compares != NotEqual
	return orders || t.Collation.IsNondeterministic() || t.IsCaseInsensitive()
}
