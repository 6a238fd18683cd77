package sql

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// CallFunction implements types.RoutineFunctions.
func (s *sessionFunctions) CallFunction(context.Context, *types.RoutineCall, []types.Datum) (types.Datum, error) {
	return types.DNull, pgerror.Unsupported("calling a function that cannot be inlined")
}

// CallSetFunction implements types.RoutineFunctions.
func (s *sessionFunctions) CallSetFunction(
	context.Context, *types.RoutineCall, []types.Datum,
) (types.RowSource, error) {
	return nil, pgerror.Unsupported("calling a function that cannot be inlined")
}

// CallTrigger implements types.RoutineFunctions.
func (s *sessionFunctions) CallTrigger(context.Context, types.OID, *types.TriggerEvent) (types.Datum, error) {
	return types.DNull, pgerror.Unsupported("calling a trigger function")
}

// checkFunctionBody implements schemachange.Session.CheckFunctionBody.
func (s *Session) checkFunctionBody(ctx context.Context, f *catalog.Function) error {
	if f.Language == catalog.LanguageSQL {
		return s.checkSQLBody(ctx, f)
	}
	return nil
}
