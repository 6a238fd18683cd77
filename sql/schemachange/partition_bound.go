package schemachange

import (
	"bytes"
	"context"
	"reflect"
	"slices"
	"sort"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/table/partition"
)

// addPartition binds the bounds of child, and records them in it and in parent. Both must be clones.
func (env *Env) addPartition(ctx context.Context, parent, child *catalog.Table, b *parser.PartitionBound) (err error) {
	if child.Bound, err = env.bindBound(ctx, parent, b); err != nil {
		return err
	}
	slots, err := partition.SlotsOf(parent, child.ID, child.Bound)
	if err != nil {
		return err
	}
	switch other := parent.Partitioning.Default; {
	case b.Strategy == 0 && other != 0:
		return env.report.at(invalidObject("partition %q conflicts with existing default partition %q", child.Name,
			env.objects.tableName(ctx, other)), b.Position)
	case b.From != nil && bytes.Compare(slots[0].From, slots[0].To) >= 0:
		return env.report.at(invalidObject("empty range bound specified for partition %q", child.Name).
			WithDetail("Specified lower bound %s is greater than or equal to upper bound %s.",
				partition.RangeText(env.types, parent, child.Bound.From),
				partition.RangeText(env.types, parent, child.Bound.To)), b.From[0].At())
	case b.Modulus != 0:
		if err := env.checkModulus(ctx, parent, slots[0].Modulus); err != nil {
			return err
		}
	}
	for i, s := range slots {
		other, at := partition.Overlap(parent, s), b.Position
		if other == 0 {
			continue
		}
		if b.In != nil {
			at = b.In[i].At()
		} else if b.From != nil {
			at = b.From[0].At()
		}
		return env.report.at(invalidObject("partition %q would overlap partition %q", child.Name,
			env.objects.tableName(ctx, other)), at)
	}
	partition.Add(parent, child.ID, slots)
	return nil
}

// checkModulus requires that each modulus divides the next larger one, so that overlaps are easy to find.
func (env *Env) checkModulus(ctx context.Context, parent *catalog.Table, modulus uint64) error {
	slots := parent.Partitioning.Slots
	next := sort.Search(len(slots), func(i int) bool { return slots[i].Modulus > modulus })
	refuse := func(relation string, s catalog.PartitionSlot) error {
		return invalidObject("every hash partition modulus must be a factor of the next larger modulus").
			WithDetail("The new modulus %d is not %s %d, the modulus of existing partition %q.", modulus, relation,
				s.Modulus, env.objects.tableName(ctx, s.Table))
	}
	if next > 0 && modulus%slots[next-1].Modulus != 0 {
		return refuse("divisible by", slots[next-1])
	}
	if next < len(slots) && slots[next].Modulus%modulus != 0 {
		return refuse("a factor of", slots[next])
	}
	return nil
}

// bindBound evaluates the FOR VALUES clause of a partition of t.
func (env *Env) bindBound(
	ctx context.Context, t *catalog.Table, b *parser.PartitionBound,
) (out *catalog.PartitionBound, err error) {
	strategy := t.Partitioning.Strategy
	out = &catalog.PartitionBound{Modulus: uint64(b.Modulus), Remainder: uint64(b.Remainder)}
	switch {
	case b.Strategy == 0 && strategy == catalog.ByHash:
		return nil, invalidTable("a hash-partitioned table may not have a default partition")
	case b.Strategy == 0:
	case catalog.PartitionStrategy(b.Strategy) != strategy:
		return nil, env.report.at(invalidTable("invalid bound specification for a %s partition", strategy), b.Position)
	case strategy == catalog.ByHash && b.Modulus <= 0:
		return nil, invalidTable("modulus for hash partition must be an integer value greater than zero")
	case strategy == catalog.ByHash && b.Remainder >= b.Modulus:
		return nil, invalidTable("remainder for hash partition must be less than modulus")
	case strategy == catalog.ByRange && len(b.From) != len(t.Partitioning.Key):
		return nil, invalidTable("FROM must specify exactly one value per partitioning column")
	case strategy == catalog.ByRange && len(b.To) != len(t.Partitioning.Key):
		return nil, invalidTable("TO must specify exactly one value per partitioning column")
	case strategy == catalog.ByRange:
		if out.From, err = env.bindRangeBound(ctx, t, b.From); err == nil {
			out.To, err = env.bindRangeBound(ctx, t, b.To)
		}
	}
	for _, e := range b.In {
		v, err := env.bindBoundValue(ctx, t, 0, e)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(out.In, func(o catalog.BoundValue) bool {
			return bytes.Equal(o.Value, v.Value) && (o.Value == nil) == (v.Value == nil)
		}) {
			out.In = append(out.In, v)
		}
	}
	return out, err
}

var infinities = map[string]int8{"minvalue": -1, "maxvalue": 1}

func (env *Env) bindRangeBound(
	ctx context.Context, t *catalog.Table, list []parser.Expression,
) (values []catalog.BoundValue, err error) {
	infinity := ""
	for i, e := range list {
		var v catalog.BoundValue
		name := ""
		if r, ok := e.(*parser.ColumnReference); ok && len(r.Names) == 1 {
			name = r.Names[0]
		}
		v.Infinity = infinities[name]
		if v.Infinity == 0 {
			if v, err = env.bindBoundValue(ctx, t, i, e); err != nil {
				return nil, err
			}
			if v.Value == nil {
				return nil, invalidObject("cannot specify NULL in range bound")
			}
		}
		if infinity != "" && name != infinity {
			word := strings.ToUpper(infinity)
			return nil, env.report.at(mismatch("every bound following %s must also be %s", word, word), e.At())
		}
		values, infinity = append(values, v), name
	}
	return values, nil
}

// bindBoundValue evaluates a value for column i of t's partition key.
func (env *Env) bindBoundValue(
	ctx context.Context, t *catalog.Table, i int, e parser.Expression,
) (_ catalog.BoundValue, err error) {
	visit(reflect.ValueOf(e), func(n any) {
		if r, ok := n.(*parser.ColumnReference); ok && err == nil {
			err = env.report.at(pgerror.New(pgerror.FeatureNotSupported,
				"cannot use column reference in partition bound expression"), r.Position)
		}
	})
	if err != nil {
		return catalog.BoundValue{}, err
	}
	column := t.Column(t.Partitioning.Key[i].Column)
	b, err := env.binder.bindExpression(ctx, nil, e, column.Type, "partition bound")
	if pgerror.Code(err) == pgerror.DatatypeMismatch {
		err = env.report.at(mismatch("specified value cannot be cast to type %s for column %q",
			column.Type.WithTypmod(-1), column.Name), e.At())
	}
	if err != nil {
		return catalog.BoundValue{}, err
	}
	value, err := bind.DomainOf(env.binder.storedContext(ctx), b.scalar, column.Type)
	if err != nil {
		return catalog.BoundValue{}, err
	}
	d, err := env.evaluate(ctx, value)
	if err != nil {
		return catalog.BoundValue{}, err
	}
	return partition.ValueOf(t, i, d), nil
}
