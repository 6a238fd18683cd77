package sql

import (
	"context"

	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
)

// checkSQLBody validates the body of a routine that is written in SQL.
func (s *Session) checkSQLBody(ctx context.Context, f *catalog.Function) error {
	return bind.CheckRoutine(s.planContext(ctx, s.tx.catalog, "", nil), f)
}
