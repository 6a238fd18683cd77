package textsearch

import (
	"cmp"
	"embed"
	"slices"
	"strings"
	"unicode"

	"github.com/blevesearch/snowballstem"
	"github.com/blevesearch/snowballstem/arabic"
	"github.com/blevesearch/snowballstem/danish"
	"github.com/blevesearch/snowballstem/dutch"
	"github.com/blevesearch/snowballstem/english"
	"github.com/blevesearch/snowballstem/finnish"
	"github.com/blevesearch/snowballstem/french"
	"github.com/blevesearch/snowballstem/german"
	"github.com/blevesearch/snowballstem/hungarian"
	"github.com/blevesearch/snowballstem/irish"
	"github.com/blevesearch/snowballstem/italian"
	"github.com/blevesearch/snowballstem/norwegian"
	"github.com/blevesearch/snowballstem/portuguese"
	"github.com/blevesearch/snowballstem/romanian"
	"github.com/blevesearch/snowballstem/russian"
	"github.com/blevesearch/snowballstem/spanish"
	"github.com/blevesearch/snowballstem/swedish"
	"github.com/blevesearch/snowballstem/tamil"
	"github.com/blevesearch/snowballstem/turkish"

	"github.com/cairndb/cairn/sql/limit"
)

// stopWordFiles holds the stop words of each language. They are PostgreSQL's lists, which come from Snowball.
//
//go:embed stopwords
var stopWordFiles embed.FS

// Dictionary normalizes words to lexemes.
type Dictionary struct {
	// OID is the OID in pg_ts_dict.
	OID  uint32
	Name string
	stem func(*snowballstem.Env) bool
	stop map[string]bool
}

// Configuration maps token types to dictionaries.
type Configuration struct {
	// OID is the OID in pg_ts_config.
	OID  uint32
	Name string
	// ascii handles words of ASCII letters, words handles words with other letters, and other handles all remaining
	// indexed tokens.
	ascii, words, other *Dictionary
}

// languages lists the languages that have a stemmer. oid is PostgreSQL's OID of the language's dictionary, and its
// configuration has OID oid+1. If foreign is set, the configuration stems words of ASCII letters as English, as
// PostgreSQL's Russian configuration does.
var languages = []struct {
	oid     uint32
	name    string
	stem    func(*snowballstem.Env) bool
	foreign bool
}{
	{13151, "arabic", arabic.Stem, false}, {13159, "danish", danish.Stem, false}, {13161, "dutch", dutch.Stem, false},
	{13163, "english", english.Stem, false}, {13165, "finnish", finnish.Stem, false},
	{13167, "french", french.Stem, false}, {13169, "german", german.Stem, false},
	{13175, "hungarian", hungarian.Stem, false}, {13179, "irish", irish.Stem, false},
	{13181, "italian", italian.Stem, false}, {13187, "norwegian", norwegian.Stem, false},
	{13189, "portuguese", portuguese.Stem, false}, {13191, "romanian", romanian.Stem, false},
	{13193, "russian", stemRussian, true}, {13197, "spanish", spanish.Stem, false},
	{13199, "swedish", swedish.Stem, false}, {13201, "tamil", tamil.Stem, false},
	{13203, "turkish", turkish.Stem, false},
}

// missingLanguages are the languages that PostgreSQL supports and Cairn does not.
var missingLanguages = strings.Fields(
	"armenian basque catalan greek hindi indonesian lithuanian nepali serbian yiddish")

// IsMissing reports whether a configuration exists in PostgreSQL but not in Cairn.
func IsMissing(configuration string) bool { return slices.Contains(missingLanguages, configuration) }

// Dictionaries and Configurations list all text search dictionaries and configurations. They are built in, and users
// cannot create more.
var (
	Dictionaries   = makeDictionaries()
	Configurations = makeConfigurations()
)

func makeDictionaries() []*Dictionary {
	all := []*Dictionary{{OID: 3765, Name: "simple"}}
	for _, l := range languages {
		d := &Dictionary{OID: l.oid, Name: l.name + "_stem", stem: l.stem, stop: make(map[string]bool)}
		words, _ := stopWordFiles.ReadFile("stopwords/" + l.name) // Not every language has stop words.
		for word := range strings.FieldsSeq(string(words)) {
			d.stop[word] = true
		}
		all = append(all, d)
	}
	return all
}

func makeConfigurations() []*Configuration {
	simple := Dictionaries[0]
	english := Dictionaries[slices.IndexFunc(Dictionaries, func(d *Dictionary) bool {
		return d.Name == "english_stem"
	})]
	all := []*Configuration{{OID: 3748, Name: "simple", ascii: simple, words: simple, other: simple}}
	for i, l := range languages {
		c := &Configuration{
			OID: l.oid + 1, Name: l.name, ascii: Dictionaries[i+1], words: Dictionaries[i+1], other: simple,
		}
		if l.foreign {
			c.ascii = english
		}
		all = append(all, c)
	}
	return all
}

// stemRussian treats ё as е, as most Russian writing does.
func stemRussian(env *snowballstem.Env) bool {
	env.SetCurrent(strings.ReplaceAll(env.Current(), "ё", "е"))
	return russian.Stem(env)
}

// maxStemmed is the length of the longest word that is stemmed. Longer ones are not natural language.
const maxStemmed = 1000

// Lexeme returns the normalized form of a word, or false for a stop word.
func (d *Dictionary) Lexeme(word string) (string, bool) {
	word = strings.Map(unicode.ToLower, word)
	switch {
	case word == "" || d.stop[word]:
		return "", false
	case d.stem == nil || len(word) > maxStemmed:
		return word, true
	}
	env := snowballstem.NewEnv(word)
	if d.stem(env); env.Current() == "" {
		return word, true
	}
	return env.Current(), true
}

// Dictionary returns the dictionary for a token type, or nil if such tokens are not indexed.
func (c *Configuration) Dictionary(t TokenType) *Dictionary {
	switch t {
	case Blank, Tag, Protocol, Entity:
		return nil
	case AsciiWord, HyphenatedAsciiWord, HyphenatedAsciiPart:
		return c.ascii
	case Word, HyphenatedWord, HyphenatedPart:
		return c.words
	}
	return c.other
}

// Document accumulates the lexemes of one or more strings. The zero value is an empty document.
type Document struct {
	words []documentWord
	at    int
	// atLast is the set of lexemes already recorded at maxPosition. In a long document all further words get that
	// position, so each lexeme is recorded there only once.
	atLast map[string]bool
	// TooLong is set if any word was skipped because of its length.
	TooLong bool
}

type documentWord struct {
	text string
	at   int
}

// Add tokenizes a string and appends its lexemes. It fails if the limiter stops it.
func (d *Document) Add(limiter limit.Limiter, c *Configuration, text string) error {
	const wordBytes = 256
	z := NewTokenizer(text)
	for t, ok := z.Next(); ok; t, ok = z.Next() {
		if err := cmp.Or(limiter.Interrupted(), limiter.Reserve(wordBytes*int64(len(d.words)))); err != nil {
			return err
		}
		dictionary := c.Dictionary(t.Type)
		switch {
		case len(t.Text) > maxWord:
			d.TooLong = true
		case dictionary != nil:
			d.at = min(d.at+1, maxPosition)
			if lexeme, ok := dictionary.Lexeme(t.Text); ok {
				d.addWord(lexeme)
			}
		}
	}
	return nil
}

func (d *Document) addWord(lexeme string) {
	if d.at == maxPosition {
		if d.atLast[lexeme] {
			return
		}
		if d.atLast == nil {
			d.atLast = map[string]bool{}
		}
		d.atLast[lexeme] = true
	}
	d.words = append(d.words, documentWord{lexeme, d.at})
}

// Part is like Add, but leaves a gap in the positions afterwards, so that a phrase cannot span two parts.
func (d *Document) Part(limiter limit.Limiter, c *Configuration, text string) error {
	before := len(d.words)
	err := d.Add(limiter, c, text)
	if len(d.words) > before {
		d.at++
	}
	return err
}

// Vector returns the document as a value of tsvector.
func (d *Document) Vector() (Vector, error) {
	slices.SortStableFunc(d.words, func(a, b documentWord) int { return strings.Compare(a.text, b.text) })
	positions := make([]Position, len(d.words))
	var lexemes []Lexeme
	for i, w := range d.words {
		positions[i] = NewPosition(w.at, 0)
		if n := len(lexemes); n > 0 && lexemes[n-1].Word == w.text {
			last := &lexemes[n-1]
			last.Positions = positions[i-len(last.Positions) : i+1]
			continue
		}
		lexemes = append(lexemes, Lexeme{w.text, positions[i : i+1]})
	}
	return NewVector(lexemes)
}
