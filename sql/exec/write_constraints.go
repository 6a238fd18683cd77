package exec

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// constraints checks the single-row constraints on new rows: NOT NULL, CHECK and the check options of views.
type constraints struct {
	rt      *runtime
	table   *catalog.Table
	reader  *rowReader
	notNull []int // ordinals
	checks  []scalar
	sources []plan.Check       // the definition of each of checks
	given   []catalog.ColumnID // columns whose values the statement supplied, which an error message may therefore show
	// policies are the checks of row-level security, which precede all others and raise their errors themselves.
	policies []scalar
	// partition is the partition constraint for inserted rows, and router is the router that supplies them. Each may be
	// nil.
	partition *partitionCheck
	router    *router
	// complete, if set, adds the columns that were left unread to the row at position i of a batch. It may return nil.
	complete func(b *vector.Batch, i int, row []types.Datum) []types.Datum
}

func (b *builder) constraints(
	t *catalog.Table, reader *rowReader, checks []plan.Check, given []catalog.ColumnID, s schema,
) (*constraints, error) {
	c := &constraints{rt: b.rt, table: t, reader: reader, given: given}
	if b.member != nil {
		c.router = b.member.router
	}
	for i := range t.Columns {
		if refusesNull(&t.Columns[i]) {
			c.notNull = append(c.notNull, i)
		}
	}
	for _, check := range checks {
		compiled, err := b.scalar(check.Expr, s)
		if err != nil {
			return nil, err
		}
		if check.Policy {
			c.policies = append(c.policies, compiled)
		} else {
			c.checks, c.sources = append(c.checks, compiled), append(c.sources, check)
		}
	}
	return c, nil
}

// take removes the checks for which the function which returns true from c, and returns them as a separate constraints
// value. An upsert uses it to test some checks at a different time than the others.
func (c *constraints) take(which func(*plan.Check) bool) *constraints {
	taken := &constraints{rt: c.rt, table: c.table, reader: c.reader, given: c.given, router: c.router}
	own := *c
	own.checks, own.sources = nil, nil
	for i, source := range c.sources {
		to := &own
		if which(&source) {
			to = taken
		}
		to.checks, to.sources = append(to.checks, c.checks[i]), append(to.sources, source)
	}
	*c = own
	return taken
}

// refusesNull reports whether a column's NOT NULL constraint is enforced for new rows.
func refusesNull(c *catalog.Column) bool {
	return c.NotNull && !c.Dropped && c.State == catalog.Public
}

// test returns the violation of the first row that has one, for example error 23502 or 23514.
func (c *constraints) test(ctx context.Context, b *vector.Batch) error {
	for _, policy := range c.policies {
		if _, err := policy.eval(b, rowsOf(b)); err != nil {
			return err
		}
	}
	failed, column := b.Length, 0
	for _, o := range c.notNull {
		p := c.reader.positions[o]
		if p >= 0 && !b.Columns[p].HasNulls {
			continue
		}
		for n := range failed {
			if p < 0 || b.Columns[p].Null(b.Row(n)) {
				failed, column = n, o
				break
			}
		}
	}
	for k, check := range c.checks {
		if failed == 0 {
			break
		}
		// Skip the rows from the first NULL violation on, because evaluating their checks might raise a different
		// error.
		v, err := check.eval(b, rows{b.Selection, failed})
		if err != nil {
			return err
		}
		for n := range failed {
			if i := b.Row(n); !v.Null(i) && v.Ints[i] == 0 {
				if err := c.earlierRowViolation(ctx, b, k, n); err != nil {
					return err
				}
				return c.violation(ctx, &c.sources[k], b, i)
			}
		}
	}
	if failed < b.Length {
		detail := c.failingRow(ctx, b, b.Row(failed))
		return notNullViolation(ctx, c.rt, c.table, &c.table.Columns[column], detail)
	}
	return c.testPartition(ctx, c.partition, b)
}

// violation returns the error for the row at position i of b, which fails a check.
func (c *constraints) violation(ctx context.Context, k *plan.Check, b *vector.Batch, i int) error {
	detail := c.failingRow(ctx, b, i)
	if !k.View {
		return checkViolation(ctx, c.rt, c.table, k.Name, detail)
	}
	e := pgerror.Newf(pgerror.WithCheckOptionViolation, "new row violates check option for view %q", k.Name)
	e.Detail = detail
	return e
}

// earlierRowViolation is called when row n of the batch has failed check number k. Checks are evaluated for the whole
// batch one after the other, so an earlier row may still violate a later check. earlier returns the first such
// violation, or nil. It takes precedence, because PostgreSQL checks row by row.
func (c *constraints) earlierRowViolation(ctx context.Context, b *vector.Batch, k, n int) error {
	for m := range n {
		i := b.Row(m)
		for k2 := k + 1; k2 < len(c.checks); k2++ {
			v, err := c.checks[k2].eval(b, rows{[]int32{int32(i)}, 1})
			if err != nil {
				return err
			}
			if !v.Null(i) && v.Ints[i] == 0 {
				return c.violation(ctx, &c.sources[k2], b, i)
			}
		}
	}
	return nil
}
