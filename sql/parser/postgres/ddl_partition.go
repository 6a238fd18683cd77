package postgres

import (
	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
)

func (c *converter) partitionKey(s *pg.PartitionSpec) *parser.PartitionKey {
	if s == nil {
		return nil
	}
	out := &parser.PartitionKey{Strategy: map[pg.PartitionStrategy]byte{
		pg.PartitionStrategy_PARTITION_STRATEGY_RANGE: 'r', pg.PartitionStrategy_PARTITION_STRATEGY_LIST: 'l',
		pg.PartitionStrategy_PARTITION_STRATEGY_HASH: 'h',
	}[s.Strategy]}
	for _, n := range s.PartParams {
		e := n.GetPartitionElem()
		out.Elements = append(out.Elements, parser.IndexElement{
			Position: position(e.GetLocation()), Column: e.GetName(), Expression: c.expression(e.GetExpr()),
			Collation: names(e.GetCollation()), Class: names(e.GetOpclass()),
		})
	}
	return out
}

func (c *converter) partitionBound(s *pg.PartitionBoundSpec) *parser.PartitionBound {
	if s == nil {
		return nil
	}
	out := &parser.PartitionBound{
		Position: position(s.Location), In: c.expressions(s.Listdatums), From: c.expressions(s.Lowerdatums),
		To: c.expressions(s.Upperdatums), Modulus: s.Modulus, Remainder: s.Remainder,
	}
	if !s.IsDefault {
		out.Strategy = s.Strategy[0]
	}
	return out
}

var hierarchySubcommands = map[pg.AlterTableType]parser.AlterCommandKind{
	pg.AlterTableType_AT_AttachPartition:         parser.AttachPartition,
	pg.AlterTableType_AT_DetachPartition:         parser.DetachPartition,
	pg.AlterTableType_AT_DetachPartitionFinalize: parser.FinalizeDetach,
	pg.AlterTableType_AT_AddInherit:              parser.AddParent,
	pg.AlterTableType_AT_DropInherit:             parser.DropParent, pg.AlterTableType_AT_AddOf: parser.SetOfType,
	pg.AlterTableType_AT_DropOf: parser.DropOfType,
}

// hierarchyOperands converts the operands of one of hierarchySubcommands.
func (c *converter) hierarchyOperands(out *parser.AlterCommand, operands *pg.Node) {
	switch v := operands.GetNode().(type) {
	case *pg.Node_PartitionCmd:
		out.Other, out.Bound = c.tableName(v.PartitionCmd.Name), c.partitionBound(v.PartitionCmd.Bound)
		out.Concurrently = v.PartitionCmd.Concurrent
	case *pg.Node_RangeVar:
		out.Other = c.tableName(v.RangeVar)
	case *pg.Node_TypeName:
		out.Type = c.typeName(v.TypeName)
	}
}
