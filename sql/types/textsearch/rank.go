package textsearch

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/types/limit"
)

// Weights gives the value of the weight labels D, C, B and A in ranking.
type Weights [4]float32

// DefaultWeights are used if a call specifies none.
var DefaultWeights = Weights{0.1, 0.2, 0.4, 1}

// The bits of the normalization argument, which compensates for document length.
const (
	byLogarithmOfLength = 1 << iota
	byLength
	byDistanceOfCovers
	byWords
	byLogarithmOfWords
	toFraction
)

// length returns the number of positions in the vector. A lexeme without positions counts as one.
func (v Vector) length() int {
	n := 0
	for _, l := range v {
		n += max(len(l.Positions), 1)
	}
	return n
}

// distinctWords returns the words of a query, sorted and without duplicates.
func distinctWords(q Query) []*Node {
	words := q.words(make([]*Node, 0, 4))
	slices.SortStableFunc(words, func(a, b *Node) int { return strings.Compare(a.Word, b.Word) })
	return slices.CompactFunc(words, func(a, b *Node) bool { return a.Word == b.Word })
}

// nearness returns the factor by which ts_rank scores two words that are distance positions apart. It is almost 1 for
// adjacent words, and falls toward 0 as the distance grows.
func nearness(distance int) float32 {
	if distance > 100 {
		return 1e-30
	}
	return float32(1 / (1.005 + 0.05*math.Exp(float64(float32(distance))/1.5-2)))
}

// Rank implements ts_rank. The rank grows with the frequency of the query's words or, for And and Phrase, with their
// proximity.
func (v Vector) Rank(limiter limit.Limiter, weights Weights, q Query, normalization int) (float32, error) {
	if len(v) == 0 || q == nil {
		return 0, nil
	}
	words := distinctWords(q)
	rank := float32(0)
	if (q.Operator == And || q.Operator == Phrase) && len(words) > 1 {
		rank = v.rankByDistance(limiter, weights, words)
	} else {
		rank = v.rankByFrequency(weights, words)
	}
	if rank < 0 {
		rank = 1e-20
	}
	divide := func(by float64) { rank = float32(float64(rank) / by) }
	if normalization&byLogarithmOfLength != 0 {
		divide(math.Log(float64(v.length()+1)) / math.Ln2)
	}
	if normalization&byLength != 0 {
		rank /= float32(v.length())
	}
	if normalization&byWords != 0 {
		rank /= float32(len(v))
	}
	if normalization&byLogarithmOfWords != 0 {
		divide(math.Log(float64(len(v)+1)) / math.Ln2)
	}
	if normalization&toFraction != 0 {
		rank /= rank + 1
	}
	return rank, limiter.Interrupted()
}

// rankByFrequency scores each query word by summing the weights of its occurrences, and returns the average over the
// words. The weight of the nth occurrence is divided by n², so repetitions of a word add less and less.
func (v Vector) rankByFrequency(weights Weights, words []*Node) float32 {
	rank := float32(0)
	for _, word := range words {
		for _, l := range v.matching(word) {
			positions := l.Positions
			if len(positions) == 0 {
				positions = []Position{0}
			}
			sum, best, at := float32(0), float32(-1), 0
			for i, p := range positions {
				w := weights[p.Weight()]
				sum += w / float32((i+1)*(i+1))
				if w > best {
					best, at = w, i
				}
			}
			// The occurrence with the highest weight counts in full, as if it came first: its discounted term in sum is
			// replaced by best. The total is divided by π²/6 = 1.6449..., the limit of 1 + 1/4 + 1/9 + ..., to
			// normalize it.
			rank = float32(float64(rank) + float64(best+sum-best/float32((at+1)*(at+1)))/1.64493406685)
		}
	}
	return rank / float32(len(words))
}

// rankByDistance combines the scores of all pairs of occurrences of two different words. It returns -1 if there is no
// pair, and ends early if the statement is canceled.
func (v Vector) rankByDistance(limiter limit.Limiter, weights Weights, words []*Node) float32 {
	nowhere := []Position{maxPosition}
	isNowhere := func(p []Position) bool { return &p[0] == &nowhere[0] }
	rank := float32(-1)
	places := make([][]Position, len(words))
	for i, word := range words {
		for _, l := range v.matching(word) {
			places[i] = l.Positions
			if len(l.Positions) == 0 {
				places[i] = nowhere
			}
			for _, others := range places[:i] {
				if limiter.Interrupted() != nil {
					return rank
				}
				for _, a := range places[i] {
					for _, b := range others {
						distance := max(a.At()-b.At(), b.At()-a.At())
						if distance == 0 {
							if !isNowhere(places[i]) && !isNowhere(others) {
								continue
							}
							distance = maxDistance
						}
						w := float32(math.Sqrt(float64(weights[a.Weight()] * weights[b.Weight()] * nearness(distance))))
						if rank < 0 {
							rank = w
						} else {
							rank = float32(1 - (1-float64(rank))*(1-float64(w)))
						}
					}
				}
			}
		}
	}
	return rank
}

// occurrence is a position in a document, with the query words that match there.
type occurrence struct {
	position Position
	lexeme   int
	words    []*Node
}

// occurrences returns the positions at which query words occur, in order.
func (v Vector) occurrences(limiter limit.Limiter, q Query) ([]occurrence, error) {
	const occurrenceBytes = 160
	var all []occurrence
	for _, word := range q.words(nil) {
		if err := limiter.Interrupted(); err != nil {
			return nil, err
		}
		if err := limiter.Reserve(occurrenceBytes * int64(len(all))); err != nil {
			return nil, err
		}
		lexemes := v.matching(word)
		if len(lexemes) == 0 {
			continue
		}
		first, _ := v.find(lexemes[0].Word)
		for i, l := range lexemes {
			for _, p := range l.Positions {
				if word.Weights == 0 || word.Weights>>p.Weight()&1 != 0 {
					all = append(all, occurrence{p, first + i, []*Node{word}})
				}
			}
		}
	}
	slices.SortStableFunc(all, func(a, b occurrence) int {
		return cmp.Or(a.position.At()-b.position.At(), a.position.Weight()-b.position.Weight(), a.lexeme-b.lexeme)
	})
	joined := all[:0]
	for _, o := range all {
		if n := len(joined); n > 0 && joined[n-1].position == o.position && joined[n-1].lexeme == o.lexeme {
			joined[n-1].words = append(joined[n-1].words, o.words...)
			continue
		}
		joined = append(joined, o)
	}
	return joined, nil
}

// window is a span of a document that grows by one occurrence at a time, forward or backward.
type window struct {
	places    map[*Node][]int
	backwards bool
}

func (w *window) add(o occurrence) {
	for _, word := range o.words {
		at := w.places[word]
		if n := len(at); n == 0 || at[n-1] != o.position.At() {
			w.places[word] = append(at, o.position.At())
		}
	}
}

func (w *window) lookup(word *Node, wanted bool) (answer, []int) {
	at := w.places[word]
	if len(at) == 0 {
		return no, nil
	}
	if wanted && w.backwards {
		at = slices.Clone(at)
		slices.Reverse(at)
	}
	return yes, at
}

// cover returns the first minimal span of occurrences, at or after from, that satisfies the query. It finds none if the
// statement is canceled.
func cover(limiter limit.Limiter, q Query, o []occurrence, from int) (first, last int, ok bool) {
	for ; from < len(o); from++ {
		w := window{places: make(map[*Node][]int)}
		last = from
		for ; last < len(o); last++ {
			if limiter.Interrupted() != nil {
				return 0, 0, false
			}
			if w.add(o[last]); q.matches(w.lookup) == yes {
				break
			}
		}
		if last == len(o) {
			return 0, 0, false
		}
		w = window{places: make(map[*Node][]int), backwards: true}
		for first = last; first >= from && limiter.Interrupted() == nil; first-- {
			if w.add(o[first]); q.matches(w.lookup) == yes {
				return first, last, true
			}
		}
	}
	return 0, 0, false
}

// RankCovers implements ts_rank_cd, or cover density ranking: more and shorter covers give a higher rank (Clarke,
// Cormack and Tudhope, "Relevance ranking for one to three term queries", 1999).
func (v Vector) RankCovers(limiter limit.Limiter, weights Weights, q Query, normalization int) (float32, error) {
	if q == nil {
		return 0, nil
	}
	o, err := v.occurrences(limiter, q)
	if len(o) == 0 {
		return 0, err
	}
	rank, distances, covers, before := 0.0, 0.0, 0, 0.0
	for from := 0; ; {
		first, last, ok := cover(limiter, q, o, from)
		if !ok {
			break
		}
		inverse := 0.0
		for _, x := range o[first : last+1] {
			inverse += 1 / float64(weights[x.position.Weight()])
		}
		begin, end := o[first].position.At(), o[last].position.At()
		noise := end - begin - (last - first)
		// noise, the number of other words within the cover, can come out negative because all words beyond maxPosition
		// share that position.
		if noise < 0 {
			noise = (last - first) / 2
		}
		rank += float64(last-first+1) / inverse / float64(1+noise)
		middle := float64(begin+end) / 2
		if covers > 0 && middle > before {
			distances += 1 / (middle - before)
		}
		before, from = middle, first+1
		covers++
	}
	if normalization&byLogarithmOfLength != 0 {
		rank /= math.Log(float64(v.length() + 1))
	}
	if normalization&byLength != 0 {
		rank /= float64(v.length())
	}
	if normalization&byDistanceOfCovers != 0 && covers > 0 && distances > 0 {
		rank /= float64(covers) / distances
	}
	if normalization&byWords != 0 {
		rank /= float64(len(v))
	}
	if normalization&byLogarithmOfWords != 0 {
		rank /= math.Log(float64(len(v)+1)) / math.Ln2
	}
	if normalization&toFraction != 0 {
		rank /= rank + 1
	}
	return float32(rank), limiter.Interrupted()
}
