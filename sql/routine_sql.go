package sql

import (
	"context"

	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// checkSQLBody validates the body of a routine that is written in SQL.
func (s *Session) checkSQLBody(ctx context.Context, f *catalog.Function) error {
	return bind.CheckRoutine(s.planContext(ctx, s.tx.catalog, "", nil), f)
}

// compileSQL compiles the body of a routine that is written in SQL. Its Call runs inside a routine frame, where it can
// name itself with Session.calls.describe and run a nestedStatement, with inSQLRoutine set, for each statement.
func (s *Session) compileSQL(context.Context, *catalog.Function, *types.RoutineCall) (routineBody, error) {
	return nil, pgerror.Unsupported("calling a SQL function that cannot be inlined")
}
