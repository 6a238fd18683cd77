package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// inheritedParameters are the storage parameters that a partitioned table passes on to its partitions.
var inheritedParameters = append([]string{catalog.AuditParameter, catalog.ColocateParameter}, ttlParameters...)

// inheritedOptions returns the inheritedParameters that a subcommand sets or resets.
func inheritedOptions(c *parser.AlterCommand) []parser.Option {
	if c.Kind != parser.SetStorageOptions && c.Kind != parser.ResetStorageOptions {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.Options), func(o parser.Option) bool {
		return o.Namespace != "" || !slices.Contains(inheritedParameters, o.Name)
	})
}

// inheritParameters gives a new partition those inheritedParameters of its parent that it does not set itself.
func inheritParameters(parent, partition *catalog.Table) {
	for _, name := range inheritedParameters {
		value, inherited := parent.Parameter(name)
		if _, own := partition.Parameter(name); inherited && !own {
			partition.Parameters = append(slices.Clip(partition.Parameters), name+"="+value)
		}
	}
}

// passOnParameters queues the step that applies the inheritedOptions of a subcommand to the partitions.
func (a *alteration) passOnParameters(c *parser.AlterCommand) error {
	options := inheritedOptions(c)
	if !a.table.IsPartitioned() { // Other children inherit only the audit level.
		options = slices.DeleteFunc(options, func(o parser.Option) bool { return !isAuditOption(o) })
	}
	switch {
	case len(options) == 0 || len(a.table.Children) == 0:
		return nil
	case a.only && changesExpiry(c):
		return onlyPartitioned("change the TTL")
	case a.only && slices.ContainsFunc(options, isAuditOption):
		return pgerror.New(pgerror.InvalidTableDefinition, "the auditing of child tables must be changed too")
	case a.only && changesTenant(c):
		return onlyPartitioned("change the colocation")
	}
	a.toChildren(func(ctx context.Context, child *alteration) error {
		return child.hierarchyCommand(ctx, &parser.AlterCommand{Kind: c.Kind, Options: options})
	})
	return nil
}

// requireParentsParameters returns error 42P16 if a partition departs from the inheritedParameters of its parent.
func requireParentsParameters(parent, partition *catalog.Table) error {
	if err := requireParentsExpiry(parent, partition); err != nil {
		return err
	}
	if err := requireParentsTenant(parent, partition); err != nil {
		return err
	}
	return requireParentsAudit(parent, partition)
}
