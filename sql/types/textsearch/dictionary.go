package textsearch

import (
	_ "embed"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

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

// Template is a kind of dictionary. Its value is its OID in pg_ts_template.
type Template uint32

// The templates of pg_catalog.
const (
	SimpleTemplate   Template = 3727
	SnowballTemplate Template = 13150
)

type templateDefinition struct {
	// title is how errors refer to the template. names are those of its options, of which required must be given.
	name, title, required string
	names                 []string
	filter                Filter
}

var templates = map[Template]templateDefinition{
	SimpleTemplate: {name: "simple", title: "simple dictionary", names: []string{"StopWords", "Accept"}},
	SnowballTemplate: {
		name: "snowball", title: "Snowball", required: "Language", names: []string{"StopWords", "Language"},
	},
}

// A Filter returns the replacement of a word, and whether that differs from it.
type Filter func(word string) (string, bool)

// RegisterFilter adds a template whose dictionaries pass the words that a filter has changed to the next dictionary.
// They require the option Rules, whose only value is the template's name. title is the name in errors. RegisterFilter
// must only be called from init functions.
func RegisterFilter(t Template, name, title string, filter Filter) {
	templates[t] = templateDefinition{name, title, "Rules", []string{"Rules"}, filter}
}

// Templates returns the templates in the order of their OIDs.
func Templates() []Template { return slices.Sorted(maps.Keys(templates)) }

// String returns the template's name, or "" if there is no such template.
func (t Template) String() string { return templates[t].name }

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

	stem   func(*snowballstem.Env) bool
	stop   map[string]bool
	filter Filter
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
	if d.filter != nil {
		if word, changed := d.filter(word); changed {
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

// NewDictionary returns a dictionary. The errors are those of CREATE TEXT SEARCH DICTIONARY for invalid options, and
// 0A000 for a file that is not built in.
func NewDictionary(oid uint32, t Template, options []Option) (*Dictionary, error) {
	known, exists := templates[t]
	if !exists {
		return nil, pgerror.Unsupported(fmt.Sprint("the text search template with OID ", uint32(t)))
	}
	d := &Dictionary{OID: oid, Template: t, Options: options, filter: known.filter}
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
		d.stop = stopWords[o.Value]
		if d.stop == nil && o.Value != "" {
			return missingFile(o.Value, ".stop")
		}
	case "rules":
		if o.Value != d.Template.String() {
			return missingFile(o.Value, ".rules")
		}
	case "language":
		d.stem = stemmerOf(value)
		if IsMissing(value) {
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
