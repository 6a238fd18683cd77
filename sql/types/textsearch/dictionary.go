package textsearch

import (
	_ "embed"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/blevesearch/snowballstem"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/boolean"
	"github.com/cairndb/cairn/sql/types/pgdata"
)

// stopWordData holds the stop words of each language. They are PostgreSQL's lists, which come from Snowball.
//
//go:embed stopwords.tsv
var stopWordData string

// stopWords has the sets of stop words by language. Not every language has one.
var stopWords = func() map[string]map[string]bool {
	sets := map[string]map[string]bool{}
	for _, row := range pgdata.Rows(stopWordData) {
		language, word := row[0], row[1]
		if sets[language] == nil {
			sets[language] = map[string]bool{}
		}
		sets[language][word] = true
	}
	return sets
}()

// unaccentRules has a character and its replacement, which may be empty, on each line. They are the rules that
// PostgreSQL derives from the Unicode character database and from CLDR's transliteration of Latin to ASCII.
//
//go:embed unaccent.tsv
var unaccentRules string

var unaccented = sync.OnceValue(func() map[rune]string {
	replacements := map[rune]string{}
	for _, rule := range pgdata.Rows(unaccentRules) {
		c, _ := utf8.DecodeRuneInString(rule[0])
		replacements[c] = strings.Join(rule[1:], "")
	}
	return replacements
})

// Unaccent removes the diacritical marks from a text, and reports whether there were any.
func Unaccent(text string) (string, bool) {
	var b []byte
	replacements, copied := unaccented(), 0
	for i, c := range text {
		if c < utf8.RuneSelf {
			continue
		}
		if replacement, ok := replacements[c]; ok {
			b, copied = append(append(b, text[copied:i]...), replacement...), i+utf8.RuneLen(c)
		}
	}
	if copied == 0 {
		return text, false
	}
	return string(b) + text[copied:], true
}

// Template is a kind of dictionary. Its value is its OID in pg_ts_template.
type Template uint32

// The templates. UnaccentTemplate is a member of the extension unaccent.
const (
	SimpleTemplate   Template = 3727
	SnowballTemplate Template = 13150
	UnaccentTemplate Template = 14600
)

// Templates lists the templates.
var Templates = []Template{SimpleTemplate, SnowballTemplate, UnaccentTemplate}

// String returns the template's name.
func (t Template) String() string {
	return map[Template]string{SimpleTemplate: "simple", SnowballTemplate: "snowball", UnaccentTemplate: "unaccent"}[t]
}

// Option is an option of a dictionary.
type Option struct {
	Name  string `json:"name"`
	Value string `json:"value"`
	// Number is set if the value was written as a number rather than as a word or a string.
	Number bool `json:"number,omitempty"`
}

// Dictionary normalizes words to lexemes. It is immutable.
type Dictionary struct {
	// OID is the OID in pg_ts_dict. Name is set only for a built-in dictionary.
	OID      uint32
	Name     string
	Template Template
	Options  []Option

	stem func(*snowballstem.Env) bool
	stop map[string]bool
	// passes is set if the words that are not stop words are left to the next dictionary.
	passes bool
}

// Outcome is what a dictionary makes of a word.
type Outcome uint8

// The outcomes.
const (
	Unknown  Outcome = iota // The word is left to the next dictionary.
	StopWord                // The word is not indexed, but has a position.
	Known                   // The word has a lexeme.
	Filtered                // The word has been changed, and is left to the next dictionary.
)

// maxStemmed is the length of the longest word that is stemmed. Longer ones are not natural language.
const maxStemmed = 1000

// Lexize returns the lexeme of a Known word, or the replacement of a Filtered one.
func (d *Dictionary) Lexize(word string) (string, Outcome) {
	if d.Template == UnaccentTemplate {
		if word, changed := Unaccent(word); changed {
			return word, Filtered
		}
		return "", Unknown
	}
	word = strings.Map(unicode.ToLower, word)
	switch {
	case word == "" || d.stop[word]:
		return "", StopWord
	case d.passes:
		return "", Unknown
	case d.stem == nil || len(word) > maxStemmed:
		return word, Known
	}
	env := snowballstem.NewEnv(word)
	if d.stem(env); env.Current() == "" {
		return word, Known
	}
	return env.Current(), Known
}

// templateOptions has, for each template, how errors refer to it, and the names of its options as errors spell them.
// The option required must be given.
var templateOptions = map[Template]struct {
	title, required string
	names           []string
}{
	SimpleTemplate:   {"simple dictionary", "", []string{"StopWords", "Accept"}},
	SnowballTemplate: {"Snowball", "Language", []string{"StopWords", "Language"}},
	UnaccentTemplate: {"Unaccent", "Rules", []string{"Rules"}},
}

// NewDictionary returns a dictionary. The errors are those of CREATE TEXT SEARCH DICTIONARY for invalid options, and
// 0A000 for a file that is not built in.
func NewDictionary(oid uint32, t Template, options []Option) (*Dictionary, error) {
	d, known := &Dictionary{OID: oid, Template: t, Options: options}, templateOptions[t]
	var seen []string
	for _, o := range options {
		i := slices.IndexFunc(known.names, func(name string) bool { return strings.ToLower(name) == o.Name })
		if i < 0 {
			return nil, pgerror.Newf(pgerror.InvalidParameterValue, `unrecognized %s parameter: "%s"`,
				known.title, o.Name)
		} else if slices.Contains(seen, known.names[i]) {
			return nil, pgerror.Newf(pgerror.InvalidParameterValue, "multiple %s parameters", known.names[i])
		}
		if err := d.set(o); err != nil {
			return nil, err
		}
		seen = append(seen, known.names[i])
	}
	if known.required != "" && !slices.Contains(seen, known.required) {
		return nil, pgerror.Newf(pgerror.InvalidParameterValue, "missing %s parameter", known.required)
	}
	return d, nil
}

func (d *Dictionary) set(o Option) error {
	switch value := strings.ToLower(o.Value); o.Name {
	case "accept":
		accepts, err := boolean.ParseOption(o.Name, o.Value)
		d.passes = !accepts
		return err
	case "stopwords":
		if d.stop = stopWords[o.Value]; d.stop == nil && o.Value != "" {
			return missingFile(o.Value, ".stop")
		}
	case "rules":
		if o.Value != "unaccent" {
			return missingFile(o.Value, ".rules")
		}
	case "language":
		if d.stem = stemmerOf(value); IsMissing(value) {
			return pgerror.Unsupported("the Snowball stemmer for " + value)
		} else if d.stem == nil {
			return pgerror.Newf(pgerror.UndefinedObject,
				`no Snowball stemmer available for language "%s" and encoding "UTF8"`, o.Value)
		}
	}
	return nil
}

var fileName = regexp.MustCompile(`^[a-z0-9_]*$`)

func missingFile(name, extension string) error {
	if !fileName.MatchString(name) {
		return pgerror.Newf(pgerror.InvalidParameterValue, `invalid text search configuration file name "%s"`, name)
	}
	return pgerror.Unsupported("the text search file " + name + extension).
		WithDetail("Cairn does not read dictionary files from the server's file system.")
}
