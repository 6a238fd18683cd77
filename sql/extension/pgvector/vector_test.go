package pgvector

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/tier"
)

// TestKindsAgree checks that all kinds order and measure the same vectors alike.
func TestKindsAgree(t *testing.T) {
	random := rand.New(rand.NewPCG(tier.Seed(t), 2))
	encode := func(k Kind, values []float32) string {
		s, err := k.Encode(Dense(values))
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	vector := func() []float32 {
		values := make([]float32, []int{1, 2, 3, 200}[random.IntN(4)])
		for i := range values {
			values[i] = float32(random.IntN(2) * (random.IntN(5) - 2))
		}
		return values
	}
	for range 2000 {
		x, y := vector(), vector()
		for k := range Sparse + 1 {
			a, b := encode(k, x), encode(k, y)
			if strings.Compare(k.SortKey(a), k.SortKey(b)) != slices.Compare(x, y) {
				t.Fatalf("%s orders %v and %v wrongly", k, x, y)
			}
			for m := Euclidean; m <= Taxicab && len(x) == len(y); m++ {
				got, want := m.Of(k, a, b), m.Of(Single, encode(Single, x), encode(Single, y))
				if fmt.Sprint(got) != fmt.Sprint(want) {
					t.Fatalf("%s: measure %d of %v and %v is %v, want %v", k, m, x, y, got, want)
				}
			}
		}
	}
}

// FuzzInput checks that whatever is accepted as text or in binary form survives being printed and parsed.
func FuzzInput(f *testing.F) {
	for _, seed := range []string{
		"[1,-0,0x1p3,65519]", "{3:1e-40, 1:2}/5", "{}/", "\x00\x01\x00\x00\x3c\x00", "\x00\x01",
		"\x00\x00\x00\x02\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\x3f\x80\x00\x00",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, input string) {
		for k := range Sparse + 1 {
			for _, read := range []func(string) (string, error){k.Parse, k.Receive} {
				s, err := read(input)
				if err != nil {
					continue
				}
				text := k.AppendText(nil, s, func(b []byte, x float32) []byte { return fmt.Append(b, x) })
				again, err := k.Parse(string(text))
				if err != nil || again != s {
					t.Errorf("%s %s: got %q and %v, want %q", k, text, again, err, s)
				}
			}
		}
	})
}
