package types

import (
	"cmp"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"weak"

	"golang.org/x/text/language"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ctype"
	"github.com/cairndb/cairn/sql/types/sortkey"
)

// The providers of collations, as in pg_collation.collprovider. Cairn implements all of them itself.
const (
	LibcProvider    = 'c'
	ICUProvider     = 'i'
	BuiltinProvider = 'b'
)

// CollationDefinition is all that determines a collation. It never changes, so a descriptor can store it with the type
// of a column, and resolve that type without the catalog.
type CollationDefinition struct {
	OID OID `json:"oid"`
	// Name is the name with which the collation was created.
	Name     string `json:"name"`
	Provider byte   `json:"provider"`
	// Locale determines the order. CType is LC_CTYPE, for the provider libc.
	Locale           string `json:"locale"`
	CType            string `json:"ctype,omitempty"`
	Nondeterministic bool   `json:"nondeterministic,omitempty"`
	// Tailored selects the corrected order of a locale that release 0.1.0 sorted wrongly. See collation_tailoring.go.
	Tailored bool `json:"tailored,omitempty"`
}

// definedCollations maps a CollationDefinition to a weak pointer to its Collation, because collations are compared by
// pointer. An entry lasts only as long as a type or a plan uses it.
var definedCollations sync.Map

// Collation returns the collation. The error is 22023 or 42809 for an unknown locale, and 0A000 for an unsupported
// keyword.
func (d CollationDefinition) Collation() (*Collation, error) {
	for {
		if entry, ok := definedCollations.Load(d); ok {
			if c := entry.(weak.Pointer[Collation]).Value(); c != nil {
				return c, nil
			}
			definedCollations.CompareAndDelete(d, entry)
		}
		own := d // The strings of d may be parts of a long statement.
		own.Name, own.Locale, own.CType = strings.Clone(d.Name), strings.Clone(d.Locale), strings.Clone(d.CType)
		c, err := own.build()
		if err != nil {
			return nil, err
		}
		entry := weak.Make(c)
		if _, taken := definedCollations.LoadOrStore(own, entry); !taken {
			runtime.AddCleanup(c, func(key CollationDefinition) { definedCollations.CompareAndDelete(key, entry) }, own)
			return c, nil
		}
	}
}

func (d CollationDefinition) mustBuild() *Collation {
	c, err := d.build()
	if err != nil {
		panic(err)
	}
	return c
}

func (d CollationDefinition) build() (*Collation, error) {
	c := &Collation{CollationDefinition: d}
	switch d.Provider {
	case LibcProvider:
		return c, c.followLibc()
	case ICUProvider:
		return c, c.followICU()
	}
	letters, known := builtinLocales[d.Locale]
	if !known {
		return nil, pgerror.Newf(pgerror.WrongObjectType, "invalid locale name %q for builtin provider", d.Locale)
	}
	c.letters = letters
	return c, nil
}

var builtinLocales = map[string]ctype.Letters{
	"C": ctype.ASCII, "C.UTF-8": ctype.Builtin, "PG_UNICODE_FAST": ctype.ICU,
}

// Version returns the version of the collation's order. It is empty if that is bytewise, and so can never change.
func (c *Collation) Version() string {
	switch {
	case c.IsLinguistic():
		return sortkey.Version
	case c != nil && c.Provider == BuiltinProvider:
		return "1"
	}
	return ""
}

// isOneOf reports whether a list of languages and locales has a tag or its language.
func isOneOf(tag language.Tag, list string) bool {
	base, _, _ := tag.Raw()
	names := strings.Fields(list)
	return slices.Contains(names, base.String()) || slices.Contains(names, tag.String())
}

func languageOf(tag language.Tag) language.Tag {
	base, _, _ := tag.Raw()
	return language.Make(base.String())
}

// followLibc makes the collation behave like a locale of the GNU C library since its version 2.28.
func (c *Collation) followLibc() error {
	order, err := libcLocale(c.Locale)
	if err != nil {
		return err
	}
	letters, err := libcLocale(c.CType)
	if err != nil {
		return err
	}
	c.language, c.letters = languageOf(letters), ctype.Libc
	if c.CType == "C" || c.CType == "POSIX" {
		c.letters = ctype.ASCII
	}
	if order.IsRoot() || isOneOf(order, "ja ko") { // These two sort by the codes of national character sets.
		return nil
	}
	o := sortkey.Options{
		Language: order, Punctuation: sortkey.Deferred, Deterministic: true,
		UpperFirst: isOneOf(order, "da en-CA et fo fr-CA kl mt nb nn tr uk"),
	}
	if isOneOf(order, "an ast ca es gl oc pl") {
		o.Punctuation = sortkey.DeferredExceptSpace
	}
	c.setOrder(order, o)
	return nil
}

var libcLocaleName = regexp.MustCompile(`^(C|POSIX|[a-z]{2,3}_[A-Z0-9]{2,3})(?i:\.utf-?8)?$`)

// libcLocale returns the language of a locale such as en_US.UTF-8, or the root for a locale that compares bytes.
func libcLocale(locale string) (language.Tag, error) {
	match := libcLocaleName.FindStringSubmatch(locale)
	if match != nil && !strings.Contains(match[1], "_") {
		return language.Und, nil
	}
	if match != nil {
		tag, err := language.Parse(match[1])
		if err == nil {
			return tag, nil
		}
	}
	return language.Und, pgerror.Newf(pgerror.InvalidParameterValue,
		"could not create locale %q: No such file or directory", locale).
		WithDetail("The operating system could not find any locale data for the locale name %q.", locale)
}

func (c *Collation) followICU() error {
	tag, err := icuLocale(c.Locale)
	if err != nil {
		return err
	}
	c.language, c.letters = languageOf(tag), ctype.ICU
	first := tag.TypeForKey("kf")
	o := sortkey.Options{
		UpperFirst: first == "upper" || (first == "" && isOneOf(tag, "da mt")), OwnScriptFirst: true,
		Deterministic: !c.Nondeterministic,
	}
	if tag.TypeForKey("ka") == "shifted" {
		o.Punctuation = sortkey.Shifted
	}
	o.Language, err = tag.SetTypeForKey("ka", "")
	c.setOrder(tag, o)
	return err
}

// StandardICULocale returns an ICU locale such as de_DE as a language tag, in which form PostgreSQL stores it.
func StandardICULocale(locale string) string {
	tag, err := icuLocale(locale)
	if err != nil {
		return locale
	}
	if locale != "" && (tag.IsRoot() || !strings.ContainsAny(locale, "_@.")) {
		return locale
	}
	return strings.ReplaceAll(tag.String(), "-true", "")
}

// icuAbbreviations translates the keywords and values of ICU's traditional locale syntax into those of BCP 47.
var icuAbbreviations = map[string]string{
	"collation": "co", "colstrength": "ks", "colnumeric": "kn", "colcasefirst": "kf", "colcaselevel": "kc",
	"colbackwards": "kb", "colalternate": "ka", "colnormalization": "kk", "colreorder": "kr", "yes": "true",
	"no": "false", "primary": "level1", "secondary": "level2", "tertiary": "level3", "phonebook": "phonebk",
	"traditional": "trad", "non-ignorable": "noignore",
}

// icuKeywords lists the values of each keyword that are implemented.
var icuKeywords = map[string][]string{
	"ks": {"level1", "level2", "level3"}, "kn": {"true", "false"}, "kb": {"true", "false"}, "kk": {"true", "false"},
	"kf": {"lower", "upper", "false"}, "kc": {"false"}, "ka": {"noignore", "shifted"}, "va": {"posix"},
	"co": {"standard", "phonebk", "phonetic", "pinyin", "stroke"},
}

// icuLocale parses a locale such as de-u-co-phonebk or de@collation=phonebook.
func icuLocale(locale string) (language.Tag, error) {
	name, traditional, _ := strings.Cut(strings.ToLower(locale), "@")
	name, extension, _ := strings.Cut(strings.ReplaceAll(name, "_", "-"), "-u-")
	name, _, _ = strings.Cut(strings.TrimSuffix(name, "-x-icu"), ".")
	var settings [][2]string
	for part := range strings.FieldsFuncSeq(extension, func(r rune) bool { return r == '-' }) {
		if len(part) == 2 || len(settings) == 0 {
			settings = append(settings, [2]string{part, "true"})
		} else {
			settings[len(settings)-1][1] = part
		}
	}
	for part := range strings.FieldsFuncSeq(traditional, func(r rune) bool { return r == ';' }) {
		key, value, _ := strings.Cut(part, "=")
		key, value = cmp.Or(icuAbbreviations[key], key), cmp.Or(icuAbbreviations[value], value)
		settings = append(settings, [2]string{key, value})
	}
	tag, err := language.Parse(name)
	if err != nil {
		tag = language.Und // ICU uses the root collation for a language that it does not know.
	}
	for _, s := range settings {
		if tag, err = tag.SetTypeForKey(s[0], s[1]); err != nil || !slices.Contains(icuKeywords[s[0]], s[1]) {
			return tag, pgerror.Unsupported("the collation setting " + s[0] + "-" + s[1])
		}
	}
	return tag, nil
}

// IsUserDefined reports whether CREATE COLLATION has defined the collation, which may be nil.
func (c *Collation) IsUserDefined() bool { return c != nil && c.OID >= firstUserCollationOID }

// IsNondeterministic reports whether strings with different bytes can be equal in the collation, which may be nil.
func (c *Collation) IsNondeterministic() bool {
	return c != nil && c.Nondeterministic
}

// refuseNondeterministic returns error 0A000 if a user-defined nondeterministic collation does not define the result
// of the call, such as a search within strings.
func (b *Bound) refuseNondeterministic(c *Collation) error {
	if !c.IsUserDefined() || !c.Nondeterministic {
		return nil
	}
	var what string
	switch {
	case b.Has(SearchesLike):
		what = "LIKE"
	case b.Has(SearchesILike):
		what = "ILIKE"
	case b.Has(SearchesRegexp):
		what = "regular expressions"
	case b.Has(SearchesSubstring):
		what = "substring searches"
	case slices.ContainsFunc(b.Args, func(t *T) bool { return t.Elem != nil && t.Elem.IsCaseInsensitive() }):
		what = "arrays of citext" // See exemptCaseInsensitiveEquality.
	default:
		return nil
	}
	return pgerror.Newf(pgerror.FeatureNotSupported, "nondeterministic collations are not supported for %s", what)
}
