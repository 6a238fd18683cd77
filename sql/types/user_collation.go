package types

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"golang.org/x/text/language"

	"github.com/cairndb/cairn/sql/pgerror"
)

// CollationDefinition is all that determines a collation that CREATE COLLATION has defined. It never changes, so a
// descriptor can store it with the type of a column, and resolve that type without the catalog.
type CollationDefinition struct {
	OID OID `json:"oid"`
	// Name is the name with which the collation was created. Only error messages use it.
	Name string `json:"name"`
	// Provider is as in Collation. Locale determines the order. CType is LC_CTYPE, for the provider libc.
	Provider         byte   `json:"provider"`
	Locale           string `json:"locale"`
	CType            string `json:"ctype,omitempty"`
	Nondeterministic bool   `json:"nondeterministic,omitempty"`
}

// definedCollations maps a CollationDefinition to its *Collation, because collations are compared by pointer.
var definedCollations sync.Map

// Collation returns the collation. The error is 22023 for an unknown locale, and 0A000 for an unsupported keyword.
func (d CollationDefinition) Collation() (*Collation, error) {
	if c, ok := definedCollations.Load(d); ok {
		return c.(*Collation), nil
	}
	parse := libcLocale
	if d.Provider == 'i' {
		parse = icuLocale
	}
	tag, err := parse(d.Locale)
	if err != nil {
		return nil, err
	}
	if d.Provider != 'i' {
		if letters, err := libcLocale(d.CType); err != nil {
			return nil, err
		} else if (letters == nil) != (tag == nil) {
			return nil, pgerror.Unsupported("a collation that has the locale C for only one of LC_COLLATE and LC_CTYPE")
		}
	}
	c, _ := definedCollations.LoadOrStore(d, &Collation{
		OID: d.OID, Name: d.Name, Provider: d.Provider, Language: tag, Definition: d,
		numeric: tag != nil && tag.TypeForKey("kn") == "true",
	})
	return c.(*Collation), nil
}

// libcLocale returns the language of a locale such as en_US.UTF-8, or nil for a locale that compares bytes.
func libcLocale(locale string) (*language.Tag, error) {
	name, encoding, _ := strings.Cut(locale, ".")
	if encoding = strings.ToLower(encoding); encoding == "" || encoding == "utf8" || encoding == "utf-8" {
		if name == "C" || name == "POSIX" {
			return nil, nil
		}
		if c, _ := CollationNamed(name); c != nil && c.Provider == 'c' && c.Language != nil {
			return c.Language, nil
		}
	}
	return nil, pgerror.Newf(pgerror.InvalidParameterValue, "could not create locale %q: No such file or directory",
		locale).WithDetail("The operating system could not find any locale data for the locale name %q.", locale)
}

// icuAbbreviations translates the keywords and values of ICU's traditional locale syntax into those of BCP 47.
var icuAbbreviations = map[string]string{
	"collation": "co", "colstrength": "ks", "colnumeric": "kn", "colcasefirst": "kf", "colcaselevel": "kc",
	"colbackwards": "kb", "colalternate": "ka", "colnormalization": "kk", "colreorder": "kr", "yes": "true",
	"no": "false", "primary": "level1", "secondary": "level2", "tertiary": "level3", "phonebook": "phonebk",
	"traditional": "trad", "non-ignorable": "noignore",
}

// icuKeywords lists the values of each keyword that the collation library implements or has as its default.
var icuKeywords = map[string][]string{
	"ks": {"level1", "level2", "level3"}, "kn": {"true", "false"}, "kb": {"true", "false"}, "kk": {"true", "false"},
	"kf": {"lower", "false"}, "kc": {"false"}, "ka": {"noignore"}, "co": {"standard", "phonebk", "pinyin", "stroke"},
}

// icuLocale parses a locale such as de-u-co-phonebk or de@collation=phonebook.
func icuLocale(locale string) (*language.Tag, error) {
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
			return nil, pgerror.Unsupported("the collation setting " + s[0] + "-" + s[1])
		}
	}
	return &tag, nil
}

// IsUserDefined reports whether CREATE COLLATION has defined the collation, which may be nil.
func (c *Collation) IsUserDefined() bool { return c != nil && c.Definition.OID != 0 }

// IsNondeterministic reports whether strings with different bytes can be equal in the collation, which may be nil.
func (c *Collation) IsNondeterministic() bool {
	return c != nil && (c == Insensitive || c.Definition.Nondeterministic)
}

// refuseNondeterministic returns error 0A000 if the call searches within strings, which a user-defined
// nondeterministic collation does not define.
func (b *Bound) refuseNondeterministic(c *Collation) error {
	if c == nil || !c.Definition.Nondeterministic || len(b.Args) < 2 || b.Args[0].Category != 'S' {
		return nil
	}
	name, what := strings.TrimPrefix(b.Name, "!"), ""
	switch {
	case name == "~~" || name == "like" || name == "notlike" || name == "textlike" || name == "textnlike":
		what = "LIKE"
	case name == "~~*":
		what = "ILIKE"
	case name == "~" || name == "~*" || strings.HasPrefix(name, "regexp_"),
		name == "substring" && b.Args[1].Category == 'S':
		what = "regular expressions"
	case slices.Contains([]string{
		"strpos", "position", "replace", "split_part", "string_to_array", "string_to_table", "starts_with", "^@",
	}, name):
		what = "substring searches"
	default:
		return nil
	}
	return pgerror.Newf(pgerror.FeatureNotSupported, "nondeterministic collations are not supported for %s", what)
}

// withoutZeros replaces the leading zeros of each number in a string with the digit 1. That keeps the order of the
// numbers, and avoids the number zero, which the collation library sorts wrongly if text follows it.
func withoutZeros(text string) string {
	var b strings.Builder
	for text != "" {
		if n := spanOf(text, isDigit); n > 0 {
			b.WriteString("1" + strings.TrimLeft(text[:n], "0"))
			text = text[n:]
		} else {
			b.WriteByte(text[0])
			text = text[1:]
		}
	}
	return b.String()
}
