package host

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/gateway/audit"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// These methods implement feature.Host, which documents them.

var _ feature.Host = (*Host)(nil)

func (h *Host) Node() *feature.Node { return h.Services }

func (h *Host) Transaction() *catalog.Transaction { return h.Tx.Catalog }

func (h *Host) OnTransactionEnd(fn func()) { h.Tx.OnEnd(fn) }

func (h *Host) Invoker() string { return h.Scope.Invoker }

func (h *Host) HasChangedSchema() bool { return h.Tx.RanDDL }

func (h *Host) States() *feature.States { return h.FeatureStates }

func (h *Host) Evaluation() *types.Context { return h.Types }

func (h *Host) ReportProgress(message string) error {
	h.Notices.Send("INFO", pgerror.New(pgerror.SuccessfulCompletion, message))
	return h.Client.Flush()
}

func (h *Host) Yield() error {
	h.Gate.ReleaseSlot()
	return h.Client.Flush()
}

func (h *Host) BeginOperation(name string, writes bool) error {
	if writes {
		if err := h.Tx.CheckWritable(name); err != nil {
			return err
		}
		h.Tx.Catalog.OnCommit(func(context.Context) { h.Jobs.Wake() })
		h.Tx.PreventReplay() // The function may change files or other nodes.
	}
	return nil
}

func (h *Host) AuditOperation(name string, operation func() error) error {
	return h.Audit.RecordAction(audit.Operation, func() string { return name }, operation)
}

func (h *Host) ExecEnv() *exec.Env { return h.Env.New(nil) }

func (h *Host) BeginMaintenance() (_ feature.Maintenance, end func()) {
	return maintenance{h}, h.Scope.SetBarred(true)
}

// maintenance implements feature.Maintenance.
type maintenance struct{ *Host }

func (h maintenance) ValidateAs(ctx context.Context, role string) (restore func(), _ error) {
	return h.Guard.ValidateAs(ctx, role)
}

func (h maintenance) RestrictTo(role string) (restore func()) { return h.Guard.MaintainAs(role) }

func (h maintenance) AutoCommits() bool { return h.Tx.AutoCommits() }

func (h maintenance) TakeSnapshot(ctx context.Context) error { return h.Tx.TakeCertainSnapshot(ctx) }

func (h maintenance) TemporarySchema() string { return h.Scope.TemporarySchema }

func (h maintenance) BindContext(ctx context.Context) *bind.Context {
	return h.Planner.BindContext(ctx, h.Tx.Catalog, "", nil)
}

func (h maintenance) BeginProgress(p catalog.Progress) (end func()) {
	_, end = h.OwnActivity.BeginProgress(p)
	return end
}

func (h maintenance) VacuumIndexes(ctx context.Context, t *catalog.Table) error {
	if err := h.Tx.BeginStatement(ctx); err != nil {
		return err
	}
	defer h.Tx.SetChangingSchema(true)()
	return h.DDL.SchemaEnv().VacuumIndexes(txn.OnBehalfOf(ctx, h.Tx.KV), t)
}

func (h maintenance) Flashback(
	ctx context.Context, r *schemachange.FlashbackRequest,
) (_ *schemachange.FlashbackReport, err error) {
	if h.Tx.ChangingSchema || h.Scope.RestrictedTo != "" || !h.Tx.AsOf.IsEmpty() {
		return nil, pgerror.Unsupported("a flashback within a schema change, maintenance or a historical transaction")
	}
	if err := h.Routines.UseTransaction(ctx); err != nil {
		return nil, err
	}
	used, _ := h.Portals.TablesInUse()
	if r.InUse, err = h.DDL.WithMembers(ctx, used); err != nil {
		return nil, err
	}
	h.Sequences.ReturnSpare(ctx)
	h.Tx.RanDDL = h.Tx.RanDDL || !r.Preview
	defer h.Tx.SetChangingSchema(true)()
	return h.DDL.SchemaEnv().Flashback(txn.OnBehalfOf(ctx, h.Tx.KV), r)
}

func (h maintenance) WriteDescriptor(ctx context.Context, d catalog.Descriptor) error {
	if h.Tx.ChangingSchema || h.Scope.RestrictedTo != "" {
		return pgerror.Unsupported("calling this function within a schema change or maintenance")
	}
	if err := h.Routines.UseTransaction(ctx); err != nil {
		return err
	}
	h.Tx.RanDDL = true
	return h.Tx.Catalog.RunChange(ctx, func() error { return h.Tx.Catalog.Write(ctx, d) })
}

func (h maintenance) ChangeSchemaAlone(ctx context.Context, name string, change feature.SchemaChange) error {
	if err := h.Tx.ForbidBlock(name); err != nil {
		return err
	}
	if h.Tx.ChangingSchema || h.Scope.RestrictedTo != "" {
		return pgerror.Newf(pgerror.ActiveSQLTransaction, "%s cannot be called by a schema change or a job", name)
	}
	if err := h.Routines.UseTransaction(ctx); err != nil {
		return err
	}
	return h.Tx.Catalog.RunChange(ctx, func() error { return jobSession(h).ChangeSchema(ctx, change) })
}
