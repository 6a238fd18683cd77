package json

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/test/harness/tier"
)

// The keys and strings consist of the characters that could mislead a search.
func TestJSONBFieldAgreesWithTheParser(t *testing.T) {
	random := rand.New(rand.NewPCG(tier.Seed(t), 1))
	parts := []string{"a", "a", "b", `"`, `\`, "{", "}", "[", ": ", ", ", `"a": `, "\n", "é"}
	word := func() (s string) {
		for range random.IntN(4) {
			s += parts[random.IntN(len(parts))]
		}
		return s
	}
	var value func(kind, depth int) string
	value = func(kind, depth int) string {
		if kind > 1 || depth == 0 {
			return []string{"1", string(AppendString(nil, word()))}[random.IntN(2)]
		}
		children := make([]string, random.IntN(7))
		for i := range children {
			children[i] = value(random.IntN(5), depth-1)
			if kind == 0 {
				children[i] = string(AppendString(nil, word())) + ":" + children[i]
			}
		}
		return "{["[kind:kind+1] + strings.Join(children, ",") + "}]"[kind:kind+1]
	}
	for range 5000 {
		normal, err := Normalize(limit.None, value(0, 3))
		if err != nil {
			t.Fatal(err)
		}
		tree, _ := Parse(normal)
		keys := []string{"", "a", ", ", ": ", word(), word()}
		for key := range tree.Children {
			keys = append(keys, key)
		}
		for _, key := range keys {
			want := ""
			if field := tree.Field(key); field != nil {
				want = field.Raw
			}
			if got := jsonbField(normal, key); got != want {
				t.Fatalf("key %q of %s: got %s, want %s", key, normal, got, want)
			}
		}
	}
}
