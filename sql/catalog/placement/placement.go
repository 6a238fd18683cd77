// Package placement turns the placement parameters of databases and tables into policies for spans of keys.
//
// The parameters are stored only in descriptors, among a table's storage parameters and a database's settings. Each
// node derives the policies from its copy of the schema, so they apply however a descriptor came to exist: by DDL, as a
// copy of a template, or by a restore.
package placement

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/kv/allocator"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
)

// These are the names of the parameters.
const (
	ReplicationFactor = "replication_factor"
	Constraints       = "placement_constraints"
	LeasePreferences  = "lease_preferences"
)

// IsParameter reports whether name is a placement parameter.
func IsParameter(name string) bool {
	return name == ReplicationFactor || name == Constraints || name == LeasePreferences
}

// Check returns error 22023 unless value is valid for a placement parameter.
func Check(name, value string) error {
	if err := set(new(allocator.Policy), name, value); err != nil {
		return pgerror.Newf(pgerror.InvalidParameterValue, "invalid value for parameter %q: %v", name, err)
	}
	return nil
}

// set applies a parameter to a policy. It ignores parameters that do not concern placement.
func set(p *allocator.Policy, name, value string) (err error) {
	switch name {
	case ReplicationFactor:
		// A table with one replica could hold the record of a transaction that has also written to other tables, which
		// the loss of one node would then block.
		if !slices.Contains([]string{"3", "5", "7"}, value) {
			return errors.New("it must be 3, 5 or 7")
		}
		p.ReplicationFactor, err = strconv.Atoi(value)
	case Constraints:
		p.Constraints, err = allocator.ParseConditions(value)
	case LeasePreferences:
		p.LeasePreferences, err = allocator.ParseConditions(value)
	}
	return err
}

// Policies returns the policies of all tables, given the descriptors of all databases in the order of their IDs.
// Consecutive tables with the same policy share a span, so that they can share ranges. Colocated indexes have the
// policy of their database.
func Policies(descriptors []catalog.Descriptor) (all allocator.Policies) {
	byID := make(schema, len(descriptors))
	for _, d := range descriptors {
		byID[d.Head().ID] = d
	}
	var previous allocator.Policy
	for _, t := range catalog.Only[*catalog.Table](descriptors) {
		policy, start := byID.policyOf(t.ID), keys.Table(uint32(t.ID))
		switch {
		case policy.Equal(allocator.Policy{}):
		case policy.Equal(previous):
			all[len(all)-1].End = keys.Table(uint32(t.ID) + 1)
		default:
			all = append(all, allocator.PolicySpan{Start: start, End: keys.Table(uint32(t.ID) + 1), Policy: policy})
		}
		previous = policy
	}
	// An empty group has its policy too, so that a table stays within its constraints when it becomes colocated.
	for _, d := range catalog.Only[*catalog.Database](descriptors) {
		if policy, group := byID.policyOf(d.ID), keys.Group(uint32(d.ID)); !policy.Equal(allocator.Policy{}) {
			all = append(all, allocator.PolicySpan{Start: group, End: keys.PrefixEnd(group), Policy: policy})
		}
	}
	return all
}

type schema map[catalog.ID]catalog.Descriptor

// policyOf returns the policy of a database or a table. A partition inherits each parameter that it does not set from
// its parent, and any other table from its database.
func (s schema) policyOf(id catalog.ID) (p allocator.Policy) {
	var settings []string
	switch d := s[id].(type) {
	case *catalog.Database:
		settings = d.Settings
	case *catalog.Table:
		parent := d.Database
		if d.IsPartition() && len(d.Parents) > 0 {
			parent = d.Parents[0]
		}
		p, settings = s.policyOf(parent), d.Parameters
	}
	for _, setting := range settings {
		name, value, _ := strings.Cut(setting, "=")
		_ = set(&p, name, value) // The value was checked before it was stored.
	}
	return p
}
