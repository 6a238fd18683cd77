package catalog

import (
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/types"
)

// RowIDDefault is the default of the hidden column of tables without a primary
// key.
const RowIDDefault = "cairn_row_id()"

// A row id is a time and the node that gave it out: rows of one node sort by their age, and no two
// nodes give out the same. The time must not run ahead of the clock, or a node that is started anew
// would repeat itself; so the first 511 nodes count 3.2 million a second, more than a load needs:
//
//	48 bits of 10 µs | 1 | 5 bits within these | 9 bits of node
//	48 bits of 10 µs | 0 | 14 bits of node
var rowIDs struct {
	node atomic.Int64
	last atomic.Int64 // time of the last id of this process, in 32nds of 10 µs
}

const rowIDLowBits, rowIDFineBits, rowIDShortNodeBits = 15, 5, 9

func setRowIDNode(n kvpb.NodeID) { rowIDs.node.Store(int64(n) & (1<<(rowIDLowBits-1) - 1)) }

// NextRowID returns a new row id.
func NextRowID() int64 {
	low, step := rowIDs.node.Load(), int64(1)
	if low >= 1<<rowIDShortNodeBits {
		step <<= rowIDFineBits
	}
	for {
		last := rowIDs.last.Load()
		now := max(time.Now().UnixMicro()/10<<rowIDFineBits, last+step)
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
		Eval:        func(*types.Context, []types.Datum) (types.Datum, error) { return types.Int(NextRowID()), nil },
		Procedure:   "cairn_row_id",
		Description: "a new number for a row without a primary key",
	})
}
