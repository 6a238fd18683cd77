package allocator

import (
	"bytes"
	"fmt"
	"slices"
	"sort"
	"strings"
)

// Policy says where the replicas and the lease of a range belong. The zero value leaves that to the allocator.
type Policy struct {
	// ReplicationFactor overrides Options.ReplicationFactor unless it is 0.
	ReplicationFactor int
	// Constraints limit the stores that may receive a replica. A store must have none of the excluded tiers and, for
	// each key among the other tiers, one of the listed values.
	Constraints []Condition
	// LeasePreferences say where the lease belongs, best first.
	LeasePreferences []Condition
}

// Condition requires or excludes a tier of a locality.
type Condition struct {
	Tier
	Excluded bool
}

// maxConditions limits the length of a list of conditions.
const maxConditions = 32

// ParseConditions parses a list such as "region=eu, zone!=b", which may be empty. It fails if a condition is malformed
// or repeated, or if there are too many.
func ParseConditions(text string) (all []Condition, _ error) {
	if strings.TrimSpace(text) == "" {
		return nil, nil
	}
	for part := range strings.SplitSeq(text, ",") {
		key, value, _ := strings.Cut(part, "=")
		key, excluded := strings.CutSuffix(key, "!")
		tier := Tier{strings.TrimSpace(key), strings.TrimSpace(value)}
		switch {
		case !isWord(tier.Key) || !isWord(tier.Value):
			return nil, fmt.Errorf("%q is neither key=value nor key!=value", part)
		case tier.Key[0] == '+' || tier.Key[0] == '-': // This is CockroachDB's syntax, which would match no node.
			return nil, fmt.Errorf("%q begins with a sign; write key=value or key!=value", part)
		case slices.ContainsFunc(all, func(c Condition) bool { return c.Tier == tier }):
			return nil, fmt.Errorf("%s=%s is listed twice", tier.Key, tier.Value)
		case len(all) == maxConditions:
			return nil, fmt.Errorf("the list has more than %d conditions", maxConditions)
		}
		all = append(all, Condition{tier, excluded})
	}
	return all, nil
}

func (c Condition) holds(l Locality) bool { return slices.Contains(l, c.Tier) != c.Excluded }

// Equal reports whether two policies are the same.
func (p Policy) Equal(other Policy) bool {
	return p.ReplicationFactor == other.ReplicationFactor && slices.Equal(p.Constraints, other.Constraints) &&
		slices.Equal(p.LeasePreferences, other.LeasePreferences)
}

// allows reports whether a store satisfies the constraints. An unknown store, which is nil, is assumed to.
func (p *Policy) allows(s *store) bool {
	for _, c := range p.Constraints {
		if s == nil || c.holds(s.Locality) {
			continue
		}
		if c.Excluded || !slices.ContainsFunc(p.Constraints, func(other Condition) bool {
			return !other.Excluded && other.Key == c.Key && other.holds(s.Locality)
		}) {
			return false
		}
	}
	return true
}

// rank orders stores as leaseholders, with 0 for the best. Stores that violate the constraints come last.
func (p *Policy) rank(s *store) int {
	if s == nil || !p.allows(s) {
		return len(p.LeasePreferences) + 1
	}
	for i, c := range p.LeasePreferences {
		if c.holds(s.Locality) {
			return i
		}
	}
	return len(p.LeasePreferences)
}

// PolicySpan assigns a policy to the keys in [Start, End).
type PolicySpan struct {
	Start, End []byte
	Policy     Policy
}

// Policies holds disjoint spans in key order. All other keys have the zero Policy.
type Policies []PolicySpan

// At returns the policy of a key and the next key at which the policy changes, which is nil if there is none.
func (all Policies) At(key []byte) (_ Policy, until []byte) {
	i := sort.Search(len(all), func(i int) bool { return bytes.Compare(all[i].End, key) > 0 })
	switch {
	case i == len(all):
		return Policy{}, nil
	case bytes.Compare(key, all[i].Start) < 0:
		return Policy{}, all[i].Start
	}
	return all[i].Policy, all[i].End
}

// SplitKey returns a key strictly between start and end at which the policy changes, or nil. It chooses one in the
// middle of all such keys, so that the number of successive splits is logarithmic.
func (all Policies) SplitKey(start, end []byte) []byte {
	bound := func(i int) []byte {
		if i%2 == 0 {
			return all[i/2].Start
		}
		return all[i/2].End
	}
	from := sort.Search(2*len(all), func(i int) bool { return bytes.Compare(bound(i), start) > 0 })
	to := sort.Search(2*len(all), func(i int) bool { return bytes.Compare(bound(i), end) >= 0 })
	if from >= to {
		return nil
	}
	return bound((from + to) / 2)
}
