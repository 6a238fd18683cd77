package script

import (
	"fmt"
	"math"
	"strings"
	"testing"

	_ "github.com/cairndb/cairn/test/harness/cleanenv"
)

// trace runs a script and returns its steps, or its error. Each query returns one row with a = 7 and b = NULL.
func trace(text string) string {
	s, err := Parse("f", text)
	if err != nil {
		return err.Error()
	}
	var steps []string
	for c := s.Start(Variables{"five": Text("5"), "word": Text("x"), "default_seed": Text("5432")}, 1, 2); ; {
		step, err := c.Next()
		if err == nil && step != nil {
			err = c.Store(step, []string{"a", "b"}, []Value{Text("7"), {}}, 1)
		}
		switch {
		case err != nil:
			return err.Error()
		case step == nil:
			return strings.Join(steps, " | ")
		case step.SQL == "":
			steps = append(steps, step.Pause.String())
		default:
			steps = append(steps, step.SQL)
		}
	}
}

// expressions has the examples of pgbench's manual, followed by corner cases.
const expressions = `
5 OR 0 -> f:1: 5 is not a Boolean
true OR 1/0 -> true
NOT false AND false -> false
1 IS NULL -> false
(1 = 1) IS NOT TRUE -> false
NULL ISNULL AND 1 NOTNULL -> true
5 <> 4 -> true
5 <= 4 -> false
5 >= 5.0 -> true
1 | 2 -> 3
1 # 3 -> 2
1 & 3 -> 1
~ 1 -> -2
1 << 2 -> 4
8 >> 2 -> 2
5 / 3 -> 1
3 % 2 -> 1
- 2.0 -> -2
abs(-17) -> 17
double(5432) / 10 -> 543.2
exp(1.0) -> 2.71828182845905
greatest(5, 4, 3, 2) -> 5
hash(10, 5432) -> -5817877081768721676
hash_murmur2(10) -> -5817877081768721676
hash_fnv1a(10, 5432) -> -7793829335365542153
int(5.4 + 3.8) -> 9
least(5, 4, 3, 2.1) -> 2.1
ln(2.718281828459045) -> 1
mod(54, 32) -> 22
pi() -> 3.14159265358979
POW(2.0, 10) -> 1024
sqrt(2.0) -> 1.4142135623731
1 + 2 * 3 - 4 - 1 -> 2
1 | 2 + 4 = 7 -> true
-:five * .5e1 -> -25
1 + NULL -> NULL
NULL OR true -> NULL
CASE WHEN 0 THEN 1/0 WHEN 0.5 THEN 2 ELSE 3 END + 1 -> 3
CASE WHEN NULL THEN 1 END -> NULL
-9223372036854775808 -> -9223372036854775808
-9223372036854775808 / -1 -> f:1: bigint out of range
9223372036854775807 + 1 -> f:1: bigint out of range
9223372036854775808 -> f:1: "9223372036854775808" is not a bigint, a double or a Boolean
int(1e19) -> f:1: bigint out of range
1 % 0 -> f:1: division by zero
:word -> f:1: "x" is not a bigint, a double or a Boolean
:Five -> f:1: the variable Five is not defined
five -> f:1: syntax error at or near "five": the name of a variable needs a colon
(1 + -> f:1: syntax error at the end of the expression
1 2 -> f:1: syntax error at or near "2"
debug(1) -> f:1: the function debug is not supported
random(1) -> f:1: wrong number of arguments for random
random(3, 3) -> 3
random(2, 1) -> f:1: the range of a random number is empty
random(-1, 9223372036854775807) -> f:1: the range of a random number is too large
random_gaussian(1, 9, 1) -> f:1: the parameter of random_gaussian must be at least 2
random_zipfian(4, 4, 1000) -> 4
permute(5, 1) -> 0
permute(5, 0) -> f:1: the size of permute must be greater than zero`

func TestExpressions(t *testing.T) {
	for line := range strings.SplitSeq(strings.TrimSpace(expressions), "\n") {
		text, want, _ := strings.Cut(line, " -> ")
		if got := trace(`\set v ` + text + "\n:v"); got != want {
			t.Errorf("%s: %s instead of %s", text, got, want)
		}
	}
}

var scripts = [][2]string{
	{"-- \\no\nSELECT 1, -- one;\n  ';\n\\x' /* \\y */;; SELECT $$;\\$$", "SELECT 1, ';\n\\x' | SELECT $$;\\$$"},
	{"SELECT :five::text, x::five, ':word', :other", "SELECT 5::text, x::five, 'x', :other"},
	{"SELECT q \\gset p_\n\\set n :p_a + \\\n 1\nSELECT :n, :p_b;", "SELECT q | SELECT 8, NULL"},
	{"A;\n\\sleep 2 ms\n\\sleep 3us\n\\sleep :five", "A | 2ms | 3µs | 5s"},
	{"\\if 0\nA;\n\\elif 1\n\\if false\nB;\n\\else\nC;\n\\endif\n\\elif 1/0\nD;\n\\else\nE;\n\\endif\nF", "C | F"},
	{"\\if 0\nA;\n\\endif\n\\if 1\nB;\n\\endif", "B"},
	{"A;\n\nB;\n\\if 1\n", `f:4: \if without \endif`},
	{"A;\n\\if 1\n\\else\n\\else\n\\endif", `f:4: \else after \else`},
	{"A;\n\\endif", `f:2: \endif without \if`},
	{"A; \\gset", `f:1: \gset must take the place of the semicolon of a query`},
	{"A;\n\\sleep 1 h", `f:2: \sleep needs an integer or a variable, and then us, ms or s`},
	{"A;\n\\shell ls", `f:2: the command \shell is not supported`},
	{"\\set a 1\nA;\n\nCOPY t FROM STDIN;", "f:4: COPY FROM STDIN is not supported: use INSERT"},
	{"A;\x00B;", "f is not text in UTF-8"},
	{"\\set a 1\n-- nothing", "f has no SQL statement"},
}

func TestScripts(t *testing.T) {
	for _, c := range scripts {
		if got := trace(c[0]); got != c[1] {
			t.Errorf("%q:\n got %q\nwant %q", c[0], got, c[1])
		}
	}
}

// TestDistributions compares the shares of the lowest values with the formulas in pgbench's manual.
func TestDistributions(t *testing.T) {
	const draws = 4000
	phi := func(x float64) float64 { return (1 + math.Erf(x/math.Sqrt2)) / 2 }
	for text, want := range map[string]float64{
		"random(1, 4)":                0.25,
		"random_exponential(1, 4, 3)": (1 - math.Exp(-3.0/4)) / (1 - math.Exp(-3)),
		"random_gaussian(1, 4, 2)":    (phi(-1) - phi(-2)) / (2*phi(2) - 1),
		"random_zipfian(1, 4, 2)":     1 / (1 + 1.0/4 + 1.0/9 + 1.0/16),
	} {
		s, err := Parse("f", `\set v `+text+"\n:v")
		if err != nil {
			t.Fatal(err)
		}
		counts := map[string]float64{}
		for seed := range uint64(draws) {
			c := s.Start(nil, 1, seed)
			again, _ := c.Clone().Next()
			step, err := c.Next()
			if err != nil || step.SQL != again.SQL {
				t.Fatalf("%s: %v, and %v in a clone, error %v", text, step, again, err)
			}
			counts[step.SQL]++
		}
		if got := counts["1"] / draws; len(counts) != 4 || counts["4"] == 0 || math.Abs(got-want) > 0.03 {
			t.Errorf("%s: the share of 1 should be %.2f in %v", text, want, counts)
		}
	}
}

func TestPermuteIsAPermutation(t *testing.T) {
	for size := int64(1); size < 70; size++ {
		seen := map[any]bool{}
		for i := range size {
			if v, _ := permute([]int64{i, size, 3}); v.(int64) < size {
				seen[v] = true
			}
		}
		if len(seen) != int(size) {
			t.Errorf("size %d: %v", size, seen)
		}
	}
}

func FuzzNoPanic(f *testing.F) {
	for _, c := range scripts {
		f.Add(c[0])
	}
	for line := range strings.SplitSeq(expressions, "\n") {
		text, _, _ := strings.Cut(line, " -> ")
		f.Add(fmt.Sprintf("\\set v %s\nA", text))
	}
	f.Fuzz(func(_ *testing.T, text string) { trace(text) })
}
