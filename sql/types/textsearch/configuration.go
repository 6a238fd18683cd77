package textsearch

import (
	"slices"
	"strings"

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
	"github.com/blevesearch/snowballstem/porter"
	"github.com/blevesearch/snowballstem/portuguese"
	"github.com/blevesearch/snowballstem/romanian"
	"github.com/blevesearch/snowballstem/russian"
	"github.com/blevesearch/snowballstem/spanish"
	"github.com/blevesearch/snowballstem/swedish"
	"github.com/blevesearch/snowballstem/tamil"
	"github.com/blevesearch/snowballstem/turkish"

	"github.com/cairndb/cairn/sql/types/limit"
)

// Configuration maps token types to dictionaries. It is immutable once it has been built.
type Configuration struct {
	// OID is the OID in pg_ts_config. Name is set only for a built-in configuration.
	OID  uint32
	Name string
	// dictionaries has the dictionaries for the token type t at index t-1.
	dictionaries [len(TokenTypes)][]*Dictionary
}

// AddMapping makes a dictionary the last one that is consulted for a token type.
func (c *Configuration) AddMapping(t TokenType, d *Dictionary) {
	c.dictionaries[t-1] = append(c.dictionaries[t-1], d)
}

// Dictionaries returns the dictionaries for a token type, in order. There are none if such tokens are not indexed.
func (c *Configuration) Dictionaries(t TokenType) []*Dictionary { return c.dictionaries[t-1] }

// lexize passes a token through its dictionaries until one recognizes it. The outcome is never Filtered.
func (c *Configuration) lexize(t Token) (string, Outcome) {
	for _, d := range c.Dictionaries(t.Type) {
		switch lexeme, outcome := d.Lexize(t.Text); outcome {
		case Filtered:
			t.Text = lexeme
		case Known, StopWord:
			return lexeme, outcome
		}
	}
	return "", Unknown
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

// stemmerOf returns the stemmer for a language, or nil.
func stemmerOf(language string) func(*snowballstem.Env) bool {
	for _, l := range languages {
		if l.name == language {
			return l.stem
		}
	}
	if language == "porter" {
		return porter.Stem
	}
	return nil
}

// Dictionaries and Configurations list the built-in dictionaries and configurations.
var (
	Dictionaries   = makeDictionaries()
	Configurations = makeConfigurations()
)

// DictionaryByOID returns a built-in dictionary, or nil.
func DictionaryByOID(oid uint32) *Dictionary {
	if i := slices.IndexFunc(Dictionaries, func(d *Dictionary) bool { return d.OID == oid }); i >= 0 {
		return Dictionaries[i]
	}
	return nil
}

// ConfigurationByOID returns a built-in configuration, or nil.
func ConfigurationByOID(oid uint32) *Configuration {
	if i := slices.IndexFunc(Configurations, func(c *Configuration) bool { return c.OID == oid }); i >= 0 {
		return Configurations[i]
	}
	return nil
}

func makeDictionaries() []*Dictionary {
	all := []*Dictionary{{OID: 3765, Name: "simple", Template: SimpleTemplate}}
	for _, l := range languages {
		d := &Dictionary{
			OID: l.oid, Name: l.name + "_stem", Template: SnowballTemplate, stem: l.stem, stop: stopWords[l.name],
			Options: []Option{{Name: "language", Value: l.name}},
		}
		if d.stop != nil {
			d.Options = append(d.Options, Option{Name: "stopwords", Value: l.name})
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
	all := []*Configuration{newConfiguration(3748, "simple", simple, simple)}
	for i, l := range languages {
		ascii := Dictionaries[i+1]
		if l.foreign {
			ascii = english
		}
		all = append(all, newConfiguration(l.oid+1, l.name, ascii, Dictionaries[i+1]))
	}
	return all
}

// newConfiguration returns a built-in configuration. ascii handles words of ASCII letters, words handles words with
// other letters, and the dictionary simple handles the remaining indexed tokens.
func newConfiguration(oid uint32, name string, ascii, words *Dictionary) *Configuration {
	c := &Configuration{OID: oid, Name: name}
	for t := AsciiWord; t <= Entity; t++ {
		switch t {
		case Blank, Tag, Protocol, Entity:
		case AsciiWord, HyphenatedAsciiWord, HyphenatedAsciiPart:
			c.AddMapping(t, ascii)
		case Word, HyphenatedWord, HyphenatedPart:
			c.AddMapping(t, words)
		default:
			c.AddMapping(t, Dictionaries[0])
		}
	}
	return c
}

// stemRussian treats ё as е, as most Russian writing does.
func stemRussian(env *snowballstem.Env) bool {
	env.SetCurrent(strings.ReplaceAll(env.Current(), "ё", "е"))
	return russian.Stem(env)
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
		if err := limiter.Interrupted(); err != nil {
			return err
		}
		if err := limiter.Reserve(wordBytes * int64(len(d.words))); err != nil {
			return err
		}
		if len(t.Text) > maxWord {
			d.TooLong = true
			continue
		}
		lexeme, outcome := c.lexize(t)
		if outcome != Unknown {
			d.at = min(d.at+1, maxPosition)
		}
		if len(lexeme) > maxWord { // A filtering dictionary can make a word longer.
			d.TooLong = true
		} else if outcome == Known {
			d.addWord(lexeme)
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
