package planning

import (
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// statementHistory implements bind.History. It remembers its results, because a statement can be bound several times,
// as it is for each action of a rule.
type statementHistory struct {
	planner *Planner
	values  map[parser.Expression]types.Datum
	schemas map[hlc.Timestamp]*catalog.Past
	present hlc.Timestamp
}

// AllowHistory lets a query within a schema change read earlier times, whose operands need the user's privileges.
func (pl *Planner) AllowHistory(c *bind.Context) {
	c.History, c.Unlocked = &statementHistory{planner: pl}, pl.Tx.Catalog.Unlocked()
	c.Rights, c.Sponsored = pl.Guard.RightsOf, pl.Scope.Sponsor() != ""
}

func (h *statementHistory) Evaluate(
	ctx context.Context, operand parser.Expression, value plan.Scalar, parameters []types.Datum,
) (types.Datum, error) {
	if d, ok := h.values[operand]; ok {
		return d, nil
	}
	// The operand must not write, because it is also evaluated when the statement is only described or explained.
	pl := h.planner
	defer func(readOnly bool) { pl.Tx.ReadOnly = readOnly }(pl.Tx.ReadOnly)
	pl.Tx.ReadOnly = true
	env := pl.Env.New(parameters)
	d, err := exec.EvalScalar(ctx, env, value)
	if err != nil {
		return d, err
	}
	if h.values == nil {
		h.values = map[parser.Expression]types.Datum{}
	}
	h.values[operand] = d
	return d, nil
}

func (h *statementHistory) Timestamp(ctx context.Context, t *types.T, value types.Datum) (hlc.Timestamp, error) {
	return h.planner.Tx.PastTimestamp(ctx, t, value)
}

func (h *statementHistory) Transaction() (hlc.Timestamp, parser.Expression) {
	if tx := h.planner.Tx; !tx.AsOf.IsEmpty() {
		return tx.AsOf, tx.AsOfOperand
	}
	return hlc.Timestamp{}, nil
}

func (h *statementHistory) Present(ctx context.Context) (_ hlc.Timestamp, err error) {
	if !h.planner.Tx.AsOf.IsEmpty() {
		return h.planner.Tx.AsOf, nil
	}
	if h.present.IsEmpty() {
		h.present, err = h.planner.RowChanges.Present(ctx)
	}
	return h.present, err
}

func (h *statementHistory) Schema(ctx context.Context, at hlc.Timestamp) (*catalog.Past, error) {
	if past, ok := h.schemas[at]; ok {
		return past, nil
	}
	past, err := h.planner.Tx.Catalog.PastAt(ctx, at)
	if err != nil {
		return nil, err
	}
	if h.schemas == nil {
		h.schemas = map[hlc.Timestamp]*catalog.Past{}
	}
	h.schemas[at] = past
	return past, nil
}

// changeListBytes is the memory that a running list of changes is charged for its pages.
const changeListBytes = 1 << 20

func (h *statementHistory) Changes(
	ctx context.Context, t *catalog.Table, since, until hlc.Timestamp, visit func(*bind.RowChange) error,
) error {
	source := *h.planner.RowChanges
	source.Memory = h.planner.Memory
	if err := source.Memory.Grow(changeListBytes); err != nil {
		return err
	}
	defer source.Memory.Shrink(changeListBytes)
	audit := func(t *catalog.Table) error { return h.planner.Audit.RecordAccess(t, catalog.ReadAccess, true) }
	if err := audit(t); err != nil { // The rows of its former partitions are its own.
		return err
	}
	return source.List(ctx, t, since, until, audit, visit)
}
