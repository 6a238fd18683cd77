package types

import (
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"golang.org/x/text/collate"
	"golang.org/x/text/language"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Collation is an order of texts: by their bytes, or by the Unicode Collation Algorithm (UTS #10)
// with a language's rules. In all but Insensitive texts are equal only if their bytes are. It is a
// part of a type (T.Collation), where nil is the database's default, which goes by bytes. Collations
// are immutable, and compared as pointers.
type Collation struct {
	OID  OID
	Name string // what descriptors store
	// Provider is as in pg_collation: 'c' for the C library's names, 'i' for ICU's.
	Provider byte
	// Language is whose rules hold for order and case; nil: bytes and ASCII.
	Language *language.Tag

	collators sync.Pool // of *collator
	// rivals are the two collations that a value was made of, if it has none for that reason.
	rivals []*Collation
}

// The OIDs of collations that PostgreSQL has fixed, and the first of all others.
const (
	DefaultCollationOID OID = 100
	cCollationOID       OID = 950
	firstCollationOID   OID = 12600
)

// furtherLocales go by the rules of another one that the library lists.
const furtherLocales = `de de-AT de-CH en-AU en-CA en-GB en-IE en-IN en-NZ en-ZA es-AR es-CL es-CO es-MX es-US fr fr-BE fr-CH
	ga id it it-CH ms nl nl-BE pt pt-PT sv-FI sw zh-HK zh-TW`

// Collations returns all but the default. The slice must not be changed.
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

// Insensitive is MySQL's default collation: the first level of the Unicode Collation Algorithm, at
// which neither case nor accents count. Spaces at the end do.
var Insensitive = &Collation{
	OID: firstCollationOID - 1, Name: "utf8mb4_0900_ai_ci", Provider: 'i', Language: &language.Und,
}

// CollationNamed finds a collation by its name, which may have a schema; "default" is nil. 42704
// where there is none.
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

// String is the name, also of the default.
func (c *Collation) String() string {
	if c == nil {
		return "default"
	}
	return c.Name
}

// IsLinguistic reports whether the order is another than that of bytes.
func (c *Collation) IsLinguistic() bool { return c != nil && c.Language != nil }

const collateHint = "You can choose the collation by applying the COLLATE clause to one or both expressions."

// Conflict is 42P21 for what is made of texts with different collations, and so has none; else nil.
func (c *Collation) Conflict() error {
	if c == nil || c.rivals == nil {
		return nil
	}
	return pgerror.Newf(pgerror.CollationMismatch, "collation mismatch between implicit collations \"%s\" and \"%s\"",
		c.rivals[0], c.rivals[1]).
		WithHint(collateHint)
}

type collator struct {
	*collate.Collator
	buffer collate.Buffer
}

// sortKey returns what orders a text; but in Insensitive its own bytes decide last.
// Indexes store these keys:
// TestSortKeysStay fails where a new version of the library has others.
func (c *Collation) sortKey(text string) string {
	if c != Insensitive {
		return c.weights(text) + "\x00" + text
	}
	// The library takes some microseconds. Within ASCII no character changes its neighbour's weight.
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
	return string(with.KeyFromString(&with.buffer, text))
}

// IsCollatable reports whether t is a type of texts, or of arrays of them.
func (t *T) IsCollatable() bool { return t.Category == 'S' || t.Elem != nil && t.Elem.Category == 'S' }

// CollationOID is what the catalogs have for t's collation; 0: it can't have one.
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

// Collate returns t COLLATE names, as a column has it: 42704 for an unknown collation, 42804 for a
// type without any.
func (t *T) Collate(names []string) (*T, error) {
	if !t.IsCollatable() {
		return nil, mismatch("collations are not supported by type %s", t.WithTypmod(-1))
	}
	c, err := CollationNamed(names...)
	return t.WithCollation(c, false), err
}

// WithCollation returns t with another collation, if it can have one.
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

// CollatesLike reports whether the collations of two types are the same order.
func (t *T) CollatesLike(u *T) bool {
	return t.Collation == u.Collation || !t.Collation.IsLinguistic() && !u.Collation.IsLinguistic()
}

func (t *T) hasCollation() bool { return t.Collation != nil || t.ExplicitCollation }

// commonCollation returns a type with the collation of what is made of values of some types (section
// 24.2.1 of PostgreSQL's manual): an explicit one goes before others, and any before the default.
func commonCollation(ts []*T) (*T, error) {
	common := Text
	for _, t := range ts {
		switch {
		case t.ExplicitCollation && common.ExplicitCollation && t.Collation != common.Collation:
			return nil, pgerror.Newf(pgerror.CollationMismatch,
				"collation mismatch between explicit collations \"%s\" and \"%s\"", common.Collation, t.Collation)
		case !t.hasCollation() || common.ExplicitCollation:
		case t.ExplicitCollation || common.Collation == nil || t.Collation.rivals != nil:
			common = t
		case t.Collation != common.Collation && common.Collation.rivals == nil:
			common = Text.WithCollation(&Collation{rivals: []*Collation{common.Collation, t.Collation}}, false)
		}
	}
	return common, nil
}

// collate gives a call's arguments and its result the collation that the actual types have in common.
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
	return nil
}

// comparison says for which orders of its arguments an operator is true; nil: it is no comparison.
func (b *Bound) comparison() func(order int) bool {
	for _, c := range comparisons {
		if c.operator == b.Name && len(b.Args) == 2 {
			return c.holds
		}
	}
	return nil
}

// ComparesByCollation reports whether a call is a comparison of texts that their collation decides.
func (b *Bound) ComparesByCollation() bool {
	return len(b.Args) == 2 && b.Args[0].hasCollation() &&
		(b.Name != "=" && b.Name != "<>" || b.Args[0].Collation == Insensitive) && b.comparison() != nil
}
