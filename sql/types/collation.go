package types

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/collate"
	"golang.org/x/text/language"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/regex"
)

// Collation is a sort order for strings: either bytewise, or the Unicode Collation Algorithm (UTS #10) with the rules
// of a language. Most collations are deterministic, which means that strings are equal only if their
// bytes are. A collation is part of a type (T.Collation), where nil is the database default, which is bytewise.
// Collations are immutable and are compared by pointer.
type Collation struct {
	OID  OID
	Name string // stored in descriptors
	// Provider is pg_collation.collprovider: 'c' for libc locale names and 'i' for ICU names.
	Provider byte
	// Language selects the rules for ordering and case conversion. If it is nil, ordering is bytewise.
	Language *language.Tag
	// Definition is the zero value for a built-in collation.
	Definition CollationDefinition

	collators sync.Pool // of *collator
	numeric   bool      // digits are compared as numbers
	// conflicting is set only in the placeholder for an indeterminate collation, which an expression gets when its
	// inputs have different implicit collations. It holds those two collations, for the error message.
	conflicting []*Collation
}

// The collation OIDs that are fixed in PostgreSQL, and the first OID of the remaining collations.
const (
	DefaultCollationOID OID = 100
	cCollationOID       OID = 950
	firstCollationOID   OID = 12600
)

// furtherLocales are locales for which Cairn offers collations although collate.Supported omits them. That list leaves
// out locales that sort by the same rules as a listed one.
const furtherLocales = `de de-AT de-CH en-AU en-CA en-GB en-IE en-IN en-NZ en-ZA es-AR es-CL es-CO es-MX es-US
	fr fr-BE fr-CH ga id it it-CH ms nl nl-BE pt pt-PT sv-FI sw zh-HK zh-TW`

// Collations returns all collations except the default. The caller must not modify the slice.
var Collations = sync.OnceValue(func() []*Collation {
	all := []*Collation{
		{OID: cCollationOID, Name: "C", Provider: 'c'}, {OID: cCollationOID + 1, Name: "POSIX", Provider: 'c'},
	}
	add := func(name string, provider byte, tag *language.Tag) {
		if !slices.ContainsFunc(all, func(c *Collation) bool { return c.Name == name }) {
			all = append(all, &Collation{
				OID: firstCollationOID + OID(len(all)), Name: name, Provider: provider, Language: tag,
			})
		}
	}
	add("ucs_basic", 'c', nil)
	tags := collate.Supported()
	for name := range strings.FieldsSeq(furtherLocales) {
		tags = append(tags, language.MustParse(name))
	}
	for _, tag := range tags {
		add(tag.String()+"-x-icu", 'i', &tag)
		base, script, _ := tag.Raw()
		if region, _ := tag.Region(); !tag.IsRoot() && script == (language.Script{}) && len(tag.Extensions()) == 0 {
			add(base.String()+"-"+region.String()+"-x-icu", 'i', &tag)
			add(base.String()+"_"+region.String(), 'c', &tag)
			add(base.String()+"_"+region.String()+".utf8", 'c', &tag)
		}
	}
	return append(all, Insensitive)
})

// Insensitive ignores case and accents, but not trailing spaces. It is the primary level of the Unicode Collation
// Algorithm, and the default collation in MySQL mode.
var Insensitive = &Collation{
	OID: firstCollationOID - 1, Name: "utf8mb4_0900_ai_ci", Provider: 'i', Language: &language.Und,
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
func (c *Collation) IsLinguistic() bool { return c != nil && c.Language != nil }

// Letters says which characters count as letters under the collation, which may be nil.
func (c *Collation) Letters() regex.Letters {
	switch {
	case c == nil:
		return regex.DefaultLetters
	case c.Provider == 'i':
		return regex.ICULetters
	case c.Language != nil || strings.Contains(c.Definition.CType, "."): // The locale C.utf8 only sorts like C.
		return regex.LibcLetters
	}
	return regex.ASCIILetters
}

// lower converts a string as the function lower does under the collation, which may be nil.
func (c *Collation) lower(s string) string {
	switch c.Letters() {
	case regex.ICULetters:
		return cases.Lower(*c.Language).String(s)
	case regex.ASCIILetters:
		return strings.Map(func(r rune) rune {
			if 'A' <= r && r <= 'Z' {
				return r + 'a' - 'A'
			}
			return r
		}, s)
	}
	return strings.ToLower(s)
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

type collator struct {
	*collate.Collator
	buffer collate.Buffer
}

// sortKey returns a key whose bytewise order is the collation's order. If it is deterministic, the string's own bytes
// break ties. Indexes store these keys, so TestSortKeysAreStable fails if a new version of the library changes them.
func (c *Collation) sortKey(text string) string {
	if c.Definition.Nondeterministic {
		return c.weights(text)
	}
	if c != Insensitive {
		return c.weights(text) + "\x00" + text
	}
	// The collation library takes microseconds per string, so the key of an ASCII string is assembled from precomputed
	// per-character weights. That gives the same key, because no ASCII character affects the weight of its neighbor.
	key, ascii := make([]byte, 0, 128), asciiWeights()
	for i := range len(text) {
		if text[i] >= utf8.RuneSelf {
			return c.weights(text)
		}
		key = append(key, ascii[text[i]]...)
	}
	return string(key)
}

var asciiWeights = sync.OnceValue(func() (all [utf8.RuneSelf]string) {
	for c := range all {
		all[c] = Insensitive.weights(string(rune(c)))
	}
	return all
})

func (c *Collation) weights(text string) string {
	with, ok := c.collators.Get().(*collator)
	if !ok && c == Insensitive {
		with = &collator{Collator: collate.New(*c.Language, collate.Loose)}
	} else if !ok {
		with = &collator{Collator: collate.New(*c.Language)}
	}
	defer c.collators.Put(with)
	with.buffer.Reset()
	if c.numeric {
		text = withoutZeros(text)
	}
	return string(with.KeyFromString(&with.buffer, text))
}

// IsCollatable reports whether t is a string type or an array of one.
func (t *T) IsCollatable() bool { return t.Category == 'S' || t.Elem != nil && t.Elem.Category == 'S' }

// CollationOID returns the OID that the system catalogs show for t's collation, or 0 if t is not collatable.
func (t *T) CollationOID() OID {
	switch {
	case !t.IsCollatable():
		return 0
	case t.Collation != nil:
		return t.Collation.OID
	case t.OID == NameOID || t.OID == Name.ArrayOID:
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

// WithCollation returns t with the given collation. It returns t itself if t is not collatable.
func (t *T) WithCollation(c *Collation, explicit bool) *T {
	if t.Collation == c && t.ExplicitCollation == explicit || !t.IsCollatable() {
		return t
	}
	u := *t
	u.Collation, u.ExplicitCollation, u.SortKey = c, explicit, nil
	if t.Elem != nil {
		u.Elem = t.Elem.WithCollation(c, explicit)
		return &u
	}
	switch {
	case c.IsLinguistic() && t.OID == CitextOID:
		u.SortKey = func(s string) string { return c.sortKey(lowerCase(s)) }
	case c.IsLinguistic() && t.OID == BPCharOID:
		u.SortKey = func(s string) string { return c.sortKey(trimBPChar(s)) }
	case c.IsLinguistic():
		u.SortKey = c.sortKey
	case t.OID == CitextOID:
		u.SortKey = lowerCase
	}
	return &u
}

// CollatedAs returns t with the collation of another type.
func (t *T) CollatedAs(other *T) *T { return t.WithCollation(other.Collation, other.ExplicitCollation) }

// CollatesLike reports whether the collations of two types define the same order.
func (t *T) CollatesLike(u *T) bool {
	return t.Collation == u.Collation || !t.Collation.IsLinguistic() && !u.Collation.IsLinguistic()
}

func (t *T) hasCollation() bool { return t.Collation != nil || t.ExplicitCollation }

// commonCollation returns a type that carries the collation of an expression with inputs of the given types (PostgreSQL
// manual, section 24.2.1). An explicit collation takes precedence over implicit ones, and any collation over the
// default.
func commonCollation(ts []*T) (*T, error) {
	common := Text
	for _, t := range ts {
		switch {
		case t.ExplicitCollation && common.ExplicitCollation && t.Collation != common.Collation:
			return nil, pgerror.Newf(pgerror.CollationMismatch,
				"collation mismatch between explicit collations \"%s\" and \"%s\"", common.Collation, t.Collation)
		case !t.hasCollation() || common.ExplicitCollation:
		case t.ExplicitCollation || common.Collation == nil || t.Collation.conflicting != nil:
			common = t
		case t.Collation != common.Collation && common.Collation.conflicting == nil:
			common = Text.WithCollation(&Collation{conflicting: []*Collation{common.Collation, t.Collation}}, false)
		}
	}
	return common, nil
}

// collate assigns the common collation of the actual argument types to a call's arguments and result.
func (b *Bound) collate(actual []*T) error {
	common, err := commonCollation(actual)
	if err != nil {
		return err
	}
	if common.Collation.Conflict() != nil && (b.comparison() != nil || b.Name == "min" || b.Name == "max") {
		return pgerror.New(pgerror.IndeterminateCollation,
			"could not determine which collation to use for string comparison").
			WithHint("Use the COLLATE clause to set the collation explicitly.")
	}
	for i, t := range b.Args {
		b.Args[i] = t.CollatedAs(common)
	}
	b.Return = b.Return.CollatedAs(common)
	return b.refuseNondeterministic(common.Collation)
}

// matchesPattern recognizes the names of the built-in functions that need Context.Collation.
var matchesPattern = regexp.MustCompile(`regex|icn?like$|^substring$`)

// passCollation makes a call that matches a pattern set Context.Collation, unless its arguments have the default one.
func (b *Bound) passCollation() {
	if len(b.Args) == 0 || b.Args[0].Collation == nil || b.UserDefined ||
		!matchesPattern.MatchString(cmp.Or(b.Procedure, b.Name)) {
		return
	}
	if b.Eval != nil {
		b.Eval = underCollation(b.Args[0].Collation, b.Eval)
	}
	if b.Rows != nil {
		b.Rows = underCollation(b.Args[0].Collation, b.Rows)
	}
}

func underCollation[R any](c *Collation, call func(*Context, []Datum) (R, error)) func(*Context, []Datum) (R, error) {
	return func(ctx *Context, a []Datum) (R, error) {
		ctx.Collation = c
		defer func() { ctx.Collation = nil }()
		return call(ctx, a)
	}
}

// comparison returns the predicate that maps the result of Compare to the operator's result, or nil if the operator is
// not a comparison.
func (b *Bound) comparison() func(order int) bool {
	for _, c := range comparisons {
		if c.operator == b.Name && len(b.Args) == 2 {
			return c.holds
		}
	}
	return nil
}

// ComparesByCollation reports whether the call is a string comparison whose result depends on a collation.
func (b *Bound) ComparesByCollation() bool {
	return len(b.Args) == 2 && b.Args[0].hasCollation() &&
		(b.Name != "=" && b.Name != "<>" || b.Args[0].Collation.IsNondeterministic()) && b.comparison() != nil
}
