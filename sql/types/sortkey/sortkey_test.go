package sortkey

import (
	"bytes"
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/collate"
	"golang.org/x/text/language"

	"github.com/cairndb/cairn/test/harness/tier"
)

// eachRules runs a test for ICU's and the C library's variant of each language, or of those with most contractions.
func eachRules(t *testing.T, test func(*testing.T, *Rules)) {
	tags := collate.Supported()
	if !tier.IsLong() {
		tags = nil
		for name := range strings.FieldsSeq("und hu da ru") {
			tags = append(tags, language.MustParse(name))
		}
	}
	for _, tag := range tags {
		t.Run(tag.String(), func(t *testing.T) {
			test(t, New(Options{Language: tag, OwnScriptFirst: true, Deterministic: true}))
			test(t, New(Options{Language: tag, Punctuation: Deferred, UpperFirst: true, Deterministic: true}))
		})
	}
}

func randomText(random *rand.Rand) string {
	alphabet := []rune("aaAbcChdzsSl09 -_'\x01éåÅßжии中·😀\u0301\u0306\u030a\U0010ffff")
	alphabet = alphabet[:2+random.IntN(len(alphabet)-1)]
	text := ""
	for range random.IntN(5) {
		text += string(alphabet[random.IntN(len(alphabet))])
	}
	return text
}

func eachTriple(visit func(string)) {
	const letters = "abcdefghijklmnopqrstuvwxyz'"
	for i := range len(letters) * len(letters) * len(letters) {
		n := len(letters)
		visit(string([]byte{letters[i/n/n], letters[i/n%n], letters[i%n]}))
	}
}

func TestKeysHaveTheOrderOfTheWeights(t *testing.T) {
	seed := tier.Seed(t)
	eachRules(t, func(t *testing.T, r *Rules) {
		random := rand.New(rand.NewPCG(seed, 1))
		for i := range 5000 {
			shared := strings.Repeat("x", i%2*(115+random.IntN(8))) // around the longest run
			a, b := shared+randomText(random), shared+randomText(random)
			x, y := r.Weights(a), r.Weights(b)
			want, got := slices.CompareFunc(x, y, slices.Compare), cmp.Compare(r.Key(a), r.Key(b))
			if (want != 0 && got != want) || r.Compare(running{}, a, b) != got || string(Value([]byte(r.Key(a)))) != a {
				t.Fatalf("%q and %q: weights %d, keys %d, Compare %d", a, b, want, got, r.Compare(running{}, a, b))
			}
		}
	})
}

func TestPrimariesHaveTheOrderOfTheKeys(t *testing.T) {
	seed := tier.Seed(t)
	groups := strings.Split("aAcChdzsl· -’'åäß\u0301\u0316\u030a иИйе\u0306ёa اوم\u0653\u064e"+
		"¦किंता़क्ष ¦เกแ้ําา¦\u0dd9\u0dcf\u0dca\u0fb2\u0f71\u0f80\u0f73¦カかーゝ\u3099ｱ中日😀¦가각\u1100\u1161\u11a8", "¦")
	check := func(t *testing.T, r *Rules) {
		random := rand.New(rand.NewPCG(seed, 1))
		for i := range 6000 {
			letters := []rune(groups[i%len(groups)])
			text := func() (s string) {
				for range random.IntN(4) {
					s += string(letters[random.IntN(len(letters))])
				}
				return s
			}
			shared := text()
			a, b := shared+text(), shared+text()
			if got := r.Compare(running{}, a, b); got != cmp.Compare(r.Key(a), r.Key(b)) {
				t.Fatalf("%v: %+q and %+q have the order %d, unlike their keys", r.options, a, b, got)
			}
		}
	}
	eachRules(t, check)
	for name := range strings.FieldsSeq("de-u-co-phonebk es-u-co-trad fr-u-kb-true en-u-kc-true-ks-level1 " +
		"ja-u-ks-level2 en-u-ks-identic en-US-u-va-posix zh-u-co-stroke") {
		check(t, New(Options{Language: language.MustParse(name), Punctuation: Shifted}))
	}
}

// running is a statement that is never canceled.
type running struct{}

func (running) Interrupted() error { return nil }

func (running) Hold(int64) (func(), error) { return func() {}, nil }

func TestLongSequencesDoNotChangeExactKeys(t *testing.T) {
	r := New(Options{Language: language.MustParse("fr-u-kn-true-kb-true")})
	for _, unit := range []string{"0", "12", "٠1", "\u0301\u0316"} {
		s := "a" + strings.Repeat(unit, (longestPiece+100)/len(unit)) + "5b"
		var key []byte
		err := r.ExactKey(running{}, s, func(part []byte) error {
			key = append(key, part...)
			return nil
		})
		if err != nil || !slices.Equal(key, r.appendKey(nil, r.worker(), s)) {
			t.Errorf("pieces change the key of a sequence of %+q; the error is %v", unit, err)
		}
	}
}

// Indexes hold keys that were made of whole strings.
func TestPiecesDoNotChangeKeys(t *testing.T) {
	random := rand.New(rand.NewPCG(tier.Seed(t), 1))
	units := strings.Fields("a Aa ddzs ssz ch 0 09 ٠1 ² l· ﷺ เก カー 각 " +
		"\u1100\u1161 \u0dd9\u0dcf\u0dca \u0fb2\u0f71\u0f80 \u0301\u0316 -")
	check := func(t *testing.T, r *Rules) {
		w := r.worker()
		for i := range len(units) + tier.Pick(5, 5, 100) {
			unit := randomText(random) + units[i%len(units)] + randomText(random)
			if i < len(units) {
				unit = units[i]
			}
			shared := randomText(random) + strings.Repeat(unit, 1+shortBytes/len(unit))
			a, b := shared+randomText(random), shared+randomText(random)
			x, y := string(r.appendKey(nil, w, a)), string(r.appendKey(nil, w, b))
			if r.Key(a) != x || r.Compare(running{}, a, b) != cmp.Compare(x, y) {
				t.Fatalf("%v: pieces change the key or the order of %+.20q, which repeats %+q", r.options, a, unit)
			}
		}
	}
	if tier.Pick(false, true, true) {
		eachRules(t, check)
	}
	for name := range strings.FieldsSeq("da-u-kn-true fr-u-kb-true hu-u-ks-level1 ja-u-ks-level2") {
		check(t, New(Options{Language: language.MustParse(name), Punctuation: Shifted}))
	}
}

func TestAlphabets(t *testing.T) {
	seed := tier.Seed(t)
	letters := []rune("acdhlnsyzDLZ '·žŽåäéßıİŀǆʼαάσςиЙйеёкъьӏ\u0301\u0306")
	eachRules(t, func(t *testing.T, r *Rules) {
		random, w := rand.New(rand.NewPCG(seed, 1)), r.worker()
		check := func(s string) {
			if r.weighByTable(w, s) && !slices.EqualFunc(w.levels[:], r.Weights(s), slices.Equal) {
				t.Fatalf("the tables give %q other weights than the library", s)
			}
		}
		eachTriple(check)
		for range 10000 {
			text := []rune{random.Int32N(endOfAlphabets)}
			for range 5 {
				text = slices.Insert(text, random.IntN(len(text)+1), letters[random.IntN(len(letters))])
			}
			check(string(text))
		}
	})
}

func TestASCIIShortcuts(t *testing.T) {
	eachRules(t, func(t *testing.T, r *Rules) {
		w := r.worker()
		eachTriple(func(s string) {
			if r.isSimple(s) && !bytes.Equal(r.appendASCII(nil, s), r.appendWeighed(nil, w, s)) {
				t.Fatalf("the two keys of %q differ", s)
			}
		})
	})
}

func TestPrefixRange(t *testing.T) {
	tier.Integration(t)
	seed := tier.Seed(t)
	eachRules(t, func(t *testing.T, r *Rules) {
		bounds, bounded := map[string][2]string{}, 0
		check := func(prefix, rest string) {
			b, known := bounds[prefix]
			if !known {
				b[0], b[1], _ = r.PrefixRange(prefix)
				bounds[prefix] = b
			}
			if b[1] == "" {
				return
			}
			bounded++
			if r.Compare(running{}, b[0], prefix+rest) > 0 || r.Compare(running{}, prefix+rest, b[1]) >= 0 {
				t.Fatalf("%q + %q is not within %q", prefix, rest, b)
			}
		}
		eachTriple(func(s string) { check(s[:1], s[1:]); check(s[:2], s[2:]) })
		random := rand.New(rand.NewPCG(seed, 1))
		for range 5000 {
			check(randomText(random), randomText(random))
		}
		others := strings.Split("a\u0301\u0304김가\u11a8さクー\u3099ゝ中اوم\u0653\u064eשו\u05b4", "")
		for _, a := range others {
			for _, b := range others {
				check(a, b)
				check(a+b, a)
			}
		}
		if bounded == 0 && !r.backwards {
			t.Error("no prefix has bounds")
		}
	})
}

func BenchmarkKey(b *testing.B) {
	r := New(Options{Punctuation: Deferred, Deterministic: true})
	for _, s := range []string{"ada.lovelace@example.org", "Ада Лавлейс"} {
		b.Run(s, func(b *testing.B) {
			for b.Loop() {
				r.Key(s)
			}
		})
	}
}
