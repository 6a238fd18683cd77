package cairnviews

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/types"
)

func init() {
	feature.View{Name: "property_graphs", Rows: graphRows, Columns: `graph regclass, owner text`}.Register()
}

// graphRows lists the property graphs of the current database. pg_get_viewdef returns their definitions.
func graphRows(ctx context.Context, s feature.Session, emit feature.Emit) error {
	schema, err := s.Transaction().Image(ctx)
	if err != nil {
		return err
	}
	for _, v := range catalog.Only[*catalog.View](schema.All()) {
		if !v.Graph || v.Database != s.Transaction().CurrentDatabase().ID {
			continue
		}
		if err := emit(types.Int(int64(v.ID)), types.String(v.Owner)); err != nil {
			return err
		}
	}
	return nil
}
