package server

import (
	"bytes"
	"slices"

	"github.com/cairndb/cairn/kv/allocator"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// SetPolicies replaces the placement policies, which the replica scanner then applies. The caller must not modify them
// afterwards. It is safe for concurrent use.
func (s *Server) SetPolicies(all allocator.Policies) { s.placement.policies.Store(&all) }

// PolicyFactors returns the replication factors that the placement policies set. It is safe for concurrent use.
func (s *Server) PolicyFactors() (factors []int) {
	if all := s.placement.policies.Load(); all != nil {
		for _, span := range *all {
			if f := span.Policy.ReplicationFactor; f != 0 && !slices.Contains(factors, f) {
				factors = append(factors, f)
			}
		}
	}
	return factors
}

// rangePolicy relates a range to the placement policies.
type rangePolicy struct {
	allocator.Policy        // of the range's first key
	splitKey         []byte // a key inside the range at which the policy changes, or nil
	// uniform is set if the policy is known to apply to the whole range, and continues if it also applies to the next
	// key, so that the range may be merged.
	uniform, continues bool
}

func (s *Server) policyOf(d *kvpb.RangeDescriptor) rangePolicy {
	all := s.placement.policies.Load()
	if all == nil {
		known := !s.AwaitPolicies || bytes.Compare(d.End, keys.TableMin) <= 0
		return rangePolicy{uniform: known, continues: known}
	}
	policy, until := all.At(d.Start)
	if key := all.SplitKey(d.Start, d.End); key != nil {
		return rangePolicy{Policy: policy, splitKey: key}
	}
	return rangePolicy{Policy: policy, uniform: true, continues: !bytes.Equal(until, d.End)}
}

// violation describes how a range departs from its policy, or returns "". serves says whether the lease is here.
func (s *Server) violation(raft *raftstore.Replica, serves bool) (text string) {
	switch p := s.policyOf(raft.Descriptor()); {
	case p.splitKey != nil:
		return "the range has not been split between two placement policies yet"
	case !p.uniform:
		return "the node has not read the placement policies yet"
	}
	r := s.allocatorRange(raft)
	if !serves {
		r.Leaseholder = 0
	}
	s.withClusterView(func(p *allocator.ClusterView) { text = p.Violation(&r) })
	return text
}
