package sql

import (
	"context"
	"fmt"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// ParseCall prepares a statement for a FunctionCall message. The statement returns the result of the function with an
// OID, and its parameters are the function's arguments. The error is 42883 if there is no such function, and 08P01 if
// it takes another number of arguments.
func (s *Session) ParseCall(name string, function types.OID, arguments int) error {
	var text string
	var parameters []types.OID
	err := s.runExtended("<FASTPATH> function call", func(ctx context.Context) error {
		if err := s.tx.checkFailed(nil); err != nil {
			return err
		}
		s.tx.replay.abandon() // The response to a FunctionCall has another format than that of a replayed statement.
		f, schema, err := s.functionToCall(ctx, function)
		if err != nil {
			return err
		}
		if len(f.Args) != arguments {
			return pgerror.Newf(pgerror.ProtocolViolation,
				"function call message contains %d arguments but function requires %d", arguments, len(f.Args))
		}
		placeholders := make([]string, arguments)
		for i, t := range f.Args {
			if placeholders[i] = fmt.Sprint("$", i+1); f.Variadic && i == arguments-1 {
				placeholders[i] = "VARIADIC " + placeholders[i]
			}
			parameters = append(parameters, t.DeclaredOID())
		}
		text = fmt.Sprintf("SELECT %s.%s(%s)", types.QuoteIdentifier(schema), types.QuoteIdentifier(f.Name),
			strings.Join(placeholders, ", "))
		return nil
	})
	if err != nil {
		return err
	}
	return s.parseStatement(name, text, parameters, syntax{})
}

// functionToCall returns the scalar function with an OID, and the name of its schema.
func (s *Session) functionToCall(ctx context.Context, oid types.OID) (f *types.Overload, schema string, err error) {
	if err := s.openSchema(ctx); err != nil {
		return nil, "", err
	}
	f, stored, err := catalog.OverloadByOID(ctx, s.tx.catalog, oid)
	switch {
	case err != nil:
		return nil, "", err
	case f == nil:
		return nil, "", pgerror.Newf(pgerror.UndefinedFunction, "function with OID %d does not exist", oid)
	case f.Kind != types.ScalarFunction:
		return nil, "", pgerror.Newf(pgerror.FeatureNotSupported,
			"cannot call function \"%s\" via fastpath interface", f.Name)
	case stored == nil:
		return f, catalog.PgCatalogSchemaName, nil
	}
	d, err := s.tx.catalog.SchemaByID(ctx, stored.Schema)
	if err != nil {
		return nil, "", err
	}
	return f, d.Name, nil
}
