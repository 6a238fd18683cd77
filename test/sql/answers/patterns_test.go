package answers

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// A grammar has the alternatives of each symbol, which is a capital Greek letter. The first alternative of each must
// lead to an end.
type grammar map[rune][]string

// derive replaces the symbols of a text by random alternatives, and below some depth by the first ones.
func (g grammar) derive(random *rand.Rand, text string, depth int) string {
	var out strings.Builder
	for _, r := range text {
		switch alternatives := g[r]; {
		case alternatives == nil:
			out.WriteRune(r)
		case depth <= 0:
			out.WriteString(g.derive(random, alternatives[0], 0))
		default:
			out.WriteString(g.derive(random, alternatives[random.IntN(len(alternatives))], depth-1))
		}
	}
	return out.String()
}

// sentences returns n texts that depend only on the arguments.
func (g grammar) sentences(start string, depth, n int) (all []string) {
	random := randomFor(fmt.Sprint(start, depth))
	for range n {
		all = append(all, g.derive(random, start, depth))
	}
	return all
}

// TestCaptures matches random patterns whose groups can divide a text in several ways.
func TestCaptures(t *testing.T) {
	g := grammar{
		'Σ': split("ΑΘ¦ΑΘ¦ΑΘΑΘ¦ΑΘΑΘΑΘ¦ΑΘ|Σ¦ΑΘΑΘ|¦ΑΘ$¦^ΑΘ"),
		'Α': split("a¦b¦.¦[ab]¦(?:ab)¦(a?)¦(a|ab)¦(Σ)¦(Σ)¦(?:Σ)"),
		'Θ': split("¦¦¦¦*¦+¦?¦*?¦+?¦??¦{0}¦{1}¦{2}¦{1,1}?¦{0,2}¦{1,3}¦{2,3}¦{2,}¦{0,2}?¦{1,3}?¦{2,}?"),
		'Ρ': split(`\1Θ¦(\1)Θ¦(\1ΑΘ)Θ¦(Α|\1Θ)Θ`),
		'Τ': split("¦aΤ¦aΤ¦aaΤ¦bΤ¦abΤ¦éΤ"),
	}
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		texts := g.sentences("Τ", 5, 200)
		for _, start := range split("(Σ)Θ¦ΑΘΑΘ(Σ)ΘΑΘ¦^(Σ)Θ(.*)$¦^(Σ)ΘΡ(.*)$¦b(Σ)Ρ") {
			for depth := 2; depth <= 4; depth++ {
				c.compare(fmt.Sprintf(`SELECT regexp_match($1, $2), substring($1 FROM $2), $1 ~ $2,
					regexp_replace($1, $2, '<\1,\2>', 'g') -- %s %d`, start, depth),
					50**most, texts, g.sentences(start, depth, 50**most))
			}
		}
	})
}

// TestPaths evaluates random paths, many of whose steps fail for some values of a document.
func TestPaths(t *testing.T) {
	g := grammar{
		'Σ': split(".a¦Α¦ΑΑ¦ΑΑΑ¦.**Α"),
		'Α': split(".a¦.*¦[*]¦[0]¦[1 to last]¦.**¦.**{1}¦.**{0 to 1}¦.**{last}¦.abs()¦.double()¦.size()¦.type()¦" +
			".keyvalue().value¦.integer()¦.string()¦.boolean()¦ ? (Φ)¦ ? (Φ)"),
		'Φ': split(`@ > 1¦@Σ > 1¦@Σ == $Σ¦exists(@Σ)¦exists(-@Σ)¦!(Φ)¦(Φ) is unknown¦Φ && Φ¦Φ || Φ¦@Σ + 1 > 2¦` +
			`@Σ starts with $v¦@Σ like_regex "x"`),
		'Δ': split(`1¦-2.5¦"x"¦"3"¦null¦[]¦[Δ]¦[Δ, Δ]¦[Δ, Δ, 2]¦{"a": Δ}¦{"a": Δ, "b": Δ}`),
	}
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		documents, modes := g.sentences("Δ", 3, 200), split("lax ¦strict ")
		for _, start := range split("$Σ¦$ ? (Φ)¦-$Σ¦$Σ > 1¦exists($Σ)") {
			for _, function := range split("query_array¦query_first¦exists¦match") {
				const arguments = `($1, concat($2::text, $3::text)::jsonpath, '{"v": ["x"]}', $4)`
				c.compare("SELECT jsonb_path_"+function+arguments+" -- "+start,
					50**most, documents, modes, g.sentences(start, 4, 50**most), split("t¦f"))
			}
		}
	})
}
