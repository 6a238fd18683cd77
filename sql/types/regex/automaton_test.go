package regex

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/types/ctype"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/test/harness/tier"
)

func TestAutomatonAgreesWithNFA(t *testing.T) {
	atoms := strings.Fields(`a b A é É σ ß . \w \W \d \s [a-é] [^a] [[:upper:]] \n ^ $ \A \Z \m \M \y \Y
		(a|b) (é|^) (a*|$) () | * + ? {2} {1,3} *?`)
	characters := []rune("aabAB1_ \n\x00éÉσςΣßǩ→日")
	random, answered := rand.New(rand.NewPCG(tier.Seed(t), 0)), 0
	flip := func() bool { return random.IntN(2) == 0 }
	for range 3000 {
		pattern := ""
		for range random.IntN(6) {
			pattern += atoms[random.IntN(len(atoms))]
		}
		options := Options{IgnoreCase: flip(), DotExcludesNewline: flip(), LineAnchors: flip()}
		options.Letters = ctype.Letters(random.IntN(4))
		e, invalid := compile(pattern, options)
		if invalid != nil {
			continue
		}
		a := newAutomaton(e)
		for range 20 {
			text := ""
			for range random.IntN(6) {
				text += string(characters[random.IntN(len(characters))])
			}
			want, err := e.simulate(limit.None, text, 0)
			if got, ok := a.matches(text); err != nil || (ok && got != (want != nil)) {
				t.Fatalf("%q in %q with %+v: got %v, want %v, %v", pattern, text, options, got, want, err)
			} else if ok {
				answered++
			}
		}
	}
	if answered < 30000 {
		t.Errorf("the automata have answered only %d times", answered)
	}
}
