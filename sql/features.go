package sql

import (
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/gateway/audit"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/session/plans"
	"github.com/cairndb/cairn/sql/stream/rowfeed"
	"github.com/cairndb/cairn/sql/stream/timeline"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/vacuum"
	"github.com/cairndb/cairn/txn"
)

// This file is the side of the server and its sessions that package feature describes.

// startFeatures starts the services of the registered features.
func (s *Server) startFeatures() {
	s.starting.Add(1)
	defer s.starting.Done()
	c := &s.config
	s.features = &feature.Node{
		ID: c.Node, ClusterID: c.ClusterID, DB: c.DB, Catalog: c.Catalog, Jobs: c.Jobs, Logger: c.Logger,
		Admission: c.Admission, Peers: &s.peers, Topology: c.Topology, RangeSpans: s.rangeSpans,
		SplitKeys: c.SplitKeys, Timeline: timeline.NewKeeper(c.DB),
		Dial: c.DialSink, InSession: s.runForJob, Connect: s.openJobConnection, RunCommand: s.runCommand,
		Changes: &rowfeed.Source{
			DB: c.DB, Catalog: c.Catalog, Memory: s.memory, ParseExpression: schemachange.ParseExpression,
		},
	}
	s.features.Start()
	s.changes = feature.ServiceOf[vacuum.Service](s.features)
	s.planHistory = feature.ServiceOf[plans.Service](s.features)
}

// Features returns the node as features see it, which has their services.
func (s *Server) Features() *feature.Node { return s.features }

// rangeSpans divides a span into its ranges.
func (s *Server) rangeSpans(ctx context.Context, span kvpb.Span) []exec.RangeSpan {
	if s.config.RangeSpans == nil {
		return []exec.RangeSpan{{Span: span}}
	}
	return s.config.RangeSpans(ctx, span)
}

// featureState is what features keep in a session.
type featureState struct {
	feature.States
	// atEnd is called when the transaction ends.
	atEnd []func()
	// command is the command of a job that the session is running, or nil.
	command *feature.Command
}

func (f *featureState) endTransaction() {
	for _, fn := range f.atEnd {
		fn()
	}
	f.atEnd = nil
}

var _ feature.Host = (*sessionFunctions)(nil)

func (s *sessionFunctions) Node() *feature.Node { return s.server.features }

func (s *sessionFunctions) Transaction() *catalog.Transaction { return s.tx.catalog }

func (s *sessionFunctions) OnTransactionEnd(fn func()) {
	s.features.atEnd = append(s.features.atEnd, fn)
}

func (s *sessionFunctions) Invoker() string { return s.frame.invoker }

func (s *sessionFunctions) HasChangedSchema() bool { return s.tx.ranDDL }

func (s *sessionFunctions) States() *feature.States { return &s.features.States }

func (s *sessionFunctions) Evaluation() *types.Context { return &s.types }

func (s *sessionFunctions) ReportProgress(message string) error {
	s.notice("INFO", pgerror.New(pgerror.SuccessfulCompletion, message))
	return s.client.Flush()
}

func (s *sessionFunctions) Yield() error {
	s.releaseSlot()
	return s.client.Flush()
}

func (s *sessionFunctions) BeginOperation(name string, writes bool) error {
	if writes {
		if err := s.tx.checkWritable(name); err != nil {
			return err
		}
		s.tx.catalog.OnCommit(func(context.Context) { s.server.config.Jobs.Wake() })
		s.tx.replay.abandon() // The function may change files or other nodes.
	}
	return nil
}

func (s *sessionFunctions) AuditOperation(name string, operation func() error) error {
	return s.audit.recordAction(audit.Operation, func() string { return name }, operation)
}

func (s *sessionFunctions) ExecEnv() *exec.Env {
	env := &exec.Env{}
	s.fillEnv(env)
	return env
}

func (s *sessionFunctions) BeginMaintenance() (_ feature.Maintenance, end func()) {
	return maintenance{s}, s.frame.setBarred(true)
}

// maintenance implements feature.Maintenance.
type maintenance struct{ *sessionFunctions }

func (s maintenance) ValidateAs(ctx context.Context, role string) (restore func(), _ error) {
	return s.validateAs(ctx, role)
}

func (s maintenance) RestrictTo(role string) (restore func()) { return s.maintainAs(role) }
func (s maintenance) AutoCommits() bool                       { return s.tx.autoCommits() }
func (s maintenance) TakeSnapshot(ctx context.Context) error  { return s.tx.takeCertainSnapshot(ctx) }
func (s maintenance) TemporarySchema() string                 { return s.temporary.schema }

func (s maintenance) BindContext(ctx context.Context) *bind.Context {
	return s.planner.bindContext(ctx, s.tx.catalog, "", nil)
}

func (s maintenance) BeginProgress(p catalog.Progress) (end func()) {
	_, end = s.activity.beginProgress(p)
	return end
}

func (s maintenance) VacuumIndexes(ctx context.Context, t *catalog.Table) error {
	if err := s.beginStatement(ctx); err != nil {
		return err
	}
	defer s.frame.setChangingSchema(true)()
	return s.schemaEnv().VacuumIndexes(txn.OnBehalfOf(ctx, s.tx.kv), t)
}

func (s maintenance) Flashback(
	ctx context.Context, r *schemachange.FlashbackRequest,
) (_ *schemachange.FlashbackReport, err error) {
	if s.frame.changingSchema || s.frame.restrictedTo != "" || !s.tx.asOf.IsEmpty() {
		return nil, pgerror.Unsupported("a flashback within a schema change, maintenance or a historical transaction")
	}
	if err := s.calls.useTransaction(ctx); err != nil {
		return nil, err
	}
	used, _ := s.tablesInUse()
	if r.InUse, err = s.tx.withMembers(ctx, used); err != nil {
		return nil, err
	}
	s.sequences.ReturnSpare(ctx)
	s.tx.ranDDL = s.tx.ranDDL || !r.Preview
	defer s.frame.setChangingSchema(true)()
	return s.schemaEnv().Flashback(txn.OnBehalfOf(ctx, s.tx.kv), r)
}

func (s maintenance) WriteDescriptor(ctx context.Context, d catalog.Descriptor) error {
	if s.frame.changingSchema || s.frame.restrictedTo != "" {
		return pgerror.Unsupported("calling this function within a schema change or maintenance")
	}
	if err := s.calls.useTransaction(ctx); err != nil {
		return err
	}
	s.tx.ranDDL = true
	return s.tx.catalog.RunChange(ctx, func() error { return s.tx.catalog.Write(ctx, d) })
}

func (s maintenance) ChangeSchemaAlone(ctx context.Context, name string, change feature.SchemaChange) error {
	if err := s.tx.forbidBlock(name); err != nil {
		return err
	}
	if s.frame.changingSchema || s.frame.restrictedTo != "" {
		return pgerror.Newf(pgerror.ActiveSQLTransaction, "%s cannot be called by a schema change or a job", name)
	}
	if err := s.calls.useTransaction(ctx); err != nil {
		return err
	}
	return s.tx.catalog.RunChange(ctx, func() error { return jobSession(s).ChangeSchema(ctx, change) })
}
