package catalog

import (
	"cmp"
	"slices"
	"strconv"
)

// AttributeNumber returns the number by which clients know a column: pg_attribute.attnum. Dropped columns keep their
// numbers. Hidden columns have none, so the result is 0 for them and they leave no gaps. The numbers follow the
// order of SELECT *, on which clients such as pg_dump rely, so FIRST and AFTER in MySQL's dialect change them.
func (t *Table) AttributeNumber(id ColumnID) int {
	if id.IsSystem() {
		return -1 - systemColumnIndex(id)
	}
	if t.Columns[id-1].Hidden {
		return 0
	}
	if t.Order != nil {
		return 1 + slices.IndexFunc(t.Attributes(), func(c *Column) bool { return c.ID == id })
	}
	number := 0
	for i := range t.Columns[:id] {
		if !t.Columns[i].Hidden {
			number++
		}
	}
	return number
}

// AttributeNumbers is AttributeNumber for several columns.
func (t *Table) AttributeNumbers(ids []ColumnID) []int {
	numbers := make([]int, len(ids))
	for i, id := range ids {
		numbers[i] = t.AttributeNumber(id)
	}
	return numbers
}

// Attributes returns the columns that have attribute numbers, in their order. Dropped columns are included.
func (t *Table) Attributes() []*Column {
	columns := make([]*Column, 0, len(t.Columns))
	for i := range t.Columns {
		if c := &t.Columns[i]; !c.Hidden {
			columns = append(columns, c)
		}
	}
	return t.inOrder(columns)
}

// DroppedColumnName returns the name that pg_attribute shows for a dropped column.
func DroppedColumnName(number int) string {
	return "........pg.dropped." + strconv.Itoa(number) + "........"
}

// Sequence returns the sequence of a serial or identity column, or 0.
func (c *Column) Sequence() ID { return cmp.Or(c.SharedSequence, c.OwnedSequence) }
