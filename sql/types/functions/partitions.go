package functions

import (
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// definePartitions defines the functions that describe partitioned tables and indexes.
func definePartitions(d Definitions) {
	d.Rows("pg_partition_ancestors(regclass)", func(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
		ancestors, err := partitionAncestors(ctx, a[0])
		return &ValueRows{Values: ancestors}, err
	})
	d.Scalar("pg_partition_root(regclass)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		ancestors, err := partitionAncestors(ctx, a[0])
		if len(ancestors) == 0 {
			return types.DNull, err
		}
		return ancestors[len(ancestors)-1], err
	})
	d.Rows("pg_partition_tree(regclass)", partitionTree)
	d.Bind("satisfies_hash_partition(oid,int4,int4,any)", func(args []*types.T, _ *types.T) types.EvalFunc {
		return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			if a[0].Null || a[1].Null || a[2].Null {
				return types.Bool(false), nil
			}
			modulus, remainder, problem := a[1].I, a[2].I, ""
			switch {
			case modulus <= 0:
				problem = "modulus for hash partition must be an integer value greater than zero"
			case remainder < 0:
				problem = "remainder for hash partition must be an integer value greater than or equal to zero"
			case remainder >= modulus:
				problem = "remainder for hash partition must be less than modulus"
			}
			if problem != "" {
				return types.DNull, pgerror.New(pgerror.InvalidParameterValue, problem)
			}
			session, err := SessionOf(ctx)
			if err != nil {
				return types.DNull, err
			}
			hash, err := session.PartitionHash(ctx, types.OID(a[0].I), args[3:], a[3:])
			return types.Bool(hash%uint64(modulus) == uint64(remainder)), err
		}
	})
}

// partitionAncestors returns a relation and its ancestors, or nothing if it is not part of a partition tree.
func partitionAncestors(ctx *types.Context, relation types.Datum) (ancestors []types.Datum, _ error) {
	session, err := SessionOf(ctx)
	if err != nil {
		return nil, err
	}
	for oid := types.OID(relation.I); oid != 0; {
		n, err := session.PartitionTreeNode(ctx.Ctx, oid)
		if n == nil {
			return ancestors, err
		}
		ancestors, oid = append(ancestors, types.Int(int64(oid))), n.Parent
	}
	return ancestors, nil
}

func partitionTree(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
	type entry struct {
		oid   types.OID
		level int64
	}
	session, err := SessionOf(ctx)
	if err != nil {
		return nil, err
	}
	rows := &SliceRows{}
	for queue := []entry{{types.OID(a[0].I), 0}}; len(queue) > 0; queue = queue[1:] {
		e := queue[0]
		n, err := session.PartitionTreeNode(ctx.Ctx, e.oid)
		if err != nil {
			return nil, err
		}
		if n == nil {
			continue
		}
		parent := types.Datum{I: int64(n.Parent), Null: n.Parent == 0}
		rows.Rows = append(rows.Rows,
			[]types.Datum{types.Int(int64(e.oid)), parent, types.Bool(n.IsLeaf), types.Int(e.level)})
		for _, child := range n.Children {
			queue = append(queue, entry{child, e.level + 1})
		}
	}
	return rows, nil
}
