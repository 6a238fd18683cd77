package schemachange

import (
	"context"
	"log/slog"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/session/admission"
	"github.com/cairndb/cairn/txn"
)

// Services are the background services that DDL needs on each node.
type Services struct {
	Catalog *catalog.Manager
	Jobs    *jobs.Registry
	// Admission lets background work yield to the statements that it admits.
	Admission *admission.Controller
}

// NewServices returns the node's catalog and its job registry with the jobs of
// this package.
func NewServices(db *txn.DB, node kvpb.NodeID, logger *slog.Logger) *Services {
	s := &Services{Catalog: catalog.NewManager(catalog.Config{DB: db, Node: node, Logger: logger})}
	s.Admission = admission.NewController()
	kinds := jobKinds(db, s.Catalog)
	kinds[temporaryJob] = func(ctx context.Context, j *jobs.Job) error { return s.dropTemporary(ctx, db, j) }
	s.Jobs = jobs.NewRegistry(jobs.Config{DB: db, Node: node, Logger: logger}, kinds)
	return s
}

// Start starts the services. The catalog must have been bootstrapped.
func (s *Services) Start(ctx context.Context) error {
	if err := s.Catalog.Start(ctx); err != nil {
		return err
	}
	return s.Jobs.Start(ctx)
}

// Close stops the services. All sessions must have ended.
func (s *Services) Close() {
	s.Jobs.Close()
	s.Catalog.Close()
}
