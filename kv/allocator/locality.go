package allocator

import (
	"fmt"
	"strings"
)

// Tier is one level of a locality, such as region=eu.
type Tier struct{ Key, Value string }

// Locality is the location of a node, from the widest tier to the narrowest. Nodes whose localities share a prefix can
// fail together.
type Locality []Tier

// maxTiers is the maximum number of tiers in a locality.
const maxTiers = 16

// ParseLocality parses a comma-separated list of key=value tiers. An empty string yields a nil locality. It fails if a
// tier is malformed or repeated, or if there are too many.
func ParseLocality(text string) (Locality, error) {
	if text == "" {
		return nil, nil
	}
	var l Locality
	for _, part := range strings.Split(text, ",") {
		key, value, found := strings.Cut(part, "=")
		if !found || !isWord(key) || !isWord(value) {
			return nil, fmt.Errorf("invalid locality %q: list its tiers from wide to narrow, as in region=eu,zone=a",
				text)
		}
		for _, t := range l {
			if t.Key == key {
				return nil, fmt.Errorf("the locality %q names %s twice", text, key)
			}
		}
		l = append(l, Tier{key, value})
	}
	if len(l) > maxTiers {
		return nil, fmt.Errorf("the locality %q has more than %d tiers", text, maxTiers)
	}
	return l, nil
}

// isWord reports whether text can be a tier's key or value.
func isWord(text string) bool {
	for _, c := range text {
		if c <= ' ' || c == '=' || c == ',' || c == 0x7f {
			return false
		}
	}
	return text != ""
}

// String returns the form that ParseLocality accepts.
func (l Locality) String() string {
	var b strings.Builder
	for i, t := range l {
		if i > 0 {
			b.WriteByte(',')
		}
		b.WriteString(t.Key + "=" + t.Value)
	}
	return b.String()
}

// Diversity measures the distance between two localities. It is 1 if their first tiers differ and 0 if they are equal.
// In between, it is larger the earlier they differ. It is an ultrametric: Diversity(a, c) ≤ max(Diversity(a, b),
// Diversity(b, c)).
func Diversity(a, b Locality) float64 {
	tiers := max(len(a), len(b))
	for i := range tiers {
		if i >= len(a) || i >= len(b) || a[i] != b[i] {
			return float64(tiers-i) / float64(tiers)
		}
	}
	return 0
}
