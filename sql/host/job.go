package host

import (
	"context"

	"github.com/cairndb/cairn/sql/bulkio/copyio"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/txn"
)

// jobSession implements feature.JobSession.
type jobSession struct{ *Host }

// ForJobs returns the session as the job that has opened it sees it.
func (h *Host) ForJobs() feature.JobSession { return jobSession{h} }

func (h jobSession) WorkFor(role string) { h.Guard.WorkFor(role) }

func (h jobSession) LockTable(ctx context.Context, u catalog.TableUse) (*catalog.Table, error) {
	return h.Planner.ForMembers().Lock(ctx, u)
}

func (h jobSession) CopyEnv() copyio.Env { return h.Copier.IOEnv() }

func (h jobSession) ChangeSchema(ctx context.Context, change feature.SchemaChange) error {
	h.Tx.RanDDL = true
	defer h.Tx.SetChangingSchema(true)()
	rows, err := change(txn.OnBehalfOf(ctx, h.Tx.KV), h.Tx.Catalog, h.DDL.SchemaEnv())
	if len(rows) > 0 {
		h.Tx.Catalog.OnCommit(func(context.Context) { h.Vacuum.Add(rows) })
	}
	return err
}

func (h jobSession) CopyFrom(ctx context.Context, n *parser.Copy, open copyio.OpenSource) (int64, error) {
	path, err := h.Guard.DefaultSearchPath(ctx, h.Scope.StatementUser())
	if err != nil {
		return 0, err
	}
	h.Settings.Put(settings.Builtin("search_path"), path, true)
	return h.Copier.Insert(ctx, n, "", true, open)
}

func (h jobSession) Load(
	ctx context.Context, target schemachange.LoadTarget, names []string, open copyio.OpenSource,
) (int64, error) {
	table, err := target.Resolve(ctx, h.Tx.Catalog)
	if err != nil {
		return 0, err
	}
	h.Guard.WorkFor(table.Owner)
	return h.Copier.Load(ctx, table, names, open)
}

func (h jobSession) OpenQuery(ctx context.Context, text string) (*exec.Query, []plan.ResultColumn, error) {
	statements, err := h.Statements.Parse(text)
	if err != nil {
		return nil, nil, err
	}
	if len(statements) != 1 || !bind.IsPlanned(statements[0].AST) {
		return nil, nil, pgerror.Unsupported("exporting anything but one query")
	}
	if statements[0].AsOfWithoutTables {
		return nil, nil, pgerror.Unsupported("AS OF SYSTEM TIME without a table in an export")
	}
	if !h.Tx.AsOf.IsEmpty() { // A relative time must mean the same in each attempt of the job.
		h.Types.StatementTime = datetime.TimestampOf(h.Types.Clock.TimeOf(h.Tx.AsOf))
		h.Types.TransactionTime = h.Types.StatementTime
	}
	c, err := h.Planner.PlanOnce(ctx, statements[0].AST, &planning.Source{Text: text}, nil, nil)
	if err != nil {
		return nil, nil, err
	}
	q, err := h.Copier.OpenQuery(ctx, c.Plan)
	return q, c.Plan.Columns, err
}

func (h jobSession) Query(ctx context.Context, text string) ([][]types.Datum, error) {
	statements, err := h.Statements.ParseNested(ctx, text)
	if err != nil {
		return nil, err
	}
	rows, _, err := h.DDL.SealedQuery(ctx, statements[0].AST)
	return rows, err
}
