package execution

import (
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// Output receives the rows of a utility statement.
type Output struct {
	Env      *Environment
	Describe bool // set in the simple protocol, where a RowDescription precedes the rows
	Formats  []int16
	// If Stores is set, the rows are collected in Stored instead of being sent. Stored is nil until there is a row.
	Stores        bool
	Stored        *exec.RowList
	StoredColumns []plan.ResultColumn
	Count         int64
}

// Reset discards the stored rows.
func (o *Output) Reset() {
	if o.Stored != nil {
		o.Stored.Close()
	}
	o.Stored, o.Count = nil, 0
}

// SendColumns sends a RowDescription, if the protocol requires one.
func (o *Output) SendColumns(columns []plan.ResultColumn) {
	o.StoredColumns = columns
	if o.Describe {
		o.Env.Client.Columns(columns, nil)
	}
}

// SendRows sends or stores rows that have already been computed. It returns error 08P01 if the formats do not fit the
// columns, and the errors of the connection or of spilling.
func (o *Output) SendRows(columns []plan.ResultColumn, rows [][]types.Datum) error {
	if len(rows) == 0 {
		return nil
	}
	kinds := make([]*types.T, len(columns))
	positions := make([]int, len(columns))
	for i, c := range columns {
		kinds[i], positions[i] = c.Type, i
	}
	if err := CheckResultFormats(o.Formats, columns); err != nil {
		return err
	}
	if o.Stores {
		return o.store(columns, kinds, rows)
	}
	batch := vector.NewBatch(kinds)
	for len(rows) > 0 {
		n := min(len(rows), vector.Size)
		batch.Reset()
		for i, row := range rows[:n] {
			for j, d := range row {
				batch.Columns[j].Set(i, d)
			}
		}
		batch.Length = n
		if err := o.Env.Client.Rows(&client.Rows{
			Types: o.Env.Types, Columns: columns, Positions: positions, Formats: o.Formats, Batch: batch, End: n,
		}); err != nil {
			return err
		}
		rows = rows[n:]
	}
	return nil
}

func (o *Output) store(columns []plan.ResultColumn, kinds []*types.T, rows [][]types.Datum) error {
	if o.Stored == nil {
		o.Stored, o.StoredColumns = o.Env.NewRowList(kinds), columns
	}
	for _, row := range rows {
		if err := o.Stored.Append(row); err != nil {
			return err
		}
		o.Count++
	}
	return nil
}

// CheckResultFormats refuses a list of formats that does not fit the columns. The error is 08P01.
func CheckResultFormats(formats []int16, columns []plan.ResultColumn) error {
	if n := len(formats); n > 1 && columns != nil && n != len(columns) {
		return pgerror.Newf(pgerror.ProtocolViolation,
			"bind message has %d result formats but query has %d columns", n, len(columns))
	}
	return nil
}
