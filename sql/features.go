package sql

import (
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// This file is the side of the server and its sessions that package feature describes.

// startFeatures starts the services of the registered features.
func (s *Server) startFeatures() {
	c := &s.config
	s.features = &feature.Node{
		ID: c.Node, ClusterID: c.ClusterID, DB: c.DB, Catalog: c.Catalog, Jobs: c.Jobs, Logger: c.Logger,
		Admission: c.Admission, Changes: s.slots.Source, Topology: c.Topology, RangeSpans: s.rangeSpans,
		Dial: c.DialSink,
		InSession: func(ctx context.Context, l feature.Login, f func(context.Context, feature.JobSession) error) error {
			return s.runForJob(ctx, l, func(ctx context.Context, session jobSession) error { return f(ctx, session) })
		},
	}
	s.features.Start()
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

// sessionRows adapts a method to feature.View.Rows, for a view of the sessions' own state.
func sessionRows(
	rows func(*Session, context.Context, feature.Emit) error,
) func(context.Context, feature.Session, feature.Emit) error {
	return func(ctx context.Context, s feature.Session, emit feature.Emit) error {
		return rows(s.(*sessionFunctions).Session, ctx, emit)
	}
}

var _ feature.Host = (*sessionFunctions)(nil)

func (s *sessionFunctions) Node() *feature.Node { return s.server.features }

func (s *sessionFunctions) Transaction() *catalog.Transaction { return s.tx.catalog }

func (s *sessionFunctions) OnTransactionEnd(fn func()) { s.streams.stops = append(s.streams.stops, fn) }

func (s *sessionFunctions) HasChangedSchema() bool { return s.tx.ranDDL }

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
	}
	s.tx.replay.abandon() // The function may change files or other nodes.
	return nil
}

func (s *sessionFunctions) AuditOperation(name string, err error) { s.audit("operation", name, err) }
