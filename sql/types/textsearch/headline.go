package textsearch

import (
	"math"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
)

// headlineOptions are the options of ts_headline.
type headlineOptions struct {
	minWords, maxWords, shortWord, maxFragments int
	all                                         bool
	start, stop, delimiter                      string
}

func parseHeadlineOptions(text string) (*headlineOptions, error) {
	o := &headlineOptions{minWords: 15, maxWords: 35, shortWord: 3, start: "<b>", stop: "</b>", delimiter: " ... "}
	pairs, err := splitOptions(text)
	if err != nil {
		return nil, err
	}
	numbers := map[string]*int{
		"maxwords": &o.maxWords, "minwords": &o.minWords, "shortword": &o.shortWord, "maxfragments": &o.maxFragments,
	}
	texts := map[string]*string{"startsel": &o.start, "stopsel": &o.stop, "fragmentdelimiter": &o.delimiter}
	for _, pair := range pairs {
		name := strings.ToLower(pair[0])
		switch {
		case numbers[name] != nil:
			n, err := strconv.ParseInt(strings.TrimSpace(pair[1]), 10, 32)
			if err != nil {
				return nil, pgerror.Newf(pgerror.InvalidTextRepresentation,
					"invalid input syntax for type integer: \"%s\"", pair[1])
			}
			*numbers[name] = int(n)
		case texts[name] != nil:
			*texts[name] = pair[1]
		case name == "highlightall":
			o.all = slices.Contains([]string{"1", "on", "true", "t", "y", "yes"}, strings.ToLower(pair[1]))
		default:
			return nil, pgerror.Newf(pgerror.InvalidParameterValue, "unrecognized headline parameter: \"%s\"", pair[0])
		}
	}
	problem := ""
	switch {
	case o.all:
	case o.minWords >= o.maxWords:
		problem = "MinWords should be less than MaxWords"
	case o.minWords <= 0:
		problem = "MinWords should be positive"
	case o.shortWord < 0:
		problem = "ShortWord should be >= 0"
	case o.maxFragments < 0:
		problem = "MaxFragments should be >= 0"
	}
	for _, name := range []string{"StartSel", "StopSel", "FragmentDelimiter"} {
		if problem == "" && len(*texts[strings.ToLower(name)]) > math.MaxInt16 {
			problem = `value for "` + name + `" is too long`
		}
	}
	if problem != "" {
		return nil, pgerror.New(pgerror.InvalidParameterValue, problem)
	}
	return o, nil
}

// splitOptions reads a list of name = value, in which values may be quoted.
func splitOptions(text string) ([][2]string, error) {
	var pairs [][2]string
	rest := text
	invalid := func() error { return pgerror.Newf(pgerror.Syntax, "invalid parameter list format: \"%s\"", text) }
	for {
		rest = strings.TrimLeft(rest, ", \t\n\v\f\r")
		if rest == "" {
			return pairs, nil
		}
		name, value, ok := strings.Cut(rest, "=")
		name = strings.Trim(name, " \t\n\v\f\r")
		if len(name) > 1 && name[0] == '"' && name[len(name)-1] == '"' {
			name = name[1 : len(name)-1]
		} else if strings.ContainsAny(name, " \t\n\v\f\r") {
			return nil, invalid()
		}
		value = strings.TrimLeft(value, " \t\n\v\f\r")
		if !ok || value == "" {
			return nil, invalid()
		}
		if strings.HasPrefix(value, "E'") {
			value = value[1:]
		}
		if value[0] != '\'' && value[0] != '"' {
			end := strings.IndexAny(value, ", \t\n\v\f\r")
			if end < 0 {
				end = len(value)
			}
			pairs, rest = append(pairs, [2]string{name, value[:end]}), value[end:]
			continue
		}
		var b strings.Builder
		end := 1
		for ; end < len(value); end++ {
			if c := value[end]; c == value[0] || c == '\\' {
				if end+1 < len(value) && value[end+1] == c {
					end++
				} else if c == value[0] {
					break
				}
			}
			b.WriteByte(value[end])
		}
		if end >= len(value) {
			return nil, invalid()
		}
		pairs, rest = append(pairs, [2]string{name, b.String()}), value[end+1:]
	}
}

// headlineToken is a token of the document. A token that matches several words of the query appears once per matching
// word, and all entries after the first have repeated set.
type headlineToken struct {
	Token
	at       int
	word     *Node // the matching query word
	repeated bool
	chosen   bool
}

// countsAsWord is false for blanks, tags, and compound tokens whose parts follow as separate tokens.
func (t *headlineToken) countsAsWord() bool {
	switch t.Type {
	case Blank, Tag, URL, HyphenatedNumberWord, HyphenatedAsciiWord, HyphenatedWord:
		return false
	}
	return true
}

func (t *headlineToken) isFound() bool { return t.word != nil && !t.repeated }

const tokenBytes = 128

type headline struct {
	limiter limit.Limiter
	*headlineOptions
	tokens []headlineToken
	query  Query
	// termBytes is the memory that has been reserved, and err the reason why terms has given up.
	termBytes int64
	err       error
}

// CheckHeadlineOptions returns the error that Headline would return for some options.
func CheckHeadlineOptions(options string) error {
	_, err := parseHeadlineOptions(options)
	return err
}

// Headline implements ts_headline. It returns excerpts of a document with the query's words highlighted, or 22023 for
// invalid options.
func Headline(limiter limit.Limiter, c *Configuration, text string, q Query, options string) (string, error) {
	o, err := parseHeadlineOptions(options)
	if err != nil {
		return "", err
	}
	h := &headline{headlineOptions: o, query: q, limiter: limiter}
	if err := h.read(c, text); err != nil {
		return "", err
	}
	h.termBytes = tokenBytes * int64(len(h.tokens))
	switch {
	case len(h.tokens) == 0:
	case o.maxFragments > 0:
		h.chooseFragments()
	case o.all:
		h.choose(0, len(h.tokens)-1)
	default:
		h.choose(h.best())
	}
	// The selection is incomplete if the statement was canceled.
	if h.err != nil {
		return "", h.err
	}
	if err := limiter.Interrupted(); err != nil {
		return "", err
	}
	if err := limiter.Reserve(h.markupBytes()); err != nil {
		return "", err
	}
	return h.String(), nil
}

// markupBytes bounds the memory for the marks and delimiters, which the options can make long.
func (h *headline) markupBytes() (bytes int64) {
	for i := range h.tokens {
		if t := &h.tokens[i]; t.chosen && t.isFound() {
			bytes += 2 * int64(len(h.start)+len(h.stop)+len(h.delimiter))
		}
	}
	return bytes
}

func (h *headline) read(c *Configuration, text string) error {
	words := h.query.words(nil)
	z := NewTokenizer(text)
	at := 0
	for t, ok := z.Next(); ok; t, ok = z.Next() {
		if err := h.limiter.Interrupted(); err != nil {
			return err
		}
		if err := h.limiter.Reserve(tokenBytes * int64(len(h.tokens))); err != nil {
			return err
		}
		if len(t.Text) > maxWord {
			continue
		}
		h.tokens = append(h.tokens, headlineToken{Token: t})
		lexeme, outcome := c.lexize(t)
		if outcome != Unknown {
			at++
		}
		if outcome != Known {
			continue
		}
		first := len(h.tokens) - 1
		h.tokens[first].at = min(at, maxPosition)
		for _, word := range words {
			if word.Word != lexeme && !(word.Prefix && strings.HasPrefix(lexeme, word.Word)) {
				continue
			}
			if h.tokens[first].word == nil {
				h.tokens[first].word = word
				continue
			}
			again := h.tokens[first]
			again.word, again.repeated = word, true
			h.tokens = append(h.tokens, again)
		}
	}
	return nil
}

// lookupIn returns a lookup in some of the tokens that match query words.
func (h *headline) lookupIn(found []int) lookup {
	return func(word *Node, wanted bool) (result answer, at []int) {
		for _, i := range found {
			if t := &h.tokens[i]; t.word == word {
				result, at = yes, append(at, t.at)
				if !wanted {
					break
				}
			}
		}
		if h.limiter.Interrupted() != nil {
			return no, nil
		}
		return result, slices.Compact(at)
	}
}

// terms returns the positions of some terms, all of which a span must have in order to satisfy a query. ok is false if
// the document does not satisfy it.
func (h *headline) terms(n *Node, find lookup) (terms []positionSet, ok bool) {
	switch n.Operator {
	case Not:
		_, ok := h.terms(n.Right, find)
		return nil, !ok
	case NoOperator, Phrase:
		found, p := n.phrase(find)
		if found != yes || p.except {
			return nil, found == yes
		}
		return []positionSet{p}, true
	}
	left, inLeft := h.terms(n.Left, find)
	right, inRight := h.terms(n.Right, find)
	switch {
	case n.Operator == And && !(inLeft && inRight):
		return nil, false
	case n.Operator == And || left == nil || right == nil:
		return append(left, right...), inLeft || inRight
	}
	// (a & b) | c is (a | c) & (b | c).
	for _, l := range left {
		for _, r := range right {
			either := combine(l, r, 0, 0, true)
			either.width = max(l.width, r.width)
			h.termBytes += int64(16 * (len(either.at) + 8))
			if h.err == nil {
				h.err = h.limiter.Interrupted()
			}
			if h.err == nil {
				h.err = h.limiter.Reserve(h.termBytes)
			}
			if h.err != nil {
				return nil, false
			}
			terms = append(terms, either)
		}
	}
	return terms, true
}

// covers yields the first and last token of each cover, which is a shortest span that satisfies the query on its own.
// It ends early if the statement is canceled.
func (h *headline) covers(yield func(first, last int) bool) {
	if h.query == nil {
		return
	}
	var found []int
	for i := range h.tokens {
		if h.tokens[i].word != nil {
			found = append(found, i)
		}
	}
	terms, _ := h.terms(h.query, h.lookupIn(found))
	foundFrom := func(position int) int {
		return sort.Search(len(found), func(i int) bool { return h.tokens[found[i]].at >= position })
	}
	for begin := 0; len(terms) > 0 && h.limiter.Interrupted() == nil; begin++ {
		// The span ends when each term has occurred, and begins as late as that allows.
		end, latest := 0, math.MaxInt
		for _, term := range terms {
			i, _ := slices.BinarySearch(term.at, begin)
			if i == len(term.at) {
				return
			}
			end = max(end, term.at[i])
		}
		for _, term := range terms {
			i, _ := slices.BinarySearch(term.at, end+term.width+1)
			latest = min(latest, term.at[i-1]-term.width)
		}
		begin = max(begin, latest)
		span := found[foundFrom(min(begin, end+1)):foundFrom(end+1)]
		if len(span) > 0 && h.query.matches(h.lookupIn(span)) == yes && !yield(span[0], span[len(span)-1]) {
			return
		}
	}
}

// isBadEnd reports whether token i is a poor place for an excerpt to begin or end, for example a number, a blank or a
// word of at most ShortWord bytes. A token that matches the query never is.
func (h *headline) isBadEnd(i int) bool {
	t := &h.tokens[i]
	if t.isFound() {
		return false
	}
	switch t.Type {
	case Scientific, Version, Decimal, SignedInteger, UnsignedInteger, Protocol, Entity:
		return true
	}
	return !t.countsAsWord() || len(t.Text) <= h.shortWord
}

// wordCount counts the words of an excerpt, and how many of them match the query.
type wordCount struct{ words, found int }

func (n *wordCount) add(t *headlineToken, by int) {
	if t.countsAsWord() {
		n.words += by
	}
	if t.isFound() {
		n.found += by
	}
}

// best returns the first and last token of the best excerpt. An excerpt that contains a whole cover (a span that
// satisfies the query) beats one that does not, and after that the one with more query words wins. If there is no
// cover, the excerpt is the beginning of the document.
func (h *headline) best() (first, last int) {
	bestFound, bestCovers := -1, false
	for begin, end := range h.covers {
		a, b, n := h.around(begin, end)
		covers := a <= begin && b >= end
		var isBetter bool
		switch {
		case covers != bestCovers:
			isBetter = covers
		case n.found != bestFound:
			isBetter = n.found > bestFound
		default:
			isBetter = !h.isBadEnd(b) && h.isBadEnd(last)
		}
		if isBetter {
			first, last, bestFound, bestCovers = a, b, n.found, covers
		}
	}
	if bestFound < 0 {
		return 0, h.beginning()
	}
	return first, last
}

// beginning returns the index of the token at which the first minWords words end.
func (h *headline) beginning() int {
	var n wordCount
	last := 0
	for i := 0; i < len(h.tokens) && n.words < h.minWords; i++ {
		n.add(&h.tokens[i], 1)
		last = i
	}
	return last
}

// around turns the cover (a span that satisfies the query) from token begin to token end into an excerpt, by extending
// or shortening it to between MinWords and MaxWords words. It returns the excerpt's bounds and word counts.
func (h *headline) around(begin, end int) (first, last int, n wordCount) {
	first, last = begin, begin
	i := begin
	for ; i <= end && n.words < h.maxWords; i++ {
		n.add(&h.tokens[i], 1)
		last = i
	}
	if n.words >= h.maxWords {
		for i = min(i, end); n.words > h.minWords && h.isBadEnd(i); i-- {
			n.add(&h.tokens[i], -1)
			last = i - 1
		}
		return first, last, n
	}
	for i--; i < len(h.tokens) && n.words < h.maxWords; i++ {
		if i > end {
			n.add(&h.tokens[i], 1)
		}
		last = i
		if !h.isBadEnd(i) && n.words >= h.minWords {
			break
		}
	}
	if n.words < h.minWords { // The document has ended, so extend backward.
		for i = begin - 1; i >= 0; i-- {
			if n.add(&h.tokens[i], 1); n.words >= h.maxWords || (!h.isBadEnd(i) && n.words >= h.minWords) {
				break
			}
		}
		first = max(i, 0)
	}
	return first, last, n
}

func (h *headline) choose(first, last int) {
	for i := first; i <= last; i++ {
		h.tokens[i].chosen = !h.tokens[i].repeated // As in PostgreSQL, a repetition does not stop another fragment.
	}
}

// fragment is a candidate excerpt for the MaxFragments option: a cover (a span of tokens that satisfies the query), or
// a piece of a cover that has more than MaxWords words.
type fragment struct {
	first, last int
	wordCount
	gone bool // already chosen, or overlaps a chosen fragment
}

// fragments returns all candidate fragments. It splits each span that satisfies the query into pieces of about MaxWords
// words at most, which begin and end with a query word.
func (h *headline) fragments() []fragment {
	var all []fragment
	for begin, end := range h.covers {
		for next := begin; next <= end; {
			f := fragment{first: next, last: end}
			for f.first < end && !h.tokens[f.first].isFound() {
				f.first++
			}
			i := f.first
			for ; i <= end && f.words < h.maxWords; i++ {
				f.add(&h.tokens[i], 1)
			}
			if end > i {
				for f.last = i; f.last > f.first && !h.tokens[f.last].isFound(); f.last-- {
					if h.tokens[f.last].countsAsWord() {
						f.words--
					}
				}
			}
			all = append(all, f)
			next = f.last + 1
		}
	}
	return all
}

// chooseFragments selects the fragments with the most query words.
func (h *headline) chooseFragments() {
	all := h.fragments()
	some := false
	for range h.maxFragments {
		var best *fragment
		found, words := 0, math.MaxInt
		for i := range all {
			f := &all[i]
			isBetter := f.found > found || (f.found == found && f.words < words)
			if !f.gone && isBetter {
				best, found, words = f, f.found, f.words
			}
		}
		if best == nil || h.limiter.Interrupted() != nil {
			break
		}
		some, best.gone = true, true
		first, last := h.stretch(best)
		h.choose(first, last)
		for i := range all {
			all[i].gone = all[i].gone || (all[i].first <= last && all[i].last >= first)
		}
	}
	if !some {
		h.choose(0, h.beginning())
	}
}

// stretch extends a fragment on both sides, without overlapping a chosen fragment.
func (h *headline) stretch(f *fragment) (first, last int) {
	first, last = f.first, f.last
	if f.words >= h.maxWords {
		return first, last
	}
	n := f.wordCount
	room := n.words + (h.maxWords-n.words)/2
	for i := first - 1; i >= 0 && n.words < room && !h.tokens[i].chosen; i-- {
		n.add(&h.tokens[i], 1)
		first = i
	}
	for ; first < f.first && h.isBadEnd(first); first++ {
		n.add(&h.tokens[first], -1)
	}
	for i := last + 1; i < len(h.tokens) && n.words < h.maxWords && !h.tokens[i].chosen; i++ {
		n.add(&h.tokens[i], 1)
		last = i
	}
	for last > f.last && h.isBadEnd(last) {
		last--
	}
	return first, last
}

// String returns the chosen tokens, with the query's words highlighted.
func (h *headline) String() string {
	var b strings.Builder
	shows, fragments := false, 0
	for i := range h.tokens {
		t := &h.tokens[i]
		if t.repeated {
			continue
		}
		if t.chosen && !shows {
			fragments++
			if fragments > 1 {
				b.WriteString(h.delimiter)
			}
		}
		switch shows = t.chosen; {
		case !shows:
		case t.Type == Tag && !h.all:
			b.WriteByte(' ')
		// A compound token, such as a URL or a hyphenated word, is not printed, because its parts follow as separate
		// tokens.
		case !t.countsAsWord() && t.Type != Blank && t.Type != Tag:
		case t.word != nil:
			b.WriteString(h.start + t.Text + h.stop)
		default:
			b.WriteString(t.Text)
		}
	}
	return b.String()
}
