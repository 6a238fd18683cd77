package schemachange

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/placement"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// setDatabasePlacement sets or resets a placement parameter of a database that the user owns. The parameter is kept
// among the database's settings, where pg_dump finds it.
func (env *Env) setDatabasePlacement(ctx context.Context, d *catalog.Database, s *parser.Set) error {
	n := catalog.Clone(d)
	if s.ToDefault {
		n.Settings = d.Settings.Without(s.Name)
		return env.catalog.Write(ctx, n)
	}
	if s.FromCurrent {
		return pgerror.Newf(pgerror.FeatureNotSupported,
			"FROM CURRENT is not supported for %s, because it is not a setting of sessions", s.Name)
	}
	if err := env.session.RequireRanges("set " + s.Name); err != nil {
		return err
	}
	value, err := singleValue(s.Name, s.Values)
	if err != nil {
		return err
	}
	if err := placement.Check(s.Name, value); err != nil {
		return err
	}
	n.Settings = d.Settings.With(s.Name, value)
	return env.catalog.Write(ctx, n)
}
