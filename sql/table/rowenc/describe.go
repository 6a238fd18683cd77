package rowenc

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// maxDescribedBytes is how much of a value Describe shows.
const maxDescribedBytes = 64

// Describe formats the columns and values of an entry's key as error details do: "(a, b)=(1, x)". A value that cannot
// be decoded from a key is shown as "…".
func Describe(ctx *types.Context, l *Layout, key []byte) (string, error) {
	rest, err := l.keyColumnBytes(key)
	if err != nil {
		return "", err
	}
	var names []string
	var values []string
	for i := range l.key {
		if len(rest) == 0 {
			break // a partial key, such as the start of a span
		}
		c := &l.key[i]
		was := rest
		var d types.Datum
		if rest, d, err = DecodeKey(rest, c.typ, c.descending); err != nil {
			return "", err
		}
		text := "null"
		if !d.Null {
			text = string(types.AppendText(nil, ctx, c.typ, d))
		} else if after, skipped := SkipKey(was, c.typ, c.descending); skipped == nil && len(was)-len(after) > 1 {
			text = "…"
		}
		if len(text) > maxDescribedBytes {
			text = strings.ToValidUTF8(text[:maxDescribedBytes], "") + "…"
		}
		names, values = append(names, l.Table.Columns[c.column-1].Name), append(values, text)
	}
	return "(" + strings.Join(names, ", ") + ")=(" + strings.Join(values, ", ") + ")", nil
}

// DescribeVisible formats the columns in a key of an index as "(id)=(5)". It returns "" if the key cannot be decoded,
// or if rights is nil or does not allow reading the columns. It does so too if reads of the table are audited, because
// this one leaves no record.
func DescribeVisible(
	ctx *types.Context, rights *catalog.Rights, table *catalog.Table, index *catalog.Index, key []byte,
) string {
	var columns []catalog.ColumnID
	for _, c := range slices.Concat(index.Columns, table.Primary.Columns) {
		columns = append(columns, c.Column)
	}
	if rights == nil || !rights.MaySee(table, columns...) || table.AuditLevel().Includes(catalog.ReadAccess) {
		return ""
	}
	described, _ := Describe(ctx, NewLayout(table, index), key)
	return described
}
