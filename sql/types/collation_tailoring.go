package types

import (
	"slices"
	"strings"

	"golang.org/x/text/language"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/sortkey"
)

// Release 0.1.0 chose the wrong table or default settings for some locales. Indexes and partition bounds hold its keys,
// so a stored definition keeps that order, and only new definitions are Tailored. Descriptors and stored SQL refer to a
// predefined collation by its name alone. It therefore keeps the old order too, and new SQL cannot name it.

// missingAlphabets lists, for each provider, the languages for whose order the library has no table, or one that gives
// different letters the same weight. TestAlphabets in test/sql/answers checks the list of ICU. That of libc follows
// the locale definitions of the GNU C library 2.36.
var missingAlphabets = map[byte]string{
	ICUProvider: `as blo bn bo br chr dsb ff-Adlm fy gu hsb kk-Arab km kn ku lkt or ps si smn ta te tk ug uz-Latn wo yi
		yue`,
	LibcProvider: "ber bo br ckb crh csb cv dsb fur hsb ik kab ku mi os ps sah sc shs szl tg tk tt ug uz yi",
}

// sharedTables names, for each provider, the library's table for the languages whose own one it lacks or cannot find.
var sharedTables = map[byte]map[string]string{
	ICUProvider: {
		"bs-Latn": "hr", "dz-Tibt": "und", "gl-Latn": "es", "hi-Latn": "hi", "ky-Cyrl": "be", "nb-Latn": "nn",
		"no-Latn": "nn", "sr-Latn": "hr", "wae-Latn": "und",
	},
	LibcProvider: {
		"an-Latn": "es", "ast-Latn": "es", "bs-Latn": "hr", "gl-Latn": "es", "ky-Cyrl": "be", "nb-Latn": "nn",
		"no-Latn": "nn", "sr-Latn": "hr", "wae-Latn": "und",
	},
}

// ICU sorts the script of these languages before Latin. The second list needs sortkey.Options.WholeScript for that.
const (
	reorderingLanguages  = "ar be bg bs el he hi hy ja ka kk ko kok ky mk mn mr ne ru sr th uk zh"
	wholeScriptLanguages = "am fa lo ml my pa ur"
)

// setOrder sets the rules of a collation, given its locale and the options that release 0.1.0 had for it.
func (c *Collation) setOrder(locale language.Tag, o sortkey.Options) {
	tailored := tailor(locale, o, c.Provider)
	c.needsTailoring, c.lacksAlphabet = tailored != o, lacksAlphabet(locale, c.Provider)
	if c.Tailored {
		o = tailored
	}
	c.Rules = sortkey.New(o)
}

// withScript returns the language of a locale and its most likely script, such as sr-Latn for sr-ME.
func withScript(locale language.Tag) string {
	base, _, _ := locale.Raw()
	script, _ := locale.Script()
	return base.String() + "-" + script.String()
}

func lacksAlphabet(locale language.Tag, provider byte) bool {
	base, _, region := locale.Raw()
	isAustrianPhoneBook := base.String() == "de" && region.String() == "AT" && locale.TypeForKey("co") == "phonebk"
	isDari := base.String() == "fa" && region.String() == "AF" && provider == ICUProvider // It sorts like Pashto.
	return isAustrianPhoneBook || isDari || isOneOf(locale, missingAlphabets[provider]) ||
		slices.Contains(strings.Fields(missingAlphabets[provider]), withScript(locale))
}

// tailor returns the correct options for a locale. The errors that it ignores arise only from malformed tags.
func tailor(locale language.Tag, o sortkey.Options, provider byte) sortkey.Options {
	base, _, region := locale.Raw()
	table, isShared := sharedTables[provider][withScript(locale)]
	if isShared {
		o.Language, _ = language.Compose(language.Make(table), o.Language.Extensions())
	}
	if isOneOf(locale, "fi sv") && locale.TypeForKey("co") == "standard" { // The library means v = w by that name.
		o.Language, _ = o.Language.SetTypeForKey("co", "")
	}
	if base.String() == "fr" && region.String() == "CA" && locale.TypeForKey("kb") == "" {
		o.Language, _ = o.Language.SetTypeForKey("kb", "true")
	}
	if provider != ICUProvider {
		return o
	}
	if base.String() == "th" && locale.TypeForKey("ka") == "" {
		o.Punctuation = sortkey.Shifted
	}
	script, _ := locale.Script()
	if isOneOf(locale, wholeScriptLanguages) {
		o.WholeScript = true
	} else if sortkey.IsMovedScript(script) && !isOneOf(locale, reorderingLanguages) {
		o.OwnScriptFirst = false
	}
	return o
}

// ForNewObject returns the definition that a new collation or database gets. Its errors are those of Collation, and
// 0A000 for a language whose alphabet Cairn cannot sort.
func (d CollationDefinition) ForNewObject() (CollationDefinition, error) {
	c, err := d.build()
	if err != nil {
		return d, err
	}
	if c.lacksAlphabet {
		return d, d.unsupportedOrder()
	}
	d.Tailored = c.needsTailoring
	return d, nil
}

func (d CollationDefinition) unsupportedOrder() error {
	return pgerror.Newf(pgerror.FeatureNotSupported, "the order of locale %q is not supported", d.Locale).
		WithHint(`Use Unicode's default order, which is the ICU locale "und" and the collation "unicode".`)
}

// RefuseUntailored returns error 0A000 if the collation, which may be nil, is a predefined one with a wrong order.
func (c *Collation) RefuseUntailored() error {
	switch {
	case c.IsDefault() || c.IsUserDefined():
		return nil
	case c.lacksAlphabet:
		return c.unsupportedOrder()
	case !c.needsTailoring:
		return nil
	}
	return pgerror.Newf(pgerror.FeatureNotSupported, "collation %q is supported only in existing objects", c.Name).
		WithDetail("It keeps the order of release 0.1.0, which is not that of its language.").
		WithHint("Use a copy, which has the correct order: CREATE COLLATION name FROM %s.", QuoteIdentifier(c.Name))
}
