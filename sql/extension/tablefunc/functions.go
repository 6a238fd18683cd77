package tablefunc

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
	"github.com/cairndb/cairn/sql/types/limit"
)

// textOf returns the text form of a value as a text datum, which is types.DNull for NULL.
func textOf(ctx *types.Context, t *types.T, value types.Datum) types.Datum {
	if value.Null {
		return types.DNull
	}
	return types.String(strings.Clone(t.Text(ctx, value)))
}

// resultTable collects the rows of a function of tablefunc, whose values it reads from their text form.
type resultTable struct {
	functions.SliceRows
	ctx     *types.Context
	columns []types.Field
	bytes   int64
}

// addRow adds a row of NULLs.
func (t *resultTable) addRow() error {
	t.bytes += int64(len(t.columns)+1) * types.DatumBytes
	t.Rows = append(t.Rows, slices.Repeat([]types.Datum{types.DNull}, len(t.columns)))
	return t.ctx.Reserve(t.bytes)
}

// set sets a column of the last row.
func (t *resultTable) set(column int, text types.Datum) (err error) {
	value := &t.Rows[len(t.Rows)-1][column]
	*value = text
	if !text.Null {
		*value, err = types.Parse(t.ctx, t.columns[column].Type, text.S)
	}
	if err != nil {
		return err
	}
	return t.ctx.ReserveFor(*value, &t.bytes)
}

func defineTableFunctions(d functions.Definitions) {
	d.Querying("crosstab(text)", crosstabByPosition)
	d.Querying("crosstab(text,int4)", crosstabByPosition)
	d.Querying("crosstab(text,text)", crosstabByCategory)
	for _, order := range []string{"", ",text"} {
		for _, delimiter := range []string{"", ",text"} {
			d.Querying("connectby(text,text,text,text"+order+",int4"+delimiter+")",
				func(ctx *types.Context, row *types.T, a []types.Datum) (types.RowSource, error) {
					return connectBy(ctx, row, a, order != "", delimiter != "")
				})
		}
	}
	d.Rows("normal_rand(int4,float8,float8)", func(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
		left, mean, deviation := a[0].I, a[1].Float(), a[2].Float()
		if left < 0 {
			return nil, pgerror.New(pgerror.InvalidParameterValue, "number of rows cannot be negative")
		}
		return functions.FuncRows(func() ([]types.Datum, bool, error) {
			left--
			return []types.Datum{types.Float(mean + deviation*rand.NormFloat64())}, left >= 0, nil
		}), nil
	})
}

func invalidReturnType(function, format string, args ...any) error {
	return pgerror.Newf(pgerror.DatatypeMismatch, "invalid %s return type", function).WithDetail(format, args...)
}

func invalidQuery(query, columns string) error {
	return pgerror.Newf(pgerror.InvalidParameterValue, "invalid %s query", query).
		WithDetail("The query must return %s.", columns)
}

// crosstabByPosition makes one row of the consecutive source rows with the same name. Their values fill its columns
// from left to right.
func crosstabByPosition(ctx *types.Context, row *types.T, a []types.Datum) (types.RowSource, error) {
	t := &resultTable{ctx: ctx, columns: row.Fields}
	var name types.Datum
	filled := 0
	_, err := functions.EachRow(ctx, a[0].S, func(source []types.Field, values []types.Datum) error {
		if t.Rows == nil {
			if err := checkCrosstabColumns(source, t.columns); err != nil {
				return err
			}
		}
		if next := textOf(ctx, source[0].Type, values[0]); t.Rows == nil || next != name {
			name, filled = next, 0
			if err := t.addRow(); err != nil {
				return err
			}
			if err := t.set(0, name); err != nil {
				return err
			}
		}
		filled++
		if filled < len(t.columns) {
			return t.set(filled, textOf(ctx, source[2].Type, values[2]))
		}
		return nil
	})
	return t, err
}

func checkCrosstabColumns(source, result []types.Field) error {
	switch {
	case len(source) != 3:
		return invalidQuery("crosstab source data", "3 columns: row_name, category, and value")
	case len(result) < 2:
		return invalidReturnType("crosstab", "Return row must have at least two columns.")
	case source[0].Type.DeclaredOID() != result[0].Type.DeclaredOID():
		return invalidReturnType("crosstab", "Source row_name datatype %s does not match return row_name datatype %s.",
			source[0].Type, result[0].Type)
	}
	for i, f := range result[1:] {
		if f.Type.DeclaredOID() != source[2].Type.DeclaredOID() {
			return invalidReturnType("crosstab",
				"Source value datatype %s does not match return value datatype %s in column %d.",
				source[2].Type, f.Type, i+2)
		}
	}
	return nil
}

// crosstabCategories returns the positions of the categories that a query lists.
func crosstabCategories(ctx *types.Context, query string) (map[string]int, error) {
	positions, bytes := map[string]int{}, int64(0)
	_, err := functions.EachRow(ctx, query, func(columns []types.Field, values []types.Datum) error {
		if len(columns) != 1 {
			return invalidQuery("crosstab categories", "one column")
		}
		category := textOf(ctx, columns[0].Type, values[0])
		if category.Null {
			return pgerror.New(pgerror.NullValueNotAllowed, "crosstab category value must not be null")
		} else if _, again := positions[category.S]; again {
			return pgerror.New(pgerror.DuplicateObject, "duplicate category name")
		}
		positions[category.S], bytes = len(positions), bytes+types.DatumBytes
		return ctx.ReserveFor(category, &bytes)
	})
	return positions, err
}

// crosstabByCategory is like crosstabByPosition, but puts each value in the column of its category. The source may
// have more columns before the category, which are copied from the first row with each name.
func crosstabByCategory(ctx *types.Context, row *types.T, a []types.Datum) (types.RowSource, error) {
	positions, err := crosstabCategories(ctx, a[1].S)
	if err != nil {
		return nil, err
	}
	t := &resultTable{ctx: ctx, columns: row.Fields}
	var name types.Datum
	_, err = functions.EachRow(ctx, a[0].S, func(source []types.Field, values []types.Datum) (err error) {
		leading := len(source) - 2
		text := func(i int) types.Datum { return textOf(ctx, source[i].Type, values[i]) }
		if len(positions) == 0 { // Without source rows, this is not an error.
			return pgerror.New(pgerror.CardinalityViolation, "crosstab categories query must return at least one row")
		} else if leading < 1 {
			return invalidQuery("crosstab source data", "at least 3 columns: row_name, category, and value")
		} else if want := leading + len(positions); len(t.columns) != want {
			return invalidReturnType("crosstab", "Return row must have %d columns, not %d.", want, len(t.columns))
		}
		if t.Rows == nil || text(0) != name {
			name, err = text(0), t.addRow()
			for i := 0; i < leading && err == nil; i++ {
				err = t.set(i, text(i))
			}
		}
		if at, listed := positions[text(leading).S]; err == nil && listed && !values[leading].Null {
			err = t.set(leading+at, text(leading+1))
		}
		return err
	})
	return t, err
}

// hierarchy is the state of a call of connectby.
type hierarchy struct {
	resultTable
	// childrenOf returns the query for the children of a key.
	childrenOf           func(key string) string
	delimiter            string
	maxDepth             int
	showBranch, numbered bool
}

// connectBy lists a hierarchy depth first. The arguments are the table, its key, its parent key, the order of siblings
// if numbered is set, the first key, the greatest depth or 0, and the delimiter of branches if showBranch is set.
func connectBy(ctx *types.Context, row *types.T, a []types.Datum, numbered, showBranch bool) (types.RowSource, error) {
	table, key, parent, order, rest := a[0].S, a[1].S, a[2].S, "", a[3:]
	if numbered {
		order, rest = " ORDER BY "+a[3].S, a[4:]
	}
	h := &hierarchy{
		resultTable: resultTable{ctx: ctx, columns: row.Fields}, delimiter: functions.Optional(rest, 2, "~"),
		maxDepth: int(rest[1].I), showBranch: showBranch, numbered: numbered,
		childrenOf: func(of string) string {
			return fmt.Sprintf("SELECT %[1]s, %[2]s FROM %[3]s WHERE %[2]s = %[4]s AND %[1]s IS NOT NULL AND "+
				"%[1]s <> %[2]s%[5]s", key, parent, table, functions.QuoteLiteralTight(of), order)
		},
	}
	if err := h.checkColumns(); err != nil {
		return nil, err
	}
	return h, h.visit(types.String(rest[0].S), types.DNull, rest[0].S, 0)
}

func (h *hierarchy) checkColumns() error {
	want := []*types.T{nil, nil, types.Int4}
	if h.showBranch {
		want = append(want, types.Text)
	}
	if h.numbered {
		want = append(want, types.Int4)
	}
	switch c, last := h.columns, len(want)-1; {
	case len(c) != len(want):
		return invalidReturnType("connectby", "Return row must have %d columns, not %d.", len(want), len(c))
	case c[2].Type.OID != types.Int4OID:
		return invalidReturnType("connectby", "Third return column (depth) must be type integer.")
	case h.showBranch && c[3].Type.OID != types.TextOID:
		return invalidReturnType("connectby", "Fourth return column (branch) must be type text.")
	case c[last].Type.OID != want[last].OID:
		return invalidReturnType("connectby", "%s return column (serial) must be type integer.",
			[]string{3: "Fourth", "Fifth"}[last])
	}
	return nil
}

// visit adds the row for a key, and those of its descendants.
func (h *hierarchy) visit(key, parent types.Datum, branch string, level int) error {
	texts := []types.Datum{key, parent, types.String(strconv.Itoa(level))}
	if h.showBranch {
		texts = append(texts, types.String(branch))
	}
	texts = append(texts, types.String(strconv.Itoa(len(h.Rows)+1)))
	h.bytes += int64(len(branch)) + connectByLevelBytes
	defer func() { h.bytes -= int64(len(branch)) + connectByLevelBytes }()
	err := h.addRow()
	for i := 0; i < len(h.columns) && err == nil; i++ {
		err = h.set(i, texts[i])
	}
	if err != nil || (h.maxDepth > 0 && level >= h.maxDepth) {
		return err
	}
	if err := limit.CheckStack(); err != nil {
		return err
	}
	_, err = functions.EachRow(h.ctx, h.childrenOf(key.S), func(source []types.Field, values []types.Datum) error {
		if len(source) < 2 {
			return invalidQuery("connectby source data", "at least two columns")
		}
		for i, name := range []string{"key", "parent key"} {
			if have, want := source[i].Type, h.columns[i].Type; have.OID != want.OID ||
				(want.Typmod >= 0 && have.Typmod != want.Typmod) {
				return invalidReturnType("connectby", "Source %[1]s type %[2]s does not match return %[1]s type %[3]s.",
					name, have, want)
			}
		}
		child := textOf(h.ctx, source[0].Type, values[0])
		if strings.Contains(h.delimiter+branch+h.delimiter, h.delimiter+child.S+h.delimiter) {
			return pgerror.New(pgerror.InvalidRecursion, "infinite recursion detected")
		}
		return h.visit(child, textOf(h.ctx, source[1].Type, values[1]), branch+h.delimiter+child.S, level+1)
	})
	return err
}

// connectByLevelBytes estimates the stack that one level of a hierarchy takes.
const connectByLevelBytes = 2 << 10
