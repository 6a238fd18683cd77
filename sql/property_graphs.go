package sql

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

func init() {
	cairnView{name: "property_graphs", rows: (*Session).graphRows, columns: `graph regclass, owner text`}.register()
}

// graphRows lists the property graphs of the current database. pg_get_viewdef returns their definitions.
func (s *Session) graphRows(ctx context.Context, emit emitRow) error {
	schema, err := s.tx.catalog.Image(ctx)
	if err != nil {
		return err
	}
	for _, v := range catalog.Only[*catalog.View](schema.All()) {
		if !v.Graph || v.Database != s.tx.catalog.CurrentDatabase().ID {
			continue
		}
		if err := emit(types.Int(int64(v.ID)), types.String(v.Owner)); err != nil {
			return err
		}
	}
	return nil
}
