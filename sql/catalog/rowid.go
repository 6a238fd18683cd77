package catalog

import (
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// RowIDDefault is the default of the hidden column of tables without a primary
// key.
const RowIDDefault = "cairn_row_id()"

// rowIDs is the state of the row ID generator. A row ID consists of a timestamp and the ID of the node that generated
// it, so the rows of one node sort by age and no two nodes generate the same ID. The timestamp must not run ahead of
// the clock, or a restarted node would repeat IDs. The first 511 nodes therefore get five more bits of time, which
// allows 3.2 million IDs per second, more than a bulk load needs:
//
//	48 bits: time in 10 µs | 1 | 5 bits: fraction of 10 µs | 9 bits: node
//	48 bits: time in 10 µs | 0 | 14 bits: node
var rowIDs struct {
	node atomic.Int64
	last atomic.Int64 // timestamp of this process's last ID, in units of 10/32 µs
}

const rowIDLowBits, rowIDFineBits, rowIDShortNodeBits = 15, 5, 9

func setRowIDNode(n kvpb.NodeID) { rowIDs.node.Store(int64(n) & (1<<(rowIDLowBits-1) - 1)) }

// NextRowID returns a new row ID. It is based on the node's physical time, which does not go back with the system
// clock. It is safe for concurrent use.
func NextRowID(clock *hlc.Clock) int64 {
	low, step := rowIDs.node.Load(), int64(1)
	if low >= 1<<rowIDShortNodeBits {
		step <<= rowIDFineBits
	}
	for {
		last := rowIDs.last.Load()
		now := max(clock.PhysicalNow()/int64(10*time.Microsecond)<<rowIDFineBits, last+step)
		if !rowIDs.last.CompareAndSwap(last, now) {
			continue
		}
		if step == 1 {
			low |= (1<<rowIDFineBits | now%(1<<rowIDFineBits)) << rowIDShortNodeBits
		}
		return now>>rowIDFineBits<<rowIDLowBits | low
	}
}

func init() {
	types.Register(types.Overload{
		OID: 8500, Name: "cairn_row_id", Return: types.Int8, Volatility: 'v',
		Traits: types.RetrySafe | types.Stateless,
		Eval: func(ctx *types.Context, _ []types.Datum) (types.Datum, error) {
			if ctx.Clock == nil {
				return types.DNull, pgerror.New(pgerror.FeatureNotSupported, "cairn_row_id() cannot be called here")
			}
			return types.Int(NextRowID(ctx.Clock)), nil
		},
		Procedure:   "cairn_row_id",
		Description: "a new number for a row without a primary key",
	})
}
